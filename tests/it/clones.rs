//! What the commands say about claims with a data source, whose volumes may not follow their pods.

use serde_json::{Value, json};

use crate::command::quorate;

const ZONE: &str = "topology.kubernetes.io/zone";
const HOST: &str = "kubernetes.io/hostname";
const CLAIM: &str = "PersistentVolumeClaim";
const WARNING: &str = "new volumes are clones of";

fn empty() -> Value {
    json!({
        "storageClassName": "disk", "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    })
}

fn cloned(field: &str, kind: &str) -> Value {
    let mut spec = empty();
    spec[field] = json!({"kind": kind, "name": "seed"});
    spec
}

fn member() -> Value {
    let labels = json!({
        "app.kubernetes.io/name": "etcd", "app.kubernetes.io/component": "etcd",
        "app.kubernetes.io/instance": "db",
    });
    let container = json!({"name": "etcd", "image": "etcd:3.6"});
    let spec = json!({"schedulerName": "quorate", "containers": [container]});
    json!({"metadata": {"labels": labels}, "spec": spec})
}

/// An etcd that requires a spread over zones. Without a template, an operator creates its claims.
fn manifests(template: Option<&Value>) -> Vec<Value> {
    let selector = json!({"matchLabels": member()["metadata"]["labels"]});
    let template = template.map(|spec| json!({"metadata": {"name": "data"}, "spec": spec}));
    let set = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "uid": "db"},
        "spec": {"replicas": 3, "selector": selector, "template": member(),
            "volumeClaimTemplates": template.as_slice()},
    });
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy", "metadata": {"name": "db"},
        "spec": {"selector": selector, "levels": [{"key": ZONE, "mode": "Required"}]},
    });
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "disk"},
        "provisioner": "disks.example.org", "volumeBindingMode": "WaitForFirstConsumer",
    });
    vec![set, policy, class]
}

/// Each member had its own zone selected, but all run in zone a. The last object is a member.
fn cluster(template: Option<&Value>, claim: &Value, reach: &str) -> Vec<Value> {
    let mut objects = manifests(template);
    let ready = json!([{"type": "Ready", "status": "True"}]);
    for (ordinal, node) in ["a", "b", "c"].into_iter().enumerate() {
        objects.push(json!({
            "kind": "Node", "metadata": {"name": node, "labels": {HOST: node, ZONE: node}},
            "status": {"allocatable": {"cpu": "4", "pods": "10"}, "conditions": ready},
        }));

        let name = format!("data-db-{ordinal}");
        let term = json!({"matchExpressions": [{"key": reach, "operator": "In", "values": ["a"]}]});
        objects.push(json!({"kind": "PersistentVolume", "metadata": {"name": name}, "spec": {
            "storageClassName": "disk", "claimRef": {"namespace": "default", "name": name},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
        }}));
        let mut spec = claim.clone();
        spec["volumeName"] = json!(name);
        objects.push(json!({"kind": CLAIM, "spec": spec, "metadata": {"name": name, "annotations": {
            "pv.kubernetes.io/bind-completed": "yes", "volume.kubernetes.io/selected-node": node,
        }}}));

        let mut pod = member();
        pod["kind"] = json!("Pod");
        pod["metadata"]["name"] = json!(format!("db-{ordinal}"));
        pod["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db",
            "controller": true,
        }]);
        pod["spec"]["nodeName"] = json!("a");
        pod["spec"]["volumes"] =
            json!([{"name": "data", "persistentVolumeClaim": {"claimName": name}}]);
        pod["status"] = json!({"phase": "Running", "conditions": ready});
        objects.push(pod);
    }
    objects
}

/// The JSON of a command whose last flag takes a file.
fn ask(test: &str, arguments: &[&str], objects: &[Value]) -> String {
    let file = format!("{}/clones-{test}.json", env!("CARGO_TARGET_TMPDIR"));
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    std::fs::write(&file, list.to_string()).unwrap();
    let output = quorate(&[arguments, &[&file, "--output=json"]].concat());
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn no_advice_gives_a_member_a_new_volume_that_would_be_a_clone() {
    let check = |objects: Vec<Value>, is_clone: bool| {
        for command in [&["plan"][..], &["fix", "default/db"], &["audit"]] {
            let text = ask("advice", &[command, &["--snapshot"]].concat(), &objects);
            assert_eq!(text.contains("would be a clone of"), is_clone, "{command:?}: {text}");
            assert_eq!(text.contains("newVolume"), !is_clone, "{command:?}: {text}");
            assert!(command != ["audit"] || text.contains(WARNING) == is_clone, "{text}");
        }
    };
    let clone = cloned("dataSource", CLAIM);
    let restored = cloned("dataSourceRef", "VolumeSnapshot");

    check(cluster(Some(&clone), &clone, ZONE), true);
    check(cluster(Some(&restored), &empty(), ZONE), true);
    check(cluster(Some(&empty()), &clone, ZONE), false);
    check(cluster(None, &clone, ZONE), true);
    check(cluster(None, &restored, HOST), true);
    check(cluster(None, &restored, ZONE), false);
}

#[test]
fn a_required_level_is_no_guarantee_for_clones() {
    for (template, is_clone) in [(empty(), false), (cloned("dataSource", CLAIM), true)] {
        let command = ["audit", "--example-zones", "--manifests"];
        let text = ask("manifests", &command, &manifests(Some(&template)));
        assert_eq!(text.contains("\"guaranteed\""), !is_clone, "{text}");
        assert_eq!(text.contains(WARNING), is_clone, "{text}");
    }
}

#[test]
fn why_names_the_source_of_a_clone_that_its_pod_cannot_follow() {
    let clone = cloned("dataSource", CLAIM);
    let mut objects = cluster(Some(&clone), &clone, ZONE);
    let pod = objects.last_mut().unwrap();
    pod["spec"]["nodeName"] = json!("");
    pod["spec"]["nodeSelector"] = json!({ZONE: "c"});
    pod["status"] = json!({"phase": "Pending"});

    let text = ask("why", &["why", "default/db-2", "--snapshot"], &objects);
    assert!(text.contains("is a clone of PersistentVolumeClaim seed"), "{text}");
}
