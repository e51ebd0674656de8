//! The values `ownPods.*`: their flags, and the admission policy.

use serde_json::{Value, json};

use super::{CHART, NAMESPACE, added_flags, helm, objects, template};
use crate::check::live::{SOON, shell};
use crate::control_plane::{ControlPlane, Options, QUORATE, wait_for};
use crate::repair::rig::HOLDS;

const IMAGE: &str = "image.repository=\"quorate\"";
const POLICY: &str = "ValidatingAdmissionPolicy";

fn policy(values: &[&str]) -> Option<Value> {
    objects(&[&[IMAGE], values].concat()).into_iter().find(|object| object["kind"] == POLICY)
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_values_become_flags() {
    let values = json!({
        "image": "a'b\",c]#\\", "labels": {"example.com/team": "no", "empty": ""},
        "imagePullSecrets": ["123"], "requests": {"cpu": "10m", "memory": 16_000_000},
    });
    let expected = [
        "--own-pod-image=a'b\",c]#\\",
        "--own-pod-label=empty=",
        "--own-pod-label=example.com/team=no",
        "--own-pod-pull-secret=123",
        "--own-pod-request=cpu=10m",
        "--own-pod-request=memory=16000000",
    ];
    assert_eq!(added_flags(&objects(&[IMAGE, &format!("ownPods={values}")])), expected);
    assert_eq!(added_flags(&objects(&[IMAGE, "ownPods=null"])).len(), 0);
}

#[test]
#[ignore = "needs Kubernetes"]
fn wrong_values_are_refused() {
    let check = |values: &[&str], expected: &str| {
        let error = String::from_utf8(template(&[&[IMAGE], values].concat()).stderr).unwrap();
        assert!(error.contains(expected), "{values:?}: {error}");
    };
    check(&[r#"ownPods.labels={"quorate.dev/hold": "a"}"#], "are reserved");
    check(&[r#"ownPods.labels.team="a b""#], "at '/ownPods/labels/team'");
    check(&["ownPods.requests.gpu=1"], "invalid propertyName 'gpu'");
    check(&[r#"ownPods.requests.memory="16MB""#], "at '/ownPods/requests/memory'");
    let notes = super::notes(&[r#"ownPods.image="a""#, "holds.enabled=false"]);
    assert!(notes.contains("ownPods.image has no effect"), "{notes}");
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_policy_exists_where_it_is_needed_and_supported() {
    assert!(policy(&["ownPods=null", "repair=null", "extraArgs=null"]).is_some());
    assert!(policy(&["holds.enabled=false", "repair.enabled=true"]).is_some());
    for value in ["ownPods.admissionPolicy=false", "holds.enabled=false", "shadow.enabled=true"] {
        assert_eq!(policy(&[value]), None, "{value}");
    }

    for (version, expected) in [("1.29.9", false), ("1.30.0-gke.1", true)] {
        let arguments = ["template", CHART, "--set-json", IMAGE, "--kube-version", version];
        let text = String::from_utf8(helm(&arguments).output().unwrap().stdout).unwrap();
        assert_eq!(text.contains(POLICY), expected, "{version}");
    }
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_policy_has_the_images_of_values_and_extra_arguments_as_text() {
    let values = [
        r#"ownPods.image="a'\"]+[\\""#,
        r#"extraArgs=["--own-pod-image", "c", "--seed=1", "--own-pod-image=d"]"#,
    ];
    let expected = json!(["a'\"]+[\\", "registry.k8s.io/pause:3.10", "c", "d"]).to_string();
    assert_eq!(policy(&values).unwrap()["spec"]["variables"][0]["expression"], expected);
}

/// The pod for a case of `own_pods.yaml`.
fn pod_of(file: &Value, case: &Value) -> Value {
    let parts = [("metadata", "/metadata"), ("spec", "/spec"), ("container", "/spec/containers/0")];
    let mut pod = file["idle"].clone();
    for changes in [&file["kinds"][case["kind"].as_str().unwrap()], case] {
        for (part, pointer) in parts {
            let fields = changes[part].as_object().cloned().unwrap_or_default();
            pod.pointer_mut(pointer).unwrap().as_object_mut().unwrap().extend(fields);
        }
    }
    pod
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_account_can_create_only_holds_placeholders_and_anchors() {
    let plane = ControlPlane::start(Options::default());
    let release = format!("quorate {CHART} --namespace {NAMESPACE} --create-namespace");
    let values = "image.repository=quorate,repair.enabled=true,\
        ownPods.image=mirror.example/pause:1";
    shell(&plane, &format!("helm install {release} --set {values}"));
    let admin = plane.cluster();
    let account = plane.cluster_as(QUORATE);
    let file: Value = serde_saphyr::from_str(include_str!("own_pods.yaml")).unwrap();
    let anchor = pod_of(&file, &json!({"kind": "anchor"}));
    let other = pod_of(&file, &json!({"kind": "anchor", "container": {"image": "other"}}));

    for namespace in [HOLDS, "quorate-placeholders"] {
        // Pod Security would refuse some pods before the policy sees them.
        let level = "pod-security.kubernetes.io/enforce";
        shell(&plane, &format!("kubectl label namespace {namespace} {level}-"));
        shell(&plane, &format!("kubectl create serviceaccount other --namespace {namespace}"));
        let path = format!("/api/v1/namespaces/{namespace}/pods");
        wait_for("the role", SOON, || account.post(&path, &anchor).ok());

        // The policy checks the dry runs of `quorate check`, but no real pod of another user.
        wait_for("the policy", SOON, || admin.post(&format!("{path}?dryRun=All"), &other).err());
        admin.post(&path, &other).unwrap();

        for case in file["cases"].as_array().unwrap() {
            let answer = account.post(&path, &pod_of(&file, case));
            let error = answer.err().map(|error| error.to_string()).unwrap_or_default();
            let is_expected = match case["refused"].as_str() {
                Some(reason) => error.contains("quorate-own-pods") && error.contains(reason),
                None => error.is_empty(),
            };
            assert!(is_expected, "{case}: {error}");
        }
    }
}
