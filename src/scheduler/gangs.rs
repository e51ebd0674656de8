//! Gang scheduling: no pod of a PodGroup is bound until `minCount` of its pods fit.
//!
//! One step looks for nodes for the whole group, and reserves each pod's room in the cache before
//! it tries the next pod. If enough pods fit, those pods are bound. Otherwise the same step undoes
//! all reservations, so a group that waits takes no room. Once enough pods of a group have a node,
//! its other pods are placed like any others.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::Scheduler;
use super::binder::Load;
use super::cycle::{self, Decision, Verdict};
use super::pending::Phase;
use super::report::Refusal;
use crate::framework::{CycleError, Diagnosis, GANG_SCHEDULING, Hint, Status};
use crate::metrics;
use crate::model::{Instant, PodKey, Str};
use crate::queue::{Queue, QueuedPod};
use crate::snapshot::{GANG_PODS_MAX, Gang, PodInfo};

/// The reasons of the condition PodScheduled. Autoscalers add nodes only for `Unschedulable`.
const UNSCHEDULABLE: &str = "Unschedulable";
const SCHEDULER_ERROR: &str = "SchedulerError";

/// The back-offs of the PodGroups whose last attempt failed. Neither new pods nor changes to a
/// group shorten its back-off.
#[derive(Debug, Default)]
pub(super) struct Gangs {
    failed: BTreeMap<PodKey, Failed>,
}

#[derive(Clone, Copy, Debug)]
struct Failed {
    /// How many attempts in a row have failed.
    times: u32,
    rests_until: Instant,
}

enum MemberResult {
    Placed(Decision),
    Refused(Diagnosis),
    /// The result for the group was clear without this pod, or a plugin has failed.
    Untried,
}

struct Attempt {
    fates: Vec<(QueuedPod, MemberResult)>,
    /// How many pods of the group have a node, including those placed before this attempt.
    placed: usize,
    /// How many pods of the group have not been tried.
    remaining: usize,
    /// The pod for which a plugin failed.
    error: Option<(Str, CycleError)>,
}

impl Gangs {
    fn fail(&mut self, group: &PodKey, queue: &Queue, now: Instant) {
        // Forget a group's failures once two more back-off periods have passed without a new one.
        self.failed.retain(|_, one| one.rests_until.plus(2 * queue.backoff(one.times)) > now);
        let times = self.failed.get(group).map_or(0, |failed| failed.times).saturating_add(1);
        let rests_until = now.plus(queue.backoff(times));
        self.failed.insert(group.clone(), Failed { times, rests_until });
    }
}

impl Scheduler {
    /// The plugin name and the reason, if a pod's PodGroup keeps the pod out of the queue.
    pub(super) fn group_gate(&self, pod: &PodInfo) -> Option<(Str, Status)> {
        let reason = self.cache.snapshot.pod_groups().gate(pod)?;
        Some((GANG_SCHEDULING.into(), Status::unresolvable(reason)))
    }

    /// Retries a PodGroup if this new pod is the last one that the group needs.
    pub(super) fn note_member(&mut self, pod: &PodInfo, now: Instant) {
        let group = pod.pod_group();
        let complete = group.filter(|key| self.cache.snapshot.pod_groups().is_just_complete(key));
        if let Some(group) = complete {
            self.reconsider_group(&group, now);
        }
    }

    /// Retries the pods that are pending because of their PodGroup.
    pub(super) fn reconsider_group(&mut self, group: &PodKey, now: Instant) {
        for pod in self.cache.snapshot.pod_groups().waiting(group) {
            let Some(queued) = self.queue.get(&pod.uid) else { continue };
            if queued.is_gated() {
                self.update_queued(&pod, "UnscheduledPodAdd", Hint::Skip, now);
            } else if queued.rejectors.contains(GANG_SCHEDULING) {
                self.queue.retry(&pod.uid);
            }
        }
    }

    /// Schedules a pod together with its PodGroup. Returns the number of decisions made, or None if
    /// the caller must schedule the pod alone.
    pub(super) fn schedule_in_group(
        &mut self,
        queued: &QueuedPod,
        load: &mut Load,
        now: Instant,
    ) -> Option<u32> {
        let pod = &queued.pod;
        let group = pod.pod_group()?;
        if let Some((plugin, status)) = self.group_gate(pod) {
            self.note_refusal(pod, &plugin, &status.message());
            self.queue.gate(&pod.uid, plugin);
            self.enter(&pod.uid, Phase::Gated, now);
            return Some(1);
        }
        let groups = self.cache.snapshot.pod_groups();
        if let Some(reason) = groups.unsupported(pod) {
            self.refuse_member(queued, UNSCHEDULABLE, &reason, None, now);
            return Some(1);
        }
        let gang = groups.gang(pod)?;
        // Refuse extenders: each placement builds on the previous one, so none can await a call.
        if gang.waiting.iter().any(|member| self.needs_extenders(member)) {
            let reason =
                "a PodGroup with a minCount is not supported for pods that need an extender";
            self.refuse_member(queued, UNSCHEDULABLE, reason, None, now);
            return Some(1);
        }
        let failed = self.gangs.failed.get(&group).map(|failed| failed.rests_until);
        if let Some(until) = failed.filter(|until| *until > now) {
            self.queue.wait_until(&pod.uid, GANG_SCHEDULING.into(), until, now);
            return Some(1);
        }
        Some(self.schedule_gang(&group, queued, &gang, load, now))
    }

    fn schedule_gang(
        &mut self,
        group: &PodKey,
        queued: &QueuedPod,
        gang: &Gang,
        load: &mut Load,
        now: Instant,
    ) -> u32 {
        let members = self.take_members(queued, gang, now);
        let priority = gang.priority.unwrap_or(queued.pod.template.priority);
        let odd = members.iter().map(|one| one.pod.template.priority).find(|one| *one != priority);
        if let Some(odd) = odd {
            let reason = format!(
                "all pods in a single pod group should have the same priority as the pod group's \
                 priority, got {odd} and {priority}"
            );
            self.gangs.fail(group, &self.queue, now);
            for member in &members {
                self.refuse_member(member, SCHEDULER_ERROR, &reason, None, now);
            }
            return 1;
        }
        let attempt = self.try_gang(members, gang);
        let decisions = attempt.fates.len().saturating_sub(attempt.remaining);
        if attempt.error.is_none() && attempt.placed >= gang.min_count {
            self.gangs.failed.remove(group);
            self.bind_gang(attempt, load, now);
        } else {
            self.gangs.fail(group, &self.queue, now);
            self.give_up_gang(attempt, gang, now);
        }
        u32::try_from(decisions).unwrap_or(u32::MAX)
    }

    /// Takes a group's other pods out of the queue, and returns them with `queued`. The pods with
    /// the most attempts come first, so that a group that does not fit is given up early.
    fn take_members(&mut self, queued: &QueuedPod, gang: &Gang, now: Instant) -> Vec<QueuedPod> {
        let mut members = vec![queued.clone()];
        let others =
            gang.waiting.iter().filter(|pod| pod.uid != queued.pod.uid && !pod.terminating);
        members.extend(others.filter_map(|pod| self.queue.take(&pod.uid)).take(GANG_PODS_MAX - 1));
        for member in members.iter_mut().skip(1) {
            member.failed_on.append(&mut self.rejections.nodes_against(&member.pod, now));
        }
        members.sort_by_cached_key(|one| {
            (Reverse(one.attempts), one.first_seen, one.pod.key.name.clone())
        });
        members
    }

    /// Reserves a node in the cache for each pod, until `minCount` is reached or out of reach.
    fn try_gang(&mut self, members: Vec<QueuedPod>, gang: &Gang) -> Attempt {
        let remaining = members.len();
        let mut attempt =
            Attempt { fates: Vec::new(), placed: gang.placed, remaining, error: None };
        for member in members {
            let is_clear = attempt.error.is_some()
                || attempt.placed >= gang.min_count
                || attempt.placed + attempt.remaining < gang.min_count;
            let fate = if is_clear {
                MemberResult::Untried
            } else {
                self.try_member(&member, &mut attempt)
            };
            attempt.fates.push((member, fate));
        }
        attempt
    }

    fn try_member(&mut self, member: &QueuedPod, attempt: &mut Attempt) -> MemberResult {
        attempt.remaining -= 1;
        let uid = &member.pod.uid;
        let profile = &member.pod.template.scheduler_name;
        let Some(framework) = self.frameworks.get(profile) else { return MemberResult::Untried };
        let stopwatch = metrics::time_attempt();
        let view = self.cache.snapshot.view();
        match cycle::schedule(framework, member, &view, self.seed, self.reasoning.as_ref()) {
            Verdict::Node(decision) => {
                self.cache.assume(uid, &decision.node, &decision.claims);
                attempt.placed += 1;
                MemberResult::Placed(decision)
            }
            Verdict::Unschedulable(diagnosis) => {
                stopwatch.end("unschedulable", profile);
                MemberResult::Refused(diagnosis)
            }
            Verdict::Failed(error) => {
                stopwatch.end("error", profile);
                attempt.error = Some((uid.clone(), error));
                MemberResult::Untried
            }
        }
    }

    /// Binds the placed pods of a group, and requeues its other pods to be scheduled singly.
    fn bind_gang(&mut self, attempt: Attempt, load: &mut Load, now: Instant) {
        for (member, fate) in attempt.fates {
            let profile = &member.pod.template.scheduler_name;
            match (fate, self.frameworks.get(profile).cloned()) {
                (MemberResult::Placed(decision), Some(framework)) => {
                    self.bind(&member, framework, decision, load, now);
                }
                _ => self.queue.put_back(&member.pod.uid),
            }
        }
    }

    /// Frees the nodes reserved in a group's failed attempt, and requeues all its pods.
    fn give_up_gang(&mut self, attempt: Attempt, gang: &Gang, now: Instant) {
        let Attempt { fates, placed, remaining, error } = attempt;
        for (member, fate) in fates.iter().rev() {
            if matches!(fate, MemberResult::Placed(_)) {
                self.cache.forget(&member.pod.uid);
            }
        }
        let reason = format!(
            "pod group is unschedulable, minCount ({}) cannot be satisfied: {placed} scheduled, \
             {remaining} remaining",
            gang.min_count
        );
        for (member, fate) in &fates {
            let uid = &member.pod.uid;
            match (&error, fate) {
                (Some((failed, error)), _) => {
                    self.queue.fail(uid, now);
                    if failed == uid {
                        self.fail(&member.pod, error, now);
                    }
                }
                (None, MemberResult::Refused(diagnosis)) => {
                    let message = diagnosis.message();
                    self.refuse_member(member, UNSCHEDULABLE, &message, Some(diagnosis), now);
                }
                (None, _) => self.refuse_member(member, UNSCHEDULABLE, &reason, None, now),
            }
        }
    }

    /// Reports and requeues a pod that cannot be placed with its PodGroup. Without `diagnosis`,
    /// only a new pod in the group or a change to the group can help.
    fn refuse_member(
        &mut self,
        member: &QueuedPod,
        reason: &str,
        message: &str,
        diagnosis: Option<&Diagnosis>,
        now: Instant,
    ) {
        let pod = &member.pod;
        let gang: Str = GANG_SCHEDULING.into();
        self.note_decision(pod, &"".into());
        self.note_refusal(pod, &gang, message);
        let mut rejectors = diagnosis.map(Diagnosis::unschedulable_plugins).unwrap_or_default();
        if let Some(diagnosis) = diagnosis {
            self.note_refusals(pod, Refusal::rows(diagnosis));
        }
        rejectors.insert(gang);

        self.enter(&pod.uid, Phase::Unschedulable { ask: None }, now);
        self.binder.calls.report_failure(pod, reason, message, now);
        self.give_up_nomination(pod, now);
        self.queue.refuse(&pod.uid, rejectors, now);
    }
}
