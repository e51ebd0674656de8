//! QuorumPreemption: keeps preemption from evicting members whose loss would stop a database.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::reach::{has_local_volume, has_volume};
use super::topology_memo;
use crate::api::Preemption;
use crate::config::{Base, Point};
use crate::framework::{ClusterEvent, Hint, Instance, Protection, Registration, VictimPlugin};
use crate::groups::{GroupKey, Membership, Source};
use crate::model::Str;
use crate::placement::{GroupStanding, TopologyMemo};
use crate::planted::{Bug, planted};
use crate::safety::{Departure, Verdict, groups_of};
use crate::snapshot::{PodInfo, View};

pub(crate) const NAME: &str = "QuorumPreemption";

const REASON: &str = "node(s) where preemption would stop a database";
const IF_NO_DATABASE: &str = " If it is no database, set `preemption: Allow` in a policy.";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "keeps preemption from stopping databases; evicts primaries last",
    points: &[Point::PostFilter],
    weight: 0,
    base: Base::Database,
    build: |args| {
        let plugin = QuorumPreemption { memo: topology_memo::of_args(args)? };
        Ok(Instance { victims: Some(Arc::new(plugin)), ..Instance::default() })
    },
};

#[derive(Debug, Default)]
pub(crate) struct QuorumPreemption {
    memo: TopologyMemo,
}

impl VictimPlugin for QuorumPreemption {
    fn protected(
        &self,
        view: &View<'_>,
        pods: &[Arc<PodInfo>],
        leaving: &BTreeSet<Str>,
    ) -> BTreeMap<Str, Protection> {
        let mut protected = BTreeMap::new();
        let mut leaving = leaving.clone();
        let mut groups: BTreeMap<&GroupKey, Option<GroupStanding<'_>>> = BTreeMap::new();
        let domains = &self.memo.domains(view);
        for pod in pods.iter().rev() {
            let departure = Departure { view, domains, pod, away: &leaving };
            let protecting = |group: &&Membership| {
                group.definition.preemption == Preemption::Protect && !is_allowed(view, pod)
            };
            let stopped = votes(view, pod).filter(protecting).find(|membership| {
                let key = &membership.key;
                let group =
                    groups.entry(key).or_insert_with(|| GroupStanding::of(view, domains, key));
                match departure.forced(group.as_ref()) {
                    Verdict::Cleared(_) => false,
                    Verdict::NeedsPerson(_) | Verdict::Unknown(_) | Verdict::Blocked(_) => true,
                }
            });
            if let Some(membership) = stopped
                && !planted(Bug::PreemptQuorum)
            {
                let GroupKey { namespace, cluster, .. } = &membership.key;
                let advice = if is_guessed(view, pod) { IF_NO_DATABASE } else { "" };
                let consequence =
                    format!("Database {namespace}/{cluster} would stop.{advice}").into();
                let protection = Protection { reason: REASON.into(), consequence };
                protected.insert(pod.uid.clone(), protection);
            } else {
                leaving.insert(pod.uid.clone());
            }
        }
        protected
    }

    /// Returns the `pods` that the preempting database `member` must not evict, because their loss
    /// would stop a database. Unlike `protected`, this leaves two kinds of pods unprotected:
    ///
    /// - Pods that are only guessed to be a database, if the member's own database has stopped.
    /// - Pods of other namespaces, unless a claim, an image, a preset or a ClusterPlacementPolicy
    ///   suggests that they are a database. So one tenant cannot block the database of another with
    ///   a PlacementPolicy alone.
    fn protected_from(
        &self,
        member: &PodInfo,
        view: &View<'_>,
        pods: &[Arc<PodInfo>],
        leaving: &BTreeSet<Str>,
    ) -> BTreeMap<Str, Protection> {
        let mut pods = pods.to_vec();
        pods.retain(|pod| pod.key.namespace == member.key.namespace || may_have_data(view, pod));
        if pods.iter().any(|pod| is_guessed(view, pod)) {
            let groups = groups_of(view, &self.memo.domains(view), member);
            let has_stopped = groups.iter().any(|group| group.stops_without(&BTreeSet::new()));
            pods.retain(|pod| !(has_stopped && is_guessed(view, pod)));
        }
        self.protected(view, &pods, leaving)
    }

    /// Returns two costs of evicting `pods`: the number of primaries among them, and the number of
    /// voters beyond the first of each group. Three voters of one group make the second cost 2.
    fn costs(&self, view: &View<'_>, pods: &[Arc<PodInfo>]) -> Vec<usize> {
        let mut primaries = 0;
        let mut members = 0;
        let mut groups = BTreeSet::new();
        for pod in pods {
            let Some(first) = votes(view, pod).next() else { continue };
            members += 1;
            groups.insert(&first.key);
            let leads = |group: &Membership| view.group(&group.key).foresees(pod, group);
            primaries += usize::from(votes(view, pod).any(leads));
        }
        vec![primaries, members - groups.len()]
    }

    /// Returns three counts of victims that have few other nodes: voters with a local volume,
    /// voters with any volume that has a node affinity, and pods of DaemonSets. Terminating pods
    /// are not counted.
    fn minor_costs(&self, view: &View<'_>, pods: &[Arc<PodInfo>]) -> Vec<usize> {
        let staying = || pods.iter().filter(|pod| !pod.terminating && votes(view, pod).count() > 0);
        let local = staying().filter(|pod| has_local_volume(pod, view)).count();
        let tied = staying().filter(|pod| has_volume(pod, view)).count();
        let daemons = pods.iter().filter(|pod| !pod.terminating && pod.is_of("DaemonSet")).count();
        vec![local, tied, daemons]
    }

    /// Retries the preempting pod when a victim may have lost its protection. A database can lose a
    /// member once another member is back. And a guessed database loses its protection once the
    /// pending pod's own database has stopped.
    fn hint(&self, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(match event {
            ClusterEvent::PodPlaced(_) | ClusterEvent::PolicyChanged => true,
            ClusterEvent::PodUpdated { old, new } => old.ready != new.ready,
            ClusterEvent::NodeUpdated { old, new } => old.is_not_ready() != new.is_not_ready(),
            _ => false,
        })
    }
}

fn is_allowed(view: &View<'_>, pod: &PodInfo) -> bool {
    let namespace = view.namespace_labels(&pod.key.namespace);
    let catalogue = view.snapshot().groups().catalogue();
    catalogue.is_some_and(|all| all.cluster_allows_preemption(&namespace, &pod.labels))
}

/// Whether a claim, an image, a preset or the administrator shows that a pod may be a database.
fn may_have_data(view: &View<'_>, pod: &PodInfo) -> bool {
    let is_known = |group: &Membership| {
        !group.key.preset.is_empty() || matches!(group.definition.source, Source::ClusterPolicy(_))
    };
    pod.has_claims() || has_engine(pod) || votes(view, pod).any(is_known)
}

fn has_engine(pod: &PodInfo) -> bool {
    pod.template.software.as_ref().is_some_and(|software| software.engine().is_some())
}

/// Whether the pod is only guessed to be a database from its controller, and no preset, policy or
/// image confirms this.
fn is_guessed(view: &View<'_>, pod: &PodInfo) -> bool {
    let is_guess = |group: &Membership| {
        group.definition.source == Source::Owner && group.definition.rule_is_guess
    };
    votes(view, pod).next().is_some() && votes(view, pod).all(is_guess) && !has_engine(pod)
}

/// The groups in which a pod on a node votes.
fn votes<'a>(view: &View<'a>, pod: &PodInfo) -> impl Iterator<Item = &'a Membership> {
    let known = view.snapshot().groups().of_known(&pod.uid).iter();
    known.filter(|membership| membership.voter)
}
