//! Where administrators and the owners of pods do not want repair, placeholders or anchors.

use crate::api::RepairPolicy;
use crate::snapshot::{PodInfo, View};

/// The label with which an administrator keeps repair out of a namespace, and its value. A tenant
/// can change the labels of pods, but not those of the namespace.
const SWITCHED_OFF: (&str, &str) = ("quorate.dev/repair", "disabled");

/// Whether a pod is a voter, and nobody turns repair off for it. The pods of a PodGroup are
/// placed together, so repair leaves them alone.
pub(crate) fn is_enabled(pod: &PodInfo, view: &View<'_>) -> bool {
    let memberships = view.memberships(pod);
    memberships.iter().any(|membership| membership.voter)
        && memberships.iter().all(|member| member.definition.repair == RepairPolicy::Enabled)
        && pod.template.pod_group.is_none()
        && !is_switched_off(pod, view)
}

/// Whether an administrator keeps repair away from a pod. No PlacementPolicy changes this.
pub(crate) fn is_switched_off(pod: &PodInfo, view: &View<'_>) -> bool {
    let (key, value) = SWITCHED_OFF;
    let namespace = view.namespace_labels(&pod.key.namespace);
    let catalogue = view.snapshot().groups().catalogue();
    namespace.get(key).is_some_and(|found| found.eq_ignore_ascii_case(value))
        || catalogue.is_some_and(|all| all.cluster_disables_repair(&namespace, &pod.labels))
}

/// Whether other pods may have to leave for a pending member. Any StatefulSet is guessed to be a
/// database, so a guess is no reason to evict a pod.
pub(crate) fn may_displace(member: &PodInfo, view: &View<'_>) -> bool {
    let memberships = view.memberships(member);
    member.spec.preemption_policy.as_deref() != Some("Never")
        && !memberships.iter().any(|member| member.voter && member.definition.rule_is_guess)
}
