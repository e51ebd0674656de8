//! The daemon as a pure state machine: everything between the decoded event of a watch and the
//! request that is sent.
//!
//! ```text
//!  answers to lists and watches ─▶ Feed, one a kind ─▶ Delivery ─▶ Process ─▶ effects
//!                ▲                       │                         ▲   │
//!                └────── requests ◀──────┘      answers, the lease ┘   └─▶ Reports
//! ```
//!
//! `kubernetes/` runs each part where it belongs, on sockets and real time; `faults/` runs the same
//! parts on a simulated network.

mod admission;
mod backlog;
mod calls;
mod feed;
mod machine;
mod reports;
mod series;
#[cfg(test)]
mod tests;

pub(crate) use backlog::{PendingEvent, PolicyPatch, ReportJob, Statement, Written};
pub(crate) use calls::CallSlots;
pub(crate) use feed::{Ask, Delivery, Feed, Heard, Purpose};
pub(crate) use machine::{Process, ProcessStep, Standing, Tap};
pub(crate) use reports::{Reports, WRITERS};
pub(crate) use series::{Action, Series};

use std::time::Duration;

use crate::model::Instant;
use crate::planted::{Bug, planted};
use crate::scheduler::Outcome;

/// Whether a call may still be sent.
pub(crate) fn may_leave(not_after: Instant, now: Instant) -> bool {
    now < not_after || planted(Bug::SendLate)
}

/// What an HTTP status says of a call that was not carried out, or may have been.
pub(crate) fn failure_of(code: u16, retry_after: Option<Duration>) -> Outcome {
    // From 500 on the API server, or a proxy before it, failed on the way.
    if code >= 500 && !planted(Bug::ServerErrorIsRefusal) {
        return Outcome::Unknown;
    }
    Outcome::Refused { code, retry_after }
}
