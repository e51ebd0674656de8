//! The request of each pending member to an autoscaler, and the state of that request.
//!
//! An autoscaler adds a node for each unschedulable pod that fits nowhere, so it would add one
//! for the placeholder, and another in any zone for the member. So while a member has a
//! placeholder, its condition has a reason that autoscalers ignore.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::NodeRequest;
use super::answers::Answer;
use super::zones::{Applicant, Occupancy, divide};
use crate::api::wait::NodeRefusal;
use crate::groups::{GroupKey, Membership};
use crate::model::{Instant, Str};
use crate::plugins::growth::{Growth, OTHER_ZONE};
use crate::snapshot::{NODE_START_MAX, View};

/// How long to wait for an autoscaler to react before assuming that it ignores the placeholder. It
/// reacts in 10 s, or a minute in a large cluster, and Quorate reads the events every 15 s.
const ANSWERS_WITHIN: Duration = Duration::from_secs(90);

/// Why a member is pending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// The member fits on an unsafe node, and waits for a safer one.
    Wait,
    /// The member fits nowhere, and would take a node in any zone.
    NoRoom,
    /// The member fits nowhere, and its zones or racks are `Required`.
    Required,
}

#[derive(Debug)]
pub(in crate::scheduler) struct Ask {
    /// The request with all zones in which a node helps.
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
    /// The zones of the placeholder.
    zones: Vec<Str>,
    given_up: BTreeSet<Str>,
    /// When the member began to ask for `zones`. None if it is not asking, or the request failed.
    since: Option<Instant>,
    /// Whether a node seems to be on its way.
    is_expected: bool,
    pub is_promised: bool,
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
        // A request lists an overfull zone only if the member lacks a host or a rack, or has its
        // volume there. In those cases, accept nodes in unsafe zones too.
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
    /// to them again once its placeholder has failed, because any node is better than no node.
    pub(super) fn hides_member(&self) -> bool {
        let Progress { zones, since, refusal, .. } = &self.progress;
        match (self.cause, refusal) {
            (Cause::Wait, _) | (Cause::Required, Some(_)) => true,
            (Cause::NoRoom, Some(_)) => false,
            (_, None) => since.is_some() || zones.is_empty(),
        }
    }

    /// Whether Cluster Autoscaler waits for a node that may suit the placeholder.
    fn is_ordered(&self, view: &View<'_>) -> bool {
        let zones = &self.progress.zones;
        let has_order = |growth: Growth<'_>| zones.iter().any(|zone| growth.is_ordered_in(zone));
        view.snapshot().node_pools.is_growing() && has_order(Growth::of(&self.request.member, view))
    }

    /// When the request for the assigned zones times out. That is later if a node is expected.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let limit = if self.progress.is_expected { NODE_START_MAX } else { ANSWERS_WITHIN };
        Some(self.progress.since?.plus(limit))
    }

    /// Applies the autoscaler's latest answer, and gives up the zones if the deadline has passed.
    pub(super) fn read_answer(&mut self, view: &View<'_>, now: Instant) {
        let is_ordered = self.is_ordered(view);
        match self.progress.unread.take() {
            // Skip refusals while the ordered node starts: multi-zone node groups cause false ones.
            Some(Answer { has_ordered, refusal: Some(text) }) if !(has_ordered && is_ordered) => {
                self.progress.note_refusal(NodeRefusal::new(view.snapshot().time, &text));
            }
            Some(_) => self.progress.note_promise(now),
            None => self.progress.is_expected |= is_ordered,
        }
        if self.deadline().is_some_and(|deadline| deadline <= now) {
            // Timed out. Give up every zone, which lets the placeholder allow all useful zones.
            self.progress.given_up.extend(self.request.zones.iter().cloned());
            self.progress.since = None;
        }
    }

    /// The flags that affect the member's pod condition and wait. A change requeues the member.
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

    /// Gives up the zones. Keeps the first refusal, as Cluster Autoscaler shuffles its reasons.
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
            // New zones clear the refusal, unless no zone was given up: then a new leader has read
            // the refusal from the pod's annotation, and is asking for the refused zones again.
            self.refusal.take_if(|_| !self.given_up.is_empty());
        }
        self.zones = zones;
    }
}

/// Assigns each asking member the zones for its placeholder. Members that are being bound, or that
/// have a hold on a starting node, count as already on those nodes.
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
