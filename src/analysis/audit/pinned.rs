//! Finds members whose volumes tie them to a failure domain, so that rescheduling cannot move them.

use crate::model::PodKey;
use crate::placement::{GroupStanding, LevelDomains};
use crate::snapshot::volumes::VolumeInfo;
use crate::snapshot::{Domain, Member, NodeSet, PodInfo, View};

/// Returns the voters in this domain that cannot leave it because of their volumes.
pub(super) fn pinned<'a>(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    level: &LevelDomains,
    domain: Domain,
    voters: &[&'a Member],
) -> Vec<&'a Member> {
    let outside = outside(group, level, domain);
    let here = voters.iter().filter(|member| level.domain(member.node) == Some(domain));
    here.copied().filter(|member| is_pinned(view, &member.pod, &outside)).collect()
}

/// Returns the nodes outside `domain` that are eligible for the group's members.
pub(super) fn outside(group: &GroupStanding<'_>, level: &LevelDomains, domain: Domain) -> NodeSet {
    let mut inside = NodeSet::default();
    level.column.add_nodes(domain, &mut inside);
    let mut outside = group.eligible.clone();
    outside.difference_with(&inside);
    outside
}

/// Whether a volume of a pod cannot be reached from any of these nodes.
pub(crate) fn is_pinned(view: &View<'_>, pod: &PodInfo, outside: &NodeSet) -> bool {
    let volumes = view.volumes().shown();
    let claims = pod.volumes.iter().filter_map(|volume| volume.claim());
    let found = claims.filter_map(|(name, _)| {
        let claim = volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()))?;
        volumes.volume(&claim.volume)
    });
    found.into_iter().any(|volume| !is_reached_from_any(view, volume, outside))
}

fn is_reached_from_any(view: &View<'_>, volume: &VolumeInfo, nodes: &NodeSet) -> bool {
    volume.affinity.is_none() || view.nodes_reaching(volume).intersection(nodes).next().is_some()
}
