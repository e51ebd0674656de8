//! What all commands have in common: the width of their text, their formats, how they select
//! databases, and how they name mistakes.

use std::path::{Path, PathBuf};

use itertools::Itertools;
use quorate::internal::testing::one_in;
use serde_json::Value;

use crate::clusters::newcomer::{newcomer, required};
use crate::clusters::objects::DEMO;
use crate::command::{Answer, refused, run};

const COLUMNS: usize = 80;

fn cases() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/cases");
    let cases = std::fs::read_dir(folder).unwrap().map(|case| case.unwrap().path());
    let dumps = cases.map(|case| case.join("dump.json")).filter(|dump| dump.is_file());
    dumps.sorted().collect()
}

#[test]
#[ignore = "needs many seeds"]
fn text_fits_80_columns_and_commands_stay_on_one_line() {
    let dumps = cases();
    assert!(dumps.len() > 20, "{}", dumps.len());
    let mut copied = 0;
    let sample = one_in(3);
    for dump in sample.of(dumps) {
        let dump = dump.to_str().unwrap();
        let commands =
            ["", "why", "plan", "plan --commands", "check", "--verbose", "simulate --verbose"];
        for command in commands {
            let answer = run(command, &["--snapshot", dump]).quiet();
            for line in answer.stdout.lines().filter(|line| line.chars().count() > COLUMNS) {
                // Only a command or an address is longer, so that it can be copied.
                let words = line.split_whitespace().filter(|word| *word != "{");
                let is_copied = words.take(2).any(|word| {
                    let mut programs = ["kubectl", "quorate", "echo"].iter();
                    word.starts_with("http") || programs.any(|program| word.ends_with(program))
                });
                assert!(is_copied, "{command} {dump}: {line}");
                copied += 1;
            }
        }
    }
    assert!(copied > sample.share(20), "{copied}");
}

#[test]
fn a_printed_command_works_when_it_is_copied() {
    let answer = run("--snapshot simulations/demo -n billing", &[]).quiet();
    answer.exits(1);
    assert!(
        answer.stdout.starts_with("The only database in namespace billing would stop"),
        "{answer}"
    );
    let follow = |shown: &str| {
        let (_, copied) = shown.lines().find_map(|line| line.split_once("quorate fix ")).unwrap();
        run(&format!("fix {copied}"), &[]).quiet()
    };

    let patch = "kubectl patch --namespace billing perconaxtradbcluster.pxc.percona.com ledger";
    follow(&answer.stdout).exits(0).prints(patch);
}

#[test]
fn a_missing_member_leads_to_the_reason_why_it_waits() {
    let dump = "tests/data/cases/10-scylla-cleanup/dump.json";
    let pod = "scylla/sct-cluster-us-east1-r1-3";
    for command in ["", "fix sct-cluster", "plan"] {
        run(command, &["--snapshot", dump])
            .quiet()
            .prints(&format!("quorate why {pod} --snapshot {dump}"));
    }
    run("why", &[pod, "--snapshot", dump]).quiet().prints("Pending: ");
}

#[test]
fn shells_and_man_get_their_files_from_the_commands() {
    for shell in ["bash", "zsh", "fish"] {
        run("completion", &[shell]).quiet().prints("what-if");
    }
    let page = run("man", &[]).quiet();
    assert!(page.stdout.starts_with(".ie") || page.stdout.contains(".TH quorate"), "{page}");
}

#[test]
fn a_namespace_that_does_not_exist_is_an_error() {
    refused("-n nosuch --snapshot simulations/demo", &[])
        .says("there is no namespace nosuch in simulations/demo");
}

#[test]
fn errors_name_the_mistake_on_one_short_line() {
    for (arguments, expected) in [
        (&["--snapshot", "simulations/demo/nodes.yaml"][..], "nodes.yaml has no pods."),
        (&["--accept", "README.md", "--snapshot", DEMO], "line 3: expected lines such as"),
        (&["check-config", "deploy/rbac.yaml"], "is a dump or a manifest"),
        (&["what-if", "lose", "b", "--snapshot", DEMO], "b: expected KEY=VALUE"),
        (&["fix", "shop/quue", "--snapshot", DEMO], "\"shop/quue\": try shop/queue\n"),
        (&["why", "shop/queue-server", "--snapshot", DEMO], "server\": try shop/queue-server-0, "),
    ] {
        let Answer { stdout, stderr, .. } = refused("", arguments);
        assert!(stdout.is_empty() && stderr.contains(expected), "{arguments:?}: {stderr}");
        assert!(!stderr.contains("\\n"), "{stderr}");
    }
}

#[test]
#[ignore = "needs more time"]
fn databases_are_selected_by_name_or_by_labels() {
    run("audit queue --demo", &[])
        .exits(1)
        .shows(&["The selected database", "shop/queue"], &["ledger"]);
    run("audit shop/catalog --demo", &[])
        .exits(0)
        .shows(&["No selected", "✓ shop/catalog"], &["queue"]);
    run("-l app.kubernetes.io/instance=ledger --demo", &[])
        .exits(1)
        .says("billing/ledger")
        .omits("queue");
    run("plan shop/queue --demo", &[])
        .exits(1)
        .shows(&["queue-server-1", "shop/queue --commands"], &["ledger"]);
    run("why shop/orders --demo", &[]).exits(0).says("shop/orders-3");
    run("why shop/queue --demo", &[])
        .exits(0)
        .says("No pod of the selected databases")
        .omits("orders");
    refused("audit shop/quue --demo", &[]).says("try shop/queue");
    refused("-l app=none --demo", &[]).says("no pod of a database matches");
    refused("audit queue -l app=none --demo", &[]).says("no pod of shop/queue matches");
    refused("audit shop/queue -n billing --demo", &[])
        .says("in namespace billing: found no database");

    // The policy of another database is not unused.
    let policy = required();
    let both = format!(
        "--snapshot simulations/demo/catalog.yaml --snapshot @zone-a.json --snapshot {policy}"
    );
    newcomer(&format!("audit catalog -v {both}")).exits(0).omits("PlacementPolicy");
}

#[test]
#[ignore = "needs more time"]
fn yaml_has_the_same_values_as_json() {
    let commands = ["audit", "plan", "why", "fix queue", "what-if drain b1", "check", "simulate"];
    let lines = commands.iter().map(|command| format!("{command} --demo"));
    for line in lines.chain(["version".to_owned(), "presets".to_owned()]) {
        let [json, yaml] = ["json", "yaml"].map(|format| run(&line, &["-o", format]).stdout);
        assert!(!yaml.starts_with(['{', '[']), "{line}");
        // JSON is YAML too. Two parsers could round a number differently.
        let [json, yaml] = [json, yaml].map(|text| serde_saphyr::from_str::<Value>(&text).unwrap());
        assert!(yaml == json, "{line}");
    }
    assert_eq!(run("version", &[]), run("--version", &[]));
}
