//! The text of `quorate what-if drain`.

use std::collections::{BTreeMap, BTreeSet};

use super::headline::opening;
use super::screen::{Screen, Tone};
use crate::analysis::drain::{DrainReport, DrainStep, DrainedNode};
use crate::analysis::present::Present;
use crate::model::{all_of, counted};
use crate::steps::printable;
use crate::waiting::in_words;

/// The number of pods that a line names.
const NAMES_SHOWN_MAX: usize = 5;

pub fn drain_text(report: &DrainReport, screen: &Screen) -> String {
    let headline = headline(report);
    let text = screen.paint(Tone::Headline, screen.wrap("", &headline).trim_end()) + "\n";
    text + &steps_text(&report.nodes, &report.pending_because, screen)
        + &doubts_text(&unknown(report), screen)
        + &doubts_text(&report.unknown_returns, screen)
        + &unknown_budgets_text(&report.unknown_budgets, screen)
        + &preemptions_text(report, screen)
        + &waits_text(report, screen)
}

/// `reasons` says why pods stay pending, unless they fit on no node.
pub(super) fn steps_text(
    nodes: &[DrainedNode],
    reasons: &BTreeMap<String, String>,
    screen: &Screen,
) -> String {
    let mut text = String::new();
    for node in nodes {
        text += &format!("\n{}:\n", printable(&node.node));
        if node.steps.is_empty() && node.blocked.is_empty() {
            text += "  No pod has to leave.\n";
        }
        let mut earlier = None;
        for step in &node.steps {
            let when = match earlier {
                None if node.steps.len() == 1 => "",
                None => "First, ",
                Some(1) => "When this pod runs on another node, ",
                Some(_) => "When these pods run on other nodes, ",
            };
            earlier = Some(step.members.len() + step.other_pods);
            if !step.replaced_primaries.is_empty() {
                let names = all_of(&step.replaced_primaries, NAMES_SHOWN_MAX);
                let first = format!("The operator first replaces {names} as the primary.");
                text += &screen.wrap("  ", &first);
            }
            text += &screen.wrap("  ", &format!("{when}{}.", leaving(step)));
            let (explained, refused): (Vec<_>, Vec<_>) =
                step.pending.iter().partition(|pod| reasons.contains_key(*pod));
            if !refused.is_empty() {
                text += &screen.wrap("  ", &pending_text(step, &refused));
            }
            let more = explained.len().saturating_sub(NAMES_SHOWN_MAX);
            for pod in explained.into_iter().take(NAMES_SHOWN_MAX) {
                let reason = &reasons[pod];
                text += &screen.wrap("  ", &format!("{pod} does not start again: {reason}."));
            }
            if more > 0 {
                text += &screen.wrap("  ", &format!("--output json names {more} more."));
            }
        }
        if node.is_stuck() {
            let stuck = "The node is not ready. Its evicted pods stay Terminating, and kubectl \
                         waits, until it returns, is deleted, or gets the out-of-service taint.";
            text += &screen.wrap("  ", stuck);
        }
        for blocked in &node.blocked {
            let because = screen.wrap("  ", &format!("Blocked: {}.", blocked.because));
            text += &because.replacen("Blocked", &screen.paint(Tone::Danger, "Blocked"), 1);
        }
    }
    text
}

pub(super) fn doubts_text(doubts: &BTreeMap<String, String>, screen: &Screen) -> String {
    let mut by_reason: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (pod, reason) in doubts {
        by_reason.entry(reason).or_default().push(pod);
    }
    let paragraphs = by_reason.into_iter().map(|(reason, pods)| {
        let text = format!("Not known for {}: {reason}.", all_of(pods, NAMES_SHOWN_MAX));
        format!("\n{}", screen.wrap("", &text))
    });
    paragraphs.collect()
}

pub(super) fn unknown_budgets_text(databases: &BTreeSet<String>, screen: &Screen) -> String {
    if databases.is_empty() {
        return String::new();
    }
    let text = format!(
        "The PodDisruptionBudgets that operators create are not known for {}. A cluster or its \
         dump has them.",
        all_of(databases, NAMES_SHOWN_MAX)
    );
    format!("\n{}", screen.wrap("", &text))
}

fn preemptions_text(report: &DrainReport, screen: &Screen) -> String {
    let pending = &report.preempted & &report.pending_members;
    let lists = [
        ("To get a node, evicted pods preempt", &report.preempted),
        ("No other node takes", &pending),
        (
            "In another order, or among equal victims, evicted pods preempt",
            &report.may_be_preempted,
        ),
    ];
    let sentences = lists.into_iter().filter(|(_, pods)| !pods.is_empty());
    let sentences =
        sentences.map(|(text, pods)| format!("{text} {}.", all_of(pods, NAMES_SHOWN_MAX)));
    let text = Vec::from_iter(sentences).join(" ");
    if text.is_empty() { text } else { format!("\n{}", screen.wrap("", &text)) }
}

/// What happens to the members for which no safe node has room.
fn waits_text(members: &DrainReport, screen: &Screen) -> String {
    if members.without_safe_room.is_empty() {
        return String::new();
    }
    let names = all_of(&members.without_safe_room, NAMES_SHOWN_MAX);
    let mut text = format!("No safe node has room for {names}. ");
    if let Some(seconds) = members.waits.iter().map(|wait| wait.seconds).max() {
        text += &format!(
            "Quorate lets {} wait up to {} for one, which can hold up the drain of other members. ",
            all_of(members.waits.iter().map(|wait| &wait.pod), NAMES_SHOWN_MAX),
            in_words(seconds),
        );
    }
    text += "Without a safe node, a member shares a failure domain with another one. To avoid \
             this, first add a node in a safe domain.";
    format!("\n{}", screen.wrap("", &text))
}

fn headline(report: &DrainReport) -> String {
    let nodes: Vec<&str> = report.nodes.iter().map(|node| &*node.node).collect();
    let outcome = if report.may_complete {
        "may not complete"
    } else if report.is_blocked() {
        if report.may_add_node {
            "would not complete on today's nodes"
        } else {
            "would not complete"
        }
    } else if report.nodes.iter().any(DrainedNode::is_stuck) {
        "would evict pods, and then wait for a node that is not ready"
    } else if !report.may_block.is_empty() || report.waits_for_unsealing {
        "may not complete"
    } else {
        &format!("would complete{}", unless(&report.unknown_budgets, &report.now))
    };
    let opening = opening(report.now.down.union(&report.already_down), report.now.unread_charts);
    let mut sentences = vec![format!("{opening}kubectl drain {} {outcome}.", nodes.join(" "))];
    sentences.extend(report.may_block.iter().map(|reason| format!("{reason}.")));
    if report.waits_for_unsealing {
        sentences.push("It waits until moved members are unsealed.".to_owned());
    }
    sentences.extend(databases(report, if opening.is_empty() { "" } else { "other " }));

    let pending = report.pending();
    if pending > 0 {
        sentences.push(format!("{} would stay Pending.", counted(pending, "pod")));
    }
    if !report.unknown_returns.is_empty() {
        let pods = counted(report.unknown_returns.len(), "pod");
        sentences.push(format!("It is not known whether {pods} would start again."));
    }
    if report.depends_on_chance {
        let chance = "This is the worst of all orders that were tried: the order of the pods, or \
                      the choice among equal nodes, can change it.";
        sentences.push(chance.to_owned());
    }
    if let Some(orders) = report.orders_limited_to {
        let orders = counted(orders, "order");
        sentences.push(format!("The drain is large, so Quorate has tried only {orders}."));
    }
    if report.may_add_node {
        sentences.push("Karpenter may add a node, and the drain then goes on.".to_owned());
    }
    sentences.join(" ")
}

/// Sentences about what happens to the databases.
fn databases(report: &DrainReport, other: &str) -> Vec<String> {
    let down = &report.already_down;
    let outcomes = [
        (&report.stops - down, "would stop"),
        (&report.interrupted - down, "would be down until the evicted pods run on other nodes"),
    ];
    let doubts = report.may_stop.iter().filter(|(name, _)| !report.unjudged.contains(*name));
    let sentences: Vec<String> = outcomes
        .iter()
        .filter(|(names, _)| !names.is_empty())
        .map(|(names, outcome)| format!("{} {outcome}.", all_of(names, names.len())))
        .chain(doubts.map(|(name, reason)| format!("{name} may stop: {reason}.")))
        .chain(unknown_stops(&unknown(report)).map(|text| text + "."))
        .collect();
    if sentences.is_empty() { vec![format!("No {other}database would stop.")] } else { sentences }
}

/// The databases about which nothing worse is said than that a fact is missing.
fn unknown(report: &DrainReport) -> BTreeMap<String, String> {
    let DrainReport { now, unknown, may_stop, unjudged, stops, interrupted, .. } = report;
    let mut all = now.unknown.clone();
    all.retain(|name, _| unjudged.contains(name) || !may_stop.contains_key(name));
    all.retain(|name, _| !stops.contains(name) && !interrupted.contains(name));
    all.extend(unknown.clone());
    all
}

/// What may still block a drain that completes with the objects that were read.
pub(super) fn unless(unknown_budgets: &BTreeSet<String>, now: &Present) -> &'static str {
    match (unknown_budgets.is_empty(), now.unread_charts) {
        (false, _) => ", unless the budget of an operator blocks it",
        (true, 0) => "",
        (true, _) => ", unless a budget in a chart blocks it",
    }
}

/// The sentence for databases whose survival rests on a missing fact, without its full stop.
pub(super) fn unknown_stops(unknown: &BTreeMap<String, String>) -> Option<String> {
    let names = all_of(unknown.keys(), NAMES_SHOWN_MAX);
    (!unknown.is_empty()).then(|| format!("It is not known whether {names} would stop"))
}

/// The pods of a step that fit on no other node.
fn pending_text(step: &DrainStep, refused: &[&String]) -> String {
    let pods = refused.len();
    let are_all = pods == step.members.len() + step.other_pods;
    match (are_all, pods) {
        (true, 1) => "It stays Pending, because it fits on no other node.".to_owned(),
        (true, _) => "They stay Pending, because they fit on no other node.".to_owned(),
        (false, 1) => {
            format!("{} stays Pending, because it fits on no other node.", refused[0])
        }
        (false, _) => {
            let pods = all_of(refused, NAMES_SHOWN_MAX);
            format!("{pods} stay Pending, because they fit on no other node.")
        }
    }
}

/// The members of databases by name, and the number of other pods.
fn leaving(step: &DrainStep) -> String {
    let others = match (step.members.is_empty(), step.other_pods) {
        (_, 0) => String::new(),
        (true, 1) => "1 pod that belongs to no database".to_owned(),
        (true, pods) => format!("{pods} pods that belong to no database"),
        (false, 1) => " and 1 other pod".to_owned(),
        (false, pods) => format!(" and {pods} other pods"),
    };
    let leaves = if step.members.len() + step.other_pods == 1 { "leaves" } else { "leave" };
    format!("{}{others} {leaves}", all_of(&step.members, NAMES_SHOWN_MAX))
}
