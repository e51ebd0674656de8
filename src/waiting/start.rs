//! When the wait of a member began.

use std::cmp::Reverse;
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};

use super::Question;
use super::room::closed_since;
use super::rule::LONG_WAIT;
use crate::api::wait::WaitRecord;
use crate::model::{Str, later};
use crate::plugins::drivers::Drivers;
use crate::plugins::usable::{new_claims, usable_nodes};
use crate::snapshot::PodInfo;

#[derive(Clone, Copy, Debug)]
pub(super) struct Start {
    pub created: Timestamp,
    /// The creation of the pod, minus the time that the members before it have waited.
    pub since: Timestamp,
    /// The same, or when a new member could first run if that is later.
    pub long_since: Timestamp,
    /// An autoscaler has promised a node during this wait.
    pub is_promised: bool,
}

impl Start {
    /// Members that start in order share one wait. A member that `has_left_node` has its own.
    pub(super) fn of(question: &Question<'_>, has_left_node: bool) -> Self {
        let Question { pod, view, first_seen, is_promised, .. } = *question;
        // Like the API server's, these times have whole seconds.
        let first_seen = Timestamp::from_second(first_seen.as_second()).unwrap_or(first_seen);
        let created = pod.creation_time().map_or(first_seen, |time| time.min(first_seen));
        let stored = pod.template.wait.as_deref();

        let mut since = created;
        let mut was_promised = false;
        if let Some(record) = stored {
            since = record.since.min(created);
            was_promised = record.promised;
        } else if !has_left_node && let Some((record, waited)) = earlier_wait(question, created) {
            since = created.checked_sub(waited).unwrap_or(created).min(created);
            was_promised = record.promised;
        }

        // Once the member has waited, the record decides. Otherwise, nodes that replace each other
        // would prolong its wait for ever.
        let could_run = match stored {
            Some(record) if record.is_wait() => record.long_since,
            _ => first_node_at(question, created),
        };
        let long_since = could_run.map_or(since, |time| time.min(view.snapshot().time).max(since));
        Self { created, since, long_since, is_promised: is_promised || was_promised }
    }
}

/// When the oldest node was created that a member without a volume could use. Pods can be much
/// older than their node pool, and would then all get their volumes on its first node.
///
/// None for any other member: one with data may be the primary, so its wait never gets longer.
fn first_node_at(question: &Question<'_>, created: Timestamp) -> Option<Timestamp> {
    let Question { pod, view, .. } = *question;
    let is_new = |name: &Str| new_claims(pod, view).any(|claim| claim.key.name == *name);
    if !pod.has_claims() || !pod.named_claims().all(is_new) {
        return None;
    }

    let drivers = Drivers::of(pod, view);
    let usable = usable_nodes(pod, view);
    // A node that has been closed since before the pod was created has never been able to run it.
    let was_open = |node: &_| closed_since(*node, view, &drivers).is_none_or(|at| created <= at);
    let times = usable.iter().filter(was_open);
    times.map(|node| view.snapshot().times_of(view.nodes().name(node)).created).min()?
}

/// The last wait among the members that were created one after the other up to `created`, and how
/// long it had lasted by then.
fn earlier_wait(
    question: &Question<'_>,
    created: Timestamp,
) -> Option<(Arc<WaitRecord>, SignedDuration)> {
    let Question { pod, view, .. } = *question;
    let memberships = view.memberships(pod);
    let groups: Vec<_> = memberships.iter().map(|member| view.group(&member.key)).collect();
    let members = groups.iter().flat_map(|group| group.voters());
    let mut members: Vec<&PodInfo> = members.map(|member| &*member.pod).collect();
    members.sort_by_key(|member| Reverse((member.created, member.template.wait.is_some())));

    let mut next = created;
    for member in members {
        let record = member.template.wait.as_ref();
        let placed = member.start_time().into_iter().chain(record.map(|record| record.until)).min();
        let placed = placed.or(member.creation_time())?.min(created);
        if later(placed, LONG_WAIT) < next {
            return None;
        }
        if let Some(record) = record.filter(|record| record.from.is_none()) {
            return Some((record.clone(), placed.duration_since(record.since)));
        }
        next = next.min(member.creation_time()?);
    }
    None
}
