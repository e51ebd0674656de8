//! How many more databases fit, and which nodes are missing, where that can be worked out by hand.

use serde_json::{Value, json};

use super::{POOL, answer, check, column, experiment, input, written};

fn counts(line: &str) -> Value {
    let found = answer(&format!("what-if add {line}"));
    json!([found["fitSafely"], found["fit"], found["limit"]["zone"], found["limit"]["resource"]])
}

#[test]
fn the_count_names_the_zone_and_the_resource_that_run_out() {
    assert_eq!(counts("etcd.yaml --snapshot one.yaml"), json!([7, 9, "c", "cpu"]));
    let large = input("etcd.yaml").replace("-$(number)", "").replace("4Gi", "16Gi");
    let empty = experiment("empty.yaml", POOL);
    let line = format!("{} --snapshot {empty}", written("large-etcd.yaml", &large));
    assert_eq!(counts(&line), json!([4, 5, "c", "memory"]));
}

#[test]
fn room_that_preemption_would_make_does_not_count() {
    let urgent = input("etcd.yaml").replace("schedulerName: quorate", "priority: 1000");
    let line = format!("{} --snapshot healthy.json", written("urgent.yaml", &urgent));
    assert_eq!(counts(&line), counts("etcd.yaml --snapshot healthy.json"));
}

#[test]
fn no_number_of_nodes_makes_a_majority_safe_in_two_zones() {
    let two = experiment("two.yaml", &POOL.replace(", c: 2", ""));
    let line = format!("what-if add etcd.yaml --snapshot {two}");
    check(&line, 0, &["No more of etcd.yaml fit safely, but 8 fit at all", "too few zones"]);
    check(&format!("{line} --count 2"), 0, &["That is not safe", "too few zones"]);
}

#[test]
fn new_nodes_lose_the_room_of_their_daemon_sets() {
    let added = |more: &str| {
        let line = format!("what-if add etcd.yaml --count 19 --snapshot one.yaml {more}");
        column(&answer(&line)["nodes"]["add"], "count")
    };
    assert_eq!(added(""), json!([2, 2, 3]));
    let agent = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {template: \
                 {spec: {containers: [{name: agent, resources: {requests: {cpu: 1}}}]}}}}";
    assert_eq!(added(&format!("--snapshot {}", written("agent.yaml", agent))), json!([4, 4, 5]));
}

#[test]
fn after_a_loss_the_nodes_to_add_are_named() {
    let host = answer("what-if lose node=c-0 --snapshot nine.yaml");
    assert_eq!(
        host["nodes"]["add"],
        json!([{"pool": "c", "zone": "c", "like": "c-0", "count": 1}])
    );
    assert_eq!(host["nodes"]["isSafe"], true);

    let zone = answer("what-if lose zone=c --snapshot nine.yaml");
    assert_eq!([&zone["nodes"]["pending"], &zone["nodesToRebuild"]["pending"]], [8, 0]);
    assert_eq!(column(&zone["nodesToRebuild"]["add"], "count"), json!([1]));
    assert_eq!(zone["nodesToRebuild"]["isSafe"], false);
}

#[test]
fn each_volume_of_a_resource_counts() {
    let driver = "pods: 110}, drivers: [{name: ebs.csi.aws.com, allocatable: {count: 2}}]";
    let nodes = input("no-class.yaml").replace("pods: 110}", driver);
    let nodes = written("attachments.yaml", nodes.split("workloads").next().unwrap());
    let with_log = written("wal.yaml", &(input("pg.yaml") + "  walStorage: {size: 1Gi}"));
    let fit = |file: &str| counts(&format!("{file} --snapshot {nodes} --snapshot class.yaml"));
    assert_eq!([&fit("pg.yaml")[1], &fit(&with_log)[1]], [5, 2]);
}

#[test]
fn an_answer_names_what_else_decides_it() {
    let add = |cluster: &str| format!("what-if add etcd.yaml --snapshot {cluster}");
    let one = experiment("one-zone.yaml", &POOL.replace(", b: 3, c: 2", ""));
    check(&add(&one), 0, &["All nodes are in zone a"]);
    check(&add("twenty.yaml"), 0, &["goes first to the 28 pending pods"]);

    let down = "{apiVersion: v1, kind: Node, metadata: {name: c, labels: \
                {kubernetes.io/hostname: c, topology.kubernetes.io/zone: c}}, \
                status: {allocatable: {cpu: 8, memory: 32Gi, pods: 9}, \
                conditions: [{type: Ready, status: 'False'}]}}";
    let fields =
        format!("{}\nmanifests: [{}]", POOL.replace(", c: 2", ""), written("c.yaml", down));
    check(&add(&experiment("down.yaml", &fields)), 0, &["No more of", "zone c takes no member"]);

    let typo = experiment("typo.yaml", "databases: [{engine: etcd, storageClass: gp4}]");
    check(&format!("what-if add {typo} --snapshot one.yaml"), 0, &["\"gp4\" not found"]);
}
