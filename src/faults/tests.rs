//! Scripted runs for the checker and the model. A seed stops reaching its cause when the model
//! changes, and a script does not.

use std::sync::Arc;
use std::time::Duration;

use super::act::ControllerAct;
use super::checker::{Wanted, unfinished_repair};
use super::dice::Dice;
use super::disks::ZONAL;
use super::events::{Admission, CallFate, CallInFlight, Who};
use super::fault::FaultSet;
use super::history::{StoredObject, Writer};
use super::plan::{RunPlan, Scope};
use super::pods::{FOREIGN, OURS, is_hold};
use super::strains::Strain;
use super::workloads::{
    COMPONENT, Disk, Hazard, INSTANCE, NAME, StatelessApp, TestedDatabase, Workloads, hosts,
    new_node, urgent_pod,
};
use super::world::{Setup, World};
use crate::api::{self, Kind, Object as _};
use crate::config::resolve;
use crate::model::{Instant, PodKey, Str};
use crate::planted::{Bug, check_found, plant};
use crate::plugins::registry;
use crate::scheduler::{Effect, EffectId, Op};
use crate::testing::pod;
use crate::testing::storage::claim;

fn at(seconds: u64) -> Instant {
    Instant(0).plus(Duration::from_secs(seconds))
}

fn key(name: &str) -> PodKey {
    PodKey::new("default", name)
}

/// Three hosts without zones, each with one member of an etcd. Nothing else happens.
fn three_hosts(disk: Disk, change: impl FnOnce(&mut Workloads)) -> RunPlan {
    let mut plan = super::timed::plan(0, &Scope::default(), FaultSet::NONE);
    plan.acts.clear();
    plan.nodes = hosts(&mut Dice::new(0, "hosts"))[..3].to_vec();
    let template = pod("db")
        .scheduler_name(OURS)
        .labels(&[(NAME, "etcd"), (COMPONENT, "etcd"), (INSTANCE, "db")])
        .owner("StatefulSet", "db")
        .requests(&[("cpu", "1")])
        .readiness_probe()
        .phase("Pending");
    let database = TestedDatabase {
        name: "db".into(),
        size: 3,
        needed: 2,
        disk,
        is_sealed: false,
        hazard: None,
        has_budget: true,
        template: template.build(),
        nodes: plan.nodes.clone(),
    };
    let mut workloads = Workloads { databases: vec![database], ..Workloads::default() };
    change(&mut workloads);
    plan.workloads = Some(Arc::new(workloads));
    plan
}

/// More pods of kube-scheduler than the three hosts have room for.
fn backlog() -> StatelessApp {
    let template = pod("web").namespace("web").scheduler_name(FOREIGN).owner("ReplicaSet", "web");
    StatelessApp {
        name: "web".into(),
        max_unavailable: None,
        template: template.requests(&[("cpu", "1")]).phase("Pending").build(),
        nodes: Vec::new(),
        backlog: 10,
    }
}

/// Starts a run in which all members are ready after one second, and passes it to `script`.
fn play<T>(plan: RunPlan, script: impl FnOnce(&mut World<'_>) -> T) -> T {
    let registry = registry();
    let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
    let setup = Setup { configuration: &configuration, registry: &registry };
    let mut world = World::new(setup, plan, false).unwrap();
    if let Some(first) = world.pod(&key("db-0")) {
        world.control(ControllerAct::BecomeReady(first.key(), first.metadata.uid.clone()));
    }
    world.run_until(at(1)).unwrap();
    script(&mut world)
}

fn broken(world: &World<'_>) -> Option<&'static str> {
    world.checker.broken.as_ref().map(|broken| broken.invariant)
}

fn node_of(world: &World<'_>, name: &str) -> Str {
    world.pod(&key(name)).unwrap().spec.node_name.clone()
}

/// Shows the checker a call that the first process has not really decided on.
fn pretend(world: &mut World<'_>, op: Op, now: Instant) {
    let effect = Effect {
        id: EffectId(u64::MAX),
        epoch: Default::default(),
        op,
        not_after: now,
        answer_within: Duration::ZERO,
    };
    world.checker.wants(Wanted { process: 0, effect: &effect, now }, &world.history);
}

/// The promise that `run` breaks with the bug. It must break none without.
fn check_breaks(bug: Bug, run: fn() -> Option<&'static str>, expected: &str) {
    assert_eq!(run(), None);
    plant(Some(bug));
    let found = run();
    plant(None);
    assert_eq!(found, Some(expected));
}

#[test]
fn an_upgrade_drains_each_host_in_turn_and_each_member_returns_to_its_own() {
    check_found(Bug::NeverWait, || {
        play(three_hosts(Disk::Network, |_| {}), |world| {
            let uids = |world: &World<'_>| {
                ["db-0", "db-1", "db-2"]
                    .map(|name| world.pod(&key(name)).unwrap().metadata.uid.clone())
            };
            let old = uids(world);
            world.cordon(0);
            world.run_until(at(250)).unwrap();
            assert_eq!(world.checker.broken, None);
            assert!(uids(world).iter().all(|uid| !old.contains(uid)));
            assert!(world.history.nodes.values().all(|node| !node.spec.unschedulable));
            let nodes = ["db-0", "db-1", "db-2"].map(|name| node_of(world, name));
            assert_eq!(nodes, ["node-0", "node-1", "node-2"]);
        });
    });
}

#[test]
fn a_member_that_does_not_wait_for_its_drained_host_breaks_a_promise() {
    let run = || {
        play(three_hosts(Disk::Network, |_| {}), |world| {
            world.cordon(0);
            world.run_until(at(20)).unwrap();
            broken(world)
        })
    };
    check_breaks(Bug::NeverWait, run, "S28");
}

#[test]
fn a_member_that_shares_a_host_beside_a_free_one_breaks_a_promise() {
    let run = || {
        // Without claims, no driver can refuse the safe host.
        let mut plan = three_hosts(Disk::EmptyDir, |all| all.databases[0].nodes.clear());
        // An even load speaks against this host.
        let other = pod("other").uid("other").scheduler_name(FOREIGN).requests(&[("cpu", "3")]);
        plan.pods.push(other.on("node-2").build());
        let set = Arc::new(plan.workloads.as_ref().unwrap().databases[0].stateful_set());
        play(plan, |world| {
            // The process knows the size of the database before it sees a pod.
            world.write(Writer::Other, StoredObject::StatefulSet(set), None);
            world.run_until(at(5)).unwrap();
            world.control(ControllerAct::CreateDatabase(0));
            world.run_until(at(200)).unwrap();
            broken(world)
        })
    };
    check_breaks(Bug::IgnoreSiblings, run, "S28");
}

#[test]
fn a_pod_that_takes_the_room_of_a_member_that_stops_slowly_breaks_a_promise() {
    let run = || {
        let mut plan = three_hosts(Disk::Local, |all| all.stateless.push(backlog()));
        plan.strain = Some(Strain::SlowStops);
        play(plan, |world| {
            world.control(ControllerAct::Reconcile("web".into()));
            world.run_until(at(10)).unwrap();
            world.mark_deleted(&key("db-2"));
            world.run_until(at(20)).unwrap();
            // kube-scheduler is faster than the StatefulSet.
            world.remove(Kind::Pod, &key("db-2"));
            world.control(ControllerAct::SchedulePending);
            broken(world)
        })
    };
    check_breaks(Bug::NoHoldForRestart, run, "S29");
}

#[test]
fn room_without_a_hold_breaks_a_promise_unless_its_member_cannot_return() {
    fn drain(is_namespace_deleted: bool) -> Option<&'static str> {
        play(three_hosts(Disk::Local, |_| {}), |world| {
            if is_namespace_deleted {
                world.delete_namespace(&"default".into());
                world.run_until(at(2)).unwrap();
            }
            world.cordon(0);
            world.run_until(at(40)).unwrap();
            broken(world)
        })
    }
    check_breaks(Bug::NoHoldForRestart, || drain(false), "S29");
    assert_eq!(drain(true), None);
}

#[test]
fn a_member_need_not_wait_if_its_siblings_already_share_the_only_open_host() {
    let plan = three_hosts(Disk::Network, |all| {
        let nodes = &mut all.databases[0].nodes;
        nodes[2] = nodes[1].clone();
    });
    play(plan, |world| {
        let mut small = world.plan.nodes[2].clone();
        small.status.allocatable.clear();
        world.write(Writer::Other, StoredObject::Node(Arc::new(small)), None);
        plant(Some(Bug::NeverWait));
        world.cordon(0);
        world.run_until(at(20)).unwrap();
        plant(None);
        assert_eq!((&*node_of(world, "db-0"), broken(world)), ("node-1", None));
    });
}

#[test]
fn a_hold_without_a_member_may_outlast_min_ready_seconds_by_half_a_minute() {
    let check = |seconds: u64, expected: Option<&str>| {
        let slow = |all: &mut Workloads| all.databases[0].hazard = Some(Hazard::SlowStart);
        let mut plan = three_hosts(Disk::Local, slow);
        plan.strain = Some(Strain::FullQuota);
        play(plan, |world| {
            world.remove(Kind::Pod, &key("db-2"));
            world.run_until(at(88)).unwrap();
            assert_eq!(world.checker.broken, None);
            let pod = world.history.pods.keys().find(|key| is_hold(key)).unwrap().clone();
            pretend(world, Op::RenewHold { pod, uid: Str::default() }, at(seconds));
            assert_eq!(broken(world), expected);
        });
    };
    check(91, None);
    check(97, Some("S23"));
}

#[test]
fn a_victim_is_no_use_once_an_answer_has_confirmed_a_volume_elsewhere() {
    let mut plan = three_hosts(Disk::Network, |all| all.databases.clear());
    plan.nodes = vec![new_node("node-0", "zone-0"), new_node("node-1", "zone-1")];
    let victim = pod("victim").uid("victim").scheduler_name(FOREIGN).requests(&[("cpu", "4")]);
    plan.pods.push(victim.on("node-1").build());
    plan.claims.insert("urgent".into(), vec![claim("data").class(ZONAL).build()]);
    play(plan, |world| {
        world.claim(&key("urgent"));
        world.run_until(at(2)).unwrap();
        world.late.insert(Kind::PersistentVolumeClaim, (at(60), Duration::from_secs(60)));
        let mut urgent = urgent_pod("urgent", 1_000, None);
        urgent.spec.volumes = pod("urgent").claim("data").build().spec.volumes;
        let uid = urgent.metadata.uid.clone();
        world.create(urgent);
        world.run_until(at(6)).unwrap();
        assert_eq!(world.checker.broken, None);

        pretend(world, Op::Nominate { pod: key("urgent"), uid, node: "node-1".into() }, at(6));
        pretend(world, Op::DeletePod { pod: key("victim"), uid: "victim".into() }, at(6));
        assert_eq!(broken(world), Some("S14"));
    });
}

#[test]
fn a_call_is_dropped_by_the_end_of_its_own_process_and_not_of_the_next() {
    let check = |seconds: u64, is_carried_out: bool| {
        play(three_hosts(Disk::Network, |_| {}), |world| {
            let other = pod("other").uid("other").scheduler_name(FOREIGN).build();
            world.write(Writer::Other, StoredObject::Pod(Arc::new(other)), None);
            world.die(0);
            world.run_until(at(seconds)).unwrap();
            world.die(0);
            world.arrive(CallInFlight {
                who: Who { seat: 0, incarnation: 1 },
                id: EffectId(0),
                op: Op::Nominate { pod: key("other"), uid: "other".into(), node: "node-0".into() },
                post: None,
                admission: Admission::NotAsked,
                fate: CallFate::Lost,
            });
            let other: &api::Pod = world.pod(&key("other")).unwrap();
            assert_eq!(!other.status.nominated_node_name.is_empty(), is_carried_out);
        });
    };
    check(3, true);
    check(30, false);
}

#[test]
fn a_process_that_stops_slowly_breaks_a_promise_when_it_ends() {
    let check = |seconds: u64, expected: Option<&str>| {
        play(three_hosts(Disk::Network, |_| {}), |world| {
            world.seats[0].host.as_mut().unwrap().stops_since = Some(at(1));
            world.run_until(at(1 + seconds)).unwrap();
            world.die(0);
            assert_eq!(broken(world), expected);
        });
    };
    check(15, None);
    check(16, Some("L5"));
}

#[test]
fn kube_scheduler_remembers_each_pod_that_it_has_bound() {
    play(three_hosts(Disk::Local, |all| all.stateless.push(backlog())), |world| {
        world.control(ControllerAct::Reconcile("web".into()));
        // Its picture may be as old as this pod, and so lack the bindings that fill the nodes.
        let late = pod("late").uid("late").scheduler_name(FOREIGN).requests(&[("cpu", "1")]);
        world.create(late.build());
        world.control(ControllerAct::SchedulePending);
        (0..20).for_each(|_| world.rival_binds(&key("late"), None));
        world.run_until(at(10)).unwrap();
        assert_eq!(node_of(world, "late"), "");
    });
}

#[test]
fn a_flaw_that_has_ended_between_two_renewals_counts_anew() {
    for (has_ended, expected) in [(true, None), (false, Some("S23"))] {
        let mut plan = three_hosts(Disk::Local, |_| {});
        plan.strain = Some(Strain::SlowStops);
        play(plan, |world| {
            world.mark_deleted(&key("db-2"));
            world.run_until(at(3)).unwrap();
            let hold = world.history.pods.keys().find(|key| is_hold(key)).unwrap().clone();
            let renewal = Op::RenewHold { pod: hold, uid: Str::default() };
            pretend(world, renewal.clone(), at(3));
            if has_ended {
                world.create(pod("rival").uid("rival").scheduler_name(FOREIGN).build());
                world.run_until(at(5)).unwrap();
                world.remove(Kind::Pod, &key("rival"));
            }
            world.run_until(at(8)).unwrap();
            pretend(world, renewal, at(8));
            assert_eq!(broken(world), expected);
        });
    }
}

#[test]
fn no_repair_is_easy_while_a_member_that_stays_has_an_unknown_zone() {
    for (has_labels, expected) in [(true, Some("L8")), (false, None)] {
        let mut plan = three_hosts(Disk::Network, |_| {});
        if has_labels {
            plan.nodes[0] = new_node("node-0", "zone-0");
            plan.nodes[1] = new_node("node-1", "zone-0");
        }
        plan.nodes[2] = new_node("node-2", "zone-1");
        plan.nodes.push(new_node("node-3", "zone-2"));
        let workloads = plan.workloads.clone().unwrap();
        play(plan, |world| {
            let found =
                unfinished_repair(&workloads, &world.history, true, &mut Default::default());
            assert_eq!(found.map(|broken| broken.invariant), expected);
        });
    }
}

#[test]
fn a_new_volume_states_when_it_was_bound() {
    let mut plan = three_hosts(Disk::Zonal, |all| all.databases[0].nodes.clear());
    plan.nodes = vec![new_node("node-0", "zone-0")];
    play(plan, |world| {
        world.control(ControllerAct::CreateDatabase(0));
        let created = world.timestamp();
        world.run_until(at(60)).unwrap();
        let volume = world.history.volumes.values().find(|it| it.status.phase == "Bound").unwrap();
        assert!(volume.status.last_phase_transition_time >= created);
    });
}
