//! Notes the objects that an environment may deploy otherwise than Quorate has read them.
//!
//! The objects of a folder are judged as one cluster. That is true of an environment only if it has
//! the same workload, and the same budget, policy and class with it. So each of these that is
//! patched, differs between its copies, or is missing in an environment is a doubt.

mod budgets;
mod played;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use self::budgets::Budget;
use super::definitions::{Copies, Definition, Role};
use super::environments::{Environments, Root};
use super::patches::{Change, NAME, NAMESPACE};
use super::relations::{Name, Workload, bears_on, claimed_volumes, selected_labels};
use super::releases::is_rendered;
use crate::api::decode::{InputGaps, Overlaid, has_variable, object_name};
use crate::api::operators::{OperatorBudgets, budget_of_primary, members};
use crate::model::{Place, PodKey};

const BUDGET: &str = "PodDisruptionBudget";

/// What may change an object.
#[derive(Clone, Default)]
struct Doubt {
    causes: BTreeSet<Place>,
    /// Whether a patch or a variable may change more than its name and its namespace.
    is_patched: bool,
    /// Whether it may be deployed nowhere as it was read. A copy that only differs from others is.
    is_altered: bool,
    /// Whether `kubectl kustomize` would not settle it, as with a variable or a patch of Flux.
    is_lasting: bool,
    /// Whether it may end up in any namespace.
    is_moved: bool,
    name: Name,
}

struct Doubts<'a> {
    objects: &'a [Copies],
    environments: Environments<'a>,
    /// For each of the objects.
    doubts: Vec<Doubt>,
    /// By their places in `objects`.
    workloads: BTreeMap<usize, (Workload<'a>, BTreeSet<Root<'a>>)>,
    by_namespace: BTreeMap<&'a str, Vec<usize>>,
    /// The workloads that may be in another namespace than they seem.
    elsewhere: Vec<usize>,
}

/// Also lets those copies of budgets count that are deployed with the workloads that count. Returns
/// the places in `objects` of the budgets and quotas that belong only to other environments.
pub(super) fn note(
    objects: &mut [Copies],
    environments: Environments<'_>,
    gaps: &mut InputGaps,
) -> BTreeSet<usize> {
    let mut all = Doubts::new(objects, environments);
    for index in all.of_role(&[Role::Policy, Role::Named, Role::Autoscaler, Role::Database]) {
        let sets_size = matches!(objects[index].first().role, Role::Autoscaler | Role::Database);
        for (workload, doubt) in all.related(index) {
            let is_altered = sets_size && !doubt.causes.is_empty();
            all.doubts[workload].add(&Doubt { is_altered, ..doubt });
        }
    }
    all.workloads.keys().for_each(|workload| all.report_workload(*workload, gaps));
    gaps.resources.extend(all.may_get_claims());

    let mut unplayed = all.foreign_limits();
    let budgets = all.budgets(&unplayed);
    for (index, Budget { doubt, workloads, strangers, .. }) in &budgets {
        let first = objects[*index].first();
        all.report_budget(PodKey::new(first.namespace(), first.name()), doubt, workloads, gaps);
        if !strangers.is_empty() {
            let mut overlaid = all.overlaid(doubt, workloads);
            overlaid.causes.extend(strangers.iter().cloned());
            gaps.overlaid.insert(first.object_name(), Overlaid { is_altered: true, ..overlaid });
        }
    }
    for (index, places) in budgets.iter().filter_map(|(at, it)| Some((at, it.beside.as_ref()?))) {
        objects[*index].choose(|copy| places.contains(&copy.place));
    }
    unplayed.extend(budgets.iter().filter(|(_, it)| it.is_apart && !it.is_needed).map(|it| it.0));
    unplayed
}

/// All that may change one copy of an object, each with whether `kubectl kustomize` would show it.
fn changes<'a>(copy: &'a Definition, environments: Environments<'a>) -> Vec<(&'a Change, bool)> {
    if copy.found_at.is_none() && is_rendered(&copy.value) {
        return Vec::new();
    }
    let found = environments.overlays.changes(&copy.reached_by, copy.kind(), copy.name());
    let others = found.others.into_iter().chain(&copy.deployed_with).map(|it| (it, false));
    found.known.into_iter().map(|it| (it, true)).chain(others).collect()
}

/// The names of the sets of pods whose operator blocks each drain with a budget of its own.
fn blocking_sets(copy: &Definition, value: &Value) -> Vec<String> {
    let sets = members(&copy.identity[0], value, &[]).into_iter();
    sets.filter(|set| set.budgets == OperatorBudgets::KeepsPrimary).map(|set| set.name).collect()
}

impl Doubt {
    fn add(&mut self, other: &Self) {
        self.causes.extend(other.causes.iter().cloned());
        self.is_altered |= other.is_altered;
        self.is_lasting |= other.is_lasting;
    }

    /// What may change the object itself.
    fn of(copies: &Copies, environments: Environments<'_>) -> Self {
        let mut doubt = Self::default();
        if copies.first().role == Role::Other {
            return doubt;
        }
        doubt.is_moved = has_variable(copies.first().namespace());
        for copy in &copies.0 {
            doubt.causes.extend(copy.variable.clone());
            doubt.is_lasting |= copy.variable.is_some();
            doubt.is_patched |= copy.variable.is_some();
            for (change, is_shown) in changes(copy, environments) {
                doubt.causes.insert(change.place.clone());
                doubt.is_lasting |= !is_shown;
                doubt.is_patched |= !change.only_renames();
                doubt.is_moved |= change.touches(NAMESPACE);
                if change.touches(NAME) {
                    let name = if change.is_affix { Name::Longer } else { Name::Any };
                    doubt.name = doubt.name.max(name);
                }
            }
        }
        doubt.is_altered = !doubt.causes.is_empty();
        doubt.causes.extend(copies.differing().map(|_| copies.places()).unwrap_or_default());
        doubt
    }
}

impl<'a> Doubts<'a> {
    fn new(objects: &'a [Copies], environments: Environments<'a>) -> Self {
        let mut all = Self {
            objects,
            environments,
            doubts: objects.iter().map(|copies| Doubt::of(copies, environments)).collect(),
            workloads: BTreeMap::new(),
            by_namespace: BTreeMap::new(),
            elsewhere: Vec::new(),
        };
        let named = objects.iter().map(Copies::first).filter(|it| it.role == Role::Database);
        let named: BTreeMap<&str, &Value> = named.map(|it| (it.name(), &it.value)).collect();
        let selected = selected_labels(objects);
        let volumes = claimed_volumes(objects);
        let mut relabelled = BTreeSet::new();
        for index in all.of_role(&[Role::Database, Role::Application]) {
            let copies = &objects[index];
            let doubt = &mut all.doubts[index];
            let mut workload = Workload::of(copies, &named, &volumes, doubt.name);
            let labels = workload.relabel(environments.overlays, &selected);
            doubt.is_altered |= !labels.is_empty();
            relabelled.extend(labels.iter().cloned());
            doubt.causes.extend(labels);
            all.workloads.insert(index, (workload, environments.of(copies)));
            all.by_namespace.entry(copies.first().namespace()).or_default().push(index);
            all.elsewhere.extend(all.may_be_elsewhere(index).then_some(index));
        }
        for (index, (workload, _)) in &all.workloads {
            let labels = workload.selects_relabelled(environments.overlays, &relabelled);
            all.doubts[*index].causes.extend(labels);
        }
        all
    }

    fn of_role(&self, wanted: &[Role]) -> Vec<usize> {
        let has_role = |index: &usize| wanted.contains(&self.objects[*index].first().role);
        (0..self.objects.len()).filter(has_role).collect()
    }

    fn may_be_elsewhere(&self, index: usize) -> bool {
        self.doubts[index].is_moved || self.objects[index].0.iter().any(|it| it.lacks_namespace)
    }

    /// Whether the played cluster lets an object bear on a workload.
    fn is_seen(&self, index: usize, workload: usize) -> bool {
        let object = self.objects[index].first();
        !object.has_namespace() || object.namespace() == self.objects[workload].first().namespace()
    }

    /// The workloads on which an object may bear, each with the doubt that this brings.
    fn related(&self, index: usize) -> Vec<(usize, Doubt)> {
        let copies = &self.objects[index];
        let own = &self.doubts[index];
        let first = copies.first();
        let is_alone = first.role == Role::Database && first.kind() != "KafkaNodePool";
        if is_alone || (first.role == Role::Named && own.causes.is_empty()) {
            return Vec::new();
        }
        let near = self.by_namespace.get(first.namespace()).into_iter().flatten();
        let candidates: Vec<usize> = match !first.has_namespace() || self.may_be_elsewhere(index) {
            true => self.workloads.keys().copied().collect(),
            false => near.chain(&self.elsewhere).copied().collect(),
        };
        let bears = bears_on(copies, own.is_patched);
        let candidates =
            BTreeSet::from_iter(candidates.into_iter().filter(|it| bears(&self.workloads[it].0)));

        // Otherwise, it may be meant for a workload that is applied by hand.
        let has_own = candidates.iter().any(|workload| self.is_seen(index, *workload));
        let related = candidates.into_iter().filter_map(|workload| {
            let roots = &self.workloads[&workload].1;
            let having = copies.0.iter().flat_map(|copy| self.environments.having(roots, copy));
            let having = BTreeSet::from_iter(having).len();
            let is_together = having > 0 || (roots.is_empty() && !has_own);
            let is_seen = self.is_seen(index, workload);
            let is_missing = match first.role {
                _ if !is_seen => true,
                Role::Named | Role::Limit => false,
                // Policies often have a kustomization of their own, beside all databases.
                Role::Policy => is_together && having < roots.len(),
                _ => having < roots.len(),
            };
            let mut doubt = own.clone();
            if is_missing {
                doubt.causes.extend(copies.places());
            }
            let may_meet = own.is_moved
                || self.doubts[workload].is_moved
                || (first.role == Role::Budget && !has_own);
            (is_seen || is_together || may_meet).then_some((workload, doubt))
        });
        related.collect()
    }

    /// A Deployment counts as a database only if it has a claim. These have the image of one, and a
    /// patch may give them a claim that no workload names.
    fn may_get_claims(&self) -> Vec<String> {
        let claims_of = |copies: &'a Copies| {
            let volumes = copies.first().value["spec"]["template"]["spec"]["volumes"].as_array();
            let volumes = volumes.into_iter().flatten();
            volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str())
        };
        let named = BTreeSet::from_iter(self.objects.iter().flat_map(claims_of));
        let claims = self.objects.iter().filter(|it| it.first().kind() == "PersistentVolumeClaim");
        let spare = claims.filter(|claim| !named.contains(claim.first().name()));
        let spare = BTreeSet::from_iter(spare.map(|claim| claim.first().namespace()));
        let open = self.objects.iter().zip(&self.doubts).filter(|(copies, doubt)| {
            (copies.first().kind(), copies.first().role) == ("Deployment", Role::Database)
                && copies.first().found_at.is_some()
                && doubt.is_patched
                && claims_of(copies).next().is_none()
                && spare.contains(copies.first().namespace())
        });
        open.map(|(copies, _)| copies.first().object_name()).collect()
    }

    /// An operator's budget follows from its resource, so what changes one changes the other.
    fn report_workload(&self, index: usize, gaps: &mut InputGaps) {
        let copies = &self.objects[index];
        let doubt = &self.doubts[index];
        if doubt.causes.is_empty() {
            return;
        }
        let always_blocks =
            !doubt.is_patched && copies.0.iter().all(|it| !blocking_sets(it, &it.value).is_empty());
        let overlaid = Overlaid { always_blocks, ..self.overlaid(doubt, &[index]) };
        gaps.overlaid.insert(copies.first().object_name(), overlaid);
        if always_blocks {
            return;
        }
        for copy in &copies.0 {
            // Without the fields that may change, the operator's defaults apply, and these block.
            let mut open = copy.value.clone();
            changes(copy, self.environments).iter().for_each(|(it, _)| it.erase(&mut open));
            let open = json!({"kind": copy.kind(), "spec": open["spec"],
                "metadata": {"name": copy.name(), "annotations": open["metadata"]["annotations"]}});
            for set in blocking_sets(copy, &open) {
                let key = PodKey::new(copy.namespace(), budget_of_primary(&set));
                let name = object_name(BUDGET, &key.namespace, &key.name);
                gaps.places.entry(name).or_insert_with(|| copies.places());
                self.report_budget(key, doubt, &[index], gaps);
            }
        }
    }

    fn report_budget(&self, key: PodKey, doubt: &Doubt, workloads: &[usize], gaps: &mut InputGaps) {
        if doubt.causes.is_empty() {
            return;
        }
        let overlaid = self.overlaid(doubt, workloads);
        gaps.overlaid.insert(object_name(BUDGET, &key.namespace, &key.name), overlaid);
        let names = workloads.iter().map(|it| self.objects[*it].first().object_name());
        gaps.changed_budgets.insert(key, names.collect());
    }

    /// The environments of these `workloads` settle the doubt.
    fn overlaid(&self, doubt: &Doubt, workloads: &[usize]) -> Overlaid {
        let roots = workloads.iter().flat_map(|workload| &self.workloads[workload].1);
        let roots = if doubt.is_lasting { BTreeSet::new() } else { roots.copied().collect() };
        let environments = self.environments.described(&roots);
        let Doubt { causes, is_altered, .. } = doubt.clone();
        Overlaid { causes, always_blocks: false, is_altered, environments }
    }
}
