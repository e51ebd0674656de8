//! A preset's statement about how many copies the data has. A database can keep a majority of its
//! voters and still lose the only copy of some data.

use serde::{Deserialize, Serialize};

use super::terms::Fact;
use crate::model::Str;

/// Explains why the rule of a preset's part also protects the data, or warns that it may not.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Copies {
    basis: CopiesBasis,
    /// A clause, such as `each index has two copies`.
    text: Str,
    /// The place in the database's documentation or source code that supports `text`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    source: Option<Str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
enum CopiesBasis {
    /// The quorum rule also protects the data, however the database is configured.
    Design,
    /// The quorum rule also protects the data if the database has its usual settings. Quorate
    /// assumes these settings, because the pods do not show them.
    Assumed,
    /// By default, the database has fewer copies than the rule needs.
    Unknown,
}

impl Copies {
    pub(super) fn is_unknown(&self) -> bool {
        self.basis == CopiesBasis::Unknown
    }

    /// Returns the assumption or open question to show to users. Returns None if the rule holds
    /// with all settings.
    pub(super) fn doubt(&self) -> Option<Fact> {
        match self.basis {
            CopiesBasis::Design => None,
            CopiesBasis::Assumed => Some(Fact::assumed(&*self.text)),
            CopiesBasis::Unknown => Some(Fact::unknown(&*self.text, None)),
        }
    }
}
