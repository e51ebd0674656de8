//! No hold competes with its own member, or outlives what it is for.

use serde_json::json;

use super::{SECOND, holds, with_disk};
use crate::api::creation::REVISION;
use crate::api::{Change, DEFAULT_SCHEDULER, Kind, ObjectChange};
use crate::groups::admission::NAMESPACE_LABEL;
use crate::model::{CORDONED, PodKey};
use crate::placement::HOST;
use crate::scheduler::Event;
use crate::sim::tests::site::{Site, host, ready};
use crate::testing::namespace;
use crate::testing::storage::{claim, volume};

const NONE: [&str; 0] = [];

/// Each member has a local disk and the revision `first`. No pod is pending.
fn running() -> Site {
    let mut site = Site::new(None);
    site.add_node(host("c1", "8"));
    for (ordinal, node) in (0..).zip(["a1", "b1", "c1"]) {
        let name = format!("data-{ordinal}");
        site.add_volume(ordinal, &[]);
        let disk = volume(&name).class("disks").of(&name, &name).reached_from(HOST, &[node]);
        site.see(Event::upsert(disk.build()));
        let labels = with_disk(ordinal).build().metadata.labels;
        let labels = labels.iter().map(|(key, value)| (&**key, &**value));
        let labels: Vec<_> = labels.chain([(REVISION, "first")]).collect();
        site.set(ready(with_disk(ordinal).labels(&labels).on(node), true));
    }
    set_template(&mut site, "quorate", "first");
    site
}

fn set_template(site: &mut Site, scheduler: &str, revision: &str) {
    let set = json!({
        "metadata": {"name": "db", "namespace": "default", "uid": "db"},
        "spec": {"replicas": 3, "template": with_disk(2).scheduler_name(scheduler).build()},
        "status": {"currentRevision": "first", "updateRevision": revision},
    });
    site.see_json(Some(Kind::StatefulSet), set);
}

fn delete_set(site: &mut Site) {
    let key = PodKey::new("default", "db");
    site.see(Event::Object(ObjectChange::StatefulSet(Change::Delete { key, uid: "db".into() })));
}

#[test]
fn kube_scheduler_sees_a_hold_only_if_the_successor_will_name_quorate() {
    let check = |scheduler: &str, revision: &str, has_admission: bool, expected: &[&str]| {
        let mut site = running();
        let labels = [NAMESPACE_LABEL];
        site.see(Event::upsert(namespace("default", &labels[..usize::from(has_admission)])));
        set_template(&mut site, scheduler, revision);
        site.delete("db-2");
        site.pass(10 * SECOND);
        assert_eq!(holds(&site), expected, "{scheduler} {revision} {has_admission}");
    };
    check("quorate", "second", false, &["db-2 c1 Restart"]);
    check(DEFAULT_SCHEDULER, "second", false, &NONE);
    check(DEFAULT_SCHEDULER, "first", true, &["db-2 c1 Restart"]);
    // These holds have no nominated node.
    check(DEFAULT_SCHEDULER, "second", true, &["db-2  Restart"]);
    check(DEFAULT_SCHEDULER, "first", false, &["db-2  Restart"]);
}

#[test]
fn kube_scheduler_sees_no_hold_for_a_canary_that_is_taken_back() {
    let mut site = running();
    let set = json!({
        "metadata": {"name": "db", "namespace": "default", "uid": "db"},
        "spec": {
            "replicas": 3, "template": with_disk(2).build(),
            "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 3}},
        },
        "status": {"currentRevision": "older", "updateRevision": "first"},
    });
    site.see_json(Some(Kind::StatefulSet), set);
    site.delete("db-2");
    site.pass(10 * SECOND);
    assert_eq!(holds(&site), ["db-2  Restart"]);
}

#[test]
fn a_hold_ends_as_soon_as_its_member_cannot_return_to_quorate() {
    let check = |case: &str, change: fn(&mut Site)| {
        for has_new_leader in [false, true] {
            let mut site = running();
            site.close("c1", CORDONED, 0);
            let old = site.api.pod(&PodKey::new("default", "db-2")).unwrap().metadata.clone();
            site.delete("db-2");
            site.pass(10 * SECOND);
            site.set(with_disk(2).uid("new").with(|pod| pod.metadata.labels = old.labels));
            if has_new_leader {
                site.change_leader();
            }
            site.pass(10 * SECOND);
            assert_eq!(holds(&site), ["db-2 c1 Restart"], "{case}");

            change(&mut site);
            site.pass(SECOND);
            assert_eq!(holds(&site), NONE, "{case}, new leader: {has_new_leader}");
        }
    };
    check("another scheduler", |site| set_template(site, DEFAULT_SCHEDULER, "second"));
    check("a new claim", |site| site.see(Event::upsert(claim("data-2").build())));
    check("no StatefulSet", delete_set);
    check("no StatefulSet and no pod while no replica leads", |site| {
        delete_set(site);
        site.api
            .delete(&PodKey::new("default", "db-2"))
            .into_iter()
            .for_each(|gone| site.see(gone));
        site.change_leader();
    });
    check("a deleted namespace", |site| {
        let mut ending = namespace("default", &[]);
        ending.metadata.deletion_timestamp = site.ago(0);
        site.see(Event::upsert(ending));
    });
}
