//! The list and watch protocol as a pure state machine, for the daemon and the simulations: pages,
//! streaming lists, bookmarks, expired versions, new lists and staleness.

mod audit;
mod backoff;
mod batch;
mod failure;
mod ledger;
mod messages;
mod protocol;

pub use audit::{Audit, AuditStep, Auditor, CacheComparison, CacheDifference};
pub use backoff::{DELAY_MAX, DELAY_MIN, UNREACHABLE_DELAY_MAX};
pub use batch::Batch;
pub use failure::Failure;
pub use messages::{Page, Request, StreamEvent};
pub use protocol::{PAGE_LIMIT, RELIST_AFTER, Reached, SILENCE_MAX, Watch, WatchStep};

#[cfg(test)]
mod tests;
