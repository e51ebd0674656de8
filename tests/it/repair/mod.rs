//! Databases on a real control plane end in three zones, and keep their quorums on the way.

mod admission;
pub mod quorums;
mod restraint;
pub mod rig;
mod takeover;

use k8s_openapi::api::core::v1::Pod;
use serde_json::json;

use self::quorums::DATABASE;
use self::rig::{PLACEHOLDERS, REPAIR, Rig, SAFE, TIMEOUT, WEB};
use crate::check::live::shell;
use crate::command::quorate;
use crate::control_plane::{Signal, wait_for};

/// All members run without zone c.
const CROWDED: &[&str] = &["aab", "abb"];
/// The third member waits for zone c.
const WAITING: &[&str] = &["-ab"];
const ALL_NODES: &[&str] = &["a1", "a2", "b1", "b2", "c1", "c2"];

#[test]
#[ignore = "needs the control plane"]
fn members_preempt_lower_priorities_in_the_third_zone_without_repair() {
    let mut rig = Rig::start(&[], &[]);
    rig.fill_third_zone(-5);
    let _quorate = rig.start_quorate(&[]);

    let databases = rig.order_databases("db");
    rig.wait_for_zones(&databases, SAFE);
    rig.wait_for_stateless_pods();

    assert_eq!(rig.finish().departures.len(), 0);
    assert_eq!(rig.moves().len(), 0);
}

#[test]
#[ignore = "needs the control plane"]
fn stateless_pods_of_equal_priority_make_room_in_the_third_zone() {
    let mut rig = Rig::start(&[REPAIR], &[]);
    rig.fill_third_zone(0);
    let stateless = rig.uids(WEB);
    let recording = rig.plane.file("recording").display().to_string();
    let mut daemon = rig.start_quorate(&["--record", &recording]);

    let databases = rig.order_databases("db");
    rig.wait_for_zones(&databases, SAFE);
    rig.wait_for_stateless_pods();

    let seen = rig.finish();
    assert!(seen.departures.iter().all(|(name, count)| name.contains("network") && *count == 1));
    // Two of these pods leave enough room, but each member may displace its own.
    let displaced = stateless.difference(&rig.uids(WEB)).count();
    assert!((2..=databases.len()).contains(&displaced), "{displaced}");

    assert!(daemon.end(Signal::Term).success());
    let replay = quorate(&["replay", &recording]);
    assert!(replay.status.success(), "{replay:?}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_placeholder_asks_for_an_expected_zone_and_members_go_there_when_it_has_nodes() {
    let mut rig = Rig::start(&[REPAIR], &[]);
    rig.add_nodes(&["a1", "a2", "b1", "b2"]);
    turn_off_waits_on_network_disks(&rig, &["db"]);
    let _quorate = rig.start_quorate(&[]);

    let databases = rig.order_databases("db");
    let (movable, pinned) = by_disk(&databases);
    rig.wait_for_zones(&pinned, WAITING);
    rig.wait_for_zones(&movable, CROWDED);

    let placeholder = wait_for("a placeholder that autoscalers look at", TIMEOUT, || {
        let mut pods = rig.cluster.list::<Pod>(PLACEHOLDERS).into_iter().map(|pod| json!(pod));
        pods.find(|pod| pod["status"]["conditions"][0]["reason"] == "Unschedulable")
    });
    let spec = &placeholder["spec"];
    assert_eq!(spec["priority"], -1);
    assert_eq!(spec["preemptionPolicy"], "Never");
    assert_eq!(spec["automountServiceAccountToken"], false);
    assert!(spec["affinity"].to_string().contains(r#""values":["c"]"#), "{spec}");

    rig.add_nodes(&["c1", "c2"]);
    rig.wait_for_zones(&databases, SAFE);
    // The members that have asked get anchors only if their volumes are slow to be bound.
    wait_for("the end of the placeholders", TIMEOUT, || {
        let pods = rig.cluster.list::<Pod>(PLACEHOLDERS);
        let is_anchor =
            |pod: &Pod| json!(pod)["metadata"]["labels"]["quorate.dev/anchor"] == "true";
        pods.iter().all(is_anchor).then_some(())
    });

    let moved = movable.iter().map(|name| (name.to_string(), 1)).collect();
    assert_eq!(rig.finish().departures, moved);
}

#[test]
#[ignore = "needs the control plane"]
fn members_return_to_a_zone_after_its_outage() {
    let mut rig = Rig::start(&[REPAIR], &["--failures"]);
    rig.add_nodes(ALL_NODES);
    turn_off_waits_on_network_disks(&rig, &["old", "new"]);
    let _quorate = rig.start_quorate(&[]);
    let mut databases = rig.order_databases("old");
    rig.wait_for_zones(&databases, SAFE);

    // The taint lets the pod garbage collector remove the pods of the zone.
    shell(&rig.plane, "kubectl annotate nodes c1 c2 stand-in.quorate.dev/off=true");
    rig.wait_for_zones(&databases, &["?ab"]);
    shell(&rig.plane, "kubectl taint nodes c1 c2 node.kubernetes.io/out-of-service=down:NoExecute");
    databases.extend(rig.order_databases("new"));
    let (movable, pinned) = by_disk(&databases);
    rig.wait_for_zones(&pinned, WAITING);
    rig.wait_for_zones(&movable, CROWDED);
    assert!(databases.iter().all(|name| rig.evictions(name).is_empty()));

    shell(&rig.plane, "kubectl annotate nodes c1 c2 stand-in.quorate.dev/off-");
    // As Kubernetes documents it, the taint is removed only after the nodes have recovered.
    shell(&rig.plane, "kubectl wait nodes c1 c2 --for condition=Ready --timeout 4m");
    shell(&rig.plane, "kubectl taint nodes c1 c2 node.kubernetes.io/out-of-service-");
    rig.wait_for_zones(&databases, SAFE);

    rig.finish();
    for name in movable {
        assert_eq!(rig.evictions(name).iter().filter(|code| **code == 201).count(), 1, "{name}");
    }
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_stays_as_long_as_its_budget_refuses() {
    let mut rig = Rig::start(&[REPAIR], &[]);
    rig.add_nodes(ALL_NODES);
    rig.create_unsafe_database("guarded");
    rig.create_unsafe_database("open");
    let budget = format!("pdb all -n guarded --selector {DATABASE}=guarded --min-available 3");
    shell(&rig.plane, &format!("kubectl create {budget}"));
    let members = rig.uids("guarded");

    // The other database shows that repair has looked for work.
    let _quorate = rig.start_quorate(&[]);
    rig.wait_for_zones(&["open"], SAFE);
    wait_for("the end of the move", TIMEOUT, || {
        (rig.phases("open") == ["Succeeded"]).then_some(())
    });
    assert_eq!(rig.uids("guarded"), members);

    shell(&rig.plane, r#"kubectl patch pdb all -n guarded --patch '{"spec":{"minAvailable":2}}'"#);
    rig.wait_for_zones(&["guarded"], SAFE);
    assert_eq!(rig.finish().departures["guarded"], 1);
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_stays_as_long_as_a_newer_policy_may_refuse_its_next_pod() {
    let mut rig = Rig::start(&[REPAIR], &[]);
    rig.add_nodes(ALL_NODES);
    rig.create_unsafe_database("guarded");
    rig.create_unsafe_database("open");
    let create = |plural: &str, spec| {
        let path = format!("/apis/admissionregistration.k8s.io/v1/{plural}");
        rig.cluster.post(&path, &json!({"metadata": {"name": "closed"}, "spec": spec})).unwrap();
    };
    let policy = json!({
        "matchConstraints": {"resourceRules": [{
            "apiGroups": [""], "apiVersions": ["v1"],
            "operations": ["CREATE"], "resources": ["pods"],
        }]},
        "validations": [{"expression": "false"}],
    });
    let namespace = json!({"matchLabels": {"kubernetes.io/metadata.name": "guarded"}});
    let binding = json!({
        "policyName": "closed", "validationActions": ["Deny"],
        "matchResources": {"namespaceSelector": namespace},
    });
    create("validatingadmissionpolicies", policy);
    create("validatingadmissionpolicybindings", binding);
    let members = rig.uids("guarded");

    let _quorate = rig.start_quorate(&[]);
    wait_for("a move and a proposal", TIMEOUT, || {
        let has_moved = rig.phases("open").iter().any(|phase| phase == "Succeeded");
        (has_moved && rig.phases("guarded") == ["Proposed"]).then_some(())
    });
    assert_eq!(rig.uids("guarded"), members);

    shell(&rig.plane, "kubectl delete validatingadmissionpolicybinding closed");
    rig.wait_for_zones(&["guarded"], SAFE);
    assert_eq!(rig.finish().departures["guarded"], 1);
}

#[test]
#[ignore = "needs the control plane"]
fn a_dry_run_proposes_moves_and_touches_no_pod() {
    let mut rig = Rig::start(&[REPAIR, "repair.dryRun=true"], &[]);
    rig.fill_third_zone(0);
    rig.create_unsafe_database("ledger");
    let pods = rig.uids("");

    let mut daemon = rig.start_quorate(&[]);
    wait_for("a proposal", TIMEOUT, || (rig.phases("ledger") == ["Proposed"]).then_some(()));
    let table = shell(&rig.plane, "kubectl get moves --all-namespaces");
    assert!(daemon.end(Signal::Term).success());

    let rows: Vec<Vec<&str>> = table.lines().map(|row| row.split_whitespace().collect()).collect();
    assert_eq!(rows[0], ["NAMESPACE", "NAME", "DATABASE", "POD", "FROM", "TO", "PHASE", "AGE"]);
    assert!(rows[1][4].starts_with('a') && rows[1][5].starts_with('c'), "{table}");
    assert_eq!(rig.uids(""), pods);
    assert_eq!(rig.finish().departures.len(), 0);
    assert_eq!(rig.phases("ledger"), ["Proposed"]);
}

/// These members then take unsafe nodes, from which repair has to move them.
fn turn_off_waits_on_network_disks(rig: &Rig, prefixes: &[&str]) {
    let path = "/apis/quorate.dev/v1alpha1/clusterplacementpolicies";
    rig.cluster.wait_until_served(path);
    for prefix in prefixes {
        for order in ["orderedready", "parallel"] {
            let name = format!("{prefix}-network-{order}");
            let policy = json!({
                "apiVersion": "quorate.dev/v1alpha1", "kind": "ClusterPlacementPolicy",
                "metadata": {"name": name},
                "spec": {"selector": {"matchLabels": {DATABASE: name}}, "patience": "0s"},
            });
            rig.cluster.post(path, &policy).unwrap();
        }
    }
}

/// The databases whose volumes all nodes reach, and the others.
fn by_disk(databases: &[String]) -> (Vec<&String>, Vec<&String>) {
    databases.iter().partition(|name| name.contains("network"))
}
