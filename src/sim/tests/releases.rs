//! Fields and rules of recent releases of Kubernetes. The answers are read from its source.

use serde_json::{Value, json};

use super::holds::{SECOND, events};
use super::site::{Site, host};
use crate::api::{Kind, Pod, decode::from_json};
use crate::placement::HOST;
use crate::testing::{PodBuilder, pod};

/// Only the node `c1`, with 4 CPUs, has this version and these features.
fn upgrade(site: &mut Site, version: &str, features: &[&str]) {
    let mut node = json!(host("c1", "4").build());
    node["status"]["nodeInfo"] = json!({"kubeletVersion": version});
    node["status"]["declaredFeatures"] = json!(features);
    site.see_json(Some(Kind::Node), node);
}

/// The pod goes through JSON twice, as in a recording.
fn written(name: &str, spec: Value, status: Value) -> PodBuilder {
    let read: Pod = from_json(&json!({"spec": spec, "status": status}).to_string()).unwrap();
    let read: Pod = from_json(&json!(read).to_string()).unwrap();
    pod(name).with(|pod| (pod.spec, pod.status) = (read.spec, read.status))
}

fn place(site: &mut Site, pod: PodBuilder) -> String {
    site.set(pod.scheduler_name("quorate"));
    site.pass(10 * SECOND);
    site.node_of("p").to_string()
}

fn for_c1(cpus: &str) -> PodBuilder {
    pod("p").requests(&[("cpu", cpus)]).node_selector(&[(HOST, "c1")]).priority(9)
}

#[test]
fn new_fields_need_the_features_of_nodes() {
    let oci = json!({"securityContext": {"seccompProfile": {"type": "OCI"}}});
    let cgroups = json!({"securityContext": {"cgroupOptions": {"mountMode": "Writable"}}});
    let sources = json!({"sources": [{}, {"podCertificate": {"keyType": "MLDSA44"}}]});
    for (feature, spec) in [
        ("SecurityProfileOCI", json!({"initContainers": [oci]})),
        ("SecurityProfileOCI", oci),
        ("CgroupOptions", json!({"containers": [cgroups]})),
        ("CgroupNamespacesSupport", json!({"containers": [{"hostCgroupNamespace": false}]})),
        ("NetworkIsolatedPods", json!({"podNetwork": "Isolated"})),
        ("PerPodPIDLimit", json!({"resources": {"limits": {"pids": "2048"}}})),
        ("PodCertificateMLDSA", json!({"volumes": [{"projected": sources}]})),
    ] {
        let mut site = Site::new(None);
        assert_eq!(place(&mut site, written("p", spec, Value::Null)), "", "{feature}");
        upgrade(&mut site, "", &[feature]);
        site.pass(SECOND);
        assert_eq!(site.node_of("p"), "c1", "{feature}");
    }
}

#[test]
fn the_event_names_an_unknown_field_of_a_rule() {
    let spread = json!([{"maxSkew": 1, "labelSelector": {"new": 1}}]);
    for (path, spec) in [
        ("tolerations[1].new", json!({"tolerations": [{}, {"operator": "Exists", "new": 1}]})),
        ("affinity.nodeAffinity.new", json!({"affinity": {"nodeAffinity": {"new": {}}}})),
        ("Constraints[0].labelSelector.new", json!({"topologySpreadConstraints": spread})),
    ] {
        let mut site = Site::new(None);
        assert_eq!(place(&mut site, written("p", spec, Value::Null)), "");
        assert!(events(&site, "FailedScheduling")[0].contains(path), "{path}");
    }
    let elsewhere = json!({"new": 1, "containers": [{"affinity": 1}]});
    assert_ne!(place(&mut Site::new(None), written("p", elsewhere, Value::Null)), "");
}

#[test]
fn overhead_counts_once_from_1_38_on() {
    for (version, node) in [("v1.37.2", ""), ("v1.38.0-gke.1", "c1")] {
        let mut site = Site::new(None);
        let status =
            json!({"allocatedResources": {"cpu": 2}, "resources": {"requests": {"cpu": 2}}});
        site.set(written("old", json!({"overhead": {"cpu": 1}}), status).priority(9).on("c1"));
        upgrade(&mut site, version, &[]);
        assert_eq!(place(&mut site, for_c1("2")), node);
    }
}

#[test]
fn a_budget_with_an_empty_selector_counts_from_1_38_on() {
    for (version, victim) in [("v1.37.2", "covered"), ("v1.38.0", "other")] {
        let mut site = Site::new(None);
        upgrade(&mut site, version, &[]);
        let budget = json!({"metadata": {"name": "b", "namespace": "x"}, "spec": {"selector": {}}});
        site.see_json(Some(Kind::PodDisruptionBudget), budget);
        site.set(pod("covered").namespace("x").requests(&[("cpu", "2")]).on("c1"));
        site.set(pod("other").priority(1).requests(&[("cpu", "2")]).on("c1"));
        place(&mut site, for_c1("2"));
        assert_eq!(site.evicted(), [victim]);
    }
}

#[test]
fn the_requests_of_a_whole_pod_are_scored_from_1_38_on() {
    for (version, takes_small_node) in [("v1.37.2", true), ("v1.38.0", false)] {
        let mut site = Site::new(None);
        upgrade(&mut site, version, &[]);
        for node in ["a1", "a2", "b1"] {
            site.set(pod(node).requests(&[("cpu", "1")]).on(node));
        }
        let pod = written("p", json!({"resources": {"requests": {"cpu": 3}}}), Value::Null);
        assert_eq!(place(&mut site, pod) == "c1", takes_small_node);
    }
}

#[test]
fn no_part_of_a_group_with_the_disruption_mode_all_is_evicted() {
    for (mode, victims) in [("single", 1), ("all", 0)] {
        let mut site = Site::new(None);
        upgrade(&mut site, "", &[]);
        let metadata = json!({"name": "job", "namespace": "default"});
        let group = json!({"metadata": metadata, "spec": {"disruptionMode": {mode: {}}}});
        site.see_json(Some(Kind::PodGroup), group);
        for node in ["a1", "c1"] {
            let spec = json!({"schedulingGroup": {"podGroupName": "job"}});
            site.set(written(node, spec, Value::Null).requests(&[("cpu", "4")]).on(node));
        }
        place(&mut site, for_c1("1"));
        assert_eq!(site.evicted().len(), victims);
    }
}
