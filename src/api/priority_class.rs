//! Priority classes, which define the priorities of pods.

use serde::{Deserialize, Serialize};

use super::meta::{ObjectMeta, is_false};
use crate::model::{Str, null_as_default};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PriorityClass {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub value: i32,
    /// Whether this is the default class.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_false")]
    pub global_default: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preemption_policy: Option<Str>,
}
