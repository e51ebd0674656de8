//! Whether evicted pods start on other nodes while their own nodes are cordoned.

use std::sync::Arc;

use rustc_hash::FxHashSet;

use super::{Controllers, for_filters};
use crate::analysis::audit::pinned::is_pinned;
use crate::analysis::audit::{AuditQuestion, words};
use crate::api::{self, PodSpec};
use crate::model::Str;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo};

/// Places the pods that controllers create after evictions.
pub(crate) struct Rescheduling<'a> {
    question: &'a AuditQuestion<'a>,
    pub controllers: Controllers<'a>,
    /// The owners whose pods have no volumes and fit on two nodes or more: on one of them while the
    /// other one is drained.
    movable: FxHashSet<Str>,
}

/// Why evicted pods stay Pending.
pub(crate) enum PendingCause {
    Volumes,
    /// Topology spread constraints over these keys count the cordoned node.
    CordonIgnored(String),
    /// Topology spread constraints over these keys allow no other node.
    Spread(String),
    Other,
}

impl<'a> Rescheduling<'a> {
    pub(crate) fn new(question: &'a AuditQuestion<'a>) -> Self {
        let controllers = Controllers::new(question.view, question.pods);
        Self { question, controllers, movable: FxHashSet::default() }
    }

    /// Whether a pod starts on another node. It then takes its room there.
    pub(crate) fn starts_elsewhere(
        &mut self,
        drained: &NodeSet,
        pod: &PodInfo,
        moved: &mut Overlay,
    ) -> bool {
        if !self.controllers.has_scheduler(pod) {
            return false;
        }

        let owner = pod.template.owner.as_ref().filter(|_| pod.volumes.is_empty());
        let owner = owner.map(|owner| &owner.uid).filter(|uid| !uid.is_empty());
        if owner.is_some_and(|owner| self.movable.contains(owner)) {
            return true;
        }

        let Some(created) = self.controllers.next_pod(&pod.key) else { return true };
        moved.removed.insert(pod.uid.clone());
        let choices = self.place(drained, &created, moved);
        // With a spread constraint, the answer changes with each pod that moves.
        if drained.len() == 1 && choices > 1 && spread_keys(&created.spec).next().is_none() {
            self.movable.extend(owner.cloned());
        }
        choices > 0
    }

    /// Finds out why the `stuck` ones among the `evicted` pods of a node start nowhere else.
    pub(crate) fn cause(
        &self,
        node: NodeIndex,
        evicted: &[&Arc<PodInfo>],
        stuck: &[&Arc<PodInfo>],
    ) -> PendingCause {
        let view = self.question.view;
        let mut others = view.nodes().present().clone();
        others.remove(node);
        if stuck.iter().all(|pod| is_pinned(view, pod, &others)) {
            return PendingCause::Volumes;
        }

        let keys = stuck
            .iter()
            .filter_map(|pod| self.controllers.declared(&pod.key))
            .find(|pod| spread_keys(&pod.spec).next().is_some())
            .map(|pod| words::names(spread_keys(&pod.spec)));
        let Some(keys) = keys else { return PendingCause::Other };
        if self.all_start_with(node, evicted, honor_taints) {
            PendingCause::CordonIgnored(keys)
        } else if self
            .all_start_with(node, evicted, |spec| spec.topology_spread_constraints.clear())
        {
            PendingCause::Spread(keys)
        } else {
            PendingCause::Other
        }
    }

    /// Whether all pods would start elsewhere with a changed spec.
    fn all_start_with(
        &self,
        node: NodeIndex,
        pods: &[&Arc<PodInfo>],
        change: fn(&mut PodSpec),
    ) -> bool {
        let drained = [node].into_iter().collect();
        let mut moved = Overlay::default();
        pods.iter().all(|pod| {
            let Some(mut created) = self.controllers.next_pod(&pod.key) else { return true };
            change(&mut created.spec);
            moved.removed.insert(pod.uid.clone());
            self.place(&drained, &created, &mut moved) > 0
        })
    }

    /// Adds the pod to the first node on which it fits. Returns the number of such nodes.
    fn place(&self, drained: &NodeSet, pod: &api::Pod, moved: &mut Overlay) -> usize {
        let view = self.question.view.with(moved.clone()).cordoning(drained);
        let pod = for_filters(&view, pod);
        let filtered = self.question.framework.filter(&pod, &view);
        let mut nodes = filtered.map(|filtered| filtered.feasible).unwrap_or_default();
        nodes.retain(|node| !drained.contains(*node) && !view.nodes().info(*node).is_not_ready());

        moved.added.extend(nodes.first().map(|node| (Arc::new(pod), *node)));
        nodes.len()
    }
}

impl PendingCause {
    /// Completes "these pods cannot start on another node".
    pub(crate) fn clause(&self) -> String {
        match self {
            Self::Volumes => ", because of their volumes".to_owned(),
            Self::CordonIgnored(keys) => format!(
                ", because their topology spread constraint over {keys} counts the cordoned node"
            ),
            Self::Spread(keys) => {
                format!(", because of their topology spread constraint over {keys}")
            }
            Self::Other => String::new(),
        }
    }
}

/// The topology keys of the hard spread constraints.
fn spread_keys(spec: &PodSpec) -> impl Iterator<Item = &Str> {
    spec.topology_spread_constraints
        .iter()
        .filter(|constraint| constraint.is_hard())
        .map(|constraint| &constraint.topology_key)
}

fn honor_taints(spec: &mut PodSpec) {
    for constraint in &mut spec.topology_spread_constraints {
        constraint.node_taints_policy = Some("Honor".into());
    }
}
