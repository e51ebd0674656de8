//! Standard clusters and pods for measurements.

pub(crate) mod databases;

use crate::api::{
    self, Affinity, Container, NodeStatus, ObjectMeta, PodAffinity, PodAffinityTerm, PodSpec,
    PodStatus, ResourceList, ResourceRequirements, TopologySpreadConstraint,
};
use crate::model::{CPU, LabelSelector, Labels, MEMORY, PODS, Quantity, Str};

/// The constraints of the pods, in addition to requests of 100m CPU and 500Mi memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PodShape {
    /// None.
    Basic,
    /// The pods of a group are on different hosts and spread evenly over zones.
    Group,
    /// The pods of a group are on different hosts.
    Anti,
    /// The pods of a group are spread evenly over zones.
    Spread,
    /// The pods of a group are in the same zone.
    Affinity,
}

/// The pods of a group share a unique label.
pub(crate) const GROUP_SIZE: usize = 3;

const ZONES: usize = 3;
const RACKS_PER_ZONE: usize = 10;
const POD_MILLI_CPU: i64 = 100;
const POD_MEMORY: i64 = 500 << 20;
const HOST: &str = "kubernetes.io/hostname";
const ZONE: &str = "topology.kubernetes.io/zone";
const RACK: &str = "topology.kubernetes.io/rack";
const GROUP_LABEL: &str = "app";

/// Creates equal nodes in three zones, with room for twice as many pods as needed.
pub(crate) fn nodes(count: usize, pods: usize) -> Vec<api::Node> {
    let pods_each = i64::try_from(2 * pods.div_ceil(count.max(1))).unwrap_or(i64::MAX).max(110);
    let room = |least: i64, each: i64| least.max(pods_each.saturating_mul(each));
    let amounts: ResourceList = [
        (CPU.into(), Quantity::from_milli(room(4000, POD_MILLI_CPU))),
        (MEMORY.into(), Quantity::from_units(room(32 << 30, POD_MEMORY))),
        (PODS.into(), Quantity::from_units(pods_each)),
    ]
    .into_iter()
    .collect();
    (0..count).map(|number| node(number, &amounts)).collect()
}

/// Creates the pod with this number. Three consecutive pods form a group.
pub(crate) fn pod(shape: PodShape, number: usize) -> api::Pod {
    let group: Str = format!("group-{}", number / GROUP_SIZE).into();
    let name: Str = format!("pod-{number}").into();
    let selector = LabelSelector {
        match_labels: [(Str::from(GROUP_LABEL), group.clone())].into_iter().collect(),
        ..LabelSelector::default()
    };
    let labels: Labels = [(Str::from(GROUP_LABEL), group)].into_iter().collect();
    api::Pod {
        metadata: ObjectMeta {
            uid: format!("uid-{number}").into(),
            name,
            namespace: "default".into(),
            resource_version: "1".into(),
            labels,
            ..ObjectMeta::default()
        },
        spec: PodSpec {
            containers: vec![container()],
            affinity: affinity(shape, &selector),
            topology_spread_constraints: spread(shape, &selector),
            ..PodSpec::default()
        },
        status: PodStatus { phase: "Pending".into(), ..PodStatus::default() },
        ..api::Pod::default()
    }
}

fn node(number: usize, amounts: &ResourceList) -> api::Node {
    let name: Str = format!("node-{number}").into();
    let zone = format!("zone-{}", number % ZONES);
    let rack = format!("{zone}-rack-{}", number / ZONES % RACKS_PER_ZONE);
    let labels = [(HOST, &*name), (ZONE, &*zone), (RACK, &*rack)];
    let labels = labels.iter().map(|(key, value)| (Str::from(*key), Str::from(*value)));
    api::Node {
        metadata: ObjectMeta {
            labels: labels.collect(),
            uid: format!("node/{name}").into(),
            name,
            ..ObjectMeta::default()
        },
        status: NodeStatus {
            capacity: amounts.clone(),
            allocatable: amounts.clone(),
            ..NodeStatus::default()
        },
        ..api::Node::default()
    }
}

fn container() -> Container {
    let requests = [
        (CPU.into(), Quantity::from_milli(POD_MILLI_CPU)),
        (MEMORY.into(), Quantity::from_units(POD_MEMORY)),
    ];
    Container {
        name: "main".into(),
        image: "database:1".into(),
        resources: ResourceRequirements {
            requests: requests.into_iter().collect(),
            ..ResourceRequirements::default()
        },
        ..Container::default()
    }
}

fn affinity(shape: PodShape, selector: &LabelSelector) -> Option<Affinity> {
    let of = |key: &str| {
        let term = PodAffinityTerm {
            label_selector: Some(selector.clone()),
            topology_key: key.into(),
            ..PodAffinityTerm::default()
        };
        Some(PodAffinity { required: vec![term], preferred: Vec::new() })
    };
    match shape {
        PodShape::Group | PodShape::Anti => {
            Some(Affinity { pod_anti_affinity: of(HOST), ..Affinity::default() })
        }
        PodShape::Affinity => Some(Affinity { pod_affinity: of(ZONE), ..Affinity::default() }),
        PodShape::Basic | PodShape::Spread => None,
    }
}

fn spread(shape: PodShape, selector: &LabelSelector) -> Vec<TopologySpreadConstraint> {
    if !matches!(shape, PodShape::Group | PodShape::Spread) {
        return Vec::new();
    }
    vec![TopologySpreadConstraint {
        max_skew: 1,
        topology_key: ZONE.into(),
        when_unsatisfiable: "DoNotSchedule".into(),
        label_selector: Some(selector.clone()),
        ..TopologySpreadConstraint::default()
    }]
}
