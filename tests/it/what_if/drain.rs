//! Drains of clusters with budgets, sick members, spread constraints and Longhorn.

use serde_json::json;

use crate::audit::blocked_nodes;
use crate::clusters::objects::{TIKV, beside_full_zone};
use crate::clusters::{dump, set, workloads};
use crate::command::{Dump, check_json, refused, run};

#[test]
fn a_drain_stops_the_clients_of_a_database_that_it_stops() {
    let mut kafka = set("bus", "apache/kafka:3", "abc");
    let start = "exec kafka-server-start.sh --override zookeeper.connect=zk:2181";
    kafka.template["spec"]["containers"][0]["args"] = json!([start]);
    let dump = dump(&[set("zk", "zookeeper:3", "ab-"), kafka], &[]);

    let answer = dump.json("what-if drain a1");
    assert_eq!(answer["stops"], json!(["shop/bus/brokers", "shop/zk/ensemble"]), "{answer}");
}

#[test]
#[ignore = "needs more time"]
fn a_drain_that_hangs_in_one_order_reports_the_stop_of_another() {
    let expected = "may not complete. shop/etcd would stop.";
    Dump::of("evidence/race").ask("what-if drain old --fail-on stop").says(expected).exits(1);
}

/// The budgets that block a drain of these nodes.
fn blocking(dump: &Dump, nodes: &str) -> String {
    let answer = dump.json(&format!("what-if drain {nodes}"));
    let nodes = answer["nodes"].as_array().unwrap().iter();
    let blocked = nodes.flat_map(|node| node["blocked"].as_array().unwrap());
    blocked.map(|one| one["blockedBy"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_primary_moves_only_to_a_node_that_is_not_cordoned() {
    let dump = Dump::case("cnpg-surge");
    assert!(blocking(&dump, "a1 b1 c1").contains("pg-primary"));
    assert_eq!(blocking(&dump, "b1 c1 a1"), "");
}

#[test]
fn a_budget_that_allows_too_much_does_not_protect_a_drain() {
    let may_stop = |allowed: u32| {
        let budget = json!({
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
            "metadata": {"name": "db", "namespace": "shop"},
            "spec": {"selector": {"matchLabels": {"set": "db"}}, "maxUnavailable": allowed},
        });
        let mut objects = workloads(&[set("db", "etcd:3", "abc")]);
        for pod in objects.iter_mut().filter(|object| object["kind"] == "Pod") {
            pod["spec"]["volumes"] = json!([]);
            pod["status"] = json!({"conditions": [{"type": "Ready", "status": "True"}]});
        }
        objects.push(budget);
        dump(&[], &objects).json("what-if drain a1 b1")["mayStop"] != json!({})
    };
    assert_eq!([1, 2].map(may_stop), [false, true]);
}

#[test]
#[ignore = "needs more time"]
fn rook_lets_one_host_go() {
    let dump = Dump::case("rook-drain");
    assert_eq!(blocking(&dump, "n1"), "");
    assert!(blocking(&dump, "n1 n2").contains("rook-ceph-osd"));
    assert_eq!(dump.json("audit")["drains"], json!([]));
}

#[test]
fn what_if_drain_names_the_pods_that_leave_and_what_blocks_them() {
    let drain = run("what-if drain xr-0 -o json --snapshot", &[TIKV]).quiet().json();
    let step = &drain["nodes"][0]["steps"][0];
    assert_eq!(step["members"], json!(["infra/zebra-pd-0", "infra/zebra-tikv-0"]));
    assert_eq!(drain["nodes"][0]["blocked"], json!([]));
    let blocked = "tests/data/cases/03-cnpg-single/dump.json";
    let answer = run("what-if drain ip-11 --snapshot", &[blocked]).quiet();
    assert!(answer.stdout.starts_with("kubectl drain ip-11 would not complete."), "{answer}");
}

#[test]
fn a_drain_names_the_databases_that_are_down_while_their_only_pod_moves() {
    let dump = Dump::case("03-cnpg-single").without(&["PodDisruptionBudget"]);
    let report = dump.ask("what-if drain ip-10 -o json").quiet().json();
    assert_eq!(report["stops"], json!([]));
    let interrupted = ["bank/notices-db/instances", "bank/parcels-db/instances"];
    assert_eq!(report["interrupted"], json!(interrupted));
}

#[test]
fn a_drain_beside_a_dead_node_stops_the_database() {
    let dump = Dump::of("reports/drain-beside-dead-node");
    dump.ask("what-if drain n1 --output json").says(r#""stops": [ "coord/locks"#);
    dump.ask("what-if drain n3").says("wait for a node that is not ready. No database would stop.");
    let down = dump.ready("locks-zookeeper-1", "False").json("what-if drain n1");
    assert_eq!(down["alreadyDown"], json!(["coord/locks/ensemble"]));
}

#[test]
fn only_the_node_of_the_sick_member_can_be_drained() {
    let dump = Dump::of("reports/longhorn-healthy").ready("safe-vault-1", "False");
    assert_eq!(blocked_nodes(&dump, "audit"), json!(["n1", "n3"]));
    dump.ask("what-if drain n2").says("would complete. No database would stop.");
    assert_eq!(
        dump.json("what-if drain n2 n1")["nodes"][1]["blocked"][0]["blockedBy"],
        "keys/safe-vault"
    );
}

#[test]
#[ignore = "needs more time"]
fn a_drain_of_several_nodes_does_not_wait_for_members_without_a_budget() {
    let dump = Dump::of("reports/longhorn-healthy");
    dump.ask("what-if drain n1 n2").says("No database would stop.");
    dump.without(&["PodDisruptionBudget"])
        .ask("what-if drain n1 n2")
        .says("may stop: without a PodDisruptionBudget");
}

#[test]
fn a_spread_constraint_that_honors_taints_leaves_out_the_cordoned_node() {
    let dump = Dump::of("reports/drain-honors-taints");
    dump.ask("what-if drain n1").says("kubectl drain n1 would complete.");
    dump.ask("what-if drain n1 n2").says("kubectl drain n1 n2 would complete.");
    assert_eq!(blocked_nodes(&dump, "audit"), json!([]));
}

#[test]
fn longhorn_removes_its_budget_from_a_cordoned_node() {
    let dump = Dump::of("reports/longhorn-healthy");
    assert_eq!(blocked_nodes(&dump, "audit"), json!([]));
    dump.ask("what-if drain n4").says("would complete. No database would stop.");
    dump.ask("what-if drain n1").says("would complete. No database would stop.");
}

#[test]
fn a_pod_without_a_controller_needs_force() {
    let mut dump = Dump::of("reports/drain-honors-taints").without(&["PodDisruptionBudget"]);
    dump.get("Pod", "pages-0")["metadata"]["ownerReferences"] = json!([]);
    dump.ask("what-if drain n1").says("would not complete.");
    assert_eq!(
        dump.json("what-if drain n1")["nodes"][0]["blocked"][0]["blockedBy"],
        "no controller"
    );
    dump.ask("what-if drain n2").says("would complete.");
}

#[test]
fn a_drain_names_the_member_that_would_lose_its_safe_place() {
    let dump = beside_full_zone("c1");
    assert_eq!(dump.json("what-if drain c1")["withoutSafeRoom"], json!(["default/db-2"]));
    dump.ask("what-if drain c1").says("lets default/db-2 wait up to 15 minutes");
    dump.ask("what-if drain a1 --output json").says(r#""withoutSafeRoom": []"#);
}

#[test]
fn a_replica_that_a_drain_has_moved_can_become_the_primary() {
    let dump = Dump::of("ordinary-day/cnpg-together-drain");
    let drain = dump.json("what-if drain n1");
    assert_eq!(drain["nodes"][0]["blocked"], json!([]), "{drain:#}");
    assert_eq!(drain["nodes"][0]["steps"][1]["replacedPrimaries"], json!(["db/pg-1"]));
    assert_eq!((&drain["stops"], &drain["mayStop"]), (&json!([]), &json!({})));
    assert_eq!(dump.json("audit")["drains"], json!([]));

    let dump = dump.changed(|object| {
        if object["kind"] == "Node" && object["metadata"]["name"] != "n1" {
            object["spec"] = json!({"unschedulable": true});
        }
    });
    let without_room = dump.json("audit");
    check_json(&without_room["drains"], &["pg-primary"], &[]);
}

#[test]
fn an_unready_replica_blocks_a_switchover_but_a_pending_one_does_not() {
    let mut dump = Dump::of("outages/drain-with-unready-replica");
    let reason = "no switchover while pg-2 is not ready";
    dump.ask("what-if drain n1 --fail-on blocked").exits(1).says(reason);
    dump.ask("audit --verbose").says(reason);

    let replica = dump.get("Pod", "pg-2");
    replica["spec"]["nodeName"] = json!("");
    replica["status"] = json!({"phase": "Pending"});
    dump.ask("what-if drain n1").says("after the switchover").omits(reason);
}

#[test]
fn a_drain_does_not_count_on_a_member_that_starts_sealed() {
    Dump::of("outages/drain-vault")
        .ask("what-if drain n1 n2")
        .says("may not complete")
        .says("unsealed");
}

#[test]
fn a_drain_shows_that_the_operator_first_replaces_the_primary() {
    let node = &Dump::case("02-zalando-pdb").json("what-if drain w1")["nodes"][0];
    assert_eq!(node["steps"][0]["replacedPrimaries"], json!(["ie-apps/keycloak-db-0"]));
}

#[test]
#[ignore = "needs more time"]
fn a_drain_can_gate_an_upgrade() {
    // The hook of shop/queue keeps its second member until the first is back.
    run("what-if drain a1 a2 --demo --fail-on stop", &[]).exits(0).says("No database would stop");
    run("what-if drain b1 b2 b3 b4 --demo --fail-on stop", &[])
        .exits(1)
        .says("billing/ledger would stop");
    run("what-if drain c3 --demo --fail-on stop,blocked", &[]).exits(0);

    let blocked = "what-if drain ip-11 --snapshot tests/data/cases/03-cnpg-single/dump.json";
    run(blocked, &["--fail-on", "blocked"]).exits(1).says("would not complete");
}

#[test]
#[ignore = "needs more time"]
fn nodes_are_named_and_selected_as_in_kubectl() {
    for (line, same) in [
        ("what-if drain node/a1 nodes/a2", "what-if drain a1 a2"),
        ("what-if drain -l topology.kubernetes.io/zone=c", "what-if drain c1 c2 c3 c4"),
        ("what-if lose node/a1", "what-if lose node=a1"),
    ] {
        assert_eq!(run(line, &["--demo"]), run(same, &["--demo"]));
    }
    refused("what-if drain -l pool=db --demo", &[]).says("no node matches pool");
}
