//! Plans the fewest moves of members after which no single failure stops a database.

mod planner;
mod rebuilds;
mod report;
#[cfg(feature = "kubernetes")]
mod running;
#[cfg(test)]
mod tests;
mod trial;

pub(crate) use self::report::{Cost, Maker, Move, Plan, Remaining};
#[cfg(feature = "kubernetes")]
pub(crate) use self::running::{Objection, RunningMove, may_finish};
use crate::moves::{self, Remainder, RoleChange, Schedulers};

use std::collections::BTreeSet;

use self::planner::Planner;
use self::rebuilds::Rebuilds;
use self::report::PlanWriter;
use crate::analysis::audit::Remedies;
use crate::analysis::replay::Replay;
use crate::analysis::roles;
use crate::api;
use crate::groups::Preset;
use crate::placement::{ClusterStanding, FailureDomains, GroupStanding, Topology};
use crate::snapshot::{Snapshot, View};

/// The input of a plan: the cluster, its schedulers and its failure domains.
#[derive(Clone, Copy)]
pub struct PlanQuestion<'a> {
    /// The cluster as it is.
    pub view: &'a View<'a>,
    pub schedulers: Schedulers<'a>,
    pub topology: &'a Topology,
    /// The presets, which provide the commands for each operator.
    pub presets: &'a [Preset],
    /// The pods as they are declared.
    pub pods: &'a [api::Pod],
    /// If set, only the databases of this namespace are planned.
    pub namespace: Option<&'a str>,
}

/// One action of a plan: a member moves, members change roles, or an interrupted move is finished.
pub enum Planned {
    Departure(Box<moves::Move>),
    Roles(Box<RoleChange>),
    Remainder(Remainder),
}

#[cfg(feature = "kubernetes")]
impl Planned {
    /// Returns the risks of this action that a person has to accept before it is carried out.
    pub(crate) fn restrictions(&self) -> Vec<crate::safety::Restriction> {
        match self {
            Self::Departure(planned) => planned.restrictions.clone(),
            Self::Roles(_) | Self::Remainder(_) => Vec::new(),
        }
    }
}

/// Plans the moves, and returns the action behind each. `copy` must be a second snapshot of the
/// same cluster. Afterwards, it shows the cluster after the plan.
///
/// Interrupted moves come first, then changes of roles, then rebuilds, and then ordinary moves for
/// the databases that get none of these. With `spreads_primaries`, databases that get no other
/// action may get a switchover that spreads the primaries more evenly.
pub fn plan(
    question: &PlanQuestion<'_>,
    copy: &mut Snapshot,
    spreads_primaries: bool,
) -> (Plan, Vec<Planned>) {
    let domains = FailureDomains::of(question.view, question.topology);
    let today = ClusterStanding::of_namespace(question.view, &domains, question.namespace).groups;
    let replay = Replay::new(question.view, question.schedulers, question.pods, question.topology);

    let mut taken = BTreeSet::new();
    let remainders = today.iter().filter_map(|group| Remainder::of(question.view, group));
    let remainders = remainders.filter(|found| taken.insert(found.group.database())).collect();
    let mut changes = roles::for_safety(question.view, &domains, &today);
    roles::make(&changes, copy);
    taken.extend(changes.iter().map(|change| change.group.database()));
    let Rebuilds { mut moves, mut blocked } = Rebuilds::plan(question, &replay, &today, copy);
    taken.extend(moves.iter().flat_map(|it| &it.groups).map(|key| key.database()));
    let others = today.iter().filter(|group| !taken.contains(&group.key.database()));
    let others: Vec<&GroupStanding<'_>> = others.collect();
    let mut planner = Planner::new(question, &replay, copy);
    planner.repair_all(&others);
    blocked.extend(planner.obstacles());
    moves.extend(planner.into_moves());
    if spreads_primaries {
        taken.extend(moves.iter().flat_map(|it| &it.groups).map(|key| key.database()));
        let unmoved = others.into_iter().filter(|group| !taken.contains(&group.key.database()));
        let switchovers = roles::for_spread(&copy.view(), &domains, unmoved);
        changes.extend(roles::make_within_rules(switchovers, question.schedulers, copy));
    }

    let view = copy.view();
    let afterwards = ClusterStanding::of_namespace(&view, &domains, question.namespace).groups;
    let writer = PlanWriter {
        question,
        replay: &replay,
        remedies: Remedies::new(
            question.presets,
            question.pods,
            question.view.snapshot(),
            &domains,
        ),
        today: &today,
    };
    writer.plan(remainders, changes, &moves, &view, &afterwards, &blocked)
}
