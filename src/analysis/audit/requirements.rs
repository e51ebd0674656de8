//! The requirements and settings of the policy that `quorate assumptions` prints.
//!
//! A policy replaces all that Quorate knows about a database. So it must also state what reports
//! leave out because another requirement implies it, or an edit of that one would lose both.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::labels;
use crate::analysis::policy_status::policy_of;
use crate::groups::{GroupKey, Outage, Rule};
use crate::placement::{Gap, GroupStanding};
use crate::snapshot::{Group, PodInfo, Snapshot};

/// The fields of a policy that the printed one states anew. It takes over all others.
const RESTATED: [&str; 6] =
    ["selector", "namespaceSelector", "requirements", "rule", "replicationFactor", "needed"];

/// The requirement that states the rule of a group.
pub(super) fn own(snapshot: &Snapshot, group: &GroupStanding<'_>) -> Value {
    let rule = fields_of(group.rule, group.needed());
    requirement(snapshot, &group.key, &group.pods, rule)
}

/// The requirements that the group hides: those that it implies, the majorities that its policy has
/// dropped, and the copies of the data if nothing else counts them.
pub(super) fn others(snapshot: &Snapshot, group: &GroupStanding<'_>) -> Vec<Value> {
    let mut all = Vec::new();
    for (key, other) in snapshot.groups().implied_by(&group.key) {
        // What the database has answered holds beside any policy, and only for today's roles.
        let Some(definition) = other.definition().filter(|it| !it.terms.is_answered) else {
            continue;
        };
        let (size, _) = other.size(definition);
        let rule = other.rule(definition, size);
        let rule = fields_of(rule, size.saturating_sub(rule.tolerance(size)));
        all.push(requirement(snapshot, key, other, rule));
    }

    let has_copies =
        matches!(group.rule, Rule::Copies { .. }) || all.iter().any(|it| it["rule"] == "copies");
    if !has_copies && group.gaps.iter().any(|gap| matches!(gap, Gap::Copies(_))) {
        let copies = Rule::Copies { factor: group.units.size, needed: group.needed() };
        let copies = requirement(snapshot, &group.key, &group.pods, fields_of(copies, 0));
        all.push(renamed(copies, &group.key, "copies"));
    }

    for consensus in &group.overruled {
        let rule = fields_of(Rule::Majority, 0);
        let majority = requirement(snapshot, &consensus.key, &consensus.group, rule);
        all.push(renamed(majority, &consensus.key, "majority"));
    }
    all
}

/// Other fields that a policy needs to describe the group, such as `dependsOn`.
pub(super) fn settings(snapshot: &Snapshot, group: &GroupStanding<'_>) -> BTreeMap<String, Value> {
    let spec = policy_of(group).and_then(|policy| snapshot.policies().spec(&policy));
    let mut settings: BTreeMap<String, Value> =
        serde_json::from_value(json!(spec)).unwrap_or_default();
    settings.retain(|field, _| !RESTATED.contains(&&**field));

    if let Some(label) = group.pods.apart_by(&group.definition) {
        settings.insert("copiesApartBy".to_owned(), json!(label));
    }
    let own = group.dependencies.iter().filter(|one| one.key.namespace == group.key.namespace);
    let found = own.map(|one| format!("{}/{}", one.key.cluster, one.key.part));
    // Dependencies that were not found are listed too, so that the user can correct their names.
    let missing = group.gaps.iter().filter_map(|gap| match gap {
        Gap::Dependency(name) if name.is_empty() => Some("name-of-the-database".to_owned()),
        Gap::Dependency(name) => Some(name.to_string()),
        _ => None,
    });
    let names: Vec<Value> = found.chain(missing).map(|name| json!({"name": name})).collect();
    if !names.is_empty() {
        settings.entry("dependsOn".to_owned()).or_insert(json!(names));
    }
    settings
}

/// The voters, by name, and then the pending ones.
pub(super) fn pods(group: &Group) -> Vec<&PodInfo> {
    let mut pods = Vec::from_iter(group.voters().map(|one| &*one.pod));
    pods.sort_by_key(|pod| &pod.key);
    pods.extend(group.waiting.values().map(|pod| &**pod));
    pods
}

/// `needed` stands for a rule that a policy cannot name.
fn fields_of(rule: Rule, needed: u32) -> Value {
    match rule {
        Rule::Majority | Rule::MastersMajority => json!({"rule": "majority"}),
        Rule::Promotion => json!({"rule": "promotion"}),
        Rule::Untolerant => json!({"rule": "untolerant"}),
        Rule::Copies { factor, needed } => {
            json!({"rule": "copies", "replicationFactor": factor, "needed": needed})
        }
        Rule::ErasureCoding => json!({"needed": needed}),
    }
}

/// Adds the name, the pods and the outage of a group to the fields of a rule.
fn requirement(snapshot: &Snapshot, key: &GroupKey, group: &Group, mut fields: Value) -> Value {
    fields["name"] = json!(key.requirement());
    let Some(definition) = group.definition() else { return fields };
    let pods = pods(group);
    match labels::for_requirement(snapshot, key, group, &pods) {
        Some(selector) if definition.terms.subset.is_none() => fields["selector"] = selector,
        _ => fields["pods"] = pods.iter().map(|pod| json!(pod.key.name)).collect(),
    }
    if definition.terms.outage != Outage::Stops {
        fields["outage"] = json!(definition.terms.outage);
    }
    fields
}

fn renamed(mut requirement: Value, key: &GroupKey, suffix: &str) -> Value {
    requirement["name"] = json!(format!("{}-{suffix}", key.requirement()));
    requirement
}
