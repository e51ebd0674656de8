//! The verdict on a cluster: how each database stands, and what is not known or left out. All
//! commands show this one.

use std::collections::{BTreeMap, BTreeSet};

use crate::placement::map::Map;
use crate::placement::{FailureDomains, GroupStanding, MapHealth, Rating, Stops};
use crate::snapshot::View;

/// Why nothing is said about a database that is left out.
pub(crate) const LEFT_OUT: &str = "its pods are not known";

/// The rating of each database, which is that of its worst part.
pub(crate) struct Verdict {
    /// By name, with whether that part can never lose a member.
    ratings: BTreeMap<String, (Rating, bool)>,
}

impl Verdict {
    /// A database that the input declares without showing its pods is unknown.
    pub(crate) fn of(map: &Map, health: &MapHealth) -> Self {
        let left_out = health.left_out.iter().map(|name| (name.clone(), (Rating::Unknown, false)));
        Self::sum(left_out.chain(map.databases.iter().map(|part| {
            let name = format!("{}/{}", part.namespace, part.cluster);
            (name, (health.rating(map, part), !part.is_tolerant))
        })))
    }

    /// The same for some groups, without a map.
    #[cfg_attr(not(feature = "kubernetes"), expect(dead_code))]
    pub(crate) fn of_groups(groups: &[GroupStanding<'_>], domains: &FailureDomains) -> Self {
        Self::sum(groups.iter().map(|group| {
            (group.key.database(), (Stops::of(group, domains).rating(), !group.is_tolerant()))
        }))
    }

    fn sum(parts: impl Iterator<Item = (String, (Rating, bool))>) -> Self {
        let mut ratings: BTreeMap<String, (Rating, bool)> = BTreeMap::new();
        for (name, part) in parts {
            ratings.entry(name).and_modify(|worst| *worst = part.min(*worst)).or_insert(part);
        }
        Self { ratings }
    }

    pub(crate) fn databases(&self) -> usize {
        self.ratings.len()
    }

    /// The names of the databases with one of these ratings.
    pub(crate) fn rated(&self, wanted: &[Rating]) -> Vec<String> {
        let found = self.ratings.iter().filter(|(_, (rating, _))| wanted.contains(rating));
        found.map(|(name, _)| name.clone()).collect()
    }

    /// How many working databases can lose no member, wherever they run.
    pub(crate) fn never_tolerant(&self) -> usize {
        self.ratings.values().filter(|rating| **rating == (Rating::Fragile, true)).count()
    }
}

/// The databases that are left out, whose rule is a guess, or about which something else is not
/// known, however they are rated. The groups are in the state `Now`.
pub(crate) fn unknown_databases(
    view: &View<'_>,
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
) -> BTreeSet<String> {
    let unknown = groups.iter().filter(|group| !Stops::of(group, domains).unknown().is_empty());
    unknown.map(|group| group.key.database()).chain(view.snapshot().gaps.left_out()).collect()
}
