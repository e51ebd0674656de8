//! `quorate check` on a real API server.

use std::process::Output;
use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::child;
use crate::command::quorate;
use crate::control_plane::programs;
use crate::control_plane::{ADMIN, ControlPlane, Signal, borrow, node, pod, wait_for};

pub const SOON: Duration = Duration::from_secs(60);

/// Runs a line in a shell, in the repository. `kubectl` and `helm` reach this control plane.
pub fn try_shell(plane: &ControlPlane, line: &str) -> Output {
    let [kubectl, helm] = ["kubectl", "helm"].map(programs::shell_words);
    let functions = [("kubectl", &*kubectl), ("helm", &helm), ("quorate", r#""$PROGRAM""#)];
    let functions = functions.map(|(name, words)| format!(r#"{name}() {{ {words} "$@"; }}"#));
    child::command("sh")
        .args(["-c", &format!("{}; {}", functions.join("; "), in_checkout(line))])
        .env("PROGRAM", env!("CARGO_BIN_EXE_quorate"))
        .env("KUBECONFIG", plane.kubeconfig(ADMIN))
        .env("HOME", plane.file("home"))
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .unwrap()
}

/// The manual of a release names its published files. The tests run before these exist.
fn in_checkout(line: &str) -> String {
    let version = env!("CARGO_PKG_VERSION");
    let files = format!("-f {}/releases/download/v{version}", env!("CARGO_PKG_REPOSITORY"));
    let line = line.replace(&format!("{files}/install.yaml"), "-k deploy/");
    let line = line.replace(&files, "-f deploy");
    match line.split(' ').find(|word| word.starts_with("oci://")) {
        Some(chart) => line.replace(&format!("{chart} --version {version}"), "deploy/chart"),
        None => line,
    }
}

/// The output of a line that must succeed.
pub fn shell(plane: &ControlPlane, line: &str) -> String {
    let output = try_shell(plane, line);
    assert!(output.status.success(), "{line}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

pub fn problems(plane: &ControlPlane) -> Vec<Value> {
    let path = plane.kubeconfig(ADMIN);
    let config: Value = serde_saphyr::from_str(&std::fs::read_to_string(&path).unwrap()).unwrap();
    let context = config["current-context"].as_str().unwrap();
    super::problems(&["--kubeconfig", path.to_str().unwrap(), "--context", context])
}

/// Expects a problem with this text, and runs its command.
pub fn follow(plane: &ControlPlane, text: &str) {
    let problems = problems(plane);
    let found = problems.iter().find(|check| check["text"].as_str().unwrap().contains(text));
    let command =
        found.unwrap_or_else(|| panic!("{text}: {problems:?}"))["command"].as_str().unwrap();
    assert!(command.contains("--context") && command.contains("--kubeconfig"), "{command}");
    shell(plane, command);
}

#[test]
#[ignore = "needs the control plane"]
fn a_deployment_without_pods_is_a_problem() {
    let plane = borrow();
    let cluster = plane.cluster();
    cluster.create_namespace("quorate-system");
    cluster.apply(
        &include_str!("../../../deploy/deployment.yaml").replace("replicas: 2", "replicas: 0"),
    );
    follow(&plane, "scaled to zero");
    follow(&plane, "has no pods");

    let failure = json!({"type": "ReplicaFailure", "status": "True", "message": "exceeded quota"});
    let status = json!({"status": {"conditions": [failure]}});
    cluster.patch_status::<Deployment>("quorate-system", "quorate", &status);
    follow(&plane, "cannot create pods: exceeded quota");
}

#[test]
#[ignore = "needs the control plane"]
fn pods_and_admission_policies_need_a_scheduler_inside_or_outside_the_cluster() {
    let plane = borrow();
    let cluster = plane.cluster();
    cluster.apply(&String::from_utf8(quorate(&["presets", "admission"]).stdout).unwrap());
    cluster.create(&node("n1").build());
    cluster.create(&pod("default", "db-0").scheduler("quorate").build());

    let admin = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    cluster.create_namespace("quorate-system");
    let mut daemon = plane.start_quorate(&["run", "--http-port=0", &admin]);
    cluster.wait_until_bound("default", "db-0", SOON);
    assert_eq!(problems(&plane), Vec::<Value>::new());

    daemon.end(Signal::Term);
    follow(&plane, "default/db-0");
    follow(&plane, "admission policies");
    assert_eq!(problems(&plane).len(), 1);

    // It has refused this pod before, so the pod looks as if a scheduler ran.
    cluster.create(&pod("default", "db-1").scheduler("quorate").build());
    let refused = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable"});
    cluster.patch_status::<Pod>("default", "db-1", &json!({"status": {"conditions": [refused]}}));
    follow(&plane, "these pods wait: default/db-1");
}

#[test]
#[ignore = "needs the control plane"]
fn a_profile_that_competes_with_kube_scheduler_is_a_problem_before_and_after_the_start() {
    let plane = borrow();
    let mut config = plane.scheduler_config();
    config["leaderElection"] = json!({"leaderElect": true});
    let _scheduler = plane.start_scheduler_with(&config, &[]);
    let admin = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    let file = plane.file("reused.yaml");
    let text = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n";
    std::fs::write(&file, text).unwrap();
    let file = format!("--config={}", file.display());
    let competes = |flags: &[&str]| {
        super::problems(flags).iter().any(|check| check["name"] == "profiles").then_some(())
    };

    wait_for("the Lease of kube-scheduler", SOON, || competes(&[&admin, &file]));
    assert_eq!(competes(&[&admin]), None);
    plane.cluster().create_namespace("quorate-system");
    let mut daemon = plane.start_quorate(&["run", "--http-port=0", &admin, &file]);
    daemon.wait_for_line("both compete", SOON);
    wait_for("the Lease of Quorate", SOON, || competes(&[&admin]));
    daemon.end(Signal::Term);
    assert_eq!(competes(&[&admin]), None);
}
