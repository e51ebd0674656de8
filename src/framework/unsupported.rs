//! Rejects pods that need something that Quorate does not support yet, in all profiles. The reason
//! names the field.

use std::fmt;

use super::Status;
use crate::api::{self, limits};
use crate::model::is_extended_resource_name;
use crate::snapshot::{NodeIndex, PodInfo, View};

/// Resources that no node has, because a scheduler extender manages them.
const EXTENDER_RESOURCES: [&str; 2] = ["topolvm.io/capacity", "topolvm.cybozu.com/capacity"];

/// A field of a pod that affects scheduling and is not supported yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unsupported<'a> {
    /// The name of a resource claim.
    ResourceClaim(&'a str),
}

/// The first unsupported field of a spec.
pub(crate) fn unsupported(spec: &api::PodSpec) -> Option<Unsupported<'_>> {
    spec.resource_claims.first().map(|claim| Unsupported::ResourceClaim(&claim.name))
}

/// The first unsupported field of a spec, and why it is not supported.
pub(crate) fn unsupported_field(spec: &api::PodSpec) -> Option<String> {
    unsupported(spec).map(|field| field.to_string()).or_else(|| {
        let path = spec.unknown_field.as_ref()?;
        Some(format!("{path}: this version of Quorate does not know the field"))
    })
}

/// A request of a pod that needs an extender which the configuration lacks. No node has the
/// resource, and it is well known, or pods run with it on at least two nodes. On one, a device
/// plugin may have failed.
pub(crate) fn extender_resource<'a>(view: &View<'_>, pod: &'a PodInfo) -> Option<&'a str> {
    let names = pod.template.requests.iter().map(|(name, _)| name);
    names.filter(|name| is_extended_resource_name(name)).find(|name| {
        let nodes = view.nodes().present().to_vec();
        let offers = |node: &NodeIndex| view.node(*node).allocatable().get(name) > 0;
        let uses = |node: &&NodeIndex| view.node(**node).requested().get(name) > 0;
        !nodes.iter().any(offers)
            && !view.snapshot().extenders.grant(name)
            && (EXTENDER_RESOURCES.contains(name) || nodes.iter().filter(uses).count() >= 2)
    })
}

impl fmt::Display for Unsupported<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ResourceClaim(name) => write!(
                f,
                "spec.resourceClaims[0] ({name:?}): claims for devices are not supported yet"
            ),
        }
    }
}

/// Rejects a pod that needs something unsupported, or exceeds a limit.
pub(super) fn reject(pod: &PodInfo) -> Option<Status> {
    let too_large = pod.excess.as_ref().map(ToString::to_string);
    let field = too_large.or_else(|| unsupported_field(&pod.spec));
    let field = field.or_else(|| limits::excess(&pod.spec));
    field.map(Status::unresolvable)
}
