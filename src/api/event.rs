//! Events, in which controllers report why they cannot create a pod.

use serde::{Deserialize, Serialize};

use super::meta::ObjectMeta;
use crate::model::{Str, null_as_default};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Event {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub involved_object: InvolvedObject,
    #[serde(deserialize_with = "null_as_default")]
    pub reason: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub message: Str,
}

/// The object that an event is about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct InvolvedObject {
    #[serde(deserialize_with = "null_as_default")]
    pub kind: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub namespace: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub name: Str,
}
