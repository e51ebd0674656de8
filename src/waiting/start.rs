//! When the wait of a member began.

use std::cmp::Reverse;
use std::sync::Arc;

use jiff::{SignedDuration, Timestamp};

use super::Question;
use super::rule::LONG_WAIT;
use crate::api::wait::WaitRecord;
use crate::model::later;
use crate::snapshot::PodInfo;

#[derive(Clone, Copy, Debug)]
pub(super) struct Start {
    pub created: Timestamp,
    /// The creation of the pod, minus the time that the members before it have waited.
    pub since: Timestamp,
    /// An autoscaler has promised a node during this wait.
    pub is_promised: bool,
}

impl Start {
    /// Members that start in order share one wait. A member that `has_left_node` has its own.
    pub(super) fn of(question: &Question<'_>, has_left_node: bool) -> Self {
        let Question { pod, first_seen, is_promised, .. } = *question;
        // Like the API server's, these times have whole seconds.
        let first_seen = Timestamp::from_second(first_seen.as_second()).unwrap_or(first_seen);
        let created = pod.creation_time().map_or(first_seen, |time| time.min(first_seen));
        let continuing = |since: Timestamp, record: &WaitRecord| Self {
            created,
            since: since.min(created),
            is_promised: is_promised || record.promised,
        };

        if let Some(record) = &pod.template.wait {
            return continuing(record.since, record);
        }
        match earlier_wait(question, created).filter(|_| !has_left_node) {
            Some((record, waited)) => {
                continuing(created.checked_sub(waited).unwrap_or(created), &record)
            }
            None => Self { created, since: created, is_promised },
        }
    }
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
