//! A volume that is filled with data keeps its node and its hold, however long that takes.

use serde_json::{Value, json};

use super::rivals::{app, rival};
use super::{SECOND, events, holds, with_disk};
use crate::api::{self, Kind};
use crate::placement::HOST;
use crate::scheduler::{Event, Outcome, Reply};
use crate::sim::tests::site::{MINUTE, Site, host};
use crate::testing::storage::{claim, volume};

fn source() -> Value {
    json!({"dataSourceRef": {"apiGroup": "example.com", "kind": "Backup", "name": "nightly"}})
}

/// The volume of `db-0` is ordered for `a1`. Afterwards, `b1` joins, and a pod waits for `a1`.
fn filling(spec: &Value) -> Site {
    let mut site = Site::with_one_node("3");
    let show = |site: &mut Site, claim: api::PersistentVolumeClaim| {
        let mut claim = json!(claim);
        spec.as_object().unwrap().iter().for_each(|(key, it)| claim["spec"][key] = it.clone());
        site.see_json(Some(Kind::PersistentVolumeClaim), claim);
    };
    show(&mut site, claim("data-0").class("disks").build());
    site.set(with_disk(0).anti_affinity(HOST, &[("app", "cache")]));
    site.pass(SECOND);
    let write = site.lost.remove(0);
    site.answer(Reply::new(write.id, Outcome::Applied(None)));
    show(&mut site, claim("data-0").class("disks").selected("a1").version("2").build());
    site.add_node(host("b1", "3"));
    site.set(app("batch", "2").node_selector(&[(HOST, "a1")]));
    site
}

fn deliver(site: &mut Site) {
    let disk = volume("disk").class("disks").of("data-0", "data-0").reached_from(HOST, &["a1"]);
    site.see(Event::upsert(disk.build()));
    site.see(Event::upsert(claim("data-0").class("disks").bound_to("disk").build()));
}

#[test]
#[ignore = "needs more time"]
fn only_a_claim_without_a_source_or_a_selector_times_out() {
    let selector = json!({"selector": {"matchLabels": {"velero.io/dynamic-pv-restore": "x"}}});
    for (spec, orders) in [(source(), 1), (selector, 1), (json!({}), 2)] {
        let mut site = filling(&spec);
        site.pass(11 * MINUTE);
        assert_eq!(site.ordered_volumes().len(), orders, "{spec}");
    }
}

#[test]
#[ignore = "needs more time"]
fn the_hold_of_a_volume_outlasts_an_hour_a_taint_and_a_leader() {
    let mut site = filling(&source());
    site.pass(61 * MINUTE);
    site.add_node(host("a1", "3").taint("maintenance", "", "NoSchedule"));
    site.change_leader();
    site.pass(16 * MINUTE);
    deliver(&mut site);
    site.pass(MINUTE);
    assert_eq!(holds(&site), ["db-0 a1 Volume"]);

    site.add_node(host("a1", "3"));
    site.pass(MINUTE);
    assert_eq!((site.shown_on("default", "db-0"), site.shown_on("web", "batch")), ("a1", ""));
    assert_eq!((site.ordered_volumes().len(), events(&site, "PlacedUnsafely").len()), (1, 0));
}

#[test]
fn anti_affinity_does_not_move_a_claim_that_is_being_filled() {
    let mut site = filling(&source());
    site.set(rival("cache", "0").labels(&[("app", "cache")]).on("a1"));
    site.change_leader();
    site.pass(MINUTE);
    assert_eq!(site.ordered_volumes(), ["data-0 a1"]);
}

#[test]
fn a_claim_that_the_provisioner_hands_back_gets_another_node() {
    let mut site = filling(&source());
    site.pass(11 * MINUTE);
    site.see(Event::upsert(claim("data-0").class("disks").version("3").build()));
    site.pass(MINUTE);
    assert_eq!((&*site.node_of("db-0"), site.shown_on("web", "batch")), ("b1", "a1"));
}
