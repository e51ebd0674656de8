//! Drains of clusters with sick members, spread constraints and Longhorn, read from dumps.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use crate::command::quorate;

/// The objects of a case in `tests/data/reports`.
struct DrainCase(Vec<Value>);

impl DrainCase {
    fn read(name: &str) -> Self {
        let text = fs::read_to_string(format!("tests/data/reports/{name}.json")).unwrap();
        let dump: Value = serde_json::from_str(&text).unwrap();
        Self(dump["items"].as_array().unwrap().clone())
    }

    /// Changes the objects of a kind whose names start with the prefix.
    fn with(mut self, kind: &str, prefix: &str, change: impl FnMut(&mut Value)) -> Self {
        self.0
            .iter_mut()
            .filter(|object| object["kind"] == kind)
            .filter(|object| object["metadata"]["name"].as_str().unwrap().starts_with(prefix))
            .for_each(change);
        self
    }

    fn without_budgets(mut self) -> Self {
        self.0.retain(|object| object["kind"] != "PodDisruptionBudget");
        self
    }

    /// The output of a command, in one line.
    fn text(&self, command: &str) -> String {
        let name = xxh3_64(std::thread::current().name().unwrap().as_bytes());
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("drain-{name:x}.json"));
        let dump = json!({"apiVersion": "v1", "kind": "List", "items": self.0});
        fs::write(&file, dump.to_string()).unwrap();

        let arguments: Vec<_> =
            command.split(' ').chain(["--snapshot", file.to_str().unwrap()]).collect();
        let output = quorate(&arguments);
        assert_ne!(output.status.code(), Some(2), "{output:?}");
        String::from_utf8(output.stdout).unwrap().split_whitespace().collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    fn check(&self, command: &str, expected: &str) {
        let text = self.text(command);
        assert!(text.contains(expected), "{text}");
    }

    fn blocked_nodes(&self, audit: &str) -> Value {
        let report: Value =
            serde_json::from_str(&self.text(&format!("{audit} --output json"))).unwrap();
        report["drains"].as_array().unwrap().iter().map(|drain| drain["node"].clone()).collect()
    }
}

fn crash(pod: &mut Value) {
    pod["status"]["conditions"] = json!([{"type": "Ready", "status": "False"}]);
}

#[test]
fn a_drain_beside_a_dead_node_stops_the_database() {
    let case = DrainCase::read("drain-beside-dead-node");
    case.check("what-if drain n1 --output json", r#""stops": [ "coord/locks"#);
    case.check("what-if drain n3", "wait for a node that is not ready. No database would stop.");
    case.with("Pod", "locks-zookeeper-1", crash).check("what-if drain n1", "is already down");
}

#[test]
fn only_the_node_of_the_sick_member_can_be_drained() {
    let case = DrainCase::read("longhorn-healthy").with("Pod", "safe-vault-1", crash);
    assert_eq!(case.blocked_nodes("audit"), json!(["n1", "n3"]));
    case.check("what-if drain n2", "would complete. No database would stop.");
    case.check("what-if drain n2 n1", "of safe-vault-0 while only 2 of 3 pods are healthy");
}

#[test]
fn a_drain_of_several_nodes_does_not_wait_for_members_without_a_budget() {
    let case = DrainCase::read("longhorn-healthy");
    case.check("what-if drain n1 n2", "No database would stop.");
    case.without_budgets().check("what-if drain n1 n2", "may stop: without a PodDisruptionBudget");
}

#[test]
fn a_spread_constraint_that_honors_taints_leaves_out_the_cordoned_node() {
    let case = DrainCase::read("drain-honors-taints");
    case.check("what-if drain n1", "kubectl drain n1 would complete.");
    case.check("what-if drain n1 n2", "kubectl drain n1 n2 would complete.");
    assert_eq!(case.blocked_nodes("audit"), json!([]));
}

#[test]
fn a_spread_constraint_that_blocks_drains_is_named() {
    let case = DrainCase::read("dragonfly-drain");
    assert_eq!(case.blocked_nodes("audit"), json!(["n1", "n2", "n3"]));
    case.check("audit", "spread constraint over kubernetes.io/hostname counts the cordoned node");
    case.check("audit", "nodeTaintsPolicy: Honor");

    // With minDomains, two nodes are too few even if the cordoned one is left out.
    let case = case.with("Pod", "", |pod| {
        pod["spec"]["topologySpreadConstraints"][0]["minDomains"] = json!(3)
    });
    case.check("audit", "because of their topology spread constraint");
    assert!(!case.text("audit").contains("Honor"));
}

#[test]
fn longhorn_removes_its_budget_from_a_cordoned_node() {
    let case = DrainCase::read("longhorn-healthy");
    assert_eq!(case.blocked_nodes("audit"), json!([]));
    case.check("what-if drain n4", "would complete. No database would stop. n4:");
    case.check("what-if drain n1", "would complete. No database would stop.");
}

#[test]
fn longhorn_keeps_its_budget_on_a_node_with_the_last_copy_of_a_volume() {
    let case = DrainCase::read("longhorn-strict-local");
    assert_eq!(case.blocked_nodes("audit"), json!(["n1", "n2", "n3"]));
    case.check("audit", "nodes n1, n2 and n3 cannot be drained: each has the last copy");
    case.check("audit", "node-drain-policy");
    assert!(!case.text("audit").contains("maxUnavailable"));
    case.check("what-if drain n2", "the last copy of volume keys/data-safe-vault-1");
    case.check("what-if drain n4", "would complete.");

    case.with("PersistentVolume", "", |volume| volume["spec"]["nodeAffinity"] = Value::Null)
        .check("what-if drain n4", "may not complete. Longhorn blocks");
}

#[test]
fn a_pod_without_a_controller_needs_force() {
    let case =
        DrainCase::read("drain-honors-taints")
            .without_budgets()
            .with("Pod", "pages-0", |pod| pod["metadata"]["ownerReferences"] = json!([]));
    case.check("what-if drain n1", "would not complete.");
    case.check("what-if drain n1", "cache/pages-0 again, so kubectl drains this node only with");
    case.check("what-if drain n2", "would complete.");
}

#[test]
fn the_audit_of_a_namespace_leaves_out_the_budgets_of_others() {
    let mut case = DrainCase::read("longhorn-strict-local");
    let others = DrainCase::read("dragonfly-drain").0;
    case.0.extend(others.into_iter().filter(|object| object["metadata"]["namespace"] == "cache"));
    let case = case
        .with("PodDisruptionBudget", "pages", |budget| budget["spec"]["maxUnavailable"] = json!(0));

    for (namespace, other) in [("keys", "pages"), ("cache", "Longhorn")] {
        let audit = format!("audit -n {namespace}");
        assert_eq!(case.blocked_nodes(&audit), json!(["n1", "n2", "n3"]));
        assert!(!case.text(&audit).contains(other));
    }
}

/// An etcd on `a1`, `b1` and this node, or with a pending member. Its volumes are made by hand, and
/// all nodes reach them. An application fills `c2`, and `c1` exists only with a member on it.
fn beside_full_zone(third: &str) -> DrainCase {
    let object = |kind: &str, name: &str, spec: Value| {
        let metadata = json!({"name": name, "uid": name});
        json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec})
    };
    let ready = json!([{"type": "Ready", "status": "True"}]);
    let pod = |name: &str, image: &str, node: &str| {
        let main = json!({"name": "main", "image": image, "resources": {"requests": {"cpu": "1"}}});
        let spec = json!({"schedulerName": "quorate", "nodeName": node, "containers": [main]});
        let mut pod = object("Pod", name, spec);
        pod["status"] = json!({"phase": "Running", "conditions": ready});
        pod
    };
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "nfs"},
        "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer",
    });
    let mut objects = vec![class, pod("web", "web", "c2")];

    for name in ["a1", "a2", "b1", "c2"].into_iter().chain((third == "c1").then_some(third)) {
        let mut node = object("Node", name, json!({}));
        node["metadata"]["labels"] =
            json!({"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": name[..1]});
        node["status"] = json!({"allocatable": {"cpu": "1", "pods": "9"}, "conditions": ready});
        objects.push(node);
    }
    for (name, node) in [("db-0", "a1"), ("db-1", "b1"), ("db-2", third)] {
        let mut member = pod(name, "etcd:3.6", node);
        member["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "controller": true,
        }]);
        member["spec"]["volumes"] =
            json!([{"name": "data", "persistentVolumeClaim": {"claimName": name}}]);
        let spec = json!({"storageClassName": "nfs", "volumeName": name});
        let mut claim = object("PersistentVolumeClaim", name, spec);
        claim["metadata"]["annotations"] = json!({"pv.kubernetes.io/bind-completed": "yes"});
        let owner = json!({"namespace": "default", "name": name, "uid": name});
        let spec = json!({"storageClassName": "nfs", "claimRef": owner});
        objects.extend([member, claim, object("PersistentVolume", name, spec)]);
    }
    DrainCase(objects)
}

#[test]
fn a_drain_names_the_member_that_would_lose_its_safe_place() {
    let case = beside_full_zone("c1");
    case.check("what-if drain c1", "No safe node has room for default/db-2.");
    case.check("what-if drain c1", "lets default/db-2 wait up to 15 minutes");
    case.check("what-if drain a1 --output json", r#""withoutSafeRoom": []"#);
}

#[test]
fn why_knows_the_wait_of_a_drained_member() {
    let case = beside_full_zone("").with("Pod", "db-2", |pod| {
        pod["status"] = json!({"phase": "Pending", "conditions": [{
            "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
        }]});
        let since = "2026-03-01T12:00:00Z";
        let until = "2026-03-01T12:03:00Z";
        let wait =
            json!({"uid": pod["metadata"]["uid"], "since": since, "until": until, "from": "c1"});
        pod["metadata"]["annotations"] = json!({"quorate.dev/wait": wait.to_string()});
        pod["metadata"]["creationTimestamp"] = json!(since);
    });
    case.check("why", "Quorate waits until 2026-03-01T12:03:00Z (3 minutes left)");
    case.check("why", "room on node c2");
    case.check("simulate", "default/db-2 first waits up to 3 minutes for a safer node");
}

#[test]
fn why_names_a_required_level_that_keeps_a_member_from_free_room() {
    let mut case = beside_full_zone("");
    case.0.push(json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "ClusterPlacementPolicy",
        "metadata": {"name": "defaults"},
        "spec": {"levels": [{"key": "topology.kubernetes.io/zone", "mode": "Required"}]},
    }));
    case.check("why", "a Required level keeps it off the nodes that have room");
}

#[test]
fn a_member_whose_volume_reaches_the_full_zone_needs_room_and_no_new_volume() {
    beside_full_zone("a2").check("plan", "add a node in zone c");
}

#[test]
fn why_advises_room_in_the_safe_zone_if_all_nodes_are_full() {
    let case = beside_full_zone("")
        .with("Pod", "db-2", |pod| pod["status"] = json!({"phase": "Pending"}))
        .with("Node", "a2", |node| node["status"]["allocatable"]["cpu"] = json!("100m"));
    case.check("why db-2", "add a node like c2 in zone c");
}

#[test]
fn why_warns_of_room_that_is_less_safe_than_a_cordoned_node() {
    let cordon = |node: &mut Value| node["spec"]["unschedulable"] = json!(true);
    let case = beside_full_zone("")
        .with("Pod", "db-2", |pod| pod["status"] = json!({"phase": "Pending"}))
        .with("Node", "a2", |node| node["status"]["allocatable"]["cpu"] = json!("100m"))
        .with("Node", "c2", cordon);
    case.check("why db-2", "the database is less safe there than on a cordoned node");
}
