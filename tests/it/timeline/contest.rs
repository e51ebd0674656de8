//! What the family of months needs from a timeline, and cases that Quorate must not lose.

use serde_json::json;

use super::{CATALOG, COUNTED, Day, ZONE, blocker, mysql, number, times};

const MONTHS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/simulations/months");
const RACK: &str = "topology.kubernetes.io/rack";

fn ordered(manifest: &str, count: u32, size: u32, disk: &str) -> String {
    format!(
        "databases:\n  initial: {count}\n  plans:\n  - {{name: db, manifest: '{manifest}', \
         replicas: [{size}], values: {{disk: {disk}, cpu: 100m, memory: 100Mi}}}}\n"
    )
}

fn plan(name: &str) -> String {
    format!("{MONTHS}/plans/{name}.yaml")
}

#[test]
fn ordered_members_copy_their_data_one_after_the_other() {
    let day = Day::new("ordered", &[2, 2, 2], &(mysql("zonal", 1) + "  scalings: 1"));
    let row = day.edit("mysql.yaml", "Parallel", "OrderedReady").play("hard-spread");
    assert_eq!(times(&row), [0, 2 * 962, 2 * 962]);
}

#[test]
fn a_member_that_loses_its_disk_copies_the_data() {
    let day = Day::new("lost-disk", &[1, 1, 1], &(mysql("zonal", 1) + "  lostDisks: 1"));
    // It first takes 30 s to stop.
    assert_eq!(times(&day.play("hard-spread")), [0, 992, 992]);
}

#[test]
fn parallel_drains_stop_a_database_without_a_budget() {
    let events = ordered(&plan("etcd"), 1, 3, "zonal") + "upgrades: 1\nparallelDrains: 3";
    let row = Day::new("parallel", &[1, 1, 1], &events).play("hard-spread");
    assert!(number(&row, "stoppedSeconds") > 600, "{row}");
}

#[test]
fn two_zones_do_not_hide_a_host() {
    let row = Day::new("levels", &[2, 1], &mysql("zonal", 1)).play("database");
    let levels = &row["exposedSecondsByLevel"];
    assert_eq!([ZONE, "kubernetes.io/hostname"].map(|key| number(levels, key)), [COUNTED, 0]);
    assert_eq!(number(&row, "avoidableExposedSeconds"), 0);
}

#[test]
fn the_rival_spreads_a_database_of_several_stateful_sets_over_racks() {
    let day = Day::new("racks", &[6, 1, 1], &ordered(&plan("split-etcd"), 1, 1, "network"));
    day.edit("experiment.yaml", ZONE, RACK);
    assert!(number(&day.play("parity")["exposedSecondsByLevel"], RACK) > 0);

    let row = day.play("hard-spread");
    assert_eq!((number(&row, "databaseSeconds"), times(&row)), (COUNTED, [0; 3]));
}

#[test]
fn the_rival_places_all_members_if_the_names_of_racks_repeat_in_each_zone() {
    let file = Day::new("repeated-racks", &[1], "").folder + "/timeline.yaml";
    let report = super::json(&["--demo", "--timeline", &file, "--compare", "hard-spread"]);
    assert_eq!(number(&report["compare"][0], "pending"), 0);
}

#[test]
fn the_rival_gives_each_rack_of_a_ring_its_own_zone() {
    let day = Day::new("ring", &[2, 2, 2], &ordered("ring.yaml", 3, 2, "zonal"));
    let racks = ["a", "b", "c"].map(|rack| {
        let labels = json!({"cassandra.datastax.com/cluster": "ring",
            "cassandra.datastax.com/datacenter": "dc", "cassandra.datastax.com/rack": rack});
        let spec = json!({"containers": [{"name": "main", "image": "cassandra",
            "resources": {"requests": {"cpu": "100m"}}}]});
        json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": rack},
            "spec": {"selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": spec}}})
    });
    let row = day
        .write("ring.yaml", &json!({"kind": "List", "items": racks}).to_string())
        .play("hard-spread");
    assert!(number(&row, "databaseSeconds") > 2 * COUNTED);
    assert_eq!(times(&row), [0; 3]);
}

#[test]
#[ignore = "needs more time"]
fn a_hard_constraint_does_not_push_a_replica_to_its_master() {
    let day = Day::new("pairs", &[3, 3, 3], &ordered("redis.yaml", 30, 6, "zonal"));
    let constraint = format!(
        "      topologySpreadConstraints: [{{maxSkew: 1, topologyKey: {ZONE}, whenUnsatisfiable: \
         DoNotSchedule, labelSelector: {{matchLabels: *labels}}}}]\n      containers:"
    );
    day.write("redis.yaml", &std::fs::read_to_string(plan("redis-cluster")).unwrap());
    day.edit("redis.yaml", "      containers:", &constraint);

    assert!(number(&day.play("hard-spread"), "exposedSeconds") > 10 * COUNTED);
    assert_eq!(number(&day.play("database"), "exposedSeconds"), 0);
}

#[test]
#[ignore = "needs more time"]
fn a_member_gets_one_node_in_the_safe_zone_and_keeps_it() {
    for (disk, consolidates) in [("zonal", true), ("network", true), ("network", false)] {
        let autoscaler = format!("autoscaler: {{extraNodes: 2, consolidates: {consolidates}}}");
        let events = ordered(&plan("etcd"), 1, 3, disk) + &autoscaler;
        let day = Day::new("kept-node", &[2, 1, 1], &events);
        day.write("existing.yaml", &blocker(0));

        for strategy in ["database", "repair", "required", "required-repair"] {
            let row = day.play(strategy);
            let figures = ["nodesAdded", "drainEvictions"].map(|field| number(&row, field));
            assert_eq!(figures, [1, 0], "{disk} {strategy}");
            assert!(number(&row, "exposedSeconds") < 1_200, "{disk}: {row}");
        }
    }
}

#[test]
#[ignore = "needs more time"]
fn a_database_that_is_ordered_during_an_outage_waits_for_the_zone_only_under_required() {
    for disk in ["zonal", "network"] {
        let outage = format!("outages: [{{level: {ZONE}, domain: c, at: 0s, duration: 3h}}]");
        let day =
            Day::new("outage-order", &[2, 2, 2], &(ordered(&plan("etcd"), 15, 3, disk) + &outage));
        assert_eq!(number(&day.play("required"), "quorumsLostByOneDomain"), 0, "{disk}");
        assert!(number(&day.play("database"), "quorumsLostByOneDomain") > 0, "{disk}");
    }
}

#[test]
fn a_startup_lasts_until_a_majority_is_ready() {
    let day = Day::new("startup", &[1, 1, 1], &ordered("mysql.yaml", 2, 3, "zonal"));
    let fields = ["newDatabases", "startupSeconds", "longestStartupSeconds", "oneCopySeconds"];
    let row = day.edit("mysql.yaml", "Parallel", "OrderedReady").play("parity");
    // Each of two members takes just over 2 s for its volume, and a minute to start.
    assert_eq!(fields.map(|field| number(&row, field)), [2, 249, 124, 0]);
}

#[test]
fn a_replica_is_no_copy_until_it_has_the_data_but_stays_one_while_it_is_down() {
    let pair = ordered(&format!("{CATALOG}/plans/postgresql.yaml"), 1, 2, "zonal");
    for (event, expected) in [("  lostDisks: 1", 992), ("upgrades: 1", 0)] {
        let row = Day::new("one-copy", &[1, 1], &(pair.clone() + event)).play("parity");
        assert_eq!(number(&row, "oneCopySeconds"), expected, "{event}");
    }
}

#[test]
#[ignore = "needs more time"]
fn required_keeps_a_member_pending_but_requires_no_level_with_two_domains() {
    let day = Day::new("required", &[2, 1, 1], &mysql("zonal", 1));
    day.write("existing.yaml", &blocker(0));
    let waits = |strategy| number(&day.play(strategy), "pendingSeconds") > COUNTED;
    assert_eq!(["database", "required", "hard-spread"].map(waits), [false, true, true]);

    let row = Day::new("required-hosts", &[2, 1], &mysql("zonal", 1)).play("required");
    assert_eq!(number(&row, "pending"), 0);
}

#[test]
#[ignore = "needs more time"]
fn the_default_waits_15_minutes_only_while_room_is_on_its_way() {
    let minutes = |day: &Day| number(&day.play("database"), "pendingSeconds") / 60;
    let full = |more: &str| {
        let day = Day::new("wait", &[2, 1, 1], &(mysql("zonal", 1) + more));
        minutes(day.write("existing.yaml", &blocker(0)))
    };
    assert_eq!(full(""), 3);
    assert_eq!(full("autoscaler: {extraNodes: 1}\ntimes: {nodeStart: 1d}"), 15);

    // The third member is created after two minutes, and the node is missed after one.
    let events = mysql("zonal", 1) + &format!("outages: [{}]", super::outage("c", "1s"));
    let day = Day::new("wait", &[2, 2, 1], &events);
    day.write("existing.yaml", &blocker(0).replace("'4'", "'2'"));
    assert_eq!(minutes(day.edit("mysql.yaml", "Parallel", "OrderedReady")), 13);
}
