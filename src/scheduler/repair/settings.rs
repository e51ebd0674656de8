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
    /// The hourly limit on evictions of stateless pods. It applies both to the evictions made for
    /// one namespace's databases, and to the pods evicted from one namespace.
    pub evictions_per_hour: u32,
    /// Settings for placeholders. If None, repair uses the same placeholder settings as holds.
    pub placeholders: Option<PlaceholderSettings>,
}

impl Default for RepairSettings {
    fn default() -> Self {
        Self { dry_run: false, evictions_per_hour: 60, placeholders: None }
    }
}
