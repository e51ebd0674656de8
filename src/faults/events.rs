//! The events that wait in the queue of a run: messages, calls, and the actions of other actors.

use std::time::Duration;

use super::act::Act;
use super::checker::PostId;
use super::messages::Message;
use crate::api::Kind;
use crate::lease;
use crate::model::Instant;
use crate::process::Ask;
use crate::scheduler::{Effect, EffectId, Op, Reply};

/// Identifies a process from its start to its end. A restart keeps the `seat` and increases the
/// `incarnation`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Who {
    pub seat: usize,
    pub incarnation: u32,
}

/// A call from a process to the API server that is in flight.
#[derive(Clone, Debug)]
pub(crate) struct CallInFlight {
    pub who: Who,
    pub id: EffectId,
    pub op: Op,
    pub post: Option<PostId>,
    pub admission: Admission,
    /// Whether the call is carried out, and what happens to its answer.
    pub fate: CallFate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallFate {
    Answered,
    /// The call is carried out, but its answer is lost.
    Lost,
    /// The call is carried out, but is answered with an error.
    Hidden,
    /// The call is answered with an error, and is carried out afterwards.
    AnsweredEarly,
    /// The call is carried out. The status of its answer arrives, but the pod in it cannot be read.
    Corrupt,
    /// The call is not carried out. The answer has this HTTP status and this `Retry-After`.
    Refused(u16, Option<Duration>),
}

pub(crate) enum WorldEvent {
    Turn(usize),
    Send(Who, Box<Effect>),
    Arrive(Box<CallInFlight>),
    Answer(Who, Box<Reply>, bool),
    GiveUp(Who, EffectId),
    Ask(Who, Kind, Ask),
    Stand(Who, Box<lease::LeaseCall>),
    Elect(Who, u64, Box<lease::LeaseAnswer>),
    Hear(Who, Kind, u64, Message),
    Apply(usize, u64),
    Bookmark(u64),
    Close(u64),
    Act(Act),
    Resume(usize),
    Start(usize),
}

impl WorldEvent {
    /// The number of the process that handles this event, which waits while that process is paused.
    /// Returns None for an event that no running process handles.
    pub(crate) fn seat(&self) -> Option<usize> {
        match self {
            Self::Turn(seat) => Some(*seat),
            Self::Send(who, ..)
            | Self::Answer(who, ..)
            | Self::GiveUp(who, _)
            | Self::Elect(who, ..)
            | Self::Hear(who, ..) => Some(who.seat),
            _ => None,
        }
    }
}

/// The verdict of an admission webhook on a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Admission {
    NotAsked,
    Admitted,
    Denied,
}

/// An open watch.
#[derive(Debug)]
pub(crate) struct Stream {
    pub who: Who,
    pub kind: Kind,
    pub ticket: u64,
    pub replica: usize,
    /// The revision up to which the watch has sent all events.
    pub position: u64,
    /// For a streaming list: the revision that the watch cache must reach first, and the time at
    /// which the list stops waiting. None once the list is sent, and for a plain watch.
    pub waits_for: Option<(u64, Instant)>,
    pub ends_at: Instant,
    /// When the line that was sent last arrives at the client. Later lines must not overtake it.
    pub last_arrival: Instant,
    /// Whether the watch sends nothing any more, although its connection stays open.
    pub silent: bool,
}
