//! What the values `repair.*` add, and what `quorate check` says if a part of it is missing.

use serde_json::{Value, json};

use super::{added_flags, check_generated, create_replica, objects, render};
use crate::check::live::{SOON, follow, problems, shell};
use crate::command::refused;
use crate::control_plane::{ControlPlane, Options, wait_for};

const IMAGE: &str = "image.repository=\"quorate\"";
const RULES: [&str; 5] = [
    "limitranges",
    "resourcequotas",
    "validatingadmissionpolicies",
    "validatingadmissionpolicybindings",
    "validatingwebhookconfigurations",
];
const ENABLED: &str = "repair.enabled=true";

#[test]
#[ignore = "needs Kubernetes"]
fn the_overlay_has_the_objects_of_the_chart() {
    let manifests = render(&[IMAGE, ENABLED]).into_iter();
    let manifests = manifests.filter(|(source, _)| source == "repair.yaml").map(|(_, text)| text);
    let text = manifests.collect::<Vec<_>>().join("---\n");
    let text = format!("# Generated from deploy/chart/templates/repair.yaml.\n{text}");
    check_generated("config/overlays/repair/repair.yaml", &text);
}

#[test]
#[ignore = "needs Kubernetes"]
fn each_mode_gets_only_its_flags_and_permissions() {
    let check = |values: &[&str], flags: &[&str], resources: &[&str]| {
        let objects = objects(&[&[IMAGE], values].concat());
        assert_eq!(added_flags(&objects), flags, "{values:?}");

        let roles = objects.iter().filter(|object| object["metadata"]["name"] == "quorate-repair");
        let rules = roles.filter_map(|role| role["rules"].as_array()).flatten();
        let allowed: Vec<&Value> = rules.map(|rule| &rule["resources"][0]).collect();
        assert_eq!(json!(allowed), json!(resources), "{values:?}");

        let has_namespace =
            objects.iter().any(|object| object["metadata"]["name"] == "quorate-placeholders");
        assert_eq!(has_namespace, resources.contains(&"pods"), "{values:?}");
    };
    let limit = "--repair-evictions-per-hour=60";

    check(&[], &[], &[]);
    check(&["repair=null"], &[], &[]);
    check(
        &[ENABLED, "repair.dryRun=true"],
        &["--repair=dry-run", limit],
        &["moves", "resourcequotas", "validatingadmissionpolicies"],
    );
    check(
        &[ENABLED, "repair.placeholders.enabled=false", "repair.evictionsPerHour=0"],
        &["--repair", "--repair-evictions-per-hour=0"],
        &["moves", "resourcequotas", "validatingadmissionpolicies", "pods/eviction", "leases"],
    );
    check(
        &[ENABLED],
        &[
            "--repair",
            limit,
            "--repair-placeholder-namespace=quorate-placeholders",
            "--repair-placeholder-priority-class=quorate-placeholder",
        ],
        &[
            "moves",
            "resourcequotas",
            "validatingadmissionpolicies",
            "pods/eviction",
            "leases",
            "pods",
            "events",
        ],
    );
}

#[test]
fn flags_that_make_no_sense_are_refused() {
    let check = |flags: &[&str], expected: &str| {
        refused("run --kubeconfig=missing", flags).says(expected);
    };
    check(&["--repair", "--shadow"], "cannot be used with");
    check(&["--repair-placeholder-namespace=spare", "--shadow"], "cannot be used with");
    check(&["--repair=sometimes"], "invalid value 'sometimes'");
    check(&["--repair-evictions-per-hour=5"], "--repair[=<MODE>]");
    let class = "--repair-placeholder-priority-class=low";
    check(&["--repair", class], "--repair-placeholder-namespace");
    check(&["--repair", "--repair-placeholder-namespace=a.b"], "at most 63 lowercase letters");
}

#[test]
#[ignore = "needs Kubernetes"]
fn check_names_what_repair_lacks() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    shell(&plane, "kubectl apply -k config/overlays/repair");

    create_replica(&cluster);

    let expect = |name: &str, text: Option<&str>| {
        wait_for(&format!("{name}: {text:?}"), SOON, || {
            let problems = problems(&plane);
            let found = problems.iter().find(|check| check["name"] == name);
            (found.and_then(|check| check["text"].as_str()) == text).then_some(())
        });
    };
    expect("permissions", None);
    expect("CRDs", None);

    shell(&plane, "kubectl delete crd/moves.quorate.dev clusterrolebinding/quorate-repair");
    shell(&plane, "kubectl delete --namespace quorate-placeholders rolebinding/quorate-repair");
    let lacking = "the ServiceAccount may not create moves, create pods in namespace \
                   quorate-placeholders, create pods/eviction, delete moves, get leases, \
                   list events in namespace quorate-placeholders";
    let rules = |verb: &str| RULES.map(|kind| format!("{verb} {kind}")).join(", ");
    let lacking = format!("{lacking}, {}, patch moves, {}", rules("list"), rules("watch"));
    expect("permissions", Some(&lacking));
    follow(&plane, "moves.quorate.dev is missing");
    expect("CRDs", None);
}
