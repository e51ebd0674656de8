//! Generates admission policies that set ("stamp") Quorate's `schedulerName` on pods whose
//! operators cannot set it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::preset::{Preset, PresetPart};
use crate::api::DEFAULT_SCHEDULERS;
use crate::model::{LabelSelector, LabelSelectorRequirement, Str};

/// The key and the value of the namespace label that turns the admission policies on for a
/// namespace.
pub(crate) const NAMESPACE_LABEL: (&str, &str) = ("quorate.dev/schedule", "enabled");
/// The admission policies do not change pods that have this label, whatever its value.
pub(crate) const BREAK_GLASS_LABEL: &str = "quorate.dev/break-glass";

/// The changes that the admission policies make to a new pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stamp {
    pub scheduler_name: Str,
    /// The node labels for which pods get a topology spread constraint. Unlike Quorate's own rules,
    /// these constraints are visible to cluster autoscalers.
    pub spread: Vec<Str>,
}

/// Returns a MutatingAdmissionPolicy and its binding for each kind of pod that the preset knows.
/// Pods that mount a new member's claim before the member does, such as init Jobs, get a separate
/// policy.
pub fn manifests(preset: &Preset, stamp: &Stamp) -> Vec<Value> {
    let mut manifests = Vec::new();
    for (index, part) in preset.parts.iter().enumerate() {
        // Two parts of a preset can select the same pods, which need only one policy.
        let mut before = preset.parts[..index].iter();
        if before.any(|other| other.selector == part.selector) {
            continue;
        }
        let name = format!("quorate-{}-{}", preset.name, part.name);
        let Some(first) = &part.first_consumers else {
            let policy = policy(&name, part, &part.selector, &part.selector, stamp);
            manifests.extend([policy, binding(&name)]);
            continue;
        };
        // Add no spread constraint to the members themselves. An earlier pod, such as an init Job,
        // mounts each claim first, and so decides the zone of the volume. A constraint on the
        // members would come too late, and could forbid that zone.
        let no_spread = Stamp { spread: Vec::new(), ..stamp.clone() };
        let members = policy(&name, part, &part.selector, &part.selector, &no_spread);
        manifests.extend([members, binding(&name)]);
        let name = format!("quorate-{}-first-{}", preset.name, part.name);
        let counted = members_and(part, first);
        manifests.extend([policy(&name, part, first, &counted, stamp), binding(&name)]);
    }
    manifests
}

/// Returns a selector that matches both the members and the Jobs that mount their claims first.
/// Spread constraints ignore finished Jobs, so a selector for the Jobs alone would not show where
/// members already run. A selector has no "or", so this one uses the label keys that both have.
fn members_and(part: &PresetPart, first: &LabelSelector) -> LabelSelector {
    let mut members = required_labels(&part.selector);
    if let Some(key) = &part.member {
        members.entry(key).or_default();
    }
    let first = required_labels(first);
    let both = members.iter().filter_map(|(key, own)| Some((*key, own, first.get(*key)?)));
    let requirement = |(key, own, other): (&Str, &BTreeSet<&Str>, &BTreeSet<&Str>)| {
        let any = own.is_empty() || other.is_empty();
        LabelSelectorRequirement {
            key: key.clone(),
            operator: if any { "Exists" } else { "In" }.into(),
            values: if any { Vec::new() } else { (own | other).into_iter().cloned().collect() },
        }
    };
    LabelSelector { match_expressions: both.map(requirement).collect(), ..LabelSelector::default() }
}

/// Returns the label keys that a selector requires, each with its allowed values. An empty set
/// allows any value.
fn required_labels(selector: &LabelSelector) -> BTreeMap<&Str, BTreeSet<&Str>> {
    let labels = selector.match_labels.iter().map(|(key, value)| (key, BTreeSet::from([value])));
    let requirements = selector.match_expressions.iter();
    let positive = requirements.filter(|one| matches!(&*one.operator, "In" | "Exists"));
    positive.map(|one| (&one.key, one.values.iter().collect())).chain(labels).collect()
}

/// Returns the admission policy for the pods that match `selector`, which belong to one part of a
/// preset. Its spread constraints count the pods that match `counted`.
fn policy(
    name: &str,
    part: &PresetPart,
    selector: &LabelSelector,
    counted: &LabelSelector,
    stamp: &Stamp,
) -> Value {
    let scheduler = text(&stamp.scheduler_name);
    let name_it = json!({
        "patchType": "ApplyConfiguration",
        "applyConfiguration": {
            "expression": format!("Object{{spec: Object.spec{{schedulerName: {scheduler}}}}}"),
        },
    });
    // Spread constraints are added with a JSONPatch. An ApplyConfiguration may not write atomic
    // values, such as their selectors.
    let spread = stamp.spread.iter().filter_map(|key| spread(part, counted, key)).map(
        |expression| json!({"patchType": "JSONPatch", "jsonPatch": {"expression": expression}}),
    );
    let mutations = std::iter::once(name_it).chain(spread);
    let unnamed = format!(
        "!has(object.spec.schedulerName) || object.spec.schedulerName in [{}]",
        DEFAULT_SCHEDULERS.map(text).join(", ")
    );
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "MutatingAdmissionPolicy",
        "metadata": {"name": name},
        "spec": {
            // If the policy fails, reject the pod. Otherwise, another scheduler would place it.
            "failurePolicy": "Fail",
            "reinvocationPolicy": "Never",
            // This field is atomic, so a default that the API server added would look like drift.
            "matchConstraints": {
                "matchPolicy": "Equivalent",
                "namespaceSelector": {},
                "objectSelector": object_selector(selector),
                "resourceRules": [{
                    "apiGroups": [""], "apiVersions": ["v1"],
                    "operations": ["CREATE"], "resources": ["pods"], "scope": "*",
                }],
            },
            "matchConditions": [{"name": "names-no-scheduler", "expression": unnamed}],
            "mutations": mutations.collect::<Vec<_>>(),
        },
    })
}

fn binding(name: &str) -> Value {
    let (key, value) = NAMESPACE_LABEL;
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "MutatingAdmissionPolicyBinding",
        "metadata": {"name": name},
        "spec": {
            "policyName": name,
            "matchResources": {
                "matchPolicy": "Equivalent",
                "namespaceSelector": {"matchLabels": {key: value}},
                "objectSelector": {},
            },
        },
    })
}

/// Returns the selector as JSON, extended to exclude pods with the break-glass label.
fn object_selector(selector: &LabelSelector) -> Value {
    let own = selector.match_expressions.iter().map(|requirement| json!(requirement));
    let no_break_glass = json!({"key": BREAK_GLASS_LABEL, "operator": "DoesNotExist"});
    let expressions: Vec<Value> = own.chain([no_break_glass]).collect();
    let mut written = Map::new();
    if !selector.match_labels.is_empty() {
        written.insert("matchLabels".to_owned(), json!(selector.match_labels));
    }
    written.insert("matchExpressions".to_owned(), json!(expressions));
    Value::Object(written)
}

/// Returns a CEL expression that adds a spread constraint for the pods of one group, unless the pod
/// already has one for the node label `key`.
///
/// Returns None if no pod label names the database, because the constraint would then spread all
/// databases of the namespace as if they were one. The constraint ignores domains whose nodes are
/// all tainted. Otherwise, after a zone fails, members could not restart in the other zones.
fn spread(part: &PresetPart, selector: &LabelSelector, key: &Str) -> Option<String> {
    let cluster = part.cluster.as_ref()?;
    let same: Vec<&Str> = std::iter::once(cluster).chain(&part.part).collect();
    let object = "Object.spec.topologySpreadConstraints";
    let keys: Vec<String> = same.iter().map(|key| text(key)).collect();
    let key = text(key);
    let keys = keys.join(", ");
    let selector = selector_expression(selector, &same);
    let constraint = format!(
        "{object}{{maxSkew: 1, topologyKey: {key}, whenUnsatisfiable: 'DoNotSchedule', \
         nodeTaintsPolicy: 'Honor', matchLabelKeys: [{keys}], \
         labelSelector: {object}.labelSelector{selector}}}"
    );
    let list = "object.spec.topologySpreadConstraints";
    let path = "/spec/topologySpreadConstraints";
    Some(format!(
        "!has({list}) ? [JSONPatch{{op: 'add', path: '{path}', value: [{constraint}]}}] : \
         {list}.exists(c, c.topologyKey == {key}) ? [] : \
         [JSONPatch{{op: 'add', path: '{path}/-', value: {constraint}}}]"
    ))
}

/// Returns the selector as a CEL expression, leaving out the label keys in `without`. These keys go
/// into `matchLabelKeys`, for which the API server adds the pod's own values.
fn selector_expression(selector: &LabelSelector, without: &[&Str]) -> String {
    let kept = |key: &Str| !without.contains(&key);
    let labels = selector.match_labels.iter().filter(|(key, _)| kept(key));
    let labels: Vec<String> =
        labels.map(|(key, value)| format!("{}: {}", text(key), text(value))).collect();
    let requirements = selector.match_expressions.iter().filter(|one| kept(&one.key));
    let requirements: Vec<String> = requirements
        .map(|one| {
            let values: Vec<String> = one.values.iter().map(|value| text(value)).collect();
            let values = match values.is_empty() {
                true => String::new(),
                false => format!(", values: [{}]", values.join(", ")),
            };
            let object = "Object.spec.topologySpreadConstraints.labelSelector.matchExpressions";
            let key = text(&one.key);
            let operator = text(&one.operator);
            format!("{object}{{key: {key}, operator: {operator}{values}}}")
        })
        .collect();
    let mut fields = Vec::new();
    if !labels.is_empty() {
        fields.push(format!("matchLabels: {{{}}}", labels.join(", ")));
    }
    if !requirements.is_empty() {
        fields.push(format!("matchExpressions: [{}]", requirements.join(", ")));
    }
    format!("{{{}}}", fields.join(", "))
}

/// Quotes a text as a CEL string literal.
fn text(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::groups::built_in;

    const PRESET: &str = "
name: shards
title: Shards
parts:
- name: shard
  match:
    matchLabels: {app: db}
    matchExpressions:
    - {key: db/shard, operator: Exists}
    - {key: tier, operator: NotIn, values: [proxy, backup]}
  cluster: db/cluster
  part: [db/shard]
  rule: majority
  why: it votes
- name: primaries
  match:
    matchLabels: {app: db}
    matchExpressions:
    - {key: db/shard, operator: Exists}
    - {key: tier, operator: NotIn, values: [proxy, backup]}
  rule: mastersMajority
  why: they vote, too
- name: store
  match: {matchLabels: {app: store}}
  firstConsumers: {matchLabels: {app: store-prepare}}
  cluster: db/cluster
  rule: majority
  why: Jobs format the disks
- name: proxy
  match: {matchLabels: {app: proxy}}
  rule: nMinusOne
  why: any will do
scheduler: {none: true}
defaultPlacement: none
verified: {by: source, release: v1}
";

    fn manifests_of(spread: &[&str]) -> Vec<Value> {
        let spread = spread.iter().map(|key| Str::from(*key)).collect();
        let stamp = Stamp { scheduler_name: "quorate".into(), spread };
        manifests(&Preset::parse("shards", PRESET).unwrap(), &stamp)
    }

    #[test]
    fn each_selector_gets_a_policy_and_its_binding() {
        let manifests = manifests_of(&[]);
        let names: Vec<_> = manifests.iter().map(|one| one["metadata"]["name"].as_str()).collect();
        let expected = ["shard", "store", "first-store", "proxy"];
        let expected = expected.map(|part| format!("quorate-shards-{part}"));
        assert_eq!(names, expected.iter().flat_map(|name| [Some(&**name); 2]).collect::<Vec<_>>());
        let spec = &manifests[0]["spec"];
        assert_eq!(
            spec["matchConstraints"]["objectSelector"],
            json!({"matchLabels": {"app": "db"}, "matchExpressions": [
                {"key": "db/shard", "operator": "Exists"},
                {"key": "tier", "operator": "NotIn", "values": ["proxy", "backup"]},
                {"key": "quorate.dev/break-glass", "operator": "DoesNotExist"},
            ]})
        );
        let mutations = spec["mutations"].as_array().unwrap();
        let expression = &mutations[0]["applyConfiguration"]["expression"];
        assert_eq!(expression, "Object{spec: Object.spec{schedulerName: 'quorate'}}");
        assert_eq!((mutations.len(), &manifests[1]["spec"]["policyName"]), (1, &names[0].into()));
    }

    #[test]
    fn a_spread_constraint_counts_the_pods_of_one_group() {
        let manifests = manifests_of(&["topology.kubernetes.io/zone"]);
        let mutations = manifests[0]["spec"]["mutations"].as_array().unwrap();
        let expression = mutations[1]["jsonPatch"]["expression"].as_str().unwrap();
        for part in [
            "exists(c, c.topologyKey == 'topology.kubernetes.io/zone') ? [] : ",
            "nodeTaintsPolicy: 'Honor', matchLabelKeys: ['db/cluster', 'db/shard']",
            "labelSelector{matchLabels: {'app': 'db'}, matchExpressions: [",
            "matchExpressions{key: 'tier', operator: 'NotIn', values: ['proxy', 'backup']}]}",
        ] {
            assert!(expression.contains(part), "{part}: {expression}");
        }
        // The API server refuses a key that is in both `matchLabelKeys` and the selector.
        assert!(!expression.contains("key: 'db/shard'"), "{expression}");
        // Proxies get no spread constraint, because no label names their database.
        assert_eq!(manifests[6]["spec"]["mutations"].as_array().unwrap().len(), 1);
    }

    #[test]
    fn members_are_not_kept_from_the_zone_that_a_job_has_chosen_for_them() {
        let manifests = manifests_of(&["topology.kubernetes.io/zone"]);
        let mutations = |place: usize| manifests[place]["spec"]["mutations"].as_array().unwrap();
        assert_eq!((mutations(2).len(), mutations(4).len()), (1, 2));
        let expression = mutations(4)[1]["jsonPatch"]["expression"].as_str().unwrap();
        // The Job's constraint also selects the members, because finished Jobs are not counted.
        let counted = "{key: 'app', operator: 'In', values: ['store', 'store-prepare']}]}";
        assert!(expression.contains(counted), "{expression}");
        let selector = &manifests[4]["spec"]["matchConstraints"]["objectSelector"];
        assert_eq!(selector["matchLabels"], json!({"app": "store-prepare"}));
    }

    #[test]
    fn constraints_on_jobs_count_the_members_but_not_the_other_pods_of_the_cluster() {
        let presets = built_in().unwrap();
        let parts = presets.iter().flat_map(|preset| &preset.parts);
        let counted =
            parts.filter_map(|part| Some(members_and(part, part.first_consumers.as_ref()?)));
        let counted: Vec<LabelSelector> = counted.collect();
        assert!(counted.iter().all(|one| !one.match_expressions.is_empty()), "{counted:?}");
        let preset = presets.iter().find(|preset| preset.name == "cloudnative-pg").unwrap();
        let part = &preset.parts[0];
        let counted = members_and(part, part.first_consumers.as_ref().unwrap()).compile().unwrap();
        let counts = |labels: &[(&str, &str)]| counted.matches(&labels.iter().copied().collect());
        assert!(counts(&[("cnpg.io/instanceName", "pg-1"), ("cnpg.io/podRole", "instance")]));
        assert!(counts(&[("cnpg.io/instanceName", "pg-2"), ("cnpg.io/jobRole", "join")]));
        assert!(!counts(&[("cnpg.io/poolerName", "pg-rw"), ("cnpg.io/podRole", "pooler")]));
    }

    #[test]
    fn texts_of_cel_are_quoted() {
        assert_eq!(text("it's \\"), "'it\\'s \\\\'");
    }

    #[test]
    fn names_of_all_policies_are_names_of_objects_and_none_is_there_twice() {
        let stamp = Stamp { scheduler_name: "quorate".into(), spread: Vec::new() };
        let mut names = BTreeSet::new();
        for preset in built_in().unwrap() {
            for manifest in manifests(&preset, &stamp) {
                let name = manifest["metadata"]["name"].as_str().unwrap().to_owned();
                let valid = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
                assert!(name.chars().all(valid) && name.len() <= 63, "{name}");
                let kind = manifest["kind"].to_string();
                assert!(names.insert((kind, name)), "{manifest}");
            }
        }
    }
}
