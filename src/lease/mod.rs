//! Leader election as a pure state machine: who can write, until when, and which request comes
//! next. It follows client-go. [`election`] lists the differences.

mod election;
mod record;

pub(crate) use election::LeaseCall;
pub use election::{Election, ElectionSettings, ElectionStep, LeaseAnswer, LeaseRequest};
pub use record::Draft;
pub(crate) use record::{Lease, LeaseEpoch, Record, Term};

#[cfg(test)]
mod tests;
