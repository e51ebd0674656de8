//! The problems in dumps of real and made-up clusters.

use serde_json::{Value, json};

use super::*;
use crate::api::{Format, decode};
use crate::groups::built_in_catalogue;
use crate::placement::{FailureDomains, Survey, Topology};
use crate::snapshot::Snapshot;

/// Later than any time in the dumps.
const LATER: &str = "2027-01-01T00:00:00Z";

/// The problems in a dump after `change` has seen each object, such as `down shop/locks`.
fn found_at(file: &str, now: &str, change: impl Fn(&mut Value)) -> Vec<String> {
    let text = std::fs::read_to_string(format!("tests/data/{file}.json")).unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    dump["items"].as_array_mut().unwrap().iter_mut().for_each(change);
    let objects = decode(&dump.to_string(), Format::Json).unwrap();
    let snapshot = Snapshot::from_objects(&objects, Some(built_in_catalogue()));
    let view = snapshot.view();
    let domains = FailureDomains::of(&view, &Topology::default());

    let mut problems = Problems::new(&view, now.parse().unwrap());
    let visit = |group: &GroupStanding<'_>, stops: &Stops<'_>| problems.add(&view, group, stops);
    Survey::default().step_and_visit(&view, &domains, 1_000, visit).unwrap();
    let describe = |(it, standing): (Problem, Standing)| {
        let level = it.level.rsplit('/').next().unwrap().to_owned();
        let accepted = if standing.is_accepted { "accepted" } else { "" };
        let settled = if standing.is_settled { "" } else { "unsettled" };
        let name = format!("{}/{}", it.namespace, it.database);
        let words = [it.kind.label(), &name, &level, accepted, settled];
        Vec::from_iter(words.into_iter().filter(|word| !word.is_empty())).join(" ")
    };
    problems.ranked().into_iter().map(describe).collect()
}

fn found(file: &str) -> Vec<String> {
    found_at(file, LATER, |_| {})
}

fn set_created(kind: &'static str, time: &'static str) -> impl Fn(&mut Value) {
    move |object| {
        if object["kind"] == kind {
            object["metadata"]["creationTimestamp"] = time.into();
        }
    }
}

#[test]
fn healthy_clusters_have_no_problem() {
    for name in ["cnpg-on-local-disks", "etcd-on-local-disks", "kafka-in-zones", "rook"] {
        assert_eq!(found(&format!("upgrades/healthy-{name}")), [""; 0], "{name}");
    }
}

#[test]
fn an_outage_names_its_database() {
    assert_eq!(found("reports/cnpg-no-pod"), ["down db/pg"]);
    assert_eq!(found("outages/first-member-crashes"), ["down shop/locks"]);
    assert_eq!(found("outages/primary-down-not-replaced"), ["no_primary db/pg"]);
}

#[test]
fn only_a_database_that_was_never_ready_has_not_started() {
    let fresh = "reports/fresh-openbao";
    let kind = |found: Vec<String>| found[0].split(' ').next().unwrap().to_owned();
    assert_eq!(kind(found(fresh)), "not_started");
    assert_eq!(kind(found("reports/claims-deleted")), "down");

    let next_day = "2026-12-21T11:30:00Z";
    for younger in ["Pod", "PersistentVolumeClaim", "StatefulSet"] {
        assert_eq!(
            kind(found_at(fresh, LATER, set_created(younger, next_day))),
            "down",
            "{younger}"
        );
    }
    let was_ready = |object: &mut Value| {
        let conditions = object.pointer_mut("/status/conditions").and_then(Value::as_array_mut);
        conditions.into_iter().flatten().for_each(|it| it["lastTransitionTime"] = next_day.into());
    };
    assert_eq!(kind(found_at(fresh, LATER, was_ready)), "down");
}

#[test]
fn a_risk_is_unsettled_for_five_minutes_after_a_member_has_left() {
    let file = "reports/node-powered-off";
    let risk = "at_risk coord/locks hostname";
    let unsettled = format!("{risk} unsettled");
    let old_pods = set_created("Pod", "2026-01-01T00:00:00Z");
    assert_eq!(found_at(file, "2026-11-02T08:04:59Z", &old_pods), [&*unsettled]);
    assert_eq!(found_at(file, "2026-11-02T08:05:00Z", &old_pods), [risk]);
    assert_eq!(found_at(file, LATER, set_created("Pod", LATER)), [unsettled]);
}

#[test]
fn an_annotation_accepts_a_problem() {
    let accept = |kind: &'static str| {
        move |object: &mut Value| {
            if object["kind"] == kind {
                object["metadata"]["annotations"] = json!({"quorate.dev/accept": "a test"});
            }
        }
    };
    let risk = found_at("reports/node-powered-off", LATER, accept("StatefulSet"));
    assert_eq!(risk, ["at_risk coord/locks hostname accepted"]);
    assert_eq!(found_at("reports/cnpg-no-pod", LATER, accept("Cluster")), ["down db/pg accepted"]);
    let pending = found_at("reports/claims-deleted", LATER, accept("StatefulSet"));
    assert_eq!(pending, ["down db/etcd accepted"]);
}

#[test]
fn only_a_budget_that_blocks_with_all_pods_ready_is_a_problem() {
    let blocking = |name: &str| {
        let all = found(name).into_iter();
        Vec::from_iter(all.filter_map(|it| Some(it.strip_prefix("blocks_drain ")?.to_owned())))
    };
    assert_eq!(blocking("upgrades/budget-allows-nothing"), ["db/ledger"]);
    assert_eq!(blocking("upgrades/operator-budget"), ["db/login"]);
    for passing in ["outages/drain-with-unready-replica", "upgrades/operator-down"] {
        assert_eq!(blocking(passing), [""; 0], "{passing}");
    }
}

#[test]
fn a_database_that_has_lost_its_pods_and_claims_is_down() {
    let without_claims = |has_run: bool| {
        found_at("reports/cnpg-no-pod", LATER, |object| match object["metadata"]["name"].as_str() {
            Some("pg-1" | "pg-2") => object["metadata"]["namespace"] = "elsewhere".into(),
            Some("pg") if !has_run => object["status"] = json!({}),
            _ => {}
        })
    };
    assert_eq!(without_claims(true), ["down db/pg"]);
    assert_eq!(without_claims(false), ["not_started db/pg"]);
}
