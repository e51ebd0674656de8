//! Tests of the explanation of one pod in a small cluster.

mod advice;

use super::*;
use crate::api::hold::{HELD_BECAUSE, HELD_FOR, HELD_NODE, HOLD};
use crate::config::resolve;
use crate::placement::ZONE;
use crate::plugins::registry;
use crate::snapshot::{NodeInfo, Overlay, Snapshot};
use crate::testing::{node, pod};

fn explain_on(nodes: &[api::Node], placed: &[api::Pod], pod: &api::Pod) -> Explanation {
    let mut snapshot = Snapshot::default();
    nodes.iter().for_each(|node| _ = snapshot.set_node(NodeInfo::new(node)));
    for placed in placed {
        snapshot.place(PodInfo::new(placed).into(), &placed.spec.node_name);
    }
    explain_in(&snapshot, pod)
}

fn explain_in(snapshot: &Snapshot, pod: &api::Pod) -> Explanation {
    let registry = registry();
    let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
    let profile = &configuration.profiles[0];
    let framework = Framework::new(profile, &registry).unwrap();
    let overlay = Overlay { removed: [pod.metadata.uid.clone()].into(), ..Overlay::default() };
    let view = snapshot.view_with(overlay);
    let question = ExplainQuestion {
        topology: &Topology::default(),
        has_volumes: true,
        framework: &framework,
        quorate: std::slice::from_ref(&framework),
        view: &view,
        pod,
        node: None,
        presets: &[],
        objects: &Objects::default(),
    };
    explain(&question, &ClusterCopy::default()).unwrap()
}

/// Returns the text of each suggested change, with the number of nodes that the pod then fits on.
fn changes(report: &Explanation) -> Vec<(&str, usize)> {
    report.unblock.iter().map(|change| (&*change.change, change.nodes)).collect()
}

fn server(name: &str, zone: &str) -> crate::testing::NodeBuilder {
    node(name).labels(&[(ZONE, zone)]).allocatable(&[("cpu", "4"), ("memory", "8Gi")])
}

#[test]
fn a_pod_that_fits_has_its_best_nodes_and_nothing_to_unblock() {
    let nodes = [server("a", "z1").build(), server("b", "z2").build()];
    let placed = [pod("x").requests(&[("cpu", "3")]).on("a").build()];
    let report = explain_on(&nodes, &placed, &pod("p").requests(&[("cpu", "1")]).build());
    assert_eq!((report.nodes, report.feasible, report.unblock.len()), (2, 2, 0));
    let best = &report.best[0];
    assert_eq!((&*best.node, best.total), ("b", best.scores.values().sum()));
}

#[test]
fn room_that_is_held_is_told_with_its_member() {
    let mut snapshot = Snapshot::default();
    snapshot.set_node(NodeInfo::new(&server("a", "z1").build()));
    let hold = serde_json::json!({
        "metadata": {"name": "hold-1", "namespace": "holds", "uid": "h",
            "labels": {HOLD: "quorate"},
            "annotations": {HELD_FOR: "shop/db-0", HELD_NODE: "a", HELD_BECAUSE: "Restart"}},
        "spec": {"schedulingGates": [{"name": HOLD}],
            "containers": [{"name": "hold", "resources": {"requests": {"cpu": "3"}}}]},
        "status": {"nominatedNodeName": "a"},
    });
    snapshot.apply(api::Change::upsert(serde_json::from_value::<api::Pod>(hold).unwrap()).into());

    let report = explain_in(&snapshot, &pod("p").requests(&[("cpu", "2")]).build());
    let cause = "the room on node a is reserved for shop/db-0, whose priority is not lower";
    assert_eq!(report.unblock[0].cause, cause);
}

#[test]
fn a_pod_whose_victims_are_leaving_is_told_to_wait() {
    let victim = pod("x").requests(&[("cpu", "3")]).on("a").with(|pod| {
        let target = serde_json::json!(
            {"type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler"});
        pod.status.conditions.push(serde_json::from_value(target).unwrap());
        pod.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
    });
    let preemptor = pod("p").requests(&[("cpu", "2")]).priority(1).nominated("a");
    let report = explain_on(&[server("a", "z1").build()], &[victim.build()], &preemptor.build());
    assert_eq!(report.unblock[0].cause, "preempted pods are leaving node a for it");
}

#[test]
fn room_that_lacks_is_told_to_the_last_milli_cpu() {
    let nodes = [server("a", "z1").build(), server("b", "z2").build()];
    let placed = [
        pod("x").requests(&[("cpu", "3500m")]).on("a").build(),
        pod("y").requests(&[("cpu", "2500m")]).on("b").build(),
    ];
    let report = explain_on(&nodes, &placed, &pod("p").requests(&[("cpu", "2")]).build());
    assert_eq!((report.stages[0].refused, report.stages[0].fit_without), (2, 2));
    assert_eq!(report.unblock[0].cause, "no node has room for it: b lacks 500m cpu");
    assert_eq!(changes(&report)[0], ("add a node like b in zone z2", 1));
    let report = explain_on(&nodes, &[], &pod("p").requests(&[("cpu", "7")]).build());
    assert_eq!(changes(&report).len(), 1);
    assert!(changes(&report)[0].0.starts_with("request at most 4 cpu"), "{report:?}");
}

#[test]
fn a_taint_and_a_cordon_are_named_with_the_nodes_they_keep() {
    let nodes = [
        server("a", "z1").taint("dedicated", "db", "NoSchedule").build(),
        server("b", "z2").taint("dedicated", "db", "NoSchedule").build(),
        server("c", "z3").unschedulable().build(),
    ];
    let report = explain_on(&nodes, &[], &pod("p").build());
    let expected = [
        ("uncordon node c, if its maintenance is over", 1),
        ("tolerate the taint dedicated=db:NoSchedule, if it may use these nodes", 2),
    ];
    assert_eq!(changes(&report), expected);
}

#[test]
fn an_anti_affinity_is_relaxed_to_the_level_that_has_room() {
    let nodes = [server("a", "z1").build(), server("b", "z1").build()];
    let db = [("app", "db")];
    let placed = [pod("db-0").labels(&db).on("a").build()];
    let pod = pod("db-1").labels(&db).anti_affinity(ZONE, &db).build();
    let report = explain_on(&nodes, &placed, &pod);
    let expected = [
        (
            "make the anti-affinity over topology.kubernetes.io/zone preferred instead of required",
            2,
        ),
        (
            "narrow the required anti-affinity over topology.kubernetes.io/zone to \
             kubernetes.io/hostname",
            1,
        ),
    ];
    let found = changes(&report);
    assert!(expected.iter().all(|change| found.contains(change)), "{found:?}");
}

#[test]
fn a_pod_that_stands_somewhere_is_asked_for_without_itself() {
    let nodes = [server("a", "z1").build()];
    let placed = [pod("p").requests(&[("cpu", "3")]).on("a").build()];
    let report = explain_on(&nodes, &placed, &pod("p").requests(&[("cpu", "3")]).build());
    assert_eq!(report.feasible, 1);
}

#[test]
fn gates_and_two_obstacles_at_once_are_told() {
    let nodes = [server("a", "z1").build()];
    let report = explain_on(&nodes, &[], &pod("p").gate("data").build());
    assert_eq!(
        changes(&report),
        [("remove the scheduling gate data, if no controller does it", 1)]
    );
    let nodes = [server("a", "z1").taint("dedicated", "db", "NoSchedule").build()];
    let report = explain_on(&nodes, &[], &pod("p").requests(&[("cpu", "7")]).build());
    let expected = "no single change is enough: repair all of this on node a";
    assert_eq!(changes(&report), [(expected, 1)]);
    let cause = &report.unblock[0].cause;
    assert!(cause.contains("taint") && cause.contains("Insufficient cpu"), "{cause}");
}

#[test]
fn a_gate_comes_before_a_lack_of_room() {
    let gated = pod("p").gate("data").requests(&[("cpu", "7")]).build();
    let report = explain_on(&[server("a", "z1").build()], &[], &gated);
    let advice = "remove the scheduling gate data, if no controller does it";
    assert_eq!(changes(&report), [(advice, 0)]);
    assert!(report.unblock[0].cause.contains("No node"));
}

#[test]
fn a_scheduler_that_nobody_runs_is_named() {
    let nodes = [server("a", "z1").build()];
    let pending = |name: &str| pod("p").scheduler_name(name).build();
    let check = |placed: &[api::Pod], pod: &api::Pod, expected: usize| {
        let report = explain_on(&nodes, placed, pod);
        let found = report.unblock.iter().filter(|change| &*change.plugin == "schedulerName");
        assert_eq!(found.count(), expected, "{:?}", report.unblock);
    };
    check(&[], &pending("qourate"), 1);
    check(&[], &pending("default-scheduler"), 0);
    check(&[pod("x").scheduler_name("quorate").on("a").build()], &pending("quorate"), 0);
}
