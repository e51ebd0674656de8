//! The first sentences and the map are true for the input.

use crate::child;
use crate::clusters::newcomer::newcomer;
use crate::command::{Dump, run};

const RACKS: &str = "tests/data/placement/racks-scylla.json";

#[test]
fn the_first_line_counts_databases_that_can_lose_no_member() {
    let answer = run("--snapshot tests/data/cases/03-cnpg-single/dump.json", &[]).quiet();
    answer.exits(0);
    assert!(answer.stdout.starts_with("3 of 4 databases have no redundancy"), "{answer}");
}

#[test]
fn nothing_reassures_when_all_databases_are_down() {
    let answer = run("--snapshot", &[RACKS]).quiet();
    answer.omits("would stop").omits("✓");

    answer.says("kubectl describe --namespace s statefulset/sc-dc1-r0");
}

#[test]
fn what_a_database_needs_is_not_called_copies_of_its_data() {
    Dump::case("12-fdb-coordinators").ask("audit").quiet().says("on 3 hosts");
}

#[test]
#[cfg(target_os = "linux")]
fn the_map_keeps_its_zones_at_60_columns() {
    let output = child::command("script")
        .args(["-qec", r#"stty rows 24 cols 60; "$QUORATE" --demo 2>/dev/null"#, "/dev/null"])
        .env("QUORATE", env!("CARGO_BIN_EXE_quorate"))
        .env("NO_COLOR", "1")
        .output()
        .unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let rows: Vec<&str> = text.lines().filter(|line| line.starts_with(['✗', '✓'])).collect();
    assert_eq!(rows.len(), 6, "{text}");
    assert!(rows.iter().all(|row| row.contains('●') && row.chars().count() <= 60), "{text}");
}

#[test]
fn the_map_starts_with_the_worst_database() {
    newcomer("--snapshot @worst-hidden.json").exits(1).says("weak point ✗ shop/worst");
}

#[test]
fn a_cluster_in_one_zone_is_told_so() {
    let line = "All nodes are in zone a. If it fails, all databases stop.";
    for command in ["audit", "plan", "audit -o html"] {
        newcomer(&format!("{command} --snapshot @one-zone.json")).exits(0).says(line);
    }
    run("--demo", &[]).exits(1).omits("All nodes are in");
}
