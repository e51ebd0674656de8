//! The order, the counts and the costs that a plan shows.

use crate::clusters::newcomer::newcomer;
use crate::clusters::objects::DEMO;
use crate::command::{Dump, json, run, tested_presets};

#[test]
fn a_plan_names_databases_that_are_down_and_can_lose_nothing() {
    let plan = Dump::of("placement/racks-scylla").without(&["sc-dc1-r2"]).json("plan");
    assert_eq!(plan["remaining"][0]["database"], "s/sc/dc1");
}

#[test]
fn a_plan_counts_databases_and_not_their_parts() {
    assert_eq!(json("plan --snapshot", &[DEMO])["databases"], 6);
}

#[test]
fn a_move_is_one_line_with_its_cost() {
    let copy = "gets a new volume and copies all data.";
    let ledger = format!("{copy} 2. billing/ledger-pxc-1: b4 → a4, {copy}");
    let tested = |line: &str| format!("{line} --presets {}", tested_presets());
    let moves = ["1. shop/queue-server-1: a2 → c4", &ledger, "taints up to", "add --apply"];
    run(&tested("plan --demo"), &[]).exits(0).shows(&moves, &[]);
    run(&tested("fix shop/queue --demo"), &[])
        .exits(0)
        .shows(&[copy, "loses its claim", "The members restart"], &[]);
    run(&tested("plan --demo --commands"), &[])
        .exits(0)
        .says("kubectl delete --namespace billing pvc/");
    let untested = ["deletes the classic queues", "not been tried on the real"];
    run("plan --demo", &[]).exits(0).shows(&untested, &["--apply"]);
    run("fix shop/queue --demo", &[])
        .exits(0)
        .says("a person has to make")
        .says("queue --commands --demo");

    let no_claim = "restarts and loses any data that it keeps on its node";
    newcomer("plan --snapshot @zone-a.json").exits(0).says(no_claim).omits("loses its claim");
    let unproven = ["a person has to make this move", "knows no commands", "free storage"];
    Dump::of("reports/no-free-storage-plan").ask("plan").exits(0).shows(&unproven, &["--apply"]);
}

#[test]
fn a_long_plan_names_the_command_for_the_rest() {
    let plan = "plan --snapshot @worst-hidden.json";
    newcomer(plan)
        .exits(0)
        .shows(&["20. shop/", "2 more moves:", "plan --verbose"], &["21. shop/"]);
    newcomer(&format!("{plan} -v")).exits(0).says("22. shop/").omits("more moves");
}

#[test]
fn a_plan_starts_with_the_worst_database() {
    newcomer("plan --snapshot @worst-hidden.json").exits(0).says("1. shop/worst-");
}
