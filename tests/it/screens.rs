//! What a new user sees and types: the first screen of each answer, exit codes, and the habits of
//! kubectl.

use std::fs;
use std::process::Command;

use serde_json::Value;

use crate::command::quorate;

const INPUTS: &str = "tests/data/newcomer";

/// The exit code, and all output on one line. `@` stands for the folder of the inputs.
fn run(line: &str) -> (i32, String) {
    let line = line.replace('@', &format!("{INPUTS}/"));
    let output = quorate(&line.split(' ').collect::<Vec<_>>());
    let text = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
    (output.status.code().unwrap(), text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The command ends with this code, and prints each part, except those that start with `-`.
#[track_caller]
fn check(line: &str, code: i32, parts: &[&str]) {
    let (found, text) = run(line);
    assert_eq!(found, code, "{line}: {text}");
    for part in parts {
        match part.strip_prefix('-') {
            Some(unwanted) => assert!(!text.contains(unwanted), "{unwanted:?} in {text}"),
            None => assert!(text.contains(part), "no {part:?} in {text}"),
        }
    }
}

fn input(name: &str) -> String {
    fs::read_to_string(format!("{INPUTS}/{name}")).unwrap()
}

fn written(name: &str, text: &str) -> String {
    let file = format!("{}/screens-{name}", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&file, text).unwrap();
    file
}

/// A policy that requires the zones for `ledger`.
fn required(name: &str) -> String {
    let policy = "{apiVersion: quorate.dev/v1alpha1, kind: PlacementPolicy, metadata: {name: \
                  ledger, namespace: shop}, spec: {selector: {matchLabels: {app: ledger}}, rule: \
                  majority, levels: [{key: topology.kubernetes.io/zone, mode: Required}]}}";
    written(name, policy)
}

#[test]
fn a_move_is_one_line_with_its_cost() {
    let copy = "gets a new volume and copies all data.";
    let ledger = format!("{copy} 2. billing/ledger-pxc-1: b4 → a4, {copy}");
    let tested = |line: &str| format!("{line} --presets {}", crate::command::tested_presets());
    let moves = ["1. shop/queue-server-1: a2 → c4", &ledger, "taints up to", "add --apply"];
    check(&tested("plan --demo"), 0, &moves);
    check(&tested("fix shop/queue --demo"), 0, &[copy, "loses its claim", "The members restart"]);
    check(&tested("plan --demo --commands"), 0, &["kubectl delete --namespace billing pvc/"]);
    let untested = ["deletes the classic queues", "not been tried on the real", "---apply"];
    check("plan --demo", 0, &untested);
    check("fix shop/queue --demo", 0, &["a person has to make", "queue --commands --demo"]);

    let no_claim = "restarts and loses any data that it keeps on its node";
    check("plan --snapshot @zone-a.json", 0, &[no_claim, "-loses its claim"]);
    let unproven =
        ["a person has to make this move", "knows no commands", "free storage", "---apply"];
    check("plan --snapshot tests/data/reports/no-free-storage-plan.json", 0, &unproven);
}

#[test]
fn a_long_plan_names_the_command_for_the_rest() {
    let plan = "plan --snapshot @worst-hidden.json";
    check(plan, 0, &["20. shop/", "-21. shop/", "2 more moves:", "plan --verbose"]);
    check(&format!("{plan} -v"), 0, &["22. shop/", "-more moves"]);
}

#[test]
fn the_map_starts_with_the_worst_database() {
    check("--snapshot @worst-hidden.json", 1, &["stops without ✗ shop/worst/members"]);
}

#[test]
fn a_plan_starts_with_the_worst_database() {
    check("plan --snapshot @worst-hidden.json", 0, &["1. shop/worst-"]);
}

#[test]
fn a_cluster_in_one_zone_is_told_so() {
    let line = "All nodes are in zone a. If it fails, all databases stop.";
    for command in ["audit", "plan", "audit -o html"] {
        check(&format!("{command} --snapshot @one-zone.json"), 0, &[line]);
    }
    check("--demo", 1, &["-All nodes are in"]);
}

#[test]
fn a_database_that_can_lose_nothing_fails_a_job_on_request() {
    let single = "tests/data/cases/03-cnpg-single/dump.json";
    for dump in ["@fixed-primary.json", single] {
        check(&format!("--snapshot {dump}"), 0, &[]);
        check(&format!("--snapshot {dump} --fail-on fragile"), 1, &[]);
        check(&format!("--snapshot {dump} --fail-on fragile -o junit"), 1, &["<failure"]);
    }
    check("--demo --fail-on fragile", 0, &[]);

    let accept = written("single.yaml", "bank/notices-db: only a cache");
    let one = format!("audit bank/notices-db --snapshot {single} --fail-on fragile");
    check(&one, 1, &[]);
    check(&format!("{one} --accept {accept}"), 0, &["only a cache"]);
}

#[test]
fn the_name_of_the_scheduler_alone_guarantees_nothing() {
    let line = "--manifests @names-quorate.yaml --snapshot @zone-a.json --fail-on not-guaranteed";
    check(line, 1, &["mode: Required", "found no ready pod of it"]);
    let policy = required("guarantee.yaml");
    check(&format!("{line} --snapshot {policy}"), 0, &["guarantee the spread"]);

    // Other schedulers do not read policies.
    let other = written("other.yaml", &input("names-quorate.yaml").replace("quorate", "other"));
    check(&format!("{line} --snapshot {policy}").replace("@names-quorate.yaml", &other), 1, &[]);
}

#[test]
fn a_drain_can_gate_an_upgrade() {
    check("what-if drain a1 a2 --demo", 0, &["shop/queue/nodes may stop"]);
    check("what-if drain a1 a2 --demo --fail-on stop", 1, &[]);
    check("what-if drain b1 b2 b3 b4 --demo --fail-on stop", 1, &["pxc would stop"]);
    check("what-if drain c3 --demo --fail-on stop,blocked", 0, &[]);

    let blocked = "what-if drain ip-11 --snapshot tests/data/cases/03-cnpg-single/dump.json";
    check(&format!("{blocked} --fail-on blocked"), 1, &["would not complete"]);
}

#[test]
fn the_page_lists_accepted_findings_with_their_reasons() {
    check("--snapshot @zone-a.json --accept @accept.yaml -o html", 0, &["moves in March"]);
}

#[test]
#[ignore = "needs an optimized build"]
fn nodes_are_named_and_selected_as_in_kubectl() {
    for (line, same) in [
        ("what-if drain node/a1 nodes/a2", "what-if drain a1 a2"),
        ("what-if drain -l topology.kubernetes.io/zone=c", "what-if drain c1 c2 c3 c4"),
        ("what-if lose node/a1", "what-if lose node=a1"),
    ] {
        assert_eq!(run(&format!("{line} --demo")), run(&format!("{same} --demo")));
    }
    check("what-if drain -l pool=db --demo", 2, &["no node matches pool"]);
}

#[test]
fn databases_are_selected_by_name_or_by_labels() {
    check("audit queue --demo", 1, &["The selected database", "shop/queue/nodes", "-ledger"]);
    check("audit shop/catalog --demo", 0, &["No selected", "✓ shop/catalog", "-queue"]);
    check("-l app.kubernetes.io/instance=ledger --demo", 1, &["billing/ledger", "-queue"]);
    check("plan shop/queue --demo", 0, &["1. shop/queue", "-ledger", "shop/queue --commands"]);
    check("why shop/orders --demo", 0, &["shop/orders-3 waits"]);
    check("why shop/queue --demo", 0, &["No pod of the selected databases", "-orders"]);
    check("audit shop/quue --demo", 2, &["try shop/queue"]);
    check("-l app=none --demo", 2, &["no pod of a database matches"]);
    check("audit queue -l app=none --demo", 2, &["no pod of shop/queue matches"]);
    check("audit shop/queue -n billing --demo", 2, &["in namespace billing: found no database"]);

    // The policy of another database is not unused.
    let policy = required("selected.yaml");
    let both = format!(
        "--snapshot simulations/demo/catalog.yaml --snapshot @zone-a.json --snapshot {policy}"
    );
    check(&format!("audit catalog -v {both}"), 0, &["-PlacementPolicy"]);
}

#[test]
#[ignore = "needs an optimized build"]
fn yaml_has_the_same_values_as_json() {
    let commands = ["audit", "plan", "why", "fix queue", "what-if drain b1", "check", "simulate"];
    let lines = commands.iter().map(|command| format!("{command} --demo"));
    for line in lines.chain(["version".to_owned(), "presets".to_owned()]) {
        let [json, yaml] = ["json", "yaml"].map(|format| {
            let arguments: Vec<&str> = line.split(' ').chain(["-o", format]).collect();
            String::from_utf8(quorate(&arguments).stdout).unwrap()
        });
        assert!(!yaml.starts_with(['{', '[']), "{line}");
        // JSON is YAML too. Two parsers could round a number differently.
        let [json, yaml] = [json, yaml].map(|text| serde_saphyr::from_str::<Value>(&text).unwrap());
        assert!(yaml == json, "{line}");
    }
    assert_eq!(run("version"), run("--version"));
}

#[test]
fn of_several_dumps_the_last_copy_counts() {
    let moved = input("zone-a.json").replace("\"nodeName\": \"a2\"", "\"nodeName\": \"c1\"");
    let moved = written("moved.json", &moved);
    check(&format!("--snapshot {moved} --snapshot @zone-a.json"), 1, &["differ"]);
    check(&format!("--snapshot @zone-a.json --snapshot {moved}"), 0, &["differ"]);
    check(&format!("simulate --snapshot @zone-a.json --snapshot {moved}"), 0, &["differ"]);
}

#[test]
fn small_mistakes_are_named() {
    let presets = "--snapshot @zone-a.json --presets";
    check(&format!("{presets} @typo/ledger.yaml"), 1, &["the preset ledger matches no pod"]);
    let preset = input("typo/ledger.yaml").replace("ledgr", "ledger");
    check(&format!("{presets} {}", written("ledger.yaml", &preset)), 0, &["-matches no pod"]);
    let tab = written("tab.yaml", &preset.replace("  - name", "\t- name"));
    check(&format!("{presets} {tab}"), 2, &["line 4", "-\\n", "-<input>"]);

    check("check --manifests @names-quorate.yaml --example-zones", 2, &["checks an installation"]);
    let manifest = input("names-quorate.yaml");
    let kind = written("kind.yaml", &manifest.replace("StatefulSet", "Statefulset"));
    check(&format!("--manifests {kind} --example-zones"), 2, &["Statefulset", "-operator"]);

    let space = written("space.yaml", &manifest.replace("  name: ledger", "  name:\u{a0}ledger"));
    check(&format!("--manifests {space} --example-zones"), 2, &["line 6 has a no-break space"]);
    let space = written("title.yaml", &preset.replace("name: ledger", "name:\u{a0}ledger"));
    check(&format!("{presets} {space}"), 2, &["line 1 has a no-break space"]);
}

#[test]
fn endless_files_are_refused() {
    for flag in ["--accept", "--infrastructure"] {
        check(&format!("--demo {flag} /dev/zero"), 2, &["larger than 16777216 bytes"]);
    }
}

#[test]
#[ignore = "needs an optimized build"]
fn thousands_of_replicas_take_seconds() {
    // Without optimization, it takes 12 seconds of CPU time. Work for each pair would take minutes.
    let line =
        format!("ulimit -t 90; \"$0\" --example-zones --manifests {INPUTS}/replicas-4000.yaml");
    let output =
        Command::new("sh").args(["-c", &line, env!("CARGO_BIN_EXE_quorate")]).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.contains("not guarantee the spread"), "{output:?}");
}
