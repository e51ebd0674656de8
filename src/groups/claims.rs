//! Finds the member of a database that a PersistentVolumeClaim is for, before that member exists.
//!
//! Some operators let another pod mount a new member's claim first: a Job that initialises, joins,
//! restores or clones the member. That pod decides where the volume is made, so it is placed as the
//! member. Its own labels do not describe the member, but those of the claim do.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::candidate::MemberCandidate;
use super::catalogue::Catalogue;
use super::definition::Definition;
use super::membership::Membership;
use crate::model::{Labels, Operator, Str};

/// A key that is equal for the claims of all members of one group. If the claims of several groups
/// have the same labels, they all get the same key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClaimSet {
    namespace: Str,
    preset: Str,
    part: Str,
    /// The values of the labels that distinguish groups. None where the claim lacks the label.
    values: Vec<Option<Str>>,
}

/// The properties of a PersistentVolumeClaim that show which member it is for.
#[derive(Clone, Copy, Debug)]
pub struct Claimed<'a> {
    pub namespace: &'a Str,
    pub name: &'a Str,
    pub labels: &'a Labels,
    /// The uid of the object that controls the claim; empty if none.
    pub controller: &'a Str,
}

/// The member that a claim is for, as derived from the claim's name and labels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimedMember {
    pub name: Str,
    pub rack: Option<Str>,
    pub voter: bool,
}

impl Catalogue {
    /// Returns the set that a claim belongs to. If a preset knows the claim, the set is its group.
    /// Otherwise, claims form a set if they have the same controller and their names differ only in
    /// numbers, such as `db-1` and `db-2`. Returns None if the claim has neither a preset nor a
    /// controller.
    pub fn claim_set(&self, claim: Claimed<'_>) -> Option<ClaimSet> {
        let Some(definition) = self.definition_of_claim(claim.labels) else {
            return (!claim.controller.is_empty()).then(|| ClaimSet {
                namespace: claim.namespace.clone(),
                preset: Str::default(),
                part: without_numbers(claim.name),
                values: vec![Some(claim.controller.clone())],
            });
        };
        let keys = definition.cluster.iter().chain(&definition.parts);
        Some(ClaimSet {
            namespace: claim.namespace.clone(),
            preset: definition.source.name().cloned().unwrap_or_default(),
            part: definition.part.clone(),
            values: keys.map(|key| claim.labels.get(key).cloned()).collect(),
        })
    }

    /// Returns the groups of the member that a claim is for, or none if no preset knows the claim.
    /// `pod` has the labels of a pod that mounts the claim and is not that member.
    pub fn memberships_of_claim(
        &self,
        claim: Claimed<'_>,
        namespace_labels: &Labels,
        pod: &Labels,
    ) -> Vec<Membership> {
        let Some(definition) = self.definition_of_claim(claim.labels) else {
            return Vec::new();
        };
        let member = definition.claimed_member(claim);
        let mut memberships = self.memberships(MemberCandidate {
            namespace: claim.namespace,
            namespace_labels,
            name: &member.name,
            labels: &definition.labels_of_member(claim.labels, pod),
            owners: &[],
            program: &"".into(),
            has_claims: true,
            runs_once: false,
            software: None,
            replicas: None,
            first_ordinal: 0,
            family: None,
        });
        memberships.iter_mut().for_each(|one| one.member = member.name.clone());
        memberships
    }

    /// Returns the definition of the group whose members have claims with these labels, or None if
    /// no preset matches the labels.
    fn definition_of_claim(&self, claim: &Labels) -> Option<&Definition> {
        let described = self.definitions().filter_map(|definition| {
            let claims = definition.claims.as_ref().filter(|claims| claims.matches(claim))?;
            Some((claims.requirements().len(), definition))
        });
        let best = described.max_by_key(|(conditions, _)| *conditions);
        best.map(|(_, definition)| definition).or_else(|| self.matched(claim))
    }
}

impl Definition {
    /// Derives the name, rack and vote of the member that a claim is for.
    pub fn claimed_member(&self, claim: Claimed<'_>) -> ClaimedMember {
        let value = |key: &Option<Str>| key.as_ref().and_then(|key| claim.labels.get(key)).cloned();
        ClaimedMember {
            name: value(&self.member).unwrap_or_else(|| without_volume(claim.name)),
            rack: value(&self.rack),
            voter: self.voters.as_ref().is_none_or(|voters| voters.matches(claim.labels)),
        }
    }

    /// Predicts the labels of the member that a claim is for. Labels that the claim lacks are taken
    /// from the pod that mounts the claim first.
    fn labels_of_member(&self, claim: &Labels, pod: &Labels) -> Labels {
        let own = claim.iter().map(|(key, value)| (key.clone(), value.clone()));
        let mut labels: BTreeMap<Str, Str> = own.collect();
        let keys = self.cluster.iter().chain(&self.parts).chain(&self.member).chain(&self.rack);
        for key in keys {
            if let Some(value) = pod.get(key) {
                labels.entry(key.clone()).or_insert_with(|| value.clone());
            }
        }
        for requirement in self.selector.requirements() {
            match (requirement.operator, requirement.values.first()) {
                (Operator::Equals | Operator::In, Some(value)) if !requirement.matches(claim) => {
                    labels.insert(requirement.key.clone(), value.clone());
                }
                (Operator::DoesNotExist, _) => _ = labels.remove(&requirement.key),
                _ => {}
            }
        }
        labels.into()
    }
}

/// Replaces each number in a claim's name with `#`: `db-1-wal` becomes `db-#-wal`.
pub(crate) fn without_numbers(claim: &str) -> Str {
    let is_number = |word: &str| word.parse::<u32>().is_ok();
    let mut words = claim.split('-').map(|word| if is_number(word) { "#" } else { word });
    words.join("-").into()
}

/// Cuts a claim's name after its last number, to get the member's name: both `db-1` and `db-1-wal`
/// become `db-1`.
fn without_volume(claim: &Str) -> Str {
    let words: Vec<&str> = claim.split('-').collect();
    match words.iter().rposition(|word| word.parse::<u32>().is_ok()) {
        Some(last) => words[..=last].join("-").into(),
        None => claim.clone(),
    }
}
