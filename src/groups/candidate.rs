//! What shows to which groups a pod belongs.

use super::engines::Software;
use super::siblings::Family;
use crate::api::OwnerReference;
use crate::model::{Labels, Str};

/// What is looked at to find a pod's groups: a pod, or the template of pods to come.
#[derive(Clone, Copy, Debug)]
pub struct MemberCandidate<'a> {
    pub namespace: &'a Str,
    pub namespace_labels: &'a Labels,
    pub name: &'a Str,
    pub labels: &'a Labels,
    /// The object that controls the pod, the one that controls that, and so on.
    pub owners: &'a [&'a OwnerReference],
    /// The image of the main container, without its registry and version.
    pub program: &'a Str,
    /// Whether the pod keeps data in a claim.
    pub has_claims: bool,
    /// Whether the pod ends when its work is done.
    pub runs_once: bool,
    pub(crate) software: Option<&'a Software>,
    /// How many pods its StatefulSet asks for.
    pub(crate) replicas: Option<u32>,
    /// The `ordinals.start` of its StatefulSet.
    pub(crate) first_ordinal: u32,
    /// The database that its StatefulSet forms with others.
    pub(crate) family: Option<&'a Family>,
}

impl<'a> MemberCandidate<'a> {
    /// The object that controls the pod.
    pub fn owner(&self) -> Option<&'a OwnerReference> {
        self.owners.first().copied()
    }
}
