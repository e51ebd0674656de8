//! Tests of presets, policies, and the assignment of pods to groups.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::*;
use crate::api::{self, ClusterPlacementPolicy};
use crate::model::{Labels, Str};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/config/presets");

fn memberships(catalogue: &Catalogue, pod: &api::Pod) -> Vec<Membership> {
    let none = Labels::default();
    let owners: Vec<&api::OwnerReference> = pod.metadata.controller().into_iter().collect();
    catalogue.memberships(MemberCandidate {
        namespace: &pod.metadata.namespace,
        namespace_labels: &none,
        name: &pod.metadata.name,
        labels: &pod.metadata.labels,
        owners: &owners,
        program: &pod.spec.program(|_| false),
        has_claims: false,
        runs_once: false,
        software: None,
        replicas: None,
        first_ordinal: 0,
        family: None,
    })
}

#[test]
fn every_part_of_a_preset_states_its_copies() {
    for preset in built_in().unwrap() {
        assert!(preset.parts.iter().all(|part| part.copies.is_some()), "{}", preset.name);
    }
}

#[test]
fn every_file_of_presets_is_in_the_table_and_can_be_read() {
    let files = std::fs::read_dir(FOLDER).unwrap().map(|entry| entry.unwrap().path());
    let yaml = files.filter(|path| path.extension().is_some_and(|extension| extension == "yaml"));
    let names: BTreeSet<String> =
        yaml.map(|path| path.file_stem().unwrap().to_string_lossy().into_owned()).collect();
    let presets = built_in().unwrap();
    let known: BTreeSet<String> = presets.iter().map(|preset| preset.name.to_string()).collect();
    assert_eq!(known, names);
    assert!(presets.len() >= 30);
}

/// The expected group of one fixture, from `fixtures/expected.yaml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Expected {
    file: String,
    part: Option<Str>,
    cluster: Option<Str>,
    #[serde(default)]
    values: Vec<String>,
    votes: Option<bool>,
}

/// The pod of a fixture, or the one that its StatefulSet would make.
fn pod_of(text: &str) -> api::Pod {
    let documents: Vec<Value> = serde_saphyr::from_multiple(text).unwrap();
    let find = |kind: &str| documents.iter().find(|document| document["kind"] == kind).cloned();
    if let Some(pod) = find("Pod") {
        return serde_json::from_value(pod).unwrap();
    }
    let set: api::StatefulSet = serde_json::from_value(find("StatefulSet").unwrap()).unwrap();
    let template = set.spec.template.unwrap();
    let owner = api::OwnerReference {
        kind: "StatefulSet".into(),
        name: set.metadata.name.clone(),
        controller: Some(true),
        ..api::OwnerReference::default()
    };
    let mut pod = api::Pod { metadata: template.metadata, ..api::Pod::default() };
    pod.metadata.name = format!("{}-0", set.metadata.name).into();
    pod.metadata.owner_references = vec![owner];
    pod
}

#[test]
#[ignore = "needs QUORATE_TEST_DATA"]
fn rendered_pods_of_operators_belong_where_their_preset_says() {
    let presets = built_in().unwrap();
    let catalogue = Catalogue::new(&presets).unwrap();
    let data = std::env::var("QUORATE_TEST_DATA").unwrap();
    let fixtures = format!("{data}/public/config/presets/fixtures");
    let expected = std::fs::read_to_string(format!("{fixtures}/expected.yaml")).unwrap();
    let expected: Vec<Expected> = serde_saphyr::from_str(&expected).unwrap();
    let mut families = BTreeSet::new();
    for case in expected {
        let text = std::fs::read_to_string(format!("{fixtures}/{}", case.file)).unwrap();
        let (preset, _) = case.file.split_once('/').unwrap();
        let pod = pod_of(&text);
        let found = memberships(&catalogue, &pod);
        let Some(part) = &case.part else {
            let by_preset = found.iter().filter(|one| !one.key.preset.is_empty());
            assert_eq!(by_preset.count(), 0, "{}", case.file);
            continue;
        };
        families.insert(preset.to_owned());
        let one = found.iter().find(|one| one.definition.part == *part);
        let one = one.unwrap_or_else(|| panic!("{}: {found:?}", case.file));
        assert_eq!(&*one.key.preset, preset, "{}", case.file);
        if let Some(cluster) = &case.cluster {
            assert_eq!(one.key.cluster, *cluster, "{}", case.file);
        }
        assert!(!one.key.cluster.is_empty(), "{}", case.file);
        assert!(one.key.part.ends_with(&case.values.join("/")), "{}: {}", case.file, one.key);
        assert_eq!(Some(one.voter), case.votes, "{}", case.file);
    }
    let verified = presets.iter().filter(|preset| preset.verified.fixture.is_some());
    let verified: BTreeSet<String> = verified.map(|preset| preset.name.to_string()).collect();
    assert_eq!(families, verified);
    assert!(verified.len() >= 6);
}

/// The entry of `schemas.yaml` for one kind of custom resource.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Schema {
    kind: Str,
    group: Str,
    source: Str,
    version: Str,
    licence: Str,
    /// The type of each field, by its path.
    fields: BTreeMap<String, String>,
}

/// Adds a field to `found`, with the schema types that accept `value`. If the value is an object,
/// each of its fields is added instead.
fn typed(field: &str, value: Option<&Value>, found: &mut Vec<(String, &'static [&'static str])>) {
    let types: &[&str] = match (field.rsplit('.').next(), value) {
        (Some("topologySpreadConstraints"), _) => &["[]TopologySpreadConstraint", "[]any"],
        (Some("podAntiAffinity"), _) => &["PodAntiAffinity"],
        (Some("affinity"), _) => &["Affinity"],
        (_, Some(Value::Object(fields))) => {
            let inner = |(name, value): (&String, &Value)| {
                typed(&format!("{field}.{name}"), Some(value), found);
            };
            return fields.iter().for_each(inner);
        }
        (_, Some(Value::Bool(_))) => &["boolean"],
        (_, Some(Value::Number(_))) => &["integer", "integer or string"],
        (_, Some(Value::String(_))) => &["string"],
        _ => &["integer", "string", "object", "NodeAffinity"],
    };
    found.push((field.to_owned(), types));
}

#[test]
fn every_field_of_a_remedy_exists_in_a_released_version_of_the_operator() {
    let text = include_str!("../../tests/data/presets/schemas.yaml");
    let schemas: Vec<Schema> = serde_saphyr::from_str(text).unwrap();
    let mut unused: BTreeSet<(&Str, &str)> = BTreeSet::new();
    for Schema { kind, source, version, licence, fields, .. } in &schemas {
        assert!(![source, version, licence].iter().any(|text| text.is_empty()), "{kind}");
        unused.extend(fields.keys().map(|field| (kind, &**field)));
    }
    for preset in built_in().unwrap() {
        let of_parts = preset.parts.iter().map(|part| &part.remedy);
        let all = of_parts.flat_map(|one| {
            let inherited = one.inherited.iter().map(|inherited| &inherited.from);
            std::iter::once(one).chain(one.labelled.values()).chain(inherited)
        });
        for remedy in all {
            let custom = preset.custom_resource.as_ref().map(|own| (&own.group, &own.kind));
            let object = remedy.object.as_ref().map(|own| (&own.group, &own.kind)).or(custom);
            // Charts and StatefulSets have no CRD to check the fields against.
            let Some((group, kind)) = object.filter(|(group, _)| &***group != "apps") else {
                continue;
            };
            let schema = schemas.iter().find(|one| one.group == *group && one.kind == *kind);
            let schema = schema.unwrap_or_else(|| panic!("{}: no schema of {kind}", preset.name));
            let mut needed = Vec::new();
            for (field, value) in remedy.fields() {
                typed(field, value.as_ref(), &mut needed);
            }
            if remedy.scheduler_name.is_none() {
                let scheduler = preset.scheduler.field.iter();
                needed.extend(scheduler.map(|field| (field.to_string(), &["string"][..])));
            }
            for (field, types) in needed {
                let found = schema.fields.get(&field).map(|found| &**found);
                let fits = found.is_some_and(|found| found == "any" || types.contains(&found));
                assert!(fits, "{}: {kind} {field}: {found:?}, not {types:?}", preset.name);
                unused.retain(|(of, name)| !(*of == kind && *name == field));
            }
        }
    }
    assert_eq!(unused, BTreeSet::new());
}

#[test]
fn so_many_voters_may_be_gone() {
    let check = |rule: Rule, tolerances: [u32; 6]| {
        let found: Vec<u32> = (0..6).map(|size| rule.tolerance(size)).collect();
        assert_eq!(found, tolerances, "{rule:?}");
    };
    check(Rule::Majority, [0, 0, 0, 1, 1, 2]);
    check(Rule::MastersMajority, [0, 0, 0, 1, 1, 2]);
    check(Rule::Promotion, [0, 0, 1, 2, 3, 4]);
    check(Rule::Copies { factor: 3, needed: 2 }, [0, 0, 0, 1, 1, 1]);
    check(Rule::Copies { factor: 3, needed: 1 }, [0, 0, 1, 2, 2, 2]);
    check(Rule::ErasureCoding, [0, 0, 0, 1, 1, 1]);
    assert_eq!([6, 9, 12, 32].map(|size| Rule::ErasureCoding.tolerance(size)), [2, 3, 4, 4]);
    check(Rule::Untolerant, [0; 6]);
}

#[test]
fn the_default_patience_applies_unless_a_policy_has_its_own() {
    let of_preset = [("app", "db"), ("cnpg.io/cluster", "pg"), ("cnpg.io/podRole", "instance")];
    let mut catalogue = Presets::default().catalogue();
    for (default, own, expected) in [
        (Some("1d"), None, Some(86_400)),
        (Some("1d"), Some("0s"), Some(0)),
        (Some("0s"), None, Some(0)),
        (None, None, None),
    ] {
        let mut policies = [default, own].map(|patience| {
            let mut policy = ClusterPlacementPolicy::default();
            policy.spec.patience = patience.map(Str::from);
            policy
        });
        policies[1].spec.selector = crate::testing::selector(&of_preset[..1]);
        catalogue = catalogue.with_policies([], &policies).0;
        for labels in [&of_preset[..], &of_preset[..1]] {
            let pod = crate::testing::pod("db-0").labels(labels).build();
            let found = &memberships(&catalogue, &pod)[0].definition;
            assert_eq!(found.patience_is_set.then_some(found.patience.as_secs()), expected);
        }
    }
}
