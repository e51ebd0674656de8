//! Findings about members that are missing or down now.

use std::collections::{BTreeMap, BTreeSet};

use super::report::{Finding, FindingKind, Remedy, Severity};
use super::words;
use crate::analysis::explain::describe_asker;
use crate::analysis::replay::Replay;
use crate::model::Str;
use crate::placement::{DownReason, FailureDomains, Gap, GroupStanding, Rating, Serves, Stops};
use crate::snapshot::{Member, View};
use crate::steps::{Command, Step};

/// The voters that are down, by reason.
type DownVoters<'a> = BTreeMap<DownReason, Vec<&'a Member>>;

/// Returns a finding if the group has fewer working members than it should. `placement` is the same
/// group as it would be if all its members on nodes were healthy. `is_stopped` is whether any part
/// of its database is down.
pub(super) fn finding(
    replay: &Replay<'_>,
    group: &GroupStanding<'_>,
    placement: &GroupStanding<'_>,
    is_stopped: bool,
) -> Option<Finding> {
    let view = replay.view;
    let mut down = DownVoters::new();
    for member in group.voters() {
        if let Some(reason) = group.availability.down.get(&member.pod.uid) {
            down.entry(*reason).or_default().push(member);
        }
    }
    let is_short = group.placed < group.size;
    let is_whole = !is_short && (down.is_empty() || group.availability.lost == 0);
    if is_whole || group.gaps.iter().any(|it| matches!(it, Gap::NoExampleNode | Gap::NoPod(_))) {
        return None;
    }

    let have = if group.placed == 1 { "has" } else { "have" };
    let placed =
        is_short.then(|| format!("{} of {} members {have} a node", group.placed, group.size));
    let facts: Vec<String> = placed
        .into_iter()
        .chain(down.iter().map(|(reason, members)| describe(view, *reason, members)))
        .collect();
    let steps: Vec<Step> = is_short
        .then(|| find_ended(replay, group).unwrap_or_else(|| find_missing(view, group)))
        .into_iter()
        .chain(down.iter().map(|(reason, members)| advice(view, *reason, members)))
        .collect();

    let (severity, meaning) = consequence(group, &replay.domains);
    let kind = if is_short { FindingKind::MembersMissing } else { FindingKind::MembersDown };
    let is_at_risk =
        |group: &GroupStanding<'_>| Stops::of(group, &replay.domains).rating() == Rating::AtRisk;
    Some(Finding {
        text: format!("{}: {meaning}", facts.join("; ")),
        remedy: Remedy::from(steps),
        // If a member is missing, also judge the risk as if all members on nodes were healthy
        // (`placement`). Otherwise, one more crash that stops the database would set `takes_quorum`
        // to false, and a CI check would pass just when things get worse.
        takes_quorum: (!is_stopped && is_at_risk(group))
            || (is_short && group.established.is_none() && is_at_risk(placement)),
        ..Finding::about(group, severity, kind)
    })
}

fn consequence(group: &GroupStanding<'_>, domains: &FailureDomains) -> (Severity, String) {
    let (group, until) = match &group.established {
        Some(old) if old.size == 0 => {
            return (Severity::Medium, "this part of the database has not started yet".to_owned());
        }
        Some(old) => (&**old, "unless the new members have joined already"),
        None => (group, "until all members are back"),
    };
    let stops = Stops::of(group, domains);
    let lost_by: Vec<Str> = stops.own().map(words::stop).collect();
    let stop = if stops.own().all(|stop| stop.is_certain) { "stops" } else { "may stop" };
    if group.is_down() {
        let does = if matches!(group.serves(), Serves::Unknown(_)) { "may" } else { "does" };
        let needed = words::needed(group);
        (Severity::Critical, format!("the database {does} not work, because it needs {needed}"))
    } else if group.gaps.contains(&Gap::NoPrimary) {
        (Severity::High, "the database needs a failover".to_owned())
    } else if group.tolerance == 0 {
        // The group can lose no further member. That is critical only if the audit can name a
        // failure domain that would stop it. If it cannot, as in a cluster with one host, no other
        // placement would help.
        let severity = if lost_by.is_empty() { Severity::Medium } else { Severity::Critical };
        (severity, format!("the database {stop} if one more is lost"))
    } else if lost_by.is_empty() {
        let more = words::units(group, group.tolerance);
        (Severity::Medium, format!("{until}, the database can lose {more}"))
    } else {
        let names = words::any_of(&lost_by);
        let rule = words::rule(group);
        (
            Severity::High,
            format!("until all members are back, the database {stop} if {names} fails ({rule})"),
        )
    }
}

/// Describes members that are down, for example `pods db-0 and db-1 are not ready`.
fn describe(view: &View<'_>, reason: DownReason, members: &[&Member]) -> String {
    let (pods, are) = if members.len() == 1 { ("pod", "is") } else { ("pods", "are") };
    let clause = format!("{pods} {} {are} {reason}", pod_names(members));
    match reason {
        DownReason::NodeNotReady | DownReason::NodeMissing => {
            format!("{clause} ({})", node_names(view, members))
        }
        DownReason::Terminating | DownReason::NotReady => clause,
    }
}

/// Returns the advice for members that are down. It only waits or inspects, because most members
/// come back by themselves.
fn advice(view: &View<'_>, reason: DownReason, members: &[&Member]) -> Step {
    let pods = pod_names(members);
    let nodes = node_names(view, members);
    let first = &members[0].pod.key;
    match reason {
        DownReason::NodeNotReady => Step::inspect(
            format!("wait for {nodes} to come back, or see what else helps"),
            Command::quorate("why").operand(first),
        ),
        DownReason::NodeMissing => {
            Step::wait(format!("wait until Kubernetes replaces {pods}, or add {nodes} to the dump"))
        }
        DownReason::Terminating => Step::wait(format!("wait until Kubernetes replaces {pods}")),
        DownReason::NotReady => Step::inspect(
            format!("wait for {pods} to become ready, or find out what is wrong"),
            Command::quorate("why").operand(first),
        ),
    }
}

fn pod_names(members: &[&Member]) -> String {
    words::names(members.iter().map(|member| &member.pod.key.name))
}

fn node_names(view: &View<'_>, members: &[&Member]) -> String {
    let names: BTreeSet<&Str> =
        members.iter().map(|member| view.nodes().name(member.node)).collect();
    words::names(names)
}

fn find_ended(replay: &Replay<'_>, group: &GroupStanding<'_>) -> Option<Step> {
    let is_member = |pod| replay.view.memberships(pod).iter().any(|it| it.key == group.key);
    let ended = &replay.controllers.ended().iter().find(|pod| is_member(pod))?.key;
    let text = format!("first find out why {} has ended", ended.name);
    Some(Step::inspect(text, Command::quorate("why").operand(ended)))
}

/// Returns a step that shows why members are missing: their pods are pending, or were not created.
fn find_missing(view: &View<'_>, group: &GroupStanding<'_>) -> Step {
    let mut waiting: Vec<&Str> = group.pods.waiting.values().map(|pod| &pod.key.name).collect();
    waiting.sort();
    let namespace = &group.key.namespace;
    let why = Command::quorate("why");
    let (has, command) = match waiting.as_slice() {
        [] => return find_uncreated(view, group),
        [only] => ("has", why.operand(format_args!("{namespace}/{only}"))),
        _ => ("have", why.namespace(namespace)),
    };
    Step::inspect(format!("first find out why {} {has} no node", words::names(waiting)), command)
}

fn find_uncreated(view: &View<'_>, group: &GroupStanding<'_>) -> Step {
    if let Some(asker) = group.pods.absence.as_ref().map(|it| &it.asker) {
        return Step::inspect(
            format!("first find out why {} {} lacks pods", asker.kind, asker.name),
            describe_asker(&group.key.namespace, asker),
        );
    }
    let placed: BTreeSet<&str> =
        group.pods.members.values().map(|member| &*member.pod.key.name).collect();
    let mut replicas = view.snapshot().groups().replicas_of(&group.key);
    let Some(missing) = replicas.find(|replica| !placed.contains(&*replica.name)) else {
        return Step::manual("find out in the log of the operator why members are missing");
    };

    let set = missing.name.rsplit_once('-').map_or(&*missing.name, |(set, _)| set);
    Step::inspect(
        format!("first find out why StatefulSet {set} has not created {}", missing.name),
        Command::kubectl("describe").namespace(&group.key.namespace).object("statefulset", set),
    )
}
