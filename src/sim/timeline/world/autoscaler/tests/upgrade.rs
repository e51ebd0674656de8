//! An upgrade with surge: each node gets a successor first, and is then drained and deleted.

use std::time::Duration;

use crate::model::{Instant, Str};
use crate::sim::timeline::world::drains::Purpose;
use crate::sim::timeline::world::{Timer, World};

const POLL: Duration = Duration::from_secs(1);

pub(super) struct Upgrade {
    next_step: Instant,
    old: Vec<Str>,
    successor: Option<Str>,
}

impl Upgrade {
    pub(crate) fn new(world: &mut World<'_>, at: Instant) -> Self {
        let old = world.hosts.keys().rev().cloned().collect();
        wake(world, at);
        Self { next_step: at, old, successor: None }
    }

    pub(crate) fn step(&mut self, world: &mut World<'_>) {
        if world.now < self.next_step {
            return;
        }
        let Some(old) = self.old.last() else { return };
        self.next_step = world.now.plus(POLL);
        wake(world, self.next_step);
        let Some(pool) = world.autoscaler.pool_of(old) else {
            self.old.pop();
            self.successor = None;
            return;
        };

        let successor = self.successor.get_or_insert_with(|| world.order_machine(pool));
        if !world.hosts.contains_key(successor) {
            return;
        }
        if !world.drains.contains_key(old) {
            world.start_drain(old, Purpose::Reboot { next: Vec::new() });
        } else if !world.hosts[old].is_up() {
            world.drains.remove(old);
            world.remove_node(old);
        }
    }
}

/// A maintenance without nodes only makes the world take a turn.
pub(super) fn wake(world: &mut World<'_>, at: Instant) {
    world.timers.push(at, Timer::Maintenance(Vec::new()));
}
