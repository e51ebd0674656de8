//! The revisions of the template of a StatefulSet.

use crate::api::creation::REVISION;
use crate::api::{Pod, PodSpec};
use crate::model::Str;
#[cfg(feature = "kubernetes")]
use crate::snapshot::Snapshot;

/// The revision of the template from which a StatefulSet has created a pod.
pub(crate) fn revision(pod: &Pod) -> Option<&Str> {
    pod.metadata.labels.get(REVISION)
}

/// Returns the `schedulerName` that the replacement of this pod will have, before any admission
/// policy changes it.
#[cfg(feature = "kubernetes")]
pub(crate) fn next_scheduler<'a>(snapshot: &'a Snapshot, pod: &'a Pod) -> &'a Str {
    let rollout = snapshot.rollout_of(&crate::snapshot::PodInfo::of_object(pod));
    let rollout = rollout.filter(|rollout| !rollout.holds_back(&pod.metadata.name));
    let written = rollout.and(snapshot.groups().scheduler_in_template(&pod.metadata.key()));
    written.unwrap_or(&pod.spec.scheduler_name)
}

/// Returns a copy of `pod` that has no node, and whose spec is replaced by `spec`, the spec of
/// another pod of the same StatefulSet. The copy keeps the claims that are named after `pod`, such
/// as `data-db-0`.
pub(crate) fn with_spec(pod: &Pod, spec: &PodSpec) -> Pod {
    let old = &pod.spec;
    let mut spec = PodSpec { node_name: Str::default(), ..spec.clone() };
    let claims = old.volumes.iter().filter(|volume| old.is_claim(&volume.name));
    let suffix = format!("-{}", pod.metadata.name);
    for own in claims {
        let claim = own.persistent_volume_claim.as_ref();
        if claim.is_some_and(|claim| claim.claim_name.ends_with(&suffix)) {
            spec.volumes.retain(|volume| volume.name != own.name);
            spec.volumes.push(own.clone());
        }
    }
    Pod { spec, ..pod.clone() }
}
