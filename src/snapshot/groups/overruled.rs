//! The majorities that engines need, and that policies do not ask for.
//!
//! A policy replaces all that an engine says. But no setting lets Raft work without its majority,
//! so a policy that lacks it is most likely a mistake, and hides an outage. Decisions still follow
//! the policy. Only reports ask here, so the search runs for each report instead of for each event.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{Group, Member};
use crate::groups::{Catalogue, CopyUnit, Election, Engine, GroupKey, Origin, Rule};
use crate::model::Str;
use crate::snapshot::Snapshot;

/// A group that would need a majority, if its pods had no policy.
#[derive(Debug)]
pub(crate) struct Consensus {
    pub key: GroupKey,
    pub group: Group,
}

/// By the key of each group that a policy has put in their place.
#[derive(Debug, Default)]
pub(crate) struct Overruled(BTreeMap<GroupKey, Vec<Arc<Consensus>>>);

impl Overruled {
    pub(crate) fn of(snapshot: &Snapshot, namespace: Option<&str>) -> Self {
        let groups = &snapshot.groups;
        let mut all = without_policies(snapshot, namespace);
        all.retain(|_, group| group.is_consensus());
        let voters = all.values().flat_map(Group::voters).map(|it| it.pod.uid.clone()).collect();

        let mut found = Self::default();
        for (key, group) in all {
            let stated = group.voters().flat_map(|it| groups.of_known(&it.pod.uid));
            let mut stated = BTreeSet::from_iter(stated.map(|it| &it.key));
            if stated.iter().filter_map(|it| groups.get(it)).any(|it| it.keeps(&group, &voters)) {
                continue;
            }
            let consensus = Arc::new(Consensus { key, group });
            // The policy has left these pods out altogether.
            if stated.is_empty() {
                let GroupKey { namespace, cluster, .. } = &consensus.key;
                stated.extend(groups.of_database(namespace, cluster).map(|(key, _)| key));
            }
            for key in stated {
                found.0.entry(key.clone()).or_default().push(consensus.clone());
            }
        }
        found
    }

    pub(crate) fn by(&self, key: &GroupKey) -> &[Arc<Consensus>] {
        self.0.get(key).map_or(&[], Vec::as_slice)
    }
}

/// The groups that the pods on nodes would have, where a policy states their rule.
fn without_policies(snapshot: &Snapshot, namespace: Option<&str>) -> BTreeMap<GroupKey, Group> {
    let groups = &snapshot.groups;
    let mut all: BTreeMap<GroupKey, Group> = BTreeMap::new();
    if !groups.catalogue().is_some_and(Catalogue::has_stated_rules) {
        return all;
    }
    for (pod, node) in snapshot.pods() {
        if pod.terminal || namespace.is_some_and(|it| pod.key.namespace != it) {
            continue;
        }
        let labels = snapshot.namespace_labels(&pod.key.namespace);
        for membership in groups.ask_catalogue(pod, &labels, Catalogue::overruled_memberships) {
            let group = all.entry(membership.key.clone()).or_default();
            group.add(Member { pod: pod.clone(), node, membership });
        }
    }
    for (key, group) in &mut all {
        group.read_declared(key, &groups.declarations);
    }
    all
}

impl Group {
    /// Whether it is known to need a majority of fixed voters.
    fn is_consensus(&self) -> bool {
        let Some(definition) = self.definition() else { return false };
        let terms = &definition.terms;
        // Such a preset takes a majority only to be careful, as that of KubeBlocks does.
        let is_precaution = terms.election == Some(Election::Any) && terms.copies.is_some();
        let is_optional = terms.engine.and_then(Engine::named).is_some_and(|it| it.can_lack_raft);
        let is_switched_off = is_optional && !self.pods().any(|pod| pod.has_claims());
        // Kafka's rule is a guess if only its copies are not known. Its roles were read then.
        let is_read = terms.facts.first().is_some_and(|fact| fact.origin == Origin::Read);
        let is_guess = definition.rule_is_guess && !is_read;
        self.rule(definition, self.size(definition).0) == Rule::Majority
            && self.voters().next().is_some()
            && terms.subset.is_none()
            && !(is_guess || is_precaution || is_switched_off)
    }

    /// Whether this group fails whenever `consensus` loses its majority. `voters` has the uids of
    /// the voters of each consensus, because a policy may know better which belong together.
    fn keeps(&self, consensus: &Self, voters: &BTreeSet<Str>) -> bool {
        let Some(definition) = self.definition() else { return false };
        let (size, _) = self.size(definition);
        let rule = self.rule(definition, size);
        let others = self.voters().filter(|it| !voters.contains(&it.pod.uid)).count();
        // It may also know better which pods vote.
        if others == 0 && matches!(rule, Rule::Majority | Rule::MastersMajority) {
            return true;
        }

        // One rack or host can have a majority of the voters.
        let counts_pods = self.racks().len() < 2
            && self.apart_by(definition).is_none()
            && definition.copies_apart_by == CopyUnit::Member;
        let own = size.saturating_sub(u32::try_from(others).unwrap_or(u32::MAX));
        (counts_pods || rule.tolerance(size) == 0)
            && rule.tolerance(size) <= Rule::Majority.tolerance(own)
            && consensus.voters().all(|it| self.members.contains_key(&it.pod.uid))
    }
}
