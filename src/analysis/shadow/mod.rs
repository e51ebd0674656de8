//! Shadow mode: once another scheduler has bound a pod, asks where Quorate would have put it.
//!
//! Shadow mode reserves nothing and writes nothing, so the limits of a running Quorate never show
//! up as refusals.

mod choice;
mod members;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use self::choice::Choice;
pub(crate) use self::choice::Safer;
use self::members::Members;
pub(crate) use self::members::Risk;
use crate::api::{self, Change, Object, ObjectChange};
use crate::cache::Cache;
use crate::model::{Instant, PodKey, Str};
use crate::placement::{Topology, TopologyMemo};
use crate::scheduler::Scheduler;
use crate::snapshot::{Overlay, PodInfo};

/// The most pods that wait for their comparison. Further ones count as undecided.
const QUEUED_MAX: usize = 4096;
/// The most comparisons in one call of `advance`, so that new events are not held up.
const PER_TURN_MAX: usize = 32;
/// A pod counts as refused only if it still fits nowhere after this time, because the watches of
/// nodes and volumes can lag behind that of pods.
const SECOND_TRY_AFTER: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(crate) struct Shadow {
    /// The names of the schedulers whose decisions are compared with Quorate's.
    names: Vec<Str>,
    /// Whether any pod has named a scheduler in `names`. If not, the names are probably misspelled.
    pub(crate) has_seen_pod: bool,
    domains: TopologyMemo,
    /// The uids of the pending pods of the shadowed schedulers.
    pending: BTreeSet<Str>,
    /// The claims that were unbound or did not exist when shadow mode started. A claim is removed
    /// once the first pod that uses it has been compared.
    new_claims: BTreeSet<PodKey>,
    /// The bound pods that wait for their comparison, in the order in which they were bound.
    queue: VecDeque<BoundPod>,
    /// The pods that fitted on no node in their first comparison, each with the time at which it is
    /// compared again.
    refused: VecDeque<(Instant, BoundPod)>,
    members: Members,
    finished: Vec<Comparison>,
}

#[derive(Debug)]
struct BoundPod {
    /// The pod as it was before it was bound.
    pod: PodInfo,
    node: Str,
}

/// Where a pod is, and where Quorate would have put it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Comparison {
    pub pod: PodKey,
    pub node: Str,
    pub outcome: Outcome,
    /// Whose node is safer for the database. None unless the pod is a member that Quorate could
    /// place.
    pub safer: Option<Safer>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// Quorate could have chosen the same node, although other nodes may be equally good.
    Agreed,
    Differed(Str),
    Refused,
    /// The pod was gone before the comparison, or too many pods were waiting for one.
    Undecided,
}

impl Shadow {
    pub(crate) fn new(names: Vec<Str>, topology: Topology) -> Self {
        Self {
            names,
            has_seen_pod: false,
            domains: TopologyMemo::new(topology),
            pending: BTreeSet::new(),
            new_claims: BTreeSet::new(),
            queue: VecDeque::new(),
            refused: VecDeque::new(),
            members: Members::default(),
            finished: Vec::new(),
        }
    }

    /// Records a change of a pod or a claim. `known` is the cluster before the change, or None
    /// until all kinds are listed. It is needed to recognize new pods and claims that are already
    /// bound when they are first seen, as after a broken watch.
    pub(crate) fn observe(&mut self, change: &ObjectChange, known: Option<&Cache>) {
        match change {
            ObjectChange::Pod(Change::Upsert(pod)) => self.observe_pod(pod, known),
            ObjectChange::Pod(Change::Delete { uid, .. }) => _ = self.pending.remove(uid),
            ObjectChange::PersistentVolumeClaim(Change::Upsert(claim)) => {
                let is_new = |cache: &Cache| cache.snapshot.volumes.claim(&claim.key()).is_none();
                if claim.spec.volume_name.is_empty() || known.is_some_and(is_new) {
                    self.new_claims.insert(claim.key());
                }
            }
            ObjectChange::PersistentVolumeClaim(Change::Delete { key, .. }) => {
                self.new_claims.remove(key);
            }
            _ => {}
        }
    }

    /// Compares up to `PER_TURN_MAX` bound pods, and returns the comparisons that have finished.
    /// `scheduler` must have seen the same changes as [`Self::observe`].
    pub(crate) fn advance(&mut self, scheduler: &Scheduler, now: Instant) -> Vec<Comparison> {
        for _ in 0..PER_TURN_MAX {
            if let Some(bound) = self.queue.pop_front() {
                let comparison = self.compare(&bound, scheduler);
                if comparison.outcome == Outcome::Refused {
                    self.refused.push_back((now.plus(SECOND_TRY_AFTER), bound));
                } else {
                    self.finished.push(comparison);
                }
            } else if let Some((_, bound)) = self.refused.pop_front_if(|(due, _)| *due <= now) {
                let comparison = self.compare(&bound, scheduler);
                self.finished.push(comparison);
            }
        }
        std::mem::take(&mut self.finished)
    }

    /// Returns when `advance` should be called next, which is a time in the past if comparisons are
    /// due now. Returns None if no pod waits for a comparison.
    pub(crate) fn next_due(&self) -> Option<Instant> {
        let at_once = self.queue.front().map(|_| Instant::default());
        at_once.or(self.refused.front().map(|(due, _)| *due))
    }

    /// The number of pods of the shadowed schedulers that are still pending.
    pub(crate) fn pending(&self) -> usize {
        self.pending.len()
    }

    /// Counts the databases that one failure would stop, among those whose members were compared.
    pub(crate) fn risk(&self, scheduler: &Scheduler) -> Risk {
        let cache = scheduler.cache();
        self.members.risk(cache, &self.domains.domains(&cache.snapshot.view()))
    }

    /// Returns the entry of `names` that covers this `schedulerName`. The names of kube-scheduler,
    /// such as the one on GKE, all count as the same.
    fn profile_for(&self, scheduler_name: &str) -> Option<&Str> {
        let is_alias = |name: &&Str| {
            api::is_default_scheduler(name) && api::is_default_scheduler(scheduler_name)
        };
        let own = self.names.iter().find(|name| ***name == *scheduler_name);
        own.or_else(|| self.names.iter().find(is_alias))
    }

    fn observe_pod(&mut self, pod: &api::Pod, known: Option<&Cache>) {
        let uid = &pod.metadata.uid;
        let node = &pod.spec.node_name;
        if pod.is_terminal() || self.profile_for(&pod.spec.scheduler_name).is_none() {
            self.pending.remove(uid);
            return;
        }
        self.has_seen_pod = true;
        if node.is_empty() {
            self.pending.insert(uid.clone());
            return;
        }

        // Also compare a pod that is already bound when it is first seen, if it has the
        // `PodScheduled` condition. A pod that was created with a `nodeName`, and so was never
        // scheduled, lacks that condition at first.
        let was_missed = known.is_some_and(|cache| cache.pod(uid).is_none())
            && pod.condition("PodScheduled").is_some()
            && self.queue.iter().all(|queued| queued.pod.uid != *uid);
        if self.pending.remove(uid) || was_missed {
            let bound =
                BoundPod { pod: PodInfo::of_object(&pod.created_again()), node: node.clone() };
            if self.queue.len() + self.refused.len() < QUEUED_MAX {
                self.queue.push_back(bound);
            } else {
                self.finished.push(bound.with(Outcome::Undecided));
            }
        }
    }

    /// Compares the pod's node with Quorate's choice. The choice is made in the cluster without
    /// this pod, and without the pods that are still queued for their first comparison.
    fn compare(&mut self, bound: &BoundPod, scheduler: &Scheduler) -> Comparison {
        let BoundPod { pod, node } = bound;
        let cache = scheduler.cache();
        let snapshot = &cache.snapshot;
        let profile = self.profile_for(&pod.template.scheduler_name);
        let framework = profile.and_then(|name| scheduler.framework(name));
        let Some(framework) = framework else {
            return bound.with(Outcome::Undecided);
        };
        if snapshot.pod(&pod.uid).is_none() {
            return bound.with(Outcome::Undecided);
        }
        let Some(actual) = snapshot.node(node).and_then(|_| snapshot.nodes().find(node)) else {
            return bound.with(Outcome::Refused);
        };

        let follows_pod =
            |class| snapshot.volumes.class(class).is_some_and(|class| class.waits_for_consumer);
        let new_claims: Vec<PodKey> = snapshot
            .volumes
            .claims_of(pod)
            .flatten()
            .filter(|claim| self.new_claims.contains(&claim.key) && follows_pod(&claim.class))
            .map(|claim| claim.key.clone())
            .collect();
        let removed = self.queue.iter().chain([bound]).map(|later| later.pod.uid.clone()).collect();
        let view = snapshot.view().with(Overlay { removed, ..Overlay::default() });
        let domains = &self.domains.domains(&view);
        let choice = Choice { framework, domains, pod, actual, new_claims: &new_claims };
        let is_member = !view.memberships(pod).is_empty();
        if is_member {
            self.members.place(&choice, &view, cache);
        }
        let Some((ours, safer)) = choice.decide(&view) else { return bound.with(Outcome::Refused) };
        new_claims.iter().for_each(|claim| _ = self.new_claims.remove(claim));
        let outcome = match ours == actual {
            true => Outcome::Agreed,
            false => Outcome::Differed(snapshot.nodes().name(ours).clone()),
        };
        Comparison { safer: is_member.then_some(safer), ..bound.with(outcome) }
    }
}

impl BoundPod {
    fn with(&self, outcome: Outcome) -> Comparison {
        Comparison { pod: self.pod.key.clone(), node: self.node.clone(), outcome, safer: None }
    }
}
