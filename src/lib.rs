//! Quorate: a Kubernetes scheduler for databases.
//!
//! To add your own filter or score, implement it with the module [`plugin`], and call [`main`] from
//! your `main`. The result is the whole program, with your plugin.
//!
//! The other modules are internal, and hidden from these pages. `ARCHITECTURE.md` describes them.

#[doc(hidden)]
pub mod analysis;
#[doc(hidden)]
pub mod api;
#[doc(hidden)]
pub mod cache;
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod config;
#[doc(hidden)]
pub mod faults;
#[doc(hidden)]
pub mod framework;
#[doc(hidden)]
pub mod groups;
#[cfg(feature = "kubernetes")]
#[doc(hidden)]
pub mod kubernetes;
#[doc(hidden)]
pub mod lease;
#[doc(hidden)]
pub mod metrics;
#[doc(hidden)]
pub mod model;
mod moves;
#[doc(hidden)]
pub mod offline;
#[doc(hidden)]
pub mod placement;
#[doc(hidden)]
pub mod planted;
pub mod plugin;
#[doc(hidden)]
pub mod plugins;
#[doc(hidden)]
pub mod process;
#[doc(hidden)]
pub mod queue;
#[doc(hidden)]
pub mod report;
mod safety;
#[doc(hidden)]
pub mod scheduler;
#[doc(hidden)]
pub mod sim;
#[doc(hidden)]
pub mod snapshot;
#[doc(hidden)]
pub mod steps;
#[doc(hidden)]
pub mod telemetry;
#[doc(hidden)]
pub mod testing;
mod waiting;
#[doc(hidden)]
pub mod watch;

#[doc(inline)]
pub use cli::main;
