//! Applies the answer of scheduler extenders as a filter. `scheduler/extenders` gets that answer.

use super::{
    ClusterEvent, Filter, Hint, Influence, Prepared, ReadyFilter, Refusals, SetPlugin, Status,
};
use crate::snapshot::{ExtenderAnswer, NodeSet, PodInfo, View};

const NOT_ASKED: &str = "node(s) were not offered to the extenders in this attempt";

/// Runs after the filters of kube-scheduler, so that a full node is reported as full. It runs
/// before those for databases, which choose the safest of the nodes that are left.
pub(super) struct ExtenderFilter;

struct Answered<'a> {
    answer: &'a ExtenderAnswer,
    view: &'a View<'a>,
    needs_acceptance: bool,
}

impl SetPlugin for ExtenderFilter {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        let Some(answer) = view.extender_answer(pod) else { return Prepared::Skip };
        let needs_acceptance = view.snapshot().extenders.deciding.as_ref() == Some(&pod.uid);
        Prepared::filter(Answered { answer, view, needs_acceptance })
    }

    /// No event shows that an extender has changed its mind, so a timer retries refused pods.
    fn may_help(&self, event: &ClusterEvent<'_>) -> bool {
        matches!(event, ClusterEvent::NodeAdded(_))
    }

    fn hint(&self, _: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(self.may_help(event))
    }
}

impl Filter for Answered<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let table = self.view.nodes();
        let mut open: NodeSet = nodes
            .iter()
            .filter(|node| !self.answer.accepted.contains_key(table.name(*node)))
            .collect();
        if open.is_empty() {
            return;
        }
        // Nothing shows that an eviction would change the answer, so no refusal is resolvable.
        for (reason, names) in &self.answer.refused {
            let refused = self.view.nodes_named(names);
            refusals.refuse_all(open.intersection(&refused), Status::unresolvable(reason.clone()));
            open.difference_with(&refused);
        }
        if self.needs_acceptance {
            refusals.refuse_set(&open, Status::unresolvable(NOT_ASKED));
        }
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}
