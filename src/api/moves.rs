//! `Move` of the group quorate.dev: the record of one move.

use serde::{Deserialize, Serialize};

use super::meta::{ObjectMeta, str_is_empty};
use crate::model::{PodKey, Str, null_as_default};

/// Marks the pods with which Quorate asks an autoscaler for a node.
pub(crate) const PLACEHOLDER_LABEL: &str = "quorate.dev/placeholder";
/// Placeholders with the same value of this label need different nodes.
pub(crate) const APART_LABEL: &str = "quorate.dev/apart";
/// Marks the pods that keep an autoscaler from removing a node.
pub(crate) const ANCHOR_LABEL: &str = "quorate.dev/anchor";

/// Marks the moves that a command makes. The daemon only waits for their end.
pub(crate) const COMMAND_LABEL: &str = "quorate.dev/command";

/// The annotation in which a StatefulSet keeps its own settings while a member of etcd is rebuilt.
pub(crate) const BEFORE_REBUILD: &str = "quorate.dev/before-rebuild";

/// The kind of a move in which a replica becomes the primary.
pub(crate) const SWITCHOVER: &str = "switchover";

/// The kind of a move in which a pending member gives up a lost volume.
pub(crate) const REBUILD: &str = "rebuild";

/// One member that goes to a node. Only Quorate writes these objects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
#[non_exhaustive]
pub struct Move {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: MoveSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub status: MoveStatus,
}

/// What is to happen. It does not change after the move is created.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
#[non_exhaustive]
pub struct MoveSpec {
    /// `switchover` or `swap` if the member stays on its node, and exchanges its role with the
    /// partner. `rebuild` if it has lost its host. Otherwise empty.
    #[serde(skip_serializing_if = "str_is_empty")]
    pub(crate) kind: Str,
    #[serde(skip_serializing_if = "str_is_empty")]
    pub(crate) partner: Str,
    /// The name of the database, in the namespace of the move.
    pub database: Str,
    /// The name of the member's pod.
    pub pod: Str,
    pub pod_uid: Str,
    /// The node that the member leaves; empty if the member is pending.
    #[serde(skip_serializing_if = "str_is_empty")]
    pub from: Str,
    pub to: Str,
    /// The stateless pods that leave the target first.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub displaced: Vec<DisplacedPod>,
    /// Why a person has to decide on the move, such as `primary`.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub needs_person: Vec<Str>,
}

/// A stateless pod that makes room for a member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
#[non_exhaustive]
pub struct DisplacedPod {
    pub namespace: Str,
    pub name: Str,
    pub uid: Str,
}

/// How far a move has come.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
#[non_exhaustive]
pub struct MoveStatus {
    pub phase: MovePhase,
    /// The reason for the phase.
    pub message: Str,
}

/// The phases of a move, in their order. Each is stored before its step is taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[non_exhaustive]
pub enum MovePhase {
    /// The move would help, but Quorate leaves it to a person.
    #[default]
    Proposed,
    /// Stateless pods leave the target.
    MakingRoom,
    /// The eviction of the member may have been sent.
    Evicting,
    /// The member has left, and is not ready again yet.
    Returning,
    Succeeded,
    /// The move ended before the member left.
    Cancelled,
    /// The member left, but did not return in time or to a better place.
    Failed,
}

impl Move {
    /// The name of the member's pod.
    pub(crate) fn pod(&self) -> PodKey {
        PodKey::new(self.metadata.namespace.clone(), self.spec.pod.clone())
    }

    /// Whether `plan --apply` makes the move.
    pub(crate) fn is_of_command(&self) -> bool {
        self.metadata.labels.contains_key(COMMAND_LABEL)
    }

    pub(crate) fn is_rebuild(&self) -> bool {
        self.spec.kind == REBUILD
    }

    /// Whether the member only waits for room, and does not leave.
    pub(crate) fn only_makes_room(&self) -> bool {
        self.spec.from.is_empty() && !self.is_rebuild()
    }

    pub(crate) fn is_of_same_database(&self, other: &Self) -> bool {
        self.metadata.namespace == other.metadata.namespace
            && self.spec.database == other.spec.database
    }
}

impl MovePhase {
    /// The phases before a move has ended, with their names.
    pub(crate) const OPEN: [(Self, &str); 4] = [
        (Self::Proposed, "Proposed"),
        (Self::MakingRoom, "MakingRoom"),
        (Self::Evicting, "Evicting"),
        (Self::Returning, "Returning"),
    ];

    pub(crate) fn is_active(self) -> bool {
        matches!(self, Self::MakingRoom | Self::Evicting | Self::Returning)
    }
}
