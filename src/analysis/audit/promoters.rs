//! Findings about operators that one failure would take down together with a primary, so that no
//! operator is left to promote a replica.

use std::collections::BTreeMap;

use super::kinds::FindingKind;
use super::remedies::{NAME, Remedies};
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, Promoter, REPLACED_AFTER};
use crate::snapshot::Member;

/// Returns a finding for each operator that these groups need for a failover, and whose working
/// pods are all in one failure domain. Levels that have only one domain are ignored.
pub(super) fn findings(
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
    remedies: &Remedies<'_>,
) -> Vec<Finding> {
    let mut served: BTreeMap<&Promoter, Vec<&GroupStanding<'_>>> = BTreeMap::new();
    for (operator, group) in groups.iter().filter_map(|it| Some((it.operator.as_ref()?, it))) {
        served.entry(operator).or_default().push(group);
    }
    served
        .iter()
        .filter_map(|(promoter, groups)| finding(promoter, groups, domains, remedies))
        .collect()
}

fn finding(
    Promoter { name, nodes }: &Promoter,
    groups: &[&GroupStanding<'_>],
    domains: &FailureDomains,
    remedies: &Remedies<'_>,
) -> Option<Finding> {
    // Find the widest domain that has all pods of the operator, because it has the most primaries.
    let (level, domain) =
        domains.levels.iter().filter(|it| it.column.len() > 1).find_map(|level| {
            let domain = level.domain(*nodes.first()?)?;
            nodes.iter().all(|node| level.domain(*node) == Some(domain)).then_some((level, domain))
        })?;
    let is_inside = |member: &Member| level.domain(member.node) == Some(domain);
    let mut beside = Vec::from_iter(groups.iter().filter(|it| it.may_lose_primary(is_inside)));
    let severity = if beside.is_empty() { Severity::Low } else { Severity::Medium };
    // A database that has all its working members there stops, with or without its operator.
    beside.retain(|group| {
        let is_down = |member: &Member| group.availability.down.contains_key(&member.pod.uid);
        !group.pods.voters().all(|member| is_inside(member) || is_down(member))
    });
    let beside: Vec<Str> = beside.iter().map(|group| group.key.database().into()).collect();
    let databases = match beside.is_empty() {
        true => "a database whose primary moves there".to_owned(),
        false => words::names(&beside),
    };
    let view = remedies.snapshot.view();
    let pods = nodes.iter().flat_map(|node| view.pods_on(*node)).map(|pod| &**pod);
    let pods = pods.filter(|pod| {
        [pod.deployment(), pod.labels.get(NAME).map(Str::as_str)].contains(&Some(name))
    });
    let place = match remedies.snapshot.has_example_nodes() {
        true => format!("one {}", words::level(&level.key)).into(),
        false => words::domain(&level.key, &level.name(domain)),
    };
    let word = words::level(&level.key);
    let title = format!("the failover of {databases} would be late if {place} failed");
    let cause = format!("that {word} has all pods of the operator {name}");
    let impact = format!("the failover would wait {REPLACED_AFTER} for a new operator pod");
    let databases = beside.iter().map(Str::to_string).collect();
    Some(Finding {
        gist: Gist { databases, ..Gist::new(Effect::LateFailover) }.if_failed(vec![place]),
        places: remedies.places_of_pods(std::iter::empty(), pods),
        remedy: format!("run a second pod of the operator, and keep it off that {word}").into(),
        domains: vec![level.name(domain)],
        ..Finding::about_cluster(severity, FindingKind::LateFailover)
            .with_subject(name)
            .saying(&title, &cause, &impact)
    })
}
