//! A control plane with Quorate, the real external-provisioner and the driver of `tests/csi`.

use std::fs;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use k8s_openapi::api::core::v1::{Event, Node, Pod};
use k8s_openapi::api::storage::v1::CSIStorageCapacity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::{Value, json};

use crate::child;
use crate::command::quorate;
use crate::control_plane::cluster::from_json;
use crate::control_plane::programs::{go, target};
use crate::control_plane::{
    ADMIN, CONTROLLERS, Cluster, ControlPlane, Options, Process, node, pod, wait_for,
};
use crate::policies;

pub const SOON: Duration = Duration::from_secs(90);
pub const NAMESPACE: &str = "default";
pub const ZONE: &str = "topology.kubernetes.io/zone";
pub const DRIVER_ZONE: &str = "csi.quorate.dev/zone";
const DRIVER: &str = "csi.quorate.dev";
const BIND_TIMEOUT_SECONDS: u32 = 10;

/// The folder with both programs. Go links them only if they are out of date.
static PROGRAMS: LazyLock<PathBuf> = LazyLock::new(|| {
    let folder = target().join("csi/");
    let output = go()
        .args(["build", "-ldflags=-s -w", "-o"])
        .arg(&folder)
        .args([".", "tool"])
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/csi"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    folder
});

pub struct Rig {
    pub cluster: Cluster,
    // The processes end before their control plane.
    processes: Vec<Process>,
    plane: ControlPlane,
}

impl Rig {
    /// The nodes have the driver, and the letter of a node is its zone. `class` has more fields for
    /// the StorageClass.
    pub fn start(nodes: &[&str], mut class: Value) -> Self {
        let plane = ControlPlane::start(Options::default());
        let mut rig =
            Self { cluster: plane.cluster(), processes: vec![plane.start_controllers()], plane };
        rig.apply("storage.k8s.io/v1", "CSIDriver", DRIVER, json!({"spec": {}}));
        class["provisioner"] = json!(DRIVER);
        class["volumeBindingMode"] = json!("WaitForFirstConsumer");
        rig.apply("storage.k8s.io/v1", "StorageClass", "disk", class);
        for name in nodes {
            rig.join(name);
            rig.register_driver(name);
        }

        rig.start_provisioner();
        rig.start_quorate();
        rig
    }

    /// Adds a ready node on which the driver does not run yet.
    pub fn join(&self, name: &str) {
        self.apply("storage.k8s.io/v1", "CSINode", name, json!({"spec": {"drivers": []}}));
        self.cluster.create(&node(name).label(ZONE, &name[..1]).build());
    }

    /// Does what a kubelet does when the driver has started.
    pub fn register_driver(&self, name: &str) {
        let labels = json!({"metadata": {"labels": {DRIVER_ZONE: name[..1]}}});
        self.cluster.patch::<Node>("", name, &labels);
        let driver = json!({"name": DRIVER, "nodeID": name, "topologyKeys": [DRIVER_ZONE]});
        self.apply("storage.k8s.io/v1", "CSINode", name, json!({"spec": {"drivers": [driver]}}));
    }

    /// Lets the driver report the free GiB of these zones, and waits until each has a capacity.
    pub fn publish_capacity(&self, free: &Value) {
        let driver = json!({"spec": {"storageCapacity": true}});
        self.apply("storage.k8s.io/v1", "CSIDriver", DRIVER, driver);
        fs::write(self.plane.file("free.json"), free.to_string()).unwrap();
        wait_for("the capacities", SOON, || {
            let published = self.cluster.list::<CSIStorageCapacity>(NAMESPACE);
            (published.len() == free.as_object()?.len()).then_some(())
        });
    }

    /// Gives `etcd` a policy with these fields.
    pub fn set_policy(&self, mut spec: Value) {
        spec["selector"] = json!({"matchLabels": {"app": "etcd"}});
        let policy = json!({"metadata": {"namespace": NAMESPACE}, "spec": spec});
        self.apply("quorate.dev/v1alpha1", "PlacementPolicy", "etcd", policy);
    }

    /// Creates an etcd whose members start in order. `claim` has more fields for their claims.
    pub fn create_set(&self, name: &str, replicas: u32, mut claim: Value) {
        claim["storageClassName"] = json!("disk");
        claim["accessModes"] = json!(["ReadWriteOnce"]);
        claim["resources"] = json!({"requests": {"storage": "10Gi"}});
        let labels = json!({
            "app": name, "app.kubernetes.io/instance": name,
            "app.kubernetes.io/name": "etcd", "app.kubernetes.io/component": "etcd",
        });
        let container = json!({
            "name": "etcd", "image": "etcd:3.6", "resources": {"requests": {"cpu": "500m"}},
            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        });
        let pod = json!({"schedulerName": "quorate", "containers": [container]});
        let set = json!({"metadata": {"namespace": NAMESPACE}, "spec": {
            "replicas": replicas,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}],
        }});
        self.apply("apps/v1", "StatefulSet", name, set);
    }

    /// The sorted nodes of the three members of `etcd`, once all have one.
    pub fn nodes_of_members(&self) -> [String; 3] {
        let mut nodes = ["etcd-0", "etcd-1", "etcd-2"]
            .map(|name| self.cluster.wait_until_bound(NAMESPACE, name, SOON));
        nodes.sort();
        nodes
    }

    /// Returns once the last member waits for one of these numbers of seconds.
    pub fn expect_wait(&self, seconds: RangeInclusive<i64>) {
        wait_for(&format!("a wait of {seconds:?} s"), SOON, || {
            let member = self.cluster.get::<Pod>(NAMESPACE, "etcd-2")?;
            assert_eq!(member.spec?.node_name, None, "the member does not wait");
            let annotations = member.metadata.annotations?;
            let wait: Value = serde_json::from_str(annotations.get("quorate.dev/wait")?).unwrap();
            let [since, until] =
                ["since", "until"].map(|key| from_json::<Time>(wait[key].clone()).0.as_second());
            seconds.contains(&(until - since)).then_some(())
        });
    }

    /// Returns once Quorate knows a node, because it has placed another pod there.
    pub fn occupy(&self, node: &str, cpu: &str) {
        let other = pod(NAMESPACE, node).scheduler("quorate").request("cpu", cpu);
        self.cluster
            .create(&other.spec("nodeSelector", json!({"kubernetes.io/hostname": node})).build());
        self.cluster.wait_until_bound(NAMESPACE, node, SOON);
    }

    /// Returns the message of the first warning with this reason.
    pub fn expect_warning(&self, reason: &str) -> String {
        wait_for(&format!("the warning {reason}"), SOON, || {
            let events = self.cluster.list::<Event>(NAMESPACE).into_iter();
            let mut warnings = events.filter(|event| event.type_.as_deref() == Some("Warning"));
            warnings.find(|event| event.reason.as_deref() == Some(reason))?.message
        })
    }

    /// What a command prints about the cluster, as JSON.
    pub fn ask(&self, command: &str) -> String {
        let kubeconfig = format!("--kubeconfig={}", self.plane.kubeconfig(ADMIN).display());
        String::from_utf8(quorate(&[command, &kubeconfig, "--output=json"]).stdout).unwrap()
    }

    fn apply(&self, version: &str, kind: &str, name: &str, mut object: Value) {
        object["apiVersion"] = json!(version);
        object["kind"] = json!(kind);
        object["metadata"]["name"] = json!(name);
        self.cluster.apply(&object.to_string());
    }

    fn start_provisioner(&mut self) {
        self.run("csi", &[], "The driver runs.");
        let flags = [
            &format!("--kubeconfig={}", self.plane.kubeconfig(CONTROLLERS).display()),
            // The address must be absolute, and the real path can be too long for a socket.
            "--csi-address=/proc/self/cwd/csi.sock",
            "--retry-interval-max=2s",
            "--enable-capacity",
            "--capacity-ownerref-level=-1",
            "--capacity-poll-interval=1s",
        ];
        self.run("csi-provisioner", &flags, "Started provisioner controller");
    }

    fn run(&mut self, name: &str, flags: &[&str], ready: &str) {
        let mut command = child::command(PROGRAMS.join(name));
        command.args(flags).current_dir(self.plane.file("")).env("NAMESPACE", NAMESPACE);
        let mut process = Process::start(name, command, self.plane.file(&format!("{name}.log")));
        process.wait_for_line(ready, SOON);
        self.processes.push(process);
    }

    fn start_quorate(&mut self) {
        policies::install(&self.cluster);
        self.cluster.create_namespace("quorate-system");
        self.cluster.apply(include_str!("../../../deploy/rbac.yaml"));
        let binding =
            json!({"name": "VolumeBinding", "args": {"bindTimeoutSeconds": BIND_TIMEOUT_SECONDS}});
        let config = json!({
            "apiVersion": "quorate.dev/v1alpha1", "kind": "SchedulerConfiguration",
            "profiles": [{"schedulerName": "quorate", "pluginConfig": [binding]}],
        });
        let file = self.plane.file("quorate.json");
        fs::write(&file, config.to_string()).unwrap();
        let config = format!("--config={}", file.display());
        self.processes.push(self.plane.start_quorate(&["run", "--http-port=0", &config]));
    }
}
