//! NodeAffinity: enforces a pod's node selector and required node affinity, and scores nodes by its
//! preferred node affinity.

mod advice;
mod args;
#[cfg(test)]
mod tests;

use self::args::{Added, NodeAffinityArgs};
use crate::api;
use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Filter, Hint, Influence, Instance, Normalize, Prepared,
    ReadyFilter, Refusals, Registration, Score, SetPlugin, Status, Subject, decode_args,
};
use crate::model::{NodeTerms, PreferredTerms};
use crate::plugins::eligibility::RequiredNodeAffinity;
use crate::snapshot::{NodeIndex, NodeInfo, NodeSet, NodeTable, PodInfo, View};

pub(crate) const NAME: &str = "NodeAffinity";

const REASON_POD: &str = "node(s) didn't match Pod's node affinity/selector";
const REASON_ADDED: &str = "node(s) didn't match scheduler-enforced node affinity";
const REASON_CONFLICT: &str = "pod affinity terms conflict";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "follows the node selector and the node affinity of the pod",
    points: &[Point::Filter, Point::Score],
    weight: 2,
    base: Base::Parity,
    build: |args| {
        let added = decode_args::<NodeAffinityArgs>(args)?.compile()?;
        Ok(Instance::of_set(NodeAffinity { added }))
    },
};

#[derive(Debug, Default)]
pub(crate) struct NodeAffinity {
    added: Added,
}

struct RequiredFilter<'a> {
    added: Option<&'a NodeTerms>,
    required: RequiredNodeAffinity<'a>,
    view: &'a View<'a>,
}

struct PreferredScore<'a> {
    added: &'a PreferredTerms,
    preferred: PreferredTerms,
    table: &'a NodeTable,
    nodes: &'a [NodeIndex],
}

impl SetPlugin for NodeAffinity {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        let own = node_affinity(pod).and_then(|affinity| affinity.required.as_ref());
        let added = self.added.required.as_ref();
        if own.is_none() && added.is_none() && pod.spec.node_selector.is_empty() {
            return Prepared::Skip;
        }
        let narrowed = own.and_then(|selector| selector.node_names());
        if narrowed.as_ref().is_some_and(|names| names.is_empty()) {
            return Prepared::Reject(Status::unresolvable(REASON_CONFLICT));
        }
        let filter = RequiredFilter { added, required: RequiredNodeAffinity::of(&pod.spec), view };
        Prepared::Ready(ReadyFilter { filter: Box::new(filter), narrowed })
    }

    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let own = node_affinity(pod).map_or(&[][..], |affinity| &affinity.preferred);
        let preferred = match PreferredTerms::compile(own) {
            Ok(preferred) => preferred,
            Err(error) => return Prepared::Reject(Status::error(error.to_string())),
        };
        if preferred.is_empty() && self.added.preferred.is_empty() {
            return Prepared::Skip;
        }
        Prepared::score(PreferredScore {
            added: &self.added.preferred,
            preferred,
            table: view.nodes(),
            nodes,
        })
    }

    fn may_help(&self, event: &ClusterEvent<'_>) -> bool {
        event.is_about_node()
    }

    fn hint(&self, pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        let (old, new) = match event {
            ClusterEvent::NodeAdded(new) => (None, new),
            ClusterEvent::NodeUpdated { old, new } => (Some(old), new),
            _ => return Hint::Skip,
        };
        let added = self.added.required.as_ref();
        if !added.is_none_or(|terms| matches(terms, new)) {
            return Hint::Skip;
        }
        // An invalid term matches no node. The pod is requeued anyway, because an extra attempt
        // does less harm than a missed one.
        let required = RequiredNodeAffinity::of(&pod.spec);
        let matches_pod = |node: &NodeInfo| required.matches(&node.name, &node.labels);
        let Ok(matches_new) = matches_pod(new) else {
            return Hint::Queue;
        };
        let matched_old = old.is_some_and(|old| matches_pod(old).unwrap_or(false));
        Hint::queue_if(matches_new && !matched_old)
    }

    fn subject(&self) -> Subject {
        Subject::NodeLabels
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        advice::advice(blocked)
    }
}

impl Filter for RequiredFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let mut left = nodes.clone();
        let mut keep_only = |matching: NodeSet, reason: &str| {
            let mut refused = left.clone();
            refused.difference_with(&matching);
            refusals.refuse_set(&refused, Status::unresolvable(reason));
            left.intersect_with(&matching);
        };

        if let Some(terms) = self.added {
            keep_only(self.view.nodes_matching(terms, nodes), REASON_ADDED);
        }
        keep_only(self.required.matching_nodes(self.view, nodes), REASON_POD);
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}

impl Score for PreferredScore<'_> {
    fn score(&self, scores: &mut [i64]) {
        for (score, node) in scores.iter_mut().zip(self.nodes) {
            let node = self.table.info(*node);
            let added = self.added.score(&node.name, &node.labels);
            let own = self.preferred.score(&node.name, &node.labels);
            *score = added.saturating_add(own);
        }
    }

    fn normalize(&self, scores: &mut [i64]) {
        Normalize::Max.apply(scores);
    }
}

fn node_affinity(pod: &PodInfo) -> Option<&api::NodeAffinity> {
    pod.spec.affinity.as_ref()?.node_affinity.as_ref()
}

/// Whether the node matches `terms`, which have already been validated.
fn matches(terms: &NodeTerms, node: &NodeInfo) -> bool {
    terms.matches(&node.name, &node.labels).unwrap_or(false)
}
