//! Compares `what-if lose` with what real databases did when a zone was killed.
//! `tests/judge/README.md` describes the experiments, and how to repeat them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::command::Dump;

#[derive(Deserialize)]
struct Recording {
    experiments: Vec<Experiment>,
    /// The pods have no node yet, and the nodes are missing.
    objects: Vec<Value>,
}

#[derive(Debug, Deserialize)]
struct Experiment {
    /// The node of each pod. Its first letter is the zone.
    placement: BTreeMap<String, String>,
    zone: String,
    survived: bool,
}

#[test]
#[ignore = "needs more time"]
fn what_if_agrees_with_real_databases() {
    let mut wrong = Vec::new();
    let mut count = 0;

    for file in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/judge/recorded")).unwrap()
    {
        let file = file.unwrap().path();
        let recording: Recording = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();

        for experiment in &recording.experiments {
            count += 1;
            if predicts_stop(&recording.objects, experiment) == experiment.survived {
                wrong.push(format!("{}: {experiment:?}", file.file_stem().unwrap().display()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(count >= 100, "only {count} experiments");
}

fn predicts_stop(objects: &[Value], experiment: &Experiment) -> bool {
    let ready = json!([{"type": "Ready", "status": "True"}]);
    let mut items = objects.to_vec();
    for pod in items.iter_mut().filter(|object| object["kind"] == "Pod") {
        let node = &experiment.placement[pod["metadata"]["name"].as_str().unwrap()];
        pod["spec"]["nodeName"] = json!(node);
        pod["status"] = json!({"phase": "Running", "conditions": ready});
    }

    let used = experiment.placement.values().map(String::as_str);
    for name in used.chain(["a1", "b1", "c1"]).collect::<BTreeSet<_>>() {
        let labels =
            json!({"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": &name[..1]});
        items.push(json!({
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {"name": name, "labels": labels},
            "status": {"conditions": ready},
        }));
    }

    let answer = Dump(items).json(&format!("what-if lose zone={}", experiment.zone));
    !answer["groups"].as_array().unwrap().is_empty()
}
