//! The text of `quorate what-if drain`.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::card::Card;
use super::entry::Entry;
use super::failure::failure_text;
use super::headline::{MissingInput, down_nodes, opening};
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::triage::Material;
use crate::analysis::audit::{Failure, Severity};
use crate::analysis::drain::{Doubt, DrainReport, DrainStep, DrainedNode, NO_CONTROLLER};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::local_data::Wipe;
use crate::analysis::present::Present;
use crate::analysis::words::{NAMED_MAX, database};
use crate::model::{Str, all_of, counted};
use crate::steps::{Command, Label, Step};
use crate::waiting::in_words;

/// The headline repeats the command for up to so many nodes, with their whole names.
const NODES_QUOTED_MAX: usize = 3;
const ADD_NODE: &str = "add a node like the drained one, in the same zone";
const UNCORDON: &str = "keep the node, and uncordon it as soon as its maintenance is over";
pub(super) const WIPED: &str =
    "would restart with empty members, because the data is in an emptyDir or a hostPath";

/// `caveat` follows the cards.
pub(crate) fn drain_text(
    report: &DrainReport,
    failure: &Failure,
    caveat: &str,
    is_verbose: bool,
    call: &Invocation,
    screen: &Screen,
) -> String {
    let entries = losses(report, call)
        .chain(report.nodes.iter().flat_map(|node| blocks(report, node, call)))
        .chain(outages(report, call))
        .chain(report.doubts.iter().map(|doubt| possible_block(doubt, call)))
        .chain(pending(report, call))
        .chain(waits(report, call))
        .chain(doubts(&unknown(report), &report.now, call))
        .chain(of_files(report, call))
        .chain(unknown_returns(&report.unknown_returns, call))
        .collect();
    let preemptions = preemptions_text(report, screen);
    let [short, long] = [1, usize::MAX].map(|most| screen.headline(&headline(report, most, call)));
    let steps = steps_text(&report.nodes, call, screen);
    let above = [short.clone(), short, long.clone(), long + &steps].map(|it| it + &preemptions);
    let notes = [
        wiped_text(report, screen),
        denials_text(&report.denied_by, screen),
        unknown_budgets_text(&report.unknown_budgets, &report.now, screen) + caveat,
        accepted_text(report, screen),
        failure_text(failure, screen),
    ];
    let below = vec![notes.concat()];
    Material { above: above.into(), below, ..Material::of(entries) }.text(is_verbose, call, screen)
}

/// The pods that leave each node, in their order.
pub(super) fn steps_text(nodes: &[DrainedNode], call: &Invocation, screen: &Screen) -> String {
    let mut text = String::new();
    for node in nodes.iter().filter(|node| !node.steps.is_empty() || node.blocked.is_empty()) {
        text +=
            &format!("\n{}", screen.wrap("", &format!("Node {}:", call.nodes.short(&node.node))));
        if node.steps.is_empty() {
            text += "  No pod has to leave.\n";
        }
        for (index, step) in node.steps.iter().enumerate() {
            let when = if index == 0 { "" } else { "Once the evicted pods run again, " };
            if !step.replaced_primaries.is_empty() {
                let names = all_of(&step.replaced_primaries, NAMED_MAX);
                text += &screen
                    .wrap("  ", &format!("The operator switches the primary away from {names}."));
            }
            text += &screen.wrap("  ", &format!("{when}{}.", leaving(step)));
        }
    }
    text
}

fn wiped_text(report: &DrainReport, screen: &Screen) -> String {
    let text = format!("{} {WIPED}.", report.now.names.all_of(&report.wiped));
    if report.wiped.is_empty() { String::new() } else { format!("\n{}", screen.wrap("", &text)) }
}

/// For databases whose evictions a webhook such as Strimzi's Drain Cleaner denies.
pub(super) fn denials_text(denied_by: &BTreeMap<String, Str>, screen: &Screen) -> String {
    let Some(webhook) = denied_by.values().next() else { return String::new() };
    let text = format!(
        "The webhook {webhook} denies the evictions of {}, and has the operator restart the \
         members. So kubectl drain can fail: repeat it until it succeeds.",
        all_of(denied_by.keys(), NAMED_MAX)
    );
    format!("\n{}", screen.wrap("", &text))
}

fn possible_block(doubt: &Doubt, call: &Invocation) -> Entry {
    let Doubt { node, blocker, because, remedy, .. } = doubt;
    let facts = Card::new("At risk", Tone::Warning, format!("the drain of node {node} may hang"));
    let gist = Gist::of_object(Effect::MayBlockDrain, &blocker.object);
    Entry::new(Severity::Medium, gist, &blocker.object, facts.say(Label::Cause, because))
        .fixed_by(Step::manual(remedy), call)
}

fn accepted_text(report: &DrainReport, screen: &Screen) -> String {
    let all = report.accepted.iter().map(|(name, reason)| format!("{name} ({reason})"));
    let text = format!("Accepted: {}.", all_of(all, NAMED_MAX));
    if report.accepted.is_empty() { String::new() } else { format!("\n{}", screen.wrap("", &text)) }
}

fn losses(report: &DrainReport, call: &Invocation) -> impl Iterator<Item = Entry> {
    report.loses_data.iter().map(|(group, Wipe { cause, data, .. })| {
        let name = report.now.names.short(group);
        let facts = Card::new("Data loss", Tone::Danger, format!("{name} would lose data"));
        let gist = Gist::of_database(Effect::LosesData, database(group));
        let step = Step::manual(data.remedy());
        Entry::new(Severity::Critical, gist, name, facts.say(Label::Cause, cause))
            .fixed_by(step, call)
    })
}

fn blocks(report: &DrainReport, node: &DrainedNode, call: &Invocation) -> Vec<Entry> {
    let entry = |gist: Gist, name: &str, cause: &str| {
        let title = format!("node {} cannot be drained", node.node);
        let facts = Card::new("Blocked", Tone::Danger, title).say(Label::Cause, cause);
        let gist = Gist { effect: Effect::BlocksDrain, nodes: vec![node.node.clone()], ..gist };
        Entry::new(Severity::High, gist, name, facts)
    };
    let blocked = node.blocked.iter().map(|it| {
        if let Some((group, gist, steps)) = report.remedies.get(&it.blocked_by) {
            let name = group.as_deref().map_or(&*it.blocked_by, |it| report.now.names.short(it));
            return entry(gist.clone(), name, &it.because).advised(steps, group.as_deref(), call);
        }
        let step = match &*it.blocked_by {
            NO_CONTROLLER => Step::manual("add --force to kubectl drain")
                .adding(Label::Risk, ["that deletes these pods for good"]),
            _ if let Some(remedy) = it.remedy_for_local_disk() => Step::manual(remedy),
            _ => Step::manual("add a node, or drain while all pods are ready"),
        };
        entry(Gist::default(), &format!("node {}", node.node), &it.because).fixed_by(step, call)
    });
    let stuck = node.is_stuck().then(|| {
        let cause = "the node is not ready, so its evicted pods stay Terminating";
        let other = "if it is surely powered off, taint it as out-of-service or delete it";
        let step = match report.now.stale_replicas.values().find(|it| it.node == node.node) {
            Some(stale) => stale.advice.clone(),
            None => Step::manual("bring the node back").adding(Label::Or, [other]),
        };
        entry(Gist::default().because(cause), &format!("node {}", node.node), cause)
            .fixed_by(step, call)
    });
    blocked.chain(stuck).collect()
}

/// One card for each database that the drain would stop. There are no cards if the headline has
/// only one thing to say about databases, such as "a and b would stop". If it says more, for
/// example that c is down already, a reader could miss the new outages without the cards.
fn outages(report: &DrainReport, call: &Invocation) -> Vec<Entry> {
    if report.now.down.is_empty() && databases(report, "", 1).len() == 1 {
        return Vec::new();
    }
    let entries = report.stops.difference(&report.already_down).map(|group| {
        let name = report.now.names.short(group);
        let cause = match report.stopped_by.get(group) {
            Some(other) => format!("it needs {}", report.now.names.short(other)),
            None => "too few of its members work on other nodes".to_owned(),
        };
        let facts = Card::new("Outage", Tone::Danger, format!("{name} would stop"));
        let gist = Gist::of_database(Effect::Stops, database(group)).because(&cause);
        let audit = Command::quorate("audit").operand(database(group));
        let step = Step::inspect("before you drain, follow the advice of this command", audit);
        Entry::new(Severity::Critical, gist, name, facts.say(Label::Cause, &cause))
            .fixed_by(step, call)
    });
    entries.collect()
}

fn pending(report: &DrainReport, call: &Invocation) -> impl Iterator<Item = Entry> {
    let pods = report.nodes.iter().flat_map(|node| &node.steps).flat_map(|step| &step.pending);
    // Some members are pending before the drain.
    pods.chain(&report.pending_members).unique().map(|pod| {
        let reason = report.pending_because.get(pod);
        let (cause, fix) = match (reason, report.tied_pods.contains(pod)) {
            (Some(reason), true) => (reason.as_str(), Some(UNCORDON)),
            (Some(reason), false) => (reason.as_str(), None),
            (None, true) => ("no other node that fits reaches the volume", Some(ADD_NODE)),
            (None, false) => ("no other node fits", Some(ADD_NODE)),
        };
        let entry = of_pod(("Pending", Severity::High), Effect::StaysPending, pod, cause);
        let stale = report.now.stale_replicas.get(pod).map(|stale| stale.advice.clone());
        match stale.or(fix.map(Step::manual)) {
            Some(step) => entry.fixed_by(step, call),
            None => entry,
        }
    })
}

fn of_pod((level, rank): (&str, Severity), effect: Effect, pod: &str, cause: &str) -> Entry {
    let title = format!("{pod} {}", effect.predicate(1));
    let facts = Card::new(level, Tone::Warning, title).say(Label::Cause, cause);
    Entry::new(rank, Gist::of_object(effect, pod).because(cause), pod, facts)
}

/// The databases that may stop, each with the fact that is missing.
pub(super) fn doubts(
    doubts: &BTreeMap<String, String>,
    now: &Present,
    call: &Invocation,
) -> Vec<Entry> {
    let entries = doubts.iter().map(|(group, reason)| {
        let name = now.names.short(group);
        let title = format!("the effect on {name} is not known");
        let facts = Card::new("Unknown", Tone::Warning, title).say(Label::Cause, reason);
        let gist = Gist::of_database(Effect::NotKnown, database(group)).because(reason);
        let mut audit = Command::quorate("audit");
        if !now.left_out.contains(group) {
            audit = audit.operand(database(group));
        }
        let step = Step::inspect("run the audit, and follow its advice", audit);
        let (changed_by, step) = now.renderings.get(group).cloned().unwrap_or((Vec::new(), step));
        Entry { changed_by, ..Entry::new(Severity::Medium, gist, name, facts) }.fixed_by(step, call)
    });
    entries.collect()
}

/// The doubts of the headline that a patch or a copy causes, each with the way to an answer.
fn of_files(report: &DrainReport, call: &Invocation) -> Vec<Entry> {
    let mut databases = report.may_stop.clone();
    databases.retain(|group, _| report.now.renderings.contains_key(group));
    let budgets = report.now.changed_budgets.iter().map(|budget| {
        let name = budget.key.to_string();
        let title = format!("PodDisruptionBudget {name} may block the drain");
        let facts = Card::new("Unknown", Tone::Warning, title).say(Label::Cause, &budget.cause());
        let gist = Gist::of_object(Effect::MayBlockDrain, &name);
        let entry = Entry::new(Severity::Medium, gist, &name, facts);
        let [places, changed_by] = [&budget.places, &budget.changed_by].map(Vec::clone);
        Entry { places, changed_by, ..entry }.fixed_by(budget.step.clone(), call)
    });
    doubts(&databases, &report.now, call).into_iter().chain(budgets).collect()
}

pub(super) fn unknown_returns(pods: &BTreeMap<String, String>, call: &Invocation) -> Vec<Entry> {
    let entries = pods.iter().map(|(pod, reason)| {
        let step = Step::manual("check that each new pod is ready before you drain the next node");
        of_pod(("Unknown", Severity::Medium), Effect::MayNotReturn, pod, reason)
            .fixed_by(step, call)
    });
    entries.collect()
}

/// Leaves out the databases that a file may change, because their cards lead to an answer.
pub(super) fn unknown_budgets_text(
    all: &BTreeSet<String>,
    now: &Present,
    screen: &Screen,
) -> String {
    let changed = now.changed(all).into_keys().map(|group| database(&group).to_owned());
    let databases = &(all - &changed.collect());
    let text = format!(
        "Not checked: the PodDisruptionBudgets that an operator creates for {}. For a full \
         answer, deploy the files, and then run this command against your cluster.",
        all_of(databases, NAMED_MAX)
    );
    if databases.is_empty() { String::new() } else { format!("\n{}", screen.wrap("", &text)) }
}

fn preemptions_text(report: &DrainReport, screen: &Screen) -> String {
    let pending = &report.preempted & &report.pending_members;
    let lists = [
        ("To get a node, evicted pods preempt", &report.preempted),
        ("No other node takes", &pending),
        ("In another order, evicted pods may preempt", &report.may_be_preempted),
    ];
    let sentences = lists.into_iter().filter(|(_, pods)| !pods.is_empty());
    let mut sentences =
        sentences.map(|(text, pods)| format!("{text} {}.", all_of(pods, NAMED_MAX)));
    let text = sentences.join(" ");
    if text.is_empty() { text } else { format!("\n{}", screen.wrap("", &text)) }
}

/// What happens to the members for which no safe node has room.
fn waits(report: &DrainReport, call: &Invocation) -> Option<Entry> {
    let objects = report.without_safe_room.clone();
    let names = all_of(&objects, NAMED_MAX);
    let wait = report.waits.iter().map(|wait| wait.seconds).max().map(|seconds| {
        format!(
            "Quorate lets {} wait up to {} for one, which can hold up the drain",
            all_of(report.waits.iter().map(|wait| &wait.pod), NAMED_MAX),
            in_words(seconds),
        )
    });
    let facts = Card::new("At risk", Tone::Warning, format!("no safe node has room for {names}"))
        .say(Label::Impact, &wait.unwrap_or_default())
        .say(Label::Impact, "without a safe node, two members share a failure domain");
    let gist = Gist { objects, ..Gist::new(Effect::NoSafeRoom) };
    let step = Step::manual("first add a node in a safe domain");
    (!names.is_empty()).then(|| Entry::new(Severity::Medium, gist, "", facts).fixed_by(step, call))
}

/// `most` limits the reasons for a doubt.
fn headline(report: &DrainReport, most: usize, call: &Invocation) -> String {
    let nodes: Vec<&str> = report.nodes.iter().map(|node| &*node.node).collect();
    let subject = match nodes.len() {
        ..=NODES_QUOTED_MAX => format!("kubectl drain {}", nodes.join(" ")),
        all => format!("The drain of {all} nodes"),
    };
    let outcome = if report.may_complete {
        "may not complete"
    } else if report.is_blocked() && report.may_add_node {
        "would not complete on today's nodes"
    } else if report.is_blocked() {
        "would not complete"
    } else if report.nodes.iter().any(DrainedNode::is_stuck) {
        "would evict pods, and then wait for a node that is not ready"
    } else if !report.may_block.is_empty() || report.waits_for_unsealing {
        "may not complete"
    } else {
        &format!("would complete{}", unless(&report.unknown_budgets, &report.now))
    };
    let (opening, which) =
        opening(report.now.down.union(&report.already_down), MissingInput::of(&report.now));
    let mut sentences =
        Vec::from_iter(report.may_block.iter().take(most).map(|it| format!("{it}.")));
    if report.waits_for_unsealing {
        sentences.push("It waits until moved members are unsealed.".to_owned());
    }
    // An outage matters more than the reason for a doubt.
    let has_outage = !report.stops.is_empty() || !report.interrupted.is_empty();
    let place = if has_outage { 0 } else { sentences.len() };
    sentences.splice(place..place, databases(report, which, most));

    let pending = report.pending();
    if pending > 0 {
        sentences.push(format!("{} would stay Pending.", counted(pending, "pod")));
    }
    if !report.unknown_returns.is_empty() {
        let pods = counted(report.unknown_returns.len(), "pod");
        sentences.push(format!("It is not known whether {pods} would start again."));
    }
    if report.depends_on_chance {
        let chance = "The result depends on the order of the pods, and this is the worst case.";
        sentences.push(chance.to_owned());
    }
    if let Some(orders) = report.orders_limited_to {
        let orders = counted(orders, "order");
        sentences.push(format!("The drain is large, so Quorate has tried only {orders}."));
    }
    if report.may_add_node {
        let pods = if pending == 1 { "the pod then starts" } else { "the pods then start" };
        let then = if report.is_blocked() { "the drain then goes on" } else { pods };
        sentences.push(format!("Karpenter may add a node, and {then}."));
    }
    let down = if report.is_blocked() { down_nodes(&report.now, call) } else { String::new() };
    format!("{opening}{subject} {outcome}. {}{down}", call.nodes.in_sentence(&sentences.join(" ")))
}

/// Sentences about what happens to the databases.
fn databases(report: &DrainReport, other: &str, most: usize) -> Vec<String> {
    let down = &report.already_down;
    let names = &report.now.names;
    let (mut doubts, mut others): (Vec<_>, Vec<_>) = Default::default();
    doubts.extend(report.may_stop.iter().filter(|(name, _)| !report.unjudged.contains(*name)));
    if doubts.len() > most {
        others.extend(doubts.drain(..).map(|(name, _)| name.clone()));
    }
    let lost: BTreeSet<String> = report.loses_data.keys().cloned().collect();
    let outcomes = [
        (lost.clone(), "would lose data"),
        (&report.stops - down, "would stop"),
        (&(&report.interrupted - down) - &lost, "would be down until the evicted pods run again"),
        (BTreeSet::from_iter(others), "may stop"),
    ];
    let outcomes = outcomes.iter().filter(|(all, _)| !all.is_empty());
    let sentences: Vec<String> = outcomes
        .map(|(all, outcome)| {
            let all = BTreeSet::from_iter(all.iter().map(|group| database(group)));
            format!("{} {outcome}.", all_of(all, most.max(NAMED_MAX)))
        })
        .chain(doubts.iter().map(|(name, why)| format!("{} may stop: {why}.", names.short(name))))
        .chain(unknown_stops(&unknown(report), &report.now))
        .collect();
    if sentences.is_empty() { vec![format!("No {other}database would stop.")] } else { sentences }
}

/// The databases about which nothing worse is said than that a fact is missing.
fn unknown(report: &DrainReport) -> BTreeMap<String, String> {
    let DrainReport { now, unknown, may_stop, unjudged, stops, interrupted, .. } = report;
    let mut all = now.unknown.clone();
    all.extend(report.unhealthy.clone());
    all.retain(|name, _| unjudged.contains(name) || !may_stop.contains_key(name));
    all.retain(|name, _| !stops.contains(name) && !interrupted.contains(name));
    let changed = now.changed(&report.unknown_budgets).into_iter();
    all.extend(changed.filter(|(name, _)| !may_stop.contains_key(name)));
    let others = unknown.iter().filter(|(name, _)| !report.unhealthy.contains_key(*name));
    all.extend(others.map(|(name, reason)| (name.clone(), reason.clone())));
    all
}

/// What may still block a drain that completes with the objects that were read.
pub(super) fn unless(unknown_budgets: &BTreeSet<String>, now: &Present) -> &'static str {
    match (unknown_budgets.is_empty(), now.unread_charts) {
        (false, _) => ", unless an operator-created PodDisruptionBudget blocks it",
        (true, 0) if now.missing_namespaces.is_empty() => "",
        (true, 0) => ", unless a PodDisruptionBudget that the input lacks blocks it",
        (true, _) => ", unless a PodDisruptionBudget that was not read blocks it",
    }
}

/// The sentence for databases whose survival rests on a missing fact, or on a budget that an
/// environment may lack.
pub(super) fn unknown_stops(unknown: &BTreeMap<String, String>, now: &Present) -> Option<String> {
    let of_budgets = now.changed_budgets.iter().flat_map(|budget| &budget.groups);
    let all = BTreeSet::from_iter(unknown.keys().chain(of_budgets));
    let names = now.names.all_of(all.iter().copied());
    (!all.is_empty()).then(|| format!("It is not known whether {names} would stop."))
}

/// The members of databases by name, and the number of other pods.
fn leaving(step: &DrainStep) -> String {
    let word = if step.members.is_empty() { "non-database pod" } else { "other pod" };
    let others = (step.other_pods > 0).then(|| counted(step.other_pods, word));
    let members = Some(all_of(&step.members, NAMED_MAX)).filter(|names| !names.is_empty());
    let are = if step.members.len() + step.other_pods == 1 { "is" } else { "are" };
    let both = Vec::from_iter(members.into_iter().chain(others));
    match &both[..] {
        [members, others] if step.members.len() > 1 => {
            format!("{members} are evicted, and {others}")
        }
        _ => format!("{} {are} evicted", both.join(" and ")),
    }
}
