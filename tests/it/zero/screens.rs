//! Sentences that have to be true of each database that they name.

use serde_json::json;

use crate::command::{Dump, run, saved};
use crate::drains::site::{Disks, site};

#[test]
#[ignore = "needs more time"]
fn a_large_cluster_with_long_names_keeps_its_map() {
    let answer = Dump::of("zero/long-names").ask("audit");
    assert!(answer.stdout.lines().filter(|line| line.starts_with("✗ ")).count() >= 3);
    assert!(answer.stdout.lines().count() <= 50);
    answer.says("team-users/audit-1-redis would stop after a single failure");
    answer.says("(9 only after a late failover)");
}

#[test]
fn a_proxy_has_no_data_and_a_missing_budget_names_it() {
    let answer = Dump::of("zero/poolers").ask("audit");
    answer.omits("erases its data").says("could stop db/main/pooler/bouncer-rw");
}

#[test]
fn new_volumes_are_as_zonal_as_those_of_their_class() {
    let dump = site("a1 b1 c1", Disks::Zonal).etcd("a1 b1 c1").provisioned();
    let dump = dump.with("StatefulSet", |set| set["spec"]["replicas"] = json!(4));
    let pool = saved(
        "{apiVersion: quorate.dev/v1alpha1, kind: Experiment, \
         pools: [{name: new, zones: {d: 1}, cpu: 8, memory: 8Gi}]}",
    );
    dump.ask(&format!("simulate {pool}")).omits("reach all zones");
    let claim = &dump.json(&format!("simulate {pool}"))["claims"][0];
    assert!(claim["reachedFrom"].to_string().contains("zone"), "{claim}");
}

#[test]
fn a_plan_does_not_deny_a_move_that_it_advises() {
    let answer = Dump::of("kinds/foundationdb-idle-host").ask("plan");
    answer.says("Quorate plans no move for this").omits("No safe move");
}

#[test]
fn each_taint_of_a_fix_is_named() {
    let dump = site("a1 a2 b1 c1", Disks::Zonal).etcd("a1 a1 a2").provisioned();
    let text = dump.ask("fix locks").stdout;
    let (first, second) = text.split_once("Step 2:").unwrap();
    assert_eq!([first, second].map(|it| it.matches("The steps taint").count()), [1, 1], "{text}");
}

#[test]
fn no_advice_loosens_a_budget_that_protects_a_quorum() {
    Dump::of("cases/23-eck-data/dump")
        .ask("fix es-main")
        .says("Add 3 nodes")
        .omits("budget allow 2");
}

#[test]
#[ignore = "needs more time"]
fn a_forecast_does_not_take_a_dead_zone_for_a_working_one() {
    let dump = Dump::of("large/outage");
    dump.ask("what-if lose zone=b").says("stayed down");
    dump.ask("what-if lose zone=a").omits("stayed down");
}

#[test]
fn a_member_without_its_role_yet_is_no_reason_to_drop_a_budget() {
    let mut dump = site("a1 b1 c1", Disks::Zonal).cloudnative_pg("a1 b1 c1", "a1").provisioned();
    let labels = dump.get("Pod", "orders-2")["metadata"]["labels"].as_object_mut().unwrap();
    labels.remove("cnpg.io/instanceRole");
    dump.ask("audit").says("has given each member its role").omits("enablePDB");
}

#[test]
#[ignore = "needs more time"]
fn the_heading_of_a_timeline_is_one_short_sentence() {
    let timeline = saved("{apiVersion: quorate.dev/v1alpha1, kind: Timeline, days: 1, drains: 2}");
    let line = format!("simulate simulations/small.yaml --timeline {timeline} --output html");
    let page = run(&line, &[]).stdout;
    let heading = page.split_once("<h1>").unwrap().1.split_once("</h1>").unwrap().0;
    assert!(heading.split(' ').count() <= 18 && !heading.contains(". "), "{heading}");
}

#[test]
fn the_counts_of_an_outage_agree() {
    let answer = Dump::of("large/outage").ask("audit");
    answer.says("5 of 35 databases have no working primary. 11 of 35 databases would stop");
    answer.says("5 have no working primary, 11 have a weak point");
    answer.says("a risk (db/billing-pg, db/docs-pg and 9 more)");
    answer.omits("put \"db/catalog-pg");
}

#[test]
fn a_plan_merges_the_cards_of_an_outage() {
    let answer = Dump::of("large/outage").ask("plan");
    answer.says("Not fixed: 7 databases are down").omits("Not fixed: db/catalog-pg");
}

#[test]
fn a_plan_does_not_promise_to_settle_what_is_not_known() {
    let dump = site("a1 a2 b1 c1", Disks::Zonal).etcd("a1 a2 b1").rabbitmq("a1 b1 c1");
    let answer = dump.provisioned().ask("plan");
    answer.says("the check is incomplete. Those that would stop are protected after the move");
}

#[test]
fn a_drain_that_only_an_earlier_one_blocks_is_named_as_such() {
    let answer = Dump::of("ordinary-day/zalando-too-large").ask("what-if upgrade");
    answer.says("An earlier drain has left pg-0 without a node").omits("nodes n1 and n3 cannot");
}

#[test]
#[ignore = "needs more time"]
fn no_budget_is_advised_for_members_that_are_tied_to_one_host() {
    let mut dump = site("a1 b1 c1", Disks::Local).etcd("a1 a1 b1").provisioned();
    dump.0.retain(|object| object["kind"] != "PodDisruptionBudget");
    dump.ask("what-if upgrade").says("tie too many of its members to node a1").omits("Create one");
}

#[test]
fn a_line_of_a_large_cluster_is_true_of_each_database_that_it_counts() {
    Dump::of("large/outage").ask("audit").says("5 databases would fail over late if zone c");
    Dump::of("large/home").ask("audit").says("With --ask, Quorate asks db/links-db instead");
}

#[test]
fn the_pending_job_of_a_member_belongs_to_its_database() {
    Dump::of("cases/cnpg-join-wrong-host/dump")
        .ask("why db/pg")
        .says("pod db/pg-3-join-x7k2p has no node");
}
