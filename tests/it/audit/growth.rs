//! Members that never had data prove no outage. Those that have or had a volume still do.

use serde_json::{Value, json};

use super::false_alarms::grow;
use crate::command::Dump;

/// An etcd with three members in three zones, and three new ones that are pending.
fn growing() -> Dump {
    let mut dump = Dump::of("outages/healthy");
    grow(&mut dump, "locks-2", 3, true);
    dump
}

#[track_caller]
fn check(dump: &Dump, serves: Option<bool>) {
    let audit = dump.json("audit");
    assert_eq!(audit["groups"][0]["serves"], json!(serves), "{}", audit["groups"][0]);
    dump.ask("audit --fail-on down").exits(i32::from(serves == Some(false))).omits("✓");
}

#[test]
#[ignore = "needs more time"]
fn a_database_that_grows_is_not_known() {
    let dump = Dump::of("reports/growth-elasticsearch");
    dump.ask("audit").exits(0).says("2 members have no data yet").says("! db/search/data");
    dump.ask("audit --fail-on unknown").exits(1).omits("Critical");
    dump.ask("what-if lose zone=a").says("not known whether");
    dump.ask("what-if lose zone=a zone=b").says("db/search/data").omits("not known whether");
}

#[test]
fn a_store_that_replaces_a_lost_one_is_no_reason_for_a_restore() {
    let dump = Dump::of("reports/growth-tikv-failover");
    dump.ask("audit --fail-on down").exits(0);
    assert_eq!(dump.finding("membersMissing")["severity"], "critical");
    dump.ask("why").says("Do not replace the volume").omits("backup").omits("would not serve");
}

#[test]
fn the_old_members_need_their_own_majority() {
    let mut dump = growing();
    check(&dump, None);
    dump.make_unready("Pod", "locks-0");
    check(&dump, None);
    dump.make_pending("locks-2");
    check(&dump, Some(false));
}

#[test]
fn a_member_that_has_or_had_a_volume_is_lost() {
    let mut two_down = growing();
    two_down.make_unready("Pod", "locks-0");
    let claim = "PersistentVolumeClaim";

    let mut bound = two_down.clone();
    bound.get(claim, "data-locks-3")["spec"]["volumeName"] = json!("new");
    check(&bound, Some(false));

    // The volume is retained.
    let mut released = two_down.clone();
    released.remove("Pod", "locks-2");
    released.remove(claim, "data-locks-2");
    check(&released, Some(false));

    // Only the volume of a later member shows it.
    let mut replaced = two_down;
    replaced.make_pending("locks-1");
    replaced.remove("PersistentVolume", "data-locks-1");
    replaced.get(claim, "data-locks-1")["spec"]["volumeName"] = Value::Null;
    replaced.make_pending("locks-0");
    replaced.remove("PersistentVolume", "data-locks-0");
    replaced.get(claim, "data-locks-0")["spec"]["volumeName"] = Value::Null;
    check(&replaced, Some(false));
}

#[test]
fn members_that_start_together_are_new_in_any_order() {
    let mut dump = Dump::of("reports/growth-elasticsearch");
    grow(&mut dump, "search-es-data-4", 1, true);
    dump.get("StatefulSet", "search-es-data")["spec"]["podManagementPolicy"] = json!("Parallel");
    let claim = "PersistentVolumeClaim";
    dump.get(claim, "elasticsearch-data-search-es-data-5")["spec"]["volumeName"] = json!("new");
    dump.ask("audit --fail-on down").exits(0);

    let replaced = dump.get(claim, "elasticsearch-data-search-es-data-3");
    replaced["metadata"]["creationTimestamp"] = json!("2026-07-01T00:00:00Z");
    dump.ask("audit --fail-on down").exits(1);
}

#[test]
fn without_claims_two_lost_members_of_three_are_no_growth() {
    let without_claims = |mut dump: Dump| {
        dump.0.retain(|it| !it["kind"].as_str().unwrap().starts_with("PersistentVolume"));
        dump
    };
    check(&without_claims(growing()), None);

    let mut dump = without_claims(Dump::of("outages/healthy"));
    dump.make_pending("locks-1");
    dump.make_pending("locks-2");
    check(&dump, Some(false));
}

/// How many groups are down.
fn down(dump: &Dump) -> Value {
    dump.json("audit")["summary"]["down"].clone()
}

#[test]
fn a_first_pod_on_a_new_volume_that_was_never_ready_is_no_lost_copy() {
    for name in ["growth-starting", "growth-immediate"] {
        let dump = Dump::of(&format!("reports/{name}"));
        assert_eq!(down(&dump), 0, "{name}");
        dump.ask("audit --fail-on unknown").exits(1);
    }
    for name in ["two-rebuilt", "restored", "claims-deleted"] {
        assert_ne!(down(&Dump::of(&format!("reports/{name}"))), 0, "{name}");
    }
}

#[test]
fn a_member_is_lost_unless_the_times_show_that_it_never_served() {
    let growing = Dump::of("reports/growth-starting");
    let later = json!("2026-12-20T12:30:00Z");
    let changed = |path: &str, value: &Value| {
        let new = ["bus-broker-6", "bus-broker-7"];
        new.iter().fold(growing.clone(), |dump, pod| dump.set(pod, path, value.clone()))
    };
    let was_ready = json!([{"type": "Ready", "status": "False", "lastTransitionTime": later}]);
    let undated = json!([{"type": "Ready", "status": "False"}]);
    assert_eq!(down(&changed("status.conditions", &was_ready)), 1);
    assert_eq!(down(&changed("status.conditions", &undated)), 1);
    assert_eq!(down(&changed("metadata.creationTimestamp", &later)), 1);

    // A retained volume shows that these members were rebuilt.
    let mut rebuilt = growing.clone();
    let volumes = growing.0.iter().filter(|it| it["kind"] == "PersistentVolume");
    for volume in volumes.map(|it| it["metadata"]["name"].as_str().unwrap()) {
        rebuilt.copy("PersistentVolume", volume, &format!("old-{volume}"));
    }
    assert_eq!(down(&rebuilt), 1);
}
