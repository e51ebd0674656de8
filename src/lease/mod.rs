//! Leader election as a pure state machine: who can write, until when, and which request comes
//! next. It follows client-go. [`election`] lists the differences.

mod election;
mod record;

pub use election::{
    Election, ElectionSettings, ElectionStep, JITTER_PERCENT_MAX, LeaseAnswer, LeaseCall,
    LeaseRequest,
};
pub use record::{Draft, Lease, LeaseEpoch, Record, Term};

#[cfg(test)]
mod tests;
