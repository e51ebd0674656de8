//! Tests of DefaultPreemption. Recorded results of kube-scheduler cover much more.

use serde_json::json;

use super::*;
use crate::api::{Change, ObjectChange, PodDisruptionBudget};
use crate::plugins::fixture::cluster;
use crate::plugins::preempted::{Preempted, preempt};
use crate::snapshot::{DISRUPTION_TARGET, PREEMPTION_BY_SCHEDULER, Snapshot};
use crate::testing::{NodeBuilder, PodBuilder, node, pod};

fn four_cpus(name: &str) -> NodeBuilder {
    node(name).allocatable(&[("cpu", "4"), ("pods", "110")])
}

/// A running pod that was started `minute` minutes after a fixed point in time.
fn running(name: &str, cpu: &str, priority: i32, minute: i64) -> PodBuilder {
    let started = jiff::Timestamp::from_second(60 * minute).unwrap();
    let pod = pod(name).requests(&[("cpu", cpu)]).priority(priority);
    pod.with(|pod| pod.status.start_time = Some(started))
}

fn waiting(cpu: &str) -> PodBuilder {
    pod("new").requests(&[("cpu", cpu)]).priority(100)
}

fn answer(pod: PodBuilder, snapshot: &Snapshot) -> Preempted {
    preempt(Base::Parity, pod, snapshot, &[])
}

/// Checks that a pod that requests `cpu` preempts the `expected` pods on a node that has four CPUs
/// and runs the `placed` pods.
fn check(placed: &[PodBuilder], cpu: &str, expected: &[&str]) {
    let placed = placed.iter().map(|pod| pod.clone().on("a"));
    let found = answer(waiting(cpu), &cluster([four_cpus("a")], placed)).candidates;
    assert_eq!(found, [("a".to_owned(), expected.iter().map(|name| (*name).into()).collect())]);
}

#[test]
fn the_fewest_and_least_important_pods_leave() {
    let low = running("low", "1", 0, 1);
    let older = running("older", "1", 10, 2);
    let newer = running("newer", "1", 10, 3);
    let large = running("large", "2", 0, 4);
    let equal = running("equal", "1", 100, 5);
    let all = [low.clone(), older.clone(), newer.clone(), equal.clone()];
    check(&all, "1", &["low"]);
    check(&all, "2", &["newer", "low"]);
    check(&all, "3", &["older", "newer", "low"]);
    check(&[older, newer, large], "1", &["large"]);
}

#[test]
fn pods_that_are_as_important_stay() {
    let equal = running("equal", "4", 100, 0).on("a");
    let found = answer(waiting("1"), &cluster([four_cpus("a")], [equal]));
    let message = "preemption: 0/1 nodes are available: 1 No preemption victims found for incoming \
                   pod.";
    assert_eq!(found, Preempted { candidates: Vec::new(), message: message.into() });
}

#[test]
fn the_node_with_the_least_important_victims_comes_first() {
    let nodes = ["a", "b", "c", "d"].map(four_cpus);
    let snapshot = cluster(
        nodes,
        [
            running("important", "4", 50, 1).on("a"),
            running("old", "4", 10, 2).on("b"),
            running("new", "4", 10, 3).on("c"),
            running("one", "2", 10, 4).on("d"),
            running("two", "2", 10, 5).on("d"),
        ],
    );
    let found = answer(waiting("4"), &snapshot);
    let nodes: Vec<&str> = found.candidates.iter().map(|(node, _)| node.as_str()).collect();
    assert_eq!(nodes, ["c", "b", "d", "a"]);
    let message = "preemption: found a potential placement for pod on node c, preempting 1 victims";
    assert_eq!(found.message, message);
}

#[test]
fn budgets_are_broken_only_if_nothing_else_helps() {
    let budget = json!({
        "metadata": {"name": "db", "namespace": "default"},
        "spec": {"selector": {"matchLabels": {"app": "db"}}},
        "status": {"disruptionsAllowed": 0},
    });
    let budget: PodDisruptionBudget = serde_json::from_value(budget).unwrap();
    let covered = |name: &str, priority| running(name, "2", priority, 1).labels(&[("app", "db")]);
    let mut snapshot = cluster(
        ["a", "b"].map(four_cpus),
        [
            covered("covered", 0).on("a"),
            running("free", "2", 50, 2).on("a"),
            covered("one", 0).on("b"),
            covered("two", 0).on("b"),
        ],
    );
    snapshot.apply(ObjectChange::PodDisruptionBudget(Change::Upsert(Box::new(budget))));
    let found = answer(waiting("2"), &snapshot).candidates;
    let expected = [("a".into(), vec!["free".into()]), ("b".into(), vec!["two".into()])];
    assert_eq!(found, expected);
}

#[test]
fn a_pod_with_the_policy_never_evicts_nobody() {
    let snapshot = cluster([four_cpus("a")], [running("low", "4", 0, 1).on("a")]);
    let pod = waiting("1").with(|pod| pod.spec.preemption_policy = Some("Never".into()));
    let found = answer(pod, &snapshot);
    assert_eq!(found, Preempted { candidates: Vec::new(), message: NEVER.into() });
}

#[test]
fn a_pod_waits_until_its_victims_are_gone() {
    let leaving = running("low", "4", 0, 1).on("a").terminating();
    let preempted = leaving.clone().with(|pod| {
        pod.status.conditions.push(crate::api::PodCondition {
            type_: DISRUPTION_TARGET.into(),
            status: "True".into(),
            reason: PREEMPTION_BY_SCHEDULER.into(),
            message: "".into(),
            last_transition_time: None,
        });
    });
    let check = |low: &PodBuilder, evicted: &[&str], expected: bool| {
        let snapshot = cluster([four_cpus("a")], [low.clone()]);
        let found = preempt(Base::Parity, waiting("1").nominated("a"), &snapshot, evicted);
        assert_eq!(found.message == WAITS, expected, "{found:?}");
    };
    check(&preempted, &[], true);
    check(&leaving, &[], false);
    let uid = leaving.clone().build().metadata.uid;
    check(&leaving, &[&*uid], true);
}

#[test]
fn arguments_are_checked() {
    let check = |percentage: i32, absolute: i32, expected: Result<usize, &str>| {
        let args = json!({
            "minCandidateNodesPercentage": percentage, "minCandidateNodesAbsolute": absolute,
        });
        let args: DefaultPreemptionArgs = decode_args(&args).unwrap();
        let found = args.validate().map(|()| args.candidates(1000)).map_err(|e| e.to_string());
        match expected {
            Ok(candidates) => assert_eq!(found, Ok(candidates)),
            Err(field) => assert!(found.unwrap_err().contains(field)),
        }
    };
    check(10, 100, Ok(100));
    check(50, 100, Ok(500));
    check(0, 2000, Ok(1000));
    check(101, 100, Err("minCandidateNodesPercentage"));
    check(10, -1, Err("minCandidateNodesAbsolute"));
    check(0, 0, Err("minCandidateNodesAbsolute"));
}
