//! What keeps a pod out of each zone.

use serde::Serialize;

use super::verdicts::StageVerdict;
use super::{Explanation, Reason};
use crate::model::Str;
use crate::placement::ZONE;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Zone {
    pub zone: Str,
    pub nodes: usize,
    /// How many nodes of this zone the pod fits on.
    pub feasible: usize,
    /// How many other voters of the pod's replica group are in this zone.
    pub members: usize,
    /// Why the other nodes of this zone reject the pod, the most frequent reason first.
    pub reasons: Vec<Reason>,
}

impl Explanation {
    /// Summarizes each zone for the pod, sorted by name. The result is empty if no node has a zone
    /// label.
    pub(super) fn zones(
        view: &View<'_>,
        pod: &PodInfo,
        verdicts: &[StageVerdict],
        feasible: &[NodeIndex],
    ) -> Vec<Zone> {
        let column = view.topology(&ZONE.into());
        let memberships = view.memberships(pod);
        let group = memberships.iter().find(|one| one.voter).map(|one| view.group(&one.key));
        let members: Vec<NodeIndex> =
            group.iter().flat_map(|group| group.voters()).map(|member| member.node).collect();
        let zones = column.domains().map(|domain| {
            let nodes: NodeSet = column.nodes(domain).iter().copied().collect();
            let inside =
                |all: &[NodeIndex]| all.iter().filter(|node| nodes.contains(**node)).count();
            let of_nodes = verdicts.iter().filter(|verdict| !verdict.is_gate);
            let reasons = of_nodes.flat_map(|verdict| verdict.reasons_on(&nodes));
            let reasons = reasons.map(|(reason, nodes)| Reason { reason, nodes: nodes.len() });
            let mut reasons: Vec<Reason> = reasons.collect();
            reasons.sort_by_key(|reason| std::cmp::Reverse(reason.nodes));
            Zone {
                zone: column.value(domain).cloned().unwrap_or_default(),
                nodes: nodes.len(),
                feasible: inside(feasible),
                members: inside(&members),
                reasons,
            }
        });
        let mut zones: Vec<Zone> = zones.collect();
        zones.sort_by(|one, other| one.zone.cmp(&other.zone));
        zones
    }
}
