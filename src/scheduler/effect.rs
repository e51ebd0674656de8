//! The scheduler's API calls, as values. The I/O layer sends each call and reports its outcome.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::reasons::Reasons;
use crate::api::{Move, MoveStatus};
use crate::framework::Write;
use crate::lease::LeaseEpoch;
use crate::model::{Instant, PodKey, Str};
use crate::moves::Call;

/// The default time within which a call must be sent, and the default timeout for its answer.
pub(crate) const CALL_DEADLINE: Duration = Duration::from_secs(4);

/// Identifies an effect, so that its reply can be matched to it. No id is used twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EffectId(pub u64);

/// One API call for the I/O layer to make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Effect {
    pub id: EffectId,
    pub epoch: LeaseEpoch,
    /// The deadline for sending. After it, drop the call and answer [`Outcome::NotSent`].
    pub not_after: Instant,
    /// How long to wait for the response before answering [`Outcome::Unknown`].
    pub answer_within: Duration,
    pub op: Op,
}

/// The operations on the API server. Recordings hash their JSON, so keep their names and fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Op {
    /// POST pods/NAME/binding with uid and resourceVersion as preconditions.
    Bind {
        pod: PodKey,
        uid: Str,
        resource_version: Str,
        node: Str,
        /// Why this node was chosen, for an annotation.
        #[serde(skip_serializing_if = "Option::is_none")]
        reasons: Option<Box<Reasons>>,
    },
    /// PATCH pods/NAME/status: set `nominatedNodeName` to `value` at exactly `resource_version`.
    /// Success proves that the pod is unbound, and makes any binding sent for that version fail.
    Fence {
        pod: PodKey,
        uid: Str,
        resource_version: Str,
        value: Str,
    },
    /// PATCH pods/NAME/status: set `nominatedNodeName`, at whatever version. Best effort.
    Nominate {
        pod: PodKey,
        uid: Str,
        node: Str,
    },
    /// PATCH pods/NAME/status: write the condition DisruptionTarget, because the pod is about to be
    /// deleted for one of a higher priority.
    MarkVictim {
        pod: PodKey,
        uid: Str,
        message: Str,
        observed_generation: i64,
    },
    /// DELETE pods/NAME with the uid as precondition.
    DeletePod {
        pod: PodKey,
        uid: Str,
    },
    /// PATCH a claim or a volume, with its resourceVersion as precondition.
    Write {
        write: Write,
    },
    /// GET the pod, consistently.
    GetPod {
        pod: PodKey,
    },
    /// PATCH pods/NAME/status: write the condition PodScheduled. Best effort.
    PatchCondition {
        pod: PodKey,
        uid: Str,
        condition: Condition,
    },
    /// POST an event. Best effort, no reply.
    Record {
        note: Note,
    },
    /// POST pods/NAME/eviction with `uid` and, if not empty, `resource_version` as preconditions.
    /// The answer is 429 if a PodDisruptionBudget forbids the eviction.
    Evict {
        pod: PodKey,
        uid: Str,
        resource_version: Str,
    },
    /// PATCH pods/NAME/status: write the condition [`EVICTION_FENCE`] with a new `token` as its
    /// message. The pod gets a new version, so that no earlier eviction can succeed any more.
    FenceEviction {
        pod: PodKey,
        uid: Str,
        token: Str,
    },
    /// POST a Move, with its status.
    CreateMove {
        object: Box<Move>,
    },
    /// PATCH the status of a Move, with `resource_version` as precondition unless it is empty.
    UpdateMove {
        key: PodKey,
        resource_version: Str,
        status: MoveStatus,
    },
    DeleteMove {
        key: PodKey,
    },
    /// POST a pod that asks an autoscaler for a node. [`Op::DeletePod`] removes it.
    CreatePlaceholder {
        pod: PodKey,
        manifest: serde_json::Value,
    },
    /// POST a pod that keeps room for a member. [`Op::Nominate`] gives it its node, and
    /// [`Op::DeletePod`] removes it.
    CreateHold {
        pod: PodKey,
        manifest: serde_json::Value,
        /// The priority that admission is expected to give the pod.
        priority: i32,
    },
    /// GET the Lease of a node. The answer has its resourceVersion.
    ReadLease {
        node: Str,
    },
    /// GET the events of a placeholder. If an autoscaler has promised a node, `Outcome::Applied`
    /// has that event's reason. If the autoscaler last refused, `Reply::message` has the refusal.
    FindScaleUp {
        pod: PodKey,
        uid: Str,
    },
    /// PATCH pods/NAME/status: write the time into an annotation of a hold.
    RenewHold {
        pod: PodKey,
        uid: Str,
    },
    /// PATCH pods/NAME/status: reuse a hold pod for another member. Nominates it for `node`, and
    /// writes `member` and `node` into its annotations.
    PassHold {
        pod: PodKey,
        uid: Str,
        member: PodKey,
        node: Str,
    },
    /// GET the pod, and let extenders filter and score these nodes for it. The reply has their
    /// answer, or an error as its message.
    Consult {
        pod: PodKey,
        uid: Str,
        /// The positions of the extenders in the configuration, in the order of the calls.
        extenders: Vec<usize>,
        nodes: Vec<Str>,
    },
}

impl Op {
    /// Converts a call that the Move `object` needs into an API operation.
    pub(crate) fn of_move(call: &Call, object: &Move, now: Instant) -> Self {
        match call {
            Call::Displace(clearance) | Call::Evict(clearance) => {
                let (pod, uid, resource_version) = clearance.clone().into_parts();
                Self::Evict { pod, uid, resource_version }
            }
            Call::Fence => Self::FenceEviction {
                pod: object.pod(),
                uid: object.spec.pod_uid.clone(),
                token: format!("move {} ({})", object.metadata.name, now.0).into(),
            },
            Call::ReadLease(node) => Self::ReadLease { node: node.clone() },
        }
    }
}

/// The type of the pod condition that [`Op::FenceEviction`] writes.
pub(crate) const EVICTION_FENCE: &str = "quorate.dev/EvictionWithdrawn";

/// The condition PodScheduled=False.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Condition {
    pub reason: Str,
    pub message: Str,
    pub observed_generation: i64,
    /// Whether to set `lastTransitionTime`, because the pod has no such condition yet.
    pub transition: bool,
    /// The value of the annotation `quorate.dev/wait`, which is written with the condition.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait: Option<Str>,
    /// Whether the call also writes the annotation `quorate.dev/extenders`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub needs_extender: bool,
}

/// An event about a pod, with the fields of events.k8s.io/v1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Note {
    pub pod: PodKey,
    pub uid: Str,
    pub resource_version: Str,
    /// `Normal` or `Warning`.
    pub type_: Str,
    pub reason: Str,
    pub action: Str,
    pub text: Str,
    /// The profile's schedulerName.
    pub reporting_controller: Str,
}

/// How an effect ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The call succeeded. Has the resourceVersion of the object, if the response gave one.
    Applied(Option<Str>),
    /// The API server refused, and nothing was written.
    Refused { code: u16, retry_after: Option<Duration> },
    /// The call never left this process.
    NotSent,
    /// The call may or may not have taken effect: a timeout, a broken connection, or a 5xx.
    Unknown,
}

/// How many new calls the I/O layer can send now, so that no decision waits for a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credit {
    pub binds: u32,
}
