//! Findings about a database that stops when another database, on which it depends, stops.

use super::report::{Finding, FindingKind, Severity};
use super::words;
use crate::model::Str;
use crate::placement::map::DECLARED;
use crate::placement::{GroupStanding, HOST, Stops};
use crate::steps::{Command, Step};

/// One finding for each dependency that is down, or that one failure domain would stop.
pub(super) fn findings(group: &GroupStanding<'_>, stops: &Stops<'_>) -> Vec<Finding> {
    group.dependencies.iter().filter_map(|needed| finding(group, stops, needed)).collect()
}

fn finding(
    group: &GroupStanding<'_>,
    stops: &Stops<'_>,
    needed: &GroupStanding<'_>,
) -> Option<Finding> {
    let name = &needed.key;
    if needed.serves().is_no() {
        return Some(Finding {
            text: format!("the database does not work, because it needs {name}, which is down"),
            remedy: format!("bring back {name}").into(),
            ..Finding::about(group, Severity::Critical, FindingKind::Dependency)
        });
    }

    // Report only the narrowest level at which a failure stops the dependency. If the failure of
    // one host stops it, the failure of that host's zone obviously does too.
    let all = stops.possible().filter(|stop| stop.short.key == *name);
    let level = all.clone().max_by_key(|stop| stop.level != DECLARED)?.level;
    let there = all.filter(|stop| stop.level == level);
    let domains: Vec<Str> = there.clone().map(words::stop).collect();
    let remedy = match needed.is_tolerant() {
        true => Step::inspect(format!("repair {name}"), Command::quorate("fix").operand(name)),
        false => Step::manual(format!("run {name} with three members, in different domains")),
    };
    let severity = if level == HOST { Severity::Critical } else { Severity::High };
    Some(Finding {
        text: format!(
            "the database stops if {} fails, because it needs {name} ({})",
            words::any_of(&domains),
            words::rule(needed),
        ),
        remedy: remedy.into(),
        takes_quorum: true,
        domains: there.map(|stop| stop.domain.clone()).collect(),
        ..Finding::about(group, severity, FindingKind::Dependency)
    })
}
