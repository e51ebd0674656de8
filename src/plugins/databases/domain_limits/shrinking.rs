//! Places members so that a database is still safe after a scale-down. A StatefulSet removes its
//! highest ordinals, and the remaining members stay with their volumes. For example, five members
//! in zones a, a, b, b and c would become three in a, a and b, which is unsafe.

use std::ops::Range;
use std::rc::Rc;

use super::closed::{Cause, ClosedDomains, GroupOfPod, Position};
use crate::api::Mode;
use crate::groups::{MEMBERS_MAX, ordinal};
use crate::model::{PodKey, Str};
use crate::placement::{FailureDomains, LevelDomains, Quota, UnitKind, levels_of};
use crate::plugins::usable::eligible_once_ready;
use crate::snapshot::{Group, NodeIndex, NodeSet, PodInfo, View};

/// A group whose voters are the pods of one StatefulSet with claims. The *position* of a pod is its
/// ordinal minus the StatefulSet's first ordinal.
pub(super) struct ShrinkingSet<'a> {
    pod: &'a PodInfo,
    view: &'a View<'a>,
    group: &'a Group,
    others: &'a GroupOfPod,
    size: u32,
    position: u32,
    /// The position and the node of each other voter.
    placed: Vec<(u32, NodeIndex)>,
}

/// The nodes on which the pod would make its group unsafe at one level after a scale-down.
pub(super) struct CrowdedAfterShrinking {
    pub level: Str,
    pub nodes: NodeSet,
    /// The size of the group after the scale-down.
    pub size: u32,
    /// How many members the group can lose after the scale-down.
    tolerance: u32,
    position: Position,
    /// The eligible nodes that are not in `nodes`, whether they are ready or not. None unless the
    /// level is `Required`.
    alternatives: Option<NodeSet>,
}

impl<'a> ShrinkingSet<'a> {
    pub(super) fn of(
        pod: &'a PodInfo,
        others: &'a GroupOfPod,
        group: &'a Group,
        view: &'a View<'a>,
    ) -> Option<Self> {
        if others.units.kind != UnitKind::Voters || !pod.has_claims() {
            return None;
        }
        let (set, _) = pod.stateful_set().and(pod.key.name.rsplit_once('-'))?;
        let first =
            view.snapshot().groups().first_ordinal(&PodKey::new(pod.key.namespace.clone(), set));
        let position_of = |pod: &PodInfo| ordinal(&pod.key.name)?.checked_sub(first);
        let (size, _) = group.size(&others.membership.definition);
        let position = position_of(pod).filter(|position| *position < size)?;

        let mut placed = Vec::new();
        for member in group.voters().filter(|member| member.pod.uid != pod.uid) {
            member.pod.key.name.rsplit_once('-').filter(|(other, _)| *other == set)?;
            placed.extend(position_of(&member.pod).map(|position| (position, member.node)));
        }
        Some(Self { pod, view, group, others, size: size.min(MEMBERS_MAX), position, placed })
    }

    /// Returns, for each level, the nodes on which the pod would leave too many members in one
    /// domain after a scale-down. The widest level comes first. The number of a level's domains is
    /// taken from the `usable` nodes, or for a `Required` level from all eligible nodes, even those
    /// that are down.
    pub(super) fn crowded(
        &self,
        domains: &FailureDomains,
        usable: &NodeSet,
    ) -> Vec<CrowdedAfterShrinking> {
        let mut crowded = Vec::new();
        let levels = levels_of(&self.others.membership.definition, domains);
        for (number, (level, mode)) in levels.into_iter().enumerate() {
            let required =
                (mode == Mode::Required).then(|| eligible_once_ready(self.pod, self.view));
            let count = level.count(required.as_ref().unwrap_or(usable));
            let mut close =
                |positions: Range<u32>, limit: u32, mut alternatives: Option<NodeSet>| {
                    let nodes = self.full_nodes(level, &positions, limit);
                    alternatives.iter_mut().for_each(|others| others.difference_with(&nodes));
                    crowded.extend((!nodes.is_empty()).then(|| CrowdedAfterShrinking {
                        level: level.key.clone(),
                        nodes,
                        size: positions.end,
                        tolerance: limit,
                        position: Position { level: number, is_level: true },
                        alternatives,
                    }));
                };
            if let Some(size) = self.smallest_safe_size(count) {
                close(0..size, self.tolerance(size), required);
            }
            if let Some(round) = self.round(level, count) {
                close(round, 1, None);
            }
        }
        crowded
    }

    fn tolerance(&self, size: u32) -> u32 {
        self.group.rule(&self.others.membership.definition, size).tolerance(size)
    }

    /// Returns the smallest size after a scale-down at which the group still includes the pod, and
    /// can be spread safely over this number of `domains`. Returns None if no size below the
    /// present one qualifies.
    fn smallest_safe_size(&self, domains: u32) -> Option<u32> {
        (self.position.max(1) + 1..self.size).find(|size| {
            let tolerance = self.tolerance(*size);
            // A quorum of four can lose one member, like a quorum of three. So nobody scales down
            // to four, and such sizes are skipped.
            tolerance > self.tolerance(size - 1) && Quota::new(*size, tolerance, domains).feasible
        })
    }

    /// Returns the positions in the StatefulSet whose pods, including this one, should all be in
    /// different domains. With three zones, the ranges are 0 to 2, 3 to 5, and so on. The group is
    /// then evenly spread after any scale-down, in whatever order its pods were scheduled.
    ///
    /// Returns None if the pod does not need this rule. A database that keeps a copy in each domain
    /// always needs it. A quorum needs it only after the first range, and only if its pods are
    /// scheduled out of order. In that case, a limit on the members that remain after a scale-down
    /// is not enough, because some of them have no node yet.
    fn round(&self, level: &LevelDomains, domains: u32) -> Option<Range<u32>> {
        let is_in_order = self.placed.len() == self.position as usize
            && self.placed.iter().all(|(position, _)| *position < self.position);
        let tolerance = self.tolerance(self.size);
        let is_quorum =
            2 * tolerance < self.size && Quota::new(self.size, tolerance, domains).feasible;
        let has_copy_in_each = self.others.own_level.iter().any(|(key, _)| *key == level.key);
        let first = self.position.checked_div(domains)? * domains;
        (has_copy_in_each || is_quorum && !is_in_order && first > 0)
            .then(|| first..first.saturating_add(domains).min(self.size))
    }

    /// Returns the nodes of the domains that already have at least `limit` of the members whose
    /// position is in `positions`.
    fn full_nodes(&self, level: &LevelDomains, positions: &Range<u32>, limit: u32) -> NodeSet {
        let staying = self.placed.iter().filter(|(position, _)| positions.contains(position));
        let mut taken: Vec<_> = staying.filter_map(|(_, node)| level.domain(*node)).collect();
        taken.sort_unstable();
        let mut nodes = NodeSet::default();
        for there in taken.chunk_by(PartialEq::eq).filter(|there| there.len() >= limit as usize) {
            level.column.add_nodes(there[0], &mut nodes);
        }
        nodes
    }
}

impl CrowdedAfterShrinking {
    /// Converts this entry into a mandatory limit. Returns None if its level is not `Required`, or
    /// if the required limits in `closed` refuse all other nodes. The latter happens if higher
    /// ordinals were placed first, and the pod would then wait forever.
    pub(super) fn required(
        &self,
        group: &Rc<GroupOfPod>,
        closed: &[ClosedDomains],
    ) -> Option<ClosedDomains> {
        let mut open = self.alternatives.clone()?;
        let required = closed.iter().filter(|closed| closed.is_required);
        required.for_each(|closed| open.difference_with(&closed.nodes));

        (!open.is_empty()).then(|| ClosedDomains {
            position: self.position,
            is_required: true,
            nodes: self.nodes.clone(),
            level: self.level.clone(),
            names: Vec::new(),
            cause: Cause::FullAfterShrinking(self.size),
            limit: self.tolerance,
            group: group.clone(),
        })
    }
}
