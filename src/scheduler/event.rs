//! The scheduler's inputs: changes of watched objects, and replies to its API calls.

use serde::{Deserialize, Serialize};

use super::effect::{EffectId, Outcome};
use crate::api;
use crate::api::{Change, Kind, ObjectChange, Watched};
use crate::lease::Term;
use crate::model::Str;
use crate::snapshot::ExtenderAnswer;
use crate::watch::Audit;

/// An input to the scheduler's state machine.
///
/// Events about one kind of object arrive in the API server's order. A relist arrives as the
/// upserts and deletes that lead from the last known state to the listed state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    Object(ObjectChange),
    /// One step of an audit, which compares the cache with a consistent list of one kind of object.
    Audit {
        kind: Kind,
        audit: Audit,
    },
    /// Whether the objects of a kind of admission may be missing or out of date. While they may,
    /// nobody knows whether a new pod would be admitted.
    Unread {
        kind: Kind,
        is_unread: bool,
    },
    /// Every kind that scheduling needs has been listed once. No pod is scheduled before this
    /// event.
    Synced,
    /// The term for which this replica has won or renewed the leader lease. None if it is not the
    /// leader. Without leader election, this event is never sent, and writing is always allowed.
    Lease(Option<Term>),
    Reply(Reply),
}

impl Event {
    /// The event for an object that was created or updated.
    pub fn upsert<T: Watched>(object: T) -> Self {
        Change::upsert(object).into()
    }
}

impl<T: Watched> From<Change<T>> for Event {
    fn from(change: Change<T>) -> Self {
        Self::Object(change.into())
    }
}

/// The result of one API call that the scheduler has requested.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Reply {
    pub id: EffectId,
    pub outcome: Outcome,
    /// The pod in the response to a GET or to a status patch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod: Option<Box<api::Pod>>,
    /// Why the call failed, in the words of the API server.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub message: Str,
    /// The nodes that extenders have accepted and refused, if the call was a request to extenders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extenders: Option<Box<ExtenderAnswer>>,
}

impl Reply {
    /// An answer that carries nothing but its outcome.
    pub fn new(id: EffectId, outcome: Outcome) -> Self {
        Self { id, outcome, pod: None, message: Str::default(), extenders: None }
    }

    /// A human-readable reason why the call failed.
    pub(super) fn cause(&self) -> String {
        match self.outcome {
            Outcome::Refused { .. } if !self.message.is_empty() => self.message.to_string(),
            Outcome::Refused { code, .. } => format!("the API server answered with code {code}"),
            _ => "the API server could not be reached".to_owned(),
        }
    }
}
