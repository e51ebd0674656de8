//! `Keeper` creates, renews, replaces and deletes holds, placeholders and anchors (pods that block
//! scale-down), and reports failures. Other modules *order* a pod: they declare that it must exist.
//!
//! ```text
//!  ordered ─▶ created ─▶ in the watch ─▶ nominated or marked unschedulable ─▶ cancelled ─▶ deleted
//! ```
//!
//! Each API call is derived from the observed state of the pod, and is safe to repeat. A hold is
//! nominated as soon as its creation is answered, but counts as set only once it is in the watch.

mod losses;
mod manifest;
mod shown;
mod wanted;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

pub(crate) use self::manifest::{OwnPodTemplate, PAUSE_IMAGE};
pub(super) use self::shown::ShownPod;
use self::wanted::{Answer, FAILING_MAX, SHOWN_WITHIN, Step, WantedPod};
pub(super) use self::wanted::{Order, OrderState};
use super::binder::OpenCalls;
use super::{EffectId, Op, Outcome, Reply};
use crate::api::hold::HOLD;
use crate::api::moves::{ANCHOR_LABEL, PLACEHOLDER_LABEL};
use crate::api::own_pod::OwnPodKind;
use crate::api::{self, Change};
use crate::cache::Cache;
use crate::metrics;
use crate::model::{Instant, PodKey, Resources, Str, is_older};
use crate::snapshot::PodInfo;

/// The most API calls in flight, so that a hanging webhook leaves connections free for bindings.
const OPEN_CALLS_MAX: usize = 32;
/// Renewals pause at this many calls in flight, so new holds are set before members' old pods go.
const RENEWS_BELOW_OPEN_CALLS: usize = 8;
/// The least time between two renewals of any holds. Ten holds are still renewed on time, and
/// thousands cost the API server no more than those ten.
const RENEWAL_PAUSE: Duration = Duration::from_millis(500);
/// How many creations are remembered: as many as there can be holds. A time limit would not do,
/// because a watch can lag and a process can be frozen for any time.
const CREATED_MAX: usize = 4096;
/// How long the duration of a slow call is remembered. Equals the API server's timeout for calls.
const LATENCY_COUNTS_FOR: Duration = Duration::from_secs(60);
const LABEL_LENGTH_MAX: usize = 63;

#[derive(Debug, Default)]
pub(super) struct Keeper {
    pub template: OwnPodTemplate,
    /// The namespaces of Quorate's own pods. Pods elsewhere are ignored, whatever their labels.
    namespaces: BTreeSet<Str>,
    /// The values of the hold label that identify this scheduler's holds, one per profile.
    hold_labels: Vec<Str>,
    wanted: BTreeMap<PodKey, WantedPod>,
    shown: BTreeMap<PodKey, ShownPod>,
    /// The hold pods that this process has last created, the newest first. If a call lands
    /// after its hold has ended, the pod must not be mistaken for an earlier leader's.
    created: VecDeque<PodKey>,
    open: BTreeMap<EffectId, Call>,
    next_renewal: Instant,
    /// How long the slowest recent call took, and when it ended.
    slowest: (Duration, Instant),
    /// When the first and the latest hold call failed since one was set or denied. All holds time
    /// out from the first failure, so members that start in order do not each wait `FAILING_MAX`.
    outage: Option<(Instant, Instant)>,
    /// When the newest anchor was created, and its requests after admission.
    newest_anchor: (Option<Timestamp>, Resources),
}

#[derive(Debug)]
struct Call {
    pod: PodKey,
    step: Step,
    /// The node that a call of `Step::Nominate` sets. Empty for all others.
    node: Str,
    sent: Instant,
}

impl Call {
    fn new(pod: &PodKey, step: Step, sent: Instant) -> Self {
        Self { pod: pod.clone(), step, node: Str::default(), sent }
    }
}

impl Keeper {
    pub(super) fn new<'a>(profiles: impl Iterator<Item = &'a Str>) -> Self {
        let label = |name: &Str| {
            let start: String = name.chars().take(LABEL_LENGTH_MAX).collect();
            start.trim_end_matches(['-', '.', '_']).into()
        };
        Self { hold_labels: profiles.map(label).collect(), ..Self::default() }
    }

    pub(super) fn add_namespace(&mut self, namespace: &Str) {
        self.namespaces.insert(namespace.clone());
    }

    /// The label value that identifies new hold pods as this scheduler's.
    pub(super) fn hold_label(&self) -> Str {
        self.hold_labels.first().cloned().unwrap_or_default()
    }

    /// What the next anchor will probably request. A webhook can raise the requests of the
    /// template, and only a stored anchor shows that.
    pub(super) fn anchor_requests(&self) -> Resources {
        let mut requests = self.newest_anchor.1.clone();
        requests.max(&self.template.requests);
        requests
    }

    /// Records a pod change. Returns the pod's kind if one of Quorate's own pods was affected.
    pub(super) fn observe(&mut self, change: &Change<api::Pod>) -> Option<OwnPodKind> {
        let key = Some(change.key()).filter(|key| self.namespaces.contains(&key.namespace))?;
        let known = self.shown.get(&key);
        match change {
            Change::Upsert(pod) => {
                let known = known.filter(|known| known.uid == pod.metadata.uid);
                // Ignore an outdated event: an API reply may already have shown a newer version.
                if known.is_some_and(|it| is_older(&pod.metadata.resource_version, &it.version)) {
                    return None;
                }
                if let Some(kind) = self.kind_of(pod) {
                    let created = pod.metadata.creation_timestamp;
                    if kind == OwnPodKind::Anchor && self.newest_anchor.0 <= created {
                        self.newest_anchor = (created, api::requests::requests(pod));
                    }
                    let mut shown = ShownPod::new(kind, pod, known);
                    shown.is_adopted = shown.is_adopted || self.created.contains(&key);
                    shown.is_in_doubt |= self.wanted.get(&key).is_some_and(|it| it.is_in_doubt);
                    self.shown.insert(key, shown);
                    return Some(kind);
                }
            }
            Change::Delete { uid, .. } if !uid.is_empty() && known?.uid != *uid => return None,
            Change::Delete { .. } => {}
        }
        self.shown.remove(&key).map(|pod| pod.kind)
    }

    /// Records a pod's version from the watch, as proof that all earlier pod changes have arrived.
    pub(super) fn note_watched(&mut self, key: &PodKey, pod: &api::Pod) {
        if let Some(shown) = self.shown.get_mut(key).filter(|shown| shown.uid == pod.metadata.uid) {
            shown.watched_node = pod.status.nominated_node_name.clone();
            shown.watched_version = pod.metadata.resource_version.clone();
        }
        if let Some(wanted) = self.wanted.get_mut(key) {
            wanted.note_watched(&pod.metadata.resource_version);
        }
    }

    /// Whether the watch has yet to deliver a write to this pod. If so, other pods might be stale.
    pub(super) fn is_ahead_of_watch(&self, key: &PodKey) -> bool {
        self.wanted.get(key).is_some_and(WantedPod::is_ahead_of_watch)
    }

    /// Whether the watch has delivered all pod changes up to `time`. To find out, the first call
    /// requests an update of the `hold` pod, and later calls check whether that update has arrived.
    pub(super) fn is_watched_past(&mut self, hold: &PodKey, time: Instant) -> bool {
        let pods = self.wanted.get_mut(hold).zip(self.shown.get(hold));
        pods.is_some_and(|(wanted, shown)| wanted.is_watched_past(time, shown))
    }

    /// The duration of the slowest recent API call, or zero if none is recent.
    pub(super) fn latency(&self, now: Instant) -> Duration {
        let (latency, ended) = self.slowest;
        if now.since(ended) < LATENCY_COUNTS_FOR { latency } else { Duration::ZERO }
    }

    /// Whether a pod exists, and no earlier call can still change or remove it.
    pub(super) fn is_at_rest(&self, key: &PodKey) -> bool {
        let pod = self.shown.get(key);
        pod.is_some_and(|pod| !(pod.is_in_doubt || pod.is_deleted || pod.is_terminating))
            && self.open.values().all(|call| call.pod != *key)
    }

    pub(super) fn get(&self, key: &PodKey) -> Option<&ShownPod> {
        self.shown.get(key)
    }

    pub(super) fn all(&self, kind: OwnPodKind) -> impl Iterator<Item = &ShownPod> {
        self.shown.values().filter(move |pod| pod.kind == kind)
    }

    /// Takes over and returns an earlier leader's pods. They are deleted unless passed to `order`.
    pub(super) fn adopt(&mut self, kind: OwnPodKind) -> Vec<ShownPod> {
        let new = self.shown.values_mut().filter(|pod| pod.kind == kind && !pod.is_adopted);
        let new = new.filter_map(|pod| {
            pod.is_adopted = true;
            pod.is_in_doubt = true;
            (!pod.is_terminating).then(|| pod.clone())
        });
        new.collect()
    }

    /// Declares that a pod should exist. Returns its state. Only the first call runs `creation`.
    pub(super) fn order(
        &mut self,
        order: Order,
        creation: impl FnOnce(&OwnPodTemplate) -> Op,
        now: Instant,
    ) -> OrderState {
        let wanted = self.wanted.entry(order.key.clone());
        let wanted =
            wanted.or_insert_with(|| WantedPod::new(order.clone(), creation(&self.template)));
        wanted.change(order);
        wanted.refresh(self.shown.get(&wanted.order.key), now);
        wanted.state.clone()
    }

    /// Marks a wanted pod as failed, because the existing pod is unusable for the reason `flaw`.
    pub(super) fn reject(&mut self, key: &PodKey, flaw: &'static str) {
        self.wanted.get_mut(key).into_iter().for_each(|pod| pod.flaw = Some(flaw));
    }

    /// Stops maintaining the pods of `kind` that `is_wanted` rejects, so that they get deleted.
    pub(super) fn retain(&mut self, kind: OwnPodKind, is_wanted: impl Fn(&PodKey) -> bool) {
        self.wanted.retain(|key, pod| pod.order.kind != kind || is_wanted(key));
    }

    /// Sends the API calls that bring the pods to their desired state. Returns when to call again.
    pub(super) fn reconcile(
        &mut self,
        cache: &Cache,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Option<Instant> {
        self.created.truncate(CREATED_MAX);
        let mut times = Vec::new();
        let mut renewal: Option<(Instant, PodKey)> = None;
        for (key, pod) in &mut self.wanted {
            let shown = self.shown.get(key);
            pod.refresh(shown, now);
            match pod.next_step(shown) {
                Some((Step::Renew, due)) if !pod.is_renewal_awaited => {
                    let is_first = renewal.as_ref().is_none_or(|(first, _)| due < *first);
                    renewal = is_first.then(|| (due, key.clone())).or(renewal);
                }
                Some((step, due)) if due <= now => {
                    let mut call = Call::new(key, step, now);
                    if step == Step::Nominate {
                        call.node = pod.order.nominated_node.clone();
                    }
                    if may_send(&self.open, &call) {
                        self.open
                            .insert(calls.send_for_own_pod(pod.take(step, shown, now), now), call);
                        if step == Step::Create && pod.order.kind == OwnPodKind::Hold {
                            self.created.push_front(key.clone());
                        }
                    }
                }
                next => times.extend(next.map(|(_, due)| due)),
            }

            if let Some(cause) = pod.unreported.take() {
                let member = pod.order.member.as_ref().and_then(|key| cache.pod_named(key));
                report_failure(pod.order.kind, member, &cause, calls, now);
            }
        }
        times.extend(self.remove_unwanted(calls, now));
        times.extend(renewal.map(|(due, key)| self.renew(key, due, calls, now)));

        // Set no timer for an overdue call: it is sent when another call gets its reply.
        times.into_iter().filter(|due| *due > now).min()
    }

    /// Renews a hold if it is due and the rate limit allows it. Each renewal waits for the reply to
    /// the previous one, so a slow API server gets fewer. Returns when to try again.
    fn renew(&mut self, key: PodKey, due: Instant, calls: &mut OpenCalls, now: Instant) -> Instant {
        let due = due.max(self.next_renewal);
        let is_busy = self.open.len() >= RENEWS_BELOW_OPEN_CALLS
            || self.open.values().any(|call| call.step == Step::Renew);
        if due <= now
            && !is_busy
            && let Some(pod) = self.wanted.get_mut(&key)
        {
            let op = pod.take(Step::Renew, self.shown.get(&key), now);
            let call = calls.send_for_own_pod(op, now);
            self.open.insert(call, Call::new(&key, Step::Renew, now));
            self.next_renewal = now.plus(RENEWAL_PAUSE);
        }
        due
    }

    /// Handles an API reply. Returns whether the keeper had sent the call.
    pub(super) fn on_reply(&mut self, reply: &Reply, now: Instant) -> bool {
        let Some(Call { pod: key, step, sent, .. }) = self.open.remove(&reply.id) else {
            return false;
        };
        if now.since(sent) >= self.latency(now) {
            self.slowest = (now.since(sent), now);
        }
        let answer = Answer::of(step, reply);
        if let Some(pod) = self.wanted.get_mut(&key) {
            pod.on_reply(step, reply, now);
            match (step, answer) {
                _ if pod.order.kind != OwnPodKind::Hold => {}
                (Step::Nominate, Answer::Settled) | (_, Answer::Denied) => self.outage = None,
                (Step::Create | Step::Nominate, Answer::Failed(_)) => {
                    let outage = self.outage.filter(|(_, last)| now.since(*last) < FAILING_MAX);
                    let first = outage.map_or(now, |(first, _)| first);
                    self.outage = Some((first, now));
                    pod.failing_since = pod.failing_since.map(|own| own.min(first));
                }
                _ => {}
            }
        }
        let Some(pod) = self.shown.get_mut(&key) else { return true };
        pod.is_in_doubt |= reply.outcome == Outcome::Unknown;

        if matches!(step, Step::Renew | Step::Remove) && answer == Answer::Denied {
            metrics::own_pod_failed(pod.kind);
            tracing::warn!(pod = %key, ?step, cause = reply.cause(), "A call was refused.");
        }
        if step == Step::Remove {
            pod.removal_due = now.plus(answer.pause(0));
            pod.is_deleted &= answer != Answer::Denied;
        }
        // Forget an ended pod on a 404. It is not in the cache, so a relist reports no deletion.
        if pod.is_spent && matches!(reply.outcome, Outcome::Refused { code: 404, .. }) {
            self.shown.remove(&key);
        }
        true
    }

    fn kind_of(&self, pod: &api::Pod) -> Option<OwnPodKind> {
        let labels = &pod.metadata.labels;
        OwnPodKind::ALL.into_iter().find(|kind| match kind {
            OwnPodKind::Hold => labels.get(HOLD).is_some_and(|by| self.hold_labels.contains(by)),
            OwnPodKind::Placeholder => labels.contains_key(PLACEHOLDER_LABEL),
            OwnPodKind::Anchor => labels.contains_key(ANCHOR_LABEL),
        })
    }

    /// Deletes the pods that are no longer wanted. Returns the retry time of each deletion.
    fn remove_unwanted(&mut self, calls: &mut OpenCalls, now: Instant) -> Vec<Instant> {
        let mut times = Vec::new();
        for (key, shown) in &mut self.shown {
            let keeps_room = !shown.nominated_node.is_empty();
            // Keep a hold pod until its replacement for the same member and node is set.
            let takes_over = |WantedPod { order, state, .. }: &WantedPod| {
                (&order.member, &order.nominated_node) == (&shown.member, &shown.nominated_node)
                    && !matches!(state, OrderState::Set { .. })
            };
            if !shown.is_adopted
                || self.wanted.contains_key(key)
                || (keeps_room && self.wanted.values().any(takes_over))
            {
                continue;
            }

            let pod = key.clone();
            let uid = shown.uid.clone();
            let op = match (shown.is_terminating, keeps_room) {
                (false, _) => Op::DeletePod { pod, uid },
                // A finalizer keeps the pod, so clear its nomination to free the room.
                (true, true) => Op::Nominate { pod, uid, node: Str::default() },
                (true, false) => continue,
            };
            let call = Call::new(key, Step::Remove, now);
            if shown.removal_due <= now && may_send(&self.open, &call) {
                shown.removal_due = now.plus(SHOWN_WITHIN);
                shown.is_deleted = true;
                self.open.insert(calls.send_for_own_pod(op, now), call);
            }
            times.push(shown.removal_due);
        }
        times
    }
}

/// A call waits for the reply to an equal one. A nomination does not wait for a withdrawal whose
/// reply is lost, because the room would be free for other pods until that call times out.
fn may_send(open: &BTreeMap<EffectId, Call>, new: &Call) -> bool {
    let is_equal =
        |call: &Call| call.step == new.step && call.pod == new.pod && call.node == new.node;
    open.len() < OPEN_CALLS_MAX && !open.values().any(is_equal)
}

/// Reports that one of Quorate's own pods failed, in a metric, the log and an event on `member`.
pub(super) fn report_failure(
    kind: OwnPodKind,
    member: Option<&Arc<PodInfo>>,
    cause: &str,
    calls: &mut OpenCalls,
    now: Instant,
) {
    let (reason, effect) = match kind {
        OwnPodKind::Hold => ("HoldFailed", "other schedulers may take the room of the pod"),
        OwnPodKind::Placeholder => ("PlaceholderFailed", "no autoscaler is asked for a node"),
        OwnPodKind::Anchor => {
            ("AnchorFailed", "an autoscaler may remove a node that the pod needs")
        }
    };
    metrics::own_pod_failed(kind);
    let pod = member.map(|pod| pod.key.to_string());
    tracing::warn!(pod, kind = kind.name(), cause, "A pod of Quorate could not be set.");
    if let Some(pod) = member {
        calls.warn(pod, reason, &format!("{effect}: {cause}"), now);
    }
}
