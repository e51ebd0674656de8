//! Sweeps over seeds and strategies: in one process, in shards, and as a Job on a real API server.

use std::time::Duration;

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::command::{refused, run, saved_as};
use crate::control_plane::{borrow, node, wait_for};

const SWEEP: [&str; 4] =
    ["simulate", "simulations/quickstart", "--seeds=1..6", "--compare=parity,random"];

fn merge_error(name: &str, logs: &str) -> String {
    let answer = refused("simulate --merge", &[&saved_as(&format!("sweep-{name}.log"), logs)]);
    assert_eq!(answer.stdout, "");
    answer.stderr
}

fn output(arguments: &[&str]) -> String {
    run("", arguments).exits(0).stdout.clone()
}

fn sweep(more: &[&str]) -> String {
    output(&[&SWEEP, more].concat())
}

#[test]
#[ignore = "needs more time"]
fn a_run_of_a_sweep_is_the_simulation_with_its_seed() {
    let report: Value = serde_json::from_str(&sweep(&["-o", "json"])).unwrap();
    let runs = report["runs"].as_array().unwrap();
    assert_eq!(runs.len(), 15);

    for run in runs.iter().filter(|run| run["profile"] == "random") {
        let seed = format!("--seed={}", run["seed"]);
        let alone = output(&[SWEEP[0], SWEEP[1], SWEEP[3], &seed, "-o", "json"]);
        let alone: Value = serde_json::from_str(&alone).unwrap();
        let lost = "quorumsLostByOneDomain";
        assert_eq!(run["figures"][lost], alone["compare"][2][lost], "{seed}");
    }
}

#[test]
#[ignore = "needs more time"]
fn shards_that_are_missing_cut_or_of_another_input_are_errors() {
    let [first, second] = ["--shard=0/2", "--shard=1/2"].map(|shard| sweep(&[shard]));
    assert!(merge_error("missing", &first).contains("1 of 2 shards missing"));

    let cut = format!("{first}{}", &second[..second.len() / 2]);
    assert!(merge_error("cut", &cut).contains("sweep-cut.log: line 2"));

    let feeds = "{apiVersion: quorate.dev/v1alpha1, kind: Infrastructure, \
                 levels: [{key: kubernetes.io/hostname}]}";
    let other = sweep(&["--shard=1/2", "--infrastructure", &saved_as("sweep-levels.log", feeds)]);
    assert!(merge_error("other", &(first + &other)).contains("hash of the input"));
}

/// There is no container runtime, so the test runs the command of each pod as a process.
#[test]
#[ignore = "needs the control plane"]
fn the_pods_of_the_job_print_the_shards_of_one_sweep() {
    let plane = borrow();
    let cluster = plane.cluster();
    let _controllers = plane.start_controllers();
    cluster.create(&node("worker").build());
    cluster.apply(
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {
            "name": "sweeps", "labels": {"pod-security.kubernetes.io/enforce": "restricted"},
        }})
        .to_string(),
    );

    let manifest = include_str!("../../deploy/sweep/job.yaml")
        .replace("  name: quorate-sweep", "  name: quorate-sweep\n  namespace: sweeps")
        .replace("simulations/service-catalog", SWEEP[1])
        .replace("--seeds=1..21", &SWEEP[2..].join("\n            - "));
    cluster.apply(&manifest);
    let pods = wait_for("the pods of the Job", Duration::from_secs(60), || {
        Some(cluster.list::<Pod>("sweeps")).filter(|pods| pods.len() == 4)
    });

    let logs: String = pods.iter().rev().map(run_container).collect();
    let logs = saved_as("sweep-job.log", format!("\u{feff}{logs}quorate: a pod has failed\n"));
    for format in ["text", "json"] {
        assert_eq!(output(&["simulate", "--merge", &logs, "-o", format]), sweep(&["-o", format]));
    }

    let _scheduler = plane.start_scheduler();
    wait_for("the end of the Job", Duration::from_secs(60), || {
        let status = cluster.get::<Job>("sweeps", "quorate-sweep")?.status?;
        (status.completed_indexes? == "0-3").then_some(())
    });
}

/// Expands the variable that the Job controller has added, as a kubelet does.
fn run_container(pod: &Pod) -> String {
    let container = &pod.spec.as_ref().unwrap().containers[0];
    let variable = &container.env.as_ref().unwrap()[0];
    let field = &variable.value_from.as_ref().unwrap().field_ref.as_ref().unwrap().field_path;
    let key = field.split('\'').nth(1).unwrap();
    let value = &pod.metadata.annotations.as_ref().unwrap()[key];

    let expand = |argument: &String| argument.replace(&format!("$({})", variable.name), value);
    let arguments: Vec<String> = container.args.iter().flatten().map(expand).collect();
    output(&arguments.iter().map(String::as_str).collect::<Vec<_>>())
}
