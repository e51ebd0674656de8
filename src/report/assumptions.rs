//! What the verdict on a database rests on, for people.

use std::collections::BTreeSet;

use itertools::Itertools;
use serde_json::{Value, json};

use super::caveats::ASK;
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use crate::analysis::audit::{AuditReport, GroupReport};
use crate::analysis::words::Names;
use crate::groups::{Fact, Origin};
use crate::steps::{Command, printable};

/// The requirements of one database with their facts, the checks, and a policy that says the same.
pub(crate) fn assumptions_text(
    report: &AuditReport,
    groups: &[&GroupReport],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let mut text = String::new();
    let names = Names::from_iter(groups.iter().map(|group| group.name()));
    for group in groups {
        let name = group.name();
        let needs = format!("To work, {} needs {}.", names.short(&name), group.basis.needs);
        text += &screen.paint(Tone::Headline, screen.wrap("", &needs).trim_end());
        text += "\n";
        let outage = format!("Otherwise, the database {}.", group.health.outage.would());
        text += &screen.wrap("  ", &outage);
        for other in &group.health.depends_on {
            text += &screen.wrap("  ", &format!("It also needs {other}."));
        }
        text.extend(group.basis.facts.iter().map(|fact| screen.wrap("  ", &sentence(fact))));
        text += "\n";
    }

    let mut engines = BTreeSet::new();
    let unasked = groups.iter().filter(|group| !group.basis.is_answered);
    let checked = unasked.filter(|group| engines.insert(group.basis.engine));
    let checks: Vec<String> = checked
        .filter_map(|group| Some(format!("  {}\n", invocation.line(group.basis.check.as_ref()?))))
        .collect();
    if !checks.is_empty() {
        text += &screen.wrap("", "To check the assumptions (add credentials if it needs them):");
        text += &(checks.concat() + "\n");
    }
    if groups.iter().any(|group| group.basis.can_ask) {
        text += &(screen.wrap("", ASK) + "\n");
    }
    // A policy would keep the roles of today, which the next failover changes.
    if groups.iter().any(|group| group.basis.is_answered) {
        return text.trim_end().to_owned() + "\n";
    }
    if let Some(policy) = policy(report, groups).and_then(|it| serde_saphyr::to_string(&it).ok()) {
        text += &preparations(report, groups, invocation, screen);
        let purpose = match groups.iter().any(|group| group.basis.needs_roles) {
            true => "A policy cannot confirm roles. To tell the scheduler about other pairs",
            false => "To correct an assumption",
        };
        text += &screen.wrap("", &format!("{purpose}, edit this policy and apply it:"));
        text.extend(policy.lines().map(|line| format!("  {}\n", printable(line))));
    }
    text
}

/// What has to happen before the policy can be applied, and has an effect.
fn preparations(
    report: &AuditReport,
    groups: &[&GroupReport],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let mut text = String::new();
    let install = match report.has_crds {
        Some(true) => None,
        Some(false) => Some("The cluster lacks the CRDs for policies. Install them first:"),
        None => Some("If the cluster lacks the CRDs for policies, install them first:"),
    };
    if let Some(install) = install {
        let apply = Command::quorate("crds").pipe(Command::kubectl("apply -f -"));
        text += &format!("{}  {}\n\n", screen.wrap("", install), invocation.line(&apply));
    }
    if let Some(name) = groups.first().and_then(|first| shared_policy(report, first)) {
        let narrow = format!("Take this database out of the selector of the older policy {name}.");
        text += &(screen.wrap("", &narrow) + "\n");
    }
    text
}

/// The PlacementPolicy of a group, if other databases follow it too.
fn shared_policy<'a>(report: &AuditReport, group: &'a GroupReport) -> Option<&'a str> {
    let name = group.basis.own_policy.as_deref()?;
    let mut others = report.groups.iter();
    let shares = |other: &GroupReport| {
        other.namespace == group.namespace
            && other.cluster != group.cluster
            && other.basis.own_policy == group.basis.own_policy
    };
    others.any(shares).then_some(name)
}

fn sentence(fact: &Fact) -> String {
    let text = &fact.text;
    match (fact.origin, &fact.field) {
        (Origin::Read, Some(field)) => format!("Known from {field}: {text}."),
        (Origin::Unknown, Some(field)) => format!("Guessed, as {field} has no value here: {text}."),
        (Origin::Unknown, None) => format!("Not known: {text}."),
        (Origin::Assumed | Origin::Read, _) => format!("Assumed: {text}."),
    }
}

/// None if no label selects all pods of the database.
fn policy(report: &AuditReport, groups: &[&GroupReport]) -> Option<Value> {
    let first = groups.first()?;
    let mut labels = first.basis.labels.clone();
    labels.retain(|key, value| groups.iter().all(|one| one.basis.labels.get(key) == Some(value)));

    let own = groups.iter().map(|one| &one.basis.requirement);
    let all = own.chain(groups.iter().flat_map(|one| &one.basis.other_requirements));
    let mut spec = json!({
        "selector": {"matchLabels": labels},
        "requirements": all.unique_by(|it| it["name"].as_str()).collect_vec(),
    });
    for (field, value) in groups.iter().flat_map(|group| &group.basis.settings) {
        spec[field] = value.clone();
    }
    // Of two policies, the older one applies. So this one replaces it, unless others need it.
    let name = match (&first.basis.own_policy, shared_policy(report, first)) {
        (Some(own), None) => own.to_string(),
        (_, Some(shared)) if *shared == *first.cluster => format!("{shared}-own"),
        _ => first.cluster.to_string(),
    };
    (!labels.is_empty()).then(|| {
        json!({
            "apiVersion": "quorate.dev/v1alpha1",
            "kind": "PlacementPolicy",
            "metadata": {"name": name, "namespace": first.namespace},
            "spec": spec,
        })
    })
}
