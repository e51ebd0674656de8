//! Simulates how the API server handles calls about the tenant's pods: webhooks reject or delay the
//! calls, and pods of the maximum size accept no writes. Also edits and rejects these pods.

use super::events::Admission;
use super::events::{CallFate, CallInFlight, WorldEvent};
use super::fault::Fault;
use super::tenant::{self, Webhook};
use super::world::World;
use crate::api::hold::RENEWED;
use crate::model::{Instant, PodKey};
use crate::scheduler::{Op, Outcome};
use crate::sim::rules::{Ruling, rule};

/// The HTTP status if a webhook rejects a call, or if the webhook has no server.
pub(super) const DENIED: u16 = 403;
/// The HTTP status if a write would make an object larger than the API server allows.
pub(super) const TOO_LARGE: u16 = 413;
/// How long a slow webhook takes, in milliseconds.
const SLOW_MS: (u64, u64) = (5_000, 30_000);
/// How long a slow webhook takes if several processes elect a leader, in milliseconds. It is short,
/// because a lease does not protect against calls that are carried out much later.
const SLOW_ELECTED_MS: (u64, u64) = (100, 600);
/// Of a thousand calls, how many a slow webhook admits.
const ADMITTED_PERMILLE: u64 = 500;
/// The time between two edits of a pod that the tenant changes constantly, in milliseconds.
const EDIT_MS: (u64, u64) = (20, 200);

impl World<'_> {
    /// Passes a call about the pod `key` to the tenant's webhook, if one applies. Returns true if
    /// the webhook rejects or delays the call, so that the caller must not carry it out now.
    pub(super) fn is_kept_by_webhook(&mut self, call: &CallInFlight, key: &PodKey) -> bool {
        let id = (call.who, call.id);
        match self.verdicts.get(&id).copied().unwrap_or(call.admission) {
            Admission::NotAsked => {}
            Admission::Admitted => return false,
            Admission::Denied => {
                self.deny(call);
                return true;
            }
        }
        let Some(webhook) = self.webhook_for(&call.op, key) else { return false };
        if !webhook.is_slow {
            self.inject(Fault::Tenant, || format!("a webhook refuses {:?}", call.op));
            self.verdicts.insert(id, Admission::Denied);
            self.deny(call);
            return true;
        }
        let (least, most) = if self.plan.seats > 1 { SLOW_ELECTED_MS } else { SLOW_MS };
        let dice = self.fault_dice(Fault::Tenant);
        let wait = dice.millis(least, most);
        let admits = dice.permille(ADMITTED_PERMILLE);
        self.inject(Fault::Tenant, || format!("a webhook takes {wait:?} for {:?}", call.op));
        let admission = if admits { Admission::Admitted } else { Admission::Denied };
        self.verdicts.insert(id, admission);
        let later = CallInFlight { admission, ..call.clone() };
        self.push(self.now.plus(wait), WorldEvent::Arrive(Box::new(later)));
        true
    }

    /// Decides how the API server handles a call about a pod. It refuses changes to a pod of
    /// the maximum size.
    pub(super) fn judge(&mut self, op: &Op, key: &PodKey) -> Ruling {
        let pod = self.pod(key);
        let is_full = pod.is_some_and(tenant::is_full);
        match rule(op, pod) {
            // For a binding in a terminating namespace, a real API server answers 403. The daemon
            // treats that as if the pod were gone, so the model answers 404.
            _ if self.binds_in_deleted_namespace(op) => Ruling::Refused(404),
            // A real renewal changes a hold, because it writes the current time to an annotation.
            // The function `rule` does not model that annotation, so set it here.
            Ruling::Unchanged if matches!(op, Op::RenewHold { .. }) => {
                let mut hold = pod.cloned().unwrap_or_default();
                hold.metadata.annotations.insert(RENEWED.into(), self.now.0.to_string().into());
                Ruling::Changed(Box::new(hold))
            }
            // Refuse changes to a pod of the maximum size. After the faults, allow nominations and
            // fences (writes that make a binding in flight fail). Without a fence, Quorate would
            // never learn whether the pod is bound, and would reserve its room for ever.
            Ruling::Changed(_)
                if is_full
                    && !(self.healed && matches!(op, Op::Fence { .. } | Op::Nominate { .. })) =>
            {
                if !self.healed {
                    self.inject(Fault::Tenant, || format!("{key} cannot grow"));
                }
                Ruling::Refused(TOO_LARGE)
            }
            ruling => ruling,
        }
    }

    /// Whether the call binds a pod in a terminating namespace. Such a binding can never succeed,
    /// because the namespace keeps terminating until all its pods are gone.
    pub(super) fn binds_in_deleted_namespace(&self, op: &Op) -> bool {
        matches!(op, Op::Bind { pod, .. } if self.history.is_terminating(&pod.namespace))
    }

    /// Changes an annotation of a pod that does not matter for scheduling, and schedules the next
    /// such edit. The edits stop at `until`, or when the faults end.
    pub(super) fn edit(&mut self, key: PodKey, until: Instant) {
        if self.healed || self.now >= until || self.pod(&key).is_none() {
            return;
        }
        self.inject(Fault::Tenant, || format!("{key} is changed"));
        let time = self.now.0.to_string();
        self.change(&key, |pod| _ = pod.metadata.annotations.insert("time".into(), time.into()));
        let again = self.fault_dice(Fault::Tenant).millis(EDIT_MS.0, EDIT_MS.1);
        self.push(self.now.plus(again), WorldEvent::Act(super::act::Act::Edit(key, until)));
    }

    /// The kubelet rejects a pod that named its node itself, without a scheduler.
    pub(super) fn reject(&mut self, key: &PodKey) {
        self.inject(Fault::Tenant, || format!("{key} is rejected by its kubelet"));
        self.change(key, |pod| {
            (pod.status.phase, pod.status.reason) = ("Failed".into(), "OutOfcpu".into());
        });
    }

    /// The webhook that the API server asks about a call, if there is one.
    fn webhook_for(&self, op: &Op, key: &PodKey) -> Option<Webhook> {
        if self.healed {
            return None;
        }
        let webhook = self.plan.webhook?;
        let concerned = match op {
            Op::Bind { .. } => true,
            // Only some webhooks see the other calls, and only if a call would change the pod.
            _ => webhook.sees_status && matches!(rule(op, self.pod(key)), Ruling::Changed(_)),
        };
        (concerned && &*key.namespace == tenant::NAMESPACE).then_some(webhook)
    }

    fn deny(&mut self, call: &CallInFlight) {
        self.checker.denied(call.post);
        match call.fate {
            CallFate::Lost => {}
            CallFate::Hidden => self.hide(call),
            _ => self.reply(call, Outcome::Refused { code: DENIED, retry_after: None }, None),
        }
    }
}
