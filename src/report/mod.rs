//! Renders results for people. The analysis decides what is true; this module decides how it reads.

mod assumptions;
mod audit_v1;
mod caveats;
mod check;
mod comparison;
mod drain;
mod fix;
mod grid;
mod headline;
mod invocation;
mod junit;
mod outline;
mod overview;
pub mod page;
mod plan;
mod recovery;
mod sarif;
mod screen;
mod simulation;
mod steps;
mod table;
pub(crate) mod timeline;
mod why;

pub(crate) use assumptions::assumptions_text;
pub(crate) use audit_v1::audit_v1;
pub(crate) use check::{AdvisedCheck, advised_text};
pub use check::{Check, CheckState, check_text};
pub use drain::drain_text;
pub(crate) use fix::fixes_outline;
pub use fix::{Fix, fixes_text};
pub use headline::headline;
pub(crate) use headline::headline_now;
pub use invocation::Invocation;
pub use junit::junit;
pub(crate) use junit::junit_failing_on;
pub use overview::{Overview, if_lost_text};
pub(crate) use plan::PlanCall;
pub use plan::PlanText;
pub(crate) use recovery::recovery_text;
pub use sarif::sarif;
pub use screen::{Screen, Tone};
pub(crate) use simulation::{exposed_databases, placements_text, simulation_verdict};
#[cfg(feature = "kubernetes")]
pub(crate) use steps::sentence;
pub use table::table;
pub use why::{Detail, waiting_text};
