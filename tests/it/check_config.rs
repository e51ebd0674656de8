//! Runs `quorate check-config` and checks its output and exit code.

use crate::command::{refused, run, saved, saved_as};

#[test]
fn the_shipped_configuration_is_printed_as_text_and_as_json() {
    run("check-config config/quorate.yaml", &[])
        .quiet()
        .exits(0)
        .prints("- schedulerName: quorate\n");
    let json = run("check-config config/quorate.yaml --output json", &[]).quiet().exits(0).json();
    assert_eq!(json["schema"], "quorate.dev/check-config/v1");
    assert_eq!(json["profiles"][0]["queueSort"], "PrioritySort");
}

#[test]
fn a_file_of_kube_scheduler_is_read_as_it_is() {
    for name in ["kubeadm", "multi-profile", "multi-point", "removed-plugins"] {
        run("check-config --output json", &[&format!("tests/config/{name}.yaml")]).quiet().exits(0);
    }
}

#[test]
fn the_profile_of_kube_scheduler_gets_a_warning_unless_both_share_a_lease() {
    let check = |fields: &str, warns: bool| {
        let head = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration";
        let file = saved(&format!("{head}\n{fields}"));
        run("check-config", &[&file]).exits(0).says_if(warns, "compete");
    };
    check("", true);
    check("profiles: [{schedulerName: quorate}]", false);
    check("leaderElection: {resourceName: kube-scheduler, resourceNamespace: kube-system}", false);
}

#[test]
fn bad_input_ends_with_2_and_one_line_that_names_file_field_and_value() {
    let head = "apiVersion: quorate.dev/v1alpha1\nkind: SchedulerConfiguration\n";
    let cases = [
        ("unknown-field", "paralelism: 3", "paralelism: unknown field"),
        (
            "weight",
            "profiles: [{plugins: {score: {enabled: [{name: NodeAffinity, weight: -1}]}}}]",
            "profiles[0].plugins.score.enabled[0].weight: -1 is not an integer from 0",
        ),
        (
            "plugin",
            "profiles: [{plugins: {bind: {enabled: [{name: Coscheduling}]}}}]",
            "profiles[0].plugins.bind.enabled[0].name: \"Coscheduling\" is not a known plugin",
        ),
        (
            "extenders",
            "extenders: [{bindVerb: bind}]",
            "extenders[0].bindVerb: \"bind\" is not supported",
        ),
        (
            "infrastructure",
            "infrastructure: {domains: 5}",
            "infrastructure.domains: 5 is not a list",
        ),
        ("syntax", "profiles: [", "not readable as YAML: "),
    ];
    for (name, lines, expected) in cases {
        let file = format!("{name}.yaml");
        let ended = refused("check-config", &[&saved_as(&file, format!("{head}{lines}"))]);
        assert_eq!(ended.stdout, "", "{name}");
        assert_eq!(ended.stderr.lines().count(), 1, "{}", ended.stderr);
        let text = format!("{file}: {expected}");
        assert!(ended.stderr.contains(&text), "{} lacks {text}", ended.stderr);
    }
}

#[test]
fn a_file_that_cannot_be_read_ends_with_2() {
    let missing = refused("check-config tests/config/missing.yaml", &[]);
    assert_eq!(missing.stderr.lines().count(), 1);
    assert!(missing.stderr.contains("tests/config/missing.yaml: "), "{}", missing.stderr);
    let binary = refused("check-config", &[&saved_as("binary.yaml", [0xff, 0xfe, 0x00])]);
    assert_eq!(binary.stderr.lines().count(), 1);
    refused("check-config", &[]);
}
