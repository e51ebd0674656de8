//! Installs, tests, upgrades and uninstalls the chart on a real API server.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{Namespace, Pod};
use serde_json::{Value, json};

use super::holds::hold;
use super::{CHART, IMAGE, NAMESPACE, helm};
use crate::control_plane::{
    ADMIN, Cluster, ControlPlane, Options, User, node, pod, programs, wait_for,
};
use crate::repair::rig::HOLDS;

const SOON: Duration = Duration::from_secs(60);
const AUDIT: &str = "quorate-audit";
/// Everything that is off by default.
const EVERYTHING: &str = "admission.enabled=true,audit.enabled=true,networkPolicy.enabled=true,\
    repair.enabled=true,flowSchema.enabled=true,\
    webhook.enabled=true,evictionGuard.enabled=true,apiService.enabled=true,\
    monitoring.serviceMonitor=true,monitoring.alerts=true,monitoring.dashboard=true";

/// As in clusters of GKE: critical pods only where a quota names their class.
const RESERVED: &str = "
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: ResourceQuota
    configuration:
      apiVersion: apiserver.config.k8s.io/v1
      kind: ResourceQuotaConfiguration
      limitedResources:
        - resource: pods
          matchScopes:
            - scopeName: PriorityClass
              operator: In
              values: [system-cluster-critical]
";

#[test]
#[ignore = "needs the control plane"]
fn a_release_is_installed_tested_upgraded_and_uninstalled() {
    let plane = start();
    let cluster = plane.cluster();
    let _scheduler = plane.start_scheduler();
    let _controllers = plane.start_controllers();
    let before = objects(&cluster);

    let notes = run(&plane, &["install", "quorate", CHART, "--set", IMAGE, "--set", EVERYTHING]);
    assert!(notes.contains("rollout status deployment/quorate"), "{notes}");
    wait_until_ready(&cluster, 2);
    run(&plane, &["test", "quorate"]);
    audit(&plane);
    create_critical_hold(&cluster);

    run(&plane, &["upgrade", "quorate", CHART, "--reuse-values", "--set", "replicas=3"]);
    wait_until_ready(&cluster, 3);
    let idle = "audit.enabled=false,audit.schedule=@daily";
    let notes = run(&plane, &["upgrade", "quorate", CHART, "--reuse-values", "--set", idle]);
    assert!(notes.contains("audit.schedule has no effect without audit.enabled"), "{notes}");

    // The pods are simulated. This process has the permissions of the chart and takes the Lease.
    let _daemon = plane.start_quorate(&["run", "--http-port=0"]);
    cluster.create(&pod("default", "db-0").scheduler("quorate").build());
    cluster.wait_until_bound("default", "db-0", SOON);
    assert!(cluster.get::<Lease>(NAMESPACE, "quorate").is_some());
    cluster.delete::<Pod>("default", "db-0");

    cluster.create(&hold("left", "2100-01-01T00:00:00Z"));
    run(&plane, &["uninstall", "quorate"]);
    wait_for("the end of the APIService", SOON, || {
        (!cluster.get_path("/apis").unwrap().to_string().contains("status.quorate.dev"))
            .then_some(())
    });
    for name in [HOLDS, "quorate-placeholders"] {
        wait_for(name, SOON, || cluster.get::<Namespace>("", name).is_none().then_some(()));
    }
    let after = objects(&cluster);
    let left: Vec<&String> = after.difference(&before).collect();
    let crds = ["clusterplacementpolicies", "moves", "placementpolicies"];
    let crds = crds.map(|name| format!("customresourcedefinitions /{name}.quorate.dev"));
    assert_eq!(left, crds.iter().collect::<Vec<_>>());
}

/// A cluster with a node, the namespace of `deploy/`, and the kinds of the Prometheus Operator.
fn start() -> ControlPlane {
    let reserved = Path::new(env!("CARGO_TARGET_TMPDIR")).join("reserved-classes.yaml");
    fs::write(&reserved, RESERVED).unwrap();
    let flag = format!("--admission-control-config-file={}", reserved.display());
    let auditor = User::service_account(NAMESPACE, AUDIT);
    // The Service of the extensions has no endpoints, so the API server calls nobody.
    let options = Options::default().apiserver_flag("--enable-aggregator-routing=true");
    let plane = ControlPlane::start(options.user(auditor).apiserver_flag(&flag));
    let cluster = plane.cluster();
    cluster.create(&node("n1").build());
    cluster.apply(include_str!("../../../deploy/namespace.yaml"));
    for kind in ["ServiceMonitor", "PrometheusRule"] {
        let plural = format!("{}s", kind.to_lowercase());
        let group = "monitoring.coreos.com";
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        let definition = json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": format!("{plural}.{group}")},
            "spec": {
                "group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                "versions": [{
                    "name": "v1", "served": true, "storage": true,
                    "schema": {"openAPIV3Schema": schema},
                }],
            },
        });
        cluster.apply(&definition.to_string());
        cluster.wait_until_served(&format!("/apis/{group}/v1/{plural}"));
    }
    plane
}

/// Runs Helm as an administrator, and returns what it prints.
pub fn run(plane: &ControlPlane, arguments: &[&str]) -> String {
    let mut command = helm(arguments);
    command.args(["--namespace", NAMESPACE]).env("KUBECONFIG", plane.kubeconfig(ADMIN));
    let output = command.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "helm {arguments:?}: {errors}");
    String::from_utf8(output.stdout).unwrap()
}

pub fn wait_until_ready(cluster: &Cluster, replicas: i32) {
    wait_for(&format!("{replicas} replicas"), SOON, || {
        let status = cluster.get::<Deployment>(NAMESPACE, "quorate")?.status?;
        let ready = (status.ready_replicas, status.updated_replicas);
        (ready == (Some(replicas), Some(replicas))).then_some(())
    });
}

/// The quota in the namespace of holds allows the class that the cluster reserves.
fn create_critical_hold(cluster: &Cluster) {
    let mut critical = hold("critical", "2100-01-01T00:00:00Z");
    critical.spec.as_mut().unwrap().priority_class_name = Some("system-cluster-critical".into());
    wait_for("a critical hold", SOON, || cluster.try_create(&critical).ok());
}

/// The ServiceAccount of the CronJob can list everything that an audit reads.
fn audit(plane: &ControlPlane) {
    let mut command: Command = programs::quorate();
    command.args(["audit"]).env("KUBECONFIG", plane.kubeconfig(AUDIT));
    let output = command.output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert!(output.status.success());
}

/// All objects but events, and but those that are deleted with their owner.
fn objects(cluster: &Cluster) -> BTreeSet<String> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let groups = list(&cluster.get_path("/apis").unwrap()["groups"]);
    let versions = groups.iter().map(|group| {
        format!("/apis/{}", group["preferredVersion"]["groupVersion"].as_str().unwrap())
    });
    let mut found = BTreeSet::new();
    for version in std::iter::once("/api/v1".to_owned()).chain(versions) {
        for resource in list(&cluster.get_path(&version).unwrap()["resources"]) {
            let name = resource["name"].as_str().unwrap();
            // The API server creates an APIService for each group of custom resources.
            let skipped = ["events", "componentstatuses", "apiservices"].contains(&name);
            if skipped || !list(&resource["verbs"]).contains(&json!("list")) {
                continue;
            }
            for object in list(&cluster.get_path(&format!("{version}/{name}")).unwrap()["items"]) {
                let metadata = &object["metadata"];
                if metadata["ownerReferences"].is_null() {
                    let namespace = metadata["namespace"].as_str().unwrap_or_default();
                    found.insert(format!(
                        "{name} {namespace}/{}",
                        metadata["name"].as_str().unwrap()
                    ));
                }
            }
        }
    }
    found
}
