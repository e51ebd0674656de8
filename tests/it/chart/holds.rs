//! What the values `holds.*` add, and what `quorate check` says about holds.

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::{CHART, IMAGE, added_flags, create_replica, helm, objects};
use crate::check::live::{SOON, follow, problems, shell};
use crate::command::quorate;
use crate::control_plane::cluster::from_json;
use crate::control_plane::{ControlPlane, Options, wait_for};
use crate::repair::rig::HOLDS;

/// A hold that lasts until this time.
pub fn hold(name: &str, until: &str) -> Pod {
    let security = json!({
        "allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]},
        "runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"},
    });
    from_json(json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {
            "namespace": HOLDS, "name": name, "labels": {"quorate.dev/hold": "quorate"},
            "annotations": {
                "quorate.dev/held-for": "db/member-0", "quorate.dev/held-node": "n1",
                "quorate.dev/held-because": "Restart", "quorate.dev/held-until": until,
            },
        },
        "spec": {
            "schedulingGates": [{"name": "quorate.dev/hold"}],
            "containers": [{"name": "hold", "image": "none", "securityContext": security}],
        },
    }))
}

#[test]
#[ignore = "needs Kubernetes"]
fn pods_can_be_created_only_in_the_namespace_of_holds() {
    let check = |values: &[&str], flags: &[&str], namespaces: &[&str]| {
        let objects = objects(&[&["image.repository=\"quorate\""], values].concat());
        assert_eq!(added_flags(&objects), flags, "{values:?}");

        let created = objects.iter().filter(|object| object["kind"] == "Namespace");
        let created: Vec<&Value> = created.map(|object| &object["metadata"]["name"]).collect();
        assert_eq!(json!(created), json!(namespaces), "{values:?}");

        let has = |list: &Value, word: &str| list.as_array().unwrap().contains(&json!(word));
        let creates_pods = |role: &&Value| {
            let mut rules = role["rules"].as_array().into_iter().flatten();
            rules.any(|rule| has(&rule["resources"], "pods") && has(&rule["verbs"], "create"))
        };
        let roles = objects.iter().filter(creates_pods);
        let allowed: Vec<&Value> = roles.map(|role| &role["metadata"]["namespace"]).collect();
        assert_eq!(allowed, created, "{values:?}");
    };

    check(&[], &[], &[HOLDS]);
    check(&["holds=null", "shadow=null", "affinity=null", "extraArgs=null"], &[], &[HOLDS]);
    check(&["holds.namespace=\"123\""], &["--hold-namespace=123"], &["123"]);
    check(&["holds.enabled=false"], &["--hold-namespace="], &[]);
}

#[test]
#[ignore = "needs Kubernetes"]
fn holds_have_the_class_of_the_release_whichever_the_replicas_have() {
    let check = |release: &str, values: &str, has_class: bool, has_flag: bool| {
        let arguments = ["template", release, CHART, "--set", IMAGE, "--set", values];
        let text = String::from_utf8(helm(&arguments).output().unwrap().stdout).unwrap();
        let objects: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
        let mut classes = objects.iter().filter(|object| object["kind"] == "PriorityClass");
        assert_eq!(
            classes.any(|class| class["metadata"]["name"] == release),
            has_class,
            "{values}"
        );
        let flag = json!(format!("--hold-priority-class={release}"));
        assert_eq!(added_flags(&objects).contains(&flag), has_flag, "{values}");
    };
    check("quorate", "priorityClassName=other", true, false);
    check("second", "priorityClassName=other", true, true);
    check("second", "priorityClassName=second", false, true);
    check("second", "priorityClassName=other,holds.enabled=false", false, false);
}

#[test]
#[ignore = "needs Kubernetes"]
fn check_says_why_holds_are_not_possible() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    shell(&plane, "kubectl apply -k deploy/");
    create_replica(&cluster);
    let expect = |text: Option<&str>| {
        wait_for(&format!("holds: {text:?}"), SOON, || {
            let problems = problems(&plane);
            let found = problems.iter().find(|check| check["name"] == "holds");
            let is_expected = match (found, text) {
                (Some(found), Some(text)) => found["text"].as_str().unwrap().contains(text),
                (found, text) => found.is_none() && text.is_none(),
            };
            is_expected.then_some(())
        });
    };
    expect(None);

    shell(&plane, "kubectl delete priorityclass quorate-placeholder");
    wait_for("refused placeholders and anchors", SOON, || {
        let problems = problems(&plane);
        let is_named = |name| problems.iter().any(|check| check["name"] == name);
        ["placeholders", "anchors"].into_iter().all(is_named).then_some(())
    });

    // There is no controller that counts pods for quotas.
    shell(&plane, &format!("kubectl create --namespace {HOLDS} quota holds --hard pods=0"));
    let full = json!({"status": {"hard": {"pods": "0"}, "used": {"pods": "0"}}});
    let patch = format!("--subresource status --type merge --patch '{full}'");
    shell(&plane, &format!("kubectl patch --namespace {HOLDS} quota holds {patch}"));
    expect(Some("exceeded quota: holds"));
    follow(&plane, "exceeded quota");

    shell(&plane, &format!("kubectl delete --namespace {HOLDS} rolebinding quorate-holds"));
    expect(Some("the ServiceAccount may not create pods in namespace quorate-holds"));

    shell(&plane, &format!("kubectl delete namespace {HOLDS} --wait=false"));
    expect(Some("the namespace quorate-holds is missing"));
    assert_eq!(cluster.list::<Pod>(HOLDS).len(), 0);
}

#[test]
#[ignore = "needs Kubernetes"]
fn check_names_leftover_holds_and_its_command_removes_only_them() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    shell(&plane, "kubectl apply -f deploy/holds.yaml");
    cluster.create(&hold("old", "2020-01-01T00:00:00Z"));
    cluster.create(&hold("new", "2100-01-01T00:00:00Z"));
    let mut running = hold("running", "2020-01-01T00:00:00Z");
    let spec = running.spec.as_mut().unwrap();
    spec.scheduling_gates = None;
    spec.node_name = Some("n1".into());
    cluster.create(&running);
    let names = || shell(&plane, &format!("kubectl get pods --namespace {HOLDS} --output name"));

    // The Lease of a leader that does not remove the hold.
    let now = format!("{:.6}", jiff::Timestamp::now());
    let lease = json!({"metadata": {"name": "quorate"}, "spec":
        {"holderIdentity": "laptop", "leaseDurationSeconds": 3600, "renewTime": now}});
    cluster.post("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases", &lease).unwrap();
    follow(&plane, "have expired");
    assert_eq!(names(), "pod/new\npod/running\n");
    assert_eq!(problems(&plane), Vec::<Value>::new());

    shell(&plane, "kubectl delete lease quorate --namespace kube-system");
    follow(&plane, "Quorate does not run");
    assert_eq!(names(), "pod/running\n");
}

#[test]
#[ignore = "needs the control plane"]
fn no_admission_policy_or_webhook_of_quorate_takes_a_hold() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    shell(&plane, "kubectl apply -f deploy/holds.yaml");
    shell(&plane, &format!("kubectl label namespace {HOLDS} quorate.dev/schedule=enabled"));
    cluster.apply(&String::from_utf8(quorate(&["presets", "admission"]).stdout).unwrap());
    let path = format!("/api/v1/namespaces/{HOLDS}/pods?dryRun=All");
    let hold = json!(hold("hold", "2100-01-01T00:00:00Z"));
    let mut member = hold.clone();
    member["metadata"]["labels"] = json!({"app": "aerospike-cluster", "aerospike.com/cr": "db"});
    let scheduler = |pod| Some(cluster.post(&path, pod).ok()?["spec"]["schedulerName"].clone());
    wait_for("the policies", SOON, || scheduler(&member).filter(|name| name == "quorate"));

    // The Service does not exist, so the webhook refuses each pod that it selects.
    let webhook = r#"webhook={"enabled": true, "failurePolicy": "Fail"}"#;
    let objects = objects(&["image.repository=\"quorate\"", webhook]);
    let webhook = objects.iter().find(|object| object["kind"] == "MutatingWebhookConfiguration");
    cluster.apply(&webhook.unwrap().to_string());
    wait_for("the webhook", SOON, || scheduler(&member).is_none().then_some(()));

    assert_eq!(scheduler(&hold), Some(json!("default-scheduler")));
}
