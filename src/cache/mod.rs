//! Updates the snapshot with what the API server shows, and with decisions that it does not show
//! yet.
//!
//! A binding takes time to appear in the watch. With the watch alone, the next pod would be given
//! the same room. So a pod is *assumed*: it counts on its node from the decision on. No timeout
//! ends this, because a binding that got no response can still succeed.
//!
//! The states of a pod:
//!
//! ```text
//!                 assume                shown on a node
//!  Pending ────────────────▶ Assumed ─────────────────▶ Bound
//!    ▲  ▲                     │   │                       ▲
//!    │  └──────── forget ─────┘   │ doubt                 │ shown on a node
//!    │                            ▼                       │
//!    └────────── forget ─────── Unknown ──────────────────┘
//! ```
//!
//! A pod that is deleted or finished is removed in every state. Assumed and Unknown pods count on
//! their node until the API server answers, however long this takes.

mod namespaces;
mod sharing;
#[cfg(test)]
mod tests;

use std::borrow::Borrow;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use self::namespaces::NamespaceRequests;
use self::sharing::Sharing;
use crate::api;
use crate::model::{PodKey, Str, is_older};
use crate::planted::{Bug, planted};
use crate::snapshot::{ClaimDecision, PodInfo, Snapshot};

/// All known pods, and the snapshot of the cluster.
#[derive(Debug, Default)]
pub(crate) struct Cache {
    pub snapshot: Snapshot,
    pub(crate) requests: NamespaceRequests,
    pods: FxHashMap<Str, CachedPod>,
    names: FxHashSet<PodByName>,
    /// The uids of pods that an API response has shown as deleted or finished, while the watch
    /// still shows them.
    told_gone: FxHashMap<PodKey, Str>,
    /// By the uid of the pending pod.
    nominations: FxHashMap<Str, Nomination>,
    /// The nodes on which pending pods of other schedulers count, by the uid of the pod.
    booked: FxHashMap<Str, Str>,
    sharing: Sharing,
}

/// What Quorate has decided about the nominated node of a pod, whatever the pod's status shows.
#[derive(Debug)]
enum Nomination {
    /// The API server does not show this node yet.
    New(Str),
    /// A stale `nominatedNodeName` reserves no room on these nodes: the one that was given up, and
    /// the one that the status had at that time.
    Ended([Str; 2]),
}

/// Hashes and compares a pod by namespace and name, so that a set can serve as an index.
#[derive(Debug)]
struct PodByName(Arc<PodInfo>);

#[derive(Debug)]
struct CachedPod {
    info: Arc<PodInfo>,
    state: PodState,
    /// Whether it is on the node that Quorate chose.
    is_bound_by_us: bool,
}

/// The state of a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PodState {
    /// The pod is not bound, and Quorate has not chosen a node for it.
    Pending,
    /// Quorate has chosen a node, and the API server does not show it yet.
    Assumed { node: Str },
    /// A binding was sent, and its outcome is unknown.
    Unknown { node: Str },
    /// The API server shows the pod on a node.
    Bound,
}

/// The effect of an event about a pod.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum PodChange {
    /// There is a new pending pod.
    Appeared(Arc<PodInfo>),
    /// A pending pod has changed. It may be assumed on a node.
    Changed { old: Arc<PodInfo>, new: Arc<PodInfo> },
    /// The pod is now on a node. `waited` is the pod before that, if it was known, and `assumed` is
    /// the node that Quorate chose.
    Landed { pod: Arc<PodInfo>, waited: Option<Arc<PodInfo>>, assumed: Option<Str> },
    /// A pod on a node has changed.
    Updated { old: Arc<PodInfo>, new: Arc<PodInfo> },
    /// A pod was removed. `held` tells whether it used resources of a node, or a node was reserved
    /// for it.
    Gone { pod: Arc<PodInfo>, held: bool },
    /// Nothing that matters for scheduling.
    Nothing,
}

impl Cache {
    /// Handles a pod from the API server. An earlier pod with the same name must have been removed.
    pub(crate) fn set_pod(&mut self, pod: &api::Pod) -> PodChange {
        // Ignore an older version of the pod: an API response can overtake the watch.
        let known = self.pods.get(&pod.metadata.uid).map(|entry| &entry.info.resource_version);
        if known.is_some_and(|known| is_older(&pod.metadata.resource_version, known)) {
            return PodChange::Nothing;
        }
        let mut new = PodInfo::new(pod);
        if new.terminal {
            return self.remove_pod(&new.key, &new.uid);
        }
        self.sharing.share(&mut new);
        let Some(entry) = self.pods.get_mut(&new.uid) else {
            return self.add_pod(Arc::new(new));
        };
        let new = Arc::new(new);
        let old = std::mem::replace(&mut entry.info, new.clone());
        self.names.replace(PodByName(new.clone()));
        self.requests.add(&new);
        self.requests.remove(&old);
        self.snapshot.unset_waiting(&old);
        let expected_on = entry.state.node().or(self.booked.get(&new.uid));
        let is_expected = expected_on.is_some();
        let node = if new.node_name.is_empty() { expected_on } else { Some(&new.node_name) };
        if let Some(node) = node {
            self.snapshot.place(new.clone(), node);
        }
        if !new.node_name.is_empty() && entry.state != PodState::Bound {
            let assumed = entry.state.node().cloned();
            entry.state = PodState::Bound;
            entry.is_bound_by_us = assumed.as_ref() == Some(&new.node_name);
            self.booked.remove(&new.uid);
            self.nominations.remove(&new.uid);
            self.snapshot.withdraw_nomination(&new.uid);
            self.snapshot.settle_claims(&new.uid);
            return PodChange::Landed { pod: new, waited: Some(old), assumed };
        }
        if entry.state == PodState::Bound {
            return PodChange::Updated { old, new };
        }
        if !is_expected {
            self.snapshot.set_waiting(&new);
            self.update_nomination(&old, &new);
        }
        PodChange::Changed { old, new }
    }

    /// Notes that an API response has shown a pod as deleted or finished, so that a lagging watch
    /// does not add it again.
    pub(crate) fn note_gone(&mut self, key: PodKey, uid: Str) {
        self.told_gone.insert(key, uid);
    }

    /// Whether the pod is deleted or finished, and only the watch does not show it yet.
    pub(crate) fn is_told_gone(&self, key: &PodKey, uid: &str) -> bool {
        self.told_gone.get(key).is_some_and(|gone| **gone == *uid)
    }

    /// Drops the note of `note_gone`, once the watch has caught up.
    pub(crate) fn forget_gone(&mut self, key: &PodKey) {
        self.told_gone.remove(key);
    }

    /// Removes a pod. The uid can be empty if only the name is known.
    pub(crate) fn remove_pod(&mut self, key: &PodKey, uid: &str) -> PodChange {
        let known = self.uid_of(key).filter(|known| uid.is_empty() || ***known == *uid);
        let Some(uid) = known.cloned() else {
            return PodChange::Nothing;
        };
        self.names.remove(key);
        self.nominations.remove(&uid);
        self.booked.remove(&uid);
        let Some(entry) = self.pods.remove(&uid) else {
            return PodChange::Nothing;
        };
        self.requests.remove(&entry.info);
        let was_nominated =
            !planted(Bug::KeepNomination) && self.snapshot.withdraw_nomination(&uid);
        self.snapshot.forget_claims(&uid);
        self.snapshot.unset_waiting(&entry.info);
        let held = !planted(Bug::LeakOnDelete) && self.snapshot.remove_pod(&uid).is_some();
        PodChange::Gone { pod: entry.info, held: held || was_nominated }
    }

    /// The uid of the current pod with this name.
    pub(crate) fn uid_of(&self, key: &PodKey) -> Option<&Str> {
        self.names.get(key).map(|PodByName(pod)| &pod.uid)
    }

    /// The current pod with this name.
    pub(crate) fn pod_named(&self, key: &PodKey) -> Option<&Arc<PodInfo>> {
        self.names.get(key).map(|PodByName(pod)| pod)
    }

    pub(crate) fn pod(&self, uid: &str) -> Option<&Arc<PodInfo>> {
        self.pods.get(uid).map(|entry| &entry.info)
    }

    /// Whether the pod is on this node because Quorate bound it there.
    pub(crate) fn is_bound_by_us(&self, uid: &str, node: &str) -> bool {
        self.pods.get(uid).is_some_and(|entry| {
            entry.is_bound_by_us || entry.state.node().is_some_and(|assumed| **assumed == *node)
        })
    }

    pub(crate) fn state(&self, uid: &str) -> Option<&PodState> {
        self.pods.get(uid).map(|entry| &entry.state)
    }

    /// The names of all pods, in no particular order.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &PodKey> {
        self.names.iter().map(|PodByName(pod)| &pod.key)
    }

    /// The number of pods.
    pub(crate) fn len(&self) -> usize {
        self.pods.len()
    }

    /// The number of pods that count on a node but are not shown there yet.
    #[cfg(test)]
    pub(crate) fn assumed(&self) -> usize {
        self.pods.values().filter(|entry| entry.state.node().is_some()).count()
    }

    /// Counts a pending pod on a node, with the decisions about its claims.
    pub(crate) fn assume(&mut self, uid: &Str, node: &Str, claims: &[ClaimDecision]) {
        let Some(entry) = self.pods.get_mut(uid) else {
            return;
        };
        if entry.state == PodState::Pending && !planted(Bug::AssumeNothing) {
            // The pod now counts as a pod of the node, so its nomination must not count too.
            self.snapshot.withdraw_nomination(uid);
            if matches!(self.nominations.get(uid), Some(Nomination::New(_))) {
                self.nominations.remove(uid);
            }
            entry.state = PodState::Assumed { node: node.clone() };
            self.snapshot.place(entry.info.clone(), node);
            self.snapshot.assume_claims(uid, claims);
            self.snapshot.unset_waiting(&entry.info);
        }
    }

    /// Counts a pending pod on the node that another scheduler has chosen for it.
    pub(crate) fn book(&mut self, uid: &Str, node: &Str) {
        if let Some(entry) = self.pods.get(uid).filter(|entry| entry.state == PodState::Pending) {
            self.booked.insert(uid.clone(), node.clone());
            self.snapshot.withdraw_nomination(uid);
            self.snapshot.place(entry.info.clone(), node);
            self.snapshot.unset_waiting(&entry.info);
        }
    }

    /// Stops counting a pod on the node that another scheduler chose but did not bind it to.
    pub(crate) fn end_booking(&mut self, uid: &str) {
        if let Some(entry) = self.booked.remove(uid).and_then(|_| self.pods.get(uid)) {
            self.snapshot.remove_pod(uid);
            self.snapshot.set_waiting(&entry.info);
        }
    }

    /// The outcome of the binding is unknown. The pod still counts on its node.
    pub(crate) fn doubt(&mut self, uid: &str) {
        let Some(entry) = self.pods.get_mut(uid) else {
            return;
        };
        if let PodState::Assumed { node } = &entry.state {
            entry.state = PodState::Unknown { node: node.clone() };
        }
    }

    /// Makes an assumed pod pending again, and frees its room and volumes. Call this only when its
    /// binding can no longer succeed.
    pub(crate) fn forget(&mut self, uid: &str) {
        let Some(entry) = self.pods.get_mut(uid) else {
            return;
        };
        if entry.state.node().is_some() {
            entry.state = PodState::Pending;
            if let Some(node) = nominated(&entry.info, &self.nominations) {
                self.snapshot.nominate(entry.info.clone(), node);
            }
            if !planted(Bug::LeakReservation) {
                self.snapshot.remove_pod(uid);
            }
            self.snapshot.forget_claims(uid);
            self.snapshot.set_waiting(&entry.info);
        }
    }

    fn add_pod(&mut self, pod: Arc<PodInfo>) -> PodChange {
        self.names.replace(PodByName(pod.clone()));
        self.requests.add(&pod);
        let state = if pod.node_name.is_empty() { PodState::Pending } else { PodState::Bound };
        let entry = CachedPod { info: pod.clone(), state: state.clone(), is_bound_by_us: false };
        self.pods.insert(pod.uid.clone(), entry);
        let foreign = &*pod.template.scheduler_name == "default-scheduler";
        if state == PodState::Bound && !(planted(Bug::IgnoreForeignPods) && foreign) {
            self.snapshot.place(pod.clone(), &pod.node_name);
            return PodChange::Landed { pod, waited: None, assumed: None };
        }
        self.snapshot.set_waiting(&pod);
        if !pod.nominated_node.is_empty() {
            self.snapshot.nominate(pod.clone(), &pod.nominated_node);
        }
        PodChange::Appeared(pod)
    }

    /// Reserves a node for a pending pod, before the API server shows the nomination.
    pub(crate) fn nominate(&mut self, uid: &Str, node: &Str) {
        let Some(entry) = self.pods.get(uid).filter(|entry| entry.state == PodState::Pending)
        else {
            return;
        };
        self.nominations.insert(uid.clone(), Nomination::New(node.clone()));
        self.snapshot.withdraw_nomination(uid);
        self.snapshot.nominate(entry.info.clone(), node);
    }

    /// The node that is nominated for a pending pod, which the API server may not show yet.
    pub(crate) fn nominated_node<'a>(&'a self, pod: &'a PodInfo) -> &'a Str {
        match self.nominations.get(&pod.uid) {
            Some(Nomination::New(node)) => node,
            _ => &pod.nominated_node,
        }
    }

    /// The uids of the pods whose nomination Quorate has set or ended.
    pub(crate) fn nominating(&self) -> impl Iterator<Item = &Str> {
        self.nominations.keys()
    }

    fn update_nomination(&mut self, old: &PodInfo, new: &Arc<PodInfo>) {
        if let Some(Nomination::New(node)) = self.nominations.get(&new.uid) {
            if *node != new.nominated_node {
                return;
            }
            self.nominations.remove(&new.uid);
        }
        if !old.nominated_node.is_empty() {
            self.snapshot.withdraw_nomination(&new.uid);
        }
        if let Some(node) = nominated(new, &self.nominations) {
            self.snapshot.nominate(new.clone(), node);
        }
    }

    /// Ends the reservation of a nominated node, whatever the API server shows. Returns whether
    /// there was one.
    pub(crate) fn end_nomination(&mut self, uid: &Str, node: &Str) -> bool {
        let was_kept = self.snapshot.is_nominated(uid, node);
        self.snapshot.withdraw_nomination(uid);
        let shown = self.pods.get(uid).map(|entry| entry.info.nominated_node.clone());
        let ended = Nomination::Ended([node.clone(), shown.unwrap_or_default()]);
        self.nominations.insert(uid.clone(), ended);
        was_kept
    }
}

/// The node that is reserved for a pod by its nomination, if any.
fn nominated<'a>(pod: &'a PodInfo, own: &FxHashMap<Str, Nomination>) -> Option<&'a Str> {
    let node = Some(&pod.nominated_node).filter(|node| !node.is_empty());
    match own.get(&pod.uid) {
        Some(Nomination::Ended(ended)) => node.filter(|node| !ended.contains(node)),
        _ => node,
    }
}

impl Borrow<PodKey> for PodByName {
    fn borrow(&self) -> &PodKey {
        &self.0.key
    }
}

impl Hash for PodByName {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.key.hash(hasher);
    }
}

impl PartialEq for PodByName {
    fn eq(&self, other: &Self) -> bool {
        self.0.key == other.0.key
    }
}

impl Eq for PodByName {}

impl PodState {
    /// The node on which a pod counts but is not shown yet.
    fn node(&self) -> Option<&Str> {
        match self {
            Self::Assumed { node } | Self::Unknown { node } => Some(node),
            Self::Pending | Self::Bound => None,
        }
    }
}
