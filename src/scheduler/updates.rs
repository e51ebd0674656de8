//! Applies API responses and the results of bindings to the cache and the queue.

use super::Scheduler;
use super::binder::{Load, OpenBinding, Requeue, Update};
use super::effect::Outcome;
use super::event::Reply;
use super::pending::Phase;
use crate::api;
use crate::api::Change;
use crate::framework::UNSUPPORTED_FIELDS;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};

impl Scheduler {
    /// Passes a reply to the part of the scheduler that made the call.
    pub(super) fn on_reply(&mut self, mut reply: Reply, now: Instant) {
        if self.on_extender_reply(&mut reply, now) {
            return;
        }
        let Some(call) = self.binder.calls.end(&reply, now) else {
            if let Some(pod) = reply.pod.clone() {
                self.on_answered_pod(&pod.metadata.uid.clone(), pod, now);
            }
            self.note_answer(&reply, now);
            if !self.keeper.on_reply(&reply, now) {
                self.on_repair_reply(&reply, now);
            }
            return;
        };
        if let (Some(write), Outcome::Applied(Some(version))) = (&call.write, &reply.outcome) {
            self.apply_write(write, version, now);
        }
        let uid = &call.pod;
        let has_pod = reply.pod.is_some();
        if let Some(pod) = reply.pod.take() {
            self.on_answered_pod(uid, pod, now);
        }
        let ended = self.evictions.on_reply(&reply, &mut self.binder.calls, now);
        self.end_rounds(ended, now);
        let pod = if has_pod { self.cache.pod(uid).map(AsRef::as_ref) } else { None };
        let update = self.binder.on_reply(&call, &reply, pod, &self.cache, now);
        self.apply(update, now);
    }

    /// Applies the pod in the response to a call about `uid`, as if the watch had shown it. The
    /// response can be older than the watch, so it must not bring back a deleted pod.
    fn on_answered_pod(&mut self, uid: &Str, pod: Box<api::Pod>, now: Instant) {
        // A look-up goes by name, so it can return a successor that the watch has already shown.
        let known = [&pod.metadata.uid, uid].into_iter().find(|uid| self.cache.pod(uid).is_some());
        let Some(uid) = known.cloned() else { return };
        let key = api::Object::key(&*pod);
        let is_other = pod.metadata.uid != uid;
        if is_other || pod.is_terminal() {
            self.cache.note_gone(key.clone(), uid.clone());
        }
        if is_other {
            // Another pod has the name now. The watch will show that pod.
            self.change_pod(&Change::Delete { key, uid }, now);
        } else {
            self.change_pod(&Change::Upsert(pod), now);
        }
    }

    /// Carries out the steps of bindings that are due.
    pub(super) fn continue_bindings(&mut self, load: &mut Load, now: Instant) {
        for (uid, step) in self.binder.due(now) {
            let update = self.binder.step(&uid, step, &self.cache, now);
            self.apply(update, now);
        }
        for uid in self.binder.due_posts(load, now) {
            let update = self.binder.post_again(&uid, &self.cache, now);
            self.apply(update, now);
        }
    }

    /// Applies the result of a binding's step to the cache and the queue.
    pub(super) fn apply(&mut self, update: Option<Update>, now: Instant) {
        match update {
            None => {}
            Some(Update::InDoubt { uid, no_answer }) => {
                self.cache.doubt(&uid);
                if no_answer {
                    self.queue.note_no_answer(&uid);
                }
            }
            Some(Update::GivenUp { binding, requeue }) => self.requeue(&binding, requeue, now),
        }
    }

    /// Frees the room of a pod that is not bound, and puts the pod back into the queue.
    pub(super) fn requeue(&mut self, binding: &OpenBinding, requeue: Requeue, now: Instant) {
        let uid = &binding.pod.uid;
        self.cache.forget(uid);
        self.enter(uid, Phase::Queued, now);
        self.count_holds();
        // Clear the nomination, which would keep other pods off the nominated node. That node can
        // differ from the binding's node, and the watch may not show the nomination yet.
        let pod = self.cache.pod(uid).cloned();
        let pod = pod.filter(|pod| binding.is_nominated || !pod.nominated_node.is_empty());
        if let Some(pod) = pod
            && !matches!(requeue, Requeue::AtOnce | Requeue::No)
        {
            self.take_back_nomination(&pod, &binding.node, now);
        }
        match requeue {
            Requeue::AtOnce => self.queue.put_back(uid),
            Requeue::AfterBackoff => self.queue.fail(uid, now),
            Requeue::OnOtherNodes => {
                self.queue.note_failure_on(uid, &binding.node);
                self.queue.fail(uid, now);
            }
            Requeue::AfterError(error) => {
                self.queue.fail(uid, now);
                self.fail(&binding.pod, &error, now);
            }
            Requeue::OnceChanged => {
                self.enter(uid, Phase::Unschedulable { ask: None }, now);
                self.waste.note_too_large(uid);
                self.queue.refuse(uid, [UNSUPPORTED_FIELDS.into()].into_iter().collect(), now);
            }
            Requeue::No => _ = self.end_pending(uid, now),
        }
        if planted(Bug::SilentRollBack) {
            return;
        }
        self.free_claims(Some(binding), now);
        let ended = self.evictions.note_moved(uid);
        self.end_rounds(ended, now);
        if let Some(pod) = self.cache.pod(uid).cloned() {
            self.wake_after_removal(&pod, now);
        }
    }
}
