//! Checks whether PodDisruptionBudgets let evictions take more members than a database can lose.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::findings::Findings;
use super::manifests::distinct;
use super::remedies::Remedies;
use super::report::{Finding, FindingKind, Severity};
use super::{labels, words};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::derived::budgets_of_operator;
use crate::api::operators::OperatorBudgets;
use crate::groups::GroupKey;
use crate::model::{LabelSelector, Str};
use crate::placement::GroupStanding;
use crate::snapshot::{PodInfo, Snapshot};
use crate::steps::{Command, Label, Step};

/// Why evictions can take more members than a group can lose.
pub(super) enum Weakness {
    NoBudget,
    /// Evictions can take `at_once` members at the same time: as many as the budgets in `names`
    /// allow, plus the members that no budget covers.
    TooLoose {
        names: Vec<Str>,
        at_once: u32,
    },
}

pub(super) fn weakness(
    budgets: &BudgetIndex<'_>,
    group: &GroupStanding<'_>,
    snapshot: &Snapshot,
) -> Option<Weakness> {
    let mut covered: BTreeMap<usize, u32> = BTreeMap::new();
    let mut free = 0;
    for member in group.pods.voters() {
        match budgets.of_pod(&member.pod.uid) {
            [] => free += 1,
            [only] => *covered.entry(*only).or_default() += 1,
            // The API server refuses to evict a pod that several budgets select.
            _ => {}
        }
    }
    if covered.is_empty() && free == group.placed {
        let may_have_one = |pod: &Arc<PodInfo>| match budgets_of_operator(snapshot, pod) {
            // The operator creates no budget, but a budget in the namespace that selects no pod may
            // be meant for this one: real pods can have more labels than Quorate derives from
            // manifests.
            Some(OperatorBudgets::None) => budgets.has_idle(&pod.key.namespace),
            derived => derived.is_some(),
        };
        return (!group.pods.pods().any(may_have_one)).then_some(Weakness::NoBudget);
    }
    // Each budget is enforced separately, so the evictions that they allow add up.
    let allowed = covered.iter().map(|(place, voters)| {
        budgets.get(*place).allowed_if_healthy().map_or(0, |allowed| allowed.min(*voters))
    });
    let at_once = allowed.sum::<u32>() + free;
    let names = covered.keys().map(|place| budgets.get(*place).object.metadata.name.clone());
    (at_once > group.units.tolerance)
        .then(|| Weakness::TooLoose { names: names.collect(), at_once })
}

/// Adds findings about the groups that evictions can stop, because their PodDisruptionBudgets are
/// missing or too loose.
pub(super) fn add_findings(
    budgets: &BudgetIndex<'_>,
    groups: &[GroupStanding<'_>],
    findings: &mut Findings<'_>,
) {
    let mut bare = Vec::new();
    // Skip groups that can lose no member: any budget would either block drains, or let a drain
    // stop the group.
    for group in groups.iter().filter(|group| group.is_tolerant() && group.placed > 0) {
        match weakness(budgets, group, findings.remedies().snapshot) {
            Some(Weakness::NoBudget) => bare.push(group),
            Some(Weakness::TooLoose { names, at_once }) => {
                let gaps = &findings.remedies().snapshot.gaps;
                let place =
                    |name: &Str| gaps.places_of("PodDisruptionBudget", &group.key.namespace, name);
                let places = names.iter().flat_map(place).cloned().collect();
                let name = words::name(findings.remedies().snapshot, &group.key);
                findings.add(Finding { places, ..too_loose(&name, group, &names, at_once) });
            }
            None => {}
        }
    }
    if !bare.is_empty() {
        let places =
            distinct(bare.iter().flat_map(|group| findings.remedies().places(group, None)));
        findings.add(Finding { places, ..without_budget(&bare) });
    }

    // If the audit focuses on one database, as for `quorate fix`, also add a finding with the step
    // that creates the missing budget of that database.
    let Some(focus) = &findings.focus else { return };
    let is_asked = |database: String| *focus == database || focus.starts_with(&(database + "/"));
    bare.retain(|group| is_asked(group.key.database()));
    if let Some(finding) = new_budget(budgets, &bare, findings.remedies()) {
        findings.add(finding);
    }
}

/// Returns a finding that proposes one budget for all these groups of a database. Separate budgets
/// could overlap, and a pod with two budgets cannot be evicted.
fn new_budget(
    budgets: &BudgetIndex<'_>,
    groups: &[&GroupStanding<'_>],
    remedies: &Remedies<'_>,
) -> Option<Finding> {
    let first = groups.first()?;
    let GroupKey { namespace, cluster, .. } = &first.key;
    let pods: Vec<&PodInfo> =
        groups.iter().flat_map(|one| one.pods.pods()).map(|pod| &**pod).collect();
    let labels = labels::lasting(remedies.snapshot, &first.definition, &pods);
    let selector = LabelSelector { match_labels: labels.clone(), ..LabelSelector::default() };
    let selected = remedies.snapshot.selected(namespace, &selector.compile().ok()?);
    let is_member = |pod: &&PodInfo| pods.iter().any(|member| member.uid == pod.uid);

    let text = "create a PodDisruptionBudget with maxUnavailable: 1 for its members";
    let is_plain = |pod: &&PodInfo| {
        let owners = remedies.snapshot.groups().owners(pod);
        pod.is_of("StatefulSet") && owners.len() == 1 && budgets.of_pod(&pod.uid).is_empty()
    };
    let step = if !labels.is_empty() && pods.iter().all(is_plain) && selected.iter().all(is_member)
    {
        let labels: Vec<String> =
            labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let create =
            Command::kubectl("create poddisruptionbudget").namespace(namespace).operand(cluster);
        Step::patch(text, create.flag("--selector", labels.join(",")).flag("--max-unavailable", 1))
    } else {
        Step::manual(text).adding(Label::Or, ["let its operator or chart create one"])
    };
    let finding = without_budget(groups);
    Some(Finding { group: Some(first.key.to_string()), remedy: step.into(), ..finding })
}

fn too_loose(name: &str, group: &GroupStanding<'_>, budgets: &[Str], at_once: u32) -> Finding {
    let covered = match budgets {
        [only] => format!("PodDisruptionBudget {only} allows"),
        several => format!("PodDisruptionBudgets {} together allow", words::names(several)),
    };
    let title = format!("draining several nodes at once could stop {name}");
    let cause = format!("{}, but {covered} {at_once} evictions at once", words::rule(group));
    let finding = Finding::about(group, Severity::Medium, FindingKind::BudgetTooLoose);
    let remedy = "drain one node at a time, and only while all members are ready".into();
    Finding { remedy, ..finding.saying(&title, &cause, "") }
}

fn without_budget(groups: &[&GroupStanding<'_>]) -> Finding {
    let databases: BTreeSet<Str> = groups.iter().map(|it| it.key.database().into()).collect();
    let title = format!("draining several nodes at once could stop {}", words::names(&databases));
    let (cause, remedy) = match databases.len() {
        1 => ("it has no PodDisruptionBudget", "create one with maxUnavailable: 1"),
        _ => ("they have no PodDisruptionBudget", "create one for each, with maxUnavailable: 1"),
    };
    let finding = Finding::about_cluster(Severity::Info, FindingKind::NoBudget);
    Finding { remedy: remedy.into(), ..finding.saying(&title, cause, "") }
}
