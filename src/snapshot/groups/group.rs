//! The current state of one replica group: its members, its size and its rule.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::absent::Absence;
use super::workloads::Shortfall;
use crate::groups::{
    Counting, Definition, Fact, GroupKey, InitialPrimary, MEMBERS_MAX, Membership, Primary, Rule,
    ordinal, suggests_database,
};
use crate::model::Str;
use crate::snapshot::declarations::{Declarations, Settings};
use crate::snapshot::node_set::NodeIndex;
use crate::snapshot::pod_info::PodInfo;

/// The most members of a group whose settings are compared to choose the group's definition.
const ASKED_MAX: usize = 32;

/// The current state of one replica group.
#[derive(Clone, Debug, Default)]
pub struct Group {
    /// The members that have a node, by their uid.
    pub members: BTreeMap<Str, Member>,
    /// The voters that wait for a node, by their uid.
    pub waiting: BTreeMap<Str, Arc<PodInfo>>,
    /// How many voters the group's StatefulSets ask for.
    pub(crate) wanted: u32,
    /// The names of the StatefulSets that ask for at least one voter, each with the rack that its
    /// template declares.
    pub(super) sets: BTreeMap<Str, Option<Str>>,
    /// The number of addresses in the list of peers that the group's StatefulSets share. 0 without
    /// such a list, or if the group's rule is not `Rule::Majority`.
    pub(super) listed: u32,
    /// A lower bound for the group's size while a member is placed. It is 3 if
    /// [`Self::expect_third_voter`] assumes that a third voter will follow, and otherwise 0.
    expected: u32,
    /// How many voters the custom resources ask for. None if that is not known.
    pub(super) declared: Option<u32>,
    /// The rule that a boolean field of the custom resource selects. None if no such field is true.
    switched: Option<Rule>,
    /// The other settings in custom resources that affect the rule.
    pub(super) settings: Option<Box<Settings>>,
    /// The definition of the member with the most complete settings, such as a primary. It applies
    /// to the whole group. None unless an engine reads the settings of the members.
    stated: Option<Arc<Definition>>,
    /// How many arbiters (members without data) the StatefulSets ask for. They are counted only if
    /// they affect the rule.
    pub(super) arbiters: u32,
    /// The racks of the pending voters, by their uid.
    waiting_racks: BTreeMap<Str, Str>,
    /// The definition that pending pods or StatefulSet templates give the group. It is used while
    /// no member has a node.
    pub(super) planned: Option<Arc<Definition>>,
    /// How many members their operator currently marks as primary.
    live: u32,
    /// Whether `Quorums` has counted it.
    pub(super) is_quorum: bool,
    /// The alphabetically first name of a StatefulSet that owns a voter on a node.
    first_owner: Option<Str>,
    /// The members without a pod that something other than a StatefulSet asks for. Only the copy
    /// of a report has them.
    pub(crate) absence: Option<Arc<Absence>>,
    /// What its resource asks for in vain. Only the copy of a report has it.
    pub(crate) shortfall: Option<Arc<Shortfall>>,
}

/// A pod of a group that has a node.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Member {
    pub pod: Arc<PodInfo>,
    pub node: NodeIndex,
    pub membership: Membership,
}

/// Where the size of a group comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "camelCase")]
pub enum SizeSource {
    Policy,
    StatefulSet,
    /// The size is declared in the custom resource of the database.
    CustomResource,
    /// The size is inferred from the existing pods and the ordinals in their names.
    Ordinals,
}

/// The inputs that decide which member is the predicted primary: whether the group has a live
/// primary, and the name of its first StatefulSet.
pub(super) type Lead = (bool, Option<Str>);

impl Group {
    /// Returns the definition of the group: that of the member with the most complete settings, or
    /// else of any placed member, or else of pending pods and templates.
    pub(crate) fn definition(&self) -> Option<&Arc<Definition>> {
        let member = self.members.values().next();
        let placed = member.map(|member| &member.membership.definition);
        self.stated.as_ref().or(placed).or(self.planned.as_ref())
    }

    /// The members that vote.
    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.values().filter(|member| member.membership.voter)
    }

    /// Returns the racks that are configured in the database, as its voters and their templates
    /// show them.
    pub(crate) fn racks(&self) -> BTreeSet<&Str> {
        let placed = self.voters().filter_map(|member| member.membership.rack.as_ref());
        placed.chain(self.waiting_racks()).chain(self.sets.values().flatten()).collect()
    }

    /// Returns the racks of the pending voters.
    pub(crate) fn waiting_racks(&self) -> impl Iterator<Item = &Str> {
        self.waiting_racks.values()
    }

    /// The node label by which the database itself keeps copies apart.
    pub(crate) fn apart_by<'a>(&'a self, definition: &'a Definition) -> Option<&'a Str> {
        let declared = self.settings.as_ref().and_then(|settings| settings.apart_by.as_ref());
        definition.terms.apart_by.as_ref().or(declared)
    }

    /// Returns the key of the node label by which the database keeps copies apart, so that each
    /// value of the label acts as one of its racks. Returns None if there is no such label. Also
    /// returns None if the members name two or more racks themselves, unless the quorum rule comes
    /// from Ceph's pools.
    pub(crate) fn label_of_racks<'a>(&'a self, definition: &'a Definition) -> Option<&'a Str> {
        let label = self.apart_by(definition)?;
        if self.is_of_pools() || self.racks().len() < 2 { Some(label) } else { None }
    }

    /// The number of the zone that the custom resource states for a member, as a fixed value.
    pub(crate) fn fixed_zone(&self, pod: &PodInfo) -> Option<u64> {
        self.settings.as_ref()?.fixed_zones.get(pod.stateful_set()?).copied()
    }

    /// For the OSDs of Ceph, returns why no rule can be derived from the pools. The database may
    /// then tolerate more or fewer failures than Quorate assumes. Returns None if the pools give a
    /// rule, and for all other groups.
    pub(crate) fn why_without_rule(&self) -> Option<&Str> {
        if self.is_of_pools() { self.doubt_about_rule() } else { None }
    }

    /// Whether this group's rule comes from the settings of Ceph's pools. This is true even if no
    /// rule could be derived from them.
    pub(crate) fn is_of_pools(&self) -> bool {
        self.settings.as_ref().is_some_and(|settings| settings.is_of_pools)
    }

    /// Returns the facts about the rule that were read from custom resources.
    pub(crate) fn declared_facts(&self) -> &[Fact] {
        self.settings.as_ref().map_or(&[], |settings| &settings.facts)
    }

    /// Returns a note for reports on how the database replicates its data, which may be known or
    /// only assumed. Returns None if there is no such note, or if a policy states the quorum rule.
    pub(crate) fn doubt_about_copies<'a>(&'a self, definition: &'a Definition) -> Option<&'a Fact> {
        if definition.is_rule_of_policy {
            return None;
        }
        let declared = self.settings.as_ref().and_then(|settings| settings.copies.as_ref());
        declared.or(definition.terms.copies.as_ref())
    }

    /// Returns why the rule may be wrong, if a field of the custom resource suggests that.
    pub(crate) fn doubt_about_rule(&self) -> Option<&Str> {
        self.settings.as_ref()?.doubt.as_ref()
    }

    /// Whether other custom resources declare more members of the same database.
    pub(crate) fn is_partial(&self) -> bool {
        self.settings.as_ref().is_some_and(|settings| settings.is_partial)
    }

    /// Whether the group has several pods, and all of them mount the same claims. The pods then
    /// have no separate copies of the data.
    pub(crate) fn shares_claims(&self) -> bool {
        let mut claims = self.pods().map(|pod| pod.named_claims().collect::<Vec<_>>());
        let first = claims.next().filter(|first| !first.is_empty());
        first.is_some_and(|first| self.pods().nth(1).is_some() && claims.all(|own| own == first))
    }

    /// Whether the group's voters come from more than one StatefulSet.
    pub(crate) fn has_several_sets(&self) -> bool {
        self.sets.len() > 1
    }

    /// Returns the live primaries or, if there are none, the member that is predicted to become
    /// primary.
    pub fn primaries(&self) -> impl Iterator<Item = &Member> {
        self.members.values().filter(|member| self.foresees(&member.pod, &member.membership))
    }

    /// Whether a pod is a live primary, or is predicted to become the primary. The pod need not be
    /// in the group yet.
    pub fn foresees(&self, pod: &PodInfo, membership: &Membership) -> bool {
        match membership.primary {
            Primary::Live => true,
            Primary::Predicted => self.live == 0 && is_first(pod, membership, self.first_set()),
            Primary::No => false,
        }
    }

    /// Returns the rule that applies if the group has `size` voters.
    #[doc(hidden)]
    pub fn rule(&self, definition: &Definition, size: u32) -> Rule {
        let definition = self.stated.as_deref().unwrap_or(definition);
        let settings = self.settings.as_deref();
        let rule = if definition.switched_rules.is_empty() { None } else { self.switched };
        let rule = rule.or(settings.and_then(|settings| settings.rule));
        let counting = settings.and_then(|settings| settings.counting);

        let counting = counting.unwrap_or(definition.terms.counting);
        let arbiters = self.count_arbiters(counting);
        counting.rule(rule.unwrap_or_else(|| definition.rule_for(size)), size, arbiters)
    }

    /// How many members without data the group has, if `counting` depends on them.
    pub(super) fn count_arbiters(&self, counting: Counting) -> u32 {
        let placed = match counting {
            Counting::WriteMajority { .. } => self.members.len() - self.voters().count(),
            _ => 0,
        };
        self.arbiters.max(u32::try_from(placed).unwrap_or(u32::MAX))
    }

    /// Returns how many voters the group should have, and where that number comes from.
    #[doc(hidden)]
    pub fn size(&self, definition: &Definition) -> (u32, SizeSource) {
        if let Some(size) = definition.desired_size {
            return (size, SizeSource::Policy);
        }
        let own = self.size_by_pods(definition);
        let asked = self.absence.as_ref().filter(|asked| asked.size > own.0);
        asked.map_or(own, |asked| (asked.size, asked.source))
    }

    /// How many voters have a pod, without the extra ones of a rollout.
    pub(super) fn seen(&self) -> u32 {
        u32::try_from(self.voting_pods().count() - self.surge()).unwrap_or(u32::MAX)
    }

    /// The size that follows from the pods, from what they name, and from StatefulSets.
    fn size_by_pods(&self, definition: &Definition) -> (u32, SizeSource) {
        let count = |pods: usize| u32::try_from(pods).unwrap_or(u32::MAX);
        let seen = self.seen();
        let of_sets = match self.wanted {
            0 => 0,
            _ if definition.rule == Rule::MastersMajority => 0,
            // Also count the voters whose own StatefulSet is missing.
            wanted => wanted
                .saturating_add(count(self.strays().count()))
                .max(self.listed)
                .max(self.expected),
        };
        // The custom resource can ask for more, because a member can be missing together with its
        // StatefulSet.
        let more = self.declared.filter(|declared| *declared > of_sets && *declared >= seen);
        if let Some(declared) = more {
            return (declared, SizeSource::CustomResource);
        }
        if of_sets > 0 {
            return (of_sets, SizeSource::StatefulSet);
        }
        if let Some(least) = definition.terms.subset {
            return (seen.max(least), SizeSource::Ordinals);
        }
        // Ignore the ordinals of orphaned pods, because they can start at any number. A size that
        // is too large would allow too many members in one failure domain.
        let last = self.voting_pods().filter(|pod| pod.is_of("StatefulSet"));
        let last = last.filter_map(|pod| ordinal(&pod.key.name)).max();
        let named = last.map_or(0, |last| last.saturating_add(1));
        (seen.max(named.min(MEMBERS_MAX)).max(self.expected), SizeSource::Ordinals)
    }

    /// Raises the group's size from 2 to 3, if two voters could survive no failure. With the size
    /// 2, nothing would keep the second voter out of the first one's failure domain. This is meant
    /// for a restore from a backup, which creates one pod at a time, so that a third voter is
    /// likely.
    pub(in crate::snapshot) fn expect_third_voter(&mut self, definition: &Definition) {
        if self.size(definition).0 == 2 && self.rule(definition, 2).tolerance(2) == 0 {
            self.expected = 3;
        }
    }

    /// Returns how many voters are extra pods of a Deployment's rolling update. The real size of
    /// each Deployment is taken from its ReplicaSet with the most pods. Returns 0 if a StatefulSet
    /// asks for voters of this group.
    fn surge(&self) -> usize {
        let mut sets: BTreeMap<(&str, Option<&Str>), usize> = BTreeMap::new();
        let mut pods = 0;
        for pod in self.voting_pods().take_while(|_| self.wanted == 0) {
            let Some(deployment) = pod.deployment() else { continue };
            let set = pod.template.owner.as_ref().map(|owner| &owner.name);
            *sets.entry((deployment, set)).or_default() += usize::from(!pod.terminating);
            pods += 1;
        }
        let mut sizes: BTreeMap<&str, usize> = BTreeMap::new();
        for ((deployment, _), count) in sets {
            let size = sizes.entry(deployment).or_insert(1);
            *size = count.max(*size);
        }
        pods - sizes.values().sum::<usize>()
    }

    /// Returns the voters whose StatefulSet is unknown, or asks for no voters of this group.
    fn strays(&self) -> impl Iterator<Item = &Arc<PodInfo>> {
        let is_asked = |set: &Str| self.sets.contains_key(set);
        self.voting_pods().filter(move |pod| pod.stateful_set().is_some_and(|set| !is_asked(set)))
    }

    /// Returns the pods of all voters, whether they have a node or are pending.
    pub(super) fn voting_pods(&self) -> impl Iterator<Item = &Arc<PodInfo>> {
        self.voters().map(|member| &member.pod).chain(self.waiting.values())
    }

    /// Rereads the group's size, rule and other settings from the custom resources.
    pub(super) fn read_declared(&mut self, key: &GroupKey, declarations: &Declarations) {
        self.declared = None;
        self.switched = None;
        self.stated = self.most_stated();
        self.settings = None;
        let Some(definition) = self.definition().cloned() else { return };
        self.settings = declarations.settings(key, &definition).map(Box::new);
        let Some(field) = &definition.size_from else { return };
        let names = match &field.name {
            Some(label) => self.voting_pods().filter_map(|pod| pod.labels.get(label)).collect(),
            None => [&key.cluster].into(),
        };
        let mut rules = definition.switched_rules.iter();
        let switched = rules.find(|(switch, _)| {
            declarations.is_on(&key.namespace, &names, &field.resource, switch)
        });
        let switched = switched.map(|(_, rule)| *rule);
        let values = |label: &str| -> BTreeSet<&Str> {
            self.voting_pods().filter_map(|pod| pod.labels.get(label)).collect()
        };
        let declared = declarations.size(&key.namespace, names, field, &values);
        self.declared = declared;
        self.switched = switched;
    }

    /// Returns the definition with the most complete settings among the members and templates.
    /// Returns None unless an engine reads the settings of the members.
    fn most_stated(&self) -> Option<Arc<Definition>> {
        let placed = self.members.values().map(|member| &member.membership.definition);
        // Use the template's definition only if it has the same source as that of the placed
        // members. They can differ, because a policy can select pods by a label that their template
        // lacks.
        let source = placed.clone().next().map(|first| &first.source);
        let planned = self.planned.iter().filter(|it| source.is_none_or(|own| *own == it.source));
        let all = planned.chain(placed.take(ASKED_MAX));
        let stated = all.take_while(|definition| definition.terms.engine.is_some());
        stated.max_by_key(|definition| definition.terms.weight()).cloned()
    }

    pub(super) fn wait(&mut self, pod: &Arc<PodInfo>, membership: &Membership) {
        self.waiting.insert(pod.uid.clone(), pod.clone());
        self.waiting_racks.extend(membership.rack.clone().map(|rack| (pod.uid.clone(), rack)));
    }

    pub(super) fn stop_waiting(&mut self, uid: &str) {
        self.waiting.remove(uid);
        self.waiting_racks.remove(uid);
    }

    /// Adds a member that has a node, and removes it from the pending voters.
    pub(in crate::snapshot) fn add(&mut self, member: Member) {
        let uid = member.pod.uid.clone();
        self.remove(&uid);
        self.stop_waiting(&uid);
        self.live += u32::from(member.membership.primary == Primary::Live);
        if let Some(owner) = voting_set(&member)
            && self.first_owner.as_ref().is_none_or(|first| owner < first)
        {
            self.first_owner = Some(owner.clone());
        }
        self.members.insert(uid, member);
    }

    /// Removes a member that has left its node. Does nothing if the uid is not a member's.
    pub(in crate::snapshot) fn remove(&mut self, uid: &str) {
        let Some(member) = self.members.remove(uid) else {
            return;
        };
        self.live -= u32::from(member.membership.primary == Primary::Live);
        let owner = voting_set(&member);
        let mut others = self.members.values().filter_map(voting_set);
        // This search usually ends at once, because most members share a StatefulSet.
        if owner.is_some() && owner == self.first_owner.as_ref() && others.all(|o| Some(o) != owner)
        {
            self.first_owner = self.members.values().filter_map(voting_set).min().cloned();
        }
    }

    /// Whether this group only supports `other`, a group of the same database. This is so if only
    /// `other` has claims, or if this group is a single pod whose image differs from that of the
    /// several pods of `other`.
    pub(super) fn helps(&self, other: &Self) -> bool {
        let has_claims = |group: &Self| {
            group.pods().any(|pod| pod.has_claims())
                || group.absence.as_ref().is_some_and(|it| it.has_claims)
        };
        let size = |group: &Self| {
            let asked = group.absence.as_ref().map_or(group.wanted, |it| it.size);
            group.pods().count().max(asked as usize)
        };
        let program = |group: &Self| group.pods().next().map(|pod| pod.template.program.clone());
        let is_alone = size(self) == 1 && size(other) > 1 && program(self) != program(other);
        is_alone || (!has_claims(self) && has_claims(other))
    }

    /// Whether the group looks like a database for a better reason than having a volume: a preset,
    /// an engine or a policy recognizes it, its name or image suggests a database, or several pods
    /// have claims.
    pub(crate) fn resembles_database(&self, key: &GroupKey) -> bool {
        let is_known = self.definition().is_some_and(|definition| !definition.is_unknown());
        // Skip pods whose image has a known engine. If they were a database, that engine would have
        // recognized them.
        let is_other_part =
            |pod: &PodInfo| pod.template.software.as_ref().is_some_and(|it| it.engine().is_some());
        is_known
            || suggests_database(&key.cluster)
            || self.pods().any(|pod| suggests_database(&pod.template.program))
            || self.pods().filter(|pod| pod.has_claims() && !is_other_part(pod)).count() > 1
    }

    pub(crate) fn pods(&self) -> impl Iterator<Item = &Arc<PodInfo>> {
        self.members.values().map(|member| &member.pod).chain(self.waiting.values())
    }

    pub(super) fn lead(&self) -> Lead {
        (self.live > 0, self.first_set().cloned())
    }

    /// Whether the group has no pods and asks for none, as when its StatefulSet is scaled to zero.
    pub(crate) fn is_empty(&self) -> bool {
        self.pods().next().is_none()
            && self.wanted == 0
            && self.arbiters == 0
            && self.absence.is_none()
    }

    /// What asks for the members of a group that has no pod at all, unless a StatefulSet does.
    pub(crate) fn without_pods(&self) -> Option<&Absence> {
        let absence = self.absence.as_deref()?;
        if self.pods().next().is_none() { Some(absence) } else { None }
    }

    /// Returns the alphabetically first StatefulSet with voters. It is taken as the main one,
    /// because others add a suffix to its name, as in `db` and `db-arbiter`.
    fn first_set(&self) -> Option<&Str> {
        self.first_owner.iter().chain(self.sets.keys().next()).min()
    }
}

/// Returns the StatefulSet of a member, or None if the member does not vote.
fn voting_set(member: &Member) -> Option<&Str> {
    if member.membership.voter { member.pod.stateful_set() } else { None }
}

/// Whether a pod's StatefulSet may have the predicted primary: it is `first`, the group's
/// alphabetically first StatefulSet, or sorts before it. So with the StatefulSets `a` and `b`, only
/// `a-0` is predicted, and not `b-0` too. Also true if the primary is not predicted by ordinal, the
/// pod has no StatefulSet, or `first` is None.
fn is_first(pod: &PodInfo, membership: &Membership, first: Option<&Str>) -> bool {
    let Some(own) = pod.stateful_set() else { return true };
    !is_by_ordinal(membership) || first.is_none_or(|first| own <= first)
}

pub(super) fn is_by_ordinal(membership: &Membership) -> bool {
    membership.definition.initial_primary == InitialPrimary::Ordinal0
}
