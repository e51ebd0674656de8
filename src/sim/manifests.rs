//! Puts the pods of rendered manifests on a cluster, as its scheduler would.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::error::SimulationError;
use super::input::immediate_claims;
use super::placer::PlacerSettings;
use crate::analysis::worst_case::place_worst_case;
use crate::api::creation::admit;
use crate::api::{self, Object, Objects};
use crate::framework::Registry;
use crate::model::{Labels, PodKey, Selector, Str};
use crate::offline::expand::{bind_named, missing_pods};
use crate::scheduler::topology;
use crate::snapshot::{PodInfo, Snapshot};

/// Adds the workloads of `rendered` to a cluster, in place of those with the same names. Returns
/// the uids of their pods and custom resources. Pods that fit on no node stay pending.
pub(crate) fn install(
    cluster: &mut Objects,
    mut rendered: Objects,
    settings: &PlacerSettings,
    registry: &Registry,
) -> Result<BTreeSet<Str>, SimulationError> {
    // The Jobs and bare pods of a chart are its hooks and tests.
    rendered.jobs.clear();
    rendered.daemon_sets.clear();
    rendered.pods.clear();
    cluster.gaps.append(std::mem::take(&mut rendered.gaps));
    let mut pods = missing_pods(&mut rendered)?;
    let derived = derived_selectors(&rendered);
    keep_volumes(&mut pods, &cluster.pods, &derived);
    remove_older_pods(cluster, &rendered, &derived);

    let known: BTreeSet<PodKey> = keys(&cluster.persistent_volume_claims);
    rendered.persistent_volume_claims.retain(|claim| !known.contains(&claim.key()));
    let known = keys(&cluster.persistent_volumes);
    rendered.persistent_volumes.retain(|volume| !known.contains(&volume.key()));
    cluster.persistent_volumes.extend(rendered.persistent_volumes);
    bind_named(&mut rendered.persistent_volume_claims, &cluster.persistent_volumes);
    replace(&mut cluster.storage_classes, rendered.storage_classes);
    let immediate = immediate_claims(cluster, &rendered.persistent_volume_claims);
    cluster.gaps.immediate_claims.extend(immediate);
    replace(&mut cluster.persistent_volume_claims, rendered.persistent_volume_claims);
    replace(&mut cluster.stateful_sets, rendered.stateful_sets);
    replace(&mut cluster.deployments, rendered.deployments);
    replace(&mut cluster.replica_sets, rendered.replica_sets);
    replace(&mut cluster.services, rendered.services);
    replace(&mut cluster.pod_disruption_budgets, rendered.pod_disruption_budgets);
    replace(&mut cluster.priority_classes, rendered.priority_classes);
    replace(&mut cluster.placement_policies, rendered.placement_policies);
    replace(&mut cluster.cluster_placement_policies, rendered.cluster_placement_policies);

    cluster.admission_rules.extend(rendered.admission_rules);

    let identity = |one: &api::CustomResource| (one.kind.clone(), one.key());
    let declared: BTreeSet<_> = rendered.custom_resources.iter().map(identity).collect();
    let mut uids: BTreeSet<Str> =
        rendered.custom_resources.iter().map(|one| one.metadata.uid.clone()).collect();
    cluster.custom_resources.retain(|old| !declared.contains(&identity(old)));
    cluster.custom_resources.extend(rendered.custom_resources);

    pods.iter_mut().for_each(|pod| cluster.admit_new(pod));
    let nodes = schedule(cluster, &pods, settings, registry)?;
    for pod in &mut pods {
        pod.spec.node_name = nodes.get(&pod.key()).cloned().unwrap_or_default();
    }
    uids.extend(pods.iter().map(|pod| pod.metadata.uid.clone()));
    replace(&mut cluster.pods, pods);
    Ok(uids)
}

/// The nodes of the pods. A member returns to a volume that exists, and a new one can be anywhere.
fn schedule(
    cluster: &Objects,
    pods: &[api::Pod],
    settings: &PlacerSettings,
    registry: &Registry,
) -> Result<BTreeMap<PodKey, Str>, SimulationError> {
    let mut objects = cluster.clone();
    replace(&mut objects.pods, pods.to_vec());
    forget_new_claims(&mut objects, &pods.iter().map(|pod| pod.metadata.uid.clone()).collect());
    objects.pods.iter_mut().for_each(|pod| admit(pod, &cluster.priority_classes));

    let frameworks = settings.frameworks(registry)?;
    let mut snapshot = Snapshot::from_objects(&objects, Some(settings.presets.catalogue()));

    let new = keys(pods);
    objects.pods.retain(|pod| new.contains(&pod.key()));
    if cluster.gaps.has_example_nodes {
        // There is room for all. Neither an application nor the order of files may move a member.
        objects.pods.sort_by_cached_key(|pod| {
            let is_member = !snapshot.view().memberships(&PodInfo::of_object(pod)).is_empty();
            let owner = pod.metadata.controller().map(|owner| owner.name.clone());
            (!is_member, pod.metadata.namespace.clone(), owner)
        });
    } else {
        objects.pods.sort_by_key(|pod| Reverse(pod.priority()));
    }
    let topology = topology(&settings.as_written()?)?;
    place_worst_case(frameworks.schedulers(), &topology, &mut snapshot, &mut objects.pods);
    Ok(objects.pods.into_iter().map(|pod| (pod.key(), pod.spec.node_name)).collect())
}

/// Takes the claims without a volume out of the pods with these uids.
pub(crate) fn forget_new_claims(cluster: &mut Objects, uids: &BTreeSet<Str>) {
    let claims = cluster.persistent_volume_claims.iter();
    let bound: BTreeSet<PodKey> =
        claims.filter(|claim| !claim.spec.volume_name.is_empty()).map(Object::key).collect();
    for pod in cluster.pods.iter_mut().filter(|pod| uids.contains(&pod.metadata.uid)) {
        let namespace = &pod.metadata.namespace;
        pod.spec.volumes.retain(|volume| {
            let claim = volume.persistent_volume_claim.as_ref();
            let key = claim.map(|claim| PodKey::new(namespace.clone(), claim.claim_name.clone()));
            volume.ephemeral.is_none() && key.is_none_or(|key| bound.contains(&key))
        });
    }
}

/// The namespaces and selectors of the pods that are derived from custom resources. The real ones
/// have other names and other kinds of owners, but the same labels.
fn derived_selectors(rendered: &Objects) -> Vec<(Str, Selector)> {
    let derived = rendered.stateful_sets.iter().filter(|set| set.metadata.controller().is_some());
    let selectors = derived.filter_map(|set| {
        Some((set.metadata.namespace.clone(), set.spec.selector.as_ref()?.compile().ok()?))
    });
    selectors.collect()
}

/// Gives derived pods the volumes of the pods that they replace.
fn keep_volumes(new: &mut [api::Pod], old: &[api::Pod], derived: &[(Str, Selector)]) {
    for (namespace, selector) in derived {
        let is_member = |pod: &api::Pod| {
            pod.metadata.namespace == *namespace && selector.matches(&pod.metadata.labels)
        };
        let old = old.iter().filter(|pod| is_member(pod) && !pod.is_terminal());
        for (new, old) in new.iter_mut().filter(|pod| is_member(pod)).zip(old) {
            new.spec.volumes.clone_from(&old.spec.volumes);
        }
    }
}

/// Removes the pods of an earlier release, so that the manifests show what an upgrade leads to.
fn remove_older_pods(cluster: &mut Objects, rendered: &Objects, derived: &[(Str, Selector)]) {
    let is_among = |meta: &api::ObjectMeta, kind: &str, owners: &BTreeSet<PodKey>| {
        meta.controller().is_some_and(|owner| {
            *owner.kind == *kind
                && owners.contains(&PodKey::new(meta.namespace.clone(), owner.name.clone()))
        })
    };
    let deployments = keys(&rendered.deployments);
    let older = cluster
        .replica_sets
        .extract_if(.., |set| is_among(&set.metadata, "Deployment", &deployments));
    let replica_sets: BTreeSet<PodKey> = older.map(|set| set.key()).collect();

    let stateful_sets = keys(&rendered.stateful_sets);
    let is_derived = |namespace: &Str, labels: &Labels| {
        derived.iter().any(|(own, selector)| own == namespace && selector.matches(labels))
    };
    cluster.stateful_sets.retain(|set| {
        let mut templates = set.spec.template.iter();
        !templates.any(|pod| is_derived(&set.metadata.namespace, &pod.metadata.labels))
    });
    cluster.pods.retain(|pod| {
        !is_derived(&pod.metadata.namespace, &pod.metadata.labels)
            && !is_among(&pod.metadata, "StatefulSet", &stateful_sets)
            && !is_among(&pod.metadata, "ReplicaSet", &replica_sets)
    });
}

fn replace<T: Object>(old: &mut Vec<T>, new: Vec<T>) {
    let replaced = keys(&new);
    old.retain(|object| !replaced.contains(&object.key()));
    old.extend(new);
}

fn keys<T: Object>(objects: &[T]) -> BTreeSet<PodKey> {
    objects.iter().map(Object::key).collect()
}
