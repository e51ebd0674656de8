//! Findings about facts that the audit lacks, with the way to supply them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use itertools::Itertools;

use super::kinds::FindingKind;
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::explain::describe_asker;
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::rendering::{self, ChangedBudget, render};
use crate::api::admission::AdmissionRule;
use crate::api::decode::{BrokenWorkload, Environment, InputGaps};
use crate::api::health::IllHealth;
use crate::groups::suggests_database;
use crate::model::{Place, Str, all_of, counted};
use crate::placement::{Gap, GroupStanding};
use crate::snapshot::View;
use crate::steps::{Action, Command, Step};

const CHARTS_NAMED_MAX: usize = 6;
pub(super) const LATE_BINDING: &str =
    "use a StorageClass with volumeBindingMode WaitForFirstConsumer";

pub(super) fn of_group(view: &View<'_>, group: &GroupStanding<'_>, gap: &Gap) -> Finding {
    // Most gaps only mean that the input lacks a fact. `NoPrimary`, `NoOperator` and `DataLocation`
    // are real risks in the cluster, so they get a higher severity.
    let severity = match gap {
        Gap::NoPrimary | Gap::NoOperator if group.gaps.contains(&Gap::NoPrimary) => {
            Severity::Critical
        }
        Gap::NoOperator | Gap::Health(IllHealth::Red) => Severity::High,
        Gap::Health(_) => Severity::Medium,
        Gap::DataLocation | Gap::NoPod(_) | Gap::FirstVolume | Gap::Shortfall(_) => {
            Severity::Medium
        }
        _ => Severity::Low,
    };
    let name = words::name(view.snapshot(), &group.key);
    let (effect, title) = match gap {
        // With one title, the screen shows both causes in one place.
        Gap::NoPrimary | Gap::NoOperator if group.gaps.contains(&Gap::NoPrimary) => {
            (Effect::NoWrites, format!("{name} may be unable to take writes"))
        }
        Gap::NoOperator => (Effect::NoFailover, format!("{name} has no automatic failover now")),
        Gap::NoExampleNode => (Effect::NotKnown, format!("{name} is not checked")),
        Gap::NoPod(_) => (Effect::MayBeDown, format!("{name} may be down, or not set up yet")),
        Gap::FirstVolume => (Effect::NotStarted, format!("{name} is not set up yet")),
        Gap::Shortfall(_) => {
            let title = format!("{} may lack a part of its members", group.key.database());
            (Effect::MayLackMembers, title)
        }
        Gap::Health(IllHealth::Yellow) => {
            (Effect::NotKnown, format!("{} may not survive a failure", group.key.database()))
        }
        Gap::Health(_) => (Effect::MayBeDown, format!("{} may be down", group.key.database())),
        Gap::NewMembers(_) => {
            let title = format!("it is not known whether the new members of {name} have joined");
            (Effect::NotKnown, title)
        }
        Gap::ScaledToZero(_) => (Effect::NotKnown, format!("{name} may lack a part of its data")),
        _ => (Effect::NotKnown, format!("{name} could not be fully checked")),
    };
    let policy = Command::quorate("assumptions").operand(group.key.database());
    let remedy = match (gap, repair_operator(group)) {
        (Gap::NoPrimary | Gap::NoOperator, Some(step)) => step.into(),
        (Gap::Copies(_) | Gap::Setting(_), _) => Step::inspect(remedy(view, gap), policy).into(),
        (Gap::Shortfall(_), _) if let Some(shortfall) = &group.pods.shortfall => {
            let describe = describe_asker(&group.key.namespace, &shortfall.asker);
            Step::inspect(remedy(view, gap), describe).into()
        }
        (Gap::Unlisted(kinds), _) => list_again(view, kinds).into(),
        (Gap::Overlay, _) if let Some(step) = rendering::of_group(view.snapshot(), group) => {
            step.into()
        }
        _ => remedy(view, gap).into(),
    };
    let kind = match gap {
        Gap::NoPrimary => FindingKind::NoPrimary,
        Gap::NoOperator => FindingKind::NoOperator,
        Gap::Health(_) => FindingKind::Unhealthy,
        _ => FindingKind::Incomplete,
    };
    let finding = Finding::about(group, severity, kind).with_subject(subject(gap));
    let finding = Finding { remedy, ..finding.saying(&title, &gap.to_string(), "") };
    finding.in_short(Gist::new(effect).because(gap))
}

/// The [`Finding::subject`] of a gap. A change of these words closes users' alerts.
fn subject(gap: &Gap) -> String {
    let (name, object) = match gap {
        Gap::Nodes(_) => ("nodes", ""),
        Gap::Label { key, .. } => ("label", &**key),
        Gap::CustomResource { resource, .. } => ("resource", &**resource),
        Gap::Forbidden(_) => ("forbidden", ""),
        Gap::DataLocation => ("data location", ""),
        Gap::Dependency(name) => ("dependency", &**name),
        Gap::Quorum => ("quorum", ""),
        Gap::Release => ("release", ""),
        Gap::Zone(_) => ("zone", ""),
        Gap::Copies(which) => ("copies", &**which),
        Gap::Roles(_) => ("roles", ""),
        Gap::Setting(which) => ("setting", &**which),
        Gap::Overlay => ("overlay", ""),
        Gap::Provisioner(class) => ("provisioner", &**class),
        Gap::NoPrimary => ("primary", ""),
        Gap::NoOperator => ("operator", ""),
        Gap::NoExampleNode => ("example node", ""),
        Gap::NewMembers(_) => ("new members", ""),
        Gap::ScaledToZero(set) => ("scaled to zero", &**set),
        Gap::OperatorLost(name) => ("operator lost", &**name),
        Gap::NoPod(asker) => ("no pod", &**asker),
        Gap::FirstVolume => ("first volume", ""),
        Gap::Shortfall(_) => ("shortfall", ""),
        Gap::Unparsed => ("unparsed", ""),
        Gap::Unlisted(_) => ("unlisted", ""),
        Gap::Health(_) => ("health", ""),
        Gap::WeakPolicy => ("weak policy", ""),
    };
    format!("{name} {object}")
}

/// The findings about the groups that have a quorum, but no working primary.
pub(crate) fn without_primary(view: &View<'_>, groups: &[GroupStanding<'_>]) -> Vec<Finding> {
    let leaderless = groups.iter().filter(|it| it.gaps.contains(&Gap::NoPrimary));
    let leaderless = leaderless.filter(|group| !group.serves().is_no());
    leaderless.map(|group| of_group(view, group, &Gap::NoPrimary)).collect()
}

/// None unless the operator of the group is down.
pub(super) fn repair_operator(group: &GroupStanding<'_>) -> Option<Step> {
    let name = &group.operator.as_ref().filter(|it| it.nodes.is_empty())?.name;
    let show = Command::kubectl("get deployments --all-namespaces");
    let show = show.flag("--field-selector", format_args!("metadata.name={name}"));
    Some(Step::inspect(format!("repair the operator {name}"), show))
}

/// `object` is what a line calls the subject, if it stands for several findings.
fn of_input(severity: Severity, words: [&str; 4], places: Vec<Place>) -> Finding {
    let [object, title, cause, remedy] = words;
    let finding = Finding::about_cluster(severity, FindingKind::Incomplete).with_subject(object);
    let gist = Gist::of_object(Effect::NotChecked, object).because(cause);
    Finding { remedy: remedy.into(), places, gist, ..finding.saying(title, cause, "") }
}

/// Returns a finding if the user may not list some kinds of objects, because whole databases and
/// findings can then be missing from the result.
pub(super) fn of_cluster(view: &View<'_>) -> Option<Finding> {
    // Ignore kinds such as ResourceQuota. They only decide whether a new pod is admitted, and do
    // not affect which failure stops a database.
    let kinds = view.snapshot().forbidden.iter().filter(|kind| !AdmissionRule::is_plural(kind));
    let kinds: BTreeSet<Str> = kinds.cloned().collect();
    let gap = Gap::Forbidden(kinds.clone());
    let names = words::names(&kinds);
    let words = [&names, "the result is incomplete", &gap.to_string(), &remedy(view, &gap)];
    (!kinds.is_empty()).then(|| of_input(Severity::Low, words, Vec::new()))
}

/// Returns a finding for an input without databases, if a part that was not read may have some.
pub(super) fn of_unread_input(view: &View<'_>, groups: &[GroupStanding<'_>]) -> Option<Finding> {
    let gaps = &view.snapshot().gaps;
    let is_whole = !gaps.has_unread_workloads()
        && gaps.namespaces.is_empty()
        && gaps.unparsed.is_empty()
        && gaps.unlisted.is_empty();
    if is_whole || !groups.is_empty() {
        return None;
    }
    let cause = "the part of the input that was not read may have databases";
    let words = ["the input", "no database was judged", cause, "audit the running cluster"];
    Some(Finding { kind: FindingKind::NothingJudged, ..of_input(Severity::Low, words, Vec::new()) })
}

/// Returns a finding if a list has failed, because it may have databases without any pod.
pub(super) fn of_failed_lists(view: &View<'_>) -> Option<Finding> {
    let kinds = Some(&view.snapshot().gaps.unlisted).filter(|kinds| !kinds.is_empty())?;
    let names = words::names(kinds);
    let cause = Gap::Unlisted(kinds.clone()).to_string();
    let words = [&names, "some databases may be missing", &cause, ""];
    let remedy = list_again(view, kinds).into();
    Some(Finding { remedy, ..of_input(Severity::Low, words, Vec::new()) })
}

fn list_again(view: &View<'_>, kinds: &BTreeSet<Str>) -> Step {
    let list = Command::kubectl("get --all-namespaces").operand(kinds.iter().join(","));
    Step::inspect(remedy(view, &Gap::Unlisted(kinds.clone())), list)
}

/// Returns a finding if the work limit has left `skipped` nodes without a full check for blocked
/// drains.
pub(super) fn of_drains(skipped: usize) -> Option<Finding> {
    let title = format!("the drains of {} are only partly checked", counted(skipped, "node"));
    let cause = "the cluster is too large to check whether evicted pods find other nodes";
    let remedy = "run quorate what-if drain for a node before you drain it";
    (skipped > 0)
        .then(|| of_input(Severity::Low, ["some drains", &title, cause, remedy], Vec::new()))
}

/// Returns findings about the parts of manifests whose pods Quorate cannot derive: custom
/// resources, templates, invalid workloads and unrendered charts.
pub(super) fn of_manifests(view: &View<'_>) -> impl Iterator<Item = Finding> {
    let gaps = &view.snapshot().gaps;
    let InputGaps { resources, templates, broken, charts, places, .. } = gaps;
    let resources = resources.iter().map(|resource| {
        let title = format!("{resource} is not checked");
        let cause = "Quorate cannot tell which pods it would create";
        let places = places.get(resource).cloned().unwrap_or_default();
        let words = [resource, &*title, cause, "audit the cluster in which it runs"];
        of_input(Severity::Medium, words, places)
    });
    let mut by_file: BTreeMap<_, Vec<Place>> = BTreeMap::new();
    for (kind, place) in templates {
        by_file.entry((&place.file, kind)).or_default().push(place.clone());
    }
    let templates = by_file.into_iter().map(|((file, kind), places)| {
        let title = format!("the {kind} in {file} is not checked");
        let words = [&format!("a {kind}"), &*title, "it is a template", &render(gaps)];
        of_input(Severity::Medium, words, places).with_subject(format!("template {kind} {file}"))
    });
    let broken = broken.iter().map(|BrokenWorkload { name, cause, places, .. }| {
        let title = format!("the {name} has a mistake, and is not checked");
        of_input(Severity::Medium, [name, &title, cause, "correct the manifest"], places.clone())
            .with_subject(format!("broken {name}"))
    });
    let mut charts = Vec::from_iter(charts);
    charts.sort_by_key(|(name, _)| !suggests_database(name));
    let charts = (!charts.is_empty()).then(|| {
        let names = all_of(charts.iter().map(|(name, _)| name), CHARTS_NAMED_MAX);
        let title = format!("{names} {} not read", if charts.len() == 1 { "was" } else { "were" });
        let cause = "Quorate renders no charts or applications, and fetches no URLs";
        let places = charts.iter().flat_map(|(_, places)| *places).cloned().unique().collect_vec();
        let words = [&counted(charts.len(), "source"), &*title, cause, &render(gaps)];
        let all = all_of(charts.iter().map(|(name, _)| name), usize::MAX);
        of_input(Severity::Medium, words, places).with_subject(all)
    });
    let outside = gaps.outside.iter().map(|(path, places)| {
        let title = format!("{path} was not read");
        let cause = "a kustomization lists it, but it is not in the input";
        let finding = of_input(Severity::Medium, [path, &title, cause, ""], places.clone());
        let folders = places.iter().filter_map(|it| Path::new(it.file.as_str()).parent());
        let all = folders.map(|it| Environment { path: it.into(), kustomize: Some(Vec::new()) });
        let step = Step::new(Action::Inspect, "add it to the input, or render the kustomization");
        Finding { remedy: step.with(all.map(|it| rendering::command(gaps, &it))).into(), ..finding }
    });
    resources.chain(templates).chain(broken).chain(charts).chain(outside)
}

/// None if a finding already says that this budget blocks a drain.
pub(super) fn of_budget(budget: ChangedBudget, blocked: &BTreeSet<&Place>) -> Option<Finding> {
    if budget.places.iter().any(|place| blocked.contains(place)) {
        return None;
    }
    let title =
        format!("it is not known whether PodDisruptionBudget {} blocks a drain", budget.key);
    let severity = if budget.groups.is_empty() { Severity::Low } else { Severity::Medium };
    let finding =
        Finding::about_cluster(severity, FindingKind::BudgetMayBlock).with_subject(&budget.key);
    Some(Finding {
        gist: Gist::of_object(Effect::MayBlockDrain, &budget.key),
        group: budget.groups.first().cloned(),
        remedy: budget.step.clone().into(),
        places: budget.places.clone(),
        changed_by: budget.changed_by.clone(),
        ..finding.saying(&title, &budget.cause(), "")
    })
}

/// Returns a finding for each policy in the input files that cannot be read, wholly or in part.
pub(super) fn of_policies(view: &View<'_>) -> impl Iterator<Item = Finding> {
    view.snapshot().gaps.policies.iter().map(|(mistake, places)| {
        let words = ["", "a policy cannot be read", mistake, "correct the policy"];
        let gist = Gist::of_object(Effect::BadPolicy, "a policy");
        Finding {
            kind: FindingKind::UnreadablePolicy,
            subject: mistake.clone(),
            gist,
            ..of_input(Severity::High, words, places.clone())
        }
    })
}

fn remedy(view: &View<'_>, gap: &Gap) -> String {
    match gap {
        Gap::Nodes(_) => "if this is a dump, create it again with all nodes".to_owned(),
        Gap::Label { key, .. } => format!("give all nodes the label {key}"),
        Gap::CustomResource { resource, .. } => {
            format!("add {resource} to the dump, or get permission to list that resource")
        }
        Gap::DataLocation => "raise numberOfReplicas of the volumes in Longhorn, or use \
                              dataLocality: strict-local for new ones"
            .to_owned(),
        Gap::Dependency(_) => "if it runs in this cluster, name it in spec.dependsOn of a policy. \
                               Another namespace needs a ClusterPlacementPolicy"
            .to_owned(),
        Gap::Copies(_) => "tell Quorate how many copies the database keeps. The command below \
                           prints a PlacementPolicy for this, and how to apply it. Change only \
                           the numbers `replicationFactor` (all copies) and `needed` (how many \
                           must be up)"
            .to_owned(),
        Gap::Health(IllHealth::Unknown) => "read the log of its operator".to_owned(),
        Gap::Health(_) => "ask the database which shards are unassigned, and why. Drain no node \
                           until its health is green"
            .to_owned(),
        Gap::WeakPolicy => "add the majority to the policy".to_owned(),
        Gap::Unlisted(_) => "repair what the error of the command below names, such as the \
                             conversion webhook of the operator"
            .to_owned(),
        Gap::Roles(None) => {
            "add --ask. If the input is a dump, add it to the command that makes the dump"
                .to_owned()
        }
        Gap::Roles(Some(_)) => "repair that cause, and then ask again".to_owned(),
        Gap::Quorum => "state its quorum rule in a PlacementPolicy".to_owned(),
        Gap::Setting(_) => "find out how many members it can lose, and state its quorum rule in a \
                            PlacementPolicy. The command below shows how"
            .to_owned(),
        Gap::NoPrimary => "if no failover follows by itself, read the logs of the members and of \
                           their operator"
            .to_owned(),
        Gap::NoOperator | Gap::OperatorLost(_) => "first get its operator running again".to_owned(),
        Gap::NoExampleNode => "audit these manifests with your cluster or its dump".to_owned(),
        Gap::NoPod(_) => "if it is not new, read its events and the log of its operator".to_owned(),
        Gap::FirstVolume => "wait, or read the log of the init container".to_owned(),
        Gap::Shortfall(_) => "if the operator is not just creating them, read the events of the \
                              resource and the log of the operator"
            .to_owned(),
        Gap::Unparsed => "correct the file that the warning names".to_owned(),
        Gap::NewMembers(_) => "repeat the audit when the new members are ready".to_owned(),
        Gap::ScaledToZero(_) => "scale the StatefulSet up, or delete it if it is unused".to_owned(),
        Gap::Overlay => render(&view.snapshot().gaps),
        Gap::Provisioner(_) => LATE_BINDING.to_owned(),
        Gap::Release => "check on the database that it has a copy in each zone".to_owned(),
        Gap::Zone(_) => "move the members to node pools that have availability zones".to_owned(),
        Gap::Forbidden(_) => "get the permission to list them in all namespaces".to_owned(),
    }
}
