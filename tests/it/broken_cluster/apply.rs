//! `quorate plan --apply`.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Node, PersistentVolume, Pod};
use kube::ResourceExt;
use serde_json::{Value, json};

use super::assert_nothing_is_left_behind;
use super::rig::{BreakableCluster, Engine, TIMEOUT};
use crate::command::refused;
use crate::control_plane::wait_for;

/// Refuses every eviction, but no dry run of one.
const NO_EVICTIONS: &str = "
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-evictions}
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction]}
  validations: [{expression: request.dryRun, message: not today}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-evictions}
spec: {policyName: no-evictions, validationActions: [Deny]}
";

#[test]
fn a_plan_is_applied_only_to_a_running_cluster() {
    let json = ["--output=json", "--kubeconfig=missing"];
    for flags in [["--demo", "-A"], ["--snapshot", "missing.json"], json] {
        refused("plan --apply", &flags).says("'--apply' cannot be used with");
    }
}

#[test]
#[ignore = "needs the control plane"]
fn apply_repairs_databases_but_asks_about_data_and_skips_manual_steps() {
    let rig = BreakableCluster::start(&[
        ("ledger", Engine::Galera, ["a1", "a2", "b1"]),
        ("locks", Engine::ZooKeeper, ["a1", "a1", "a2"]),
        ("notes", Engine::PinnedZooKeeper, ["a1", "b1", "b2"]),
    ]);
    let claims = rig.claims();
    let pods = uids(&rig);

    let refused = rig.run(&format!("{} < /dev/null; test $? = 2", rig.apply_line(""))).unwrap();
    assert!(refused.contains("add --yes"), "{refused}");
    assert_eq!(uids(&rig), pods);

    // `script` of util-linux provides the terminal. The two moves of locks, the worst, come first.
    let answers = r"printf 'y\nyes\nn\n'";
    let line = format!("{answers} | script -qec \"{}\" /dev/null", rig.apply_line(""));
    let asked = rig.run(&format!("{line}; test $? = 1")).unwrap();
    println!("{asked}");
    assert_eq!(asked.matches("Continue? [y/N]").count(), 3);
    assert!(asked.contains("Made 2 moves. Not repaired: default/ledger"));
    rig.check_map(&["✗ ledger ●● ● ·", "✓ locks ● ● ●", "✗ notes ● ●● ·"]);
    assert_eq!(rig.claims(), claims);

    let agreed = rig.run(&format!("{}; test $? = 1", rig.apply_line("--yes"))).unwrap();
    assert!(agreed.contains("Skipping default/notes/ensemble: you have to move"), "{agreed}");
    assert_eq!(uids(&rig).intersection(&pods).count(), 9 - 3);
    assert_eq!(zones(&rig, "ledger"), "abc");
    assert_eq!(zones(&rig, "locks"), "abc");
    assert_eq!(rig.claims().intersection(&claims).count(), 6 - 1);
    assert_nothing_is_left_behind(&rig);

    let volumes = rig.cluster.list::<PersistentVolume>("").into_iter().map(|volume| json!(volume));
    let retained =
        volumes.filter(|volume| volume["spec"]["persistentVolumeReclaimPolicy"] == "Retain");
    let phases = retained.map(|volume| volume["status"]["phase"].clone());
    assert_eq!(phases.collect::<Vec<_>>(), ["Released"]);
}

#[test]
#[ignore = "needs the control plane"]
fn apply_removes_only_its_own_taints_after_a_signal() {
    let rig = needing_taints();
    let finalizers = |list: &str| {
        let patch = format!(r#"'{{"metadata": {{"finalizers": {list}}}}}'"#);
        for pod in rig.cluster.list::<Pod>("") {
            rig.kubectl(&format!("patch pod {} --type merge --patch {patch}", pod.name_any()));
        }
    };

    for signal in ["INT", "TERM"] {
        // The evicted pod stays, so the move waits while its nodes are closed.
        finalizers(r#"["example.com/hold"]"#);
        rig.during_first_step(&["taint nodes b2 quorate.dev/closed:NoSchedule"]);
        let mut apply = rig.spawn(&rig.apply_line("--yes"));
        rig.wait_for_pods(&[("Ready", 2), ("Terminating", 1)]);
        assert_eq!(closed(&rig), ["a1", "a2", "b1", "b2"]);

        rig.run(&format!("kill -{signal} {}", apply.id())).unwrap();
        assert_eq!(apply.wait_for_exit(TIMEOUT).code(), Some(1));
        println!("{}", apply.lines().join("\n"));
        assert!(apply.lines().last().unwrap().ends_with("interrupted"));
        assert!(apply.lines().iter().any(|line| line.contains(" may have left ")));
        assert_eq!(closed(&rig), ["b2"]);
        let check = rig.run(&format!("{}; test $? = 1", rig.quorate_line("check"))).unwrap();
        assert!(check.contains("a move keeps new pods off b2"), "{check}");

        rig.kubectl("taint nodes b2 quorate.dev/closed-");
        finalizers("null");
        rig.wait_for_pods(&[("Ready", 3)]);
    }

    rig.run(&rig.apply_line("--yes")).unwrap();
    assert_eq!(zones(&rig, "locks"), "abc");
    assert_nothing_is_left_behind(&rig);
}

#[test]
#[ignore = "needs the control plane"]
fn apply_stops_if_a_member_is_down_or_moving_or_the_eviction_is_refused() {
    let rig = needing_taints();
    let pods = uids(&rig);
    let check = |expected: &str| {
        let output = rig.run(&format!("{}; test $? = 1", rig.apply_line("--yes"))).unwrap();
        assert!(output.lines().last().unwrap().contains(expected), "{output}");
        assert_eq!(uids(&rig), pods);
        assert_nothing_is_left_behind(&rig);
    };

    rig.during_first_step(&[
        "annotate pod locks-2 stand-in.quorate.dev/crash=true",
        "wait pod/locks-2 --for condition=Ready=false --timeout 2m",
    ]);
    check("step 2 of 6: not all members of default/locks");
    rig.kubectl("annotate pod locks-2 stand-in.quorate.dev/crash-");
    rig.wait_for_pods(&[("Ready", 3)]);

    let moves = "/apis/quorate.dev/v1alpha1/namespaces/default/moves";
    rig.cluster.apply(include_str!("../../../deploy/chart/crds/moves.yaml"));
    rig.cluster.wait_until_served(moves);
    let stored = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "Move", "metadata": {"name": "other"},
        "spec": {"database": "locks", "pod": "locks-0", "podUid": pods.first(), "to": "c1"},
        "status": {"phase": "Evicting"},
    });
    rig.cluster.post(moves, &stored).unwrap();
    check("the scheduler is moving a member");
    rig.kubectl("delete move other");

    let plan = rig.run(&rig.quorate_line("plan --output json 2>/dev/null")).unwrap();
    let mut ahead = stored;
    ahead["spec"]["database"] = json!("neighbour");
    ahead["spec"]["from"] = json!("a1");
    ahead["spec"]["to"] = serde_json::from_str::<Value>(&plan).unwrap()["moves"][0]["to"].take();
    rig.cluster.post(moves, &ahead).unwrap();
    check("too, or has not started there");
    rig.kubectl("delete move other");

    rig.during_first_step(&["delete moves --all"]);
    check("step 3 of 6: the Move was deleted");

    rig.cluster.apply(NO_EVICTIONS);
    wait_for("the admission policy", TIMEOUT, || {
        let eviction =
            json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "x"}});
        let answer = rig.cluster.post("/api/v1/namespaces/default/pods/x/eviction", &eviction);
        answer.unwrap_err().to_string().contains("not today").then_some(())
    });
    check("step 3 of 6: the member was not evicted");

    let own = rig.cluster.get_path(moves).unwrap()["items"][0].take();
    assert_eq!(own["metadata"]["labels"]["quorate.dev/command"], "plan");
    assert_eq!(own["spec"]["needsPerson"], json!(["noVolume"]));
    assert_eq!(own["status"]["phase"], "Cancelled");
}

/// kube-scheduler avoids zone c, so the plan has to close the other zones.
fn needing_taints() -> BreakableCluster {
    let rig = BreakableCluster::start(&[("locks", Engine::ZooKeeper, ["a1", "a2", "b1"])]);
    rig.kubectl("taint nodes c1 c2 busy:PreferNoSchedule");
    rig
}

fn closed(rig: &BreakableCluster) -> Vec<String> {
    let nodes = rig.cluster.list::<Node>("").into_iter();
    let nodes = nodes.filter(|node| json!(node.spec).to_string().contains("quorate.dev/closed"));
    nodes.map(|node| node.name_any()).collect()
}

fn uids(rig: &BreakableCluster) -> BTreeSet<String> {
    rig.cluster.list::<Pod>("").iter().filter_map(ResourceExt::uid).collect()
}

/// The zones that have members of a database, such as `ab`.
fn zones(rig: &BreakableCluster, database: &str) -> String {
    let pods = rig.cluster.list::<Pod>("").into_iter();
    let members = pods.filter(|pod| pod.name_any().starts_with(database));
    let zones = members.filter_map(|pod| pod.spec?.node_name?.chars().next());
    zones.collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
#[ignore = "needs the control plane"]
fn apply_evicts_no_member_whose_next_pod_would_be_refused() {
    let rig = BreakableCluster::start(&[("locks", Engine::ZooKeeper, ["a1", "a2", "b1"])]);
    let pods = uids(&rig);
    let refuses = |expected: &str| {
        let output = rig.run(&format!("{}; test $? = 1", rig.apply_line("--yes"))).unwrap();
        assert!(output.contains(expected), "{output}");
        assert_eq!(uids(&rig), pods);
    };
    rig.kubectl("create quota few --hard pods=2");
    refuses("ResourceQuota");

    // The dry run exceeds a quota that is used up, but the next pod does not.
    rig.kubectl("delete quota few");
    rig.kubectl("create quota full --hard pods=3");
    rig.kubectl("wait quota/full --for 'jsonpath={.status.used.pods}=3' --timeout 2m");
    rig.kubectl("label namespace default pod-security.kubernetes.io/enforce=restricted");
    refuses("PodSecurity");
    rig.kubectl("label --overwrite namespace default pod-security.kubernetes.io/enforce=baseline");
    rig.run(&rig.apply_line("--yes")).unwrap();
    assert_eq!(zones(&rig, "locks"), "abc");
    assert_nothing_is_left_behind(&rig);
}
