//! Since when a pod is not ready.

use jiff::Timestamp;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::{Pod, PodCondition};
use crate::model::null_as_default;

/// In dumps and recordings up to 1fad79d4, the time is the message of a condition of this type.
const UNREADY_SINCE: &str = "quorate.dev/UnreadySince";

/// Drops the times that nothing reads, so that a pod does not change with each of them.
pub(super) fn read<'de, D: Deserializer<'de>>(text: D) -> Result<Vec<PodCondition>, D::Error> {
    let mut all: Vec<PodCondition> = null_as_default(text)?;
    for condition in &mut all {
        if condition.type_ != "Ready" || condition.status != "False" {
            condition.last_transition_time = None;
        }
    }
    Ok(all)
}

/// A time that cannot be read counts as missing.
pub(super) fn time<'de, D: Deserializer<'de>>(text: D) -> Result<Option<Timestamp>, D::Error> {
    Ok(Value::deserialize(text)?.as_str().and_then(|time| time.parse().ok()))
}

impl Pod {
    /// None if the pod is ready, or its status does not tell.
    pub(crate) fn unready_since(&self) -> Option<Timestamp> {
        if self.is_ready() {
            return None;
        }
        let since = self.condition("Ready").and_then(|ready| ready.last_transition_time);
        since.or_else(|| self.condition(UNREADY_SINCE)?.message.parse().ok())
    }
}
