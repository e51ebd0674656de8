//! Keeps a database safe when it is scaled down. A StatefulSet removes its highest ordinals, and
//! volumes hold the others where they are: five members in zones a, a, b, b and c become three in
//! a, a and b.

use std::rc::Rc;

use super::closed::{Cause, ClosedDomains, GroupOfPod, Position};
use crate::groups::{Mode, ordinal};
use crate::model::Str;
use crate::placement::{FailureDomains, Quota, levels_of};
use crate::plugins::usable::eligible_once_ready;
use crate::snapshot::{Group, NodeIndex, NodeSet, PodInfo, View};

/// Larger groups rarely shrink to the size of a bare quorum.
const MEMBERS_MAX: u32 = 9;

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

/// For each level, the widest first, looks at the smallest group that has the pod and that can be
/// placed safely on the `usable` nodes. A `Required` level also counts the nodes that are down.
pub(super) fn crowded_after_shrinking(
    pod: &PodInfo,
    others: &GroupOfPod,
    group: &Group,
    view: &View<'_>,
    (domains, usable): (&FailureDomains, &NodeSet),
) -> Vec<CrowdedAfterShrinking> {
    let definition = &others.membership.definition;
    let (size, _) = group.size(definition);
    let Some(own) = ordinal(&pod.key.name).filter(|own| *own < size.min(MEMBERS_MAX)) else {
        return Vec::new();
    };
    let set_of = |pod: &PodInfo| pod.key.name.rsplit_once('-').map(|(set, _)| Str::from(set));
    let is_one_set = group.voters().all(|member| set_of(&member.pod) == set_of(pod));
    if size > MEMBERS_MAX || !pod.is_of("StatefulSet") || !pod.has_claims() || !is_one_set {
        return Vec::new();
    }

    let tolerance = |size: u32| group.rule(definition, size).tolerance(size);
    // Four members of a quorum can lose no more than three, so nobody scales down to four.
    let is_useful = |size: &u32| *size > 1 && tolerance(*size) > tolerance(size - 1);
    let levels = levels_of(definition, domains).into_iter().enumerate();
    let crowded = levels.filter_map(|(number, (level, mode))| {
        let mut alternatives = (mode == Mode::Required).then(|| eligible_once_ready(pod, view));
        let count = level.count(alternatives.as_ref().unwrap_or(usable));
        let mut smaller = (own + 1..size).filter(is_useful);
        let size = smaller.find(|size| Quota::new(*size, tolerance(*size), count).feasible)?;

        let staying: Vec<NodeIndex> = group
            .voters()
            .filter(|member| member.pod.uid != pod.uid)
            .filter(|member| ordinal(&member.pod.key.name).is_some_and(|other| other < size))
            .map(|member| member.node)
            .collect();
        let mut nodes = NodeSet::default();
        for domain in staying.iter().filter_map(|node| level.domain(*node)) {
            let there = staying.iter().filter(|node| level.domain(**node) == Some(domain));
            if there.count() >= tolerance(size) as usize {
                level.column.add_nodes(domain, &mut nodes);
            }
        }
        alternatives.iter_mut().for_each(|others| others.difference_with(&nodes));
        (!nodes.is_empty()).then(|| CrowdedAfterShrinking {
            level: level.key.clone(),
            nodes,
            size,
            tolerance: tolerance(size),
            position: Position { level: number, is_level: true },
            alternatives,
        })
    });
    crowded.collect()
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
