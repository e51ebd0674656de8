//! The scores by which a running member got its node.

use serde_json::json;

use crate::command::Dump;
use crate::simulator::check;
use crate::simulator::first_hour::{HOUR, text};

#[test]
fn why_shows_the_recorded_scores_and_what_it_assumes() {
    let mut dump = Dump::of("simulator/healthy");
    let pod = dump.get("Pod", "");
    let reasons =
        json!({"nodes": 6, "feasible": 2, "total": 1420, "scores": {"NodeResourcesFit": 1420}});
    pod["metadata"]["annotations"] = json!({"quorate.dev/reasons": reasons.to_string()});
    let name = ["namespace", "name"].map(|part| pod["metadata"][part].as_str().unwrap()).join("/");
    let line = format!("why {name} -v --snapshot {}", dump.file());

    check(&line, 0, &["assumes the default configuration", "NodeResourcesFit 1420"]);
    assert!(!text(&format!("{line} --config {HOUR}/weight.yaml")).contains("assumes the default"));
}
