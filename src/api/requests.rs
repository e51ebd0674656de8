//! The requests of pods, summed up as in kube-scheduler.

use std::collections::btree_map::Entry;

use super::amounts::ResourceList;
use super::pod::{Container, ContainerStatus, Pod, PodSpec};
use crate::model::{
    CPU, DEFAULT_MEMORY_REQUEST, DEFAULT_MILLI_CPU_REQUEST, MEMORY, Quantity, Resources,
};

/// What a pod adds to the sums of its node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Usage {
    pub requested: Resources,
    /// For scoring: containers without CPU or memory requests have default values.
    pub non_zero_milli_cpu: i64,
    pub non_zero_memory: i64,
}

/// Which parts of a pod a sum includes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counting {
    /// Includes the allocated and actual resources, which can differ from the spec after an
    /// in-place resize.
    pub status: bool,
    /// Includes the pod-level resources.
    pub pod_level: bool,
    /// Containers without a CPU request count as 100m.
    pub default_cpu: bool,
    /// Containers without a memory request count as 200 MiB.
    pub default_memory: bool,
}

/// The source of a container's requests.
#[derive(Clone, Copy)]
enum RequestSource {
    Spec,
    /// The allocated resources, if the status has them.
    Allocated,
    /// The actual resources, if the status has them.
    Actual,
    Limits,
}

/// The requests of a pending pod.
pub(crate) fn requests(pod: &Pod) -> Resources {
    rounded(pod, Counting { pod_level: true, ..Counting::default() })
}

/// The requests of a pending pod, with defaults for containers without CPU or memory requests.
pub(crate) fn non_zero_requests(pod: &Pod) -> Resources {
    let defaults = Counting { default_cpu: true, default_memory: true, ..Counting::default() };
    rounded(pod, Counting { pod_level: true, ..defaults })
}

/// The requests of a pending pod for the score of NodeResourcesFit: those of its containers, with
/// defaults. As in kube-scheduler before 1.38, pod-level resources do not count.
pub(crate) fn scored_requests(pod: &Pod) -> Resources {
    rounded(pod, Counting { default_cpu: true, default_memory: true, ..Counting::default() })
}

/// What a pod adds to the sums of its node.
pub(crate) fn usage(pod: &Pod) -> Usage {
    let counting = Counting { pod_level: true, status: true, ..Counting::default() };
    let amounts = amounts(pod, counting);
    let requested = Resources::from_amounts(&amounts);
    // With pod-level resources, a default applies only if the sum for the whole pod has no value.
    let needs_default = |name: &str| !pod_level_requests(pod) || !amounts.contains_key(name);
    let defaults = Counting {
        default_cpu: needs_default(CPU),
        default_memory: needs_default(MEMORY),
        ..counting
    };
    if !defaults_matter(pod, defaults) {
        let non_zero_milli_cpu = requested.milli_cpu;
        let non_zero_memory = requested.memory;
        return Usage { requested, non_zero_milli_cpu, non_zero_memory };
    }
    let non_zero = rounded(pod, defaults);
    Usage { requested, non_zero_milli_cpu: non_zero.milli_cpu, non_zero_memory: non_zero.memory }
}

/// Turns limits without requests into requests, as the API server does in a pod, but not in a
/// template.
pub(crate) fn request_limits(spec: &mut PodSpec) {
    for container in spec.containers.iter_mut().chain(&mut spec.init_containers) {
        let resources = &mut container.resources;
        for (name, limit) in &resources.limits {
            resources.requests.entry(name.clone()).or_insert_with(|| limit.clone());
        }
    }
    request_pod_limits(spec);
}

/// The limit of a pod becomes its request, unless its containers request CPU or memory.
fn request_pod_limits(spec: &mut PodSpec) {
    let Some(resources) = &mut spec.resources else {
        return;
    };
    for (name, limit) in &resources.limits {
        let mut containers = spec.containers.iter().chain(&spec.init_containers);
        let divided = [CPU, MEMORY].contains(&&**name);
        if !divided || !containers.any(|one| one.resources.requests.contains_key(name)) {
            resources.requests.entry(name.clone()).or_insert_with(|| limit.clone());
        }
    }
}

/// The sums in the status of a pod include its overhead. Up to 1.37, Kubernetes adds it again. None
/// for a pod to which that makes no difference.
pub(crate) fn usage_since_1_38(pod: &Pod) -> Option<Usage> {
    if pod.spec.overhead.is_empty() || pod.status.resources.is_none() {
        return None;
    }
    let mut pod = pod.clone();
    let actual = pod.status.resources.as_mut().map(|resources| &mut resources.requests);
    for (name, amount) in pod.status.allocated_resources.iter_mut().chain(actual).flatten() {
        let overhead = pod.spec.overhead.get(name).map_or(0, Quantity::milli_value);
        *amount = Quantity::from_milli(amount.milli_value().saturating_sub(overhead).max(0));
    }
    Some(usage(&pod))
}

/// The requests of a pod before rounding.
pub(crate) fn amounts(pod: &Pod, counting: Counting) -> ResourceList {
    let mut sum = container_amounts(pod, counting);
    if counting.pod_level && pod_level_requests(pod) {
        for (name, amount) in pod_level_amounts(pod, counting) {
            if has_pod_level(&name) {
                sum.insert(name, amount);
            }
        }
    }
    add(&mut sum, &pod.spec.overhead);
    sum
}

/// The limits of a pending pod before rounding. Overhead is added to existing limits.
pub(crate) fn limit_amounts(pod: &Pod) -> ResourceList {
    let mut sum = aggregate(pod, Counting::default(), RequestSource::Limits);
    if let Some(resources) = &pod.spec.resources {
        let supported = resources.limits.iter().filter(|(name, _)| has_pod_level(name));
        sum.extend(supported.map(|(name, amount)| (name.clone(), amount.clone())));
    }
    for (name, amount) in &pod.spec.overhead {
        if let Some(limit) = sum.get_mut(name).filter(|limit| !limit.is_zero()) {
            *limit = limit.add(amount);
        }
    }
    sum
}

fn rounded(pod: &Pod, counting: Counting) -> Resources {
    Resources::from_amounts(&amounts(pod, counting))
}

/// The sum for all containers. For a pod on a node, it is the largest of three sums: spec,
/// allocated resources and actual resources.
fn container_amounts(pod: &Pod, counting: Counting) -> ResourceList {
    if !counting.status || !has_resource_status(pod) && !resize_is_infeasible(pod) {
        return aggregate(pod, counting, RequestSource::Spec);
    }
    let mut largest = match resize_is_infeasible(pod) {
        true => ResourceList::default(),
        false => aggregate(pod, counting, RequestSource::Spec),
    };
    match pod_level_status(pod) {
        Some((allocated, actual)) => {
            keep_larger(&mut largest, actual);
            keep_larger(&mut largest, allocated);
        }
        None => {
            keep_larger(&mut largest, &aggregate(pod, counting, RequestSource::Actual));
            keep_larger(&mut largest, &aggregate(pod, counting, RequestSource::Allocated));
        }
    }
    largest
}

/// The sum over all containers, or the largest need during initialization, whichever is larger.
/// Sidecars are init containers that continue to run.
fn aggregate(pod: &Pod, counting: Counting, source: RequestSource) -> ResourceList {
    let infeasible = counting.status && resize_is_infeasible(pod);
    let status = |container: &Container| {
        counting.status.then(|| container_status(pod, &container.name)).flatten()
    };
    let of = |container: &Container| {
        let asked = source.of(container, status(container), infeasible);
        let asked = asked.cloned().unwrap_or_default();
        with_defaults(asked, counting)
    };
    let mut sum = ResourceList::default();
    for container in &pod.spec.containers {
        add(&mut sum, &of(container));
    }
    let mut sidecars = ResourceList::default();
    let mut initialising = ResourceList::default();
    for container in &pod.spec.init_containers {
        let mut asked = of(container);
        if container.restart_policy.as_deref() == Some("Always") {
            add(&mut sum, &asked);
            add(&mut sidecars, &asked);
            keep_larger(&mut initialising, &sidecars);
        } else {
            add(&mut asked, &sidecars);
            keep_larger(&mut initialising, &asked);
        }
    }
    keep_larger(&mut sum, &initialising);
    // The actual resources include those of claims. On a pending pod, they are left from a binding
    // that has failed.
    if counting.status && !matches!(source, RequestSource::Actual) && !pod.spec.node_name.is_empty()
    {
        let mut extras = pod.status.extra_node_allocatable_resources.iter();
        if let Some(extra) = extras.find(|extra| extra.container_name.is_empty()) {
            add(&mut sum, &extra.requests);
        }
    }
    sum
}

fn with_defaults(mut asked: ResourceList, counting: Counting) -> ResourceList {
    if counting.default_cpu && !asked.contains_key(CPU) {
        asked.insert(CPU.into(), Quantity::from_milli(DEFAULT_MILLI_CPU_REQUEST));
    }
    if counting.default_memory && !asked.contains_key(MEMORY) {
        asked.insert(MEMORY.into(), Quantity::from_units(DEFAULT_MEMORY_REQUEST));
    }
    asked
}

/// Whether a missing request of a container has a default.
fn defaults_matter(pod: &Pod, counting: Counting) -> bool {
    if counting.status && (has_resource_status(pod) || resize_is_infeasible(pod)) {
        return counting.default_cpu || counting.default_memory;
    }
    let mut containers = pod.spec.containers.iter().chain(&pod.spec.init_containers);
    containers.any(|container| {
        let asked = &container.resources.requests;
        counting.default_cpu && !asked.contains_key(CPU)
            || counting.default_memory && !asked.contains_key(MEMORY)
    })
}

/// The pod-level resources. For a pod on a node, the largest of spec, allocated and actual.
fn pod_level_amounts(pod: &Pod, counting: Counting) -> ResourceList {
    let spec = pod.spec.resources.as_ref().map(|resources| &resources.requests);
    let status = if counting.status { pod.status.resources.as_ref() } else { None };
    let Some(status) = status else {
        return spec.cloned().unwrap_or_default();
    };
    let mut largest = match spec {
        Some(spec) if !resize_is_infeasible(pod) => spec.clone(),
        _ => ResourceList::default(),
    };
    keep_larger(&mut largest, &status.requests);
    if let Some(allocated) = &pod.status.allocated_resources {
        keep_larger(&mut largest, allocated);
    }
    largest
}

/// The allocated and actual pod-level resources, if the status has both.
fn pod_level_status(pod: &Pod) -> Option<(&ResourceList, &ResourceList)> {
    let actual = &pod.status.resources.as_ref()?.requests;
    let allocated = pod.status.allocated_resources.as_ref()?;
    (!actual.is_empty()).then_some((allocated, actual))
}

fn pod_level_requests(pod: &Pod) -> bool {
    let resources = pod.spec.resources.as_ref();
    resources.is_some_and(|resources| resources.requests.keys().any(|name| has_pod_level(name)))
}

/// The resources that pod-level requests can have.
fn has_pod_level(name: &str) -> bool {
    name == CPU || name == MEMORY || name.starts_with("hugepages-")
}

/// Whether the status has resources. Most pods are never resized, so that the three sums are equal.
fn has_resource_status(pod: &Pod) -> bool {
    let status = &pod.status;
    let mut containers = status.container_statuses.iter().chain(&status.init_container_statuses);
    status.allocated_resources.is_some()
        || status.resources.is_some()
        || containers.any(|one| one.allocated_resources.is_some() || one.resources.is_some())
}

fn container_status<'a>(pod: &'a Pod, name: &str) -> Option<&'a ContainerStatus> {
    let status = &pod.status;
    let mut all = status.container_statuses.iter().chain(&status.init_container_statuses);
    all.find(|status| &*status.name == name)
}

/// Whether the node has reported that the requested resize is impossible.
fn resize_is_infeasible(pod: &Pod) -> bool {
    let pending = pod.condition("PodResizePending");
    pending.is_some_and(|condition| &*condition.reason == "Infeasible")
}

impl RequestSource {
    /// The requests of a container; none if the source has no value.
    fn of<'a>(
        self,
        container: &'a Container,
        status: Option<&'a ContainerStatus>,
        infeasible: bool,
    ) -> Option<&'a ResourceList> {
        let spec = &container.resources.requests;
        let allocated = || status.and_then(|status| status.allocated_resources.as_ref());
        let actual = || {
            let resources = status.and_then(|status| status.resources.as_ref());
            resources.map(|resources| &resources.requests).filter(|list| !list.is_empty())
        };
        let fallback = (!infeasible).then_some(spec);
        match self {
            Self::Spec => Some(spec),
            Self::Allocated => allocated().or(fallback),
            Self::Actual => actual().or_else(allocated).or(fallback),
            Self::Limits => Some(&container.resources.limits),
        }
    }
}

fn add(sum: &mut ResourceList, more: &ResourceList) {
    combine(sum, more, |own, other| *own = own.add(other));
}

fn keep_larger(largest: &mut ResourceList, other: &ResourceList) {
    combine(largest, other, |own, other| {
        if other > own {
            *own = other.clone();
        }
    });
}

fn combine(list: &mut ResourceList, other: &ResourceList, with: fn(&mut Quantity, &Quantity)) {
    for (name, amount) in other {
        match list.entry(name.clone()) {
            Entry::Occupied(mut own) => with(own.get_mut(), amount),
            Entry::Vacant(free) => {
                free.insert(amount.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests;
