//! Checks that a database in an autoscaled cluster has required anti-affinity for hosts, and a
//! PodDisruptionBudget.
//!
//! Quorate's anchor pods can only keep the autoscaler from removing a node. Anti-affinity also
//! tells the autoscaler which node to start first and which smaller machine will do, and it works
//! while Quorate is down.

use std::collections::BTreeSet;

use super::AuditQuestion;
use super::kinds::FindingKind;
use super::obstacle::Obstacle;
use super::remedies::Remedies;
use super::report::{Finding, Severity};
use super::separation::Separation;
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::replay::Replay;
use crate::api::autoscaler::runs_program;
use crate::placement::{ClusterStanding, FailureDomains, GroupStanding, HOST};
use crate::safety::members_are_up;
use crate::snapshot::{Member, Snapshot};
use crate::steps::Step;

/// Returns two sets of databases: those without required anti-affinity, and those without a
/// PodDisruptionBudget. Databases that can lose no member anyway are left out. Both sets are empty
/// if the cluster has no autoscaler.
pub(crate) fn unprepared_for_autoscaler(question: &AuditQuestion<'_>) -> [BTreeSet<String>; 2] {
    if !is_autoscaled(question) {
        return Default::default();
    }
    let view = question.view;
    let domains = FailureDomains::of(view, question.topology);
    let groups = ClusterStanding::of_namespace(view, &domains, question.namespace).groups;
    let names = |lacks: &dyn Fn(&GroupStanding<'_>) -> bool| {
        groups
            .iter()
            .filter(|it| can_be_protected(it) && lacks(it))
            .map(|it| it.key.database())
            .collect()
    };
    let budgets = question.budgets.map(|budgets| BudgetIndex::new(budgets, view));
    let is_bare = |it: &Member| budgets.iter().any(|all| all.of_pod(&it.pod.uid).is_empty());
    [
        names(&|group| without_rule(group).is_some()),
        names(&|group| group.pods.voters().all(is_bare)),
    ]
}

/// Returns a finding for the first group of `database` that lacks required anti-affinity in an
/// autoscaled cluster. Only one is reported, because two groups can share a field of an operator.
pub(super) fn finding<'a>(
    question: &AuditQuestion<'_>,
    remedies: &Remedies<'a>,
    replay: &Replay<'a>,
    groups: &[GroupStanding<'_>],
    database: &str,
) -> Option<Finding> {
    let mut asked =
        groups.iter().filter(|it| it.key.database() == database && can_be_protected(it));
    let (group, member) = asked.find_map(|group| Some((group, without_rule(group)?)))?;
    let level = replay.domains.level(HOST)?;
    if !is_autoscaled(question) {
        return None;
    }

    let shares_host = |one: &&Member| others(group, one).any(|other| other.node == one.node);
    let remedy = if let Err(down) = members_are_up(replay.view, group, None, &BTreeSet::new()) {
        Obstacle::from(down).into_step().into()
    } else if let Some(Member { pod, .. }) = group.pods.voters().find(shares_host) {
        // Required anti-affinity would force this member off the host that it shares, and the
        // autoscaler may not add a node that the member and its volume can use.
        Step::manual(format!(
            "first move the members apart, and then run this command again. Pod {} shares its \
             host, and could stay Pending with that rule",
            pod.key.name,
        ))
        .into()
    } else {
        Separation { remedies, replay, group, level }
            .with_rule(Vec::new(), remedies.own_hosts(group, member))
    };
    let title = format!("the autoscaler may gather the members of {database} on one host");
    let finding = Finding::about(group, Severity::Info, FindingKind::GatheredByAutoscaler);
    let finding = finding.in_short(Gist::new(Effect::NotSpread));
    Some(Finding { remedy, ..finding.saying(&title, "they have no required anti-affinity", "") })
}

fn is_autoscaled(question: &AuditQuestion<'_>) -> bool {
    has_autoscaler(question.view.snapshot()) || question.pods.iter().any(runs_program)
}

pub(super) fn has_autoscaler(snapshot: &Snapshot) -> bool {
    let nodes = snapshot.nodes();
    snapshot.node_pools.has_autoscaler()
        || snapshot.node_pools.has_karpenter()
        || nodes.present().iter().any(|node| nodes.info(node).is_of_karpenter())
}

fn can_be_protected(group: &GroupStanding<'_>) -> bool {
    group.is_tolerant() && group.placed > 1 && !group.is_stateless_guess()
}

/// Returns a member that has no required anti-affinity against any other member. The topology key
/// is not checked, because a term for zones or racks also keeps pods on different hosts.
fn without_rule<'g>(group: &'g GroupStanding<'_>) -> Option<&'g Member> {
    group.voters().into_iter().find(|member| {
        let mut terms = member.pod.template.terms.required_anti_affinity.iter();
        !terms.any(|term| others(group, member).any(|it| term.selector.matches(&it.pod.labels)))
    })
}

fn others<'g>(
    group: &'g GroupStanding<'_>,
    member: &'g Member,
) -> impl Iterator<Item = &'g Member> {
    group.pods.voters().filter(|other| other.pod.uid != member.pod.uid)
}
