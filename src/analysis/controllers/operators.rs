//! Models how an operator lets a member leave a drained node although a PodDisruptionBudget refuses
//! the eviction, for example by a switchover.

use std::collections::BTreeSet;

use crate::groups::{Membership, OwnedBudget, Primary};
use crate::model::Str;
use crate::placement::{GroupStanding, Health, Promoters};
use crate::snapshot::{Member, PodInfo, View};

/// The state of a simulated drain, as far as operators react to it.
pub(crate) struct DrainProgress<'a> {
    pub view: &'a View<'a>,
    pub promoters: &'a Promoters<'a>,
    /// The uids of the members that have been evicted and are not running again yet.
    pub away: &'a BTreeSet<Str>,
    /// Whether a member is still on a node that is cordoned.
    pub is_cordoned: &'a dyn Fn(&Member) -> bool,
}

/// How an operator lets a member leave whose eviction the budget refuses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Release {
    /// The operator makes another member the primary, so that the budget covers that member
    /// instead.
    Switchover,
    /// The operator changes its budgets, or deletes the pod itself.
    Exception,
}

/// Why an operator makes no switchover, although a replica could lead.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum NoSwitchover {
    #[error("the operator makes no switchover, because none of its pods works")]
    OperatorDown,
    #[error("the operator makes no switchover while {0} is not ready")]
    Unready(Str),
    #[error("the operator makes no switchover to a member on the cordoned node {0}")]
    Cordoned(Str),
}

impl DrainProgress<'_> {
    /// Returns how the pod's operator lets it leave despite its budget, or None if it does not.
    pub(crate) fn release(&self, pod: &PodInfo) -> Option<Release> {
        let memberships = self.view.memberships(pod);
        let mut releases = memberships.iter().map(|membership| {
            let budget = membership.definition.remedy.of(&pod.labels).budget.as_ref()?;
            self.release_from(membership, budget, pod)
        });
        // A pod that is in several groups leaves only if it is released in each of them.
        let first = releases.next()??;
        releases.all(|release| release.is_some()).then_some(first)
    }

    /// Returns why the operator does not move the primary role away from this pod. Returns None if
    /// nothing prevents that, or if the pod is not a primary that its operator would move.
    pub(crate) fn refused_switchover(&self, pod: &PodInfo) -> Option<NoSwitchover> {
        let own = self.view.memberships(pod).into_iter().find(|it| it.primary == Primary::Live)?;
        let budget = own.definition.remedy.of(&pod.labels).budget.as_ref()?;
        let group = self.view.group(&own.key);
        let others = || group.voters().filter(|member| member.pod.uid != pod.uid);
        if !budget.moves_primary || others().next().is_none() {
            return None;
        }
        if self.promoters.of(&own.definition).is_some_and(|operator| operator.nodes.is_empty()) {
            return Some(NoSwitchover::OperatorDown);
        }

        let nodes = self.view.nodes();
        let is_closed = |it: &Member| nodes.info(it.node).unschedulable && (self.is_cordoned)(it);
        let mut elsewhere = others().filter(|it| *nodes.name(it.node) != pod.node_name);
        if others().all(is_closed)
            && let Some(other) = elsewhere.find(|it| self.works(it))
        {
            return Some(NoSwitchover::Cordoned(nodes.name(other.node).clone()));
        }

        let is_pending = |it: &Member| it.pod.starting || self.away.contains(&it.pod.uid);
        let waits = budget.awaits_replicas && group.waiting.is_empty() && !others().any(is_pending);
        let unready = others().filter(|other| waits && !self.works(other));
        unready.map(|other| other.pod.key.name.clone()).min().map(NoSwitchover::Unready)
    }

    fn release_from(
        &self,
        membership: &Membership,
        budget: &OwnedBudget,
        pod: &PodInfo,
    ) -> Option<Release> {
        let group = self.view.group(&membership.key);
        let others = || group.voters().filter(|member| member.pod.uid != pod.uid);
        if budget.moves_primary && membership.primary == Primary::Live {
            let can_lead = |other: &Member| self.works(other) && !(self.is_cordoned)(other);
            if budget.restarts_single && others().next().is_none() && group.waiting.is_empty() {
                return Some(Release::Exception);
            }
            let switches = others().any(can_lead) && self.refused_switchover(pod).is_none();
            return switches.then_some(Release::Switchover);
        }

        let shares_rack = |other: &Member| {
            budget.releases_rack
                && membership.rack.is_some()
                && other.membership.rack == membership.rack
        };
        let is_its_turn =
            group.waiting.is_empty() && others().all(|one| self.works(one) || shares_rack(one));
        (is_its_turn && (budget.releases_rack || is_bypassed(self.view, budget)))
            .then_some(Release::Exception)
    }

    fn works(&self, member: &Member) -> bool {
        !self.away.contains(&member.pod.uid)
            && !Health::of(self.view, &member.pod, member.node).is_down()
    }
}

/// Whether the operator lets a member leave despite its budget, once all members are ready.
pub(crate) fn is_released_if_healthy(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    member: &Member,
) -> bool {
    group.definition.remedy.of(&member.pod.labels).budget.as_ref().is_some_and(
        |budget| match budget.moves_primary && member.membership.primary == Primary::Live {
            true => group.size > 1 || budget.restarts_single,
            false => budget.releases_rack || is_bypassed(view, budget),
        },
    )
}

fn is_bypassed(view: &View<'_>, budget: &OwnedBudget) -> bool {
    let labels = &budget.bypassed_by;
    let has_all =
        |pod: &PodInfo| labels.iter().all(|(key, value)| pod.labels.get(key) == Some(value));
    !labels.is_empty() && view.snapshot().pods().any(|(pod, _)| pod.ready && has_all(pod))
}
