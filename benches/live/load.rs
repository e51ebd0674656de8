//! The cluster and the pods of a measurement, and a check of the result.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Node, Pod};
use serde_json::json;

use crate::control_plane::{Cluster, node, pod};
use crate::databases::Databases;

pub const NAMESPACE: &str = "live";
/// For the pods that fill a cluster.
const OTHERS: &str = "default";
pub const ZONES: u32 = 3;
pub const GROUP_SIZE: u32 = 3;
pub const HOST: &str = "kubernetes.io/hostname";
pub const ZONE: &str = "topology.kubernetes.io/zone";
pub const GROUP: &str = "app.kubernetes.io/name";
const UNREACHABLE: &str = "node.kubernetes.io/unreachable";
/// The requests of a pod, and how many such pods fit on a node with 4 CPUs.
pub const CPU: &str = "100m";
pub const MEMORY: &str = "500Mi";
pub const PODS_PER_NODE_MAX: u32 = 40;

/// The kind of pods. All request 100m CPU and 500Mi memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Shape {
    /// No constraints.
    Basic,
    /// Groups of three pods on different hosts and in different zones.
    Group,
    /// Members of new databases, each with a new claim.
    Member,
    /// The members of the first zone, which return to their volumes.
    Returning,
    /// The first zone has just been lost. Half of its members can move, and the others cannot.
    Outage,
}

impl Shape {
    pub fn label(self) -> &'static str {
        match self {
            Self::Basic => "basic",
            Self::Group => "group",
            Self::Member => "member",
            Self::Returning => "returning",
            Self::Outage => "outage",
        }
    }

    pub fn pod_name(self, number: u32) -> String {
        match self {
            Self::Basic | Self::Group => format!("pod-{number}"),
            Self::Member => format!("queue-{}-{}", number / GROUP_SIZE, number % GROUP_SIZE),
            Self::Returning => format!("queue-{number}-0"),
            Self::Outage => format!("queue-{number}-free-0"),
        }
    }
}

/// A cluster with pending pods.
#[derive(Clone, Copy, Debug)]
pub struct Load {
    pub shape: Shape,
    pub nodes: u32,
    /// The pods that are pending at the start.
    pub pods: u32,
    /// The pods that are created later, one at a time.
    pub single_pods: u32,
    /// Whether other pods fill nine of ten nodes.
    pub is_full: bool,
}

impl Load {
    /// Creates the cluster and its pending pods, and returns the single pods. No scheduler runs
    /// yet.
    pub fn create(&self, cluster: &Cluster, scheduler: &str) -> Vec<Pod> {
        let all = self.pods + self.single_pods;
        let per_node = match self.shape {
            Shape::Returning => (all * ZONES).div_ceil(self.roomy_nodes()),
            Shape::Outage => ((all + self.pods) * ZONES).div_ceil(self.roomy_nodes()),
            _ => all.div_ceil(self.roomy_nodes()),
        };
        assert!(per_node <= PODS_PER_NODE_MAX / 2, "too many pods for {} nodes", self.nodes);

        cluster.create_namespace(NAMESPACE);
        cluster.create_all(&Vec::from_iter((0..self.nodes).map(|number| self.node(number))));
        if self.is_full {
            cluster.create_all(&Vec::from_iter((self.roomy_nodes()..self.nodes).map(filler)));
        }

        let mut pods = match self.shape {
            Shape::Basic | Shape::Group => (0..all).map(|n| self.pod(n, scheduler)).collect(),
            _ => Databases { load: self, scheduler }.create(cluster),
        };
        let single_pods = pods.split_off(self.pods as usize);
        cluster.create_all(&pods);
        single_pods
    }

    /// The first nodes, which have room even in a full cluster. Each zone has as many of them.
    pub fn roomy_nodes(&self) -> u32 {
        let nodes = if self.is_full { self.nodes / 10 } else { self.nodes };
        (nodes - nodes % ZONES).max(ZONES)
    }

    /// The node of a pod that has a volume, and of each pod for the ceiling.
    pub fn home(&self, number: u32) -> u32 {
        let has_siblings = matches!(self.shape, Shape::Returning | Shape::Outage);
        let step = if has_siblings { GROUP_SIZE } else { 1 };
        number * step % self.roomy_nodes()
    }

    /// How many events a program writes: one for each pod that is pending at the start.
    pub fn events(&self) -> u32 {
        if self.shape == Shape::Outage { 2 * self.pods } else { self.pods }
    }

    fn node(&self, number: u32) -> Node {
        let mut node = json!(node_of(number));
        if self.shape == Shape::Outage && number.is_multiple_of(ZONES) {
            let now = format!("{:.0}", Timestamp::now());
            let taint = |effect| json!({"key": UNREACHABLE, "effect": effect, "timeAdded": now});
            node["spec"]["taints"] = json!(["NoSchedule", "NoExecute"].map(taint));
            node["status"]["conditions"] =
                json!([{"type": "Ready", "status": "Unknown", "lastTransitionTime": now}]);
        }
        serde_json::from_value(node).unwrap()
    }

    /// Panics if a pod has no node or a wrong one.
    pub fn check(&self, cluster: &Cluster) {
        let mut on_node: BTreeMap<u32, u32> = BTreeMap::new();
        let mut in_group: BTreeMap<String, Vec<u32>> = BTreeMap::new();
        for pod in cluster.list::<Pod>(NAMESPACE) {
            let node = pod.spec.and_then(|spec| spec.node_name);
            if pod.metadata.name.is_some_and(|name| name.ends_with("-tied-0")) {
                assert_eq!(node, None, "a member has left the zone of its volume");
                continue;
            }
            let node = node_number(&node.expect("a bound pod"));
            assert!(
                self.shape != Shape::Outage || !node.is_multiple_of(ZONES),
                "node {node} is lost"
            );
            assert!(!self.is_full || node < self.roomy_nodes(), "node {node} was full");
            *on_node.entry(node).or_default() += 1;
            let group = pod.metadata.labels.and_then(|mut labels| labels.remove(GROUP));
            in_group.entry(group.expect("a group")).or_default().push(node);
        }
        let fullest = on_node.values().copied().max().unwrap_or(0);
        assert!(fullest <= PODS_PER_NODE_MAX, "a node has {fullest} pods");

        let domains = match self.shape {
            Shape::Basic => return,
            Shape::Member | Shape::Outage => self.nodes,
            Shape::Group | Shape::Returning => ZONES,
        };
        for (group, nodes) in in_group {
            let apart: BTreeSet<u32> = nodes.iter().map(|node| node % domains).collect();
            assert_eq!(apart.len(), nodes.len(), "{group} is on {nodes:?}");
        }
    }

    fn pod(&self, number: u32, scheduler: &str) -> Pod {
        let group = format!("group-{}", number / GROUP_SIZE);
        let pod = pod(NAMESPACE, &self.shape.pod_name(number))
            .label(GROUP, &group)
            .request("cpu", CPU)
            .request("memory", MEMORY)
            .scheduler(scheduler);
        if self.shape == Shape::Basic {
            return pod.build();
        }
        let selector = json!({"matchLabels": {GROUP: group}});
        let apart = json!({"labelSelector": selector, "topologyKey": HOST});
        let affinity = json!({
            "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]},
        });
        let spread = json!([{
            "maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": selector,
        }]);
        pod.spec("affinity", affinity).spec("topologySpreadConstraints", spread).build()
    }
}

pub fn node_name(number: u32) -> String {
    format!("node-{number}")
}

pub fn node_number(name: &str) -> u32 {
    name.trim_start_matches("node-").parse().unwrap()
}

pub fn zone_of(node: u32) -> String {
    format!("zone-{}", node % ZONES)
}

pub fn node_of(number: u32) -> Node {
    node(&node_name(number)).label(ZONE, &zone_of(number)).build()
}

fn filler(node: u32) -> Pod {
    let filler = pod(OTHERS, &format!("filler-{node}")).request("cpu", "4");
    filler.spec("nodeName", json!(node_name(node))).build()
}
