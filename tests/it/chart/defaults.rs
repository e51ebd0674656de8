//! The values `patience` and `requiredLevel`, from the chart to the scheduler and the commands.

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::{NAMESPACE, objects};
use crate::check::live::{SOON, shell};
use crate::command::quorate;
use crate::control_plane::{ADMIN, ControlPlane, Options, free_port, node, pod, wait_for};

const ZONE: &str = "topology.kubernetes.io/zone";
const DEFAULTS: &str = "/apis/quorate.dev/v1alpha1/clusterplacementpolicies/quorate-defaults";

#[test]
#[ignore = "needs Kubernetes"]
fn the_policy_has_only_the_values_that_are_set() {
    let check = |value: &str, expected: Option<Value>| {
        let objects = objects(&["image.repository=\"quorate\"", value]);
        let policy = objects.iter().find(|object| object["kind"] == "ClusterPlacementPolicy");
        assert_eq!(policy.map(|policy| &policy["spec"]), expected.as_ref(), "{value}");
    };
    check("patience=null", None);
    check("patience=\"0s\"", Some(json!({"patience": "0s"})));
    check("requiredLevel=\"no\"", Some(json!({"levels": [{"key": "no", "mode": "Required"}]})));
}

#[test]
#[ignore = "needs the control plane"]
fn a_required_level_reaches_the_scheduler_and_dumps_and_the_advice_lifts_it() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    let release = format!("quorate deploy/chart --namespace {NAMESPACE}");
    let values = format!("image.repository=quorate,patience=1d12h,requiredLevel={ZONE}");
    shell(&plane, &format!("helm install {release} --create-namespace --set {values}"));
    cluster.create_all(&["n1", "n2"].map(|name| node(name).label(ZONE, "a").build()));

    let _daemon = plane.start_quorate(&["run", &format!("--http-port={}", free_port())]);
    let status = || cluster.get_path(DEFAULTS).unwrap()["status"].take();
    let ready = wait_for("a status", SOON, || status()["conditions"].get(0).cloned());
    assert_eq!(ready["reason"], "InEffect");

    let member = |name| {
        let member = pod("default", name).label("cnpg.io/cluster", "pg");
        member.label("cnpg.io/podRole", "instance").scheduler("quorate").build()
    };
    cluster.create(&member("pg-1"));
    cluster.wait_until_bound("default", "pg-1", SOON);
    cluster.create(&member("pg-2"));
    let conditions = || cluster.get::<Pod>("default", "pg-2")?.status?.conditions;
    assert_eq!(wait_for("a decision", SOON, conditions)[0].status, "False");

    let dump = plane.file("dump.json");
    let kubeconfig = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    std::fs::write(&dump, quorate(&["dump", &kubeconfig]).stdout).unwrap();
    let why = quorate(&["why", "pg-2", "--snapshot", dump.to_str().unwrap()]);
    let why = String::from_utf8(why.stdout).unwrap().replace("\\\n", "");
    assert!(why.contains("requiredLevel"), "{why}");
    shell(&plane, why.lines().find(|line| line.contains("kubectl patch")).expect(&why));
    cluster.wait_until_bound("default", "pg-2", SOON);
    wait_for("both members", 2 * SOON, || (status()["members"] == 2).then_some(()));

    let upgrade = format!("helm upgrade {release} --reuse-values --set");
    shell(&plane, &format!("{upgrade} requiredLevel="));
    let notes = shell(&plane, &format!("{upgrade} shadow.enabled=true"));
    assert!(notes.contains("patience has no effect"), "{notes}");
    assert_eq!(shell(&plane, "kubectl get clusterplacementpolicies --output name"), "");
}
