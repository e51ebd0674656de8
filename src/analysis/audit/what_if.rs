//! Answers `what-if drain`: simulates the drain of given nodes, with the same input as an audit.

use std::collections::BTreeSet;

use super::losses::LossError;
use super::remedies::Remedies;
use super::{AuditQuestion, blocked_nodes};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::derived::unknown_budgets;
use crate::analysis::drain::{Dependents, DrainReport, Drains, longhorn, runs_guard};
use crate::analysis::present::Present;
use crate::analysis::replay::Replay;
use crate::analysis::verdict::{LEFT_OUT, unknown_databases};
use crate::analysis::words::NAMED_MAX;
use crate::framework::Framework;
use crate::model::{Str, all_of};
use crate::placement::{ClusterStanding, FailureDomains, TopologyMemo};
use crate::plugins::reaching_claims_of;
use crate::safety::has_host_path;
use crate::snapshot::{NodeIndex, Snapshot, View};

/// Simulates the drain of these nodes. Fails if a name is not that of a node in the cluster.
///
/// `quorate` replaces Quorate's default profile. `copy` is a second snapshot of the cluster, which
/// speeds up a drain of many nodes. With it, only one order of evictions is simulated.
pub(crate) fn drain(
    question: &AuditQuestion<'_>,
    quorate: Option<&Framework>,
    names: &[Str],
    copy: Option<Snapshot>,
) -> Result<DrainReport, LossError> {
    let view = question.view;
    let nodes = nodes_named(view, names)?;
    let domains = FailureDomains::of(view, question.topology);
    let replay = Replay::new(view, question.framework, question.pods).with_domains(&domains);
    let topology = TopologyMemo::new(question.topology.clone());
    // Check the databases of all namespaces, because a drain evicts pods of all of them.
    let standing = ClusterStanding::of_namespace(view, &domains, None);
    let budgets = BudgetIndex::new(question.budgets.unwrap_or_default(), view);
    let drains = Drains {
        dependents: Dependents::of(&standing.groups),
        has_guard: question.pods.iter().any(runs_guard),
        ..Drains::new(replay.scheduling(&topology, quorate), &budgets)
    };

    let mut report = drains.worst(&nodes, copy);
    report.unknown_databases.extend(unknown_databases(view, &domains, &standing.groups));
    report.unknown_budgets = unknown_budgets(view.snapshot(), &standing.groups, &nodes);
    report.may_add_node =
        report.pending() > 0 && nodes.iter().any(|node| view.nodes().info(*node).is_of_karpenter());
    report.now = Present::of(view, &standing.groups);
    let remedies = Remedies::new(question.presets, question.pods, view.snapshot());
    let blocked = report.nodes.iter().filter(|node| !node.blocked.is_empty());
    let blocked = blocked.filter_map(|it| view.nodes().find(&it.node));
    for (budget, finding) in blocked_nodes::of_nodes(&drains, blocked, &standing.groups, &remedies)
    {
        let steps = remedies.printable(&finding.remedy.steps);
        report.remedies.insert(budget, (finding.group, finding.gist, steps));
    }
    note_ties(view, &nodes, &mut report);
    report.unjudged = view.snapshot().gaps.left_out().collect();
    report.may_stop.extend(report.unjudged.iter().map(|name| (name.clone(), LEFT_OUT.to_owned())));
    let changed = all_of(report.now.changed_budgets.iter().map(|it| &it.key), NAMED_MAX);
    if !changed.is_empty() {
        report
            .may_block
            .push(format!("Other files may change what PodDisruptionBudget {changed} allows"));
    }
    if question.budgets.is_none() {
        report.may_block.push("The PodDisruptionBudgets could not be listed".to_owned());
    }
    let mut pods = nodes.iter().flat_map(|node| view.pods_on(*node));
    if pods.any(|pod| longhorn::is_instance_manager(pod)) {
        report.may_block.extend(drains.copies.warning(nodes.len()));
    }
    Ok(report)
}

/// Returns the nodes with these names, each once. Fails if a name is not that of a node in the
/// cluster.
pub(super) fn nodes_named(view: &View<'_>, names: &[Str]) -> Result<Vec<NodeIndex>, LossError> {
    let mut nodes: Vec<NodeIndex> = Vec::new();
    for name in names {
        let node = view.nodes().find_present(name).ok_or_else(|| LossError::Unknown {
            loss: format!("node {name}"),
            expected: "the name of a node in this cluster".to_owned(),
        })?;
        if !nodes.contains(&node) {
            nodes.push(node);
        }
    }
    Ok(nodes)
}

/// Notes the pending pods that their data keeps from other nodes.
fn note_ties(view: &View<'_>, nodes: &[NodeIndex], report: &mut DrainReport) {
    let steps = report.nodes.iter().flat_map(|node| &node.steps);
    let pending = BTreeSet::from_iter(steps.flat_map(|step| &step.pending));
    let all = view.nodes().present();
    for pod in nodes.iter().flat_map(|node| view.pods_on(*node)) {
        let name = pod.key.to_string();
        if report.pending_because.contains_key(&name) {
            continue;
        }
        let reaching = reaching_claims_of(pod, all.clone(), view);
        let volumes = view.volumes().shown();
        let mut own = volumes.claims_of(pod).filter_map(|claim| volumes.volume(&claim?.volume));
        let is_local = own.any(|volume| volume.is_local());
        if pending.contains(&name) && (is_local || has_host_path(view, pod)) {
            let data = if is_local { "volume" } else { "hostPath" };
            let reason = format!("the {data} is on the drained node, which stays cordoned");
            report.pending_because.insert(name.clone(), reason);
            report.tied_pods.insert(name);
        } else if reaching.len() < all.len() {
            report.tied_pods.insert(name);
        }
    }
}
