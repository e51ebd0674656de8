//! Tells a new member from one that has run before. Their pods look alike, so the ages of the
//! claims decide.

use jiff::Timestamp;

use crate::model::{CORDONED, PodKey, Str, later};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{CREATED_TOGETHER, NODE_START_MAX, NodeIndex, PodInfo, View};

/// Whether an earlier pod of this member may have run. Only a new claim shows that none has.
pub(crate) fn may_have_run(pod: &PodInfo, view: &View<'_>) -> bool {
    has_data_from(pod, view).is_some_and(|time| time <= view.snapshot().time)
}

/// Until when a pod's first volumes count as new. None if it has none, or may have run before.
pub(crate) fn new_until(pod: &PodInfo, view: &View<'_>) -> Option<Timestamp> {
    has_data_from(pod, view).filter(|time| *time > Timestamp::MIN)
}

/// Whether a member is new to a node that is cordoned or starting: it has never run, or it was
/// created after the node was cordoned or created. So it cannot have been drained from there. A
/// member is as old as its claims, or else as its oldest sibling.
pub(crate) fn is_new_to(node: NodeIndex, pod: &PodInfo, view: &View<'_>) -> bool {
    let info = view.nodes().info(node);
    let times = view.snapshot().times_of(&info.name);
    let is_cordoned = info.is_cordoned() || view.cordons().contains(node);
    let closed = if is_cordoned { times.taints.get(CORDONED).copied() } else { times.created };
    let is_younger = |created: Option<Timestamp>| closed.is_some() && closed <= created;
    match pod.has_claims() {
        true => {
            let mut claims = pod.named_claims().map(|name| claim(pod, name, view));
            !may_have_run(pod, view) || claims.all(|it| is_younger(it.and_then(|it| it.created)))
        }
        false => view.memberships(pod).iter().all(|membership| {
            view.group(&membership.key).pods().all(|other| is_younger(other.creation_time()))
        }),
    }
}

/// From when a pod has a bound claim that has outlived another pod, or is older than 15 minutes.
/// In doubt, a pod has data: without claims, or if they state no time.
pub(crate) fn has_data_from(pod: &PodInfo, view: &View<'_>) -> Option<Timestamp> {
    if !pod.has_claims() {
        return Some(Timestamp::MIN);
    }
    // A stand-in for a missing pod has no creation time. The real one comes now at the earliest.
    let pod_created = pod.creation_time().unwrap_or(view.snapshot().time);
    let is_new = |created: &Timestamp| pod_created <= later(*created, CREATED_TOGETHER);
    // A restore creates claims long before their pods, but no pod has used them without a volume.
    let bound_at = |claim: &ClaimInfo| {
        let volume = view.snapshot().volumes.volume(&claim.volume);
        // The watch of volumes can lag behind that of claims.
        let lags = volume.is_some_and(|volume| volume.available);
        let since = volume.and_then(|volume| volume.phase_since);
        Some(claim.created?).max(since.map(|time| if lags { view.snapshot().time } else { time }))
    };
    pod.named_claims()
        .filter_map(|name| claim(pod, name, view))
        .filter(|claim| !claim.volume.is_empty())
        .map(|claim| bound_at(claim).filter(is_new))
        .map(|created| created.map_or(Timestamp::MIN, |time| later(time, NODE_START_MAX)))
        .min()
}

/// A claim in the namespace of the pod.
pub(crate) fn claim<'a>(pod: &PodInfo, name: &Str, view: &View<'a>) -> Option<&'a ClaimInfo> {
    let key = PodKey::new(pod.key.namespace.clone(), name.clone());
    view.snapshot().volumes.claim(&key).map(AsRef::as_ref)
}
