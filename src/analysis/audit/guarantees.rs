//! Checks whether the scheduling rules in manifests guarantee a safe spread, or only allow it.

use std::collections::{BTreeMap, BTreeSet};

use super::incomplete::LATE_BINDING;
use super::kinds::FindingKind;
use super::remedies::{OURS, Remedies};
use super::report::{Finding, Severity, Spread};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::rendering;
use crate::api::{Mode, PodSpec, TopologySpreadConstraint};
use crate::model::{Selector, Str};
use crate::placement::{FailureDomains, Gap, GroupStanding, LevelDomains, UnitKind, ZONE};
use crate::plugins::eligibility::eligible_nodes;
use crate::safety::WITHOUT_SOURCE;
use crate::snapshot::{Member, NodeSet, PodInfo, View};

/// Members that all scheduling rules treat alike, with their pod spec. The pods of a StatefulSet
/// are usually one class, so comparing classes is much cheaper than comparing all pairs of pods.
struct MemberClass<'a> {
    /// The first of `members`.
    member: &'a Member,
    members: Vec<&'a Member>,
    spec: &'a PodSpec,
    eligible: NodeSet,
}

/// Returns for each level how firmly the manifests ensure a safe spread of the group. The result is
/// empty unless the group comes from manifests, and all its members are placed.
pub(super) fn spread(
    view: &View<'_>,
    domains: &FailureDomains,
    remedies: &Remedies<'_>,
    group: &GroupStanding<'_>,
) -> BTreeMap<Str, Spread> {
    if view.snapshot().rendered.is_empty() || group.placed < group.size {
        return BTreeMap::new();
    }
    let classes = classes(view, remedies, group);
    let is_ours = classes.iter().all(|class| *class.spec.scheduler_name == *OURS);
    let is_enforced = is_ours && misplacement(view, group).is_none();

    // The widest level comes first, and its guarantee carries over: if no zone can get too many
    // members, no host can.
    let mut is_guaranteed = false;
    let mut found = BTreeMap::new();
    for standing in group.spread_levels() {
        let Some(level) = domains.level(&standing.key) else { continue };
        is_guaranteed = is_guaranteed
            || (is_enforced && standing.mode == Mode::Required && standing.quota.feasible)
            || most_in_a_domain(view, level, group, &classes) <= group.units.tolerance as usize;
        let spread = match is_guaranteed {
            _ if group.gaps.contains(&Gap::Overlay) => Spread::Allowed,
            true => Spread::Guaranteed,
            false if is_ours => Spread::Scheduler,
            false => Spread::Allowed,
        };
        found.insert(standing.key.clone(), spread);
    }
    found
}

fn classes<'a>(
    view: &View<'_>,
    remedies: &Remedies<'a>,
    group: &'a GroupStanding<'_>,
) -> Vec<MemberClass<'a>> {
    let members = group.pods.voters().filter_map(|member| Some((member, remedies.spec(member)?)));
    let members: Vec<(&Member, &PodSpec)> = members.collect();
    let keys: BTreeSet<&Str> =
        members.iter().flat_map(|(member, spec)| keys_in_rules(member, spec)).collect();

    let mut classes: Vec<MemberClass<'a>> = Vec::new();
    for (member, spec) in members {
        let pod = &member.pod;
        let pending = PodInfo { spec: spec.clone().into(), ..PodInfo::clone(pod) };
        let eligible = eligible_nodes(&pending, view);
        let is_like = |class: &&mut MemberClass<'_>| {
            let other = &class.member.pod;
            class.eligible == eligible
                && class.spec.scheduler_name == spec.scheduler_name
                && class.spec.topology_spread_constraints == spec.topology_spread_constraints
                && other.template.terms == pod.template.terms
                && keys.iter().all(|key| other.labels.get(key) == pod.labels.get(key))
        };
        match classes.iter_mut().find(is_like) {
            Some(class) => class.members.push(member),
            None => classes.push(MemberClass { member, members: vec![member], spec, eligible }),
        }
    }
    classes
}

/// Returns the label keys that this member's required anti-affinity and `matchLabelKeys` read from
/// other pods.
fn keys_in_rules<'a>(member: &'a Member, spec: &'a PodSpec) -> impl Iterator<Item = &'a Str> {
    let terms = member.pod.template.terms.required_anti_affinity.iter();
    let of_terms = terms.flat_map(|term| term.selector.requirements()).map(|rule| &rule.key);
    let constraints = spec.topology_spread_constraints.iter();
    of_terms.chain(constraints.flat_map(|constraint| &constraint.match_label_keys))
}

/// Checks whether the group's new volumes may be created without regard to the nodes chosen for its
/// members. If so, returns the cause and the remedy.
fn misplacement(view: &View<'_>, group: &GroupStanding<'_>) -> Option<(String, &'static str)> {
    if let Some(gap) = group.gaps.iter().find(|gap| matches!(gap, Gap::Provisioner(_))) {
        return Some((gap.to_string(), LATE_BINDING));
    }
    let mut voters = group.pods.voters();
    let source = voters.find_map(|member| view.snapshot().source_of_new_volume(&member.pod))?;
    let cause =
        format!("new volumes are clones of {source}: a driver can create them all beside it");
    Some((cause, WITHOUT_SOURCE))
}

/// Returns a finding if the group relies on Quorate to spread it, but its storage decides where new
/// volumes go, so that Quorate cannot choose the members' nodes.
pub(super) fn misplaced_volumes(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    spread: &BTreeMap<Str, Spread>,
) -> Option<Finding> {
    let is_ours = |member: &Member| *member.pod.template.scheduler_name == *OURS;
    let is_open = match spread.is_empty() {
        true => group.is_tolerant() && group.pods.voters().any(is_ours),
        false => spread.values().any(|spread| *spread == Spread::Scheduler),
    };
    let (cause, remedy) = is_open.then(|| misplacement(view, group))??;
    let title = format!("Quorate cannot spread {}", words::name(view.snapshot(), &group.key));
    let impact = "the members follow their volumes, even if a level is Required";
    let finding = Finding::about(group, Severity::Medium, FindingKind::PlacedByStorage);
    let finding = finding.saying(&title, &cause, impact).in_short(Gist::new(Effect::NotSpread));
    Some(Finding { remedy: remedy.into(), ..finding })
}

/// Returns a finding if the simulated placement is safe, but the manifests do not guarantee that.
/// An unsafe placement is reported by another finding.
pub(super) fn finding(
    remedies: &Remedies<'_>,
    group: &GroupStanding<'_>,
    spread: &BTreeMap<Str, Spread>,
) -> Option<Finding> {
    if group.is_stateless_guess() {
        return None;
    }
    let mut lucky = group.spread_levels().filter(|level| {
        level.lost_by.is_empty()
            && spread.get(&level.key).is_some_and(|spread| *spread != Spread::Guaranteed)
    });
    // With made-up example nodes, report the narrowest level: every real cluster has hosts, but it
    // may have no zones.
    let is_example = remedies.snapshot.gaps.has_example_nodes;
    let level = &if is_example { lucky.last() } else { lucky.next() }?.key;
    let name = words::name(remedies.snapshot, &group.key);
    let finding = Finding::about(group, Severity::Medium, FindingKind::NotGuaranteed);
    if group.gaps.contains(&Gap::Overlay) {
        let title = format!("the manifests may not keep the members of {name} apart");
        let remedy = Vec::from_iter(rendering::of_group(remedies.snapshot, group)).into();
        let finding = Finding { remedy, ..finding.saying(&title, &Gap::Overlay.to_string(), "") };
        return Some(finding.in_short(Gist::new(Effect::NotSpread).because(Gap::Overlay)));
    }
    let word = words::level(level);
    let title = format!("the manifests do not guarantee that {name} is spread over {word}s");
    let impact = format!("members could share a {word}. If that {word} failed, {name} would stop");
    let finding = Finding {
        remedy: remedies.require_spread(group, level, spread),
        is_of_example_zones: is_example && *level == ZONE,
        ..finding.saying(&title, "", &impact)
    };
    let cause = format!("the manifests let too many members share a {word}");
    Some(finding.in_short(Gist::new(Effect::NotSpread).because(cause)))
}

/// Returns the most members (or racks of the database) that the required scheduling rules allow in
/// one domain of this level.
fn most_in_a_domain(
    view: &View<'_>,
    level: &LevelDomains,
    group: &GroupStanding<'_>,
    classes: &[MemberClass<'_>],
) -> usize {
    let kind = group.units.kind;
    let members: Vec<&Member> = classes.iter().flat_map(|class| &class.members).copied().collect();
    // If the database derives its racks from this node label, each domain is one rack. It is then
    // enough that the members are spread over as many domains as the database needs racks.
    let is_own_level = group.pods.apart_by(&group.definition) == Some(&level.key);
    let skewed = classes.iter().map(|class| most_by_skew(view, level, class, &members)).max();
    if is_own_level && kind == UnitKind::Racks {
        let fewest = skewed.map_or(1, |most| members.len().div_ceil(most.max(1)));
        return if fewest >= group.units.size as usize { 1 } else { members.len() };
    }

    let avoids = |class: usize, other: usize| {
        let terms = &classes[class].member.pod.template.terms.required_anti_affinity;
        let mut terms = terms.iter().filter(|term| term.topology_key == level.key);
        terms.any(|term| term.selector.matches(&classes[other].member.pod.labels))
    };
    // Returns the most members that required anti-affinity allows in a domain that has a member of
    // `class`. `there` lists the classes of members that can run in that domain.
    let beside = |class: usize, there: &[usize]| {
        let others =
            there.iter().filter(|other| !avoids(class, **other) && !avoids(**other, class));
        let mut all: Vec<&Member> =
            others.flat_map(|other| &classes[*other].members).copied().collect();
        let without = kind.count(&all);
        if avoids(class, class) {
            all.extend(&classes[class].members);
        }
        kind.count(&all).min(without + 1)
    };
    let by_domain = level.column.domains().map(|domain| {
        let nodes = level.column.nodes(domain);
        let inside =
            |class: &usize| nodes.iter().any(|node| classes[*class].eligible.contains(*node));
        (0..classes.len()).filter(inside).collect()
    });
    let different: BTreeSet<Vec<usize>> = by_domain.collect();
    let most =
        different.iter().flat_map(|there| there.iter().map(move |class| beside(*class, there)));
    most.max().unwrap_or(0).min(skewed.unwrap_or(usize::MAX))
}

/// Returns how many of `members` the hard topology spread constraints of class `one` allow in one
/// domain of `level`. Returns `usize::MAX` if no such constraint selects all of `members`.
fn most_by_skew(
    view: &View<'_>,
    level: &LevelDomains,
    one: &MemberClass<'_>,
    members: &[&Member],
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
        members.iter().all(|other| is_counted(&other.pod)).then_some(())?;

        // Count all pods that the constraint selects. Pods that are not members can fill the other
        // domains, which lets this domain take more members.
        let counted = view.snapshot().pods().filter(|(pod, _)| is_counted(pod)).count();
        let skew = usize::try_from(constraint.max_skew).ok()?;
        Some((counted + (domains - 1) * skew) / domains)
    };
    let constraints = one.spec.topology_spread_constraints.iter();
    let hard = constraints.filter(|rule| rule.is_hard() && rule.topology_key == level.key);
    hard.filter_map(limit).min().unwrap_or(usize::MAX)
}
