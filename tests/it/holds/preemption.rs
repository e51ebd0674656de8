//! Databases with a high priority come to a cluster that applications fill.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::{
    BACKLOG, KUBE_SCHEDULER, QUORATE, add_nodes, members, node_of, spread_database,
    wait_for_ready_members, wait_until_nothing_is_held,
};
use crate::check::live::shell;
use crate::command::quorate;
use crate::control_plane::{ADMIN, Application, Process, Signal, free_port, get, pod, wait_for};
use crate::repair::rig::{HOLDS, Rig, TIMEOUT, WEB};
use crate::storage::{STAND_IN, ZONE, create_class};

const IMPORTANT: &str = "important";
const MILLI_CPU_PER_NODE: usize = 4000;
/// A class whose volumes take some seconds.
const SLOW_DISK: &str = "slow";

/// Full nodes, and the databases that come to them.
#[derive(Clone, Copy, Debug)]
struct Case {
    nodes: usize,
    application_milli_cpu: usize,
    databases: usize,
    member_cpu: &'static str,
    /// The StorageClass of the members; none if they have no claim.
    disk: Option<&'static str>,
    /// The podManagementPolicy.
    policy: &'static str,
}

/// Each member needs three quarters of a node.
const THREE_MEMBERS: Case = Case {
    nodes: 3,
    application_milli_cpu: 1000,
    databases: 1,
    member_cpu: "3",
    disk: None,
    policy: "Parallel",
};

#[test]
#[ignore = "needs the control plane"]
fn members_that_start_in_order_take_no_more_victims_than_with_kube_scheduler() {
    check(Case {
        nodes: 6,
        application_milli_cpu: 500,
        databases: 3,
        member_cpu: "1500m",
        disk: Some("local"),
        policy: "OrderedReady",
    });
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_keeps_its_room_while_its_volume_is_created() {
    let mut rig = Rig::start(&[], &[]);
    add_nodes(&rig, 3, "4");
    create_class(&rig.cluster, SLOW_DISK, STAND_IN, &json!({"topology": ZONE, "delay": "15s"}));
    let _daemon = rig.start_quorate(&[]);

    rig.order(&spread_database("db", SLOW_DISK, "3", QUORATE));
    wait_for("a hold on each node", TIMEOUT, || {
        let holds = rig.cluster.list::<Pod>(HOLDS).into_iter();
        let nodes = holds.filter_map(|hold| hold.status?.nominated_node_name);
        (nodes.count() == 3).then_some(())
    });
    Application::new(WEB, "1").start(&rig.cluster, 3, BACKLOG);

    wait_for_ready_members(&rig, 3);
    wait_until_nothing_is_held(&rig);
    assert_eq!(victims(&rig), 0);
    rig.finish();
}

#[test]
#[ignore = "needs the control plane"]
fn preemption_stops_and_says_why_if_holds_are_forbidden() {
    let rig = THREE_MEMBERS.fill();
    shell(&rig.plane, &format!("kubectl delete rolebinding quorate-holds --namespace {HOLDS}"));
    let port = free_port();
    let _daemon = rig.start_quorate(&[&format!("--http-port={port}")]);
    THREE_MEMBERS.order(&rig, QUORATE);

    // A member is bound if its victims happen to end together.
    let is_stopped = |pod: &Pod| json!(pod.status).to_string().contains("preemption: stopped");
    let stopped = wait_for("the end of preemption", TIMEOUT, || {
        let mut members = members(&rig);
        let is_complete = members.len() == 3;
        members.retain(|pod| node_of(pod).is_none());
        (is_complete && members.iter().all(is_stopped)).then_some(members)
    });
    let name = stopped.first().expect("a member that lost its room").metadata.name.clone().unwrap();
    let taken = victims(&rig);
    println!("{} members stopped after {taken} victims", stopped.len());
    assert!(taken <= 3 * 9, "{taken} victims, and 9 make room for all");

    for reason in ["HoldFailed", "PreemptionStopped"] {
        wait_for(reason, TIMEOUT, || warnings(&rig, "db0").contains(reason).then_some(()));
    }
    let gauge = format!("\nquorate_preemptions_stopped {}\n", stopped.len());
    wait_for(&gauge, TIMEOUT, || {
        let (_, metrics) = get(port, "/metrics")?;
        let has_failures = !metrics.contains("\nquorate_hold_failures_total 0\n");
        (has_failures && metrics.contains(&gauge)).then_some(())
    });
    let admin = format!("--kubeconfig={}", rig.plane.kubeconfig(ADMIN).display());
    let why = String::from_utf8(quorate(&["why", &name, "-n", "db0", &admin]).stdout).unwrap();
    assert!(why.contains("stopped") && why.contains("hold"), "{why}");

    // Other pods are still placed, and the event of their binding starts no new preemption.
    rig.cluster.create(&pod("default", "small").scheduler(QUORATE).build());
    rig.cluster.wait_until_bound("default", "small", TIMEOUT);
    assert_eq!(victims(&rig), taken);
}

/// Quorate binds all members with at most 1.2 times the victims of kube-scheduler, also if its
/// leader is killed after the first eviction.
fn check(case: Case) {
    let rig = case.fill();
    case.order(&rig, KUBE_SCHEDULER);
    let (expected, time) = case.wait_until_bound(&rig, usize::MAX);
    println!("{case:?}\nkube-scheduler: {expected} victims, {time:.1?}");
    drop(rig);
    let victims_max = expected * 12 / 10;

    for is_killed in [false, true] {
        let mut rig = case.fill();
        let mut leader = start_ready(&rig);
        wait_for("a leader", TIMEOUT, || rig.cluster.get::<Lease>("quorate-system", QUORATE));
        let _successor = start_ready(&rig);
        case.order(&rig, QUORATE);
        if is_killed {
            wait_for("a victim", TIMEOUT, || (victims(&rig) > 0).then_some(()));
            leader.end(Signal::Kill);
            assert!(bound_members(&rig) < 3 * case.databases, "the leader had finished");
        }

        let (taken, time) = case.wait_until_bound(&rig, victims_max);
        println!("Quorate, leader killed: {is_killed}: {taken} victims, {time:.1?}");
        wait_for_ready_members(&rig, 3 * case.databases);
        wait_until_nothing_is_held(&rig);
        assert!(victims(&rig) <= victims_max);
        rig.finish();
    }
}

impl Case {
    fn fill(self) -> Rig {
        let rig = Rig::start(&[], &[]);
        add_nodes(&rig, self.nodes, "4");
        rig.cluster.create_priority_class(IMPORTANT, 1000);

        let running = self.nodes * MILLI_CPU_PER_NODE / self.application_milli_cpu;
        let cpu = format!("{}m", self.application_milli_cpu);
        Application::new(WEB, &cpu).start(&rig.cluster, running, BACKLOG);
        rig
    }

    fn order(self, rig: &Rig, scheduler: &str) {
        for name in (0..self.databases).map(|number| format!("db{number}")) {
            let disk = self.disk.unwrap_or_default();
            let mut set = spread_database(&name, disk, self.member_cpu, scheduler);
            set["spec"]["podManagementPolicy"] = json!(self.policy);
            set["spec"]["template"]["spec"]["priorityClassName"] = json!(IMPORTANT);
            if self.disk.is_none() {
                set["spec"]["volumeClaimTemplates"] = Value::Null;
            }
            rig.order(&set);
        }
    }

    /// Returns the number of victims, and how long it has waited.
    fn wait_until_bound(self, rig: &Rig, victims_max: usize) -> (usize, Duration) {
        let start = Instant::now();
        wait_for("a node for each member", TIMEOUT, || {
            let bound = bound_members(rig);
            let taken = victims(rig);
            assert!(taken <= victims_max, "{taken} victims for {bound} bound members");
            (bound == 3 * self.databases).then(|| (taken, start.elapsed()))
        })
    }
}

fn start_ready(rig: &Rig) -> Process {
    let port = free_port();
    let daemon = rig.start_quorate(&[&format!("--http-port={port}")]);
    wait_for("a ready daemon", TIMEOUT, || get(port, "/readyz").filter(|(code, _)| *code == 200));
    daemon
}

fn bound_members(rig: &Rig) -> usize {
    members(rig).iter().filter_map(node_of).count()
}

/// The pods of the application that a scheduler has deleted, or a kubelet has rejected.
fn victims(rig: &Rig) -> usize {
    rig.departed(WEB)
}

/// The reasons of the warnings in a namespace.
fn warnings(rig: &Rig, namespace: &str) -> BTreeSet<String> {
    let path = format!("/api/v1/namespaces/{namespace}/events?fieldSelector=type%3DWarning");
    let events = rig.cluster.get_path(&path).unwrap();
    let events = events["items"].as_array().unwrap().iter();
    events.map(|event| event["reason"].as_str().unwrap().to_owned()).collect()
}
