//! Finds the risks of a node upgrade that do not depend on the order of the drains.

use std::collections::BTreeSet;
use std::time::Duration;

use super::super::empty_dirs;
use super::super::evictions::{BUDGETS_OF_OPERATOR, Weakness, has_budgets_of_operator, weakness};
use super::super::remedies::Remedies;
use super::moving::belongs_to_node;
use super::{Kind, LONGHORN, Obstacle, UNLISTED_BUDGETS, Upgrade, UpgradeReport, karpenter};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::longhorn::{self, LonghornCopies};
use crate::analysis::explain::StaleReplica;
use crate::analysis::explain::renamed;
use crate::analysis::present::Present;
use crate::analysis::rendering::ChangedBudget;
use crate::analysis::verdict::LEFT_OUT;
use crate::analysis::words;
use crate::model::{CORDONED, Str, later};
use crate::placement::{GroupStanding, State};
use crate::safety::is_guarded;
use crate::snapshot::{Member, NodeIndex, NodeSet, View};

/// The node labels of platforms whose upgrades replace or reimage the machines.
const REPLACING: [(&str, &str); 7] = [
    ("cloud.google.com/gke-nodepool", "GKE"),
    ("eks.amazonaws.com/nodegroup", "EKS"),
    ("kubernetes.azure.com/agentpool", "AKS"),
    ("karpenter.sh/nodepool", "Karpenter"),
    ("kops.k8s.io/instancegroup", "kops"),
    ("doks.digitalocean.com/node-pool", "DigitalOcean"),
    ("lke.linode.com/pool-id", "Linode"),
];

/// A host that is away for longer is not rebooting. By then, the alerts name its databases too.
const REBOOT_MAX: Duration = Duration::from_secs(30 * 60);

fn rebooting(view: &View<'_>) -> BTreeSet<Str> {
    let snapshot = view.snapshot();
    let nodes = view.nodes().present().iter().map(|node| view.nodes().info(node));
    let away = nodes.filter(|node| {
        let times = snapshot.times_of(&node.name);
        let cordoned = if node.is_cordoned() { times.taints.get(CORDONED).copied() } else { None };
        let failed = match times.unready {
            Some(since) if !snapshot.is_booting(node) => Some(since),
            _ => None,
        };
        let since = cordoned.into_iter().chain(failed).min();
        since.is_some_and(|since| snapshot.time < later(since, REBOOT_MAX))
    });
    away.map(|node| node.name.clone()).collect()
}

fn stale_replicas(view: &View<'_>, groups: &[GroupStanding<'_>]) -> Vec<String> {
    let pending = groups.iter().flat_map(|group| group.pods.waiting.values());
    pending.filter_map(|pod| Some(StaleReplica::of(view, pod)?.risk)).collect()
}

impl Upgrade<'_> {
    pub(super) fn hazards(
        &self,
        nodes: &NodeSet,
        groups: &[GroupStanding<'_>],
        has_guard: bool,
    ) -> UpgradeReport {
        let view = self.question.view;
        let infos = || nodes.iter().map(|node| view.nodes().info(node));
        let is_set = |label| infos().any(|node| node.labels.contains_key(label));
        let mut report = UpgradeReport {
            now: Present::of(view, groups),
            nodes: nodes.len(),
            replace: self.replace,
            cordoned: infos().filter(|it| it.is_cordoned()).map(|it| it.name.clone()).collect(),
            stale_replicas: stale_replicas(view, groups),
            rebooting: rebooting(view),
            replacing_platform: REPLACING.iter().find(|it| is_set(it.0)).map(|it| it.1),
            ..UpgradeReport::default()
        };
        if self.replace {
            self.add_local_data(nodes, &mut report);
        }
        self.add_empty_dirs(nodes, groups, &mut report);
        for name in view.snapshot().gaps.left_out() {
            let obstacle = Obstacle::of_audit(Kind::MayStop, name, LEFT_OUT);
            report.add(Obstacle { is_unjudged: true, ..obstacle }, &[]);
        }
        let mut add = |kind, object: String, because: &str, remedy: &str| {
            report.add(Obstacle::new(kind, object, because, remedy), &[]);
        };
        let Some(budgets) = self.question.budgets else {
            let remedy = "run the command as a user who may list them";
            let because = "the PodDisruptionBudgets could not be listed";
            add(Kind::MayBlock, UNLISTED_BUDGETS.into(), because, remedy);
            return report;
        };

        let budgets = BudgetIndex::new(budgets, view);
        for group in groups.iter().filter(|group| must_serve(group)) {
            let evicted = group
                .pods
                .voters()
                .filter(|it| nodes.contains(it.node) && !belongs_to_node(&it.pod));
            let exposed = evicted.filter(|member| !(has_guard && is_guarded(view, &member.pod)));
            let exposed = exposed.map(|member| member.pod.uid.clone()).collect();
            let lack = match budgets.has_idle(&group.key.namespace) {
                true => "no PodDisruptionBudget selects its pods",
                false => "there is no PodDisruptionBudget",
            };
            let (cause, remedy) = match weakness(&budgets, group, view.snapshot()) {
                _ if group.serves_without(State::Placement, &exposed).is_yes() => continue,
                Some(Weakness::NoBudget) if has_budgets_of_operator(group) => {
                    (lack.to_owned(), BUDGETS_OF_OPERATOR)
                }
                Some(Weakness::NoBudget) => (
                    lack.to_owned(),
                    "create one with maxUnavailable: 1, or let the operator create one",
                ),
                // Report a loose budget only if all members are up, because operators change their
                // budgets while members are down.
                Some(Weakness::TooLoose { at_once, names }) if group.availability.lost == 0 => (
                    format!("{} allows {at_once} evictions at once", words::names(&names)),
                    "let the PodDisruptionBudgets allow only one eviction at a time",
                ),
                _ => continue,
            };
            let because = format!("{cause}, so drains do not wait for evicted members to recover");
            add(Kind::MayStop, group.key.to_string(), &because, remedy);
        }
        report
    }

    /// Adds what may block a drain although the simulation does not show it. This comes last, so
    /// that a doubt does not hide a block of the same object that the simulation has found.
    pub(super) fn add_doubts(
        &self,
        nodes: &[NodeIndex],
        groups: &[GroupStanding<'_>],
        report: &mut UpgradeReport,
    ) {
        let view = self.question.view;
        let mut pods = nodes.iter().flat_map(|node| view.pods_on(*node));
        if let Some(warning) = LonghornCopies::of(view).warning(1)
            && pods.any(|pod| longhorn::is_instance_manager(pod))
        {
            let obstacle = Obstacle::new(Kind::MayBlock, LONGHORN.into(), &warning, "");
            let obstacle = obstacle.fixed_by(vec![longhorn::remedy()]);
            report.add(Obstacle { is_of_longhorn: true, ..obstacle }, &[]);
        }
        let budgets = BudgetIndex::new(self.question.budgets.unwrap_or_default(), view);
        if self.replace {
            let nodes = nodes.iter().copied().collect();
            karpenter::add_obstacles((view, self.objects), &budgets, &nodes, report);
        }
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
        let remedies = Remedies::new(question.presets, question.pods, question.view.snapshot());
        let more = remedies.tolerate(group).text;
        let steps = remedies.relax(group, owned, Some(more.into())).steps;
        let obstacle = Obstacle::new(Kind::MayBlock, budget.key().to_string(), &because, "");
        Some(Obstacle { database: Some(group.key.to_string()), ..obstacle.fixed_by(steps) })
    }

    /// Reports the databases on these nodes that keep their data in `emptyDir` volumes. Unless that
    /// is a loss, they are only listed in `report.wiped`.
    fn add_empty_dirs(
        &self,
        nodes: &NodeSet,
        groups: &[GroupStanding<'_>],
        report: &mut UpgradeReport,
    ) {
        let question = self.question;
        let remedies = Remedies::new(question.presets, question.pods, question.view.snapshot());
        for group in groups.iter().filter(|it| it.pods.voters().any(|it| nodes.contains(it.node))) {
            let Some(found) = empty_dirs::finding(group, &remedies) else { continue };
            let name = group.key.to_string();
            if empty_dirs::is_loss(group) {
                report.add(
                    Obstacle::new(Kind::LosesData, name, &found.cause, &found.remedy.text),
                    &[],
                );
            } else {
                report.wiped.insert(name);
            }
        }
    }

    fn add_local_data(&self, nodes: &NodeSet, report: &mut UpgradeReport) {
        let view = self.question.view;
        let volumes = &view.snapshot().volumes;
        let mut lose = |object, owner: &str, node: &str| {
            let because = format!("replacing node {node} would destroy the local data of {owner}");
            let remedy = "before the upgrade, migrate the data to network volumes";
            report.add(Obstacle::new(Kind::LosesData, object, &because, remedy), &[]);
        };
        for node in &self.objects.nodes {
            let name = &node.metadata.name;
            let index = view.nodes().find(name).filter(|index| nodes.contains(*index));
            let labels = renamed(&node.metadata, "").labels;
            for pod in index.into_iter().flat_map(|index| view.pods_on(index)) {
                let claims = volumes.claims_of(pod).flatten();
                let mut own = claims
                    .filter(|claim| pod.named_claims().any(|name| *name == claim.key.name))
                    .filter_map(|claim| volumes.volume(&claim.volume));
                let database = view.memberships(pod).first().map(|it| it.key.to_string());
                // A hostPath counts as data only if the pod has no claim. Otherwise, it usually
                // holds logs, sockets or the time zone. Static pods, such as the control plane's
                // etcd, are skipped because the upgrade tool replaces them itself.
                let is_on_host = pod.template.mobility.has_host_path && !pod.has_claims();
                if own.any(|volume| volume.is_host_path || !volume.is_reached_from(&labels))
                    || (is_on_host && database.is_some() && !pod.is_of("Node"))
                {
                    let owner = format!("pod {}", pod.key.name);
                    lose(database.unwrap_or_else(|| pod.key.to_string()), &owner, name);
                }
            }
        }
        // Also check local volumes that no pod uses, as for a database that is scaled to zero. Skip
        // the claims of ephemeral volumes, which are deleted with their pods.
        let claims = self.objects.persistent_volume_claims.iter().map(|claim| &claim.metadata);
        for meta in claims.filter(|it| it.controller().is_none_or(|owner| owner.kind != "Pod")) {
            let key = meta.key();
            let volume = volumes.claim(&key).and_then(|claim| volumes.volume(&claim.volume));
            let idle = volume.filter(|it| it.is_local() && view.claim_users(&key) == 0);
            let hosts = idle.map(|it| view.nodes_reaching(it)).filter(|it| it.is_subset(nodes));
            if let Some(host) = hosts.and_then(|hosts| hosts.iter().next()) {
                lose(key.to_string(), "this claim", view.nodes().name(host));
            }
        }
    }
}

/// Whether a short outage of this group during an upgrade is reported as an obstacle. It is not for
/// a group that can lose no member, because no order of drains avoids that. Nor is it for pods
/// that are only guessed to be a database, and have no claims.
pub(super) fn must_serve(group: &GroupStanding<'_>) -> bool {
    let is_stateless =
        group.definition.is_unknown() && !group.pods.pods().any(|it| it.has_claims());
    group.is_tolerant() && !group.definition.terms.needs_no_budget && !is_stateless
}
