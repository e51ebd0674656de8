//! RoomReserve: a member that can choose among nodes leaves scarce room to members that cannot.
//!
//! Balancing the load fills a small zone as fast as a large one. But every quorum needs the small
//! zone, and a PostgreSQL pair does not. Always preferring the most room would not work either: it
//! fills the large hosts first, and overrules kube-scheduler's scores even when room is plentiful.
//!
//! So this plugin applies a short list of [rules](Scarcity). Each rule drops some nodes, unless
//! that would leave none, and all nodes that remain get the same score. Room is counted in
//! *places*: how many more members of some size fit.

mod demand;
mod free_room;
mod level;
#[cfg(test)]
mod tests;

use self::demand::Demand;
use self::free_room::{Amounts, FreeRoom};
use self::level::{Level, QUORUM, quorums_that_fit};
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{Instance, Prepared, Registration, SCORE_MAX, Score, ScoreRole, SetPlugin};
use crate::groups::Membership;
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
    build: |args| Ok(Instance::of_set(RoomReserve { memo: topology_memo::of_args(args)? })),
};

/// The factor by which one amount must exceed another to be treated as larger. In simulated fleets,
/// 1.1 fits about as many databases but leaves more of them without a safety margin, and 1.5 fits
/// fewer.
const CLEARLY_MORE: f32 = 1.25;
/// A gap is room for one large member on a single node. The last gaps of a domain, up to this
/// number, are kept free of smaller pods. With 2 to 5, simulated fleets fit about as many
/// databases.
const GAPS_KEPT: f32 = 3.0;
/// A host is full if less than this share of its CPU or memory is not requested. A tenth of a usual
/// host is about what a small database uses.
const FULL_HOST: f32 = 0.1;
/// Once this share of the usable nodes' CPU or memory is requested, two members of a database may
/// share a host to save room. If the value were 0.5, a zone with one small host would be full
/// before members began to share.
const BUSY: f32 = 0.25;

#[derive(Debug, Default)]
pub(crate) struct RoomReserve {
    memo: TopologyMemo,
}

/// A reason for the pod to avoid a node. Each variant's value is the score that such a node gets.
#[derive(Clone, Copy)]
enum Scarcity {
    FullHost = 10,
    SmallDomain = 20,
    LargeDisk = 30,
    LastGaps = 40,
    LastPlaces = 50,
    StrandedRoom = 60,
}

/// The nodes to score. For each node, `dropped` has the rule that has ruled it out, if any.
struct Candidates<'a> {
    nodes: &'a [NodeIndex],
    dropped: Vec<Option<Scarcity>>,
    /// The hosts of the other members of the pod's database.
    with_member: NodeSet,
    is_busy: bool,
}

impl SetPlugin for RoomReserve {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let memberships = view.memberships(pod);
        if nodes.len() < 2 || memberships.is_empty() {
            return Prepared::Skip;
        }
        let usable = usable_now(pod, nodes, view);
        let levels = Level::limiting(&self.memo.domains(view), &usable);
        let room = FreeRoom::of(pod, nodes, view);
        let demand = Demand::of(pod, &usable, &room, view);
        let mut candidates = Candidates {
            nodes,
            dropped: vec![None; nodes.len()],
            with_member: hosts_of_others(pod, &memberships, view),
            is_busy: demand.requested_share >= BUSY,
        };

        let requests = &pod.template.usage.requested;
        let has_requests = requests.milli_cpu > 0 || requests.memory > 0;
        if !has_requests {
            candidates.avoid(Scarcity::FullHost, |node| room.free_share(node, view) < FULL_HOST);
        }

        // Set the threshold for plentiful room: new databases with three members, each in its own
        // domain, could still add three times the present load. Above this threshold, no domain is
        // saved for later databases.
        let plenty = demand.load + QUORUM as f32;
        let places = |node| room.places(node, &demand.typical, &Amounts::default());
        let mut is_scarce = false;
        for level in &levels {
            let Some(sums) = level.sums_if_scarce(plenty, places) else { continue };
            is_scarce = true;
            // Avoid the small domains, because a quorum needs three domains and the small ones
            // limit how many more quorums fit. A domain is small unless it has clearly more room
            // than all those quorums could use.
            let needed = CLEARLY_MORE * quorums_that_fit(&sums);
            candidates.avoid(Scarcity::SmallDomain, |node| sums[level.domain(node)] <= needed);
        }
        if let Some(disks) = &room.disks {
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
        // Leave each host room for one more typical member, or better two. Five members with
        // anti-affinity need five hosts, however much room the large ones have.
        if is_scarce {
            let left = |node| room.gaps(node, &demand.typical, &demand.own);
            for kept in [1.0, 2.0] {
                candidates.avoid(Scarcity::LastPlaces, |node| left(node) < kept);
            }
        }
        // Avoid hosts on which the pod wastes room: if it takes the last volume attachment of a
        // large host, no member can use the CPU there. Without requests, the waste cannot be
        // computed.
        if is_scarce && has_requests {
            let lost = |node| places(node) - room.places(node, &demand.typical, &demand.own);
            candidates.avoid_more(Scarcity::StrandedRoom, lost);
        }

        let has_dropped = candidates.dropped.iter().any(Option::is_some);
        if has_dropped { Prepared::score(candidates) } else { Prepared::Skip }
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

fn hosts_of_others(pod: &PodInfo, memberships: &[Membership], view: &View<'_>) -> NodeSet {
    let groups: Vec<_> = memberships.iter().map(|group| view.group_to_join(pod, group)).collect();
    let members = groups.iter().flat_map(|group| group.members.values());
    members.filter(|member| member.pod.uid != pod.uid).map(|member| member.node).collect()
}

impl Scarcity {
    fn of_score(score: i64) -> Option<Self> {
        [
            Self::FullHost,
            Self::SmallDomain,
            Self::LargeDisk,
            Self::LastGaps,
            Self::LastPlaces,
            Self::StrandedRoom,
        ]
        .into_iter()
        .find(|rule| *rule as i64 == score)
    }

    /// Completes "The pod avoids these nodes …".
    fn reason(self) -> &'static str {
        match self {
            Self::FullHost => "because it has no requests, and would starve on a full host",
            Self::SmallDomain => "to leave a failure domain with little room to later quorums",
            Self::LargeDisk => "to leave the larger disks to larger claims",
            Self::LastGaps => "to keep the last gaps for a large member",
            Self::LastPlaces => "to leave a host's last room to members without a choice",
            Self::StrandedRoom => "to spare the resource that runs out first there",
        }
    }
}

impl Candidates<'_> {
    fn remaining(&self) -> impl Iterator<Item = NodeIndex> {
        let all = self.nodes.iter().zip(&self.dropped);
        all.filter(|(_, rule)| rule.is_none()).map(|(node, _)| *node)
    }

    /// Marks the nodes for which `applies` is true as ruled out by `rule`. Does nothing if no node
    /// would remain, or if only hosts of other members would remain and `rule` does not justify
    /// sharing a host.
    fn avoid(&mut self, rule: Scarcity, applies: impl Fn(NodeIndex) -> bool) {
        // Decide whether this rule may force the pod onto the host of another member. Avoiding a
        // full host may always do so, saving a large disk may not, and the other rules may in a
        // busy cluster. If only such hosts remain anyway, every rule may choose among them.
        let may_share = match rule {
            Scarcity::FullHost => true,
            Scarcity::LargeDisk => false,
            _ => self.is_busy,
        } || self.remaining().all(|node| self.with_member.contains(node));
        let is_acceptable = |node: &NodeIndex| may_share || !self.with_member.contains(*node);
        if self.remaining().filter(is_acceptable).all(&applies) {
            return;
        }
        for (node, dropped) in self.nodes.iter().zip(&mut self.dropped) {
            *dropped = dropped.or_else(|| applies(*node).then_some(rule));
        }
    }

    /// Rules out the nodes on which the pod would take clearly more of something, such as a larger
    /// disk, than on the best remaining node. `taken` returns that amount for a node. The
    /// exceptions of `avoid` apply.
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
