//! The members that ReplicaSets and custom resources ask for, and that have no pod.
//!
//! Groups are made of pods and StatefulSets, so any other database would vanish with its last pod,
//! and the worst outage would read as safe. Only reports ask here: no decision about a pod depends
//! on it, so the search runs for each report instead of for each event.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use super::replica_sets::ReplicaSet;
use super::workloads::{Shortfall, Workloads, reference_to};
use super::{Group, SizeSource};
use crate::api::operators::counts::counts;
use crate::api::operators::{OwnPods, has_run, is_switched_off};
use crate::api::{CustomResource, OwnerReference};
use crate::groups::{
    Applies, Definition, GroupKey, MEMBERS_MAX, MemberCandidate, Membership, Software,
};
use crate::model::{Labels, PodKey, Selector, Str};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, Snapshot};

/// The groups that lack such members.
#[derive(Debug, Default)]
pub(crate) struct AbsentMembers {
    groups: BTreeMap<GroupKey, Arc<Absence>>,
    shortfalls: BTreeMap<GroupKey, Arc<Shortfall>>,
}

#[derive(Clone, Debug)]
pub(crate) struct Absence {
    /// The size of the group with the absent members.
    pub size: u32,
    pub source: SizeSource,
    /// The first object that asks for them.
    pub asker: OwnerReference,
    /// Whether they belong to a database that has run. Otherwise, it may still be set up.
    pub is_loss: bool,
    /// Whether an init container is filling the first volume. Its pod is no member yet.
    pub is_filling: bool,
    /// The labels of their pods, as far as they are known.
    labels: Labels,
    pub(super) has_claims: bool,
    definition: Arc<Definition>,
}

/// The ReplicaSets of one Deployment. During a rollout, the largest one has the real size.
struct Deployment<'a> {
    largest: (&'a PodKey, &'a ReplicaSet),
    /// The most pods of one ReplicaSet, counted as `Group::surge` counts them.
    pods: u32,
    example: Option<&'a PodInfo>,
}

struct Search<'a> {
    snapshot: &'a Snapshot,
    found: AbsentMembers,
    /// By namespace, the claims that have a volume and no pod on a node.
    idle: OnceCell<BTreeMap<&'a Str, Vec<&'a ClaimInfo>>>,
}

impl AbsentMembers {
    pub(crate) fn of(snapshot: &Snapshot, namespace: Option<&str>) -> Self {
        // The pods of manifests are derived, so none of them is absent.
        if !snapshot.rendered.is_empty() || snapshot.gaps.has_example_nodes {
            return Self::default();
        }
        let is_asked = |key: &PodKey| {
            namespace.is_none_or(|it| key.namespace == it)
                && !snapshot.is_terminating(&key.namespace)
        };
        let mut search = Search { snapshot, found: Self::default(), idle: OnceCell::new() };
        let sets = snapshot.groups.replica_sets.iter().filter(|(key, _)| is_asked(key));
        search.deployments(sets).iter().for_each(|it| search.add_deployment(it));

        let resources = snapshot.groups.declarations.iter().filter(|(key, _)| is_asked(key));
        let others: Vec<_> = resources.filter(|(key, it)| !search.add_own_pods(key, it)).collect();
        let workloads = OnceCell::new();
        others.into_iter().for_each(|(key, it)| search.add_other(key, it, &workloads));
        search.found
    }

    pub(crate) fn after(&self, key: Option<&GroupKey>) -> impl Iterator<Item = &GroupKey> {
        let first = key.map_or(Bound::Unbounded, Bound::Excluded);
        self.groups.range::<GroupKey, _>((first, Bound::Unbounded)).map(|(key, _)| key)
    }

    /// The groups whose absent members may match. An operator can add any label to its pods, so
    /// only a label that is known rules them out.
    pub(crate) fn selected(&self, selector: &Selector) -> impl Iterator<Item = &GroupKey> {
        let may_match = |Absence { asker, labels, .. }: &Absence| {
            let is_open = |key: &str| asker.is_custom() && !labels.contains_key(key);
            selector.requirements().iter().all(|it| is_open(&it.key) || it.matches(labels))
        };
        self.groups.iter().filter(move |(_, absence)| may_match(absence)).map(|(key, _)| key)
    }

    /// Gives a group its absent members.
    pub(crate) fn add_to(&self, key: &GroupKey, group: &mut Cow<'_, Group>) {
        if let Some(absence) = self.groups.get(key) {
            let group = group.to_mut();
            group.planned.get_or_insert_with(|| absence.definition.clone());
            group.absence = Some(absence.clone());
            if absence.is_filling {
                group.members.clone().keys().for_each(|uid| group.remove(uid));
                group.waiting.clone().keys().for_each(|uid| group.stop_waiting(uid));
            }
        }
        if let Some(shortfall) = self.shortfalls.get(key) {
            group.to_mut().shortfall = Some(shortfall.clone());
        }
    }
}

impl<'a> Search<'a> {
    /// The Deployments that have fewer pods than they ask for.
    fn deployments(
        &self,
        sets: impl Iterator<Item = (&'a PodKey, &'a ReplicaSet)>,
    ) -> Vec<Deployment<'a>> {
        let snapshot = self.snapshot;
        let mut all: BTreeMap<&Str, Deployment<'a>> = BTreeMap::new();
        for largest @ (key, set) in sets.filter(|(_, set)| !set.uid.is_empty()) {
            let pods = || snapshot.pods_of(&key.namespace, &set.uid);
            let example = pods().next();
            let count = u32::try_from(pods().filter(|pod| !pod.terminating).count());
            let pods = count.unwrap_or(u32::MAX).max(example.is_some().into());
            let uid = snapshot.groups.controllers.parent(&set.uid).map_or(&set.uid, |it| &it.uid);
            let known = all.entry(uid).or_insert(Deployment { largest, pods, example });
            known.pods = known.pods.max(pods);
            known.example = known.example.or(example);
            if set.replicas > known.largest.1.replicas {
                known.largest = largest;
            }
        }
        all.into_values().filter(|it| it.pods < it.largest.1.replicas).collect()
    }

    fn add_deployment(
        &mut self,
        Deployment { largest: (key, set), pods, example }: &Deployment<'_>,
    ) {
        let owner = OwnerReference::to("apps", "ReplicaSet", &key.name, &set.uid);
        let has_claims = !set.claims.is_empty();
        let program = (&set.program, set.software.as_deref());
        // Admission can change a pod, so a real one shows the groups better than the template.
        let memberships = match example {
            Some(pod) => self.snapshot.groups.of_known(&pod.uid).to_vec(),
            None => self.memberships(key, &set.labels, &owner, program, has_claims),
        };
        let has_data = self.has_data(&key.namespace, |claim| set.claims.contains(&claim.key.name));
        for Membership { key, definition, .. } in memberships.into_iter().filter(|it| it.voter) {
            let mut parts = self.snapshot.groups.of_database(&key.namespace, &key.cluster);
            let is_loss = has_data || parts.any(|(_, it)| !it.members.is_empty());
            let absence = Absence {
                size: set.replicas - pods,
                source: SizeSource::Ordinals,
                asker: owner.clone(),
                is_loss,
                is_filling: false,
                labels: set.labels.clone(),
                has_claims,
                definition,
            };
            self.add(key.clone(), absence);
        }
    }

    /// Adds the members of a resource whose operator creates pods itself. With one pod, its group
    /// has the declared size already. Returns false if the labels of its pods are not known.
    fn add_own_pods(&mut self, key: &PodKey, resource: &CustomResource) -> bool {
        let Some(own) = OwnPods::of(resource, &key.name) else { return false };
        let Some((_, size)) = self.asked_by(key, resource) else { return true };
        let size = size.unwrap_or(1);
        let snapshot = self.snapshot;
        let is_own = |labels: &Labels| labels.get(own.name_label) == Some(&key.name);
        let is_member = |pod: &PodInfo| {
            let groups = snapshot.groups.of_known(&pod.uid);
            groups.iter().any(|it| it.definition.terms.applies != Applies::BeforeDatabase)
        };
        let selector =
            Selector::from_map(&Labels::from_iter([(own.name_label, key.name.as_str())]));
        let pending = snapshot.waiting_in(&key.namespace).filter(|pod| is_own(&pod.labels));
        let pods = snapshot.selected(&key.namespace, &selector).into_iter().chain(pending);
        let members = Vec::from_iter(pods.filter(|pod| is_member(pod)));
        let is_filling = !members.is_empty()
            && members.iter().all(|pod| pod.template.mobility.is_bootstrapping && !pod.ready)
            && !has_run(&resource.spec);
        if !members.is_empty() && !is_filling {
            return true;
        }

        let uid = &resource.metadata.uid;
        let has_data = self.has_data(&key.namespace, |claim| {
            is_own(&claim.labels) || (!uid.is_empty() && claim.controller == *uid)
        });
        let groups = self.memberships(key, &own.labels, &own.owner, (&Str::default(), None), true);
        for Membership { key: group, definition, .. } in groups.iter().cloned() {
            let named = PodKey::new(key.namespace.clone(), group.cluster.clone());
            let mut parents = snapshot.groups.custom_resources(&named).iter();
            let parent = parents.find(|it| Some(it.kind.as_str()) == own.needs);
            if parent.is_some_and(|it| it.metadata.deletion_timestamp.is_some()) {
                continue;
            }
            // Deleting a Kafka leaves its pools and their claims behind.
            let is_wanted = own.needs.is_none()
                || parent.is_some()
                || snapshot.groups.siblings(&group).next().is_some();
            let filling = if is_filling { snapshot.groups.get(&group) } else { None };
            let absence = Absence {
                size: size.saturating_sub(filling.map_or(0, Group::seen)),
                source: SizeSource::CustomResource,
                asker: reference_to(key, resource),
                is_loss: (has_data || has_run(&resource.spec)) && is_wanted,
                is_filling,
                labels: own.labels.clone(),
                has_claims: true,
                definition,
            };
            self.add(group, absence);
        }
        !groups.is_empty()
    }

    /// Compares a resource with its workloads. If no group shows anything of it, it gets an empty
    /// one. Its parts are not derived.
    fn add_other(
        &mut self,
        key: &PodKey,
        resource: &CustomResource,
        workloads: &OnceCell<Workloads<'a>>,
    ) {
        let Some((definition, size)) = self.asked_by(key, resource) else { return };
        if resource.is_paused() {
            return;
        }
        let preset = definition.source.name().cloned().unwrap_or_default();
        let group = GroupKey { cluster: key.name.clone(), ..GroupKey::first_of(&key.namespace) };
        let is_own = |it: &GroupKey| it.namespace == key.namespace && it.cluster == key.name;
        let parts = self.found.groups.range(&group..).take_while(|(it, _)| is_own(it));
        let parts = parts.filter(|(it, absence)| it.preset == preset && absence.asker.is_custom());
        let unborn = parts.map(|(_, absence)| absence.size).fold(0, u32::saturating_add);

        let workloads = workloads.get_or_init(|| Workloads::of(self.snapshot));
        let found = workloads.compare((key, resource), &preset, &counts(resource, size), unborn);
        let mut shown = Vec::from_iter(found.groups.into_iter().cloned());
        let groups = &self.snapshot.groups;
        shown.retain(|it| !groups.is_left_out(it) && !groups.is_helper(it));
        let exists = found.exists || unborn > 0;
        let shortfall = if exists { found.shortfall.map(Arc::new) } else { None };
        if !exists || (shown.is_empty() && shortfall.is_some()) {
            let absence = Absence {
                size: size.unwrap_or(1),
                source: SizeSource::CustomResource,
                asker: reference_to(key, resource),
                is_loss: false,
                is_filling: false,
                labels: Labels::default(),
                has_claims: true,
                definition: definition.clone(),
            };
            let group = GroupKey { preset: preset.clone(), ..group };
            self.add(group.clone(), absence);
            shown = vec![group];
        }
        let Some(shortfall) = shortfall else { return };
        let parts = shown.iter().flat_map(|it| groups.of_database(&it.namespace, &it.cluster));
        let parts = parts.filter(|(key, part)| key.preset == preset || part.is_entry_point());
        let all = parts.map(|(key, _)| key).chain(&shown);
        self.found.shortfalls.extend(all.map(|key| (key.clone(), shortfall.clone())));
    }

    /// None unless the resource asks for members now. Without a number, operators run at least one.
    fn asked_by(
        &self,
        key: &PodKey,
        it: &CustomResource,
    ) -> Option<(&'a Arc<Definition>, Option<u32>)> {
        let asked = self.snapshot.groups.catalogue()?.asked_by(it);
        let asked = asked.filter(|(_, size)| *size != Some(0))?;
        let is_off = it.metadata.deletion_timestamp.is_some() || is_switched_off(&it.spec);
        let unjudged = &self.snapshot.gaps.resources;
        let is_manifest = !unjudged.is_empty() && unjudged.contains(&format!("{} {key}", it.kind));
        (!is_off && !is_manifest).then_some(asked)
    }

    /// `new.size` is the number of absent members here.
    fn add(&mut self, key: GroupKey, new: Absence) {
        let group = self.snapshot.groups.get(&key);
        // Without any pod, the main requirement of the database says all.
        let applies = new.definition.terms.applies;
        if group.is_none() && matches!(applies, Applies::UnlessImplied | Applies::WithoutFailover) {
            return;
        }
        let known = self.found.groups.entry(key).or_insert_with(|| {
            Arc::new(Absence { size: group.map_or(0, Group::seen), ..new.clone() })
        });
        let known = Arc::make_mut(known);
        known.size = known.size.saturating_add(new.size).min(MEMBERS_MAX);
        known.is_loss |= new.is_loss;
    }

    /// Whether such a claim has a volume that no pod is filling.
    fn has_data(&self, namespace: &Str, is_own: impl Fn(&ClaimInfo) -> bool) -> bool {
        let snapshot = self.snapshot;
        let idle = self.idle.get_or_init(|| {
            let mut idle: BTreeMap<&Str, Vec<&ClaimInfo>> = BTreeMap::new();
            let view = snapshot.view();
            let keys = snapshot.volumes.claim_keys().filter(|key| view.claim_users(key) == 0);
            for claim in keys.filter_map(|key| snapshot.volumes.claim(key)) {
                if !claim.volume.is_empty() {
                    idle.entry(&claim.key.namespace).or_default().push(claim);
                }
            }
            idle
        });
        let is_awaited = |claim: &ClaimInfo| {
            let mut claims = snapshot.waiting_in(namespace).flat_map(PodInfo::named_claims);
            claims.any(|name| *name == claim.key.name)
        };
        idle.get(namespace).into_iter().flatten().any(|claim| is_own(claim) && !is_awaited(claim))
    }

    fn memberships(
        &self,
        key: &PodKey,
        labels: &Labels,
        owner: &OwnerReference,
        (program, software): (&Str, Option<&Software>),
        has_claims: bool,
    ) -> Vec<Membership> {
        let groups = &self.snapshot.groups;
        let candidate = MemberCandidate {
            namespace: &key.namespace,
            namespace_labels: &self.snapshot.namespace_labels(&key.namespace),
            name: &key.name,
            labels,
            owners: &groups.controllers.above(Some(owner)),
            program,
            has_claims,
            runs_once: false,
            software,
            replicas: None,
            first_ordinal: 0,
            family: None,
        };
        groups.catalogue().map(|all| all.memberships(candidate)).unwrap_or_default()
    }
}
