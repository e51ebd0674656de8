//! Which members a plan moves, and which must not simply leave.

use serde_json::{Value, json};

use crate::clusters::etcd::with_extender;
use crate::clusters::objects::{beside_full_zone, crowded, in_shop};
use crate::command::{Dump, json, refused};
use crate::fix::{advise, movable};

fn case(name: &str) -> String {
    format!("tests/data/departures/{name}")
}

#[test]
fn a_plan_evicts_a_member_only_if_its_quota_has_room_for_the_next_pod() {
    for (pods, moves) in [(3, 1), (2, 0)] {
        let quota = in_shop("v1", "ResourceQuota", json!({"hard": {"pods": pods}}));
        let plan = crowded("RollingUpdate", &[quota]).json("plan");
        assert_eq!(plan["moves"].as_array().unwrap().len(), moves);
        assert_eq!(plan["remaining"].to_string().contains("ResourceQuota rule"), moves == 0);
    }
    let broken = in_shop("v1", "ResourceQuota", json!({"hard": {"pods": "many"}}));
    refused("plan --snapshot", &[&crowded("OnDelete", &[broken]).file()]).says("spec.hard");
}

/// An etcd with probes and two members in one zone, in which `from` has become `to`.
fn variant(from: &str, to: &str) -> String {
    let dump = Dump::of("departures/hostpath").with("Pod", |pod| {
        pod["spec"]["volumes"].as_array_mut().unwrap().truncate(1);
        pod["spec"]["containers"][0]["readinessProbe"] = json!({"tcpSocket": {"port": 1}});
    });
    dump.replace(from, to).file()
}

/// What a person has to agree to for the first move. `plan` and `fix` say the same.
#[track_caller]
fn needs_person(file: &str) -> Value {
    let of_move = |steps: &Value| {
        let mut steps = steps.as_array().unwrap().iter();
        let step = steps.find(|step| step["kind"] == "evict" || step["kind"] == "manual").unwrap();
        step.get("needsPerson").cloned().unwrap_or(json!([]))
    };
    let planned = json("plan", &["--snapshot", file])["moves"][0].take();
    let fixed =
        json(&format!("fix {}", planned["database"].as_str().unwrap()), &["--snapshot", file]);
    let found = of_move(&planned["steps"]);
    assert_eq!(of_move(&fixed["changes"][0]["finding"]["remedy"]["steps"]), found, "{file}");
    found
}

#[test]
fn no_member_is_moved_away_from_its_host_path() {
    let dump = Dump::of("departures/hostpath");
    assert_eq!(dump.json("plan")["moves"], json!([]));
    dump.ask("fix --commands db/etcd").says("hostPath lacks its data").omits("/eviction");
}

#[test]
#[ignore = "needs more time"]
fn advice_names_each_proof_that_is_missing() {
    let vault = json!(["protected", "sealed", "primary", "noProbe"]);
    assert_eq!(needs_person(&case("vault.json")), vault);
    assert_eq!(needs_person(&case("bao.json")), json!(["sealed", "noProbe"]));

    let image = "quay.io/coreos/etcd:v3.5";
    assert_eq!(needs_person(&variant(image, image)), json!([]));
    // Without their variables, the rules of these two are guesses.
    let mongodb = variant(image, "bitnami/mongodb:8");
    assert_eq!(needs_person(&mongodb), json!(["primary", "guess"]));
    let kafka = variant(image, "apache/kafka:4");
    assert_eq!(needs_person(&kafka), json!(["guess", "readyEarly"]));
}

#[test]
fn no_member_goes_to_a_node_without_its_driver() {
    let plan = json("plan", &["--snapshot", &case("no-driver.yaml")]);
    assert_eq!(plan["moves"], json!([]));
    assert!(plan["remaining"][0]["because"].as_str().unwrap().contains("c1 lacks the CSI driver"));
}

#[test]
fn a_procedure_with_a_caution_is_left_to_a_person_even_for_a_lost_volume() {
    let why = json("why shop/mq-server-0 --snapshot", &[&case("rabbitmq-lost-0.yaml")]);
    let lost = &why["unblock"][0];
    assert!(!lost["command"].to_string().contains("kubectl delete"), "{lost:#}");
    assert!(lost["steps"].to_string().contains("join_cluster"), "{lost:#}");
}

#[test]
fn a_member_whose_volume_reaches_the_full_zone_needs_room_and_no_new_volume() {
    beside_full_zone("a2").ask("plan").says("add a node in zone c");
}

#[test]
fn a_plan_ignores_the_resource_of_an_extender_and_says_so() {
    let dump = with_extender(["n0", "n0", "n1"], "default-scheduler");
    assert_eq!(dump.ask("plan -o json").warns("may refuse a node").json()["moves"][0]["to"], "n2");
}

#[test]
fn a_plan_has_no_commands_for_volumes_that_the_dump_lacks() {
    let mut dump = Dump::case("07-cassandra-rack-pdb");
    dump.0.retain(|object| object["kind"] == "Node" || object["kind"] == "Pod");
    dump.ask("plan --commands").says("shop-dc1-r3-sts-0").omits("kubectl");
}

#[test]
fn a_member_of_quorate_leaves_only_after_a_check_of_its_scheduler() {
    let dump = movable().with("Pod", |object| {
        object["spec"]["schedulerName"] = json!("quorate");
    });
    advise(&dump, "plan").says("quorate check --snapshot");
}

#[test]
fn a_plan_warns_if_free_storage_is_not_known() {
    let answer = advise(&Dump::of("reports/no-free-storage-plan"), "plan");
    answer.says("free storage");
    let mut deletions = answer.stdout.lines().filter(|line| line.contains("kubectl delete"));
    assert!(deletions.all(|line| line.trim().starts_with('#')), "{}", answer.stdout);
}
