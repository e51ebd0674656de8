//! The pod that a controller creates in place of another. After a change of its template, a
//! StatefulSet creates a different one.

use crate::api::{Pod, PodSpec};
use crate::config::SCHEDULER_NAME;
use crate::groups::admission::NAMESPACE_LABEL;
use crate::model::Str;
use crate::snapshot::{REVISION, Snapshot};

/// The API server adds the tolerations with such keys to each pod.
const NODE_TAINTS: &str = "node.kubernetes.io/";

/// The revision of the template from which a StatefulSet has created a pod.
pub(crate) fn revision(pod: &Pod) -> Option<&Str> {
    pod.metadata.labels.get(REVISION)
}

/// The successor of a pod. It keeps the uid, by which an overlay replaces the old pod.
pub(crate) fn next_pod(snapshot: &Snapshot, old: &Pod) -> Pod {
    let mut pod = old.created_again();
    pod.metadata.deletion_timestamp = None;
    let Some((template, revision)) = snapshot.newer_template(old) else { return pod };

    let new = template.metadata.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
    let kept = old.metadata.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
    let mut labels: std::collections::BTreeMap<Str, Str> = kept.chain(new).collect();
    labels.insert(REVISION.into(), revision.clone());
    pod.metadata.labels = labels.into_iter().collect();

    let (label, enabled) = NAMESPACE_LABEL;
    let namespace = snapshot.namespace_labels(&old.metadata.namespace);
    let is_stamped = old.spec.scheduler_name == SCHEDULER_NAME
        && namespace.get(label).is_some_and(|value| value == enabled);
    pod = with_spec(&pod, &template.spec);
    if is_stamped {
        pod.spec.scheduler_name = SCHEDULER_NAME.into();
    }
    pod
}

/// The scheduler that the successor of a pod names, before any admission policy changes it.
#[cfg(feature = "kubernetes")]
pub(crate) fn next_scheduler<'a>(snapshot: &'a Snapshot, pod: &'a Pod) -> &'a Str {
    let rollout = snapshot.rollout_of(&crate::snapshot::PodInfo::of_object(pod));
    let rollout = rollout.filter(|rollout| !rollout.holds_back(&pod.metadata.name));
    let written = rollout.and(snapshot.groups().scheduler_in_template(&pod.metadata.key()));
    written.unwrap_or(&pod.spec.scheduler_name)
}

/// A pod with the spec of a template or a sibling. It keeps its claims, and what the API server
/// has added.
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

    let added = old.tolerations.iter().filter(|it| it.key.starts_with(NODE_TAINTS));
    let added: Vec<_> = added.filter(|it| !spec.tolerations.contains(it)).cloned().collect();
    spec.tolerations.extend(added);
    if spec.priority_class_name.is_empty() || spec.priority_class_name == old.priority_class_name {
        spec.priority = old.priority;
    }
    Pod { spec, ..pod.clone() }
}
