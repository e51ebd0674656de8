//! The end of a run: after the faults, checks that the scheduler recovers and then stays quiet.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::checker::Checker;
use super::claims::Stores;
use super::history::{History, StoredObject, StoredWrite, Writer};
use super::host::ProcessHost;
use super::pods::{OURS, is_hold};
use super::scene::{PodOnNode, ResourceSum, Scene, holds};
use super::tenant::{is_full, is_hopeless};
use super::world::World;
use crate::api;
use crate::api::Kind;
use crate::api::hold::HeldRoom;
use crate::cache::PodState;
use crate::framework::ProfileError;
use crate::model::PodKey;
use crate::scheduler::CALL_DEADLINE;
use crate::snapshot::ResourceId;

/// Within this time after the faults end, every earlier call is answered or has timed out.
const ANSWERED_WITHIN: Duration = CALL_DEADLINE.saturating_add(Duration::from_secs(1));
/// Within this time after the faults, every pod that fits somewhere must be bound. More time is
/// added for 429 responses, for new volumes, and for pods that have a reason to wait.
const LIVE_WITHIN: Duration = Duration::from_secs(60);
/// How long pods may stay pending after a volume was created. If the driver publishes no new
/// capacity, Quorate assumes for two minutes that the published capacity does not include that
/// volume, and may not order the next one until then.
pub(super) const NEXT_VOLUME_WITHIN: Duration = Duration::from_secs(150);
/// How long pods may stay pending after a webhook has refused a call that preempts a victim. The
/// scheduler tries again within this time.
pub(super) const EVICTED_AGAIN_WITHIN: Duration = Duration::from_secs(360);
/// The longest total time for which new reasons to wait may excuse pending pods.
const EXCUSED_MAX: Duration = Duration::from_secs(6 * 3600);
/// Within this time, every pod that fits nowhere is tried once more, and its condition may
/// get a new reason.
const SETTLE: Duration = Duration::from_secs(310);
/// Every watch shows a write within this time, because watch caches lag by less.
const SHOWN_WITHIN: Duration = Duration::from_secs(5);
/// The most times that a check waits for the watches to show the latest writes.
const WAITS_MAX: u32 = 12;
/// The most times that a check waits for a scheduling attempt to end, and the length of each wait.
const LOOKS_MAX: u32 = 3_000;
const NEXT_LOOK: Duration = Duration::from_millis(5);
/// A process that is asked to stop must end within this time. It waits 5 s for its calls, and then
/// has the renew deadline of 10 s to release its lease.
const STOPPED_WITHIN: Duration = Duration::from_secs(15);
/// The most turns per second that an idle process may take.
const TURNS_PER_SECOND_MAX: u64 = 10;
/// The most turns that a process may take without sleeping. A run has about 200 pods at most.
const BUSY_TURNS_MAX: u32 = 500;
/// The length of the last phase of a run without databases. Quorate must then list nothing, and
/// write nothing but the holds for pods of the maximum size.
const QUIET: Duration = Duration::from_secs(600);

impl World<'_> {
    /// Runs the whole simulation: injects faults, ends them, and checks that the
    /// scheduler recovers.
    pub(crate) fn run(&mut self) -> Result<(), ProfileError> {
        self.run_until(self.now.plus(super::plan::FAULTS_LAST))?;
        if self.checker.broken.is_some() {
            return Ok(());
        }
        self.heal();
        self.run_until(self.now.plus(ANSWERED_WITHIN))?;
        let drivers = if self.plan.claims.is_empty() { Duration::ZERO } else { NEXT_VOLUME_WITHIN };
        self.run_until(self.now.plus(self.patience()).plus(LIVE_WITHIN).plus(drivers))?;
        // Wait while pods have a reason to stay pending, but stop once a promise is broken.
        let deadline = self.now.plus(EXCUSED_MAX);
        while self.checker.broken.is_none() && self.now < self.may_wait_until {
            self.run_until(self.may_wait_until)?;
            if self.now > deadline {
                self.checker.report("L1", "pods get new reasons to wait without end".into(), &[]);
            }
        }
        if self.plan.workloads.is_some() {
            return self.settle_with_repair();
        }
        self.check_recovery()?;
        self.stay_quiet(QUIET, 0)?;
        self.let_attempts_end()?;
        self.check_end();
        Ok(())
    }

    /// Waits for repair to end and for the cluster to settle. Repair may try again after a long
    /// pause, so both steps are repeated until repair has changed nothing in between.
    fn settle_with_repair(&mut self) -> Result<(), ProfileError> {
        while self.checker.broken.is_none() {
            self.let_repairs_end()?;
            let changes = self.checker.repair.changes;
            self.check_recovery()?;
            if changes == self.checker.repair.changes {
                break;
            }
        }
        Ok(())
    }

    /// Checks that the scheduler has recovered, and then runs until each pending pod was tried once
    /// more. Returns early if a Move or a workload changes first, and the caller then tries again.
    fn check_recovery(&mut self) -> Result<(), ProfileError> {
        let changes = self.checker.repair.changes;
        self.let_holds_end()?;
        self.let_writes_be_shown()?;
        self.let_attempts_end()?;
        if changes != self.checker.repair.changes {
            return Ok(());
        }
        self.check_end();
        self.part_waiting_pods()?;
        let waiting = self.history.pods.values().filter(|pod| pod.spec.node_name.is_empty());
        // Count the writes that Quorate may still make. Allow one for each pending pod that can
        // ever be bound, to update the reason in its condition. Allow one more for each nominated
        // pod, to clear the nomination: the node may have been missing at the pod's last attempt.
        let writes = waiting.map(|pod| {
            u64::from(!is_hopeless(pod)) + u64::from(!pod.status.nominated_node_name.is_empty())
        });
        let writes = writes.sum();
        self.stay_quiet(SETTLE, writes)
    }

    /// Checks after each turn that a process is not in a busy loop (L6). The quiet phase would show
    /// such a loop only if it lasts, and only after millions of turns.
    pub(super) fn check_sleep(&mut self, seat: usize) {
        if self.seats[seat].busy_turns > BUSY_TURNS_MAX {
            self.checker.report("L6", format!("process {seat} never sleeps"), &[]);
        }
    }

    /// Allows pods to stay pending for `time` from now, even if they fit on a node.
    pub(super) fn let_pods_wait(&mut self, time: Duration) {
        self.may_wait_until = self.may_wait_until.max(self.now.plus(time));
    }

    /// The longest time that any process must still wait because of a 429 response.
    fn patience(&self) -> Duration {
        let seats = self.seats.iter().enumerate();
        let left = seats.filter_map(|(seat, place)| {
            let own = place.host.as_ref()?.clock.read(self.now);
            Some(self.checker.patience_until(seat)?.since(own))
        });
        left.max().unwrap_or_default()
    }

    /// Runs for `time`, and checks that Quorate lists nothing and makes at most `writes` writes
    /// (L4), and that no process is busy (L6). Checks nothing if a Move or a workload changes in
    /// that time.
    fn stay_quiet(&mut self, time: Duration, writes: u64) -> Result<(), ProfileError> {
        let turns = self.turns;
        let revision = self.history.revision();
        let lists = self.lists_read();
        let changes = self.checker.repair.changes;
        self.run_until(self.now.plus(time))?;
        if changes != self.checker.repair.changes {
            return Ok(());
        }
        self.checker.checks.count("L4");
        self.checker.checks.count("L6");
        let written = self.history.after(revision).iter();
        let more = written.filter(|write| self.disturbs_quiet(write)).count() as u64;
        let listed = self.lists_read() - lists;
        let turns = self.turns - turns;
        if turns > TURNS_PER_SECOND_MAX * time.as_secs() * self.seats.len() as u64 {
            let text = format!("{turns} turns in {time:?} of a quiet cluster");
            self.checker.report("L6", text, &[]);
        }
        if more > writes {
            let text = format!("{more} writes in a quiet cluster, where {writes} may come");
            let objects: BTreeSet<&str> =
                self.history.after(revision).iter().map(|write| &*write.key.name).collect();
            self.checker.report("L4", text, &Vec::from_iter(objects));
        }
        if listed > 0 {
            self.checker.report("L4", format!("{listed} lists in a quiet cluster"), &["asks for"]);
        }
        Ok(())
    }

    /// Whether a write is one of Quorate's that L4 limits. Writes to the holds for a pod of the
    /// maximum size are exempt: Quorate tries that pod for ever, and each attempt may need a hold.
    fn disturbs_quiet(&self, write: &StoredWrite) -> bool {
        let room = write.new.as_ref().and_then(StoredObject::pod).and_then(HeldRoom::of);
        let member = room.and_then(|room| self.pod(&room.member));
        write.by != Writer::Other && !member.is_some_and(is_full)
    }

    /// Runs until the watches have shown all writes, but for at most a minute. Otherwise, a pod
    /// whose condition was just written would look like a difference between the cache and the API
    /// server.
    fn let_writes_be_shown(&mut self) -> Result<(), ProfileError> {
        for _ in 0..WAITS_MAX {
            let written = self.history.revision();
            self.run_until(self.now.plus(SHOWN_WITHIN))?;
            if self.history.revision() == written {
                break;
            }
        }
        Ok(())
    }

    /// If a pod of the maximum size is pending, runs until no scheduling attempt is in progress,
    /// but for at most 15 s. Quorate tries such a pod for ever, and the cache can be checked only
    /// between two attempts.
    fn let_attempts_end(&mut self) -> Result<(), ProfileError> {
        for _ in 0..LOOKS_MAX {
            let mut seats = self.seats.iter().filter_map(|seat| seat.host.as_ref());
            let known = self.checker.mirrors.values().flat_map(|mirror| mirror.pods.keys());
            let under_way = seats.any(|host| host.process.scheduler().in_flight() > 0)
                || self.history.pods.keys().chain(known).any(is_hold);
            let waiting = self.history.pods.values().filter(|pod| pod.spec.node_name.is_empty());
            if !under_way || !waiting.into_iter().any(|pod| is_full(pod)) {
                break;
            }
            self.run_until(self.now.plus(NEXT_LOOK))?;
        }
        Ok(())
    }

    /// Deletes the pending pods of the maximum size if other pods wait for room. Each attempt to
    /// bind such a pod takes room for a moment, which changes the conditions of the other pods. So
    /// the cluster would never become quiet.
    fn part_waiting_pods(&mut self) -> Result<(), ProfileError> {
        let waiting = self.history.pods.iter().filter(|(_, pod)| pod.spec.node_name.is_empty());
        let (full, others): (Vec<_>, Vec<_>) = waiting.partition(|(_, pod)| is_full(pod));
        if full.is_empty() || others.iter().all(|(_, pod)| is_hopeless(pod)) {
            return Ok(());
        }
        let full: Vec<PodKey> = full.into_iter().map(|(key, _)| key.clone()).collect();
        full.iter().for_each(|key| self.remove(Kind::Pod, key));
        self.let_writes_be_shown()
    }

    fn lists_read(&self) -> u64 {
        self.checker.mirrors.values().map(super::mirror::Mirror::lists).sum()
    }

    fn check_end(&mut self) {
        if self.checker.broken.is_some() {
            return;
        }
        let shown = self.history.pods.values().map(|pod| &**pod).filter(|pod| holds(pod));
        let (waiting, others): (Vec<&api::Pod>, Vec<&api::Pod>) = shown
            .filter(|pod| pod.spec.node_name.is_empty())
            .partition(|pod| &*pod.spec.scheduler_name == OURS);
        let others = others.len();
        let scene = self.history.scene();
        for seat in &self.seats {
            if let Some(host) = &seat.host {
                let stores = self.history.stores();
                check_liveness(&mut self.checker, host, &waiting, &scene, &self.history);
                check_stores(&mut self.checker, host, stores);
                check_queue(&mut self.checker, host, &waiting);
                check_cache(&mut self.checker, host, &waiting, others, &scene);
            }
        }
        (0..self.seats.len()).for_each(|seat| self.check_stop(seat));
    }

    /// L5: checks how long ago a process was asked to stop, when it ends and when the run does.
    pub(super) fn check_stop(&mut self, seat: usize) {
        let host = self.seats.get(seat).and_then(|place| place.host.as_ref());
        let since = host.and_then(|host| Some(host.clock.read(self.now).since(host.stops_since?)));
        self.checker.checks.count_if("L5", since.is_some());
        if let Some(since) = since.filter(|since| *since > STOPPED_WITHIN) {
            let text = format!("a process still runs {since:?} after it was asked to stop");
            self.checker.report("L5", text, &[]);
        }
    }
}

/// L1: checks that none of the `waiting` pods fits on any node, even without the pods of lower
/// priority. Gated and terminating pods, and those of the maximum size, are skipped. Members of
/// databases may be protected from preemption, so their room always counts as taken.
fn check_liveness(
    checker: &mut Checker,
    host: &ProcessHost,
    waiting: &[&api::Pod],
    scene: &Scene<'_>,
    history: &History,
) {
    let workloads = checker.repair.workloads.clone().unwrap_or_default();
    let is_usable =
        |pod: &api::Pod, node: &api::Node| history.stores().hopeless(pod, node).is_none();
    let free = waiting.iter().filter(|pod| {
        let may_be_bound = pod.spec.scheduling_gates.is_empty() && !is_full(pod);
        may_be_bound && pod.metadata.deletion_timestamp.is_none()
    });
    for pod in free {
        checker.checks.count("L1");
        let fits = |(key, node): &(&PodKey, &Arc<api::Node>)| {
            scene.refuses(pod, &key.name).is_none() && is_usable(pod, node)
        };
        if let Some((node, _)) = scene.nodes.iter().find(fits) {
            let name = &pod.metadata.name;
            let refusals = host.process.scheduler().refusals(&pod.metadata.uid);
            let told = refusals.iter().map(|r| format!("{} on {}", r.reason, r.nodes));
            let told: Vec<String> = told.collect();
            let text = format!("{name} waits and fits on {}; it was told {told:?}", node.name);
            return checker.report("L1", text, &[name, &node.name]);
        }
        let more_important = |placed: &&PodOnNode<'_>| {
            placed.pod.priority() >= pod.priority() || workloads.database_of(placed.pod).is_some()
        };
        let placed = scene.placed.iter().filter(more_important).copied().collect();
        let without = Scene { nodes: scene.nodes, placed };
        let can_fit = |(key, node): &(&PodKey, &Arc<api::Node>)| {
            without.refuses(pod, &key.name).is_none() && is_usable(pod, node)
        };
        if let Some((node, _)) = scene.nodes.iter().find(can_fit) {
            let name = &pod.metadata.name;
            let text = format!("{name} waits, although nobody more important is on {}", node.name);
            return checker.report("L1", text, &[name, &node.name]);
        }
    }
}

/// L2: checks that the queue has as many pods as the API server has pending for Quorate, and that
/// no call is still open.
fn check_queue(checker: &mut Checker, host: &ProcessHost, waiting: &[&api::Pod]) {
    checker.checks.count("L2");
    let lengths = host.process.scheduler().queue_lengths();
    let queued = lengths.active + lengths.backoff + lengths.unschedulable + lengths.gated;
    let queued = queued + lengths.deferred;
    let in_flight = host.process.scheduler().in_flight();
    let calls = host.process.open_calls();
    if queued != waiting.len() || in_flight > 0 || calls > 0 {
        let text = format!(
            "{} pods wait, {queued} are queued ({lengths:?}), {in_flight} in flight, {calls} calls \
             are open",
            waiting.len()
        );
        checker.report("L2", text, &[]);
    }
}

/// L3: checks that the cache has the same pods and nodes as the API server, and the right sums of
/// requests. `others` is the number of pending pods of other schedulers.
fn check_cache(
    checker: &mut Checker,
    host: &ProcessHost,
    waiting: &[&api::Pod],
    others: usize,
    scene: &Scene<'_>,
) {
    checker.checks.count("L3");
    let cache = host.process.scheduler().cache();
    let expected = scene.placed.iter().map(|placed| placed.pod);
    for pod in expected.chain(waiting.iter().copied()) {
        let meta = &pod.metadata;
        let name = &pod.metadata.name;
        let Some(cached) = cache.pod(&meta.uid) else {
            return checker.report("L3", format!("{name} is not in the cache"), &[name]);
        };
        let state = cache.state(&meta.uid);
        let bound = state == Some(&PodState::Bound);
        let same = cached.node_name == pod.spec.node_name
            && cached.resource_version == meta.resource_version
            && cached.labels == meta.labels
            && bound != pod.spec.node_name.is_empty();
        if !same {
            let version = &meta.resource_version;
            let cached = &cached.resource_version;
            let text = format!("{name} is at {version}, in the cache at {cached}: {state:?}");
            return checker.report("L3", text, &[name]);
        }
    }
    let known = scene.placed.len() + waiting.len() + others;
    if cache.len() != known {
        let text = format!("there are {known} pods, {} in the cache", cache.len());
        return checker.report("L3", text, &[]);
    }
    check_nodes(checker, host, scene);
}

/// L3: checks that the cache has the same claims and volumes as the API server, in the same
/// versions, and as many storage capacities.
fn check_stores(checker: &mut Checker, host: &ProcessHost, stores: Stores<'_>) {
    let cached = &host.process.scheduler().cache().snapshot.volumes;
    let known = [
        cached.claim_keys().count(),
        cached.volume_names().count(),
        cached.capacity_keys().count(),
    ];
    let there = [stores.claims.len(), stores.volumes.len(), stores.capacities.len()];
    if known != there {
        let text = format!("{there:?} claims, volumes and pools, {known:?} in the cache");
        return checker.report("L3", text, &[]);
    }
    for (key, claim) in stores.claims {
        let version = &claim.metadata.resource_version;
        if cached.claim(key).map(|claim| &claim.resource_version) != Some(version) {
            let text = format!("claim {key} is not in the cache as of {version}");
            return checker.report("L3", text, &[&key.name]);
        }
    }
    for (key, volume) in stores.volumes {
        let version = &volume.metadata.resource_version;
        if cached.volume(&key.name).map(|volume| &volume.resource_version) != Some(version) {
            let text = format!("volume {} is not in the cache as of {version}", key.name);
            return checker.report("L3", text, &[&key.name]);
        }
    }
}

fn check_nodes(checker: &mut Checker, host: &ProcessHost, scene: &Scene<'_>) {
    let nodes = host.process.scheduler().cache().snapshot.nodes();
    if nodes.present().len() != scene.nodes.len() {
        let text = format!("{} nodes, {} in the cache", scene.nodes.len(), nodes.present().len());
        return checker.report("L3", text, &[]);
    }
    for (key, node) in scene.nodes {
        let name = &key.name;
        let Some(index) = nodes.find(name) else {
            return checker.report("L3", format!("{name} is not in the cache"), &[name]);
        };
        let columns = nodes.columns();
        let at = |column: &[i64]| column.get(index.index()).copied().unwrap_or(0);
        let cached = ResourceSum {
            cpu: at(columns.requested(ResourceId::CPU)),
            memory: at(columns.requested(ResourceId::MEMORY)),
            pods: at(columns.pods()),
        };
        let offered = ResourceSum {
            cpu: at(columns.allocatable(ResourceId::CPU)),
            memory: at(columns.allocatable(ResourceId::MEMORY)),
            pods: at(columns.pods_allocatable()),
        };
        let taken = scene.taken(name);
        let labels = &nodes.info(index).labels;
        if cached != taken
            || offered != ResourceSum::of_node(node)
            || *labels != node.metadata.labels
        {
            let text =
                format!("{name} has {taken:?} taken, in the cache {cached:?} of {offered:?}");
            return checker.report("L3", text, &[name]);
        }
    }
}
