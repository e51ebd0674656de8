//! The decisions about a pod's claims, which the scheduler makes when it chooses the pod's node.

use serde::{Deserialize, Serialize};

use crate::model::{PodKey, Str};

/// What has to be done so that one claim of a pod can be used on the pod's node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ClaimDecision {
    /// The claim is to be bound to an existing volume.
    Bind {
        claim: PodKey,
        volume: Str,
        /// The volume's resource version at the time of the decision, or of the last write to it.
        resource_version: Str,
        /// Whether the reference to the claim has been written to the volume.
        #[serde(default)]
        written: bool,
    },
    /// A new volume is to be provisioned for the claim, in a place that `node` can reach.
    Provision {
        claim: PodKey,
        node: Str,
        /// The claim's resource version at the time of the decision, or of the last write to it.
        resource_version: Str,
        /// Whether the selected node has been written to the claim.
        #[serde(default)]
        written: bool,
        class: Str,
        /// The size of the new volume, in bytes.
        size: i64,
        /// The CSIStorageCapacity from which the storage is taken, if the driver publishes any.
        capacity: Option<PodKey>,
    },
}

impl ClaimDecision {
    pub(crate) fn is_written(&self) -> bool {
        matches!(self, Self::Bind { written: true, .. } | Self::Provision { written: true, .. })
    }

    pub fn claim(&self) -> &PodKey {
        match self {
            Self::Bind { claim, .. } | Self::Provision { claim, .. } => claim,
        }
    }
}
