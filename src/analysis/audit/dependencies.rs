//! Findings about a database that stops when another database, on which it depends, stops.

use super::kinds::FindingKind;
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::model::Str;
use crate::placement::map::DECLARED;
use crate::placement::{GroupStanding, HOST, Stops};
use crate::snapshot::View;
use crate::steps::{Command, Step};

/// A finding if the group that is `needed` is down, or if one failure domain would stop it.
pub(super) fn finding(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    stops: &Stops<'_>,
    needed: &GroupStanding<'_>,
) -> Option<Finding> {
    let [own, name] = [group, needed].map(|it| words::name(view.snapshot(), &it.key));
    if needed.serves().is_no() {
        let cause = format!("it depends on {name}, which is down");
        let finding = Finding::about(group, Severity::Critical, FindingKind::DependencyDown)
            .with_subject(&needed.key);
        let finding = finding.saying(&format!("{own} is down"), &cause, "");
        let gist = Gist::new(Effect::Down).because(format!("they depend on {name}, which is down"));
        return Some(
            Finding { remedy: format!("bring back {name}").into(), ..finding }.in_short(gist),
        );
    }

    // Report only the narrowest level at which a failure stops the dependency. If the failure of
    // one host stops it, the failure of that host's zone obviously does too.
    let all = stops.possible().filter(|stop| stop.short.key == needed.key);
    let level = all.clone().max_by_key(|stop| stop.level != DECLARED)?.level;
    let there = all.filter(|stop| stop.level == level);
    let domains: Vec<Str> = there.clone().map(words::stop).collect();
    let remedy = match needed.is_tolerant() {
        true => Step::inspect(format!("repair {name}"), Command::quorate("fix").operand(&name)),
        false => Step::manual(format!("run {name} with three members, in different domains")),
    };
    let severity = if level == HOST { Severity::Critical } else { Severity::High };
    let title = format!("{own} would stop if {} failed", words::any_of(&domains));
    let cause = format!("it depends on {name}, which would stop");
    let gist = Gist::new(Effect::Stops).because(format!("they depend on {name}, which would stop"));
    let finding =
        Finding::about(group, severity, FindingKind::Dependency).with_subject(&needed.key);
    Some(Finding {
        remedy: remedy.into(),
        takes_quorum: true,
        domains: there.map(|stop| stop.domain.clone()).collect(),
        ..finding.saying(&title, &cause, "").in_short(gist.if_failed(domains))
    })
}
