//! What a forecast does not know is said, and fails no gate that a healthy database has to pass.

use serde_json::{Value, json};

use crate::clusters::manifests::{on_example_zones, postgres};
use crate::command::Dump;

const DRAIN: &str = "what-if drain n1 n2 --fail-on blocked";

#[test]
#[ignore = "needs more time"]
fn a_single_instance_of_cloudnative_pg_blocks_the_drain_of_its_node() {
    let drain = |fields| on_example_zones("what-if drain a1 --fail-on blocked", &postgres(fields));
    let refusal = "PodDisruptionBudget default/db-primary";
    drain(json!({})).exits(1).says(refusal).omits("Not checked");
    drain(json!({"nodeMaintenanceWindow": {"inProgress": true, "reusePVC": false}})).exits(1);
    drain(json!({"nodeMaintenanceWindow": {"inProgress": true}})).exits(0).says("would complete.");
    drain(json!({"enablePDB": false})).exits(0).says("would complete.");

    let single = postgres(json!({}));
    on_example_zones("audit", &single).says("cannot be drained").says(refusal);
    on_example_zones("what-if upgrade --fail-on blocked", &single).exits(1).says("would hang");
}

#[test]
#[ignore = "needs more time"]
fn an_answer_names_the_operators_whose_budgets_are_not_known() {
    let three = postgres(json!({"instances": 3}));
    for command in ["what-if drain a1", "what-if upgrade a1 b1"] {
        on_example_zones(&format!("{command} --fail-on blocked,stop"), &three)
            .exits(0)
            .says("operator-created")
            .says("creates for default/db");
        on_example_zones(&format!("{command} -o json"), &three)
            .says(r#""unknownBudgets": [ "default/db" ]"#);
    }
    let missing = "no PodDisruptionBudget";
    on_example_zones("audit", &three).omits(missing);
    let without = postgres(json!({"instances": 3, "enablePDB": false}));
    on_example_zones("what-if upgrade", &without).says(missing).omits("Not checked");
}

fn vault_with(change: impl Fn(&mut Value)) -> Dump {
    let mut dump = Dump::of("outages/drain-vault");
    for object in &mut dump.0 {
        match object["kind"].as_str() {
            Some("Pod") => change(&mut object["spec"]),
            Some("StatefulSet") => change(&mut object["spec"]["template"]["spec"]),
            _ => {}
        }
    }
    dump
}

fn with_seal(name: &str, value: &str) -> Dump {
    vault_with(|spec| spec["containers"][0]["env"] = json!([{"name": name, "value": value}]))
}

#[test]
#[ignore = "needs more time"]
fn unsealing_is_named_and_fails_no_gate() {
    for seal in ["shamir", "", "$(SEAL)"] {
        let dump = with_seal("VAULT_SEAL_TYPE", seal);
        dump.ask(DRAIN).exits(0).says("may not complete").says("auto-unseal");
        dump.ask("what-if upgrade --fail-on stop,blocked").exits(0).says("auto-unseal");
    }
}

#[test]
fn another_doubt_about_a_vault_still_fails_the_gate() {
    let dump = vault_with(|spec| spec["resourceClaims"] = json!([{"name": "hsm"}]));
    dump.ask(DRAIN).exits(1).says("may not come back");
}

#[test]
#[ignore = "needs more time"]
fn auto_unseal_gets_no_warning() {
    for name in ["VAULT_SEAL_TYPE", "BAO_SEAL_TYPE"] {
        let dump = with_seal(name, "awskms");
        dump.ask(DRAIN).exits(0).says("would complete").omits("seal");
        dump.ask("what-if upgrade --fail-on stop,blocked").exits(0).omits("seal");
    }
}

#[test]
fn a_database_with_unknown_copies_is_not_said_to_survive() {
    let mut dump = Dump::of("reports/nats-together");
    dump.get("Pod", "bus-nats-2")["spec"]["nodeName"] = json!("n3");
    dump.copy("Node", "n3", "n4")["metadata"]["labels"]["kubernetes.io/hostname"] = json!("n4");
    for words in ["what-if drain n1 --fail-on stop", "what-if upgrade --fail-on stop"] {
        let answer = dump.ask(words);
        answer.exits(0).omits("No database would stop").says("each stream has 3 replicas");
    }
    dump.ask("what-if drain n4").says("No database would stop");
}
