//! The simulator: runs the scheduler with a virtual clock and a model of the API server.

pub mod agenda;
mod anew;
pub mod api_server;
pub(crate) mod bench;
pub(crate) mod capacity;
pub mod compare;
pub(crate) mod controllers;
pub mod core_bench;
pub mod databases;
pub mod error;
pub mod exact;
pub mod experiment;
pub(crate) mod input;
pub(crate) mod manifests;
pub(crate) mod moves;
mod new_node;
pub mod placer;
pub(crate) mod probe;
pub mod report;
pub mod rules;
pub mod scaling;
pub mod shapes;
pub mod simulation;
mod spread;
pub(crate) mod strategy;
pub(crate) mod summary;
pub(crate) mod sweep;
pub(crate) mod tables;
#[cfg(test)]
mod tests;
pub(crate) mod timeline;
pub mod volumes;
pub mod workloads;
pub mod world;
