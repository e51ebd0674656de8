//! Asks scheduler extenders about a pod, and schedules other pods in the meantime.
//!
//! kube-scheduler calls extenders in the middle of its cycle, so a slow one stops all pods. Here,
//! the request is asynchronous. The pod waits without reserving room, and after the reply, an
//! ordinary scheduling cycle runs on the current state of the cluster.
//!
//! ```text
//!  popped ─▶ in line ─▶ asked ─▶ answered ─▶ cycle
//!               ▲                    │ the pod would preempt or wait
//!               └────────────────────┘
//! ```
//!
//! Some extenders reserve a disk on each node in a request, so the first request has only the nodes
//! that fit. If the pod would preempt or wait, a second adds full and briefly unavailable nodes.

mod lines;
mod nodes;

use std::time::Duration;

pub(super) use self::lines::{Lines, Ticket};
use super::binder::binding::ANSWER_AGE_MAX;
use super::effect::{CALL_DEADLINE, Op};
use super::{Credit, Phase, Reply, Scheduler};
use crate::framework::{EXTENDERS, Framework};
use crate::metrics;
use crate::model::{Instant, Str};
use crate::queue::QueuedPod;
use crate::snapshot::{ExtenderAnswer, NodeSet, PodInfo};

/// If the extenders' answer is older than this when a binding begins, they are asked again. The
/// rest of `ANSWER_AGE_MAX` is enough to send a slow write to a claim three times.
const CONFIRMED_AFTER: Duration = Duration::from_secs(5);

/// A pod's request to extenders, and the reply once it has arrived.
#[derive(Debug)]
pub(super) struct Question {
    pub ticket: Ticket,
    /// The nodes to ask about. None in an attempt's first request: they are chosen when it is sent.
    nodes: Option<Vec<Str>>,
    /// The arrival time, and the extenders' answer or error. None until the reply arrives.
    reply: Option<(Instant, Result<ExtenderAnswer, Str>)>,
}

impl Scheduler {
    /// Turns on extenders, so the caller must answer [`Op::Consult`]. CLI subcommands and
    /// simulations that leave them off place pods as if extenders accepted every node.
    pub(crate) fn call_extenders(&mut self) {
        self.binder.calls.extenders = self.cache.snapshot.extenders.clone();
    }

    pub(super) fn needs_extenders(&self, pod: &PodInfo) -> bool {
        !self.binder.calls.extenders.needed_by(pod).is_empty()
    }

    /// Puts the extenders' answer into the snapshot and returns true if the pod can be scheduled
    /// now. Otherwise the pod waits for their reply, or for a back-off if they have failed.
    pub(super) fn has_answer(
        &mut self,
        queued: &QueuedPod,
        framework: &Framework,
        now: Instant,
    ) -> bool {
        let pod = &queued.pod;
        let Some(question) = self.pending.question_mut(&pod.uid) else {
            self.queue.park(&pod.uid);
            self.begin_asking(pod, None, now);
            return false;
        };
        let mut nodes = question.nodes.take();
        match question.reply.take() {
            None => {}
            Some((at, _)) if now.since(at) > ANSWER_AGE_MAX => nodes = None,
            Some((_, Err(error))) => {
                // An error is not a refusal: retry after a back-off, and keep the pod's holds.
                metrics::time_attempt().end("error", &pod.template.scheduler_name);
                self.binder.calls.report_failure(pod, "SchedulerError", &error, now);
                self.change_phase(&pod.uid, Phase::into_base, now);
                self.queue.fail(&pod.uid, now);
                return false;
            }
            Some((received, Ok(answer))) => {
                self.begin_deciding(pod, ExtenderAnswer { received, ..answer }, now);
                nodes = nodes.is_none().then(|| self.second_question(queued, framework)).flatten();
                if nodes.is_none() {
                    return true;
                }
                self.cache.snapshot.extenders.deciding = None;
            }
        }

        self.queue.park(&pod.uid);
        if let Some(question) = self.pending.question_mut(&pod.uid) {
            question.nodes = nodes;
            self.extender_lines.join(&question.ticket);
        }
        false
    }

    fn begin_asking(&mut self, pod: &PodInfo, nodes: Option<Vec<Str>>, now: Instant) {
        let ticket = self.extender_lines.ticket(pod, self.cache.snapshot.extenders.needed_by(pod));
        self.extender_lines.join(&ticket);
        let question = Box::new(Question { ticket, nodes, reply: None });
        self.change_phase(&pod.uid, |old| Phase::Asking { question, before: Box::new(old) }, now);
    }

    fn begin_deciding(&mut self, pod: &PodInfo, mut answer: ExtenderAnswer, now: Instant) {
        for error in &answer.skipped {
            self.binder.calls.warn(pod, "ExtenderSkipped", error, now);
        }
        // Ignore refusals of nodes that have just joined and have not reported their disks yet.
        // They would end the wait of the member for which an autoscaler has added the node.
        let view = self.cache.snapshot.view();
        for names in answer.refused.values_mut() {
            names.retain(|name| !nodes::is_starting(name, pod, &view));
        }
        let extenders = &mut self.cache.snapshot.extenders;
        extenders.answers.insert(pod.uid.clone(), answer);
        extenders.deciding = Some(pod.uid.clone());
    }

    /// Ends a cycle that used extenders. Sets a retry if another answer could help the pod.
    pub(super) fn end_deciding(&mut self, uid: &Str, now: Instant) {
        let extenders = &mut self.cache.snapshot.extenders;
        extenders.deciding = None;
        let Some((answer, queued)) = extenders.answers.get(uid).zip(self.queue.get(uid)) else {
            return;
        };
        let may_help = !answer.refused.is_empty() || queued.rejectors.contains(EXTENDERS);
        // If no node was refused or left out, one has got room while the question was open.
        let is_outdated = answer.refused.is_empty() && answer.accepted.len() < nodes::NODES_MAX;
        let attempts = if is_outdated { 1 } else { queued.attempts.max(1) };
        let due = now.plus(self.queue.backoff(attempts));
        let Some(record) = self.pending.records.get_mut(uid) else { return };
        // Set no timer behind an earlier one, or each attempt caused by an event would add one.
        if may_help && (record.asks_again <= now || due < record.asks_again) {
            record.asks_again = due;
            self.queue.retry_at(uid, due);
        }
    }

    /// Sends queued requests to extenders, as far as the limits on open calls allow.
    pub(super) fn send_questions(&mut self, credit: Credit, now: Instant) {
        let most = if credit.binds > 0 { super::DECISIONS_MAX } else { 0 };
        for _ in 0..most {
            let Some(ticket) = self.extender_lines.next() else { return };
            let uid = ticket.uid.clone();
            let Some(queued) = self.queue.get(&uid) else { continue };
            let nodes = self.pending.question_mut(&uid).and_then(|question| question.nodes.clone());
            let nodes = nodes.unwrap_or_else(|| self.first_question(queued));
            if nodes.is_empty() {
                self.resume(&ticket, Ok(ExtenderAnswer::default()), now);
                continue;
            }

            // The timeout covers reading the pod, and up to two calls to each extender.
            let extenders = ticket.extenders.clone();
            let configured = &self.cache.snapshot.extenders.configured;
            let calls: Duration = extenders.iter().map(|at| 2 * configured[*at].timeout()).sum();
            let op = Op::Consult { pod: queued.pod.key.clone(), uid, extenders, nodes };
            let id = self.binder.calls.emit(op, CALL_DEADLINE + calls, now);
            self.extender_lines.note_sent(ticket, id);
        }
    }

    /// Handles a reply from extenders. Returns false if the reply is for another call.
    pub(super) fn on_extender_reply(&mut self, reply: &mut Reply, now: Instant) -> bool {
        let Some(ticket) = self.extender_lines.note_reply(reply.id) else { return false };
        let answer = reply.extenders.take().map(|answer| *answer);
        let error = || match reply.message.is_empty() {
            true => "the extenders have not answered in time".into(),
            false => reply.message.clone(),
        };
        self.resume(&ticket, answer.ok_or_else(error), now);
        true
    }

    fn resume(&mut self, ticket: &Ticket, reply: Result<ExtenderAnswer, Str>, now: Instant) {
        let uid = &ticket.uid;
        let question = self.pending.question_mut(uid).filter(|question| question.ticket == *ticket);
        let Some(question) = question else { return };
        let chosen = self.binder.securing(uid).map(|it| (it.pod.clone(), it.node.clone()));
        let Some((pod, node)) = chosen else {
            question.reply = Some((now, reply));
            return self.queue.put_back(uid);
        };
        if let Err(error) = &reply {
            self.binder.calls.warn(&pod, "FailedScheduling", error, now);
        }
        if reply.is_ok_and(|answer| answer.accepted.contains_key(&node)) {
            self.binder.note_accepted(uid, now);
            self.begin_binding(uid, now);
        } else {
            let update = self.binder.give_way(uid, &self.cache, now);
            self.apply(update, now);
        }
    }

    /// Asks the extenders to confirm the chosen node if their answer grew old while the pod waited
    /// for its hold. Returns whether it asked. Scheduling the pod anew instead would lose the hold,
    /// and could take as long each time.
    pub(super) fn asks_again(&mut self, uid: &Str, now: Instant) -> bool {
        let binding = self.binder.securing(uid).filter(|binding| {
            !binding.claims.is_empty() && self.cache.snapshot.node(&binding.node).is_some()
        });
        let is_old = |time: Instant| now.since(time) > CONFIRMED_AFTER;
        let Some(binding) = binding.filter(|it| it.accepted_at.is_some_and(is_old)) else {
            return false;
        };
        self.begin_asking(&binding.pod.clone(), Some(vec![binding.node.clone()]), now);
        true
    }

    /// A sentence for the event `PlacedUnsafely`, if an extender has refused a safe node. `fatal`
    /// has the unsafe nodes.
    pub(super) fn safer_refusal(&self, pod: &PodInfo, fatal: &NodeSet) -> Option<String> {
        let view = self.cache.snapshot.view();
        view.extender_answer(pod)?.refused.iter().find_map(|(reason, names)| {
            let node = view.nodes_named(names).iter().find(|node| !fatal.contains(*node))?;
            Some(format!(" An extender has refused node {}: {reason}.", view.nodes().name(node)))
        })
    }
}
