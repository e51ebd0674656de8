//! Clusters in which something is down or not known.

use serde_json::json;

use super::{can_lose, drains, of_groups};
use crate::clusters::objects::spread;
use crate::command::{Dump, check_json};

/// A dump, a row of its map, a loss, and what this loss does to the database of the row.
const CASES: &str = "\
day-two/all-nodes-gone | ✗ x/trio/members · · · ○○○ down now | zone=a | down
day-two/fix-node-selector | ✗ f/pinned/pxc ●●● · · zone a | zone=b | serves
day-two/fix-zone-full | ✗ f/full/pxc ● ●● · zone b | zone=b | stops
day-two/one-member-crashloops | ✗ s/sick/pxc ●● × · host | zone=b | serves
day-two/only-healthy-member | ✗ s/sick/pxc ●× × · down now | zone=c | down
day-two/patience | ✗ q/zn/members ● ● · ○ host | zone=a | stops
day-two/required-added-later | ✗ q/z0/members ● ● · ○ host | zone=a | stops
day-two/required-two-zones | ✗ r/z0/members ● ● ○ host | zone=b | stops
day-two/scheduler-gone | ✗ v/v0/servers ● · ● ○ host | zone=b | serves
day-two/spread-min-domains | ✗ t/e0/members ● ● · ○ host | zone=a | stops
day-two/why-causes | ✗ w/dead/members ● ● × · each of its hosts | zone=a | stops
day-two/zone-down | ✗ q/z0/members ● ● × host | zone=a | stops
day-two/zone-down | ✗ q/z0/members ● ● × host | zone=c | serves
day-two/zone-down | ✗ p/cc/pxc · ● ×× down now | zone=c | down
day-two/zone-down-majority-pending | ✗ p/cc/pxc · ● · ○○ down now | zone=a | down
day-two/zone-full-of-low-priority | ✗ q/z0/members ●● ● · zone a | zone=a | stops
reports/node-powered-off | ✗ coord/locks/ensemble ● ● × · host | node=n1 | stops
reports/drain-beside-dead-node | ✗ coord/locks/ensemble ● ● × | node=n1 | stops
reports/vault-sealed | ✗ keys/safe/servers × × × down now | zone=a | down
reports/sentinels-stuck-in-init | ✗ cache/jobs/sentinel × ● × down now | zone=a | down
reports/plan-deletes-healthy-voter | ✗ streams/trades/controllers ●● × · | node=a1 | stops
reports/karpenter-one-node | ✗ events/bus/servers ●●● · host big | node=big | stops
reports/longhorn-data-on-one-host | ! keys/safe/servers ● ● ● not known | node=n1 | unknown
reports/longhorn-strict-local | ✓ keys/safe/servers | node=n1 | serves
reports/longhorn-healthy | ✓ keys/safe/servers | node=n1 | serves
inputs/no-custom-resource | ! shop/orders/instances ●● ● · not known | zone=a | unknown
inputs/with-custom-resource | ✗ shop/orders/instances ●● ● · zone a | zone=a | stops
inputs/node-missing | ! shop/ledger/members ● · ×× not known | zone=c | unknown
inputs/node-without-zone | ! shop/ledger/members ● ● · ● not known | zone=a | unknown
inputs/node-without-zone | ! shop/ledger/members ● ● · ● not known | node=a1 | serves
inputs/no-zone | ! shop/ledger/members · · · ●●● not known | zone=a | unknown";

#[test]
fn a_broker_that_is_missing_counts_as_lost() {
    let dump = Dump::case("01-strimzi-pdb").without(&["orders-broker-100"]);
    let report = dump.ask("audit -o json").exits(1).json();
    let lost = can_lose(&report);
    assert_eq!(lost, [("orders".to_owned(), 0), ("orders".to_owned(), 1)], "{report:#}");
    // The budget over brokers and controllers has nothing left to give.
    assert_eq!(drains(&report).len(), 3, "{:#}", report["drains"]);
}

#[test]
#[ignore = "needs more time"]
fn the_map_and_what_if_are_right_about_each_case() {
    for case in CASES.lines() {
        let fields: Vec<&str> = case.split(" | ").collect();
        let [name, row, loss, expected] = fields.try_into().unwrap();
        let dump = Dump::of(name);
        let text = dump.ask("audit").text;
        // The map names a part only if its database has several that differ.
        let group = row.split(' ').nth(1).unwrap();
        let whole = row.replace(group, group.rsplit_once('/').unwrap().0);
        assert!(text.contains(row) || text.contains(&whole), "{case}: {text}");
        assert_eq!(text.starts_with("No database"), row.starts_with('✓'), "{case}: {text}");

        let database = format!("{group:?}");
        let answer = dump.json(&format!("what-if lose {loss}"));
        let outcome = [("groups", "stops"), ("down", "down"), ("unknown", "unknown")]
            .into_iter()
            .find(|(field, _)| answer[field].to_string().contains(&database))
            .map_or("serves", |(_, outcome)| outcome);
        assert_eq!(outcome, expected, "{case}: {answer}");
    }
}

#[test]
fn the_output_names_what_is_down_or_missing() {
    for (name, expected) in [
        ("day-two/zone-down", "Down now: zone c."),
        ("reports/node-powered-off", "Down now: host n3."),
        ("reports/longhorn-data-on-one-host", "one replica"),
        ("inputs/no-custom-resource", "clusters.postgresql.cnpg.io"),
        ("inputs/node-missing", "nodes a2 and b1"),
        ("inputs/node-without-zone", "node a2 has no label"),
    ] {
        Dump::of(name).ask("audit").says(expected);
    }

    let answer = Dump::of("inputs/only-pods").ask("audit");
    answer.warns("csidrivers,csistoragecapacities").warns("placementpolicies");
}

#[test]
fn each_way_to_be_down_uses_up_the_tolerance_and_the_advice_changes_nothing() {
    let unreachable = json!([{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]);
    let time = json!("2026-01-01T00:00:00Z");
    for (dump, reason) in [
        (spread().ready("ledger-0", "False"), "notReady"),
        (spread().ready("ledger-0", "Unknown"), "notReady"),
        (spread().set("ledger-0", "metadata.deletionTimestamp", time), "terminating"),
        (spread().ready("a1", "Unknown"), "nodeNotReady"),
        (spread().set("a1", "spec.taints", unreachable), "nodeNotReady"),
        (spread().without(&["a1"]), "nodeMissing"),
    ] {
        let report = dump.json("audit");
        let group = &report["groups"][0];
        assert_eq!(group["down"], json!({"ledger-0": {"node": "a1", "reason": reason}}));
        assert_eq!((&group["serves"], &group["canLose"]), (&json!(true), &json!(0)), "{reason}");

        let finding = &report["findings"][0];
        assert_eq!(finding["kind"], "membersDown");
        let [step] = &finding["remedy"]["steps"].as_array().unwrap()[..] else {
            panic!("{finding}")
        };
        assert!(step["kind"] == "wait" || step["kind"] == "inspect", "{step}");
    }
}

#[test]
fn a_pod_without_conditions_and_one_that_leaves_after_a_scale_down_are_no_loss() {
    spread().set("ledger-0", "status", json!({})).ask("audit").says("✓ shop/ledger");

    let mut dump = spread();
    dump.copy("Pod", "ledger-0", "ledger-3")["metadata"]["deletionTimestamp"] =
        json!("2026-01-01T00:00:00Z");
    assert_eq!(dump.json("audit")["groups"][0]["canLose"], 1);
}

#[test]
fn the_new_pod_of_a_deployment_is_no_second_member() {
    for case in ["postgres-surge", "pooler-surge"] {
        let report = Dump::of(&format!("ordinary-day/{case}")).json("audit");
        check_json(&of_groups(&report, "serves"), &["true"], &["false"]);
        check_json(&report["findings"], &[], &["membersDown", "membersMissing"]);
    }
    let lost = Dump::of("ordinary-day/postgres-surge").json("what-if lose node=a1");
    check_json(&lost["groups"], &["db/pg"], &[]);
}

#[test]
fn a_dump_without_nodes_lists_its_databases_as_unknown() {
    let report = Dump::of("ordinary-day/vm-factor-three").without(&["Node"]).json("audit");
    check_json(&of_groups(&report, "unknown"), &["n1, n2, n3"], &[]);
    assert_eq!(of_groups(&report, "serves"), json!([true]));
}
