//! Stateless applications of kube-scheduler, which fill a cluster and then wait for room.

use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::{Cluster, wait_for};

/// How long controllers, kube-scheduler and kubelets may take to start an application.
const STARTED_MAX: Duration = Duration::from_secs(240);

/// A Deployment in a namespace of its name. It needs the controllers and kube-scheduler.
#[derive(Clone, Debug)]
pub struct Application {
    name: String,
    template: Value,
}

impl Application {
    /// Each pod requests this much CPU.
    pub fn new(name: &str, cpu: &str) -> Self {
        let container =
            json!({"name": name, "image": name, "resources": {"requests": {"cpu": cpu}}});
        let template =
            json!({"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}});
        Self { name: name.to_owned(), template }
    }

    /// Sets a field of the spec of its pods, such as `nodeSelector`.
    pub fn spec(mut self, field: &str, value: Value) -> Self {
        self.template["spec"][field] = value;
        self
    }

    /// Its pods use their whole grace period to end.
    pub fn ending_slowly(mut self) -> Self {
        self.template["metadata"]["annotations"] =
            json!({"stand-in.quorate.dev/ends-after": "1000h"});
        self
    }

    /// Creates it, and waits until so many pods run and kube-scheduler has refused the others.
    pub fn start(self, cluster: &Cluster, running: usize, pending: usize) -> Self {
        let name = &self.name;
        let deployment = json!({"metadata": {"name": name}, "spec": {
            "replicas": running + pending, "selector": {"matchLabels": {"app": name}},
            "template": self.template,
        }});
        cluster.create_namespace(name);
        cluster.post(&format!("/apis/apps/v1/namespaces/{name}/deployments"), &deployment).unwrap();

        let what = format!("{running} running and {pending} refused pods of {name}");
        wait_for(&what, STARTED_MAX, || {
            let pods = cluster.list::<Pod>(name);
            let count = |has: fn(&Pod) -> bool| pods.iter().filter(|pod| has(pod)).count();
            (count(is_running) == running && count(is_refused) == pending).then_some(())
        });
        self
    }

    pub fn scale(&self, cluster: &Cluster, replicas: usize) {
        let patch = json!({"spec": {"replicas": replicas}});
        cluster.patch::<Deployment>(&self.name, &self.name, &patch);
    }

    /// Its pods that run and are not being deleted.
    pub fn running(&self, cluster: &Cluster) -> Vec<Pod> {
        cluster.list::<Pod>(&self.name).into_iter().filter(is_running).collect()
    }
}

fn is_running(pod: &Pod) -> bool {
    let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
    phase == Some("Running") && pod.metadata.deletion_timestamp.is_none()
}

/// Whether a scheduler has found no node for the pod.
pub fn is_refused(pod: &Pod) -> bool {
    let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    conditions.any(|condition| condition.reason.as_deref() == Some("Unschedulable"))
}
