//! The one case in which saving room comes before the margin.
//!
//! A PostgreSQL of three is safe in two zones, and an etcd is not. If each PostgreSQL took a place
//! in a zone with one host, that zone would be full before the others, and later quorums would be
//! unsafe. But people expect three members in three zones, so the margin yields only to a database
//! that exists, and never at the cost of a host.

use std::sync::Arc;

use super::demand::Demand;
use super::free_room::FreeRoom;
use super::level::{Level, ScarceLevel};
use super::{Candidates, Scarcity, usable_now};
use crate::framework::{Prepared, Score, ScoreRole, SetPlugin};
use crate::placement::TopologyMemo;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// A domain is spared only if it has at most this share of the places of the largest. With 0.7,
/// a quarter more databases shared a zone in simulated fleets.
const SHARE_OF_LARGEST: f32 = 0.5;

#[derive(Debug, Default)]
pub(super) struct SmallDomain {
    pub memo: Arc<TopologyMemo>,
}

impl SetPlugin for SmallDomain {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let mut siblings = NodeSet::default();
        let mut domains_needed = 0;
        for membership in &view.memberships(pod) {
            if !view.snapshot().groups().has_other_quorum(&membership.key) {
                return Prepared::Skip;
            }
            let group = view.group_to_join(pod, membership);
            let (size, _) = group.size(&membership.definition);
            let can_lose = group.rule(&membership.definition, size).tolerance(size);
            // Such a database cannot have two members in a domain, so it has no margin to give up.
            if can_lose < 2 {
                return Prepared::Skip;
            }
            domains_needed = domains_needed.max(size.div_ceil(can_lose) as usize);
            let others = group.members.values().filter(|member| member.pod.uid != pod.uid);
            others.for_each(|member| siblings.insert(member.node));
        }
        if siblings.is_empty() {
            return Prepared::Skip;
        }

        let usable = usable_now(pod, nodes, view);
        let room = FreeRoom::of(pod, nodes, view);
        let demand = Demand::of(pod, &usable, &room, view);
        let levels = Level::limiting(&self.memo.domains(view), &usable);
        let mut candidates = Candidates::new(nodes);
        for level in levels.iter().filter_map(|level| ScarceLevel::of(level, &demand, &room)) {
            let largest = level.places.iter().copied().fold(0.0, f32::max);
            let limit = level.small.min(SHARE_OF_LARGEST * largest);
            let is_spared = |node| level.places_at(node) <= limit;
            let domains = level.places.iter().filter(|places| **places > 0.0).count();
            let has_own_host =
                candidates.remaining().any(|node| !is_spared(node) && !siblings.contains(node));
            // With two small domains, the filter later sends the last member to one of them.
            if domains > domains_needed && has_own_host {
                candidates.avoid(Scarcity::NeededDomain, is_spared);
            }
        }
        candidates.into_score()
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        ScoreRole::BeforeMargin
    }

    fn reason_to_avoid(&self, score: i64) -> Option<&'static str> {
        Scarcity::of_score(score).map(Scarcity::reason)
    }
}
