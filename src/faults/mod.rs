//! Simulation with faults: the scheduler as the daemon runs it, a model of the API server that
//! fails in every way we know, and a checker that looks at every step.
//!
//! A seed determines a whole run. First faults occur, then they end, and then the scheduler has to
//! recover completely.

mod act;
mod actors;
mod admission;
mod aiming;
mod budgets;
mod campaign;
mod checker;
mod checks;
mod claims;
mod clock;
mod controllers;
mod dice;
mod disks;
mod drains;
mod election;
mod events;
mod extender;
mod fault;
mod hazards;
mod history;
mod holds;
mod host;
mod lease;
mod meetings;
mod messages;
mod mirror;
mod model;
mod network;
mod outcome;
mod plan;
mod pods;
mod quiet;
mod repair;
mod replays;
mod replica;
mod rival;
mod rival_memory;
mod run;
mod scene;
mod shrink;
mod storage;
mod strains;
mod streams;
mod strikes;
mod tenant;
#[cfg(test)]
mod tests;
mod timed;
mod trace;
mod upgrade;
mod waits;
mod workloads;
mod world;

pub(crate) use campaign::{
    BrokenSeed, Campaign, CampaignMode, CampaignReport, SCHEMA, Tallies, Violation,
};
pub(crate) use checks::{CheckCounts, IdleCheck};
pub use fault::FAULTS;
pub(crate) use fault::{Fault, FaultSet};
pub(crate) use meetings::Meetings;
pub use model::{ApiModel, WatchedChange};
pub(crate) use outcome::RepairCounts;
pub(crate) use world::Setup;
