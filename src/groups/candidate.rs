//! The properties of a pod from which its groups are determined.

use super::engines::Software;
use super::siblings::Family;
use crate::api::OwnerReference;
use crate::model::{Labels, Str};

/// The properties from which the groups of a pod, or of a pod template, are determined.
#[derive(Clone, Copy, Debug)]
pub struct MemberCandidate<'a> {
    pub namespace: &'a Str,
    pub namespace_labels: &'a Labels,
    pub name: &'a Str,
    pub labels: &'a Labels,
    /// The chain of controllers: the pod's controller, then that object's controller, and so on.
    pub owners: &'a [&'a OwnerReference],
    /// The image of the main container, without its registry and version.
    pub program: &'a Str,
    /// Whether the pod keeps data in a claim.
    pub has_claims: bool,
    /// Whether the pod ends when its work is done.
    pub runs_once: bool,
    pub(crate) software: Option<&'a Software>,
    /// The number of replicas of the pod's StatefulSet.
    pub(crate) replicas: Option<u32>,
    /// The `ordinals.start` of the pod's StatefulSet.
    pub(crate) first_ordinal: u32,
    /// The database that the pod's StatefulSet forms together with other StatefulSets, if any.
    pub(crate) family: Option<&'a Family>,
}

impl<'a> MemberCandidate<'a> {
    /// The object that controls the pod.
    pub fn owner(&self) -> Option<&'a OwnerReference> {
        self.owners.first().copied()
    }
}
