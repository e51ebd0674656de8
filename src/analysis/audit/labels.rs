//! The labels by which printed policies, budgets and constraints select the members of a group.
//!
//! The labels that all members share today are not enough. Vault and operators also keep the state
//! of a pod in labels, such as `vault-sealed=false`, and a new pod does not have them yet.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::groups::{Applies, Definition, GroupKey, MemberSelector};
use crate::model::{Labels, Str};
use crate::placement::GroupStanding;
use crate::snapshot::{Group, Member, PodInfo, Snapshot};

/// The endings of label keys whose values differ from pod to pod, or from version to version.
const VARYING: [&str; 5] = ["hash", "pod-name", "pod-index", "version", "chart"];
/// The endings of label keys that hold the current state of a pod. Such a label can change even if
/// the pod template sets its initial value.
const STATES: [&str; 10] = [
    "active", "health", "leader", "master", "phase", "primary", "ready", "role", "state", "status",
];
/// Label values that suggest a changing state. They are checked only if the pod template is
/// unknown.
const SWITCHES: [&str; 4] = ["true", "false", "yes", "no"];
/// The prefixes of labels that Kubernetes copies from the node. They change when a pod moves.
const OF_NODE: [&str; 2] = ["topology.", "failure-domain."];
/// The beginning of the labels that Kubernetes recommends for the name of an application.
const RECOMMENDED: &str = "app.kubernetes.io/";

/// Returns the labels that all these pods share, and that a replacement pod is expected to have
/// too. Labels that seem to hold a pod's state, version or location are left out.
pub(super) fn lasting(
    snapshot: &Snapshot,
    definition: &Definition,
    pods: &[&PodInfo],
) -> BTreeMap<Str, Str> {
    let labels = pods.first().into_iter().flat_map(|first| first.labels.iter());
    labels
        .filter(|(key, value)| {
            pods.iter().all(|pod| {
                pod.labels.get(key) == Some(value) && lasts(snapshot, definition, pod, key, value)
            })
        })
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

/// Returns the selector for a requirement with these voters of a group. None if no label tells them
/// from the other parts of the database.
pub(super) fn for_requirement(
    snapshot: &Snapshot,
    key: &GroupKey,
    group: &Group,
    pods: &[&PodInfo],
) -> Option<Value> {
    let definition = group.definition()?;
    let shared = Some(lasting(snapshot, definition, pods)).filter(|labels| !labels.is_empty())?;
    let is_selected =
        |pod: &PodInfo| shared.iter().all(|(key, it)| pod.labels.get(key) == Some(it));
    let is_member = |uid: &Str| group.members.contains_key(uid) || group.waiting.contains_key(uid);
    // The labels of a shard tell it from the other shards.
    let parts = snapshot.groups().siblings(key).map(|(_, other)| other);
    let parts = parts.filter(|it| it.definition().is_some_and(|it| it.part != definition.part));
    let others = parts.flat_map(Group::pods).filter(|it| is_selected(it) && !is_member(&it.uid));
    let others = Vec::from_iter(others);
    let Some(first) = others.first() else { return Some(json!({"matchLabels": shared})) };

    // The others are named, so that the requirement covers a pool that is added later.
    first.labels.iter().find_map(|(key, _)| {
        let values = others.iter().map(|pod| {
            pod.labels.get(key).filter(|value| lasts(snapshot, definition, pod, key, value))
        });
        let values: BTreeSet<&Str> = values.collect::<Option<_>>()?;
        let mut own = pods.iter().filter_map(|pod| pod.labels.get(key));
        let except = json!({"key": key, "operator": "NotIn", "values": values});
        own.all(|value| !values.contains(value))
            .then(|| json!({"matchLabels": shared, "matchExpressions": [except]}))
    })
}

/// Returns the selector for a spread or anti-affinity rule in a member's pod template. Several
/// shards can share that template, so the labels that name the shard become `own_keys`, whose
/// values each pod takes from its own labels.
pub(super) fn for_template(
    snapshot: &Snapshot,
    group: &GroupStanding<'_>,
    member: &Member,
) -> MemberSelector {
    // If two groups have the same members, both use the selector of the first one, because a pod
    // can have only one spread constraint for a level.
    let uids = |group: &Group| Vec::from_iter(group.voters().map(|it| it.pod.uid.clone()));
    let groups = snapshot.groups();
    let mut same = groups.of_known(&member.pod.uid).iter().filter(|other| {
        other.definition.terms.subset.is_none()
            && groups.get(&other.key).is_some_and(|other| uids(other) == uids(&group.pods))
    });
    let definition = same.next().map_or(&group.definition, |first| &first.definition);

    let pods: Vec<_> = group.pods.voters().map(|voter| &*voter.pod).collect();
    let mut labels = lasting(snapshot, definition, &pods);
    if is_named(definition, &member.pod) {
        let demanded = definition.selector.equalities().map(|(key, _)| key);
        let keys: Vec<&Str> =
            definition.cluster.iter().chain(&definition.parts).chain(demanded).collect();
        labels.retain(|key, _| keys.contains(&key));
    }
    // Only its role tells the pooler of Crunchy from the instances, and that role never changes.
    if definition.terms.applies == Applies::BeforeDatabase {
        let roles = member.pod.labels.iter().filter(|(key, _)| key.ends_with("/role"));
        labels.extend(roles.map(|(key, value)| (key.clone(), value.clone())));
    }
    // If a part of the database, such as a node pool, is configured in its own object, it has its
    // own pod template. The selector can then use a fixed value for the label that names that
    // object, so leave that label out of `own_keys`.
    let object = definition.remedy.of(&member.pod.labels).object.as_ref();
    let own = object.and_then(|object| object.name.as_ref());
    let parts =
        definition.parts.iter().filter(|key| labels.contains_key(*key) && Some(*key) != own);
    MemberSelector { own_keys: parts.cloned().collect(), labels: Labels::from(labels) }
}

fn lasts(
    snapshot: &Snapshot,
    definition: &Definition,
    pod: &PodInfo,
    key: &Str,
    value: &Str,
) -> bool {
    let template = snapshot.groups().labels_in_template(pod);
    let is_role = definition.role.as_ref().is_some_and(|role| role.key == *key);
    if is_role || template.is_some_and(|template| template.get(key) != Some(value)) {
        return false;
    }
    let selected = definition.selector.requirements().iter().map(|requirement| &requirement.key);
    let mut known = selected.chain(&definition.cluster).chain(&definition.parts);
    let name = key.to_ascii_lowercase();
    let ends = |words: &[&str]| words.iter().any(|word| name.ends_with(word));
    if definition.member.as_ref() == Some(key)
        || ends(&VARYING)
        || OF_NODE.iter().any(|prefix| key.starts_with(prefix))
    {
        return false;
    }
    if known.any(|known| known == key) {
        return true;
    }
    match template {
        // Labels that look like a changing state are left out, except `role` in the template of a
        // StatefulSet without an owner. There, it is a fixed label that distinguishes these pods
        // from those of another StatefulSet.
        Some(_) => !ends(&STATES) || name == "role" && snapshot.groups().owners(pod).len() == 1,
        None if is_named(definition, pod) => key.starts_with(RECOMMENDED),
        None => !ends(&STATES) && !SWITCHES.contains(&&**value),
    }
}

/// Whether the pod has the label that, according to `definition`, holds the name of its database.
/// The label can be missing if the operator's release uses other label keys than the preset
/// expects.
fn is_named(definition: &Definition, pod: &PodInfo) -> bool {
    definition.cluster.as_ref().is_some_and(|cluster| pod.labels.contains_key(cluster))
}
