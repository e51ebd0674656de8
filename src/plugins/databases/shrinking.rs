//! Keeps a database safe when it is scaled down. A StatefulSet removes its highest ordinals, and
//! volumes hold the others where they are: five members in zones a, a, b, b and c become three in
//! a, a and b.

use crate::groups::{Membership, ordinal};
use crate::model::Str;
use crate::placement::{FailureDomains, Quota, levels_of};
use crate::snapshot::{Group, NodeIndex, NodeSet, PodInfo};

/// Larger groups rarely shrink to the size of a bare quorum.
const MEMBERS_MAX: u32 = 9;

/// The nodes of one level on which the pod would expose a smaller group.
pub(super) struct CrowdedAfterShrinking {
    pub level: Str,
    pub nodes: NodeSet,
    /// The size of the smaller group.
    pub size: u32,
}

/// For each level, the widest first, looks at the smallest group that has the pod and that can be
/// placed safely on the `usable` nodes.
pub(super) fn crowded_after_shrinking(
    pod: &PodInfo,
    (membership, group): (&Membership, &Group),
    domains: &FailureDomains,
    usable: &NodeSet,
) -> Vec<CrowdedAfterShrinking> {
    let definition = &membership.definition;
    let (size, _) = group.size(definition);
    let Some(own) = ordinal(&pod.key.name).filter(|own| *own < size.min(MEMBERS_MAX)) else {
        return Vec::new();
    };
    let set_of = |pod: &PodInfo| pod.key.name.rsplit_once('-').map(|(set, _)| Str::from(set));
    let is_one_set = group.voters().all(|member| set_of(&member.pod) == set_of(pod));
    if size > MEMBERS_MAX || !pod.is_of("StatefulSet") || !pod.has_claims() || !is_one_set {
        return Vec::new();
    }

    let levels = levels_of(definition, domains).into_iter().filter_map(|(level, _)| {
        let count = level.count(usable);
        let tolerance = |size: u32| group.rule(definition, size).tolerance(size);
        let size =
            (own + 1..size).find(|size| Quota::new(*size, tolerance(*size), count).feasible)?;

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
        (!nodes.is_empty()).then(|| CrowdedAfterShrinking { level: level.key.clone(), nodes, size })
    });
    levels.collect()
}
