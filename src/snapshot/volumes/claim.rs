//! A claim in the form in which decisions read it.

use super::PodInfo;
use crate::api;
use crate::api::claim::BETA_CLASS;
use crate::groups::Claimed;
use crate::model::{Labels, PodKey, Quantity, Selector, SelectorError, Str};

/// The annotation which shows that the binding of a claim is complete.
pub(crate) const BIND_COMPLETED: &str = "pv.kubernetes.io/bind-completed";
/// The annotation of a claim that names the node for which its volume is to be provisioned.
pub(crate) const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
const FILESYSTEM: &str = "Filesystem";
const STORAGE: &str = "storage";

/// A PersistentVolumeClaim, converted once to the form that decisions read.
#[derive(Clone, Debug, PartialEq)]
pub struct ClaimInfo {
    pub key: PodKey,
    pub uid: Str,
    pub resource_version: Str,
    pub created: Option<jiff::Timestamp>,
    pub labels: Labels,
    /// The name of the storage class. Empty if the claim asks for none.
    pub class: Str,
    /// The volume that the claim names; empty if none.
    pub volume: Str,
    pub bind_completed: bool,
    /// Whether the claim's phase is Lost, which means that its volume is gone.
    pub lost: bool,
    pub terminating: bool,
    /// The node in the [`SELECTED_NODE`] annotation, for which the volume is provisioned.
    pub selected_node: Option<Str>,
    /// How much storage the claim requests.
    pub size: Option<Quantity>,
    pub access_modes: Vec<Str>,
    pub mode: Str,
    pub attributes_class: Str,
    /// The data source from which the claim's volume is cloned or restored.
    pub source: Option<api::claim::DataSource>,
    /// The label selector for volumes, if the claim has one.
    pub selector: Option<Result<Selector, SelectorError>>,
    /// The uid of the object that manages the claim; empty if none.
    pub controller: Str,
}

impl ClaimInfo {
    pub fn new(claim: &api::PersistentVolumeClaim) -> Self {
        let meta = &claim.metadata;
        let spec = &claim.spec;
        Self {
            key: api::Object::key(claim),
            uid: meta.uid.clone(),
            resource_version: meta.resource_version.clone(),
            created: meta.creation_timestamp,
            labels: meta.labels.clone(),
            class: class_of(meta, &spec.storage_class_name.clone().unwrap_or_default()),
            volume: spec.volume_name.clone(),
            bind_completed: meta.annotations.contains_key(BIND_COMPLETED),
            lost: &*claim.status.phase == "Lost",
            terminating: meta.deletion_timestamp.is_some(),
            selected_node: meta.annotations.get(SELECTED_NODE).cloned(),
            size: spec.resources.requests.get(STORAGE).cloned(),
            access_modes: spec.access_modes.clone(),
            mode: mode_or_default(spec.volume_mode.as_ref()),
            attributes_class: spec.volume_attributes_class_name.clone().unwrap_or_default(),
            source: spec.source().cloned(),
            selector: spec.selector.as_ref().map(|selector| selector.compile()),
            controller: meta.controller().map_or_else(Str::default, |owner| owner.uid.clone()),
        }
    }

    /// Whether the claim names a volume and its binding is complete.
    pub fn is_bound(&self) -> bool {
        !self.volume.is_empty() && self.bind_completed
    }

    /// Whether the claim's volume is probably still to be filled with data, which can take hours.
    /// This is assumed if the claim is unbound and has a data source (for a populator) or a
    /// selector (for Velero's data mover). Both tools read the claim's selected node only once.
    pub(crate) fn awaits_data(&self) -> bool {
        !self.is_bound() && (self.source.is_some() || self.selector.is_some())
    }

    /// This claim as it would be without a node and a volume.
    pub(crate) fn unbound(&self) -> Self {
        Self {
            volume: Str::default(),
            bind_completed: false,
            lost: false,
            terminating: false,
            selected_node: None,
            ..self.clone()
        }
    }

    /// Returns the fields that identify the database member to which the claim belongs.
    pub fn claimed(&self) -> Claimed<'_> {
        Claimed {
            namespace: &self.key.namespace,
            name: &self.key.name,
            labels: &self.labels,
            controller: &self.controller,
        }
    }

    /// Returns the error message for an ephemeral volume whose claim is not owned by this pod.
    pub fn not_of(&self, pod: &PodInfo) -> String {
        let claim = &self.key;
        let pod = &pod.key;
        format!("PVC {claim} was not created for pod {pod} (pod is not owner)")
    }
}

/// Returns the volume mode of a volume or a claim. The default is `Filesystem`.
pub(super) fn mode_or_default(mode: Option<&Str>) -> Str {
    mode.cloned().unwrap_or_else(|| FILESYSTEM.into())
}

/// Returns the storage class of a volume or a claim. The beta annotation overrides the field in the
/// spec.
pub(super) fn class_of(meta: &api::ObjectMeta, field: &Str) -> Str {
    meta.annotations.get(BETA_CLASS).unwrap_or(field).clone()
}

/// Returns the `storage` amount in a resource list, or zero if there is none.
pub(super) fn storage_of(amounts: &api::ResourceList) -> Quantity {
    amounts.get(STORAGE).cloned().unwrap_or_default()
}
