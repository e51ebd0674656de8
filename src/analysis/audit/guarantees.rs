//! Whether the rules of rendered pods guarantee a safe spread, or only allow it.

use std::collections::{BTreeMap, BTreeSet};

use super::remedies::{OURS, Remedies};
use super::report::{Finding, FindingKind, Severity, Spread};
use super::words;
use crate::api::{PodSpec, TopologySpreadConstraint};
use crate::model::{Selector, Str};
use crate::placement::{FailureDomains, GroupStanding, LevelDomains, UnitKind};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{Member, NodeSet, PodInfo, View};

/// A member, with what its manifest says.
struct Declared<'a> {
    member: &'a Member,
    spec: &'a PodSpec,
    eligible: NodeSet,
}

/// By level. Empty unless the group comes from manifests, and has all its members.
pub(super) fn spread(
    view: &View<'_>,
    domains: &FailureDomains,
    remedies: &Remedies<'_>,
    group: &GroupStanding<'_>,
) -> BTreeMap<Str, Spread> {
    if view.snapshot().rendered.is_empty() || group.placed < group.size {
        return BTreeMap::new();
    }
    let members = group.pods.voters().filter_map(|member| {
        let spec = remedies.spec(member)?;
        let pending = PodInfo { spec: spec.clone().into(), ..PodInfo::clone(&member.pod) };
        Some(Declared { member, spec, eligible: eligible_nodes(&pending, view) })
    });
    let members: Vec<Declared<'_>> = members.collect();
    let is_ours = members.iter().all(|one| *one.spec.scheduler_name == *OURS);

    // What holds for a zone holds for each of its hosts.
    let mut most = usize::MAX;
    let mut found = BTreeMap::new();
    for standing in group.spread_levels() {
        let Some(level) = domains.level(&standing.key) else { continue };
        most = most.min(most_in_a_domain(view, level, group, &members));
        let spread = match most <= group.units.tolerance as usize {
            true => Spread::Guaranteed,
            false if is_ours => Spread::Scheduler,
            false => Spread::Allowed,
        };
        found.insert(standing.key.clone(), spread);
    }
    found
}

/// A finding if the placement is safe only by luck. An unsafe one has its own.
pub(super) fn finding(
    group: &GroupStanding<'_>,
    spread: &BTreeMap<Str, Spread>,
) -> Option<Finding> {
    let mut lucky = group.spread_levels().filter(|level| {
        level.lost_by.is_empty() && spread.get(&level.key) == Some(&Spread::Allowed)
    });
    let level = &lucky.next().filter(|_| !group.is_stateless_guess())?.key;
    let word = words::level(level);
    Some(Finding {
        text: format!(
            "the manifests do not guarantee this spread: in a fuller cluster, one {word} can get \
             enough members to stop the database ({})",
            words::rule(group),
        ),
        remedy: advice(group, level).into(),
        ..Finding::about(group, Severity::Medium, FindingKind::NotGuaranteed)
    })
}

/// What to change in the manifests, whose pods nobody can move.
pub(super) fn advice(group: &GroupStanding<'_>, level: &str) -> String {
    let field = group.definition.remedy.spread.as_ref().map(|setting| setting.field.clone());
    let place = field.as_ref().map_or_else(String::new, |field| format!(" ({field})"));
    match group.definition.terms.subset {
        Some(_) => format!("set schedulerName: {OURS}, because no label tells these pods apart"),
        None => format!(
            "require the spread over {level} with a topology spread constraint or an \
             anti-affinity{place}, or set schedulerName: {OURS}"
        ),
    }
}

/// How many members, or racks, the required rules let one domain have at most.
fn most_in_a_domain(
    view: &View<'_>,
    level: &LevelDomains,
    group: &GroupStanding<'_>,
    members: &[Declared<'_>],
) -> usize {
    let kind = group.units.kind;
    let is_apart = |one: &Declared<'_>, other: &Declared<'_>| {
        let terms = &one.member.pod.template.terms.required_anti_affinity;
        let mut terms = terms.iter().filter(|term| term.topology_key == level.key);
        terms.any(|term| term.selector.matches(&other.member.pod.labels))
    };
    let may_meet = |one: &Declared<'_>, other: &Declared<'_>| {
        kind.count(&[one.member, other.member]) > 1
            && one.member.pod.uid != other.member.pod.uid
            && !is_apart(one, other)
            && !is_apart(other, one)
    };
    // A database that takes its racks from the nodes only needs its members in all of them.
    let is_own_level = group.pods.apart_by(&group.definition) == Some(&level.key);
    let skewed = members.iter().map(|one| most_by_skew(view, level, one, members)).max();
    if is_own_level && kind == UnitKind::Racks {
        let fewest = skewed.map_or(1, |most| members.len().div_ceil(most.max(1)));
        return if fewest >= group.units.size as usize { 1 } else { members.len() };
    }

    let by_domain = level.column.domains().map(|domain| {
        let nodes = level.column.nodes(domain);
        let inside = |one: &&Declared<'_>| nodes.iter().any(|node| one.eligible.contains(*node));
        let there: Vec<&Declared<'_>> = members.iter().filter(inside).collect();
        let beside = |one: &&Declared<'_>| {
            let others = there.iter().filter(|other| may_meet(one, other));
            let all: Vec<&Member> = others.chain([one]).map(|other| other.member).collect();
            kind.count(&all)
        };
        there.iter().map(beside).max().unwrap_or(0)
    });
    by_domain.max().unwrap_or(0).min(skewed.unwrap_or(usize::MAX))
}

/// The most that a domain can have by the hard spread constraints of one member.
fn most_by_skew(
    view: &View<'_>,
    level: &LevelDomains,
    one: &Declared<'_>,
    members: &[Declared<'_>],
) -> usize {
    let domains: BTreeSet<_> = one.eligible.iter().filter_map(|node| level.domain(node)).collect();
    let domains = domains.len().max(1);
    let limit = |constraint: &TopologySpreadConstraint| {
        let selector: Selector = constraint.label_selector.as_ref()?.compile().ok()?;
        let is_counted = |pod: &PodInfo| {
            let own = &one.member.pod;
            let mut keys = constraint.match_label_keys.iter();
            pod.key.namespace == own.key.namespace
                && selector.matches(&pod.labels)
                && keys.all(|key| pod.labels.get(key) == own.labels.get(key))
        };
        members.iter().all(|other| is_counted(&other.member.pod)).then_some(())?;

        // Other pods that it counts can fill the other domains.
        let counted = view.snapshot().pods().filter(|(pod, _)| is_counted(pod)).count();
        let skew = usize::try_from(constraint.max_skew).ok()?;
        Some((counted + (domains - 1) * skew) / domains)
    };
    let constraints = one.spec.topology_spread_constraints.iter();
    let hard = constraints.filter(|rule| rule.is_hard() && rule.topology_key == level.key);
    hard.filter_map(limit).min().unwrap_or(usize::MAX)
}
