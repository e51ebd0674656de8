//! The scheduler: it chooses a node for each pending pod, and gets the pod bound there.
//!
//! A scheduler races with watches that lag, calls that get no answer, and other schedulers. If it
//! made calls and read the clock itself, a bug that depends on their timing could not be
//! reproduced. So it is a state machine without I/O: `observe` receives events, and `advance`
//! returns *effects*, the API calls that its caller must send. The same input always gives the same
//! effects. One call of `advance` is a *turn*.
//!
//! The main path: `observe` puts events into cache and queue; `advance` pops a pod, [`cycle`]
//! filters and scores, the cache assumes the node, and the [`binder`] brings the pod there.
//!
//! A *member* is a pod of a database. A *hold* is a gated pod with a nominated node, which makes
//! kube-scheduler leave room for a member there. A *placeholder* is a pod that makes an autoscaler
//! add a node, and an *anchor* is one that keeps it from removing a node.

mod audited;
mod auditing;
mod binder;
pub(crate) mod cycle;
mod delays;
pub(crate) mod effect;
pub(crate) mod event;
mod evictions;
mod extenders;
mod gangs;
mod holds;
mod intake;
mod nominations;
mod own_pods;
mod patience;
mod pending;
mod placeholders;
mod preemption;
mod provisioning;
mod reasons;
pub(crate) mod recording;
mod rejections;
mod repair;
mod report;
mod rivals;
mod setup;
mod specs;
mod storage;
mod tables;
#[cfg(test)]
mod tests;
mod updates;
mod waste;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use xxhash_rust::xxh3::Xxh3;

pub(crate) use self::auditing::AuditResults;
use self::auditing::Audits;
use self::binder::{Binder, Load, OpenBinding};
use self::cycle::{Decision, Verdict};
pub(crate) use self::effect::{CALL_DEADLINE, EVICTION_FENCE, EffectId, Note};
pub use self::effect::{Condition, Credit, Effect, Op, Outcome};
pub use self::event::{Event, Reply};

use self::evictions::Evictions;
use self::extenders::Lines;
use self::gangs::Gangs;
pub(crate) use self::holds::HoldSettings;
use self::holds::{Holds, Recount};
use self::nominations::Nominations;
use self::own_pods::Keeper;
pub(crate) use self::own_pods::{OwnPodTemplate, PAUSE_IMAGE};
use self::pending::{Pending, Phase};
pub(crate) use self::placeholders::PlaceholderSettings;
use self::placeholders::Placeholders;
use self::reasons::Reasoning;
pub(crate) use self::reasons::topology;
pub use self::reasons::{ANNOTATION, Reasons};
use self::rejections::Rejections;
use self::repair::Repair;
pub use self::repair::RepairSettings;
pub(crate) use self::report::{Refusal, SCHEDULED};
use self::rivals::Rivals;
pub(crate) use self::setup::Setup;
use self::specs::Specs;
use self::waste::Waste;
pub(crate) use self::waste::reported_stop;
use crate::cache::Cache;
use crate::config::{Base, EffectiveConfiguration};
use crate::framework::{Framework, ProfileError, Registry};
use crate::groups;
use crate::metrics;
use crate::model::{Instant, Str};
use crate::placement::TopologyMemo;
use crate::queue::{BackoffLimits, Lengths, Queue, QueuedPod};
use crate::snapshot::{Extenders, PodInfo, View};

/// After this many decisions, `advance` takes no more pods from the queue. The number is a
/// compromise: events wait while `advance` runs, but each call has a fixed cost for checking the
/// holds and bindings.
pub(crate) const DECISIONS_MAX: u32 = 64;

/// Chooses nodes for pending pods, and binds the pods to them.
pub struct Scheduler {
    /// The profiles, by schedulerName.
    frameworks: BTreeMap<Str, Arc<Framework>>,
    cache: Cache,
    pub(crate) presets: groups::Presets,
    queue: Queue,
    binder: Binder,
    pending: Pending,
    seed: u64,
    /// The wall-clock time of `Instant(0)`.
    pub(crate) start_time: jiff::Timestamp,
    synced: bool,
    /// When a new volume's size next stops being subtracted from its CSI driver's free capacity.
    estimates_end: Option<Instant>,
    rejections: Rejections,
    nominations: Nominations,
    rivals: Rivals,
    evictions: Evictions,
    waste: Waste,
    holds: Holds,
    keeper: Keeper,
    gangs: Gangs,
    extender_lines: Lines,
    domains: TopologyMemo,
    specs: Specs,
    repair: Option<Repair>,
    placeholders: Option<Placeholders>,
    /// The uids of the members that held a starting node in the last turn.
    on_starting_nodes: BTreeSet<Str>,
    audits: Audits,
    /// Produces the explanation that is stored with each binding. None if that is turned off.
    reasoning: Option<Reasoning>,
    pub(crate) on_decision: Option<OnDecision>,
    /// The number of scheduling attempts for all pods, with any result. It wraps around.
    pub(crate) attempts: u32,
    decisions: Xxh3,
}

/// A callback for each decision. It gets the pod, the chosen node, and the cluster as it was before
/// the pod's room was reserved.
type OnDecision = Box<dyn Fn(&Framework, &View<'_>, &PodInfo, &Str) + Send + Sync>;

impl Scheduler {
    /// Creates a scheduler with an empty cache. `seed` breaks ties between equally good nodes.
    pub fn new(
        configuration: &EffectiveConfiguration,
        registry: &Registry,
        seed: u64,
    ) -> Result<Self, ProfileError> {
        let mut frameworks = BTreeMap::new();
        for profile in &configuration.profiles {
            let framework = Framework::new(profile, registry)?;
            frameworks.insert(profile.scheduler_name.clone(), Arc::new(framework));
        }
        // Validation ensures that all profiles sort the queue alike, so the first one can do it.
        let first = frameworks.values().next().ok_or(ProfileError::None)?;
        let backoff = BackoffLimits {
            initial: configuration.pod_initial_backoff,
            max: configuration.pod_max_backoff,
        };
        let mut profiles = configuration.profiles.iter();
        let knows_groups = profiles.any(|profile| profile.base == Base::Database)
            || frameworks.values().any(|framework| framework.has_own_stage());
        let presets = knows_groups.then(|| registry.presets().catalogue());
        let mut cache = Cache::default();
        cache.snapshot.set_presets(presets);
        cache.snapshot.extenders = Extenders::of(configuration);
        Ok(Self {
            cache,
            presets: registry.presets().clone(),
            queue: Queue::new(first.queue_sort().clone(), backoff),
            binder: Binder::new(frameworks.keys().cloned().collect()),
            keeper: Keeper::new(frameworks.keys()),
            frameworks,
            pending: Pending::default(),
            seed,
            start_time: jiff::Timestamp::UNIX_EPOCH,
            synced: false,
            estimates_end: None,
            rejections: Rejections::default(),
            nominations: Nominations::default(),
            rivals: Rivals::default(),
            evictions: Evictions::default(),
            waste: Waste::default(),
            holds: Holds::default(),
            gangs: Gangs::default(),
            extender_lines: Lines::default(),
            domains: TopologyMemo::new(topology(configuration)?),
            specs: Specs::default(),
            repair: None,
            placeholders: None,
            on_starting_nodes: BTreeSet::new(),
            audits: Audits::default(),
            reasoning: None,
            on_decision: None,
            attempts: 0,
            decisions: Xxh3::new(),
        })
    }

    /// Updates the scheduler's state with an event. Pods are only scheduled in `advance`.
    pub fn observe(&mut self, at: Instant, event: Event) {
        match event {
            Event::Object(change) => self.on_change(change, at),
            Event::Audit { kind, audit } => self.on_audit(kind, audit, at),
            Event::Reply(reply) => self.on_reply(reply, at),
            Event::Unread { kind, is_unread } => self.on_unread(kind, is_unread, at),
            Event::Synced => self.synced = true,
            Event::Lease(term) => self.binder.calls.set_term(term),
        }
    }

    /// Continues open bindings, schedules pending pods, and adds the resulting API calls to `out`.
    /// `credit` limits how many calls can start. Returns when to call again if no event arrives.
    pub fn advance(
        &mut self,
        now: Instant,
        credit: Credit,
        out: &mut Vec<Effect>,
    ) -> Option<Instant> {
        let may_write = self.binder.calls.may_write(now);
        let holds_pause = self.holds.paused_until(now);
        let booking_ends = self.pass_time(now);
        let mut load = if may_write { self.binder.load(credit, now) } else { Load::default() };
        if holds_pause.is_none() {
            self.update_holds(now);
            self.release_bindings(now);
        }

        // A replica without a valid leader lease needs no timer: getting the lease is an event.
        let wakes = may_write.then(|| {
            self.continue_bindings(&mut load, now);
            self.continue_evictions(now);
            // A member that is pending cancels the move of a sibling, and may need its room.
            let has_pods = self.queue.lengths().active > 0;
            if has_pods && self.synced && credit.binds > 0 && holds_pause.is_none() {
                self.advance_moves(now);
            }
            self.schedule_queued(&mut load, now);
            self.send_questions(credit, now);
            let own_pods = holds_pause.or_else(|| self.keep_own_pods(credit, now));
            let delays = self.attend_to_delays(now);
            [self.next_wake(now, &load), booking_ends, own_pods, delays]
        });
        self.update_gauges(&load, now);
        self.binder.calls.hand_out(out);
        wakes?.into_iter().flatten().min()
    }

    #[cfg(feature = "kubernetes")]
    pub(crate) fn own_pod_template(&self) -> &OwnPodTemplate {
        &self.keeper.template
    }

    #[cfg(feature = "kubernetes")]
    pub(crate) fn profile_names(&self) -> impl Iterator<Item = &str> {
        self.frameworks.keys().map(|name| &**name)
    }

    /// The plugins of the profile with this name.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn framework(&self, scheduler_name: &str) -> Option<&Framework> {
        self.frameworks.get(scheduler_name).map(AsRef::as_ref)
    }

    /// A hash of all decisions so far, in order.
    pub(crate) fn decisions_hash(&self) -> String {
        format!("{:016x}", self.decisions.digest())
    }

    /// Why a waiting pod fitted nowhere the last time it was tried.
    pub fn refusals(&self, uid: &str) -> &[Refusal] {
        if self.cache.pod(uid).is_some_and(|pod| pod.terminating && pod.node_name.is_empty()) {
            return self.pending.terminating.as_slice();
        }
        self.pending.records.get(uid).map_or(&[], |record| &record.refusals)
    }

    pub(crate) fn cache(&self) -> &Cache {
        &self.cache
    }

    pub(crate) fn queue_lengths(&self) -> Lengths {
        let lengths = self.queue.lengths();
        Lengths { deferred: lengths.deferred + self.extender_lines.len(), ..lengths }
    }

    /// Whether any queued pod is waiting, with a deadline, for a better node.
    pub(crate) fn is_patient(&self) -> bool {
        self.queue.is_patient()
    }

    /// Whether updates of holds are paused, so that holds may exist that are no longer needed.
    pub(crate) fn has_unchecked_holds(&self, now: Instant) -> bool {
        self.holds.paused_until(now).is_some()
    }

    /// How many pods have a chosen node, but are not bound yet according to the watch.
    pub(crate) fn in_flight(&self) -> usize {
        self.binder.len()
    }

    /// How many bindings, evictions and writes to claims or volumes have an unknown outcome and may
    /// still take effect. A replica that became leader now would not know of them.
    pub(crate) fn in_doubt(&self) -> usize {
        self.binder.in_doubt(&self.cache.snapshot.volumes) + self.evictions.in_doubt()
    }

    /// Advances the snapshot's clock and expires what is due. Returns when the next reservation for
    /// another scheduler's pod ends, if Quorate has pending pods.
    fn pass_time(&mut self, now: Instant) -> Option<Instant> {
        self.cache.snapshot.time = self.time_of(now);
        self.find_groups(now);
        self.end_nominations(now);
        self.expire_storage_estimates(now);
        self.rivals.forget_old_bindings(now);
        let due = self.count_bookings(now)?;
        if self.queue.is_empty() { None } else { Some(due) }
    }

    /// Schedules pods from the queue, but only once every kind has been listed (`synced`): a node
    /// whose pods are not listed yet would look empty.
    fn schedule_queued(&mut self, load: &mut Load, now: Instant) {
        self.queue.resume(|origin| load.room_of(origin));
        let mut decisions = 0;
        self.holds.recount = Recount::AllOnce;
        while decisions < DECISIONS_MAX && self.synced && self.binder.has_room(load, now) {
            let Some(mut queued) = self.queue.pop(now) else { break };
            queued.failed_on.append(&mut self.rejections.nodes_against(&queued.pod, now));
            decisions += self.schedule_one(&queued, load, now);
        }
        self.holds.recount = Recount::All;
        self.attempts = self.attempts.wrapping_add(decisions);
    }

    /// Schedules a pod, or all pods of its gang together. Returns how many decisions were made.
    fn schedule_one(&mut self, queued: &QueuedPod, load: &mut Load, now: Instant) -> u32 {
        let pod = &queued.pod;
        let Some(framework) = self.frameworks.get(&pod.template.scheduler_name).cloned() else {
            return 1;
        };
        if let Some(full) = load.full_of(pod) {
            self.defer(queued, full, load, now);
            return 1;
        }
        self.report_unknown_level(queued, now);
        if let Some(decisions) = self.schedule_in_group(queued, load, now) {
            return decisions;
        }
        if !self.needs_extenders(pod) {
            self.decide(queued, framework, load, now);
        } else if self.has_answer(queued, &framework, now) {
            self.decide(queued, framework, load, now);
            self.end_deciding(&pod.uid, now);
        }
        1
    }

    /// Chooses a node for a pod, and starts its binding or returns the pod to the queue.
    fn decide(
        &mut self,
        queued: &QueuedPod,
        framework: Arc<Framework>,
        load: &mut Load,
        now: Instant,
    ) {
        let pod = &queued.pod;
        tracing::debug!(pod = %pod.key, attempt = queued.attempts, "A pod is being scheduled.");
        if let Some(decision) = self.decide_after_failed_volumes(queued, &framework, now) {
            return self.bind(queued, framework, decision, load, now);
        }
        let attempt = metrics::time_attempt();
        let view = self.cache.snapshot.view();
        let why = self.reasoning.as_ref();
        let target = self.move_target(pod).or_else(|| self.held_start(pod));
        let steered = target.map(|node| queued.steered_to(node));
        match cycle::schedule(&framework, steered.as_ref().unwrap_or(queued), &view, self.seed, why)
        {
            Verdict::Node(decision) => {
                if self.waits_for_better(pod, &framework, &decision, now) {
                    attempt.end("unschedulable", &pod.template.scheduler_name);
                    return self.note_pending_for_repair(queued, now);
                }
                self.bind(queued, framework, decision, load, now);
            }
            Verdict::Unschedulable(diagnosis) => {
                attempt.end("unschedulable", &pod.template.scheduler_name);
                self.refuse(pod, &framework, &diagnosis, now);
                self.note_pending_for_repair(queued, now);
            }
            Verdict::Failed(error) => {
                attempt.end("error", &pod.template.scheduler_name);
                self.queue.fail(&pod.uid, now);
                self.fail(pod, &error, now);
            }
        }
    }

    /// Reserves the pod's room in the cache and starts the binding. The binding is delayed if a
    /// hold must first protect the room from other schedulers, or if too many calls are open.
    fn bind(
        &mut self,
        queued: &QueuedPod,
        framework: Arc<Framework>,
        decision: Decision,
        load: &mut Load,
        now: Instant,
    ) {
        let pod = &queued.pod;
        if let Some(on_decision) = &self.on_decision {
            on_decision(&framework, &self.cache.snapshot.view(), pod, &decision.node);
        }
        self.note_decision(pod, &decision.node);
        for text in framework.broken_rules(pod, &self.cache.snapshot.view(), &decision.node) {
            self.binder.calls.warn(pod, "BrokenRule", &text, now);
        }
        let accepted_at = self.cache.snapshot.extenders.answers.get(&pod.uid).map(|it| it.received);
        let nominated = self.cache.nominated_node(pod);
        let gives_up =
            *nominated != decision.node && self.cache.snapshot.is_nominated(&pod.uid, nominated);
        self.cache.assume(&pod.uid, &decision.node, &decision.claims);
        if gives_up {
            // The pod was nominated for another node. Pending pods can now use the room there.
            self.wake_after_removal(pod, now);
        }
        self.count_holds();
        let must_secure = self.must_secure(pod, &decision);
        let mut binding = OpenBinding::new(pod.clone(), framework, decision, queued.no_answer, now);
        binding.accepted_at = accepted_at;
        if must_secure {
            self.binder.start_once_secured(binding);
            return self.begin_securing(pod, now);
        }
        self.enter(&pod.uid, Phase::Binding, now);
        if load.room == 0 || load.full_of(pod).is_some() {
            return self.binder.start_later(binding);
        }
        load.add(pod);
        let update = self.binder.start(binding, &self.cache, now);
        self.apply(update, now);
    }

    /// Runs repair, and updates the helper pods that Quorate creates. Returns when to call again.
    fn keep_own_pods(&mut self, credit: Credit, now: Instant) -> Option<Instant> {
        if !self.synced {
            return None;
        }
        self.review_starting_nodes(now);
        // Repair and placeholders can wait. They pause while the caller allows no new bindings,
        // which means that the API server is busy or the cache may be out of date.
        let repair = (credit.binds > 0).then(|| self.advance_repair(now)).flatten();
        let placeholders = (credit.binds > 0).then(|| self.order_placeholders(now)).flatten();
        self.hold_for_bindings(now);
        let holds = self.order_holds(now);
        let calls = self.keeper.reconcile(&self.cache, &mut self.binder.calls, now);
        [repair, placeholders, holds, calls, self.next_release(now)].into_iter().flatten().min()
    }

    fn next_wake(&self, now: Instant, load: &Load) -> Option<Instant> {
        let next_room = if self.synced { self.binder.next_room(load, now) } else { None };
        let queue = next_room.and_then(|room| Some(self.queue.next_wake(now)?.max(room)));
        let waits = self.queue.lengths().unschedulable > 0;
        let estimates = if waits { self.estimates_end } else { None };
        let next_nomination = if waits { self.nominations.next_due() } else { None };
        let binding = self.binder.next_wake(load, now);
        let eviction = self.evictions.next_due();
        [binding, queue, next_nomination, estimates, eviction].into_iter().flatten().min()
    }

    fn note_decision(&mut self, pod: &PodInfo, node: &Str) {
        for part in [&pod.key.namespace, &pod.key.name, node] {
            self.decisions.update(part.as_bytes());
            self.decisions.update(&[0]);
        }
    }
}
