//! What the failure domains of some nodes allow a replica group.

use std::collections::BTreeSet;

use crate::groups::Rule;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, UnitKind};
use crate::snapshot::{NodeSet, View};

/// A level at which a replica group can use several domains.
#[derive(Clone)]
pub(super) struct Level {
    pub key: Str,
    /// How many levels of the cluster are wider.
    pub depth: usize,
    pub domains: u32,
    /// The values of its label, which are all that a constraint sees. They are fewer than the
    /// domains if each zone has a rack `r1`.
    pub values: usize,
    /// The loosest constraint under which no domain stops the group. It is 1 if there is none.
    pub max_skew: u32,
    /// Whether that constraint keeps the group safe, so that narrower levels need none.
    pub is_enough: bool,
}

impl Level {
    pub(crate) fn even(&self) -> Self {
        Self { max_skew: 1, is_enough: false, ..self.clone() }
    }

    /// The levels of a group on these nodes, the widest first.
    pub(crate) fn all(
        group: &GroupStanding<'_>,
        domains: &FailureDomains,
        usable: &NodeSet,
        view: &View<'_>,
    ) -> Vec<Self> {
        let size = group.units.size;
        let tolerance = group.units.tolerance;
        let levels = group.levels.iter().filter_map(|level| {
            let depth = domains.levels.iter().position(|it| it.key == level.key)?;
            let count = domains.levels[depth].count(usable);
            // A domain gets one member too many only if all others have at most `skew` fewer.
            let is_safe = |skew: &u32| (count - 1) * (tolerance + 1 - skew) + tolerance >= size;
            let counts_pods = group.units.kind == UnitKind::Voters;
            let loosest = || if counts_pods { (1..=tolerance).rev().find(is_safe) } else { None };
            let has_copy_in_each = group.pods.label_of_racks(&group.definition) == Some(&level.key)
                && matches!(group.rule, Rule::Copies { factor, .. } if factor <= count);
            let label = |node| view.nodes().info(node).labels.get(&level.key);
            (count > 1).then(|| Self {
                key: level.key.clone(),
                depth,
                domains: count,
                values: usable.iter().filter_map(label).collect::<BTreeSet<_>>().len(),
                max_skew: loosest().unwrap_or(1),
                is_enough: loosest().is_some() || has_copy_in_each,
            })
        });
        levels.collect()
    }
}
