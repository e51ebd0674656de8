//! The nodes for manifests that come without a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use serde_json::json;

use crate::api::creation::admit;
use crate::api::workload::WorkloadSpec;
use crate::api::{self, Objects, requests};
use crate::model::{NodeSelector, Str};
use crate::placement::{HOST, ZONE};

const EXAMPLE_ZONES: [&str; 3] = ["a", "b", "c"];
/// The zones of a few regions. Selectors for further ones are dropped.
const NAMED_ZONES_MAX: usize = 12;
/// The hosts of an example zone: enough for one member on each, within these limits.
const EXAMPLE_HOSTS_MIN: usize = 3;
const EXAMPLE_HOSTS_MAX: usize = 32;
/// A zone gets up to so many if the pods need their room.
const ROOMY_HOSTS_MAX: i64 = 2_000;
/// What a host has.
const CPUS: i64 = 256;
const MEMORY: i64 = 2 << 40;
const PODS: i64 = 250;

/// Three zones of empty nodes with room for these manifests, and the hosts and zones that they
/// select. Without `has_zones`, they are the same nodes without their zones.
///
/// A node has one value for a label, so it could not be in the pools of two workloads. Nothing
/// shows how large a pool is either. So this removes the other selectors from the workloads.
pub(crate) fn example_nodes(rendered: &mut Objects, has_zones: bool) -> Vec<api::Node> {
    let zones = zones(rendered);
    let spread = spread_labels(rendered);
    drop_selectors(rendered, if has_zones { &zones } else { &[] });
    let rendered = &*rendered;
    let zones = Vec::from_iter(zones.iter().map(|zone| &**zone));
    let replicas = rendered.stateful_sets.iter().map(|set| set.spec.replicas.unwrap_or(1));
    let largest = replicas.max().and_then(|count| usize::try_from(count).ok()).unwrap_or(0);
    let hosts = largest.div_ceil(EXAMPLE_ZONES.len()).clamp(EXAMPLE_HOSTS_MIN, EXAMPLE_HOSTS_MAX);
    let hosts = hosts.max(hosts_for_room(rendered));

    let selected = selected_labels(rendered);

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
        let mut labels = BTreeMap::from_iter(spread.iter().map(|(key, value)| (&**key, &**value)));
        labels.insert(HOST, &name);
        labels.extend(has_zones.then_some((ZONE, zone)));
        let metadata = json!({"name": name, "labels": labels});
        api::from_value(&json!({"metadata": metadata, "status": {"allocatable": room}})).ok()
    });
    nodes.collect()
}

/// The zones that StatefulSets select. Up to three, those of Deployments and examples follow, so
/// that no application takes the place of a database's zone.
fn zones(rendered: &Objects) -> Vec<Str> {
    let named = |specs: Vec<&WorkloadSpec>| {
        let labels = specs.into_iter().flat_map(labels_of);
        BTreeSet::from_iter(labels.filter(|(key, _)| *key == ZONE).map(|(_, zone)| Str::from(zone)))
    };
    let of_sets = named(rendered.stateful_sets.iter().map(|it| &it.spec).collect());
    let mut zones = Vec::from_iter(of_sets.into_iter().take(NAMED_ZONES_MAX));
    let others = named(rendered.deployments.iter().map(|it| &it.spec).collect());
    for zone in others.into_iter().chain(EXAMPLE_ZONES.map(Str::from)) {
        if !zones.contains(&zone) && zones.len() < EXAMPLE_ZONES.len() {
            zones.push(zone);
        }
    }
    zones
}

/// The selected labels over which a workload also has to spread. No node without them would fit.
fn spread_labels(rendered: &Objects) -> BTreeMap<Str, Str> {
    let labels = workloads(rendered).flat_map(|spec| {
        let constraints = spec.template.iter().flat_map(|it| &it.spec.topology_spread_constraints);
        let keys = Vec::from_iter(constraints.map(|constraint| &*constraint.topology_key));
        labels_of(spec).into_iter().filter(move |(key, _)| keys.contains(key) && *key != ZONE)
    });
    labels.map(|(key, value)| (key.into(), value.into())).collect()
}

/// Keeps only the selectors for hosts, and for these zones.
fn drop_selectors(rendered: &mut Objects, zones: &[Str]) {
    let is_kept = |key: &str, values: &[Str]| {
        key == HOST || (key == ZONE && values.iter().any(|value| zones.contains(value)))
    };
    let Objects { stateful_sets, deployments, jobs, .. } = rendered;
    let templates = (stateful_sets.iter_mut().map(|it| &mut it.spec.template))
        .chain(deployments.iter_mut().map(|it| &mut it.spec.template))
        .chain(jobs.iter_mut().map(|it| &mut it.spec.template));
    for spec in templates.flatten().map(|template| &mut template.spec) {
        spec.node_selector.retain(|key, value| is_kept(key, slice::from_ref(value)));
        let affinity = spec.affinity.as_mut().and_then(|all| all.node_affinity.as_mut());
        let Some(required) = affinity.map(|it| &mut it.required) else { continue };
        let mut is_met = false;
        for term in required.iter_mut().flat_map(|it| &mut it.node_selector_terms) {
            let rules = term.match_expressions.len();
            term.match_expressions.retain(|rule| is_kept(&rule.key, &rule.values));
            is_met |=
                rules > 0 && term.match_expressions.is_empty() && term.match_fields.is_empty();
        }
        // One term is enough, but an empty one would match no node.
        required.take_if(|_| is_met);
    }
}

fn workloads(rendered: &Objects) -> impl Iterator<Item = &WorkloadSpec> {
    let sets = rendered.stateful_sets.iter().map(|set| &set.spec);
    sets.chain(rendered.deployments.iter().map(|one| &one.spec))
}

/// The labels of nodes in the node selectors and required affinities of the workloads, and the
/// hosts that volumes are on.
pub(crate) fn selected_labels(rendered: &Objects) -> Vec<(&str, &str)> {
    let affinities = rendered.persistent_volumes.iter().flat_map(|it| &it.spec.node_affinity);
    let of_volumes = affinities.flat_map(|it| &it.required).flat_map(required_labels);
    workloads(rendered).flat_map(labels_of).chain(of_volumes.filter(|it| it.0 == HOST)).collect()
}

fn labels_of(workload: &WorkloadSpec) -> Vec<(&str, &str)> {
    let Some(api::PodTemplate { spec, .. }) = &workload.template else { return Vec::new() };
    let mut labels = Vec::from_iter(spec.node_selector.iter().map(|(key, it)| (&**key, &**it)));
    let required =
        spec.affinity.iter().filter_map(|all| all.node_affinity.as_ref()?.required.as_ref());
    labels.extend(required.flat_map(required_labels));
    labels
}

fn required_labels(selector: &NodeSelector) -> impl Iterator<Item = (&str, &str)> {
    let rules = selector.node_selector_terms.iter().flat_map(|term| &term.match_expressions);
    let rules = rules.filter(|rule| rule.operator == "In");
    rules.flat_map(|rule| rule.values.iter().map(|value| (&*rule.key, &**value)))
}

/// With so many hosts, one zone alone has room for all pods.
fn hosts_for_room(rendered: &Objects) -> usize {
    const WHOLE: i64 = 1_000_000;
    let shares = workloads(rendered).filter_map(|spec| {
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
