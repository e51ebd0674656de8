//! The order in which a StatefulSet creates its pods.

use super::ordinal;
use crate::model::PodKey;

/// The most predecessors that are returned for a pod, because its name can end with any number.
const ORDINALS_MAX: usize = 100;

/// Returns the pods that have to be ready before a StatefulSet creates `pod`, the nearest first,
/// and at most [`ORDINALS_MAX`]. `starts_in_order` says whether a StatefulSet has the policy
/// `OrderedReady`. If it has not, no pods are returned.
pub(crate) fn predecessors(
    pod: &PodKey,
    starts_in_order: impl Fn(&PodKey) -> bool,
) -> impl Iterator<Item = PodKey> {
    let (set, _) = pod.name.rsplit_once('-').unwrap_or_default();
    let key = |name: &str| PodKey::new(pod.namespace.clone(), name);
    let own = match ordinal(&pod.name) {
        Some(own) if starts_in_order(&key(set)) => own,
        _ => 0,
    };
    (0..own).rev().take(ORDINALS_MAX).map(move |lower| key(&format!("{set}-{lower}")))
}
