//! How to hold room that a leaving pod still uses.
//!
//! kube-scheduler counts both the pod and the hold, so it could preempt although everything fits.
//! The hold therefore gets no nominated node, unless a pending pod (a *rival*) would take the room.

use std::cmp::Reverse;
use std::sync::Arc;

use super::properties::Properties;
use crate::api::hold::HeldRoom;
use crate::api::is_default_scheduler;
use crate::framework::Framework;
use crate::model::{CPU, MEMORY};
use crate::plugins::demands::{Demand, demands};
use crate::snapshot::{NodeIndex, Overlay, PodInfo, View};

/// The most pending pods that one search filters. The next pod is assumed to pass the filters.
const FILTERED_MAX: usize = 64;

/// Which of kube-scheduler's pods a hold keeps out of its room.
#[derive(Clone, Debug)]
pub(super) enum Barrier {
    /// Blocks all pods up to the priority of the member.
    Full,
    /// Blocks all pods up to the priority of this pending pod, which is below the member's.
    Against(Arc<PodInfo>),
    /// Blocks nothing: no pending pod would take the room for good, or the member will not fit.
    Unneeded,
    /// Blocks nothing although a pod wants the room: a hold could get an unrelated pod preempted.
    Harmful,
}

impl Barrier {
    /// The highest priority that is kept out of the member's room. None if nothing is blocked.
    pub(super) fn priority(&self, member: &PodInfo) -> Option<i32> {
        match self {
            Self::Full => Some(member.template.priority),
            Self::Against(rival) => Some(rival.template.priority),
            Self::Unneeded | Self::Harmful => None,
        }
    }
}

/// The node of a hold whose member does not fit there yet.
pub(super) struct Overlap<'a> {
    pub view: &'a View<'a>,
    pub node: NodeIndex,
    pub room: &'a HeldRoom,
    pub member: &'a PodInfo,
}

impl Overlap<'_> {
    /// `preempts` says whether the scheduler of the member has preemption.
    pub(super) fn barrier(&self, framework: &Framework, preempts: bool) -> Barrier {
        if !self.will_fit() {
            return Barrier::Unneeded;
        }
        let own = self.member.template.priority;
        let mut rival = self.highest_rival(framework, own);
        let is_essential = Properties::of(self.room.purpose).is_essential;
        let is_at_risk =
            rival.is_some_and(|it| !(is_essential && self.can_take_back(it, preempts)));
        let without_hold = if is_at_risk { Barrier::Harmful } else { Barrier::Unneeded };
        while let Some(pod) = rival {
            let priority = pod.template.priority;
            if !self.invites_preemption(priority) {
                return if priority == own { Barrier::Full } else { Barrier::Against(pod.clone()) };
            }
            // Try blocking only lower priorities, unless a move must block them all.
            if is_essential && is_at_risk {
                break;
            }
            let lower = priority.checked_sub(1);
            rival = lower.and_then(|lower| self.highest_rival(framework, lower));
        }
        without_hold
    }

    /// Whether the member could preempt whichever pod takes its place, up to the priority of the
    /// `highest`. A move needs its old place only if it fails, so it can then do without a barrier.
    fn can_take_back(&self, highest: &PodInfo, preempts: bool) -> bool {
        let mut others = self
            .view
            .waiting(self.member)
            .filter(|pod| is_default_scheduler(&pod.template.scheduler_name));
        preempts && highest.template.priority < self.member.template.priority
            && self.member.spec.preemption_policy.as_deref() != Some("Never")
            // Quorate may have to spare a member of another database.
            && others.all(|pod| self.view.memberships(pod).is_empty())
    }

    /// Whether the member will fit, and a hold of this priority cannot get another pod preempted.
    pub(super) fn allows(&self, priority: i32) -> bool {
        self.will_fit() && !self.invites_preemption(priority)
    }

    fn will_fit(&self) -> bool {
        self.has_room_for(self.member, |pod| self.is_leaving(pod))
    }

    /// The pending pod of highest priority, up to `at_most`, that lacks room on the node now but
    /// would fit without the leaving pods and those that it can preempt.
    fn highest_rival(&self, framework: &Framework, at_most: i32) -> Option<&Arc<PodInfo>> {
        let pending = self.view.waiting(self.member).filter(|pod| {
            is_default_scheduler(&pod.template.scheduler_name)
                && pod.spec.scheduling_gates.is_empty()
                && pod.template.priority <= at_most
                && pod.nominated_node != self.room.node
        });
        let mut pending: Vec<_> = pending.collect();
        pending.sort_by_key(|pod| (Reverse(pod.template.priority), &pod.uid));

        let mut filtered = 0;
        pending.into_iter().find(|rival| {
            let gives_way = |pod: &PodInfo| {
                self.is_leaving(pod) || pod.template.priority < rival.template.priority
            };
            if self.has_room_for(rival, |_| false) || !self.has_room_for(rival, gives_way) {
                return false;
            }
            filtered += 1;
            let gone = Overlay::without(self.view.pods_on(self.node).filter(|pod| gives_way(pod)));
            filtered > FILTERED_MAX || framework.fits(rival, &self.view.with(gone), self.node)
        })
    }

    /// Whether a pod of this priority could preempt on the node despite the hold. False if there
    /// are no victims, or if the hold would take all the CPU or memory free after their eviction.
    pub(super) fn invites_preemption(&self, priority: i32) -> bool {
        let is_lower = |pod: &PodInfo| pod.template.priority < priority;
        let is_victim = |pod: &Arc<PodInfo>| {
            is_lower(pod) && !pod.terminating && !pod.template.usage.requested.is_zero()
        };
        let is_used_up = |demand: &Demand<'_>| {
            matches!(demand.resource, Some(CPU | MEMORY))
                && self.left(demand, priority, is_lower) <= demand.request
        };
        let demands = demands(self.member.template.usage.requested.iter(), self.view);
        self.view.pods_on(self.node).any(is_victim) && !demands.iter().any(is_used_up)
    }

    fn is_leaving(&self, pod: &PodInfo) -> bool {
        pod.terminating || pod.uid == self.room.predecessor
    }

    fn has_room_for(&self, pod: &PodInfo, is_gone: impl Fn(&PodInfo) -> bool) -> bool {
        demands(pod.template.usage.requested.iter(), self.view)
            .iter()
            .all(|demand| demand.request <= self.left(demand, pod.template.priority, &is_gone))
    }

    /// How much of a resource is free without the `is_gone` pods, after subtracting holds and
    /// nominated pods of at least `priority`.
    fn left(&self, demand: &Demand<'_>, priority: i32, is_gone: impl Fn(&PodInfo) -> bool) -> i64 {
        let nominated = self.view.snapshot().nominated_for(&self.room.node);
        let kept = nominated.filter(|pod| pod.template.priority >= priority);
        let freed = self.view.pods_on(self.node).filter(|pod| is_gone(pod));
        let changes = freed.map(|pod| demand.of(pod)).chain(kept.map(|pod| -demand.of(pod)));
        changes.fold(demand.left(self.node), i64::saturating_add)
    }
}
