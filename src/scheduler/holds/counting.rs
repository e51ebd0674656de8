//! Decides which holds are *counted*: Quorate's snapshot then reserves their room.
//!
//! Counting every hold would be simpler. But if a node has room for one of two members, each hold
//! would keep the other member out, and neither would start. So the holds take their room in turn,
//! and one that must fit gets it only if its member fits beside the members before it.

use std::cmp::Reverse;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::hold::Hold;
use super::properties::Precedence;
use crate::cache::Cache;
use crate::model::{Instant, Str};
use crate::snapshot::PodInfo;

/// A hold's turn to take its room. In this enum and the next two, an earlier variant goes first.
/// Within a variant, the fields decide in their order.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// The member wants this node. A higher priority goes first, because it could preempt anyway.
    Wanted { priority: Reverse<i32>, reason: Reason },
    /// The member hopes for a safer node, so even a lower priority that wants this one goes first.
    Fallback { priority: Reverse<i32>, member: MemberState },
}

/// Why a member wants the node. This orders the holds of one priority.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    /// The member restarts on the node, or has chosen it.
    Ordinary(MemberState),
    /// A new volume has no data yet, so a member that restarts goes first. Of two new volumes, the
    /// one with the older hold goes first.
    NewVolume { member: MemberState, since: Instant },
    /// The member only waits for the node to open, and may yet take another one.
    ClosedNode(MemberState),
}

/// Orders the holds of one priority and reason. A member with a pod can use the room sooner than
/// one without. A member that has lost its room goes last, or it would take the room of another.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MemberState {
    Present,
    Absent,
    DisplacedAndPresent,
    DisplacedAndAbsent,
}

/// Reserves each hold's room in the snapshot, unless a pod of its member already has that room, or
/// the member no longer fits. With `skips_untouched`, the holds on nodes that have not changed
/// since the last count stay as they are.
pub(super) fn count<'a>(
    holds: impl Iterator<Item = &'a mut Hold>,
    cache: &mut Cache,
    skips_untouched: bool,
) {
    let touched = cache.snapshot.take_touched();
    let nodes = cache.snapshot.nodes();
    let is_due = |hold: &&mut Hold| {
        !skips_untouched || nodes.find(&hold.room.node).is_none_or(|node| touched.contains(node))
    };
    let mut holds: Vec<&mut Hold> = holds.filter(is_due).collect();
    holds.sort_by_cached_key(|hold| Rank::of(hold, cache));

    let mut ahead_by_node: FxHashMap<Str, Vec<Arc<PodInfo>>> = FxHashMap::default();
    for hold in holds {
        let ahead = ahead_by_node.entry(hold.room.node.clone()).or_default();
        let was_displaced = hold.is_displaced;
        let is_counted = take_turn(hold, ahead, cache);
        hold.set_counted(is_counted, &mut cache.snapshot);
        // The hold has another rank now, so the next count of its node can end differently.
        if hold.is_displaced != was_displaced {
            cache.snapshot.touch(&hold.room.node);
        }
        // The room is still taken, so no pod that waits for it needs to be tried again.
        if is_counted || hold.has_heir_on_node(cache) {
            hold.freed = None;
        }
    }
}

/// Returns whether a hold is counted. `ahead` has the members that must fit on the same node and
/// have got their room in earlier turns. The hold's member joins them if it is such a member too.
fn take_turn(hold: &mut Hold, ahead: &mut Vec<Arc<PodInfo>>, cache: &Cache) -> bool {
    if hold.properties().awaits_departures {
        return false;
    }
    // The snapshot counts the member's old or new pod, so a hold would reserve the room twice.
    let is_member_on_node =
        hold.is_on_node(&hold.room.predecessor, &cache.snapshot) || hold.has_heir_on_node(cache);
    if !hold.properties().must_fit {
        return !is_member_on_node;
    }

    if is_member_on_node {
        // A member keeps its turn while it is being bound, or a later hold would undo that binding.
        if let Some(heir) = hold.heir(cache)
            && heir.node_name.is_empty()
            && hold.is_on_node(&heir.uid, &cache.snapshot)
        {
            ahead.push(heir.clone());
        }
        return false;
    }

    if hold.fits_beside(ahead, cache) {
        ahead.push(hold.model.clone());
        hold.is_displaced = false;
        return true;
    }
    // Only real pods displace a member. If it has merely yielded to other holds, it keeps its rank.
    if !hold.is_displaced {
        hold.is_displaced = !hold.fits_beside(&[], cache);
    }
    false
}

impl Rank {
    fn of(hold: &Hold, cache: &Cache) -> Self {
        let priority = Reverse(hold.model.template.priority);
        let member = MemberState::of(hold, cache);
        let reason = match hold.properties().precedence {
            Precedence::Ordinary => Reason::Ordinary(member),
            Precedence::NewVolume => Reason::NewVolume { member, since: hold.since },
            Precedence::ClosedNode => Reason::ClosedNode(member),
            Precedence::Fallback => return Self::Fallback { priority, member },
        };
        Self::Wanted { priority, reason }
    }
}

impl MemberState {
    fn of(hold: &Hold, cache: &Cache) -> Self {
        match hold.heir(cache) {
            Some(_) if hold.is_displaced => Self::DisplacedAndPresent,
            None if hold.is_displaced => Self::DisplacedAndAbsent,
            Some(_) => Self::Present,
            None => Self::Absent,
        }
    }
}
