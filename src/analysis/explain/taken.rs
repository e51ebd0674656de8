//! The failure domains that a pod avoids because they have members of its database.

use std::collections::BTreeMap;

use serde::Serialize;

use super::verdicts::StageVerdict;
use crate::model::Str;
use crate::placement::FailureDomains;
use crate::plugins::SPREADING;
use crate::snapshot::{Domain, NodeIndex, NodeSet, PodInfo, View};

/// The domains of one level that a pod avoids because they have members of its database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct TakenDomains {
    /// The node label that defines the level, such as `topology.kubernetes.io/zone`.
    pub level: Str,
    /// The number of members in each avoided domain.
    pub members: BTreeMap<Str, usize>,
}

impl TakenDomains {
    /// Finds the widest level at which Quorate's spreading plugins keep the pod out of domains that
    /// have other members, and returns those domains.
    pub(super) fn of(
        view: &View<'_>,
        domains: &FailureDomains,
        pod: &PodInfo,
        verdicts: &[StageVerdict],
        feasible: &[NodeIndex],
    ) -> Option<Self> {
        let mut rejected = NodeSet::default();
        for verdict in verdicts {
            if SPREADING.contains(&&*verdict.plugin) {
                rejected.union_with(&verdict.nodes);
            }
        }
        let group = view.group(&view.memberships(pod).into_iter().find(|own| own.voter)?.key);
        let others = || group.voters().filter(|member| member.pod.uid != pod.uid);
        let hosts: NodeSet = others().map(|member| member.node).collect();
        let feasible: NodeSet = feasible.iter().copied().collect();
        domains.levels.iter().find_map(|level| {
            // Blames spreading for keeping the pod out of a domain in two cases: the spreading
            // plugins reject all its nodes, or no node in it fits and they reject at least one node
            // that has no member. If they reject only the members' own hosts, the other nodes of
            // the domain are refused for other reasons.
            let is_rejected = |domain: &Domain| {
                let nodes = || level.column.nodes(*domain).iter().copied();
                nodes().all(|node| rejected.contains(node))
                    || nodes().all(|node| !feasible.contains(node))
                        && nodes().any(|node| rejected.contains(node) && !hosts.contains(node))
            };
            let mut members = BTreeMap::new();
            for domain in
                others().filter_map(|member| level.domain(member.node)).filter(is_rejected)
            {
                *members.entry(level.name(domain)).or_default() += 1;
            }
            (!members.is_empty()).then(|| Self { level: level.key.clone(), members })
        })
    }
}
