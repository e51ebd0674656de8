//! What the administrator decides about repair.

use serde::{Deserialize, Serialize};

use crate::scheduler::placeholders::PlaceholderSettings;

/// The settings of `quorate run --repair`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
#[non_exhaustive]
pub struct RepairSettings {
    /// Moves are only proposed. No pod is evicted or created.
    pub dry_run: bool,
    /// How many stateless pods the databases of one namespace may displace in an hour, and how many
    /// one namespace may lose.
    pub evictions_per_hour: u32,
    /// Settings for placeholders. If None, the placeholder settings given for holds apply.
    pub placeholders: Option<PlaceholderSettings>,
}

impl Default for RepairSettings {
    fn default() -> Self {
        Self { dry_run: false, evictions_per_hour: 60, placeholders: None }
    }
}
