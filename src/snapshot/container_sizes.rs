//! The requests and limits of each container. Scheduling needs only their sum, but a LimitRange
//! judges the containers one by one, and a snapshot keeps no spec of a pod that has a node.

use crate::api::{Container, PodSpec, ResourceList, ResourceRequirements};
use crate::model::{CPU, EPHEMERAL_STORAGE, MEMORY, Quantity, Str};

/// The resources whose limit can differ from their request.
pub(crate) const SIZED: [&str; 3] = [CPU, MEMORY, EPHEMERAL_STORAGE];
/// The most containers that a pod may have for their requests and limits to be stored. With more,
/// none are stored. This keeps the list within 16 KiB, the limit that `api::size` sets for each
/// part of a pod.
const CONTAINERS_MAX: usize = 128;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct ContainerSize {
    pub name: Str,
    pub role: ContainerRole,
    /// The request and the limit for each resource, in the order of [`SIZED`].
    pub bounds: [Bounds; 3],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ContainerRole {
    Main,
    Init,
    /// An init container that keeps running.
    Sidecar,
    /// Not a container: the pod-level resources in `spec.resources`.
    WholePod,
    /// Not a container: the pod overhead in `spec.overhead`.
    Overhead,
}

/// The request and the limit for one resource, in the units of [`amount`]. If the spec has only a
/// limit, the request equals that limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Bounds {
    pub request: Option<i64>,
    pub limit: Option<i64>,
}

/// Converts a quantity to an integer: millicores for CPU, and whole units for other resources.
pub(crate) fn amount(resource: &str, quantity: &Quantity) -> i64 {
    if resource == CPU { quantity.milli_value() } else { quantity.value() }
}

impl ContainerSize {
    /// Returns the sizes of the containers in the order in which they start, followed by the
    /// entries for the whole pod. The list is empty if the pod has more than `CONTAINERS_MAX`
    /// containers.
    pub(super) fn all(spec: &PodSpec) -> Box<[Self]> {
        if spec.containers.len() + spec.init_containers.len() > CONTAINERS_MAX {
            return Box::default();
        }
        let of = |name: &str, role, ResourceRequirements { requests, limits }: &_| {
            Self::new(name, role, requests, limits)
        };
        let role = |init: &Container| match init.restart_policy.as_deref() {
            Some("Always") => ContainerRole::Sidecar,
            _ => ContainerRole::Init,
        };
        let init =
            spec.init_containers.iter().map(|init| of(&init.name, role(init), &init.resources));
        let main =
            spec.containers.iter().map(|main| of(&main.name, ContainerRole::Main, &main.resources));
        let whole = spec.resources.iter().map(|whole| of("", ContainerRole::WholePod, whole));
        let overhead = Some(&spec.overhead).filter(|list| !list.is_empty());
        let overhead = overhead.map(|list| Self::new("", ContainerRole::Overhead, list, list));
        init.chain(main).chain(whole).chain(overhead).collect()
    }

    fn new(
        name: &str,
        role: ContainerRole,
        requests: &ResourceList,
        limits: &ResourceList,
    ) -> Self {
        let bounds = SIZED.map(|resource| {
            let [request, limit] =
                [requests, limits].map(|list| Some(amount(resource, list.get(resource)?)));
            Bounds { request: request.or(limit), limit }
        });
        Self { name: name.into(), role, bounds }
    }

    pub(crate) fn is_container(&self) -> bool {
        !matches!(self.role, ContainerRole::WholePod | ContainerRole::Overhead)
    }

    /// Returns the peak amount that the pod needs at any time, where `of` gives the amount of each
    /// container. Returns None if no container states an amount.
    pub(crate) fn total(all: &[Self], of: impl Fn(&Self) -> Option<i64>) -> Option<i64> {
        let mut running = 0_i64;
        let mut peak = None;
        for (role, amount) in all.iter().filter_map(|size| Some((size.role, of(size)?))) {
            let together = running.saturating_add(amount);
            match role {
                ContainerRole::Init => peak = peak.max(Some(together)),
                ContainerRole::Main | ContainerRole::Sidecar => {
                    running = together;
                    peak = peak.max(Some(together));
                }
                ContainerRole::WholePod => peak = Some(amount),
                ContainerRole::Overhead => peak = peak.map(|peak| peak.saturating_add(amount)),
            }
        }
        peak
    }
}
