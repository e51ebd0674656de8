//! Pods of a StatefulSet that have no owner.
//!
//! A restore from a backup creates pods before their StatefulSets, and without owner references.
//! Placed like stateless pods, all members could get their volumes in one zone. So such a pod joins
//! the groups of the StatefulSet that its name shows. It still has no owner: nothing would create
//! it again, as after `kubectl delete --cascade=orphan`.

use std::collections::{BTreeMap, BTreeSet};

use super::{PodInfo, Snapshot};
use crate::api::{OwnerReference, Pod};
use crate::groups::{Tie, ordinal};
use crate::model::{PodKey, Str};

/// A StatefulSet puts the name of each pod into this label. In a manual copy of a pod, the label
/// differs from the pod's name.
const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";

/// The numbers of replicas that are tried for a missing StatefulSet, to infer what it shares with
/// other StatefulSets of its database. More than 3 replicas give the same result as 3.
const SIZES: [i32; 3] = [1, 2, 3];

/// What can be inferred about the StatefulSet of a pod that has no owner reference.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Orphan {
    /// A made-up reference to the StatefulSet. Its uid comes from [`uid_for_orphans`].
    pub set: OwnerReference,
    /// The properties (such as a Service) that the StatefulSet may share with other StatefulSets of
    /// its database. There is one list for each number of replicas in [`SIZES`].
    ties: [Vec<Tie>; SIZES.len()],
}

impl Orphan {
    pub(super) fn of(pod: &Pod) -> Option<Self> {
        let Pod { metadata, spec, .. } = pod;
        if metadata.controller().is_some() || metadata.labels.get(POD_NAME) != Some(&metadata.name)
        {
            return None;
        }
        let (name, _) = ordinal(&metadata.name).and(metadata.name.rsplit_once('-'))?;

        let main = spec.main_container(|volume| spec.is_claim(volume));
        let ties = SIZES.map(|size| {
            let template = (&metadata.labels, spec);
            main.map(|main| Tie::all((name, size), &spec.subdomain, template, main))
        });
        let set = OwnerReference {
            api_version: "apps/v1".into(),
            kind: "StatefulSet".into(),
            name: name.into(),
            uid: uid_for_orphans(&PodKey::new(metadata.namespace.clone(), name)),
            controller: Some(true),
        };
        Some(Self { set, ties: ties.map(Option::unwrap_or_default) })
    }
}

impl PodInfo {
    /// Returns the pod's controller or, for an orphan, the StatefulSet that its name suggests. Use
    /// it to find related pods. It does not show whether the pod would be recreated.
    pub(super) fn parent(&self) -> Option<&OwnerReference> {
        let template = &self.template;
        template.owner.as_ref().or(template.orphan.as_ref().map(|orphan| &orphan.set))
    }

    /// Returns the name of the pod's StatefulSet. For an orphaned pod, that StatefulSet may not
    /// exist.
    pub(crate) fn stateful_set(&self) -> Option<&Str> {
        self.parent().filter(|parent| parent.kind == "StatefulSet").map(|set| &set.name)
    }
}

impl Snapshot {
    /// Updates the groups after an orphaned pod was added or removed. The pod can link its missing
    /// StatefulSet to other StatefulSets of the same database.
    pub(super) fn note_orphan(&mut self, pod: &PodInfo) {
        if let Some(orphan) = &pod.template.orphan {
            self.tie_orphans(&PodKey::new(pod.key.namespace.clone(), orphan.set.name.clone()));
        }
    }

    /// Infers from the orphaned pods of a missing StatefulSet with which other StatefulSets it
    /// forms a database, and regroups their pods. Does nothing if the StatefulSet exists.
    pub(super) fn tie_orphans(&mut self, set: &PodKey) {
        if self.groups.replicas(set).is_some() {
            return;
        }
        let uid = uid_for_orphans(set);
        let waiting = self.waiting.get(&(set.namespace.clone(), uid.clone()));
        let placed = self.pods.owned_by(&uid).map(|placed| &placed.pod);
        // A pod that has just got its node is in both lists.
        let pods = placed.chain(waiting.into_iter().flat_map(BTreeMap::values));
        let pods: Vec<_> = pods.take(2 * SIZES.len()).collect();
        let size = pods.iter().map(|pod| &pod.uid).collect::<BTreeSet<_>>().len().min(SIZES.len());
        let orphan = pods.iter().find_map(|pod| pod.template.orphan.as_ref());
        let ties = orphan.map(|orphan| orphan.ties[size - 1].clone()).unwrap_or_default();

        self.groups.set_ties_of_orphans(set, ties);
        let siblings = self.groups.take_changed_families();
        self.regroup(&set.namespace, siblings);
    }
}

/// Returns a made-up uid for a StatefulSet, under which its orphaned pods are indexed.
pub(super) fn uid_for_orphans(set: &PodKey) -> Str {
    format!("orphans of {set}").into()
}
