//! Records how a preset was verified.

use serde::{Deserialize, Serialize};

use crate::model::Str;

/// How the statements of a preset were verified, and against which release.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Verification {
    pub by: VerifiedBy,
    /// The version of the operator or chart that was checked. Optional if the preset is a guess.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<Str>,
    /// The file with a rendered pod or StatefulSet that has the labels which the preset matches.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fixture: Option<Str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<Str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum VerifiedBy {
    /// Verified against objects that were recorded from a running operator.
    Recorded,
    /// Verified against the operator's CRD for the fields, and its source code for the labels.
    Schema,
    /// Verified only against source code: an operator without a schema, a chart or a manifest.
    Source,
    /// Not verified against any released version.
    Guess,
}
