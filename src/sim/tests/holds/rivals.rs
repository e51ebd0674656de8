//! A member gets its room before it gets its volume, and takes none that another scheduler has
//! promised.

use super::{SECOND, events, holds, is_creation, with_disk};
use crate::api::{self, Change, ObjectChange};
use crate::framework::Write;
use crate::model::PodKey;
use crate::placement::HOST;
use crate::scheduler::{Event, Op, Outcome, Reply};
use crate::sim::tests::neighbours;
use crate::sim::tests::one_answer::advice_for_third;
use crate::sim::tests::site::{HOLDS, MINUTE, Site, host, member, web};
use crate::testing::storage::{claim, class, volume};
use crate::testing::{PodBuilder, pod};

impl Site {
    /// Only `a1` takes pods, and has so many CPUs. The claims of the members have no volumes yet.
    pub(in crate::sim::tests) fn with_one_node(cpus: &str) -> Self {
        let mut site = Self::new(None);
        site.add_node(host("a1", cpus));
        ["a2", "b1"].into_iter().for_each(|name| site.remove_node(name));
        site.see(Event::upsert(class("disks", "example.com").build()));
        for ordinal in 0..3 {
            site.see(Event::upsert(claim(&format!("data-{ordinal}")).class("disks").build()));
        }
        site
    }

    pub(in crate::sim::tests) fn remove_node(&mut self, name: &str) {
        let gone = Change::Delete { key: PodKey::new("", name), uid: "".into() };
        self.see(Event::Object(ObjectChange::Node(gone)));
    }

    /// Each write to a claim or a volume, as `claim node` or `claim volume`.
    pub(in crate::sim::tests) fn ordered_volumes(&self) -> Vec<String> {
        let orders = self.calls.iter().filter_map(|op| match op {
            Op::Write { write: Write::SelectNode { claim, node: to, .. } }
            | Op::Write { write: Write::BindVolume { claim, volume: to, .. } } => {
                Some(format!("{} {to}", claim.name))
            }
            _ => None,
        });
        orders.collect()
    }

    /// Lets time pass in which claims get their selected nodes, but no volumes.
    pub(in crate::sim::tests) fn pass_selecting(&mut self, seconds: u32) {
        for _ in 0..seconds * 10 {
            self.pass(SECOND / 10);
            for effect in std::mem::take(&mut self.lost) {
                let Op::Write { write: Write::SelectNode { claim: key, node, .. } } = effect.op
                else {
                    continue;
                };
                let selected = claim(&key.name).class("disks").selected(&node).version("2");
                self.answer(Reply::new(effect.id, Outcome::Applied(None)));
                self.see(Event::upsert(
                    selected.with(|claim| claim.metadata.namespace = key.namespace).build(),
                ));
            }
        }
    }

    /// The node that the API server shows for a pod.
    pub(in crate::sim::tests) fn shown_on(&self, namespace: &str, name: &str) -> &str {
        &self.api.pod(&PodKey::new(namespace, name)).unwrap().spec.node_name
    }
}

/// A pending pod of kube-scheduler that the site does not bind, so that a test can do so late.
pub(in crate::sim::tests) fn rival(name: &str, cpus: &str) -> PodBuilder {
    pod(name).scheduler_name(api::DEFAULT_SCHEDULER).requests(&[("cpu", cpus)])
}

/// One that the site binds as soon as it fits.
pub(in crate::sim::tests) fn app(name: &str, cpus: &str) -> PodBuilder {
    rival(name, cpus).namespace("web").owner("ReplicaSet", name)
}

pub(in crate::sim::tests) fn unschedulable(pod: PodBuilder) -> PodBuilder {
    pod.with(|pod| pod.status.conditions.push(neighbours::unschedulable()))
}

#[test]
fn no_claim_is_written_before_the_hold_has_its_node() {
    for (is_static, order) in [(false, "data-0 a1"), (true, "data-0 disk")] {
        let mut site = Site::with_one_node("64");
        if is_static {
            let disk = volume("disk").class("disks").reached_from(HOST, &["a1"]);
            site.see(Event::upsert(disk.build()));
        }
        site.loses = |op| matches!(op, Op::Nominate { pod, .. } if pod.namespace == HOLDS);
        site.set(with_disk(0));
        site.pass(4 * SECOND);
        assert_eq!(site.ordered_volumes(), [""; 0]);

        // Nobody competes, so the write follows the hold at once.
        let nomination = site.lost.remove(0);
        site.carry_out(&nomination);
        site.pass(SECOND / 100);
        assert_eq!(site.ordered_volumes(), [order]);
    }
}

#[test]
fn the_answer_to_a_nomination_does_not_replace_the_watch() {
    let mut site = Site::with_one_node("4");
    site.loses = |op| matches!(op, Op::Nominate { pod, .. } if pod.namespace == HOLDS);
    site.set(with_disk(0));
    site.pass(SECOND / 10);
    let nomination = site.lost.remove(0);
    let result = site.api.call(&nomination.op);
    let reply = Reply::new(nomination.id, result.outcome);
    site.answer(Reply { pod: result.pod, ..reply });
    site.pass(3 * SECOND);

    // The watch is behind, and has yet to show a pod that was bound before the hold.
    site.set(rival("batch", "3").on("a1"));
    site.see(result.event.unwrap());
    site.pass(3 * SECOND);
    assert_eq!(site.ordered_volumes(), [""; 0]);
}

#[test]
fn no_volume_is_ordered_while_the_watch_does_not_show_a_hold_that_exists() {
    for (other, expected) in [("1", &["data-0 a1"][..]), ("3", &[])] {
        let mut site = Site::with_one_node("4");
        site.loses = is_creation;
        site.set(with_disk(0));
        site.pass(SECOND / 10);
        let creation = site.lost.remove(0);
        let result = site.api.call(&creation.op);
        site.answer(Reply::new(creation.id, result.outcome));
        site.pass(MINUTE);
        assert_eq!(site.ordered_volumes(), [""; 0]);

        site.set(rival("batch", other).on("a1"));
        site.see(result.event.unwrap());
        site.pass(SECOND / 10);
        assert_eq!(site.ordered_volumes(), expected);
        assert_eq!(holds(&site), vec!["db-0 a1 Volume"; expected.len()]);
    }
}

#[test]
fn the_wait_for_bindings_ends_only_when_the_watch_shows_a_later_write() {
    let mut site = Site::with_one_node("4");
    site.loses = |op| matches!(op, Op::RenewHold { .. });
    site.set(unschedulable(rival("batch", "3")));
    site.set(with_disk(0));
    site.pass(2 * SECOND);
    let hold = site.api.pods().find(|pod| pod.metadata.namespace == HOLDS).unwrap().clone();
    let renewed = site.api.update(hold.clone());
    let version = site.api.pod(&hold.metadata.key()).unwrap().metadata.resource_version.clone();
    site.answer(Reply::new(site.lost[0].id, Outcome::Applied(Some(version))));
    site.pass(SECOND);
    assert_eq!(site.ordered_volumes(), [""; 0]);

    site.see(renewed);
    site.pass(SECOND / 100);
    assert_eq!(site.ordered_volumes(), ["data-0 a1"]);
}

#[test]
fn a_member_waits_for_a_rival_that_may_not_have_seen_the_last_binding_of_quorate() {
    let mut site = Site::with_one_node("4");
    site.loses = |op| matches!(op, Op::Bind { .. });
    site.set(pod("small").scheduler_name("quorate").requests(&[("cpu", "2")]));
    site.pass(SECOND / 100);
    site.set(rival("batch", "3"));
    let binding = site.lost.remove(0);
    site.carry_out(&binding);

    site.set(with_disk(0));
    site.pass(SECOND * 3 / 4);
    site.set(rival("batch", "3").on("a1"));
    site.pass(5 * SECOND);
    assert_eq!(site.ordered_volumes(), [""; 0]);
}

#[test]
fn a_binding_under_way_takes_the_room_before_any_volume_is_ordered() {
    for are_holds_refused in [false, true] {
        let mut site = Site::with_one_node("4");
        site.refuses = if are_holds_refused { is_creation } else { |_| false };
        site.set(unschedulable(rival("batch", "3")));
        site.set(with_disk(0));
        site.pass(SECOND * 3 / 4);
        site.set(rival("batch", "3").on("a1"));
        site.pass(5 * SECOND);
        assert_eq!((site.ordered_volumes(), holds(&site)), (vec![], vec![]));
        assert_eq!(events(&site, "HoldFailed").len(), usize::from(are_holds_refused));

        site.add_node(host("a2", "4"));
        site.pass(5 * SECOND);
        assert_eq!(site.ordered_volumes(), ["data-0 a2"]);
    }
}

#[test]
fn a_write_to_a_claim_is_not_sent_again_if_the_room_is_gone() {
    let mut site = Site::with_one_node("4");
    site.set(with_disk(0));
    site.pass(SECOND);
    site.set(rival("urgent", "3").on("a1"));
    site.answer(Reply::new(site.lost[0].id, Outcome::NotSent));
    site.pass(10 * SECOND);
    assert_eq!(site.ordered_volumes().len(), 1);
}

#[test]
fn the_wait_lasts_while_kube_scheduler_works_off_what_it_had_decided() {
    let check = |case: &str, mark: fn(PodBuilder) -> PodBuilder, arrivals: u32, seconds: u32| {
        let mut site = Site::with_one_node("4");
        site.set(mark(rival("batch", "3")));
        (0..arrivals).for_each(|number| site.set(mark(rival(&format!("old-{number}"), "0"))));
        site.set(with_disk(0));
        let waited = (0..100).find(|number| {
            site.pass(SECOND / 2);
            if *number < arrivals {
                site.set(rival(&format!("old-{number}"), "0").on("elsewhere"));
            }
            !site.ordered_volumes().is_empty()
        });
        assert_eq!(waited.map(|halves| halves.div_ceil(2)), Some(seconds), "{case}");
    };
    check("all are answered", unschedulable, 0, 1);
    check("older pods arrive", unschedulable, 10, 6);
    check("without end", unschedulable, 90, 30);
    check("no answer", |pod| pod, 0, 30);
}

#[test]
fn a_pod_without_a_new_volume_gets_a_hold_only_if_others_could_take_its_room() {
    let check = |rivals: &[PodBuilder], expected: &[&str]| {
        let mut site = Site::with_one_node("4");
        rivals.iter().for_each(|pod| site.set(unschedulable(pod.clone())));
        site.set(member(0));
        site.pass(SECOND / 2);
        assert_eq!(holds(&site), expected);
        assert_eq!(site.shown_on("default", "db-0").is_empty(), !expected.is_empty());

        site.pass(SECOND);
        assert_eq!((site.shown_on("default", "db-0"), holds(&site)), ("a1", vec![]));
    };
    let held = ["db-0 a1 Binding"];
    check(&[rival("a", "3")], &held);
    check(&[rival("a", "2"), rival("b", "1")], &held);
    check(&[rival("a", "3").scheduler_name("volcano")], &held);
    check(&[rival("fits-beside", "2")], &[]);
    check(&[rival("too-large", "5")], &[]);
    check(&[rival("gated", "3").gate("later")], &[]);
    check(&[rival("other-pool", "3").node_selector(&[("pool", "x")])], &[]);
}

#[test]
fn a_large_pod_does_not_take_the_room_on_a_roomy_node() {
    let mut site = Site::with_one_node("8");
    site.set(with_disk(0));
    site.pass(2 * SECOND);
    site.set(app("batch", "7"));
    site.pass(2 * SECOND);
    assert_eq!((site.shown_on("web", "batch"), holds(&site)), ("", vec!["db-0 a1 Volume".into()]));
}

/// A member waits for its volume on `a1`, where it leaves one CPU.
pub(in crate::sim::tests) fn waiting_for_volume(refuses: fn(&Op) -> bool) -> Site {
    let mut site = Site::with_one_node("3");
    site.refuses = refuses;
    site.set(with_disk(0));
    site.pass_selecting(1);
    site
}

#[test]
fn a_higher_priority_is_kept_out_only_while_it_has_another_node() {
    let check = |case: &str, change: fn(&mut Site), node: &str| {
        let mut site = waiting_for_volume(|_| false);
        site.add_node(host("a2", "2"));
        site.pass(SECOND);
        change(&mut site);
        site.pass(SECOND);
        assert_eq!(holds(&site), ["db-0 a1 Volume"], "{case}");

        site.set(app("api", "2").priority(1000));
        site.pass(SECOND);
        assert_eq!(site.shown_on("web", "api"), node, "{case}");
    };
    check("other node", |_| {}, "a2");
    check("new leader", Site::change_leader, "a2");
    check("it fills", |site| site.set(web("web", "a2")), "a1");
    check("cordoned", |site| site.add_node(host("a2", "2").unschedulable()), "a1");
    check("tainted", |site| site.add_node(host("a2", "2").taint("gpu", "", "NoSchedule")), "a1");
    check("refused", |site| site.set(unschedulable(rival("pinned", "2").priority(5))), "a1");
}

#[test]
fn a_hold_is_not_raised_where_its_member_no_longer_fits() {
    let mut site = waiting_for_volume(|_| false);
    site.set(rival("agent", "2").on("a1"));
    site.add_node(host("a2", "8"));
    site.pass(5 * SECOND);
    let holds = site.api.pods().filter(|pod| pod.metadata.namespace == HOLDS);
    assert_eq!(holds.map(api::Pod::priority).collect::<Vec<_>>(), [0]);
}

#[test]
fn a_hold_that_is_raised_again_does_not_count_on_a_pod_whose_deletion_is_under_way() {
    let mut site = waiting_for_volume(|_| false);
    site.add_node(host("a2", "2"));
    site.pass(SECOND);
    site.loses = |op| matches!(op, Op::DeletePod { pod, .. } if pod.name.ends_with("-high"));
    site.add_node(host("a2", "2").unschedulable());
    site.pass(SECOND);
    site.add_node(host("a2", "2"));
    site.pass(4 * SECOND);

    site.loses = |_| false;
    site.set(app("batch", "3"));
    let deletion = site.lost.remove(0);
    site.carry_out(&deletion);
    site.pass(10 * SECOND);
    assert_eq!((site.shown_on("web", "batch"), site.barriers()), ("", vec![1_000_000_000]));
}

#[test]
fn without_its_priority_class_a_hold_has_that_of_its_member() {
    let mut site = Site::with_one_node("4");
    site.add_node(host("b1", "4"));
    site.refuses = |op| matches!(op, Op::CreateHold { priority: 1.., .. });
    for ordinal in 0..2 {
        site.set(with_disk(ordinal));
        site.pass(SECOND);
    }
    assert_eq!((site.barriers(), site.ordered_volumes().len()), (vec![0, 0], 2));
    assert_eq!(events(&site, "HoldFailed").len(), 1);
}

#[test]
fn a_new_leader_keeps_the_hold_of_a_volume() {
    let mut site =
        waiting_for_volume(|op| matches!(op, Op::Nominate { pod, .. } if pod.namespace != HOLDS));
    site.set(app("batch", "2"));
    site.change_leader();
    site.pass(5 * SECOND);
    assert_eq!(site.shown_on("web", "batch"), "");
    assert_eq!(site.calls.iter().filter(|op| is_creation(op)).count(), 1);
}

#[test]
fn the_successor_of_a_member_gets_the_room_if_its_volume_is_ordered() {
    for (has_successor, batch_node) in [(true, ""), (false, "a1")] {
        let mut site = waiting_for_volume(|_| false);
        site.set(app("batch", "2"));
        let deletion = site.api.delete(&PodKey::new("default", "db-0")).unwrap();
        site.see(deletion);
        site.pass(5 * SECOND);
        if has_successor {
            site.set(with_disk(0).uid("successor"));
        }
        site.pass(MINUTE);
        assert_eq!(site.shown_on("web", "batch"), batch_node);
    }
}

/// A pod of kube-scheduler needs a volume, and three of the four CPUs of `a1`.
fn promised(nominated: &str, selected: &str) -> Site {
    let mut site = Site::with_one_node("4");
    let files = claim("files").class("disks");
    let files = if selected.is_empty() { files } else { files.selected(selected) };
    site.set(unschedulable(rival("other", "3").claim("files").nominated(nominated)));
    site.see(Event::upsert(files.build()));
    site.pass(2 * SECOND);
    site
}

#[test]
fn room_that_kube_scheduler_has_promised_counts_while_its_pod_waits_for_a_volume() {
    let check = |(nominated, selected): (&str, &str), bound_after: Option<u32>, seconds: u32| {
        let mut site = promised(nominated, selected);
        site.set(with_disk(0));
        let waited = (2..700).find(|second| {
            if bound_after == Some(*second) {
                site.see(Event::upsert(claim("files").class("disks").bound_to("files").build()));
            }
            site.pass(SECOND);
            !site.node_of("db-0").is_empty()
        });
        assert_eq!(waited.map(|second| second + 1), Some(seconds), "{nominated} {selected}");
    };
    check(("a1", "a1"), None, 600);
    check(("", "a1"), None, 600);
    check(("a1", "a1"), Some(60), 65);
    check(("a1", ""), None, 5);
    check(("", "deleted"), None, 3);
}

#[test]
fn why_names_the_pod_to_which_the_room_is_promised() {
    let mut site = promised("", "a1");
    site.set(with_disk(2));
    site.pass(SECOND);
    let advice = advice_for_third(&site.dump());
    assert!(advice.contains("promised the room on node a1 to default/other"), "{advice}");
}

#[test]
fn a_higher_priority_gets_promised_room_only_by_preemption() {
    let mut site = promised("a1", "a1");
    site.set(with_disk(0).priority(100));
    site.pass(5 * SECOND);
    assert_eq!((site.evicted(), site.ordered_volumes()), (vec!["other"], vec!["data-0 a1".into()]));
}

#[test]
fn a_claim_books_no_room_for_a_pod_that_is_too_large_or_has_no_scheduler() {
    for other in [rival("other", "5"), rival("other", "3").scheduler_name("nobody")] {
        let mut site = Site::with_one_node("4");
        site.see(Event::upsert(claim("files").class("disks").selected("a1").build()));
        site.set(other.claim("files"));
        site.set(with_disk(0));
        site.pass(5 * SECOND);
        assert_eq!(site.ordered_volumes(), ["data-0 a1"]);
    }
}

#[test]
fn a_rejected_bystander_is_reported_if_quorate_has_just_bound_to_its_node() {
    let check = |node: &str, was_pending: bool, seconds: u32, expected: usize| {
        let mut site = Site::with_one_node("4");
        site.set(member(0));
        site.pass(seconds * SECOND);
        if was_pending {
            site.set(rival("batch", "3"));
        }
        site.set(rival("batch", "3").on(node));
        let failed = rival("batch", "3").on(node).phase("Failed");
        site.set(failed.with(|pod| pod.status.reason = "OutOfcpu".into()));
        site.pass(SECOND);
        assert_eq!(events(&site, "RejectedByKubelet").len(), expected, "{node} {seconds}");
    };
    check("a1", true, 1, 1);
    check("a1", true, 90, 0);
    check("a1", false, 1, 0);
    check("b1", true, 1, 0);
}
