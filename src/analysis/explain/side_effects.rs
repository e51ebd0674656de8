//! What a change of a pending pod does to the other pods of its controller.

use std::sync::Arc;

use serde_json::Value;

use super::ExplainQuestion;
use super::edit::{TOLERATIONS, WITH_TEMPLATE};
use crate::api::{from_value, to_value};
use crate::framework::merged;
use crate::snapshot::{Overlay, PodInfo};

/// So many other pods are tried: each takes a run of all filters.
const PODS_TRIED_MAX: usize = 8;

/// What a user should know before the change, to be read after it. None if the change must not be
/// made, because a running pod would not start again.
pub(super) fn side_effects(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    patch: &Value,
) -> Option<String> {
    let owners = question.view.snapshot().groups().owners(pod);
    let Some(owner) = owners.last() else { return Some(String::new()) };
    if !WITH_TEMPLATE.contains(&&*owner.kind) {
        // The command changes only this pod.
        let more = format!(
            "; also add the toleration to {} {}, for its next pods",
            owner.kind, owner.name
        );
        return Some(if patch.get(TOLERATIONS).is_some() { more } else { String::new() });
    }
    let others = running(question, pod);
    if others.is_empty() {
        return Some(String::new());
    }
    // Other patches replace no rule for nodes.
    let has_rules = patch.get("containers").is_none();
    let mut tried = others.iter().take(PODS_TRIED_MAX);
    let starts = |other: &Arc<PodInfo>| starts_again(question, other, patch).unwrap_or(true);
    (!has_rules || tried.all(starts))
        .then(|| format!("; this restarts all pods of {} {}", owner.kind, owner.name))
}

/// The other pods of the controller that are on nodes.
fn running(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Vec<Arc<PodInfo>> {
    let Some(owner) = &pod.template.owner else { return Vec::new() };
    let is_sibling = |other: &PodInfo| {
        let same = other.template.owner.as_ref().is_some_and(|one| one.uid == owner.uid);
        same && !owner.uid.is_empty() && other.uid != pod.uid && !other.terminal
    };
    let placed = question.view.snapshot().pods().map(|(other, _)| other);
    placed.filter(|other| is_sibling(other)).cloned().collect()
}

/// Whether a running pod fits on a node with the change; none if its object is not known.
fn starts_again(question: &ExplainQuestion<'_>, other: &PodInfo, patch: &Value) -> Option<bool> {
    let mut pods = question.objects.pods.iter();
    let mut declared = pods.find(|one| one.metadata.uid == other.uid)?.created_again();
    let spec = to_value(&declared.spec).ok()?;
    declared.spec = from_value(&merged(&spec, patch)).ok()?;
    let removed = [other.uid.clone()].into();
    let view = question.view.with(Overlay { removed, ..Overlay::default() });
    let filtered = question.framework.filter(&PodInfo::of_object(&declared), &view).ok()?;
    Some(!filtered.feasible.is_empty())
}
