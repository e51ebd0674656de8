//! The commands that `why` prints help, and are safe to paste into a shell.

use std::path::Path;

use serde::Deserialize;
use serde_json::{Value, json};

use super::changes;
use super::kubectl::{Cluster, without_waits};
use crate::child;
use crate::command::{Dump, saved_folder};

#[test]
fn text_of_tenants_does_not_run_in_a_shell() {
    let folder = saved_folder(&[]);

    for name in ["inputs/shell-events", "inputs/shell-pods"] {
        let changes = changes(&Dump::of(name));
        let commands = changes.iter().filter_map(|change| change["command"].as_str());
        let commands: Vec<&str> = commands.filter(|command| command.contains("touch")).collect();
        assert!(commands.len() >= 3, "{changes:#?}");

        for command in commands {
            let script = format!("kubectl() {{ :; }}; {command}");
            let status = child::command("bash").args(["-c", &script]).current_dir(&folder).status();
            assert!(status.unwrap().success(), "{command}");
            assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 0, "{command}");
        }
    }
}

/// Each database of this cluster waits for another reason.
fn cluster() -> Cluster {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/waiting");
    let files = std::fs::read_dir(folder).unwrap().map(|file| file.unwrap().path());
    let objects = files.flat_map(|file| {
        let text = std::fs::read_to_string(&file).unwrap();
        let documents: Vec<Value> = serde_saphyr::from_multiple(&text).unwrap();
        documents
    });
    Cluster { objects: objects.collect() }
}

/// What an engineer who knows Kubernetes would answer.
#[derive(Deserialize)]
struct Expected {
    pod: String,
    cause: String,
    command: Option<String>,
    manual: Option<String>,
}

/// Does what the printed command does, and checks that the pod then fits.
#[test]
#[ignore = "needs more time"]
fn each_pending_pod_has_its_cause_and_a_command_that_helps() {
    let cluster = cluster();
    let report = cluster.why("-A");
    let pods = report["pods"].as_array().unwrap();
    let answers = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/waiting-answers.yaml");
    let answers = std::fs::read_to_string(answers).unwrap();
    let answers: Vec<Expected> = serde_saphyr::from_str(&answers).unwrap();
    let mut wrong = Vec::new();
    for Expected { pod, cause, command, manual } in &answers {
        let is_it = |one: &&Value| {
            pod.split_once('/') == one["namespace"].as_str().zip(one["pod"].as_str())
        };
        let Some(found) = pods.iter().find(is_it) else {
            wrong.push(format!("{pod} is missing"));
            continue;
        };
        let first = &found["unblock"][0];
        let printed = first["command"].as_str().map(without_waits);
        if (&first["cause"], &printed) != (&json!(cause), command) {
            wrong.push(format!("{pod}: {}\n{}", first["cause"], json!(printed)));
            continue;
        }
        if let Some(manual) = manual {
            let mut steps = first["steps"].as_array().unwrap().iter();
            let says = |step: &Value| step["text"].as_str().unwrap().contains(manual);
            if !steps.any(|step| step["kind"] == "manual" && says(step)) {
                wrong.push(format!("{pod} lacks the manual step: {first:#}"));
            }
            continue;
        }

        let command = command.as_ref().unwrap();
        // Some commands only show what to do.
        let shows = ["kubectl describe", "kubectl edit", "kubectl get daemonsets"];
        let is_followed = !shows.iter().any(|start| command.starts_with(start));
        if is_followed {
            let mut after = cluster.clone();
            after.run(command);
            let report = after.why(pod);
            // No controller runs here that would create a missing pod.
            let is_uncreated =
                |left: &Value| left["cause"].as_str().unwrap().ends_with("has not created it yet");
            let is_free = report["unblock"].as_array().unwrap().iter().all(is_uncreated);
            if report["feasible"] == 0 || !is_free {
                wrong.push(format!("{pod} does not fit afterwards: {report:#}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert_eq!(pods.len(), answers.len(), "{report:#}");
}
