//! The state and the event loop of one run: API servers, processes, and the messages between them,
//! on one virtual clock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use rustc_hash::FxHashMap;
use xxhash_rust::xxh3::Xxh3;

use super::checker::{Checker, PostId, Wanted};
use super::clock::{RIGHT, SkewedClock, date_of};
use super::dice::Dice;
use super::events::{Admission, Stream, Who, WorldEvent};
use super::extender::ExtenderModel;
use super::fault::{FAULTS, Fault, Injected};
use super::history::{History, StoredObject, Writer};
use super::host::{ProcessHost, Turn};
use super::lease::{LeaseObject, candidacy};
use super::meetings::Observer;
use super::plan::RunPlan;
use super::replays::Replayer;
use super::replica::ServerReplica;
use super::rival_memory::Rival;
use crate::api;
use crate::api::Kind;
use crate::api::phase::PhaseName;
use crate::config::EffectiveConfiguration;
use crate::framework::{ProfileError, Registry};
use crate::lease::Election;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::{self, EffectId, Outcome, Reply};
use crate::sim::agenda::Agenda;
use crate::sim::tables::stray_entry;
use crate::sim::volumes::Storage;

/// The shortest and the longest time that a message travels, in microseconds.
pub(super) const TRAVEL_MICROS: (u64, u64) = (200, 4_000);
/// The delay before a process takes a turn that is due, in microseconds.
const TURN_MICROS: (u64, u64) = (50, 3_000);

/// The configuration and the plugins from which each simulated process builds its scheduler.
#[derive(Clone, Copy)]
pub(crate) struct Setup<'a> {
    pub configuration: &'a EffectiveConfiguration,
    pub registry: &'a Registry,
}

impl Setup<'_> {
    pub(super) fn has_extender(&self) -> bool {
        !self.configuration.extenders().is_empty()
    }
}

pub(crate) struct World<'a> {
    pub(super) setup: Setup<'a>,
    pub(super) plan: RunPlan,
    pub(super) now: Instant,
    pub(super) history: History,
    pub(super) replicas: Vec<ServerReplica>,
    pub(super) streams: BTreeMap<u64, Stream>,
    /// The revision and the remaining objects of each unfinished paginated list, by its
    /// continue token.
    pub(super) lists: FxHashMap<Str, (u64, Vec<StoredObject>)>,
    pub(super) seats: Vec<Seat>,
    pub(super) checker: Checker,
    pub(super) injected: Injected,
    /// Whether the faults have ended.
    pub(super) healed: bool,
    pub(super) dice: WorldDice,
    /// For each kind, until when its watch events are delayed, and by how much.
    pub(super) late: FxHashMap<Kind, (Instant, Duration)>,
    /// How many of the next requests for a watch are answered with 410.
    pub(super) refused_starts: u32,
    /// A counter from which unique uids, names and ids are made.
    pub(super) uids: u64,
    /// The nodes that are changed, down or deleted, and whose restoration has been scheduled.
    pub(super) away: BTreeSet<Str>,
    /// The total number of turns that processes have taken.
    pub(super) turns: u64,
    /// The webhook's verdict on each call. A duplicate of a call gets the same verdict.
    pub(super) verdicts: FxHashMap<(Who, EffectId), Admission>,
    pub(super) lease: LeaseObject,
    /// The model of the volume controller and the storage driver.
    pub(super) storage: Storage,
    pub(super) rival: Rival,
    /// The simulated scheduler extender. None if the configuration has no extender.
    pub(super) extender: Option<ExtenderModel>,
    /// The first difference between a scheduler and the replay of its events (R3). Only runs with
    /// an extender are replayed.
    pub(super) replay_difference: Arc<OnceLock<String>>,
    /// Describes the first violation of S27 that was found: a table of the scheduler has an entry
    /// for a pod that is gone, or whose scheduling phase does not allow that entry.
    pub(super) stray_entry: Option<String>,
    pub(super) observer: Observer,
    /// The phases in which a pod has been disturbed on purpose.
    pub(super) aimed: BTreeSet<PhaseName>,
    /// Until this time, pods may stay pending although they fit on a node, for example while they
    /// wait for a volume. `let_pods_wait` extends it.
    pub(super) may_wait_until: Instant,
    /// For the uid of each moved member: when its Move was stored with the phase `Evicting`, and
    /// the target node.
    pub(super) evicting: BTreeMap<Str, (Instant, Str)>,
    under_way: Agenda<WorldEvent>,
    hash: Xxh3,
    trace: Option<Vec<String>>,
}

/// The slot of one replica of Quorate. It is empty between the end of a process and its restart,
/// and its process may be paused.
pub(super) struct Seat {
    pub host: Option<ProcessHost>,
    pub incarnation: u32,
    /// When each earlier process has ended, by its incarnation.
    pub ends: BTreeMap<u32, Instant>,
    /// The events that have arrived while the process is paused. None if it is not paused.
    pub held: Option<Vec<WorldEvent>>,
    /// When the process takes its next turn.
    pub turn_at: Option<Instant>,
    /// How many turns the process has taken since it last slept.
    pub busy_turns: u32,
    /// The length of a planned pause, if there is one. The pause begins after the process next
    /// decides on calls, and before it sends them.
    pub pauses: Option<Duration>,
    /// After how many more calls the process ends, and whether it is killed or asked to stop. None
    /// if no end is planned.
    pub ends_after: Option<(u64, ProcessEnd)>,
}

/// How a process is made to end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProcessEnd {
    Killed,
    AskedToStop,
}

pub(super) struct WorldDice {
    pub network: Dice,
    pub faults: Vec<Dice>,
    pub others: Dice,
    /// Decides whether somebody else binds a pod while victims are evicted for it.
    pub evictions: Dice,
    pub workloads: Dice,
    pub drains: Dice,
    pub aiming: Dice,
}

impl<'a> World<'a> {
    pub(crate) fn new(setup: Setup<'a>, plan: RunPlan, traced: bool) -> Result<Self, ProfileError> {
        let seed = plan.seed;
        let faults = FAULTS.iter().map(|(_, name, _)| Dice::new(seed, &format!("world {name}")));
        let dice = WorldDice {
            network: Dice::new(seed, "network"),
            faults: faults.collect(),
            others: Dice::new(seed, "others"),
            evictions: Dice::new(seed, "evictions"),
            aiming: Dice::new(seed, "aiming"),
            drains: Dice::new(seed, "drains"),
            workloads: Dice::new(seed, "controllers"),
        };
        let seats = plan.seats;
        let replicas = (0..plan.replicas).map(|_| ServerReplica::default()).collect();
        let mut world = Self {
            setup,
            plan,
            now: Instant(0),
            history: History::default(),
            replicas,
            streams: BTreeMap::new(),
            lists: FxHashMap::default(),
            seats: (0..seats).map(|_| Seat::empty()).collect(),
            checker: Checker::default(),
            injected: Injected::default(),
            healed: false,
            dice,
            late: FxHashMap::default(),
            refused_starts: 0,
            uids: 0,
            away: BTreeSet::new(),
            turns: 0,
            verdicts: FxHashMap::default(),
            lease: LeaseObject::default(),
            storage: Storage::default(),
            rival: Rival::new(seed),
            extender: setup.has_extender().then(|| ExtenderModel::new(seed)),
            replay_difference: Arc::default(),
            stray_entry: None,
            observer: Observer::default(),
            aimed: BTreeSet::new(),
            evicting: BTreeMap::new(),
            may_wait_until: Instant::default(),
            under_way: Agenda::default(),
            hash: Xxh3::new(),
            trace: traced.then(Vec::new),
        };
        world.checker.repair.workloads = world.plan.workloads.clone();
        world.checker.orders.is_without_holds = !world.plan.has_holds;
        world.populate();
        for seat in 0..seats {
            world.start(seat)?;
        }
        Ok(world)
    }

    /// Runs until a time, or until a promise is broken.
    pub(crate) fn run_until(&mut self, end: Instant) -> Result<(), ProfileError> {
        while self.checker.broken.is_none() {
            let Some((at, what)) = self.under_way.pop_due(end) else {
                self.now = self.now.max(end);
                return Ok(());
            };
            self.now = self.now.max(at);
            self.happen(what)?;
        }
        Ok(())
    }

    /// Returns a hash of all writes, and of the decisions of the processes that run now.
    pub(crate) fn hash(&self) -> String {
        let mut hash = self.hash.clone();
        for host in self.seats.iter().filter_map(|seat| seat.host.as_ref()) {
            hash.update(host.process.scheduler().decisions_hash().as_bytes());
        }
        format!("{:016x}", hash.digest())
    }

    /// Takes the lines that describe what has happened. Empty unless tracing is on.
    pub(crate) fn trace(&mut self) -> Vec<String> {
        self.trace.take().unwrap_or_default()
    }

    pub(super) fn tell(&mut self, text: impl FnOnce() -> String) {
        if let Some(trace) = &mut self.trace {
            let seconds = self.now.0 as f64 / 1e9;
            trace.push(format!("{seconds:10.4} {}", text()));
        }
    }

    pub(super) fn push(&mut self, at: Instant, what: WorldEvent) {
        self.under_way.push(at, what);
    }

    /// Returns a random arrival time for a message that is sent now.
    pub(super) fn arrival(&mut self) -> Instant {
        self.now.plus(self.dice.network.micros(TRAVEL_MICROS.0, TRAVEL_MICROS.1))
    }

    /// Decides at random whether a fault hits a message, at the rate of this run's plan.
    pub(super) fn strikes(&mut self, fault: Fault) -> bool {
        self.strikes_at(fault, self.plan.permille)
    }

    /// Decides whether a fault occurs, with a probability of `permille` in a thousand. Always false
    /// if the run lacks this fault or the faults have ended.
    pub(super) fn strikes_at(&mut self, fault: Fault, permille: u64) -> bool {
        let may = !self.healed && self.plan.faults.contains(fault);
        may && self.dice.faults[fault as usize].permille(permille)
    }

    pub(super) fn fault_dice(&mut self, fault: Fault) -> &mut Dice {
        &mut self.dice.faults[fault as usize]
    }

    /// Counts a fault that has occurred, and adds it to the trace.
    pub(super) fn inject(&mut self, fault: Fault, text: impl FnOnce() -> String) {
        self.injected.count(fault);
        // These faults are pods of others, against which a hold has to work.
        if !matches!(fault, Fault::Rival | Fault::PodChurn | Fault::Tenant) {
            self.checker.restarts.note_fault();
        }
        self.tell(|| format!("FAULT {}: {}", fault.name(), text()));
    }

    /// Stores an object. `post` is the binding that causes this write, if any.
    pub(super) fn write(&mut self, by: Writer, object: StoredObject, post: Option<PostId>) {
        let write = self.history.put(by, object).clone();
        self.written(&write, post);
    }

    pub(super) fn remove(&mut self, kind: Kind, key: &PodKey) {
        if let Some(write) = self.history.remove(Writer::Other, kind, key).cloned() {
            self.written(&write, None);
        }
    }

    fn written(&mut self, write: &super::history::StoredWrite, post: Option<PostId>) {
        self.hash.update(&write.revision.to_le_bytes());
        self.hash.update(write.key.name.as_bytes());
        if let Some(StoredObject::Pod(pod)) = &write.new {
            self.hash.update(pod.spec.node_name.as_bytes());
        }
        self.tell(|| write.describe());
        self.checker.wrote(write, post, &self.history);
        self.checker.check_restarts(write, &self.history, self.now);
        self.checker.delays.note(write, self.now);
        for replica in 0..self.replicas.len() {
            let lag = self.dice.network.micros(100, self.plan.lag_ms * 1000);
            self.push(self.now.plus(lag), WorldEvent::Apply(replica, write.revision));
        }
        self.rival_sees(write);
        self.kubelet_sees(write);
        self.controllers_see(write);
        self.workloads_see(write);
    }

    fn happen(&mut self, what: WorldEvent) -> Result<(), ProfileError> {
        let seat = what.seat();
        if let Some(seat) = seat.and_then(|seat| self.seats.get_mut(seat))
            && let Some(held) = &mut seat.held
        {
            held.push(what);
            return Ok(());
        }
        match what {
            WorldEvent::Turn(seat) => self.turn(seat),
            WorldEvent::Send(who, effect) => self.send(who, *effect),
            WorldEvent::Arrive(call) => self.arrive(*call),
            WorldEvent::Answer(who, reply, bind) => self.answer(who, *reply, bind),
            WorldEvent::GiveUp(who, id) => {
                let reply = Reply::new(id, Outcome::Unknown);
                self.answer(who, reply, false);
            }
            WorldEvent::Ask(who, kind, ask) => self.asked(who, kind, &ask),
            WorldEvent::Stand(who, call) => self.stood(who, &call),
            WorldEvent::Elect(who, number, answer) => self.elected(who, number, *answer),
            WorldEvent::Hear(who, kind, ticket, heard) => self.hear(who, kind, ticket, &heard),
            WorldEvent::Apply(replica, revision) => self.apply(replica, revision),
            WorldEvent::Bookmark(stream) => self.bookmark(stream),
            WorldEvent::Close(stream) => self.close(stream),
            WorldEvent::Act(act) => self.act(act),
            WorldEvent::Resume(seat) => self.resume(seat),
            WorldEvent::Start(seat) => self.start(seat)?,
        }
        Ok(())
    }

    /// Starts a new process in a replica's slot, if the slot is empty.
    pub(super) fn start(&mut self, seat: usize) -> Result<(), ProfileError> {
        let seed = self.plan.seed;
        let now = self.now;
        let clock = self.new_clock();
        // A process reads the date once, and then relies on its own clock.
        let start = date_of(now).checked_sub(clock.read(now).since(Instant(0))).unwrap_or_default();
        let mut setup = scheduler::Setup::of_chart(seed, start);
        setup.holds.take_if(|_| !self.plan.has_holds);
        setup.repair = self.plan.repaired().map(|workloads| workloads.repair_settings());
        let build = || {
            let mut scheduler =
                setup.clone().scheduler(self.setup.configuration, self.setup.registry)?;
            scheduler.call_extenders();
            Ok::<_, ProfileError>(scheduler)
        };
        let difference = self.replay_difference.clone();
        let second = self.extender.is_some().then(build).transpose()?;
        let tap = second.map(|scheduler| Box::new(Replayer { scheduler, difference }) as _);
        let scheduler = build()?;
        let Some(place) = self.seats.get_mut(seat).filter(|place| place.host.is_none()) else {
            return Ok(());
        };
        place.incarnation += 1;
        place.turn_at = None;
        let who = Who { seat, incarnation: place.incarnation };
        let election =
            (self.plan.seats > 1).then(|| Election::new(candidacy(seat, place.incarnation)));
        let own = clock.read(now);
        let host =
            place.host.insert(ProcessHost::new(who, clock, own, scheduler, tap, election, seed));
        host.has_moves = self.plan.has_repair;
        self.checker.started(seat);
        self.tell(|| format!("process {seat} starts"));
        self.turn_by(seat, now);
        Ok(())
    }

    fn new_clock(&mut self) -> SkewedClock {
        if self.healed || !self.plan.faults.contains(Fault::Clock) {
            return SkewedClock::new(self.now, Instant(0), RIGHT);
        }
        let now = self.now;
        let rates = self.plan.clock_rates();
        let dice = self.fault_dice(Fault::Clock);
        let own = Instant(0).plus(Duration::from_secs(dice.range(0, 7200)));
        let (least, most) = rates;
        SkewedClock::new(now, own, dice.range(least, most))
    }

    /// Schedules a turn of a process for shortly after `at`, unless an earlier turn is
    /// already scheduled.
    pub(super) fn turn_by(&mut self, seat: usize, at: Instant) {
        let at = at.max(self.now).plus(self.dice.network.micros(TURN_MICROS.0, TURN_MICROS.1));
        let Some(place) = self.seats.get_mut(seat) else { return };
        if place.turn_at.is_none_or(|turn| turn > at) {
            place.turn_at = Some(at);
            self.push(at, WorldEvent::Turn(seat));
        }
    }

    fn turn(&mut self, seat: usize) {
        let now = self.now;
        let Some(place) = self.seats.get_mut(seat) else { return };
        // Ignore the event of a turn that was rescheduled to an earlier time and has already run.
        if place.turn_at.is_none_or(|at| at > now) {
            return;
        }
        place.turn_at = None;
        let Some(host) = &mut place.host else { return };
        self.turns += 1;
        let own = host.clock.read(now);
        let Turn { effects, asks, delivered, stands, ended, wake } = host.turn(own);
        if let Some(reason) = ended {
            self.tell(|| format!("process {seat} {reason}"));
            return self.die(seat);
        }
        place.busy_turns = if wake <= own { place.busy_turns + 1 } else { 0 };
        let wake = host.clock.when(wake);
        let who = Who { seat, incarnation: host.incarnation };
        if let Some(mirror) = self.checker.mirrors.get_mut(&seat) {
            mirror.read_answers();
            delivered.into_iter().for_each(|kind| mirror.told(kind));
        }
        let entered = (!self.healed && host.process.leads(own))
            .then(|| self.observer.after_turn(seat, host.process.scheduler(), &self.history));
        self.check_turn(who, own);
        self.check_sleep(seat);
        if !effects.is_empty() {
            self.pause_now(seat);
        }
        for effect in effects {
            let wanted = Wanted { process: seat, effect: &effect, now: own };
            self.checker.wants(wanted, &self.history);
            self.check_accepted(who, &effect.op);
            let at = now.plus(self.dice.network.micros(10, 1_000));
            self.push(at, WorldEvent::Send(who, Box::new(effect)));
        }
        for call in stands {
            self.checker.stands(seat, &call, own);
            self.stand(who, call);
        }
        for (kind, ask) in asks {
            self.ask(who, kind, ask);
        }
        entered.into_iter().flatten().for_each(|pod| self.aim_at(pod));
        self.turn_by(seat, wake);
    }

    /// Checks the state of a scheduler after its turn. `own` is the time on its clock.
    fn check_turn(&mut self, who: Who, own: Instant) {
        let Some(host) = &self.seats[who.seat].host else { return };
        let scheduler = host.process.scheduler();
        self.checker.audited(who.seat, scheduler.audits());
        self.checker.note_choices(who.seat, scheduler.cache());
        // A process that is stopping still receives events, but its scheduler no longer runs.
        if host.stops_since.is_some() {
            return;
        }
        self.checker.checks.count("S27");
        if self.stray_entry.is_none() {
            self.stray_entry = stray_entry(scheduler, own);
        }
        let is_accepted =
            |uid: &Str, node: &Str| self.extender.iter().all(|it| it.accepts(who, uid, node));
        self.checker.check_choices(who.seat, scheduler.time_of(own), is_accepted, &self.history);
        self.checker.orders.end_old(scheduler.time_of(own), &self.history);
        if host.process.leads(own) && host.process.is_synced() {
            self.checker.note_competitors(who.seat, &self.history, self.now);
        }
    }

    /// Returns the host of a process, or None if that process has ended or was
    /// replaced by a restart.
    pub(super) fn host(&mut self, who: Who) -> Option<&mut ProcessHost> {
        let host = self.seats.get_mut(who.seat)?.host.as_mut()?;
        (host.incarnation == who.incarnation).then_some(host)
    }

    /// Returns the current state of a pod in the API server.
    pub(super) fn pod(&self, key: &PodKey) -> Option<&api::Pod> {
        self.history.pods.get(key).map(|pod| &**pod)
    }
}

impl Seat {
    fn empty() -> Self {
        Self {
            host: None,
            incarnation: 0,
            ends: BTreeMap::new(),
            held: None,
            turn_at: None,
            busy_turns: 0,
            pauses: None,
            ends_after: None,
        }
    }
}
