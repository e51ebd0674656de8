//! Breaks a real control plane, and runs the commands that Quorate prints in a shell.

mod apply;
mod rig;

use std::panic::{AssertUnwindSafe, catch_unwind};

use k8s_openapi::api::core::v1::{Node, PersistentVolume, PersistentVolumeClaim};
use kube::ResourceExt;
use serde_json::json;

use self::rig::{BreakableCluster, Engine};

/// Creates a budget that refuses every eviction of a ready member, and waits until it is in force.
const LATE_BUDGET: &str = "\
    kubectl --context test create pdb late --selector app=ledger --min-available 3 && \
    kubectl --context test wait pdb/late --for 'jsonpath={.status.observedGeneration}=1'";

/// The databases have no budgets, so only the advice protects them.
#[test]
#[ignore = "needs the control plane"]
fn printed_commands_cost_no_quorum_while_a_zone_is_down_or_a_member_crashes() {
    let rig = BreakableCluster::start(&[
        ("ledger", Engine::Galera, ["a1", "a2", "b1"]),
        ("locks", Engine::ZooKeeper, ["a1", "a2", "b1"]),
        ("orders", Engine::Galera, ["a1", "b1", "b2"]),
        ("spread", Engine::Galera, ["a1", "b1", "c1"]),
    ]);
    let claims = rig.claims();
    rig.check_map(&["✗ ledger ●● ● ·", "✗ locks ●● ● ·", "✗ orders ● ●● ·", "✓ spread ● ● ●"]);

    rig.kubectl("annotate nodes b1 b2 stand-in.quorate.dev/off=true");
    rig.wait_for_pods(&[("Ready", 7), ("NotReady", 1), ("Terminating", 4)]);
    let map =
        rig.check_map(&["✗ ledger ●● × ·", "✗ locks ●● × ·", "✗ orders ● ×× ·", "✗ spread ● × ●"]);
    assert!(map.contains("1 of 4 databases is down."), "{map}");
    assert!(map.contains("Down now: zone b."), "{map}");
    follow_all_advice(&rig, &["ledger", "locks", "orders"], &["ledger-2", "locks-2", "orders-1"]);

    // The pod garbage collector removes the stuck pods, and their successors wait for the zone.
    rig.kubectl("taint nodes b1 b2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute");
    rig.wait_for_pods(&[("Ready", 7), ("NotReady", 1), ("Pending", 4)]);
    follow_all_advice(&rig, &["ledger", "orders"], &["ledger-2", "orders-1", "orders-2"]);
    assert_eq!(rig.claims(), claims);

    rig.kubectl("annotate nodes b1 b2 stand-in.quorate.dev/off-");
    rig.kubectl("taint nodes b1 b2 node.kubernetes.io/out-of-service-");
    rig.wait_for_pods(&[("Ready", 12)]);
    rig.kubectl("annotate pods ledger-2 locks-2 orders-0 stand-in.quorate.dev/crash=true");
    rig.wait_for_pods(&[("Ready", 9), ("NotReady", 3)]);
    rig.check_map(&["✗ ledger ●● × ·", "✗ locks ●● × ·", "✗ orders × ●● ·", "✓ spread ● ● ●"]);
    follow_all_advice(&rig, &["ledger", "locks", "orders"], &["ledger-2", "locks-2"]);
    assert_eq!(rig.claims(), claims);
}

fn follow_all_advice(rig: &BreakableCluster, databases: &[&str], pods: &[&str]) {
    let fixes = databases.iter().map(|name| format!("fix default/{name}"));
    let whys = pods.iter().map(|name| format!("why default/{name}"));
    let commands =
        ["audit --verbose", "plan", "why"].map(String::from).into_iter().chain(fixes).chain(whys);
    let followed: usize = commands.map(|command| rig.follow(&command)).sum();
    assert!(followed > 0, "no commands were found in the output");
}

#[test]
#[ignore = "needs the control plane"]
fn the_commands_of_plan_repair_healthy_databases() {
    check_repair(&["plan"]);
}

#[test]
#[ignore = "needs the control plane"]
fn the_commands_of_fix_repair_healthy_databases() {
    check_repair(&["fix default/ledger", "fix default/locks"]);
}

fn check_repair(commands: &[&str]) {
    let rig = BreakableCluster::start(&[
        ("ledger", Engine::Galera, ["a1", "a2", "b1"]),
        ("locks", Engine::ZooKeeper, ["a1", "a1", "a2"]),
    ]);
    for command in commands {
        rig.follow(command);
    }

    // The last command waits for the members, so the test does not.
    rig.check_map(&["✓ ledger ● ● ●", "✓ locks ● ● ●"]);
    assert_nothing_is_left_behind(&rig);
    let released: Vec<_> = rig
        .cluster
        .list::<PersistentVolume>("")
        .into_iter()
        .filter(|volume| json!(volume.status)["phase"] == "Released")
        .map(|volume| json!(volume.spec)["persistentVolumeReclaimPolicy"].clone())
        .collect();
    assert_eq!(released, ["Retain"]);
}

#[test]
#[ignore = "needs the control plane"]
fn a_sequence_stops_if_the_cluster_has_changed_since_it_was_printed() {
    let rig = BreakableCluster::start(&[("ledger", Engine::Galera, ["a1", "a2", "b1"])]);
    // kube-scheduler now prefers the other zones, so the plan has to close them.
    rig.kubectl("taint nodes c1 c2 busy:PreferNoSchedule");
    let claims = rig.claims();
    let script =
        rig.scripts("plan").into_iter().find(|script| script.contains("/eviction")).unwrap();
    assert!(script.contains("kubectl taint"), "{script}");
    let check = |script: &str, error: &str| {
        let output = rig.run(script).unwrap_err();
        assert!(output.contains(error), "{output}");
        assert_eq!(rig.claims(), claims);
        assert_nothing_is_left_behind(&rig);
    };

    // The budget appears in the middle of the sequence, after its checks have passed.
    let interrupted =
        script.replacen("kubectl taint", &format!("{LATE_BUDGET} && kubectl taint"), 1);
    check(&interrupted, "disruption budget");
    check(&script, "disruption budget");

    rig.kubectl("delete pdb late");
    rig.kubectl("annotate pod ledger-2 stand-in.quorate.dev/crash=true");
    rig.wait_for_pods(&[("Ready", 2), ("NotReady", 1)]);
    check(&script, "ledger-2");

    // If the member had left, the watch of the pods would have noticed.
    let harm = AssertUnwindSafe(|| rig.run("kubectl --context test delete pod ledger-1"));
    let message = catch_unwind(harm).unwrap_err().downcast::<String>().unwrap();
    assert!(message.starts_with("ledger has no quorum"), "{message}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_sequence_stops_if_another_member_is_shutting_down_but_still_ready() {
    let rig = BreakableCluster::start(&[("ledger", Engine::Galera, ["a1", "a2", "b1"])]);
    let script = rig.scripts("plan").join("\n");
    let claims = rig.claims();

    rig.kubectl(r#"patch pod ledger-2 --patch '{"metadata":{"finalizers":["example.com/slow"]}}'"#);
    rig.kubectl("delete pod ledger-2 --wait=false");
    let output = rig.run(&script).unwrap_err();
    assert!(output.contains("more than one value"), "{output}");
    assert_eq!(rig.claims(), claims);
}

#[test]
#[ignore = "needs the control plane"]
fn no_claim_stays_half_deleted_if_the_new_pod_is_faster_than_the_commands() {
    let rig = BreakableCluster::start(&[("ledger", Engine::Galera, ["a1", "a2", "b1"])]);
    let script = rig.scripts("plan").join("\n");
    let (eviction, rest) = script.split_once("kubectl delete").unwrap();

    // The brace before a taint is closed in the last line.
    let brace = if eviction.contains("{ kubectl taint") { "{ " } else { "" };
    rig.run(&format!("{} true", eviction.replace("{ kubectl taint", "kubectl taint"))).unwrap();
    rig.wait_until_settled(3);
    let output = rig.run(&format!("{LATE_BUDGET} && {brace}kubectl delete{rest}"));

    assert_nothing_is_left_behind(&rig);
    output.unwrap();
    rig.check_map(&["✓ ledger ● ● ●"]);
}

fn assert_nothing_is_left_behind(rig: &BreakableCluster) {
    for node in rig.cluster.list::<Node>("") {
        assert_ne!(json!(node.spec)["unschedulable"], true, "{}", node.name_any());
    }
    for claim in rig.cluster.list::<PersistentVolumeClaim>("") {
        assert_eq!(claim.metadata.deletion_timestamp, None, "{}", claim.name_any());
    }
}
