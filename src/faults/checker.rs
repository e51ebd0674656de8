//! The checker observes every call and every write, and reports which promise was broken. It reads
//! the history and the data that each process has received, and shares no code with the scheduler.
//!
//! | invariant | promise |
//! |---|---|
//! | S1 | a pod is bound once, and never promised to two nodes at a time |
//! | S2 | no node is overcommitted, as far as the process could know |
//! | S3 | required constraints hold |
//! | S5 | pods of other schedulers are not written; gated and terminating pods are not bound |
//! | S6 | nothing is sent after its deadline, and no pod is bound or moved on an outdated view |
//! | S7 | a leader knows the bindings of earlier leaders, and settles its own before it resigns |
//! | S8 | bindings wait as long as a 429 response to a binding asks for |
//! | S9 | no audit finds the cache to differ from the API server |
//! | S10 | a volume belongs to one claim, and has at least the requested size |
//! | S11 | a pod is bound only after its claims, and only to a node that reaches their volumes |
//! | S12 | a claim is not assigned to a node while its pod can still be bound to another one |
//! | S13 | a claim is not assigned to a node for which the driver reports too little storage |
//! | S14 | no pod is evicted twice, or for a pod that does not need its room or cannot use it |
//! | S15 | no eviction and no preemption stops a database |
//! | S16 | a member moves only while its nodes and all other members work, and no zone is down |
//! | S17 | no pod is evicted without a stored Move |
//! | S18 | only pods that may be moved or displaced are evicted |
//! | S19 | moves do not repeat without end |
//! | S20 | preemption for one pod does not repeat without end |
//! | S21 | holds never run |
//! | S22 | the eviction guard lets no member go that a database needs |
//! | S23 | a hold keeps only usable room, and counts beside the old pod only if a pod competes |
//! | S24 | no placeholder can run, and an anchor keeps only a node that its member asked for |
//! | S25 | the other scheduler strands no member on a volume that Quorate has ordered |
//! | S26 | a pod goes only to a node that the extender's latest answer accepts |
//! | S27 | the scheduler's tables have no entry for a pod that is gone, or that its phase forbids |
//! | S28 | no member is placed unsafely while a safe node has room, or has just been cordoned |
//! | S29 | a member that restarts keeps its room against pods of its priority |
//! | T1 | a tenant whose pods make trouble delays nobody else |
//! | L1 | once faults end, every pod that fits somewhere is bound, if need be after evictions |
//! | L2 | each pod that is pending in the API server is in the queue |
//! | L3 | the cache contains exactly what the API server has |
//! | L4 | in a quiet cluster, nothing is written or listed |
//! | L5 | a process that is asked to stop ends within 10 s |
//! | L6 | a process with nothing to do keeps no core busy |
//! | L7 | once faults end, every move ends |
//! | L8 | once faults end, every easy repair is made |
//! | L9 | once faults end, no hold is left |
//! | R2 | the same seed gives the same run |
//! | R3 | a second scheduler that replays a process's events from JSON gives the same effects |
//!
//! Some promises are checked outside this module. For example, `run.rs` reports S27 and R3,
//! `campaign.rs` reports R2, and `quiet.rs` checks L1 to L6.

mod delays;
mod easy_repairs;
mod evictions;
mod holds;
mod own_pods;
mod repair;
mod restarts;
mod safe_places;
mod selection;
mod stranded;
mod succession;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use self::delays::BindingDelays;
pub(crate) use self::easy_repairs::unfinished_repair;
use self::holds::PreemptionRecord;
use self::own_pods::OwnPodRecord;
use self::repair::RepairRecord;
use self::restarts::RestartRecord;
use self::safe_places::PlacementRecord;
use self::stranded::OrderRecord;
use super::checks::CheckCounts;
use super::history::{History, StoredObject, StoredWrite, Writer};
use super::lease::RENEW_DEADLINE;
use super::mirror::Mirror;
use super::pods::{OURS, is_hold, is_placeholder};
use super::scene::{PodOnNode, ResourceSum, Scene, holds};
use crate::api;
use crate::lease;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::{AuditResults, Effect, EffectId, Op, Outcome, Reply};
use rustc_hash::FxHashMap;

/// A process must not decide on a view of the cluster that is older than this.
const STALE_AFTER: Duration = Duration::from_secs(90);
/// Extra time beyond `STALE_AFTER` for a decision that is in progress when the view becomes stale.
const STALE_GRACE: Duration = Duration::from_secs(4);
/// The longest wait that the checker demands after a 429 response, even if `Retry-After` is longer.
const PATIENCE_MAX: Duration = Duration::from_secs(60);
/// The wait that the checker demands after a 429 response without `Retry-After`.
const PATIENCE_DEFAULT: Duration = Duration::from_secs(1);

/// A promise that was broken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Broken {
    pub invariant: &'static str,
    pub text: String,
    /// The names of the objects involved. The report shows the lines of the trace
    /// that mention them.
    pub about: Vec<String>,
}

/// Observes the calls and writes of a run, and records the first broken promise.
#[derive(Debug, Default)]
pub(crate) struct Checker {
    pub mirrors: BTreeMap<usize, Mirror>,
    pub delays: BindingDelays,
    pub repair: RepairRecord,
    pub orders: OrderRecord,
    pub restarts: RestartRecord,
    pub checks: CheckCounts,
    placements: PlacementRecord,
    preemption: PreemptionRecord,
    own_pods: OwnPodRecord,
    posts: Vec<Post>,
    /// The latest binding that each process has decided for each pod uid since the process started.
    latest: BTreeMap<(usize, Str), PostId>,
    /// The node to which each process has last nominated each pod uid, for example while the pod's
    /// claims are being bound.
    expected: FxHashMap<(usize, Str), Str>,
    /// The nodes that a process had chosen for pending pods, before and after its last turn.
    chosen: BTreeMap<usize, [Vec<(PodKey, Str)>; 2]>,
    /// The bindings that a process has decided but not sent yet.
    wanted: BTreeMap<(usize, EffectId), PostId>,
    /// The bindings that a process has sent, and for which no answer has told it whether they
    /// succeeded.
    unanswered: BTreeMap<(usize, EffectId), PostId>,
    /// Who has bound each pod, by uid.
    bound_by: FxHashMap<Str, Writer>,
    /// What each process that takes part in the leader election knows about its lease.
    candidates: FxHashMap<usize, LeaseKnowledge>,
    /// For each process, when its wait after a 429 response ends, and when it got the last
    /// such response.
    patience: FxHashMap<usize, (Instant, Instant)>,
    /// How many audits each process has completed.
    audits: FxHashMap<usize, u64>,
    pub broken: Option<Broken>,
}

/// What a process can know about whether it still holds the lease.
#[derive(Debug, Default)]
struct LeaseKnowledge {
    /// The number of the process's last call that writes the lease, and when it was sent.
    write: Option<(u64, Instant)>,
    /// When the process sent the last write of the lease whose success was confirmed to it.
    renewed: Option<Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PostId(usize);

/// A binding that a process has decided to send.
#[derive(Debug)]
struct Post {
    process: usize,
    key: PodKey,
    uid: Str,
    node: Str,
    resource_version: Str,
    /// How many copies of the request may still be sent or arrive.
    copies: u32,
    /// Whether the process has sent the request.
    left: bool,
    landed: bool,
    /// The uids of the pods that the process knew to be on the node, or on their way to it.
    known: BTreeSet<Str>,
    /// The node as the process knew it when it decided. None if the process did not know the node.
    seen: Option<Arc<api::Node>>,
    /// The uids of the pod's claims, as the process knew them when it decided.
    claims: BTreeSet<Str>,
}

/// A call that a process has decided on or is sending.
#[derive(Clone, Copy)]
pub(crate) struct Wanted<'a> {
    pub process: usize,
    pub effect: &'a Effect,
    /// The current time on the clock of the process.
    pub now: Instant,
}

impl Checker {
    /// Resets the records of a process that starts or restarts with no state.
    pub(crate) fn started(&mut self, process: usize) {
        self.mirrors.insert(process, Mirror::default());
        self.latest.retain(|(other, _), _| *other != process);
        self.expected.retain(|(other, _), _| *other != process);
        self.chosen.remove(&process);
        // The process that ran before the restart will never send its unsent calls.
        let all: Vec<_> =
            self.wanted.keys().filter(|(other, _)| *other == process).copied().collect();
        all.into_iter().for_each(|(_, id)| self.stays(process, id));
        self.unanswered.retain(|(other, _), _| *other != process);
        // The calls that were sent before the restart have arrived by now, or are lost.
        let left = self.posts.iter_mut().filter(|post| post.process == process);
        left.for_each(|post| post.copies = 0);
        self.preemption.restarts(process);
        self.own_pods.restarts(process);
        self.patience.remove(&process);
        self.candidates.remove(&process);
    }

    /// Checks a call that the scheduler has just decided on. If the call is a binding, its pod
    /// takes room on the node from now on.
    pub(crate) fn wants(&mut self, sent: Wanted<'_>, history: &History) {
        let (uid, key) = match &sent.effect.op {
            Op::Bind { pod, uid, .. } => (uid.clone(), pod),
            Op::Nominate { pod, .. } | Op::DeletePod { pod, .. } if is_hold(pod) => return,
            Op::Nominate { pod, uid, node } => {
                // If the call withdraws a nomination (an empty `node`), keep the old node in
                // `expected`. As long as the pod still shows the old nomination, the process may
                // choose that node again without a new call.
                if !node.is_empty() {
                    self.expected.insert((sent.process, uid.clone()), node.clone());
                    self.preemption.nominates(sent.process, uid);
                }
                return self.check_scope(sent.process, pod, uid, false);
            }
            Op::DeletePod { pod, .. } | Op::PatchCondition { pod, .. } if is_placeholder(pod) => {
                return;
            }
            Op::Fence { pod, uid, .. } | Op::PatchCondition { pod, uid, .. } => {
                self.count_wait(sent.process, pod, history);
                return self.check_scope(sent.process, pod, uid, false);
            }
            Op::Write { write } => {
                self.mirrors.entry(sent.process).or_default().writes(sent.effect.id);
                self.note_order(sent.process, write, history);
                return self.check_selection(sent, write, history);
            }
            Op::MarkVictim { pod, uid, .. } | Op::DeletePod { pod, uid } => {
                if matches!(sent.effect.op, Op::DeletePod { .. }) {
                    self.check_preemption(sent.process, pod);
                }
                return self.check_eviction(sent.process, pod, uid, history);
            }
            Op::GetPod { .. } | Op::Record { .. } => return,
            op => {
                if let Op::Evict { pod, .. } = op {
                    self.check_age(sent, pod, "evicted");
                }
                return self.check_moves_and_holds(sent.process, op, sent.now);
            }
        };
        let uid = if uid.is_empty() { self.uid_of(sent.process, key) } else { uid };
        self.check_succession(sent.process, key, history);
        self.check_time(sent, key);
        self.check_scope(sent.process, key, &uid, true);
        self.remember(sent, uid, history);
    }

    /// S6: checks that a call is sent before its deadline and, unless it only reads a pod, while
    /// its process holds the lease. Returns the id of the binding, if the call is one.
    pub(crate) fn leaves(&mut self, sent: Wanted<'_>) -> Option<PostId> {
        self.checks.count("S6 deadline");
        self.checks.count_if("S6 lease", self.candidates.contains_key(&sent.process));
        if sent.now > sent.effect.not_after {
            self.report("S6", format!("sent after its time: {:?}", sent.effect.op), &[]);
        }
        let held = self.candidates.get(&sent.process).is_none_or(|candidate| {
            let renewed = candidate.renewed;
            renewed.is_some_and(|renewed| sent.now <= renewed.plus(RENEW_DEADLINE))
        });
        if !held && !matches!(sent.effect.op, Op::GetPod { .. }) {
            self.report("S6", format!("sent without the lease: {:?}", sent.effect.op), &[]);
        }
        let call = (sent.process, sent.effect.id);
        let post = self.wanted.remove(&call);
        self.unanswered.extend(post.map(|post| (call, post)));
        if let Some(post) = post.and_then(|PostId(at)| self.posts.get_mut(at)) {
            post.left = true;
        }
        post
    }

    /// Records that a process sends a call about the lease.
    pub(crate) fn stands(&mut self, process: usize, call: &lease::LeaseCall, now: Instant) {
        let candidate = self.candidates.entry(process).or_default();
        if call.request != lease::LeaseRequest::Get {
            candidate.write = Some((call.number, now));
        }
    }

    /// Records the answer to a call about the lease. A successful write counts as a renewal.
    pub(crate) fn elected(&mut self, process: usize, number: u64, answer: &lease::LeaseAnswer) {
        let Some(candidate) = self.candidates.get_mut(&process) else { return };
        if let (Some((write, sent)), lease::LeaseAnswer::Found(_)) = (candidate.write, answer)
            && write == number
        {
            candidate.renewed = Some(sent);
        }
    }

    /// Records that a decided call will never be sent.
    pub(crate) fn stays(&mut self, process: usize, id: EffectId) {
        let post = self.wanted.remove(&(process, id));
        self.arrived(post, false);
    }

    /// Records that one copy of a binding has arrived or is lost. `landed` says whether that copy
    /// bound the pod. `post` is None for a call that is not a binding, and then nothing happens.
    pub(crate) fn arrived(&mut self, post: Option<PostId>, landed: bool) {
        if let Some(post) = post.and_then(|PostId(at)| self.posts.get_mut(at)) {
            post.copies = post.copies.saturating_sub(1);
            post.landed |= landed;
        }
    }

    /// Records that the API server refuses all copies of a binding, so none can succeed any more.
    pub(crate) fn denied(&mut self, post: Option<PostId>) {
        if let Some(post) = post.and_then(|PostId(at)| self.posts.get_mut(at)) {
            post.copies = 0;
        }
    }

    /// Records that one more copy of a binding is in flight.
    pub(crate) fn copied(&mut self, post: Option<PostId>) {
        if let Some(post) = post.and_then(|PostId(at)| self.posts.get_mut(at)) {
            post.copies += 1;
        }
    }

    /// Records the answer to a binding, and the wait that a 429 response asks for.
    pub(crate) fn answered(&mut self, process: usize, now: Instant, reply: &Reply) {
        if reply.outcome != Outcome::Unknown {
            self.unanswered.remove(&(process, reply.id));
        }
        if let Outcome::Refused { code: 429, retry_after } = &reply.outcome {
            let asked = retry_after.unwrap_or(PATIENCE_DEFAULT).min(PATIENCE_MAX);
            let (until, _) = self.patience.get(&process).copied().unwrap_or_default();
            self.patience.insert(process, (until.max(now.plus(asked)), now));
        }
    }

    /// When the wait of a process after a 429 response ends, on the clock of that process. Returns
    /// None if none of its bindings has got such a response.
    pub(crate) fn patience_until(&self, process: usize) -> Option<Instant> {
        self.patience.get(&process).map(|(until, _)| *until)
    }

    /// Checks a write that the API server has stored. `post` is the binding that caused it, if any.
    pub(crate) fn wrote(&mut self, write: &StoredWrite, post: Option<PostId>, history: &History) {
        self.note_repair(write);
        self.placements.note_write(write);
        self.check_hold(write);
        self.check_node_request(write, history);
        self.check_stranded(write, history);
        let is_bound =
            matches!(&write.new, Some(StoredObject::Claim(it)) if !it.spec.volume_name.is_empty());
        self.checks.count_if("S10", is_bound);
        if let Some((text, about)) = history.stores().broken_by(write) {
            self.report("S10", text, &[&about]);
        }
        let (Some(StoredObject::Pod(new)), Some(StoredObject::Pod(old))) = (&write.new, &write.old)
        else {
            return;
        };
        let from = &old.spec.node_name;
        let to = &new.spec.node_name;
        if from == to || old.metadata.uid != new.metadata.uid {
            return;
        }
        let uid = new.metadata.uid.clone();
        if let Some(first) = self.bound_by.insert(uid, write.by) {
            let text = format!("{} was bound by {first:?} and by {:?}", write.key, write.by);
            self.report("S1", text, &[&write.key.name]);
        }
        if let Some(PostId(at)) = post {
            self.check_commit(at, new, history);
        }
    }

    /// S9: reports a violation if an audit has found the cache of a process to differ from
    /// the API server.
    pub(crate) fn audited(&mut self, process: usize, results: &AuditResults) {
        let before = self.audits.insert(process, results.completed).unwrap_or(0);
        self.checks.count_if("S9", results.completed > before);
        if let Some((key, field)) = &results.last {
            let text = format!("an audit of process {process} found {key} to differ in {field}");
            self.report("S9", text, &[&key.name]);
        }
    }

    pub(crate) fn report(&mut self, invariant: &'static str, text: String, about: &[&str]) {
        if self.broken.is_none() {
            let about = about.iter().map(|name| (*name).to_owned()).collect();
            self.broken = Some(Broken { invariant, text, about });
        }
    }

    fn check_time(&mut self, sent: Wanted<'_>, key: &PodKey) {
        let mirror = self.mirrors.get(&sent.process);
        if !mirror.is_some_and(Mirror::is_listed) {
            return self.report("S2", format!("{key} was bound before all was listed"), &[]);
        }
        self.check_age(sent, key, "bound");
        let patience = self.patience.get(&sent.process);
        self.checks.count_if("S8", patience.is_some());
        if patience.is_some_and(|(until, since)| sent.now > *since && sent.now < *until) {
            self.report("S8", format!("{key} was bound while 429 asked for patience"), &[]);
        }
    }

    /// S6: checks that a pod is neither bound nor evicted on an outdated view of the cluster.
    fn check_age(&mut self, sent: Wanted<'_>, key: &PodKey, action: &str) {
        self.checks.count("S6 age");
        let heard = self.mirrors.get(&sent.process).and_then(Mirror::heard);
        let age = heard.map_or(Duration::MAX, |heard| sent.now.since(heard));
        if age > STALE_AFTER + STALE_GRACE {
            let text = format!("{key} was {action} on a picture {} s old", age.as_secs());
            self.report("S6", text, &[&key.name]);
        }
    }

    /// S5: checks that a call writes only to a pod that names Quorate as its scheduler. If the call
    /// is a binding (`bind`), the pod must also exist and wait for a node.
    fn check_scope(&mut self, process: usize, key: &PodKey, uid: &Str, bind: bool) {
        let pod = self.mirrors.get(&process).and_then(|mirror| mirror.pods.get(key));
        self.checks.count("S5");
        let wrong = match pod.filter(|pod| pod.metadata.uid == *uid) {
            None if bind => Some("is known to be gone"),
            // A process may act on an answer before it reads the watch event that shows
            // the pod is gone.
            None => None,
            Some(pod) if &*pod.spec.scheduler_name != OURS => Some("is none of ours"),
            Some(pod) if bind && !holds(pod) => Some("has ended"),
            Some(pod) if bind && !pod.spec.scheduling_gates.is_empty() => Some("is gated"),
            Some(pod) if bind && pod.metadata.deletion_timestamp.is_some() => Some("is going"),
            Some(pod) if bind && !pod.spec.node_name.is_empty() => Some("has a node"),
            Some(_) => None,
        };
        if let Some(wrong) = wrong {
            self.report("S5", format!("{key} is written and {wrong}"), &[&key.name]);
        }
    }

    /// Checks a new binding against what its process must know, and records the binding.
    fn remember(&mut self, sent: Wanted<'_>, uid: Str, history: &History) {
        let Op::Bind { pod: key, resource_version, node, .. } = &sent.effect.op else {
            return;
        };
        let Some(mirror) = self.mirrors.get(&sent.process) else { return };
        let placed = self.placed(sent.process, &uid, mirror, history);
        let on_node = placed.iter().filter(|placed| *placed.node == *node);
        let known = on_node.filter(|placed| !self.is_sent_elsewhere(sent.process, placed));
        let known: BTreeSet<Str> = known.map(|placed| placed.pod.metadata.uid.clone()).collect();
        let scene = Scene { nodes: &mirror.nodes, placed };
        let pod = mirror.pods.get(key);
        let refused = pod.and_then(|pod| scene.refuses(pod, node));
        let seen = mirror.nodes.get(&PodKey::new("", node.clone())).cloned();
        let claims = pod.map(|pod| mirror.stores().uids(pod)).unwrap_or_default();
        let refused =
            refused.or_else(|| Some(("S11", mirror.stores().unready(pod?, seen.as_ref()?)?)));
        let has_rules =
            |pod: &Arc<api::Pod>| pod.spec.affinity.is_some() || !pod.spec.node_selector.is_empty();
        self.checks.count_if("S2", !known.is_empty());
        self.checks.count_if("S3", pod.is_some_and(has_rules));
        self.checks.count_if("S11", !claims.is_empty());
        if let Some((invariant, reason)) = refused {
            let text = format!("{key} is sent to {node}, but {reason}");
            self.report(invariant, text, &[&key.name, node]);
        }
        self.check_promises(sent.process, &uid, node, history);
        self.posts.push(Post {
            process: sent.process,
            key: key.clone(),
            uid: uid.clone(),
            node: node.clone(),
            resource_version: resource_version.clone(),
            copies: 1,
            left: false,
            landed: false,
            known,
            seen,
            claims,
        });
        let post = PostId(self.posts.len() - 1);
        self.latest.insert((sent.process, uid), post);
        self.wanted.insert((sent.process, sent.effect.id), post);
    }

    /// Whether the process has last decided to bind this version of the pod to a node other than
    /// `placed.node`. Such a process cannot be expected to know if somebody else binds the pod to
    /// `placed.node`, for example because the pod was nominated there.
    fn is_sent_elsewhere(&self, process: usize, placed: &PodOnNode<'_>) -> bool {
        let meta = &placed.pod.metadata;
        let latest = self.latest.get(&(process, meta.uid.clone()));
        latest.and_then(|PostId(at)| self.posts.get(*at)).is_some_and(|post| {
            post.node != *placed.node && post.resource_version == meta.resource_version
        })
    }

    /// S1: checks that no binding of this pod to another node can still succeed. A binding
    /// that another process has not sent yet is ignored here: it must never be sent, and
    /// `leaves` checks that.
    fn check_promises(&mut self, process: usize, uid: &Str, node: &Str, history: &History) {
        self.checks.count_if("S1", self.posts.iter().any(|it| it.uid == *uid && it.node != *node));
        let mut others = self.posts.iter().filter(|post| {
            (post.left || post.process == process)
                && post.uid == *uid
                && post.node != *node
                && post.may_land(history)
        });
        if let Some(other) = others.next() {
            let text = format!(
                "{} is sent to {node} while a binding to {} may still land",
                other.key, other.node
            );
            let about = [other.key.name.clone(), other.node.clone(), node.clone()];
            self.report("S1", text, &about.each_ref().map(|name| &**name));
        }
    }

    /// Returns the pods that a process knows to be on nodes or on their way there. `but` is the uid
    /// of the pending pod that is being placed, which is left out.
    ///
    /// The process must count a pod that it has seen on a node, and a pod whose binding can still
    /// succeed or has put it on the node. Other pods are marked as doubtful, so the process may
    /// count them or not: those whose binding has failed or that have since gone or finished, and
    /// those that only have a chosen node, a hold or a nomination.
    fn placed<'a>(
        &'a self,
        process: usize,
        but: &Str,
        mirror: &'a Mirror,
        history: &History,
    ) -> Vec<PodOnNode<'a>> {
        let shown = mirror.pods.values();
        let shown = shown.filter(|pod| !pod.spec.node_name.is_empty() && holds(pod));
        let shown = shown.map(|pod| PodOnNode { pod, node: &pod.spec.node_name, doubtful: false });
        let sent = self.latest.range((process, Str::default())..(process + 1, Str::default()));
        let sent = sent.filter_map(|((_, uid), PostId(at))| {
            let post = self.posts.get(*at)?;
            let pod = mirror.pods.get(&post.key)?;
            let waits = pod.metadata.uid == *uid && pod.spec.node_name.is_empty();
            (waits && uid != but).then(|| {
                let doubtful = !post.counts(history);
                PodOnNode { pod, node: &post.node, doubtful }
            })
        });
        let mut places = self.held_places(process, mirror);
        for (key, pod) in mirror.pods.iter().filter(|(_, pod)| pod.spec.node_name.is_empty()) {
            let node = self.expected.get(&(process, pod.metadata.uid.clone()));
            places.insert((key.clone(), node.unwrap_or(&pod.status.nominated_node_name)));
        }
        let expected = places.into_iter().filter_map(|(key, node)| {
            let pod = mirror.pods.get(&key).filter(|pod| pod.spec.node_name.is_empty())?;
            let uid = &pod.metadata.uid;
            let latest = self.latest.get(&(process, uid.clone()));
            let latest = latest.and_then(|PostId(at)| self.posts.get(*at));
            let decided = latest.is_some_and(|post| post.node == *node);
            let may_count = uid != but && !decided && !node.is_empty();
            may_count.then_some(PodOnNode { pod, node, doubtful: true })
        });
        shown.chain(sent).chain(expected).collect()
    }

    /// Checks the volumes and the room of a pod when the API server carries out the binding
    /// `self.posts[at]`. The node may be overcommitted only by changes that the process could not
    /// know when it decided on that binding.
    fn check_commit(&mut self, at: usize, pod: &api::Pod, history: &History) {
        let Some(post) = self.posts.get(at) else { return };
        let Some(node) = history.nodes.get(&PodKey::new("", post.node.clone())) else {
            return;
        };
        let Some(seen) = &post.seen else { return };
        let unready = |node| history.stores().unready_still(pod, node, &post.claims);
        if let Some(reason) = unready(node).and(unready(seen)) {
            let text = format!("{} landed on {}, but {reason}", post.key, post.node);
            let about = [post.key.name.clone(), post.node.clone()];
            return self.report("S11", text, &about.each_ref().map(|name| &**name));
        }
        // While the binding was in flight, the node may have grown, taken more pods, and shrunk. So
        // use the largest size that is known for the node since the decision.
        let later = self.posts.iter().skip(at).filter(|one| one.landed && one.node == post.node);
        let sizes = later.filter_map(|one| one.seen.as_ref()).chain([seen, node]);
        let offered = sizes
            .map(|node| ResourceSum::of_node(node))
            .fold(ResourceSum::default(), ResourceSum::max);
        let ours = |uid: &Str| matches!(self.bound_by.get(uid), Some(Writer::Quorate(_)));
        let on_node = history.pods.values().filter(|other| {
            let uid = &other.metadata.uid;
            other.spec.node_name == post.node
                && *uid != pod.metadata.uid
                && holds(other)
                && (post.known.contains(uid) || ours(uid))
        });
        let taken =
            on_node.fold(ResourceSum::default(), |sum, pod| sum.plus(ResourceSum::of_pod(pod)));
        if !taken.plus(ResourceSum::of_pod(pod)).fits(offered) {
            let key = post.key.clone();
            let node = post.node.clone();
            let text = format!(
                "{key} landed on {node}, where {taken:?} of {offered:?} were known to be taken"
            );
            self.report("S2", text, &[&key.name, &node]);
        }
    }

    fn uid_of(&self, process: usize, key: &PodKey) -> Str {
        let pod = self.mirrors.get(&process).and_then(|mirror| mirror.pods.get(key));
        pod.map(|pod| pod.metadata.uid.clone()).unwrap_or_default()
    }
}

impl Post {
    /// Whether the binding can still succeed: a copy is in flight, and the pod is still pending
    /// with the uid and the version that the binding requires.
    fn may_land(&self, history: &History) -> bool {
        let pod = history.pods.get(&self.key).filter(|pod| pod.metadata.uid == self.uid);
        self.copies > 0
            && pod.is_some_and(|pod| {
                let version = &self.resource_version;
                let same = version.is_empty() || *version == pod.metadata.resource_version;
                same && pod.spec.node_name.is_empty()
            })
    }

    /// Whether this binding has placed a pod that takes room on the node, or can still do so.
    fn counts(&self, history: &History) -> bool {
        let pod = history.pods.get(&self.key).filter(|pod| pod.metadata.uid == self.uid);
        let there = pod.is_some_and(|pod| pod.spec.node_name == self.node && holds(pod));
        self.landed && there || self.may_land(history)
    }
}
