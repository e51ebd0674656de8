//! The verdict on a cluster: one rating for each database. All commands show this verdict.
//!
//! Counting replica groups would mislead: a MongoDB with ten shards is one database, and is at risk
//! if one shard is. So a database gets the rating of its worst group. A database whose pods the
//! input does not show counts as unknown, because omitting it would make the cluster look safe.

use std::collections::{BTreeMap, BTreeSet};

use crate::placement::map::Map;
use crate::placement::{FailureDomains, GroupStanding, MapHealth, Rating, Stops};
use crate::snapshot::View;

/// The reason that reports give if the input declares a database, but does not show its pods.
pub(crate) const LEFT_OUT: &str = "its pods are not known";

/// The rating of each database, which is that of its worst part.
pub(crate) struct Verdict {
    /// For each database, by `namespace/name`: the rating of its worst group, and whether the loss
    /// of one voter would stop that group even if all its members ran.
    ratings: BTreeMap<String, (Rating, bool)>,
}

impl Verdict {
    /// Rates each database in `map`. A database that the input declares without its pods is rated
    /// unknown.
    pub(crate) fn of(map: &Map, health: &MapHealth) -> Self {
        let left_out = health.left_out.iter().map(|name| (name.clone(), (Rating::Unknown, false)));
        Self::sum(left_out.chain(map.databases.iter().map(|part| {
            let name = format!("{}/{}", part.namespace, part.cluster);
            (name, (health.rating(map, part), !part.is_tolerant))
        })))
    }

    /// Rates the databases of these groups directly, for callers that have no map.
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

    /// Returns the number of working databases that stop if they lose any member, so that no
    /// placement can make them safe.
    pub(crate) fn never_tolerant(&self) -> usize {
        self.ratings.values().filter(|rating| **rating == (Rating::Fragile, true)).count()
    }
}

/// The names of the databases with any uncertainty, whatever their rating: their pods are not in
/// the input, their rule is a guess, or another fact is missing. `groups` must have been computed
/// with `State::Now`.
pub(crate) fn unknown_databases(
    view: &View<'_>,
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
) -> BTreeSet<String> {
    let unknown = groups.iter().filter(|group| !Stops::of(group, domains).unknown().is_empty());
    unknown.map(|group| group.key.database()).chain(view.snapshot().gaps.left_out()).collect()
}
