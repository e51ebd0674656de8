//! The fewest moves after which no single failure stops a database.

mod crowding;
mod obstacles;
mod planner;
mod report;
#[cfg(feature = "kubernetes")]
mod running;
mod search;
mod steering;
#[cfg(test)]
mod tests;
mod trial;

use std::collections::BTreeMap;

pub use self::report::{AtRisk, Failures, Move, Plan, Remaining};
#[cfg(feature = "kubernetes")]
pub(crate) use self::running::RunningMove;
pub use self::steering::Schedulers;

use self::planner::Planner;
use self::report::PlanWriter;
use crate::analysis::audit::has_leader;
use crate::analysis::safety::Replay;
use crate::api;
use crate::groups::Preset;
use crate::placement::{ClusterStanding, FailureDomains, Topology};
use crate::snapshot::{Snapshot, View};

/// What is asked.
#[derive(Clone, Copy)]
pub struct PlanQuestion<'a> {
    /// The cluster as it is.
    pub view: &'a View<'a>,
    pub schedulers: Schedulers<'a>,
    pub topology: &'a Topology,
    /// Where the commands for each operator come from.
    pub presets: &'a [Preset],
    /// The pods as they are declared.
    pub pods: &'a [api::Pod],
    /// Only the databases of this namespace; none for all.
    pub namespace: Option<&'a str>,
}

/// Plans the moves. `copy` is the same cluster a second time. The members move in it, so that it
/// shows the cluster after the plan.
pub fn plan(question: &PlanQuestion<'_>, copy: &mut Snapshot) -> Plan {
    let domains = FailureDomains::of(question.view, question.topology);
    let today = ClusterStanding::of_namespace(question.view, &domains, question.namespace).groups;
    let filters = question.schedulers.kube_scheduler;
    let replay = Replay::new(question.view, filters, question.pods).with_domains(&domains);
    let mut planner = Planner::new(question, &replay, copy);
    planner.repair_all(&today);
    let blocked: BTreeMap<_, _> = planner.obstacles();
    let moves = planner.into_moves();
    let view = copy.view();
    let afterwards = ClusterStanding::of_namespace(&view, &domains, question.namespace).groups;
    let writer = PlanWriter {
        question,
        replay: &replay,
        has_leader: has_leader(question.pods),
        today: &today,
    };
    writer.plan(&moves, &view, &afterwards, &blocked)
}
