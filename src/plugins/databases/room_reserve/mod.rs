//! RoomReserve: a member that can choose among nodes leaves scarce room to members that cannot.
//!
//! Balancing the load fills a small zone as fast as a large one. But every quorum needs the small
//! zone, and a PostgreSQL pair does not. Always preferring the most room would not work either: it
//! fills the large hosts first, and overrules kube-scheduler's scores even when room is plentiful.
//!
//! So this plugin applies a short list of [rules](Scarcity). Each rule drops some nodes, unless
//! that would leave none, and all nodes that remain get the same score. Room is counted in
//! *places*: how many more members of some size fit. The rules choose among the nodes with the best
//! margin, except for the one in `small_domain`.

mod demand;
mod free_room;
mod level;
mod small_domain;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use self::demand::Demand;
use self::free_room::{Amounts, FreeRoom};
use self::level::{Level, ScarceLevel};
use self::small_domain::SmallDomain;
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{Instance, Prepared, Registration, SCORE_MAX, Score, ScoreRole, SetPlugin};
use crate::placement::TopologyMemo;
use crate::plugins::drivers::Drivers;
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

pub(crate) const NAME: &str = "RoomReserve";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "leaves small zones, large gaps and large disks to the members that come later",
    points: &[Point::Score],
    weight: 5,
    base: Base::Database,
    build: |args| {
        let memo = Arc::new(topology_memo::of_args(args)?);
        let exception = SmallDomain { memo: memo.clone() };
        Ok(Instance::of_set(RoomReserve { memo }).with_score("SmallDomain", 1, exception))
    },
};

/// The factor by which one amount must exceed another to be treated as larger. In simulated fleets,
/// 1.1 fits about as many databases but leaves more of them without a safety margin, and 1.5 fits
/// fewer.
const CLEARLY_MORE: f32 = 1.25;
/// A gap is room for one large member on a single node. The last gaps of a domain, up to this
/// number, are kept free of smaller pods. With 2 to 5, simulated fleets fit about as many
/// databases.
const GAPS_KEPT: f32 = 3.0;

#[derive(Debug, Default)]
pub(crate) struct RoomReserve {
    memo: Arc<TopologyMemo>,
}

/// A reason for the pod to avoid a node. Each variant's value is the score that such a node gets.
#[derive(Clone, Copy)]
enum Scarcity {
    NeededDomain = 10,
    SmallDomain = 20,
    LargeDisk = 30,
    LastGaps = 40,
    StrandedRoom = 50,
}

/// The nodes to score. For each node, `dropped` has the rule that has ruled it out, if any.
struct Candidates<'a> {
    nodes: &'a [NodeIndex],
    dropped: Vec<Option<Scarcity>>,
}

impl SetPlugin for RoomReserve {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        if nodes.len() < 2 || view.memberships(pod).is_empty() {
            return Prepared::Skip;
        }
        let usable = usable_now(pod, nodes, view);
        let levels = Level::limiting(&self.memo.domains(view), &usable);
        let room = FreeRoom::of(pod, nodes, view);
        let demand = Demand::of(pod, &usable, &room, view);
        let mut candidates = Candidates::new(nodes);

        // A quorum needs three domains, so the small ones limit how many more quorums fit.
        let mut is_scarce = false;
        for level in levels.iter().filter_map(|level| ScarceLevel::of(level, &demand, &room)) {
            is_scarce = true;
            candidates.avoid(Scarcity::SmallDomain, |node| level.places_at(node) <= level.small);
        }
        // A pod without requests fits on a full host, where it would starve. Only the scores for
        // load keep it away from there, so a small disk on that host must not overrule them.
        let requests = &pod.template.usage.requested;
        let has_requests = requests.milli_cpu > 0 || requests.memory > 0;
        if has_requests && let Some(disks) = &room.disks {
            candidates.avoid_more(Scarcity::LargeDisk, |node| disks.smallest[node.index()]);
        }
        // A large member needs all its room on one node. If a zone has only one such node left, a
        // small pod on that node keeps the large member out of the zone. With ten left, it hardly
        // matters.
        for large in &demand.large {
            let gaps = |node| room.gaps(node, large, &Amounts::default());
            for level in &levels {
                let Some(sums) = level.sums_if_scarce(GAPS_KEPT, gaps) else { continue };
                candidates.avoid(Scarcity::LastGaps, |node| {
                    sums[level.domain(node)] <= GAPS_KEPT
                        && room.gaps(node, large, &demand.own) < gaps(node)
                });
            }
        }
        // Avoid hosts on which the pod wastes room: if it takes the last volume attachment of a
        // large host, no member can use the CPU there. Without requests, the waste cannot be
        // computed.
        if is_scarce && has_requests {
            let places = |node, taken: &Amounts| room.places(node, &demand.typical, taken);
            let lost = |node| places(node, &Amounts::default()) - places(node, &demand.own);
            candidates.avoid_more(Scarcity::StrandedRoom, lost);
        }
        candidates.into_score()
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        ScoreRole::ScarceRoom
    }

    fn reason_to_avoid(&self, score: i64) -> Option<&'static str> {
        Scarcity::of_score(score).map(Scarcity::reason)
    }
}

/// Returns the nodes that members like the pod can use now, whether they are full or not. Nodes
/// that are cordoned, not ready or without the pod's CSI driver are left out, unless they are among
/// the `candidates`.
fn usable_now(pod: &PodInfo, candidates: &[NodeIndex], view: &View<'_>) -> NodeSet {
    let mut usable = eligible_nodes(pod, view);
    usable.difference_with(view.nodes().unschedulable());
    usable.difference_with(view.nodes().not_ready());
    usable.difference_with(&Drivers::of(pod, view).missing_on());
    if usable.len() < view.nodes().present().len() {
        candidates.iter().for_each(|node| usable.insert(*node));
    }
    usable
}

impl Scarcity {
    fn of_score(score: i64) -> Option<Self> {
        [Self::NeededDomain, Self::SmallDomain, Self::LargeDisk, Self::LastGaps, Self::StrandedRoom]
            .into_iter()
            .find(|rule| *rule as i64 == score)
    }

    /// Completes "The pod avoids these nodes …".
    fn reason(self) -> &'static str {
        match self {
            Self::NeededDomain => {
                "because its database is safe without their small failure domain, and another \
                 database needs three domains"
            }
            Self::SmallDomain => "to leave a failure domain with little room to later quorums",
            Self::LargeDisk => "to leave the larger disks to larger claims",
            Self::LastGaps => "to keep the last gaps for a large member",
            Self::StrandedRoom => "to spare the resource that runs out first there",
        }
    }
}

impl<'a> Candidates<'a> {
    fn new(nodes: &'a [NodeIndex]) -> Self {
        Self { nodes, dropped: vec![None; nodes.len()] }
    }

    fn into_score(self) -> Prepared<Box<dyn Score + 'a>> {
        let has_dropped = self.dropped.iter().any(Option::is_some);
        if has_dropped { Prepared::score(self) } else { Prepared::Skip }
    }

    fn remaining(&self) -> impl Iterator<Item = NodeIndex> {
        let all = self.nodes.iter().zip(&self.dropped);
        all.filter(|(_, rule)| rule.is_none()).map(|(node, _)| *node)
    }

    /// Marks the nodes for which `applies` is true as ruled out, unless none would remain.
    fn avoid(&mut self, rule: Scarcity, applies: impl Fn(NodeIndex) -> bool) {
        if self.remaining().all(&applies) {
            return;
        }
        for (node, dropped) in self.nodes.iter().zip(&mut self.dropped) {
            *dropped = dropped.or_else(|| applies(*node).then_some(rule));
        }
    }

    /// Rules out the nodes on which the pod would take clearly more of something, such as a larger
    /// disk, than on the best remaining node. `taken` returns that amount for a node.
    fn avoid_more(&mut self, rule: Scarcity, taken: impl Fn(NodeIndex) -> f32) {
        let least = self.remaining().map(&taken).fold(f32::INFINITY, f32::min);
        self.avoid(rule, |node| taken(node) > CLEARLY_MORE * least);
    }
}

impl Score for Candidates<'_> {
    fn score(&self, scores: &mut [i64]) {
        for (score, rule) in scores.iter_mut().zip(&self.dropped) {
            *score = rule.map_or(SCORE_MAX, |rule| rule as i64);
        }
    }
}
