//! What the chart knows about presets is generated from `config/presets/`.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;

use quorate::internal::groups::admission::{self, Stamp};
use quorate::internal::groups::{Catalogue, built_in};
use quorate::internal::placement::ZONE;
use serde_json::{Value, json};

use super::{check_generated, objects};
use crate::command::quorate;

const HEADER: &str = "# Generated from config/presets: what `quorate presets admission \
    --with-spread` prints for each\n# preset, and the custom resources that `quorate presets rbac` \
    lists.\n";

#[test]
fn the_chart_has_the_policies_and_permissions_of_the_presets() {
    let stamp = Stamp { scheduler_name: "quorate".into(), spread: vec![ZONE.into()] };
    let mut policies = BTreeMap::new();
    let mut resources = BTreeMap::new();
    for preset in built_in().unwrap() {
        if preset.scheduler.none {
            policies.insert(preset.name.clone(), admission::manifests(&preset, &stamp));
        }
        let mut groups: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for kind in Catalogue::new(slice::from_ref(&preset)).unwrap().declaring_kinds() {
            groups.entry(kind.group).or_default().insert(kind.plural);
        }
        if !groups.is_empty() {
            resources.insert(preset.name.clone(), groups);
        }
    }
    let known = json!({"admission": policies, "customResources": resources});
    let text = serde_saphyr::to_string(&known).unwrap();
    check_generated("deploy/chart/files/presets.yaml", &format!("{HEADER}{text}"));
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_chart_creates_what_the_commands_print() {
    check(&["presets", "admission"], &["admission={\"enabled\": true}"]);
    check(
        &["presets", "admission", "--with-spread", "--scheduler-name=db"],
        &[
            "admission={\"enabled\": true, \"spread\": true}",
            "config={\"profiles\": [{\"schedulerName\": \"db\"}]}",
        ],
    );
}

/// Compares the admission policies, without the labels of the chart.
fn check(command: &[&str], values: &[&str]) {
    let printed = String::from_utf8(quorate(command).stdout).unwrap();
    let printed: Vec<Value> = serde_saphyr::from_multiple(&printed).unwrap();
    let image = ["image.repository=\"quorate\""];
    let mut created = objects(&[&image[..], values].concat());
    created.retain(|object| object["kind"].as_str().unwrap().starts_with("Mutating"));
    for object in &mut created {
        object["metadata"].as_object_mut().unwrap().remove("labels").unwrap();
    }
    let sorted = |mut objects: Vec<Value>| {
        objects.sort_by_key(|object| (object["kind"].to_string(), object["metadata"].to_string()));
        objects
    };
    assert!(!printed.is_empty());
    assert_eq!(sorted(created), sorted(printed));
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_scheduler_and_the_audit_load_the_presets_of_the_user() {
    let text = "name: own\ntitle: '{{ Own }}'\n";
    let presets = format!("presets={}", json!({"own": text}));
    let created = objects(&["image.repository=\"quorate\"", "audit={\"enabled\": true}", &presets]);
    let files = created.iter().find(|object| object["data"]["own.yaml"] == text).unwrap();

    let of_kind = |kind: &str| created.iter().find(|object| object["kind"] == kind).unwrap();
    for template in
        [&of_kind("Deployment")["spec"], &of_kind("CronJob")["spec"]["jobTemplate"]["spec"]]
    {
        let spec = &template["template"]["spec"];
        let container = &spec["containers"][0];
        let named = |list: &Value| {
            list.as_array().unwrap().iter().find(|one| one["name"] == "presets").unwrap().clone()
        };
        assert_eq!(named(&spec["volumes"])["configMap"]["name"], files["metadata"]["name"]);
        let flag = format!(
            "--presets={}",
            named(&container["volumeMounts"])["mountPath"].as_str().unwrap()
        );
        assert!(container["args"].as_array().unwrap().contains(&json!(flag)), "{container}");
    }
}
