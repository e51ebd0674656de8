//! The replica groups of a cluster, kept up to date with every pod that comes or goes.

mod absent;
mod claims;
mod controllers;
mod elections;
mod families;
mod group;
mod growth;
mod installation;
mod manuals;
mod overruled;
mod peers;
mod quorums;
mod relations;
mod replica_sets;
mod set_up;
mod sets;
mod sizes;
#[cfg(test)]
mod tests;
mod wanted;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use rustc_hash::FxHashMap;

pub(crate) use self::absent::AbsentMembers;
use self::claims::MemberClaims;
use self::controllers::Controllers;
use self::families::Families;
pub(crate) use self::group::SizeSource;
use self::group::is_by_ordinal;
pub use self::group::{Group, Member};
pub(crate) use self::growth::CREATED_TOGETHER;
pub(crate) use self::overruled::{Consensus, Overruled};
use self::peers::Peers;
pub(crate) use self::peers::SHARING_MAX;
pub(crate) use self::quorums::QUORUM;
use self::quorums::Quorums;
use self::replica_sets::ReplicaSet;
pub(crate) use self::set_up::SetUp;
use self::sets::{NodeNeeds, Set};
pub(crate) use self::sets::{Replica, replicas};
pub(crate) use self::sizes::MemberSize;
use self::sizes::Sizes;
use super::declarations::Declarations;
use super::node_set::{NodeIndex, NodeSet};
use super::per_node::PerNode;
use super::pod_info::PodInfo;
use crate::api;
use crate::api::Primaries;
use crate::groups::{Catalogue, GroupKey, MemberCandidate, Membership, ResourceKind};
use crate::model::{Labels, PodKey, Str};

/// All replica groups of the cluster. There are none until a catalogue of presets is set.
#[derive(Debug, Default)]
pub struct Groups {
    catalogue: Option<Catalogue>,
    by_key: BTreeMap<GroupKey, Group>,
    of_pod: FxHashMap<Str, Arc<[Membership]>>,
    /// The groups of the pods that wait for a node.
    of_waiting: FxHashMap<Str, Arc<[Membership]>>,
    primaries: PerNode<u32>,
    /// The node of each pod that is currently counted as a primary, by the pod's uid.
    counted: FxHashMap<Str, NodeIndex>,
    peers: Peers,
    sizes: Sizes,
    quorums: Quorums,
    /// The StatefulSets, each with the number of members that it adds to its groups.
    sets: BTreeMap<PodKey, Set>,
    replica_sets: BTreeMap<PodKey, ReplicaSet>,
    /// The custom resources, which can declare the sizes of groups.
    declarations: Declarations,
    claims: MemberClaims,
    controllers: Controllers,
    families: Families,
}

impl Groups {
    /// Computes the groups to which a pod belongs, whether it has a node or not.
    pub fn memberships(&self, pod: &PodInfo, namespace_labels: &Labels) -> Vec<Membership> {
        self.ask_catalogue(pod, namespace_labels, Catalogue::memberships)
    }

    fn ask_catalogue(
        &self,
        pod: &PodInfo,
        namespace_labels: &Labels,
        question: fn(&Catalogue, MemberCandidate<'_>) -> Vec<Membership>,
    ) -> Vec<Membership> {
        let Some(catalogue) = &self.catalogue else {
            return Vec::new();
        };
        let key = pod.stateful_set().map(|set| PodKey::new(pod.key.namespace.clone(), set.clone()));
        let set = key.as_ref().and_then(|key| self.sets.get(key));
        // An orphan has the groups that it will have once its StatefulSet has adopted it.
        let adopting = pod.template.orphan.as_ref().zip(set).map(|(orphan, set)| {
            api::OwnerReference { uid: set.uid.clone(), ..orphan.set.clone() }
        });
        let ties = set.map(|set| &*set.ties).or_else(|| self.families.of_orphans(key.as_ref()?));
        let mut found = question(
            catalogue,
            MemberCandidate {
                namespace: &pod.key.namespace,
                namespace_labels,
                name: &pod.key.name,
                labels: &pod.labels,
                owners: &self.controllers.above(adopting.as_ref().or(pod.parent())),
                program: &pod.template.program,
                has_claims: pod.has_claims(),
                runs_once: pod.template.runs_once,
                software: pod.template.software.as_deref(),
                replicas: set.map(|set| set.replicas),
                first_ordinal: set.map_or(0, |set| set.first),
                family: ties.and_then(|ties| self.families.of(&pod.key.namespace, ties)),
            },
        );
        self.declarations.withhold_votes(&mut found, &pod.labels);
        found
    }

    /// Returns the stored groups of a placed or pending pod. The list is empty for an unknown uid.
    pub fn of_known(&self, uid: &str) -> &[Membership] {
        let known = self.of_pod.get(uid).or_else(|| self.of_waiting.get(uid));
        known.map_or(&[], |memberships| memberships)
    }

    /// Returns the chain of a pod's owners: its controller, the controller of that object, and so
    /// on.
    pub fn owners<'a>(&'a self, pod: &'a PodInfo) -> Vec<&'a api::OwnerReference> {
        self.controllers.above(pod.template.owner.as_ref())
    }

    /// Returns a controller, followed by the chain of its owners.
    pub(crate) fn with_owners<'a>(
        &'a self,
        first: &'a api::OwnerReference,
    ) -> Vec<&'a api::OwnerReference> {
        self.controllers.above(Some(first))
    }

    /// Whether a custom resource has a value at `path`. Only fields that contain numbers or
    /// switches are stored, so other fields seem empty.
    pub fn has_field(&self, key: &PodKey, group: &str, kind: &str, path: &str) -> bool {
        self.declarations.has_field(key, group, kind, path)
    }

    /// The kind and name of each object whose annotation accepts findings, with the reason.
    pub(crate) fn acceptances(&self) -> impl Iterator<Item = ((Str, PodKey), Str)> {
        let of_resource = |(key, it): (&PodKey, &api::CustomResource)| {
            Some((
                (it.kind.clone(), key.clone()),
                it.metadata.annotations.get(api::ACCEPT)?.clone(),
            ))
        };
        let kind = <api::StatefulSet as api::Object>::KIND;
        let sets = self.sets.iter().filter_map(move |(key, set)| {
            set.accepted.clone().map(|reason| ((kind.into(), key.clone()), reason))
        });
        self.declarations.iter().filter_map(of_resource).chain(sets)
    }

    /// The custom resources of all kinds that have this name.
    pub(crate) fn custom_resources(&self, key: &PodKey) -> &[api::CustomResource] {
        self.declarations.named(key)
    }

    pub fn get(&self, key: &GroupKey) -> Option<&Group> {
        self.by_key.get(key)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&GroupKey, &Group)> {
        self.by_key.iter()
    }

    /// Whether a group can be left out of the requirements that its database must meet to serve.
    /// This is so if its requirement does not apply or is implied by another (see `is_idle`), or if
    /// it is an unrecognized workload that only supports the database, such as routers without data
    /// or a host for backups. The answer depends on other groups, so it is computed on each call.
    pub fn is_helper(&self, key: &GroupKey) -> bool {
        self.by_key.get(key).is_none_or(|group| self.only_helps(key, group))
    }

    /// Like `is_helper`, for a group that may have no pod.
    pub(crate) fn only_helps(&self, key: &GroupKey, group: &Group) -> bool {
        if self.does_not_apply(key, group) {
            return true;
        }
        if group.definition().is_none_or(|definition| !definition.is_unknown()) {
            return false;
        }
        if &*key.controller == "StatefulSet" {
            return self.is_without_data(key, group);
        }
        self.siblings(key).any(|(_, other)| !other.is_entry_point() && group.helps(other))
    }

    /// Returns the groups whose keys sort after `key`, in order. With None, returns all groups.
    pub fn after(&self, key: Option<&GroupKey>) -> impl Iterator<Item = (&GroupKey, &Group)> {
        let first = key.map_or(Bound::Unbounded, Bound::Excluded);
        self.by_key.range::<GroupKey, _>((first, Bound::Unbounded))
    }

    /// Like [`Self::primaries`], without single instances, which cannot fail over.
    pub(crate) fn primaries_with_replicas(&self) -> Vec<(NodeIndex, u32)> {
        let has_replica = |group: &Group| group.definition().is_some_and(|it| group.size(it).0 > 1);
        let mut by_node = BTreeMap::new();
        for (uid, node) in &self.counted {
            if self.is_primary(uid).and_then(|key| self.get(key)).is_some_and(has_replica) {
                *by_node.entry(*node).or_default() += 1;
            }
        }
        by_node.into_iter().collect()
    }

    /// Returns the nodes with primaries, and how many each has. Only the primaries of groups with
    /// `Primaries::Balance` are counted.
    pub fn primaries(&self) -> &[(NodeIndex, u32)] {
        self.primaries.as_slice()
    }

    /// Whether some group of at most [`SHARING_MAX`] members has members on both hosts.
    pub fn share(&self, one: NodeIndex, other: NodeIndex) -> bool {
        self.peers.share(one, other)
    }

    /// Returns the other hosts that have members of the same groups as `host`, in no particular
    /// order. Groups with more than [`SHARING_MAX`] members are ignored.
    pub(crate) fn peers(&self, host: NodeIndex) -> impl Iterator<Item = NodeIndex> {
        self.peers.of(host)
    }

    /// The number of other hosts that have members of the same groups as `host`. Groups with more
    /// than [`SHARING_MAX`] members are ignored.
    #[inline]
    pub fn scatter_width(&self, host: NodeIndex) -> usize {
        self.peers.width(host)
    }

    /// Returns each distinct size (CPU, memory, storage and volumes) among the members on these
    /// nodes, with the number of members of that size.
    pub(crate) fn sizes_on(&self, nodes: &NodeSet) -> impl Iterator<Item = (MemberSize, u32)> {
        self.sizes.on(nodes)
    }

    pub(crate) fn catalogue(&self) -> Option<&Catalogue> {
        self.catalogue.as_ref()
    }

    /// Replaces the catalogue. The pods and claims then have to be added again.
    pub(super) fn set_catalogue(
        &mut self,
        catalogue: Option<Catalogue>,
        namespace_labels: impl Fn(&Str) -> Labels,
    ) {
        let Self { sets, replica_sets, declarations, controllers, families, .. } =
            std::mem::take(self);
        *self = Self {
            catalogue,
            replica_sets,
            declarations,
            controllers,
            families,
            ..Self::default()
        };
        for (key, mut set) in sets {
            let labels = namespace_labels(&key.namespace);
            set.wanted.clear();
            self.add_set(key, set, &labels);
        }
    }

    pub(super) fn place(&mut self, pod: &Arc<PodInfo>, node: NodeIndex, labels: &Labels) {
        if pod.terminal {
            return;
        }
        let memberships = self.memberships(pod, labels);
        if memberships.is_empty() {
            return;
        }
        let mut led_anew = Vec::new();
        for membership in &memberships {
            let group = self.by_key.entry(membership.key.clone()).or_default();
            self.peers.come(node, group.members.values().map(|member| member.node));
            let before = group.lead();
            group.add(Member { pod: pod.clone(), node, membership: membership.clone() });
            group.read_declared(&membership.key, &self.declarations);
            self.quorums.update(group);
            if group.lead() != before {
                led_anew.push(membership.key.clone());
            }
        }
        self.of_pod.insert(pod.uid.clone(), memberships.into());
        self.sizes.add(pod, node);
        self.count_primary(&pod.uid);
        led_anew.iter().for_each(|key| self.count_primaries(key));
    }

    pub(super) fn remove(&mut self, pod: &PodInfo, node: NodeIndex) {
        let uid = &*pod.uid;
        let Some(memberships) = self.of_pod.remove(uid) else {
            return;
        };
        self.sizes.remove(pod, node);
        self.count_primary(uid);
        for membership in memberships.iter() {
            let Some(group) = self.by_key.get_mut(&membership.key) else { continue };
            let before = group.lead();
            group.remove(uid);
            group.read_declared(&membership.key, &self.declarations);
            self.quorums.update(group);
            self.peers.go(node, group.members.values().map(|member| member.node));
            if group.lead() != before {
                self.count_primaries(&membership.key);
            }
            self.drop_if_empty(&membership.key);
        }
    }

    /// Records the groups of a pending pod. Each group in which the pod votes lists it as waiting,
    /// so that the other members can leave room for it.
    pub(super) fn set_waiting(&mut self, pod: &Arc<PodInfo>, labels: &Labels) {
        let memberships = self.memberships(pod, labels);
        if memberships.is_empty() {
            return;
        }
        for membership in memberships.iter().filter(|membership| membership.voter) {
            let group = self.by_key.entry(membership.key.clone()).or_default();
            group.wait(pod, membership);
            group.planned.get_or_insert_with(|| membership.definition.clone());
            group.read_declared(&membership.key, &self.declarations);
            self.quorums.update(group);
        }
        self.of_waiting.insert(pod.uid.clone(), memberships.into());
    }

    /// Removes a pod from the pending members of its groups.
    pub(super) fn unset_waiting(&mut self, uid: &str) {
        let memberships = self.of_waiting.remove(uid);
        for membership in memberships.iter().flat_map(|memberships| memberships.iter()) {
            if let Some(group) = self.by_key.get_mut(&membership.key) {
                group.stop_waiting(uid);
                group.read_declared(&membership.key, &self.declarations);
                self.quorums.update(group);
            }
            self.drop_if_empty(&membership.key);
        }
    }

    /// Returns the pods that the StatefulSets of a group ask for, whether these pods exist or not.
    /// A StatefulSet that gives the group no voters is skipped.
    pub fn replicas_of<'a>(&'a self, key: &'a GroupKey) -> impl Iterator<Item = Replica<'a>> {
        let sets = self.by_key.get(key).into_iter().flat_map(|group| &group.sets);
        sets.flat_map(move |(name, rack)| {
            let set = self.sets.get(&PodKey::new(key.namespace.clone(), name.clone()));
            set.into_iter().flat_map(move |set| set.pods(name, key, rack.as_ref()))
        })
    }

    /// Returns how many pods a StatefulSet asks for, or None if the StatefulSet is not known.
    pub fn replicas(&self, set: &PodKey) -> Option<u32> {
        self.sets.get(set).map(|set| set.replicas)
    }

    /// Whether a StatefulSet asks for a pod of this name, and is not being deleted. Returns None if
    /// the name belongs to no known StatefulSet.
    pub(crate) fn is_wanted_by_set(&self, pod: &PodKey) -> Option<bool> {
        let (set, ordinal) = self.set_of_pod(pod)?;
        Some(set.has_ordinal(ordinal) && !set.terminating)
    }

    /// The `schedulerName` with which a StatefulSet would create a pod of this name.
    pub(crate) fn scheduler_in_template(&self, pod: &PodKey) -> Option<&Str> {
        self.set_of_pod(pod).map(|(set, _)| &set.scheduler_name)
    }

    /// The labels in the template of the StatefulSet that controls a pod.
    pub(crate) fn labels_in_template(&self, pod: &PodInfo) -> Option<&Labels> {
        let (set, _) = self.set_of_pod(&pod.key)?;
        if pod.is_of("StatefulSet") { Some(&set.labels) } else { None }
    }

    /// The claims with which a StatefulSet would create a pod of this name.
    pub(crate) fn claims_in_template(&self, pod: &PodKey) -> Vec<Str> {
        self.set_of_pod(pod).map(|(set, _)| set.claims_of(&pod.name).collect()).unwrap_or_default()
    }

    /// Returns the requests and the node constraints with which a StatefulSet would create a pod of
    /// this name.
    pub(crate) fn needs_in_template(&self, pod: &PodKey) -> Option<&NodeNeeds> {
        self.set_of_pod(pod).map(|(set, _)| &set.needs)
    }

    /// Splits a pod name such as `db-2` into its StatefulSet and its ordinal. Returns None if no
    /// such StatefulSet is known.
    fn set_of_pod(&self, pod: &PodKey) -> Option<(&Set, u32)> {
        let (name, ordinal) = pod.name.rsplit_once('-')?;
        Some((self.sets.get(&PodKey::new(pod.namespace.clone(), name))?, ordinal.parse().ok()?))
    }

    /// Whether a new template of a StatefulSet restarts all its pods, one at a time. True for an
    /// unknown StatefulSet, because this is the default.
    pub(crate) fn restarts_in_turn(&self, set: &PodKey) -> bool {
        self.sets.get(set).is_none_or(|set| set.restarts_in_turn)
    }

    /// Whether a StatefulSet creates a pod only when all lower ordinals are ready. True for an
    /// unknown StatefulSet, because this is the default.
    pub(crate) fn starts_in_order(&self, set: &PodKey) -> bool {
        self.sets.get(set).is_none_or(|set| set.starts_in_order)
    }

    /// Whether both pods belong to one StatefulSet that creates `pod` only after `other` is ready.
    pub(crate) fn starts_after(&self, pod: &PodKey, other: &PodKey) -> bool {
        let both = self.set_of_pod(pod).zip(self.set_of_pod(other));
        both.is_some_and(|((set, ordinal), (other_set, other_ordinal))| {
            std::ptr::eq(set, other_set) && set.starts_in_order && other_ordinal < ordinal
        })
    }

    /// Adds or updates a StatefulSet. Returns whether the pods that it asks for have changed.
    pub(super) fn set_stateful_set(
        &mut self,
        set: &api::StatefulSet,
        namespace_labels: &Labels,
    ) -> bool {
        let key = api::Object::key(set);
        let old = self.sets.get(&key);
        let new = Set::new(set);
        let is_same = match (old, &new) {
            (Some(old), Some(new)) => new.asks_as(old),
            (old, new) => old.is_none() && new.is_none(),
        };
        if is_same {
            return false;
        }
        self.remove_stateful_set(&key);
        if let Some(set) = new {
            self.families.set_of_orphans(&key, Vec::new());
            self.families.add(&key, &set.uid, &set.ties);
            self.add_set(key, set, namespace_labels);
        }
        true
    }

    /// Records the controller of an object that may own pods. Returns the uids of the objects whose
    /// pods may now belong to different groups.
    pub(super) fn set_controller(&mut self, object: &api::ObjectMeta) -> Vec<Str> {
        match self.controllers.set(object) {
            true => self.controllers.below(&object.uid),
            false => Vec::new(),
        }
    }

    /// Returns this uid and the uids of all objects that its object controls, directly or
    /// indirectly.
    pub(super) fn below(&self, uid: &Str) -> Vec<Str> {
        self.controllers.below(uid)
    }

    /// Recomputes the groups of the StatefulSets with these uids. Returns the names of these
    /// StatefulSets.
    pub(super) fn find_sets(
        &mut self,
        namespace: &Str,
        uids: &[Str],
        labels: &Labels,
    ) -> Vec<PodKey> {
        let first = PodKey::new(namespace.clone(), "");
        let sets = self.sets.range(first..).take_while(|(key, _)| key.namespace == *namespace);
        let found = sets.filter(|(_, set)| uids.contains(&set.uid));
        let found: Vec<(PodKey, Set)> = found.map(|(k, set)| (k.clone(), set.clone())).collect();
        let names = found.iter().map(|(key, _)| key.clone()).collect();
        for (key, mut set) in found {
            self.take_set(&key);
            set.wanted.clear();
            self.add_set(key, set, labels);
        }
        names
    }

    /// Returns the kinds of custom resources that can declare the size of a group.
    pub fn declaring_kinds(&self) -> BTreeSet<ResourceKind> {
        self.catalogue.as_ref().map(Catalogue::declaring_kinds).unwrap_or_default()
    }

    /// Adds or updates a custom resource, and rereads the settings of the groups in its namespace.
    /// Returns whether the resource has changed.
    pub(super) fn set_custom_resource(&mut self, resource: &api::CustomResource) -> bool {
        let is_new = self.declarations.set(resource);
        if is_new {
            self.read_all_declared(&resource.metadata.namespace);
        }
        is_new
    }

    /// Forgets a custom resource. Returns whether it was known.
    pub(super) fn remove_custom_resource(&mut self, key: &PodKey, uid: &str) -> bool {
        let was_known = self.declarations.remove(key, uid);
        if was_known {
            self.read_all_declared(&key.namespace);
        }
        was_known
    }

    fn read_all_declared(&mut self, namespace: &Str) {
        for (key, group) in self.by_key.iter_mut().filter(|(key, _)| key.namespace == *namespace) {
            group.read_declared(key, &self.declarations);
            self.quorums.update(group);
        }
    }

    /// Computes, from the template of a StatefulSet, the groups to which its pod named `pod` would
    /// belong.
    fn memberships_of_set(
        &self,
        key: &PodKey,
        set: &Set,
        pod: &Str,
        namespace_labels: &Labels,
    ) -> Vec<Membership> {
        let Some(catalogue) = &self.catalogue else {
            return Vec::new();
        };
        let owner = api::OwnerReference::to("apps", "StatefulSet", &key.name, &set.uid);
        let mut found = catalogue.memberships(MemberCandidate {
            namespace: &key.namespace,
            namespace_labels,
            name: pod,
            labels: &set.labels,
            owners: &self.controllers.above(Some(&owner)),
            program: &set.program,
            has_claims: set.has_claims(),
            runs_once: false,
            software: set.software.as_deref(),
            replicas: Some(set.replicas),
            first_ordinal: set.first,
            family: self.families.of(&key.namespace, &set.ties),
        });
        self.declarations.withhold_votes(&mut found, &set.labels);
        found
    }

    /// Recounts the primaries of a group, because a different member may now be the predicted
    /// primary.
    fn count_primaries(&mut self, key: &GroupKey) {
        let members = self.by_key.get(key).into_iter().flat_map(|group| group.members.values());
        let primaries = members.filter(|member| {
            let membership = &member.membership;
            membership.primary.is_one() && is_by_ordinal(membership)
        });
        let primaries: Vec<Str> = primaries.map(|member| member.pod.uid.clone()).collect();
        primaries.iter().for_each(|uid| self.count_primary(uid));
    }

    /// Updates the number of primaries per node for one pod. The pod is counted only while it is a
    /// primary.
    fn count_primary(&mut self, uid: &str) {
        let now = self.is_primary(uid).and_then(|key| {
            let member = self.by_key.get(key)?.members.get(uid)?;
            Some((member.pod.uid.clone(), member.node))
        });
        let before = match &now {
            Some((uid, node)) => self.counted.insert(uid.clone(), *node),
            None => self.counted.remove(uid),
        };
        if let Some(node) = before {
            self.primaries.change(node, |count| *count = count.saturating_sub(1));
        }
        if let Some((_, node)) = now {
            self.primaries.change(node, |count| *count += 1);
        }
    }

    /// Returns a group in which a placed pod is the primary. Only groups whose primaries are
    /// balanced over the nodes are considered.
    fn is_primary(&self, uid: &str) -> Option<&GroupKey> {
        let memberships = self.of_pod.get(uid)?.iter();
        let mut own = memberships.filter(|one| counts_as_primary(one)).filter(|one| {
            let group = || self.by_key.get(&one.key);
            let leads = |group: &Group| {
                let member = group.members.get(uid);
                member.is_some_and(|member| group.foresees(&member.pod, one))
            };
            !is_by_ordinal(one) || group().is_some_and(leads)
        });
        own.next().map(|one| &one.key)
    }

    fn drop_if_empty(&mut self, key: &GroupKey) {
        if self.by_key.get(key).is_some_and(Group::is_empty) {
            self.by_key.remove(key);
        }
    }
}

fn counts_as_primary(membership: &Membership) -> bool {
    membership.primary.is_one() && membership.definition.primaries == Primaries::Balance
}
