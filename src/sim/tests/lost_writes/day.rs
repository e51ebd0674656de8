//! What happens on one day. All schedulers get the same events at the same times.

use std::ops::Range;
use std::time::Duration;

use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

pub(crate) const MEMBER_CPUS: u32 = 2;

#[derive(Debug)]
pub(crate) struct Day {
    /// Each host's name, which starts with its zone, and its CPUs. Members begin on them in turn.
    pub hosts: Vec<(String, u32)>,
    /// How long each member needs from its binding until it is ready.
    pub start_times: Vec<Duration>,
    pub stop_time: Duration,
    pub first_primary: usize,
    pub has_zonal_volumes: bool,
    pub controller: Controller,
    /// An autoscaler runs, and refuses each request.
    pub has_autoscaler: bool,
    /// Sorted by time.
    pub events: Vec<(Duration, Happening)>,
}

/// What creates the pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Controller {
    /// A StatefulSet of Patroni, with its `podManagementPolicy`.
    Parallel,
    OrderedReady,
    CloudNativePg,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Failure {
    Deletion,
    Crash,
    /// The host loses power for so long.
    PowerCut(Duration),
}

/// Hosts and members are given by their positions.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Happening {
    /// Cordons a host and evicts its members. With a budget, only while all others are ready.
    Drain {
        host: usize,
        has_budget: bool,
    },
    Uncordon(usize),
    /// Switches a host off if its drain has emptied it.
    Reboot(usize),
    SwitchOff(usize),
    SwitchOn(usize),
    Delete {
        member: usize,
        is_forced: bool,
    },
    /// Drains and reboots this host, and then each later one. A reboot takes so long.
    Upgrade(usize, Duration),
    /// Hits the member that is the primary then.
    Fail(Failure),
    StopQuorate,
    StartQuorate,
    /// A node of a tainted pool joins or leaves.
    PoolGrows(u32),
    PoolShrinks(u32),
}

struct Script {
    dice: ChaCha8Rng,
    hosts: usize,
    size: usize,
    events: Vec<(Duration, Happening)>,
}

impl Day {
    /// CloudNativePG on roomy hosts with network disks, a rolling upgrade, and one failure.
    pub(crate) fn ordinary(seed: u64) -> Self {
        let dice = &mut ChaCha8Rng::seed_from_u64(seed);
        let size = dice.random_range(2..=3);
        let hosts = dice.random_range(2..=4);
        let reboot = seconds(dice, 60..300);
        let power_cut = Failure::PowerCut(seconds(dice, 60..900));
        let failure = pick(dice, &[Failure::Deletion, Failure::Crash, power_cut]);
        // Each host also takes about a minute to drain.
        let failed = seconds(dice, 1..hosts * (reboot.as_secs() + 60));
        Self {
            hosts: (0..hosts).map(|number| (format!("a{number}"), 4 * MEMBER_CPUS)).collect(),
            start_times: (0..size).map(|_| seconds(dice, 5..45)).collect(),
            stop_time: seconds(dice, 1..35),
            first_primary: dice.random_range(0..size),
            has_zonal_volumes: false,
            controller: Controller::CloudNativePg,
            has_autoscaler: false,
            events: vec![
                (Duration::ZERO, Happening::Upgrade(0, reboot)),
                (failed, Happening::Fail(failure)),
            ],
        }
    }

    /// Patroni, and troubles that overlap.
    pub(crate) fn bad(seed: u64) -> Self {
        let mut dice = ChaCha8Rng::seed_from_u64(seed);
        let size = pick(&mut dice, &[2, 2, 3, 3, 3, 4]);
        let hosts = size + pick(&mut dice, &[0, 0, 0, 1]);
        let mut script = Script { dice, hosts, size, events: Vec::new() };
        script.draw();

        let Script { mut dice, mut events, .. } = script;
        let dice = &mut dice;
        events.sort_by_key(|(time, _)| *time);
        let zones: &[&str] = pick(dice, &[&["a"][..], &["a"], &["a", "b"], &["a", "b", "c"]]);
        let hosts = (0..hosts).map(|number| {
            let places = pick(dice, &[1, 2, 4, 4, 4, 4]);
            (format!("{}{number}", zones[number % zones.len()]), places * MEMBER_CPUS)
        });
        let hosts = hosts.collect();
        let start_times = (0..size).map(|_| match dice.random_bool(0.03) {
            true => seconds(dice, 190..300),
            false => seconds(dice, 5..45),
        });
        Self {
            hosts,
            start_times: start_times.collect(),
            stop_time: seconds(dice, 1..35),
            first_primary: dice.random_range(0..size),
            has_zonal_volumes: dice.random_bool(0.3),
            controller: match dice.random_bool(0.4) {
                true => Controller::OrderedReady,
                false => Controller::Parallel,
            },
            has_autoscaler: dice.random_bool(0.3),
            events,
        }
    }
}

impl Script {
    /// All troubles begin within ten minutes, so that they overlap.
    fn draw(&mut self) {
        for _ in 0..self.dice.random_range(0..=3) {
            self.maintain_host();
        }
        match self.dice.random_range(0..10) {
            0..4 => self.shut_down_in_turn(),
            4 => self.shut_down_at_once(),
            _ => {}
        }
        for _ in 0..self.dice.random_range(0..=2) {
            let member = self.dice.random_range(0..self.size);
            let is_forced = self.dice.random_bool(0.25);
            self.add(Duration::ZERO, 10..900, Happening::Delete { member, is_forced });
        }
        if self.dice.random_bool(0.4) {
            let stopped = self.add(Duration::ZERO, 10..900, Happening::StopQuorate);
            self.add(stopped, 5..240, Happening::StartQuorate);
        }
        for number in 0..self.dice.random_range(0..=3) {
            let joined = self.add(Duration::ZERO, 0..1200, Happening::PoolGrows(number));
            self.add(joined, 60..600, Happening::PoolShrinks(number));
        }
    }

    fn maintain_host(&mut self) {
        let host = self.dice.random_range(0..self.hosts);
        let has_budget = self.dice.random_bool(0.6);
        let drained = self.add(Duration::ZERO, 10..600, Happening::Drain { host, has_budget });
        let off = self.add(drained, 40..120, Happening::Reboot(host));
        let on = self.add(off, 30..600, Happening::SwitchOn(host));
        self.add(on, 1..60, Happening::Uncordon(host));
    }

    fn shut_down_in_turn(&mut self) {
        let mut time = seconds(&mut self.dice, 10..600);
        for host in self.hosts_in_any_order() {
            time = self.add(time, 1..30, Happening::Drain { host, has_budget: false });
            time = self.add(time, 40..60, Happening::SwitchOff(host));
        }
        time += seconds(&mut self.dice, 30..700);
        for host in self.hosts_in_any_order() {
            time = self.add(time, 0..200, Happening::SwitchOn(host));
            self.add(time, 1..30, Happening::Uncordon(host));
        }
    }

    fn shut_down_at_once(&mut self) {
        let off = seconds(&mut self.dice, 10..600);
        let mut time = off + seconds(&mut self.dice, 30..700);
        for host in self.hosts_in_any_order() {
            self.events.push((off, Happening::SwitchOff(host)));
            time = self.add(time, 0..200, Happening::SwitchOn(host));
        }
    }

    fn hosts_in_any_order(&mut self) -> Vec<usize> {
        let mut hosts: Vec<usize> = (0..self.hosts).collect();
        hosts.shuffle(&mut self.dice);
        hosts
    }

    /// Adds an event some seconds after `time`, and returns when it happens.
    fn add(&mut self, time: Duration, later: Range<u64>, happening: Happening) -> Duration {
        let time = time + seconds(&mut self.dice, later);
        self.events.push((time, happening));
        time
    }
}

fn seconds(dice: &mut ChaCha8Rng, range: Range<u64>) -> Duration {
    Duration::from_secs(dice.random_range(range))
}

fn pick<T: Copy>(dice: &mut ChaCha8Rng, choices: &[T]) -> T {
    *choices.choose(dice).unwrap()
}
