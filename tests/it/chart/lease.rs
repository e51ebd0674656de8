//! A new installation writes nothing to `kube-system`, and an upgrade keeps the Lease there.

use k8s_openapi::api::coordination::v1::Lease;
use serde_json::json;

use super::platforms::enforce;
use super::{CHART, IMAGE, NAMESPACE, objects, pod_spec};
use crate::check::live::{SOON, shell, try_shell};
use crate::control_plane::{ControlPlane, Options, Process, Signal, wait_for};

pub const OWN_LEASE: &str = "--leader-elect-own-namespace=quorate-system";
const LEADS: &str = "This process is the leader.";

/// Starts a process with the arguments of the Deployment, and the default configuration.
fn start_replica(plane: &ControlPlane) -> Process {
    let path = format!("/apis/apps/v1/namespaces/{NAMESPACE}/deployments/quorate");
    let deployment = [plane.cluster().get_path(&path).unwrap()];
    let arguments = pod_spec(&deployment)["containers"][0]["args"].as_array().unwrap();
    let arguments = arguments.iter().map(|argument| argument.as_str().unwrap());
    let arguments = arguments.filter(|argument| !argument.starts_with("--config"));
    plane.start_quorate(&arguments.chain(["--http-port=0"]).collect::<Vec<_>>())
}

/// The namespaces that have a Lease of Quorate.
fn places(plane: &ControlPlane) -> Vec<&'static str> {
    let has_lease = |namespace: &&str| plane.cluster().get::<Lease>(namespace, "quorate").is_some();
    ["kube-system", NAMESPACE].into_iter().filter(has_lease).collect()
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_release_leads_where_kube_system_is_closed() {
    let plane = ControlPlane::start(Options::default());
    let rule =
        "request.namespace != 'kube-system' || request.userInfo.username == 'system:apiserver'";
    enforce(&plane.cluster(), "closed", "*", rule);
    wait_for("the rule", SOON, || {
        let write = "kubectl create configmap probe --namespace kube-system --dry-run=server";
        (!try_shell(&plane, write).status.success()).then_some(())
    });

    let release = format!("quorate --namespace {NAMESPACE}");
    shell(&plane, &format!("helm install {release} {CHART} --create-namespace --set {IMAGE}"));
    let mut replica = start_replica(&plane);
    replica.wait_for_line(LEADS, SOON);
    assert_eq!(places(&plane), [NAMESPACE]);

    replica.end(Signal::Term);
    shell(&plane, &format!("helm uninstall {release}"));
    assert_eq!(places(&plane), [""; 0]);
}

/// All earlier releases have the same Lease, and the replicas find it whichever tool upgrades them.
#[test]
#[ignore = "needs Kubernetes"]
fn an_upgraded_replica_waits_for_the_old_leader() {
    let plane = ControlPlane::start(Options::default());
    let folder = plane.file("release");
    let folder = folder.display();
    let archive = "tests/compatibility/1fad79d4/installation.tar.gz";
    shell(&plane, &format!("mkdir '{folder}' && tar -xzf {archive} -C '{folder}'"));
    let release = format!("quorate --namespace {NAMESPACE} --create-namespace --set {IMAGE}");
    shell(&plane, &format!("helm install {release} '{folder}/deploy/chart'"));
    let mut old = start_replica(&plane);
    old.wait_for_line(LEADS, SOON);

    shell(&plane, &format!("helm upgrade {release} {CHART}"));
    let mut new = start_replica(&plane);
    new.wait_for_line("The lease has a new holder.", SOON);
    assert_eq!(places(&plane), ["kube-system"]);
    assert!(!new.lines().iter().any(|line| line.contains(LEADS)));

    assert!(old.end(Signal::Term).success());
    new.wait_for_line(LEADS, SOON);
    assert_eq!(places(&plane), ["kube-system"]);

    new.end(Signal::Term);
    shell(&plane, &format!("helm uninstall quorate --namespace {NAMESPACE}"));
    assert_eq!(places(&plane), [""; 0]);
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_leader_gives_way_to_a_process_without_flags() {
    let plane = ControlPlane::start(Options::default());
    shell(&plane, "kubectl apply -k deploy/");
    let mut replica = start_replica(&plane);
    replica.wait_for_line(LEADS, SOON);
    assert_eq!(places(&plane), [NAMESPACE]);

    let mut plain = plane.start_quorate(&["run", "--http-port=0"]);
    plain.wait_for_line(LEADS, SOON);
    assert_eq!(replica.wait_for_exit(SOON).code(), Some(1));
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_namespace_in_the_values_fixes_the_lease_and_limits_its_role() {
    let fixed = r#"config.leaderElection.resourceNamespace="kube-system""#;
    let objects = objects(&["image.repository=\"quorate\"", fixed]);
    assert!(!pod_spec(&objects).to_string().contains(OWN_LEASE));
    let roles =
        objects.iter().filter(|object| object["rules"][0]["resources"] == json!(["leases"]));
    let places: Vec<_> = roles.map(|role| &role["metadata"]["namespace"]).collect();
    assert_eq!(places, ["kube-system"]);
}
