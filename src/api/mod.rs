//! The Kubernetes objects that Quorate reads, with only the fields that it needs. Watches, dumps,
//! manifests and traces use the same decoder.

pub(crate) mod admission;
mod amounts;
pub(crate) mod answer;
pub(crate) mod autoscaler;
mod change;
pub(crate) mod claim;
mod conditions;
pub(crate) mod coordinators;
pub(crate) mod creation;
pub(crate) mod custom;
pub(crate) mod decode;
pub(crate) mod disruption;
pub(crate) mod event;
mod features;
pub(crate) mod gitops;
pub(crate) mod health;
pub(crate) mod hold;
pub(crate) mod kinds;
pub(crate) mod limits;
mod managed_fields;
pub(crate) mod meta;
pub(crate) mod moves;
pub(crate) mod node;
pub(crate) mod node_pool;
pub(crate) mod operators;
pub(crate) mod own_pod;
pub(crate) mod phase;
pub(crate) mod pod;
pub(crate) mod pod_group;
pub(crate) mod policy;
pub(crate) mod priority_class;
pub(crate) mod requests;
mod secrets;
pub(crate) mod settings;
mod size;
pub(crate) mod storage;
mod unknown_fields;
pub(crate) mod validators;
pub(crate) mod volume;
pub(crate) mod wait;
pub(crate) mod workload;

pub(crate) use amounts::{ResourceList, ResourceRequirements, amounts, optional_amount};
pub use change::Change;
pub use claim::PersistentVolumeClaim;
pub(crate) use custom::{ACCEPT, CustomResource, LabelValues, is_pause_annotation};
pub(crate) use decode::{DecodeError, FieldProblem, from_value, to_value};
pub use decode::{Format, Objects, decode};
pub(crate) use disruption::{CountOrPercent, PodDisruptionBudget};
pub use event::Event;
pub(crate) use kinds::Watched;
pub use kinds::{Kind, Need, ObjectChange};
pub(crate) use meta::OwnerReference;
pub use meta::{Object, ObjectMeta};
pub use moves::Move;
pub(crate) use moves::{DisplacedPod, MovePhase, MoveSpec, MoveStatus};
pub use node::Node;
pub(crate) use node::{ContainerImage, NodeCondition, NodeSpec, NodeStatus};
pub use pod::Pod;
pub(crate) use pod::{
    Affinity, Container, ContainerPort, DEFAULT_SCHEDULER, DEFAULT_SCHEDULERS, NodeAffinity,
    PodAffinity, PodAffinityTerm, PodCondition, PodSpec, PodStatus, SchedulingGate,
    TopologySpreadConstraint, WeightedPodAffinityTerm, is_default_scheduler,
};
pub use pod_group::PodGroup;
pub(crate) use pod_group::PodGroupSpec;
pub(crate) use policy::{
    ClusterPlacementPolicy, LevelRule, Mode, PlacementPolicy, PlacementPolicySpec,
    PlacementPolicyStatus, PolicyKeys, Preemption, Primaries, RepairPolicy,
};
pub use priority_class::PriorityClass;
pub use storage::{
    CsiDriver, CsiNode, CsiStorageCapacity, DEFAULT_CLASS, PersistentVolume, StorageClass,
    VolumeAttachment,
};
pub(crate) use volume::{Present, Volume};
pub(crate) use workload::PodTemplate;
pub use workload::{
    DaemonSet, Deployment, Job, Namespace, ReplicaSet, ReplicationController, Service, StatefulSet,
};
