//! The problems in dumps of real and made-up clusters.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::*;
use crate::analysis::audit::{AuditQuestion, FindingKind, audit};
use crate::analysis::gist::Effect;
use crate::api::{Format, Objects, decode};
use crate::groups::built_in_catalogue;
use crate::placement::{FailureDomains, Survey, Topology};
use crate::sim::placer::PlacerSettings;
use crate::snapshot::Snapshot;

/// Later than any time in the dumps.
const LATER: &str = "2027-01-01T00:00:00Z";

/// The problems in a dump after `change` has seen each object, such as `down shop/locks`.
fn found_at(file: &str, now: &str, change: impl Fn(&mut Value)) -> Vec<String> {
    let text = std::fs::read_to_string(format!("tests/data/{file}.json")).unwrap();
    let mut dump: Value = serde_json::from_str(&text).unwrap();
    dump["items"].as_array_mut().unwrap().iter_mut().for_each(change);
    found_in(&decode(&dump.to_string(), Format::Json).unwrap(), now)
}

fn found_in(objects: &Objects, now: &str) -> Vec<String> {
    let snapshot = Snapshot::from_objects(objects, Some(built_in_catalogue()));
    let view = snapshot.view();
    let domains = FailureDomains::of(&view, &Topology::default());

    let mut problems = Problems::new(&view, now.parse().unwrap());
    let visit = |group: &GroupStanding<'_>, stops: &Stops<'_>| problems.add(&view, group, stops);
    Survey::default().step(&view, &domains, 1_000, visit).unwrap();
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

#[test]
fn an_installation_whose_pods_are_refused_has_not_started_unless_it_has_a_volume() {
    let kind = |now, gone: &[&str], has_claims: bool| {
        let found = found_at("reports/fresh-openbao", now, |object| {
            if gone.iter().any(|kind| object["kind"] == *kind) {
                object["kind"] = "Secret".into();
            } else if object["kind"] == "StatefulSet" && !has_claims {
                object["spec"]["volumeClaimTemplates"] = json!([]);
            }
        });
        found[0].split(' ').next().unwrap().to_owned()
    };
    let all = ["Pod", "PersistentVolumeClaim", "PersistentVolume"];
    assert_eq!(kind(LATER, &all, true), "not_started");
    assert_eq!(kind(LATER, &["Pod"], true), "down");
    // Without claims, only its age tells.
    assert_eq!(kind("2026-12-21T11:00:00Z", &all, false), "not_started");
    assert_eq!(kind("2026-12-21T12:00:00Z", &all, false), "down");
}

#[test]
fn within_a_kind_namespaces_take_turns() {
    let snapshot = Snapshot::from_objects(&Objects::default(), None);
    let mut problems = Problems::new(&snapshot.view(), LATER.parse().unwrap());
    let all = [(Kind::Down, "a1 a2 a3 b1 c1 c2"), (Kind::AtRisk, "a4 a5 c3")];
    for (kind, name) in all.iter().flat_map(|(kind, it)| it.split(' ').map(move |it| (*kind, it))) {
        let [namespace, database, level] = [&name[..1], name, ""].map(Str::from);
        let standing = Standing { is_accepted: false, is_settled: true };
        problems.found.insert(Problem { kind, namespace, database, level }, standing);
    }
    let order = problems.ranked().into_iter().map(|(problem, _)| problem.database);
    assert_eq!(Vec::from_iter(order).join(" "), "a1 b1 c1 a2 c2 a3 a4 c3 a5");
}

/// The alerts do not read the findings of the audit, so nothing else keeps them alike.
#[test]
#[ignore = "needs more time"]
fn the_series_agree_with_the_audit_in_all_dumps() {
    let folders = std::fs::read_dir("tests/data").unwrap().map(|entry| entry.unwrap().path());
    let files = folders.filter_map(|folder| std::fs::read_dir(folder).ok()).flatten();
    let mut dumps = 0;
    let mut wrong = Vec::new();
    for file in files.map(|entry| entry.unwrap().path()) {
        let text = std::fs::read_to_string(&file).unwrap_or_default();
        let Ok(objects) = decode(&text, Format::Json) else { continue };
        if objects.nodes.is_empty() {
            continue;
        }
        dumps += 1;
        let series = found_in(&objects, LATER);
        let having = |kinds: &[&str]| {
            let words = series.iter().map(|line| Vec::from_iter(line.split(' ')));
            BTreeSet::from_iter(
                words.filter(|it| kinds.contains(&it[0])).map(|it| it[1].to_owned()),
            )
        };
        let (audited, under_way) = audited(&objects);
        let [down, may_be_down, at_risk, unknown] =
            [Effect::Down, Effect::MayBeDown, Effect::Stops, Effect::NotKnown]
                .map(|effect| audited.get(&effect).cloned().unwrap_or_default());
        let [outages, risks] = [&["down", "not_started"][..], &["at_risk"]].map(having);
        // The audit waits for a change that is under way, as the alerts do with their timers.
        let [outages, risks, down, at_risk] =
            [outages, risks, down, at_risk].map(|it| &it - &under_way);
        // An outage stands for the risks that it explains, and a doubt raises no alert.
        let excused = &(&outages | &having(&["no_primary"])) | &unknown;
        if &outages - &may_be_down != &down - &may_be_down
            || !risks.is_subset(&at_risk)
            || !at_risk.is_subset(&(&risks | &excused))
        {
            wrong.push(format!("{}: {series:?}, but {audited:?}", file.display()));
        }
    }
    assert!(dumps > 200 && wrong.is_empty(), "{dumps}: {wrong:#?}");
}

/// The databases by what the findings of the audit say about them, and those that are changing.
fn audited(objects: &Objects) -> (BTreeMap<Effect, BTreeSet<String>>, BTreeSet<String>) {
    let snapshot = Snapshot::from_objects(objects, Some(built_in_catalogue()));
    let registry = crate::plugins::registry();
    let frameworks = PlacerSettings::read(None, &registry).unwrap().frameworks(&registry).unwrap();
    let question = AuditQuestion {
        view: &snapshot.view(),
        schedulers: frameworks.schedulers(),
        topology: &Topology::default(),
        presets: &[],
        budgets: None,
        pods: &objects.pods,
        namespace: None,
        accepted: &Acceptances::new(BTreeMap::new(), &[], &[]),
        lost: &[],
        seed: 0,
    };
    let mut found: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    let findings = audit(&question).unwrap().findings;
    let under_way = findings.iter().filter(|it| it.kind == FindingKind::UnderWay);
    let under_way = under_way.flat_map(|it| it.gist.databases.clone()).collect();
    for gist in findings.into_iter().map(|finding| finding.gist) {
        let effect = match gist.effect {
            Effect::NotStarted => Effect::MayBeDown,
            Effect::OneFromStopping | Effect::BecomesReadOnly | Effect::BecomesUnreachable => {
                Effect::Stops
            }
            other => other,
        };
        found.entry(effect).or_default().extend(gist.databases);
    }
    (found, under_way)
}
