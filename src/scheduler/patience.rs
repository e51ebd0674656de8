//! Patience: a pod waits a while for a better node, if its new volume would otherwise keep it
//! beside another member of its database for good.

use std::collections::{BTreeMap, BTreeSet};

use super::Scheduler;
use super::cycle::Decision;
use crate::framework::Framework;
use crate::model::{Instant, Str, Taint};
use crate::queue::QueuedPod;
use crate::snapshot::{NodeInfo, NodeSet};
use crate::steps::Command;

/// So many pods are remembered that were placed before a better node was back.
const PLACED_MAX: usize = 1_000;

/// Which nodes are away, and who waited for them in vain.
#[derive(Debug, Default)]
pub(super) struct Patience {
    /// Since when a node is not ready, starting, cordoned or about to be removed. Nobody waits for
    /// a node that was cordoned before the scheduler started, because its time is not known.
    away: BTreeMap<Str, Instant>,
    /// The nodes that would have been better, with the uids of the pods.
    placed: BTreeSet<(Str, Str)>,
}

impl Scheduler {
    /// Takes in whether a node is away.
    pub(super) fn note_absence(
        &mut self,
        old: Option<&NodeInfo>,
        new: Option<&NodeInfo>,
        now: Instant,
    ) {
        let Some(new) = new else {
            if let Some(old) = old {
                self.patience.away.remove(&old.name);
                self.patience.placed.retain(|(node, _)| *node != old.name);
            }
            return;
        };
        let is_newly_closed = is_closed(new) && !old.is_some_and(is_closed) && self.synced;
        if new.is_not_ready() || has_taint(new, Taint::is_starting) || is_newly_closed {
            self.patience.away.entry(new.name.clone()).or_insert(now);
        } else if !is_closed(new) && self.patience.away.remove(&new.name).is_some() {
            self.report_return(&new.name, now);
        }
    }

    /// Whether the pod waits for a better node. It then has been put back into the queue.
    pub(super) fn waits_for_better(
        &mut self,
        queued: &QueuedPod,
        framework: &Framework,
        decision: &Decision,
        now: Instant,
    ) -> bool {
        // A pod without a new volume can be moved at any time.
        if decision.claims.is_empty() || self.patience.away.is_empty() {
            return false;
        }
        let pod = &queued.pod;
        let view = self.cache.snapshot.view();
        let nodes = view.nodes();
        let away: NodeSet = self.patience.away.keys().filter_map(|name| nodes.find(name)).collect();
        let better = nodes
            .find(&decision.node)
            .and_then(|node| framework.better_nodes(pod, &view, node, &away));
        let Some((plugin, better)) = better else {
            return false;
        };
        let names: Vec<Str> = better.nodes.iter().map(|node| nodes.name(node).clone()).collect();
        let since = names.iter().filter_map(|name| self.patience.away.get(name)).max();
        let since = since.copied().unwrap_or_default().min(queued.first_seen);
        let until = since.plus(better.patience);
        if until <= now {
            if self.patience.placed.len() < PLACED_MAX {
                let placed = names.into_iter().map(|node| (node, pod.uid.clone()));
                self.patience.placed.extend(placed);
            }
            return false;
        }
        let message = format!(
            "waiting up to {} s for node {}: on node {}, the new volume would keep the pod beside \
             another member of its database",
            until.since(now).as_secs(),
            names.join(" or "),
            decision.node,
        );
        self.note_decision(pod, &"".into());
        self.note_refusal(pod, &plugin, &message);
        self.binder.calls.report_failure(pod, "Unschedulable", &message, now);
        self.queue.wait_until(&pod.uid, plugin, until, now);
        true
    }

    /// A better node is back. Its pods can only move there if somebody lets them.
    fn report_return(&mut self, node: &Str, now: Instant) {
        let placed = std::mem::take(&mut self.patience.placed);
        let (back, others): (BTreeSet<_>, BTreeSet<_>) =
            placed.into_iter().partition(|(better, _)| better == node);
        self.patience.placed = others;
        for pod in back.iter().filter_map(|(_, uid)| self.cache.pod(uid)) {
            // An event is read long after it is written, so it cannot know what is safe.
            let plan = Command::quorate("plan").namespace(&pod.key.namespace);
            let text = format!(
                "node {node} is available again, and would keep the pod apart from the other \
                 members of its database. The pod needs a new, empty volume to move there. To see \
                 whether this is safe for its data, run: {plan}"
            );
            let calls = &mut self.binder.calls;
            calls.record(pod, "Normal", "BetterNode", "Scheduling", &text, now);
        }
    }
}

/// Whether a person or an autoscaler keeps new pods off the node.
fn is_closed(node: &NodeInfo) -> bool {
    node.is_cordoned() || has_taint(node, Taint::is_leaving)
}

fn has_taint(node: &NodeInfo, is_of_class: fn(&Taint) -> bool) -> bool {
    node.taints.iter().any(|taint| taint.repels() && is_of_class(taint))
}
