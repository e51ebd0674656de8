//! The request of each pending member to an autoscaler, and the state of that request.
//!
//! An autoscaler adds a node for each unschedulable pod, so it would add one for the placeholder,
//! and another in any zone for the member. To prevent that, a member with a placeholder gets a
//! `PodScheduled` reason that makes autoscalers ignore the member.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::NodeRequest;
use super::answers::Answer;
use super::zones::{Applicant, Occupancy, divide};
use crate::api::wait::NodeRefusal;
use crate::groups::{GroupKey, Membership};
use crate::model::{Instant, Str};
use crate::plugins::growth::{Growth, OTHER_ZONE, zone_of};
use crate::snapshot::{NODE_START_MAX, NodeIndex, View};

/// How long to wait before assuming that autoscalers ignore a placeholder. An autoscaler reacts in
/// 10 s, or a minute in a large cluster, and Quorate reads the events every 15 s.
const ANSWERS_WITHIN: Duration = Duration::from_secs(90);

/// Why a member is pending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// The member fits on an unsafe node, and waits for a safer one.
    Wait,
    /// The member fits nowhere, and would take a node in any zone.
    NoRoom,
    /// The member fits nowhere, and spreading its database over zones or racks is `Required`.
    Required,
}

#[derive(Debug)]
pub(in crate::scheduler) struct Ask {
    /// The full request, listing every zone in which a new node would help the member.
    pub request: NodeRequest,
    membership: Membership,
    cause: Cause,
    takes_any_zone: bool,
    /// The earliest time at which the member gets a placeholder.
    pub from: Instant,
    pub(super) progress: Progress,
}

/// The state of a request for a node, which is kept from one scheduling attempt to the next.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The zones that the member's placeholder currently allows.
    zones: Vec<Str>,
    given_up: BTreeSet<Str>,
    /// When the member began to ask for `zones`. None if it is not asking, or the request failed.
    since: Option<Instant>,
    /// Whether an autoscaler seems to be adding a node for the member.
    is_expected: bool,
    pub is_promised: bool,
    /// The limits on placeholders leave the member without one.
    pub lacks_slot: bool,
    pub refusal: Option<NodeRefusal>,
    /// The autoscaler's latest answer, until `read_answer` applies it.
    pub unread: Option<Answer>,
}

impl Ask {
    /// Returns None if the request's pod is not a voting member of a database.
    pub(super) fn new(
        request: NodeRequest,
        cause: Cause,
        from: Instant,
        view: &View<'_>,
    ) -> Option<Self> {
        let pod = &request.member;
        let membership = view.memberships(pod).into_iter().find(|member| member.voter)?;
        let occupancy = Occupancy::of(pod, &membership, view);
        // A request lists a zone with too many members only if this member needs a separate host or
        // rack, or has its volume there. In those cases, accept nodes in unsafe zones too.
        let takes_any_zone =
            cause == Cause::NoRoom || request.zones.iter().any(|zone| occupancy.is_crowded(zone));
        let refusal = pod.template.wait.as_ref().and_then(|wait| wait.refusal.clone());
        let progress = Progress { refusal, ..Progress::default() };
        Some(Self { request, membership, cause, takes_any_zone, from, progress })
    }

    /// The request, narrowed to the zones assigned to the member. None if no zone is assigned.
    pub(super) fn planned(&self) -> Option<NodeRequest> {
        let zones = &self.progress.zones;
        (!zones.is_empty()).then(|| self.request.narrowed_to(zones))
    }

    /// Whether autoscalers should ignore the member's own pod. A member that fits nowhere is shown
    /// to them if its placeholder fails or has no slot, because any node is better than no node.
    pub(super) fn hides_member(&self) -> bool {
        let Progress { zones, since, refusal, lacks_slot, .. } = &self.progress;
        match (self.cause, refusal) {
            (Cause::Wait, _) | (Cause::Required, Some(_)) => true,
            (Cause::NoRoom, Some(_)) => false,
            (_, None) => (since.is_some() || zones.is_empty()) && !lacks_slot,
        }
    }

    /// Whether the member would crowd `node` or its zone, and can still ask for a better place.
    pub(super) fn may_get_safer_than(&self, node: NodeIndex, view: &View<'_>) -> bool {
        let occupancy = Occupancy::of(&self.request.member, &self.membership, view);
        let is_crowded = occupancy.is_crowded(&zone_of(node, view));
        let is_shared = view.group(&self.membership.key).voters().any(|other| other.node == node);
        let mut untried = self.request.zones.difference(&self.progress.given_up);
        untried.any(|zone| is_shared || (is_crowded && !occupancy.is_crowded(zone)))
    }

    /// Whether Cluster Autoscaler is already adding a node that might suit the placeholder.
    fn is_ordered(&self, view: &View<'_>) -> bool {
        let zones = &self.progress.zones;
        let has_order = |growth: Growth<'_>| zones.iter().any(|zone| growth.is_ordered_in(zone));
        view.snapshot().node_pools.is_growing() && has_order(Growth::of(&self.request.member, view))
    }

    /// When the request for the assigned zones times out. A scale-up in progress extends the limit.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let limit = if self.progress.is_expected { NODE_START_MAX } else { ANSWERS_WITHIN };
        Some(self.progress.since?.plus(limit))
    }

    /// Applies the autoscaler's latest answer, and gives up the zones if the deadline has passed.
    pub(super) fn read_answer(&mut self, view: &View<'_>, now: Instant) {
        let is_ordered = self.is_ordered(view);
        match self.progress.unread.take() {
            // Ignore refusals during a scale-up: multi-zone node groups cause spurious refusals.
            Some(Answer { has_ordered, refusal: Some(text) }) if !(has_ordered && is_ordered) => {
                self.progress.note_refusal(NodeRefusal::new(view.snapshot().time, &text));
            }
            Some(_) => self.progress.note_promise(now),
            None => self.progress.is_expected |= is_ordered,
        }
        if self.deadline().is_some_and(|deadline| deadline <= now) {
            // Timed out. Mark every zone as failed, so the placeholder is widened to all of them.
            self.progress.given_up.extend(self.request.zones.iter().cloned());
            self.progress.since = None;
        }
    }

    /// Returns [hidden from autoscalers, node promised, node refused]. Changes requeue the member.
    pub(super) fn standing(&self) -> [bool; 3] {
        [self.hides_member(), self.progress.is_promised, self.progress.refusal.is_some()]
    }
}

impl Progress {
    pub(super) fn note_promise(&mut self, now: Instant) {
        if self.refusal.take().is_some() {
            self.since = Some(now);
        }
        self.is_promised = true;
        self.is_expected = true;
    }

    /// Marks the zones as failed. Keeps the first refusal: Cluster Autoscaler's text keeps varying.
    fn note_refusal(&mut self, refusal: NodeRefusal) {
        self.given_up.extend(self.zones.iter().cloned());
        self.refusal.get_or_insert(refusal);
        self.since = None;
    }

    /// Stops waiting for an answer, because the member has no placeholder that could bring a node.
    pub(super) fn note_failure(&mut self) {
        self.since = None;
    }

    fn assign(&mut self, zones: Vec<Str>, now: Instant) {
        let is_new = |zone: &Str| !self.zones.contains(zone) && !self.given_up.contains(zone);
        if zones.is_empty() {
            self.since = None;
        } else if zones.iter().any(is_new) {
            self.since = Some(now);
            // Clear the refusal when trying new zones. But if `given_up` is empty, keep it: it came
            // from the pod's annotation after a leader change, and these are the refused zones.
            self.refusal.take_if(|_| !self.given_up.is_empty());
        }
        self.zones = zones;
    }
}

/// Assigns zones to each member's placeholder. Other members that are being bound to a node, or
/// have a hold on a starting node, are treated as already running there.
pub(super) fn plan<'a>(asks: impl Iterator<Item = &'a mut Ask>, view: &View<'_>, now: Instant) {
    let mut groups: BTreeMap<GroupKey, Vec<&mut Ask>> = BTreeMap::new();
    asks.for_each(|ask| groups.entry(ask.membership.key.clone()).or_default().push(ask));

    for mut asks in groups.into_values() {
        asks.sort_by_cached_key(|ask| ask.request.member.key.clone());
        if asks.iter().any(|ask| ask.progress.given_up.contains(OTHER_ZONE)) {
            asks.iter_mut().for_each(|ask| _ = ask.progress.given_up.insert(OTHER_ZONE.into()));
        }
        let applicants = asks.iter().map(|ask| {
            let pod = &ask.request.member;
            Applicant {
                occupancy: Occupancy::of(pod, &ask.membership, &view.with_nominated(pod)),
                candidates: &ask.request.zones,
                given_up: &ask.progress.given_up,
                previous: &ask.progress.zones,
                takes_any_zone: ask.takes_any_zone,
            }
        });
        let shares = divide(applicants.collect());
        asks.into_iter().zip(shares).for_each(|(ask, zones)| ask.progress.assign(zones, now));
    }
}
