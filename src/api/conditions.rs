//! Decodes the conditions of a pod, and keeps since when it is not ready.
//!
//! `PodCondition` is part of the released interface, and cannot gain a field. So this time becomes
//! a condition of its own, which dumps and recordings keep like any other.

use jiff::Timestamp;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::{Pod, PodCondition};
use crate::model::{Str, null_as_default};

/// The type of the added condition. Its message is the time.
const UNREADY_SINCE: &str = "quorate.dev/UnreadySince";

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default, expecting = "struct PodCondition")]
struct DatedCondition {
    #[serde(rename = "type", deserialize_with = "null_as_default")]
    type_: Str,
    #[serde(deserialize_with = "null_as_default")]
    status: Str,
    #[serde(deserialize_with = "null_as_default")]
    reason: Str,
    #[serde(deserialize_with = "null_as_default")]
    message: Str,
    /// A time that cannot be read counts as missing.
    last_transition_time: Value,
}

pub(super) fn read<'de, D: Deserializer<'de>>(text: D) -> Result<Vec<PodCondition>, D::Error> {
    let all: Vec<DatedCondition> = null_as_default(text)?;
    let unready = all.iter().find(|it| it.type_ == "Ready" && it.status == "False");
    let since = unready.and_then(|it| it.last_transition_time.as_str()).map(|time| PodCondition {
        type_: UNREADY_SINCE.into(),
        status: "True".into(),
        message: time.into(),
        ..PodCondition::default()
    });
    let all = all.into_iter().map(|DatedCondition { type_, status, reason, message, .. }| {
        PodCondition { type_, status, reason, message }
    });
    Ok(all.chain(since).collect())
}

impl Pod {
    /// None if the pod is ready, or its status does not tell.
    pub(crate) fn unready_since(&self) -> Option<Timestamp> {
        self.condition(UNREADY_SINCE).filter(|_| !self.is_ready())?.message.parse().ok()
    }
}
