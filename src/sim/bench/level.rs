//! What the failure domains of some nodes allow a replica group.

use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, UnitKind};
use crate::snapshot::NodeSet;

/// A level at which a replica group can use several domains.
#[derive(Clone)]
pub(super) struct Level {
    pub key: Str,
    pub domains: u32,
    /// The loosest constraint under which no domain stops the group. It is 1 if there is none.
    pub max_skew: u32,
}

impl Level {
    pub fn even(&self) -> Self {
        Self { max_skew: 1, ..self.clone() }
    }

    /// The levels of a group on these nodes, the widest first.
    pub fn all(group: &GroupStanding<'_>, domains: &FailureDomains, usable: &NodeSet) -> Vec<Self> {
        let size = group.units.size;
        let tolerance = group.units.tolerance;
        let levels = group.levels.iter().filter_map(|level| {
            let count = domains.level(&level.key)?.count(usable);
            // A domain gets one member too many only if all others have at most `skew` fewer.
            let is_safe = |skew: &u32| (count - 1) * (tolerance + 1 - skew) + tolerance >= size;
            let counts_pods = group.units.kind == UnitKind::Voters;
            (count > 1).then(|| Self {
                key: level.key.clone(),
                domains: count,
                max_skew: (1..=tolerance).rev().filter(|_| counts_pods).find(is_safe).unwrap_or(1),
            })
        });
        levels.collect()
    }
}
