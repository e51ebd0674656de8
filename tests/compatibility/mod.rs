//! What was written against a release keeps working.
//!
//! Each release has a folder, which never changes. `installation.tar.gz` is its `deploy/` and
//! `config/quorate.yaml`, and `custom_plugin.rs.in` its example without the first comment. The
//! lists of 1a58461 come from its source, the later ones from the programs. The recordings are
//! synthetic; the program of 81d88c8 replays its own without a difference, and e0ed4b8 has the same
//! format. `inputs.tar.gz` has the presets and the timeline of a release, and `dump.json` is what
//! its `quorate dump --demo` wrote. The recording of 1ead4f7 has presets and the settings of holds
//! and repair, and its program replays it without a difference. `hold.json`, `anchor.json` and
//! `placeholder.json` are pods that its scheduler asked for, completed as a cluster stores them.
//! The daemon of 9183ded6 wrote the wait in `waiting.json` on a real API server, and `answers.json`
//! is its dump of a Redis Cluster that has answered.
//! `rebuild.json` is the dump by 53e1ed0b of an etcd whose rebuild has stopped after the deletion
//! of the claim, with the patches of its plan applied offline. `rebuild-changes.txt` has the
//! changes with which it finishes that rebuild.
//! The daemon of d8f43412 recorded `extenders.jsonl` on a real API server, with `extenders.yaml`
//! and a stand-in extender. `volume.json` has the objects of that server after the daemon has
//! ordered a volume, with its hold.
//! `restored.json` is the dump by c62d7c62 of a real API server, after its daemon has placed pods
//! without owners, as after a restore. `failover.json` is its dump of a database without a working
//! primary.
//! `upgrade.json` is the forecast by 0d72ada3 for its dump `obstacle.json` and its `accept.txt`.
//! From that release on, `record.py` writes the other files. `.ci/api` checks `plugin-api.txt`.

mod files;
mod installations;
mod plugins;
mod stored;

use std::collections::{BTreeMap, BTreeSet};

use clap::CommandFactory;
use serde_json::Value;

use crate::command::{quorate, tested_presets};

/// The releases that have this file.
fn releases(file: &str) -> impl Iterator<Item = String> {
    let folders = std::fs::read_dir(path("", "")).unwrap().map(|entry| entry.unwrap());
    let folders = folders.filter(|folder| folder.path().join(file).exists());
    let names = BTreeSet::from_iter(folders.map(|it| it.file_name().into_string().unwrap()));
    assert!(names.len() > 5, "{file}: {names:?}");
    names.into_iter()
}

/// This file of all releases, one after the other.
fn read_all(file: &str) -> String {
    releases(file).map(|release| read(&release, file)).collect()
}

fn path(release: &str, file: &str) -> String {
    format!("{}/tests/compatibility/{release}/{file}", env!("CARGO_MANIFEST_DIR"))
}

fn read(release: &str, file: &str) -> String {
    std::fs::read_to_string(path(release, file)).unwrap()
}

fn json(line: &str) -> Value {
    let output = quorate(&line.split(' ').collect::<Vec<_>>());
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{line}: {output:?}"))
}

/// The paths of all fields, such as `.groups[].size`.
fn fields(value: &Value, path: &str) -> BTreeSet<String> {
    match value {
        Value::Array(items) => {
            items.iter().flat_map(|item| fields(item, &format!("{path}[]"))).collect()
        }
        Value::Object(object) => object
            .iter()
            .map(|(name, value)| (format!("{path}.{name}"), value))
            .flat_map(|(path, value)| fields(value, &path).into_iter().chain([path]))
            .collect(),
        _ => BTreeSet::new(),
    }
}

#[test]
fn all_commands_and_flags_exist() {
    let mut program = quorate::cli::Cli::command();
    program.build();
    for line in read_all("flags.txt").lines() {
        let (flags, names): (Vec<_>, Vec<_>) =
            line.split(' ').partition(|word| word.starts_with('-'));
        let command =
            names.iter().fold(&program, |outer, name| outer.find_subcommand(name).expect(line));

        let mut known = BTreeSet::new();
        for argument in command.get_arguments() {
            let long = argument.get_all_aliases().into_iter().flatten().chain(argument.get_long());
            known.extend(long.map(|name| format!("--{name}")));
            known.extend(argument.get_short().map(|letter| format!("-{letter}")));
        }
        for flag in flags {
            assert!(known.contains(flag), "{names:?} lacks {flag}");
        }
    }
}

#[test]
fn all_json_fields_exist() {
    let mut promised: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for release in releases("fields.yaml") {
        let commands: BTreeMap<String, BTreeMap<String, String>> =
            serde_saphyr::from_str(&read(&release, "fields.yaml")).unwrap();
        for (command, objects) in commands {
            let paths = objects.iter().flat_map(|(object, names)| {
                names.split(' ').map(|name| format!("{}.{name}", object.trim_end_matches('.')))
            });
            promised.entry(command).or_default().extend(paths);
        }
    }

    let mut missing = Vec::new();
    for (command, mut paths) in promised {
        paths = &paths - &fields(&json(&command), "");
        // The fields of a step that replaces a volume occur only with a tested procedure.
        if !paths.is_empty() && command.contains("/dump.json") {
            let command = format!("{command} --presets {}", tested_presets());
            paths = &paths - &fields(&json(&command), "");
        }
        missing.extend(paths.into_iter().map(|path| (command.clone(), path)));
    }
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn the_first_schema_of_the_audit_has_its_types_and_names() {
    let [old, new] =
        ["json-v1", "json"].map(|format| json(&format!("--snapshot simulations/demo -o {format}")));
    assert_eq!(old["schema"], "quorate.dev/audit/v1");
    assert_eq!(
        old["findings"][0]["remedy"].as_str().unwrap(),
        new["findings"][0]["remedy"]["text"]
    );
    assert_eq!(old["groups"][0]["tolerance"].as_u64().unwrap(), new["groups"][0]["canLose"]);
    assert!(old["groups"].as_array().unwrap().iter().any(|group| group["rule"] == "nMinusOne"));
}

#[test]
fn all_metrics_exist() {
    for name in read_all("metrics.txt").lines() {
        assert!(quorate::metrics::families().iter().any(|family| family.name == name), "{name}");
    }
}

#[test]
fn recordings_replay_to_the_same_calls() {
    for release in releases("recording.jsonl") {
        let report =
            json(&format!("replay tests/compatibility/{release}/recording.jsonl --output json"));
        assert!(report["effects"] == 2 && report["divergence"].is_null(), "{release}: {report}");
    }
}
