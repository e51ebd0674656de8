//! NodeDeclaredFeatures: a pod runs only where the kubelet declares the features that it uses.

#[cfg(test)]
mod tests;

use crate::api;
use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Effort, Filter, Hint, Influence, Instance, Prepared,
    ReadyFilter, Refusals, Registration, SetPlugin, Status, decode_args,
};
use crate::snapshot::{NodeSet, NodeTable, PodInfo, View};

pub(crate) const NAME: &str = "NodeDeclaredFeatures";

const REASON: &str = "node(s) didn't match Pod's required features";

const RESTART_ALL_CONTAINERS: &str = "RestartAllContainersOnContainerExits";
const USER_NAMESPACES_ON_HOST_NETWORK: &str = "UserNamespacesHostNetworkSupport";
const BIND_MOUNT_OPTIONS: &str = "VolumeBindMountOptions";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "rejects nodes that do not declare a feature that the pod uses",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance::of_set(NodeDeclaredFeatures))
    },
};

#[derive(Debug)]
pub(crate) struct NodeDeclaredFeatures;

/// Refuses the nodes that do not declare all of these features.
struct FeatureFilter<'a> {
    features: Vec<&'static str>,
    table: &'a NodeTable,
}

impl SetPlugin for NodeDeclaredFeatures {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        let features = required_features(&pod.spec);
        if features.is_empty() {
            return Prepared::Skip;
        }
        Prepared::filter(FeatureFilter { features, table: view.nodes() })
    }

    fn hint(&self, _: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(match event {
            ClusterEvent::NodeAdded(_) => true,
            ClusterEvent::NodeUpdated { old, new } => {
                old.declared_features != new.declared_features
            }
            ClusterEvent::WaitingPodUpdated { old, new } => {
                required_features(&old.spec) != required_features(&new.spec)
            }
            _ => false,
        })
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        let features = required_features(&blocked.pod.spec).join(" and ");
        let node = blocked.any_node();
        let text = format!("enable {features} in the kubelet of node {node}");
        let cause = format!("it uses {features}, which node {node} lacks");
        vec![Advice::new(Effort::Node, text, 1).because(cause)]
    }
}

impl Filter for FeatureFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let lacking = nodes.iter().filter(|node| {
            let declared = &self.table.info(*node).declared_features;
            !self.features.iter().all(|one| declared.contains(*one))
        });
        refusals.refuse_all(lacking, Status::unresolvable(REASON));
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}

/// Returns the features that the pod uses and that not every kubelet supports.
fn required_features(spec: &api::PodSpec) -> Vec<&'static str> {
    let containers = || spec.containers.iter().chain(&spec.init_containers);
    let restarts_all = containers()
        .flat_map(|container| &container.restart_policy_rules)
        .any(|rule| &*rule.action == "RestartAllContainers");
    let bind_options = containers()
        .flat_map(|container| &container.volume_mounts)
        .any(|mount| !mount.bind_mount_options.is_empty());
    let own_users_on_host_network = spec.host_network && spec.host_users == Some(false);
    let contexts = || containers().flat_map(|container| &container.security_context);
    let oci_profile =
        contexts().chain(&spec.security_context).any(|context| context.has_oci_profile());
    let host_cgroups = containers().any(|container| container.host_cgroup_namespace.is_some());
    let pid_limit = spec.resources.as_ref().is_some_and(|pod| pod.limits.contains_key("pids"));
    let mut projected = spec.volumes.iter().flat_map(|volume| &volume.projected);
    let uses = [
        (restarts_all, RESTART_ALL_CONTAINERS),
        (own_users_on_host_network, USER_NAMESPACES_ON_HOST_NETWORK),
        (bind_options, BIND_MOUNT_OPTIONS),
        (projected.any(|volume| volume.has_ml_dsa_certificate()), "PodCertificateMLDSA"),
        (host_cgroups, "CgroupNamespacesSupport"),
        (contexts().any(|context| context.has_cgroup_options()), "CgroupOptions"),
        (spec.pod_network.as_deref() == Some("Isolated"), "NetworkIsolatedPods"),
        (pid_limit, "PerPodPIDLimit"),
        (oci_profile, "SecurityProfileOCI"),
    ];
    uses.into_iter().filter(|(used, _)| *used).map(|(_, name)| name).collect()
}
