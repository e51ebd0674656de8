//! Binds pods to their chosen nodes: prepares claims, posts bindings, and limits open calls.
//!
//! Treating a timeout as a failure would be wrong. The API server may still carry out the POST,
//! after the pod's room has gone to another pod. So the pod keeps its room until a *fence* settles
//! the outcome. A fence is a patch that changes the pod's `resourceVersion`, after which the old
//! POST can no longer succeed. `binding.rs` shows all states.
//!
//! The binder only reads the cache. It returns changes of the cache and the queue as an [`Update`],
//! which the scheduler applies.

pub(crate) mod binding;
mod bindings;
pub(crate) mod calls;
mod claims;
mod leadership;
pub(crate) mod load;
mod reports;
mod steps;

use std::collections::BTreeSet;

use self::binding::{Again, BindingState, BindingStep, CONFIRM_DEADLINE};
pub(crate) use self::binding::{OpenBinding, Requeue};
pub(super) use self::binding::{longer, pause_after};
use self::bindings::Bindings;
use self::calls::OpenCall;
pub(crate) use self::calls::OpenCalls;
use self::claims::LostWrites;
pub(crate) use self::load::Load;
use super::effect::Outcome;
use super::event::Reply;
use crate::cache::Cache;
use crate::framework::Write;
use crate::metrics;
use crate::model::{Instant, PodKey, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::{PodInfo, View, Volumes};

/// The bindings in progress, and their open calls to the API server.
pub(crate) struct Binder {
    pub calls: OpenCalls,
    bindings: Bindings,
    lost_writes: LostWrites,
}

/// A change that the scheduler must make to its cache and queue after a step of a binding.
pub(crate) enum Update {
    /// Whether the pod is bound is unknown. `no_answer` is true if the binding POST got no reply.
    InDoubt { uid: Str, no_answer: bool },
    /// The binding was abandoned, so the room reserved for the pod is free again.
    GivenUp { binding: Box<OpenBinding>, requeue: Requeue },
}

impl Binder {
    /// A binder for the profiles with these schedulerNames.
    pub(crate) fn new(profiles: BTreeSet<Str>) -> Self {
        Self {
            calls: OpenCalls::new(profiles),
            bindings: Bindings::default(),
            lost_writes: LostWrites::default(),
        }
    }

    /// Starts to bind a pod. The cache must already have reserved the pod's room on the node.
    pub(crate) fn start(
        &mut self,
        binding: OpenBinding,
        cache: &Cache,
        now: Instant,
    ) -> Option<Update> {
        let uid = binding.pod.uid.clone();
        self.bindings.insert(binding);
        self.step(&uid, BindingStep::Prepare, cache, now)
    }

    /// Stores a binding, which starts as soon as the limits on open API calls allow it.
    pub(crate) fn start_later(&mut self, binding: OpenBinding) {
        self.bindings.insert(binding);
    }

    /// Stores a binding without starting it. Call [`Self::begin`] once a hold protects the room.
    pub(crate) fn start_once_secured(&mut self, mut binding: OpenBinding) {
        binding.state = BindingState::Securing;
        self.bindings.insert(binding);
    }

    /// The pod's binding, if that binding is waiting for a hold to protect the pod's room.
    pub(crate) fn securing(&self, uid: &str) -> Option<&OpenBinding> {
        self.bindings.get(uid).filter(|binding| binding.state == BindingState::Securing)
    }

    /// Ends a binding's wait for a hold. As soon as the limits on open API calls allow, the binding
    /// checks that the pod still fits on the node, and starts.
    pub(crate) fn begin(&mut self, uid: &str, now: Instant) {
        if let Some(binding) = self.bindings.get_mut(uid) {
            binding.state = BindingState::Reserved;
            binding.began_at = now;
        }
    }

    /// Notes that the extenders still accept the node of a binding.
    pub(crate) fn note_accepted(&mut self, uid: &str, now: Instant) {
        self.bindings.get_mut(uid).into_iter().for_each(|binding| binding.accepted_at = Some(now));
    }

    /// Handles the response to an API call. `pod` is the cache's current version of the pod in the
    /// response, or None if the response contained no pod.
    pub(crate) fn on_reply(
        &mut self,
        call: &OpenCall,
        reply: &Reply,
        pod: Option<&PodInfo>,
        cache: &Cache,
        now: Instant,
    ) -> Option<Update> {
        let uid = &call.pod;
        if let Some(write) = &call.write {
            self.lost_writes.note_answer(write, &reply.outcome, &cache.snapshot.volumes);
            // The binding that asked for the write may have ended.
            let binding = self.bindings.get_mut(uid)?;
            if !binding.writes.remove(&reply.id) {
                return None;
            }
            let requeue = binding.on_written(write, reply, &mut self.calls, now)?;
            return self.give_up(uid, requeue, cache, now);
        }
        let binding = self.bindings.get_mut(uid).filter(|binding| binding.awaits(reply.id))?;
        let step = binding.on_reply(&reply.outcome, &reply.message, pod);
        let is_in_doubt = step == BindingStep::Fence;
        let no_answer = is_in_doubt && reply.outcome == Outcome::Unknown;
        if no_answer {
            metrics::bind_unknown();
        }
        binding.report_step(&step, &reply.outcome, &mut self.calls, now);
        let given_up = self.step(uid, step, cache, now);
        given_up.or_else(|| is_in_doubt.then(|| Update::InDoubt { uid: uid.clone(), no_answer }))
    }

    /// The binding steps that are due, by pod uid: a pause has ended, claims need a check, or the
    /// watch is late in confirming a binding. POSTs are left to [`Self::due_posts`].
    pub(crate) fn due(&mut self, now: Instant) -> Vec<(Str, BindingStep)> {
        self.bindings.tick(now);
        let due = self.bindings.awake();
        let due = due.filter_map(|binding| Some((binding.pod.uid.clone(), binding.due(now)?)));
        due.collect()
    }

    /// The uids of the pods whose bindings are to be posted now, within the limits on open calls.
    pub(crate) fn due_posts(&self, load: &mut Load, now: Instant) -> Vec<Str> {
        let mut due = Vec::new();
        for binding in self.bindings.awake() {
            let Some(until) = binding.post_due() else { continue };
            let has_room = self.has_room(load, now) && load.full_of(&binding.pod).is_none();
            if until <= now && (has_room || planted(Bug::RepostAtOnce)) {
                load.add(&binding.pod);
                due.push(binding.pod.uid.clone());
            }
        }
        due
    }

    /// Carries out one step of a binding.
    pub(crate) fn step(
        &mut self,
        uid: &Str,
        step: BindingStep,
        cache: &Cache,
        now: Instant,
    ) -> Option<Update> {
        let binding = self.bindings.get_mut(uid)?;
        let requeue = binding.step(step, &mut self.calls, cache, now)?;
        self.give_up(uid, requeue, cache, now)
    }

    /// Continues a binding if its node and claims still suit the pod, and abandons it otherwise.
    pub(crate) fn post_again(&mut self, uid: &Str, cache: &Cache, now: Instant) -> Option<Update> {
        let binding = self.bindings.get_mut(uid)?;
        let requeue = binding.post_again(&mut self.calls, cache, now)?;
        self.give_up(uid, requeue, cache, now)
    }

    /// Abandons a binding. If an earlier POST may still succeed, the pod keeps its room, and is
    /// first patched so that this POST must fail.
    fn give_up(
        &mut self,
        uid: &Str,
        requeue: Requeue,
        cache: &Cache,
        now: Instant,
    ) -> Option<Update> {
        let binding = self.bindings.get_mut(uid)?;
        // Skip the patch if the pod will never be retried, or will be retried only after a change.
        // A change gives the pod a new `resourceVersion`, so the old POST fails anyway.
        let needs_no_fence = matches!(requeue, Requeue::No | Requeue::OnceChanged);
        if !needs_no_fence && binding.copy_may_land(cache) {
            binding.step(BindingStep::Fence, &mut self.calls, cache, now);
            return Some(Update::InDoubt { uid: uid.clone(), no_answer: false });
        }
        let binding = self.bindings.remove(uid)?;
        if !matches!(requeue, Requeue::AtOnce | Requeue::No) {
            binding.report_failure(&mut self.calls, now);
        }
        Some(Update::GivenUp { binding: Box::new(binding), requeue })
    }

    /// Removes and returns a pod's binding, once the pod is seen to be bound to any node.
    pub(crate) fn land(&mut self, pod: &PodInfo, now: Instant) -> Option<OpenBinding> {
        let mut binding = self.bindings.remove(&pod.uid)?;
        if binding.node == pod.node_name {
            binding.report_scheduled(&mut self.calls, now);
        }
        Some(binding)
    }

    /// Gives up a binding that has not been posted yet, so that another pod can have the room.
    pub(crate) fn give_way(&mut self, uid: &Str, cache: &Cache, now: Instant) -> Option<Update> {
        let binding = self.bindings.get(uid)?;
        let is_unposted = matches!(
            binding.state,
            BindingState::Securing | BindingState::Reserved | BindingState::Preparing { .. }
        );
        is_unposted.then(|| self.give_up(uid, Requeue::AfterBackoff, cache, now))?
    }

    /// The bindings to a node that have written nothing yet.
    pub(crate) fn unstarted_on<'a>(
        &'a self,
        node: &'a str,
    ) -> impl Iterator<Item = &'a OpenBinding> {
        self.bindings.all().filter(move |binding| {
            *binding.node == *node
                && matches!(binding.state, BindingState::Securing | BindingState::Reserved)
        })
    }

    /// Checks the node of an unstarted binding again, and abandons it if the pod no longer fits.
    pub(crate) fn recheck(&mut self, uid: &Str, cache: &Cache, now: Instant) -> Option<Update> {
        let requeue = self.bindings.get(uid)?.recheck_place(cache)?;
        self.give_up(uid, requeue, cache, now)
    }

    /// Whether a write that orders a volume for the pod has no answer, and may yet take effect.
    pub(in crate::scheduler) fn may_have_ordered(&self, pod: &PodInfo, view: &View<'_>) -> bool {
        let volumes = &view.snapshot().volumes;
        self.writes_in_doubt(volumes).any(|write| {
            let (Write::SelectNode { claim, .. } | Write::BindVolume { claim, .. }) = write;
            volumes.claims_of(pod).flatten().any(|own| own.key == *claim)
        })
    }

    fn writes_in_doubt<'a>(&'a self, volumes: &'a Volumes) -> impl Iterator<Item = &'a Write> {
        let open = self.calls.open().filter_map(|call| call.write.as_ref());
        open.chain(self.lost_writes.in_doubt(volumes))
    }

    /// Ends the binding of a pod that was deleted.
    pub(crate) fn remove(&mut self, uid: &str) -> Option<OpenBinding> {
        self.bindings.remove(uid)
    }

    /// Whether a pod is being bound, and its binding must provision or bind a volume first.
    pub(crate) fn orders_volume(&self, uid: &str) -> bool {
        self.bindings.get(uid).is_some_and(|binding| !binding.claims.is_empty())
    }

    pub(crate) fn get(&self, uid: &str) -> Option<&OpenBinding> {
        self.bindings.get(uid)
    }

    pub(crate) fn has(&self, uid: &str) -> bool {
        self.bindings.get(uid).is_some()
    }

    pub(crate) fn uids(&self) -> impl Iterator<Item = &Str> {
        self.bindings.all().map(|binding| &binding.pod.uid)
    }

    pub(crate) fn len(&self) -> usize {
        self.bindings.len()
    }

    /// Wakes the bindings of the pods that use this claim, to check whether the claim is ready.
    pub(crate) fn note_claim_changed(&mut self, claim: &PodKey) {
        self.bindings.note_claim_changed(claim);
    }

    /// How many bindings, and writes to claims or volumes, are unconfirmed but may yet take effect.
    pub(crate) fn in_doubt(&self, volumes: &Volumes) -> usize {
        let bindings = self.bindings.awake().filter(|binding| binding.state.may_land());
        bindings.count() + self.writes_in_doubt(volumes).count()
    }

    /// Whether a new API call is allowed now: a slot is free, and no pause after a 429 is running.
    pub(crate) fn has_room(&self, load: &Load, now: Instant) -> bool {
        load.room > 0 && self.calls.paused_until <= now
    }

    /// When the next API call is allowed, unless a reply frees a slot earlier. None if unknown.
    pub(crate) fn next_room(&self, load: &Load, now: Instant) -> Option<Instant> {
        let next = if load.room > 0 { Some(now) } else { load.next_slow };
        next.map(|next| next.max(self.calls.paused_until))
    }

    /// When the next step of any binding is due, if no event arrives before.
    pub(crate) fn next_wake(&self, load: &Load, now: Instant) -> Option<Instant> {
        let next_room = self.next_room(load, now);
        let wakes = self.bindings.awake().filter_map(|binding| match binding.state {
            // A binding that waits for a free call slot or for the result of a write needs no
            // timer, because the next response wakes the scheduler.
            BindingState::Reserved | BindingState::Waiting { then: Again::Post, .. } => {
                let has_room = load.full_of(&binding.pod).is_none();
                if has_room { Some(binding.post_due()?.max(next_room?)) } else { None }
            }
            BindingState::Preparing { .. } if !binding.writes.is_empty() => None,
            BindingState::Waiting { until, .. } | BindingState::Preparing { until } => Some(until),
            BindingState::Confirming { since } => Some(since.plus(CONFIRM_DEADLINE)),
            _ => None,
        });
        wakes.chain(self.bindings.next_alarm()).min()
    }
}
