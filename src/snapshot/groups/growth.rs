//! Distinguishes the members that a growing database is about to get from those that it has lost.
//!
//! Both are missing, but a member that never had data is not a lost copy. The claims show the
//! difference: a new member has no volume, and nothing shows that it had one. For example, `db-1`
//! had a volume if `db-2` has an older claim, because members are added at the end.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::{Group, SizeSource};
use crate::groups::{Definition, GroupKey, MEMBERS_MAX, ordinal, without_numbers};
use crate::model::{PodKey, Str, later};
use crate::snapshot::{PodInfo, Snapshot};

/// Objects that are created within this time of each other are taken as created together, such as a
/// pod and its claims, or several members.
pub(crate) const CREATED_TOGETHER: Duration = Duration::from_secs(5);

/// A pod that is created within this time of its claim is taken as the first one on it. An operator
/// such as Strimzi creates other objects in between.
pub(super) const FIRST_POD_WITHIN: Duration = Duration::from_secs(30);

/// A group as it was before it began to grow.
pub(crate) struct Established {
    pub group: Group,
    pub size: u32,
    /// Whether the database has bound claims. If so, a member without one is probably new.
    pub has_volumes: bool,
}

/// A voter that the group has, or that a StatefulSet asks for.
pub(super) struct Voter<'a> {
    name: Str,
    pub pod: Option<&'a Arc<PodInfo>>,
    pub claims: Vec<PodKey>,
    pub has_node: bool,
}

impl Snapshot {
    /// Returns the group without the members that are being added to it. Returns None if no member
    /// is new, if the database has never run, or if new members cannot be recognized, as in
    /// manifests. With `counts_first_pods`, a member is also new while its first pod starts.
    pub(crate) fn established(
        &self,
        key: &GroupKey,
        group: &Group,
        definition: &Definition,
        counts_first_pods: bool,
    ) -> Option<Established> {
        let (size, source) = group.size(definition);
        if !self.shows_new_members(group, size) {
            return None;
        }

        // In a new shard, no member has a volume yet, so look at the other shards too.
        let shards = self.groups.siblings(key).map(|(_, other)| other);
        let shards = shards.filter(|it| it.definition().is_some_and(|it| is_alike(it, definition)));
        let has_volumes = std::iter::once(group)
            .chain(shards)
            .flat_map(Group::pods)
            .any(|pod| self.volumes.claims_of(pod).flatten().any(|claim| !claim.volume.is_empty()));

        let voters = self.voters(key, group);
        let uncreated = match source {
            _ if group.absence.as_ref().is_some_and(|it| it.is_loss) => 0,
            SizeSource::CustomResource => self.left_to_operator(key, size, &voters),
            _ => 0,
        };
        let created = voters.iter().filter_map(|voter| self.claims_created(voter));
        let oldest = if counts_first_pods { created.min() } else { None };
        let lacks_data = |voter: &Voter<'_>| {
            self.lacks_data(voter) || oldest.is_some_and(|it| self.has_never_served(voter, it))
        };
        let (new, old) = self.split_off_new(key, voters, has_volumes, lacks_data);
        let left = (size as usize).saturating_sub(new.len() + uncreated).max(old.len());
        let left = u32::try_from(left).ok().filter(|left| *left < size)?;

        let mut group = group.clone();
        for pod in new.iter().filter_map(|voter| voter.pod) {
            group.remove(&pod.uid);
            group.stop_waiting(&pod.uid);
        }
        group.sets.retain(|set, _| old.iter().any(|voter| voter.stem() == &**set));
        (left > 0 || has_volumes).then_some(Established { group, size: left, has_volumes })
    }

    /// New members cannot be recognized in manifests, where all pods are new, or if Quorate may not
    /// list claims, which could all be bound.
    pub(super) fn shows_new_members(&self, group: &Group, size: u32) -> bool {
        size.max(group.wanted) <= MEMBERS_MAX
            && !group.pods().any(|pod| self.rendered.contains(&pod.uid))
            && !self.forbidden.iter().any(|kind| kind == "persistentvolumeclaims")
    }

    /// Whether any voter of a group has or had a volume. Voters that currently have no pod are
    /// included. Always false if the group's StatefulSets ask for more than `MEMBERS_MAX` voters.
    pub(crate) fn has_volumes(&self, key: &GroupKey) -> bool {
        let group = self.groups.get(key).filter(|group| group.wanted <= MEMBERS_MAX);
        let voters = group.map(|group| self.voters(key, group)).unwrap_or_default();
        voters.iter().flat_map(|it| &it.claims).any(|claim| self.volumes.has_or_had_volume(claim))
    }

    pub(super) fn voters<'a>(&self, key: &GroupKey, group: &'a Group) -> Vec<Voter<'a>> {
        let claim = |name: Str| PodKey::new(key.namespace.clone(), name);
        let placed = group.voters().map(|member| (&member.pod, true));
        let waiting = group.waiting.values().filter(|pod| !group.members.contains_key(&pod.uid));
        let created = placed.chain(waiting.map(|pod| (pod, false))).map(|(pod, has_node)| Voter {
            name: pod.key.name.clone(),
            pod: Some(pod),
            claims: self.data_claims(pod).into_iter().cloned().map(claim).collect(),
            has_node,
        });

        let names: BTreeSet<&str> = group.pods().map(|pod| &*pod.key.name).collect();
        let replicas = self.groups.replicas_of(key).filter(|it| !names.contains(&*it.name));
        let uncreated = replicas.map(|replica| Voter {
            name: replica.name.as_str().into(),
            pod: None,
            claims: replica.data_claims().map(claim).collect(),
            has_node: false,
        });
        created.chain(uncreated).collect()
    }

    /// Splits the voters into two lists: those that are being added and never had data, and the
    /// rest.
    pub(super) fn split_off_new<'a>(
        &self,
        key: &GroupKey,
        mut voters: Vec<Voter<'a>>,
        has_volumes: bool,
        lacks_data: impl Fn(&Voter<'_>) -> bool,
    ) -> (Vec<Voter<'a>>, Vec<Voter<'a>>) {
        voters.sort_by_cached_key(|it| (it.stem().to_owned(), Reverse(ordinal(&it.name))));
        let mut is_new = Vec::new();
        for set in voters.chunk_by(|one, other| one.stem() == other.stem()) {
            let name = PodKey::new(key.namespace.clone(), set[0].stem());
            let starts_in_order = self.groups.sets.get(&name).is_some_and(|it| it.starts_in_order);
            // If the database has no volumes, a StatefulSet is growing only if one of its members
            // has a node. Otherwise all its members may be lost.
            let may_grow = has_volumes
                || set.iter().all(|voter| ordinal(&voter.name).is_none())
                || set.iter().any(|voter| voter.has_node);
            // The creation time of the oldest claim among the members that have a higher ordinal
            // and are not new. None while there is no such member, and `Some(None)` if the time is
            // not known.
            let mut behind: Option<Option<Timestamp>> = None;
            for voter in set {
                let created = self.claims_created(voter);
                let is_replaced = behind.is_some_and(|oldest| {
                    let times = created.zip(oldest);
                    starts_in_order
                        || times.is_none_or(|(own, oldest)| own > later(oldest, CREATED_TOGETHER))
                });
                is_new.push(may_grow && !is_replaced && lacks_data(voter));
                if is_new.last() == Some(&false) {
                    behind = Some(behind.map_or(created, |oldest| oldest.min(created)));
                }
            }
        }
        let mut is_new = is_new.into_iter();
        voters.into_iter().partition(|_| is_new.next() == Some(true))
    }

    pub(super) fn claims_created(&self, voter: &Voter<'_>) -> Option<Timestamp> {
        voter.claims.iter().filter_map(|claim| self.volumes.claim(claim)?.created).min()
    }

    /// Whether nothing shows that the voter has or had data.
    fn lacks_data(&self, voter: &Voter<'_>) -> bool {
        let is_known = |claim| self.volumes.claim(claim).is_some();
        let may_have_run = match voter.pod {
            // Having a node does not prove that a pod has run: the scheduler assumes a pod on its
            // node while the volumes are still being created.
            _ if voter.has_node => voter.claims.is_empty() || !voter.claims.iter().all(is_known),
            // A pending pod without claims may have data on its host. For example, Rook has a
            // Deployment for each disk of a host.
            Some(pod) if ordinal(&voter.name).is_none() || pod.deployment().is_some() => {
                voter.claims.is_empty() && pod.template.mobility.has_local_data
            }
            _ => false,
        };
        !may_have_run && !voter.claims.iter().any(|claim| self.volumes.has_or_had_volume(claim))
    }

    /// Whether the voter is the first pod on its claims, and was never ready. The claims must be
    /// younger than the group's `oldest` one: after a restore, all are new.
    fn has_never_served(&self, voter: &Voter<'_>, oldest: Timestamp) -> bool {
        let created =
            voter.pod.filter(|pod| pod.was_never_ready()).and_then(|it| it.creation_time());
        let is_new = |(pod, claim)| {
            pod <= later(claim, FIRST_POD_WITHIN) && claim > later(oldest, CREATED_TOGETHER)
        };
        created.zip(self.claims_created(voter)).is_some_and(is_new)
            && !voter.claims.iter().any(|claim| self.volumes.had_earlier_volume(claim))
    }

    /// Returns how many new members the operator has yet to create. These are the members that are
    /// missing from `voters` to reach `size`, less one for each idle claim, which is taken as lost.
    fn left_to_operator(&self, key: &GroupKey, size: u32, voters: &[Voter<'_>]) -> usize {
        let missing = (size as usize).saturating_sub(voters.len());
        if missing == 0 {
            return 0;
        }
        let idle = self.idle_claims(key, voters).into_iter();
        missing.saturating_sub(idle.filter(|claim| self.volumes.has_or_had_volume(claim)).count())
    }

    /// The claims that are named like those of the voters, and belong to none of them.
    pub(super) fn idle_claims(&self, key: &GroupKey, voters: &[Voter<'_>]) -> Vec<&PodKey> {
        let used: BTreeSet<&PodKey> = voters.iter().flat_map(|voter| &voter.claims).collect();
        let first = voters.iter().filter_map(|voter| voter.claims.first());
        let patterns: BTreeSet<Str> = first.map(|claim| without_numbers(&claim.name)).collect();
        let claims = self.volumes.claim_keys().take_while(|_| !patterns.is_empty());
        let idle = claims.filter(|claim| {
            claim.namespace == key.namespace
                && !used.contains(claim)
                && patterns.contains(&without_numbers(&claim.name))
        });
        idle.collect()
    }
}

impl Voter<'_> {
    /// Returns the voter's name without its ordinal, such as `db` for `db-2`. If a StatefulSet
    /// creates the voter, this is the name of that StatefulSet.
    fn stem(&self) -> &str {
        match self.name.rsplit_once('-') {
            Some((stem, _)) if ordinal(&self.name).is_some() => stem,
            _ => &self.name,
        }
    }
}

/// Whether two groups are shards of the same kind: the names of their parts differ only in numbers.
fn is_alike(one: &Definition, other: &Definition) -> bool {
    without_numbers(&one.part) == without_numbers(&other.part)
}
