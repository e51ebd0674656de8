//! The room that a member waits for, and whether it is on its way.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;

use super::Question;
use super::rule::{LONG_WAIT, SHORT_WAIT};
use super::storage::{is_on_its_way, may_get_back};
use crate::framework::SaferPlaces;
use crate::model::{CORDONED, Str, Taint, later};
use crate::placement::ZONE;
use crate::plugins::FatalPlaces;
use crate::plugins::demands::demands;
use crate::plugins::drivers::Drivers;
use crate::plugins::eligibility::has_untolerated_taint;
use crate::plugins::growth::{Growth, OTHER_ZONE, zone_of, zones_of};
use crate::plugins::new_members::is_new_to;
use crate::plugins::passing::{newly_tainted_at, unknown_taints};
use crate::plugins::usable::{new_claims, pool_adds_node};
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, PodVolume, View};

/// The most zones in the annotation of a pod.
const RECORDED_ZONES_MAX: usize = 16;
/// The most nodes there. One of them is enough to keep the wait.
const RECORDED_HOSTS_MAX: usize = 4;
/// A refusal ends a promise after this time, in which Quorate reads the events three times. For a
/// group that spans zones, Cluster Autoscaler refuses in one loop and orders in the next.
const REFUSAL_COUNTS_AFTER: Duration = Duration::from_secs(50);

/// Why a safer node does not take the member now. Those before `Storage` close it to all pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Obstacle {
    /// It has a startup taint, or lacks its CSI driver, the driver's label or its capacity.
    Starting,
    Cordoned,
    Down,
    /// It has another taint that is known to pass, such as that of an autoscaler or a move.
    Tainted,
    /// It has a new taint that may pass or last. This gives the short wait, and nothing else.
    UnknownTaint,
    /// It lacks only free storage for a new volume.
    Storage,
    Full,
}

/// The places in which fewer failures would stop the database.
#[derive(Clone, Debug, Default)]
pub(crate) struct Room {
    /// No set is empty.
    pub nodes: BTreeMap<Obstacle, NodeSet>,
    /// Zones that have no node for the member.
    pub zones: Vec<Str>,
    /// Nodes that were deleted during the wait, and may get a successor.
    pub lost_hosts: Vec<Str>,
    /// An autoscaler may add a host that the member has for itself.
    pub new_host: bool,
    /// An autoscaler may have a pool in a zone that no object names.
    pub other_zone: bool,
    /// The zones in which to ask for a node, beside those of `nodes`.
    pub zones_to_ask: Vec<Str>,
    /// An autoscaler may add a node in one of these places.
    may_grow: bool,
    /// It has ordered one during this wait, and has not refused since.
    pub(super) is_promised: bool,
    /// Until when some room counts as on its way. None if none is.
    pub(super) expected_until: Option<Timestamp>,
}

impl Room {
    /// `model` is a node that takes the pod. `since` is when its wait began.
    pub(super) fn of(
        question: &Question<'_>,
        model: NodeIndex,
        safer: &SaferPlaces,
        since: Timestamp,
        was_promised: bool,
    ) -> Self {
        let Question { pod, view, .. } = *question;
        let awaited = safer.worth_waiting_for();
        let mut room = Self {
            zones: safer.zones.clone(),
            lost_hosts: safer.lost_hosts.clone(),
            new_host: safer.new_host,
            other_zone: safer.other_zone && question.refusal.is_none(),
            ..Self::default()
        };
        let growth = Growth::like(model, pod, view);
        let mut growing = zones_of(awaited, view);
        growing.retain(|zone| growth.is_possible_in(zone));

        let drivers = Drivers::of(pod, view);
        let longest = safer.stated_patience().unwrap_or(LONG_WAIT);
        let given_up_after = longest.max(LONG_WAIT);
        let is_in_vain = |node, (obstacle, time): (Obstacle, Option<Timestamp>)| {
            let is_drained = obstacle == Obstacle::Cordoned
                || view.nodes().info(node).taints.iter().any(Taint::is_leaving);
            time.is_some_and(|time| later(time, given_up_after) < since)
                || (is_drained && obstacle != Obstacle::Down && blocks_drain(pod, view, node))
        };
        let mut open = NodeSet::default();
        for node in awaited.iter().filter(|node| !question.is_steered_away_from(*node)) {
            match (closure(node, view, &drivers), newly_tainted_at(pod, node, view)) {
                // Nobody expects this node back, but a pool may replace it.
                (Some(closed), _) if is_in_vain(node, closed) => {
                    let zone = view.nodes().info(node).labels.get(ZONE);
                    room.zones.extend(zone.filter(|zone| growing.contains(*zone)).cloned());
                }
                // Neither later changes of the taints, such as a cordon, nor a late start of the
                // long wait prolong this one.
                (_, Some(time)) => {
                    let end = later(time, SHORT_WAIT).min(later(since, longest));
                    let end = pod.template.wait.as_ref().map_or(end, |wait| end.min(wait.until));
                    room.add(Obstacle::UnknownTaint, node, Some(end));
                }
                (Some((obstacle, time)), _) => {
                    // A new member can share a host for now, and `helm install` waits for it.
                    let is_spare = safer.spare_hosts.contains(node) && is_new_to(node, pod, view);
                    let time = if is_spare { None } else { time };
                    room.add(obstacle, node, time.map(|time| later(time, LONG_WAIT)));
                }
                (None, _) => open.insert(node),
            }
        }
        room.zones.sort();
        room.zones.dedup();
        room.add_open_nodes(question, &open);

        if !room.is_empty() {
            room.add_orders(question, model, &growth, was_promised);
        }

        let mut recorded = pod.template.wait.iter().flat_map(|record| &record.zones);
        let has_lost_node =
            recorded.any(|zone| safer.zones.contains(zone)) || !room.lost_hosts.is_empty();
        if has_lost_node
            || room.is_being_freed(question)
            || is_on_its_way(&room.with(Obstacle::Storage), pod, view)
        {
            room.expected_until = Some(Timestamp::MAX);
        }
        room
    }

    /// Adds a closed node, which is expected to open until `end`.
    fn add(&mut self, obstacle: Obstacle, node: NodeIndex, end: Option<Timestamp>) {
        self.nodes.entry(obstacle).or_default().insert(node);
        self.expected_until = self.expected_until.max(end);
    }

    /// The zones in which a new node would help. They are more than those of the awaited nodes,
    /// which depend on how many zones have nodes at the moment.
    fn helpful_zones(
        &self,
        question: &Question<'_>,
        model: NodeIndex,
        growth: &Growth<'_>,
    ) -> Vec<Str> {
        let Question { pod, view, domains, .. } = *question;
        let mut zones = growth.zones_that_may_grow();
        if !self.new_host && !zones.is_empty() {
            let fatal = FatalPlaces::of(pod, view, domains).nodes(view);
            let mut safe =
                if fatal.contains(model) { growth.templates() } else { NodeSet::default() };
            safe.difference_with(&fatal);
            zones = &zones & &zones_of(&safe, view);
        }
        let has_lost_host = !self.lost_hosts.is_empty() && self.zones.is_empty();
        let needs_own_zone = has_lost_host || (self.new_host && zones.is_empty());
        zones.extend(needs_own_zone.then(|| zone_of(model, view)));
        zones.extend(self.other_zone.then(|| OTHER_ZONE.into()));
        zones.into_iter().chain(self.zones.iter().cloned()).collect()
    }

    /// Adds what autoscalers have ordered, promised and refused.
    fn add_orders(
        &mut self,
        question: &Question<'_>,
        model: NodeIndex,
        growth: &Growth<'_>,
        was_promised: bool,
    ) {
        let Question { pod, view, refusal, .. } = *question;
        self.zones_to_ask = self.helpful_zones(question, model, growth);
        let mut zones = zones_of(&self.known_nodes(), view);
        zones.extend(self.zones_to_ask.iter().cloned());
        // An autoscaler adds no node to a zone in which the placeholder fits.
        let zones = &zones - &zones_of(&self.with(Obstacle::Storage), view);

        if let Some(refusal) = refusal {
            let end = later(refusal.at, REFUSAL_COUNTS_AFTER);
            self.expected_until = self.expected_until.max(Some(end));
            return;
        }
        self.may_grow = self.new_host
            || self.other_zone
            || zones.iter().any(|zone| growth.is_possible_in(zone));
        self.is_promised = was_promised || zones.iter().any(|zone| growth.is_ordered_in(zone));
        let has_pool = |zone: &Str| zone != OTHER_ZONE && pool_adds_node(pod, view, model, zone);
        if self.is_promised || zones.iter().any(has_pool) {
            self.expected_until = Some(Timestamp::MAX);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.nodes.is_empty() && self.has_only_unknown_taints()
    }

    pub(crate) fn has_only_unknown_taints(&self) -> bool {
        self.known_nodes().is_empty()
            && self.zones.is_empty()
            && self.lost_hosts.is_empty()
            && !self.new_host
            && !self.other_zone
    }

    /// Whether room can be ordered, is promised or is being freed, or a closed node has some. A
    /// node from which the member was drained has.
    pub(super) fn is_in_sight(&self, pod: &PodInfo, view: &View<'_>) -> bool {
        let demands = demands(pod.template.requests.iter(), view);
        let has_room = |node| demands.iter().all(|demand| demand.left(node) >= demand.request);
        self.may_grow
            || self.expected_until == Some(Timestamp::MAX)
            || may_get_back(&self.with(Obstacle::Storage), pod, view)
            || self.before(Obstacle::Storage).any(has_room)
    }

    pub(crate) fn with(&self, obstacle: Obstacle) -> NodeSet {
        self.nodes.get(&obstacle).cloned().unwrap_or_default()
    }

    pub(crate) fn all_nodes(&self) -> NodeSet {
        self.nodes.values().flat_map(NodeSet::iter).collect()
    }

    /// Leaves out nodes with an unknown taint, whose pool may grow and shrink for other pods.
    fn known_nodes(&self) -> NodeSet {
        let known = self.nodes.iter().filter(|(obstacle, _)| **obstacle != Obstacle::UnknownTaint);
        known.flat_map(|(_, nodes)| nodes.iter()).collect()
    }

    /// The zones that have had a safer node during the wait, and are still awaited.
    pub(super) fn zones_to_record(&self, pod: &PodInfo, view: &View<'_>) -> BTreeSet<Str> {
        let recorded = pod.template.wait.iter().flat_map(|record| &record.zones);
        let emptied = recorded.filter(|zone| self.zones.contains(zone)).cloned();
        emptied
            .chain(zones_of(&self.known_nodes(), view))
            .filter(|zone| !zone.is_empty())
            .take(RECORDED_ZONES_MAX)
            .collect()
    }

    /// The closed nodes, and those that were deleted during the wait.
    pub(super) fn hosts_to_record(&self, view: &View<'_>) -> BTreeSet<Str> {
        let closed = self.before(Obstacle::UnknownTaint);
        let closed: BTreeSet<Str> = closed.map(|node| view.nodes().name(node).clone()).collect();
        self.lost_hosts.iter().cloned().chain(closed).take(RECORDED_HOSTS_MAX).collect()
    }

    fn before(&self, obstacle: Obstacle) -> impl Iterator<Item = NodeIndex> + '_ {
        self.nodes.range(..obstacle).flat_map(|(_, nodes)| nodes.iter())
    }

    /// Adds nodes that take pods, if the member lacks only room or storage there.
    fn add_open_nodes(&mut self, question: &Question<'_>, nodes: &NodeSet) {
        let Question { framework, pod, view, .. } = *question;
        let diskless = without_new_claims(pod, view);

        let mut full = framework.full_nodes(&diskless, view, nodes);
        let fitting = framework.filter_among(&diskless, view, &full).unwrap_or_default().feasible;
        let fitting: NodeSet = fitting.into_iter().collect();
        full.difference_with(&fitting);
        let found = [(Obstacle::Storage, fitting), (Obstacle::Full, full)];
        self.nodes.extend(found.into_iter().filter(|(_, nodes)| !nodes.is_empty()));
    }

    /// Whether the member fits on a full node once the pods have left that are ending there.
    fn is_being_freed(&self, question: &Question<'_>) -> bool {
        let Question { framework, pod, view, .. } = *question;
        let full = self.with(Obstacle::Full);
        let pods = full.iter().flat_map(|node| view.pods_on(node));
        let leaving = pods.filter(|pod| pod.terminating);
        let freed = view.with(Overlay::without(leaving));
        framework.filter_among(pod, &freed, &full).is_ok_and(|found| !found.feasible.is_empty())
    }
}

/// The nodes that take no pods for a while.
pub(crate) fn closed_nodes(view: &View<'_>) -> NodeSet {
    let table = view.nodes();
    let tainted = table.taint_groups().iter().filter(|group| group.taints.iter().any(closes));
    let mut closed = view.cordons().clone();
    closed.union_with(table.not_ready());
    closed.union_with(table.unschedulable());
    tainted.for_each(|group| closed.union_with(&group.nodes));
    closed
}

/// Whether a node does not take a pod with these drivers, but is expected to: it is starting, or
/// was cordoned or lost a short time ago. A node that has just become ready takes the pod although
/// it still has the taint that evicts pods.
pub(crate) fn is_about_to_open(
    node: NodeIndex,
    pod: &PodInfo,
    drivers: &Drivers<'_>,
    view: &View<'_>,
) -> bool {
    let snapshot = view.snapshot();
    let info = view.nodes().info(node);
    let is_closed = info.unschedulable
        || has_untolerated_taint(&info.taints, &pod.spec)
        || (snapshot.is_new_node(&info.name) && !drivers.are_ready_on(info));
    let since = || closure(node, view, drivers).and_then(|(_, time)| time.or(pod.creation_time()));
    is_closed
        && unknown_taints(&info.taints, pod).next().is_none()
        && since().is_some_and(|time| snapshot.time < later(time, LONG_WAIT))
        && !info.taints.iter().any(Taint::is_leaving)
}

/// The pod without the claims that have no volume yet.
pub(crate) fn without_new_claims(pod: &PodInfo, view: &View<'_>) -> PodInfo {
    let is_new = |name: &Str| new_claims(pod, view).any(|claim| claim.key.name == *name);
    let is_kept = |volume: &&PodVolume| volume.claim().is_none_or(|(name, _)| !is_new(name));
    PodInfo { volumes: pod.volumes.iter().filter(is_kept).cloned().collect(), ..pod.clone() }
}

/// Since when a node takes no pods. None if it takes them, or its object states no time.
pub(super) fn closed_since(
    node: NodeIndex,
    view: &View<'_>,
    drivers: &Drivers<'_>,
) -> Option<Timestamp> {
    closure(node, view, drivers)?.1
}

/// Why a node takes no pods, and since when if its object says so.
fn closure(
    node: NodeIndex,
    view: &View<'_>,
    drivers: &Drivers<'_>,
) -> Option<(Obstacle, Option<Timestamp>)> {
    let snapshot = view.snapshot();
    let info = view.nodes().info(node);
    let times = snapshot.times_of(&info.name);
    let taints = || info.taints.iter().filter(|taint| closes(taint));
    let tainted = taints().filter_map(|taint| times.taints.get(&taint.key)).min().copied();
    let is_new = snapshot.is_new_node(&info.name);
    let created_if_new = if is_new { times.created } else { None };

    if info.is_not_ready() {
        Some((Obstacle::Down, times.unready.or(tainted).or(created_if_new)))
    } else if info.is_cordoned() {
        Some((Obstacle::Cordoned, times.taints.get(CORDONED).copied()))
    } else if view.cordons().contains(node) {
        Some((Obstacle::Cordoned, Some(snapshot.time)))
    } else if taints().any(Taint::is_starting) || (is_new && !drivers.are_ready_on(info)) {
        Some((Obstacle::Starting, times.created))
    } else {
        taints().next().map(|_| (Obstacle::Tainted, tainted.or(created_if_new)))
    }
}

/// Whether a node cannot be drained while the pod is pending, and so will not open again. That is
/// also so if two pending members each hold up the drain that the other waits for.
fn blocks_drain(pod: &PodInfo, view: &View<'_>, node: NodeIndex) -> bool {
    let is_held_up_by_pending = |other: &PodInfo| {
        view.memberships(other).iter().any(|membership| {
            let group = view.group(&membership.key);
            let mut pending = group.waiting.values();
            pending.any(|missing| view.snapshot().budgets().holds_back(view, other, missing))
        })
    };
    let holds_up_another = || {
        let mut nodes = view.nodes().present().iter();
        nodes.any(|other| view.nodes().info(other).is_cordoned() && holds_up(pod, view, other))
    };
    holds_up(pod, view, node)
        || view.pods_on(node).any(|other| !other.terminating && is_held_up_by_pending(other))
            && holds_up_another()
}

/// Whether a node still runs another member of the pod's database, or a pod that their common
/// budget holds back.
fn holds_up(pod: &PodInfo, view: &View<'_>, node: NodeIndex) -> bool {
    let own = view.memberships(pod);
    let is_sibling = |other: &PodInfo| {
        let mut theirs = view.memberships(other).into_iter();
        theirs.any(|group| own.iter().any(|own| own.key.cluster == group.key.cluster))
    };
    view.pods_on(node)
        .filter(|other| other.key.namespace == pod.key.namespace && other.key != pod.key)
        .filter(|other| !other.terminating)
        .any(|other| is_sibling(other) || view.snapshot().budgets().holds_back(view, other, pod))
}

fn closes(taint: &Taint) -> bool {
    taint.repels() && taint.is_passing()
}
