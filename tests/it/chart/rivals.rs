//! Two daemons for one scheduler name never both lead, in whichever namespaces their Leases are.

use std::fs;

use k8s_openapi::api::coordination::v1::Lease;
use serde_json::{Value, json};

use super::{CHART, IMAGE, NAMESPACE};
use crate::check::live::{SOON, shell, try_shell};
use crate::control_plane::{
    ADMIN, ControlPlane, Options, Process, Signal, User, free_port, get, wait_for,
};

const LEADS: &str = "This process is the leader.";
/// The namespace of the release, and the user of its ServiceAccount.
const INFRA: &str = "infra";
const REPLICA: &str = "replica";
const OWN_LEASE: &str = "--leader-elect-own-namespace=infra";

/// The chart is in `infra`, and the default namespace of the Lease exists too.
fn install() -> ControlPlane {
    let account = User::service_account(INFRA, REPLICA);
    let plane = ControlPlane::start(Options::default().user(account));
    plane.cluster().create_namespace(NAMESPACE);
    let release = format!("quorate {CHART} --namespace {INFRA} --create-namespace");
    shell(&plane, &format!("helm install {release} --set {IMAGE},serviceAccount.name={REPLICA}"));
    plane
}

fn start(plane: &ControlPlane, user: &str, flags: &[&str]) -> Process {
    let login = format!("--kubeconfig={}", plane.kubeconfig(user).display());
    plane.start_quorate(&[&["run", "--http-port=0", &login], flags].concat())
}

fn start_replica(plane: &ControlPlane) -> Process {
    start(plane, REPLICA, &[OWN_LEASE])
}

fn has_led(daemon: &Process) -> bool {
    daemon.lines().iter().any(|line| line.contains(LEADS))
}

#[track_caller]
fn expect_refusal(mut daemon: Process, namespace: &str) {
    daemon.wait_for_line(&format!("the Lease {namespace}/quorate exists"), SOON);
    assert_eq!(daemon.wait_for_exit(SOON).code(), Some(2));
    assert!(!has_led(&daemon));
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_second_daemon_for_a_scheduler_name_refuses_to_start() {
    let plane = install();
    let cluster = plane.cluster();
    let mut replica = start_replica(&plane);
    replica.wait_for_line(LEADS, SOON);
    expect_refusal(start(&plane, ADMIN, &[]), INFRA);
    assert!(cluster.get::<Lease>(NAMESPACE, "quorate").is_none());

    // The advice of the error.
    let mut bare = start(&plane, ADMIN, &[OWN_LEASE]);
    replica.end(Signal::Term);
    bare.wait_for_line(LEADS, SOON);
    bare.end(Signal::Term);
    cluster.delete::<Lease>(INFRA, "quorate");

    let mut bare = start(&plane, ADMIN, &[]);
    bare.wait_for_line(LEADS, SOON);
    expect_refusal(start_replica(&plane), NAMESPACE);

    let file = plane.file("other.yaml");
    let head = "apiVersion: quorate.dev/v1alpha1\nkind: SchedulerConfiguration";
    fs::write(&file, format!("{head}\nprofiles: [{{schedulerName: other}}]")).unwrap();
    let other = [OWN_LEASE, &format!("--config={}", file.display())];
    start(&plane, REPLICA, &other).wait_for_line(LEADS, SOON);
}

#[test]
#[ignore = "needs the control plane"]
fn of_daemons_that_start_at_once_at_most_one_leads() {
    let plane = install();
    for _ in 0..10 {
        let mut daemons = [start_replica(&plane), start(&plane, ADMIN, &[])];
        for daemon in &mut daemons {
            wait_for("a leader or a refusal", SOON, || {
                (has_led(daemon) || daemon.exit_status().is_some()).then_some(())
            });
        }
        assert!(!daemons.iter().all(has_led));

        drop(daemons);
        for namespace in [INFRA, NAMESPACE] {
            plane.cluster().delete::<Lease>(namespace, "quorate");
        }
    }
}

#[test]
#[ignore = "needs the control plane"]
fn a_daemon_that_may_not_look_for_rivals_neither_leads_nor_is_ready() {
    let plane = install();
    let role = shell(&plane, "kubectl get clusterrole quorate --output json");
    let mut role: Value = serde_json::from_str(&role).unwrap();
    role["rules"].as_array_mut().unwrap().retain(|rule| rule["resources"] != json!(["leases"]));
    shell(&plane, &format!("kubectl patch clusterrole quorate --patch '{role}'"));
    let question = "kubectl auth can-i list leases/quorate --all-namespaces";
    let question = format!("{question} --as system:serviceaccount:{INFRA}:{REPLICA}");
    wait_for("the end of the right", SOON, || {
        (!try_shell(&plane, &question).status.success()).then_some(())
    });

    let port = free_port();
    let mut replica = start(&plane, REPLICA, &[OWN_LEASE, &format!("--http-port={port}")]);
    replica.wait_for_line("Cannot lead without a list of the Leases", SOON);
    let unready = (503, "leases have not been listed yet\n".to_owned());
    wait_for("the last complaint", SOON, || get(port, "/readyz").filter(|it| *it == unready));
    assert!(plane.cluster().get::<Lease>(INFRA, "quorate").is_none());

    shell(&plane, "kubectl create clusterrole leases --verb=list --resource=leases");
    let binding = "kubectl create clusterrolebinding leases --clusterrole=leases";
    shell(&plane, &format!("{binding} --serviceaccount={INFRA}:{REPLICA}"));
    replica.wait_for_line(LEADS, SOON);
    wait_for("a ready replica", SOON, || get(port, "/readyz").filter(|(code, _)| *code == 200));
}
