//! Creates the missing pods of a cluster, as its controllers would.

mod claims;
mod numbers;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;
use xxhash_rust::xxh3::xxh3_64;

pub(crate) use self::claims::bind_named;
pub(crate) use self::numbers::{ExpandError, too_many_members, wrong_replicas};
use crate::api::creation::{add_labels, admit_claim, owner_reference, pod_of_set, pod_of_template};
use crate::api::decode::Objects;
use crate::api::workload::{JobStatus, WorkloadSpec};
use crate::api::{self, Object, ObjectMeta, OwnerReference, PodTemplate};
use crate::model::{
    CORDONED, NO_EXECUTE, NO_SCHEDULE, NODE_NAME_FIELD, NodeSelector, NodeSelectorRequirement,
    NodeSelectorTerm, PodKey, Str, Toleration,
};
use crate::plugins::eligibility::{RequiredNodeAffinity, has_untolerated_taint};

/// The label that separates the pods of a Deployment's ReplicaSets.
const TEMPLATE_HASH: &str = "pod-template-hash";

/// The pods that the controllers of a cluster would still create, in the order of the objects.
///
/// Also adds the missing ReplicaSets of Deployments, and the claims of the pending pods of
/// StatefulSets. Pods and claims have the defaults that the API server would give them.
pub fn missing_pods(objects: &mut Objects) -> Result<Vec<api::Pod>, ExpandError> {
    numbers::check(objects)?;
    let sets = missing_sets(objects);
    objects.replica_sets.extend(sets);

    let existing = Existing::new(&objects.pods);
    let mut pods = Vec::new();
    for set in &objects.stateful_sets {
        pods.extend(existing.stateful_set(set));
    }
    for set in &objects.replica_sets {
        pods.extend(existing.replica_set(set));
    }
    for job in &objects.jobs {
        pods.extend(existing.job(job));
    }
    for set in &objects.daemon_sets {
        pods.extend(existing.daemon_set(set, &objects.nodes));
    }
    let claims = claims::missing(objects);
    objects.persistent_volume_claims.extend(claims);
    // Kubernetes also gives the default class to an older claim that has no volume yet.
    let claims = objects.persistent_volume_claims.iter_mut();
    for claim in claims.filter(|claim| claim.spec.volume_name.is_empty()) {
        admit_claim(claim, &objects.storage_classes);
    }
    pods.iter_mut().for_each(|pod| objects.admit_new(pod));
    Ok(pods)
}

/// The same, but leaves out the workloads that ask for too many pods, so that one tenant does not
/// end the answer for all. Also returns their names.
pub(crate) fn missing_pods_within_limits(
    objects: &mut Objects,
) -> Result<(Vec<api::Pod>, Vec<String>), ExpandError> {
    let wanted: Vec<Option<i32>> = numbers::counts(objects).map(|(_, count)| *count).collect();
    let limit = numbers::largest_affordable(&wanted);
    let mut too_large = Vec::new();
    for (metadata, count) in numbers::counts(objects) {
        if count.is_some_and(|count| !(0..=limit).contains(&count)) {
            *count = Some(0);
            too_large.push(metadata.key().to_string());
        }
    }

    let pods = missing_pods(objects);
    numbers::counts(objects).zip(wanted).for_each(|((_, count), wanted)| *count = wanted);
    Ok((pods?, too_large))
}

/// The existing pods.
#[derive(Default)]
struct Existing {
    names: BTreeSet<PodKey>,
    owned: FxHashMap<Owner, OwnedPods>,
}

/// The namespace, kind and name of an owner.
type Owner = (Str, Str, Str);

/// The existing pods of one owner.
#[derive(Default)]
struct OwnedPods {
    /// The number of pods, except for those that are being deleted: their successors exist already.
    active: i32,
    succeeded: i32,
    /// The nodes that they are on, or are created for.
    nodes: BTreeSet<Str>,
}

impl Existing {
    fn new(pods: &[api::Pod]) -> Self {
        let mut existing = Self::default();
        for pod in pods {
            // A finished pod does not block its name: the controller deletes it first.
            if !pod.is_terminal() {
                existing.names.insert(pod.key());
            }
            let Some(owner) = pod.metadata.controller() else {
                continue;
            };
            let key = (pod.metadata.namespace.clone(), owner.kind.clone(), owner.name.clone());
            let owned = existing.owned.entry(key).or_default();
            owned.succeeded += i32::from(&*pod.status.phase == "Succeeded");
            if !pod.is_terminal() {
                owned.active += i32::from(pod.metadata.deletion_timestamp.is_none());
                owned.nodes.extend(target_node(&pod.spec));
            }
        }
        existing
    }

    fn of(&self, meta: &ObjectMeta, owner: &OwnerReference) -> Option<&OwnedPods> {
        self.owned.get(&(meta.namespace.clone(), owner.kind.clone(), owner.name.clone()))
    }

    fn stateful_set(&self, set: &api::StatefulSet) -> Vec<api::Pod> {
        let pods = ordinals(set).filter_map(|ordinal| pod_of_set(set, ordinal));
        pods.filter(|pod| !self.names.contains(&pod.key())).collect()
    }

    fn replica_set(&self, set: &api::ReplicaSet) -> Vec<api::Pod> {
        let Some(template) = &set.spec.template else {
            return Vec::new();
        };
        let owner = owner_reference("apps/v1", set);
        let wanted = replicas(set.spec.replicas);
        let active = self.of(&set.metadata, &owner).map_or(0, |owned| owned.active);
        self.numbered(&owner, &set.metadata, template, wanted - active)
    }

    fn job(&self, job: &api::Job) -> Vec<api::Pod> {
        let spec = &job.spec;
        let parallelism = replicas(spec.parallelism);
        let rests = spec.suspend == Some(true) || job.status.has_ended();
        if rests {
            return Vec::new();
        }
        let Some(template) = &spec.template else {
            return Vec::new();
        };
        let owner = owner_reference("batch/v1", job);
        let (active, seen) =
            self.of(&job.metadata, &owner).map_or((0, 0), |owned| (owned.active, owned.succeeded));
        // Finished pods may have been deleted.
        let succeeded = job.status.succeeded.unwrap_or(0).max(seen);
        let wanted = match spec.completions {
            Some(completions) => parallelism.min(completions - succeeded),
            // After the first success, no new pods start.
            None if succeeded > 0 => 0,
            None => parallelism,
        };
        let mut pods = self.numbered(&owner, &job.metadata, template, wanted - active);
        for pod in &mut pods {
            let name = job.metadata.name.to_string();
            let labels = [("batch.kubernetes.io/job-name", name.clone()), ("job-name", name)];
            add_labels(&mut pod.metadata, &labels);
        }
        pods
    }

    /// Creates this many pods with generated names.
    fn numbered(
        &self,
        owner: &OwnerReference,
        meta: &ObjectMeta,
        template: &PodTemplate,
        missing: i32,
    ) -> Vec<api::Pod> {
        let names = (0_u32..).map(|number| format!("{}-{number}", meta.name));
        let pods = names.map(|name| pod_of_template(template, meta, &name, owner));
        let free = pods.filter(|pod| !self.names.contains(&pod.key()));
        free.take(usize::try_from(missing).unwrap_or(0)).collect()
    }

    /// Creates a pod for each node that the DaemonSet selects, and ties it to the node by name, as
    /// the DaemonSet controller does.
    fn daemon_set(&self, set: &api::DaemonSet, nodes: &[api::Node]) -> Vec<api::Pod> {
        let Some(template) = &set.spec.template else {
            return Vec::new();
        };
        let mut template = template.clone();
        tolerate_troubles(&mut template.spec);
        let owner = owner_reference("apps/v1", set);
        let taken = self.of(&set.metadata, &owner).map(|owned| &owned.nodes);
        let free = |node: &&api::Node| !taken.is_some_and(|on| on.contains(&node.metadata.name));
        let nodes = nodes.iter().filter(|node| takes_daemons(&template.spec, node)).filter(free);
        let pods = nodes.map(|node| {
            let name = format!("{}-{}", set.metadata.name, node.metadata.name);
            let mut pod = pod_of_template(&template, &set.metadata, &name, &owner);
            pin_to_node(&mut pod.spec, &node.metadata.name);
            pod
        });
        pods.collect()
    }
}

fn replicas(wanted: Option<i32>) -> i32 {
    wanted.unwrap_or(1)
}

/// The ordinals of the pods of a StatefulSet.
fn ordinals(set: &api::StatefulSet) -> impl Iterator<Item = i64> {
    let first = set.spec.ordinals.as_ref().map_or(0, |ordinals| ordinals.start);
    (0..replicas(set.spec.replicas)).map(move |index| i64::from(first) + i64::from(index))
}

/// The Deployments that have no ReplicaSet.
fn deployments_without_sets(objects: &Objects) -> impl Iterator<Item = &api::Deployment> {
    let owners = objects.replica_sets.iter().filter_map(|set| {
        let owner = set.metadata.controller().filter(|owner| &*owner.kind == "Deployment")?;
        Some(PodKey::new(set.metadata.namespace.clone(), owner.name.clone()))
    });
    let owners: BTreeSet<PodKey> = owners.collect();
    objects.deployments.iter().filter(move |deployment| !owners.contains(&deployment.key()))
}

fn missing_sets(objects: &Objects) -> Vec<api::ReplicaSet> {
    let mut pods: BTreeMap<&Str, Vec<&api::Pod>> = BTreeMap::new();
    for pod in &objects.pods {
        pods.entry(&pod.metadata.namespace).or_default().push(pod);
    }

    let set_of = |deployment: &api::Deployment| {
        replica_set(deployment, pods.get(&deployment.metadata.namespace).map_or(&[], Vec::as_slice))
    };
    deployments_without_sets(objects).map(set_of).collect()
}

/// The ReplicaSet that a Deployment has or would create. If the dump has its pods but not the
/// ReplicaSet, the first pod shows its name. `pods` are those of its namespace.
fn replica_set(deployment: &api::Deployment, pods: &[&api::Pod]) -> api::ReplicaSet {
    let meta = &deployment.metadata;
    let wanted = replicas(deployment.spec.replicas);
    let selector = deployment.spec.selector.as_ref().and_then(|selector| selector.compile().ok());
    let active = pods.iter().filter(|pod| {
        !pod.is_terminal()
            && pod.metadata.deletion_timestamp.is_none()
            && selector.as_ref().is_some_and(|selector| selector.matches(&pod.metadata.labels))
    });
    let owned = active.filter_map(|pod| {
        let owner = pod.metadata.controller().filter(|owner| &*owner.kind == "ReplicaSet")?;
        Some((pod, owner))
    });
    let owned: Vec<_> = owned.collect();
    let known = owned
        .first()
        .map(|(pod, owner)| (owner.name.clone(), pod.metadata.labels.get(TEMPLATE_HASH).cloned()));
    let (name, hash) = known.unwrap_or_else(|| {
        let hash = template_hash(deployment);
        (format!("{}-{hash}", meta.name).into(), Some(hash))
    });
    let others = owned.iter().filter(|(_, owner)| owner.name != name).count();
    let others = i32::try_from(others).unwrap_or(i32::MAX);
    let mut spec = WorkloadSpec {
        replicas: Some(wanted.saturating_sub(others).max(0)),
        ..deployment.spec.clone()
    };
    if let Some(hash) = hash {
        let label = [(TEMPLATE_HASH, hash.to_string())];
        spec.template.iter_mut().for_each(|template| add_labels(&mut template.metadata, &label));
        let selector = spec.selector.get_or_insert_default();
        selector.match_labels.insert(TEMPLATE_HASH.into(), hash);
    }
    api::ReplicaSet {
        metadata: ObjectMeta {
            name,
            namespace: meta.namespace.clone(),
            labels: meta.labels.clone(),
            owner_references: vec![owner_reference("apps/v1", deployment)],
            ..ObjectMeta::default()
        },
        spec,
    }
}

/// A hash of the template.
fn template_hash(deployment: &api::Deployment) -> Str {
    let template = serde_json::to_vec(&deployment.spec.template).unwrap_or_default();
    format!("{:08x}", xxh3_64(&template) as u32).into()
}

/// Replaces the terms that selected the node, as the DaemonSet controller does.
fn pin_to_node(spec: &mut api::PodSpec, node: &Str) {
    let field = NodeSelectorRequirement {
        key: NODE_NAME_FIELD.into(),
        operator: "In".into(),
        values: vec![node.clone()],
    };
    let term = NodeSelectorTerm { match_fields: vec![field], ..NodeSelectorTerm::default() };
    let affinity = spec.affinity.get_or_insert_default();
    affinity.node_affinity.get_or_insert_default().required =
        Some(NodeSelector { node_selector_terms: vec![term] });
}

/// The node of a pod, or the one it is created for.
fn target_node(spec: &api::PodSpec) -> Option<Str> {
    if !spec.node_name.is_empty() {
        return Some(spec.node_name.clone());
    }
    let affinity = spec.affinity.as_ref()?.node_affinity.as_ref()?;
    let names = affinity.required.as_ref()?.node_names()?;
    names.into_iter().next()
}

/// Whether the DaemonSet selects the node, whether or not the pod fits.
fn takes_daemons(spec: &api::PodSpec, node: &api::Node) -> bool {
    let name = &node.metadata.name;
    let required = RequiredNodeAffinity::of(spec);
    (spec.node_name.is_empty() || spec.node_name == *name)
        && required.matches(name, &node.metadata.labels).unwrap_or(false)
        && !has_untolerated_taint(&node.spec.taints, spec)
}

/// The tolerations that the DaemonSet controller adds.
fn tolerate_troubles(spec: &mut api::PodSpec) {
    let mut taints = vec![
        ("node.kubernetes.io/not-ready", NO_EXECUTE),
        ("node.kubernetes.io/unreachable", NO_EXECUTE),
        ("node.kubernetes.io/disk-pressure", NO_SCHEDULE),
        ("node.kubernetes.io/memory-pressure", NO_SCHEDULE),
        ("node.kubernetes.io/pid-pressure", NO_SCHEDULE),
        (CORDONED, NO_SCHEDULE),
    ];
    if spec.host_network {
        taints.push(("node.kubernetes.io/network-unavailable", NO_SCHEDULE));
    }
    spec.tolerations.extend(taints.into_iter().map(|(key, effect)| Toleration {
        key: key.into(),
        operator: "Exists".into(),
        effect: effect.into(),
        ..Toleration::default()
    }));
}

impl JobStatus {
    /// Whether the Job has succeeded or failed.
    fn has_ended(&self) -> bool {
        let ends = ["Complete", "SuccessCriteriaMet", "Failed", "FailureTarget"];
        let mut conditions = self.conditions.iter();
        conditions
            .any(|condition| &*condition.status == "True" && ends.contains(&&*condition.type_))
    }
}
