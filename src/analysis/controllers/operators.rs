//! Models what operators do in a drain: they move the primary, or let a member leave although a
//! PodDisruptionBudget refuses its eviction. Presets say how operators differ.

use crate::groups::{Applies, Membership, OwnedBudget, Primary};
use crate::model::{Labels, Selector, Str};
use crate::placement::{GroupStanding, Health, Promoters};
use crate::safety::is_operator_paused;
use crate::snapshot::{Group, Member, PodInfo, View};

/// The state of a simulated drain, as far as operators react to it.
pub(crate) struct DrainProgress<'a> {
    pub view: &'a View<'a>,
    pub promoters: &'a Promoters<'a>,
    /// Whether a member has been evicted, and is not running again yet.
    pub is_away: &'a dyn Fn(&PodInfo) -> bool,
    /// Whether a member is still on a node that is cordoned.
    pub is_cordoned: &'a dyn Fn(&Member) -> bool,
}

/// Why an operator makes no switchover, although a replica could lead.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum NoSwitchover {
    #[error("the operator makes no switchover, because none of its pods works")]
    OperatorDown,
    #[error("the operator makes no switchover, because it is paused")]
    Paused,
    #[error("the operator moves it only at a cordon, but node {0} is cordoned already")]
    CordonMissed(Str),
    #[error("the operator makes no switchover while {0} is not ready")]
    Unready(Str),
    #[error("the operator makes no switchover while a member has no pod")]
    Absent,
    #[error("the operator makes no switchover to a member on the cordoned node {0}")]
    Cordoned(Str),
}

impl DrainProgress<'_> {
    /// The members that the operator could make the primary instead of this pod now. There are
    /// none unless the pod is a primary that its operator moves away from a cordoned node.
    pub(crate) fn heirs(&self, pod: &PodInfo) -> Vec<Member> {
        let mut heirs = self.successors(pod, |_| true);
        let is_beside = |it: &Member| it.pod.node_name == pod.node_name && (self.is_cordoned)(it);
        if heirs.iter().any(is_beside) && self.awaits_replicas(pod) {
            return Vec::new();
        }
        heirs.retain(|it| !(self.is_cordoned)(it));
        heirs
    }

    /// The replica that the operator takes off a cordoned node, so that this primary gets an heir.
    pub(crate) fn replica_to_move(&self, pod: &PodInfo) -> Option<Member> {
        let all = self.successors(pod, |budget| budget.switches_once);
        all.iter().all(self.is_cordoned).then(|| all.into_iter().next())?
    }

    /// The working replicas of a primary, by name, unless something keeps its operator from acting.
    fn successors(&self, pod: &PodInfo, applies: fn(&OwnedBudget) -> bool) -> Vec<Member> {
        let own = moved_primary(self.view, pod).filter(|(_, budget)| applies(budget));
        let Some((own, _)) = own.filter(|_| self.refused_switchover(pod).is_none()) else {
            return Vec::new();
        };
        let group = self.view.group(&own.key);
        let mut all = Vec::from_iter(others(&group, pod).filter(|it| self.works(it)).cloned());
        all.sort_by(|left, right| left.pod.key.cmp(&right.pod.key));
        all
    }

    /// Returns why the operator does not move the primary role away from this pod. Returns None if
    /// nothing prevents that, or if the pod is not a primary that its operator would move.
    pub(crate) fn refused_switchover(&self, pod: &PodInfo) -> Option<NoSwitchover> {
        let (own, budget) = moved_primary(self.view, pod)?;
        let group = self.view.group(&own.key);
        let others = || others(&group, pod);
        if others().next().is_none() && !budget.restarts_single {
            return None;
        }
        if let Some(cause) = self.idleness(pod) {
            return Some(cause);
        }

        let nodes = self.view.nodes();
        if budget.switches_once {
            let node = self.view.snapshot().node(&pod.node_name).filter(|it| it.unschedulable);
            return node.map(|node| NoSwitchover::CordonMissed(node.name.clone()));
        }
        let is_closed = |it: &Member| nodes.info(it.node).unschedulable && (self.is_cordoned)(it);
        let mut elsewhere = others().filter(|it| *nodes.name(it.node) != pod.node_name);
        if others().all(is_closed)
            && let Some(other) = elsewhere.find(|it| self.works(it))
        {
            return Some(NoSwitchover::Cordoned(nodes.name(other.node).clone()));
        }

        if !self.awaits_replicas(pod) {
            return None;
        }
        let unready = others().filter(|other| !self.works(other));
        let unready = unready.map(|other| other.pod.key.name.clone()).min();
        let (size, _) = group.size(&own.definition);
        let is_short = group.voters().count() < size as usize;
        unready.map(NoSwitchover::Unready).or(is_short.then_some(NoSwitchover::Absent))
    }

    /// Whether the operator moves this primary only if all replicas work on other nodes. It does
    /// not wait for that once a replica is pending.
    fn awaits_replicas(&self, pod: &PodInfo) -> bool {
        let Some((own, budget)) = moved_primary(self.view, pod) else { return false };
        let group = self.view.group(&own.key);
        let is_pending = |it: &Member| it.pod.starting || (self.is_away)(&it.pod);
        budget.awaits_replicas && group.waiting.is_empty() && !others(&group, pod).any(is_pending)
    }

    /// Returns why the operator of a member does nothing at all, if that is so.
    pub(crate) fn idleness(&self, pod: &PodInfo) -> Option<NoSwitchover> {
        let own = self.view.memberships(pod).into_iter().next()?;
        if is_operator_paused(self.view, pod) {
            return Some(NoSwitchover::Paused);
        }
        let budget = own.definition.remedy.of(&pod.labels).budget.as_ref();
        let operator = budget.and_then(|budget| self.promoters.named(&budget.operator));
        let operator = operator.or_else(|| self.promoters.of(&own.definition))?;
        operator.nodes.is_empty().then_some(NoSwitchover::OperatorDown)
    }

    /// Whether the operator lets the pod leave despite its budget: it changes its budgets, or
    /// deletes the pod itself. A pod that is in several groups needs this in each of them.
    pub(crate) fn makes_exception(&self, pod: &PodInfo) -> bool {
        let memberships = self.view.memberships(pod);
        let is_released = |membership: &Membership| {
            let budget = membership.definition.remedy.of(&pod.labels).budget.as_ref();
            budget.is_some_and(|budget| self.releases(membership, budget, pod))
        };
        !memberships.is_empty()
            && memberships.iter().all(is_released)
            && self.idleness(pod).is_none()
    }

    fn releases(&self, membership: &Membership, budget: &OwnedBudget, pod: &PodInfo) -> bool {
        let group = self.view.group(&membership.key);
        if !group.waiting.is_empty() {
            return false;
        }
        if budget.moves_primary && membership.primary == Primary::Live {
            return budget.restarts_single
                && others(&group, pod).next().is_none()
                && self.refused_switchover(pod).is_none();
        }

        let shares_rack = |other: &Member| {
            budget.releases_rack
                && membership.rack.is_some()
                && other.membership.rack == membership.rack
        };
        others(&group, pod).all(|one| self.works(one) || shares_rack(one))
            && (budget.releases_rack || is_bypassed(self.view, budget))
    }

    fn works(&self, member: &Member) -> bool {
        !(self.is_away)(&member.pod) && !Health::of(self.view, &member.pod, member.node).is_down()
    }
}

/// For a primary that its operator moves away from a cordoned node: its group, and how.
fn moved_primary(view: &View<'_>, pod: &PodInfo) -> Option<(Membership, OwnedBudget)> {
    let own = view.memberships(pod).into_iter().find(|it| it.primary == Primary::Live)?;
    let budget = own.definition.remedy.of(&pod.labels).budget.as_ref();
    let budget = budget.filter(|budget| budget.moves_primary)?.clone();
    Some((own, budget))
}

fn others<'g>(group: &'g Group, pod: &PodInfo) -> impl Iterator<Item = &'g Member> {
    group.voters().filter(|member| member.pod.uid != pod.uid)
}

/// The labels of `pod` once it has the role that `model` has now. `key` is the label of the role.
/// An operator can show the role in further labels, which have the same value.
pub(crate) fn with_role_of(pod: &Labels, model: &Labels, key: &str) -> Labels {
    let is_role = |labels: &Labels, value: &Str| labels.get(key) == Some(value);
    let kept = pod.iter().filter(|(other, value)| {
        !is_role(pod, value) || model.get(other).is_some_and(|it| it == *value)
    });
    let taken = model.iter().filter(|(_, value)| is_role(model, value));
    kept.chain(taken).map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// The labels of a primary once a replica has taken over from it. None if none would.
pub(crate) fn labels_after_failover(view: &View<'_>, pod: &PodInfo) -> Option<Labels> {
    let memberships = view.memberships(pod);
    if memberships.iter().any(|it| it.definition.terms.applies == Applies::WithoutFailover) {
        return None;
    }
    let own = memberships.iter().find(|it| it.primary == Primary::Live)?;
    let key = &own.definition.role.as_ref()?.key;
    let group = view.group(&own.key);
    let replica = others(&group, pod).find(|it| it.pod.ready && it.pod.labels.contains_key(key))?;
    Some(with_role_of(&pod.labels, &replica.pod.labels, key))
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

/// Whether a pod runs that denies evictions and has the operator restart the members instead.
pub(crate) fn is_bypassed(view: &View<'_>, budget: &OwnedBudget) -> bool {
    let labels = &budget.bypassed_by;
    let selector = Selector::from_map(&labels.clone().into());
    !labels.is_empty() && view.snapshot().selected_anywhere(&selector).iter().any(|pod| pod.ready)
}
