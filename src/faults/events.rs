//! What is under way in a run: messages, calls and what others do.

use std::time::Duration;

use super::act::Act;
use super::checker::PostId;
use super::messages::Message;
use crate::api::Kind;
use crate::lease;
use crate::model::Instant;
use crate::process::Ask;
use crate::scheduler::{Effect, EffectId, Op, Reply};

/// One life of one process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Who {
    pub seat: usize,
    pub incarnation: u32,
}

/// A call on its way.
#[derive(Clone, Debug)]
pub struct CallInFlight {
    pub who: Who,
    pub id: EffectId,
    pub op: Op,
    pub post: Option<PostId>,
    pub admission: Admission,
    /// What becomes of its answer.
    pub fate: CallFate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallFate {
    Answered,
    /// Carried out, and nobody hears of it.
    Lost,
    /// Carried out, and answered with an error.
    Hidden,
    /// Answered with an error, and carried out after that.
    AnsweredEarly,
    /// Carried out, and the answer cannot be read.
    Corrupt,
    /// Not carried out.
    Refused(u16, Option<Duration>),
}

pub enum WorldEvent {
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
    /// The seat whose process has to be awake for it.
    pub fn seat(&self) -> Option<usize> {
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

/// What a webhook says to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    NotAsked,
    Admitted,
    Denied,
}

/// An open watch.
#[derive(Debug)]
pub struct Stream {
    pub who: Who,
    pub kind: Kind,
    pub ticket: u64,
    pub replica: usize,
    /// Everything up to here has been shown.
    pub position: u64,
    /// A streaming list that waits for the watch cache to come so far, and no longer than until.
    pub waits_for: Option<(u64, Instant)>,
    pub ends_at: Instant,
    /// Lines do not overtake each other.
    pub last_arrival: Instant,
    /// Nothing is shown any more, and the connection stays.
    pub silent: bool,
}
