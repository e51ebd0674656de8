//! Advice that would fail, or that names only half of the cause.

use serde_json::{Value, json};

use super::{case, commands};
use crate::clusters::{HOST, ZONE};
use crate::command::Dump;
use crate::drains::site::{Disks, site};

#[test]
fn each_block_has_a_taint_of_its_own() {
    let taints = |database: &str| {
        let plan = case("two-moves").json(&format!("plan {database}"));
        let lines = commands(&plan).into_iter().filter(|line| line.contains("kubectl taint"));
        let keys = lines.map(|line| line.rsplit(' ').next().unwrap().trim_end_matches('-'));
        let mut keys = Vec::from_iter(keys.map(str::to_owned));
        keys.dedup();
        keys
    };
    let [orders, carts] = ["db/orders", "db/carts"].map(taints);
    assert_eq!([orders.len(), carts.len()], [1, 1]);
    assert_ne!(orders, carts);
}

#[test]
fn a_node_is_not_advised_if_an_affinity_rules_out_each_new_one() {
    case("circular").ask("why").says("required affinity rules out").omits("Add a node");
    case("one-host-short").ask("why").says("Add a node");

    let in_zones = |zones: Value| {
        let apart =
            json!({"labelSelector": {"matchLabels": {"app": "locks"}}, "topologyKey": ZONE});
        let allowed =
            json!({"matchExpressions": [{"key": ZONE, "operator": "In", "values": zones}]});
        let required = "requiredDuringSchedulingIgnoredDuringExecution";
        let affinity = json!({
            "podAntiAffinity": {required: [apart]},
            "nodeAffinity": {required: {"nodeSelectorTerms": [allowed]}},
        });
        let dump = site("a1 b1", Disks::Network).etcd("a1 b1 a1:pending").dump;
        dump.set("locks-2", "spec.affinity", affinity).ask("why shop/locks-2")
    };
    in_zones(json!(["a", "b"])).omits("a node in another zone");
    in_zones(json!(["a", "b", "c"])).says("a node in another zone");
}

#[test]
fn a_drain_advises_no_node_for_a_pod_that_names_its_hosts() {
    let drain = |selector: Value| {
        let dump = site("a1 b1", Disks::Network).deployment("web", "a1").dump;
        dump.set("web-5d8f-x0", "spec.nodeSelector", selector).ask("what-if drain a1")
    };
    drain(json!({ZONE: "a"})).says("Add a node");
    drain(json!({HOST: "a1"})).says("only run on certain hosts").omits("Add a node");
}

#[test]
fn a_declared_site_that_is_down_is_named() {
    let dump = site("a1 a2 b1 c1", Disks::Zonal).etcd("a1 b1 c1").dump;
    let dump = dump.ready("a1", "Unknown").ready("a2", "Unknown").replace(ZONE, "example.com/site");
    dump.ask("why shop/locks-0 --infrastructure tests/data/harm/sites.yaml").says("zone a is down");
}

#[test]
fn no_node_is_advised_in_a_zone_that_is_down() {
    let dump = site("a1 b1 c1", Disks::Network).etcd("a1 b1 c1").deployment("web", "b1").dump;
    let dump = dump.with("Node", |node| node["status"]["allocatable"]["cpu"] = json!(1));
    dump.ask("what-if lose zone=b").says("in zone c");
    dump.ready("c1", "Unknown").ask("what-if lose zone=b").says("in zone a").omits("in zone c");

    let tied = site("a1 b1 c1", Disks::Zonal).etcd("a1:pending b1 c1").dump.ready("a1", "Unknown");
    let taint = json!({"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"});
    tied.set("a1", "spec.taints", json!([taint]))
        .ask("why shop/locks-0")
        .says("Wait until zone a is back")
        .omits("add a node");
}

#[test]
fn the_advice_about_spot_nodes_names_the_zone_that_has_no_others() {
    case("spot-advice").ask("audit").says("First add a node that is no spot node in zone zone-d");
}

#[test]
fn a_lack_of_room_is_named_beside_the_anti_affinity() {
    case("full").ask("why").says("must not share a node").says("no room on n2, n3 and n4");
}

#[test]
fn a_deferred_resize_is_named_with_the_pod_that_can_make_room() {
    let resized = |reason: &str| -> Dump {
        let site = site("a1 b1 c1", Disks::Local).cloudnative_pg("a1 b1", "c1");
        let mut dump = site.deployment("batch", "a1").dump;
        dump.all("Node").for_each(|node| node["status"]["allocatable"]["cpu"] = json!(8));
        let cores = |count: u32| json!({"requests": {"cpu": count}});
        dump.get("Pod", "batch")["spec"]["containers"][0]["resources"] = cores(5);
        let member = dump.get("Pod", "orders-1");
        member["spec"]["priority"] = json!(1000);
        member["spec"]["containers"][0]["resources"] = cores(6);
        let condition = json!({"type": "PodResizePending", "status": "True", "reason": reason});
        member["status"]["conditions"].as_array_mut().unwrap().push(condition);
        dump
    };
    let answer = resized("Deferred").ask("why shop/orders-1");
    answer.says("resize of shop/orders-1 is deferred").says("move pod shop/batch").omits("soon");
    resized("Infeasible").ask("why shop/orders-1").omits("deferred");
}
