//! Groups that are weak whatever their placement: they have too few hosts, or can lose no member.

use super::remedies::Remedies;
use super::report::{Finding, FindingKind, Severity};
use super::words;
use crate::groups::{Applies, Outage};
use crate::placement::{GroupStanding, HOST, UnitKind};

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
    let terms = &group.definition.terms;
    if group.units.size == 1 && terms.outage != Outage::Stops {
        let pod = &group.pods.voters().next()?.pod.key.name;
        return Some(Finding {
            text: format!("without {pod}, the database {}", terms.outage.clause()),
            remedy: remedies.tolerate(group),
            ..Finding::about(group, Severity::Medium, FindingKind::SinglePoint)
        });
    }
    if group.units.size < 2 || group.units.tolerance > 0 {
        return None;
    }
    // Beside another group of the same pods that tolerates a loss, nobody expects this.
    let (severity, kind) = match terms.applies {
        Applies::Always => (Severity::Low, FindingKind::Untolerant),
        _ => (Severity::Medium, FindingKind::SinglePoint),
    };
    Some(Finding {
        text: format!(
            "the database stops if any of its {} is lost, whatever the placement ({})",
            words::all(group),
            words::rule(group),
        ),
        remedy: remedies.tolerate(group),
        ..Finding::about(group, severity, kind)
    })
}
