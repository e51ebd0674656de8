//! Tests the policies of `quorate presets admission` on a real API server.

use std::time::Duration;

use k8s_openapi::api::core::v1::{Namespace, Pod};
use quorate::internal::groups::Preset;
use quorate::internal::groups::admission::{Stamp, manifests};
use serde_json::{Value, json};

use crate::command::quorate;
use crate::control_plane::{Cluster, PodBuilder, borrow, pod, wait_for};

const SOON: Duration = Duration::from_secs(60);
const ZONE: &str = "topology.kubernetes.io/zone";

const PRESET: &str = "
name: tablets
title: An operator that cannot set schedulerName
parts:
- name: shard
  match:
    matchLabels: {component: tablet}
    matchExpressions:
    - {key: shard, operator: Exists}
    - {key: pool, operator: NotIn, values: [backup]}
  cluster: cluster
  part: [shard]
  rule: majority
  why: its members vote
scheduler: {none: true}
defaultPlacement: none
verified: {by: source, release: v1}
";

fn namespace(cluster: &Cluster, name: &str, labels: Value) {
    let namespace = json!({"metadata": {"name": name, "labels": labels}});
    cluster.create::<Namespace>(&serde_json::from_value(namespace).unwrap());
}

fn apply(cluster: &Cluster, spread: &[&str]) {
    let spread = spread.iter().map(|key| (*key).into()).collect();
    let stamp = Stamp { scheduler_name: "quorate".into(), spread };
    for manifest in manifests(&Preset::parse("tablets", PRESET).unwrap(), &stamp) {
        cluster.apply(&manifest.to_string());
    }
}

fn tablet(namespace: &str, name: &str) -> PodBuilder {
    let pod = pod(namespace, name).label("component", "tablet");
    pod.label("cluster", "shop").label("shard", "0-80")
}

fn scheduler(pod: &Pod) -> String {
    pod.spec.as_ref().unwrap().scheduler_name.clone().unwrap()
}

/// Creates pods until a policy changes one that adds a spread constraint or, if `adds_spread` is
/// false, does not. It takes a moment until the API server no longer uses those of another test.
fn wait_until_in_force(cluster: &Cluster, adds_spread: bool) {
    let mut number = 0;
    wait_for("the policy to take effect", SOON, || {
        number += 1;
        let probe = tablet("shop", &format!("probe-{number}")).build();
        let made = cluster.try_create(&probe).ok()?;
        let constraints = made.spec.as_ref()?.topology_spread_constraints.as_ref();
        let has_spread = constraints.is_some_and(|constraints| !constraints.is_empty());
        (scheduler(&made) == "quorate" && has_spread == adds_spread).then_some(())
    });
}

#[test]
#[ignore = "needs the control plane"]
fn only_pods_of_the_operator_in_labelled_namespaces_get_the_scheduler_name() {
    let plane = borrow();
    let cluster = plane.cluster();
    namespace(&cluster, "shop", json!({"quorate.dev/schedule": "enabled"}));
    namespace(&cluster, "elsewhere", json!({"quorate.dev/schedule": "disabled"}));
    apply(&cluster, &[]);
    wait_until_in_force(&cluster, false);
    let check = |pod: PodBuilder, expected: &str| {
        let made = cluster.create(&pod.build());
        assert_eq!(scheduler(&made), expected, "{:?}", made.metadata);
        let constraints = made.spec.unwrap().topology_spread_constraints;
        assert!(constraints.is_none_or(|constraints| constraints.is_empty()));
    };
    check(tablet("shop", "member"), "quorate");
    check(tablet("shop", "named").scheduler("default-scheduler"), "quorate");
    check(tablet("shop", "on-gke").scheduler("gke.io/optimize-utilization-scheduler"), "quorate");
    check(tablet("shop", "broken").label("quorate.dev/break-glass", ""), "default-scheduler");
    check(tablet("elsewhere", "member"), "default-scheduler");
    check(tablet("shop", "other").scheduler("somebody-else"), "somebody-else");
    check(tablet("shop", "backup").label("pool", "backup"), "default-scheduler");
    check(pod("shop", "web").label("component", "web"), "default-scheduler");
}

#[test]
#[ignore = "needs the control plane"]
fn the_spread_constraint_selects_the_pods_of_one_group() {
    let plane = borrow();
    let cluster = plane.cluster();
    namespace(&cluster, "shop", json!({"quorate.dev/schedule": "enabled"}));
    apply(&cluster, &[ZONE, "kubernetes.io/hostname"]);
    wait_until_in_force(&cluster, true);
    let constraints = |pod: PodBuilder| {
        let made = cluster.create(&pod.build());
        serde_json::to_value(made.spec.unwrap().topology_spread_constraints).unwrap()
    };
    let stamped = constraints(tablet("shop", "member"));
    let of = |constraints: &Value, key: &str| {
        let all = constraints.as_array().unwrap().iter();
        let found: Vec<&Value> = all.filter(|one| one["topologyKey"] == key).collect();
        assert_eq!(found.len(), 1, "{constraints}");
        found[0].clone()
    };
    let zone = of(&stamped, ZONE);
    assert_eq!(
        (&zone["maxSkew"], &zone["whenUnsatisfiable"]),
        (&json!(1), &json!("DoNotSchedule"))
    );
    assert_eq!(zone["matchLabelKeys"], json!(["cluster", "shard"]));
    assert_eq!(zone["nodeTaintsPolicy"], "Honor");
    let selector = zone["labelSelector"].to_string();
    for part in ["\"component\":\"tablet\"", "\"shop\"", "\"0-80\"", "\"backup\""] {
        assert!(selector.contains(part), "{part}: {selector}");
    }
    of(&stamped, "kubernetes.io/hostname");
    // Constraints of the operator stay unchanged.
    let own = json!([{"maxSkew": 2, "topologyKey": ZONE, "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": {"component": "tablet"}}}]);
    let kept = constraints(tablet("shop", "own").spec("topologySpreadConstraints", own));
    assert_eq!(of(&kept, ZONE)["maxSkew"], 2);
    of(&kept, "kubernetes.io/hostname");
    let alone = constraints(tablet("shop", "broken").label("quorate.dev/break-glass", "yes"));
    assert!(alone.is_null(), "{alone}");
}

#[test]
#[ignore = "needs the control plane"]
fn the_api_server_accepts_the_policies_of_all_presets() {
    let plane = borrow();
    for arguments in [&["presets", "admission"][..], &["presets", "admission", "--with-spread"]] {
        let printed = quorate(arguments);
        assert!(printed.status.success());
        plane.cluster().apply(&String::from_utf8(printed.stdout).unwrap());
    }
}
