//! A slow or failed call for a hold is no denial, and a hold has to be what was ordered.

use std::time::Duration;

use serde_json::json;

use super::rivals::{rival, unschedulable};
use super::{SECOND, events, holds, is_creation, with_disk};
use crate::api::Pod;
use crate::model::PodKey;
use crate::scheduler::{Op, Outcome, Reply};
use crate::sim::tests::site::{HOLDS, MINUTE, Site, member};

const NO_WEBHOOK: (u16, &str) = (424, "failed calling webhook");

impl Site {
    /// Carries out and answers the lost creation of the only hold, which the watch does not show.
    pub(super) fn create_unseen(&mut self) -> Pod {
        let creation = self.lost.remove(0);
        self.api.call(&creation.op);
        let pod = self.api.pods().find(|it| it.metadata.namespace == HOLDS).unwrap().clone();
        let outcome = Outcome::Applied(Some(pod.metadata.resource_version.clone()));
        self.answer(Reply { pod: Some(Box::new(pod.clone())), ..Reply::new(creation.id, outcome) });
        pod
    }
}

fn creations(site: &Site) -> usize {
    site.calls.iter().filter(|op| is_creation(op)).count()
}

#[test]
fn a_hold_is_set_with_one_slow_call() {
    let mut site = Site::with_one_node("4");
    site.loses = is_creation;
    site.set(with_disk(0));
    site.pass(30 * SECOND);
    assert_eq!((creations(&site), site.ordered_volumes()), (1, vec![]));
    assert!(events(&site, "SchedulingDelayed")[0].contains("waits for a hold on node a1"));

    let creation = site.lost.remove(0);
    assert!(creation.answer_within > 30 * SECOND);
    site.carry_out(&creation);
    site.pass(SECOND);
    assert_eq!((holds(&site).len(), site.ordered_volumes().len()), (1, 1));
}

#[test]
fn no_volume_is_ordered_while_the_calls_for_its_hold_fail() {
    let conflict = (409, "Operation cannot be fulfilled on resourcequotas");
    for failure in [NO_WEBHOOK, conflict, (401, "Unauthorized"), (429, "Too many requests")] {
        let mut site = Site::with_one_node("4");
        site.refuses = is_creation;
        site.refused_with = failure;
        site.set(with_disk(0));
        site.pass(2 * MINUTE);
        assert_eq!(site.ordered_volumes(), [""; 0], "{failure:?}");
        assert!(creations(&site) < 20, "{failure:?}");
        assert!(events(&site, "HoldFailed")[0].ends_with(failure.1), "{failure:?}");

        site.refuses = |_| false;
        site.pass(40 * SECOND);
        assert_eq!((holds(&site).len(), site.ordered_volumes().len()), (1, 1), "{failure:?}");
    }
}

#[test]
fn calls_that_fail_for_good_delay_all_members_by_one_short_wait() {
    for is_answered in [true, false] {
        let mut site = Site::with_one_node("8");
        *(if is_answered { &mut site.refuses } else { &mut site.loses }) = is_creation;
        site.refused_with = NO_WEBHOOK;
        site.set(with_disk(0));
        site.pass(3 * MINUTE - SECOND);
        assert_eq!(site.ordered_volumes(), [""; 0]);
        site.pass(70 * SECOND);
        assert_eq!(site.ordered_volumes().len(), 1);

        site.set(with_disk(1));
        site.pass(if is_answered { SECOND } else { 33 * SECOND });
        assert_eq!(site.ordered_volumes().len(), 2);
    }
}

#[test]
fn the_time_in_which_the_process_was_frozen_does_not_count_as_failure() {
    let mut site = Site::with_one_node("4");
    site.refuses = is_creation;
    site.refused_with = NO_WEBHOOK;
    site.set(with_disk(0));
    site.pass(SECOND);
    site.now = site.now.plus(5 * MINUTE);
    site.pass(MINUTE);
    assert_eq!(site.ordered_volumes(), [""; 0]);
}

#[test]
#[ignore = "needs more time"]
fn calls_that_fail_between_denials_are_no_lasting_outage() {
    let mut site = Site::with_one_node("8");
    site.refuses = is_creation;
    for ordinal in 0..3 {
        site.refused_with = NO_WEBHOOK;
        site.set(with_disk(ordinal));
        site.pass_selecting(1);
        assert_eq!(site.ordered_volumes().len(), ordinal as usize);
        site.refused_with = (403, "exceeded quota");
        site.pass_selecting(100);
    }
}

#[test]
fn a_pod_without_a_new_volume_waits_only_briefly_for_its_hold() {
    let mut site = Site::with_one_node("4");
    site.loses = is_creation;
    site.set(unschedulable(rival("batch", "3")));
    site.set(member(0));
    site.pass(19 * SECOND);
    assert_eq!(site.shown_on("default", "db-0"), "");
    site.pass(2 * SECOND);
    assert_eq!(site.shown_on("default", "db-0"), "a1");
}

#[test]
fn the_bindings_of_others_get_more_time_while_calls_are_slow() {
    let mut site = Site::with_one_node("4");
    site.loses = is_creation;
    site.set(unschedulable(rival("batch", "3")));
    site.set(with_disk(0));
    site.pass(5 * SECOND);
    let creation = site.lost.remove(0);
    site.carry_out(&creation);
    site.pass(7 * SECOND);
    site.set(rival("batch", "3").on("a1"));
    site.pass(MINUTE);
    assert_eq!(site.ordered_volumes(), [""; 0]);
}

#[test]
fn a_write_to_a_claim_gets_more_time_after_a_timeout() {
    let mut site = Site::with_one_node("4");
    site.set(with_disk(0));
    let times = [(); 3].map(|()| {
        site.pass(SECOND);
        let write = site.lost.remove(0);
        site.answer(Reply::new(write.id, Outcome::Unknown));
        write.answer_within
    });
    assert_eq!(times, [4, 16, 32].map(Duration::from_secs));
}

#[test]
fn a_hold_that_a_webhook_has_shrunk_is_reported() {
    let mut site = Site::with_one_node("4");
    site.loses = is_creation;
    site.set(with_disk(0));
    site.pass(SECOND);
    let mut creation = site.lost.remove(0);
    if let Op::CreateHold { manifest, .. } = &mut creation.op {
        manifest["spec"]["containers"][0]["resources"]["requests"]["cpu"] = json!("500m");
    }
    site.carry_out(&creation);
    site.pass(5 * SECOND);
    let told = events(&site, "HoldFailed");
    assert!(matches!(told[..], [text] if text.contains("lowered the requests")), "{told:?}");
    assert_eq!(site.ordered_volumes(), ["data-0 a1"]);
}

#[test]
fn a_hold_gets_its_node_before_the_watch_shows_it() {
    for is_deleted in [false, true] {
        let mut site = Site::with_one_node("4");
        site.loses = is_creation;
        site.set(with_disk(0));
        site.pass(SECOND);
        site.loses = |_| false;
        let pod = site.create_unseen();
        if is_deleted {
            site.api.delete(&PodKey::new(HOLDS, pod.metadata.name));
        }
        site.pass(SECOND);
        assert_eq!(holds(&site), ["db-0 a1 Volume"], "{is_deleted}");
        assert_eq!(creations(&site), 1 + usize::from(is_deleted));
    }
}
