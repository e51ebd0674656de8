//! How many more databases fit, and which nodes are missing, where that can be worked out by hand.

use serde_json::{Value, json};

use crate::command::{Dump, saved_as};
use crate::simulator::first_hour::{HOUR, text};
use crate::simulator::{POOL, answer, check, column, experiment, input};

#[test]
fn what_if_add_counts_replica_sets() {
    let dump = Dump::of("predictions/count-replicasets");
    let report = dump.json("what-if add tests/data/predictions/replicaset.json");
    assert_eq!(report["fit"], 2);
}

fn counts(line: &str) -> Value {
    let found = answer(&format!("what-if add {line}"));
    json!([found["fitSafely"], found["fit"], found["limit"]["zone"], found["limit"]["resource"]])
}

#[test]
#[ignore = "needs more time"]
fn the_count_names_the_zone_and_the_resource_that_run_out() {
    assert_eq!(counts("etcd.yaml --snapshot one.yaml"), json!([7, 9, "c", "cpu"]));
    let large = input("etcd.yaml").replace("-$(number)", "").replace("4Gi", "16Gi");
    let empty = experiment("empty.yaml", POOL);
    let line = format!("{} --snapshot {empty}", saved_as("large-etcd.yaml", large));
    assert_eq!(counts(&line), json!([4, 5, "c", "memory"]));
}

#[test]
#[ignore = "needs more time"]
fn room_that_preemption_would_make_does_not_count() {
    let urgent = input("etcd.yaml").replace("schedulerName: quorate", "priority: 1000");
    let line = format!("{} --snapshot healthy.json", saved_as("urgent.yaml", urgent));
    assert_eq!(counts(&line), counts("etcd.yaml --snapshot healthy.json"));
}

#[test]
fn no_number_of_nodes_makes_a_majority_safe_in_two_zones() {
    let two = experiment("two.yaml", &POOL.replace(", c: 2", ""));
    let line = format!("what-if add etcd.yaml --snapshot {two}");
    check(&line, 0, &["8 more copies of etcd.yaml would fit, but none safely", "too few zones"]);
    check(&format!("{line} --count 2"), 0, &["These pools cannot place 2 more", "too few zones"]);
}

#[test]
#[ignore = "needs more time"]
fn large_nodes_are_advised_before_more_small_ones() {
    let pools = "pools: [{name: s, zones: {a: 2, b: 1, c: 1}, cpu: 2, memory: 8Gi}, \
                 {name: l, zones: {a: 1, b: 1}, cpu: 8, memory: 32Gi}, \
                 {name: m, zones: {c: 1}, cpu: 4, memory: 16Gi}]";
    let database = "databases: [{engine: postgresql, size: 2, cpu: 3, memory: 2Gi}]";
    let pools = experiment("sizes.yaml", pools);
    let database = experiment("pair.yaml", database);

    let found = answer(&format!("what-if add {database} --count 13 --snapshot {pools}"));

    // 26 members: five fit today, and a large node takes two.
    let added = found["nodes"]["add"].as_array().unwrap();
    assert_eq!(added.iter().map(|it| it["count"].as_u64().unwrap()).sum::<u64>(), 11);
}

#[test]
#[ignore = "needs more time"]
fn new_nodes_lose_the_room_of_their_daemon_sets() {
    let added = |more: &str| {
        let line = format!("what-if add etcd.yaml --count 19 --snapshot one.yaml {more}");
        column(&answer(&line)["nodes"]["add"], "count")
    };
    assert_eq!(added(""), json!([2, 2, 3]));
    let agent = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {template: \
                 {spec: {containers: [{name: agent, resources: {requests: {cpu: 1}}}]}}}}";
    assert_eq!(added(&format!("--snapshot {}", saved_as("agent.yaml", agent))), json!([4, 4, 5]));
}

#[test]
#[ignore = "needs more time"]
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
fn lost_pods_that_are_no_members_get_nodes_too() {
    let web = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 8, \
               selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, \
               spec: {containers: [{name: web, resources: {requests: {cpu: 5}}}]}}}}";
    let file = experiment("web.yaml", &format!("{POOL}\nmanifests: [{}]", saved_as("w.yaml", web)));
    let line = format!("what-if lose zone=c --snapshot {file}");
    check(&line, 0, &["Add 2 nodes in zone b to place the lost pods safely."]);
}

#[test]
fn a_member_that_nobody_replaces_gets_no_node_and_leaves_the_answer_open() {
    let bare = "{apiVersion: v1, kind: Pod, metadata: {name: zk, labels: \
                {app.kubernetes.io/name: zookeeper, app.kubernetes.io/component: zookeeper, \
                app.kubernetes.io/instance: zk}}, spec: {nodeName: c-0, containers: [{name: zk}]}}";
    let bare = saved_as("bare.yaml", bare);
    let found = answer(&format!("what-if lose node=c-0 --snapshot nine.yaml --snapshot {bare}"));
    assert_eq!(column(&found["nodes"]["add"], "count"), json!([1]));
    assert_eq!(found["nodes"]["unknown"], json!(["default/zk may not return"]));
    assert_eq!(found["nodes"]["isSafe"], json!(null));
}

#[test]
fn nodes_for_a_database_that_is_not_known_are_not_called_safe() {
    let queue = experiment("queue.yaml", "databases: [{engine: rabbitmq}]");
    let line = format!("what-if add {queue} --count 2 --snapshot one.yaml");
    assert_eq!(answer(&line)["nodes"]["isSafe"], json!(null));
    check(&line, 0, &["as far as is known"]);
}

#[test]
#[ignore = "needs more time"]
fn only_the_copies_that_can_start_get_nodes() {
    // Seven volumes are enough for two copies, and one pod of the third.
    let volumes = (0..7).map(|number| {
        json!({"apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": {"name": format!("disk-{number}")}, "status": {"phase": "Available"},
            "spec": {"storageClassName": "disks", "capacity": {"storage": "10Gi"},
                "accessModes": ["ReadWriteOnce"]}})
    });
    let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
        "metadata": {"name": "disks"}, "provisioner": "kubernetes.io/no-provisioner",
        "volumeBindingMode": "WaitForFirstConsumer"});
    let disks = saved_as("disks.json", Value::from_iter(volumes.chain([class])).to_string());
    let pools = "pools: [{name: db, zones: {a: 1, b: 1, c: 1}, cpu: 8, memory: 32Gi}]";
    let cluster = experiment("few-disks.yaml", &format!("{pools}\nmanifests: [{disks}]"));
    let large =
        experiment("on-disks.yaml", "databases: [{engine: etcd, cpu: 8, storageClass: disks}]");

    let line = format!("what-if add {large} --count 5 --snapshot {cluster}");
    check(&line, 0, &["cannot place 5 more copies of on-disks.yaml", "Add 3 nodes to place 2."]);
    assert_eq!(answer(&line)["nodes"]["copiesLeft"], 3);
}

#[test]
#[ignore = "needs more time"]
fn an_unsafe_answer_names_the_domain_and_the_closed_zones() {
    let rack = |name: &str, nodes: u32| {
        json!({"name": name, "zones": {"a": nodes}, "cpu": 8, "memory": "32Gi",
            "labels": {"topology.kubernetes.io/rack": name}})
    };
    let pools = json!([rack("r1", 3), rack("r2", 3), rack("r3", 1)]);
    let racks = experiment("racks.yaml", &format!("pools: {pools}"));
    let expected =
        ["4 more copies of etcd.yaml fit safely", "the loss of rack a/r", "other racks lack room"];
    check(&format!("what-if add etcd.yaml --snapshot {racks}"), 0, &expected);

    let fields = "databases: [{engine: etcd, nodeSelector: {topology.kubernetes.io/zone: a}}]";
    let line =
        format!("what-if add {} --count 2 --snapshot one.yaml", experiment("a.yaml", fields));
    check(&line, 0, &["the loss of zone a would still stop", "Zone b takes no member (node(s)"]);
}

#[test]
fn each_volume_of_a_resource_counts() {
    let driver = "pods: 110}, drivers: [{name: ebs.csi.aws.com, allocatable: {count: 2}}]";
    let nodes = input("no-class.yaml").replace("pods: 110}", driver);
    let nodes = saved_as("attachments.yaml", nodes.split("workloads").next().unwrap());
    let with_log = saved_as("wal.yaml", input("pg.yaml") + "  walStorage: {size: 1Gi}");
    let fit = |file: &str| counts(&format!("{file} --snapshot {nodes} --snapshot class.yaml"));
    assert_eq!([&fit("pg.yaml")[1], &fit(&with_log)[1]], [5, 2]);
}

#[test]
#[ignore = "needs more time"]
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
        format!("{}\nmanifests: [{}]", POOL.replace(", c: 2", ""), saved_as("c.yaml", down));
    check(
        &add(&experiment("down.yaml", &fields)),
        0,
        &["but none safely", "zone c takes no member"],
    );

    let typo = experiment("typo.yaml", "databases: [{engine: etcd, storageClass: gp4}]");
    check(&format!("what-if add {typo} --snapshot one.yaml"), 0, &["\"gp4\" not found"]);
}

#[test]
fn taints_and_tolerations_that_the_api_server_refuses_are_errors() {
    let add = |cluster: &str| format!("what-if add {HOUR}/etcd.yaml --snapshot {cluster}");
    check(&add(&format!("{HOUR}/taint-typo.yaml")), 2, &["pools[1].taints[0].effect"]);
    let mended = input(&format!("{HOUR}/taint-typo.yaml")).replace("NoShedule", "NoSchedule");
    assert_eq!(answer(&add(&saved_as("taint.yaml", mended)))["fit"], 2);

    let nodes = "nodes: [{name: db, count: 1, allocatable: {cpu: 1}, taints: ";
    for (fields, field) in [
        (format!("{nodes}[{{key: a}}]}}]"), "nodes[0].taints[0].effect"),
        (format!("{nodes}[{{key: a b, effect: NoExecute}}]}}]"), "nodes[0].taints[0].key"),
        (
            "databases: [{engine: etcd, tolerations: [{key: a, operator: Exist}]}]".to_owned(),
            "databases[0].tolerations[0].operator",
        ),
    ] {
        check(&format!("simulate {}", experiment("bad-taint.yaml", &fields)), 2, &[field]);
    }
}

#[test]
fn the_output_says_that_sizes_are_allocatable() {
    let line = format!("what-if add {HOUR}/postgresql.yaml --snapshot {HOUR}/cluster.yaml");
    check(&line, 0, &["4 more copies of postgresql.yaml fit safely", "pods can use all of a node"]);
}

#[test]
fn what_if_add_takes_whatever_describes_pods() {
    let cluster = "pools: [{name: db, zones: {a: 1}, cpu: 7, memory: 8Gi}]";
    let cluster = experiment("one-node.yaml", cluster);
    let spec = json!({"containers": [{"name": "app", "resources": {"requests": {"cpu": "1"}}}]});
    let template = json!({"spec": spec});
    for (kind, version, spec, fit) in [
        ("ReplicaSet", "apps/v1", json!({"replicas": 3, "template": template}), 2),
        ("Job", "batch/v1", json!({"parallelism": 2, "template": template}), 3),
        ("Pod", "v1", spec, 7),
    ] {
        let object =
            json!({"apiVersion": version, "kind": kind, "metadata": {"name": "app"}, "spec": spec});
        let file = saved_as(&format!("add-{kind}.json"), object.to_string());
        assert_eq!(
            answer(&format!("what-if add {file} --snapshot {cluster}"))["fit"],
            fit,
            "{kind}"
        );
    }
}

#[test]
#[ignore = "needs more time"]
fn a_loss_names_a_guessed_database_once_and_has_one_recommendation() {
    let text =
        text(&format!("what-if lose zone=eu-west-1a --snapshot {HOUR}/cluster.yaml --find-nodes"));
    assert_eq!(text.matches("Not known: the rule of sessions-0 is a guess.").count(), 1, "{text}");
    assert_eq!(text.matches("nodes to add").count(), 1, "{text}");
    assert!(!text.contains("--ask"), "an experiment cannot be asked: {text}");
}
