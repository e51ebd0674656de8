//! Short names for nodes. In a cloud, `ip-10-0-20-41.eu-west-1.compute.internal` takes half a line,
//! and only its first label tells the nodes apart.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::Str;

/// The nodes whose names can be cut at the first dot, and still stay distinct.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeNames {
    cut: BTreeSet<Str>,
}

impl<'a> FromIterator<&'a Str> for NodeNames {
    fn from_iter<T: IntoIterator<Item = &'a Str>>(nodes: T) -> Self {
        let mut by_label: BTreeMap<&str, BTreeSet<&Str>> = BTreeMap::new();
        for node in nodes {
            by_label.entry(first_label(node)).or_default().insert(node);
        }
        // A number is the start of an IP address.
        let is_name = |label: &str| !label.bytes().all(|byte| byte.is_ascii_digit());
        by_label.retain(|label, nodes| nodes.len() == 1 && is_name(label));
        let nodes = by_label.into_values().flatten();
        Self { cut: nodes.filter(|node| node.contains('.')).cloned().collect() }
    }
}

impl NodeNames {
    pub(crate) fn short<'a>(&self, node: &'a str) -> &'a str {
        if self.cut.contains(node) { first_label(node) } else { node }
    }

    /// The whole name for what a user has typed. No short name is the whole name of another node.
    pub(crate) fn whole(&self, typed: &str) -> Str {
        let found = self.cut.iter().find(|node| first_label(node) == typed);
        found.cloned().unwrap_or_else(|| typed.into())
    }

    /// Shortens each word that is the name of a node. A value that the reader has to copy is no
    /// such word, because it is in quotes or follows `=`.
    pub(crate) fn in_sentence(&self, text: &str) -> String {
        if self.cut.is_empty() {
            return text.to_owned();
        }
        let mut words = text.split(' ').map(|word| {
            let name = word.trim_matches(['(', ')', ',', '.', ':', ';']);
            word.replacen(name, self.short(name), 1)
        });
        words.join(" ")
    }
}

fn first_label(node: &str) -> &str {
    node.split_once('.').map_or(node, |(label, _)| label)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(nodes: &[&str]) -> NodeNames {
        Vec::from_iter(nodes.iter().map(|node| Str::from(*node))).iter().collect()
    }

    #[test]
    fn only_names_that_stay_distinct_are_cut() {
        let nodes = ["a.eu", "b.eu", "b.us", "c", "c.eu", "10.0.0.1"];
        let names = names(&nodes);
        assert_eq!(nodes.map(|it| names.short(it)), ["a", "b.eu", "b.us", "c", "c.eu", "10.0.0.1"]);
        assert_eq!(["a", "a.eu", "b", "c"].map(|it| names.whole(it)), ["a.eu", "a.eu", "b", "c"]);
    }

    #[test]
    fn values_keep_the_whole_name() {
        let text = r#"Node a.eu, (a.eu) or a.eu. Set host=a.eu or "a.eu", not ba.eu."#;
        let expected = r#"Node a, (a) or a. Set host=a.eu or "a.eu", not ba.eu."#;
        assert_eq!(names(&["a.eu"]).in_sentence(text), expected);
    }
}
