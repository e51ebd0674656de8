//! What admission has changed in the pod of a dry run.
//!
//! Every API server adds defaults and rewrites amounts, so whole pods always differ. This compares
//! what decides where a pod runs, how much room it takes, and whether Quorate recognizes it.

use std::collections::BTreeSet;
use std::fmt;

use serde_json::Value;

use crate::api::{self, DEFAULT_SCHEDULER, is_default_scheduler};
use crate::kubernetes::untyped::items;
use crate::model::{CPU, Resources};

/// These fields of the spec have no default.
const EXACT: [&str; 5] =
    ["nodeSelector", "affinity", "topologySpreadConstraints", "nodeName", "schedulingGates"];

/// The differences between a pod as it was sent and as the API server would store it.
#[derive(Debug, PartialEq)]
pub(crate) struct Mutations {
    pub(crate) changes_scheduler: bool,
    fields: Vec<String>,
}

impl Mutations {
    /// None if nothing has changed that matters.
    pub(super) fn between(sent: &Value, stored: &Value) -> Option<Self> {
        let [old, new] = [sent, stored].map(|pod| &pod["spec"]);
        let mut fields = changed_requests(sent, stored);
        let changed = |field: &str| format!("{field} to {}", new[field]);

        let changes_scheduler = scheduler(old) != scheduler(new);
        fields.extend(changes_scheduler.then(|| changed("schedulerName")));
        fields.extend(EXACT.into_iter().filter(|field| old[field] != new[field]).map(changed));
        // A pod without a class gets the default class of the cluster.
        let class = "priorityClassName";
        fields.extend((old[class] != "" && old[class] != new[class]).then(|| changed(class)));
        let is_kept = |own| items(&new["tolerations"]).any(|other| other == own);
        fields.extend((!items(&old["tolerations"]).all(is_kept)).then(|| changed("tolerations")));
        if images(old) != images(new) {
            fields.push(format!("the images to {}", images(new).join(" and ")));
        }
        for (map, noun) in [("labels", "label"), ("annotations", "annotation")] {
            let own = sent["metadata"][map].as_object().into_iter().flatten();
            let lost = own.filter(|(key, value)| stored["metadata"][map][*key] != **value);
            fields.extend(lost.map(|(key, _)| format!("the {noun} {key}")));
        }
        (!fields.is_empty()).then_some(Self { changes_scheduler, fields })
    }
}

impl fmt::Display for Mutations {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a webhook or an admission rule changes {}", self.fields.join(", "))
    }
}

/// GKE gives ordinary pods a second profile of kube-scheduler, which counts as the default one.
fn scheduler(spec: &Value) -> &str {
    let name = spec["schedulerName"].as_str();
    name.filter(|name| !is_default_scheduler(name)).unwrap_or(DEFAULT_SCHEDULER)
}

fn images(spec: &Value) -> Vec<&str> {
    let containers = items(&spec["initContainers"]).chain(items(&spec["containers"]));
    containers.filter_map(|container| container["image"].as_str()).collect()
}

fn changed_requests(sent: &Value, stored: &Value) -> Vec<String> {
    let [Ok(old), Ok(new)] = [sent, stored].map(api::from_value::<api::Pod>) else {
        return vec!["the pod so that Quorate cannot read it".into()];
    };
    let [old, new] = [&old, &new].map(api::requests::requests);
    let names: BTreeSet<&str> = old.iter().chain(new.iter()).map(|(name, _)| name).collect();
    let changed = names.into_iter().filter(|name| old.get(name) != new.get(name));
    let text =
        |name| format!("the {name} request from {} to {}", amount(&old, name), amount(&new, name));
    changed.map(text).collect()
}

fn amount(requests: &Resources, name: &str) -> String {
    const MEBIBYTE: i64 = 1 << 20;
    match requests.get(name) {
        0 => "0".into(),
        amount if name == CPU => format!("{amount}m"),
        amount if amount % MEBIBYTE == 0 => format!("{}Mi", amount / MEBIBYTE),
        amount => amount.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[track_caller]
    fn check(path: &str, value: Value, expected: &[&str]) {
        let resources = json!({"requests": {"cpu": "1000m", "memory": "0"}});
        let sent = json!({
            "metadata": {"name": "anchor", "annotations": {"keep": "true"}},
            "spec": {
                "priorityClassName": "",
                "tolerations": [{"operator": "Exists"}],
                "containers": [{"name": "pause", "image": "pause", "resources": resources}],
            },
        });
        let mut stored = sent.clone();
        let (parent, field) = path.rsplit_once('/').unwrap();
        stored.pointer_mut(parent).unwrap()[field] = value;
        let found = Mutations::between(&sent, &stored).map(|found| found.fields);
        assert_eq!(found.unwrap_or_default(), expected);
    }

    #[test]
    fn defaults_and_harmless_additions_are_no_change() {
        check("/spec/containers/0/resources/requests/cpu", json!("1"), &[]);
        check("/spec/schedulerName", json!("default-scheduler"), &[]);
        check("/spec/schedulerName", json!("gke.io/optimize-utilization-scheduler"), &[]);
        check("/spec/priorityClassName", json!("ordinary"), &[]);
        check("/spec/tolerations", json!([{"key": "spot"}, {"operator": "Exists"}]), &[]);
        check("/metadata/annotations/team", json!("db"), &[]);
    }

    #[test]
    fn each_change_that_matters_is_named() {
        let both = ["the cpu request from 1000m to 250m", "the memory request from 0 to 2048Mi"];
        let requests = json!({"cpu": "250m", "memory": "2Gi"});
        check("/spec/containers/0/resources/requests", requests, &both);
        check("/spec/schedulerName", json!("yunikorn"), &[r#"schedulerName to "yunikorn""#]);
        check("/spec/nodeSelector", json!({"a": "b"}), &[r#"nodeSelector to {"a":"b"}"#]);
        check(
            "/spec/affinity",
            json!({"nodeAffinity": {}}),
            &[r#"affinity to {"nodeAffinity":{}}"#],
        );
        check("/spec/tolerations", json!([]), &["tolerations to []"]);
        check("/spec/containers/0/image", json!("mirror/pause"), &["the images to mirror/pause"]);
        check("/metadata/annotations", json!({}), &["the annotation keep"]);
    }
}
