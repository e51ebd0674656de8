//! Finds the risks of a node upgrade that do not depend on the order of the drains.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::super::evictions::{Weakness, creation, has_budgets_of_operator, weakness};
use super::super::pinned::is_pinned;
use super::super::remedies::Remedies;
use super::moving::belongs_to_node;
use super::platforms::Treatment;
use super::{Kind, LONGHORN, Obstacle, UNLISTED_BUDGETS, Upgrade, UpgradeReport, karpenter};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::{Doubt, Drains, longhorn};
use crate::analysis::explain::{StaleReplica, renamed};
use crate::analysis::forecast::Scheduling;
use crate::analysis::local_data::{LocalData, Restart};
use crate::analysis::present::Present;
use crate::analysis::rendering::ChangedBudget;
use crate::analysis::verdict::LEFT_OUT;
use crate::analysis::words;
use crate::model::{PodKey, Str};
use crate::placement::{GroupStanding, State};
use crate::safety::is_guarded;
use crate::snapshot::{Member, NodeIndex, NodeSet, View};

fn stale_replicas(view: &View<'_>, groups: &[GroupStanding<'_>]) -> Vec<String> {
    let pending = groups.iter().flat_map(|group| group.pods.waiting.values());
    pending.filter_map(|pod| Some(StaleReplica::of(view, pod)?.risk)).collect()
}

impl Upgrade<'_> {
    pub(super) fn hazards(
        &self,
        today: Scheduling<'_>,
        treatments: &BTreeMap<Str, Treatment>,
        groups: &[GroupStanding<'_>],
    ) -> UpgradeReport {
        let view = self.question.view;
        let find = |name: &Str| view.nodes().find(name);
        let nodes: NodeSet = treatments.keys().filter_map(find).collect();
        let replaced = treatments.iter().filter(|(_, treatment)| treatment.is_replaced);
        let replaced: NodeSet = replaced.filter_map(|(name, _)| find(name)).collect();
        let infos = nodes.iter().map(|node| view.nodes().info(node));
        let mut report = UpgradeReport {
            now: Present::of(&self.question.replay(), groups),
            nodes: nodes.len(),
            replace: !replaced.is_empty(),
            replaced: replaced.len(),
            cordoned: infos.filter(|it| it.is_cordoned()).map(|it| it.name.clone()).collect(),
            stale_replicas: stale_replicas(view, groups),
            replacing_platform: treatments.values().find_map(|it| it.platform),
            ..UpgradeReport::default()
        };
        self.add_local_data(today, &replaced, groups, &mut report);
        for name in view.snapshot().gaps.left_out() {
            let obstacle = Obstacle::of_audit(Kind::MayStop, name, LEFT_OUT);
            report.add(Obstacle { is_unjudged: true, ..obstacle }, &[]);
        }
        match self.question.budgets {
            Some(budgets) => {
                add_weak_budgets(
                    today,
                    &BudgetIndex::new(budgets, view),
                    &nodes,
                    groups,
                    &mut report,
                );
            }
            None => {
                let remedy = "run the command as a user who may list them";
                let because = "the PodDisruptionBudgets could not be listed";
                let object = UNLISTED_BUDGETS.into();
                report.add(Obstacle::new(Kind::MayBlock, object, because, remedy), &[]);
            }
        }
        report
    }

    /// Adds what may block a drain although the simulation does not show it. This comes last, so
    /// that a doubt does not hide a block of the same object that the simulation has found.
    pub(super) fn add_doubts(
        &self,
        today: Scheduling<'_>,
        treatments: &BTreeMap<Str, Treatment>,
        groups: &[GroupStanding<'_>],
        report: &mut UpgradeReport,
    ) {
        let view = self.question.view;
        let nodes = &Vec::from_iter(treatments.keys().filter_map(|name| view.nodes().find(name)));
        let budgets = BudgetIndex::new(self.question.budgets.unwrap_or_default(), view);
        let drains = Drains::new(today, &budgets);
        for Doubt { node, blocker, because, remedy, .. } in drains.doubts(nodes) {
            let obstacle = Obstacle::new(Kind::MayBlock, blocker.object, &because, &remedy);
            report.add(Obstacle { database: blocker.group, ..obstacle }, &[]);
            treatments.get(&node).into_iter().for_each(|it| report.add_deadline(it, []));
        }
        let mut pods = nodes.iter().flat_map(|node| view.pods_on(*node));
        if let Some(warning) = drains.copies.warning(1)
            && pods.any(|pod| longhorn::is_instance_manager(pod))
        {
            let obstacle = Obstacle::new(Kind::MayBlock, LONGHORN.into(), &warning, "");
            let obstacle = obstacle.fixed_by(vec![longhorn::remedy()]);
            report.add(Obstacle { is_of_longhorn: true, ..obstacle }, &[]);
        }
        karpenter::add_obstacles((view, self.objects), &budgets, treatments, report);
        for budget in report.now.changed_budgets.clone() {
            let obstacle =
                Obstacle::new(Kind::MayBlock, budget.key.to_string(), &budget.cause(), "");
            let ChangedBudget { groups, places, changed_by, step, .. } = budget;
            let database = groups.into_iter().next();
            report.add(Obstacle { database, places, changed_by, ..obstacle.settled_by(step) }, &[]);
        }
        let singles = groups.iter().filter(|group| group.size == 1);
        for obstacle in singles.filter_map(|group| self.awaited_cordon(nodes, &budgets, group)) {
            report.add(obstacle, &[]);
        }
    }

    /// The obstacle of a single member that leaves only because its operator sees the cordon.
    fn awaited_cordon(
        &self,
        nodes: &[NodeIndex],
        budgets: &BudgetIndex<'_>,
        group: &GroupStanding<'_>,
    ) -> Option<Obstacle> {
        let Member { pod, .. } = group.pods.voters().find(|it| nodes.contains(&it.node))?;
        let owned = group.definition.remedy.of(&pod.labels).budget.as_ref();
        let owned = owned.filter(|owned| owned.restarts_single)?;
        let mut own = budgets.of_pod(&pod.uid).iter().map(|place| budgets.get(*place));
        let budget = own.find(|it| !it.allowance.admits(pod))?;
        let because = format!(
            "{}. The operator restarts the pod only if your tool cordons the node",
            budget.refusal(Some(&pod.key.name))
        );
        let question = self.question;
        let remedies = Remedies::of(question, question.view.snapshot());
        let more = remedies.tolerate(group);
        let steps = remedies.relax(group, owned, Some(more)).steps;
        let obstacle = Obstacle::new(Kind::MayBlock, budget.key().to_string(), &because, "");
        Some(Obstacle { database: Some(group.key.to_string()), ..obstacle.fixed_by(steps) })
    }

    /// Reports the data that is lost with the `replaced` nodes.
    fn add_local_data(
        &self,
        Scheduling { view, controllers, .. }: Scheduling<'_>,
        replaced: &NodeSet,
        groups: &[GroupStanding<'_>],
        report: &mut UpgradeReport,
    ) {
        let loss = |object, database, owner: &str, node: &str| {
            let because = format!("replacing node {node} would destroy the local data of {owner}");
            let remedy = LocalData::Volume.remedy();
            Obstacle { database, ..Obstacle::new(Kind::LosesData, object, &because, remedy) }
        };
        for node in &self.objects.nodes {
            let name = &node.metadata.name;
            let Some(index) = view.nodes().find(name).filter(|it| replaced.contains(*it)) else {
                continue;
            };
            let labels = renamed(&node.metadata, "").labels;
            for pod in view.pods_on(index) {
                let spec = controllers.declared(&pod.key).map(|pod| &pod.spec);
                let restart = Restart::AfterReplacement(&labels);
                let data = spec.and_then(|spec| LocalData::left_behind(view, pod, spec, restart));
                // Each eviction deletes an emptyDir, so the drains judge that.
                if data.is_some_and(|data| data != LocalData::EmptyDir) {
                    let group = view.memberships(pod).first().map(|it| it.key.to_string());
                    let object = group.clone().unwrap_or_else(|| pod.key.to_string());
                    report.add(loss(object, group, &format!("pod {}", pod.key.name), name), &[]);
                }
            }
        }

        // Also check local volumes that no pod uses, as for a database that is scaled to zero. Skip
        // the claims of ephemeral volumes, which are deleted with their pods.
        let mut owners = BTreeMap::new();
        let waiting = groups.iter().flat_map(|group| group.pods.waiting.values());
        for pod in waiting.map(AsRef::as_ref).chain(controllers.ended()) {
            let Some(own) = view.memberships(pod).into_iter().next() else { continue };
            let claims = pod.named_claims().map(|name| PodKey::new(&pod.key.namespace, name));
            owners.extend(claims.map(|claim| (claim, own.key.to_string())));
        }
        let volumes = &view.snapshot().volumes;
        let claims = self.objects.persistent_volume_claims.iter().map(|claim| &claim.metadata);
        for meta in claims.filter(|it| it.controller().is_none_or(|owner| owner.kind != "Pod")) {
            let key = meta.key();
            let volume = volumes.claim(&key).and_then(|claim| volumes.volume(&claim.volume));
            let idle = volume.filter(|it| it.is_local() && view.claim_users(&key) == 0);
            let hosts = idle.map(|it| view.nodes_reaching(it)).filter(|it| it.is_subset(replaced));
            let Some(host) = hosts.and_then(|hosts| hosts.iter().next()) else { continue };
            let group = owners.remove(&key);
            if !group.as_ref().is_some_and(|group| report.has(false, group)) {
                let owner = format!("claim {}", key.name);
                report.add(loss(key.to_string(), group, &owner, view.nodes().name(host)), &[]);
            }
        }
    }
}

/// Reports the databases on these nodes whose budgets let drains take too many members.
fn add_weak_budgets(
    Scheduling { view, controllers, .. }: Scheduling<'_>,
    budgets: &BudgetIndex<'_>,
    nodes: &NodeSet,
    groups: &[GroupStanding<'_>],
    report: &mut UpgradeReport,
) {
    let has_guard = controllers.has_guard();
    let weakness = |group: &GroupStanding<'_>| weakness(budgets, group, view.snapshot());
    // One budget is advised for all parts of a database, because several could overlap.
    let bare = groups.iter().filter(|it| it.is_tolerant());
    let bare = bare.filter(|it| matches!(weakness(it), Some(Weakness::NoBudget)));
    let bare = bare.into_group_map_by(|it| it.key.database());

    for group in groups.iter().filter(|it| must_serve(it) && !it.definition.terms.needs_no_budget) {
        let evicted =
            group.pods.voters().filter(|it| nodes.contains(it.node) && !belongs_to_node(&it.pod));
        let exposed = evicted.filter(|member| !(has_guard && is_guarded(view, &member.pod)));
        let exposed = exposed.map(|member| member.pod.uid.clone()).collect();
        let lack = match budgets.has_idle(&group.key.namespace) {
            true => "no PodDisruptionBudget selects its pods",
            false => "there is no PodDisruptionBudget",
        };
        let (cause, remedy) = match weakness(group) {
            _ if group.serves_without(State::Placement, &exposed).is_yes() => continue,
            Some(Weakness::NoBudget) if has_budgets_of_operator(group) => {
                (lack.to_owned(), creation(&[group]))
            }
            Some(Weakness::NoBudget) => {
                let parts = bare.get(&group.key.database()).map_or(&[][..], Vec::as_slice);
                (lack.to_owned(), creation(parts) + ". Or let the operator create one")
            }
            // Report a loose budget only if all members are up, because operators change their
            // budgets while members are down.
            Some(Weakness::TooLoose { at_once, names }) if group.availability.lost == 0 => {
                let (allow, remedy) = match names.len() {
                    1 => {
                        ("allows", "let the PodDisruptionBudget allow only one eviction at a time")
                    }
                    _ => ("together allow", "give all members one PodDisruptionBudget instead"),
                };
                let names = words::names(&names);
                (format!("{names} {allow} {at_once} evictions at once"), remedy.to_owned())
            }
            _ => continue,
        };
        let name = group.key.to_string();
        // A budget would only turn this outage into a hang, so the audit's advice comes first.
        let obstacle = if group.tolerance == 0 {
            let because = format!("it can lose no further member now, and {cause}");
            Obstacle::of_audit(Kind::MayStop, name, &because)
        } else if let Some(node) = fatal_host(view, nodes, group) {
            let because = format!("volumes tie too many of its members to node {node}");
            Obstacle::of_audit(Kind::Stops, name, &because)
        } else {
            let because = format!("{cause}, so drains do not wait for evicted members to recover");
            Obstacle::new(Kind::MayStop, name, &because, &remedy)
        };
        report.add(obstacle, &[]);
    }
}

/// One of the nodes with so many members that can run nowhere else that its drain stops the group.
fn fatal_host<'a>(view: &View<'a>, nodes: &NodeSet, group: &GroupStanding<'_>) -> Option<&'a Str> {
    let mut hosts = group.pods.voters().map(|member| member.node).duplicates();
    let fatal = hosts.find(|node| {
        let mut others = view.nodes().present().clone();
        others.remove(*node);
        let members = group.pods.voters().filter(|it| it.node == *node);
        let pinned = members.filter(|it| is_pinned(view, &it.pod, &others));
        nodes.contains(*node) && group.stops_without(&pinned.map(|it| it.pod.uid.clone()).collect())
    });
    fatal.map(|node| view.nodes().name(node))
}

/// Whether a short outage of this group during an upgrade is reported as an obstacle. It is not for
/// a group that can lose no member, because no order of drains avoids that. Nor is it for pods
/// that are only guessed to be a database and have no claims, or that need no budget although no
/// hook protects them.
pub(super) fn must_serve(group: &GroupStanding<'_>) -> bool {
    let is_stateless =
        group.definition.is_unknown() && !group.pods.pods().any(|it| it.has_claims());
    let terms = &group.definition.terms;
    group.is_tolerant() && (!terms.needs_no_budget || terms.stop_hook.is_some()) && !is_stateless
}
