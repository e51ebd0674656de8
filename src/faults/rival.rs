//! The other scheduler (F22). Like kube-scheduler, it decides on a slightly outdated view, and its
//! bindings take a moment. Random pods hardly ever need exactly the room that a member is about to
//! get, so some "greedy" pods are sized to need it.

use std::collections::BTreeMap;
use std::time::Duration;

use super::act::Act;
use super::claims;
use super::clock::RIGHT;
use super::events::WorldEvent;
use super::fault::Fault;
use super::history::{StoredObject, StoredWrite, Writer};
use super::pods::{self, FOREIGN};
use super::rival_memory::RivalBinding;
use super::scene::{ResourceSum, holds};
use super::world::World;
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::{self, Kind, Object as _};
use crate::model::{PodKey, Str};

/// The shortest and the longest time that a normal binding of the other scheduler takes, in
/// milliseconds. The longest is just below `EXPECTED_WITHIN`.
const LANDING_MS: (u64, u64) = (1, 950);
/// Of a thousand bindings, how many are slow, and how long these take in milliseconds.
const SLOW_PERMILLE: u64 = 100;
const SLOW_LANDING_MS: (u64, u64) = (950, 5_000);
/// After creating a hold, Quorate waits this long for bindings that the other scheduler decided
/// before it saw the hold.
const EXPECTED_WITHIN: Duration = Duration::from_secs(1);
/// Of a thousand writes that show Quorate's choice of a node, how many trigger a competing
/// ("greedy") pod.
const GREEDY_PERMILLE: u64 = 400;
/// How long after Quorate's choice of a node a late greedy pod is created, in milliseconds. Half of
/// the greedy pods are late, and the others are created at once.
const GREEDY_LATE_MS: (u64, u64) = (0, 10_000);
/// Of a thousand greedy pods, how many have a higher priority than the member.
const HIGHER_PERMILLE: u64 = 150;
/// How long a greedy pod exists, in milliseconds. It outlasts the creation of a volume, but does
/// not fill the cluster permanently.
const GREEDY_STAYS_MS: (u64, u64) = (20_000, 40_000);

impl World<'_> {
    /// Records the time of a write. If the write shows that Quorate has chosen a node for a pod
    /// with claims, sometimes schedules the creation of a pod that competes for that node.
    pub(super) fn rival_sees(&mut self, write: &StoredWrite) {
        self.rival.written.push(self.now);
        if self.healed || !self.plan.faults.contains(Fault::Rival) {
            return;
        }
        let dice = &mut self.rival.dice;
        if let Some((member, node)) = choice_in(write)
            && dice.permille(GREEDY_PERMILLE)
        {
            let (least, most) = if dice.permille(500) { GREEDY_LATE_MS } else { (0, 0) };
            let at = self.now.plus(dice.millis(least, most));
            self.push(at, WorldEvent::Act(Act::RivalCovets(member, node)));
        }
    }

    /// Creates a pod of the other scheduler that asks for just too much CPU to fit on the node
    /// together with the pending member. Does nothing if the member itself no longer fits there.
    pub(super) fn rival_covets(&mut self, member: &PodKey, node: &Str) {
        let member = self.pod(member).filter(|pod| pod.spec.node_name.is_empty() && !self.healed);
        let offered = self.history.nodes.get(&PodKey::new("", node.clone()));
        let (Some(member), Some(offered)) = (member, offered) else { return };
        let taken = self.history.scene().taken(node).plus(ResourceSum::of_pod(member));
        let Ok(spare) = u64::try_from(ResourceSum::of_node(offered).cpu - taken.cpu) else {
            return;
        };

        let priority = member.priority() + i32::from(self.rival.dice.permille(HIGHER_PERMILLE));
        self.uids += 1;
        let pod = pods::greedy(self.uids, spare + 1, priority);
        let key = pod.key();
        self.create(pod);
        self.rival_binds(&key, Some(node));
        let end = self.now.plus(self.rival.dice.millis(GREEDY_STAYS_MS.0, GREEDY_STAYS_MS.1));
        self.push(end, WorldEvent::Act(Act::Delete(key)));
    }

    /// Lets the other scheduler choose a node with room for a pod, and send the binding. It takes
    /// the node `coveted` if it sees room there, and a random node otherwise.
    pub(super) fn rival_binds(&mut self, key: &PodKey, coveted: Option<&Str>) {
        let is_open = |pod: &&api::Pod| {
            pod.spec.node_name.is_empty() && !self.rival.assumed.contains_key(&pod.metadata.uid)
        };
        let Some(pod) = self.pod(key).filter(is_open).cloned() else { return };
        let (revision, seen_at) = self.rival.picture(&pod, self.now);
        let nodes = self.nodes_for_rival(&pod, revision);

        let dice = &mut self.rival.dice;
        match coveted.filter(|node| nodes.contains(node)).or_else(|| dice.pick(&nodes)).cloned() {
            Some(node) => {
                let is_slow = dice.permille(SLOW_PERMILLE);
                let (least, most) = if is_slow { SLOW_LANDING_MS } else { LANDING_MS };
                let at = self.now.plus(dice.millis(least, most));
                self.inject(Fault::Rival, || format!("{key} to {node}, as of @{revision}"));
                let uid = pod.metadata.uid;
                self.rival.assumed.insert(uid.clone(), node.clone());
                let binding = RivalBinding { pod: key.clone(), uid, node, seen_at };
                self.push(at, WorldEvent::Act(Act::RivalLands(Box::new(binding))));
            }
            None if !self.healed => {
                let again = self.now.plus(dice.millis(2_000, 20_000));
                self.push(again, WorldEvent::Act(Act::RivalBinds(key.clone())));
            }
            None => {}
        }
    }

    pub(super) fn rival_lands(&mut self, binding: &RivalBinding) {
        let RivalBinding { pod, uid, node, seen_at } = binding;
        if self.pod(pod).is_none_or(|pod| pod.metadata.uid != *uid) {
            return;
        }
        // Record whether this binding arrives after Quorate has stopped waiting for bindings that
        // ignore its hold. The check S25 does not blame Quorate for those. Quorate measures the
        // wait on its own clock, so assume the fastest possible clock.
        let has_fast_clocks = self.plan.faults.contains(Fault::Clock);
        let rate = if has_fast_clocks { self.plan.clock_rates().1 } else { RIGHT };
        let took = self.now.since(*seen_at).as_micros() * u128::from(rate) / u128::from(RIGHT);
        if took > EXPECTED_WITHIN.as_micros() || self.rival.clock_jumped >= Some(*seen_at) {
            self.checker.orders.note_late_binding(uid);
        }
        self.bind_by_other(pod, node);
    }

    /// The nodes on which the other scheduler sees room for the pod at a revision. It respects only
    /// the nominations of its own pods with the same or a higher priority. Holds are such pods.
    fn nodes_for_rival(&self, pod: &api::Pod, revision: u64) -> Vec<Str> {
        let seen = self.history.shown_at(Kind::Pod, revision);
        let seen = seen.iter().filter_map(StoredObject::pod).filter(|other| holds(other));
        let mut places: BTreeMap<&Str, (&Str, &api::Pod)> = BTreeMap::new();
        for other in seen {
            let is_respected =
                other.spec.scheduler_name == FOREIGN && other.priority() >= pod.priority();
            if !other.spec.node_name.is_empty() {
                places.insert(&other.metadata.uid, (&other.spec.node_name, other));
            } else if is_respected {
                places.insert(&other.metadata.uid, (&other.status.nominated_node_name, other));
            }
        }
        for own in self.history.pods.values().filter(|own| holds(own)) {
            let node = self.rival.assumed.get(&own.metadata.uid);
            places.extend(node.map(|node| (&own.metadata.uid, (node, &**own))));
        }

        let nodes = self.history.nodes.values().filter(|node| {
            let there = places.values().filter(|(name, _)| **name == node.metadata.name);
            let there = there.map(|(_, other)| ResourceSum::of_pod(other));
            let needed = there.fold(ResourceSum::of_pod(pod), ResourceSum::plus);
            let is_open = !node.spec.unschedulable && node.spec.taints.is_empty();
            is_open && needed.fits(ResourceSum::of_node(node))
        });
        nodes.map(|node| node.metadata.name.clone()).collect()
    }
}

/// Returns the member and its chosen node if Quorate made this write to start a hold for a volume,
/// or to nominate a pod with claims. Returns None for all other writes.
fn choice_in(write: &StoredWrite) -> Option<(PodKey, Str)> {
    if write.by == Writer::Other {
        return None;
    }
    let new = write.new.as_ref()?.pod()?;
    let old = write.old.as_ref().and_then(StoredObject::pod);
    if let Some(room) = HeldRoom::of(new) {
        let begins = old.and_then(HeldRoom::of).as_ref() != Some(&room);
        return (begins && room.purpose == Purpose::Volume).then_some((room.member, room.node));
    }
    let node = &new.status.nominated_node_name;
    let is_chosen = !node.is_empty() && *node != old?.status.nominated_node_name;
    (is_chosen && claims::names(new).next().is_some()).then(|| (write.key.clone(), node.clone()))
}
