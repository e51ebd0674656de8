//! A control plane with nodes, roles and a namespace for a scenario.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Node, Pod};

use super::judge::{self, Verdict};
use super::proxy::Proxy;
use crate::control_plane::{
    Cluster, ControlPlane, History, Options, QUORATE, Signal, node, pod, wait_for,
};

pub const NAMESPACE: &str = "db";
/// The permissions of the daemon.
pub const ROLES: &str = include_str!("../../../deploy/rbac.yaml");
pub const HOLDS: &str = include_str!("../../../deploy/holds.yaml");
pub const PRIORITY_CLASSES: &str = include_str!("../../../deploy/priorityclass.yaml");
/// The namespace of the daemon's ServiceAccount.
pub const OWN_NAMESPACE: &str = "quorate-system";
/// How long the last pods may take after the last fault: the longest back-off of watches, the lease
/// duration, and the longest pause of bindings.
pub const HEALED_MAX: Duration = Duration::from_secs(120);

/// How long etcd is down.
const ETCD_GONE: Duration = Duration::from_secs(2);

pub struct Stage {
    pub plane: ControlPlane,
    pub cluster: Cluster,
    pub history: History,
}

impl Stage {
    /// The number of nodes with 4 CPUs.
    pub fn set(nodes: u32) -> Self {
        Self::set_with(Options::default(), nodes)
    }

    pub fn set_with(options: Options, nodes: u32) -> Self {
        let plane = ControlPlane::start(options.readable_history());
        let history = plane.history();
        let cluster = plane.cluster();
        cluster.create_namespace(OWN_NAMESPACE);
        cluster.create_namespace(NAMESPACE);
        cluster.apply(ROLES);
        cluster.apply(HOLDS);
        cluster.apply(PRIORITY_CLASSES);
        let nodes: Vec<Node> =
            (0..nodes).map(|number| node(&format!("n{number}")).build()).collect();
        cluster.create_all(&nodes);
        Self { plane, cluster, history }
    }

    /// Kills and restarts kube-apiserver.
    pub fn restart_apiserver(&mut self) {
        self.plane.stop_apiserver(Signal::Kill);
        self.plane.start_apiserver();
        // The connections of the old client are closed.
        self.cluster = self.plane.cluster();
    }

    /// Kills etcd and restarts it after a while.
    pub fn restart_etcd(&mut self) {
        self.plane.kill_etcd();
        std::thread::sleep(ETCD_GONE);
        self.plane.start_etcd();
        let cluster = self.plane.cluster();
        wait_for("kube-apiserver", HEALED_MAX, || cluster.is_ready().then_some(()));
    }

    /// A kubeconfig of the daemon that uses the proxy.
    pub fn kubeconfig_through(&self, proxy: &Proxy) -> std::path::PathBuf {
        self.plane.kubeconfig_through(QUORATE, proxy.port())
    }

    /// Waits until all pods are bound or finished. Returns the names of the others.
    pub fn lost(&self) -> BTreeSet<String> {
        let start = Instant::now();
        loop {
            let lost = unbound(&self.cluster);
            if lost.is_empty() || start.elapsed() > HEALED_MAX {
                return lost;
            }
            std::thread::sleep(Duration::from_millis(200));
        }
    }

    /// Waits for the last pods, and checks the result.
    pub fn verdict(&self) -> Verdict {
        let lost = self.lost();
        judge::verdict(&self.plane.audit(), &self.history.so_far(&self.cluster), lost)
    }
}

/// The pods without a node.
fn unbound(cluster: &Cluster) -> BTreeSet<String> {
    let pods = cluster.list::<Pod>(NAMESPACE).into_iter();
    let pods = pods.filter(|pod| pod.spec.as_ref().is_some_and(|spec| spec.node_name.is_none()));
    pods.filter_map(|pod| pod.metadata.name).collect()
}

/// Pods for Quorate with these numbers in their names and this CPU request.
pub fn pods(prefix: &str, numbers: std::ops::Range<u32>, cpu: &str) -> Vec<Pod> {
    let ours = |number: u32| {
        let pod = pod(NAMESPACE, &format!("{prefix}{number}")).request("cpu", cpu);
        pod.scheduler("quorate").build()
    };
    numbers.map(ours).collect()
}
