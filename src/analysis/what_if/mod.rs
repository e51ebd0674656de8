//! What happens if nodes fail or are drained.

mod draining;
mod losses;
mod recovery;
mod waits;

pub(crate) use draining::drain_with_waits;
pub use draining::{DrainReport, DrainStep, DrainedNode, drain};
pub use losses::{Loss, LossError};
pub(crate) use losses::{declared, if_lost, lost_hosts};
pub(crate) use recovery::{LostMember, Recovery, recovery};
pub(crate) use waits::DrainWaits;
