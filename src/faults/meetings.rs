//! Counts how often each disturbance has hit a pending pod in each scheduling phase.
//!
//! Watches lag, so a pod can be in its next phase before the leader learns of a disturbance. The
//! disturbance is counted for the phase in which the leader learns of it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rustc_hash::FxHashMap;
use serde::Serialize;

use super::events::Who;
use super::history::History;
use super::pods::{FLAP, HOLD_NAMESPACE};
use crate::api::hold::HeldRoom;
use crate::api::phase::{PhaseName, Table};
use crate::cache::Cache;
use crate::framework::Write;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::{Effect, EffectId, Op, Outcome, Reply, Scheduler};
use crate::sim::rules::key_of;
use crate::snapshot::PodInfo;

/// A call that takes at least this long counts as slow. Without a fault, a call takes milliseconds.
const SLOW_FROM: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum Disturbance {
    PodDeleted,
    /// The pod is deleted, and a finalizer keeps it.
    PodTerminating,
    NodeTainted,
    NodeLost,
    NodeDeleted,
    ClaimDeleted,
    NamespaceDeleted,
    LeaderChanged,
    CallSlow,
    CallFailed,
    CallUnanswered,
}

/// How often each disturbance has hit a pod in each phase.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Meetings(pub BTreeMap<Disturbance, BTreeMap<PhaseName, u64>>);

/// The state of a pending pod after the last turn of the leader.
#[derive(Clone, Debug)]
pub(super) struct Sighting {
    pub pod: Arc<PodInfo>,
    pub phase: PhaseName,
    /// The node that is chosen, nominated or held for the pod. Empty if there is none.
    pub node: Str,
    /// The disturbances of this pod that the leader's cache already showed. They are not counted
    /// again.
    known: Vec<Disturbance>,
}

#[derive(Default)]
pub(super) struct Observer {
    pub meetings: Meetings,
    /// The pending pods that each leader had after its last turn, by the number of its process.
    pub pending: BTreeMap<usize, BTreeMap<PodKey, Sighting>>,
    /// For each open call about a pending pod: that pod, when the call was sent, and its timeout.
    calls: FxHashMap<(Who, EffectId), (Arc<PodInfo>, Instant, Duration)>,
}

impl Meetings {
    pub(super) fn add(&mut self, other: &Self) {
        for (disturbance, phases) in &other.0 {
            phases.iter().for_each(|(phase, times)| self.count(*disturbance, *phase, *times));
        }
    }

    fn count(&mut self, disturbance: Disturbance, phase: PhaseName, times: u64) {
        *self.0.entry(disturbance).or_default().entry(phase).or_default() += times;
    }
}

impl Observer {
    /// Counts the disturbances that a leader has learnt of in this turn. Returns the pending pods
    /// that are new, or whose phase or node has changed.
    pub(super) fn after_turn(
        &mut self,
        seat: usize,
        scheduler: &Scheduler,
        history: &History,
    ) -> Vec<Sighting> {
        let cache = scheduler.cache();
        let before = self.pending.remove(&seat).unwrap_or_default();
        for Sighting { pod, phase, node, known } in before.values() {
            let news = disturbances(pod, node, cache).filter(|it| !known.contains(it));
            news.for_each(|disturbance| self.meetings.count(disturbance, *phase, 1));
        }

        let own_pods = history.pods.range(PodKey::new(HOLD_NAMESPACE, "")..);
        let holds: Vec<_> = own_pods.filter_map(|(_, pod)| HeldRoom::of(pod)).collect();
        let entries = scheduler.entries(Instant::default()).into_iter();
        let pods = entries.filter(|(table, _)| *table == Table::Records).filter_map(|(_, uid)| {
            let pod = cache.pod(&uid)?.clone();
            let chosen = cache.snapshot.node_of(&uid).map(|node| cache.snapshot.nodes().name(node));
            let held = holds.iter().find(|room| room.member == pod.key).map(|room| &room.node);
            let node = chosen.or(held).unwrap_or(cache.nominated_node(&pod)).clone();
            let known = disturbances(&pod, &node, cache).collect();
            Some((
                pod.key.clone(),
                Sighting { pod, phase: scheduler.phase_of(&uid)?[0], node, known },
            ))
        });
        let after = self.pending.entry(seat).or_insert(pods.collect());
        let is_new = |new: &&Sighting| {
            before
                .get(&new.pod.key)
                .is_none_or(|old| (old.phase, &old.node) != (new.phase, &new.node))
        };
        after.values().filter(is_new).cloned().collect()
    }

    pub(super) fn note_end_of_process(&mut self, seat: usize) {
        for Sighting { phase, .. } in self.pending.remove(&seat).unwrap_or_default().into_values() {
            self.meetings.count(Disturbance::LeaderChanged, phase, 1);
        }
    }

    /// Remembers a call about a pending pod, its claim or its hold, so that `note_reply` can count
    /// a slow, failed or missing answer as a disturbance of that pod.
    pub(super) fn note_call(&mut self, who: Who, effect: &Effect, history: &History, now: Instant) {
        let mut pods = self.pending.get(&who.seat).into_iter().flatten();
        let pod = match &effect.op {
            Op::Write {
                write: Write::SelectNode { claim, .. } | Write::BindVolume { claim, .. },
            } => {
                let user = pods.find(|(_, it)| it.pod.named_claims().any(|own| *own == claim.name));
                user.map(|(key, _)| key.clone())
            }
            Op::Consult { pod, .. } => Some(pod.clone()),
            op => key_of(op).map(|key| {
                let room = history.pods.get(key).and_then(|pod| HeldRoom::of(pod));
                room.map_or_else(|| key.clone(), |room| room.member)
            }),
        };
        let pod = pod.and_then(|key| Some(self.pending.get(&who.seat)?.get(&key)?.pod.clone()));
        self.calls.extend(pod.map(|pod| ((who, effect.id), (pod, now, effect.answer_within))));
    }

    pub(super) fn note_reply(&mut self, who: Who, reply: &Reply, now: Instant) {
        let Some((pod, sent, timeout)) = self.calls.remove(&(who, reply.id)) else { return };
        let disturbance = match reply.outcome {
            Outcome::Applied(_) if now.since(sent) < SLOW_FROM => return,
            Outcome::Applied(_) => Disturbance::CallSlow,
            Outcome::Unknown if now.since(sent) >= timeout => Disturbance::CallUnanswered,
            _ => Disturbance::CallFailed,
        };
        let sighting = self.pending.get(&who.seat).and_then(|pods| pods.get(&pod.key));
        if let Some(sighting) = sighting.filter(|it| it.pod.uid == pod.uid) {
            self.meetings.count(disturbance, sighting.phase, 1);
        }
    }
}

/// The disturbances of a pod and its node that a cache shows.
fn disturbances(pod: &PodInfo, node: &str, cache: &Cache) -> impl Iterator<Item = Disturbance> {
    let snapshot = &cache.snapshot;
    let latest = cache.pod(&pod.uid);
    let info = snapshot.node(node);
    let mut claims = snapshot.volumes.claims_of(pod);
    [
        (Disturbance::PodDeleted, latest.is_none()),
        (
            Disturbance::PodTerminating,
            latest.is_some_and(|it| it.terminating && it.node_name.is_empty()),
        ),
        (
            Disturbance::NodeTainted,
            info.is_some_and(|it| it.taints.iter().any(|taint| taint.key == FLAP)),
        ),
        (Disturbance::NodeLost, info.is_some_and(|it| it.is_not_ready())),
        (Disturbance::NodeDeleted, !node.is_empty() && info.is_none()),
        (
            Disturbance::ClaimDeleted,
            claims.any(|claim| claim.is_none_or(|claim| claim.terminating)),
        ),
        (Disturbance::NamespaceDeleted, snapshot.is_terminating(&pod.key.namespace)),
    ]
    .into_iter()
    .filter_map(|(disturbance, holds)| holds.then_some(disturbance))
}
