//! A claim in the form in which decisions read it.

use super::PodInfo;
use crate::api;
use crate::api::claim::BETA_CLASS;
use crate::groups::Claimed;
use crate::model::{Labels, PodKey, Quantity, Selector, SelectorError, Str};

/// Says on a claim that its binding is complete.
pub const BIND_COMPLETED: &str = "pv.kubernetes.io/bind-completed";
/// Says on a claim for which node its volume is to be made.
pub const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
const FILESYSTEM: &str = "Filesystem";
const STORAGE: &str = "storage";

/// A claim, decoded once.
#[derive(Clone, Debug, PartialEq)]
pub struct ClaimInfo {
    pub key: PodKey,
    pub uid: Str,
    pub resource_version: Str,
    pub created: Option<jiff::Timestamp>,
    pub labels: Labels,
    /// Empty where the claim asks for no class.
    pub class: Str,
    /// The volume that the claim names; empty if none.
    pub volume: Str,
    pub bind_completed: bool,
    /// Its volume is gone.
    pub lost: bool,
    pub terminating: bool,
    /// The node for which a volume is to be made.
    pub selected_node: Option<Str>,
    /// How much storage it asks for.
    pub size: Option<Quantity>,
    pub access_modes: Vec<Str>,
    pub mode: Str,
    pub attributes_class: Str,
    /// What its volume is a clone of.
    pub source: Option<api::claim::DataSource>,
    /// Which volumes it takes, if it says so.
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

    /// Whether claim and volume have found each other for good.
    pub fn is_bound(&self) -> bool {
        !self.volume.is_empty() && self.bind_completed
    }

    /// Whether the claim waits for a volume that somebody fills with data, which can take hours.
    /// Populators and Velero's data mover, which sets a selector, read the selected node only once.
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

    /// What tells the member of a database that the claim is for.
    pub fn claimed(&self) -> Claimed<'_> {
        Claimed {
            namespace: &self.key.namespace,
            name: &self.key.name,
            labels: &self.labels,
            controller: &self.controller,
        }
    }

    /// Why a claim that is made for one pod alone cannot be used by this one.
    pub fn not_of(&self, pod: &PodInfo) -> String {
        let claim = &self.key;
        let pod = &pod.key;
        format!("PVC {claim} was not created for pod {pod} (pod is not owner)")
    }
}

/// What a volume or a claim holds; what says nothing holds a file system.
pub(super) fn mode_or_default(mode: Option<&Str>) -> Str {
    mode.cloned().unwrap_or_else(|| FILESYSTEM.into())
}

/// The class of a volume or a claim.
pub(super) fn class_of(meta: &api::ObjectMeta, field: &Str) -> Str {
    meta.annotations.get(BETA_CLASS).unwrap_or(field).clone()
}

/// The storage that a list of amounts offers.
pub(super) fn storage_of(amounts: &api::ResourceList) -> Quantity {
    amounts.get(STORAGE).cloned().unwrap_or_default()
}
