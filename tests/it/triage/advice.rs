//! Advice fits the place at which it is printed.

use serde_json::json;

use super::cloud;
use crate::command::{Answer, Dump, check_json, program, run, saved, saved_folder};

/// `geo-pg`, whose members are both in zone b, has a setting that puts its rule in doubt.
fn in_doubt() -> Dump {
    cloud().set("geo-pg", "spec.replica", json!({"enabled": true, "source": "elsewhere"}))
}

#[test]
fn a_blocked_move_says_what_would_allow_it_and_keeps_its_risk() {
    let dump = in_doubt();
    let plan = dump.json("plan db/geo-pg");
    assert_eq!((&plan["moves"], &plan["after"]), (&json!([]), &plan["before"]));
    for line in ["plan db/geo-pg", "audit db/geo-pg"] {
        let wanted = ["No safe move is known", "quorate assumptions db/geo-pg"];
        dump.ask(line).shows(&wanted, &["would be gone", "Change this setting", "afterwards"]);
    }
}

#[test]
fn a_setting_that_is_not_understood_names_the_open_question() {
    let wanted = ["how many members it can lose", "quorate assumptions db/geo-pg"];
    in_doubt().ask("audit db/geo-pg").shows(&wanted, &[]);
}

#[test]
fn a_taint_of_a_whole_zone_names_the_zone() {
    cloud().ask("plan db/geo-pg").says("The steps taint 4 nodes in zone b");
}

#[test]
fn a_step_by_hand_has_its_value() {
    // If its volume is not known, no commands move the member.
    let dump = cloud().without(&["PersistentVolume"]);
    dump.ask("fix db/jobs-rabbitmq").shows(&["Value: [{\"labelSelector\""], &["value is"]);
}

#[test]
#[ignore = "needs more time"]
fn nodes_that_are_enough_need_no_block() {
    let line = "what-if lose k8s-2";
    Dump::of("large/home").ask(line).shows(&["4 databases"], &["permanent", "Not known:"]);
    let verbose = Dump::of("large/home").ask(&format!("{line} --verbose"));
    verbose.shows(&["Impact: The existing nodes are enough"], &["Not known:"]);
}

#[test]
fn a_pod_without_a_volume_needs_no_taint() {
    let dump = cloud().set("geo-pg-1", "spec.volumes", json!([]));
    let owner = json!([{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "cache",
        "uid": "cache", "controller": true}]);
    let mut dump = dump.set("geo-pg-1", "metadata.ownerReferences", owner);
    dump.0.retain(|it| {
        it["kind"] == "Node" || (it["kind"] == "Pod" && it["metadata"]["name"] == "geo-pg-1")
    });
    dump.ask("what-if lose zone=b").shows(&["after 5 minutes"], &["out-of-service"]);
}

#[test]
fn a_drain_that_completes_does_not_go_on() {
    let wanted = ["would complete", "the pod then starts", "reaches the volume"];
    Dump::of("upgrades/karpenter-one-node-per-zone")
        .ask("what-if drain b1")
        .shows(&wanted, &["goes on"]);
}

#[test]
fn members_without_a_node_come_before_the_one_that_waits_for_them() {
    let mut dump = cloud();
    ["locks-etcd-1", "locks-etcd-2"].iter().for_each(|pod| dump.make_pending(pod));
    dump.make_unready("Pod", "locks-etcd-0");
    let remedy = &dump.finding("membersMissing")["remedy"];
    check_json(&remedy["steps"][0], &["locks-etcd-1 and locks-etcd-2 have no node"], &[]);
}

#[test]
fn the_audit_takes_an_existing_folder_as_one() {
    let manifest = "{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: pg}}";
    let folder = saved_folder(&[("apps/prod/pg.yaml", manifest), ("config", "kind: Config")]);
    let mut audit = program("audit apps/prod", &[]);
    audit.current_dir(&folder).env("KUBECONFIG", format!("{folder}/config"));
    Answer::of(&mut audit).says("default/pg").warns("as a path");
}

#[test]
#[ignore = "needs more time"]
fn a_primary_whose_replica_is_on_a_cordoned_node_keeps_its_budget() {
    let mut dump = cloud();
    let [primary, replica] =
        ["geo-pg-1", "geo-pg-2"].map(|pod| dump.get("Pod", pod)["spec"]["nodeName"].clone());
    dump.get("Node", replica.as_str().unwrap())["spec"]["unschedulable"] = json!(true);
    let drain = format!("what-if drain {} --verbose", primary.as_str().unwrap());
    for line in ["fix db/geo-pg", &drain] {
        dump.ask(line).shows(&["cordoned node", "uncordon it"], &["false in the Cluster geo-pg"]);
    }
}

#[test]
#[ignore = "needs more time"]
fn a_loss_counts_the_databases_whose_fate_is_not_known() {
    let answer = Dump::of("large/outage").ask("what-if lose zone=a");
    answer.says("would stop. It is not known whether 5 more would.");
}

#[test]
#[ignore = "needs more time"]
fn a_primary_with_all_replicas_on_its_node_loses_its_budget_only_with_downtime() {
    let mut dump = cloud();
    let node = dump.get("Pod", "geo-pg-1")["spec"]["nodeName"].as_str().unwrap().to_owned();
    let replica = &mut dump.get("Pod", "geo-pg-2")["spec"];
    replica["nodeName"] = json!(node);
    replica["nodeSelector"] = json!({"kubernetes.io/hostname": node});
    let advice =
        ["First move a member", "downtime: set spec.enablePDB to false in the Cluster geo"];
    dump.ask(&format!("what-if drain {node} --verbose")).shows(&advice, &[]);
}

#[test]
#[ignore = "needs more time"]
fn a_doubt_leads_to_the_audit_of_its_database() {
    let answer = Dump::of("large/outage").ask("what-if lose zone=a --verbose");
    answer.says("quorate audit db/");
}

#[test]
fn a_database_that_would_stop_has_no_late_failover() {
    let mut dump = cloud();
    // Both members of this database are in one zone.
    let node = dump.get("Pod", "geo-pg-1")["spec"]["nodeName"].clone();
    dump.get("Pod", "cloudnative-pg-5d8f-x0")["spec"]["nodeName"] = node;
    let answer = dump.ask("audit db/geo-pg");
    answer.shows(&["would be late if zone b failed"], &["failover of db/geo-pg"]);
}

#[test]
fn a_weak_point_that_is_cut_keeps_the_end_of_its_host() {
    let long = "aks-a-pool-with-a-long-name-for-the-databases-38271645-vmss000007";
    let dump = std::fs::read_to_string("tests/data/large/home.json").unwrap();
    let screen = run("audit db/audit-pg", &[&saved(&dump.replace("k8s-", long))]).stdout;
    let mut cut = screen.lines().filter(|line| line.starts_with('!') && line.contains('…'));
    assert!(cut.any(|line| line.contains("vmss000007")), "{screen}");
}

#[test]
#[ignore = "needs more time"]
fn a_forecast_that_is_blocked_names_the_nodes_that_are_down() {
    let dump = Dump::of("large/outage");
    for line in ["what-if upgrade", "what-if drain a-10-0-37-82"] {
        dump.ask(line).says("Nodes b-10-0-20-41, b-10-0-37-82 and 2 more are down.");
    }
}

#[test]
fn a_budget_that_waits_for_a_primary_is_not_missing() {
    let mut dump = cloud();
    for pod in ["links-db-0", "links-db-1"] {
        dump.get("Pod", pod)["metadata"]["labels"]["spilo-role"] = json!("replica");
    }
    dump.ask("audit db/links-db --verbose").shows(&["as the primary"], &["no PodDisruptionBudget"]);
}

#[test]
fn an_idle_budget_does_not_stand_for_that_of_a_database_that_serves() {
    let mut dump = cloud();
    for budget in dump.all("PodDisruptionBudget") {
        budget["spec"]["selector"] = json!({"matchLabels": {"app": "gone"}});
        budget["metadata"]["ownerReferences"] = json!([]);
    }
    dump.ask("audit db/events --verbose").says("It has no PodDisruptionBudget");
}
