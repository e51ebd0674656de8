//! The files that users have written for a release, or that it has written, open whole.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use itertools::Itertools;
use quorate::internal::groups::Preset;
use serde_json::{Value, json};

use super::{fields, json, may_be_gone, path, read, releases};
use crate::command::run;

/// The first release with a dump, presets and a timeline.
const OLDEST: &str = "e0ed4b8";

/// Unpacks an archive of a release into a folder of its own.
fn unpacked(release: &str, archive: &str, folder: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{release}-{folder}"));
    let file = File::open(path(release, archive)).unwrap();
    tar::Archive::new(GzDecoder::new(file)).unpack(&folder).unwrap();
    folder
}

/// All that `old` has is in `new`, with the same value. Only empty annotations may be left out:
/// other empty objects, such as a selector, have a meaning.
pub fn is_within(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            old.iter().all(|(name, old)| match new.get(name) {
                Some(new) => is_within(old, new),
                None => name == "annotations" && *old == json!({}),
            })
        }
        (Value::Array(old), Value::Array(new)) => {
            old.iter().all(|old| new.iter().any(|new| is_within(old, new)))
        }
        _ => old == new,
    }
}

#[test]
fn a_dump_a_move_and_a_policy_lose_no_field() {
    let files =
        |release: &String| ["dump.json", "move.yaml", "policy.yaml"].map(|it| read(release, it));
    for release in releases("dump.json").unique_by(files) {
        let file = format!("tests/compatibility/{release}/dump.json");
        let folder = format!("tests/compatibility/{release}");
        let again = json(&format!(
            "dump --snapshot {file} --snapshot {folder}/move.yaml --snapshot {folder}/policy.yaml"
        ));

        let dump: Value = serde_json::from_str(&read(&release, "dump.json")).unwrap();
        let others = ["move.yaml", "policy.yaml"]
            .map(|file| serde_saphyr::from_str::<Value>(&read(&release, file)).unwrap());
        for old in dump["items"].as_array().unwrap().iter().chain(&others) {
            assert!(
                again["items"].as_array().unwrap().iter().any(|new| is_within(old, new)),
                "{old}"
            );
        }
    }
}

#[test]
fn kinds_of_moves_stored_waits_and_answers_lose_no_field() {
    for file in ["moves.yaml", "waiting.json", "answers.json"] {
        let again = json(&format!("dump --snapshot tests/compatibility/9183ded6/{file}"));
        let documents: Vec<Value> = serde_saphyr::from_multiple(&read("9183ded6", file)).unwrap();
        let old = documents[0].get("items").cloned().unwrap_or_else(|| documents.into());
        assert!(is_within(&old, &again["items"]), "{file}: {again}");
    }
}

#[test]
fn a_stored_wait_goes_on_where_it_was() {
    // Two minutes after the dump. A new wait would end at 14:28.
    const LATER: &str = r#""time":"2026-12-29T14:25"#;
    let dump = read("9183ded6", "waiting.json").replace(r#""time":"2026-12-29T14:23"#, LATER);
    assert!(dump.contains(LATER));
    let file = format!("{}/9183ded6-waiting.json", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&file, dump).unwrap();

    let why = json(&format!("why etcd-2 --snapshot {file} -o json")).to_string();
    assert!(why.contains("2026-12-29T14:26:47Z"), "{why}");
}

#[test]
fn an_interrupted_rebuild_keeps_its_marks_and_is_finished() {
    let file = "tests/compatibility/53e1ed0b/rebuild.json";
    let old: Value = serde_json::from_str(&read("53e1ed0b", "rebuild.json")).unwrap();
    let again = json(&format!("dump --snapshot {file}"));
    assert!(is_within(&old["items"], &again["items"]), "{again}");

    let plan = json(&format!("plan --snapshot {file} -o json"));
    let commands = plan["moves"][0]["commands"].as_array().unwrap();
    let changes: Vec<&str> = commands
        .iter()
        .map(|command| command.as_str().unwrap())
        .filter(|line| !line.starts_with("kubectl wait") && !line.contains("rollout status"))
        .collect();
    assert_eq!(changes, read("53e1ed0b", "rebuild-changes.txt").lines().collect::<Vec<_>>());
}

#[test]
fn a_configuration_keeps_its_extender_and_the_recorded_answers_replay() {
    let config = json("check-config tests/compatibility/d8f43412/extenders.yaml -o json");
    assert_eq!(config["extenders"][0], "http://127.0.0.1:35681/scheduler");

    let report = json("replay tests/compatibility/d8f43412/extenders.jsonl -o json");
    assert!(report["effects"] == 3 && report["divergence"].is_null(), "{report}");
}

/// The move waits for a LimitRange and a quota, is proposed because of a policy, and then starts.
#[test]
fn rules_of_admission_that_stand_as_custom_resources_replay_to_the_same_effects() {
    let report = json("replay tests/compatibility/1fad79d4/admission.jsonl -o json");
    assert!(report["effects"] == 21 && report["divergence"].is_null(), "{report}");
}

#[test]
fn a_configuration_keeps_its_rules_and_their_recording_replays() {
    let folder = "tests/compatibility/8fc23564";
    let written: Value = serde_saphyr::from_str(&read("8fc23564", "rules.yaml")).unwrap();
    let opened = json(&format!("check {folder}/rules.yaml -o json"));
    let rules = &written["profiles"][0]["pluginConfig"][0]["args"];
    assert!(is_within(rules, &opened["profiles"][0]["args"]["Rules"]), "{opened}");

    let report = json(&format!("replay {folder}/rules.jsonl -o json"));
    assert!(report["effects"] == 4 && report["divergence"].is_null(), "{report}");
}

#[test]
fn a_dump_keeps_the_installed_profiles_and_answers_for_their_rules() {
    let file = "tests/compatibility/8fc23564/profiles.json";
    let old: Value = serde_json::from_str(&read("8fc23564", "profiles.json")).unwrap();
    let again = json(&format!("dump --snapshot {file}"));
    assert!(is_within(&old["items"], &again["items"]), "{again}");

    run("why shop/orders-2", &[file]).says("rule fast-disks");
}

#[test]
fn a_preset_keeps_the_field_that_shows_its_health() {
    let folder = unpacked("8fc23564", "inputs.tar.gz", "health").join("config/presets");
    let text = fs::read_to_string(folder.join("elasticsearch-eck.yaml")).unwrap();
    let resource = Preset::parse("elasticsearch-eck", &text).unwrap().custom_resource.unwrap();
    assert_eq!(resource.health.as_deref(), Some("status.health"));
}

#[test]
fn restored_pods_lose_no_field_and_are_one_database() {
    let file = "tests/compatibility/c62d7c62/restored.json";
    let old: Value = serde_json::from_str(&read("c62d7c62", "restored.json")).unwrap();
    let again = json(&format!("dump --snapshot {file}"));
    assert!(is_within(&old["items"], &again["items"]), "{again}");

    let group = &json(&format!("--snapshot {file} -o json"))["groups"][0];
    assert!(group["placed"] == 3 && group["canLose"] == 1, "{group}");
}

#[test]
fn an_accept_file_keeps_its_whole_reasons() {
    let folder = "tests/compatibility/c62d7c62";
    let report =
        json(&format!("--snapshot {folder}/dump.json --accept {folder}/accept.txt -o json"));
    let reasons = [0, 1].map(|index| &report["accepted"][index]["reason"]);
    assert_eq!(reasons, ["plan: move in March", "see ticket #123"]);
}

#[test]
#[ignore = "needs more time"]
fn an_accept_file_keeps_accepting_its_obstacle() {
    let folder = "tests/compatibility/0d72ada3";
    let line = format!("what-if upgrade {folder}/obstacle.json --fail-on blocked -o json");
    run(&line, &[]).exits(1);
    let answer = run(&line, &["--accept", &format!("{folder}/accept.txt")]);
    answer.exits(0);

    let old: Value = serde_json::from_str(&read("0d72ada3", "upgrade.json")).unwrap();
    for field in ["/outcome", "/obstacles/0/kind", "/obstacles/0/object", "/obstacles/0/accepted"] {
        assert_eq!(answer.json().pointer(field), Some(old.pointer(field).unwrap()));
    }
}

#[test]
fn stored_answers_decide_the_verdict() {
    let file = "tests/compatibility/9183ded6/answers.json";
    let report = json(&format!("--snapshot {file} --if-lost zone=c -o json"));
    assert_eq!(report["ifLost"]["groups"][0]["group"], "shop/adjacent/masters");
    assert_eq!(report["groups"][0]["basis"]["isAnswered"], true);
}

#[test]
fn a_short_experiment_has_the_same_nodes_and_databases() {
    let report = json("simulate tests/compatibility/9183ded6/short.yaml -o json");
    let cpu = &report["utilisation"]["cpu"];
    let found = [&report["databases"], &report["placed"], &cpu["requested"], &cpu["allocatable"]];
    assert_eq!(found, [6, 16, 32_000, 64_000]);
}

#[test]
fn a_dump_gets_the_same_verdict() {
    for release in releases("dump.json").unique_by(|release| read(release, "dump.json")) {
        let file = format!("tests/compatibility/{release}/dump.json");
        let report = json(&format!("--snapshot {file} -o json"));
        let findings = report["findings"].as_array().unwrap().iter();
        let stopped = findings.filter(|finding| finding["takesQuorum"] == true);
        let stopped: Vec<&Value> = stopped.map(|finding| &finding["group"]).collect();
        assert_eq!(stopped, ["billing/ledger/pxc", "shop/queue/nodes"]);
    }
}

#[test]
#[ignore = "needs more time"]
fn preset_files_are_read_and_find_their_databases() {
    for release in releases("inputs.tar.gz") {
        let expected = if release == OLDEST { 7 } else { 8 };
        let file = format!("tests/compatibility/{release}/dump.json");
        let folder = unpacked(&release, "inputs.tar.gz", "presets").join("config/presets");
        let mut count = 0;
        for preset in fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path()) {
            let name = preset.file_stem().unwrap().to_str().unwrap();
            Preset::parse(name, &fs::read_to_string(&preset).unwrap()).unwrap();
            count += 1;
        }
        assert!(count > 60, "{count}");

        let report = json(&format!("--snapshot {file} --presets {} -o json", folder.display()));
        let groups = report["groups"].as_array().unwrap();
        assert!(
            groups.len() == expected && groups.iter().all(|group| group["preset"].is_string()),
            "{report}"
        );
    }
}

#[test]
fn configurations_open() {
    for release in releases("config.yaml") {
        let config = json(&format!("check-config {} -o json", path(&release, "config.yaml")));
        assert_eq!(config["profiles"][0]["schedulerName"], "quorate", "{release}");
    }
}

#[test]
#[ignore = "needs more time"]
fn timelines_play() {
    for release in releases("inputs.tar.gz") {
        let file = format!("tests/compatibility/{release}/dump.json");
        let folder =
            unpacked(&release, "inputs.tar.gz", "timeline").join("simulations/service-catalog");
        let report = json(&format!(
            "simulate --snapshot {file} --timeline {} --compare parity -o json",
            folder.display()
        ));

        let row = &report["compare"][0];
        assert!(report["days"] == 30 && row["exposedSeconds"].as_u64() > Some(0), "{report}");
        if releases("timeline-fields.txt").any(|name| name == release) {
            let found = fields(&report, "");
            let released = read(&release, "timeline-fields.txt");
            assert_eq!(released.lines().find(|field| !found.contains(*field)), None);
        }
    }
}

#[test]
fn all_chart_values_exist() {
    let names = |values: &str| fields(&serde_saphyr::from_str(values).unwrap(), "");
    let current = names(include_str!("../../deploy/chart/values.yaml"));
    for release in releases("installation.tar.gz") {
        let file =
            unpacked(&release, "installation.tar.gz", "chart").join("deploy/chart/values.yaml");
        let released = names(&fs::read_to_string(file).unwrap());
        let lost = released.difference(&current).find(|name| !may_be_gone(&name[1..]));
        assert_eq!(lost, None, "{release}");
    }
}
