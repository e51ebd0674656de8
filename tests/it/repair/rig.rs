//! A cluster with kube-scheduler and the objects of the chart. Each database has three members and
//! a namespace of its name. The name of a node starts with its zone.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt;
use serde_json::{Value, json};

use super::quorums::{DATABASE, QuorumWatch, Seen, is_ready};
use crate::chart::objects;
use crate::command::quorate;
use crate::control_plane::{
    ACCOUNT, Application, Cluster, ControlPlane, Options, Process, node, wait_for,
};
use crate::storage::{HOST, STAND_IN, ZONE, claim_spec};

pub const TIMEOUT: Duration = Duration::from_secs(240);
/// The StorageClasses, with the label of the nodes that reach a volume.
pub const DISKS: [(&str, &str); 3] = [("zonal", ZONE), ("local", HOST), ("network", "")];
pub const HOLDS: &str = "quorate-holds";
pub const PLACEHOLDERS: &str = "quorate-placeholders";
/// The namespace of the stateless pods.
pub const WEB: &str = "web";
/// The key of a taint that only the database in its value tolerates.
pub const RESERVED_FOR: &str = "reserved-for";
/// The value of the chart that turns repair on.
pub const REPAIR: &str = "repair.enabled=true";
/// One ready member in each zone.
pub const SAFE: &[&str] = &["abc"];

const MOVES: &str = "/apis/quorate.dev/v1alpha1/moves";
const CPUS_PER_NODE: usize = 4;

pub struct Rig {
    pub cluster: Cluster,
    /// The arguments of the chart's Deployment.
    arguments: Vec<String>,
    watch: Option<QuorumWatch>,
    _processes: [Process; 2],
    pub plane: ControlPlane,
}

impl Rig {
    /// Installs the chart with these values. The StorageClasses allow the zones a, b and c.
    pub fn start(values: &[&str], controller_flags: &[&str]) -> Self {
        let plane = ControlPlane::start(Options::default());
        let cluster = plane.cluster();
        let arguments = install(&cluster, values);

        for (name, topology) in DISKS {
            let zones = json!({"key": ZONE, "values": ["a", "b", "c"]});
            let class = json!({
                "metadata": {"name": name}, "provisioner": STAND_IN,
                "volumeBindingMode": "WaitForFirstConsumer", "parameters": {"topology": topology},
                "allowedTopologies": [{"matchLabelExpressions": [zones]}],
            });
            cluster.post("/apis/storage.k8s.io/v1/storageclasses", &class).unwrap();
        }

        let watch = Some(QuorumWatch::start(&cluster));
        let _processes = [plane.start_controllers_with(controller_flags), plane.start_scheduler()];
        Self { cluster, arguments, watch, _processes, plane }
    }

    /// Runs the scheduler as its Deployment does.
    pub fn start_quorate(&self, flags: &[&str]) -> Process {
        let has_port = flags.iter().any(|flag| flag.starts_with("--http-port"));
        let no_port = (!has_port).then_some("--http-port=0");
        let arguments = self.arguments.iter().map(String::as_str).chain(no_port);
        self.plane.start_quorate(&arguments.chain(flags.iter().copied()).collect::<Vec<_>>())
    }

    pub fn add_nodes(&self, names: &[&str]) {
        for name in names {
            self.cluster.create(&node(name).label(ZONE, &name[..1]).build());
        }
    }

    /// Fills zone c with stateless pods of kube-scheduler, and then adds the empty zones a and b.
    pub fn fill_third_zone(&self, priority: i32) {
        self.add_nodes(&["c1", "c2"]);
        self.cluster.create_priority_class(WEB, priority);
        let application = Application::new(WEB, "1").spec("priorityClassName", json!(WEB));
        application.start(&self.cluster, 2 * CPUS_PER_NODE, 0);
        self.add_nodes(&["a1", "a2", "b1", "b2"]);
    }

    pub fn wait_for_stateless_pods(&self) {
        wait_for("all stateless pods to be ready", TIMEOUT, || {
            let ready = self.cluster.list::<Pod>(WEB).into_iter().filter(is_ready).count();
            (ready == 2 * CPUS_PER_NODE).then_some(())
        });
    }

    /// Creates two databases for each kind of disk: one starts its members in order, one at once.
    pub fn order_databases(&self, prefix: &str) -> Vec<String> {
        let mut names = Vec::new();
        for (disk, _) in DISKS {
            for policy in ["OrderedReady", "Parallel"] {
                let name = format!("{prefix}-{disk}-{}", policy.to_lowercase());
                self.order(&database(&name, disk, policy));
                names.push(name);
            }
        }
        names
    }

    /// Creates a StatefulSet in a namespace of its name.
    pub fn order(&self, set: &Value) {
        let name = set["metadata"]["name"].as_str().unwrap();
        self.cluster.create_namespace(name);
        self.cluster.post(&format!("/apis/apps/v1/namespaces/{name}/statefulsets"), set).unwrap();
    }

    /// Creates a database with network disks and two members in zone a. Quorate must not run.
    pub fn create_unsafe_database(&self, name: &str) {
        self.order(&database(name, "network", "Parallel"));

        for (ordinal, node) in ["a1", "a2", "b1"].into_iter().enumerate() {
            let pod = format!("{name}-{ordinal}");
            let claim = format!("data-{pod}");
            wait_for(&pod, TIMEOUT, || self.cluster.get::<Pod>(name, &pod));

            let annotations = json!({"volume.kubernetes.io/selected-node": node});
            let patch = json!({"metadata": {"annotations": annotations}});
            self.cluster.patch::<PersistentVolumeClaim>(name, &claim, &patch);
            wait_for(&claim, TIMEOUT, || {
                let claim = self.cluster.get::<PersistentVolumeClaim>(name, &claim)?;
                claim.status?.phase.filter(|phase| phase == "Bound")
            });

            let binding = json!({"metadata": {"name": pod}, "target": {"name": node}});
            let path = format!("/api/v1/namespaces/{name}/pods/{pod}/binding");
            self.cluster.post(&path, &binding).unwrap();
        }
        self.wait_for_zones(&[name], &["aab"]);
    }

    /// Waits until the members of each database are in one of these sets of zones, such as `aab`.
    /// `-` is a member that the scheduler has refused, and `?` any other that is not ready.
    #[track_caller]
    pub fn wait_for_zones(&self, databases: &[impl AsRef<str>], expected: &[&str]) {
        let start = Instant::now();
        loop {
            let zones = self.zones();
            let is_expected =
                |name: &str| zones.get(name).is_some_and(|found| expected.contains(&&**found));
            if databases.iter().all(|name| is_expected(name.as_ref())) {
                return;
            }
            assert!(start.elapsed() < TIMEOUT, "not {expected:?}: {zones:#?}\n{:#?}", self.moves());
            thread::sleep(Duration::from_millis(300));
        }
    }

    /// The namespace, the phase and the message of each Move.
    pub fn moves(&self) -> Vec<[String; 3]> {
        let list = self.cluster.get_path(MOVES).unwrap();
        let fields = ["/metadata/namespace", "/status/phase", "/status/message"];
        let text = |value: Option<&Value>| value.and_then(Value::as_str).unwrap_or("").to_owned();
        let items = list["items"].as_array().unwrap().iter();
        items.map(|item| fields.map(|field| text(item.pointer(field)))).collect()
    }

    /// The sorted phases of the moves of a database.
    pub fn phases(&self, database: &str) -> Vec<String> {
        let moves = self.moves().into_iter().filter(|[namespace, ..]| namespace == database);
        let mut phases: Vec<String> = moves.map(|[_, phase, _]| phase).collect();
        phases.sort();
        phases
    }

    /// The status codes of Quorate's requests to the Eviction API in a namespace.
    pub fn evictions(&self, namespace: &str) -> Vec<u16> {
        let entries = self.plane.audit().into_iter().filter(|entry| entry.user == ACCOUNT);
        entries
            .filter(|entry| entry.subresource == "eviction" && entry.namespace == namespace)
            .map(|entry| entry.code)
            .collect()
    }

    /// Waits until all moves have ended. Checks that none has failed, that no quorum was ever lost,
    /// that no claim was deleted, and that the roles of the chart were enough.
    pub fn finish(&mut self) -> Seen {
        let is_over = |[_, phase, _]: &[String; 3]| {
            !["MakingRoom", "Evicting", "Returning"].contains(&phase.as_str())
        };
        let moves = wait_for("the end of all moves", TIMEOUT, || {
            Some(self.moves()).filter(|moves| moves.iter().all(is_over))
        });
        let seen = self.watch.take().unwrap().finish(&self.cluster);
        println!("{moves:#?}\n{:?}\n{:?}", self.zones(), seen.departures);

        assert_eq!(seen.losses, [""; 0], "these members took a quorum with them");
        assert!(moves.iter().all(|[_, phase, _]| phase != "Failed"), "{moves:#?}");
        self.plane.assert_nothing_forbidden();
        for entry in self.plane.audit() {
            assert!(entry.verb != "delete" || entry.resource != "persistentvolumeclaims");
        }
        seen
    }

    /// How many bound pods of a namespace were deleted or have failed.
    pub fn departed(&self, namespace: &str) -> usize {
        self.watch.as_ref().unwrap().departed(namespace)
    }

    /// The uids of the pods in a namespace.
    pub fn uids(&self, namespace: &str) -> BTreeSet<String> {
        self.cluster.list::<Pod>(namespace).iter().filter_map(ResourceExt::uid).collect()
    }

    fn zones(&self) -> BTreeMap<String, String> {
        let mut zones: BTreeMap<String, Vec<char>> = BTreeMap::new();
        for pod in self.cluster.list::<Pod>("") {
            let Some(database) = pod.labels().get(DATABASE) else { continue };
            let node = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
            let zone = match node {
                Some(node) if is_ready(&pod) => node.chars().next().unwrap(),
                None if json!(pod.status)["conditions"][0]["reason"] == "Unschedulable" => '-',
                _ => '?',
            };
            zones.entry(database.clone()).or_default().push(zone);
        }

        zones.values_mut().for_each(|zones| zones.sort_unstable());
        zones.into_iter().map(|(name, zones)| (name, zones.into_iter().collect())).collect()
    }
}

impl Drop for Rig {
    /// The watch ends before its API server does.
    fn drop(&mut self) {
        if let Some(watch) = self.watch.take().filter(|_| !thread::panicking()) {
            watch.finish(&self.cluster);
        }
    }
}

/// The StatefulSet of a database, with this StorageClass and this podManagementPolicy.
pub fn database(name: &str, disk: &str, policy: &str) -> Value {
    let labels = json!({
        DATABASE: name,
        "app.kubernetes.io/name": "zookeeper", "app.kubernetes.io/component": "zookeeper",
    });
    let container = json!({
        "name": "zookeeper", "image": "zookeeper", "resources": {"requests": {"cpu": "300m"}},
        "readinessProbe": {"tcpSocket": {"port": 2181}},
    });
    json!({"metadata": {"name": name}, "spec": {
        "replicas": 3, "podManagementPolicy": policy, "selector": {"matchLabels": labels},
        "template": {
            "metadata": {"labels": labels},
            "spec": {
                "schedulerName": "quorate", "containers": [container],
                "tolerations": [{"key": RESERVED_FOR, "value": name}],
            },
        },
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim_spec(disk)}],
    }})
}

/// Creates the CRDs and the objects of the chart. The tests run the scheduler themselves, so this
/// leaves out its Deployment and what only that needs, and returns its arguments.
fn install(cluster: &Cluster, values: &[&str]) -> Vec<String> {
    cluster.apply(&String::from_utf8(quorate(&["crds"]).stdout).unwrap());
    cluster.wait_until_served(MOVES);

    let objects = objects(&[&["image.repository=\"quorate\""], values].concat());
    let is_needed = |object: &&Value| {
        object["metadata"]["namespace"] != "quorate-system"
            || object["apiVersion"] == "rbac.authorization.k8s.io/v1"
    };
    cluster.create_namespace("quorate-system");
    let mut needed: Vec<&Value> = objects.iter().filter(is_needed).collect();
    needed.sort_by_key(|object| object["kind"] != "Namespace");
    needed.iter().for_each(|object| cluster.apply(&object.to_string()));

    let deployment = objects.iter().find(|object| object["kind"] == "Deployment").unwrap();
    let arguments = deployment["spec"]["template"]["spec"]["containers"][0]["args"].clone();
    let mut arguments: Vec<String> = serde_json::from_value(arguments).unwrap();
    arguments.retain(|flag| !flag.starts_with("--config=") && !flag.contains("-port="));
    arguments
}
