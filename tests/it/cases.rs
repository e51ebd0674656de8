//! Clusters rebuilt from public reports, and what is true of their databases.

use serde_json::Value;

use crate::command::quorate;

/// Runs `quorate audit` on a case. Returns its exit code and its report.
fn audit(case: &str) -> (i32, Value) {
    let file = format!("tests/data/cases/{case}.json");
    let output = quorate(&["audit", "--snapshot", &file, "--output", "json"]);
    let report = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{error}: {}", String::from_utf8_lossy(&output.stderr)));
    (output.status.code().unwrap(), report)
}

/// The findings about databases: severity, group and text.
fn findings(report: &Value) -> Vec<(String, String)> {
    let findings = report["findings"].as_array().unwrap().iter();
    let of_groups = findings.filter(|finding| !finding["group"].is_null());
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    of_groups.map(|finding| (text(&finding["severity"]), text(&finding["text"]))).collect()
}

/// How many members each database can lose, by its name.
fn can_lose(report: &Value) -> Vec<(String, u64)> {
    let groups = report["groups"].as_array().unwrap().iter();
    let name = |group: &Value| group["cluster"].as_str().unwrap().to_owned();
    groups.map(|group| (name(group), group["canLose"].as_u64().unwrap())).collect()
}

/// The nodes that cannot be drained, each with the budget that blocks it.
fn drains(report: &Value) -> Vec<String> {
    let drains = report["drains"].as_array().unwrap().iter();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    drains.map(|drain| text(&drain["node"]) + " " + &text(&drain["blockedBy"])).collect()
}

#[test]
fn an_ensemble_with_two_of_five_members_down_can_lose_no_more() {
    let (exit, report) = audit("22-ensemble-down/dump");
    assert_eq!(can_lose(&report), [("zk".to_owned(), 0)]);
    let found = findings(&report);
    assert_eq!((exit, &*found[0].0), (1, "critical"), "{found:#?}");
    assert!(found[0].1.contains("the database stops if one more is lost"), "{found:#?}");
}

#[test]
fn a_broker_that_is_missing_counts_as_lost() {
    let text = std::fs::read_to_string("tests/data/cases/01-strimzi-pdb/dump.json").unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    let is_lost = |object: &Value| object["metadata"]["name"] == "orders-broker-100";
    dump["items"].as_array_mut().unwrap().retain(|object| !is_lost(object));
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("lost-broker.json");
    std::fs::write(&file, dump.to_string()).unwrap();
    let output = quorate(&["audit", "--snapshot", file.to_str().unwrap(), "--output", "json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(1));
    let lost = can_lose(&report);
    assert_eq!(lost, [("orders".to_owned(), 0), ("orders".to_owned(), 1)], "{report:#}");
    // The budget over brokers and controllers has nothing left to give.
    assert_eq!(drains(&report).len(), 3, "{:#}", report["drains"]);
}

#[test]
fn copies_are_counted_by_what_the_database_keeps_them_apart_by() {
    // Three coordinators need three hosts, and there are two.
    let (exit, report) = audit("12-fdb-coordinators/dump");
    let found = findings(&report);
    assert_eq!((exit, can_lose(&report)[0].1, found.len()), (1, 0, 1), "{found:#?}");
    let remedy = &report["findings"][0]["remedy"]["text"];
    assert_eq!(*remedy, "add 1 more host (the database needs 3 hosts)");
    // Any of the three hosts with six servers can fail, and so can one of two copies.
    for case in ["13-minio-three-hosts", "23-eck-data"] {
        let (exit, report) = audit(&format!("{case}/dump"));
        let found = findings(&report).into_iter().filter(|(_, text)| text.contains("stop"));
        assert_eq!((exit, found.count()), (0, 0), "{case}: {:#}", report["findings"]);
    }
}

#[test]
fn a_node_cannot_be_drained_if_more_pods_stay_pending_than_their_budget_allows() {
    // A broker and a controller on each host, volumes on the hosts, one budget that allows one.
    let check = |case: &str, expected: &[&str]| {
        let (_, report) = audit(&format!("{case}/dump"));
        assert_eq!(drains(&report), expected, "{case}");
        let because = report["drains"][0]["because"].as_str().unwrap().to_owned();
        assert!(because.contains("allows only 1 pod to be down"), "{because}");
        assert!(because.ends_with("another node, because of their volumes"), "{because}");
    };
    let budget = |node: &str| format!("{node} streams/orders-kafka");
    let nodes = ["metal-1", "metal-2", "metal-3"].map(budget);
    check("01-strimzi-pdb", &nodes.each_ref().map(|node| &**node));
    check("07-cassandra-rack-pdb", &["n1 k8ssandra/dc1-pdb", "n3 k8ssandra/dc1-pdb"]);
    check("21-eck-pdb", &["es-2 logging/es-main-es-default"]);
}

#[test]
fn pods_that_start_on_another_node_block_no_drain() {
    // Three members on one host, a budget that allows one, and volumes that any node can use.
    let (exit, report) = audit("05-pulsar-wrong-selector/dump");
    assert_eq!((exit, drains(&report)), (1, Vec::new()));
}

#[test]
fn the_budget_of_a_primary_blocks_a_drain_only_where_nobody_can_take_over() {
    let (_, report) = audit("02-zalando-pdb/dump");
    assert_eq!((drains(&report), findings(&report)), (Vec::new(), Vec::new()));
    let (_, report) = audit("03-cnpg-single/dump");
    let single = [
        "ip-10 bank/notices-db-primary",
        "ip-10 bank/parcels-db-primary",
        "ip-11 bank/invoices-db-primary",
    ];
    assert_eq!(drains(&report), single);
    assert_eq!(findings(&report).len(), 3, "{:#?}", report["findings"]);
    let remedy = report["findings"][0]["remedy"]["text"].as_str().unwrap();
    assert!(remedy.contains("spec.instances") && remedy.contains("spec.enablePDB"), "{remedy}");
}

#[test]
fn two_disjoint_budgets_block_nothing_and_together_allow_too_much() {
    let (_, report) = audit("04-bitnami-mongodb-arbiter/two-budgets");
    assert!(drains(&report).is_empty());
    let found = findings(&report);
    assert!(found[0].1.contains("together allow the eviction of 2 of 3 members"), "{found:#?}");
}

#[test]
fn what_keeps_a_pod_pending_is_named_and_comes_with_a_command() {
    let check = |case: &str, pod: &str, names: &[&str], command: &str| {
        let file = format!("tests/data/cases/{case}/dump.json");
        let output = quorate(&["explain", pod, "--snapshot", &file, "--output", "json"]);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let first = &report["unblock"][0];
        let text = ["cause", "change"].map(|field| first[field].as_str().unwrap()).join(": ");
        assert!(names.iter().all(|name| text.contains(name)), "{case}: {first:#}");
        let steps = first["steps"].as_array().unwrap().iter();
        let lists = steps.flat_map(|step| [&step["commands"], &step["hints"]]);
        let mut commands = lists.filter_map(Value::as_array).flatten();
        assert!(commands.any(|found| found == command), "{case}: {first:#}");
    };
    check(
        "06-opensearch-bootstrap",
        "logs-masters-0",
        &["claim data-logs-masters-0 is in zone a", "its spread over"],
        "kubectl delete --namespace search pvc/data-logs-masters-0 --timeout 60m",
    );
    check(
        "10-scylla-cleanup",
        "sct-cluster-us-east1-r1-3",
        &["pod cleanup-sct-cluster-us-east1-r1-0-7xq9w on node scylla-pool-3"],
        "kubectl delete --namespace scylla job/cleanup-sct-cluster-us-east1-r1-0",
    );
    check(
        "14-rook-mon-gone-node",
        "rook-ceph-mon-c-5d8f7c9b6-xck2v",
        &["node old-3, which the pod selects, does not exist"],
        "kubectl scale --namespace rook-ceph deployment/rook-ceph-mon-c --replicas 0",
    );
    check(
        "15-strimzi-immediate-pv",
        "telemetry-dual-2",
        &["claim data-0-telemetry-dual-2 is on node d2", "Pod telemetry-dual-1", "lvm-immediate"],
        "kubectl annotate --namespace kafka pod/telemetry-dual-2 \
         strimzi.io/delete-pod-and-pvc=true",
    );
    check(
        "16-cnpg-pooler",
        "cluster-affinity-2",
        &["pod rw-6dc5f89fb-bmmm on node w2", "Pooler rw"],
        "kubectl patch --namespace apps pooler.postgresql.cnpg.io rw --type merge --patch \
         '{\"spec\":{\"instances\":1}}'",
    );
    check(
        "20-pxc-scale",
        "cluster1-pxc-3",
        &["add a node, or run 3 members (spec.pxc.size in the PerconaXtraDBCluster cluster1)"],
        "kubectl patch --namespace pxc perconaxtradbcluster.pxc.percona.com cluster1 --type merge \
         --patch '{\"spec\":{\"pxc\":{\"size\":3}}}'",
    );
    check(
        "19-clickhouse-stuck",
        "chi-events-main-2-1-0",
        &["claim data-chi-events-main-2-1-0 is on node ch-0", "Pod chi-events-main-0-0-0"],
        "kubectl delete --namespace dwh pvc/data-chi-events-main-2-1-0 --timeout 60m",
    );
    check(
        "22-ensemble-down",
        "zk-zookeeper-3",
        &["claim data-zk-zookeeper-3 is on node n3, which is not ready", "bring node n3 back"],
        "kubectl describe node n3",
    );
}
