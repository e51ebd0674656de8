//! The kinds of nodes that a cluster has, and copies of them.

use std::collections::{BTreeMap, BTreeSet};

use super::Planner;
use crate::api::{self, ObjectMeta, Objects};
use crate::model::{Resources, Str};
use crate::placement::HOST;
use crate::sim::experiment::POOL;
use crate::sim::new_node::new_node_like;
use crate::snapshot::NodeInfo;

/// The labels that name the pool of a node, the most telling one first.
const POOL_LABELS: [&str; 10] = [
    "karpenter.sh/nodepool",
    "eks.amazonaws.com/nodegroup",
    "cloud.google.com/gke-nodepool",
    "kubernetes.azure.com/agentpool",
    "kops.k8s.io/instancegroup",
    "agentpool",
    POOL,
    "nodepool",
    "node-pool",
    "node.kubernetes.io/instance-type",
];
const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";

/// Equal nodes in one zone, or in one rack if there are racks.
pub(super) struct Pool<'a> {
    pub name: Str,
    pub zone: Str,
    pub template: &'a api::Node,
    /// The millicores and the GiB of memory of a node.
    pub size: (i64, i64),
    cluster: &'a Objects,
}

impl<'a> Pool<'a> {
    /// The pools of the usable nodes, those with the least wanted nodes first: the control plane,
    /// and then the smallest. Nodes differ also by the labels that these pods select.
    pub(crate) fn all<'p>(
        planner: &Planner<'a>,
        is_usable: impl Fn(&api::Node) -> bool,
        pods: impl Iterator<Item = &'p api::Pod>,
    ) -> Vec<Self> {
        let cluster = &planner.simulation.objects;
        let levels = planner.simulation.topology.levels.iter().map(|level| &level.key);
        let mut keys: BTreeSet<Str> = pods.flat_map(selected_keys).cloned().collect();
        keys.extend(levels.cloned());
        keys.remove(HOST);

        // A zone that is down gets no new nodes.
        let zone_of =
            |node: &'a api::Node| node.metadata.labels.get(planner.simulation.topology.zone_key());
        let working = cluster.nodes.iter().filter(|node| !NodeInfo::new(node).is_not_ready());
        let open: BTreeSet<&Str> = working.filter_map(zone_of).collect();
        let is_open = |node: &&'a api::Node| zone_of(node).is_none_or(|zone| open.contains(zone));

        let mut pools = BTreeMap::new();
        for template in cluster.nodes.iter().filter(is_open).filter(|node| is_usable(node)) {
            let ObjectMeta { labels, name: node, .. } = &template.metadata;
            let name = POOL_LABELS.iter().find_map(|key| labels.get(key));
            let zone = zone_of(template).cloned().unwrap_or_default();
            let size = Resources::from_amounts(&template.status.allocatable);
            let size = (size.milli_cpu, size.memory >> 30);
            let taints = template.spec.taints.iter().filter(|taint| !taint.is_passing());
            let kind = (
                (!labels.contains_key(CONTROL_PLANE), size),
                (name, zone.clone()),
                Vec::from_iter(keys.iter().map(|key| labels.get(key))),
                Vec::from_iter(taints),
            );
            let name = name.cloned().unwrap_or_else(|| stem(node).trim_end_matches('-').into());
            pools.entry(kind).or_insert(Self { name, zone, template, size, cluster });
        }
        pools.into_values().collect()
    }

    /// Adds nodes with the drivers, the DaemonSets and the local disks of the template. Returns
    /// their names.
    pub(crate) fn grow(&self, objects: &mut Objects, count: usize) -> Vec<Str> {
        let ObjectMeta { name: old, labels, .. } = &self.template.metadata;
        let is_old = |value: &Str| value == old || Some(value) == labels.get(HOST);
        let cluster = self.cluster;
        let drivers = cluster.csi_nodes.iter().find(|it| it.metadata.name == *old);
        let daemons = cluster.pods.iter().filter(|pod| {
            let is_daemon = pod.metadata.controller().is_some_and(|it| it.kind == "DaemonSet");
            is_daemon && pod.spec.node_name == *old
        });
        let daemons: Vec<_> = daemons.collect();
        let disks = cluster.persistent_volumes.iter().filter(|it| it.spec.csi.is_none());
        let mut disks: Vec<_> = disks.cloned().collect();
        disks.retain_mut(|disk| hosts_of(disk).any(|host| is_old(host)));
        let mut storage = cluster.csi_storage_capacities.clone();
        storage.retain_mut(|pool| hosts_of_storage(pool).any(|host| is_old(host)));

        let names = Vec::from_iter(next_names(old, &objects.nodes).take(count));
        for name in &names {
            let rename = |meta: &mut ObjectMeta| {
                meta.name = format!("{}-{name}", meta.name).into();
                meta.uid = meta.key().to_string().into();
            };
            objects.nodes.push(new_node_like(self.template, name.clone()));
            objects.csi_nodes.extend(drivers.map(|drivers| api::CsiNode {
                metadata: ObjectMeta { name: name.clone(), ..ObjectMeta::default() },
                ..drivers.clone()
            }));
            for mut pod in daemons.iter().map(|pod| pod.created_again()) {
                rename(&mut pod.metadata);
                pod.spec.node_name = name.clone();
                objects.pods.push(pod);
            }
            for mut disk in disks.clone() {
                rename(&mut disk.metadata);
                hosts_of(&mut disk).filter(|it| is_old(it)).for_each(|it| *it = name.clone());
                disk.spec.claim_ref = None;
                disk.status = Default::default();
                objects.persistent_volumes.push(disk);
            }
            for mut pool in storage.clone() {
                rename(&mut pool.metadata);
                hosts_of_storage(&mut pool)
                    .filter(|it| is_old(it))
                    .for_each(|it| *it = name.clone());
                objects.csi_storage_capacities.push(pool);
            }
        }
        names
    }
}

/// A name without the number at its end.
fn stem(name: &str) -> &str {
    name.trim_end_matches(|it: char| it.is_ascii_digit())
}

/// Goes on with the numbers of a pool. Names decide between equal nodes, so an experiment with
/// larger pools repeats the result.
fn next_names(template: &str, nodes: &[api::Node]) -> impl Iterator<Item = Str> + use<> {
    let stem = stem(template).to_owned();
    let numbers =
        nodes.iter().filter_map(|node| node.metadata.name.strip_prefix(&stem)?.parse::<u32>().ok());
    let first = numbers.max().map_or(0, |last| u64::from(last) + 1);
    (first..).map(move |number| format!("{stem}{number}").into())
}

/// The values in the node affinity of a volume.
fn hosts_of(volume: &mut api::PersistentVolume) -> impl Iterator<Item = &mut Str> {
    let required = volume.spec.node_affinity.iter_mut().flat_map(|it| &mut it.required);
    let terms = required.flat_map(|selector| &mut selector.node_selector_terms);
    terms.flat_map(|term| &mut term.match_expressions).flat_map(|rule| &mut rule.values)
}

fn hosts_of_storage(pool: &mut api::CsiStorageCapacity) -> impl Iterator<Item = &mut Str> {
    pool.node_topology.iter_mut().flat_map(|selector| selector.match_labels.values_mut())
}

/// The node labels that a pod selects by.
fn selected_keys(pod: &api::Pod) -> impl Iterator<Item = &Str> {
    let required =
        pod.spec.affinity.iter().filter_map(|it| it.node_affinity.as_ref()?.required.as_ref());
    let terms = required.flat_map(|selector| &selector.node_selector_terms);
    let rules = terms.flat_map(|term| &term.match_expressions).map(|rule| &rule.key);
    pod.spec.node_selector.keys().chain(rules)
}
