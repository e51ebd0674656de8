//! Holds all group definitions, and finds the ones that apply to a pod.

mod answers;
mod needs;

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::candidate::MemberCandidate;
use super::definition::{Defaults, Definition, InitialPrimary, Source};
use super::engines::Software;
use super::guess::{self, Guess};
use super::membership::{GroupKey, Membership, Primary};
use super::need::Need;
use super::packaging::Packaging;
use super::policy::{CheckPolicy, MEMBERS_MAX, Policy, PolicyError};
use super::preset::{DeclaringResource, OwnerKind, Preset, PresetError};
use super::resource_kind::ResourceKind;
use super::roles::Roles;
use super::rule::Rule;
use crate::api::operators::listed_kinds;
use crate::api::{ClusterPlacementPolicy, CustomResource, PlacementPolicy, Preemption};
use crate::model::{Labels, Str};

/// The labels whose values change if a Helm chart is installed with `nameOverride`.
const CHART_NAMES: [&str; 2] = ["app", "app.kubernetes.io/name"];

type Overlaid = FxHashMap<(usize, Option<usize>), Arc<Definition>>;

/// All presets and policies, indexed to find the groups of a pod.
#[derive(Clone, Debug)]
pub struct Catalogue {
    /// The first half has the definitions of the presets. The second half has a copy of each for
    /// forks of the operator, whose rule is only a guess. A pod belongs to a fork if its owner has
    /// the kind that the preset names, but another API group.
    definitions: Vec<Arc<Definition>>,
    /// The names of the presets that define more than one kind of group. Their group keys include
    /// the name of the definition, to keep these groups distinct.
    several: Vec<Str>,
    /// An index of the definitions, by a label key that their pods must have.
    by_label: FxHashMap<Str, ByLabelValue>,
    /// An index of the definitions, by the kind of the object that owns their pods.
    kinds: FxHashMap<Str, Vec<OwnerDefinitions>>,
    /// Further kinds of custom resources that Quorate reads, because they affect the verdicts on a
    /// preset's databases. The preset files do not name these kinds.
    read: Vec<ResourceKind>,
    /// The custom resources that declare databases, each with the index of a definition of its
    /// preset.
    declaring: Vec<(DeclaringResource, usize)>,
    /// By the name of a preset, the index of its definition for the pods that hold shards.
    shard_holders: FxHashMap<Str, usize>,
    unknown: Arc<Definition>,
    /// The valid policies that have a selector. The first one that matches a pod applies.
    /// Namespaced policies come before cluster-wide ones, and each kind is sorted by age (oldest
    /// first), then by name.
    policies: Vec<Arc<Policy>>,
    /// A cache of definitions with a policy applied. The key is the index of the policy and the
    /// index of the definition, which is None for pods that no preset knows.
    overlaid: RefCell<Overlaid>,
    /// A cache of the definitions built for requirements. The key is the address of the base
    /// definition, and the requirement.
    stated: RefCell<FxHashMap<(usize, Need), Arc<Definition>>>,
    /// The roles that running databases have reported. Empty in the daemon, which never asks them.
    roles: Arc<Roles>,
}

/// The definitions of a preset that apply to pods whose owner has a certain kind.
#[derive(Clone, Debug)]
struct OwnerDefinitions {
    /// The API group of the kind.
    group: Str,
    definitions: Range<usize>,
}

/// The definitions that fit a pod.
#[derive(Debug, Default)]
struct MatchedDefinitions {
    places: Vec<usize>,
    /// The pod's labels, plus a copy of them whose keys have the domain prefix that the preset
    /// expects. Only set if the preset was found by the kind of the pod's owner, not by labels.
    labels: Option<Labels>,
}

/// The definitions that require one label key. Many share a key such as `app`.
#[derive(Clone, Debug, Default)]
struct ByLabelValue {
    any_value: Vec<usize>,
    by_value: FxHashMap<Str, Vec<usize>>,
}

impl ByLabelValue {
    fn insert(&mut self, values: &[Str], definition: usize) {
        if values.is_empty() {
            self.any_value.push(definition);
        }
        for value in values {
            self.by_value.entry(value.clone()).or_default().push(definition);
        }
    }

    fn get(&self, value: &Str) -> impl Iterator<Item = &usize> {
        self.any_value.iter().chain(self.by_value.get(value).map_or(&[][..], Vec::as_slice))
    }
}

impl Default for Catalogue {
    /// Returns a catalogue without presets and policies, which guesses groups from the pods'
    /// owners.
    fn default() -> Self {
        Self {
            definitions: Vec::new(),
            several: Vec::new(),
            by_label: FxHashMap::default(),
            kinds: FxHashMap::default(),
            read: Vec::new(),
            declaring: Vec::new(),
            shard_holders: FxHashMap::default(),
            unknown: Arc::new(Definition::unknown()),
            policies: Vec::new(),
            overlaid: RefCell::default(),
            stated: RefCell::default(),
            roles: Arc::default(),
        }
    }
}

impl Catalogue {
    pub fn new(presets: &[Preset]) -> Result<Self, PresetError> {
        let mut catalogue = Self::default();
        for preset in presets {
            let first = catalogue.definitions.len();
            let definitions = preset.definitions()?;
            let Packaging { operator, health, .. } = preset.packaging();
            catalogue.read.extend(health.map(|it| it.resource));
            catalogue.read.extend(listed_kinds(&operator).map(|[group, kind, plural]| {
                ResourceKind { group: group.into(), kind: kind.into(), plural: plural.into() }
            }));
            catalogue.declaring.extend(preset.custom_resource.clone().map(|it| (it, first)));
            if let Some(index) = preset.parts.iter().position(|part| part.holds_shards) {
                catalogue.shard_holders.insert(preset.name.clone(), first + index);
            }
            if definitions.len() > 1 {
                catalogue.several.push(preset.name.clone());
            }
            for definition in definitions {
                // `Preset::definitions` has already rejected definitions that require no label.
                if let Some(label) = definition.demanded_label() {
                    let by_value = catalogue.by_label.entry(label.key.clone()).or_default();
                    by_value.insert(&label.values, catalogue.definitions.len());
                }
                catalogue.definitions.push(Arc::new(definition));
            }
            let definitions = first..catalogue.definitions.len();
            for OwnerKind { group, kind } in preset.owner_kinds() {
                let owned = OwnerDefinitions { group, definitions: definitions.clone() };
                catalogue.kinds.entry(kind).or_default().push(owned);
            }
        }
        let forks = catalogue.definitions.iter().map(|definition| Arc::new(definition.of_fork()));
        let forks: Vec<_> = forks.collect();
        catalogue.definitions.extend(forks);
        Ok(catalogue)
    }

    /// Returns a catalogue with the same presets and the given policies. Invalid policies are left
    /// out of it, and are returned with their name, namespace and error.
    pub fn with_policies<'a>(
        &self,
        policies: impl IntoIterator<Item = &'a PlacementPolicy>,
        cluster_policies: impl IntoIterator<Item = &'a ClusterPlacementPolicy>,
    ) -> (Self, Vec<(Source, Str, PolicyError)>) {
        let mut own: Vec<&PlacementPolicy> = policies.into_iter().collect();
        own.sort_by_key(|policy| (policy.metadata.creation_timestamp, &policy.metadata.name));
        let mut all: Vec<&ClusterPlacementPolicy> = cluster_policies.into_iter().collect();
        all.sort_by_key(|policy| (policy.metadata.creation_timestamp, &policy.metadata.name));
        let (for_all, all): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|policy| !policy.spec.has_selector());
        let own = own.into_iter().map(|policy| {
            let source = Source::Policy(policy.metadata.name.clone());
            (source, policy.metadata.namespace.clone(), policy.check())
        });
        let all = all.into_iter().map(|policy| {
            let source = Source::ClusterPolicy(policy.metadata.name.clone());
            (source, Str::from(""), policy.check())
        });
        let mut refused = Vec::new();
        let mut used = Vec::new();
        for (source, namespace, policy) in own.chain(all) {
            match policy {
                Ok(policy) => used.push(Arc::new(policy)),
                Err(error) => refused.push((source, namespace, error)),
            }
        }
        let mut defaults = None;
        for policy in for_all {
            let source = Source::ClusterPolicy(policy.metadata.name.clone());
            match Defaults::new(policy) {
                Ok(valid) => defaults = defaults.or(Some(Arc::new(valid))),
                Err(error) => refused.push((source, Str::default(), error)),
            }
        }

        let overlaid = RefCell::default();
        let mut new = Self { policies: used, overlaid, stated: RefCell::default(), ..self.clone() };
        if defaults != self.unknown.defaults {
            for definition in new.definitions.iter_mut().chain([&mut new.unknown]) {
                Arc::make_mut(definition).set_defaults(defaults.clone());
            }
        }
        (new, refused)
    }

    /// Returns the groups of a pod. Most pods are in one group or in none.
    pub fn memberships(&self, candidate: MemberCandidate<'_>) -> Vec<Membership> {
        if is_of_job(candidate) {
            return Vec::new();
        }
        let policy = self.policy_for(candidate);
        let found = self.with_needs(candidate, policy, self.packaged(candidate, policy));
        if self.roles.is_empty() { found } else { self.with_answers(candidate, found) }
    }

    /// Whether a policy replaces the rules of presets and engines.
    pub(crate) fn has_stated_rules(&self) -> bool {
        self.policies.iter().any(|policy| policy.states_rules())
    }

    /// The groups that a pod would have without its policy. Empty unless that states their rules.
    pub(crate) fn overruled_memberships(&self, candidate: MemberCandidate<'_>) -> Vec<Membership> {
        let policy = self.policy_for(candidate).map(|policy| &self.policies[policy]);
        if is_of_job(candidate) || !policy.is_some_and(|policy| policy.states_rules()) {
            return Vec::new();
        }
        self.with_needs(candidate, None, self.packaged(candidate, None))
    }

    /// The index of the policy that applies to a pod.
    fn policy_for(&self, candidate: MemberCandidate<'_>) -> Option<usize> {
        self.policies.iter().position(|policy| {
            policy.covers(candidate.namespace, candidate.namespace_labels)
                && policy.selector.matches(candidate.labels)
        })
    }

    /// Returns the groups of a pod from the preset that fits it, or else from a guess. The
    /// requirements of engines are not applied yet. `policy` is the index of the pod's policy.
    fn packaged(&self, candidate: MemberCandidate<'_>, policy: Option<usize>) -> Vec<Membership> {
        let MatchedDefinitions { mut places, labels } = self.find(candidate);
        let Some(&first) = places.first() else {
            return self.unknown(candidate, policy);
        };
        let candidate =
            MemberCandidate { labels: labels.as_ref().unwrap_or(candidate.labels), ..candidate };
        let preset = match &self.definitions[first].source {
            Source::Preset(name) => name.clone(),
            _ => Str::default(),
        };
        if let Some(holders) = self.shard_holders.get(&preset)
            && let Some(holds_shards) = candidate.software.and_then(Software::holds_shards)
        {
            let forks = self.definitions.len() / 2;
            let holders = if first < forks { *holders } else { forks + holders };
            places.retain(|place| *place != holders);
            places.extend(holds_shards.then_some(holders));
        }
        let several = self.several.contains(&preset);
        let definitions = places.iter().map(|place| match policy {
            Some(policy) => self.overlaid(policy, Some(*place)),
            None => self.definitions[*place].clone(),
        });
        definitions.map(|definition| membership(candidate, definition, &preset, several)).collect()
    }

    /// Returns the guessed groups of a pod that no preset knows. `policy` is the index of the pod's
    /// policy.
    fn unknown(&self, candidate: MemberCandidate<'_>, policy: Option<usize>) -> Vec<Membership> {
        let mut guesses = guess::guesses(candidate);
        let definition = match policy {
            Some(policy) => self.overlaid(policy, None),
            None => self.unknown.clone(),
        };
        if policy.is_some() {
            // A pod that a policy selects gets exactly one group here, even if the guess has found
            // several or none.
            guesses.truncate(1);
            if guesses.is_empty() {
                guesses.push(Guess::of_owner(candidate));
            }
        }
        let memberships = guesses.into_iter().map(|Guess { cluster, part, controller, voter }| {
            let mut one = membership(candidate, definition.clone(), &"".into(), false);
            if definition.cluster.as_ref().is_none_or(|key| !candidate.labels.contains_key(key)) {
                one.key.cluster = cluster;
            }
            if definition.parts.is_empty() {
                one.key.part = part;
            }
            one.key.controller = controller;
            one.voter &= voter || definition.voters.is_some();
            one
        });
        memberships.collect()
    }

    /// Whether any ClusterPlacementPolicy that selects the pod turns repair off, even if another
    /// policy takes precedence for the pod.
    pub(crate) fn cluster_disables_repair(&self, namespace: &Labels, pod: &Labels) -> bool {
        self.of_cluster(namespace, pod).any(|policy| policy.disables_repair())
    }

    /// Whether a ClusterPlacementPolicy allows the pod to be preempted. The oldest one that sets
    /// `preemption` decides, and namespaced policies are ignored.
    pub(crate) fn cluster_allows_preemption(&self, namespace: &Labels, pod: &Labels) -> bool {
        self.of_cluster(namespace, pod).find_map(|it| it.preemption()) == Some(Preemption::Allow)
    }

    /// The ClusterPlacementPolicies that select a pod, the oldest first.
    fn of_cluster(&self, namespace: &Labels, pod: &Labels) -> impl Iterator<Item = &Arc<Policy>> {
        let first = self.policies.partition_point(|policy| policy.namespace.is_some());
        let all = self.policies[first..].iter();
        all.filter(|policy| policy.namespaces.matches(namespace) && policy.selector.matches(pod))
    }

    /// Whether a change of a namespace's labels may change groups.
    pub fn reads_namespace_labels(&self) -> bool {
        self.policies.iter().any(|policy| !policy.namespaces.is_everything())
    }

    /// Returns the kinds of custom resources from which Quorate reads the sizes and other settings
    /// of databases. A definition whose rule is only a guess adds no kind.
    pub fn declaring_kinds(&self) -> BTreeSet<ResourceKind> {
        let known = self.definitions.iter().filter(|definition| !definition.rule_is_guess);
        let kinds = known.flat_map(|definition| {
            let size = definition.size_from.iter().map(|size| &size.resource);
            size.chain(definition.copies_from.iter().map(|copies| &copies.resource))
        });
        kinds.chain(&self.read).cloned().collect()
    }

    /// If a preset knows this kind of resource: a definition of that preset, and how many members
    /// the resource asks for, if it states that.
    pub(crate) fn asked_by(
        &self,
        resource: &CustomResource,
    ) -> Option<(&Arc<Definition>, Option<u32>)> {
        let declared = self.declaring.iter().find_map(|(known, place)| {
            if known.kind != resource.kind || known.group != resource.group {
                return None;
            }
            Some((self.definitions.get(*place)?, known.size.as_ref()?))
        });
        let (definition, path) = declared.or_else(|| {
            self.definitions.iter().find_map(|definition| {
                let size =
                    definition.size_from.as_ref().filter(|it| it.resource.is_of(resource))?;
                Some((definition, &size.field))
            })
        })?;
        let size = resource.number(path, &|_| BTreeSet::new());
        Some((definition, size.map(|size| size.min(MEMBERS_MAX))))
    }

    /// The API group of the custom resources of a preset.
    pub(crate) fn group_of(&self, preset: &Str) -> Option<&Str> {
        let is_own = |place: usize| self.definitions[place].source.name() == Some(preset);
        self.declaring.iter().find(|(_, place)| is_own(*place)).map(|(known, _)| &known.group)
    }

    /// Whether the labels of this preset's pods do not tell which of them hold shards.
    pub(crate) fn hides_shards(&self, preset: &Str) -> bool {
        self.shard_holders.contains_key(preset)
    }

    /// Returns the definitions of the presets, without their copies for forks.
    pub(super) fn definitions(&self) -> impl Iterator<Item = &Definition> {
        let known = self.definitions.len() / 2;
        self.definitions.iter().take(known).map(|definition| &**definition)
    }

    /// Returns the best matching definition of the preset that matches these labels best, or None
    /// if no preset matches them.
    pub(crate) fn matched(&self, labels: &Labels) -> Option<&Definition> {
        let places = self.best(self.matching(labels), |_| false);
        places.first().map(|place| &*self.definitions[*place])
    }

    /// Returns the indexes of all definitions whose selectors match these labels.
    fn matching(&self, labels: &Labels) -> Vec<usize> {
        let places =
            labels.iter().filter_map(|(key, value)| Some(self.by_label.get(key)?.get(value)));
        let fits = |place: &usize| self.definitions[*place].selector.matches(labels);
        places.flatten().copied().filter(fits).collect()
    }

    /// Returns the matching definitions of the preset that fits the pod best: a preset that matches
    /// the pod's labels and, if possible, its owners. If no preset matches the labels, the kind of
    /// an owner selects the preset, and label keys are compared without their domain prefix. If no
    /// preset knows such a kind either, the name of the pod's image is tried.
    fn find(&self, candidate: MemberCandidate<'_>) -> MatchedDefinitions {
        let places = self.matching(candidate.labels);
        let owned: Vec<(&OwnerDefinitions, bool)> = self.owned(candidate).collect();
        if places.is_empty() && owned.is_empty() {
            return MatchedDefinitions { places: self.find_renamed(candidate), labels: None };
        }
        if places.is_empty() {
            return self.find_by_owner(candidate, &owned);
        }
        let of = |place: &usize| {
            let place = *place;
            let owned = owned.iter().filter(move |(owned, _)| owned.definitions.contains(&place));
            owned.map(|(_, is_known)| *is_known)
        };
        let places = self.best(places, |place| of(place).any(|is_known| is_known));
        let fork = |place: usize| match of(&place).max() {
            Some(false) => self.definitions.len() / 2 + place,
            Some(true) | None => place,
        };
        MatchedDefinitions { places: places.into_iter().map(fork).collect(), labels: None }
    }

    /// Finds the definitions for a StatefulSet's pod whose Helm chart was installed under another
    /// name. The name of the pod's image is used, because it still equals the chart's name. Finds
    /// none if an engine knows the image, because that engine then provides the rules.
    fn find_renamed(&self, candidate: MemberCandidate<'_>) -> Vec<usize> {
        let name = candidate.program.trim_end_matches("-all");
        let has_engine = candidate.software.is_some_and(|software| software.engine().is_some());
        let is_chart = |key: &&str| {
            self.by_label.get(*key).is_some_and(|values| values.by_value.contains_key(name))
        };
        if has_engine || !is_of_stateful_set(candidate) || !CHART_NAMES.iter().any(is_chart) {
            return Vec::new();
        }

        let labels = candidate.labels.iter().map(|(key, value)| {
            (key.clone(), if CHART_NAMES.contains(&&**key) { name.into() } else { value.clone() })
        });
        self.best(self.matching(&labels.collect()), |_| false)
    }

    fn find_by_owner(
        &self,
        candidate: MemberCandidate<'_>,
        owned: &[(&OwnerDefinitions, bool)],
    ) -> MatchedDefinitions {
        let is_any_known = owned.iter().any(|(_, is_known)| *is_known);
        let same = owned.iter().filter(|(_, is_known)| *is_known == is_any_known);
        let ranges: Vec<Range<usize>> = same.map(|(owned, _)| owned.definitions.clone()).collect();
        if ranges.is_empty() {
            return MatchedDefinitions::default();
        }
        let definitions = ranges.iter().flat_map(|range| &self.definitions[range.clone()]);
        let keys = definitions.flat_map(|definition| definition.label_keys());
        let labels = candidate.labels.with_domains_of(keys);
        let fits = |place: &usize| {
            let definition = &self.definitions[*place];
            definition.selector.matches(&labels) || (is_any_known && definition.all_owned)
        };
        let first = if is_any_known { 0 } else { self.definitions.len() / 2 };
        let places = ranges.into_iter().flatten().filter(fits).map(|place| first + place);
        MatchedDefinitions { places: self.best(places.collect(), |_| true), labels: Some(labels) }
    }

    /// Returns the presets' definitions for each kind of custom resource that owns the pod. Each
    /// result comes with a flag that is true if the owner also has the API group that the preset
    /// names, and false for a fork of the operator.
    fn owned<'a>(
        &'a self,
        candidate: MemberCandidate<'a>,
    ) -> impl Iterator<Item = (&'a OwnerDefinitions, bool)> {
        candidate.owners.iter().filter(|owner| owner.is_custom()).flat_map(|owner| {
            let known = self.kinds.get(&owner.kind).into_iter().flatten();
            known.map(|owned| (owned, *owned.group == *owner.group()))
        })
    }

    /// Picks the best preset, and returns only its definitions from `places`, a list of definition
    /// indexes. A definition that fits the pod's owners (`is_owned`) wins. Among equals, the one
    /// whose label selector has the most conditions wins.
    fn best(&self, mut places: Vec<usize>, is_owned: impl Fn(&usize) -> bool) -> Vec<usize> {
        let said = |place: &usize| self.definitions[*place].selector.requirements().len();
        places.sort_by_cached_key(|place| (!is_owned(place), Reverse(said(place)), *place));
        places.dedup();
        if let Some(best) = places.first().map(|place| self.definitions[*place].source.clone()) {
            places.retain(|place| self.definitions[*place].source == best);
        }
        places
    }

    fn overlaid(&self, policy: usize, definition: Option<usize>) -> Arc<Definition> {
        let mut overlaid = self.overlaid.borrow_mut();
        let made = overlaid.entry((policy, definition)).or_insert_with(|| {
            let policy = &self.policies[policy];
            Arc::new(match definition {
                Some(place) => policy.over(&self.definitions[place]),
                None => policy.definition(&self.unknown),
            })
        });
        made.clone()
    }
}

/// Backup and setup Jobs have the labels of their database, but are not members. A Job that mounts
/// the claim of a new member is placed as that member: see `View::memberships`.
fn is_of_job(candidate: MemberCandidate<'_>) -> bool {
    candidate.owner().is_some_and(|owner| &*owner.kind == "Job")
}

fn is_of_stateful_set(candidate: MemberCandidate<'_>) -> bool {
    candidate.owner().is_some_and(|owner| &*owner.kind == "StatefulSet")
}

fn membership(
    candidate: MemberCandidate<'_>,
    definition: Arc<Definition>,
    preset: &Str,
    several: bool,
) -> Membership {
    let labels = candidate.labels;
    let cluster = definition.cluster.as_ref().and_then(|key| labels.get(key).cloned());
    let own = several.then_some(&definition.part);
    let values = definition.parts.iter().filter_map(|key| labels.get(key));
    let parts: Vec<&str> = own.into_iter().chain(values).map(|part| &**part).collect();
    let part = if parts.is_empty() { definition.part.clone() } else { parts.join("/").into() };
    let primary = primary(candidate, &definition);
    let voter = match definition.rule {
        Rule::MastersMajority => primary.is_one(),
        _ => definition.voters.as_ref().is_none_or(|voters| voters.matches(labels)),
    };
    let member = definition.member.as_ref().and_then(|key| labels.get(key));
    Membership {
        key: GroupKey {
            namespace: candidate.namespace.clone(),
            cluster: cluster.unwrap_or_else(|| guess::database_name(candidate)),
            part,
            preset: preset.clone(),
            controller: candidate.owner().map(|owner| owner.kind.clone()).unwrap_or_default(),
        },
        member: member.unwrap_or(candidate.name).clone(),
        rack: definition.rack.as_ref().and_then(|key| labels.get(key).cloned()),
        voter,
        primary,
        definition,
    }
}

/// Whether the pod is a primary. The operator's role label decides. If the pod does not have that
/// label yet, the definition's `initial_primary` predicts the role.
fn primary(candidate: MemberCandidate<'_>, definition: &Definition) -> Primary {
    let role = definition.role.as_ref();
    if let Some((role, value)) =
        role.and_then(|role| Some((role, candidate.labels.get(&role.key)?)))
    {
        let is_one = role.primary.contains(value);
        return if is_one { Primary::Live } else { Primary::No };
    }
    let foreseen = match &definition.initial_primary {
        InitialPrimary::None => false,
        InitialPrimary::Ordinal0 => ordinal(candidate.name) == Some(first_ordinal(candidate)),
        InitialPrimary::Label { key, value } => candidate.labels.get(key) == Some(value),
    };
    if foreseen { Primary::Predicted } else { Primary::No }
}

/// Returns the ordinal of the first pod: `ordinals.start` for a StatefulSet, and 1 for operators
/// that create pods themselves.
fn first_ordinal(candidate: MemberCandidate<'_>) -> u32 {
    if is_of_stateful_set(candidate) { candidate.first_ordinal } else { 1 }
}

/// Returns the number after the last hyphen of a pod's name, such as 2 for `db-2`. Returns None if
/// the name does not end with a hyphen and a number.
pub(crate) fn ordinal(name: &str) -> Option<u32> {
    name.rsplit_once('-')?.1.parse().ok()
}
