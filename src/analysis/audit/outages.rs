//! Findings about members that are missing or down now.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::incomplete::repair_operator;
use super::kinds::FindingKind;
use super::report::{Finding, Remedy, Severity};
use super::words;
use crate::analysis::explain::{PrimaryFirst, StaleReplica, describe_asker};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::replay::Replay;
use crate::model::Str;
use crate::placement::{DownReason, FailureDomains, Gap, GroupStanding, Rating, Serves, Stops};
use crate::plugins::absence::down_zone;
use crate::snapshot::{Member, View};
use crate::steps::{Command, Label, Step, sentence};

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
    let may_be_new = group.pods.without_pods().is_some_and(|absence| !absence.is_loss);
    if is_whole || may_be_new || group.gaps.contains(&Gap::NoExampleNode) {
        return None;
    }

    let ended = is_short.then(|| find_ended(replay, group)).flatten();
    let placed = is_short.then(|| match group.placed {
        _ if ended.is_some() => "the pod of a member has ended".to_owned(),
        0 if group.pods.waiting.is_empty() => "none of its pods exists".to_owned(),
        0 => "none of its members has a node".to_owned(),
        1 => format!("only 1 of its {} members has a node", group.size),
        placed => format!("only {placed} of its {} members have a node", group.size),
    });
    let facts = down.iter().map(|(reason, members)| describe(view, *reason, members));
    let facts = Vec::from_iter(placed.into_iter().chain(facts).map(|fact| sentence(&fact)));
    // A member that is down can be the reason why an ordered StatefulSet creates no other.
    let missing = || ended.unwrap_or_else(|| find_missing(view, group));
    let steps = down.iter().map(|(reason, members)| advice(view, *reason, members));
    let mut steps: Vec<Step> = steps.collect();
    // Without a quorum, a member does not become ready before the Pending ones have a node. But a
    // stale replica must not start before its primary.
    let is_first = group.is_down()
        && group.pods.waiting.values().any(|pod| StaleReplica::of(view, pod).is_none());
    let place = if is_first { 0 } else { steps.len() };
    steps.splice(place..place, is_short.then(missing));
    let primary_first = PrimaryFirst::of(replay, &group.key);
    if let Some(database) = &primary_first {
        steps = vec![database.advice()];
    }
    let must_wait = |member: &Member| match &primary_first {
        Some(database) => database.has_replica(&member.pod),
        None => StaleReplica::of(view, &member.pod).is_some(),
    };
    let needs_primary_first = primary_first.is_some() || would_start_stale_replica(view, &down);
    // A card for several databases says to bring their nodes back, so it names no stale replica's.
    down.values_mut().for_each(|members| members.retain(|member| !must_wait(member)));
    down.retain(|_, members| !members.is_empty());
    let urgent = if group.gaps.contains(&Gap::NoPrimary) { repair_operator(group) } else { None };

    let name = words::name(view.snapshot(), &group.key);
    let (severity, effect, title, impact) = consequence(&name, group, &replay.domains);
    let gist = match effect {
        Effect::NoWrites => Gist::new(effect).because(Gap::NoPrimary),
        _ if urgent.is_some() => Gist::new(effect),
        _ => gist(view, replay.topology.zone_key(), effect, &down),
    };
    let kind = if is_short { FindingKind::MembersMissing } else { FindingKind::MembersDown };
    let is_at_risk =
        |group: &GroupStanding<'_>| Stops::of(group, &replay.domains).rating() == Rating::AtRisk;
    Some(Finding {
        remedy: urgent.map_or_else(|| steps.into(), Remedy::from),
        // If a member is missing, also judge the risk as if all members on nodes were healthy
        // (`placement`). Otherwise, one more crash that stops the database would set `takes_quorum`
        // to false, and a CI check would pass just when things get worse.
        takes_quorum: (!is_stopped && is_at_risk(group))
            || group.may_rest_on_one_domain(&replay.domains)
            || (is_short && group.established.is_none() && is_at_risk(placement)),
        ..Finding::about(group, severity, kind)
            .saying(&title, &facts.join(" "), &impact)
            .in_short(Gist { needs_primary_first, ..gist })
    })
}

/// The return of a node starts all its pods, so also the stale replicas of other databases.
fn would_start_stale_replica(view: &View<'_>, down: &DownVoters<'_>) -> bool {
    let stuck = down.get(&DownReason::NodeNotReady).into_iter().flatten();
    let mut restarted = stuck.flat_map(|member| view.pods_on(member.node));
    restarted.any(|pod| StaleReplica::of(view, pod).is_some())
}

/// Findings share their cause if their members are down for the same reason.
fn gist(view: &View<'_>, zone_key: &str, effect: Effect, down: &DownVoters<'_>) -> Gist {
    let Some(stuck) = down.get(&DownReason::NodeNotReady) else {
        return Gist::new(effect).because(match down.keys().next() {
            None => "members have no node, or no pod",
            Some(DownReason::NodeMissing) => "members are on nodes that are missing",
            Some(_) => "members are not ready",
        });
    };
    let zones: Option<BTreeSet<Str>> =
        stuck.iter().map(|it| down_zone(view, zone_key, it.node)).collect();
    let cause = match zones {
        Some(zones) if zones.len() == 1 => format!("zone {} is down", words::names(&zones)),
        Some(zones) => format!("zones {} are down", words::names(&zones)),
        None => "members are on nodes that are not ready".to_owned(),
    };
    let nodes = stuck.iter().map(|member| view.nodes().name(member.node).clone()).collect();
    Gist { nodes, ..Gist::new(effect).because(cause) }
}

/// Returns the severity, the effect, the title and the impact.
fn consequence(
    name: &str,
    group: &GroupStanding<'_>,
    domains: &FailureDomains,
) -> (Severity, Effect, String, String) {
    let (group, doubt) = match &group.established {
        Some(old) if old.size == 0 => {
            let title = format!("{name} has not started yet");
            return (Severity::Medium, Effect::NotStarted, title, String::new());
        }
        Some(old) => (&**old, ", even before the missing members join"),
        None => (group, ""),
    };
    let stops = Stops::of(group, domains);
    let lost_by: Vec<Str> = stops.own().map(words::stop).collect();
    let would = if stops.own().all(|stop| stop.is_certain) { "would" } else { "might" };
    if group.is_down() {
        let is_open = matches!(group.serves(), Serves::Unknown(_));
        let effect = if is_open { Effect::MayBeDown } else { Effect::Down };
        let impact = format!("to work again, it needs {}", words::needed(group));
        let impact = if group.placed > 0 { impact } else { String::new() };
        (Severity::Critical, effect, format!("{name} {}", effect.predicate(1)), impact)
    } else if group.gaps.contains(&Gap::NoPrimary) {
        let title = format!("{name} may be unable to take writes");
        (Severity::Critical, Effect::NoWrites, title, String::new())
    } else if group.tolerance == 0 {
        // The group can lose no further member. That is critical only if the audit can name a
        // failure domain that would stop it. If it cannot, as in a cluster with one host, no other
        // placement would help.
        let severity = if lost_by.is_empty() { Severity::Medium } else { Severity::Critical };
        let title = format!("{name} {would} stop if it lost another member");
        (severity, Effect::OneFromStopping, title, String::new())
    } else if lost_by.is_empty() {
        let more = words::units(group, group.tolerance);
        // Another part of the database may survive no failure at all.
        let it = if name == group.key.database() { "it" } else { "this part of the database" };
        let impact = format!("{it} can still survive the failure of {more}{doubt}");
        (Severity::Medium, Effect::ShortOfMembers, format!("{name} is short of members"), impact)
    } else {
        let title = format!("{name} {would} stop if {} failed now", words::any_of(&lost_by));
        (Severity::High, Effect::OneFromStopping, title, words::rule(group))
    }
}

/// Describes members that are down, for example `pods db-0 and db-1 are not ready`.
fn describe(view: &View<'_>, reason: DownReason, members: &[&Member]) -> String {
    let (pods, are) = if members.len() == 1 { ("pod", "is") } else { ("pods", "are") };
    let pods = format!("{pods} {} {are}", pod_names(members));
    let nodes = node_names(view, members);
    let is_one = members.iter().all(|member| member.node == members[0].node);
    let (node, is) = if is_one { ("node", "is") } else { ("nodes", "are") };
    match reason {
        DownReason::NodeNotReady => format!("{pods} on {node} {nodes}, which {is} not ready"),
        DownReason::NodeMissing => format!("{pods} on {node} {nodes}, which {is} missing"),
        DownReason::Terminating | DownReason::NotReady => format!("{pods} {reason}"),
    }
}

/// Returns the advice for members that are down. It only waits or inspects, because most members
/// come back by themselves.
fn advice(view: &View<'_>, reason: DownReason, members: &[&Member]) -> Step {
    let pods = pod_names(members);
    let nodes = node_names(view, members);
    let first = &members[0].pod.key;
    let groups = view.snapshot().groups();
    match reason {
        DownReason::NodeNotReady => {
            let text =
                format!("wait for {nodes} to return. For other options, run the command below");
            let stale = members.iter().filter_map(|member| StaleReplica::of(view, &member.pod));
            Step::inspect(text, Command::quorate("why").operand(first))
                .adding(Label::Risk, stale.map(|replica| replica.risk))
        }
        DownReason::NodeMissing => {
            Step::wait(format!("wait until Kubernetes replaces {pods}, or add {nodes} to the dump"))
        }
        DownReason::Terminating => Step::wait(format!("wait until Kubernetes replaces {pods}")),
        DownReason::NotReady if members.iter().all(|it| groups.is_fenced(&it.pod)) => {
            Step::inspect(
                format!("end the fence of {pods}, as this command explains"),
                Command::quorate("why").operand(first),
            )
        }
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
    // In the order of the pods, because readers pair the two lists.
    words::names(members.iter().map(|member| view.nodes().name(member.node)).unique())
}

fn find_ended(replay: &Replay<'_>, group: &GroupStanding<'_>) -> Option<Step> {
    let is_member = |pod| replay.view.memberships(pod).iter().any(|it| it.key == group.key);
    let ended = &replay.controllers.ended().iter().find(|pod| is_member(pod))?.key;
    let text = format!("find out why {} has ended", ended.name);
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
    Step::inspect(format!("find out why {} {has} no node", words::names(waiting)), command)
}

fn find_uncreated(view: &View<'_>, group: &GroupStanding<'_>) -> Step {
    if let Some(asker) = group.pods.absence.as_ref().map(|it| &it.asker) {
        return Step::inspect(
            format!("find out why {} {} has not created its pods", asker.kind, asker.name),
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
        format!("find out why StatefulSet {set} has not created {}", missing.name),
        Command::kubectl("describe").namespace(&group.key.namespace).object("statefulset", set),
    )
}
