//! What `fix` and `plan` advise for clusters that are sick, full or only partly known.

use serde_json::{Value, json};

use super::{CHANGES, advise, movable};
use crate::child;
use crate::clusters::manifests::postgres;
use crate::clusters::objects::{PATCH, autoscaled, crowded, hosts};
use crate::command::{Dump, json, run, saved_folder, saved_list};

#[test]
#[ignore = "needs more time"]
fn only_a_rolling_update_gets_a_command_that_changes_the_template() {
    for (strategy, expected) in [
        ("RollingUpdate", "kubectl patch"),
        ("Recreate", "restarts several pods at once"),
        ("Invented", "it is not known how its update strategy restarts"),
    ] {
        let dump = crowded(strategy, &[]);
        dump.ask("fix shop/etcd --commands").says(expected);
        let all = dump.json("fix shop/etcd").to_string();
        assert_eq!(all.contains("kubectl patch"), strategy == "RollingUpdate");
    }
}

#[test]
fn no_command_waits_for_a_uid_that_is_made_up() {
    let input = [saved_list(&postgres(json!({}))), saved_list(&hosts(3))];
    run("fix db --manifests", &[&input[0], &input[1]]).says("kubectl patch").omits(".metadata.uid");
}

#[test]
fn no_command_restarts_all_members_of_a_sealed_database() {
    let fixed = json("fix db/vault", &["--snapshot", "tests/data/departures/vault.json"]);
    let steps = fixed["changes"][0]["finding"]["remedy"]["steps"].as_array().unwrap();
    assert_eq!(steps.last().unwrap()["kind"], "manual");
    assert!(steps.iter().all(|step| step["kind"] != "patch"), "{steps:#?}");
}

#[test]
fn the_patch_goes_to_the_operator_and_waits_while_it_would_do_harm() {
    let mut dump = autoscaled("operator-beside-primary");
    dump.ask("fix db/pg --commands").says(&format!("additionalPod{PATCH}"));
    dump.make_unready("Pod", "pg-2");
    dump.ask("fix db/pg --commands").omits(PATCH);

    let mut dump = autoscaled("healthy");
    dump.copy("Pod", "locks-0", "backup")["metadata"]["ownerReferences"][0]["kind"] = json!("Job");
    dump.ask("fix locks --commands").omits(PATCH).says("a label that only its members have");

    let mut dump = autoscaled("crowded");
    dump.get("Pod", "users-2")["spec"]["nodeName"] =
        dump.get("Pod", "users-0")["spec"]["nodeName"].clone();
    dump.ask("fix shop/users --commands").omits(PATCH).says("first move the members apart");
}

#[test]
#[ignore = "needs more time"]
fn nothing_changes_while_a_member_is_down() {
    for (name, database) in [
        ("day-two/only-healthy-member", "s/sick"),
        ("day-two/one-member-crashloops", "s/sick"),
        ("day-two/zone-down", "p/cc"),
        ("reports/plan-deletes-healthy-voter", "streams/trades"),
    ] {
        advise(&Dump::of(name), "plan").shows(&["not ready", "wait"], CHANGES);
        advise(&Dump::of(name), &format!("fix {database}")).shows(&["not ready", "wait"], CHANGES);
    }
}

#[test]
fn a_member_without_a_better_place_keeps_its_volume() {
    let full = ["add a node in zone c", "Insufficient cpu", "f/web-8f59f587-7q4wg"];
    advise(&Dump::of("day-two/fix-zone-full"), "fix f/full").shows(&full, CHANGES);
    advise(&Dump::of("day-two/fix-node-selector"), "fix f/pinned")
        .shows(&["affinity/selector"], CHANGES)
        .omits("zone=a");
    let low = ["web/batch-5c8fdb9c6d-6vbtp", "lower priority"];
    advise(&Dump::of("day-two/zone-full-of-low-priority"), "plan").shows(&low, CHANGES);
    advise(&Dump::of("reports/karpenter-one-node"), "plan")
        .shows(&["host big", "add 2 more hosts"], CHANGES);
}

#[test]
#[ignore = "needs more time"]
fn a_volume_is_replaced_only_on_evidence() {
    let silent = movable().changed(|object| {
        if object["kind"] == "Pod" {
            object["status"] = json!({});
        } else if object["kind"] == "PodDisruptionBudget" {
            object["spec"]["selector"] = Value::Null;
        }
    });
    let guessed = movable().replace("percona", "other");
    let early = movable().with("StorageClass", |object| {
        object["volumeBindingMode"] = json!("Immediate");
    });

    for command in ["plan", "fix f/full"] {
        advise(&movable(), command).says("&& kubectl delete").says("Retain");
        advise(&silent, command).shows(&["does not report that it is ready"], CHANGES);
        advise(&guessed, command).shows(&["is a guess"], CHANGES);
        advise(&early, command)
            .shows(&["wrong place again", "# kubectl delete"], &["&& kubectl delete"]);
    }
}

#[test]
fn no_member_leaves_while_its_claim_is_being_deleted() {
    let dump = movable().with("PersistentVolumeClaim", |object| {
        object["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    });
    advise(&dump, "fix f/full").shows(&["would go with its pod"], CHANGES);
}

#[test]
fn the_first_of_two_moves_can_land_in_one_zone_only() {
    let dump = Dump::of("day-two/fix-node-selector").with("Pod", |object| {
        object["spec"]["nodeSelector"] = json!({});
    });
    for command in ["fix f/pinned", "plan"] {
        let text = advise(&dump, command).stdout;
        let first = text.lines().find(|line| line.contains("kubectl taint")).unwrap();
        assert!(first.contains("b1 b2 b3") != first.contains("c1 c2 c3"), "{text}");
    }
}

#[test]
fn a_database_is_not_resized_if_nobody_moves_its_data() {
    let wanted = ["patch --namespace dev poddisruptionbudget", "replicas.master"];
    advise(&Dump::of("reports/yugabyte-single"), "fix dev/try")
        .shows(&wanted, &["statefulset.apps"]);
    advise(&Dump::of("reports/kafka-four-copies"), "fix streams/trades")
        .shows(&["nothing to fix"], CHANGES);
}

#[test]
fn a_preferred_rule_that_has_failed_becomes_a_required_one() {
    advise(&Dump::of("reports/nats-together"), "fix events/bus")
        .says("/eviction")
        .says("DoNotSchedule");
}

#[test]
fn no_command_starts_an_update_that_restarts_several_members_at_once() {
    let dump = Dump::of("reports/nats-together").with("StatefulSet", |object| {
        object["spec"]["updateStrategy"] = json!({"rollingUpdate": {"maxUnavailable": 2}});
    });
    advise(&dump, "fix events/bus")
        .says("First set the StatefulSet to OnDelete")
        .omits("kubectl patch");
}

/// Runs commands with a kubectl that prints its arguments, and fails if they match a pattern.
fn with_kubectl(script: &str, failing: &str) -> (bool, String) {
    let kubectl = format!("kubectl() {{ echo \"$*\"; case \"$*\" in {failing}) false;; esac; }}");
    let output = child::command("sh")
        .args(["-c", &format!("{kubectl}\n{script}")])
        .current_dir(saved_folder(&[]))
        .output()
        .unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

#[test]
fn a_refused_eviction_leaves_the_claim_and_no_taint() {
    let text = advise(&movable(), "fix f/full").stdout;
    let script: Vec<&str> = text.lines().filter(|line| line.contains("kubectl ")).collect();

    let (is_done, calls) = with_kubectl(&script.join("\n"), "nothing");
    let order =
        ["Retain", "/eviction -f", "delete --namespace"].map(|call| calls.find(call).unwrap());
    assert!(is_done && order.is_sorted(), "{calls}");

    let (is_done, calls) = with_kubectl(&script.join("\n"), "*'/eviction -f'*");
    assert!(!is_done && !calls.lines().any(|call| call.starts_with("delete")), "{calls}");
    let taint = calls.lines().find(|call| call.starts_with("taint")).unwrap();
    assert!(calls.trim_end().ends_with(&format!("{taint}-")), "{calls}");
}

#[test]
fn names_reach_kubectl_as_they_are() {
    let report = Dump::of("inputs/shell-names").json("audit");
    let findings = report["findings"].as_array().unwrap().iter();
    let commands = findings.flat_map(|finding| finding["remedy"]["commands"].as_array().unwrap());
    let hostile: Vec<&str> =
        commands.filter_map(Value::as_str).filter(|line| line.contains("touch")).collect();

    assert!(!hostile.is_empty());
    for line in hostile {
        assert!(with_kubectl(line, "nothing").1.contains("$(touch"), "{line}");
    }
}
