//! What `fix` and `plan` advise for clusters that are sick, full or only partly known.

use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};

use crate::command::{quorate, tested_presets};

fn case(name: &str) -> String {
    format!("tests/data/{name}.json")
}

fn printed(arguments: &str, file: &str) -> String {
    let mut arguments: Vec<&str> = arguments.split(' ').chain(["--snapshot", file]).collect();
    if matches!(arguments[0], "plan" | "fix") {
        arguments.extend(["--commands", "--presets", tested_presets()]);
    }
    String::from_utf8(quorate(&arguments).stdout).unwrap()
}

/// The output has all of `wanted`, and none of `unwanted`.
#[track_caller]
fn check(arguments: &str, file: &str, wanted: &[&str], unwanted: &[&str]) {
    let text = printed(arguments, file).split_whitespace().collect::<Vec<_>>().join(" ");
    wanted.iter().for_each(|part| assert!(text.contains(part), "no {part:?} in {text}"));
    unwanted.iter().for_each(|part| assert!(!text.contains(part), "{part:?} in {text}"));
}

const CHANGES: &[&str] = &["kubectl delete", "/eviction", "kubectl patch", "kubectl annotate"];

/// A copy of a case in which each object has passed through `change`.
fn changed(name: &str, copy: &str, change: impl FnMut(&mut Value)) -> String {
    let mut dump: Value = serde_json::from_slice(&std::fs::read(case(name)).unwrap()).unwrap();
    dump["items"].as_array_mut().unwrap().iter_mut().for_each(change);
    let file = format!("{}/{copy}.json", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&file, dump.to_string()).unwrap();
    file
}

/// The database of `fix-zone-full`, with room in the third zone.
fn movable(copy: &str, mut change: impl FnMut(&mut Value)) -> String {
    changed("day-two/fix-zone-full", copy, |object| {
        if object["kind"] == "Node" {
            object["status"]["allocatable"]["cpu"] = json!("64");
        }
        change(object);
    })
}

#[test]
fn nothing_changes_while_a_member_is_down() {
    for (name, database) in [
        ("day-two/only-healthy-member", "s/sick"),
        ("day-two/one-member-crashloops", "s/sick"),
        ("day-two/zone-down", "p/cc"),
        ("reports/plan-deletes-healthy-voter", "streams/trades"),
    ] {
        check("plan", &case(name), &["not ready", "wait"], CHANGES);
        check(&format!("fix {database}"), &case(name), &["not ready", "wait"], CHANGES);
    }
}

#[test]
fn a_member_without_a_better_place_keeps_its_volume() {
    let full = ["add a node in zone c", "Insufficient cpu", "f/web-8f59f587-7q4wg"];
    check("fix f/full", &case("day-two/fix-zone-full"), &full, CHANGES);
    check("fix f/pinned", &case("day-two/fix-node-selector"), &["affinity/selector"], CHANGES);
    let low = ["web/batch-5c8fdb9c6d-6vbtp", "lower priority"];
    check("plan", &case("day-two/zone-full-of-low-priority"), &low, CHANGES);
    check("plan", &case("reports/karpenter-one-node"), &["host big", "add 2 more hosts"], CHANGES);
}

#[test]
fn a_volume_is_replaced_only_on_evidence() {
    let silent = movable("silent", |object| {
        if object["kind"] == "Pod" {
            object["status"] = json!({});
        } else if object["kind"] == "PodDisruptionBudget" {
            object["spec"]["selector"] = Value::Null;
        }
    });
    let guessed = movable("guessed", |object| {
        *object = serde_json::from_str(&object.to_string().replace("percona", "other")).unwrap();
    });
    let early = movable("early", |object| {
        if object["kind"] == "StorageClass" {
            object["volumeBindingMode"] = json!("Immediate");
        }
    });

    for command in ["plan", "fix f/full"] {
        check(command, &movable("movable", |_| {}), &["&& kubectl delete", "Retain"], &[]);
        check(command, &silent, &["does not report that it is ready"], CHANGES);
        check(command, &guessed, &["is a guess"], CHANGES);
        check(command, &early, &["wrong place again", "# kubectl delete"], &["&& kubectl delete"]);
    }
}

#[test]
fn no_member_leaves_while_its_claim_is_being_deleted() {
    let file = movable("deleted", |object| {
        if object["kind"] == "PersistentVolumeClaim" {
            object["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        }
    });
    check("fix f/full", &file, &["would go with its pod"], CHANGES);
}

#[test]
fn a_member_of_quorate_leaves_only_after_a_check_of_its_scheduler() {
    let file = movable("ours", |object| {
        if object["kind"] == "Pod" {
            object["spec"]["schedulerName"] = json!("quorate");
        }
    });
    check("plan", &file, &["quorate check --snapshot"], &[]);
}

#[test]
fn a_node_that_is_back_loses_its_out_of_service_taint() {
    let file = changed("day-two/zone-down-majority-pending", "back", |object| {
        if object["kind"] == "Node" {
            object["status"]["conditions"] = json!([]);
            let taint = json!({"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"});
            object["spec"]["taints"] = json!([taint]);
        }
    });
    check("why", &file, &["node.kubernetes.io/out-of-service-"], CHANGES);
}

#[test]
fn the_first_of_two_moves_can_land_in_one_zone_only() {
    let file = changed("day-two/fix-node-selector", "unpinned", |object| {
        if object["kind"] == "Pod" {
            object["spec"]["nodeSelector"] = json!({});
        }
    });
    for command in ["fix f/pinned", "plan"] {
        let text = printed(command, &file);
        let first = text.lines().find(|line| line.contains("kubectl taint")).unwrap();
        assert!(first.contains("b1 b2 b3") != first.contains("c1 c2 c3"), "{text}");
    }
}

#[test]
fn a_plan_warns_if_free_storage_is_not_known() {
    check("plan", &case("reports/no-free-storage-plan"), &["free storage"], &["kubectl delete"]);
}

#[test]
fn a_database_is_not_resized_if_nobody_moves_its_data() {
    let wanted = ["patch --namespace dev poddisruptionbudget", "3 members (replicas.master"];
    check("fix dev/try", &case("reports/yugabyte-single"), &wanted, &["statefulset.apps"]);
    check(
        "fix streams/trades",
        &case("reports/kafka-four-copies"),
        &["nothing to repair"],
        CHANGES,
    );
}

#[test]
fn a_preferred_rule_that_has_failed_becomes_a_required_one() {
    check("fix events/bus", &case("reports/nats-together"), &["/eviction", "DoNotSchedule"], &[]);
}

#[test]
fn no_command_starts_an_update_that_restarts_several_members_at_once() {
    let file = changed("reports/nats-together", "hasty", |object| {
        if object["kind"] == "StatefulSet" {
            object["spec"]["updateStrategy"] = json!({"rollingUpdate": {"maxUnavailable": 2}});
        }
    });
    check("fix events/bus", &file, &["First set the StatefulSet to OnDelete"], &["kubectl patch"]);
}

/// Runs commands with a kubectl that prints its arguments, and fails if they match a pattern.
fn run(script: &str, failing: &str) -> (bool, String) {
    let kubectl = format!("kubectl() {{ echo \"$*\"; case \"$*\" in {failing}) false;; esac; }}");
    let output = Command::new("sh")
        .args(["-c", &format!("{kubectl}\n{script}")])
        .current_dir(PathBuf::from(env!("CARGO_TARGET_TMPDIR")))
        .output()
        .unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_refused_eviction_leaves_the_claim_and_no_taint() {
    let text = printed("fix f/full", &movable("refused", |_| {}));
    let script: Vec<&str> = text.lines().filter(|line| line.contains("kubectl ")).collect();

    let (is_done, calls) = run(&script.join("\n"), "nothing");
    let order =
        ["Retain", "/eviction -f", "delete --namespace"].map(|call| calls.find(call).unwrap());
    assert!(is_done && order.is_sorted(), "{calls}");

    let (is_done, calls) = run(&script.join("\n"), "*'/eviction -f'*");
    assert!(!is_done && !calls.contains("delete"), "{calls}");
    assert!(calls.lines().last().unwrap().ends_with("quorate.dev/closed:NoSchedule-"), "{calls}");
}

#[test]
fn names_reach_kubectl_as_they_are() {
    let report: Value =
        serde_json::from_str(&printed("-o json", &case("inputs/shell-names"))).unwrap();
    let findings = report["findings"].as_array().unwrap().iter();
    let commands = findings.flat_map(|finding| finding["remedy"]["commands"].as_array().unwrap());
    let hostile: Vec<&str> =
        commands.filter_map(Value::as_str).filter(|line| line.contains("touch")).collect();

    assert!(!hostile.is_empty());
    for line in hostile {
        assert!(run(line, "nothing").1.contains("$(touch"), "{line}");
    }
}
