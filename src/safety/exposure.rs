//! How badly a database is placed, to tell whether advice helps.

use crate::placement::{FailureDomains, GroupStanding};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Exposure {
    /// The number of failure domains that would stop the healthy database.
    domains: usize,
    /// The number of members that would have to leave them.
    members: u32,
}

impl Exposure {
    pub(crate) fn of(group: &GroupStanding<'_>, domains: &FailureDomains) -> Self {
        let units = &group.units;
        let in_levels = group
            .levels
            .iter()
            .filter_map(|level| domains.level(&level.key))
            .filter(|level| level.column.len() > 1)
            .flat_map(|level| {
                units.surplus(units.tolerance, |node| level.domain(node)).into_values()
            });
        let in_declared = domains.declared.iter().flat_map(|domain| {
            let inside = |node| domain.hosts.contains(node).then_some(());
            units.surplus(units.tolerance, inside).into_values()
        });

        let surplus: Vec<u32> = in_levels.chain(in_declared).collect();
        Self { domains: surplus.len(), members: surplus.iter().sum() }
    }

    /// Whether fewer failures stop the database.
    pub(crate) fn is_better_than(self, before: Self) -> bool {
        self.domains < before.domains
    }
}
