//! Says how a hold behaves. That depends on its purpose, and on whether it is at a new volume.
//!
//! A hold is *at a new volume* while its member has or is getting a volume on the held node, and
//! has not run there yet. That can happen to a hold of any purpose. For example, a move gives its
//! member a new claim, and the hold of the move then keeps the only place where the member can run.
//! The purpose alone would let such a hold yield or end too early, so ask `Hold::properties`.

use crate::api::hold::Purpose;

/// How a hold behaves.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Properties {
    // The purpose alone decides these.
    /// The hold begins for a pod that exists already, and not for a successor.
    pub is_for_pending: bool,
    /// The hold begins when the member's node is chosen, and takes a turn in the line for holds.
    pub is_for_binding: bool,
    /// The hold may be raised, so that it keeps out higher priorities too.
    pub may_be_raised: bool,
    /// The hold may take over the pod of another such hold, whose member has just been bound.
    pub shares_pod: bool,
    /// After the attempt has failed, a hold for a start on the same node may replace this one.
    pub is_of_one_attempt: bool,
    /// The hold gives up its room while Quorate checks another pod's binding to the same node.
    pub yields_to_bindings: bool,
    /// The node is closed, and the member is tried first when the node opens.
    pub awaits_node: bool,
    /// See [`Purpose::awaits_controller`].
    pub awaits_controller: bool,
    /// No limit refuses the hold, and it fails unless it keeps out all pods that want the room.
    pub is_essential: bool,
    /// A new leader takes the hold over from its pod.
    pub is_adopted: bool,

    // A new volume overrides the purpose in these.
    /// The room is not free yet. The hold keeps out only kube-scheduler's pods, because Quorate's
    /// own queue already serves the older pod first.
    pub awaits_departures: bool,
    /// The hold keeps the room only while the member still fits there.
    pub must_fit: bool,
    /// Which of the holds that must fit gets the room, if a node has too little for all of them.
    pub precedence: Precedence,
    /// The hold stays while Quorate binds the member, whichever scheduler its next pod will name.
    pub stays_during_binding: bool,

    // Only a hold at a new volume has these.
    /// The hold stays for the volume after its purpose has ended.
    pub outlasts_purpose: bool,
    /// kube-scheduler must know of each pod that Quorate binds to the node, or it could give away
    /// the same room. So each such pod gets a hold, and the volume waits for those without one.
    pub secures_whole_node: bool,
    /// Only pods that are sure to stay on the node can take the member's room. The room of any
    /// other pod can be free at any moment, and kube-scheduler would then fill it at once.
    pub yields_only_to_staying_pods: bool,
}

/// What a member loses with its held room. `counting.rs` orders the holds by this.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Precedence {
    /// The member restarts on the node, or has chosen it.
    #[default]
    Ordinary,
    /// The member's volume is on the node, but has no data yet.
    NewVolume,
    /// The member waits for the node to open, and could take another node.
    ClosedNode,
    /// The member waits for a safer node, and wants this one only if none comes.
    Fallback,
}

impl Properties {
    /// How a hold of this purpose behaves unless it is at a new volume. This is for code that has
    /// no `Hold`. A new purpose needs an arm here, and an end in `Scheduler::end_of`.
    pub(super) fn of(purpose: Purpose) -> Self {
        let usual = Self {
            is_adopted: true,
            awaits_controller: purpose.awaits_controller(),
            ..Self::default()
        };
        match purpose {
            Purpose::Preemption => Self { is_for_pending: true, is_of_one_attempt: true, ..usual },
            Purpose::Volume => Self {
                is_for_pending: true,
                is_for_binding: true,
                may_be_raised: true,
                shares_pod: true,
                is_of_one_attempt: true,
                stays_during_binding: true,
                ..usual
            },
            Purpose::Binding => Self {
                is_for_pending: true,
                is_for_binding: true,
                is_of_one_attempt: true,
                yields_to_bindings: true,
                stays_during_binding: true,
                ..usual
            },
            Purpose::Start => Self {
                is_for_pending: true,
                awaits_node: true,
                must_fit: true,
                precedence: Precedence::ClosedNode,
                ..usual
            },
            Purpose::Wait => Self {
                is_for_pending: true,
                yields_to_bindings: true,
                must_fit: true,
                precedence: Precedence::Fallback,
                ..usual
            },
            Purpose::Backlog => Self { is_for_pending: true, awaits_departures: true, ..usual },
            Purpose::Restart => Self { must_fit: true, ..usual },
            Purpose::Move => Self { is_essential: true, ..usual },
            // This is only the second pod of another hold, and a new leader adopts that hold.
            Purpose::Overlap => Self { is_for_pending: true, is_adopted: false, ..usual },
        }
    }

    /// How the same hold behaves at a new volume.
    pub(super) fn at_new_volume(self) -> Self {
        Self {
            awaits_departures: false,
            must_fit: true,
            precedence: Precedence::NewVolume,
            stays_during_binding: true,
            outlasts_purpose: true,
            secures_whole_node: true,
            yields_only_to_staying_pods: true,
            ..self
        }
    }
}
