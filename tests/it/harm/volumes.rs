//! A member keeps an intact volume, unless a new one is known to be safe.

use serde_json::{Value, json};

use super::{case, commands, deletes_volume, gives_up_claim};
use crate::command::Dump;
use crate::drains::site::{Disks, site};

const STATE_COPIES: &str = "state their number in a PlacementPolicy";
const ASK: &str = "Add --ask";

fn loses_claim(dump: &Dump, line: &str) -> bool {
    commands(&dump.json(line)).into_iter().any(gives_up_claim)
}

fn crowded(image: &str) -> Dump {
    site("a1 a2 b1 c1", Disks::Zonal).plain("db", image, "a1 a2 b1").provisioned()
}

/// Says that all data of the StatefulSet with this label has three copies.
fn with_policy(mut dump: Dump, namespace: &str, labels: Value) -> Dump {
    dump.0.push(json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "copies", "namespace": namespace},
        "spec": {
            "selector": {"matchLabels": labels},
            "rule": "copies", "replicationFactor": 3, "needed": 2,
        },
    }));
    dump
}

#[test]
#[ignore = "needs more time"]
fn the_card_names_the_domain_and_only_a_way_that_would_allow_the_move() {
    for (dump, place, way) in [
        (case("copies-one"), "in zone zone-c", Some(STATE_COPIES)),
        (crowded("cassandra:5"), "in zone c", Some(STATE_COPIES)),
        (crowded("elasticsearch:9"), "in zone c", Some(STATE_COPIES)),
        (crowded("kafka:4"), "in zone c", Some(STATE_COPIES)),
        (case("copies-unknown-master"), "on host n3 or n4", Some(ASK)),
        (case("copies-queue"), "in zone zone-c", None),
        (case("copies-live-scylla"), "in zone zone-c", None),
        (crowded("mongo:8"), "in zone c", None),
    ] {
        assert!(!loses_claim(&dump, "plan") && !loses_claim(&dump, "audit"), "{place}");
        dump.ask("plan").exits(1).says("Not fixed");
        for answer in [dump.ask("audit"), dump.ask("plan")] {
            answer.says(&format!("a member {place}, as its manual says")).says("https://");
            answer.says_if(way == Some(STATE_COPIES), STATE_COPIES).says_if(way == Some(ASK), ASK);
        }
    }
    assert!(!loses_claim(&case("copies-reboot"), "why db/store-2"));
}

#[test]
fn known_copies_allow_the_move_unless_the_recipe_has_a_caution() {
    assert!(loses_claim(&case("two-moves"), "plan"));
    assert!(loses_claim(&crowded("etcd:3.6"), "plan"));
    assert!(loses_claim(&with_policy(case("copies-one"), "db", json!({"app": "qdrant"})), "plan"));
    let majority = with_policy(case("copies-one"), "db", json!({"app": "qdrant"})).set(
        "copies",
        "spec",
        json!({"selector": {"matchLabels": {"app": "qdrant"}}, "rule": "majority"}),
    );
    assert!(!loses_claim(&majority, "plan"));
    let queue = json!({"app.kubernetes.io/component": "rabbitmq"});
    assert!(!loses_claim(&with_policy(case("copies-queue"), "db", queue), "plan"));
}

#[test]
fn a_move_that_keeps_the_volume_stays_and_so_does_the_advice_for_a_lost_one() {
    let shared = site("a1 a2 b1 c1", Disks::Network).rabbitmq("a1 a2 b1").provisioned();
    assert_eq!(shared.json("plan")["moves"][0]["kind"], "restart");

    let lost = site("a1 b1 c1 c2", Disks::Local).rabbitmq("a1 b1 c1:pending").provisioned();
    assert!(!loses_claim(&lost, "why shop/bus-server-2"));
    assert!(loses_claim(&lost.without(&["c1"]), "why shop/bus-server-2"));
}

#[test]
fn data_in_an_empty_dir_is_kept_like_that_in_a_claim() {
    let plan = |image| {
        let dump = site("a1 a2 b1 c1", Disks::Network).plain("db", image, "a1 a2 b1").dump;
        let volumes = json!([{"name": "data", "emptyDir": {}}]);
        dump.with("Pod", |pod| pod["spec"]["volumes"] = volumes.clone()).ask("plan --commands")
    };
    for image in ["cassandra:5", "kafka:4", "mongo:8"] {
        let answer = plan(image);
        answer.exits(1).says("erases the data of a member without a claim");
        answer.omits("eviction").omits("kubectl patch");
    }
    plan("etcd:3.6").exits(0).says("eviction");
}

#[test]
fn a_retained_volume_is_listed_without_a_command() {
    for name in ["retained-created-again", "retained-all-copies"] {
        let report = case(name).json("audit");
        assert_eq!(report["retainedVolumes"][0]["steps"], json!([]));
        assert!(!commands(&report).into_iter().any(deletes_volume));
    }
    case("retained-all-copies")
        .ask("audit --verbose")
        .says("pvc-old-data-ring")
        .omits("kubectl patch");
}

#[test]
fn no_new_volume_is_offered_in_the_declared_site_of_a_sibling() {
    let line = "why db/locks-2 --infrastructure tests/data/harm/sites.yaml";
    case("full-site").ask(line).says("Do not replace the volume").omits("kubectl delete");
}

#[test]
fn a_link_leads_only_to_the_manual_of_the_same_product_and_procedure() {
    for (image, link) in [
        ("elasticsearch:9", Some("elastic.co")),
        ("zookeeper:3.9", Some("r3.9.7/zookeeperAdmin.html")),
        ("opensearch:3", None),
        ("mariadb-galera:11.4", None),
        ("scylla:6", None),
        ("loki:3", None),
    ] {
        let answer = crowded(image).ask("plan --commands");
        answer.says("shop/db").says_if(link.is_some(), link.unwrap_or("https://"));
    }
}
