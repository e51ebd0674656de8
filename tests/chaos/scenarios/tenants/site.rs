//! A control plane with Quorate and kube-scheduler, which is emptied for each row.

use std::thread;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Node, Pod};
use serde_json::Value;

use super::super::daemon::Daemon;
use super::super::stage::{HOLDS, OWN_NAMESPACE, PRIORITY_CLASSES, ROLES};
use super::others;
use crate::control_plane::{
    Cluster, ControlPlane, Options, PodBuilder, Process, QUORATE, Signal, node, pod,
};
use crate::storage::ZONE;

/// The namespace of the tenant.
pub const TENANT: &str = "tenant";
/// The names of both schedulers.
pub const SCHEDULERS: [&str; 2] = [OURS, THEIRS];
pub const OURS: &str = "quorate";
pub const THEIRS: &str = "default-scheduler";
/// The nodes with their zones.
pub const NODES: [(&str, &str); 3] = [("n0", "zone-a"), ("n1", "zone-b"), ("n2", "zone-c")];
/// The CPUs of a node.
pub const NODE_CPU: &str = "64";

const SOON: Duration = Duration::from_secs(60);

pub struct Site {
    pub plane: ControlPlane,
    pub cluster: Cluster,
    running: Option<(Daemon, Process)>,
}

impl Site {
    pub fn start() -> Self {
        let plane = ControlPlane::start(Options::default());
        let cluster = plane.cluster();
        Self { plane, cluster, running: None }
    }

    /// Deletes the objects of the previous row, and restarts both schedulers, because the row may
    /// have blocked one of them.
    pub fn prepare(&mut self) {
        if let Some((mut daemon, mut kube_scheduler)) = self.running.take() {
            daemon.process.end(Signal::Kill);
            kube_scheduler.end(Signal::Kill);
        }
        self.plane.reset();
        for namespace in [OWN_NAMESPACE, TENANT, others::NAMESPACE] {
            self.cluster.create_namespace(namespace);
        }
        for manifests in [ROLES, HOLDS, PRIORITY_CLASSES] {
            self.cluster.apply(manifests);
        }
        let nodes = NODES.map(|(name, zone)| {
            let node = node(name).label(ZONE, zone).resource("cpu", NODE_CPU);
            node.resource("pods", "3000").build()
        });
        self.cluster.create_all::<Node>(&nodes);
        self.running = Some((self.start_quorate(), self.plane.start_scheduler()));
        let first =
            SCHEDULERS.map(|scheduler| others::pod(&format!("first-{scheduler}"), scheduler));
        self.cluster.create_all(&first);
        self.cluster.wait_until_all_bound(others::NAMESPACE, first.len(), SOON);
    }

    /// Shuts down Quorate and starts it again.
    pub fn restart_quorate(&mut self) {
        let (mut daemon, kube_scheduler) = self.running.take().unwrap();
        daemon.process.end(Signal::Term);
        self.running = Some((self.start_quorate(), kube_scheduler));
    }

    /// The process id of Quorate.
    pub fn quorate_id(&self) -> u32 {
        self.running.as_ref().unwrap().0.process.id()
    }

    /// Creates this many pods for each scheduler. `each` creates one of them.
    pub fn create_for_both(&self, count: usize, each: impl Fn(&str, usize) -> Pod) {
        let of_one = |scheduler: &'static str, number| {
            let mut pod = each(scheduler, number);
            pod.spec.as_mut().unwrap().scheduler_name = Some(scheduler.to_owned());
            pod
        };
        let both = |number| SCHEDULERS.map(|scheduler| of_one(scheduler, number));
        let pods: Vec<Pod> = (0..count).flat_map(both).collect();
        self.cluster.create_all(&pods);
    }

    /// Waits until a pod is bound, and returns how long this took; none after a timeout.
    pub fn seconds_until_bound(&self, pod: &Pod, limit: Duration) -> Option<f64> {
        let namespace = pod.metadata.namespace.as_ref()?;
        let name = pod.metadata.name.as_ref()?;
        let start = Instant::now();
        while start.elapsed() < limit {
            if self.cluster.get::<Pod>(namespace, name).is_some_and(|pod| node_of(&pod).is_some()) {
                return Some(start.elapsed().as_secs_f64());
            }
            thread::sleep(Duration::from_millis(20));
        }
        None
    }

    /// Waits until all pods of the tenant for this scheduler are bound, or for a timeout. Returns
    /// the number of the others.
    pub fn unbound_after(&self, scheduler: &str, limit: Duration) -> usize {
        let start = Instant::now();
        loop {
            let pods = self.cluster.list::<Pod>(TENANT);
            let waiting =
                pods.iter().filter(|pod| is_for(pod, scheduler) && node_of(pod).is_none());
            let unbound = waiting.count();
            if unbound == 0 || start.elapsed() > limit {
                return unbound;
            }
            thread::sleep(Duration::from_millis(200));
        }
    }

    /// Patches an object. Errors are ignored.
    pub fn try_patch(cluster: &Cluster, path: &str, patch: &Value) -> kube::Result<Value> {
        let request =
            http::Request::patch(path).header("Content-Type", "application/merge-patch+json");
        cluster.send(request.body(patch.to_string().into_bytes()).unwrap())
    }

    fn start_quorate(&self) -> Daemon {
        let mut daemon = Daemon::start(&self.plane, &self.plane.kubeconfig(QUORATE), &[]);
        daemon.wait_until_it_leads();
        daemon
    }
}

/// Starts to build a small pod of the tenant.
pub fn tenants_pod(name: &str) -> PodBuilder {
    pod(TENANT, name).request("cpu", "1m")
}

pub fn node_of(pod: &Pod) -> Option<&str> {
    pod.spec.as_ref()?.node_name.as_deref()
}

pub fn is_for(pod: &Pod, scheduler: &str) -> bool {
    pod.spec.as_ref().is_some_and(|spec| spec.scheduler_name.as_deref() == Some(scheduler))
}
