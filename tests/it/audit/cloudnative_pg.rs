//! What CloudNativePG 1.31 has changed.

use serde_json::{Value, json};

use crate::command::{Dump, check_json};

/// Three instances on three hosts. `orders-1` is the primary, on `a1`.
fn orders() -> Dump {
    Dump::of("upgrades/karpenter-and-a-primary")
}

fn with_cluster(dump: Dump, path: &str, value: Value) -> Dump {
    dump.with("Cluster", |it| *path.split('.').fold(it, |it, field| &mut it[field]) = value.clone())
}

#[test]
#[ignore = "needs more time"]
fn a_cluster_whose_first_volume_is_being_filled_is_not_known() {
    let dump = orders().without(&["orders-2", "orders-3", "pv-orders-2", "pv-orders-3"]);
    let lost = dump.with("Pod", |pod| {
        if pod["metadata"]["name"] == "orders-1" {
            pod["metadata"]["annotations"] = json!({"cnpg.io/bootstrapPending": "true"});
            pod["metadata"]["labels"].as_object_mut().unwrap().remove("cnpg.io/instanceRole");
            let conditions = json!([{"type": "Ready", "status": "False"}]);
            pod["status"] = json!({"phase": "Pending", "conditions": conditions});
        }
    });
    // With a primary in its status, the cluster has run, and this pod has nothing to copy from.
    lost.ask("audit --fail-on down").exits(1);
    check_json(&lost.json("audit")["findings"], &[], &["noBudget"]);

    let new = with_cluster(lost, "status", json!({}));
    new.ask("audit --fail-on risk,down").exits(0).says("db/orders is not set up yet");
    new.ask("audit --fail-on unknown").exits(1);
    new.ask("what-if upgrade --fail-on stop,blocked").exits(0);
    assert_eq!(new.json("why")["stopped"], json!([]));
}

#[test]
#[ignore = "needs more time"]
fn only_its_operator_is_to_create_a_budget() {
    let dump = orders().without(&["PodDisruptionBudget"]);
    check_json(&dump.finding("noBudget"), &["let the operator"], &["maxUnavailable"]);
    dump.ask("fix db/orders").omits("maxUnavailable");
    dump.ask("what-if upgrade").omits("maxUnavailable");
}

#[test]
#[ignore = "needs more time"]
fn only_a_fenced_primary_prevents_a_failover() {
    let fenced = |pod: &str| {
        let mut dump = orders();
        dump.make_unready("Pod", "orders-3");
        let annotations = json!({"cnpg.io/fencedInstances": json!([pod]).to_string()});
        with_cluster(dump, "metadata.annotations", annotations)
    };
    let is_known = |pod| fenced(pod).json("what-if lose a1")["unknown"] == json!({});
    assert_eq!(["orders-3", "orders-1", "*"].map(is_known), [true, false, false]);
    fenced("orders-3").ask("audit").says("end the fence of orders-3").omits("wait for");
    fenced("orders-3").ask("why db/orders-3").says("divergedInstances");
}

#[test]
fn standbys_that_have_to_be_in_another_zone_are_a_doubt() {
    let is_known = |key: &str, durability: &str| {
        let settings = json!({"number": 1, key: ["zone"], "dataDurability": durability});
        let dump = with_cluster(orders(), "spec.postgresql.synchronous", settings);
        dump.json("audit")["unknownDatabases"] == json!([])
    };
    assert!(!is_known("podFailureDomainKeys", "required"));
    assert!(!is_known("nodeFailureDomainKeys", "required"));
    assert!(is_known("podFailureDomainKeys", "preferred"));
}
