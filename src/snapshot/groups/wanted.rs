//! How many members StatefulSets ask for, group by group.

use super::Groups;
use super::sets::{Set, Wanted};
use crate::groups::{Counting, Membership, Rule, Tie};
use crate::model::{Labels, PodKey, Str};

/// The most replicas for which the groups of a StatefulSet are computed pod by pod. In a larger
/// StatefulSet, all pods are assumed to have the groups of the template.
const DISTINCT_PODS_MAX: u32 = 256;

impl Groups {
    /// Whether the groups of a StatefulSet's pods may depend on its number of replicas.
    pub(in crate::snapshot) fn reads_replicas(&self, set: &PodKey) -> bool {
        let wanted = self.sets.get(set).into_iter().flat_map(|set| &set.wanted);
        wanted
            .filter_map(|wanted| self.by_key.get(&wanted.key)?.definition())
            .any(|definition| definition.terms.engine.is_some())
    }

    /// The `ordinals.start` of a StatefulSet.
    pub(crate) fn first_ordinal(&self, set: &PodKey) -> u32 {
        self.sets.get(set).map_or(0, |set| set.first)
    }

    /// Forgets a StatefulSet. Returns its uid if it was known.
    pub(in crate::snapshot) fn remove_stateful_set(&mut self, name: &PodKey) -> Option<Str> {
        let set = self.take_set(name)?;
        self.families.remove(name, &set.uid, &set.ties);
        Some(set.uid)
    }

    /// Records the ties of a missing StatefulSet, such as a Service that it shares with others.
    /// They are derived from its orphaned pods.
    pub(in crate::snapshot) fn set_ties_of_orphans(&mut self, set: &PodKey, ties: Vec<Tie>) {
        self.families.set_of_orphans(set, ties);
    }

    /// Returns the uids of the StatefulSets that have gained or lost sibling StatefulSets since the
    /// last call.
    pub(in crate::snapshot) fn take_changed_families(&mut self) -> Vec<Str> {
        self.families.take_changed()
    }

    /// Removes a StatefulSet from `sets`, and subtracts its pods from the sizes of its groups.
    /// Returns the StatefulSet, if it was known.
    pub(super) fn take_set(&mut self, name: &PodKey) -> Option<Set> {
        let set = self.sets.remove(name)?;
        for Wanted { key, voters, arbiters, .. } in &set.wanted {
            if let Some(group) = self.by_key.get_mut(key) {
                group.wanted = group.wanted.saturating_sub(*voters);
                group.arbiters = group.arbiters.saturating_sub(*arbiters);
                group.sets.remove(&name.name);
                self.quorums.update(group);
            }
            self.count_primaries(key);
            self.drop_if_empty(key);
        }
        Some(set)
    }

    pub(super) fn add_set(&mut self, key: PodKey, mut set: Set, namespace_labels: &Labels) {
        let mut wanted = Vec::new();
        let peers = self.families.of(&key.namespace, &set.ties).map_or(0, |family| family.peers);
        for (membership, only) in self.groups_of_set(&key, &set, namespace_labels) {
            let counting = membership.definition.terms.counting;
            if !membership.voter && !matches!(counting, Counting::WriteMajority { .. }) {
                continue;
            }
            let only = only.filter(|only| only.len() < set.replicas as usize);
            let count = only.as_ref().and_then(|only| u32::try_from(only.len()).ok());
            let pods = count.unwrap_or(set.replicas);
            let voters = if membership.voter { pods } else { 0 };

            let group = self.by_key.entry(membership.key.clone()).or_default();
            group.wanted = group.wanted.saturating_add(voters);
            group.arbiters = group.arbiters.saturating_add(pods - voters);
            group.listed = if membership.definition.rule == Rule::Majority { peers } else { 0 };
            group.planned = Some(membership.definition);
            group.read_declared(&membership.key, &self.declarations);
            self.quorums.update(group);
            if voters > 0 {
                group.sets.insert(key.name.clone(), membership.rack);
            }
            self.count_primaries(&membership.key);

            let only = only.map(Vec::into_boxed_slice);
            wanted.push(Wanted { key: membership.key, voters, arbiters: pods - voters, only });
        }
        wanted.shrink_to_fit();
        set.wanted = wanted;
        self.sets.insert(key, set);
    }

    /// Returns the groups of a StatefulSet's pods, each with the positions (from 0) of the pods
    /// that belong to it. None in place of the positions means all pods.
    fn groups_of_set(
        &self,
        key: &PodKey,
        set: &Set,
        labels: &Labels,
    ) -> Vec<(Membership, Option<Vec<u32>>)> {
        let of_template = self.memberships_of_set(key, set, &key.name, labels);
        let differ = self.catalogue.as_ref().is_some_and(|all| all.tells_pods_apart(&of_template));
        if !differ || !(1..=DISTINCT_PODS_MAX).contains(&set.replicas) {
            return of_template.into_iter().map(|membership| (membership, None)).collect();
        }

        let mut groups: Vec<(Membership, Option<Vec<u32>>)> = Vec::new();
        for position in 0..set.replicas {
            let pod = set.pod(&key.name, position).into();
            for membership in self.memberships_of_set(key, set, &pod, labels) {
                let is_alike = |known: &Membership| {
                    known.key == membership.key && known.voter == membership.voter
                };
                match groups.iter_mut().find(|(known, _)| is_alike(known)) {
                    Some((_, only)) => only.get_or_insert_default().push(position),
                    None => groups.push((membership, Some(vec![position]))),
                }
            }
        }
        groups
    }
}
