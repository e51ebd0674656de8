//! The list and watch protocol as a pure state machine, for the daemon and the simulations: pages,
//! streaming lists, bookmarks, expired versions, new lists and staleness.

mod audit;
mod backoff;
mod batch;
mod failure;
mod ledger;
mod messages;
mod protocol;

pub(crate) use audit::{Audit, AuditStep, Auditor, CacheComparison, CacheDifference};
pub(crate) use batch::Batch;
pub(crate) use failure::Failure;
pub use messages::StreamEvent;
pub(crate) use messages::{Page, Request};
pub(crate) use protocol::SILENCE_MAX;
pub use protocol::{Watch, WatchStep};

#[cfg(test)]
mod tests;
