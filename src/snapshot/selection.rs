//! The nodes that match a selector, found domain by domain instead of node by node.

use super::volumes::VolumeInfo;
use super::{NodeSet, View};
use crate::model::{NodeTerms, Operator, Requirement, Str, is_label_of_host};

impl View<'_> {
    /// Returns the nodes on which the label `key` has one of these values.
    pub(crate) fn nodes_labelled(&self, key: &Str, values: &[Str]) -> NodeSet {
        let column = self.topology(key);
        let mut nodes = NodeSet::default();
        for domain in values.iter().filter_map(|value| column.find(value)) {
            column.add_nodes(domain, &mut nodes);
        }
        nodes
    }

    /// Returns the nodes in `among` that match a node affinity. An invalid term matches no node.
    pub(crate) fn nodes_matching(&self, terms: &NodeTerms, among: &NodeSet) -> NodeSet {
        self.select(terms, among).unwrap_or_else(|| {
            let table = self.nodes();
            let matching = among.iter().filter(|node| {
                terms.matches(table.name(*node), &table.info(*node).labels) == Ok(true)
            });
            matching.collect()
        })
    }

    /// Returns the label of a node affinity that narrows down the nodes most, with its allowed
    /// values. It takes the label with the fewest allowed values if that label names a host.
    /// Otherwise, it takes the label that has the most distinct values among the nodes. Returns
    /// None unless the affinity has exactly one term, and that term has an `In` requirement.
    pub(crate) fn rarest_label<'t>(&self, terms: &'t NodeTerms) -> Option<(&'t Str, &'t [Str])> {
        let first = terms.demanded_label()?;
        if is_label_of_host(first.0) {
            return Some(first);
        }
        let all = terms.requirements().into_iter().flatten().flatten();
        let lists = all.filter(|label| label.operator == Operator::In);
        let rarest = lists.max_by_key(|label| self.topology(&label.key).len());
        Some(rarest.map_or(first, |label| (&label.key, &label.values)))
    }

    /// Returns the nodes that match the node affinity of a volume, or all nodes if it has none.
    pub(crate) fn nodes_reaching(&self, volume: &VolumeInfo) -> NodeSet {
        let table = self.nodes();
        let Some(terms) = &volume.affinity else { return table.present().clone() };
        self.select(terms, table.present()).unwrap_or_else(|| {
            let nodes = table.present().iter();
            nodes.filter(|node| volume.is_reached_from(&table.info(*node).labels)).collect()
        })
    }

    /// Returns the nodes in `among` that match the terms, using the topology columns. Returns None
    /// if a term compares numbers or node names, for which there are no columns.
    fn select(&self, terms: &NodeTerms, among: &NodeSet) -> Option<NodeSet> {
        let mut selected = NodeSet::default();
        for requirements in terms.requirements()? {
            let mut nodes = among.clone();
            for Requirement { key, operator, values } in requirements {
                match operator {
                    Operator::Equals | Operator::In => {
                        nodes.intersect_with(&self.nodes_labelled(key, values));
                    }
                    Operator::NotIn => nodes.difference_with(&self.nodes_labelled(key, values)),
                    Operator::Exists => nodes.intersect_with(self.topology(key).holders()),
                    Operator::DoesNotExist => nodes.difference_with(self.topology(key).holders()),
                }
            }
            selected.union_with(&nodes);
        }
        Some(selected)
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::{select, subsequence};

    use crate::model::NodeSelector;
    use crate::snapshot::{NodeInfo, Snapshot};
    use crate::testing::{node, node_term, requirement};

    const KEYS: [&str; 3] = ["zone", "disk", "size"];
    const VALUES: [&str; 3] = ["1", "2", "3"];
    const OPERATORS: [&str; 6] = ["In", "NotIn", "Exists", "DoesNotExist", "Gt", "Unknown"];

    proptest! {
        #[test]
        fn the_result_is_that_of_asking_each_node(
            nodes in vec(vec((select(&KEYS[..]), select(&VALUES[..])), 0..3), 1..9),
            terms in vec(vec(
                (select(&KEYS[..]), select(&OPERATORS[..]), subsequence(&VALUES[..], 0..3)), 1..3
            ), 0..3),
        ) {
            let mut cluster = Snapshot::default();
            for (number, labels) in nodes.iter().enumerate() {
                cluster.set_node(NodeInfo::new(&node(&number.to_string()).labels(labels).build()));
            }
            cluster.remove_node("0");
            let terms = terms.iter().map(|term| {
                node_term(Vec::from_iter(term.iter().map(|(key, op, of)| requirement(key, op, of))))
            });
            let terms = NodeSelector { node_selector_terms: terms.collect() }.compile();

            let table = cluster.nodes();
            let mut among = table.present().clone();
            table.find("1").into_iter().for_each(|node| among.remove(node));
            let mut expected = among.to_vec();
            expected.retain(|node| terms.matches("", &table.info(*node).labels) == Ok(true));
            prop_assert_eq!(cluster.view().nodes_matching(&terms, &among).to_vec(), expected);
        }
    }
}
