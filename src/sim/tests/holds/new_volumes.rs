//! The hold at a new volume follows from the claims, whatever else has happened to the member.

use super::rivals::{app, rival, waiting_for_volume};
use super::{HOLDS, SECOND, holds, is_creation, with_disk};
use crate::api::Kind;
use crate::api::hold::HELD_BECAUSE;
use crate::model::{CORDONED, PodKey};
use crate::placement::{HOST, ZONE};
use crate::scheduler::{Event, Op, Outcome, Reply};
use crate::sim::tests::site::{MINUTE, Site, host, web};
use crate::testing::PodBuilder;
use crate::testing::storage::{claim, volume};
use crate::watch::Audit;

impl Site {
    /// Binds `data-0` now to a volume in zone a, which was ordered for `a1`.
    fn deliver_zonal(&mut self) {
        let created = self.ago(0);
        let disk = volume("disk").class("disks").of("data-0", "data-0").reached_from(ZONE, &["a"]);
        self.see(Event::upsert(disk.build()));
        let data = claim("data-0").class("disks").selected("a1").bound_to("disk").version("9");
        self.see(Event::upsert(data.with(|it| it.metadata.creation_timestamp = created).build()));
    }

    fn taint(&mut self, name: &str) {
        self.add_node(host(name, "3").taint("maintenance", "", "NoSchedule"));
    }

    /// Rewrites the pod of the only hold, as the next leader will find it.
    fn change_purpose(&mut self, purpose: &str) {
        let mut hold = self.api.pods().find(|it| it.metadata.namespace == HOLDS).unwrap().clone();
        let because = [(HELD_BECAUSE.into(), purpose.into())];
        let others = hold.metadata.annotations.iter().filter(|(key, _)| *key != HELD_BECAUSE);
        let others = others.map(|(key, value)| (key.clone(), value.clone()));
        hold.metadata.annotations = others.chain(because).collect();
        let event = self.api.update(hold);
        self.see(event);
    }

    fn held_nodes(&self) -> Vec<&str> {
        let holds = self.api.pods().filter(|pod| pod.metadata.namespace == HOLDS);
        holds.map(|pod| &*pod.status.nominated_node_name).collect()
    }
}

#[test]
fn a_write_that_the_watch_has_not_shown_keeps_the_room_and_rules_out_other_zones() {
    for outcome in [Outcome::Applied(Some("2".into())), Outcome::Unknown] {
        let mut site = Site::with_one_node("3");
        site.set(with_disk(0).priority(10));
        site.pass(SECOND);
        site.set(app("batch", "2"));
        let is_confirmed = outcome != Outcome::Unknown;
        let write = site.lost.remove(0);
        site.answer(Reply::new(write.id, outcome));
        if is_confirmed {
            site.add_node(host("b1", "2"));
            site.set(web("bystander", "b1"));
        }
        site.taint("a1");
        site.pass(10 * SECOND);
        assert_eq!((site.held_nodes(), site.evicted()), (vec!["a1"], vec![]), "{is_confirmed}");
    }
}

#[test]
fn a_hold_that_began_for_another_purpose_stays_for_the_volume() {
    for purpose in ["Move", "Preemption", "Start", "Wait", "Binding"] {
        let mut site = waiting_for_volume(|_| false);
        site.change_purpose(purpose);
        site.set(app("batch", "2"));
        // The node looks full until this pod has ended.
        site.set(rival("slow", "2").on("a1").terminating());
        site.deliver_zonal();
        site.change_leader();
        site.pass(MINUTE);

        let gone = site.api.delete(&PodKey::new("default", "slow")).unwrap();
        site.see(gone);
        site.pass(5 * SECOND);
        assert_eq!(site.shown_on("default", "db-0"), "a1", "{purpose}");
    }
}

#[test]
fn the_hold_of_a_finished_move_stays_although_the_claim_is_older_than_its_pod() {
    let mut site = waiting_for_volume(|_| false);
    site.change_purpose("Move");
    site.taint("a1");
    site.deliver_zonal();
    let created = site.ago(3600);
    let data = claim("data-0").class("disks").selected("a1").bound_to("disk").version("10");
    site.see(Event::upsert(data.with(|it| it.metadata.creation_timestamp = created).build()));
    let mut pod = site.api.pods().find(|it| it.metadata.name == "db-0").unwrap().clone();
    (pod.status.nominated_node_name, pod.metadata.creation_timestamp) = ("a1".into(), site.ago(0));
    let event = site.api.update(pod);
    site.see(event);
    site.change_leader();
    site.pass(MINUTE);
    assert_eq!(site.held_nodes(), ["a1"]);
}

#[test]
fn a_hold_of_an_earlier_leader_outlasts_the_node_of_its_volume() {
    for is_deleted_first in [false, true] {
        let mut site = waiting_for_volume(|_| false);
        site.change_purpose("Preemption");
        site.taint("a1");
        site.deliver_zonal();
        if is_deleted_first {
            site.remove_node("a1");
        }
        site.change_leader();
        site.pass(10 * SECOND);
        if !is_deleted_first {
            site.remove_node("a1");
        }
        site.pass(MINUTE);
        assert_eq!(site.held_nodes(), ["a1"], "{is_deleted_first}");
    }
}

#[test]
fn a_hold_of_an_earlier_leader_outlasts_the_node_of_a_local_volume_that_no_claim_names() {
    let mut site = waiting_for_volume(|_| false);
    site.change_purpose("Preemption");
    site.taint("a1");
    let created = site.ago(0);
    let disk = volume("disk").class("disks").of("data-0", "data-0").reached_from(HOST, &["a1"]);
    site.see(Event::upsert(disk.build()));
    let data = claim("data-0").class("disks").bound_to("disk").version("9");
    site.see(Event::upsert(data.with(|it| it.metadata.creation_timestamp = created).build()));
    site.remove_node("a1");
    site.change_leader();
    site.pass(MINUTE);
    assert_eq!(site.held_nodes(), ["a1"]);
}

#[test]
fn the_second_choice_of_a_waiting_member_does_not_take_the_room_at_a_new_volume() {
    let mut site = waiting_for_volume(|_| false);
    site.taint("a1");
    site.set(with_disk(1));
    site.pass(SECOND);
    let mut other = site.api.pods().find(|it| it.metadata.namespace == HOLDS).unwrap().clone();
    other.metadata.name = "hold-of-db-1".into();
    other.metadata.uid = "hold-of-db-1".into();
    let changed = other.metadata.annotations.iter().map(|(key, value)| match &**key {
        HELD_BECAUSE => (key.clone(), "Wait".into()),
        _ => (key.clone(), value.replace("db-0", "db-1").into()),
    });
    other.metadata.annotations = changed.collect();
    let event = site.api.update(other);
    site.see(event);

    site.loses = |op| matches!(op, Op::Nominate { node, .. } if !node.is_empty());
    site.change_leader();
    site.pass(SECOND);
    assert!(holds(&site).contains(&"db-0 a1 Volume".to_owned()), "{:?}", holds(&site));
}

#[test]
fn a_member_that_looks_elsewhere_keeps_the_node_of_its_volume() {
    let check = |case: &str, elsewhere: fn(&mut Site)| {
        let mut site = Site::with_one_node("3");
        site.set(with_disk(0).priority(10));
        site.pass_selecting(1);
        site.set(app("batch", "2").node_selector(&[(HOST, "a1")]));
        site.taint("a1");
        elsewhere(&mut site);
        site.deliver_zonal();
        site.pass(10 * SECOND);
        assert_eq!(site.held_nodes().len(), 2, "{case}");

        site.remove_node("a2");
        site.pass(10 * SECOND);
        site.add_node(host("a1", "3"));
        site.pass(5 * SECOND);
        assert_eq!((site.shown_on("default", "db-0"), site.shown_on("web", "batch")), ("a1", ""));
    };
    check("preemption", |site| {
        site.loses = |op| matches!(op, Op::DeletePod { pod, .. } if pod.namespace == "web");
        site.add_node(host("a2", "2"));
        site.set(web("victim", "a2"));
    });
    check("a node that will open", |site| site.close("a2", CORDONED, 0));
}

#[test]
fn a_hold_loses_only_its_nomination_while_the_member_does_not_fit() {
    let mut site = waiting_for_volume(|_| false);
    site.set(rival("important", "2").priority(100).on("a1"));
    site.deliver_zonal();
    site.pass(MINUTE);
    assert_eq!(holds(&site), ["db-0  Volume"]);

    site.set(app("batch", "2"));
    site.delete("important");
    site.pass(10 * SECOND);
    assert_eq!((site.shown_on("default", "db-0"), site.shown_on("web", "batch")), ("a1", ""));
}

#[test]
fn a_hold_keeps_nobody_waiting_if_the_room_is_lost_while_the_volume_is_created() {
    let mut site = waiting_for_volume(|_| false);
    site.set(rival("important", "2").priority(100).on("a1"));
    site.pass(SECOND);
    site.set(app("small", "1"));
    site.pass(5 * SECOND);
    assert_eq!(holds(&site), ["db-0  Volume"]);
    assert_eq!(site.shown_on("web", "small"), "a1");

    site.set(app("batch", "2"));
    site.delete("important");
    site.pass(10 * SECOND);
    site.deliver_zonal();
    site.pass(5 * SECOND);
    assert_eq!((site.shown_on("default", "db-0"), site.shown_on("web", "batch")), ("a1", ""));
}

#[test]
fn a_member_that_waits_for_the_node_to_open_does_not_take_the_room_at_a_new_volume() {
    let mut site = waiting_for_volume(|_| false);
    site.close("a1", CORDONED, 0);
    site.deliver_zonal();
    site.set(with_disk(1));
    site.pass(5 * SECOND);
    assert_eq!(holds(&site), ["db-0 a1 Volume", "db-1 a1 Start"]);

    site.set(rival("pinned", "5").on("a1"));
    site.pass(SECOND);
    assert_eq!(holds(&site), ["db-0 a1 Volume", "db-1  Start"]);
}

#[test]
fn a_hold_gets_its_node_back_although_the_reply_to_the_withdrawal_is_lost() {
    let mut site = waiting_for_volume(|_| false);
    site.loses = |op| matches!(op, Op::Nominate { node, .. } if node.is_empty());
    site.set(rival("important", "2").priority(100).on("a1"));
    site.deliver_zonal();
    site.pass(SECOND);
    let mut hold = site.api.pods().find(|it| it.metadata.namespace == HOLDS).unwrap().clone();
    hold.status.nominated_node_name = "".into();
    let event = site.api.update(hold);
    site.see(event);

    site.set(rival("important", "2").priority(100).on("a1").terminating());
    site.pass(SECOND);
    assert_eq!(site.held_nodes(), ["a1"]);
}

/// A member is pending beside a full node, and nothing but its claim tells of an order.
fn found(pod: PodBuilder, is_delivered: bool) -> Site {
    let mut site = Site::with_one_node("3");
    site.set(rival("slow", "2").on("a1").terminating());
    site.see(Event::upsert(claim("data-0").class("disks").selected("a1").build()));
    if is_delivered {
        site.deliver_zonal();
    }
    let created = site.ago(0);
    site.set(pod.with(|pod| pod.metadata.creation_timestamp = created));
    site
}

#[test]
#[ignore = "needs more time"]
fn the_claim_alone_gives_a_hold_that_lasts_for_the_order_and_15_minutes_more() {
    for is_delivered in [false, true] {
        let mut site = found(with_disk(0), is_delivered);
        if !is_delivered {
            site.pass(180 * MINUTE);
            assert_eq!(holds(&site), ["db-0 a1 Volume"]);
            site.deliver_zonal();
        }
        site.pass(10 * MINUTE);
        site.change_leader();
        site.pass(4 * MINUTE);
        assert_eq!(holds(&site), ["db-0 a1 Volume"], "{is_delivered}");
        site.pass(MINUTE + SECOND);
        assert_eq!(holds(&site), [""; 0], "{is_delivered}");
    }
}

#[test]
fn a_claim_holds_no_node_that_its_pod_may_not_use() {
    for pod in [with_disk(0).gate("example.com/wait"), with_disk(0).node_selector(&[(ZONE, "b")])] {
        let mut site = found(pod, false);
        site.pass(MINUTE);
        assert_eq!(holds(&site), [""; 0]);
    }
}

#[test]
fn a_preempted_member_does_not_take_the_hold_at_the_new_volume_of_its_preemptor() {
    let mut site = Site::with_one_node("3");
    site.add_volume(1, &["a"]);
    site.set(with_disk(1).on("a1"));
    site.pass(SECOND);
    site.delete("db-1");
    site.set(with_disk(0).priority(10));
    site.pass_selecting(2);
    site.taint("a1");
    site.deliver_zonal();
    site.pass(5 * SECOND);
    assert_eq!(holds(&site), ["db-0 a1 Volume", "db-1  Restart"]);
}

#[test]
fn if_the_node_has_room_for_only_one_of_two_members_one_is_bound() {
    for has_data in [false, true] {
        let mut site = Site::with_one_node("8");
        if has_data {
            site.add_volume(1, &["a"]);
            site.set(with_disk(1).uid("old").on("a1"));
        }
        site.set(with_disk(0));
        site.pass_selecting(2);
        site.taint("a1");
        site.deliver_zonal();
        if has_data {
            site.delete("db-1");
        } else {
            site.see(Event::upsert(claim("data-1").class("disks").selected("a1").build()));
        }
        site.set(with_disk(1));
        site.pass(5 * SECOND);
        site.add_node(host("a1", "3"));
        site.pass(5 * SECOND);
        let first = if has_data { "db-1" } else { "db-0" };
        assert_eq!(site.shown_on("default", first), "a1", "{first}");
    }
}

#[test]
fn of_two_holds_at_new_volumes_the_older_one_keeps_the_room() {
    let mut site = Site::with_one_node("3");
    site.set(rival("slow", "2").on("a1").terminating());
    for ordinal in [1, 0] {
        let data = claim(&format!("data-{ordinal}")).class("disks").selected("a1");
        site.see(Event::upsert(data.build()));
        site.set(with_disk(ordinal));
        site.pass(5 * SECOND);
    }
    assert_eq!(holds(&site), ["db-0  Volume", "db-1 a1 Volume"]);
}

#[test]
fn the_selected_node_stays_held_while_it_lacks_the_label_by_which_it_reaches_the_volume() {
    let mut site = waiting_for_volume(|_| false);
    site.set(app("batch", "2"));
    site.add_node(host("a1", "3").with(|node| node.metadata.labels = Default::default()));
    site.deliver_zonal();
    site.pass(MINUTE);
    site.add_node(host("a1", "3"));
    site.pass(15 * SECOND);
    assert_eq!((site.shown_on("default", "db-0"), site.shown_on("web", "batch")), ("a1", ""));
}

#[test]
fn a_hold_gets_its_node_back_with_one_call() {
    for has_new_leader in [false, true] {
        let mut site = waiting_for_volume(|_| false);
        site.add_node(host("b1", "2"));
        site.set(rival("important", "2").priority(100).on("a1"));
        site.deliver_zonal();
        site.pass(MINUTE);
        site.loses = is_creation;
        site.set(rival("important", "2").priority(100).on("a1").terminating());
        if has_new_leader {
            site.taint("a1");
            let gone = site.api.delete(&PodKey::new("default", "important")).unwrap();
            site.see(gone);
            site.change_leader();
        }
        site.pass(SECOND);
        assert_eq!(site.held_nodes(), ["a1"], "{has_new_leader}");
    }
}

#[test]
fn an_audit_does_not_undo_a_write_that_its_list_is_too_old_to_show() {
    let mut site = Site::with_one_node("3");
    let Event::Object(listed) = Event::upsert(claim("data-0").class("disks").version("1").build())
    else {
        unreachable!()
    };
    site.see(Event::Object(listed.clone()));
    site.set(with_disk(0));
    site.pass(SECOND);
    site.answer(Reply::new(site.lost[0].id, Outcome::Applied(Some("2".into()))));

    let unreadable = ["data-1", "data-2"].map(|name| PodKey::new("default", name)).into();
    for audit in [Audit::Begin, Audit::Page { items: vec![listed], unreadable }, Audit::End] {
        site.see(Event::Audit { kind: Kind::PersistentVolumeClaim, audit });
    }
    let audits = site.scheduler.audits();
    assert_eq!((audits.completed, &audits.last), (1, &None));
}
