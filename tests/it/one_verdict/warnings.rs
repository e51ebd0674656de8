//! All commands give the same warnings, and name the same gaps in their input.

use serde_json::json;

use crate::command::{Dump, json, run};

#[test]
#[ignore = "needs more time"]
fn each_command_warns_of_a_mistyped_level() {
    let cluster = "tests/data/evidence/full-zone.yaml";
    let policy = "tests/data/evidence/misspelled-level.yaml";
    let add = format!("what-if add {cluster}");
    for command in ["audit", "plan", "simulate", "bench --seeds=1", "what-if lose zone=a", &add] {
        let expected = "PlacementPolicy default/pay does not work as written: spec.levels: zone";
        run(command, &["--snapshot", policy, "--snapshot", cluster]).mentions(expected);
    }
    run("why pay-1-2", &["--snapshot", cluster, "--snapshot", policy])
        .starts_with("Warning: the policy pay requires the level zone, but no");
}

#[test]
#[ignore = "needs more time"]
fn each_command_warns_of_a_profile_without_database_plugins() {
    let config = "tests/data/evidence/unprotected.yaml";
    run("check-config", &[config]).says("It needs base: database");
    let dump = Dump::of("evidence/race");
    for command in ["simulate", "bench --seeds=1", "why", "plan"] {
        dump.ask(&format!("{command} --config {config}")).mentions("protects no database");
    }
    dump.ask(&format!("check --config {config}")).mentions("protects no database").exits(1);
}

#[test]
fn plan_and_why_show_the_same_health_as_the_audit() {
    let unknown = Dump::of("inputs/node-without-zone");
    unknown.ask("plan").says("may be at risk").says("node a2 has no label");
    unknown.ask("why shop/ledger-0").says("! shop/ledger").says("node a2 has no label");
    Dump::of("day-two/zone-down").ask("why q/z0-0").says("✗ q/z0 ● ● ×");
}

#[test]
#[ignore = "needs more time"]
fn all_commands_name_the_same_unknown_databases() {
    for (input, expected) in [
        ("left-out.yaml", "MongoDBCommunity shop/m"),
        ("overlay", "shop/db"),
        ("room-of-a-sibling.json", "db/search"),
    ] {
        let lines = ["audit --snapshot", "what-if lose zone=a --snapshot", "simulate"];
        for line in lines.map(|line| format!("{line} tests/data/predictions/{input}")) {
            assert_eq!(json(&line, &[])["unknownDatabases"], json!([expected]), "{line}");
        }
    }
    let file = "tests/data/predictions/left-out.yaml";
    run("simulate", &[file]).starts_with("1 database could not be fully checked");
    run("what-if lose zone=a --snapshot", &[file]).says("shop/m");
    let bench = json("bench --seeds 1 --compare kube-scheduler", &[file]);
    assert_eq!(bench["clusters"][0]["unknown"], json!(["MongoDBCommunity shop/m"]));
}

#[test]
#[ignore = "needs more time"]
fn all_commands_ignore_volumes_that_a_dump_lacks() {
    let whole = Dump::case("07-cassandra-rack-pdb");
    let pod = "k8ssandra/shop-dc1-r3-sts-0";
    whole.ask(&format!("why {pod}")).quiet().says("fit on 1 of");
    for (kinds, missing) in [
        (&["PersistentVolume"][..], "PersistentVolumes"),
        (&["PersistentVolume", "PersistentVolumeClaim"], "PersistentVolumeClaims"),
    ] {
        let dump = whole.clone().without(kinds).file();
        let warning = format!("quorate: {dump} has no {missing}, so the result ignores volumes\n");
        for (command, expected) in [
            (&*format!("why {pod}"), "fit on 4 of"),
            ("plan --commands", "shop-dc1-r3-sts-0 to node n4"),
            ("what-if drain n3", "would complete"),
        ] {
            assert_eq!(run(command, &["--snapshot", &dump]).says(expected).stderr, warning);
        }
    }
}
