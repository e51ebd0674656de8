//! Which claims belong to the members of a group, whether the members exist or not.

use std::collections::{BTreeMap, BTreeSet};

use super::{Groups, Set};
use crate::api::claim::DataSource;
use crate::groups::{ClaimSet, GroupKey, Membership};
use crate::model::{Labels, PodKey, Str};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, Snapshot};

/// The names of the claims of each group. `Catalogue::claim_set` decides which claims belong
/// together.
#[derive(Debug, Default)]
pub(super) struct MemberClaims(BTreeMap<ClaimSet, BTreeSet<Str>>);

impl Groups {
    /// Updates the index of claims after a claim was created, changed or deleted.
    pub(in crate::snapshot) fn change_claim(
        &mut self,
        old: Option<&ClaimInfo>,
        new: Option<&ClaimInfo>,
    ) {
        let is_same = |old: &ClaimInfo, new: &ClaimInfo| {
            old.labels == new.labels && old.controller == new.controller
        };
        if old.zip(new).is_some_and(|(old, new)| is_same(old, new)) {
            return;
        }
        if let Some((claim, set)) = old.and_then(|claim| Some((claim, self.set_of(claim)?)))
            && let Some(names) = self.claims.0.get_mut(&set)
        {
            names.remove(&claim.key.name);
            if names.is_empty() {
                self.claims.0.remove(&set);
            }
        }
        if let Some((claim, set)) = new.and_then(|claim| Some((claim, self.set_of(claim)?))) {
            self.claims.0.entry(set).or_default().insert(claim.key.name.clone());
        }
    }

    /// Returns the names of all claims that belong to the same replica group as `claim`, including
    /// `claim` itself. `Catalogue::claim_set` decides which these are. Returns no names if the
    /// claim belongs to no group.
    pub fn claims_beside(&self, claim: &ClaimInfo) -> impl Iterator<Item = &Str> {
        let set = self.set_of(claim);
        set.and_then(|set| self.claims.0.get(&set)).into_iter().flatten()
    }

    /// Returns the groups of the member for which a claim was created. `pod` is not that member,
    /// but mounts the claim, as a Job that prepares the member does.
    pub fn memberships_of_claim(
        &self,
        claim: &ClaimInfo,
        pod: &PodInfo,
        namespace_labels: &Labels,
    ) -> Vec<Membership> {
        let Some(catalogue) = &self.catalogue else {
            return Vec::new();
        };
        if let Some((key, set, name)) = self.replica_of_claim(&claim.key) {
            return self.memberships_of_set(key, set, &name, namespace_labels);
        }
        let claimed = claim.claimed();
        let mut memberships =
            catalogue.memberships_of_claim(claimed, namespace_labels, &pod.labels);
        for membership in &mut memberships {
            if let Some(key) = self.with_same_labels(&membership.key) {
                membership.key = key.clone();
            }
        }
        memberships
    }

    fn set_of(&self, claim: &ClaimInfo) -> Option<ClaimSet> {
        self.catalogue.as_ref()?.claim_set(claim.claimed())
    }

    /// Finds the StatefulSet that creates a claim of this name. Returns its key, the StatefulSet,
    /// and the name of the pod that the claim is for.
    fn replica_of_claim(&self, claim: &PodKey) -> Option<(&PodKey, &Set, Str)> {
        // A claim is called TEMPLATE-SET-ORDINAL, and both names may contain hyphens.
        claim.name.match_indices('-').find_map(|(hyphen, _)| {
            let template = &claim.name[..hyphen];
            let pod = &claim.name[hyphen + 1..];
            let (name, ordinal) = pod.rsplit_once('-')?;
            ordinal.parse::<u32>().ok()?;
            let key = PodKey::new(claim.namespace.clone(), name);
            let (key, set) = self.sets.get_key_value(&key)?;
            set.makes_claims(template).then(|| (key, set, pod.into()))
        })
    }

    /// Finds the largest existing group whose key equals `key` except for the controller. A key
    /// that was derived from a claim does not show what controls the members.
    fn with_same_labels(&self, key: &GroupKey) -> Option<&GroupKey> {
        let uncontrolled = |key: &GroupKey| GroupKey { controller: Str::default(), ..key.clone() };
        let first = uncontrolled(key);
        let same = self.by_key.range(first.clone()..);
        let same = same.take_while(|(other, _)| uncontrolled(other) == first);
        same.max_by_key(|(_, group)| group.members.len()).map(|(key, _)| key)
    }
}

impl Snapshot {
    /// Returns the claims that a StatefulSet or an operator has created for this pod, and would
    /// create again if they were deleted. This is inferred from the names and owners of the claims.
    pub(crate) fn own_claims<'a>(&self, pod: &'a PodInfo) -> Vec<&'a Str> {
        let groups = self.groups();
        let in_namespace = |name: &Str| PodKey::new(pod.key.namespace.clone(), name.clone());
        let owners = groups.owners(pod);
        let operators = || owners.iter().filter(|owner| owner.is_custom());
        let set = if pod.is_of("StatefulSet") { owners.first() } else { None };
        let set = set.and_then(|owner| groups.sets.get(&in_namespace(&owner.name)));

        let is_own = |name: &&Str| {
            let key = in_namespace(name);
            let controller = self.volumes.claim(&key).map(|claim| &claim.controller);
            let controller = controller.filter(|uid| !uid.is_empty());
            if let Some((.., replica)) = groups.replica_of_claim(&key) {
                let is_related =
                    |uid: &Str| *uid == pod.uid || owners.iter().any(|own| own.uid == *uid);
                return replica == pod.key.name && controller.is_none_or(is_related);
            }
            let is_of_operator = operators().any(|owner| Some(&owner.uid) == controller);
            let has_pod_name = format!("-{name}-").contains(&format!("-{}-", pod.key.name));
            let is_of_user =
                set.is_some_and(|set| set.names_claim(name)) && operators().count() == 0;
            is_of_operator || (has_pod_name && !is_of_user)
        };
        pod.named_claims().filter(is_own).collect()
    }

    /// Returns the claims that hold a pod's data: those that were created for this pod, or all of
    /// its claims if there are none of those.
    pub(crate) fn data_claims<'a>(&self, pod: &'a PodInfo) -> Vec<&'a Str> {
        let own = self.own_claims(pod);
        if own.is_empty() { pod.named_claims().collect() } else { own }
    }

    /// Finds another recognized part of this database that is scaled to zero, has no pods, and has
    /// left a volume. Returns the name of its StatefulSet. The volume shows that the part has run:
    /// Helm charts also have parts with zero replicas that never ran.
    pub(crate) fn part_at_zero(&self, key: &GroupKey) -> Option<&Str> {
        let groups = self.groups();
        let (part, _) = groups.siblings(key).find(|(_, group)| {
            group.is_empty() && group.definition().is_some_and(|it| !it.is_unknown())
        })?;
        let in_namespace = |name: Str| PodKey::new(key.namespace.clone(), name);
        let sets = groups.sets.range(in_namespace(Str::default())..);
        let mut sets = sets.take_while(|(name, _)| name.namespace == key.namespace);
        let (name, _) = sets.find(|(name, set)| {
            let first = set.pod(&name.name, 0);
            set.wanted.iter().any(|wanted| wanted.key == *part)
                && set.claims_of(&first).any(|it| self.volumes.has_or_had_volume(&in_namespace(it)))
        })?;
        Some(&name.name)
    }

    /// Returns the data source from which a data volume of the pod would be cloned, if the volume
    /// were deleted and created again. This matters because a driver can create a clone next to its
    /// source, whichever node the scheduler selects. Volumes that all nodes can reach are ignored.
    pub(crate) fn source_of_new_volume(&self, pod: &PodInfo) -> Option<&DataSource> {
        let replaced = self.data_claims(pod);
        let claims = self.volumes.claims_of(pod).flatten();
        claims.filter(|claim| replaced.contains(&&claim.key.name)).find_map(|claim| {
            let volume = self.volumes.volume(&claim.volume);
            let source = match self.groups().replica_of_claim(&claim.key) {
                Some((_, set, pod)) => set.source_of(&claim.key.name, &pod)?,
                // No StatefulSet creates this claim, so assume that an operator would clone the new
                // claim from the same source as the old one. Ignore a VolumeSnapshot as the source
                // if the volume is known not to be local: snapshots of cloud disks work in all
                // zones. A claim names its source forever, so the pod could otherwise never move.
                None => claim.source.as_ref().filter(|source| {
                    *source.kind != *"VolumeSnapshot"
                        || volume.is_none_or(|volume| volume.is_local())
                })?,
            };
            // The volumes of manifests are simulated, so a missing node affinity proves nothing.
            let is_shared =
                self.rendered.is_empty() && volume.is_some_and(|volume| volume.affinity.is_none());
            (!is_shared).then_some(source)
        })
    }
}
