//! The finding about a policy that asks for less than the consensus of the engine needs.

use super::kinds::FindingKind;
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::placement::{FailureDomains, GroupStanding, Stops};
use crate::snapshot::{Consensus, View};
use crate::steps::{Command, Label, Step};

/// It counts as a risk if one failure would take the majority, although the policy is met then.
pub(super) fn finding(
    view: &View<'_>,
    domains: &FailureDomains,
    group: &GroupStanding<'_>,
    consensus: &Consensus,
) -> Option<Finding> {
    let voters = GroupStanding::of_consensus(view, domains, consensus)?;
    let stops = Stops::of(&voters, domains);
    let first = stops.all().first().filter(|_| group.is_tolerant());
    let impact = match first {
        Some(stop) => format!("they would lose their majority if {} failed", words::stop(stop)),
        None => "the scheduler and the eviction guard do not protect that majority".to_owned(),
    };

    let database = group.key.database();
    let title = format!("the policy of {database} is weaker than its consensus");
    let policy = group.definition.source.name()?;
    let cause = format!(
        "its {} need a majority, and the policy {policy} does not ask for one",
        consensus.key.requirement()
    );
    let print = Command::quorate("assumptions").operand(&database);
    let step = Step::inspect("apply the policy that the command below prints", print)
        .adding(Label::Or, ["if these pods elect no leader, accept the finding"]);
    let severity = if first.is_some() { Severity::High } else { Severity::Medium };
    let finding = Finding::about(group, severity, FindingKind::WeakPolicy);
    let finding = Finding { remedy: step.into(), takes_quorum: first.is_some(), ..finding };
    let finding = finding.with_subject(&consensus.key.part).saying(&title, &cause, &impact);
    let gist = Gist::new(Effect::MayStop).because("a policy does not ask for a needed majority");
    Some(finding.in_short(gist))
}
