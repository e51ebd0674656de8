//! Guesses the groups of pods that no preset knows, from their owners, their image and labels that
//! many operators use. This module has no rules for specific vendors.

use super::candidate::MemberCandidate;
use super::siblings::Family;
use crate::api::OwnerReference;
use crate::model::{Labels, Str};

/// The last words of label keys that distinguish shards: groups that each have their own data.
const SHARD: &[&str] = &[
    "shard",
    "shard-name",
    "shard-id",
    "shard-index",
    "replset",
    "replica-set",
    "partition",
    "keyspace",
    "datacenter",
];
/// The last words of label keys that name a database.
const CLUSTER: &[&str] = &["cluster", "cluster-name"];
/// The endings of label keys that distinguish the components of one database.
const COMPONENT: &[&str] = &["component", "component-name", "process-class", "-type", "_type"];
/// Words in label keys or values that mark members which manage the others.
const MANAGING: &[&str] =
    &["master", "manager", "cluster-manager", "cluster_manager", "controller"];
/// Words in label keys or values that mark members which hold data.
const STORING: &[&str] = &["data", "broker"];
/// The recommended Kubernetes label for the name of an installation.
const INSTANCE: &str = "app.kubernetes.io/instance";
/// The name suffixes of StatefulSets whose members vote but have no data. For example, `db-arbiter`
/// belongs to the database `db`.
const ARBITER: &[&str] = &["-arbiter", "-arb", "-witness"];

/// The guessed group of a pod, and whether the pod votes in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Guess {
    pub cluster: Str,
    pub part: Str,
    /// The kind of the topmost custom resource or StatefulSet that owns the pod. In a guess from
    /// [`Guess::of_owner`], this is the kind of the pod's direct controller, or empty if it has
    /// none.
    pub controller: Str,
    pub voter: bool,
}

/// Whether the name of a StatefulSet shows that its members vote but have no data.
pub(crate) fn is_set_of_arbiters(name: &str) -> bool {
    ARBITER.iter().any(|ending| name.ends_with(ending))
}

/// Guesses the groups of a pod. The list is empty if the pod does not look like a member of a
/// database. No other pods are read, so the result does not depend on which of them are known.
pub(super) fn guesses(candidate: MemberCandidate<'_>) -> Vec<Guess> {
    let Some(root) = database(candidate) else {
        return Vec::new();
    };
    let controller = root.kind.clone();
    if !root.is_custom() {
        if let Some(Family { cluster, part, .. }) = candidate.family.cloned() {
            return vec![Guess { cluster, part, controller, voter: true }];
        }

        let stem = ARBITER.iter().find_map(|ending| root.name.strip_suffix(ending));
        let cluster = stem.map_or_else(|| root.name.clone(), Str::from);
        return vec![Guess { cluster, part: "".into(), controller, voter: true }];
    }
    let labels = candidate.labels;
    let cluster = cluster(candidate, root);
    let program = Some(&**candidate.program).filter(|program| !program.is_empty());
    let own = values(labels, CLUSTER).filter(|name| !cluster.starts_with(&***name));
    let shards = own.chain(values(labels, SHARD)).map(|value| &**value);
    let common: Vec<&str> = program.into_iter().chain(shards).collect();
    let is_sharded = values(labels, SHARD).next().is_some();
    let is_component = |key: &str| COMPONENT.iter().any(|ending| word(key).ends_with(ending));
    let components = || {
        let found =
            labels.iter().filter(|(key, value)| is_component(key) && *value != candidate.name);
        found.map(|(_, value)| value)
    };
    let roles = roles(labels);
    let parts: Vec<Vec<&str>> = match roles.is_empty() {
        false => roles.into_iter().map(|role| vec![role]).collect(),
        // Keep all pods of a shard in one group, even if their component labels differ. For
        // example, an arbiter is a separate component, but votes with the members that hold the
        // data.
        true if is_sharded => vec![Vec::new()],
        true => vec![components().map(|value| &**value).collect()],
    };
    let voter = !components().any(|value| is_without_vote(value));
    let guesses = parts.into_iter().map(|part| {
        let mut words: Vec<&str> = common.iter().copied().chain(part).collect();
        words.dedup();
        let part = words.join("/").into();
        Guess { cluster: cluster.clone(), part, controller: controller.clone(), voter }
    });
    guesses.collect()
}

impl Guess {
    /// Returns a group that is based only on the pod's owners, or on its name if it has none. It is
    /// used for pods that a policy selects, but that do not look like a database.
    pub(crate) fn of_owner(candidate: MemberCandidate<'_>) -> Self {
        let controller = candidate.owner().map(|owner| owner.kind.clone()).unwrap_or_default();
        Self { cluster: database_name(candidate), part: "".into(), controller, voter: true }
    }
}

/// Returns the database name for a pod whose labels have none: the name of the topmost custom
/// resource or StatefulSet that owns the pod, or else of its direct controller. A pod without a
/// controller gives its own name, without the number at its end.
pub(super) fn database_name(candidate: MemberCandidate<'_>) -> Str {
    match root(candidate).or(candidate.owner()) {
        Some(owner) => owner.name.clone(),
        None => stem(candidate.name),
    }
}

/// A name without the number at its end.
fn stem(name: &Str) -> Str {
    match name.rsplit_once('-') {
        Some((stem, number)) if number.parse::<u32>().is_ok() => stem.into(),
        _ => name.clone(),
    }
}

/// Returns the topmost custom resource or StatefulSet that owns the pod. Returns None if there is
/// none, or if the pod cannot be a member of a database, such as the pod of a Job.
fn database<'a>(candidate: MemberCandidate<'a>) -> Option<&'a OwnerReference> {
    let owners = candidate.owners;
    let is_any = |kind: &str| owners.iter().any(|owner| &*owner.kind == kind);
    // A Deployment without claims is probably a proxy, or the operator itself.
    if candidate.runs_once || is_any("Job") || (is_any("ReplicaSet") && !candidate.has_claims) {
        return None;
    }
    root(candidate)
}

/// The topmost owner that can be a database: a custom resource or a StatefulSet.
fn root<'a>(candidate: MemberCandidate<'a>) -> Option<&'a OwnerReference> {
    let is_root = |owner: &&&OwnerReference| owner.is_custom() || &*owner.kind == "StatefulSet";
    candidate.owners.iter().rev().find(is_root).copied()
}

/// Returns the name of the database, which is usually the name of `root`, the pod's topmost known
/// owner. Some operators create one custom resource for each member, so `root` has the name of the
/// pod. In that case, the pod's cluster or instance label is used, if it has one.
fn cluster(candidate: MemberCandidate<'_>, root: &OwnerReference) -> Str {
    let named = || values(candidate.labels, CLUSTER).next();
    let name = match root.name == *candidate.name {
        true => named().or_else(|| candidate.labels.get(INSTANCE)),
        false => None,
    };
    name.unwrap_or(&root.name).clone()
}

/// Returns the values of the labels whose keys have one of `words` after their last `/` or `.`.
fn values<'a>(labels: &'a Labels, words: &'a [&str]) -> impl Iterator<Item = &'a Str> {
    let found = labels.iter().filter(|(key, _)| words.contains(&word(key)));
    found.map(|(_, value)| value)
}

/// Returns the part of a label key after its last `/` or `.`: `shard` for `example.com/shard`.
fn word(key: &str) -> &str {
    key.rsplit(['/', '.']).next().unwrap_or(key)
}

/// Returns the fixed roles (`managers`, `data`) in labels such as `node-master: "true"` or
/// `role: cluster_manager`. Values such as `role: master` are ignored, because failovers change
/// them.
fn roles(labels: &Labels) -> Vec<&'static str> {
    let has = |words: &[&str]| {
        labels.iter().any(|(key, value)| match (word(key), &**value) {
            ("role", "master") => false,
            ("role", role) => words.contains(&role),
            (key, "true") => {
                let duty = key.strip_prefix("node-").or_else(|| key.strip_suffix("-role"));
                duty.is_some_and(|duty| words.contains(&duty))
            }
            _ => false,
        })
    };
    let roles = [("managers", has(MANAGING)), ("data", has(STORING))];
    roles.into_iter().filter(|(_, is_one)| *is_one).map(|(role, _)| role).collect()
}

fn is_without_vote(component: &str) -> bool {
    let component = component.to_ascii_lowercase();
    ["nonvot", "non-vot", "learner", "observer"].iter().any(|word| component.contains(word))
}
