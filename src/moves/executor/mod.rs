//! Takes one Move of any kind through its phases, for the daemon and for `plan --apply`. Each phase
//! is stored in the API server before it is acted on, and safety is checked again just before a
//! member leaves.
//!
//! ```text
//!  MakingRoom ─▶ Evicting ─▶ Returning ─▶ Succeeded
//!      │            │            └──────▶ Failed
//!      └────────────┴─▶ Cancelled
//! ```

mod returning;
mod roles;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

#[cfg(feature = "kubernetes")]
pub(crate) use self::returning::is_back;
pub(crate) use self::returning::occupies_target;
use super::RoleChange;
use super::leases::Leases;
use crate::api::{self, MovePhase, MoveStatus};
use crate::model::{Instant, PodKey, Str};
use crate::placement::{FailureDomains, GroupStanding};
use crate::planted::{Bug, planted};
use crate::safety::{Clearance, Departure, Readiness, Restriction, Verdict, database_of};
use crate::snapshot::{Member, PodInfo, View};

/// How long a phase may take until it sends its evictions. Within this time, the Move's new phase
/// has to be written to the API server, and the safety checks have to pass.
const PREPARING_MAX: Duration = Duration::from_secs(45);
/// How long the pods that are evicted to make room on the target may take to leave.
const MAKING_ROOM_MAX: Duration = Duration::from_secs(10 * 60);
/// If a pod that was evicted to make room is still on the target this long after the phase began,
/// the Move's status message reports the delay.
const DISPLACED_SLOW_AFTER: Duration = Duration::from_secs(60);
/// How long a member may take to be ready again.
const RETURNING_MAX: Duration = Duration::from_secs(60 * 60);
/// The pause before an unanswered [`Call::Fence`] is sent again.
const FENCE_PAUSE: Duration = Duration::from_secs(5);
/// How long to wait between holding room for a member and evicting it. If kube-scheduler has given
/// that room to another pod just before the hold, the binding appears in this time.
const HOLD_SHOWS_WITHIN: Duration = Duration::from_secs(1);
/// The most attempts to evict a member. An eviction fails with a conflict if the pod has just
/// changed.
const CONFLICTS_MAX: usize = 3;

#[derive(Debug)]
pub(crate) struct Executor {
    /// The desired state of the Move object, which the caller writes to the API server.
    pub object: api::Move,
    /// When the phase began.
    pub since: Instant,
    /// The restrictions that a person has accepted for this move, such as a new volume.
    consent: Vec<Restriction>,
    method: Method,
    eviction: Eviction,
    leases: Leases,
    /// The member's resource versions for which an eviction has failed with a conflict.
    outdated: Vec<Str>,
    /// Why the API server has refused the eviction of the member.
    refusal: Option<String>,
    outputs: Vec<Output>,
}

/// How a member leaves its place.
#[derive(Clone, Debug)]
pub(crate) enum Method {
    Eviction,
    /// The commands of the database's replacement procedure remove the member.
    Commands,
    /// The member stays on its node, and commands swap its role with that of another member.
    Roles(Box<RoleChange>),
}

/// The progress of the evictions in the current phase.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Eviction {
    NotSent,
    Displacing,
    /// The member's eviction was sent, with this resource version as its precondition.
    Sent(Str),
    /// It is unknown whether the member's eviction will still take effect. Holds the time at which
    /// to send the next [`Call::Fence`], which makes a late eviction fail.
    InDoubt(Instant),
    /// The caller is running commands instead of an eviction.
    Commands,
}

/// The state of the cluster from which the executor decides its next step.
pub(crate) struct Observed<'a> {
    pub view: &'a View<'a>,
    pub domains: &'a FailureDomains,
    /// The pod that is being moved, even if it is pending.
    pub member: Option<&'a Arc<PodInfo>>,
    /// The uids of the other pods that are being evicted, although the view does not show it yet.
    pub away: &'a BTreeSet<Str>,
    pub readiness: &'a Readiness,
    /// Whether the Move's current phase has been written to the API server.
    pub is_stored: bool,
    pub now: Instant,
}

/// The checks that the executor leaves to its caller, which is the daemon or `plan --apply`.
pub(crate) trait Caller {
    /// Fails with the reason if the move is no longer wanted, or cannot succeed.
    fn check(&self, object: &api::Move, next: &Next) -> Result<(), String>;

    /// Returns the time at which room on the target was reserved for the member, or None if that
    /// has not happened yet. Callers that reserve no room use this default, which returns a time
    /// long ago, so that the eviction is not delayed.
    fn held_since(&self, _object: &api::Move) -> Option<Instant> {
        Some(Instant::default())
    }

    /// Whether the member fits on the target without waiting for a pod to end.
    fn has_room(&self, _object: &api::Move) -> bool {
        true
    }
}

/// The next step of a move whose member has not left its node yet.
pub(crate) enum Next {
    /// These stateless pods have to leave the target.
    Displace(Vec<Arc<PodInfo>>),
    Evict,
    /// Wait, because pods are still leaving the target, or a pending member is about to be bound to
    /// it.
    Wait,
}

#[derive(Debug)]
pub(crate) enum Output {
    Call(Call),
    /// The caller has to run the move's commands, and then call [`Executor::on_commands_run`].
    /// Never used with [`Method::Eviction`].
    RunCommands,
    /// The move has entered a new phase. Answers to earlier calls no longer matter.
    Entered {
        phase: MovePhase,
        has_evicted: bool,
    },
}

/// A request to the API server. Its answer goes to [`Executor::on_answer`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Call {
    Displace(Clearance),
    Evict(Clearance),
    /// Changes the member's resource version, so that an eviction with an unknown outcome fails if
    /// it reaches the API server later.
    Fence,
    /// Reads the Lease of a node.
    ReadLease(Str),
}

#[derive(Debug)]
pub(crate) enum CallResult {
    /// The call has succeeded. Holds the resource version of the Lease that was read, or of the pod
    /// after a [`Call::Fence`], unless that pod is being deleted.
    Done(Option<Str>),
    Refused {
        code: u16,
        cause: String,
    },
    NotSent(String),
    /// The eviction was refused, but should be tried again, because the status of a
    /// PodDisruptionBudget lags behind its pods.
    Later(String),
    Unknown,
}

impl Executor {
    pub(crate) fn new(object: api::Move, consent: Vec<Restriction>, now: Instant) -> Self {
        Self {
            object,
            since: now,
            consent,
            method: Method::Eviction,
            eviction: Eviction::NotSent,
            leases: Leases::default(),
            outdated: Vec::new(),
            refusal: None,
            outputs: Vec::new(),
        }
    }

    #[cfg(feature = "kubernetes")]
    pub(crate) fn with_method(self, method: Method) -> Self {
        Self { method, ..self }
    }

    pub(crate) fn phase(&self) -> MovePhase {
        self.object.status.phase
    }

    /// Whether the member may have been evicted already, even if the cache does not show it yet.
    pub(crate) fn may_have_evicted(&self) -> bool {
        match self.phase() {
            MovePhase::Evicting => self.eviction != Eviction::NotSent,
            phase => phase == MovePhase::Returning,
        }
    }

    pub(crate) fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }

    /// Takes over a move from a process that has ended. The move continues only if its member may
    /// have been evicted already. Otherwise, it is cancelled.
    pub(crate) fn adopt(&mut self, now: Instant) {
        match self.phase() {
            MovePhase::MakingRoom => self.cancel("another replica of Quorate has taken over", now),
            MovePhase::Evicting if planted(Bug::LeadWithoutFence) => self.cancel("planted", now),
            MovePhase::Evicting => self.eviction = Eviction::InDoubt(now),
            MovePhase::Returning => self.since = now,
            _ => {}
        }
    }

    /// Takes the next step of the move. Returns when to call again if no event arrives before, or
    /// None if the move has ended or only waits for an event.
    pub(crate) fn advance(&mut self, seen: &Observed<'_>, caller: &dyn Caller) -> Option<Instant> {
        if let Method::Roles(change) = self.method.clone() {
            self.change_roles(&change, seen, caller);
            return None;
        }
        let now = seen.now;
        let placed = seen.view.snapshot().pod(&self.object.spec.pod_uid);
        let pod = if self.object.is_rebuild() { seen.member } else { placed };
        if self.phase() == MovePhase::Evicting && pod.is_none_or(|pod| pod.terminating) {
            self.enter(MovePhase::Returning, "the member has left its node", now);
        }

        let mut due = None;
        match (self.phase(), self.eviction.clone()) {
            (MovePhase::Returning, _) if planted(Bug::NeverEndMove) => return None,
            (MovePhase::Returning, _) => self.await_return(seen),
            (_, Eviction::InDoubt(at)) => return Some(self.fence(at, now)),
            (_, Eviction::Sent(_) | Eviction::Commands) => return None,
            _ => match self.prepare(seen, caller) {
                Ok(at) => due = at,
                Err(reason) => self.cancel(&reason, now),
            },
        }
        if !self.phase().is_active() {
            return None;
        }
        let times = [due, self.leases.due()].into_iter().flatten().filter(|at| *at > now);
        times.chain([self.deadline()]).min()
    }

    pub(crate) fn on_answer(&mut self, call: &Call, answer: CallResult, now: Instant) {
        match (call, answer) {
            (Call::Evict(_), answer) => self.on_eviction(answer, now),
            // The pod is gone or has changed. The cache will show whether it leaves.
            (Call::Displace(_), CallResult::Refused { code: 404 | 409, .. }) => {}
            // Hide the server's message, which names a pod or budget of another namespace. The
            // reason is repeated in events that the member's namespace can read.
            (Call::Displace(other), CallResult::Refused { code, .. })
                if other.pod().namespace != self.object.metadata.namespace =>
            {
                self.cancel(&format!("a pod on the target was not evicted: code {code}"), now);
            }
            (Call::Displace(_), CallResult::Refused { cause, .. } | CallResult::NotSent(cause)) => {
                self.cancel(&format!("a pod on the target was not evicted: {cause}"), now);
            }
            (Call::Fence, CallResult::Done(Some(_))) => match self.refusal.take() {
                Some(cause) => self.cancel(&format!("the member was not evicted: {cause}"), now),
                None => self.cancel("the eviction had no answer, and was withdrawn", now),
            },
            (Call::Displace(_) | Call::Fence, _) => {}
            (Call::ReadLease(node), CallResult::Done(version)) => {
                self.leases.observe(node, version, now);
            }
            (Call::ReadLease(node), CallResult::Refused { code: 403, cause })
                if self.eviction == Eviction::NotSent =>
            {
                self.cancel(&format!("nothing shows that node {node} is alive: {cause}"), now);
            }
            // Other errors only cause another read. For example, a new node has no Lease yet.
            (Call::ReadLease(node), _) => self.leases.observe(node, None, now),
        }
    }

    /// Records that all commands requested by [`Output::RunCommands`] have succeeded.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn on_commands_run(&mut self, now: Instant) {
        if matches!(self.method, Method::Commands) {
            self.enter(MovePhase::Returning, "the member has given up its volumes", now);
        }
    }

    /// Ends a move whose member has not left.
    pub(crate) fn cancel(&mut self, reason: &str, now: Instant) {
        self.enter(MovePhase::Cancelled, reason, now);
    }

    /// Takes the steps before the member leaves: checks safety, makes room and sends the eviction.
    /// Returns the time to wait for, if any. An error is the reason to cancel the move.
    fn prepare(
        &mut self,
        seen: &Observed<'_>,
        caller: &dyn Caller,
    ) -> Result<Option<Instant>, String> {
        let spec = &self.object.spec;
        let snapshot = seen.view.snapshot();
        let is_pending = self.object.only_makes_room();
        if is_pending && let Some(node) = snapshot.node_of(&spec.pod_uid) {
            let node = snapshot.nodes().name(node);
            if *node != spec.to {
                return Err(format!("the member has gone to node {node}"));
            }
            self.enter(MovePhase::Succeeded, "the member has its node", seen.now);
            return Ok(None);
        }

        let member = seen.member.filter(|pod| !pod.terminating).ok_or("the member was deleted")?;
        let database = database(&self.object, seen.view, seen.domains);
        let settled = seen.readiness.settled_at(seen.view, &database);
        if self.deadline() <= seen.now {
            return Err(self.why_late(seen, settled));
        }
        let clearance = (!is_pending).then(|| self.clearance(member, seen)).transpose()?;
        let next = self.next(seen);
        caller.check(&self.object, &next)?;
        if matches!(next, Next::Wait) {
            return Ok(self.report_slow_pod(seen));
        }
        if !seen.is_stored && !planted(Bug::EvictBeforeStored) {
            return Ok(None);
        }

        let is_proven = is_pending || self.prove_alive(seen, &database);
        let Some(held_since) = caller.held_since(&self.object) else { return Ok(None) };
        match (next, clearance) {
            (Next::Displace(pods), _) if is_proven => self.displace(&pods, member, seen)?,
            (Next::Evict, _) if !caller.has_room(&self.object) => {}
            (Next::Evict, _) if self.phase() == MovePhase::MakingRoom => {
                self.enter(MovePhase::Evicting, "the target has room", seen.now);
            }
            (Next::Evict, Some(clearance)) if is_proven => {
                let from = settled.map(|at| at.max(held_since.plus(HOLD_SHOWS_WITHIN)));
                let version = &member.resource_version;
                if from.is_none_or(|from| seen.now < from) || self.outdated.contains(version) {
                    return Ok(from);
                }
                let output;
                (self.eviction, output) = match self.method {
                    Method::Eviction => {
                        (Eviction::Sent(version.clone()), Output::Call(Call::Evict(clearance)))
                    }
                    Method::Commands | Method::Roles(_) => {
                        (Eviction::Commands, Output::RunCommands)
                    }
                };
                self.outputs.push(output);
            }
            _ => {}
        }
        Ok(None)
    }

    /// Reports in the Move's status that a pod which was evicted to make room is slow to leave. The
    /// message names the pod only if it is in the Move's namespace. Returns the time from which the
    /// pod counts as slow, or None if all such pods are gone.
    fn report_slow_pod(&mut self, seen: &Observed<'_>) -> Option<Instant> {
        let slow_at = self.since.plus(DISPLACED_SLOW_AFTER);
        let pod = self.still_displaced(seen)?;
        if slow_at <= seen.now {
            self.object.status.message = format!("{pod} has not left the target yet").into();
        }
        Some(slow_at)
    }

    fn still_displaced(&self, seen: &Observed<'_>) -> Option<String> {
        let mut displaced = self.object.spec.displaced.iter();
        let key: &PodKey = &displaced.find_map(|pod| seen.view.snapshot().pod(&pod.uid))?.key;
        let is_own = key.namespace == self.object.metadata.namespace;
        Some(if is_own { key.to_string() } else { "a pod of another namespace".to_owned() })
    }

    fn next(&self, seen: &Observed<'_>) -> Next {
        let spec = &self.object.spec;
        let displaced = spec.displaced.iter().filter_map(|pod| seen.view.snapshot().pod(&pod.uid));
        let staying: Vec<_> = displaced.clone().filter(|pod| !pod.terminating).cloned().collect();
        if !staying.is_empty() && self.eviction == Eviction::NotSent {
            Next::Displace(staying)
        } else if displaced.count() == 0 && !self.object.only_makes_room() {
            Next::Evict
        } else {
            Next::Wait
        }
    }

    fn clearance(&self, member: &PodInfo, seen: &Observed<'_>) -> Result<Clearance, String> {
        let Observed { view, domains, away, .. } = *seen;
        let spec = &self.object.spec;
        if !view.memberships(member).iter().any(|group| group.key.cluster == spec.database) {
            return Err(format!("{} is no member of {} any more", spec.pod, spec.database));
        }

        let new_volumes = self.consent.contains(&Restriction::NewVolume);
        let departure = Departure { view, domains, pod: member, away };
        match departure.voluntary(view.nodes().find(&spec.to), new_volumes) {
            Verdict::Cleared(clearance) => Ok(clearance),
            Verdict::NeedsPerson(proposal) => {
                proposal.agree(&self.consent).map_err(|missing| Restriction::clause(&missing))
            }
            Verdict::Unknown(blocker) | Verdict::Blocked(blocker) => Err(blocker.to_string()),
        }
    }

    /// Whether the target and the nodes of all voters have renewed their Leases in this phase. Also
    /// requests the reads of these Leases that are due.
    fn prove_alive(&mut self, seen: &Observed<'_>, database: &[GroupStanding<'_>]) -> bool {
        let hosts = voters(database).map(|member| seen.view.nodes().name(member.node));
        let nodes = hosts.chain([&self.object.spec.to]).cloned().collect();
        let reads = self.leases.require(nodes, seen.now).into_iter().map(Call::ReadLease);
        self.outputs.extend(reads.map(Output::Call));
        self.leases.silent().is_none()
    }

    fn displace(
        &mut self,
        pods: &[Arc<PodInfo>],
        member: &PodInfo,
        seen: &Observed<'_>,
    ) -> Result<(), String> {
        let Observed { view, domains, away, .. } = *seen;
        let calls = pods.iter().map(|pod| {
            let clearance =
                Departure { view, domains, pod, away }.displaced(member.template.priority);
            clearance.map(|clearance| Output::Call(Call::Displace(clearance)))
        });
        let calls: Option<Vec<_>> = calls.collect();
        self.outputs.extend(calls.ok_or("a pod on the target may not be evicted any more")?);
        self.eviction = Eviction::Displacing;
        Ok(())
    }

    fn on_eviction(&mut self, answer: CallResult, now: Instant) {
        let Eviction::Sent(version) = self.eviction.clone() else { return };
        match answer {
            CallResult::Done(_) => self.enter(MovePhase::Returning, "the member is evicted", now),
            CallResult::Unknown if planted(Bug::SkipEvictionFence) => self.cancel("planted", now),
            CallResult::Unknown => self.eviction = Eviction::InDoubt(now),
            CallResult::Refused { code: 409, cause } if self.outdated.len() + 1 < CONFLICTS_MAX => {
                self.outdated.push(version);
                self.refusal = Some(cause);
                self.eviction = Eviction::NotSent;
            }
            CallResult::Later(cause) => {
                self.refusal = Some(cause);
                self.eviction = Eviction::NotSent;
            }
            CallResult::Refused { code: 404 | 409, cause } | CallResult::NotSent(cause) => {
                self.cancel(&format!("the member was not evicted: {cause}"), now);
            }
            // Despite this refusal, the member may still be evicted: a proxy may have sent the
            // request twice, and the duplicate can succeed.
            CallResult::Refused { cause, .. } => {
                self.refusal = Some(cause);
                self.eviction = Eviction::InDoubt(now);
            }
        }
    }

    fn fence(&mut self, due: Instant, now: Instant) -> Instant {
        if now < due {
            return due;
        }
        self.outputs.push(Output::Call(Call::Fence));
        self.eviction = Eviction::InDoubt(now.plus(FENCE_PAUSE));
        now.plus(FENCE_PAUSE)
    }

    fn why_late(&self, seen: &Observed<'_>, settled: Option<Instant>) -> String {
        match (self.leases.silent(), &self.refusal, self.still_displaced(seen)) {
            _ if !seen.is_stored => "the move could not be stored".to_owned(),
            (Some(node), ..) => format!("node {node} has not renewed its Lease, and may be down"),
            (_, Some(cause), _) => format!("the member was not evicted: {cause}"),
            (.., Some(pod)) => format!("the room was not free in time: {pod} is still there"),
            _ if !self.object.only_makes_room() && settled.is_none_or(|at| seen.now < at) => {
                "not all members have been ready for long enough".to_owned()
            }
            _ => "the room was not free in time".to_owned(),
        }
    }

    fn deadline(&self) -> Instant {
        self.since.plus(match self.phase() {
            MovePhase::Returning => RETURNING_MAX,
            _ if self.eviction == Eviction::NotSent => PREPARING_MAX,
            _ => MAKING_ROOM_MAX,
        })
    }

    fn enter(&mut self, phase: MovePhase, message: &str, now: Instant) {
        let has_evicted = phase == MovePhase::Returning && self.may_have_evicted();
        self.object.status = MoveStatus { phase, message: message.into() };
        self.since = now;
        self.eviction = Eviction::NotSent;
        self.leases = Leases::default();
        self.outputs.push(Output::Entered { phase, has_evicted });
    }
}

fn database<'a>(
    object: &api::Move,
    view: &View<'a>,
    domains: &FailureDomains,
) -> Vec<GroupStanding<'a>> {
    database_of(view, domains, &object.metadata.namespace, &object.spec.database)
}

fn voters<'g>(database: &'g [GroupStanding<'_>]) -> impl Iterator<Item = &'g Member> {
    database.iter().flat_map(|group| group.pods.voters())
}
