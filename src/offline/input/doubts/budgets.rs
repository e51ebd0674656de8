//! Hands the doubts of workloads and quotas on to the budgets, because these decide a drain.

use std::collections::{BTreeMap, BTreeSet};

use super::played::Played;
use super::{Doubt, Doubts};
use crate::model::Place;
use crate::offline::input::definitions::{Definition, Role};

/// A budget or a quota by its place among the objects, with the doubt that it brings to a workload.
type Related = (usize, Doubt);

/// What the workloads that a budget may select say about it.
#[derive(Default)]
pub(super) struct Budget {
    pub doubt: Doubt,
    pub workloads: Vec<usize>,
    /// The places of the copies that are deployed with the first of these, as it is played.
    pub beside: Option<Vec<Place>>,
    /// The quotas of other environments that are played with these. They leave open whether a block
    /// is real, but make no doubt where there is none.
    pub strangers: BTreeSet<Place>,
    /// Whether it is played with one of them, and whether one of them is played without it.
    pub is_needed: bool,
    pub is_apart: bool,
}

impl Doubts<'_> {
    /// The objects of a role that may bear on each workload.
    fn by_workload(&self, role: Role) -> BTreeMap<usize, Vec<Related>> {
        let mut all: BTreeMap<usize, Vec<Related>> = BTreeMap::new();
        for index in self.of_role(&[role]) {
            for (workload, doubt) in self.related(index) {
                all.entry(workload).or_default().push((index, doubt));
            }
        }
        all
    }

    /// The quotas that are in `default` only for lack of a namespace, and whose environments have
    /// workloads of their own, none of them there.
    pub(super) fn foreign_limits(&self) -> BTreeSet<usize> {
        let tops = |index: &usize| self.objects[*index].0.iter().flat_map(|copy| &copy.tops);
        let in_use = BTreeSet::from_iter(self.workloads.keys().flat_map(tops));
        let near = self.by_namespace.get("default").into_iter().flatten();
        let near = BTreeSet::from_iter(near.flat_map(tops));
        let is_foreign = |copy: &Definition| {
            copy.lacks_namespace
                && copy.namespace() == "default"
                && !copy.tops.is_empty()
                && copy.tops.iter().all(|top| in_use.contains(top) && !near.contains(top))
        };
        let limits = self.of_role(&[Role::Limit]).into_iter();
        limits.filter(|index| self.objects[*index].0.iter().all(is_foreign)).collect()
    }

    /// By their places in `objects`.
    pub(super) fn budgets(&self, unplayed: &BTreeSet<usize>) -> BTreeMap<usize, Budget> {
        let own = |index: usize| Budget { doubt: self.doubts[index].clone(), ..Budget::default() };
        let all = self.of_role(&[Role::Budget]).into_iter();
        let mut all = BTreeMap::from_iter(all.map(|index| (index, own(index))));
        let mut limits = self.by_workload(Role::Limit);
        limits.values_mut().for_each(|all| all.retain(|(index, _)| !unplayed.contains(index)));
        for (workload, related) in self.by_workload(Role::Budget) {
            let limits = limits.get(&workload).map_or(&[][..], Vec::as_slice);
            self.relate(workload, related, limits, &mut all);
        }
        // One that stays for another workload also meets the budgets that it should not meet.
        for (index, budget) in all.iter_mut().filter(|(_, it)| it.is_apart && it.is_needed) {
            budget.doubt.causes.extend(self.objects[*index].places());
        }
        all
    }

    /// Notes in each of its `related` budgets what a workload and its quotas leave open.
    fn relate(
        &self,
        workload: usize,
        related: Vec<Related>,
        limits: &[Related],
        all: &mut BTreeMap<usize, Budget>,
    ) {
        let (seen, unseen): (Vec<_>, Vec<_>) =
            related.into_iter().partition(|(index, _)| self.is_seen(*index, workload));
        let budgets = Vec::from_iter(seen.iter().map(|(index, _)| &self.objects[*index]));
        let roots = &self.workloads[&workload].1;
        let played = Played::new(self.environments, (&self.objects[workload], roots), &budgets);

        let mut shared = self.doubts[workload].clone();
        let mut strangers = Vec::new();
        for (index, doubt) in limits {
            if !self.doubts[*index].causes.is_empty() {
                shared.add(doubt);
            }
            let limit = &self.objects[*index];
            if self.is_seen(*index, workload) && !played.has(limit.first()) {
                strangers.extend(limit.places());
            }
        }
        for (index, doubt) in seen.iter().chain(&unseen) {
            let budget = all.entry(*index).or_default();
            budget.workloads.push(workload);
            budget.doubt.add(&shared);
            budget.strangers.extend(strangers.iter().cloned());
            if !self.is_seen(*index, workload) {
                budget.doubt.add(doubt);
            }
        }

        let are_alike = played.are_alike(&budgets);
        for ((index, doubt), is_played) in seen.iter().zip(played.meeting(&budgets)) {
            let budget = all.entry(*index).or_default();
            let copies = &self.objects[*index];
            let beside = copies.0.iter().filter(|copy| played.has(copy));
            let beside = Vec::from_iter(beside.map(|copy| copy.place.clone()));
            let first = budget.beside.get_or_insert_with(|| beside.clone());
            budget.doubt.is_altered |= beside.is_empty() || *first != beside || !is_played;
            // No environment of the workload has this budget, so checking each would miss it.
            let is_outside = |copy| self.environments.having(roots, copy).is_empty();
            budget.doubt.is_lasting |= !roots.is_empty() && copies.0.iter().all(is_outside);
            budget.is_needed |= is_played;
            budget.is_apart |= !is_played;
            if !are_alike {
                budget.doubt.add(doubt);
                budget.doubt.causes.extend(copies.places().into_iter().filter(|_| !is_played));
            }
        }
    }
}
