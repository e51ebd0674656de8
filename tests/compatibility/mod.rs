//! A program that follows the docs of a release keeps working, and stored data opens whole.
//! `README.md` says where each file comes from.

mod files;
mod installations;
mod stored;

/// The example plugin of the release compiles, and passes its own test.
#[allow(dead_code, reason = "its `main` is the whole program")]
mod plugin {
    include!("8fc23564/custom_plugin.rs.in");
}

use std::collections::{BTreeMap, BTreeSet};

use clap::CommandFactory;
use serde_json::Value;

use crate::command::{quorate, tested_presets};

/// The folders that have this file.
fn releases(file: &str) -> impl Iterator<Item = String> {
    let folders = std::fs::read_dir(path("", "")).unwrap().map(|entry| entry.unwrap());
    let folders = folders.filter(|folder| folder.path().join(file).exists());
    let names = BTreeSet::from_iter(folders.map(|it| it.file_name().into_string().unwrap()));
    assert!(!names.is_empty(), "no folder has {file}");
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

/// A flag, a metric or a value of the chart can end only with a step in the changelog. The steps
/// that lead to the first release name much that it still has, so they do not count.
fn may_be_gone(name: &str) -> bool {
    let changelog = include_str!("../../CHANGELOG.md");
    let (steps, _) = changelog.split_once("### Steps of an upgrade from 1fad79d4").unwrap();
    steps.contains(&format!("`{name}`"))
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
    let mut program = quorate::internal::cli::Cli::command();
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
            assert!(known.contains(flag) || may_be_gone(flag), "{names:?} lacks {flag}");
        }
    }
}

#[test]
#[ignore = "needs more time"]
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
        // Those of a move by hand occur only for a database that may give up a volume.
        if !paths.is_empty() && command.starts_with("fix shop/queue") {
            paths = &paths - &fields(&json(&command.replace("shop/queue", "billing/ledger")), "");
        }
        missing.extend(paths.into_iter().map(|path| (command.clone(), path)));
    }
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn all_metrics_exist() {
    let families = quorate::internal::metrics::families();
    for name in read_all("metrics.txt").lines() {
        assert!(families.iter().any(|family| family.name == name) || may_be_gone(name), "{name}");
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
