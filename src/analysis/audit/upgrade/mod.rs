//! What a rolling upgrade of nodes would do.
//!
//! A drain of all nodes at once leaves the pods nowhere to go, and a drain of each node alone
//! misses that an earlier one has put two members on a host. So the drains are played in turn on a
//! copy of the cluster, and in several orders, because each tool has its own.

mod hazards;
mod karpenter;
mod moving;
mod platforms;
mod reboot;
mod report;
mod rollout;

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use rand::seq::SliceRandom;

use self::moving::Rollout;
pub(crate) use self::platforms::Deadline;
pub(crate) use self::report::{Ending, Kind, Obstacle, UpgradeReport};
use super::losses::nodes_named;
use super::remedies::Remedies;
use super::{AuditQuestion, LossError};
use crate::analysis::drain::derived::unknown_budgets;
use crate::analysis::rendering::ChangedBudget;
use crate::analysis::replay::Replay;
use crate::analysis::words::database;
use crate::api::Objects;
use crate::groups::Catalogue;
use crate::model::Str;
use crate::placement::{ClusterStanding, FailureDomains, GroupStanding};
use crate::snapshot::Snapshot;

/// How many orders of the nodes are simulated by default. Four nodes can be ordered in 24 ways.
const ORDERS_MIN: u64 = 24;
/// How many node orders are simulated if evicted pods have found no room, but no drain has been
/// blocked yet. Which pod stays pending is then a matter of chance, so it takes more orders to find
/// one that blocks a drain.
const ORDERS_MAX: u64 = 128;
/// Limits the work of an upgrade forecast to a few seconds: no further node order is simulated once
/// this many pods have been copied or scheduled in total.
const WORK_MAX: usize = 30_000;

/// The start of a key that accepts the loss of data, as in `lost-data:db/orders`.
pub(crate) const LOST_DATA: &str = "lost-data:";
/// The name of all obstacles that Longhorn's instance managers cause. Their own names change with
/// each release of Longhorn.
pub(crate) const LONGHORN: &str = "Longhorn";
/// The name of the obstacle that budgets could not be listed.
pub(crate) const UNLISTED_BUDGETS: &str = "PodDisruptionBudgets";

/// The upgrade that a user asks about.
#[derive(Clone, Copy)]
pub(crate) struct Upgrade<'a> {
    pub question: &'a AuditQuestion<'a>,
    pub objects: &'a Objects,
    /// Whether nodes are replaced: a new node is added before each drain, and the old one is
    /// deleted. By default, only those are that have the label of a platform which does so.
    pub replace: Option<bool>,
    /// Whether to judge the cluster as it will be when the nodes that reboot now are back.
    pub allows_reboot: bool,
}

impl Upgrade<'_> {
    /// Simulates the upgrade of the named nodes, first in the order of `names` and then in random
    /// orders.
    pub(crate) fn forecast(&self, names: &[Str]) -> Result<UpgradeReport, LossError> {
        let rebooting = reboot::rebooting(self.question.view);
        if !self.allows_reboot || rebooting.is_empty() {
            return Ok(UpgradeReport { rebooting, ..self.play(names, &BTreeSet::new())? });
        }
        let objects = &self.after_reboot(&rebooting);
        let cluster = self.snapshot_of(objects);
        let question = &AuditQuestion {
            view: &cluster.view(),
            pods: &objects.pods,
            budgets: self.question.budgets.and(Some(&objects.pod_disruption_budgets)),
            ..*self.question
        };
        let report = Upgrade { question, objects, ..*self }.play(names, &self.in_flux())?;
        Ok(UpgradeReport { rebooting, ..report })
    }

    /// A snapshot of these objects that knows as much about the input as that of the question.
    fn snapshot_of(&self, objects: &Objects) -> Snapshot {
        let today = self.question.view.snapshot();
        let mut cluster =
            Snapshot::from_objects(objects, Catalogue::new(self.question.presets).ok());
        cluster.rendered.clone_from(&today.rendered);
        cluster.forbidden.clone_from(&today.forbidden);
        cluster
    }

    /// Of the groups in `unjudged`, only a loss of data is reported.
    fn play(&self, names: &[Str], unjudged: &BTreeSet<String>) -> Result<UpgradeReport, LossError> {
        let AuditQuestion { view, schedulers, pods, topology, .. } = *self.question;
        let nodes = nodes_named(view, names)?;
        let domains = FailureDomains::of(view, topology);
        let replay = Replay::new(view, schedulers, pods, topology);
        let today = replay.scheduling();
        let standing = ClusterStanding::of(view, &domains);
        let groups = &standing.groups;
        let treatments = &self.treatments(&nodes);

        let mut report = self.hazards(today, treatments, groups);
        report.unknown_budgets = unknown_budgets(view.snapshot(), groups, &nodes);
        let mut order: Vec<Str> = nodes.iter().map(|it| view.nodes().name(*it).clone()).collect();
        let mut chance = ChaCha8Rng::seed_from_u64(0);
        let mut wanted = ORDERS_MIN;
        let mut hung = 0;
        let mut is_certain = true;
        let mut work = 0;
        while report.orders < wanted && work < WORK_MAX {
            let mut rollout = Rollout::new(self, today, &standing, treatments, report.orders);
            let steps = rollout.play(&order, &mut report);
            let hangs = steps.iter().any(|node| !node.blocked.is_empty() || node.is_stuck());
            hung += u64::from(hangs);
            is_certain &= steps.iter().any(|node| {
                let mut sure = node.blocked.iter().filter(|drain| !drain.is_race);
                sure.any(|it| !report.doubted_blocks.contains(&it.blocked_by)) || node.is_stuck()
            });
            if report.orders == 0 || (hangs && hung == 1) {
                report.steps = steps;
            }
            if hung > 0 {
                wanted = ORDERS_MIN;
            } else if rollout.has_lacked_room {
                wanted = ORDERS_MAX;
            }
            report.orders += 1;
            work += pods.len() + rollout.placements;
            order.shuffle(&mut chance);
        }
        report.orders_limited = report.orders < wanted;
        self.add_doubts(today, treatments, groups, &mut report);
        Self::leave_unjudged(unjudged, &mut report);
        if !report.obstacles.iter().any(|obstacle| obstacle.kind.is_of_drain()) {
            report.deadlines.clear();
        } else if is_certain && unjudged.is_empty() {
            report.outcome = Ending::Hangs;
        } else {
            report.outcome = Ending::MayHang;
        }
        Self::note_files(&mut report);
        self.accept(groups, &mut report);
        Ok(report)
    }

    /// Turns the obstacles of these groups into a statement that they are not known.
    fn leave_unjudged(groups: &BTreeSet<String>, report: &mut UpgradeReport) {
        let is_unjudged = |it: &mut Obstacle| {
            it.kind != Kind::LosesData && it.database.as_ref().is_some_and(|it| groups.contains(it))
        };
        for group in report.obstacles.extract_if(.., is_unjudged).filter_map(|it| it.database) {
            let reason = "its operator is still reacting to the reboot, so ask again later";
            report.unknown.insert(group, reason.to_owned());
        }
    }

    /// Gives the harm to a database the files that may change it, or its budget.
    fn note_files(report: &mut UpgradeReport) {
        let budgets = ChangedBudget::by_group(&report.now.changed_budgets);
        for obstacle in report.obstacles.iter_mut().filter(|it| !it.kind.is_of_drain()) {
            let rendering = report.now.renderings.get(&obstacle.object);
            let own = rendering.into_iter().flat_map(|(files, _)| files);
            let of_budgets = budgets.get(&obstacle.object).into_iter().flatten();
            obstacle.changed_by = own.chain(of_budgets).cloned().unique().collect_vec();
            if obstacle.kind == Kind::MayStop
                && let Some((_, step)) = rendering
            {
                *obstacle = std::mem::take(obstacle).settled_by(step.clone());
            }
        }
    }

    /// Notes the places of the obstacles, and which are accepted. Those come behind the others.
    fn accept(&self, groups: &[GroupStanding<'_>], report: &mut UpgradeReport) {
        let AuditQuestion { view, accepted, .. } = *self.question;
        let remedies = Remedies::of(self.question, view.snapshot());
        let by_name: BTreeMap<_, _> = groups.iter().map(|it| (it.key.to_string(), it)).collect();
        for obstacle in report.obstacles.iter_mut().chain(&mut report.stranded) {
            let group = obstacle.database.as_ref().and_then(|name| by_name.get(name));
            if obstacle.places.is_empty() {
                obstacle.places = group.map(|it| remedies.places(it, None)).unwrap_or_default();
            }
            obstacle.note_acceptance(accepted, view.snapshot(), group.copied());
            if obstacle.kind <= Kind::Stops {
                report.unknown.remove(&obstacle.object);
                report.interrupted.remove(&obstacle.object);
            }
            if obstacle.kind == Kind::LosesData {
                report.wiped.retain(|group| database(group) != obstacle.name());
            }
        }
        report.obstacles.sort_by_key(|obstacle| (obstacle.accepted.is_some(), obstacle.kind));
        let mut is_first = true;
        report.obstacles.retain(|it| !it.is_of_longhorn || std::mem::take(&mut is_first));
    }
}
