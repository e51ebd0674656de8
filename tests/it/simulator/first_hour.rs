//! What a new user tries first: comparisons, the reason for one decision, and the help.

use serde_json::json;

use super::{POOL, answer, check, experiment, run};

pub const HOUR: &str = "../first-hour";

pub fn text(line: &str) -> String {
    run(line).stdout
}

fn verdict(line: &str) -> String {
    let verdict = answer(line)["verdict"].as_str().unwrap().to_owned();
    let first = verdict.split(". ").next().unwrap();
    assert!(first.split_whitespace().count() <= 30, "{verdict}");
    verdict
}

#[test]
#[ignore = "needs more time"]
fn a_tie_reads_as_a_tie_and_the_table_shows_what_differs() {
    let line =
        format!("simulate {HOUR}/mongodb-fleet.yaml --compare {HOUR}/no-copysets.yaml,quorate");
    assert!(verdict(&line).ends_with(" or Quorate: a tie."), "{}", verdict(&line));
    check(&line, 0, &["chance that two failed", "25.0%", "66.7%"]);
    assert!(!text(&line).contains("emory"), "{}", text(&line));
    assert!(verdict(&format!("{line} --seeds 3")).ends_with(": a tie."));
}

#[test]
#[ignore = "needs more time"]
fn short_forms_have_primaries() {
    let rival = format!("{HOUR}/no-primary-balance.yaml");
    let report =
        answer(&format!("simulate {HOUR}/postgresql-fleet.yaml --compare {rival},quorate"));
    let primaries = |row: usize| &report["compare"][row]["primaries"];
    assert_eq!(primaries(1)["total"], 18);
    assert!(primaries(1)["max"].as_u64() < primaries(0)["max"].as_u64(), "{report}");

    let engines = ["mongodb", "redis", "valkey", "etcd", "mariadb"];
    let databases = engines.map(|engine| json!({"engine": engine}));
    let fields = format!("{}\ndatabases: {}", POOL, json!(databases));
    let report = answer(&format!("simulate {}", experiment("primaries.yaml", &fields)));
    assert_eq!(report["primaries"]["total"], 3);
}

#[test]
fn databases_that_can_lose_no_member_are_counted_apart() {
    let fields = "pools: [{name: db, zones: {a: 1, b: 1, c: 1}, cpu: 8, memory: 32Gi}]
databases: [{engine: etcd}, {engine: postgresql, size: 1, count: 2}]";
    let line = format!("simulate {}", experiment("fragile.yaml", fields));
    let expected = "2 databases would have no redundancy.";
    assert!(verdict(&line).starts_with(expected), "{}", verdict(&line));
    assert_eq!(answer(&line)["fragile"], 2);
}

#[test]
fn pending_pods_of_a_scale_step_are_reported() {
    let fields = "pools: [{name: db, zones: {a: 1, b: 1, c: 1}, cpu: 1, memory: 8Gi}]
databases: [{engine: etcd}]
scale: [{namespace: default, statefulSet: etcd-0, replicas: [5]}]";
    let line = format!("simulate {}", experiment("scaled.yaml", fields));
    check(&line, 0, &["2 of 5 pods stay Pending"]);
}

#[test]
#[ignore = "needs more time"]
fn the_verdict_of_a_month_is_one_short_sentence() {
    let verdict = verdict(&format!("simulate {HOUR}/cluster.yaml --timeline {HOUR}/month.yaml"));
    assert!(verdict.contains("your databases would be down"), "{verdict}");
    assert!(verdict.ends_with(" 1 of them could not be fully checked."), "{verdict}");
}

#[test]
#[ignore = "needs more time"]
fn a_decision_has_a_plain_reason_and_a_column_for_each_score_that_differs() {
    let line = "simulate ../../../simulations/small.yaml --why etcd-0-2";
    check(line, 0, &["on db-c-0, because zones a and b already have a member."]);

    let line = format!("simulate {HOUR}/cluster.yaml --why orders-1-1");
    check(&line, 0, &["because zone eu-west-1", "NodeResourcesFit gives"]);
    let text = text(&line);
    let header = text.lines().find(|line| line.contains("best nodes")).unwrap();
    assert!(header.contains("NodeResourcesFit") && !header.contains("TaintToleration"), "{text}");

    // kube-scheduler does not know the database.
    let rival = self::text(&format!("{line} --compare kube-scheduler"));
    assert!(rival.starts_with("kube-scheduler placed") && !rival.contains("because"), "{rival}");
}

#[test]
#[cfg(feature = "kubernetes")]
fn the_help_fits_a_screen_and_starts_with_the_main_job() {
    let help = text("--help").replace(env!("CARGO_BIN_EXE_quorate"), "quorate");
    assert!(help.lines().count() <= 24 && help.lines().all(|line| line.len() <= 80), "{help}");
    let commands = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    assert_eq!(commands.take(3).collect::<Vec<_>>(), ["run", "simulate", "bench"]);
    assert!(help.contains("Other commands: dump, presets"), "{help}");
}
