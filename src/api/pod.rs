//! Pods, with the fields that scheduling needs.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::amounts::{ResourceList, ResourceRequirements, amounts};
use super::features::SecurityContext;
use super::meta::{ObjectMeta, is_false, optional_time, str_is_empty, text_map};
use super::settings::{self, Variable};
use super::volume::{Present, ResourceClaimRef, Volume, VolumeMount};
use crate::model::{
    LabelSelector, NodeSelector, PreferredSchedulingTerm, Str, Toleration, null_as_default,
};

/// The containers that Linkerd, Istio, Consul and Kuma inject. They can be the first, so that the
/// network works before the others start.
const MESH_PROXIES: [&str; 5] =
    ["linkerd-proxy", "istio-proxy", "consul-dataplane", "envoy-sidecar", "kuma-sidecar"];

/// The scheduler that the API server writes into pods that name none.
pub(crate) const DEFAULT_SCHEDULER: &str = "default-scheduler";
/// The names under which kube-scheduler places ordinary pods. GKE gives all of them the second one
/// in clusters with the autoscaling profile `optimize-utilization`.
pub(crate) const DEFAULT_SCHEDULERS: [&str; 2] =
    [DEFAULT_SCHEDULER, "gke.io/optimize-utilization-scheduler"];

/// The annotation that tells commands that Quorate has asked an extender about a pod.
pub(crate) const NEEDS_EXTENDER: &str = "quorate.dev/extenders";

/// Whether a pod with this `schedulerName` has not asked for a scheduler.
pub(crate) fn is_default_scheduler(name: &str) -> bool {
    name.is_empty() || DEFAULT_SCHEDULERS.contains(&name)
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Pod {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "super::unknown_fields::checked_spec")]
    pub spec: PodSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub status: PodStatus,
    /// What was too large to be kept. This field does not exist in the API.
    #[serde(rename = "quorate.dev/excess", skip_serializing_if = "Option::is_none")]
    pub excess: Option<Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodSpec {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub node_name: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub scheduler_name: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority: Option<i32>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub priority_class_name: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preemption_policy: Option<Str>,
    #[serde(deserialize_with = "text_map", skip_serializing_if = "BTreeMap::is_empty")]
    pub node_selector: BTreeMap<Str, Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub affinity: Option<Affinity>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub tolerations: Vec<Toleration>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub topology_spread_constraints: Vec<TopologySpreadConstraint>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub containers: Vec<Container>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub init_containers: Vec<Container>,
    #[serde(deserialize_with = "amounts", skip_serializing_if = "BTreeMap::is_empty")]
    pub overhead: ResourceList,
    /// The resources of the whole pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// `Always`, unless the pod ends when its work is done.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub restart_policy: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_false")]
    pub host_network: bool,
    /// The headless Service of a StatefulSet's pod.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub subdomain: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host_users: Option<bool>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub scheduling_gates: Vec<SchedulingGate>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<Volume>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub resource_claims: Vec<ResourceClaimRef>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scheduling_group: Option<SchedulingGroup>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod_network: Option<Str>,
    #[serde(deserialize_with = "SecurityContext::if_needed")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub security_context: Option<Box<SecurityContext>>,
    /// The path of a rule of placement that Quorate does not know. This is no field of the API.
    #[serde(rename = "quorate.dev/unknownField", skip_serializing_if = "Option::is_none")]
    pub unknown_field: Option<Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SchedulingGroup {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod_group_name: Option<Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SchedulingGate {
    #[serde(deserialize_with = "null_as_default")]
    pub name: Str,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Container {
    #[serde(deserialize_with = "null_as_default")]
    pub name: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub image: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub resources: ResourceRequirements,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<ContainerPort>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_policy: Option<Str>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub restart_policy_rules: Vec<RestartRule>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub volume_mounts: Vec<VolumeMount>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub readiness_probe: Option<Present>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host_cgroup_namespace: Option<bool>,
    #[serde(deserialize_with = "SecurityContext::if_needed")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub security_context: Option<Box<SecurityContext>>,
    /// Only the settings of databases are kept of this and the next two fields.
    #[serde(deserialize_with = "settings::variables", skip_serializing_if = "Vec::is_empty")]
    pub env: Vec<Variable>,
    #[serde(deserialize_with = "settings::words", skip_serializing_if = "Vec::is_empty")]
    pub command: Vec<Str>,
    #[serde(deserialize_with = "settings::words", skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RestartRule {
    #[serde(deserialize_with = "null_as_default")]
    pub action: Str,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ContainerPort {
    #[serde(deserialize_with = "null_as_default")]
    pub container_port: i32,
    #[serde(deserialize_with = "null_as_default")]
    pub host_port: i32,
    #[serde(rename = "hostIP", deserialize_with = "null_as_default")]
    pub host_ip: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub protocol: Str,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Affinity {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_affinity: Option<NodeAffinity>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod_affinity: Option<PodAffinity>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod_anti_affinity: Option<PodAffinity>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeAffinity {
    #[serde(
        rename = "requiredDuringSchedulingIgnoredDuringExecution",
        skip_serializing_if = "Option::is_none"
    )]
    pub required: Option<NodeSelector>,
    #[serde(
        rename = "preferredDuringSchedulingIgnoredDuringExecution",
        deserialize_with = "null_as_default",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub preferred: Vec<PreferredSchedulingTerm>,
}

/// Pod affinity or anti-affinity, which have the same fields.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodAffinity {
    #[serde(
        rename = "requiredDuringSchedulingIgnoredDuringExecution",
        deserialize_with = "null_as_default",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub required: Vec<PodAffinityTerm>,
    #[serde(
        rename = "preferredDuringSchedulingIgnoredDuringExecution",
        deserialize_with = "null_as_default",
        skip_serializing_if = "Vec::is_empty"
    )]
    pub preferred: Vec<WeightedPodAffinityTerm>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodAffinityTerm {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label_selector: Option<LabelSelector>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub namespaces: Vec<Str>,
    #[serde(deserialize_with = "null_as_default")]
    pub topology_key: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace_selector: Option<LabelSelector>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub match_label_keys: Vec<Str>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub mismatch_label_keys: Vec<Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct WeightedPodAffinityTerm {
    #[serde(deserialize_with = "null_as_default")]
    pub weight: i32,
    #[serde(deserialize_with = "null_as_default")]
    pub pod_affinity_term: PodAffinityTerm,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TopologySpreadConstraint {
    #[serde(deserialize_with = "null_as_default")]
    pub max_skew: i32,
    #[serde(deserialize_with = "null_as_default")]
    pub topology_key: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub when_unsatisfiable: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label_selector: Option<LabelSelector>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_domains: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_affinity_policy: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_taints_policy: Option<Str>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub match_label_keys: Vec<Str>,
}

impl TopologySpreadConstraint {
    /// Whether a pod rather stays pending than breaks it.
    pub fn is_hard(&self) -> bool {
        &*self.when_unsatisfiable != "ScheduleAnyway"
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodStatus {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub phase: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub nominated_node_name: Str,
    #[serde(deserialize_with = "super::conditions::read", skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<PodCondition>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub container_statuses: Vec<ContainerStatus>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub init_container_statuses: Vec<ContainerStatus>,
    /// The allocated resources of the whole pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocated_resources: Option<ResourceList>,
    /// The actual resources of the whole pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub extra_node_allocatable_resources: Vec<ExtraResources>,
    #[serde(deserialize_with = "optional_time", skip_serializing_if = "Option::is_none")]
    pub start_time: Option<jiff::Timestamp>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub reason: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub message: Str,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodCondition {
    #[serde(rename = "type", deserialize_with = "null_as_default")]
    pub type_: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub status: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub reason: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub message: Str,
    /// Kept only for the condition Ready, while it is false.
    #[serde(deserialize_with = "super::conditions::time", skip_serializing_if = "Option::is_none")]
    pub last_transition_time: Option<jiff::Timestamp>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ContainerStatus {
    #[serde(deserialize_with = "null_as_default")]
    pub name: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocated_resources: Option<ResourceList>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<ContainerState>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ContainerState {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub running: Option<Present>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting: Option<ContainerWaiting>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ContainerWaiting {
    /// Such as `CrashLoopBackOff`.
    #[serde(deserialize_with = "null_as_default")]
    pub reason: Str,
}

/// The resources of a node that claims for devices have given to a container.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ExtraResources {
    /// Empty for the sum of the whole pod.
    #[serde(deserialize_with = "null_as_default")]
    pub(super) container_name: Str,
    #[serde(deserialize_with = "amounts")]
    pub(super) requests: ResourceList,
}

impl PodSpec {
    /// The name of the pod's PodGroup.
    pub fn pod_group(&self) -> Option<&Str> {
        self.scheduling_group.as_ref()?.pod_group_name.as_ref()
    }

    /// The image of the main container, without its registry and version: the first container that
    /// mounts one of these volumes, or else the first one that is no proxy of a service mesh.
    pub fn program(&self, is_data: impl Fn(&Str) -> bool) -> Str {
        self.main_container(is_data).map_or("", Container::program).into()
    }

    pub(crate) fn main_container(&self, is_data: impl Fn(&Str) -> bool) -> Option<&Container> {
        let mounts = |one: &&Container| one.volume_mounts.iter().any(|mount| is_data(&mount.name));
        let is_own = |one: &&Container| !MESH_PROXIES.contains(&&*one.name);
        let own = || self.containers.iter().filter(is_own);
        own().find(mounts).or_else(|| own().next()).or(self.containers.first())
    }

    /// Whether the volume with this name is a claim.
    pub(crate) fn is_claim(&self, name: &Str) -> bool {
        let mut volumes = self.volumes.iter();
        volumes.any(|volume| volume.name == *name && volume.persistent_volume_claim.is_some())
    }
}

impl Container {
    /// The image, without its registry and version.
    pub(crate) fn program(&self) -> &str {
        let name = self.image.rsplit('/').next().unwrap_or(&self.image);
        name.split(['@', ':']).next().unwrap_or(name)
    }
}

impl Pod {
    /// The pod as its controller creates it again after an eviction.
    pub fn created_again(&self) -> Self {
        let mut pod = self.clone();
        pod.spec.node_name = Str::default();
        pod.status = PodStatus::default();
        pod.metadata.annotations.remove(super::wait::WAIT);
        pod
    }

    /// Succeeded and failed pods use no resources of their node.
    pub fn is_terminal(&self) -> bool {
        matches!(&*self.status.phase, "Succeeded" | "Failed")
    }

    /// The priority; 0 if admission has not set one.
    pub fn priority(&self) -> i32 {
        self.spec.priority.unwrap_or(0)
    }

    pub fn condition(&self, type_: &str) -> Option<&PodCondition> {
        self.status.conditions.iter().find(|condition| &*condition.type_ == type_)
    }

    pub(crate) fn is_ready(&self) -> bool {
        self.condition("Ready").is_some_and(|ready| &*ready.status == "True")
    }

    /// Whether the kubelet reports that the main container runs.
    pub(crate) fn is_running(&self) -> bool {
        let main = self.spec.main_container(|name| self.spec.is_claim(name));
        let mut statuses = self.status.container_statuses.iter();
        let status = main.and_then(|main| statuses.find(|status| status.name == main.name));
        status.and_then(|status| status.state.as_ref()).is_some_and(|state| state.running.is_some())
    }

    /// The first container that does not start, and the reason that its kubelet gives.
    pub(crate) fn waiting_container(&self) -> Option<(&Str, &Str)> {
        let PodStatus { init_container_statuses, container_statuses, .. } = &self.status;
        init_container_statuses.iter().chain(container_statuses).find_map(|status| {
            let reason = &status.state.as_ref()?.waiting.as_ref()?.reason;
            // This reason says only that an init container has not ended.
            (!reason.is_empty() && reason != "PodInitializing").then_some((&status.name, reason))
        })
    }
}
