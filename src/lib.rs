//! Quorate: a Kubernetes scheduler for databases.
//!
//! To add your own filter or score, implement it with the module [`plugin`], and call [`main`] from
//! your `main`. The result is the whole program, with your plugin.
//!
//! The other modules are internal, and hidden from these pages. They form seven layers, each of
//! which uses only the earlier ones. `ARCHITECTURE.md` describes them.

// 1. Objects: the values and the protocols of Kubernetes.

#[doc(hidden)]
pub mod api;
#[doc(hidden)]
pub mod lease;
#[doc(hidden)]
pub mod model;
#[doc(hidden)]
pub mod steps;
#[doc(hidden)]
pub mod watch;

// 2. Cluster: which pods form a database, where they run, and which failures stop them.

#[doc(hidden)]
pub mod cache;
#[doc(hidden)]
pub mod config;
#[doc(hidden)]
pub mod groups;
#[doc(hidden)]
pub mod placement;
#[doc(hidden)]
pub mod snapshot;

// 3. Scheduling: the node of a pod, and whether it waits, preempts or moves.

#[doc(hidden)]
pub mod framework;
mod moves;
#[doc(hidden)]
pub mod plugins;
#[doc(hidden)]
pub mod queue;
mod safety;
#[doc(hidden)]
pub mod scheduler;
mod waiting;

// 4. Analysis: answers about a cluster that change nothing.

#[doc(hidden)]
pub mod analysis;

// 5. Daemon: the scheduler as a process, and its connections.

#[cfg(feature = "kubernetes")]
#[doc(hidden)]
pub mod kubernetes;
#[doc(hidden)]
pub mod process;

// 6. Simulator: the same code on files and a virtual clock, and the kit for authors of plugins.

#[doc(hidden)]
pub mod faults;
#[doc(hidden)]
pub mod offline;
pub mod plugin;
#[doc(hidden)]
pub mod sim;
#[doc(hidden)]
pub mod testing;

// 7. Commands: what a user types and reads.

#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod report;

// Each layer may use these.

#[doc(hidden)]
pub mod metrics;
#[doc(hidden)]
pub mod planted;
#[doc(hidden)]
pub mod telemetry;

#[doc(inline)]
pub use cli::main;
