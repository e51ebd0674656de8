//! With an autoscaler, `check` and `fix` lead to anti-affinity for hosts and to a budget.

use serde_json::json;

use crate::clusters::objects::{PATCH, autoscaled};
use crate::command::Dump;

const LACKS_RULE: &str = "no required anti-affinity for hosts protects shop/locks";

#[test]
fn check_names_what_a_database_lacks_until_it_has_it() {
    Dump::of("outages/healthy").ask("check").omits("autoscaler");
    Dump::of("outages/healthy").ask("fix locks --commands").omits(PATCH);

    let mut dump = autoscaled("healthy");
    dump.ask("check")
        .exits(0)
        .says(LACKS_RULE)
        .says("no PodDisruptionBudget")
        .says("fix shop/locks");
    dump.ask("fix locks --commands").says(PATCH).says("create poddisruptionbudget");

    for pod in dump.all("Pod") {
        pod["metadata"]["labels"]["helm.sh/chart"] = json!("etcd-5.3.2");
    }
    dump.ask("fix locks --commands").says(PATCH).omits("etcd-5.3.2");

    let selector = json!({"matchLabels": {"app": "locks"}});
    for pod in dump.all("Pod") {
        let apart = &mut pod["spec"]["affinity"]["podAntiAffinity"];
        apart["requiredDuringSchedulingIgnoredDuringExecution"] =
            json!([{"topologyKey": "kubernetes.io/hostname", "labelSelector": selector}]);
    }
    dump.ask("check").omits(LACKS_RULE).says("no PodDisruptionBudget");
    dump.0.push(json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
        "metadata": {"name": "locks", "namespace": "shop"},
        "spec": {"selector": selector, "maxUnavailable": 1},
    }));
    dump.ask("check").omits("autoscaler:");
}

#[test]
fn the_autoscaler_of_openshift_is_known_by_its_container() {
    let with_container = |name: &str| {
        let mut dump = Dump::of("outages/healthy");
        let image = "quay.io/openshift-release-dev/ocp-v4.0-art-dev@sha256:aaaa";
        dump.0.push(json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "default", "namespace": "openshift-machine-api"},
            "spec": {"nodeName": "a1", "containers": [{"name": name, "image": image}]},
        }));
        dump.ask("check")
    };
    with_container("cluster-autoscaler").says(LACKS_RULE);
    with_container("cluster-autoscaler-operator").omits(LACKS_RULE);
}
