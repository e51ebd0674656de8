//! A model of Cluster Autoscaler and Karpenter with their default settings: it adds nodes on which
//! pending pods would fit, and removes nodes whose pods fit elsewhere.
//!
//! The real ones look every few seconds. The model looks only after a change, or when one of its
//! timers ends, because it would find the same in between.

mod machines;
mod pools;
mod scale_down;
mod scale_up;
#[cfg(test)]
mod tests;
mod trial;

use std::collections::BTreeMap;
use std::time::Duration;

use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;

use self::pools::Pool;
use super::{Timer, World};
use crate::api;
use crate::model::{Instant, Str};
use crate::placement::HOST;
use crate::scheduler::{Outcome, Reply};
use crate::sim::timeline::file::AutoscalerSettings;

/// `--scan-interval`, and the period of Karpenter's controllers.
const SCAN: Duration = Duration::from_secs(10);
/// Karpenter collects new pods for this time. After an order, the next scan comes as soon.
const SOON: Duration = Duration::from_secs(1);
/// `--expendable-pods-priority-cutoff`: Cluster Autoscaler does not see pods below it.
const PRIORITY_MIN: i32 = -10;

pub(super) struct Autoscaler {
    pools: Vec<Pool>,
    is_karpenter: bool,
    /// The latest event of each pending pod, by uid.
    events: BTreeMap<Str, PodEvent>,
    /// The reason of its promise, also if a refusal has followed.
    promises: BTreeMap<Str, &'static str>,
    /// What its ConfigMap shows.
    status: Vec<GroupStatus>,
    /// Since when nodes have not been needed.
    unneeded: BTreeMap<Str, Instant>,
    /// When it has found that the pods of a node cannot go elsewhere.
    unremovable: BTreeMap<Str, Instant>,
    /// It removes no node before this time.
    rests_until: Instant,
    /// When each kind of [`Scan`] is due.
    scans: [Option<Instant>; 2],
    /// The time up to which the extra nodes are counted.
    counted_until: Instant,
    trial: Vec<trial::Undo>,
    rng: ChaCha8Rng,
}

#[derive(Clone, Copy)]
pub(super) enum Scan {
    Up,
    Down,
}

/// What the ConfigMap `cluster-autoscaler-status` says of a node group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct GroupStatus {
    pub name: Str,
    pub min: usize,
    pub max: usize,
    pub target: usize,
    pub ready: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum PodEvent {
    /// The reason of the event.
    Promise(&'static str),
    /// The text of `NotTriggerScaleUp`, or of Karpenter's `FailedScheduling`.
    Refusal(Str),
}

impl Autoscaler {
    pub(crate) fn new(settings: Option<&AutoscalerSettings>, nodes: &[api::Node]) -> Self {
        let settings = settings.filter(|settings| settings.extra_nodes > 0);
        Self {
            pools: settings.map(|settings| Pool::all(settings, nodes)).unwrap_or_default(),
            is_karpenter: settings.is_some_and(|settings| settings.consolidates),
            events: BTreeMap::new(),
            promises: BTreeMap::new(),
            status: Vec::new(),
            unneeded: BTreeMap::new(),
            unremovable: BTreeMap::new(),
            rests_until: Instant::default(),
            scans: [None; 2],
            counted_until: Instant::default(),
            trial: Vec::new(),
            rng: ChaCha8Rng::seed_from_u64(0),
        }
    }

    /// Answers `FindScaleUp` from the events of a pod.
    pub(crate) fn find_scale_up(&self, uid: &Str, reply: &mut Reply) {
        reply.outcome = Outcome::Applied(self.promises.get(uid).map(|reason| (*reason).into()));
        if let Some(PodEvent::Refusal(text)) = self.events.get(uid) {
            reply.message = text.clone();
        }
    }

    /// Whether it looks for room for a pending pod.
    fn helps(&self, pod: &api::Pod) -> bool {
        let is_unschedulable = pod.condition("PodScheduled").is_some_and(|condition| {
            condition.status == "False" && condition.reason == "Unschedulable"
        });
        if !is_unschedulable || !pod.status.nominated_node_name.is_empty() {
            return false;
        }
        if !self.is_karpenter {
            return pod.priority() >= PRIORITY_MIN;
        }
        let affinity = pod.spec.affinity.as_ref().and_then(|all| all.node_affinity.as_ref());
        let required = affinity.and_then(|affinity| affinity.required.as_ref());
        let mut terms = required.into_iter().flat_map(|required| &required.node_selector_terms);
        // Karpenter ignores a pod whose affinity names hosts, even to avoid them.
        terms.all(|term| {
            term.match_fields.is_empty()
                && term.match_expressions.iter().all(|rule| rule.key != HOST)
        })
    }

    fn pool_of(&self, node: &Str) -> Option<usize> {
        self.pools.iter().position(|pool| pool.machines.contains_key(node))
    }
}

impl World<'_> {
    /// Something has changed that the autoscaler may act on.
    pub(super) fn alert_autoscaler(&mut self) {
        if self.autoscaler.pools.is_empty() {
            return;
        }
        let next = self.now.plus(SCAN);
        self.scan_at(Scan::Down, next);

        let Autoscaler { is_karpenter, events, .. } = &self.autoscaler;
        let is_new = |pod: &api::Pod| !events.contains_key(&pod.metadata.uid);
        if *is_karpenter && self.unschedulable_pods().any(is_new) {
            self.scan_at(Scan::Up, self.now.plus(SOON));
        } else if self.unschedulable_pods().next().is_some() || self.leaving().next().is_some() {
            self.scan_at(Scan::Up, next);
        }
    }

    pub(super) fn scan(&mut self, scan: Scan) {
        // An earlier scan makes the timer of a later one obsolete.
        if self.autoscaler.scans[scan as usize].take_if(|due| *due <= self.now).is_some() {
            match scan {
                Scan::Up => self.scale_up(),
                Scan::Down => self.scale_down(),
            }
        }
    }

    fn scan_at(&mut self, scan: Scan, at: Instant) {
        let due = &mut self.autoscaler.scans[scan as usize];
        if at > self.now && due.is_none_or(|due| at < due) {
            *due = Some(at);
            self.timers.push(at, Timer::Scan(scan));
        }
    }

    fn unschedulable_pods(&self) -> impl Iterator<Item = &api::Pod> {
        let pods = self.pending.iter().filter_map(|key| self.api.pod(key));
        pods.filter(|pod| self.autoscaler.helps(pod))
    }

    /// The nodes that it is removing.
    fn leaving(&self) -> impl Iterator<Item = &Str> {
        self.drains.iter().filter(|(_, drain)| drain.is_removal()).map(|(node, _)| node)
    }

    fn is_node_ready(&self, node: &str) -> bool {
        self.cluster.node(node).is_some_and(|node| !node.is_not_ready())
    }

    fn group_status(&self, pool: &Pool) -> GroupStatus {
        GroupStatus {
            name: pool.name.clone(),
            min: pool.min,
            max: pool.max,
            target: pool.machines.len(),
            ready: pool.machines.keys().filter(|node| self.is_node_ready(node)).count(),
        }
    }
}
