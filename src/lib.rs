//! Quorate: a Kubernetes scheduler for databases.
//!
//! To add your own filter or score, implement it with the module [`plugin`], and call [`main`] from
//! your `main`. The result is the whole program, with your plugin.
//!
//! The other modules are private. They form seven layers, each of which uses only the earlier
//! ones. `ARCHITECTURE.md` describes them.

#![warn(unreachable_pub)]
// Without the daemon, much of its core has no caller. The default build finds what is dead.
#![cfg_attr(not(feature = "kubernetes"), allow(dead_code, unused_imports))]

// 1. Objects: the values and the protocols of Kubernetes.

mod api;
mod lease;
mod model;
mod steps;
mod watch;

// 2. Cluster: which pods form a database, where they run, and which failures stop them.

mod cache;
mod config;
mod groups;
mod placement;
mod snapshot;

// 3. Scheduling: the node of a pod, and whether it waits, preempts or moves.

mod framework;
mod moves;
mod plugins;
mod queue;
mod safety;
mod scheduler;
mod waiting;

// 4. Analysis: answers about a cluster that change nothing.

mod analysis;

// 5. Daemon: the scheduler as a process, and its connections.

#[cfg(feature = "kubernetes")]
mod kubernetes;
mod process;

// 6. Simulator: the same code on files and a virtual clock, and the kit for authors of plugins.

mod faults;
mod offline;
pub mod plugin;
mod sim;
mod testing;

// 7. Commands: what a user types and reads.

mod cli;
mod report;

// Each layer may use these.

mod metrics;
mod planted;
mod telemetry;

#[doc(hidden)]
pub mod internal;

pub use cli::main;
