//! What happens to a pod in each phase, and what users see of it.

use serde_json::{Value, json};

use super::extenders::extend;
use super::holds::rivals::app;
use super::holds::{SECOND, events, holds, is_creation, with_disk};
use super::one_answer::advice_for_third;
use super::placeholders::full;
use super::site::{HOLDS, MINUTE, Site, host, member};
use super::waiting::third;
use crate::api::Object;
use crate::api::phase::DELAYED;
use crate::model::PodKey;
use crate::scheduler::Op;

/// Deletes a pod that has a finalizer.
fn terminate(site: &mut Site, name: &str) {
    let key = PodKey::new("default", name);
    let mut pod = site.api.pods().find(|pod| pod.key() == key).unwrap().clone();
    pod.metadata.deletion_timestamp = site.ago(0);
    let event = site.api.update(pod);
    site.see(event);
}

fn own_pods(site: &Site) -> usize {
    site.api.pods().filter(|pod| pod.metadata.namespace == HOLDS).count()
}

#[test]
fn a_waiting_member_that_a_finalizer_keeps_frees_its_room_and_asks_for_no_node() {
    let mut site = full(true);
    ["a1", "a2", "b1"].iter().for_each(|name| site.add_node(host(name, "2")));
    site.set(third());
    site.pass(MINUTE);
    site.set(app("bystander", "2"));
    site.pass(SECOND);
    assert_eq!((own_pods(&site), site.shown_on("web", "bystander")), (2, ""));

    terminate(&mut site, "db-2");
    site.pass(SECOND);
    assert_eq!((own_pods(&site), site.shown_on("web", "bystander")), (0, "a2"));
    assert!(advice_for_third(&site.dump()).contains("a finalizer keeps it"));
}

#[test]
fn the_room_at_an_ordered_volume_is_kept_for_a_successor_but_not_for_ever() {
    for (replicas, kept) in [(3, 1), (0, 0)] {
        let mut site = Site::with_one_node("4");
        site.set(with_disk(0));
        site.pass_selecting(2);
        site.scale(replicas);
        terminate(&mut site, "db-0");
        site.pass(SECOND);
        assert_eq!((site.scheduler.in_flight(), holds(&site).len()), (0, kept));
        site.pass(25 * SECOND);
        assert_eq!(holds(&site).len(), kept);
        site.pass(10 * SECOND);
        assert_eq!(holds(&site), [""; 0]);
    }
}

#[test]
fn a_pod_that_stays_in_a_phase_says_so_once_and_why_repeats_it() {
    let check = |loses: fn(&Op) -> bool, expected: &str| {
        let mut site = extend(Site::with_one_node("4"), &[Value::Null]);
        site.loses = loses;
        site.set(third().with(|pod| pod.metadata.creation_timestamp = site.ago(0)));
        site.pass(9 * SECOND);
        assert_eq!(events(&site, DELAYED), [""; 0]);
        site.pass(MINUTE);
        let [told] = events(&site, DELAYED)[..] else { panic!("{:?}", site.calls) };
        assert!(told.contains(expected), "{told}");

        // An older event is about an earlier pod of the same name.
        for (minutes, is_repeated) in [(0, true), (2, false)] {
            let event = json!({"metadata": {"creationTimestamp": site.ago(minutes)},
                "involvedObject": {"namespace": "default", "name": "db-2"},
                "reason": DELAYED, "message": told});
            let mut dump = site.dump();
            dump.events.push(serde_json::from_value(event).unwrap());
            let advice = advice_for_third(&dump);
            assert_eq!(advice.contains(told) && !advice.contains("no scheduler"), is_repeated);
        }
    };
    check(|op| matches!(op, Op::Consult { .. }), "Asking, the pod waits for an");
    check(is_creation, "Securing, the pod waits for a hold on node a1: the API server has not");
    check(|_| false, "Binding, the pod waits for its volumes on node a1");
}

#[test]
fn pods_behind_slow_bindings_are_reported_at_a_limited_rate() {
    let mut site = Site::with_one_node("200");
    site.loses = |op| matches!(op, Op::Bind { .. });
    (0..45).for_each(|ordinal| site.set(member(ordinal)));
    site.pass(10 * SECOND);
    assert_eq!(events(&site, DELAYED).len(), 20);
    site.pass(MINUTE);
    let count = |phase| events(&site, DELAYED).iter().filter(|text| text.contains(phase)).count();
    assert_eq!([count("Binding"), count("Queued")], [12, 33]);
}

#[test]
fn a_pod_that_is_quick_or_has_a_condition_gets_no_further_event() {
    let mut site = Site::with_one_node("2");
    (0..2).for_each(|ordinal| site.set(member(ordinal)));
    site.pass(MINUTE);
    assert_eq!((events(&site, "Scheduled").len(), events(&site, DELAYED)), (1, vec![]));
}
