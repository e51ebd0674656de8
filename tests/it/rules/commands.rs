//! Commands answer for the configuration that a dump has.

use serde_json::{Value, json};

use super::{config_of, profile, with_filter};
use crate::command::{Dump, refused};
use crate::drains::site::{Disks, site};

/// Only the node c2 has no member. The third member is pending, and has no volume yet.
fn dump_with(installed: Value) -> Dump {
    let dump = site("a1 b1 c2", Disks::Network).etcd("a1 b1 c2:pending").dump;
    let mut dump =
        dump.without(&["PersistentVolume", "PersistentVolumeClaim"]).with("Pod", |pod| {
            pod["spec"]["schedulerName"] = json!("quorate");
            pod["spec"]["volumes"] = json!([]);
        });
    let info =
        json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "DumpInfo", "installed": installed});
    dump.0.push(info);
    dump
}

fn installed(profile: Value) -> Value {
    json!({"source": "quorate-system/quorate", "configuration": config_of(json!([profile]))})
}

fn refusing() -> Value {
    profile(json!({"filters": [{"name": "never", "message": "not today", "expression": "false"}]}))
}

#[test]
fn the_installed_rules_count_unless_a_file_is_given() {
    let dump = dump_with(installed(refusing()));
    dump.ask("why locks-2").says("rule never (not today)");
    assert_eq!(dump.json("simulate")["pending"], 1);
    assert_eq!(dump.json("what-if drain a1")["nodes"][0]["steps"], json!([]));

    let config = with_filter("true");
    assert_eq!(dump.json(&format!("why locks-2 {config}"))["feasible"], 1);
    assert_eq!(dump.json(&format!("simulate {config}"))["pending"], 0);
}

#[test]
fn the_rules_do_not_judge_the_pods_of_kube_scheduler() {
    let dump = dump_with(installed(refusing()));
    let dump = dump.set("locks-2", "spec.schedulerName", json!("default-scheduler"));
    assert_eq!(dump.json("why locks-2")["feasible"], 3);
}

#[test]
#[ignore = "needs more time"]
fn a_forecast_and_a_plan_obey_the_rules() {
    let crowded = site("a1 a2 b1 c1 c2", Disks::Network).etcd("a1 a2 b1").dump;
    let crowded = crowded.with("Pod", |pod| pod["spec"]["schedulerName"] = json!("quorate"));
    let crowded = crowded.with("StatefulSet", |set| {
        set["spec"]["template"]["spec"]["schedulerName"] = json!("quorate")
    });
    for node in ["c1", "c2"] {
        let config = with_filter(&format!("node.name == '{node}'"));
        assert_eq!(crowded.json(&format!("plan {config}"))["moves"][0]["to"], node);
    }
    let home = with_filter("node.name == 'a1'");
    crowded.ask("what-if drain a1 --fail-on pending").exits(0);
    crowded.ask(&format!("what-if drain a1 --fail-on pending {home}")).exits(1);
}

#[test]
fn a_drained_primary_returns_as_a_replica() {
    let dump = site("a1 a2 b1 c1", Disks::Network).cloudnative_pg("a1 b1 c1", "c1").dump;
    let dump = dump.with("Pod", |pod| pod["spec"]["schedulerName"] = json!("quorate"));
    for (role, code) in [("primary", 0), ("replica", 1)] {
        let config = with_filter(&format!("pod.role != '{role}' || node.name == 'a1'"));
        dump.ask(&format!("what-if drain a1 --fail-on pending {config}")).exits(code);
    }
}

#[test]
fn a_plan_makes_no_switchover_that_breaks_a_rule() {
    let dump = Dump::of("roles/primary-on-ssd");
    let switchover = "Switch the primary from pg-1 on b1 to pg-2 on c1";
    dump.ask(&format!("plan --spread-primaries {}", with_filter("true"))).says(switchover);
    dump.ask("plan --spread-primaries").omits(switchover);
}

#[test]
fn an_answer_says_what_it_does_not_know_of_the_configuration() {
    let mut foreign = refusing();
    foreign["plugins"] = json!({"score": {"enabled": [{"name": "DiskWear"}]}});
    dump_with(installed(foreign)).ask("why locks-2").says("rule never").warns("lacks DiskWear");

    let unread = json!({"source": "quorate-system/quorate", "problem": "you may not get it"});
    for command in ["audit", "why", "plan", "what-if drain a1"] {
        dump_with(unread.clone()).ask(command).warns("is not known: you may not get it");
    }
    let newer = installed(profile(json!({"sorters": []})));
    dump_with(newer).ask("why").warns("sorters");
}

#[test]
fn a_dump_keeps_the_rules_and_only_the_names_of_foreign_plugins() {
    let mut profile = refusing();
    let foreign = json!({"name": "DiskWear", "args": {"token": "hunter2"}});
    profile["pluginConfig"].as_array_mut().unwrap().push(foreign);
    let dumped = dump_with(installed(profile)).ask("dump");
    dumped.omits("hunter2");
    let again = Dump(dumped.json()["items"].as_array().unwrap().clone());
    again.ask("why locks-2").says("rule never").warns("lacks DiskWear");
}

#[test]
fn why_quotes_a_scheduler_that_disagrees() {
    let refusal = json!([{"type": "PodScheduled", "status": "False", "reason": "Unschedulable",
        "message": "0/3 nodes are available: 3 node(s) had a worn disk."}]);
    let dump = dump_with(Value::Null).set("locks-2", "status.conditions", refusal);
    dump.ask("why locks-2").says("had a worn disk").omits("has not acted yet");
}

#[test]
fn check_and_the_start_refuse_a_bad_rule() {
    let config = with_filter("node.nam == 'a'");
    let position = "filters[0] (mine): expression: line 1, column 5";
    refused("check", &[&config]).warns(position);
    #[cfg(feature = "kubernetes")]
    refused("run --config", &[&config]).warns(position);
}
