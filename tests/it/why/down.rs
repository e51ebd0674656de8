//! Nodes, zones and members that are down: the right cause, and no harmful advice.

use serde_json::json;

use super::{advice, changes, kinds, why};
use crate::command::{Dump, check_json};
use crate::fix::CHANGES;

#[test]
fn a_member_that_has_ended_is_listed_and_replaced() {
    let first = &advice("preempted-completed", "cache-redis-1")[0];
    check_json(first, &["has ended (Succeeded, PreemptionByScheduler)", "/eviction"], &[]);
    let dump = Dump::of("ordinary-day/preempted-completed");
    check_json(&dump.json("why")["down"], &["cache-redis-1"], &[]);
    check_json(&dump.json("audit")["findings"], &["cache-redis-1 has ended"], &[]);

    // Another pod has its room, so a new pod alone does not help.
    let first = &advice("rejected-by-kubelet", "docs-2")[0];
    check_json(first, &["OutOfcpu", "web-6b7c-bx/eviction", "docs-2/eviction"], &[]);
}

#[test]
fn a_node_that_is_back_loses_its_out_of_service_taint() {
    let dump = Dump::of("day-two/zone-down-majority-pending").with("Node", |object| {
        object["status"]["conditions"] = json!([]);
        let taint = json!({"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"});
        object["spec"]["taints"] = json!([taint]);
    });
    dump.ask("why").shows(&["node.kubernetes.io/out-of-service-"], CHANGES);
}

#[test]
fn volumes_in_a_zone_that_is_down_stay() {
    let dump = Dump::of("day-two/zone-down-majority-pending");
    why(&dump, "").shows(&["zone c is down", "wait until zone c is back"], &["delete"]);
    assert_eq!(changes(&dump).iter().map(kinds).collect::<Vec<_>>(), [["wait"], ["wait"]]);
}

#[test]
#[ignore = "needs more time"]
fn a_pod_on_a_dead_node_is_listed_and_only_a_person_gives_the_node_up() {
    let dump = Dump::of("reports/node-powered-off");
    let wanted = ["node n3 is not ready", "powered off", "# kubectl taint nodes n3"];
    why(&dump, "").shows(&wanted, &["No database pod"]);
    assert_eq!(changes(&dump)[0]["command"], "kubectl describe node n3");

    for name in ["", "w/dead-1"] {
        why(&Dump::of("day-two/why-causes"), name)
            .says("Stuck: pod w/dead-1")
            .says("out-of-service");
    }
    let zone = Dump::of("day-two/zone-down");
    why(&zone, "")
        .shows(&["stuck", "zone c is down", "no other node reaches the data"], &["taint"]);
    why(&zone, "p/cc-1").shows(&["stays pending"], &["kubectl delete", "created again"]);
}

#[test]
fn members_that_have_a_node_but_are_down_are_listed() {
    why(&Dump::of("reports/vault-sealed"), "").says("3 database pods are down");
    why(&Dump::of("day-two/one-member-crashloops"), "")
        .says("db waits: CrashLoopBackOff")
        .omits("delete");
}

#[test]
fn patience_is_a_cause() {
    // The wait ends 15 minutes after the nodes were lost.
    let wanted = [
        "until 2026-12-25T09:09:33Z",
        "for node c1 or c2 to be ready",
        "wait until zone c is back",
    ];
    why(&Dump::of("day-two/patience"), "").shows(&wanted, &["has not acted", "Preferred"]);
}

#[test]
fn a_taint_that_outlasts_an_outage_is_a_cause() {
    let dump = Dump::of("day-two/patience").changed(|object| {
        let zone = &object["metadata"]["labels"]["topology.kubernetes.io/zone"];
        if object["kind"] == "Node" && zone == "c" {
            let taint = json!({"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"});
            object["spec"] = json!({"taints": [taint]});
            object["status"]["conditions"] = json!([{"type": "Ready", "status": "True"}]);
        }
    });
    let wanted = ["to lose the taint node.kubernetes.io/out-of-service"];
    why(&dump, "").shows(&wanted, &["has not acted"]);
}
