//! The program shows its demos without any file, and its help leads with the commands for users.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use crate::command::{Answer, program, run, saved_folder};

#[test]
fn the_built_in_demos_are_those_of_the_repository() {
    let empty = saved_folder(&[]);

    for (command, files) in
        [("audit", "--snapshot=simulations/demo"), ("plan", "--snapshot=simulations/demo")]
    {
        let mut demo = program(command, &["--demo", "--output=json"]);
        let demo = Answer::of(demo.current_dir(&empty).env("TMPDIR", &empty));
        assert!(demo.stdout.starts_with('{'), "{demo}");
        assert!(demo == run(command, &[files, "--output=json"]), "{command}");
    }
    assert_eq!(fs::read_dir(&empty).unwrap().count(), 0, "no temporary file stays");
}

#[test]
fn help_does_not_list_the_tools_for_testing_or_second_ways() {
    let help = |command| run(command, &["--help"]).stdout;
    let text = help("") + &help("simulate");

    let text = text + &help("presets") + &help("bench");
    for feature in ["--demo", "--shard <", "--merge <", "\n  engines", "\n  core"] {
        assert!(text.contains(feature), "{feature}: {text}");
    }
    assert!(!help("check").contains("--manifests"));
    for tool in ["conformance", "--faults", "--plant", "--if-lost", "explain"] {
        assert!(!text.contains(tool), "{tool}: {text}");
    }
}

fn printed(line: &str) -> String {
    run(line, &[]).quiet().stdout.replace(env!("CARGO_BIN_EXE_quorate"), "quorate")
}

#[test]
#[ignore = "needs more time"]
fn each_answer_fits_one_screen() {
    for (line, lines_max) in [("simulate --seed 0", 45), ("plan", 45), ("fix billing/ledger", 35)] {
        let text = printed(&format!("{line} --demo"));
        assert!(text.lines().count() <= lines_max, "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        assert!(!text.contains("kubectl") && !text.contains("decisionsHash"), "{text}");
    }
    assert!(printed("simulate --demo --seed 0 -v").contains("decisionsHash"));
}

#[test]
fn the_simulation_shows_the_databases_of_the_audit_twice_and_counts_the_marks() {
    let rows = |text: &str| -> Vec<(char, String)> {
        let rows = text.lines().filter(|line| line.starts_with(['✓', '✗', '!']));
        rows.map(|row| (row.chars().next().unwrap(), row.split(' ').nth(1).unwrap().to_owned()))
            .collect()
    };
    let names = |rows: &[(char, String)]| rows.iter().map(|row| row.1.clone()).collect();
    let text = printed("simulate --demo --seed 0");
    let (theirs, ours) = text.split_once("With Quorate:").unwrap();
    let audited: BTreeSet<String> = names(&rows(&printed("--demo")));
    assert_eq!([names(&rows(theirs)), names(&rows(ours))], [audited.clone(), audited]);

    assert!(rows(ours).iter().all(|(mark, _)| *mark == '✓'), "{text}");
    let stopped = rows(theirs).into_iter().filter(|(mark, _)| *mark == '✗');
    let stopped: BTreeSet<String> =
        stopped.map(|(_, name)| name.split('/').take(2).collect()).collect();
    let verdict =
        format!("{} of 6 databases would stop with kube-scheduler, and none with", stopped.len());
    assert!(Vec::from_iter(text.lines().take(2)).join(" ").contains(&verdict), "{text}");
}

#[test]
#[ignore = "needs more time"]
fn the_last_command_shows_the_scores_that_have_decided() {
    let text = printed("simulate --demo");
    let command = text.lines().last().unwrap().trim().strip_prefix("quorate ").unwrap();
    assert!(printed(command).contains("QuorumSpread"), "{command}");

    let report: Value = serde_json::from_str(&printed("simulate --demo -o json")).unwrap();
    for pod in report["pods"].as_array().unwrap().iter().step_by(4) {
        let [name, node] = ["name", "node"].map(|field| pod[field].as_str().unwrap());
        let text = printed(&format!("simulate --demo --why {name}"));
        let table = text.split_once("best nodes").unwrap().1.lines().skip(2);
        let scores: Vec<Vec<&str>> = table.map(|row| row.split_whitespace().collect()).collect();
        // The table has five nodes, so with more equal ones it can lack the chosen one.
        let nodes: Vec<_> =
            scores.iter().filter(|row| row.first().is_some_and(|name| name.len() == 2)).collect();
        let chosen = nodes.iter().find(|row| row[0] == node).or(nodes.last()).unwrap();
        assert_eq!(chosen[1], nodes[0][1], "{text}");
    }
}
