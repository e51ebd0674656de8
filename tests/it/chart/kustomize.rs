//! The manifests in `deploy/` are generated from the chart.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{check_generated, render};

/// Kustomize creates the ConfigMap itself, and has no hooks.
const VALUES: [&str; 2] = ["image.repository=\"quorate\"", "existingConfigMap=\"quorate-config\""];
const HOOKS: [&str; 2] = ["lease.yaml", "tests/configuration.yaml"];

#[test]
#[ignore = "needs Kubernetes"]
fn the_kustomization_has_the_objects_of_the_chart() {
    let mut files: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (source, manifest) in render(&VALUES) {
        if !HOOKS.contains(&&*source) {
            files.entry(source).or_default().push(manifest);
        }
    }
    for (name, manifests) in &files {
        let text = manifests.join("---\n");
        let text = format!("# Generated from chart/templates/{name}.\n{text}");
        check_generated(&format!("deploy/{name}"), &text);
    }

    let kustomization = include_str!("../../../deploy/kustomization.yaml");
    let kustomization: Value = serde_saphyr::from_str(kustomization).unwrap();
    let mut listed: Vec<&str> = kustomization["resources"]
        .as_array()
        .unwrap()
        .iter()
        .map(|name| name.as_str().unwrap())
        .filter(|name| !name.starts_with("chart/crds/") && *name != "namespace.yaml")
        .collect();
    listed.sort_unstable();
    assert_eq!(listed, files.keys().collect::<Vec<_>>());
}
