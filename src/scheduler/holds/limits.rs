//! How many holds there may be, and which one gives way at the limit.
//!
//! Holds for bindings last seconds, and each new member needs one. The others can last for many
//! minutes. So each kind has its own share, and neither can use up that of the other.

use std::time::Duration;

use super::hold::Hold;
use super::{HoldKey, Holds, key_of};
use crate::api::hold::Purpose;
use crate::model::{Instant, Str};
use crate::snapshot::PodInfo;

/// The most pods of holds, including the second ones of holds that overlap with a leaving pod: both
/// shares, the spare holds for preemption, and two for each of 16 moves.
pub(super) const PODS_MAX: usize = FOR_BINDINGS.all + FOR_OTHERS.all + SPARE_FOR_PREEMPTION + 32;
const FOR_BINDINGS: Share = Share { all: 128, crowded_from: 96 };
const FOR_OTHERS: Share = Share { all: 208, crowded_from: 128 };
/// The most of a share for the members of one namespace.
const OF_NAMESPACE_MAX: usize = 64;
const OF_NAMESPACE_IF_CROWDED_MAX: usize = 8;
/// Preemption may exceed each limit by so many, because it evicts pods in vain without a hold.
const SPARE_FOR_PREEMPTION: usize = 16;
/// After this time, a hold for a binding gives way to any member that waits for one. Cloud disks
/// take seconds, so its volume is probably stuck, and would keep the hold for ten minutes.
const TURN: Duration = Duration::from_secs(60);

struct Share {
    all: usize,
    /// With so many holds, the rest is left to the namespaces that have only a few.
    crowded_from: usize,
}

/// Whether a new hold is within the limits.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Slot {
    Free,
    /// It is once this hold has ended.
    InPlaceOf(HoldKey),
    NamespaceIsFull,
    ClusterIsFull,
}

impl Holds {
    pub(super) fn slot_for(&self, pod: &PodInfo, purpose: Purpose, now: Instant) -> Slot {
        let spare = match purpose {
            Purpose::Move => return Slot::Free,
            Purpose::Preemption => SPARE_FOR_PREEMPTION,
            _ => 0,
        };
        let share = if purpose.is_for_binding() { FOR_BINDINGS } else { FOR_OTHERS };
        let shares = |hold: &&Hold| hold.room.purpose.is_for_binding() == purpose.is_for_binding();
        let all = self.table.values().filter(shares);
        let own = self.of_namespace(&pod.key.namespace).filter(shares);

        let count = all.clone().count();
        let is_crowded = count >= share.crowded_from;
        let own_max = if is_crowded { OF_NAMESPACE_IF_CROWDED_MAX } else { OF_NAMESPACE_MAX };
        if own.clone().count() >= own_max + spare {
            first_to_give_way(own, pod, purpose, now).map_or(Slot::NamespaceIsFull, Slot::InPlaceOf)
        } else if count >= share.all + spare {
            first_to_give_way(all, pod, purpose, now).map_or(Slot::ClusterIsFull, Slot::InPlaceOf)
        } else {
            Slot::Free
        }
    }

    /// Whether preemption for a pod should wait until earlier ones of its namespace free a hold.
    pub(in crate::scheduler) fn is_busy_for(&self, pod: &PodInfo, now: Instant) -> bool {
        let mut beside = self.of_namespace(&pod.key.namespace);
        let slot = self.slot_for(pod, Purpose::Preemption, now);
        matches!(slot, Slot::NamespaceIsFull | Slot::ClusterIsFull)
            && beside.clone().all(|hold| hold.room.member != pod.key)
            && beside.any(|hold| hold.room.purpose == Purpose::Preemption)
    }

    /// Whether there is room for holds that members can do without.
    pub(super) fn is_half_free(&self, namespace: &Str) -> bool {
        let lasts = |hold: &&Hold| !hold.room.purpose.is_for_binding();
        self.table.values().filter(lasts).count() < FOR_OTHERS.crowded_from / 2
            && self.of_namespace(namespace).filter(lasts).count() < OF_NAMESPACE_MAX / 2
    }
}

/// The oldest hold of the lowest priority that gives way to a new one. A member that has left its
/// node, for a restart or a move, never loses its hold.
fn first_to_give_way<'a>(
    holds: impl Iterator<Item = &'a Hold>,
    pod: &PodInfo,
    purpose: Purpose,
    now: Instant,
) -> Option<HoldKey> {
    let gives_way = |hold: &&Hold| {
        let is_lower = hold.model.template.priority < pod.template.priority;
        match hold.room.purpose {
            Purpose::Volume | Purpose::Binding => is_lower || hold.changed.plus(TURN) <= now,
            Purpose::Preemption | Purpose::Wait | Purpose::Start => {
                is_lower && purpose == Purpose::Preemption
            }
            Purpose::Restart | Purpose::Move | Purpose::Overlap => false,
        }
    };
    let first =
        holds.filter(gives_way).min_by_key(|hold| (hold.model.template.priority, hold.changed));
    first.map(|hold| key_of(&hold.room))
}
