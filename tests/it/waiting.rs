//! `quorate why` on a cluster where each database waits for another reason. The test does what the
//! printed command does, and checks that the pod then fits.

mod kubectl;

use std::path::Path;

use serde::Deserialize;
use serde_json::{Value, json};

use self::kubectl::Cluster;
use crate::command::quorate;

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

/// What `quorate why` reports.
fn why(cluster: &Cluster, name: &str, arguments: &[&str]) -> Value {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("waiting-{name}.json"));
    let dump = json!({"apiVersion": "v1", "kind": "List", "items": cluster.objects});
    std::fs::write(&file, dump.to_string()).unwrap();
    let scope = ["--output", "json", "--snapshot", file.to_str().unwrap()];
    let output = quorate(&[&["why"], arguments, &scope].concat());
    assert!(output.stderr.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

/// What an engineer who knows Kubernetes would answer.
#[derive(Deserialize)]
struct Answer {
    pod: String,
    cause: String,
    command: Option<String>,
    manual: Option<String>,
}

#[test]
fn each_pending_pod_has_its_cause_and_a_command_that_helps() {
    let cluster = cluster();
    let report = why(&cluster, "all", &["-A"]);
    let pods = report["pods"].as_array().unwrap();
    let answers = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/waiting-answers.yaml");
    let answers = std::fs::read_to_string(answers).unwrap();
    let answers: Vec<Answer> = serde_saphyr::from_str(&answers).unwrap();
    let mut wrong = Vec::new();
    for Answer { pod, cause, command, manual } in &answers {
        let is_it = |one: &&Value| {
            pod.split_once('/') == one["namespace"].as_str().zip(one["pod"].as_str())
        };
        let Some(found) = pods.iter().find(is_it) else {
            wrong.push(format!("{pod} is missing"));
            continue;
        };
        let first = &found["unblock"][0];
        let printed = first["command"].as_str().map(kubectl::without_waits);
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
            let report = why(&after, &pod.replace('/', "-"), &[pod.as_str()]);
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
