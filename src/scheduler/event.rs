//! What the scheduler is told: changes of watched objects and answers to effects.

use serde::{Deserialize, Serialize};

use super::effect::{EffectId, Outcome};
use crate::api;
pub use crate::api::{Change, Kind, ObjectChange, Watched};
use crate::lease::Term;
use crate::model::Str;
use crate::snapshot::ExtenderAnswer;
pub use crate::watch::Audit;

/// Something that happened outside the core.
///
/// The order of events of one kind is the order of the API server. A relist reaches the core as the
/// upserts and deletes that lead from the last known state to the listed one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Event {
    Object(ObjectChange),
    /// A part of a consistent list of a kind, with which the cache is compared.
    Audit {
        kind: Kind,
        audit: Audit,
    },
    /// Every kind has been listed once. Nothing is decided before this.
    Synced,
    /// The lease is ours for this term, won or renewed; none while it is not. A shell that elects
    /// no leader never sends this, and the scheduler assumes that it is the only one.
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

/// The answer to one effect.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Reply {
    pub id: EffectId,
    pub outcome: Outcome,
    /// The pod that the answer carried: of a GET, or of a status patch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod: Option<Box<api::Pod>>,
    /// Why the call failed, in the words of the API server.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub message: Str,
    /// The answer to a question to extenders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extenders: Option<Box<ExtenderAnswer>>,
}

impl Reply {
    /// An answer that carries nothing but its outcome.
    pub fn new(id: EffectId, outcome: Outcome) -> Self {
        Self { id, outcome, pod: None, message: Str::default(), extenders: None }
    }

    /// Why the call has failed, for people.
    pub(super) fn cause(&self) -> String {
        match self.outcome {
            Outcome::Refused { .. } if !self.message.is_empty() => self.message.to_string(),
            Outcome::Refused { code, .. } => format!("the API server answered with code {code}"),
            _ => "the API server could not be reached".to_owned(),
        }
    }
}
