//! `quorate why` on clusters that are partly broken: the right cause, and no harmful advice.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::command::quorate;

fn case(name: &str) -> String {
    format!("tests/data/{name}.json")
}

/// Writes a copy of a case in which each object is changed, and returns its path.
fn changed(name: &str, copy: &str, change: impl Fn(&mut Value)) -> String {
    let mut dump: Value = serde_json::from_slice(&std::fs::read(case(name)).unwrap()).unwrap();
    dump["items"].as_array_mut().unwrap().iter_mut().for_each(change);
    let file = format!("{}/why-{copy}.json", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&file, dump.to_string()).unwrap();
    file
}

fn why(file: &str, arguments: &[&str]) -> String {
    let output = quorate(&[&["why", "--snapshot", file], arguments].concat());
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// The changes for all listed pods.
fn changes(file: &str) -> Vec<Value> {
    let report: Value = serde_json::from_str(&why(file, &["--output", "json"])).unwrap();
    let pods = report["pods"].as_array().unwrap().iter();
    pods.flat_map(|pod| pod["unblock"].as_array().unwrap().clone()).collect()
}

fn kinds(change: &Value) -> Vec<&str> {
    change["steps"].as_array().unwrap().iter().map(|step| step["kind"].as_str().unwrap()).collect()
}

#[track_caller]
fn check(file: &str, arguments: &[&str], wanted: &[&str], unwanted: &[&str]) {
    let text = why(file, arguments);
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in wanted {
        assert!(line.contains(part), "{file} lacks {part:?}:\n{text}");
    }
    for part in unwanted {
        assert!(!line.contains(part), "{file} has {part:?}:\n{text}");
    }
}

#[test]
fn volumes_in_a_zone_that_is_down_stay() {
    let file = case("day-two/zone-down-majority-pending");
    check(&file, &[], &["zone c is down", "wait until zone c is back"], &["delete"]);
    assert_eq!(changes(&file).iter().map(kinds).collect::<Vec<_>>(), [["wait"], ["wait"]]);
}

#[test]
fn a_new_node_is_advised_only_if_the_pod_could_use_it() {
    let cases = [
        ("matchExpressions", "topology.kubernetes.io/zone", "c", "or add a node there"),
        ("matchExpressions", "kubernetes.io/hostname", "c1", "bring node c1 back"),
        ("matchFields", "metadata.name", "c1", "bring node c1 back"),
    ];
    for (kind, key, value, advice) in cases {
        let term = json!({kind: [{"key": key, "operator": "In", "values": [value]}]});
        let file = changed("day-two/zone-down-majority-pending", "named-host", |object| {
            if object["kind"] == "Pod" && object["spec"]["nodeName"].is_null() {
                object["spec"]["volumes"] = json!([]);
                object["spec"]["affinity"] = json!({"nodeAffinity": {
                    "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]},
                }});
            }
        });
        check(&file, &[], &[advice], &[]);
    }
}

#[test]
fn a_zone_without_nodes_gets_a_node() {
    let file = case("reports/zone-without-node");
    check(&file, &["ledger-2"], &["To repair it, add a node in zone c."], &["delete"]);
}

#[test]
fn a_pod_on_a_dead_node_is_listed_and_only_a_person_gives_the_node_up() {
    let file = case("reports/node-powered-off");
    let wanted = ["is stuck: node n3 is not ready", "powered off", "# kubectl taint nodes n3"];
    check(&file, &[], &wanted, &["No database pod"]);
    assert_eq!(changes(&file)[0]["command"], "kubectl describe node n3");

    for arguments in [&[][..], &["w/dead-1"]] {
        check(&case("day-two/why-causes"), arguments, &["dead-1 is stuck", "out-of-service"], &[]);
    }
    let wanted = ["stuck", "zone c is down", "no other node reaches the data", "stays pending"];
    check(&case("day-two/zone-down"), &[], &wanted, &["kubectl delete", "created again"]);
}

#[test]
fn members_that_have_a_node_but_are_down_are_listed() {
    check(&case("reports/vault-sealed"), &[], &["3 database pods are down"], &[]);
    check(
        &case("day-two/one-member-crashloops"),
        &[],
        &["db waits: CrashLoopBackOff"],
        &["delete"],
    );
}

#[test]
fn patience_is_a_cause() {
    // The wait ends 15 minutes after the nodes were lost.
    let wanted = [
        "Quorate waits until 2026-12-25T09:09:33Z",
        "for node c1 or c2 to be ready",
        "wait until zone c is back",
    ];
    check(&case("day-two/patience"), &[], &wanted, &["has not placed", "Preferred"]);
}

#[test]
fn a_taint_that_outlasts_an_outage_is_a_cause() {
    let file = changed("day-two/patience", "lingering-taint", |object| {
        let zone = &object["metadata"]["labels"]["topology.kubernetes.io/zone"];
        if object["kind"] == "Node" && zone == "c" {
            let taint = json!({"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"});
            object["spec"] = json!({"taints": [taint]});
            object["status"]["conditions"] = json!([{"type": "Ready", "status": "True"}]);
        }
    });
    let wanted = ["to lose the taint node.kubernetes.io/out-of-service"];
    check(&file, &[], &wanted, &["has not placed"]);
}

#[test]
fn a_required_level_is_relaxed_first_only_if_no_node_can_help() {
    let wanted = ["add a node in another zone"];
    check(&case("day-two/required-two-zones"), &[], &wanted, &["Preferred"]);

    let file = case("day-two/required-added-later");
    // The policy lets the member return to its volume, so nothing has to change.
    check(&file, &[], &["q/z0-2", "fits on"], &["delete", "Preferred"]);
    check(&file, &["q/z0-2"], &[], &["add a node"]);
}

#[test]
fn if_quorate_is_gone_no_healthy_member_restarts() {
    let wanted = ["no scheduler seems to run under the name quorate", "quorate check"];
    check(&case("day-two/scheduler-gone"), &["v0-0"], &wanted, &["resume", "RollingUpdate"]);
    assert!(kinds(&changes(&case("day-two/scheduler-gone"))[1]).contains(&"evict"));
}

/// The change that relaxes a spread constraint.
fn relaxed(file: &str) -> Value {
    changes(file).into_iter().find(|change| change["plugin"] == "PodTopologySpread").unwrap()
}

#[test]
fn members_restart_only_after_the_pending_one_is_ready() {
    let file = case("day-two/spread-min-domains");
    assert_eq!(kinds(&changes(&file)[0]), ["wait"]);

    let change = relaxed(&file);
    assert_eq!(kinds(&change), ["patch", "evict", "wait", "patch"], "{change:#}");
    // Guards come before the first command.
    let commands = |step: usize| change["steps"][step]["commands"].as_array().unwrap();
    let command = |step: usize| commands(step).last().unwrap().as_str().unwrap();
    assert!(command(0).contains("OnDelete") && !command(0).contains("minDomains"), "{change:#}");
    assert!(command(3).contains(r#"{"partition":0},"type":"RollingUpdate""#), "{change:#}");
    assert!(change["command"].as_str().unwrap().ends_with(&[0, 1, 2, 3].map(command).join(" && ")));
}

#[test]
fn the_template_stays_while_another_member_is_down() {
    let file = changed("day-two/spread-min-domains", "crashing", |object| {
        if object["metadata"]["name"] == "e0-0" {
            object["status"]["conditions"] = json!([{"type": "Ready", "status": "False"}]);
        }
    });
    let change = relaxed(&file);
    assert!(change["command"].is_null() && change["blockedBy"].is_string(), "{change:#}");
}

#[test]
fn a_strategy_that_restarts_several_pods_at_once_is_restored_by_hand() {
    let file = changed("day-two/spread-min-domains", "several", |object| {
        if object["kind"] == "StatefulSet" {
            object["spec"]["updateStrategy"]["rollingUpdate"]["maxUnavailable"] = json!(2);
        }
    });
    assert_eq!(kinds(&relaxed(&file)), ["patch", "evict", "wait", "manual"]);
}

#[test]
fn each_cause_has_its_own_name() {
    let file = case("day-two/why-causes");
    let wanted = ["must not share a zone", "add a node in another zone"];
    check(&file, &["anti-3"], &wanted, &["share a node"]);
    check(&file, &["stuck-0"], &["the provisioner disk.example.org"], &["scheduler"]);
    check(&file, &["nosc-0"], &["as a copy of zonal"], &[]);
    check(&file, &["typo-0"], &["Set schedulerName to quorate"], &["default-scheduler"]);

    let wanted = ["its spread over topology.kubernetes.io/zone"];
    check(&case("reports/spread-against-volume"), &[], &wanted, &["share a node", "delete "]);
    check(&case("reports/no-free-storage"), &[], &["enough free storage"], &["fits on"]);
}

#[test]
fn a_change_that_leaves_one_node_for_all_members_has_a_warning() {
    let file = changed("platforms/why-cilium", "one-node", |object| {
        if object["kind"] == "Pod" {
            object["spec"] =
                json!({"nodeSelector": {"disk": "sdd"}, "containers": [{"name": "c"}]});
        } else if object["metadata"]["name"] == "n0" {
            object["metadata"]["labels"]["disk"] = json!("ssd");
        }
    });
    check(&file, &[], &["disk=ssd", "Warning: 3 members", "would then share one node"], &[]);
}

#[test]
fn taints_of_starting_and_leaving_nodes_are_never_tolerated() {
    for (name, cause) in [
        ("cilium", "waits: node n2 is still starting"),
        ("karpenter", "waits: node n2 is being removed"),
        ("autoscaler", "waits: node n2 is being removed"),
    ] {
        let file = case(&format!("platforms/why-{name}"));
        check(&file, &["shop/ledger-2"], &[cause], &["tolerate the", "tolerations"]);
    }
}

#[test]
fn text_of_tenants_does_not_run_in_a_shell() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("why-shell");
    _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();

    for name in ["inputs/shell-events", "inputs/shell-pods"] {
        let changes = changes(&case(name));
        let commands = changes.iter().filter_map(|change| change["command"].as_str());
        let commands: Vec<&str> = commands.filter(|command| command.contains("touch")).collect();
        assert!(commands.len() >= 3, "{changes:#?}");

        for command in commands {
            let script = format!("kubectl() {{ :; }}; {command}");
            let status = Command::new("bash").args(["-c", &script]).current_dir(&folder).status();
            assert!(status.unwrap().success(), "{command}");
            assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 0, "{command}");
        }
    }
}
