//! Reads the first version of recordings.

use serde::Serialize;
use serde_json::{Value, json};

use super::{HashedOp, RecordedCall, hash_lines};
use crate::api::decode::from_json;
use crate::lease::LeaseEpoch;
use crate::model::Instant;
use crate::scheduler::effect::{Effect, EffectId};

pub(super) const SCHEMA: &str = "quorate.dev/recording/v1";

/// The fields of an effect that a v1 recording hashes, in their order.
#[derive(Serialize)]
struct HashedEffect<'a> {
    id: EffectId,
    epoch: LeaseEpoch,
    not_after: Instant,
    op: HashedOp<'a>,
}

/// Converts a call to the current format. In v1, each kind had its own event instead of `Object`.
pub(super) fn upgrade(mut call: Value) -> serde_json::Result<RecordedCall> {
    if let Some(event) = call.pointer_mut("/observe/event")
        && event.is_object()
        && ["Audit", "Lease", "Reply"].iter().all(|name| event.get(name).is_none())
    {
        *event = json!({"Object": event.take()});
    }
    from_json(&call.to_string())
}

pub(super) fn effects_hash(effects: &[Effect]) -> serde_json::Result<String> {
    hash_lines(effects.iter().filter(super::is_hashed).map(|effect| HashedEffect {
        id: effect.id,
        epoch: effect.epoch,
        not_after: effect.not_after,
        op: HashedOp::of(&effect.op),
    }))
}
