//! The nodes that are away for a while, and the pods that were placed before they were back.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{CORDONED, Instant, Str, Taint};
use crate::placement::ZONE;
use crate::scheduler::Scheduler;
use crate::snapshot::{NodeInfo, NodeSet, View};
use crate::steps::Command;

/// So many pods are remembered that were placed before a better node was back.
const PLACED_MAX: usize = 1_000;

#[derive(Debug, Default)]
pub(super) struct Absences {
    /// Since when a node is not ready, starting, cordoned or about to be removed. Nobody waits for
    /// a node that was cordoned before the scheduler started, because its time is not known.
    away: BTreeMap<Str, Instant>,
    /// The nodes that would have been better, with the uids of the pods.
    placed: BTreeSet<(Str, Str)>,
}

impl Absences {
    pub(super) fn since(&self, node: &str) -> Option<Instant> {
        self.away.get(node).copied()
    }

    pub(super) fn nodes(&self, view: &View<'_>) -> NodeSet {
        self.away.keys().filter_map(|name| view.nodes().find(name)).collect()
    }

    /// A pod gets a volume that keeps it from these nodes.
    pub(super) fn note_placed(&mut self, uid: &Str, better: &NodeSet, view: &View<'_>) {
        let names = better.iter().map(|node| view.nodes().name(node));
        let away = names.filter(|name| self.away.contains_key(*name));
        let room = PLACED_MAX.saturating_sub(self.placed.len());
        self.placed.extend(away.take(room).map(|name| (name.clone(), uid.clone())));
    }
}

impl Scheduler {
    /// Takes in whether a node is away.
    pub(in crate::scheduler) fn note_absence(
        &mut self,
        old: Option<&NodeInfo>,
        new: Option<&NodeInfo>,
        now: Instant,
    ) {
        let absences = &mut self.patience.absences;
        let Some(new) = new else {
            if let Some(old) = old {
                absences.away.remove(&old.name);
                absences.placed.retain(|(node, _)| *node != old.name);
            }
            return;
        };

        if let Some(zone) = new.labels.get(ZONE).filter(|_| old.is_none()) {
            self.patience.empty_zones.remove(zone);
        }

        let is_newly_closed = is_closed(new) && !old.is_some_and(is_closed) && self.synced;
        if new.is_not_ready() || has_taint(new, is_of_condition) || is_newly_closed {
            absences.away.entry(new.name.clone()).or_insert(now);
        } else if !is_closed(new) && absences.away.remove(&new.name).is_some() {
            self.report_return(&new.name, now);
        }
    }

    /// A better node is back. Its pods can only move there if somebody lets them.
    fn report_return(&mut self, node: &Str, now: Instant) {
        let placed = &mut self.patience.absences.placed;
        let back: Vec<_> = placed.extract_if(.., |(better, _)| better == node).collect();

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

/// Such a taint can outlast its cause: that of a node that was out of service stays until a person
/// removes it.
fn is_of_condition(taint: &Taint) -> bool {
    taint.is_passing() && !taint.is_leaving() && &*taint.key != CORDONED
}

fn has_taint(node: &NodeInfo, is_of_class: fn(&Taint) -> bool) -> bool {
    node.taints.iter().any(|taint| taint.repels() && is_of_class(taint))
}
