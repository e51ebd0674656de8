//! Databases on failure domains: which hosts die together, how many members a domain may have, and
//! what a placement risks.

mod answer;
mod at_stake;
mod availability;
mod census;
mod cluster;
mod completion;
mod domains;
mod gaps;
mod health;
mod infrastructure;
pub(crate) mod map;
mod map_health;
mod memo;
mod promoters;
mod quota;
pub(crate) mod risk;
mod serving;
mod standing;
mod stops;
#[cfg(test)]
mod tests;
mod units;
mod unknown_levels;

pub(crate) use answer::{Answer, Cause};
pub(crate) use at_stake::levels_at_stake;
pub(crate) use availability::State;
pub(crate) use census::{Census, Purpose};
pub(crate) use cluster::{ClusterStanding, PrimarySpread, Survey, Totals};
pub(crate) use completion::{Completion, MEMBERS_MAX, Room};
pub use domains::{FailureDomains, HOST, RACK, Topology, ZONE};
pub(crate) use domains::{LevelDomains, REGION, platforms};
pub(crate) use gaps::{Gap, askers, changed_by, overlays};
pub(crate) use health::{DownReason, Health};
pub(crate) use infrastructure::{Declaration, DeclaredDomain, InfrastructureError};
pub(crate) use map_health::{DatabaseHealth, MapHealth};
pub(crate) use memo::TopologyMemo;
pub(crate) use promoters::{OPERATOR_RUNS, OperatorPods, Promoter, Promoters, REPLACED_AFTER};
pub(crate) use quota::Quota;
pub(crate) use serving::{Serves, UnmetRequirement};
pub(crate) use standing::{DomainMembers, GroupStanding, LevelStanding, levels_of};
pub(crate) use stops::{Rating, Stop, Stops};
pub(crate) use units::{Unit, UnitKind, Units};
pub(crate) use unknown_levels::unknown_required_level;
