//! Whether and where an evicted pod starts again. Most inputs rebuild public reports. Their right
//! answers are model-labelled.

use serde_json::{Value, json};

use crate::clusters::objects::{crowded, in_shop, yaml};
use crate::clusters::web::{pod, small_node, web_budget};
use crate::command::Dump;

#[test]
fn a_member_whose_next_pod_is_refused_does_not_return() {
    let dump = Dump::of("evidence/quota-drain");
    let again = Dump(dump.ask("dump").json()["items"].as_array().unwrap().clone());
    for dump in [dump, again] {
        let reason = &dump.json("what-if drain b1")["pendingBecause"]["db/pg-0"];
        assert!(reason.to_string().contains("ResourceQuota compute"), "{reason}");
        assert_eq!(dump.json("what-if drain b1")["interrupted"], json!([]));
        dump.ask("what-if lose node=b1").says("ResourceQuota compute");
    }
}

#[test]
fn without_the_right_to_list_quotas_a_return_is_not_known() {
    let info = yaml("{apiVersion: quorate.dev/v1alpha1, kind: DumpInfo, forbidden: [limitranges]}");
    let budget = yaml("{maxUnavailable: 1, selector: {matchLabels: {app: etcd}}}");
    let dump = crowded("OnDelete", &[info, in_shop("policy/v1", "PodDisruptionBudget", budget)]);
    dump.ask("what-if drain a2").says("It is not known whether 1 pod would start again.");
    dump.ask("what-if drain a2 a1 --fail-on blocked").says("may not complete").exits(1);
    dump.ask("plan").says("may refuse the next pod");
    dump.ask("simulate").says("Warning: you may not list limitranges");
}

#[test]
fn the_next_node_of_a_pod_with_devices_is_not_known() {
    for dump in ["evidence/device-drain", "evidence/claim-drain"].map(Dump::of) {
        let drain = dump.json("what-if drain c1");
        assert!(drain["unknownReturns"]["shop/etcd-2"].is_string(), "{drain}");
        assert_eq!(drain["pendingMembers"], json!([]));
        assert_eq!(dump.json("what-if lose node=c1")["members"][0]["outcome"], "unknown");
    }
}

#[test]
fn a_drain_counts_on_the_newer_template() {
    let pending = |cpu: &'static str| {
        let dump = Dump::of("ordinary-day/zalando-too-large").with("StatefulSet", |object| {
            let container = &mut object["spec"]["template"]["spec"]["containers"][0];
            container["resources"]["requests"]["cpu"] = json!(cpu);
        });
        let report = dump.json("what-if drain n1");
        report["nodes"][0]["steps"][0]["pending"].clone()
    };
    assert_eq!([pending("32"), pending("1")], [json!(["db/pg-0"]), json!([])]);
}

#[test]
fn a_drain_hangs_when_the_room_of_other_nodes_runs_out() {
    Dump::of("predictions/drain-hangs").ask("what-if drain a1").says("would not complete");
    assert_eq!(Dump::of("predictions/drain-hangs").json("audit")["drains"][0]["node"], "a1");
}

#[test]
#[ignore = "needs more time"]
fn an_evicted_member_returns_by_preemption_as_a_lost_one_does() {
    let drain = Dump::of("predictions/drain-preempts").json("what-if drain a1");
    assert_eq!(drain["pendingMembers"], json!([]));
    let lost = &Dump::of("predictions/drain-preempts").json("what-if lose node=a1")["members"][0];
    assert_eq!(lost["node"], "a2");
    assert_eq!(drain["preempted"], lost["preempts"]);
    assert_ne!(drain["preempted"], json!([]));
}

/// Three pods of one budget on `n0`. The other node has room for the small ones only.
#[test]
#[ignore = "needs more time"]
fn a_drain_that_ends_only_in_a_lucky_order_is_not_promised() {
    for large in ["a", "z"] {
        let pods = [pod("b", "1", "n0"), pod("c", "1", "n0"), pod(large, "4", "n0")];
        let items =
            [&[small_node("n0", "8"), small_node("n1", "3"), web_budget(2)], &pods[..]].concat();
        let dump = Dump(items);

        dump.ask("what-if drain n0 --fail-on blocked").exits(1).says("may not complete");
        assert_eq!(dump.json("audit")["drains"], json!([]));
    }
}

/// A pod that belongs to no budget, and preempts the others.
fn urgent(cpu: &str, node: &str) -> Value {
    let mut pod = pod("urgent", cpu, node);
    pod["metadata"]["labels"] = json!({});
    pod["metadata"]["ownerReferences"][0]["name"] = json!("urgent");
    pod["spec"]["priority"] = json!(1000);
    pod
}

#[test]
fn a_pod_that_a_drain_has_moved_can_be_preempted() {
    let nodes = ["n0", "n1", "n2", "free"].map(|name| small_node(name, "1"));
    let pods = [pod("a", "1", "n0"), urgent("1", "n1"), pod("b", "1", "n2"), web_budget(1)];
    let dump = Dump([nodes, pods].concat());
    let drain = dump.json("what-if drain n0 n1 n2");
    assert_eq!(drain["preempted"], json!(["default/a"]));
    assert_eq!(drain["nodes"][2]["blocked"][0]["blockedBy"], "default/web");
}

#[test]
#[ignore = "needs more time"]
fn either_of_two_equal_victims_may_be_preempted() {
    let member = |set: &str, started: &str| {
        let mut pod = pod(&format!("{set}-0"), "1", "n1");
        pod["metadata"]["ownerReferences"] =
            json!([{"kind": "StatefulSet", "name": set, "uid": set, "controller": true}]);
        pod["status"]["startTime"] = json!(format!("2026-01-01T00:00:{started}Z"));
        pod
    };
    for (started, expected) in [("00", true), ("01", false)] {
        let nodes = [small_node("n0", "1"), small_node("n1", "2")];
        let pods = [urgent("1", "n0"), member("a", "00"), member("b", started)];
        let dump = Dump([&nodes[..], &pods].concat());
        let drain = dump.json("what-if drain n0");
        assert_eq!(drain["dependsOnChance"], expected, "{drain}");
        let text = dump.ask("what-if drain n0").text;
        assert_eq!(text.contains("/a-0") && text.contains("/b-0"), expected, "{text}");
    }
}

#[test]
fn a_drain_is_not_promised_if_a_pod_may_not_be_created_again() {
    let check = |change: &dyn Fn(&mut Value), expected: &str| {
        let mut pods = [pod("a", "1", "n0"), pod("b", "1", "n0")];
        pods.iter_mut().for_each(change);
        let class = json!({
            "apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass",
            "metadata": {"name": "system-node-critical"}, "value": 2_000_001_000,
        });
        let others = [small_node("n0", "2"), small_node("n1", "2"), web_budget(1), class];
        let dump = Dump([&others[..], &pods].concat());
        dump.ask("what-if drain n0").says(expected);
    };
    check(&|_| {}, "would complete");
    let class = |pod: &mut Value| pod["spec"]["priorityClassName"] = json!("gone");
    check(&class, "its PriorityClass gone no longer exists");
    let job = |pod: &mut Value| pod["metadata"]["ownerReferences"][0]["kind"] = json!("Job");
    check(&job, "may not complete");
}

#[test]
fn a_loss_is_not_harmless_if_a_new_pod_preempts_a_second_member() {
    let mut items = vec![urgent("1", "n0")];
    for (number, cpu) in ["2", "1", "1"].into_iter().enumerate() {
        let host = format!("n{number}");
        let mut member = pod(&format!("kv-{number}"), "1", &host);
        member["metadata"]["labels"] = json!({"app": "kv"});
        member["metadata"]["ownerReferences"][0] =
            json!({"kind": "StatefulSet", "name": "kv", "uid": "kv", "controller": true});
        member["spec"]["containers"][0]["image"] = json!("etcd");
        items.extend([small_node(&host, cpu), member]);
    }
    let lost = Dump(items).json("what-if lose node=n0");
    assert_eq!(lost["groups"], json!([]));
    let unknown = lost["unknown"].to_string();
    assert!(unknown.contains("the successor of default/urgent would preempt kv-"), "{lost}");
}

/// The volume of kv-0 reaches all nodes, but the only one with room lacks its driver.
#[test]
fn a_member_does_not_come_back_on_a_node_without_its_driver() {
    let dump = Dump::of("predictions/node-without-driver").with("Node", |node| {
        if node["metadata"]["name"].as_str().unwrap().starts_with("metal") {
            node["spec"]["unschedulable"] = json!(true);
        }
    });
    let drain = dump.json("what-if drain metal1");
    assert!(drain["pendingBecause"].to_string().contains("cannot be attached"), "{drain}");
}
