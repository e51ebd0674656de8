//! Rolling updates that cannot go on, because the new pod needs what an old one holds.

use std::sync::Arc;

use serde_json::json;

use super::owner::{guarded, undone_later};
use super::{ExplainQuestion, SuggestedChange};
use crate::api::{Object, OwnerReference};
use crate::model::{PodKey, Str};
use crate::snapshot::{NodeIndex, Overlay, PodInfo};
use crate::steps::{Command, Step};

/// The plugin name under which reports show this advice, although no plugin gives it.
pub(super) const UPDATE: &str = "RollingUpdate";
/// The most old pods whose removal is tried. Each costs a run of all filters.
const PODS_TRIED_MAX: usize = 4;

/// Explains a deadlocked Deployment update: the new pod needs the place of an old pod, which the
/// Deployment stops only after the new one is ready.
pub(super) fn surge(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<SuggestedChange> {
    let view = question.view;
    let old = old_pods(question, pod)?;
    let nodes = old.into_iter().take(PODS_TRIED_MAX).find_map(|(old, _)| {
        let filtered = question.framework.filter(pod, &view.with(Overlay::without([old]))).ok()?;
        Some((old, filtered.feasible.len())).filter(|(_, nodes)| *nodes > 0)
    });
    let (old, nodes) = nodes?;
    let cause = format!("it needs the place of pod {}", old.key.name);
    Some(SuggestedChange { nodes, ..stop_old_pod_first(question, pod, cause)? })
}

/// Explains a pod that has a node, but cannot attach a `ReadWriteOnce` volume because a pod on
/// another node uses it.
pub(super) fn held_volume(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: &Str,
) -> Option<SuggestedChange> {
    let view = question.view;
    let claims = view.volumes().shown().claims_of(pod).flatten();
    // A kubelet pulls images and starts containers only after it has mounted the volumes.
    let is_unmounted = pod.starting && pod.start_failure.is_none();
    let mut claims = claims.filter(|it| is_unmounted && it.access_modes == ["ReadWriteOnce"]);
    let (claim, holder, there) = claims.find_map(|claim| {
        let (holder, there) = view.snapshot().pods().find(|(other, there)| {
            other.key.namespace == pod.key.namespace
                && !other.starting
                && view.nodes().name(*there) != node
                && other.named_claims().any(|name| *name == claim.key.name)
        })?;
        Some((&claim.key.name, holder, view.nodes().name(there)))
    })?;

    let name = &holder.key.name;
    let cause =
        format!("pod {name} on node {there} holds the ReadWriteOnce volume of claim {claim}");
    let is_old = old_pods(question, pod).is_some_and(|all| all.iter().any(|it| it.0 == holder));
    if is_old {
        return stop_old_pod_first(question, pod, cause);
    }
    let step = match holder.terminating {
        true => Step::wait(format!("wait until {name} has stopped")),
        false => Step::manual(format!("give each pod its own claim, or stop {name} first")),
    };
    Some(SuggestedChange::new("VolumeAttachment", cause, vec![step], 0))
}

/// Returns the old pods in a Deployment's update: the placed pods of other ReplicaSets than that of
/// `pod`, with their nodes. Returns None if `pod` belongs to no Deployment, or if the Deployment,
/// not counting `pod`, already has fewer placed pods than `spec.replicas`.
pub(super) fn old_pods<'a>(
    question: &ExplainQuestion<'a>,
    pod: &PodInfo,
) -> Option<Vec<(&'a Arc<PodInfo>, NodeIndex)>> {
    let name = PodKey::new(pod.key.namespace.clone(), pod.deployment()?);
    let mut all: Vec<_> = question.view.snapshot().pods().collect();
    all.retain(|(other, _)| {
        other.key.namespace == name.namespace
            && other.deployment() == pod.deployment()
            && !other.terminating
            && other.uid != pod.uid
    });
    let mut deployments = question.objects.deployments.iter();
    let wanted = deployments.find(|it| it.key() == name).and_then(|it| it.spec.replicas);
    let is_complete =
        wanted.is_none_or(|wanted| usize::try_from(wanted).is_ok_and(|it| it <= all.len()));

    all.retain(|(other, _)| other.template.owner != pod.template.owner);
    all.sort_by(|(one, _), (other, _)| one.key.cmp(&other.key));
    is_complete.then_some(all)
}

/// Advises a strategy with which the Deployment stops an old pod first. The strategy is not part of
/// the pod template, so changing it starts no second update.
fn stop_old_pod_first(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    obstacle: String,
) -> Option<SuggestedChange> {
    let name = pod.deployment()?;
    let (setting, strategy) = match pod.has_claims() {
        true => ("the strategy Recreate", json!({"type": "Recreate", "rollingUpdate": null})),
        false => ("maxUnavailable: 1", json!({"rollingUpdate": {"maxUnavailable": 1}})),
    };
    let command = Command::kubectl("patch")
        .namespace(&pod.key.namespace)
        .resource("apps", "Deployment", name)
        .flag("--patch", json!({"spec": {"strategy": strategy}}));
    let step = Step::patch(format!("give Deployment {name} {setting}"), command);
    let deployment = OwnerReference {
        api_version: "apps/v1".into(),
        kind: "Deployment".into(),
        name: name.into(),
        ..OwnerReference::default()
    };
    let steps = guarded(question, pod, &deployment, vec![step]);
    let cause = format!("{obstacle}, which Deployment {name} stops only when the new pod is ready");

    let is_only = pod.has_claims() || old_pods(question, pod)?.len() == 1;
    let pause = is_only.then(|| "no pod of it serves until the new one is ready".to_owned());
    let warnings: Vec<String> = pause.into_iter().chain(undone_later(question, pod)).collect();
    let warning = (!warnings.is_empty()).then(|| warnings.join("; "));
    Some(SuggestedChange { warning, ..SuggestedChange::new(UPDATE, cause, steps, 1) })
}
