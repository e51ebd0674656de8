//! Simulates the drains of an upgrade in one order of the nodes, and reports their obstacles.

use std::slice;
use std::sync::Arc;

use super::super::blocked_nodes::{Blocked, findings};
use super::super::evictions::creation;
use super::super::remedies::Remedies;
use super::hazards::must_serve;
use super::moving::{Rollout, belongs_to_node};
use super::platforms::Treatment;
use super::{Kind, Obstacle, UpgradeReport};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::{
    Course, Dependents, Drain, DrainReport, DrainedNode, Drains, Held, NO_CONTROLLER, Outcome,
    Variation, longhorn,
};
use crate::analysis::forecast::Scheduling;
use crate::analysis::local_data::Wipe;
use crate::analysis::rendering::is_block_doubted;
use crate::analysis::words;
use crate::model::Str;
use crate::placement::{GroupStanding, Promoters};
use crate::snapshot::{Group, NodeIndex, PodInfo};
use crate::steps::{Command, Label, Step};

/// How long a node is assumed to be down for its upgrade. The simulator's timelines assume the
/// same.
const REBOOT_SECONDS: u64 = 600;
const MAKE_ROOM: &str = "add a node that can take these pods before the upgrade";

impl Rollout<'_> {
    /// Drains the nodes in this order. If a drain hangs, the simulation goes on to the next node,
    /// so that the obstacles of later nodes are found too.
    pub(super) fn play(&mut self, order: &[Str], report: &mut UpgradeReport) -> Vec<DrainedNode> {
        let mut steps = Vec::new();
        for (done, name) in order.iter().enumerate() {
            let Some(node) = self.cluster.nodes().find(name) else { continue };
            // Derive a new seed for each drain. The first order of the nodes has the seed 0, which
            // stays 0 and turns off random choices.
            self.seed = self.seed.wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(32);
            let Some(treatment) = self.treatments.get(name) else { continue };
            if treatment.is_replaced {
                self.add_successor(node);
                self.schedule_absent_pods(report);
            }
            let pods = self.pods_on(node);
            let bare = pods.iter().filter(|it| it.template.owner.is_none() && !belongs_to_node(it));
            report.deleted_pods.extend(bare.map(|pod| pod.key.to_string()));

            let mut outcome = self.drain(node, treatment, pods, &order[..=done], report);
            self.placements += outcome.placements;
            self.has_lacked_room |= outcome.report.pending() + outcome.report.preempted.len() > 0;
            outcome.switchovers.iter().for_each(|pair| self.swap_roles(pair));
            self.apply(&outcome.changes);
            let Some(drained) = outcome.report.nodes.pop() else { continue };
            if !drained.blocked.is_empty() || drained.is_stuck() {
                report.add_deadline(treatment, outcome.report.stopped_by_force);
            }
            if treatment.is_replaced && (drained.blocked.is_empty() || treatment.forces()) {
                self.remove(node);
            }
            self.schedule_absent_pods(report);
            steps.push(drained);
        }

        report.pending_pods.extend(self.homeless().map(|pod| pod.key.to_string()));
        let view = &self.cluster.view();
        let domains = &self.today.topology.domains(view);
        let promoters = &Promoters::knowing(view, self.operators.clone());
        for pod in self.homeless() {
            let groups = self.standing.affected_by(view, domains, promoters, slice::from_ref(pod));
            for name in view.memberships(pod).iter().map(|own| own.key.to_string()) {
                if report.stranded.iter().all(|it| it.object != name) {
                    report.stranded.push(Obstacle::new(Kind::Pending, name, "", ""));
                }
            }
            for group in groups.iter().filter(|it| it.serves().is_no()) {
                let because = format!("{} gets no node again, so it stays down", pod.key.name);
                let remedy = "see why the drain of its node leaves it pending";
                let obstacle = Obstacle::new(Kind::Stops, group.key.to_string(), &because, remedy);
                let command = Some(Command::quorate("what-if drain").operand(&pod.node_name));
                report.add(Obstacle { command, ..obstacle }, &[]);
            }
        }
        steps
    }

    /// Simulates the drain of one node, and reports its obstacles. `order` lists the nodes drained
    /// so far, including this one. Only the databases that `pods` or preempted pods affect are
    /// checked, because checking all would take too long in a large cluster.
    fn drain(
        &self,
        node: NodeIndex,
        treatment: &Treatment,
        pods: Vec<Arc<PodInfo>>,
        order: &[Str],
        report: &mut UpgradeReport,
    ) -> Outcome {
        let view = &self.cluster.view();
        let domains = &self.today.topology.domains(view);
        let promoters = Promoters::knowing(view, self.operators.clone());
        let groups = self.standing.affected_by(view, domains, &promoters, &pods);
        let members = groups.iter().flat_map(|group| group.pods.pods());
        let budgets = self.budgets_of(view, pods.iter().chain(members));
        let drains = Drains {
            promoters,
            dependents: Dependents::of(&groups),
            ..Drains::new(Scheduling { view, domains, ..self.today }, &budgets)
        };
        let variation = Variation {
            seed: self.seed,
            reboot_seconds: (!treatment.is_replaced).then_some(REBOOT_SECONDS),
            forces: treatment.forces(),
            ..Variation::default()
        };
        let mut outcome = Course::play(&drains, &[node], &variation, None);

        // If the drain has preempted members of other databases, simulate it again and check those
        // databases too. The same seed preempts the same pods.
        let left = outcome.changes.removed.iter().filter_map(|uid| self.cluster.pod(uid));
        let victims: Vec<_> =
            left.filter(|it| pods.iter().all(|pod| pod.uid != it.uid)).cloned().collect();
        if victims.iter().any(|victim| !view.memberships(victim).is_empty()) {
            return self.drain(node, treatment, [pods, victims].concat(), order, report);
        }

        add_stops(&outcome.report, &budgets, &groups, order, report);
        for held in std::mem::take(&mut outcome.held) {
            let Drain { blocked_by, node, .. } = held.drain.clone();
            let gaps = &self.today.view.snapshot().gaps;
            if held.budgets().iter().any(|it| is_block_doubted(gaps, &budgets.get(*it).key())) {
                report.doubted_blocks.insert(blocked_by.clone());
            }
            if !report.has(true, &blocked_by) {
                report.add(self.explain(held, &drains, report), order);
            }
            report.add_blocked_node(&blocked_by, node);
        }
        for drained in &mut outcome.report.nodes {
            drained.blocked.retain(|drain| drain.blocked_by != NO_CONTROLLER);
            if drained.is_stuck() {
                let because = "the node is not ready, so its evicted pods stay Terminating";
                let remedy = "first repair or delete the node";
                report.add(
                    Obstacle::new(Kind::Blocks, drained.node.to_string(), because, remedy),
                    &[],
                );
            }
        }
        outcome
    }

    /// Describes a blocked drain as an obstacle. The remedy is the one that the audit gives, unless
    /// an earlier drain of this upgrade has caused the block.
    fn explain(&self, held: Held, drains: &Drains<'_>, report: &UpgradeReport) -> Obstacle {
        let drain = &held.drain.clone();
        let remedy = match &drain.awaited_host {
            Some(host)
                if self.today.view.snapshot().node(host).is_some_and(|it| !it.is_cordoned()) =>
            {
                format!("make room on node {host}, where a member has its data")
            }
            _ => drain.remedy_for_local_disk().unwrap_or_else(|| MAKE_ROOM.to_owned()),
        };
        let mut obstacle =
            Obstacle::new(Kind::Blocks, drain.blocked_by.clone(), &drain.because, &remedy);
        obstacle.is_of_longhorn = held.pods.iter().all(|pod| longhorn::is_instance_manager(pod));
        let question = self.upgrade.question;
        let today = question.view.snapshot();
        let are_crowded = self.is_crowded(&held);
        let view = drains.scheduling.view;
        let own = Vec::from_iter(held.pods.iter().flat_map(|pod| view.memberships(pod)));
        let holds_back = |missing: &&Arc<PodInfo>| {
            // The budget of a primary selects no replica, but waits for one to take over.
            let mut groups = view.memberships(missing).into_iter();
            let is_sibling = groups.any(|group| own.iter().any(|own| own.key == group.key));
            held.pods.iter().any(|pod| today.budgets().holds_back(view, pod, missing))
                || (is_sibling && !self.blocks_as_first(drain))
        };
        let missing = words::names(self.homeless().filter(holds_back).map(|pod| &pod.key.name));

        let covered = held.budgets().iter().map(|place| drains.budgets.get(*place).pods());
        let fit_apart = covered.max().unwrap_or(0) as usize <= today.nodes().present().len();
        let blocked = Blocked::new(drains, held, None);
        // The user follows the advice before the upgrade, so it is about today's cluster.
        let remedies = Remedies::of(question, today);
        let groups = &self.standing.groups;
        let finding = findings(blocked.as_slice(), drains.budgets, groups, &remedies).pop();
        let Some((blocked, finding)) = blocked.zip(finding) else { return obstacle };
        obstacle.database = finding.group;
        obstacle.places = finding.places;
        obstacle.changed_by = finding.changed_by;
        if !missing.is_empty() {
            obstacle.because += &format!(". An earlier drain has left {missing} without a node");
            // No new node has the volume that was lost.
            let mut losses = report.obstacles.iter().filter(|it| it.kind == Kind::LosesData);
            if let Some(loss) = losses.find(|it| it.name() == obstacle.name()) {
                return obstacle.fixed_by(loss.steps.clone());
            }
            return obstacle;
        }
        if are_crowded {
            obstacle.because += ". An earlier drain has put several of them on this node";
            let rule = fit_apart.then_some("give them required anti-affinity for hosts");
            return obstacle.fixed_by(vec![Step::manual(remedy).adding(Label::Or, rule)]);
        }
        let steps = remedies.printable(&finding.remedy.steps);
        let has_more = steps.is_empty() || steps.iter().any(|step| !step.commands.is_empty());
        let command = has_more.then(|| match &obstacle.database {
            Some(group) => Command::quorate("fix").operand(words::database(group)),
            None => Command::quorate("audit --verbose"),
        });
        let because = blocked.drain.because;
        Obstacle {
            because,
            command,
            gist: finding.gist,
            is_in_any_order: true,
            ..obstacle.fixed_by(steps)
        }
    }

    /// Whether the same object blocks the drain of this node if no other node is drained before.
    fn blocks_as_first(&self, drain: &Drain) -> bool {
        let view = self.today.view;
        let Some(node) = view.nodes().find(&drain.node) else { return false };
        let groups = view.pods_on(node).flat_map(|pod| view.memberships(pod));
        let groups = groups.filter_map(|it| view.snapshot().groups().get(&it.key));
        let budgets = self.budgets_of(view, view.pods_on(node).chain(groups.flat_map(Group::pods)));
        let promoters = Promoters::knowing(view, self.operators.clone());
        let drains = Drains { promoters, ..Drains::new(self.today, &budgets) };
        let outcome = Course::play(&drains, &[node], &Variation::default(), None);
        outcome.held.iter().any(|held| held.drain.blocked_by == drain.blocked_by)
    }

    /// Whether pods hold each other back only because an earlier drain has put them on one node.
    fn is_crowded(&self, held: &Held) -> bool {
        let today = self.upgrade.question.view.snapshot();
        let has_moved = |pod: &Arc<PodInfo>| {
            today.pod(&pod.uid).is_some_and(|it| it.node_name != held.drain.node)
        };
        !held.missing.is_empty() && held.pods.iter().chain(&held.missing).any(has_moved)
    }

    /// Returns the pods that had a node before the upgrade, and have none now.
    fn homeless(&self) -> impl Iterator<Item = &Arc<PodInfo>> {
        self.absent.values().filter(|pod| self.today.view.snapshot().pod(&pod.uid).is_some())
    }
}

fn add_stops(
    drain: &DrainReport,
    budgets: &BudgetIndex<'_>,
    groups: &[GroupStanding<'_>],
    order: &[Str],
    report: &mut UpgradeReport,
) {
    report.unknown_returns.extend(drain.unknown_returns.clone());
    report.unhealthy.extend(drain.unhealthy.clone());
    report.denied_by.extend(drain.denied_by.clone());
    report.wiped.extend(drain.wiped.clone());
    for (group, Wipe { cause, data, .. }) in &drain.loses_data {
        report.add(Obstacle::new(Kind::LosesData, group.clone(), cause, data.remedy()), &[]);
    }
    let has_budget = |pod: &Arc<PodInfo>| !budgets.of_pod(&pod.uid).is_empty();
    for group in groups {
        let name = group.key.to_string();
        let stops = drain.stops.contains(&name) || drain.interrupted.contains(&name);
        let doubt = drain.may_stop.get(&name);
        if drain.already_down.contains(&name) {
            let because = "it is down before the drain, and loses another member";
            report.add(Obstacle::of_audit(Kind::Stops, name, because), order);
        } else if stops && !must_serve(group) {
            report.interrupted.insert(name);
        } else if let Some(needed) = drain.stopped_by.get(&name) {
            let needed = report.now.names.short(needed);
            let because = format!("the database depends on {needed}, which would go down");
            let remedy = format!("scale {needed} to 3 members on different nodes first");
            report.add(Obstacle::new(Kind::Stops, name, &because, &remedy), order);
        } else if stops && !group.pods.pods().any(has_budget) && group.availability.lost == 0 {
            let because =
                "it has no PodDisruptionBudget, so several members leave one node together";
            report.add(Obstacle::new(Kind::Stops, name, because, &creation(&[group])), order);
        } else if stops {
            let because = "the drain leaves it too few members";
            let remedy = match group.pods.pods().any(has_budget) {
                true => "get all members ready, and let its PodDisruptionBudget allow 1 eviction",
                false => "first get all members ready",
            };
            report.add(Obstacle::new(Kind::Stops, name, because, remedy), order);
        } else if let Some(doubt) = doubt
            && must_serve(group)
        {
            report.add(Obstacle::of_audit(Kind::MayStop, name, doubt), &[]);
        } else if let Some(gap) = doubt.or(drain.unknown.get(&name)) {
            report.unknown.insert(name, gap.clone());
        }
    }
}
