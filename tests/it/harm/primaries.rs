//! While no member works, advice leads to the primary.

use serde_json::json;

use super::case;
use crate::command::Dump;
use crate::drains::site::{Disks, cordoned, site};
use crate::exit_codes::lives::ago;

const LOSS: &str = "it can take over, and these writes are lost";

fn taint(node: &str) -> String {
    format!("kubectl taint nodes {node} node.kubernetes.io/out-of-service")
}

fn dead(dump: Dump, nodes: &[&str]) -> Dump {
    nodes.iter().fold(dump, |dump, node| dump.ready(node, "Unknown"))
}

#[test]
fn no_command_starts_the_replica_on_a_dead_node() {
    for name in ["stale-two-hosts", "stale-primary-crashes"] {
        let dump = case(name);
        for line in ["audit", "plan", "why", "why db/orders", "why db/orders-1"] {
            let answer = dump.ask(line);
            answer.says("First bring back the primary orders-2").says(LOSS).omits(&taint("n1"));
            answer.says("why db/orders-2").omits("n1 and n2 back");
        }
        dump.ask("why db/orders-1").says("do not restart, taint or delete node n1");
    }
    case("stale-two-hosts").ask("why db/orders-2").says(&taint("n2")).omits(LOSS);
}

#[test]
fn a_working_primary_and_a_majority_keep_the_steps_for_each_member() {
    case("stale-primary-works").ask("why db/orders-1").says(&taint("n1")).omits(LOSS);
    let etcd = dead(site("a1 b1 c1 d1", Disks::Network).etcd("a1 b1 c1").dump, &["a1", "b1", "c1"]);
    etcd.ask("why shop/locks-1").says(&taint("b1")).omits(LOSS);
}

#[test]
fn a_labelled_replica_has_a_risk_once_the_primary_has_lost_its_label() {
    let mut dump = dead(site("a1 b1 c1", Disks::Network).zalando("a1 b1", "c1").dump, &["b1"]);
    let primary = dump.get("Pod", "wiki-0");
    primary["metadata"]["labels"].as_object_mut().unwrap().remove("spilo-role");
    let answer = dump.ready("wiki-0", "False").ask("why shop/wiki-1");
    answer.says("First bring back wiki-0").says(&taint("b1")).says(LOSS);
}

#[test]
fn the_taint_of_the_primarys_node_names_the_replicas_that_it_starts() {
    let site = || site("a1 b1 c1", Disks::Network);
    let together = dead(site().cloudnative_pg("a1 a1", "c1").dump, &["a1"]);
    together.ask("why shop/orders-1").says(&taint("a1")).says("can start shop/orders-2");
    together.ask("why shop/orders-2").omits(&taint("a1"));

    let crossed = site().cloudnative_pg("a1 b1", "c1").zalando("b1 a1", "c1").dump;
    let answer = dead(crossed, &["a1", "b1"]).ask("why shop/orders-1");
    answer.says("Fix: If you can, first bring back the primary of shop/wiki").says(&taint("a1"));
    answer.says("stop one of the replicas from taking over");
}

#[test]
fn without_labels_the_member_whose_node_failed_last_comes_first() {
    let failed = |minutes: [i64; 2]| {
        let dump = site("a1 b1 c1", Disks::Network).zalando("a1 b1", "c1").dump;
        let dump = dump.with("Pod", |pod| {
            pod["metadata"]["labels"].as_object_mut().unwrap().remove("spilo-role");
        });
        ["a1", "b1"].into_iter().zip(minutes).fold(dump, |dump, (node, minutes)| {
            let state =
                json!({"type": "Ready", "status": "Unknown", "lastTransitionTime": ago(minutes)});
            dump.set(node, "status.conditions", json!([state]))
        })
    };
    let dump = failed([8, 180]);
    dump.ask("why shop/wiki-1").says("First bring back wiki-0").says(&taint("b1"));
    dump.ask("why shop/wiki-1").says("Steps 1 and 2: wiki-1 may lack the writes").says(LOSS);
    dump.ask("why shop/wiki-0").says(&taint("a1")).omits(LOSS);
    dump.ask("audit").says(LOSS);
    failed([8, 8]).ask("why shop/wiki-1").says(&taint("b1")).omits(LOSS);
}

/// Lets all nodes reach the volume of a claim.
fn untied(dump: Dump, claim: &str) -> Dump {
    dump.with("PersistentVolume", |volume| {
        if volume["spec"]["claimRef"]["name"] == claim {
            volume["spec"].as_object_mut().unwrap().remove("nodeAffinity");
        }
    })
}

#[test]
fn a_taint_that_cannot_start_the_pod_starts_no_stale_replica() {
    let site = site("a1 b1 c1 d1", Disks::Local).zalando("a1 b1", "c1").etcd("b1 c1 d1");
    let dump = dead(site.dump, &["a1", "b1"]);
    dump.ask("why shop/locks-0").says(&taint("b1"));
    let dump = untied(dump, "data-wiki-1");
    dump.ask("why shop/locks-0").says("bring node b1 back").omits(&taint("b1"));
}

#[test]
fn no_taint_erases_the_label_of_a_primary_that_cannot_start_elsewhere() {
    let dump = site("a1 b1 c1", Disks::Local).zalando("a1 b1", "c1").deployment("web", "b1").dump;
    let dump = dead(dump, &["a1", "b1"]);
    dump.ask("why shop/wiki-0").says("bring node a1 back").says("https://").omits(&taint("a1"));
    dump.ask("why shop/web-5d8f-x0").says("first bring back the primary of shop/wiki").says(LOSS);
}

#[test]
fn a_neighbour_of_such_a_primary_gets_the_taint_only_if_it_can_move_and_its_database_is_down() {
    let tied = || site("a1 b1 c1", Disks::Local).zalando("a1 b1", "c1");
    let web = dead(tied().deployment("web", "a1").dump, &["a1", "b1"]);
    web.ask("why shop/web-5d8f-x0").says("because that deletes shop/wiki-0").omits(&taint("a1"));

    let both = dead(tied().cloudnative_pg("a1 b1", "c1").dump, &["a1", "b1"]);
    both.ask("why shop/orders-1").omits(&taint("a1"));
    let single = dead(tied().cloudnative_pg("a1", "c1").dump, &["a1", "b1"]);
    for dump in [both, single] {
        let answer = untied(dump, "orders-1").ask("why shop/orders-1");
        answer.says(&taint("a1")).says("also deletes shop/wiki-0");
    }
}

#[test]
fn the_advice_for_another_database_names_the_stale_replica_on_its_node() {
    let site = site("a1 b1 c1 d1", Disks::Network).zalando("a1 b1", "c1").etcd("b1 c1 d1");
    let mut dump = dead(site.dump, &["a1", "b1"]);
    let primary = dump.get("Pod", "wiki-0");
    primary["metadata"]["labels"].as_object_mut().unwrap().remove("spilo-role");
    dump.ask("why shop/locks-0").says("can start shop/wiki-1").says(LOSS);
    dump.ready("a1", "True").ready("wiki-0", "True").ask("why shop/locks-0").omits(LOSS);

    let shared = "Wait, or bring their 4 nodes back, each primary before its replicas";
    Dump::of("large/outage").ask("plan").says(shared);
}

#[test]
fn the_audit_warns_of_a_replica_once_the_primary_has_a_new_pod() {
    let site = site("a1 b1 c1", Disks::Local).zalando("a1:pending b1", "c1");
    let mut dump = dead(site.dump, &["a1", "b1"]);
    let primary = dump.get("Pod", "wiki-0");
    primary["metadata"]["labels"].as_object_mut().unwrap().remove("spilo-role");
    primary["metadata"]["creationTimestamp"] = json!(ago(5));
    dump.ask("audit").says("If it starts before wiki-0").says(LOSS);
}

#[test]
fn a_pod_that_has_ended_or_is_gone_keeps_its_role() {
    let dump = || site("a1 b1 c1", Disks::Network).cloudnative_pg("a1 b1", "c1").dump;
    let failed = |pod| {
        let mut dump = dump();
        dump.get("Pod", pod)["status"] = json!({"phase": "Failed"});
        dump
    };
    let mut gone = dump();
    gone.remove("Pod", "orders-1");
    for dump in
        [dead(failed("orders-2"), &["a1"]), dead(failed("orders-1"), &["b1"]), dead(gone, &["b1"])]
    {
        for line in ["audit", "why shop/orders-2"] {
            dump.ask(line).says("First bring back the primary orders-1").omits("Run:");
        }
    }
}

#[test]
fn the_claim_shows_the_primary_until_its_new_pod_has_a_label() {
    let site = |disks| site("a1 b1 c1", disks);
    let unlabelled = |dump: Dump| {
        dump.with("Pod", |pod| {
            if pod["status"]["phase"] == "Pending" {
                pod["metadata"]["labels"].as_object_mut().unwrap().remove("cnpg.io/instanceRole");
            }
        })
    };
    let both = unlabelled(site(Disks::Local).cloudnative_pg("a1:pending b1:pending", "c1").dump);
    let both = cordoned(cordoned(both, "a1", 5), "b1", 5);
    both.ask("why shop/orders-2").says("First bring back the primary orders-1").omits("Run:");
    both.ask("why shop/orders-1").says("kubectl uncordon a1").omits("First bring back");

    let moved = unlabelled(site(Disks::Network).cloudnative_pg("a1:pending b1", "c1").dump);
    let taints = json!([{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]);
    let moved = dead(moved, &["b1"]).set("b1", "spec.taints", taints);
    let answer = cordoned(cordoned(moved, "a1", 5), "c1", 5).ask("why shop/orders-1");
    answer.says("Fix: Uncordon");
}

#[test]
fn forecasts_and_shared_cards_keep_the_order_too() {
    let order = "a replica that starts before the primary can lose writes";
    let dump = case("stale-two-hosts");
    for line in ["what-if lose n1", "what-if drain n1"] {
        dump.ask(line).says("First bring back the primary orders-2").omits("out-of-service");
    }
    dump.ask("what-if upgrade").says(order);

    let both = site("a1 a2 b1 b2 c1", Disks::Network).cloudnative_pg("a1 b1", "c1");
    let both = dead(both.zalando("b1 a1", "c1").dump, &["a1", "b1"]);
    for line in ["audit", "why"] {
        both.ask(line).says("each primary before its replicas");
    }
}

#[test]
fn two_labelled_primaries_warn_of_each_other() {
    let dump = site("a1 b1 c1 d1", Disks::Network).zalando("a1 b1 c1", "d1").dump;
    let dump = dump.set("wiki-1", "metadata.labels.spilo-role", json!("master"));
    let dump = dead(dump, &["a1", "b1", "c1"]);
    dump.ask("why shop/wiki-0").says("wiki-1 has the label of the primary too").says(&taint("a1"));
    dump.ask("why shop/wiki-2").says("the primaries wiki-0 and wiki-1").omits(&taint("c1"));
}

#[test]
fn a_primary_that_cannot_return_leads_to_the_manual() {
    let lost = site("a1 b1 c1", Disks::Local).cloudnative_pg("a1 b1:pending", "c1").dump;
    let lost = lost.without(&["a1"]);
    let pending = site("a1 b1 c1", Disks::Network).cloudnative_pg("a1 b1:pending", "c1").dump;
    let in_order = site("a1 b1 c1", Disks::Network)
        .zalando("b1 a1", "c1")
        .dump
        .set("wiki", "spec.podManagementPolicy", json!("OrderedReady"))
        .set("wiki-0", "metadata.labels.spilo-role", json!("replica"))
        .set("wiki-1", "metadata.labels.spilo-role", json!("master"));
    for (dump, pods, cause) in [
        (lost, ["orders-1", "orders-2"], "data of the primary orders-1 is gone"),
        (dead(pending, &["a1"]), ["orders-1", "orders-2"], "while orders-2 is pending"),
        (dead(in_order, &["a1", "b1"]), ["wiki-0", "wiki-1"], "after the replica wiki-0 is ready"),
    ] {
        for line in pods.map(|pod| format!("why shop/{pod}")).iter().chain([&"audit".to_owned()]) {
            let answer = dump.ask(line);
            answer.says(cause).says("https://").omits(&taint("b1"));
            // Only CloudNativePG keeps the role once the pod of the primary is deleted.
            if pods[0] == "wiki-0" {
                answer.omits(&taint("a1"));
            }
        }
    }
}

#[test]
fn only_a_statefulset_without_an_owner_is_created_again() {
    let advice = |dump: Dump| {
        let dump = dump.with("StatefulSet", |set| {
            set["spec"]["podManagementPolicy"] = json!("OrderedReady");
        });
        let dump = dump.with("Pod", |pod| {
            pod["metadata"]["creationTimestamp"] = json!(ago(5));
            pod["metadata"]["labels"].as_object_mut().unwrap().remove("spilo-role");
        });
        let dump = dump.with("Node", |node| node["spec"] = json!({"unschedulable": true}));
        dump.ask("why shop/wiki-0")
    };
    let members = "a1:pending b1:absent";
    let plain = || site("a1 b1", Disks::Network).plain("wiki", "patroni:4", members).dump;
    advice(plain()).says("--cascade=orphan");

    let label = "metadata.labels.argocd.argoproj.io/instance";
    let of_operator = site("a1 b1", Disks::Network).zalando(members, "a1").dump;
    for dump in [plain().set("wiki", label, json!("shop")), of_operator] {
        advice(dump).says("First bring back wiki-1").omits("--cascade=orphan");
    }
}

#[test]
fn a_database_without_a_primary_is_critical_and_fails_the_plan() {
    let dump = Dump::of("defaults/no-primary");
    assert_eq!(dump.finding("noPrimary")["severity"], "critical");
    dump.ask("plan").exits(1).says("Not fixed: db/orders may be unable to take writes");
    dump.ask("plan db/users").exits(0);
}
