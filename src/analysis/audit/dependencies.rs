//! Findings about a database that another one can stop.

use super::report::{Finding, FindingKind, Severity};
use super::words;
use crate::model::Str;
use crate::placement::{GroupStanding, HOST};
use crate::steps::{Command, Step};

/// One finding for each dependency that is down, or that one failure domain would stop.
pub(super) fn findings(group: &GroupStanding<'_>) -> Vec<Finding> {
    group.dependencies.iter().filter_map(|needed| finding(group, needed)).collect()
}

fn finding(group: &GroupStanding<'_>, needed: &GroupStanding<'_>) -> Option<Finding> {
    let name = &needed.key;
    if needed.serves().is_no() {
        return Some(Finding {
            text: format!("the database does not work, because it needs {name}, which is down"),
            remedy: format!("bring back {name}").into(),
            ..Finding::about(group, Severity::Critical, FindingKind::Dependency)
        });
    }

    // The narrowest level has the most to say.
    let level = needed.levels.iter().rfind(|level| !level.lost_by.is_empty())?;
    let domains: Vec<Str> = level.lost_by.iter().map(|at| words::domain(&level.key, at)).collect();
    let remedy = match needed.is_tolerant() {
        true => Step::inspect(format!("repair {name}"), Command::quorate("fix").operand(name)),
        false => Step::manual(format!("run {name} with three members, in different domains")),
    };
    let severity = if level.key == HOST { Severity::Critical } else { Severity::High };
    group.is_tolerant().then(|| Finding {
        text: format!(
            "the database stops if {} fails, because it needs {name} ({})",
            words::any_of(&domains),
            words::rule(needed),
        ),
        remedy: remedy.into(),
        takes_quorum: true,
        domains: level.lost_by.clone(),
        ..Finding::about(group, severity, FindingKind::Dependency)
    })
}
