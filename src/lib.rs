//! Quorate: a Kubernetes scheduler for databases.
//!
//! The core is a pure state machine that the daemon and the simulators share. `ARCHITECTURE.md`
//! describes the modules and which of them may use which.

pub mod analysis;
pub mod api;
pub mod cache;
pub mod cli;
pub mod config;
pub mod faults;
pub mod framework;
pub mod groups;
#[cfg(feature = "kubernetes")]
pub mod kubernetes;
pub mod lease;
pub mod metrics;
pub mod model;
pub mod offline;
pub mod placement;
pub mod planted;
pub mod plugins;
pub mod process;
pub mod queue;
pub mod report;
pub mod scheduler;
pub mod sim;
pub mod snapshot;
pub mod steps;
pub mod telemetry;
pub mod testing;
pub mod watch;
