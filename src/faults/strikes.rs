//! Injects the faults that occur at a planned time and hit watches, API servers or a process of
//! Quorate. Also ends all faults.

use std::time::Duration;

use super::act::Act;
use super::clock::RIGHT;
use super::events::WorldEvent;
use super::fault::Fault;
use super::history::{CHANGING, CHANGING_IN_REPAIR};
use super::messages::Message;
use super::replica::Line;
use super::world::{ProcessEnd, World};
use crate::api::Kind;

/// How long an API server is cut off from etcd, in milliseconds.
const CUT_OFF_MS: (u64, u64) = (5_000, 100_000);
/// How long a restarting API server is unreachable, in milliseconds.
const DOWN_MS: (u64, u64) = (500, 8_000);
/// By how much the events of one kind are delayed, and how long this fault lasts, in milliseconds.
const LATE_MS: (u64, u64) = (500, 20_000);
const LATE_LASTS_MS: (u64, u64) = (5_000, 60_000);
/// How long a process pauses, in milliseconds.
const PAUSE_MS: (u64, u64) = (2_000, 120_000);
/// How long it takes until a process that died is started again, in milliseconds. By then, the
/// calls that it has sent have arrived or are lost.
const RESTART_MS: (u64, u64) = (5_000, 20_000);
/// A process that is chosen to be killed or stopped sends at most this many more calls first.
const CALLS_MAX: u64 = 40;
/// The chance, in thousandths, that a process that is to end is asked to stop rather than killed.
const STOPS_PERMILLE: u64 = 500;
/// The chance, in thousandths, that a request to stop comes at once rather than during a later
/// call.
const IDLE_PERMILLE: u64 = 200;

impl World<'_> {
    pub(super) fn strike(&mut self, fault: Fault) {
        if self.healed {
            return;
        }
        match fault {
            Fault::WatchDrop => self.drop_watch(),
            Fault::ExpiredEvent => self.expire_watch(),
            Fault::ExpiredStart => self.refused_starts += 1,
            Fault::SkippedEvents => self.skip_events(),
            Fault::StaleReplica => self.cut_off(),
            Fault::ReorderedKinds => self.delay_kind(),
            Fault::Silence => self.silence(),
            Fault::Crash => self.prepare_end(),
            Fault::Pause => self.pause(),
            Fault::Clock => self.turn_clock(),
            _ => {}
        }
    }

    /// Ends all faults: silent watches break, API servers catch up, clocks run at the true rate,
    /// and paused processes resume.
    pub(crate) fn heal(&mut self) {
        self.healed = true;
        self.checker.repair.is_healed = true;
        self.tell(|| "all faults end".to_owned());
        let now = self.now;
        self.observer.pending.clear();
        self.late.clear();
        for replica in &mut self.replicas {
            replica.cut_off_until = now;
            replica.down_until = now;
            replica.applied = self.history.revision();
        }
        let streams: Vec<(u64, bool)> =
            self.streams.iter().map(|(id, stream)| (*id, stream.silent)).collect();
        for (id, silent) in streams {
            if silent { self.end(id, Line::Break) } else { self.pump(id) }
        }
        for seat in 0..self.seats.len() {
            self.resume(seat);
            let place = &mut self.seats[seat];
            place.ends_after = None;
            if let Some(host) = &mut place.host {
                host.clock.set(now, RIGHT, Duration::ZERO);
            }
            self.seats[seat].turn_at = None;
            self.turn_by(seat, now);
        }
    }

    /// Ends or breaks one watch, or restarts an API server and so breaks all its watches.
    fn drop_watch(&mut self) {
        let Some(id) = self.some_watch(Fault::WatchDrop) else { return };
        let dice = self.fault_dice(Fault::WatchDrop);
        let way = dice.range(0, 3);
        let down = dice.millis(DOWN_MS.0, DOWN_MS.1);
        self.inject(Fault::WatchDrop, || format!("stream {id}, way {way}"));
        match way {
            0 => self.end(id, Line::End),
            1 => self.break_watch(id),
            _ => {
                let Some(replica) = self.streams.get(&id).map(|stream| stream.replica) else {
                    return;
                };
                self.replicas[replica].down_until = self.now.plus(down);
                self.replicas[replica].restart(&self.history);
                let all = self.streams.iter().filter(|(_, stream)| stream.replica == replica);
                let all: Vec<u64> = all.map(|(id, _)| *id).collect();
                all.into_iter().for_each(|id| self.break_watch(id));
            }
        }
    }

    /// Breaks the connection of a watch, possibly in the middle of a line.
    fn break_watch(&mut self, id: u64) {
        if self.plan.faults.contains(Fault::CorruptAnswer) && !self.healed {
            self.inject(Fault::CorruptAnswer, || format!("the last line of stream {id}"));
            self.show(id, Message::Line(Line::CutShort));
        }
        self.end(id, Line::Break);
    }

    fn expire_watch(&mut self) {
        let Some(id) = self.some_watch(Fault::ExpiredEvent) else { return };
        self.inject(Fault::ExpiredEvent, || format!("stream {id}"));
        self.show(id, Message::Line(Line::Expired));
        self.end(id, Line::End);
    }

    /// Breaks a watch and makes all API servers unreachable for a while. They then drop their
    /// history, so the events in between are lost.
    fn skip_events(&mut self) {
        let Some(id) = self.some_watch(Fault::SkippedEvents) else { return };
        let away = self.fault_dice(Fault::SkippedEvents).millis(DOWN_MS.0, DOWN_MS.1);
        self.inject(Fault::SkippedEvents, || format!("stream {id}, {away:?}"));
        self.break_watch(id);
        let until = self.now.plus(away);
        for replica in &mut self.replicas {
            replica.down_until = replica.down_until.max(until);
        }
        self.push(until, WorldEvent::Act(Act::Forget));
    }

    fn cut_off(&mut self) {
        let dice = self.fault_dice(Fault::StaleReplica);
        let number = dice.number();
        let time = dice.millis(CUT_OFF_MS.0, CUT_OFF_MS.1);
        let replica = usize::try_from(number).unwrap_or(0) % self.replicas.len();
        self.inject(Fault::StaleReplica, || format!("replica {replica} for {time:?}"));
        let until = self.now.plus(time);
        let cut_off_until = &mut self.replicas[replica].cut_off_until;
        *cut_off_until = until.max(*cut_off_until);
    }

    fn delay_kind(&mut self) {
        let kinds = if self.plan.has_repair { CHANGING_IN_REPAIR } else { CHANGING };
        let dice = self.fault_dice(Fault::ReorderedKinds);
        let kind = dice.pick(&kinds).copied().unwrap_or(Kind::Pod);
        let late = dice.millis(LATE_MS.0, LATE_MS.1);
        let lasts = dice.millis(LATE_LASTS_MS.0, LATE_LASTS_MS.1);
        self.inject(Fault::ReorderedKinds, || format!("{} by {late:?}", kind.plural()));
        self.late.insert(kind, (self.now.plus(lasts), late));
    }

    fn silence(&mut self) {
        let Some(id) = self.some_watch(Fault::Silence) else { return };
        self.inject(Fault::Silence, || format!("stream {id}"));
        if let Some(stream) = self.streams.get_mut(&id) {
            stream.silent = true;
        }
    }

    /// Plans that a process is killed or asked to stop, usually while one of its
    /// calls is in flight.
    fn prepare_end(&mut self) {
        let dice = self.fault_dice(Fault::Crash);
        let calls = dice.range(1, CALLS_MAX);
        let stops = dice.permille(STOPS_PERMILLE);
        let is_idle = dice.permille(IDLE_PERMILLE);
        let seat = self.some_seat(Fault::Crash);
        if stops && is_idle {
            return self.stop(seat);
        }
        if let Some(seat) = self.seats.get_mut(seat) {
            let end = if stops { ProcessEnd::AskedToStop } else { ProcessEnd::Killed };
            seat.ends_after = Some((calls, end));
        }
    }

    /// Decides with a probability of `permille` in a thousand that a process ends, and returns how
    /// it ends. Returns None otherwise, and always if the run has no crashes or the faults have
    /// ended.
    pub(super) fn maybe_end(&mut self, permille: u64) -> Option<ProcessEnd> {
        if !self.strikes_at(Fault::Crash, permille) {
            return None;
        }
        let is_killed = self.fault_dice(Fault::Crash).permille(500);
        Some(if is_killed { ProcessEnd::Killed } else { ProcessEnd::AskedToStop })
    }

    pub(super) fn stop(&mut self, seat: usize) {
        let now = self.now;
        let Some(host) = self.seats.get_mut(seat).and_then(|place| place.host.as_mut()) else {
            return;
        };
        host.stop(host.clock.read(now));
        self.checker.restarts.note_end(seat);
        self.inject(Fault::Crash, || format!("process {seat} is asked to stop"));
        self.turn_by(seat, now);
    }

    /// Ends a process and discards all its state. Schedules its restart.
    pub(super) fn die(&mut self, seat: usize) {
        self.check_stop(seat);
        self.checker.restarts.note_end(seat);
        let wait = self.dice.others.millis(RESTART_MS.0, RESTART_MS.1);
        let now = self.now;
        let Some(place) = self.seats.get_mut(seat) else { return };
        if place.host.take().is_none() {
            return;
        }
        self.observer.note_end_of_process(seat);
        place.ends.insert(place.incarnation, now);
        place.held = None;
        place.turn_at = None;
        self.streams.retain(|_, stream| stream.who.seat != seat);
        self.tell(|| format!("process {seat} is gone, and back after {wait:?}"));
        self.push(now.plus(wait), WorldEvent::Start(seat));
    }

    /// Pauses a process, either now or between its next decision and the sending of the
    /// resulting calls.
    fn pause(&mut self) {
        let seat = self.some_seat(Fault::Pause);
        let dice = self.fault_dice(Fault::Pause);
        let time = dice.millis(PAUSE_MS.0, PAUSE_MS.1);
        let at_once = dice.permille(400);
        if let Some(place) = self.seats.get_mut(seat) {
            place.pauses = Some(time);
        }
        if at_once {
            self.pause_now(seat);
        }
    }

    pub(super) fn pause_now(&mut self, seat: usize) {
        let Some(place) = self.seats.get_mut(seat) else { return };
        if place.host.is_none() || place.held.is_some() || self.healed {
            return;
        }
        let Some(time) = place.pauses.take() else { return };
        place.held = Some(Vec::new());
        self.inject(Fault::Pause, || format!("process {seat} for {time:?}"));
        self.push(self.now.plus(time), WorldEvent::Resume(seat));
    }

    /// Resumes a paused process, and delivers all events that have arrived in the meantime.
    pub(super) fn resume(&mut self, seat: usize) {
        let Some(held) = self.seats.get_mut(seat).and_then(|place| place.held.take()) else {
            return;
        };
        self.tell(|| format!("process {seat} goes on"));
        self.checker.note_clock_jump(seat);
        let now = self.now;
        self.seats[seat].host.iter_mut().for_each(|host| host.skip_to(now));
        for what in held {
            self.push(now, what);
        }
    }

    /// Changes the rate of a process's clock. The clock may also jump, as after a machine
    /// was suspended.
    fn turn_clock(&mut self) {
        let seat = self.some_seat(Fault::Clock);
        let (least, most) = self.plan.clock_rates();
        let alone = self.plan.seats == 1;
        let dice = self.fault_dice(Fault::Clock);
        let permille = dice.range(least, most);
        // A clock jumps only in a run with a single process. With several, no time would pass for
        // the others, and a leader election does not tolerate that.
        let jumps = alone && dice.permille(300);
        let jump = if jumps { dice.millis(1_000, 3_600_000) } else { Duration::ZERO };
        let now = self.now;
        let Some(host) = self.seats.get_mut(seat).and_then(|place| place.host.as_mut()) else {
            return;
        };
        host.clock.set(now, permille, jump);
        if jumps {
            host.skip_to(now);
            self.rival.clock_jumped = Some(now);
            self.checker.note_clock_jump(seat);
        }
        self.inject(Fault::Clock, || format!("process {seat} at {permille} ‰, jump {jump:?}"));
        self.seats[seat].turn_at = None;
        self.turn_by(seat, now);
    }

    fn some_watch(&mut self, fault: Fault) -> Option<u64> {
        let ids: Vec<u64> = self.streams.keys().copied().collect();
        self.fault_dice(fault).pick(&ids).copied()
    }

    fn some_seat(&mut self, fault: Fault) -> usize {
        let last = self.seats.len() as u64 - 1;
        usize::try_from(self.fault_dice(fault).range(0, last)).unwrap_or(0)
    }
}
