//! Imitates the rules of managed clusters, as their documentation describes them. Quorate's pods
//! meet a rule, or `quorate check` names it before the installation.

use serde_json::{Value, json};

use super::create_replica;
use crate::check::live::{SOON, shell};
use crate::command::quorate;
use crate::control_plane::{ADMIN, Cluster, ControlPlane, Options, pod, wait_for};
use crate::repair::rig::HOLDS;

/// Deployment Safeguards of AKS, and the libraries of Gatekeeper and Kyverno.
const PROBES: &str = "object.spec.containers.all(c, has(c.readinessProbe) && has(c.livenessProbe))";
/// GKE Autopilot.
const KNOWN_KEYS: &str = "\
    object.spec.?nodeSelector.orValue({}).all(key, key == 'kubernetes.io/os') \
    && object.spec.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution\
    .?nodeSelectorTerms.orValue([]).all(term, \
    term.matchExpressions.all(expression, expression.key == 'kubernetes.io/os'))";
/// AKS Automatic.
const NO_SCHEDULERS: &str = "object.spec.schedulerName == 'default-scheduler'";
const NO_WILDCARDS: &str = "object.spec.?tolerations.orValue([]).all(t, has(t.key))";

/// Denies the creation of these resources unless the expression is true.
pub fn enforce(cluster: &Cluster, name: &str, resources: &str, expression: &str) {
    let rule = json!({
        "apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE"],
        "resources": [resources], "scope": "Namespaced",
    });
    let policy = json!({
        "matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": expression}],
    });
    let binding = json!({"policyName": name, "validationActions": ["Deny"]});
    for (plural, spec) in [("policies", policy), ("policybindings", binding)] {
        let path = format!("/apis/admissionregistration.k8s.io/v1/validatingadmission{plural}");
        cluster.post(&path, &json!({"metadata": {"name": name}, "spec": spec})).unwrap();
    }
}

/// Waits until each of these checks has this state, and a text with these words.
fn expect(plane: &ControlPlane, expected: &[(&str, &str, &str)]) {
    let kubeconfig = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    wait_for(&format!("{expected:?}"), SOON, || {
        let output = quorate(&["check", "--output=json", &kubeconfig]);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        let is_found = |(name, state, words): &(&str, &str, &str)| {
            report["checks"].as_array().unwrap().iter().any(|check| {
                let text = check["text"].as_str().unwrap();
                check["name"] == *name && check["state"] == *state && text.contains(words)
            })
        };
        expected.iter().all(is_found).then_some(())
    });
}

#[test]
#[ignore = "needs Kubernetes"]
fn own_pods_meet_the_rules_about_probes_and_selectors_and_check_names_the_others() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    shell(&plane, "kubectl apply -k deploy/");
    create_replica(&cluster);
    enforce(&cluster, "keys", "pods", KNOWN_KEYS);
    enforce(&cluster, "probes", "pods", PROBES);
    wait_for("the rules", SOON, || {
        let plain = json!(pod("default", "plain").build());
        cluster.post("/api/v1/namespaces/default/pods?dryRun=All", &plain).err()
    });
    let names = ["members", "holds", "placeholders", "anchors"];
    expect(&plane, &names.map(|name| (name, "good", "")));

    enforce(&cluster, "schedulers", "pods", NO_SCHEDULERS);
    expect(&plane, &[("members", "problem", "'schedulers'"), ("holds", "good", "")]);
}

#[test]
#[ignore = "needs Kubernetes"]
fn check_names_the_rules_before_the_installation() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    enforce(&cluster, "schedulers", "pods", NO_SCHEDULERS);
    enforce(&cluster, "wildcards", "pods", NO_WILDCARDS);
    expect(
        &plane,
        &[
            ("members", "problem", "'schedulers'"),
            ("holds", "good", "namespace default"),
            ("placeholders", "unknown", "'schedulers'"),
            ("anchors", "unknown", "'wildcards'"),
        ],
    );

    // Real members can meet a rule that the sample does not.
    enforce(&cluster, "images", "pods", "object.spec.containers[0].image == 'own'");
    expect(&plane, &[("members", "unknown", "any scheduler"), ("holds", "unknown", "'images'")]);
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_hold_of_the_dry_run_is_as_large_as_the_largest_member() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    cluster.create_namespace(HOLDS);
    let limits = json!({"limits": [{"type": "Container", "max": {"cpu": "4"}}]});
    let range = json!({"metadata": {"name": "small"}, "spec": limits});
    cluster.post(&format!("/api/v1/namespaces/{HOLDS}/limitranges"), &range).unwrap();
    let create_member = |name: &str, cpu: &str| {
        let mut member = pod("default", name).request("cpu", cpu);
        for key in ["name", "component", "instance"] {
            member = member.label(&format!("app.kubernetes.io/{key}"), "etcd");
        }
        cluster.create(&member.build());
    };
    create_member("etcd-0", "4");
    cluster.create(&pod("default", "batch").request("cpu", "8").build());
    expect(&plane, &[("holds", "good", HOLDS)]);

    create_member("etcd-1", "6");
    expect(&plane, &[("holds", "unknown", "is 4, but limit is 6")]);
    shell(&plane, "kubectl apply -k deploy/");
    create_replica(&cluster);
    expect(&plane, &[("holds", "problem", "is 4, but limit is 6")]);
}

#[test]
#[ignore = "needs Kubernetes"]
fn check_names_a_default_node_selector_and_default_requests_change_nothing() {
    let options = Options::default().apiserver_flag("--enable-admission-plugins=PodNodeSelector");
    let plane = ControlPlane::start(options);
    let cluster = plane.cluster();
    cluster.create_namespace(HOLDS);
    let limits = json!({"limits": [{"type": "Container", "default": {"cpu": "500m"}}]});
    let range = json!({"metadata": {"name": "defaults"}, "spec": limits});
    cluster.post(&format!("/api/v1/namespaces/{HOLDS}/limitranges"), &range).unwrap();
    let names = ["holds", "placeholders", "anchors"];
    expect(&plane, &names.map(|name| (name, "good", HOLDS)));

    let selector = "scheduler.alpha.kubernetes.io/node-selector=pool=apps";
    shell(&plane, &format!("kubectl annotate namespace default {HOLDS} {selector}"));
    let change = r#"changes nodeSelector to {"pool":"apps"}"#;
    expect(&plane, &[("members", "good", change), ("anchors", "unknown", change)]);
    shell(&plane, "kubectl apply -k deploy/");
    create_replica(&cluster);
    expect(&plane, &names.map(|name| (name, "unknown", change)));
}
