//! The process as a whole: what it is told, when it may decide, and how it ends.

use std::time::Duration;

use super::*;
use crate::api::{self, Kind};
use crate::config::{SchedulerConfiguration, resolve};
use crate::lease::{LeaseEpoch, Term};
use crate::planted::{Bug, check_found};
use crate::plugins::registry;
use crate::process::feed::Told;
use crate::scheduler::{Effect, Event, Op, RepairSettings, Reply, Scheduler};
use crate::testing::{node, pod};
use crate::watch::{Failure, Page, Request, StreamEvent};

/// A process with one node and one pod that fits there.
struct Daemon {
    process: Process,
    now: Instant,
}

fn second(second: u64) -> Instant {
    Instant(second * 1_000_000_000)
}

impl Daemon {
    fn new(elects: bool) -> Self {
        Self::with(elects, |scheduler| scheduler)
    }

    /// A process with repair that has listed all kinds but those of admission.
    fn repairing(elects: bool) -> Self {
        let mut daemon = Self::with(elects, |it| it.with_repair(RepairSettings::default()));
        daemon.list_all_but(Kind::ResourceQuota, true);
        daemon
    }

    fn with(elects: bool, set_up: fn(Scheduler) -> Scheduler) -> Self {
        let registry = registry();
        let configuration = resolve(&SchedulerConfiguration::default(), &registry.catalog());
        let scheduler = set_up(Scheduler::new(&configuration.unwrap(), &registry, 0).unwrap());
        let now = second(1);
        Self { process: Process::new(scheduler, CallSlots::default(), elects, None, now), now }
    }

    fn deliver(&mut self, kind: Kind, events: Vec<Event>, caught_up: bool) {
        let told = Told { synced: true, caught_up, absent: false, heard: Some(self.now) };
        self.process.accept(self.now, Delivery { kind: Some(kind), events, told });
    }

    /// Lists all kinds but one.
    fn list_all_but(&mut self, left_out: Kind, caught_up: bool) {
        for kind in Kind::WATCHED.iter().filter(|kind| **kind != left_out) {
            let events = match kind {
                Kind::Node => vec![Event::upsert(
                    node("n1").allocatable(&[("cpu", "4"), ("pods", "10")]).build(),
                )],
                Kind::Pod => vec![Event::upsert(waiting("a"))],
                _ => Vec::new(),
            };
            self.deliver(*kind, events, caught_up);
        }
    }

    fn list_admission_but(&mut self, left_out: Kind) {
        for kind in Kind::ADMISSION.iter().filter(|kind| **kind != left_out) {
            self.deliver(*kind, Vec::new(), true);
        }
    }

    fn knows_admission(&self) -> bool {
        !self.process.scheduler().cache().snapshot.admission.are_unread()
    }

    fn turn(&mut self) -> (Vec<Effect>, ProcessStep) {
        let mut effects = Vec::new();
        let step = self.process.turn(self.now, &mut effects);
        effects.retain(|effect| matches!(effect.op, Op::Bind { .. }));
        (effects, step)
    }
}

fn waiting(name: &str) -> api::Pod {
    pod(name).uid(name).scheduler_name("quorate").requests(&[("cpu", "1")]).build()
}

fn term(until: u64) -> Standing {
    Standing::Leading(Term { epoch: LeaseEpoch(1), not_after: second(until) })
}

#[test]
fn nothing_is_decided_before_every_kind_is_listed() {
    let mut daemon = Daemon::new(false);
    daemon.list_all_but(Kind::StorageClass, false);
    assert_eq!(daemon.turn().0.len(), 0);
    daemon.deliver(Kind::StorageClass, Vec::new(), false);
    assert_eq!(daemon.turn().0.len(), 1);
}

#[test]
fn nothing_is_decided_while_nodes_may_not_be_as_they_are_known() {
    let mut daemon = Daemon::new(false);
    daemon.list_all_but(Kind::StorageClass, false);
    daemon.now = second(100);
    daemon.deliver(Kind::Pod, Vec::new(), false);
    daemon.deliver(Kind::StorageClass, Vec::new(), false);
    assert_eq!(daemon.turn().0.len(), 0, "nodes were last heard of 99 s ago");
    daemon.deliver(Kind::Node, Vec::new(), false);
    assert_eq!(daemon.turn().0.len(), 1);
}

#[test]
fn a_leader_that_decides_before_it_has_caught_up_is_noticed() {
    check_found(Bug::LeadAtOnce, a_leader_decides_once_it_has_caught_up_with_the_one_before);
}

#[test]
fn a_leader_decides_once_it_has_caught_up_with_the_one_before() {
    let mut daemon = Daemon::new(true);
    daemon.list_all_but(Kind::StorageClass, true);
    daemon.deliver(Kind::StorageClass, Vec::new(), false);
    assert_eq!(daemon.turn().0.len(), 0, "another one may lead");
    daemon.process.stand(term(10));
    assert_eq!(daemon.turn().0.len(), 0, "classes have not caught up");
    assert!(!daemon.process.leads(daemon.now));
    daemon.deliver(Kind::StorageClass, Vec::new(), true);
    assert_eq!(daemon.turn().0.len(), 1);
    assert!(daemon.process.leads(daemon.now));
    daemon.process.stand(Standing::Lost);
    assert_eq!(daemon.turn().1, ProcessStep::Lost);
}

#[test]
fn the_end_waits_for_answers_and_says_whether_a_binding_may_still_land() {
    let stop = |outcome: Option<Outcome>| {
        let mut daemon = Daemon::new(false);
        daemon.list_all_but(Kind::StorageClass, false);
        daemon.deliver(Kind::StorageClass, Vec::new(), false);
        let bind = daemon.turn().0.remove(0);
        daemon.process.stop(daemon.now);
        assert_eq!(daemon.turn().1, ProcessStep::Wait(second(6)), "the binding has no answer yet");
        match outcome {
            Some(outcome) => daemon.process.answer(daemon.now, Reply::new(bind.id, outcome)),
            None => daemon.now = second(6),
        }
        daemon.turn().1
    };
    assert_eq!(stop(Some(Outcome::Applied(None))), ProcessStep::Stopped { settled: true });
    assert_eq!(stop(Some(Outcome::Unknown)), ProcessStep::Stopped { settled: false });
    assert_eq!(stop(None), ProcessStep::Stopped { settled: false });
}

#[test]
fn a_process_that_is_to_stop_decides_nothing_more() {
    let mut daemon = Daemon::new(false);
    daemon.list_all_but(Kind::StorageClass, false);
    daemon.deliver(Kind::StorageClass, Vec::new(), false);
    daemon.process.stop(daemon.now);
    let (effects, step) = daemon.turn();
    assert_eq!((effects.len(), step), (0, ProcessStep::Stopped { settled: true }));
}

#[test]
fn a_process_with_nothing_to_do_sleeps() {
    let mut daemon = Daemon::new(false);
    daemon.list_all_but(Kind::Pod, false);
    daemon.deliver(Kind::Pod, Vec::new(), false);
    let ProcessStep::Wait(until) = daemon.turn().1 else { panic!("it has ended") };
    assert_eq!(until.since(daemon.now), Duration::from_secs(10));
}

#[test]
fn nothing_is_decided_while_the_pods_are_listed_again() {
    let mut daemon = Daemon::new(false);
    daemon.list_all_but(Kind::Pod, false);
    let mut feed = Feed::new(Kind::Pod, None);
    let mut asks = Vec::new();
    let mut hear = |daemon: &mut Daemon, event| {
        daemon.now = daemon.now.plus(Duration::from_secs(5));
        let earlier = asks.len();
        feed.drive(daemon.now, &mut || 0, &mut asks);
        let number = asks.last().unwrap().number;
        if asks.len() > earlier {
            feed.hear(daemon.now, number, Heard::Opened, 0);
        }
        assert!(feed.hear(daemon.now, number, Heard::Event(event), 0));
        daemon.process.accept(daemon.now, feed.deliver());
        daemon.turn().0.len()
    };
    let end = || StreamEvent::Bookmark { resource_version: "5".into(), ends_list: true };
    let expired = StreamEvent::Error(Failure::with_code(410, "Expired"));
    let pod = StreamEvent::Upsert(api::Change::upsert(waiting("a")).into());
    assert_eq!([end(), expired, pod, end()].map(|event| hear(&mut daemon, event)), [0, 0, 0, 1]);
}

#[test]
fn only_repair_watches_the_kinds_of_admission() {
    assert_eq!(Daemon::new(false).process.admission_kinds(), []);
    assert_eq!(Daemon::repairing(false).process.admission_kinds(), Kind::ADMISSION);
}

#[test]
fn a_new_leader_catches_up_on_quotas_but_not_for_ever() {
    let waiting_leader = || {
        let mut daemon = Daemon::repairing(true);
        daemon.list_admission_but(Kind::ResourceQuota);
        daemon.deliver(Kind::ResourceQuota, Vec::new(), false);
        daemon.process.stand(term(10));
        assert_eq!(daemon.turn(), (Vec::new(), ProcessStep::Wait(second(3))));
        assert!(!daemon.process.leads(daemon.now));
        daemon
    };
    let mut daemon = waiting_leader();
    daemon.deliver(Kind::ResourceQuota, Vec::new(), true);
    assert_eq!((daemon.turn().0.len(), daemon.knows_admission()), (1, true));

    let mut daemon = waiting_leader();
    daemon.now = second(3);
    assert_eq!((daemon.turn().0.len(), daemon.knows_admission()), (1, false));
    daemon.deliver(Kind::ResourceQuota, Vec::new(), true);
    assert!(daemon.knows_admission());
}

/// A failure with this code, or else an empty list.
fn answer(request: &Request, failure: Option<u16>) -> Heard {
    let resource_version = "5".into();
    match (failure, request) {
        (Some(code), _) => Heard::Failed(Failure::with_code(code, "")),
        (None, Request::List { .. }) => Heard::Page(Page {
            items: Vec::new(),
            unreadable: Vec::new(),
            resource_version,
            continue_token: "".into(),
        }),
        (None, _) => Heard::Event(StreamEvent::Bookmark { resource_version, ends_list: true }),
    }
}

#[test]
fn pods_are_scheduled_while_quotas_cannot_be_read_and_admission_is_unknown() {
    // Each failure lasts for 100 s.
    let check = |failures: &[Option<u16>]| {
        let mut daemon = Daemon::repairing(false);
        daemon.list_admission_but(Kind::ResourceQuota);
        assert_eq!((daemon.turn().0.len(), daemon.knows_admission()), (1, false));

        let mut feed = Feed::new(Kind::ResourceQuota, None);
        for failure in failures {
            for _ in 0..100 {
                daemon.now = daemon.now.plus(Duration::from_secs(1));
                let mut asks = Vec::new();
                feed.drive(daemon.now, &mut || 0, &mut asks);
                for Ask { number, request, .. } in asks {
                    for heard in [Heard::Opened, answer(&request, *failure), Heard::Ended] {
                        feed.hear(daemon.now, number, heard, 0);
                    }
                }
                if feed.has_news() {
                    daemon.process.accept(daemon.now, feed.deliver());
                }
            }
            daemon.list_admission_but(Kind::ResourceQuota);
            daemon.turn();
            assert_eq!(daemon.knows_admission(), failure.is_none(), "{failures:?}");
        }
    };
    for code in [403, 404, 500] {
        check(&[Some(code), None, Some(code), None]);
    }
}
