//! Why a member that lacks writes has got its node. Only the truth of the model counts here, and
//! the end that a wait announces.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;

use super::day::MEMBER_CPUS;
use super::world::World;

const START_MAX: Duration = Duration::from_secs(3 * 60);

/// The ways to lose writes. "The primary" is a member with the newest writes, and "the replica" the
/// one that takes over without them. If several apply, the last one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Cause {
    /// A sibling was ready when the replica got its node, and stopped before the replica caught up.
    StoppedDuringStart,
    /// The primary's pod is on a host that is off.
    HostLost,
    /// The primary is not ready 3 minutes after it got its node, also after a reboot.
    SlowStart,
    /// The primary gets no pod before a lower ordinal is ready.
    Ordered,
    /// The primary's pod fits on no node.
    NoRoom,
    /// The primary's pod has waited too.
    BothWaited,
    WaitEnded,
    /// The replica's pod has never been kept from a node. It fitted nowhere, or is new.
    NeverWaited,
    /// The same, and the pod was pending while Quorate was down.
    QuorateWasDown,
    /// The replica has waited, and the primary could have been ready first. This is a fault.
    Overtaken,
}

impl World<'_> {
    /// Call this when the member has just got its node.
    pub(super) fn cause_of_loss(&self, member: usize) -> Cause {
        let others = (0..self.members.len()).filter(|other| *other != member);
        let current: Vec<usize> = others.filter(|other| self.database.is_current(*other)).collect();
        if self.database.is_current(member) || (0..self.members.len()).any(|it| self.runs(it)) {
            return Cause::StoppedDuringStart;
        }
        let obstacles = current.iter().map(|primary| self.obstacle_of(*primary, member));
        match obstacles.max() {
            Some(Cause::Overtaken) => self.excuse_of(member).unwrap_or(Cause::Overtaken),
            obstacle => obstacle.unwrap(),
        }
    }

    /// Why the replica need not let a primary go first that could.
    fn excuse_of(&self, replica: usize) -> Option<Cause> {
        let life = &self.members[replica];
        if !life.has_waited {
            return Some(if life.saw_outage { Cause::QuorateWasDown } else { Cause::NeverWaited });
        }
        (self.end_of_wait(replica) <= self.site.ago(0)).then_some(Cause::WaitEnded)
    }

    /// The end that the annotation of the member's pod announces.
    pub(super) fn end_of_wait(&self, member: usize) -> Option<Timestamp> {
        let text = self.pod(member)?.metadata.annotations.get("quorate.dev/wait")?;
        let wait: Value = serde_json::from_str(text).unwrap();
        Some(wait["until"].as_str().unwrap().parse().unwrap())
    }

    /// Why the primary cannot be ready before the replica, or else `Overtaken`.
    fn obstacle_of(&self, primary: usize, replica: usize) -> Cause {
        let life = &self.members[primary];
        let pod = self.pod(primary);
        if life.host.is_some_and(|host| !self.hosts[host].is_on) {
            return Cause::HostLost;
        }
        if pod.is_none_or(|pod| pod.metadata.deletion_timestamp.is_some()) {
            let is_held_back = replica < primary || !(0..primary).all(|lower| self.runs(lower));
            let is_ordered = self.day.starts_in_order && is_held_back;
            return if is_ordered { Cause::Ordered } else { Cause::Overtaken };
        }
        if life.host.is_some() && self.site.now.since(life.bound_at) >= START_MAX {
            Cause::SlowStart
        } else if life.host.is_none() && !self.fits(primary, Some(replica)) {
            Cause::NoRoom
        } else if life.has_waited {
            Cause::BothWaited
        } else {
            Cause::Overtaken
        }
    }

    /// Whether a host takes a pending member, if the member `without` were not there.
    pub(super) fn fits(&self, member: usize, without: Option<usize>) -> bool {
        let zone = |host: usize| &self.day.hosts[host].0[..1];
        (0..self.hosts.len()).any(|host| {
            let there = (0..self.members.len()).filter(|other| Some(*other) != without);
            let there = there.filter(|other| self.members[*other].host == Some(host)).count();
            self.hosts[host].takes_pods()
                && (!self.day.has_zonal_volumes || zone(host) == zone(member))
                && (there as u32 + 1) * MEMBER_CPUS <= self.day.hosts[host].1
        })
    }
}
