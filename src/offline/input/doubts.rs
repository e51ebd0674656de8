//! Notes the objects that an environment may deploy otherwise than Quorate has read them.
//!
//! The objects of a folder are judged as one cluster. That is true of an environment only if it has
//! the same workload, and the same budget, policy and class with it. So each of these that is
//! patched, differs between its copies, or is missing in an environment is a doubt.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::definitions::{Copies, Definition, Role};
use super::environments::{Environments, Root};
use super::relations::{Workload, bears_on, selected_labels};
use super::releases::is_rendered;
use crate::api::decode::{InputGaps, Overlaid};
use crate::api::operators::{OperatorBudgets, members};
use crate::model::{Place, PodKey};

/// What may change an object.
#[derive(Clone, Default)]
struct Doubt {
    causes: BTreeSet<Place>,
    is_patched: bool,
    /// Whether `kubectl kustomize` would not settle it, as with a variable or a patch of Flux.
    is_lasting: bool,
}

/// Objects can only be in one namespace if they share one of these.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Scope<'a> {
    Namespace(&'a str),
    /// A kustomization that sets a namespace.
    Layer(usize),
}

struct Doubts<'a> {
    objects: &'a [Copies],
    environments: Environments<'a>,
    /// For each of the objects.
    doubts: Vec<Doubt>,
    /// By their places in `objects`.
    workloads: BTreeMap<usize, (Workload<'a>, BTreeSet<Root<'a>>)>,
    by_scope: BTreeMap<Scope<'a>, Vec<usize>>,
    without_namespace: Vec<usize>,
}

/// Also lets those copies of budgets count that are deployed with the workloads that count.
pub(super) fn note(objects: &mut [Copies], environments: Environments<'_>, gaps: &mut InputGaps) {
    let mut all = Doubts::new(objects, environments);
    let of_role = |wanted: &'static [Role]| {
        (0..objects.len()).filter(|index| wanted.contains(&objects[*index].first().role))
    };
    for index in of_role(&[Role::Policy, Role::Named, Role::Autoscaler, Role::Database]) {
        for (workload, doubt) in all.related(index) {
            all.doubts[workload].add(&doubt);
        }
    }
    let mut limits: BTreeMap<usize, Doubt> = BTreeMap::new();
    for index in of_role(&[Role::Limit]).filter(|it| !all.doubts[*it].causes.is_empty()) {
        all.related(index).iter().for_each(|(it, doubt)| limits.entry(*it).or_default().add(doubt));
    }
    for index in all.workloads.keys() {
        let always_blocks = all.always_blocks(*index);
        all.report(*index, &all.doubts[*index], &[*index], always_blocks, gaps);
    }
    gaps.resources.extend(all.may_get_claims());

    let mut chosen = Vec::new();
    for index in of_role(&[Role::Budget]) {
        let related = all.related(index);
        let mut doubt = all.doubts[index].clone();
        for (workload, own) in &related {
            [own, &all.doubts[*workload]]
                .into_iter()
                .chain(limits.get(workload))
                .for_each(|it| doubt.add(it));
        }
        let workloads = Vec::from_iter(related.iter().map(|(workload, _)| *workload));
        all.report(index, &doubt, &workloads, false, gaps);
        if !doubt.causes.is_empty() {
            let budget = objects[index].first();
            let names = workloads.iter().map(|it| objects[*it].first().object_name());
            gaps.changed_budgets
                .insert(PodKey::new(budget.namespace(), budget.name()), names.collect());
        }
        chosen.extend(workloads.first().map(|it| (index, all.beside(*it, index))));
    }
    for (index, places) in chosen {
        objects[index].choose(|copy| places.contains(&copy.place));
    }
}

impl Doubt {
    fn add(&mut self, other: &Self) {
        self.causes.extend(other.causes.iter().cloned());
        self.is_lasting |= other.is_lasting;
    }

    /// What may change the object itself.
    fn of(copies: &Copies, environments: Environments<'_>) -> Self {
        let mut doubt = Self::default();
        if copies.first().role == Role::Other {
            return doubt;
        }
        for copy in &copies.0 {
            doubt.causes.extend(copy.variable.clone());
            doubt.is_lasting |= copy.variable.is_some();
            if copy.found_at.is_some() || !is_rendered(&copy.value) {
                let found =
                    environments.overlays.changes(&copy.reached_by, copy.kind(), copy.name());
                doubt.is_lasting |= !found.others.is_empty();
                doubt.causes.extend(found.known.into_iter().chain(found.others));
            }
        }
        doubt.is_patched = !doubt.causes.is_empty();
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
            by_scope: BTreeMap::new(),
            without_namespace: Vec::new(),
        };
        let named = objects.iter().map(Copies::first).filter(|it| it.role == Role::Database);
        let named: BTreeMap<&str, &Value> = named.map(|it| (it.name(), &it.value)).collect();
        let selected = selected_labels(objects);
        for (index, copies) in objects.iter().enumerate() {
            if matches!(copies.first().role, Role::Database | Role::Application) {
                let mut workload = Workload::of(copies, &named);
                all.doubts[index].causes.extend(workload.relabel(environments.overlays, &selected));
                all.workloads.insert(index, (workload, environments.of(copies)));
                for scope in all.scopes(copies) {
                    all.by_scope.entry(scope).or_default().push(index);
                }
                all.without_namespace.extend(lacks_namespace(copies).then_some(index));
            }
        }
        all
    }

    fn scopes(&self, copies: &'a Copies) -> BTreeSet<Scope<'a>> {
        let layers =
            copies.0.iter().flat_map(|it| self.environments.overlays.renaming(&it.reached_by));
        layers.map(Scope::Layer).chain([Scope::Namespace(copies.first().namespace())]).collect()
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
        let is_of_cluster = first.kind().ends_with("Class") || first.kind().starts_with("Cluster");
        let scopes = self.scopes(copies).into_iter().filter_map(|scope| self.by_scope.get(&scope));
        let near = BTreeSet::from_iter(scopes.flatten().copied());
        let candidates: Vec<usize> = match is_of_cluster || lacks_namespace(copies) {
            true => self.workloads.keys().copied().collect(),
            false => near.iter().chain(&self.without_namespace).copied().collect(),
        };
        let bears = bears_on(copies, own.is_patched);
        let candidates =
            BTreeSet::from_iter(candidates.into_iter().filter(|it| bears(&self.workloads[it].0)));

        let is_seen = |workload: usize| {
            is_of_cluster || self.objects[workload].first().namespace() == first.namespace()
        };
        // Otherwise, it may be meant for a workload that is applied by hand.
        let has_own = candidates.iter().any(|workload| is_seen(*workload));
        let related = candidates.into_iter().filter_map(|workload| {
            let roots = &self.workloads[&workload].1;
            let having = copies.0.iter().flat_map(|copy| self.environments.having(roots, copy));
            let having = BTreeSet::from_iter(having).len();
            let is_together = having > 0 || (roots.is_empty() && !has_own);
            let is_seen = is_seen(workload);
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
            (is_seen || is_together || near.contains(&workload)).then_some((workload, doubt))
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
        let spare = BTreeSet::from_iter(spare.flat_map(|claim| self.scopes(claim)));
        let open = self.objects.iter().zip(&self.doubts).filter(|(copies, doubt)| {
            (copies.first().kind(), copies.first().role) == ("Deployment", Role::Database)
                && copies.first().found_at.is_some()
                && doubt.is_patched
                && claims_of(copies).next().is_none()
                && !self.scopes(copies).is_disjoint(&spare)
        });
        open.map(|(copies, _)| copies.first().object_name()).collect()
    }

    /// Whether there are only copies, and the operator's budget blocks a drain with each of them.
    fn always_blocks(&self, index: usize) -> bool {
        let copies = &self.objects[index];
        let blocks = |copy: &Definition| {
            let sets = members(&copy.identity[0], &copy.value, &[]);
            sets.iter().any(|set| set.budgets == OperatorBudgets::KeepsPrimary)
        };
        let doubt = &self.doubts[index];
        !doubt.causes.is_empty()
            && !doubt.is_patched
            && !doubt.is_lasting
            && copies.0.iter().all(blocks)
    }

    /// The places of the copies of a budget that are deployed with the workload's copy that counts.
    fn beside(&self, workload: usize, budget: usize) -> Vec<Place> {
        let roots = &self.workloads[&workload].1;
        let own = self.environments.having(roots, self.objects[workload].first());
        let is_beside = |copy: &&Definition| {
            self.environments.having(roots, copy).iter().any(|root| own.contains(root))
        };
        self.objects[budget].0.iter().filter(is_beside).map(|copy| copy.place.clone()).collect()
    }

    /// The environments of these `workloads` settle the doubt.
    fn report(
        &self,
        index: usize,
        doubt: &Doubt,
        workloads: &[usize],
        always_blocks: bool,
        gaps: &mut InputGaps,
    ) {
        if doubt.causes.is_empty() {
            return;
        }
        let roots = workloads.iter().flat_map(|workload| &self.workloads[workload].1);
        let roots = if doubt.is_lasting { BTreeSet::new() } else { roots.copied().collect() };
        let environments = self.environments.described(&roots);
        let overlaid = Overlaid { causes: doubt.causes.clone(), always_blocks, environments };
        gaps.overlaid.insert(self.objects[index].first().object_name(), overlaid);
    }
}

/// The tool that applies such an object chooses its namespace.
fn lacks_namespace(copies: &Copies) -> bool {
    copies.0.iter().any(|it| it.found_at.is_some() && it.value["metadata"]["namespace"].is_null())
}
