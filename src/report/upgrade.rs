//! The text of `quorate what-if upgrade`.

use std::collections::{BTreeMap, BTreeSet};

use super::card::Card;
use super::drain::{
    doubts, steps_text, unknown_budgets_text, unknown_returns, unknown_stops, unless,
};
use super::entry::Entry;
use super::failure::failure_text;
use super::headline::{MissingInput, down_nodes, opening};
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::triage::{LINES_MAX, Material};
use crate::analysis::audit::upgrade::{Ending, Kind, Obstacle, UpgradeReport};
use crate::analysis::audit::{Failure, Severity};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::words::{NAMED_MAX, database};
use crate::model::{Str, all_of, counted};
use crate::steps::Label;

/// `hint` says how to fail on a loss of data. `caveat` follows the notes.
pub(crate) fn upgrade_text(
    report: &UpgradeReport,
    failure: &Failure,
    [hint, caveat]: [&str; 2],
    is_verbose: bool,
    call: &Invocation,
    screen: &Screen,
) -> String {
    let most = if is_verbose { usize::MAX } else { NAMED_MAX };
    let paragraph = |text: &str| format!("\n{}", screen.wrap("", &call.nodes.in_sentence(text)));
    let (first, second) = match report.replacement.as_deref() {
        Some(replacement) if replacement.is_worse_than(report) => (replacement, Some(report)),
        replacement => (report, replacement),
    };
    let (opening, other) = opening(&report.now.down, MissingInput::of(&report.now));
    let effects = |it: &UpgradeReport| effects(it, other);
    let hangs = first.outcome != Ending::Finishes;
    let down = if hangs { down_nodes(&report.now, call) } else { String::new() };
    let verdict = format!("{opening}{} {}{down}", outcome(first, false), effects(first));
    let mut above = screen.headline(&verdict);
    let mut entries = obstacles(first, &[], is_verbose, call);
    if entries.iter().any(|entry| entry.can_wait) {
        above += &format!("  More:   {}\n", call.command(["why"]));
    }
    if hangs && !first.cordoned.is_empty() {
        let nodes = all_of(&first.cordoned, most);
        above += &paragraph(&match first.stale_replicas.first() {
            None => format!("First uncordon {nodes}, and ask again when all pods run."),
            Some(risk) => {
                format!("First bring back what is down, and then uncordon {nodes}. {risk}.")
            }
        });
    }
    entries.extend(doubts(&unknown(first), &first.now, call));
    entries.extend(unknown_returns(&first.unknown_returns, call));

    let mut text = String::from_iter(side_effects(first, most).iter().map(|it| paragraph(it)));
    text += &unknown_budgets_text(&first.unknown_budgets, &first.now, screen);
    if is_verbose {
        text += &paragraph("This is one of the orders that were tried:");
        text += &steps_text(&first.steps, call, screen);
    }
    let mut others = vec![String::new()];
    if let Some((second, platform)) = second.zip(report.replacing_platform) {
        let same = format!("The result is the same if {platform} replaces the nodes.");
        let also = Some(effects(second)).filter(|it| *it != effects(first)).unwrap_or_default();
        let other = format!("{} {also}", outcome(second, second.outcome != first.outcome));
        let is_same = second.replace && also.is_empty();
        text += &paragraph(if is_same && second.outcome == first.outcome { &same } else { &other });
        let entries = obstacles(second, &first.obstacles, is_verbose, call);
        others = Material::of(entries).excerpts(&[LINES_MAX / 4, LINES_MAX / 2], call, screen);
    }
    let gates = "To get exit code 1 if the replacement hangs, add --replace.";
    let gates = if first.replace == report.replace { "" } else { gates };
    let last = "The forecast assumes that pods recover, and that nobody forces a drain.";
    let notes = [gates, hint, last].into_iter().filter(|note| !note.is_empty());
    let notes = String::from_iter(notes.map(|note| screen.wrap("", note)));
    let notes = notes + caveat + &failure_text(failure, screen);
    let below = others.iter().map(|cards| format!("{text}{cards}\n{notes}")).collect();
    Material { above: vec![above], below, ..Material::of(entries) }.text(is_verbose, call, screen)
}

/// What happens although the upgrade goes on.
fn side_effects(report: &UpgradeReport, most: usize) -> Vec<String> {
    let lists = [
        (&interrupted(report), "would have downtime during the upgrade"),
        (&report.wiped, "would restart with empty members, because the data is in an emptyDir"),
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

/// The obstacles, without those that were `shown` for the other kind of upgrade.
fn obstacles(
    report: &UpgradeReport,
    shown: &[Obstacle],
    is_verbose: bool,
    call: &Invocation,
) -> Vec<Entry> {
    // A member that has lost its data also blocks a later drain, but has one remedy.
    let is_effect = |it: &Obstacle| {
        let mut losses = report.obstacles.iter().filter(|other| other.kind == Kind::LosesData);
        it.kind == Kind::Blocks
            && losses.any(|loss| loss.database == it.database && loss.acceptance().is_none())
    };
    let is_new = |it: &&Obstacle| {
        !it.is_unjudged
            && (is_verbose || !is_effect(it))
            && shown.iter().all(|other| other.kind != it.kind || other.object != it.object)
    };
    let mut obstacles: Vec<_> = report.obstacles.iter().filter(is_new).collect();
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

fn outcome(report: &UpgradeReport, is_contrast: bool) -> String {
    let hows = [["Rebooting", "Replacing"], ["By contrast, rebooting", "By contrast, replacing"]];
    let how = hows[usize::from(is_contrast)][usize::from(report.replace)];
    let outcome = match report.outcome {
        Ending::Finishes => {
            &format!("would finish{}", unless(&report.unknown_budgets, &report.now))
        }
        Ending::MayHang => "may hang",
        Ending::Hangs => "would hang",
    };
    let nodes = counted(report.nodes, "node") + if report.nodes > 1 { " in turn" } else { "" };
    let platform = if report.replace { report.replacing_platform } else { None };
    let platform = platform.map(|name| format!(", as {name} does,")).unwrap_or_default();
    format!("{how} {nodes}{platform} {outcome}.")
}

/// `other` is that word if the headline has named databases before.
fn effects(report: &UpgradeReport, other: &str) -> String {
    let is_harm = |it: &&Obstacle| {
        let is_down = it.kind != Kind::LosesData && report.now.down.contains(&it.object);
        !it.kind.is_of_drain() && !it.is_unjudged && !is_down
    };
    let harmed = |kinds: &[Kind]| {
        let all = report.obstacles.iter().filter(is_harm).filter(|it| kinds.contains(&it.kind));
        all_of(BTreeSet::from_iter(all.map(|it| database(&it.object))), NAMED_MAX)
    };
    let [lost, stopped] = [harmed(&[Kind::LosesData]), harmed(&[Kind::Stops, Kind::MayStop])];
    let mut sentences = Vec::new();
    sentences.extend((!lost.is_empty()).then(|| "Data would be lost.".to_owned()));
    sentences.extend((!stopped.is_empty()).then(|| format!("{stopped} could stop.")));
    let interrupted = interrupted(report);
    if sentences.is_empty() && !interrupted.is_empty() {
        let all = BTreeSet::from_iter(interrupted.iter().map(|group| database(group)));
        sentences.push(format!("{} would be down for a while.", counted(all.len(), "database")));
    }
    let mut unknown = unknown(report);
    unknown.retain(|name, _| report.obstacles.iter().filter(is_harm).all(|it| it.object != *name));
    sentences.extend(unknown_stops(&unknown, &report.now));
    if sentences.is_empty() {
        sentences.push(format!("No {other}database would stop."));
    }
    if !report.obstacles.is_empty() && report.obstacles.iter().all(|it| it.acceptance().is_some()) {
        sentences.push("All obstacles are accepted.".to_owned());
    }
    if report.orders_limited {
        let orders = counted(report.orders as usize, "order");
        sentences.push(format!("The cluster is large, so Quorate has tried only {orders}."));
    }
    sentences.join(" ")
}

fn entry(
    obstacle: &Obstacle,
    report: &UpgradeReport,
    is_verbose: bool,
    call: &Invocation,
) -> Entry {
    let Obstacle { kind, because, order, steps, object, .. } = obstacle;
    let name = report.now.names.short(object);
    let blocks = |it: &Obstacle| it.kind == Kind::Blocks && it.database == obstacle.database;
    let hangs = *kind == Kind::LosesData && report.obstacles.iter().any(blocks);
    let (node, before) = order.split_last().unzip();
    let drain = node.map_or("a drain".to_owned(), |node| format!("the drain of node {node}"));
    let blocked = node.map_or(name, Str::as_str);
    let (level, effect, title) = match kind {
        Kind::LosesData => ("Data loss", Effect::LosesData, format!("{name} would lose data")),
        Kind::Stops => ("Outage", Effect::DrainStops, format!("{drain} can stop {name}")),
        Kind::Blocks => {
            ("Blocked", Effect::BlocksDrain, format!("node {blocked} cannot be drained"))
        }
        Kind::MayStop => ("At risk", Effect::MayStop, format!("{drain} may stop {name}")),
        Kind::MayBlock => ("At risk", Effect::MayBlockDrain, format!("{drain} may hang")),
    };
    // The order of a small cluster is shown whole, so that a user can avoid it.
    let before = before.filter(|it| !it.is_empty() && !obstacle.is_in_any_order);
    let before = before.map(|it| all_of(it, if is_verbose { usize::MAX } else { NAMED_MAX }));
    let before = before.map(|nodes| format!("this happens after the drain of {nodes}"));
    let is_sure = *kind <= Kind::Blocks;
    let accepted = obstacle.acceptance();
    let level = if accepted.is_some() { "Accepted" } else { level };
    let impact = if hangs { "the pod stays down, which blocks the next drain" } else { "" };
    let facts = Card::new(level, if is_sure { Tone::Danger } else { Tone::Warning }, title)
        .say(Label::Cause, because)
        .say(Label::Cause, &before.unwrap_or_default())
        .say(Label::Impact, impact)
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
    let group = obstacle.database.as_deref();
    let gist = Gist {
        effect: if is_down { Effect::Down } else { effect },
        databases: group.map(|it| database(it).to_owned()).into_iter().collect(),
        nodes: (*kind == Kind::Blocks).then(|| blocked.into()).into_iter().collect(),
        objects: vec![name.to_owned()],
        ..obstacle.gist.clone()
    };
    let name = group.map_or(name, |group| report.now.names.short(group));
    let entry = Entry::new(rank, gist, name, facts);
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
