//! The webhook that sets `schedulerName`, and its certificate.

use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{Namespace, Pod, Secret};
use serde_json::json;

use super::rig::{NAME, Rig, SOON, SYSTEM};
use crate::control_plane::{PodBuilder, Signal, pod, wait_for};

const DEFAULT: &str = "default-scheduler";

/// The RabbitMQ operator has no field for `schedulerName`.
fn member(namespace: &str, name: &str) -> PodBuilder {
    pod(namespace, name)
        .label("app.kubernetes.io/name", "queue")
        .label("app.kubernetes.io/component", "rabbitmq")
        .label("app.kubernetes.io/part-of", "rabbitmq")
}

fn start(value: &str) -> Rig {
    let rig = Rig::start(&[value]);
    rig.cluster.create_namespace("shop");
    let labels = json!({"metadata": {"labels": {"quorate.dev/schedule": "enabled"}}});
    rig.cluster.patch::<Namespace>("", "shop", &labels);
    rig
}

/// The scheduler that a new pod would get; none if it is refused.
fn scheduler_of(rig: &Rig, pod: PodBuilder) -> Option<String> {
    let pod = pod.build();
    let path = format!("/api/v1/namespaces/{}/pods?dryRun=All", pod.metadata.namespace.as_ref()?);
    let created = rig.cluster.post(&path, &json!(pod)).ok()?;
    created["spec"]["schedulerName"].as_str().map(str::to_owned)
}

fn wait_for_scheduler(rig: &Rig, expected: Option<&str>) {
    wait_for(&format!("the scheduler {expected:?}"), SOON, || {
        (scheduler_of(rig, member("shop", "probe")).as_deref() == expected).then_some(())
    });
}

#[test]
#[ignore = "needs the control plane"]
fn quorate_binds_the_pods_of_an_operator_and_kube_scheduler_does_while_it_is_down() {
    let rig = start("webhook.enabled=true");
    let _scheduler = rig.plane.start_scheduler();
    let [mut replica] = rig.replicas();
    let bound_by = |name: &str| {
        rig.cluster.create(&member("shop", name).build());
        rig.cluster.wait_until_bound("shop", name, SOON);
        rig.cluster.get::<Pod>("shop", name).unwrap().spec.unwrap().scheduler_name.unwrap()
    };
    wait_for_scheduler(&rig, Some("quorate"));
    assert_eq!(bound_by("queue-server-0"), "quorate");
    let on_gke = member("shop", "on-gke").scheduler("gke.io/optimize-utilization-scheduler");
    assert_eq!(scheduler_of(&rig, on_gke).as_deref(), Some("quorate"));

    let storage = json!({"limits": {"topolvm.io/capacity": "1"}});
    let containers = json!([{"name": "main", "image": "none", "resources": storage}]);
    for (left_alone, expected) in [
        (pod("shop", "web"), DEFAULT),
        (member("default", "unlabelled"), DEFAULT),
        (member("shop", "exempt").label("quorate.dev/break-glass", "yes"), DEFAULT),
        (member("shop", "extended").spec("containers", containers), DEFAULT),
        (member("shop", "taken").scheduler("other"), "other"),
    ] {
        assert_eq!(
            scheduler_of(&rig, left_alone.clone()).as_deref(),
            Some(expected),
            "{left_alone:?}"
        );
    }

    // No pod is missed while the certificate is rotated.
    let due =
        json!({"metadata": {"annotations": {"quorate.dev/renew-after": "2020-01-01T00:00:00Z"}}});
    rig.cluster.patch::<Secret>(SYSTEM, NAME, &due);
    wait_for("the new certificate", SOON, || {
        let is_new = replica.process.lines().concat().contains("have a new certificate");
        assert_eq!(scheduler_of(&rig, member("shop", "probe")).unwrap(), "quorate");
        is_new.then_some(())
    });

    replica.process.end(Signal::Kill);
    assert_eq!(bound_by("queue-server-1"), DEFAULT);

    // The API server needs a new connection, and so has to trust the new certificate.
    rig.endpoints.lock().unwrap().clear();
    rig.cluster.delete::<Lease>("quorate-system", "quorate");
    let _replicas = rig.replicas::<1>();
    wait_for_scheduler(&rig, Some("quorate"));
    let check = rig.quorate("check");
    assert!(check.contains("were not enforced: shop/queue-server-1 Fix:"), "{check}");
}

#[test]
#[ignore = "needs the control plane"]
fn without_a_leader_pods_go_to_kube_scheduler_unless_the_webhook_fails_closed() {
    let mut rig = start(r#"webhook={"enabled": true, "failurePolicy": "Fail"}"#);
    wait_for_scheduler(&rig, None);
    let check = rig.quorate("check");
    assert!(check.contains("no pod can be created in the labelled namespaces"), "{check}");

    assert!(rig.kubectl("delete rolebinding quorate --namespace quorate-system").0);
    let closed = rig.replicas::<1>();
    wait_for_scheduler(&rig, Some("quorate"));
    drop(closed);

    rig.endpoints.lock().unwrap().clear();
    let open = rig.deployment.to_string().replace("--webhook=fail-closed", "--webhook");
    rig.deployment = serde_json::from_str(&open).unwrap();
    let _open = rig.replicas::<1>();
    wait_for_scheduler(&rig, Some(DEFAULT));
}
