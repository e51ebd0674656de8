//! What a hold says about itself. A hold is a pod that never runs, and keeps room on a node for a
//! member. `docs/reference/holds.md` has the rules.

use std::time::Duration;

use super::Pod;
use crate::model::{PodKey, Str};

/// The key of the label, whose value names the scheduler, and the name of the scheduling gate.
pub(crate) const HOLD: &str = "quorate.dev/hold";
/// The member, as `namespace/name`.
pub(crate) const HELD_FOR: &str = "quorate.dev/held-for";
pub(crate) const HELD_NODE: &str = "quorate.dev/held-node";
pub(crate) const HELD_BECAUSE: &str = "quorate.dev/held-because";
/// The uid of the pod whose successor gets the room.
pub(crate) const HELD_AFTER: &str = "quorate.dev/held-after";
/// `true` if a StatefulSet is to create the successor.
pub(crate) const HELD_FOR_SET: &str = "quorate.dev/held-for-statefulset";
/// The annotations that a new leader reads.
pub(crate) const ANNOTATIONS: [&str; 5] =
    [HELD_FOR, HELD_NODE, HELD_BECAUSE, HELD_AFTER, HELD_FOR_SET];
/// The time from which the hold is left over. Each renewal moves it.
#[cfg(feature = "kubernetes")]
pub(crate) const HELD_UNTIL: &str = "quorate.dev/held-until";
/// The time of the last renewal.
pub(crate) const RENEWED: &str = "quorate.dev/renewed";

/// The namespace of holds if no flag names another one.
pub(crate) const DEFAULT_HOLD_NAMESPACE: &str = "quorate-holds";
/// The PriorityClass of raised holds if no flag names another one. The chart creates it.
pub(crate) const DEFAULT_HOLD_PRIORITY_CLASS: &str = "quorate";

/// No hold lasts longer, even if a pod never ends. The exception is that of an ordered volume.
pub(crate) const LIFETIME_MAX: Duration = Duration::from_secs(60 * 60);

/// Why room is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Pods of lower priority are leaving the node for the member.
    Preemption,
    /// The member is about to get a new volume, or waits for it.
    Volume,
    /// The member is about to be bound to room that pending pods of another scheduler could take.
    Binding,
    /// The member waits for this node, which is starting or closed for a while.
    Start,
    /// The member is created again, and a volume ties it to the node or its zone.
    Restart,
    /// The node is the target or the old place of a move.
    Move,
    /// The member waits for a safer node, and takes this one if none comes.
    Wait,
    /// The second pod of a hold. It has a lower priority, and lasts until the old pod is gone.
    Overlap,
}

/// How holds of one purpose behave. The numbers are the columns of [`Purpose::properties`].
pub(crate) struct Properties {
    name: &'static str,
    /// (1) The hold begins for a pod that exists already, and not for a successor.
    pub is_for_pending: bool,
    /// (2) It begins when the member's node is chosen, and takes a turn in the line for holds.
    pub is_for_binding: bool,
    /// (3) It may keep out higher priorities too, and the next member may reuse its pod.
    pub guards_new_volume: bool,
    /// (4) After the attempt has failed, a hold for a start on the same node may replace it.
    pub is_of_one_attempt: bool,
    /// (5) It keeps the room only while the member still fits there.
    pub must_fit: bool,
    /// (6) It yields to a pod that is being bound to the same node.
    pub is_fallback: bool,
    /// (7) Its node is closed, and the member is tried first when the node opens.
    pub awaits_node: bool,
    /// (8) The controller alone decides whether the next pod comes, and which scheduler it names.
    pub awaits_controller: bool,
    /// (9) No limit refuses it, and it fails unless it keeps out all pods that wait for the room.
    pub is_essential: bool,
    /// (10) A new leader takes it over from its pod.
    pub is_adopted: bool,
}

/// The room that a hold keeps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HeldRoom {
    pub member: PodKey,
    pub node: Str,
    pub purpose: Purpose,
    /// The uid of the pod whose successor gets the room. Empty if the member is pending already.
    pub predecessor: Str,
    /// Whether a StatefulSet is to create that successor. Holds of older releases do not say so.
    pub is_for_set: bool,
}

impl Purpose {
    pub(crate) const ALL: [Self; 8] = [
        Self::Preemption,
        Self::Volume,
        Self::Binding,
        Self::Start,
        Self::Restart,
        Self::Move,
        Self::Wait,
        Self::Overlap,
    ];

    /// A new purpose needs a row here, and an end in `Scheduler::end_of`.
    #[rustfmt::skip]
    pub(crate) fn properties(self) -> Properties {
        const Y: bool = true;
        const N: bool = false;
        let (name, row) = match self {
            //                                  1  2  3  4  5  6  7  8  9  10
            Self::Preemption => ("Preemption", [Y, N, N, Y, N, N, N, N, N, Y]),
            Self::Volume     => ("Volume",     [Y, Y, Y, Y, N, N, N, N, N, Y]),
            Self::Binding    => ("Binding",    [Y, Y, N, Y, N, N, N, N, N, Y]),
            Self::Start      => ("Start",      [Y, N, N, N, Y, N, Y, N, N, Y]),
            Self::Wait       => ("Wait",       [Y, N, N, N, Y, Y, N, N, N, Y]),
            Self::Restart    => ("Restart",    [N, N, N, N, Y, N, N, Y, N, Y]),
            Self::Move       => ("Move",       [N, N, N, N, N, N, N, N, Y, Y]),
            Self::Overlap    => ("Overlap",    [Y, N, N, N, N, N, N, N, N, N]),
        };
        let [is_for_pending, is_for_binding, guards_new_volume, is_of_one_attempt, must_fit,
            is_fallback, awaits_node, awaits_controller, is_essential, is_adopted] = row;
        Properties {
            name, is_for_pending, is_for_binding, guards_new_volume, is_of_one_attempt, must_fit,
            is_fallback, awaits_node, awaits_controller, is_essential, is_adopted,
        }
    }

    pub(crate) fn name(self) -> &'static str {
        self.properties().name
    }
}

impl HeldRoom {
    pub(crate) fn properties(&self) -> Properties {
        self.purpose.properties()
    }

    /// Room for a member whose pod exists already.
    pub(crate) fn for_pending(member: &PodKey, node: &Str, purpose: Purpose) -> Self {
        Self {
            member: member.clone(),
            node: node.clone(),
            purpose,
            predecessor: Str::default(),
            is_for_set: false,
        }
    }

    /// None if the pod lacks the annotations of a hold.
    pub(crate) fn of(pod: &Pod) -> Option<Self> {
        let annotation = |key: &str| pod.metadata.annotations.get(key);
        let (namespace, name) = annotation(HELD_FOR)?.split_once('/')?;
        let purpose = annotation(HELD_BECAUSE)?;

        Some(Self {
            member: PodKey::new(namespace, name),
            node: annotation(HELD_NODE)?.clone(),
            purpose: Purpose::ALL.into_iter().find(|known| *purpose == known.name())?,
            predecessor: annotation(HELD_AFTER).cloned().unwrap_or_default(),
            is_for_set: annotation(HELD_FOR_SET).is_some(),
        })
    }
}
