//! Health and missing permissions on a real API server.

use std::time::Duration;

use k8s_openapi::api::core::v1::{Node, Pod};
use quorate::internal::placement::ZONE;
use serde_json::json;

use crate::clusters::set;
use crate::command::{Answer, program, run, saved};
use crate::control_plane::{
    ADMIN, Cluster, ControlPlane, Options, QUORATE, borrow, free_port, get, node, pod, wait_for,
};
use crate::policies::install;

/// The daemon counts its groups every 30 seconds.
const SOON: Duration = Duration::from_secs(90);
const POLICIES: &str = "/apis/quorate.dev/v1alpha1/namespaces/shop/placementpolicies";

/// A user that can list everything but custom resources.
const READER: &str = r#"
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: reader }
rules:
- apiGroups: ["", apps, policy, storage.k8s.io, scheduling.k8s.io]
  resources: ["*"]
  verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: reader }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: reader }
subjects: [{ kind: ServiceAccount, name: quorate, namespace: quorate-system }]
"#;

/// etcd with a member on each of the nodes a, b and c, which are in three zones.
fn fill(cluster: &Cluster) {
    cluster.create_namespace("shop");
    for (ordinal, zone) in ["a", "b", "c"].into_iter().enumerate() {
        cluster.create(&node(zone).label(ZONE, zone).build());
        let member = pod("shop", &format!("ledger-{ordinal}"))
            .label("app.kubernetes.io/name", "etcd")
            .label("app.kubernetes.io/component", "etcd")
            .label("app.kubernetes.io/instance", "ledger")
            .spec("nodeName", json!(zone));
        cluster.create(&member.build());
    }
    cluster.report_ready("shop", "ledger");
}

#[test]
#[ignore = "needs the control plane"]
fn a_forbidden_kind_is_unknown_only_if_it_is_installed() {
    let plane = borrow();
    fill(&plane.cluster());
    plane.cluster().apply(READER);
    let kubeconfig = plane.kubeconfig(QUORATE);
    let audit_ending_with = |code| {
        wait_for("the exit code of the audit", SOON, || {
            let mut audit = program("--fail-on=unknown --kubeconfig", &[kubeconfig.to_str()?]);
            // The audit is refused until the API server knows the role.
            Some(Answer::or_refusal(&mut audit)).filter(|answer| answer.code == code)
        })
    };

    let answer = audit_ending_with(0);
    answer.says("✓ shop/ledger");
    assert!(!answer.stderr.contains("placementpolicies"), "{answer}");

    install(&plane.cluster());
    audit_ending_with(1).says("! shop/ledger").says("you may not list");
}

#[test]
#[ignore = "needs the control plane"]
fn metrics_and_the_status_of_a_policy_follow_the_readiness_of_pods_and_nodes() {
    let plane = borrow();
    let cluster = plane.cluster();
    fill(&cluster);
    install(&cluster);
    cluster.create_namespace("quorate-system");
    cluster.apply(include_str!("../../../deploy/rbac.yaml"));
    let port = free_port();
    let _daemon = plane.start_quorate(&["run", &format!("--http-port={port}")]);
    let wait_for_metric = |line: &str| {
        wait_for(line, SOON, || get(port, "/metrics").filter(|(_, text)| text.contains(line))).1
    };
    assert!(wait_for_metric("\nquorate_groups 1\n").contains("\nquorate_groups_down 0\n"));

    let unready = json!({"status": {"conditions": [{"type": "Ready", "status": "False"}]}});
    cluster.patch_status::<Pod>("shop", "ledger-0", &unready);
    cluster.patch_status::<Node>("", "b", &unready);
    wait_for_metric("\nquorate_groups_down 1\n");

    // A status is written at most once per minute, so the policy comes last.
    let policy = json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "ledger"},
        "spec": {"selector": {"matchLabels": {"app.kubernetes.io/name": "etcd"}}}});
    cluster.post(POLICIES, &policy).unwrap();
    let status = wait_for("the status", SOON, || {
        let status = cluster.get_path(&format!("{POLICIES}/ledger")).unwrap()["status"].take();
        (status["members"] == 3).then_some(status)
    });
    assert_eq!([&status["tolerant"], &status["atRisk"]], [0, 1], "{status}");
    assert_eq!(status["conditions"][2]["reason"], "NoQuorum", "{status}");
}

const MOCO: &str = "/apis/moco.cybozu.com/v1beta2/mysqlclusters";
/// MOCO's kind, with a conversion webhook that is down.
const UNCONVERTIBLE: &str = r#"
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: mysqlclusters.moco.cybozu.com }
spec:
  group: moco.cybozu.com
  scope: Namespaced
  names: { kind: MySQLCluster, plural: mysqlclusters }
  versions:
  - { name: v1beta1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }
  - { name: v1beta2, served: true, storage: false, schema: { openAPIV3Schema: { type: object } } }
  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: { url: "https://127.0.0.1:PORT/convert" }
"#;

#[test]
#[ignore = "needs the control plane"]
fn a_list_that_fails_makes_its_databases_unknown_and_ends_no_command() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    fill(&cluster);
    for (ordinal, zone) in ["a", "b", "c"].into_iter().enumerate() {
        let member = pod("shop", &format!("moco-carts-{ordinal}"))
            .label("app.kubernetes.io/name", "mysql")
            .label("app.kubernetes.io/created-by", "moco")
            .label("app.kubernetes.io/instance", "carts")
            .spec("nodeName", json!(zone));
        cluster.create(&member.build());
    }
    cluster.report_ready("shop", "moco-carts");
    // The object cannot be created while the webhook is down.
    cluster.apply(UNCONVERTIBLE.split("  conversion:").next().unwrap());
    cluster.wait_until_served(MOCO);
    cluster.apply(
        "{apiVersion: moco.cybozu.com/v1beta1, kind: MySQLCluster, \
         metadata: {name: carts, namespace: shop}}",
    );
    cluster.apply(&UNCONVERTIBLE.replace("PORT", &free_port().to_string()));

    let kubeconfig = plane.kubeconfig(ADMIN);
    let ask = |line: &str| {
        run(line, &["--request-timeout=5s", "--kubeconfig", kubeconfig.to_str().unwrap()])
    };
    let cause = "the API server failed to list mysqlclusters.moco.cybozu.com";
    let dump = wait_for("the list to fail", SOON, || {
        Some(ask("dump")).filter(|it| it.stderr.contains(cause))
    });
    let dump = saved(&dump.stdout);
    for audit in [ask("audit --fail-on unknown"), run("audit --fail-on unknown", &[&dump])] {
        audit.exits(1).warns(cause).says("✓ shop/ledger").says("! shop/carts");
    }
    ask("audit").exits(0);
    ask("what-if drain a").says("It is not known whether shop/carts would stop");
    ask("assumptions shop/carts").says(cause).says("The cluster lacks the CRDs");
    for line in ["why", "fix carts", "plan", "plan --apply --yes", "check"] {
        ask(line).warns(cause);
    }
    let more = saved(&set("more", "etcd:3", "abc").manifest().to_string());
    for question in ["lose host=a", "upgrade", &format!("add {more}")] {
        ask(&format!("what-if {question}")).mentions(cause);
    }

    install(&cluster);
    ask("assumptions shop/carts").omits("CRDs");
}
