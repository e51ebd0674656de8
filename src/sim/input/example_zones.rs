//! The nodes for manifests that come without a cluster.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;

use crate::api::{self, Objects, requests};
use crate::offline::admission::admit;
use crate::placement::{HOST, ZONE};

const EXAMPLE_ZONES: [&str; 3] = ["a", "b", "c"];
/// The hosts of an example zone: enough for one member on each, within these limits.
const EXAMPLE_HOSTS_MIN: usize = 3;
const EXAMPLE_HOSTS_MAX: usize = 32;
/// A zone gets up to so many if the pods need their room.
const ROOMY_HOSTS_MAX: i64 = 2_000;
/// What a host has.
const CPUS: i64 = 256;
const MEMORY: i64 = 2 << 40;
const PODS: i64 = 250;

/// Three zones of empty nodes with room for these manifests, and with the labels that they select.
/// Without `has_zones`, they are the same nodes without their zones.
pub(crate) fn example_nodes(rendered: &Objects, has_zones: bool) -> Vec<api::Node> {
    let replicas = rendered.stateful_sets.iter().map(|set| set.spec.replicas.unwrap_or(1));
    let largest = replicas.max().and_then(|count| usize::try_from(count).ok()).unwrap_or(0);
    let hosts = largest.div_ceil(EXAMPLE_ZONES.len()).clamp(EXAMPLE_HOSTS_MIN, EXAMPLE_HOSTS_MAX);
    let hosts = hosts.max(hosts_for_room(rendered));

    let selected = selected_labels(rendered);
    let named = selected.iter().filter(|(key, _)| *key == ZONE).map(|(_, zone)| *zone);
    let mut zones: Vec<&str> = Vec::new();
    for zone in named.chain(EXAMPLE_ZONES) {
        if !zones.contains(&zone) && zones.len() < EXAMPLE_ZONES.len() {
            zones.push(zone);
        }
    }

    let room = json!({"cpu": CPUS, "memory": MEMORY, "ephemeral-storage": "64Ti", "pods": PODS});
    // The hosts that the manifests name go to the zones in turn.
    let named = selected.iter().filter(|(key, _)| *key == HOST).map(|(_, host)| *host);
    let named: BTreeSet<&str> = named.collect();
    let examples = zones.iter().flat_map(|zone| (1..=hosts).map(move |host| (*zone, host)));
    let examples = examples.zip(1_usize..).map(|((zone, host), number)| match has_zones {
        true => (zone, format!("{zone}{host}")),
        false => (zone, number.to_string()),
    });
    let examples = examples.filter(|(_, name)| !named.contains(&**name));
    let own = zones.iter().copied().cycle().zip(named.iter().map(ToString::to_string));
    let nodes = examples.chain(own).filter_map(|(zone, name)| {
        let mut labels: BTreeMap<&str, &str> = selected.iter().copied().collect();
        labels.insert(HOST, &name);
        labels.extend(has_zones.then_some((ZONE, zone)));
        let metadata = json!({"name": name, "labels": labels});
        api::from_value(&json!({"metadata": metadata, "status": {"allocatable": room}})).ok()
    });
    nodes.collect()
}

/// The labels of nodes in the node selectors and required affinities of the workloads.
pub(crate) fn selected_labels(rendered: &Objects) -> Vec<(&str, &str)> {
    let sets = rendered.stateful_sets.iter().map(|set| &set.spec);
    let workloads = sets.chain(rendered.deployments.iter().map(|one| &one.spec));
    let mut labels = Vec::new();
    for spec in workloads.filter_map(|workload| Some(&workload.template.as_ref()?.spec)) {
        labels.extend(spec.node_selector.iter().map(|(key, value)| (&**key, &**value)));

        let required =
            spec.affinity.iter().filter_map(|all| all.node_affinity.as_ref()?.required.as_ref());
        let terms = required.flat_map(|selector| &selector.node_selector_terms);
        for rule in
            terms.flat_map(|term| &term.match_expressions).filter(|one| &*one.operator == "In")
        {
            labels.extend(rule.values.iter().map(|value| (&*rule.key, &**value)));
        }
    }
    labels
}

/// With so many hosts, one zone alone has room for all pods.
fn hosts_for_room(rendered: &Objects) -> usize {
    const WHOLE: i64 = 1_000_000;
    let sets = rendered.stateful_sets.iter().map(|set| &set.spec);
    let shares = sets.chain(rendered.deployments.iter().map(|it| &it.spec)).filter_map(|spec| {
        let mut pod = api::Pod { spec: spec.template.as_ref()?.spec.clone(), ..Default::default() };
        admit(&mut pod, &[]);
        let requests = requests::requests(&pod);
        let cpu = requests.milli_cpu.saturating_mul(WHOLE / 1_000) / CPUS;
        let share = cpu.max(requests.memory / (MEMORY / WHOLE)).clamp(WHOLE / PODS, WHOLE);
        Some(share * i64::from(spec.replicas.unwrap_or(1)))
    });
    let hosts = shares.fold(0, i64::saturating_add) / WHOLE + 1;
    usize::try_from(hosts.min(ROOMY_HOSTS_MAX)).unwrap_or(0)
}
