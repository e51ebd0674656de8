//! Answers `what-if drain`: simulates the drain of given nodes, with the same input as an audit.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::losses::{LossError, nodes_named};
use super::remedies::Remedies;
use super::upgrade::{Kind, LONGHORN, Obstacle, UNLISTED_BUDGETS};
use super::{AuditQuestion, blocked_nodes};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::derived::unknown_budgets;
use crate::analysis::drain::{Blocker, Dependents, DrainReport, Drains, longhorn};
use crate::analysis::forecast::Scheduling;
use crate::analysis::local_data::LocalData;
use crate::analysis::present::Present;
use crate::analysis::verdict::{LEFT_OUT, unknown_databases};
use crate::analysis::words::NAMED_MAX;
use crate::model::{Str, all_of};
use crate::placement::{ClusterStanding, FailureDomains, GroupStanding};
use crate::plugins::eligibility::RequiredNodeAffinity;
use crate::plugins::reaching_claims_of;
use crate::snapshot::{NodeIndex, PodInfo, Snapshot};
use crate::steps::capital;

/// Simulates the drain of these nodes, and also returns its obstacles for the gates. Fails if a
/// name is not that of a node in the cluster.
///
/// `copy` is a second snapshot of the cluster, which speeds up a drain of many nodes. With it,
/// only one order of evictions is simulated.
pub(crate) fn drain(
    question: &AuditQuestion<'_>,
    names: &[Str],
    copy: Option<Snapshot>,
) -> Result<(DrainReport, Vec<Obstacle>), LossError> {
    let view = question.view;
    let nodes = nodes_named(view, names)?;
    let domains = FailureDomains::of(view, question.topology);
    let replay = question.replay();
    // Check the databases of all namespaces, because a drain evicts pods of all of them.
    let standing = ClusterStanding::of_namespace(view, &domains, None);
    let budgets = BudgetIndex::new(question.budgets.unwrap_or_default(), view);
    let drains = Drains {
        dependents: Dependents::of(&standing.groups),
        ..Drains::new(replay.scheduling(), &budgets)
    };

    let mut report = drains.worst(&nodes, copy);
    report.unknown_databases.extend(unknown_databases(view, &domains, &standing.groups));
    report.unknown_budgets = unknown_budgets(view.snapshot(), &standing.groups, &nodes);
    report.may_add_node =
        report.pending() > 0 && nodes.iter().any(|node| view.nodes().info(*node).is_of_karpenter());
    report.now = Present::of(&replay, &standing.groups);
    let remedies = Remedies::of(question, view.snapshot());
    let blocked = report.nodes.iter().filter(|node| !node.blocked.is_empty());
    let blocked = blocked.filter_map(|it| view.nodes().find(&it.node));
    for (budget, finding) in blocked_nodes::of_nodes(&drains, blocked, &standing.groups, &remedies)
    {
        let steps = remedies.printable(&finding.remedy.steps);
        report.remedies.insert(budget, (finding.group, finding.gist, steps));
    }
    note_ties(drains.scheduling, &nodes, &mut report);
    note_stranded(drains.scheduling, &nodes, &standing.groups, &mut report);
    report.unjudged = view.snapshot().gaps.left_out().collect();
    report.may_stop.extend(report.unjudged.iter().map(|name| (name.clone(), LEFT_OUT.to_owned())));
    let changed = all_of(report.now.changed_budgets.iter().map(|it| &it.key), NAMED_MAX);
    if !changed.is_empty() {
        let text = format!("Other files may change what PodDisruptionBudget {changed} allows");
        let budgets = report.now.changed_budgets.iter();
        let blockers = budgets
            .map(|it| Blocker { group: it.groups.first().cloned(), ..Blocker::named(&it.key) });
        report.add_possible_block(text, Vec::from_iter(blockers));
    }
    if question.budgets.is_none() {
        let text = "The PodDisruptionBudgets could not be listed".to_owned();
        report.add_possible_block(text, [Blocker::named(UNLISTED_BUDGETS)]);
    }
    let mut pods = nodes.iter().flat_map(|node| view.pods_on(*node));
    if pods.any(|pod| longhorn::is_instance_manager(pod))
        && let Some(text) = drains.copies.warning(nodes.len())
    {
        report.add_possible_block(text, [Blocker::named(LONGHORN)]);
    }
    for doubt in drains.doubts(&nodes) {
        report.add_possible_block(capital(&doubt.title), [doubt.blocker.clone()]);
        report.doubts.push(doubt);
    }

    let by_name: BTreeMap<_, _> =
        standing.groups.iter().map(|it| (it.key.to_string(), it)).collect();
    let mut obstacles = obstacles(&report);
    let is_pending = |pod: &Arc<PodInfo>| report.pending_members.contains(&pod.key.to_string());
    let stranded = by_name.iter().filter(|(_, group)| group.pods.pods().any(is_pending));
    obstacles.extend(stranded.map(|(name, _)| Obstacle::new(Kind::Pending, name.clone(), "", "")));
    for obstacle in &mut obstacles {
        let group = obstacle.database.as_ref().and_then(|name| by_name.get(name));
        obstacle.note_acceptance(question.accepted, view.snapshot(), group.copied());
        let reason = obstacle.acceptance().cloned();
        report.accepted.extend(reason.map(|reason| (obstacle.name().to_owned(), reason)));
    }
    Ok((report, obstacles))
}

/// The results of a drain in the terms of an upgrade, so that both have the same gates.
fn obstacles(report: &DrainReport) -> Vec<Obstacle> {
    let milder =
        report.interrupted.iter().chain(&report.already_down).chain(report.may_stop.keys());
    let harms = (report.loses_data.keys().map(|group| (Kind::LosesData, group)))
        .chain(report.stops.iter().map(|group| (Kind::Stops, group)))
        .chain(milder.filter(|it| !report.stops.contains(*it)).map(|it| (Kind::MayStop, it)));
    let blocks = report.blockers.iter().map(|it| Obstacle {
        database: it.group.clone(),
        is_of_longhorn: it.is_of_longhorn,
        object: it.object.clone(),
        kind: if it.is_doubt { Kind::MayBlock } else { Kind::Blocks },
        ..Obstacle::default()
    });
    harms.map(|(kind, group)| Obstacle::new(kind, group.clone(), "", "")).chain(blocks).collect()
}

/// Notes the members that are pending already, and whose data is on a drained node. They show that
/// a node which has been drained before cannot be deleted yet.
fn note_stranded(
    Scheduling { view, controllers, .. }: Scheduling<'_>,
    nodes: &[NodeIndex],
    groups: &[GroupStanding<'_>],
    report: &mut DrainReport,
) {
    for pod in groups.iter().flat_map(|group| group.pods.waiting.values()) {
        let spec = controllers.declared(&pod.key).map(|pod| &pod.spec);
        let host = spec.and_then(|spec| view.nodes().find(&LocalData::host_of(view, pod, spec)?));
        if host.is_some_and(|host| nodes.contains(&host)) {
            let name = pod.key.to_string();
            let reason = "it is Pending already, and its data is on the drained node".to_owned();
            report.pending_because.insert(name.clone(), reason);
            report.tied_pods.insert(name.clone());
            report.pending_members.insert(name);
        }
    }
}

/// Notes the pending pods that their data or their affinity keeps from other nodes.
fn note_ties(scheduling: Scheduling<'_>, nodes: &[NodeIndex], report: &mut DrainReport) {
    let Scheduling { view, controllers, .. } = scheduling;
    let steps = report.nodes.iter().flat_map(|node| &node.steps);
    let pending = BTreeSet::from_iter(steps.flat_map(|step| &step.pending));
    let all = view.nodes().present();
    for pod in nodes.iter().flat_map(|node| view.pods_on(*node)) {
        let name = pod.key.to_string();
        if report.pending_because.contains_key(&name) {
            continue;
        }
        let reaching = reaching_claims_of(pod, all.clone(), view);
        let spec = controllers.declared(&pod.key).map(|pod| &pod.spec);
        if pending.contains(&name)
            && spec.is_some_and(|it| LocalData::host_of(view, pod, it).is_some())
        {
            let data = if pod.has_claims() { "volume" } else { "hostPath" };
            let reason = format!("the {data} is on the drained node, which stays cordoned");
            report.pending_because.insert(name.clone(), reason);
            report.tied_pods.insert(name);
        } else if pending.contains(&name)
            && spec.is_some_and(|it| RequiredNodeAffinity::of(it).names_hosts())
        {
            let reason = "it may only run on certain hosts, and no other of them fits".to_owned();
            report.pending_because.insert(name.clone(), reason);
            report.tied_pods.insert(name);
        } else if reaching.len() < all.len() {
            report.tied_pods.insert(name);
        }
    }
}
