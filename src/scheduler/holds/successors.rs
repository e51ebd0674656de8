//! How long the place of a member is held while it has no pod. No ResourceQuota counts this room.

use std::time::Duration;

use crate::cache::Cache;
use crate::groups::ordinal;
use crate::model::PodKey;
use crate::snapshot::PodInfo;

/// A StatefulSet replaces a pod within this time, even if its controller gets a new leader.
const OF_STATEFUL_SET_WITHIN: Duration = Duration::from_secs(30);
/// Operators can be slower.
const OF_OPERATOR_WITHIN: Duration = Duration::from_secs(60);
/// How many pods before a member are looked at.
const LOWER_ORDINALS_MAX: usize = 32;

/// The time that the controller of a pod has to create its successor.
pub(super) fn replaced_within(pod: &PodInfo) -> Duration {
    if pod.is_of("StatefulSet") { OF_STATEFUL_SET_WITHIN } else { OF_OPERATOR_WITHIN }
}

/// Whether a StatefulSet starts its pods in order, and is waiting for a lower ordinal that has its
/// node. One that is pending may need the held room itself.
pub(super) fn waits_for_its_turn(member: &PodKey, cache: &Cache) -> bool {
    let (Some((set, _)), Some(own)) = (member.name.rsplit_once('-'), ordinal(&member.name)) else {
        return false;
    };
    if !cache.snapshot.groups().starts_in_order(&PodKey::new(member.namespace.clone(), set)) {
        return false;
    }
    let lower = (0..own).rev().take(LOWER_ORDINALS_MAX).filter_map(|ordinal| {
        cache.pod_named(&PodKey::new(member.namespace.clone(), format!("{set}-{ordinal}")))
    });
    let mut unready = lower.filter(|pod| !pod.ready || pod.terminating).peekable();
    unready.peek().is_some() && unready.all(|pod| !pod.node_name.is_empty())
}
