//! Ordinary changes to a healthy database never make the audit say that it has stopped.

use std::collections::BTreeSet;

use quorate::internal::testing::one_in;
use serde_json::{Value, json};

use crate::command::Dump;

/// Dumps of other folders that have further engines and operators, with all members up.
const OTHERS: [&str; 6] = [
    "cases/01-strimzi-pdb/dump",
    "cases/07-cassandra-rack-pdb/dump",
    "cases/11-tikv-two-zones/dump",
    "cases/26-strimzi-controllers-together/dump",
    "reports/nats-together",
    "outages/healthy",
];

fn name(object: &Value) -> String {
    object["metadata"]["name"].as_str().unwrap().to_owned()
}

fn ordinal(name: &str) -> Option<(&str, u64)> {
    name.rsplit_once('-').and_then(|(stem, number)| Some((stem, number.parse().ok()?)))
}

/// The last pod of each StatefulSet, and of each operator that numbers its own pods. A set of one
/// pod does not grow: it is an arbiter, a host for backups, or one of many such sets.
fn last_members(dump: &mut Dump) -> Vec<String> {
    let pods = dump.all("Pod").filter(|it| it["metadata"]["ownerReferences"][0]["kind"] != "Job");
    let names: BTreeSet<String> = pods.map(|pod| name(pod)).collect();
    let is_last = |name: &&String| {
        let next =
            ordinal(name).filter(|(_, at)| *at > 0).map(|(stem, at)| format!("{stem}-{}", at + 1));
        next.is_some_and(|next| !names.contains(&next))
    };
    names.iter().filter(is_last).cloned().collect()
}

/// Asks for more members like this one. With `is_created`, they have pods and claims.
pub(super) fn grow(dump: &mut Dump, last: &str, more: u64, is_created: bool) {
    let (stem, at) = ordinal(last).unwrap();
    for owner in &mut dump.0 {
        let is_owner = name(owner) == stem || stem.ends_with(&format!("-{}", name(owner)));
        for field in ["replicas", "instances"].into_iter().filter(|_| is_owner) {
            if let Some(size) = owner["spec"][field].as_u64() {
                owner["spec"][field] = json!(size + more);
            }
        }
    }

    let is_own = |it: &&Value| {
        let own = name(it) == last || name(it).ends_with(&format!("-{last}"));
        own && (it["kind"] == "Pod" || it["kind"] == "PersistentVolumeClaim")
    };
    let models: Vec<String> = dump.0.iter().filter(is_own).map(Value::to_string).collect();
    for new in (1..=more).filter(|_| is_created).map(|step| format!("{stem}-{}", at + step)) {
        for model in &models {
            let mut object: Value = serde_json::from_str(&model.replace(last, &new)).unwrap();
            object["metadata"]["uid"] = json!(format!("{}-{}", object["kind"], name(&object)));
            let labels = object["metadata"]["labels"].as_object_mut().into_iter().flatten();
            labels.filter(|it| *it.1 == "primary" || *it.1 == "master").for_each(|(key, role)| {
                if key.to_lowercase().ends_with("role") {
                    *role = json!("replica");
                }
            });
            object["spec"]["nodeName"] = Value::Null;
            object["spec"]["volumeName"] = Value::Null;
            object["status"] = json!({"phase": "Pending"});
            dump.0.push(object);
        }
    }
}

fn lower_requests(dump: &mut Dump) {
    for set in dump.all("StatefulSet") {
        let containers = set["spec"]["template"]["spec"]["containers"].as_array_mut();
        for container in containers.into_iter().flatten() {
            container["resources"] = json!({"requests": {"cpu": "1000"}});
        }
    }
    for pod in dump.all("Pod") {
        pod["metadata"]["annotations"]["vpaUpdates"] = json!("Pod resources updated");
    }
}

fn put_proxy_first(dump: &mut Dump) {
    for pod in dump.all("Pod") {
        let proxy = json!({"name": "linkerd-proxy", "image": "linkerd/proxy:edge-25.10.1"});
        pod["spec"]["containers"].as_array_mut().unwrap().insert(0, proxy);
    }
}

/// The databases that have a group of which this holds.
fn databases(audit: &Value, holds: impl Fn(&Value) -> bool) -> BTreeSet<String> {
    let groups = audit["groups"].as_array().unwrap().iter().filter(|group| holds(group));
    groups.map(|group| group["cluster"].as_str().unwrap().to_owned()).collect()
}

/// The changes to a dump after which a database that can spare a member is called stopped.
fn false_alarms(file: &str, growths: &[u64]) -> Vec<String> {
    let mut healthy = Dump::of(file);
    let before = healthy.json("audit");
    assert_eq!(before["summary"]["down"], 0, "{file} is not healthy");
    let fragile = databases(&before, |group| group["canLose"] == 0);

    let mut alarms = Vec::new();
    let original = healthy.clone();
    let mut check = |what: String, change: &dyn Fn(&mut Dump)| {
        let mut dump = original.clone();
        change(&mut dump);
        let after = dump.json("audit");
        let stopped = &databases(&after, |group| group["serves"] == false) - &fragile;
        alarms.extend(stopped.into_iter().map(|database| format!("{file}: {database}: {what}")));
        after
    };

    let members = last_members(&mut healthy);
    for (more, is_created) in growths.iter().flat_map(|more| [(*more, true), (*more, false)]) {
        let what = format!("{more} more, created: {is_created}");
        for last in &members {
            check(format!("{last}: {what}"), &|dump| grow(dump, last, more, is_created));
        }
        if members.len() > 1 {
            check(format!("all: {what}"), &|dump| {
                members.iter().for_each(|last| grow(dump, last, more, is_created));
            });
        }
    }
    for last in &members {
        check(format!("{last} is not ready"), &|dump| dump.make_unready("Pod", last));
        check(format!("{last} is pending"), &|dump| dump.make_pending(last));
    }

    // These two change nothing at all.
    let lowered = check("lowered requests".to_owned(), &lower_requests);
    let proxied = check("a proxy first".to_owned(), &put_proxy_first);
    for (what, after) in [("lowered requests", lowered), ("a proxy first", proxied)] {
        alarms.extend((after["summary"] != before["summary"]).then(|| format!("{file}: {what}")));
    }
    alarms
}

#[test]
#[ignore = "needs more time"]
fn ordinary_changes_stop_no_database() {
    let files = ["operators/cloudnative-pg", "charts/kafka-five-combined", "reports/nats-together"];
    let alarms = files.map(|file| false_alarms(file, &[2])).concat();
    assert!(alarms.is_empty(), "{alarms:#?}");
}

#[test]
#[ignore = "needs many seeds"]
fn ordinary_changes_stop_no_recorded_operator_or_chart() {
    let recorded = one_in(11).of(Dump::names_in(&["operators", "charts"]));
    let files = recorded.chain(OTHERS.map(str::to_owned));
    let alarms: Vec<String> = files.flat_map(|file| false_alarms(&file, &[1, 2, 3])).collect();
    assert!(alarms.is_empty(), "{alarms:#?}");
}

#[test]
fn a_pooler_for_reads_is_not_needed_for_writes() {
    let mut dump = Dump::of("reports/read-only-pooler-down");
    dump.ask("audit --fail-on down").exits(0).says("✓ db/pg/pooler/pg-pooler-rw");
    dump.all("Pod").filter(|pod| name(pod).starts_with("pg-pooler-rw")).for_each(|pod| {
        pod["status"]["conditions"] = json!([{"type": "Ready", "status": "False"}]);
    });
    dump.ask("audit --fail-on down").exits(1);
}

#[test]
fn a_stateful_set_at_zero_is_left_out() {
    Dump::of("reports/scaled-to-zero").ask("audit --fail-on fragile").exits(0).says("no databases");

    let mut dump = Dump::of("outages/healthy");
    dump.get("StatefulSet", "locks")["spec"]["replicas"] = json!(0);
    dump.remove("Pod", "locks-1");
    dump.remove("Pod", "locks-2");
    dump.ask("audit --fail-on down").exits(0).says("no databases");
}

#[test]
fn a_database_has_no_check_mark_while_a_part_with_data_is_at_zero() {
    let mut dump = Dump::of("reports/growth-tikv-failover");
    dump.get("StatefulSet", "tc-tikv")["spec"]["replicas"] = json!(0);
    dump.0.retain(|it| it["kind"] != "TidbCluster" && !name(it).starts_with("tc-tikv-"));
    dump.ask("audit").says("tc-tikv has volumes, and is scaled to zero").omits("✓");
}

#[test]
fn requests_that_a_webhook_has_lowered_stay_low() {
    let mut dump = Dump::of("outages/healthy");
    dump.copy("Node", "a1", "a9")["metadata"]["labels"]["kubernetes.io/hostname"] = json!("a9");
    let set = dump.get("StatefulSet", "locks");
    set["status"] = json!({"currentRevision": "1", "updateRevision": "1"});
    set["spec"]["template"]["spec"]["containers"][0]["resources"] =
        json!({"requests": {"cpu": "1000"}});

    let mut check = |metadata: &str, value: Value, stays_pending: bool| {
        dump.get("Pod", "locks-0")["metadata"][metadata] = value;
        let answer = dump.ask("what-if drain a1");
        assert_eq!(answer.text.contains("Pending"), stays_pending, "{}", answer.text);
    };
    check("generation", json!(1), false);
    check("generation", json!(2), true);
    check("annotations", json!({"vpaUpdates": "Pod resources updated"}), false);
}
