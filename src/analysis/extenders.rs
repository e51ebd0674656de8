//! Finds pods that depend on scheduler extenders, and pods whose `schedulerName` a webhook has
//! changed.

use std::collections::{BTreeMap, BTreeSet};

use crate::api::pod::NEEDS_EXTENDER;
use crate::api::{Object, Objects, Pod, ResourceList, is_default_scheduler};
use crate::model::{PodKey, Str, is_extended_resource_name};
use crate::snapshot::{Extenders, PodInfo};

/// Annotates the pods that need an extender, as the running scheduler does. Pods that were created
/// before the extender was configured lack that annotation.
pub(crate) fn mark_pods(pods: &mut [Pod], extenders: &Extenders) {
    for pod in pods.iter_mut().filter(|pod| extenders.have_a_say(&PodInfo::of_object(pod))) {
        pod.metadata.annotations.insert(NEEDS_EXTENDER.into(), "true".into());
    }
}

/// Returns the placed pods that request an extended resource which no node offers, each with that
/// resource. Their scheduler must have left the resource to an extender.
pub(crate) fn managed_requests(objects: &Objects) -> Vec<(&Pod, &Str)> {
    let offered = objects.nodes.iter().flat_map(|node| node.status.allocatable.keys());
    let offered: BTreeSet<&Str> = offered.collect();
    let nodes: BTreeSet<&Str> = objects.nodes.iter().map(|node| &node.metadata.name).collect();

    let mut managed = Vec::new();
    for pod in objects.pods.iter().filter(|pod| !pod.is_terminal()) {
        if !nodes.contains(&pod.spec.node_name) {
            continue;
        }
        let containers = pod.spec.containers.iter().chain(&pod.spec.init_containers);
        let requested = containers
            .flat_map(|one| one.resources.requests.keys().chain(one.resources.limits.keys()))
            .filter(|name| is_extended_resource_name(name) && !offered.contains(name));
        managed.extend(requested.map(|name| (pod, name)));
    }
    managed
}

/// Removes requests for resources that an extender or a DeviceClass provides, and records the
/// affected pods in `objects.gaps`. Returns those of the resources that no node offers.
pub(crate) fn forget_managed_resources(objects: &mut Objects) -> BTreeSet<Str> {
    let managed: BTreeSet<(Str, Str)> = managed_requests(objects)
        .into_iter()
        .map(|(pod, resource)| (pod.spec.scheduler_name.clone(), resource.clone()))
        .collect();

    // A device plugin can offer a resource on some nodes, and a DeviceClass on the others.
    let offers: BTreeMap<&Str, &ResourceList> =
        objects.nodes.iter().map(|node| (&node.metadata.name, &node.status.allocatable)).collect();

    for pod in &mut objects.pods {
        let Pod { metadata, spec, .. } = pod;
        let is_managed = |name: &Str| {
            is_extended_resource_name(name)
                && (managed.contains(&(spec.scheduler_name.clone(), name.clone()))
                    || offers.get(&spec.node_name).is_some_and(|all| !all.contains_key(name)))
        };
        for container in spec.containers.iter_mut().chain(&mut spec.init_containers) {
            for list in [&mut container.resources.requests, &mut container.resources.limits] {
                let found = list.keys().find(|name| is_managed(name));
                objects.gaps.devices.extend(found.map(|name| (metadata.key(), name.clone())));
                list.retain(|name, _| !is_managed(name));
            }
        }
    }
    managed.into_iter().map(|(_, resource)| resource).collect()
}

/// Finds pods whose StatefulSet names `scheduler`, but that name another scheduler themselves, and
/// groups them by that name. Pods with the default scheduler are skipped, because they are just
/// older than the template.
pub(crate) fn renamed(objects: &Objects, scheduler: &str) -> BTreeMap<Str, Vec<PodKey>> {
    let sets = objects.stateful_sets.iter().filter(|set| {
        set.spec.template.as_ref().is_some_and(|template| template.spec.scheduler_name == scheduler)
    });
    let sets: BTreeSet<PodKey> = sets.map(Object::key).collect();
    let is_renamed = |pod: &&Pod| {
        let owner = pod.metadata.controller().filter(|owner| owner.kind == "StatefulSet");
        let owner =
            owner.map(|owner| PodKey::new(pod.metadata.namespace.clone(), owner.name.clone()));
        pod.spec.scheduler_name != scheduler
            && !is_default_scheduler(&pod.spec.scheduler_name)
            && owner.is_some_and(|owner| sets.contains(&owner))
    };

    let mut renamed: BTreeMap<Str, Vec<PodKey>> = BTreeMap::new();
    for pod in objects.pods.iter().filter(is_renamed) {
        renamed.entry(pod.spec.scheduler_name.clone()).or_default().push(pod.key());
    }
    renamed
}
