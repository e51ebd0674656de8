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
#[ignore = "needs more time"]
fn a_move_is_one_line_with_its_cost() {
    let tested = |line: &str| format!("{line} --presets {}", tested_presets());
    let costs = ["starts empty", "taint"];
    run(&tested("plan --demo"), &[]).exits(0).shows(&costs, &["by hand"]).says("add --apply");
    run(&tested("fix shop/queue --demo"), &[]).exits(0).shows(&costs, &[]).says("members restart");
    run(&tested("plan --demo --commands"), &[])
        .exits(0)
        .says("kubectl delete --namespace billing pvc/");
    let untested = ["Not fixed: shop/queue", "has not tested"];
    run("plan --demo", &[]).exits(1).shows(&untested, &[]);

    let no_claim = "no volume claim";
    newcomer("plan --snapshot @zone-a.json").exits(0).says(no_claim).omits("starts empty");
    let unproven = ["by hand", "has not tested", "free storage"];
    Dump::of("reports/no-free-storage-plan").ask("plan").exits(0).shows(&unproven, &["--apply"]);
}

#[test]
fn a_long_plan_is_not_cut() {
    let plan = newcomer("plan --snapshot @worst-hidden.json");
    assert_eq!(plan.exits(0).text.matches(" from node ").count(), 22);
    assert_eq!(plan.text.matches("so the move erases its data").count(), 22);
    assert_eq!(plan.text, newcomer("plan --snapshot @worst-hidden.json -v").text);
}

#[test]
fn a_plan_starts_with_the_worst_database() {
    let plan = newcomer("plan --snapshot @worst-hidden.json -o json").json();
    assert_eq!(plan["moves"][0]["database"], "shop/worst/members");
}
