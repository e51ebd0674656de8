//! RoomReserve: a member with a choice leaves scarce room to the members that come later.
//!
//! Room is counted in *places*: how many more members of some size fit on a node. The best node is
//! the one where the pod costs the fewest places, and a place costs more where few are left.

mod demand;
mod free_room;
#[cfg(test)]
mod tests;

use self::demand::{Demand, sizes};
use self::free_room::{Amounts, FreeRoom};
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{Instance, Prepared, Registration, SCORE_MAX, Score, ScoreRole, SetPlugin};
use crate::groups::Membership;
use crate::placement::{HOST, TopologyMemo};
use crate::plugins::drivers::Drivers;
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, TopologyColumn, View};

pub const NAME: &str = "RoomReserve";

pub const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "leaves small zones, small hosts and large gaps to the members that come later",
    points: &[Point::Score],
    weight: 5,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(RoomReserve { memo: topology_memo::of_args(args)? })),
};

/// The least that a pod costs, and that a domain has, in places. This keeps all ratios finite.
const PLACES_MIN: f32 = 0.01;

/// With this many gaps in each domain, closing one changes no score.
const GAPS_PLENTY: f32 = 256.0;

#[derive(Debug, Default)]
pub struct RoomReserve {
    memo: TopologyMemo,
}

/// What the pod would cost on each node.
struct Costs {
    costs: Vec<f32>,
    /// The domain of each node, on the widest level.
    domains: Vec<usize>,
    /// How many members of the database still need a node, with the pod.
    members: usize,
}

/// The domains of one level, as numbers.
struct Level<'a> {
    /// None for the level on which each node is its own domain.
    column: Option<&'a TopologyColumn>,
    /// The number of domains that have a usable node.
    domains: f32,
    /// The nodes that members can use.
    usable: &'a NodeSet,
}

impl SetPlugin for RoomReserve {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let memberships = view.memberships(pod);
        let Some(members) = memberships.iter().map(|group| unplaced(pod, group, view)).max() else {
            return Prepared::Skip;
        };
        let usable = usable_now(pod, nodes, view);
        let sizes = sizes(pod, members, &usable, view);
        let room = FreeRoom::of(pod, nodes, &sizes, view);
        let demand = Demand::of(pod, &sizes, &usable, &room, view);

        let domains = self.memo.domains(view);
        let wide = domains.levels.iter().filter(|level| level.key != HOST).map(|level| Level {
            column: Some(&level.column),
            domains: level.count(&usable) as f32,
            usable: &usable,
        });
        let hosts = Level { column: None, domains: usable.len() as f32, usable: &usable };
        let levels: Vec<_> = wide.filter(|level| level.domains > 1.0).chain([hosts]).collect();

        let mut costs = typical_costs(&demand, &room, &levels, nodes);
        for size in demand.large.iter().filter(|size| !levels[0].has_plenty_of(size, &room)) {
            add_costs_of_gaps(&mut costs, (size, &demand.own), &room, &levels[0], nodes);
        }
        let domains = nodes.iter().map(|node| levels[0].domain(*node)).collect();
        Prepared::score(Costs { costs, domains, members })
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        ScoreRole::AmongLeading
    }
}

/// How many members of a group still need a node, with the pod.
fn unplaced(pod: &PodInfo, membership: &Membership, view: &View<'_>) -> usize {
    let group = view.group(&membership.key);
    let (size, _) = group.size(&membership.definition);
    let placed = group.voters().filter(|member| member.pod.uid != pod.uid).count();
    if membership.voter { (size as usize).saturating_sub(placed).max(1) } else { 1 }
}

/// The nodes that members like the pod can use, whether they are full or not.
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

/// The places for a typical member that the pod would take on each node, each as a share of the
/// places in its domain. This is the average over all levels, scaled to a domain of the widest one.
fn typical_costs(
    demand: &Demand,
    room: &FreeRoom,
    levels: &[Level<'_>],
    nodes: &[NodeIndex],
) -> Vec<f32> {
    let before = room.places(&demand.typical, &Amounts::default());
    let after = room.places(&demand.typical, &demand.own);

    let mut costs = vec![0.0; nodes.len()];
    for level in levels {
        let scale = levels[0].domains / (level.domains * levels.len() as f32);
        let mut shares = level.sums(&before);
        shares.iter_mut().for_each(|places| *places = scale / places.max(PLACES_MIN));
        for (node, cost) in nodes.iter().zip(&mut costs) {
            *cost += shares[level.domain(*node)];
        }
    }
    for (node, cost) in nodes.iter().zip(&mut costs) {
        *cost *= (before[node.index()] - after[node.index()]).max(PLACES_MIN);
    }
    costs
}

/// Adds the cost of the gaps for a large member that the pod would close. The last gap of a domain
/// costs as much as all its room. The cost falls with the third power of the number of gaps, so it
/// does not matter while there are many.
fn add_costs_of_gaps(
    costs: &mut [f32],
    (large, own): (&Amounts, &Amounts),
    room: &FreeRoom,
    level: &Level<'_>,
    nodes: &[NodeIndex],
) {
    let before = room.whole_places(large, &Amounts::default());
    let after = room.whole_places(large, own);
    let gaps = level.sums(&before);
    for (node, cost) in nodes.iter().zip(costs) {
        let gaps = gaps[level.domain(*node)].max(1.0);
        *cost += (before[node.index()] - after[node.index()]) / (gaps * gaps * gaps);
    }
}

impl Level<'_> {
    /// The nodes without the label of the level share one more domain.
    #[inline]
    fn domain(&self, node: NodeIndex) -> usize {
        match self.column {
            Some(column) => column.domain(node).map_or(column.len(), |domain| domain.index()),
            None => node.index(),
        }
    }

    /// Whether each domain has plenty of gaps for a size. A few nodes often show that.
    fn has_plenty_of(&self, size: &Amounts, room: &FreeRoom) -> bool {
        let Some(column) = self.column else { return false };
        let has_plenty = |domain| {
            let mut usable =
                column.nodes(domain).iter().filter(|node| self.usable.contains(**node));
            let mut gaps = 0.0;
            usable.any(|node| {
                gaps += room.places_on(*node, size).floor();
                gaps >= GAPS_PLENTY
            })
        };
        self.usable.is_subset(column.holders()) && column.domains().all(has_plenty)
    }

    /// The places of each domain, from those of its usable nodes.
    fn sums(&self, places: &[f32]) -> Vec<f32> {
        /// Sums of integers do not depend on the order of the nodes.
        const UNIT: f32 = 1024.0;
        let Some(column) = self.column else { return places.to_vec() };
        let sum = |nodes: &[NodeIndex]| {
            let usable = nodes.iter().filter(|node| self.usable.contains(**node));
            let units = usable.map(|node| i64::from((places[node.index()] * UNIT) as i32));
            units.sum::<i64>() as f32 / UNIT
        };
        let mut unlabelled = self.usable.clone();
        unlabelled.difference_with(column.holders());
        let sums = column.domains().map(|domain| sum(column.nodes(domain)));
        sums.chain([sum(&unlabelled.to_vec())]).collect()
    }
}

impl Score for Costs {
    /// A node that costs twice as much as necessary gets half the score.
    ///
    /// The members that still need a node will take the cheapest domains, one each. Which of these
    /// the pod takes makes no difference, so each of them has a node with the full score.
    fn score(&self, scores: &mut [i64]) {
        let mut cheapest =
            vec![f32::INFINITY; self.domains.iter().max().map_or(0, |last| last + 1)];
        for (domain, cost) in self.domains.iter().zip(&self.costs) {
            cheapest[*domain] = cheapest[*domain].min(*cost);
        }
        let mut open: Vec<f32> = cheapest.iter().copied().filter(|cost| cost.is_finite()).collect();
        let Some(last) = self.members.min(open.len()).checked_sub(1) else { return };
        let (_, &mut last_taken, _) = open.select_nth_unstable_by(last, f32::total_cmp);

        for ((domain, cost), score) in self.domains.iter().zip(&self.costs).zip(scores) {
            let necessary = cheapest[*domain].min(last_taken);
            *score = i64::from((SCORE_MAX as f32 * necessary / cost + 0.5) as u8);
        }
    }
}
