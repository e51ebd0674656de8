//! Groups that are weak whatever their placement: members are missing, or none can be lost.

use std::collections::BTreeSet;

use super::remedies::Remedies;
use super::report::{Finding, FindingKind, Remedy, Severity};
use super::words;
use crate::model::{CollectSorted, Str};
use crate::placement::{GroupStanding, HOST, UnitKind};
use crate::snapshot::Snapshot;

/// What is wrong with a group that has fewer members than it should.
pub(super) fn missing(group: &GroupStanding<'_>, snapshot: &Snapshot) -> Option<Finding> {
    if group.placed >= group.size {
        return None;
    }
    let have = if group.placed == 1 { "has" } else { "have" };
    let there = format!("{} of {} members {have} a node", group.placed, group.size);
    let rule = words::rule(group);
    let lost_by = group
        .spread_levels()
        .flat_map(|level| level.lost_by.iter().map(|name| words::domain(&level.key, name)));
    let lost_by: Vec<Str> = lost_by.collect();
    let (severity, meaning) = if group.is_down() {
        let needed = words::needed(group);
        (Severity::Critical, format!("the database does not work, because it needs {needed}"))
    } else if group.tolerance == 0 {
        // Where there is only one host no other placement helps.
        let severity = if lost_by.is_empty() { Severity::Medium } else { Severity::Critical };
        (severity, "the database stops if one more is lost".to_owned())
    } else if lost_by.is_empty() {
        let more = words::units(group, group.tolerance);
        (Severity::Medium, format!("until all members are back, the database can lose {more}"))
    } else {
        let names = words::any_of(&lost_by);
        (
            Severity::High,
            format!("until all members are back, the database stops if {names} fails ({rule})"),
        )
    };
    Some(Finding {
        text: format!("{there}: {meaning}"),
        remedy: find_missing(group, snapshot),
        takes_quorum: !group.is_down() && !lost_by.is_empty(),
        ..Finding::about(group, severity, FindingKind::MembersMissing)
    })
}

/// What shows why members are missing: they wait for a node, or nobody has created them.
fn find_missing(group: &GroupStanding<'_>, snapshot: &Snapshot) -> Remedy {
    let mut waiting: Vec<&Str> = group.pods.waiting.values().map(|pod| &pod.key.name).collect();
    waiting.sort();
    let namespace = &group.key.namespace;
    let (has, command) = match waiting.as_slice() {
        [] => {
            let placed: BTreeSet<&str> =
                group.pods.members.values().map(|member| &*member.pod.key.name).collect_sorted();
            let mut replicas = snapshot.groups().replicas_of(&group.key);
            let Some(missing) = replicas.find(|replica| !placed.contains(&*replica.name)) else {
                let text = "find out in the log of the operator why members are missing";
                return text.to_owned().into();
            };
            let set = missing.name.rsplit_once('-').map_or(&*missing.name, |(set, _)| set);
            let text =
                format!("first find out why StatefulSet {set} has not created {}", missing.name);
            let command = format!("kubectl describe --namespace {namespace} statefulset/{set}");
            return Remedy { commands: vec![command], ..text.into() };
        }
        [only] => ("has", format!("quorate why {namespace}/{only}")),
        _ => ("have", format!("quorate why --namespace {namespace}")),
    };
    let text = format!("first find out why {} {has} no node", words::names(waiting));
    Remedy { commands: vec![command], ..text.into() }
}

/// What is wrong with a group whose copies of the same data need more hosts than it has.
pub(super) fn too_few_hosts(group: &GroupStanding<'_>, remedies: &Remedies<'_>) -> Option<Finding> {
    let there = group.units.placed();
    if group.units.kind != UnitKind::Hosts || there >= group.units.size || !group.is_tolerant() {
        return None;
    }
    let hosts = group.levels.iter().find(|level| &*level.key == HOST).map_or(0, |one| one.domains);
    let (kind, remedy) = match hosts < group.units.size {
        true => (FindingKind::Infeasible, remedies.feasible(group, HOST, hosts)),
        false => (FindingKind::QuorumInDomain, "move a member to another host".to_owned().into()),
    };
    Some(Finding {
        text: format!(
            "the database stops if one of its {} fails: it needs members on {} different hosts",
            words::units(group, there),
            group.units.size,
        ),
        remedy,
        takes_quorum: true,
        ..Finding::about(group, Severity::Critical, kind)
    })
}

/// What is wrong with a group of several members that can lose none.
pub(super) fn untolerant(group: &GroupStanding<'_>, remedies: &Remedies<'_>) -> Option<Finding> {
    if group.units.size < 2 || group.units.tolerance > 0 {
        return None;
    }
    Some(Finding {
        text: format!(
            "the database stops if any of its {} is lost, whatever the placement ({})",
            words::all(group),
            words::rule(group),
        ),
        remedy: remedies.tolerate(group),
        ..Finding::about(group, Severity::Low, FindingKind::Untolerant)
    })
}
