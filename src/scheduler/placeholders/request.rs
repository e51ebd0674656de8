//! The node that a member needs, and the placeholder that asks for it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use crate::api::moves::APART_LABEL;
use crate::framework::Framework;
use crate::model::{NodeSelectorRequirement, NodeSelectorTerm, PodKey, Str};
use crate::placement::{FailureDomains, HOST, TopologyMemo, UnitKind, Units, ZONE};
use crate::plugins::growth::{Growth, OTHER_ZONE, zones_of};
use crate::plugins::refused_above_hosts;
use crate::plugins::usable::eligible_once_ready;
use crate::scheduler::{OwnPodTemplate, PlaceholderSettings};
use crate::snapshot::{NodeSet, PodInfo, View};

#[derive(Clone, Debug)]
pub(in crate::scheduler) struct NodeRequest {
    /// The member as a pending pod.
    pub member: Arc<PodInfo>,
    /// The zones in which a new node would help the member. "" stands for nodes without a zone.
    pub(super) zones: BTreeSet<Str>,
    /// The zones known by name. [`OTHER_ZONE`] means any zone except these.
    known_zones: BTreeSet<Str>,
    /// Node affinity requirements that exclude unsafe racks.
    racks: Vec<NodeSelectorRequirement>,
    /// The member's database, and the topology keys for anti-affinity between its placeholders.
    apart: (String, Vec<Str>),
    /// The labels that all members of the database share, used for anti-affinity to them.
    siblings: BTreeMap<Str, Str>,
}

impl NodeRequest {
    /// Requests a node in the failure domains of the `full` nodes, or in one of `zones`.
    pub(in crate::scheduler) fn new(
        member: &Arc<PodInfo>,
        full: &NodeSet,
        zones: &[Str],
        view: &View<'_>,
        domains: &FailureDomains,
    ) -> Option<Self> {
        Self::for_places(member, full, zones, view, domains)
            .filter(|request| !request.zones.is_empty())
    }

    /// Builds the request for a member that fits nowhere. The request has no zones if a `Required`
    /// spread rule rejects every zone. None if no new node could take the member.
    pub(super) fn for_pending(
        member: &Arc<PodInfo>,
        framework: &Framework,
        view: &View<'_>,
        topology: &TopologyMemo,
    ) -> Option<Self> {
        let growth = Growth::of(member, view);
        let mut nodes = growth.templates();
        let mut zones = growth.expected_zones();
        zones.extend(growth.may_find_other_zone().then(|| OTHER_ZONE.into()));
        if nodes.is_empty() && zones.is_empty() {
            return None;
        }

        let refused = refused_above_hosts(member, view, topology);
        nodes.difference_with(&refused);
        zones.extend(zones_of(&nodes, view));
        let full = if refused.is_empty() { framework.safest(member, view, &nodes) } else { nodes };
        Self::for_places(member, &full, &zones, view, &topology.domains(view))
    }

    fn for_places(
        member: &Arc<PodInfo>,
        full: &NodeSet,
        more: &[Str],
        view: &View<'_>,
        domains: &FailureDomains,
    ) -> Option<Self> {
        let full: &NodeSet = &full.intersection(view.nodes().present()).collect();
        let membership = view.memberships(member).into_iter().find(|member| member.voter)?;
        let group = view.group(&membership.key);
        let units = Units::beside(&member.uid, &membership, &group);
        let hosts: NodeSet = group.voters().map(|other| other.node).collect();

        let mut zones = zones_of(full, view);
        let knows_racks = more.iter().all(|zone| zone == OTHER_ZONE || zones.contains(zone));
        zones.extend(more.iter().cloned());
        if zones.len() > 1 {
            zones.remove("");
        }
        let mut known_zones = BTreeSet::new();
        if zones.contains(OTHER_ZONE) {
            known_zones =
                &zones_of(&eligible_once_ready(member, view), view) | &zones_of(&hosts, view);
            known_zones.extend(zones.iter().cloned());
            known_zones.retain(|zone| !zone.is_empty() && zone != OTHER_ZONE);
        }

        // List unsafe racks (`NotIn`), not safe ones: autoscalers rarely know a future node's rack.
        let mut racks = Vec::new();
        let mut levels = vec![Str::from(HOST)];
        let keys = domains.levels.iter().map(|level| &level.key);
        for key in keys.filter(|key| knows_racks && *key != ZONE && *key != HOST) {
            let value = |node| view.nodes().info(node).labels.get(key).cloned();
            let values = |nodes: &NodeSet| nodes.iter().filter_map(value).collect::<BTreeSet<_>>();
            let free = values(full);
            let taken = &values(&hosts) - &free;
            racks.extend((!taken.is_empty()).then(|| rule(key, "NotIn", taken)));
            if units.kind == UnitKind::Voters
                && units.tolerance == 1
                && free.len() >= group.waiting.len().max(2)
            {
                levels.push(key.clone());
            }
        }

        let has_others = group.pods().any(|other| other.uid != member.uid);
        let shared = member.labels.iter().filter(|(key, value)| {
            has_others && group.pods().all(|other| other.labels.get(key) == Some(value))
        });
        let siblings = shared.map(|(key, value)| (key.clone(), value.clone())).collect();
        let apart = (membership.key.to_string(), levels);
        Some(Self { member: member.clone(), zones, known_zones, racks, apart, siblings })
    }

    /// Whether an autoscaler could pick a worse zone or rack if it saw only the member's pod.
    pub(super) fn has_choice(&self) -> bool {
        self.zones.len() > 1 || !self.racks.is_empty()
    }

    /// A copy of the request that allows only `zones`.
    pub(super) fn narrowed_to(&self, zones: &[Str]) -> Self {
        Self { zones: zones.iter().cloned().collect(), ..self.clone() }
    }

    /// The name of the placeholder. A request for another kind of node gets another name.
    pub(super) fn key(&self, settings: &PlaceholderSettings) -> PodKey {
        let Self { member, siblings, .. } = self;
        let spec = &member.spec;
        let wish = json!([
            self.terms(),
            siblings,
            member.template.requests,
            spec.node_selector,
            spec.tolerations
        ]);
        let hash = xxh3_64(format!("{} {wish}", member.key).as_bytes());
        PodKey::new(settings.namespace.clone(), format!("placeholder-{hash:016x}"))
    }

    /// Builds the placeholder pod. It copies only the member's requests and node constraints.
    pub(super) fn manifest(
        &self,
        template: &OwnPodTemplate,
        settings: &PlaceholderSettings,
    ) -> Value {
        let member = &self.member;
        let key = self.key(settings);
        let mut pod = template.placeholder(&key, settings, &member.key, &member.template.requests);

        // Hash the zones into the anti-affinity label, as two zones can have racks of equal name.
        let (database, levels) = &self.apart;
        let mark = format!("{:016x}", xxh3_64(format!("{database} {:?}", self.zones).as_bytes()));
        pod["metadata"]["labels"][APART_LABEL] = json!(mark);

        let spec = &mut pod["spec"];
        spec["nodeSelector"] = json!(member.spec.node_selector);
        spec["tolerations"] = json!(member.spec.tolerations);

        let required = |rules| json!({"requiredDuringSchedulingIgnoredDuringExecution": rules});
        let terms = self.terms();
        if !terms.is_empty() {
            spec["affinity"]["nodeAffinity"] = required(json!({"nodeSelectorTerms": terms}));
        }
        // Avoid members' hosts by anti-affinity: Karpenter ignores pods that exclude nodes by name.
        let members = (!self.siblings.is_empty()).then(|| {
            json!({
                "topologyKey": HOST,
                "namespaces": [member.key.namespace],
                "labelSelector": {"matchLabels": self.siblings},
            })
        });
        let placeholders = levels.iter().map(|level| {
            json!({"topologyKey": level, "labelSelector": {"matchLabels": {APART_LABEL: mark}}})
        });
        spec["affinity"]["podAntiAffinity"] =
            required(members.into_iter().chain(placeholders).collect());
        pod
    }

    /// The member's required node affinity, restricted to the requested zones and to safe racks.
    fn terms(&self) -> Vec<NodeSelectorTerm> {
        let affinity = self.member.spec.affinity.as_ref();
        let required =
            affinity.and_then(|affinity| affinity.node_affinity.as_ref()?.required.clone());
        let mut terms = required.unwrap_or_default().node_selector_terms;
        let domains = [self.zone_rules(), self.racks.clone()].concat();
        if terms.is_empty() && !domains.is_empty() {
            terms.push(NodeSelectorTerm::default());
        }
        terms.iter_mut().for_each(|term| term.match_expressions.extend(domains.clone()));
        terms
    }

    fn zone_rules(&self) -> Vec<NodeSelectorRequirement> {
        if self.zones.contains("") {
            return Vec::new();
        }
        if !self.zones.contains(OTHER_ZONE) {
            return vec![rule(ZONE, "In", self.zones.clone())];
        }
        let others = &self.known_zones - &self.zones;
        let avoided = (!others.is_empty()).then(|| rule(ZONE, "NotIn", others));
        avoided.into_iter().chain([rule(ZONE, "Exists", BTreeSet::new())]).collect()
    }
}

fn rule(key: &str, operator: &str, values: BTreeSet<Str>) -> NodeSelectorRequirement {
    let values = values.into_iter().collect();
    NodeSelectorRequirement { key: key.into(), operator: operator.into(), values }
}
