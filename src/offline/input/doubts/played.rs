//! Which budgets meet on a workload.
//!
//! The objects of a folder are played as one cluster, in which two budgets on one pod block each
//! drain. If each environment has a budget of its own, no real cluster has both. So a workload is
//! played with the budgets of one of its environments, and the others are doubts.

use std::collections::{BTreeMap, BTreeSet};

use crate::offline::input::definitions::{Copies, Definition};
use crate::offline::input::environments::{Environments, Root};

/// A workload, in the environment in which it is played.
pub(super) struct Played<'a> {
    environments: Environments<'a>,
    /// All environments of the workload.
    roots: &'a BTreeSet<Root<'a>>,
    /// None if the workload belongs to all of the input.
    root: Option<Root<'a>>,
}

impl<'a> Played<'a> {
    /// Takes the environment with the most `budgets`, among those with the copy that counts.
    /// Between equal ones, their content decides, and not the names of folders.
    pub(super) fn new(
        environments: Environments<'a>,
        (workload, roots): (&Copies, &'a BTreeSet<Root<'a>>),
        budgets: &[&Copies],
    ) -> Self {
        let mut contents = BTreeMap::new();
        for root in environments.having(roots, workload.first()) {
            contents.insert(root, Vec::new());
        }
        for copy in budgets.iter().flat_map(|budget| &budget.0) {
            for root in environments.having(roots, copy) {
                contents.entry(root).and_modify(|all| all.push(copy.value["spec"].to_string()));
            }
        }
        contents.values_mut().for_each(|all| all.sort());
        let best = contents.into_iter().max_by_key(|(_, all)| (all.len(), all.clone()));
        Self { environments, roots, root: best.map(|(root, _)| root) }
    }

    pub(super) fn has(&self, copy: &Definition) -> bool {
        self.root.is_none_or(|root| self.environments.having(self.roots, copy).contains(&root))
    }

    /// Whether each of these budgets is played, because one environment may deploy them all.
    pub(super) fn meeting(&self, budgets: &[&Copies]) -> Vec<bool> {
        let is_own = |copy: &Definition| self.root.is_some() && self.has(copy);
        // Such a file may be applied to any cluster.
        let is_free = |copy: &Definition| {
            copy.tops.is_empty() && self.environments.having(self.roots, copy).is_empty()
        };
        let copies = || budgets.iter().flat_map(|budget| &budget.0);
        // Budgets can have an environment of their own, which is deployed beside the workload.
        let stand_in =
            copies().filter(|it| !is_free(it)).max_by_key(|it| it.value["spec"].to_string());
        let stand_in = stand_in.filter(|_| !copies().any(is_own));
        let is_played = |copy: &Definition| {
            is_own(copy)
                || is_free(copy)
                || stand_in.is_some_and(|it| {
                    it.place == copy.place
                        || it.tops.first().is_some_and(|top| copy.tops.contains(top))
                })
        };
        budgets.iter().map(|budget| budget.0.iter().any(is_played)).collect()
    }

    /// Whether each environment has exactly one of these budgets, and all say the same.
    pub(super) fn are_alike(&self, budgets: &[&Copies]) -> bool {
        let copies = || budgets.iter().flat_map(|budget| &budget.0);
        let mut roots =
            Vec::from_iter(copies().flat_map(|it| self.environments.having(self.roots, it)));
        roots.sort();
        self.root.is_some()
            && roots.iter().eq(self.roots)
            && copies().all(|copy| copy.value["spec"] == budgets[0].first().value["spec"])
    }
}
