//! The node that a member needs, and the placeholder that asks for it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use crate::model::{NodeSelectorRequirement, NodeSelectorTerm, PodKey, Str};
use crate::placement::{FailureDomains, HOST, ZONE};
use crate::scheduler::{OwnPodTemplate, PlaceholderSettings};
use crate::snapshot::{NodeSet, PodInfo, View};

#[derive(Clone, Debug)]
pub(in crate::scheduler) struct NodeRequest {
    /// The member as a pending pod.
    pub member: Arc<PodInfo>,
    /// The safe zones, and racks if there are any.
    domains: Vec<NodeSelectorRequirement>,
    /// The labels that the other members share, if one of them is in these zones.
    siblings: BTreeMap<Str, Str>,
}

impl NodeRequest {
    /// Asks for a node in the domains of the `full` nodes, or in one of `zones`.
    pub(in crate::scheduler) fn new(
        member: &Arc<PodInfo>,
        (full, zones): (&NodeSet, &[Str]),
        view: &View<'_>,
        domains: &FailureDomains,
    ) -> Option<Self> {
        let full: &NodeSet = &full.intersection(view.nodes().present()).collect();
        if zones.is_empty() && full.is_empty() {
            return None;
        }

        let memberships = view.memberships(member);
        let groups: Vec<_> = memberships.iter().map(|one| view.group(&one.key)).collect();
        let voters = || groups.iter().flat_map(|group| group.voters());
        let values = |key: &str, nodes: &NodeSet| -> BTreeSet<Str> {
            nodes
                .iter()
                .filter_map(|node| view.nodes().info(node).labels.get(key).cloned())
                .collect()
        };
        let mut safe_zones = values(ZONE, full);
        safe_zones.extend(zones.iter().cloned());
        let mut rules = vec![rule(ZONE, "In", safe_zones.clone())];

        // An autoscaler rarely knows the rack of a future node, so the unsafe ones are excluded.
        let hosts: NodeSet = voters().map(|other| other.node).collect();
        for level in domains.levels.iter().filter(|level| level.key != ZONE && level.key != HOST) {
            let taken = &values(&level.key, &hosts) - &values(&level.key, full);
            rules.extend(zones.is_empty().then(|| rule(&level.key, "NotIn", taken)));
        }
        rules.retain(|rule| !rule.values.is_empty());

        let is_in_reach = |node| {
            view.nodes().info(node).labels.get(ZONE).is_none_or(|zone| safe_zones.contains(zone))
        };
        let labels = voters()
            .filter(|other| is_in_reach(other.node))
            .take(1)
            .flat_map(|first| first.pod.labels.iter());
        let shared = labels
            .filter(|(key, value)| voters().all(|other| other.pod.labels.get(key) == Some(value)));
        let siblings = shared.map(|(key, value)| (key.clone(), value.clone())).collect();
        Some(Self { member: member.clone(), domains: rules, siblings })
    }

    /// A request for another kind of node gets another pod.
    pub(super) fn key(&self, settings: &PlaceholderSettings) -> PodKey {
        let Self { member, domains, .. } = self;
        let spec = &member.spec;
        let wish = json!([domains, member.template.requests, spec.node_selector, spec.tolerations]);
        let hash = xxh3_64(format!("{} {wish}", member.key).as_bytes());
        PodKey::new(settings.namespace.clone(), format!("placeholder-{hash:016x}"))
    }

    /// Only the requests and the choice of nodes come from the tenant's pod.
    pub(super) fn manifest(
        &self,
        template: &OwnPodTemplate,
        settings: &PlaceholderSettings,
    ) -> Value {
        let member = &self.member;
        let key = self.key(settings);
        let mut pod = template.placeholder(&key, settings, &member.key, &member.template.requests);

        let spec = &mut pod["spec"];
        spec["nodeSelector"] = json!(member.spec.node_selector);
        spec["tolerations"] = json!(member.spec.tolerations);

        let required = |rules| json!({"requiredDuringSchedulingIgnoredDuringExecution": rules});
        let terms = self.terms();
        if !terms.is_empty() {
            spec["affinity"]["nodeAffinity"] = required(json!({"nodeSelectorTerms": terms}));
        }
        // Karpenter ignores a pod that avoids nodes by their names.
        if !self.siblings.is_empty() {
            spec["affinity"]["podAntiAffinity"] = required(json!([{
                "topologyKey": HOST,
                "namespaces": [member.key.namespace],
                "labelSelector": {"matchLabels": self.siblings},
            }]));
        }
        pod
    }

    /// The required node affinity of the member, narrowed to the safe domains.
    fn terms(&self) -> Vec<NodeSelectorTerm> {
        let affinity = self.member.spec.affinity.as_ref();
        let required =
            affinity.and_then(|affinity| affinity.node_affinity.as_ref()?.required.clone());
        let mut terms = required.unwrap_or_default().node_selector_terms;
        if terms.is_empty() && !self.domains.is_empty() {
            terms.push(NodeSelectorTerm::default());
        }
        terms.iter_mut().for_each(|term| term.match_expressions.extend(self.domains.clone()));
        terms
    }
}

fn rule(key: &str, operator: &str, values: BTreeSet<Str>) -> NodeSelectorRequirement {
    let values = values.into_iter().collect();
    NodeSelectorRequirement { key: key.into(), operator: operator.into(), values }
}
