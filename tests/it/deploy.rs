//! Tests the manifests of `deploy/` on a real API server: the Pod Security level `restricted`
//! admits them, and the daemon has exactly the permissions that it needs.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Namespace, PersistentVolume, Pod, ServiceAccount};
use quorate::internal::api::Kind;
use serde_json::{Value, json};

use crate::chart::https::{Answer, READER, get, token};
use crate::command::run;
use crate::control_plane::{
    ACCOUNT, Cluster, ControlPlane, KUBE_SCHEDULER, Signal, borrow, free_port, node, pod, wait_for,
};
use crate::storage::{
    BY_HAND, HOST, STAND_IN, create_claim, create_class, create_volume, from_claim,
};

const SOON: Duration = Duration::from_secs(60);
const NAMESPACE: &str = "quorate-system";
/// The namespace for pods of users.
const DATABASES: &str = "db";

/// The objects that `kubectl apply -k deploy/` sends.
struct Manifests {
    /// The files of the kustomization, in order.
    resources: Vec<String>,
    deployment: Value,
    /// The main role, and those for the lease, for holds and for autoscalers.
    roles: [Value; 4],
    /// The name of the ConfigMap, and its files.
    config_map: (String, Vec<String>),
}

impl Manifests {
    fn read() -> Self {
        let kustomization = yaml(&read("kustomization.yaml")).remove(0);
        let resources: Vec<String> =
            strings(&kustomization["resources"]).iter().map(|name| read(name)).collect();
        let objects: Vec<Value> = resources.iter().flat_map(|text| yaml(text)).collect();
        let find = |kind: &str, name: &str| {
            let mut found = objects
                .iter()
                .filter(|object| object["kind"] == kind && object["metadata"]["name"] == name);
            let object = found.next().unwrap_or_else(|| panic!("no {kind}"));
            assert!(found.next().is_none(), "more than one {kind}");
            object.clone()
        };
        let of_kind = |kind| find(kind, "quorate");
        // The custom resources that this role allows are not installed.
        let mut optional = find("ClusterRole", "quorate-databases");
        optional["rules"].as_array_mut().unwrap().retain(|rule| rule["apiGroups"] == json!([""]));
        let generator = &kustomization["configMapGenerator"][0];
        let name = generator["name"].as_str().unwrap().to_owned();
        Self {
            deployment: of_kind("Deployment"),
            roles: [
                of_kind("ClusterRole"),
                of_kind("Role"),
                find("Role", "quorate-holds"),
                optional,
            ],
            config_map: (name, strings(&generator["files"])),
            resources,
        }
    }

    fn apply(&self, cluster: &Cluster) {
        for resource in &self.resources {
            cluster.apply(resource);
        }
    }

    /// The pod that the Deployment creates.
    fn pod(&self, name: &str) -> Value {
        let template = &self.deployment["spec"]["template"];
        let mut metadata = template["metadata"].clone();
        metadata["name"] = json!(name);
        metadata["namespace"] = self.deployment["metadata"]["namespace"].clone();
        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": metadata,
            "spec": template["spec"],
        })
    }

    fn container(&self) -> &Value {
        let containers = &self.deployment["spec"]["template"]["spec"]["containers"];
        assert_eq!(containers.as_array().unwrap().len(), 1);
        &containers[0]
    }

    fn arguments(&self) -> Vec<String> {
        strings(&self.container()["args"])
    }

    /// The permissions of the roles, as (group, resource, verb).
    fn allowed(&self) -> BTreeSet<(String, String, String)> {
        let mut allowed = BTreeSet::new();
        let rules = self.roles.iter().flat_map(|role| role["rules"].as_array().unwrap());
        for rule in rules {
            for group in strings(&rule["apiGroups"]) {
                for resource in strings(&rule["resources"]) {
                    for verb in strings(&rule["verbs"]) {
                        let new = allowed.insert((group.clone(), resource.clone(), verb));
                        // The rules for Leases differ in their namespaces.
                        assert!(new || resource == "leases", "allowed twice: {rule}");
                    }
                }
            }
        }
        allowed
    }
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy")
}

fn read(name: &str) -> String {
    fs::read_to_string(folder().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn yaml(text: &str) -> Vec<Value> {
    serde_saphyr::from_multiple(text).unwrap()
}

fn strings(list: &Value) -> Vec<String> {
    let list = list.as_array().unwrap_or_else(|| panic!("no list: {list}"));
    list.iter().map(|entry| entry.as_str().unwrap().to_owned()).collect()
}

#[test]
#[ignore = "needs Kubernetes"]
fn only_the_unchanged_deployment_is_admitted() {
    let plane = borrow();
    let cluster = plane.cluster();
    let manifests = Manifests::read();
    manifests.apply(&cluster);
    let labels = cluster.get::<Namespace>("", NAMESPACE).unwrap().metadata.labels.unwrap();
    assert_eq!(labels["pod-security.kubernetes.io/enforce"], "restricted");

    let create = |pod: Value| cluster.try_create::<Pod>(&serde_json::from_value(pod).unwrap());
    let admitted = create(manifests.pod("admitted")).unwrap().spec.unwrap();
    // Admission has read the priority class.
    assert_eq!(admitted.priority, Some(1_000_000_000));
    assert_eq!(admitted.preemption_policy.as_deref(), Some("Never"));
    let account = admitted.service_account_name.unwrap();
    assert!(cluster.get::<ServiceAccount>(NAMESPACE, &account).is_some());

    let check = |pointer: &str, value: Value, violated: &str| {
        let mut pod = manifests.pod("refused");
        *place(&mut pod, pointer) = value;
        let error = create(pod).expect_err(pointer).to_string();
        assert!(error.contains("violates PodSecurity \"restricted:latest\""), "{error}");
        assert!(error.contains(violated), "{pointer}: {error}");
    };
    let container = "/spec/containers/0/securityContext";
    check(&format!("{container}/capabilities"), Value::Null, "unrestricted capabilities");
    let added = json!({"drop": ["ALL"], "add": ["NET_ADMIN"]});
    check(&format!("{container}/capabilities"), added, "NET_ADMIN");
    check(
        &format!("{container}/allowPrivilegeEscalation"),
        json!(true),
        "allowPrivilegeEscalation != false",
    );
    check("/spec/securityContext/runAsNonRoot", json!(false), "runAsNonRoot");
    check("/spec/securityContext/runAsUser", json!(0), "runAsUser=0");
    check("/spec/securityContext/seccompProfile", Value::Null, "seccompProfile");
    check("/spec/hostNetwork", json!(true), "host namespaces");
    let root = json!({"name": "config", "hostPath": {"path": "/"}});
    check("/spec/volumes/0", root, "hostPath");
}

/// The value at a JSON pointer. The last part of the pointer can be new.
fn place<'a>(object: &'a mut Value, pointer: &str) -> &'a mut Value {
    let (parent, key) = pointer.rsplit_once('/').unwrap();
    let parent = object.pointer_mut(parent).unwrap_or_else(|| panic!("no {pointer}"));
    match parent {
        Value::Array(list) => &mut list[key.parse::<usize>().unwrap()],
        object => &mut object[key],
    }
}

#[test]
fn the_container_has_as_few_privileges_as_possible() {
    let manifests = Manifests::read();
    let pod = manifests.pod("quorate");
    let container = manifests.container();
    let at = |object: &Value, pointer: &str| object.pointer(pointer).cloned().unwrap_or_default();
    for (pointer, expected) in [
        ("/securityContext/readOnlyRootFilesystem", json!(true)),
        ("/securityContext/allowPrivilegeEscalation", json!(false)),
        ("/securityContext/capabilities", json!({"drop": ["ALL"]})),
        ("/livenessProbe/httpGet/path", json!("/livez")),
        ("/readinessProbe/httpGet/path", json!("/readyz")),
        // If the request equals the limit, the kubelet evicts other pods first.
        ("/resources/requests/memory", at(container, "/resources/limits/memory")),
    ] {
        assert_eq!(at(container, pointer), expected, "{pointer}");
    }
    for (pointer, expected) in [
        ("/spec/securityContext/runAsNonRoot", json!(true)),
        // OpenShift chooses the user.
        ("/spec/securityContext/runAsUser", Value::Null),
        ("/spec/securityContext/runAsGroup", Value::Null),
        ("/spec/securityContext/seccompProfile", json!({"type": "RuntimeDefault"})),
        ("/spec/priorityClassName", json!("quorate")),
    ] {
        assert_eq!(at(&pod, pointer), expected, "{pointer}");
    }
}

#[test]
fn the_roles_allow_exactly_the_watched_kinds() {
    let mut allowed = Manifests::read().allowed();
    // Leases and the events of placeholders are listed without a watch.
    assert!(allowed.remove(&("coordination.k8s.io".into(), "leases".into(), "list".into())));
    assert!(allowed.remove(&(String::new(), "events".to_owned(), "list".to_owned())));
    let mut watched: BTreeSet<(&str, &str)> =
        Kind::WATCHED.iter().map(|kind| (kind.group(), kind.plural())).collect();
    // The status of Cluster Autoscaler.
    watched.insert(("", "configmaps"));
    for expected in ["list", "watch"] {
        let resources = allowed
            .iter()
            .filter(|(_, _, verb)| verb == expected)
            .map(|(group, resource, _)| (group.as_str(), resource.as_str()));
        assert_eq!(resources.collect::<BTreeSet<_>>(), watched, "{expected}");
    }
}

#[test]
fn image_arguments_and_config_map_match() {
    let manifests = Manifests::read();
    let container = manifests.container();
    // The image runs the binary from the build.
    let image = format!("quorate:{}", env!("CARGO_PKG_VERSION"));
    assert_eq!(container["image"], image);
    assert_eq!(container["command"], Value::Null);
    let dockerfile = fs::read_to_string(folder().join("../Dockerfile")).unwrap();
    assert!(dockerfile.contains("/target/dist/quorate /quorate\n"), "{dockerfile}");
    assert!(dockerfile.contains("ENTRYPOINT [\"/quorate\"]\n"), "{dockerfile}");
    assert!(dockerfile.contains("USER 65532:65532\n"), "{dockerfile}");

    // The file in --config is a key of the ConfigMap, in the folder where it is mounted.
    let (name, files) = &manifests.config_map;
    let mount = &container["volumeMounts"][0];
    let volume = &manifests.deployment["spec"]["template"]["spec"]["volumes"][0];
    assert_eq!((&volume["name"], &volume["configMap"]["name"]), (&mount["name"], &json!(name)));
    let folder = mount["mountPath"].as_str().unwrap();
    assert_eq!(config_of(&manifests.arguments()), format!("{folder}/{}", files[0]));
    // kustomize cannot read files outside its folder, so there is a copy of the configuration.
    let shipped = Path::new(env!("CARGO_MANIFEST_DIR")).join("config/quorate.yaml");
    assert_eq!(read(&files[0]), fs::read_to_string(shipped).unwrap());

    let help = run("run --help", &[]).stdout;
    let port = container["ports"][0]["containerPort"].as_u64().unwrap();
    assert!(help.contains(&format!("[default: {port}]")), "{help}");
}

fn config_of(arguments: &[String]) -> &str {
    arguments.iter().find_map(|argument| argument.strip_prefix("--config=")).unwrap()
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_daemon_answers_the_probes_and_stops_in_time() {
    let plane = borrow();
    let manifests = Manifests::read();
    manifests.apply(&plane.cluster());
    plane.cluster().apply(READER);
    let container = manifests.container();
    assert!(manifests.arguments().contains(&"--secure-port=10261".to_owned()));
    let config = folder().join(&manifests.config_map.1[0]);
    let port = free_port();
    let mut arguments = manifests.arguments();
    let mounted = config_of(&arguments).to_owned();
    for argument in &mut arguments {
        *argument = argument.replace(&mounted, config.to_str().unwrap());
    }
    arguments.push(format!("--secure-port={port}"));
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let mut daemon = plane.start_quorate(&arguments);
    for probe in ["readinessProbe", "livenessProbe"] {
        let path = container[probe]["httpGet"]["path"].as_str().unwrap();
        assert_eq!(container[probe]["httpGet"]["scheme"], "HTTPS");
        wait_for(path, SOON, || (get(port, path, None)?.code == 200).then_some(()));
    }
    assert_eq!(get(port, "/metrics", None).unwrap().code, 401);
    let Answer { code, body: metrics, .. } =
        get(port, "/metrics", Some(&token(&plane, KUBE_SCHEDULER))).unwrap();
    assert_eq!(code, 200);
    // There can be more than one list if the API server did not know its newest version in time.
    assert!(metrics.contains("\nquorate_watch_lists_total{kind=\"pods\"} "), "{metrics}");
    for line in daemon.lines() {
        serde_json::from_str::<Value>(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
    }

    let spec = &manifests.deployment["spec"]["template"]["spec"];
    let grace = Duration::from_secs(spec["terminationGracePeriodSeconds"].as_u64().unwrap());
    let asked = Instant::now();
    assert!(daemon.end(Signal::Term).success());
    assert!(asked.elapsed() < grace);
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_role_has_no_unused_permissions() {
    let plane = borrow();
    let cluster = plane.cluster();
    let manifests = Manifests::read();
    manifests.apply(&cluster);
    cluster.create_namespace(DATABASES);
    cluster.create(&node("n1").build());
    for name in ["n2", "n3"] {
        cluster.create(&node(name).spec("unschedulable", json!(true)).build());
    }
    let placeholders = "--placeholder-priority-class=quorate-placeholder";
    let _daemon = plane.start_quorate(&["run", "--http-port=0", placeholders]);

    // A binding, an event and a condition. A repeated event is patched.
    let create = |name: &str, cpu: &str| {
        let pod = pod(DATABASES, name).request("cpu", cpu).scheduler("quorate");
        cluster.create(&pod.build())
    };
    create("first", "1");
    cluster.wait_until_bound(DATABASES, "first", SOON);
    create("huge", "3500m");
    let asked = |verb: &str, resource: &str| {
        let used = used(&plane);
        used.iter().any(|(_, name, used)| name == resource && used == verb)
    };
    wait_for("a condition", SOON, || asked("patch", "pods/status").then_some(()));
    wait_for("a repeated event", SOON, || {
        create("fleeting", "1m");
        cluster.wait_until_bound(DATABASES, "fleeting", SOON);
        cluster.delete::<Pod>(DATABASES, "fleeting");
        asked("patch", "events").then_some(())
    });
    // A pod that changes while it is being bound is read.
    let mut number = 0;
    wait_for("a look-up", SOON, || {
        number += 1;
        let name = format!("changing-{number}");
        create(&name, "1m");
        let label = json!({"metadata": {"labels": {"changed": "yes"}}});
        cluster.patch::<Pod>(DATABASES, &name, &label);
        cluster.delete::<Pod>(DATABASES, &name);
        asked("get", "pods").then_some(())
    });

    // The pod needs the room of the first one.
    cluster.create_priority_class("important", 1000);
    let urgent = pod(DATABASES, "urgent").request("cpu", "3500m").scheduler("quorate");
    cluster.create(&urgent.spec("priorityClassName", json!("important")).build());
    wait_for("an eviction", SOON, || asked("delete", "pods").then_some(()));
    // Its node is not kept for it any more.
    cluster.delete::<Pod>(DATABASES, "urgent");

    promise_a_node(&cluster);
    create_claiming_pods(&cluster);
    for resource in ["persistentvolumes", "persistentvolumeclaims"] {
        wait_for("a write about claims", SOON, || asked("patch", resource).then_some(()));
    }

    for (kind, path) in [
        ("PlacementPolicy", "namespaces/db/placementpolicies"),
        ("ClusterPlacementPolicy", "clusterplacementpolicies"),
    ] {
        let path = format!("/apis/quorate.dev/v1alpha1/{path}");
        cluster.wait_until_served(&path);
        let policy = json!({
            "apiVersion": "quorate.dev/v1alpha1", "kind": kind, "metadata": {"name": "db"},
            "spec": {"selector": {"matchLabels": {"app": "db"}}},
        });
        cluster.post(&path, &policy).unwrap();
    }
    for resource in ["placementpolicies/status", "clusterplacementpolicies/status"] {
        wait_for(resource, SOON, || asked("patch", resource).then_some(()));
    }
    wait_for("a renewal of the lease", SOON, || asked("update", "leases").then_some(()));

    // API servers without streaming lists get normal list requests.
    let mut used = used(&plane);
    // Each account may ask for its own rights, without a role.
    used.retain(|(_, resource, _)| resource != "selfsubjectaccessreviews");
    let listed = used.iter().filter(|(_, _, verb)| verb == "watch");
    let listed =
        listed.map(|(group, resource, _)| (group.clone(), resource.clone(), "list".to_owned()));
    let needed: BTreeSet<_> = listed.chain(used.iter().cloned()).collect();
    assert_eq!(needed, manifests.allowed());
}

/// A member waits for `n3`, and learns from an event that an autoscaler adds a node.
fn promise_a_node(cluster: &Cluster) {
    for (name, node) in [("etcd-0", "n1"), ("etcd-1", "n2"), ("etcd-2", "")] {
        let mut member = pod(DATABASES, name).scheduler("quorate").spec("nodeName", json!(node));
        for key in ["name", "component", "instance"] {
            member = member.label(&format!("app.kubernetes.io/{key}"), "etcd");
        }
        cluster.create(&member.build());
    }

    let placeholder = wait_for("a placeholder", SOON, || {
        let mut pods = cluster.list::<Pod>("quorate-holds").into_iter().map(|pod| pod.metadata);
        pods.find(|pod| pod.name.as_ref().is_some_and(|name| name.starts_with("placeholder-")))
    });
    let event = json!({
        "metadata": {"generateName": "scale-up-"}, "reason": "TriggeredScaleUp",
        "involvedObject": {"kind": "Pod", "namespace": "quorate-holds", "uid": placeholder.uid},
    });
    cluster.post("/api/v1/namespaces/quorate-holds/events", &event).unwrap();

    wait_for("the promise in the annotation", SOON, || {
        let annotations = cluster.get::<Pod>(DATABASES, "etcd-2")?.metadata.annotations?;
        let wait: Value = serde_json::from_str(annotations.get("quorate.dev/wait")?).ok()?;
        (wait["promised"] == true).then_some(())
    });
}

/// A pod whose claim gets an existing volume, and one that needs a new volume.
fn create_claiming_pods(cluster: &Cluster) {
    create_class(cluster, "local", BY_HAND, &json!({}));
    create_class(cluster, "made", STAND_IN, &json!({}));
    create_volume(cluster, "disk", "local", HOST, "n1");
    // There is no controller that marks the volume as available.
    let free = json!({"status": {"phase": "Available"}});
    cluster.patch_status::<PersistentVolume>("", "disk", &free);
    for class in ["local", "made"] {
        create_claim(cluster, DATABASES, class, class);
        let pod = pod(DATABASES, class).request("cpu", "1m").scheduler("quorate");
        cluster.create(&pod.spec("volumes", json!([from_claim(class)])).build());
    }
}

/// The requests of the daemon so far, as (group, resource, verb).
fn used(plane: &ControlPlane) -> BTreeSet<(String, String, String)> {
    let entries = plane.audit().into_iter().filter(|entry| entry.user == ACCOUNT);
    let used = entries.filter(|entry| !entry.resource.is_empty()).map(|entry| {
        let resource = match &*entry.subresource {
            "" => entry.resource,
            subresource => format!("{}/{subresource}", entry.resource),
        };
        (entry.group, resource, entry.verb)
    });
    used.collect()
}
