//! Finds out whether a member's node puts its database at risk, and why the member did not get a
//! safe node.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::Serialize;

use super::Reason;
use super::verdicts::StageVerdict;
use crate::groups::GroupKey;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, HOST, State, Stops};
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// A failure domain that, with this pod in it, has more members than the database can lose.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Exposure {
    pub level: Str,
    pub domain: Str,
    /// Whether the domain certainly has too many members. False if the database's quorum rule is in
    /// doubt.
    pub is_certain: bool,
    /// The other domains of the level, in which the pod would be safe. If `domain` is a declared
    /// domain, these are the hosts outside it.
    pub safe: BTreeSet<Str>,
    /// On how many nodes in the `safe` domains the pod fits.
    pub feasible: usize,
    /// Why the other nodes in the `safe` domains reject the pod, the most frequent reason first.
    pub reasons: Vec<Reason>,
}

/// Places a pod on different nodes as a test, to see which domains would then have too many members
/// of `group`. `view` is the cluster without the pod.
struct Trial<'a> {
    view: &'a View<'a>,
    domains: &'a FailureDomains,
    pod: Arc<PodInfo>,
    group: GroupKey,
}

impl Exposure {
    /// Returns the widest domain of `node` that would have too many members with this pod, if any.
    /// If the pod is in several groups, the first group that has such a domain counts.
    pub(super) fn of(
        view: &View<'_>,
        domains: &FailureDomains,
        pod: &PodInfo,
        node: NodeIndex,
        verdicts: &[StageVerdict],
        feasible: &[NodeIndex],
    ) -> Option<Self> {
        let groups = view.memberships(pod).into_iter().filter(|own| own.voter);
        let mut trials =
            groups.map(|own| Trial { view, domains, pod: Arc::new(pod.clone()), group: own.key });
        let (mut found, trial) =
            trials.find_map(|trial| Some((trial.on(node).into_iter().next()?, trial)))?;

        let nodes = trial.safe_nodes(&found);
        let level = domains.level(&found.level).or(domains.level(HOST))?;
        found.safe =
            nodes.iter().filter_map(|node| Some(level.name(level.domain(node)?))).collect();
        found.feasible = feasible.iter().filter(|node| nodes.contains(**node)).count();
        let reasons = verdicts.iter().flat_map(|verdict| verdict.reasons_on(&nodes));
        found.reasons.extend(reasons.map(|(reason, nodes)| Reason { reason, nodes: nodes.len() }));
        found.reasons.sort_by_key(|reason| std::cmp::Reverse(reason.nodes));
        Some(found)
    }
}

impl Trial<'_> {
    /// Returns the domains of `node` that would have too many members with the pod, the widest
    /// first. A domain is left out if it is critical only because other members are not placed yet.
    fn on(&self, node: NodeIndex) -> Vec<Exposure> {
        let added = vec![(self.pod.clone(), node)];
        let view = self.view.with(Overlay { added, ..Overlay::default() });
        let group = GroupStanding::in_state(&view, self.domains, &self.group, State::Placement);
        let Some(group) = group else { return Vec::new() };

        let stops = Stops::of(&group, self.domains);
        let full = stops.own().filter(|stop| {
            stop.surplus > 0 && self.nodes_of(stop.level, stop.domain).contains(node)
        });
        let found = full.map(|stop| Exposure {
            level: stop.level.into(),
            domain: stop.domain.clone(),
            is_certain: stop.is_certain,
            safe: BTreeSet::new(),
            feasible: 0,
            reasons: Vec::new(),
        });
        found.collect()
    }

    /// Returns the nodes on which the pod would not give any domain of this level too many members.
    /// Only domains that already have a member need to be tried.
    fn safe_nodes(&self, exposure: &Exposure) -> NodeSet {
        let level = self.domains.level(&exposure.level);
        let mut nodes = level.map_or(self.view.nodes().present(), |it| it.column.holders()).clone();
        nodes.difference_with(&self.nodes_of(&exposure.level, &exposure.domain));
        for member in self.view.group(&self.group).voters() {
            let full = nodes.contains(member.node).then(|| self.on(member.node));
            for other in full.iter().flatten().filter(|other| other.level == exposure.level) {
                nodes.difference_with(&self.nodes_of(&other.level, &other.domain));
            }
        }
        nodes
    }

    fn nodes_of(&self, level: &str, domain: &Str) -> NodeSet {
        let Some(level) = self.domains.level(level) else {
            return self.domains.declared(domain).map(|it| it.hosts.clone()).unwrap_or_default();
        };
        let domain = level.column.find(domain);
        domain.iter().flat_map(|domain| level.column.nodes(*domain)).copied().collect()
    }
}
