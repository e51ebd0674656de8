//! Keeps a database safe when it is scaled down. A StatefulSet removes its highest ordinals, and
//! volumes hold the others where they are: five members in zones a, a, b, b and c become three in
//! a, a and b.

use std::ops::Range;
use std::rc::Rc;

use super::closed::{Cause, ClosedDomains, GroupOfPod, Position};
use crate::groups::{MEMBERS_MAX, Mode, ordinal};
use crate::model::{PodKey, Str};
use crate::placement::{FailureDomains, LevelDomains, Quota, UnitKind, levels_of};
use crate::plugins::usable::eligible_once_ready;
use crate::snapshot::{Group, NodeIndex, NodeSet, PodInfo, View};

/// A group whose voters are the pods of one StatefulSet with claims. Positions count from its first
/// ordinal.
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

/// The nodes of one level on which the pod would expose a smaller group.
pub(super) struct CrowdedAfterShrinking {
    pub level: Str,
    pub nodes: NodeSet,
    /// The size of the smaller group.
    pub size: u32,
    /// How many members the smaller group can lose.
    tolerance: u32,
    position: Position,
    /// If the level is `Required`, the other nodes, whether they are ready or not.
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

    /// The nodes to avoid, the widest level first. A `Required` level also counts the nodes that
    /// are down, and the others only those that are `usable`.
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

    /// The smallest group that has the pod, and that so many domains can keep safe.
    fn smallest_safe_size(&self, domains: u32) -> Option<u32> {
        (self.position.max(1) + 1..self.size).find(|size| {
            let tolerance = self.tolerance(*size);
            // Four members of a quorum can lose no more than three, so nobody scales down to four.
            tolerance > self.tolerance(size - 1) && Quota::new(*size, tolerance, domains).feasible
        })
    }

    /// The positions that should have a domain each: with three zones, 3 to 5, or 6 to 8. Then each
    /// smaller group is even, in whatever order the pods come.
    ///
    /// A quorum needs this if its pods come out of order, because the limit of a smaller group
    /// cannot count the absent ones. A database that keeps a copy in each domain always does.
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

    /// The nodes of the domains that have `limit` of the members at these positions.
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
    /// The required limit, if the level is `Required`. None if the `closed` domains have all other
    /// nodes: higher ordinals that started first have filled them, and the pod would wait for ever.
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
