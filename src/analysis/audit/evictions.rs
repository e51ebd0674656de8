//! Checks whether PodDisruptionBudgets let evictions take more members than a database can lose.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use itertools::Itertools;

use super::findings::Findings;
use super::kinds::FindingKind;
use super::remedies::Remedies;
use super::report::{Finding, Severity};
use super::{labels, words};
use crate::analysis::drain::budgets::{BudgetIndex, Limit};
use crate::analysis::drain::derived::budgets_of_operator;
use crate::analysis::gist::{Effect, Gist};
use crate::api::operators::OperatorBudgets;
use crate::groups::{Definition, GroupKey, Primary};
use crate::model::{LabelSelector, Str};
use crate::placement::GroupStanding;
use crate::snapshot::{Group, PodInfo, Snapshot};
use crate::steps::{Command, Label, Step};

pub(super) const BUDGETS_OF_OPERATOR: &str =
    "let the operator create one. A second budget of your own would block every eviction";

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
        // The budgets of an operator can select its pods by roles that they do not have yet.
        let has_one = |pod: &Arc<PodInfo>| {
            let mut owners = snapshot.groups().owners(pod).into_iter();
            owners.any(|owner| budgets.has_idle_budget_owned_by(&pod.key.namespace, owner))
        };
        // A budget for the primary selects no pod while there is none, and may have no owner.
        // Databases that serve without a primary must not hide behind another idle budget.
        let awaits_primary = has_budgets_of_operator(group)
            && !group.serves().is_yes()
            && group.pods.voters().all(|member| member.membership.primary != Primary::Live)
            && budgets.has_idle(&group.key.namespace);
        let is_bare =
            !awaits_primary && !group.pods.pods().any(|pod| may_have_one(pod) || has_one(pod));
        return is_bare.then_some(Weakness::NoBudget);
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
                let remedy = tighten(budgets, group, findings.remedies()).into();
                let finding = too_loose(&name, group, &names, at_once);
                findings.add(Finding { places, remedy, ..finding });
            }
            None => {}
        }
    }
    if !bare.is_empty() {
        let has_budget = |it: &Arc<PodInfo>| !budgets.of_pod(&it.uid).is_empty();
        let covered = groups.iter().filter(|group| group.pods.pods().any(has_budget));
        let covered = covered.map(|group| group.key.database()).collect();
        let places = bare
            .iter()
            .flat_map(|group| findings.remedies().places(group, None))
            .unique()
            .collect_vec();
        findings.add(Finding { places, ..without_budget(&bare, &covered) });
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
    let limit = Limit::of_groups(groups.iter().map(|group| &*group.pods));
    let text =
        format!("create a PodDisruptionBudget with {limit} for its members{}", limit.caveat());
    let is_plain = |pod: &&PodInfo| {
        let owners = remedies.snapshot.groups().owners(pod);
        pod.is_of("StatefulSet") && owners.len() == 1 && budgets.of_pod(&pod.uid).is_empty()
    };
    let selector = exact_selector(remedies.snapshot, &first.definition, &pods);
    let step = if groups.iter().any(|group| has_budgets_of_operator(group)) {
        Step::manual(BUDGETS_OF_OPERATOR)
    } else if let Some(selector) = selector
        && pods.iter().all(is_plain)
    {
        let create =
            Command::kubectl("create poddisruptionbudget").namespace(namespace).operand(cluster);
        Step::patch(text, create.flag("--selector", selector).flag("--max-unavailable", 1))
    } else {
        Step::manual(text).adding(Label::Or, ["let its operator or chart create one"])
    };
    let finding = without_budget(groups, &BTreeSet::new());
    Some(Finding { group: Some(first.key.to_string()), remedy: step.into(), ..finding })
}

/// The lasting labels that select these pods and no others, as in `app=db,tier=data`.
fn exact_selector(
    snapshot: &Snapshot,
    definition: &Definition,
    pods: &[&PodInfo],
) -> Option<String> {
    let labels = labels::lasting(snapshot, definition, pods);
    let text = Vec::from_iter(labels.iter().map(|(key, value)| format!("{key}={value}")));
    let selector = LabelSelector { match_labels: labels, ..LabelSelector::default() };
    let selected = snapshot.selected(&pods.first()?.key.namespace, &selector.compile().ok()?);
    let is_member = |pod: &&PodInfo| pods.iter().any(|member| member.uid == pod.uid);
    (!text.is_empty() && selected.iter().all(is_member)).then(|| text.join(","))
}

/// Whether the operator of the group makes budgets. A second one would block every eviction.
pub(super) fn has_budgets_of_operator(group: &GroupStanding<'_>) -> bool {
    group.pods.pods().any(|pod| group.definition.remedy.of(&pod.labels).budget.is_some())
}

/// The advice for budgets that allow too much. One budget has to count all members of the database,
/// because the evictions of several add up.
fn tighten(budgets: &BudgetIndex<'_>, group: &GroupStanding<'_>, remedies: &Remedies<'_>) -> Step {
    let snapshot = remedies.snapshot;
    let GroupKey { namespace, cluster, .. } = &group.key;
    let parts = snapshot.groups().of_database(namespace, cluster).map(|(_, part)| part);
    let has_budget_of_group = |part: &&Group| {
        let mut own = part.pods().flat_map(|pod| budgets.of_pod(&pod.uid));
        own.any(|place| group.pods.pods().any(|pod| budgets.of_pod(&pod.uid).contains(place)))
    };
    let parts = parts.filter(|part| !part.is_entry_point()).filter(has_budget_of_group);
    let parts = Vec::from_iter(parts);
    let limit = Limit::of_groups(parts.iter().copied());
    let pods = Vec::from_iter(parts.into_iter().flat_map(Group::pods).map(|pod| &**pod));
    let places = BTreeSet::from_iter(pods.iter().flat_map(|pod| budgets.of_pod(&pod.uid)));
    let own = Vec::from_iter(places.into_iter().map(|place| budgets.get(*place)));

    let meanwhile = ["until then, drain one node at a time"];
    let operator = own.iter().find_map(|budget| budget.custom_owner());
    if operator.is_some() || has_budgets_of_operator(group) {
        let place = operator.map_or_else(
            || "the settings of its operator".to_owned(),
            |owner| format!("the {} {}", owner.kind, owner.name),
        );
        let text = format!("in {place}, make the budgets allow only one eviction of a member");
        return Step::manual(text).adding(Label::Fix, meanwhile);
    }
    let Some((first, others)) = own.split_first() else { return Step::manual(meanwhile[0]) };
    let name = &first.object.metadata.name;
    let covered = BTreeSet::from_iter(pods.iter().map(|pod| &pod.uid));
    let is_exact = others.is_empty()
        && first.pods() as usize == covered.len()
        && pods.iter().all(|pod| !budgets.of_pod(&pod.uid).is_empty());
    let spec = &first.object.spec;
    let remove = match limit {
        Limit::MaxUnavailable if spec.min_available.is_some() => " instead of minAvailable",
        Limit::MinAvailable(_) if spec.max_unavailable.is_some() => " instead of maxUnavailable",
        _ => "",
    };
    let selector = match exact_selector(snapshot, &group.definition, &pods) {
        Some(selector) => {
            format!("let it select exactly the members: {}", selector.replace(',', ", "))
        }
        None => "let it select exactly the members, by a label that only they have".to_owned(),
    };
    let others = Vec::from_iter(others.iter().map(|budget| &budget.object.metadata.name));
    let others = (!others.is_empty())
        .then(|| format!("delete {}, or let it select only other pods", words::names(others)));
    let rest = (first.pods() as usize > covered.len())
        .then(|| "give its other pods a budget of their own".to_owned());
    Step::manual(format!("give the PodDisruptionBudget {name} {limit}{remove}{}", limit.caveat()))
        .adding(Label::Fix, (!is_exact).then_some(selector).into_iter().chain(rest).chain(others))
}

fn too_loose(name: &str, group: &GroupStanding<'_>, budgets: &[Str], at_once: u32) -> Finding {
    let covered = match budgets {
        [only] => format!("PodDisruptionBudget {only} allows"),
        several => format!("PodDisruptionBudgets {} together allow", words::names(several)),
    };
    let title = format!("draining several nodes at once could stop {name}");
    let cause = format!("{}, but {covered} {at_once} evictions at once", words::rule(group));
    let finding = Finding::about(group, Severity::Medium, FindingKind::BudgetTooLoose);
    let gist = Gist::new(Effect::DrainsStop).because("their PodDisruptionBudgets allow too much");
    finding.saying(&title, &cause, "").in_short(gist)
}

/// `covered` has the databases of which another part has a budget. Their bare parts are named.
fn without_budget(groups: &[&GroupStanding<'_>], covered: &BTreeSet<String>) -> Finding {
    let databases: BTreeSet<Str> = groups.iter().map(|it| it.key.database().into()).collect();
    let name = |GroupStanding { key, .. }: &&GroupStanding<'_>| {
        Str::from(if covered.contains(&key.database()) { key.to_string() } else { key.database() })
    };
    let names = BTreeSet::from_iter(groups.iter().map(name));
    let title = format!("draining several nodes at once could stop {}", words::names(&names));
    let cause = match names.len() {
        1 => "it has no PodDisruptionBudget",
        _ => "they have no PodDisruptionBudget",
    };
    let remedy = creation(groups);
    let finding = Finding::about_cluster(Severity::Info, FindingKind::NoBudget);
    let databases: Vec<String> = databases.iter().map(Str::to_string).collect();
    let finding = finding.with_subject(databases.join(" "));
    let gist = Gist { databases, ..Gist::new(Effect::NoBudget) };
    Finding { remedy: remedy.into(), gist, ..finding.saying(&title, cause, "") }
}

/// The advice to create the budgets that these groups lack, one for each database.
pub(super) fn creation(groups: &[&GroupStanding<'_>]) -> String {
    let mut by_database: BTreeMap<Str, Vec<&Group>> = BTreeMap::new();
    for group in groups.iter().filter(|group| !has_budgets_of_operator(group)) {
        by_database.entry(group.key.database().into()).or_default().push(&group.pods);
    }
    let mut by_limit: BTreeMap<Limit, Vec<&Str>> = BTreeMap::new();
    for (name, parts) in &by_database {
        by_limit.entry(Limit::of_groups(parts.iter().copied())).or_default().push(name);
    }
    let Some((last, _)) = by_limit.last_key_value() else { return BUDGETS_OF_OPERATOR.to_owned() };

    let caveat = last.caveat();
    let all = groups.iter().map(|group| group.key.database()).unique().count();
    if by_limit.len() == 1 && by_database.len() == all {
        let each = match (all, last) {
            (1, Limit::MinAvailable(_)) if groups.len() > 1 => {
                format!(" for all pods of {},", groups[0].key.database())
            }
            (1, _) => String::new(),
            _ => " for each,".to_owned(),
        };
        return format!("create one{each} with {last}{caveat}");
    }
    let mut limits = by_limit
        .iter()
        .map(|(limit, names)| format!("with {limit} for {}", words::names(names.iter().copied())));
    let others =
        if by_database.len() == all { "" } else { ". Let the operators create the others" };
    format!("create one {}{caveat}{others}", limits.join(", and "))
}
