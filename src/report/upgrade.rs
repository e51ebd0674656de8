//! The text of `quorate what-if upgrade`.

use std::collections::{BTreeMap, BTreeSet};

use super::card::Card;
use super::drain::{
    WIPED, denials_text, doubts, steps_text, unknown_budgets_text, unknown_returns, unknown_stops,
    unless,
};
use super::entry::Entry;
use super::failure::failure_text;
use super::headline::primaries_first;
use super::headline::{MissingInput, down_nodes, opening};
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::triage::Material;
use crate::analysis::audit::upgrade::{Deadline, Ending, Kind, Obstacle, UpgradeReport};
use crate::analysis::audit::{Failure, Severity};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::present::Present;
use crate::analysis::words::{NAMED_MAX, database};
use crate::model::{Str, all_of, counted};
use crate::steps::Label;

/// `hints` name flags that change the result. `caveat` follows them.
pub(crate) fn upgrade_text(
    report: &UpgradeReport,
    failure: &Failure,
    hints: &[&str],
    caveat: &str,
    is_verbose: bool,
    call: &Invocation,
    screen: &Screen,
) -> String {
    let most = if is_verbose { usize::MAX } else { NAMED_MAX };
    let paragraph = |text: &str| format!("\n{}", screen.wrap("", &call.nodes.in_sentence(text)));
    let (opening, other) = opening(&report.now.down, MissingInput::of(&report.now));
    let hangs = report.outcome != Ending::Finishes;
    let down = if hangs {
        down_nodes(&report.now, call) + &primaries_first(&report.now)
    } else {
        String::new()
    };
    let verdict = format!("{opening}{} {}{down}", outcome(report), effects(report, other));
    let mut above = screen.headline(&verdict);
    let mut entries = obstacles(report, is_verbose, call);
    if entries.iter().any(|entry| entry.can_wait) {
        above += &format!("  More:   {}\n", call.command(["why"]));
    }
    if hangs && !report.cordoned.is_empty() {
        let nodes = all_of(&report.cordoned, most);
        above += &paragraph(&match report.stale_replicas.first() {
            None => format!("First uncordon {nodes}, and ask again when all pods run."),
            Some(risk) => {
                format!("First bring back what is down, and then uncordon {nodes}. {risk}.")
            }
        });
    }
    entries.extend(doubts(&unknown(report), &report.now, call));
    entries.extend(unknown_returns(&report.unknown_returns, call));

    let mut text = String::from_iter(side_effects(report, most).iter().map(|it| paragraph(it)));
    text += &denials_text(&report.denied_by, screen);
    text += &unknown_budgets_text(&report.unknown_budgets, &report.now, screen);
    if is_verbose {
        text += &paragraph("This is one of the orders that were tried:");
        text += &steps_text(&report.steps, call, screen);
    }
    let last = match report.deadlines.iter().any(|deadline| deadline.forces) {
        true => "The forecast assumes that pods recover.",
        false => "The forecast assumes that pods recover, and that nobody forces a drain.",
    };
    let notes = String::from_iter(hints.iter().chain([&last]).map(|note| screen.wrap("", note)));
    let below = vec![format!("{text}\n{notes}{caveat}{}", failure_text(failure, screen))];
    Material { above: vec![above], below, ..Material::of(entries) }.text(is_verbose, call, screen)
}

/// What happens although the upgrade goes on.
fn side_effects(report: &UpgradeReport, most: usize) -> Vec<String> {
    let lists = [
        (&interrupted(report), "would have downtime during the upgrade"),
        (&report.wiped, WIPED),
        (&report.deleted_pods, "would be deleted for good, for lack of a controller"),
        (&report.pending_pods, "may stay Pending after a drain"),
    ];
    let sentences = lists.into_iter().filter(|(all, _)| !all.is_empty()).map(|(all, what)| {
        format!("{} {what}.", all_of(all.iter().map(|name| report.now.names.short(name)), most))
    });
    sentences.collect()
}

/// Without those of which that is not known.
fn interrupted(report: &UpgradeReport) -> BTreeSet<String> {
    &report.interrupted - &unknown(report).into_keys().collect()
}

fn obstacles(report: &UpgradeReport, is_verbose: bool, call: &Invocation) -> Vec<Entry> {
    // A member that has lost its data also blocks a later drain, which a platform may then force.
    // All of that has one remedy.
    let is_effect = |it: &Obstacle| {
        let mut losses = report.obstacles.iter().filter(|other| other.kind == Kind::LosesData);
        matches!(it.kind, Kind::Blocks | Kind::Stops)
            && losses.any(|loss| loss.name() == it.name() && loss.acceptance().is_none())
    };
    let is_shown = |it: &&Obstacle| !it.is_unjudged && (is_verbose || !is_effect(it));
    let mut obstacles: Vec<_> = report.obstacles.iter().filter(is_shown).collect();
    obstacles.sort_by_key(|it| (it.kind, &it.database));
    obstacles.iter().map(|it| entry(it, report, is_verbose, call)).collect()
}

/// The databases about which nothing worse is said than that a fact is missing.
fn unknown(report: &UpgradeReport) -> BTreeMap<String, String> {
    let mut all = report.now.changed(&report.unknown_budgets);
    all.extend(report.now.unknown.clone());
    let mut unhealthy = report.unhealthy.clone();
    unhealthy.retain(|name, _| !report.interrupted.contains(name));
    all.extend(unhealthy);
    all.retain(|name, _| report.obstacles.iter().all(|it| it.is_unjudged || it.object != *name));
    let others = report.unknown.iter().filter(|(name, _)| !report.unhealthy.contains_key(*name));
    all.extend(others.map(|(name, reason)| (name.clone(), reason.clone())));
    all
}

fn outcome(report: &UpgradeReport) -> String {
    let outcome = match report.outcome {
        Ending::Finishes => {
            &format!("would finish{}", unless(&report.unknown_budgets, &report.now))
        }
        Ending::MayHang => "may hang",
        Ending::Hangs => "would hang",
    };
    let nodes = counted(report.nodes, "node") + if report.nodes > 1 { " in turn" } else { "" };
    let platform = report.replacing_platform;
    match (report.replaced, platform) {
        (0, _) => format!("Rebooting {nodes} {outcome}."),
        (some, _) if some < report.nodes => {
            format!("Upgrading {nodes}, with {some} replaced and the rest rebooted, {outcome}.")
        }
        (_, Some(name)) => format!("Replacing {nodes}, as {name} does, {outcome}."),
        (_, None) => format!("Replacing {nodes} {outcome}."),
    }
}

/// What a platform does when it stops waiting for a drain.
fn deadline(Deadline { platform, after, forces, stops }: &Deadline) -> String {
    let stopped = all_of(BTreeSet::from_iter(stops.iter().map(|it| database(it))), NAMED_MAX);
    let action = match forces {
        false => "gives up, and the upgrade fails".to_owned(),
        true if stops.is_empty() => "deletes the pods by force".to_owned(),
        true => format!("deletes the pods by force, which stops {stopped}"),
    };
    format!("After {after}, {platform} {action}.")
}

/// `other` is that word if the headline has named databases before.
fn effects(report: &UpgradeReport, other: &str) -> String {
    let is_harm = |it: &&Obstacle| {
        let is_down = it.kind != Kind::LosesData && report.now.down.contains(&it.object);
        !it.kind.is_of_drain() && !it.is_unjudged && !is_down
    };
    let forced = BTreeSet::from_iter(report.deadlines.iter().flat_map(|it| it.stops.clone()));
    let harmed = |kinds: &[Kind]| {
        let all = report.obstacles.iter().filter(is_harm).filter(|it| kinds.contains(&it.kind));
        let all = all.filter(|it| it.kind == Kind::LosesData || !forced.contains(&it.object));
        all_of(BTreeSet::from_iter(all.map(|it| database(&it.object))), NAMED_MAX)
    };
    let [lost, stopped] = [harmed(&[Kind::LosesData]), harmed(&[Kind::Stops, Kind::MayStop])];
    let mut sentences = Vec::new();
    sentences.extend((!lost.is_empty()).then(|| "Data would be lost.".to_owned()));
    sentences.extend((!stopped.is_empty()).then(|| format!("{stopped} could stop.")));
    let interrupted = &interrupted(report) - &forced;
    if sentences.is_empty() && forced.is_empty() && !interrupted.is_empty() {
        let all = BTreeSet::from_iter(interrupted.iter().map(|group| database(group)));
        sentences.push(format!("{} would be down for a while.", counted(all.len(), "database")));
    }
    let mut unknown = unknown(report);
    unknown.retain(|name, _| report.obstacles.iter().filter(is_harm).all(|it| it.object != *name));
    sentences.extend(unknown_stops(&unknown, &report.now));
    if sentences.is_empty() && forced.is_empty() {
        sentences.push(format!("No {other}database would stop."));
    }
    sentences.splice(..0, report.deadlines.iter().map(deadline));
    if !report.obstacles.is_empty() && report.obstacles.iter().all(|it| it.acceptance().is_some()) {
        sentences.push("All obstacles are accepted.".to_owned());
    }
    if report.orders_limited {
        let orders = counted(report.orders as usize, "order");
        sentences.push(format!("The cluster is large, so Quorate has tried only {orders}."));
    }
    sentences.join(" ")
}

/// The level, the effect and the title of a card.
fn heading(
    obstacle: &Obstacle,
    name: &str,
    blocked: &[Str],
    most: usize,
    now: &Present,
) -> (&'static str, Effect, String) {
    let node = obstacle.order.last();
    let drain = node.map_or("a drain".to_owned(), |node| format!("the drain of node {node}"));
    match obstacle.kind {
        Kind::LosesData => {
            let is_database = obstacle.database.is_some();
            let effect = if is_database { Effect::LosesData } else { Effect::LosesLocalData };
            ("Data loss", effect, format!("{name} would lose data"))
        }
        Kind::Stops if now.down.contains(&obstacle.object) => (
            "Outage",
            Effect::DownAndDrained,
            format!("{name} is down, and {drain} takes another member"),
        ),
        Kind::Stops => ("Outage", Effect::DrainStops, format!("{drain} can stop {name}")),
        Kind::Blocks => {
            let nodes = if blocked.len() == 1 { "node" } else { "nodes" };
            let names = all_of(blocked, most);
            ("Blocked", Effect::BlocksDrain, format!("{nodes} {names} cannot be drained"))
        }
        Kind::MayStop => ("At risk", Effect::MayStop, format!("{drain} may stop {name}")),
        Kind::MayBlock | Kind::Pending => {
            ("At risk", Effect::MayBlockDrain, format!("{drain} may hang"))
        }
    }
}

fn entry(
    obstacle: &Obstacle,
    report: &UpgradeReport,
    is_verbose: bool,
    call: &Invocation,
) -> Entry {
    let Obstacle { kind, because, order, steps, object, .. } = obstacle;
    let most = if is_verbose { usize::MAX } else { NAMED_MAX };
    let name = report.now.names.short(object);
    let blocks = |it: &Obstacle| it.kind == Kind::Blocks && it.name() == obstacle.name();
    let hangs = *kind == Kind::LosesData && report.replace && report.obstacles.iter().any(blocks);
    let (node, before) = order.split_last().unzip();
    let blocked = match node {
        Some(_) if obstacle.is_in_any_order => obstacle.nodes.iter().cloned().collect(),
        _ => vec![node.map_or(name, Str::as_str).into()],
    };
    let group = obstacle.database.as_deref();
    let owner = group.map_or(name, |group| report.now.names.short(group));
    let subject = if *kind == Kind::LosesData { owner } else { name };
    let (level, effect, title) = heading(obstacle, subject, &blocked, most, &report.now);
    // The order of a small cluster is shown whole, so that a user can avoid it.
    let before = before.filter(|it| !it.is_empty() && !obstacle.is_in_any_order);
    let before = before.map(|it| format!("this happens after the drain of {}", all_of(it, most)));
    let others = Some(all_of(obstacle.nodes.iter().filter(|it| !blocked.contains(it)), most));
    let others = others.filter(|it| !it.is_empty()).map(|it| format!("it can also block {it}"));
    let is_sure = *kind <= Kind::Blocks;
    let accepted = obstacle.acceptance();
    let level = if accepted.is_some() { "Accepted" } else { level };
    let impact = if hangs { "the pod stays down, which blocks the next drain" } else { "" };
    let facts = Card::new(level, if is_sure { Tone::Danger } else { Tone::Warning }, title)
        .say(Label::Cause, because)
        .say(Label::Cause, &before.unwrap_or_default())
        .say(Label::Impact, impact)
        .say(Label::Impact, &others.unwrap_or_default())
        .say(
            Label::Impact,
            &accepted.map(|it| format!("this is accepted: {it}")).unwrap_or_default(),
        );

    let is_down =
        !kind.is_of_drain() && *kind != Kind::LosesData && report.now.down.contains(object);
    let rank = match accepted {
        Some(_) => Severity::Low,
        None if is_sure && !is_down => Severity::High,
        None => Severity::Medium,
    };
    let gist = Gist {
        effect: if is_down { Effect::DownAndDrained } else { effect },
        databases: group.map(|it| database(it).to_owned()).into_iter().collect(),
        nodes: if *kind == Kind::Blocks { blocked } else { Vec::new() },
        objects: vec![name.to_owned()],
        ..obstacle.gist.clone()
    };
    let entry = Entry::new(rank, gist, owner, facts);
    let [places, changed_by] = [&obstacle.places, &obstacle.changed_by].map(Vec::clone);
    let mut entry = Entry { places, changed_by, can_wait: is_down, ..entry };
    if accepted.is_none() {
        entry = entry.advised(steps, group, call);
        let has_commands = steps.iter().any(|it| !it.commands.is_empty());
        let more = if has_commands { None } else { obstacle.command.as_ref() };
        entry.advice = entry.advice.command(Label::More, more.map(|command| call.line(command)));
    }
    entry
}
