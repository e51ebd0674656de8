//! The text of `quorate what-if upgrade`.

use std::collections::BTreeMap;

use super::drain::{doubts_text, steps_text, unknown_budgets_text, unknown_stops, unless};
use super::headline::opening;
use super::invocation::Invocation;
use super::places::list;
use super::screen::{Screen, Tone};
use super::steps::sentence;
use crate::analysis::audit::upgrade::{Ending, Kind, Obstacle, UpgradeReport};
use crate::model::{Str, all_of, counted};

/// So many obstacles, and names in a list, fit on one screen.
const SHOWN_MAX: usize = 3;
/// The order of a small cluster is shown whole, so that a user can avoid it.
const ORDER_SHOWN_MAX: usize = 5;

/// `hint` says how to fail on a loss of data, or how to accept it.
pub(crate) fn upgrade_text(
    report: &UpgradeReport,
    hint: Option<&str>,
    is_verbose: bool,
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let most = if is_verbose { usize::MAX } else { SHOWN_MAX };
    let paragraph = |text: &str| format!("\n{}", screen.wrap("", text));
    let (first, second) = match report.replacement.as_deref() {
        Some(replacement) if replacement.is_worse_than(report) => (replacement, Some(report)),
        replacement => (report, replacement),
    };
    let opening = opening(&report.now.down, report.now.unread_charts);
    let other = if opening.is_empty() { "" } else { "other " };
    let verdict = |it: &UpgradeReport| match report.replacing_platform {
        Some(platform) if it.replace != report.replace => {
            format!("{platform} replaces its nodes in an upgrade. {}", verdict(it, other))
        }
        _ => verdict(it, other),
    };
    let headline = screen.wrap("", &(opening + &verdict(first)));
    let mut text = screen.paint(Tone::Headline, headline.trim_end()) + "\n";
    if first.outcome != Ending::Finishes && !first.cordoned.is_empty() {
        let nodes = all_of(&first.cordoned, most);
        text += &paragraph(&format!("First uncordon {nodes}, and ask again when all pods run."));
    }
    text += &obstacles_text(first, &[], most, invocation, screen);
    let lists = [
        ("Down while their pods restart", &first.interrupted),
        ("Their members restart empty, because they use an emptyDir", &first.wiped),
        ("Deleted for good, because they have no controller", &first.deleted_pods),
        ("In some orders, Pending afterwards", &first.pending_pods),
    ];
    for (title, names) in lists.into_iter().filter(|(_, names)| !names.is_empty()) {
        text += &paragraph(&format!("{title}: {}.", all_of(names, most)));
    }
    text += &doubts_text(&unknown(first), screen);
    text += &doubts_text(&first.unknown_returns, screen);
    text += &unknown_budgets_text(&first.unknown_budgets, screen);
    if is_verbose {
        text += &paragraph("One order. Pending pods get another try after each node.");
        text += &steps_text(&first.steps, &BTreeMap::new(), screen);
    }
    if let Some(second) = second {
        text += &paragraph(&verdict(second));
        text += &obstacles_text(second, &first.obstacles, most, invocation, screen);
    }
    if first.replace != report.replace {
        text +=
            &paragraph("--fail-on stop and blocked judge the reboots, unless you add --replace.");
    }
    text.extend(hint.map(paragraph));
    text + &paragraph(
        "Quorate cannot foresee whether databases and storage recover from their restarts, \
         or whether your tool forces a blocked drain.",
    )
}

/// The first `most` obstacles, without those that were `shown` for the other kind of upgrade.
fn obstacles_text(
    report: &UpgradeReport,
    shown: &[Obstacle],
    most: usize,
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let paragraph = |text: &str| format!("\n{}", screen.wrap("", text));
    // A member that has lost its data also blocks a later drain, but has one remedy.
    let is_effect = |it: &Obstacle| {
        let mut losses = report.obstacles.iter().filter(|other| other.kind == Kind::LosesData);
        it.kind == Kind::Blocks
            && losses.any(|loss| loss.database == it.database && acceptance(loss).is_none())
    };
    let is_new = |it: &&Obstacle| {
        !it.is_unjudged
            && (most == usize::MAX || !is_effect(it))
            && shown.iter().all(|other| other.kind != it.kind || other.object != it.object)
    };
    let mut obstacles: Vec<_> = report.obstacles.iter().filter(is_new).collect();
    obstacles.sort_by_key(|it| (acceptance(it).is_some(), it.kind));
    let mut text = String::new();
    for obstacle in obstacles.iter().take(most) {
        text += &paragraph(&describe(obstacle, most));
        text += &list("In", &obstacle.places, most);
        let accepted = acceptance(obstacle).map(|reason| format!("Accepted: {reason}"));
        let command = obstacle.command.as_ref().filter(|_| accepted.is_none());
        text += &screen.wrap("  ", &accepted.unwrap_or_else(|| sentence(&obstacle.remedy)));
        text.extend(command.map(|command| format!("  {}\n", invocation.line(command))));
    }
    if obstacles.len() > most {
        text += &paragraph(&format!("--verbose shows {} more.", obstacles.len() - most));
    }
    text
}

/// Whoever has accepted a placement has not accepted the loss of its data.
fn acceptance(obstacle: &Obstacle) -> Option<&Str> {
    match obstacle.kind {
        Kind::LosesData => obstacle.loss_accepted.as_ref(),
        _ => obstacle.accepted.as_ref(),
    }
}

/// The databases about which nothing worse is said than that a fact is missing.
fn unknown(report: &UpgradeReport) -> BTreeMap<String, String> {
    let mut all = report.now.unknown.clone();
    all.retain(|name, _| report.obstacles.iter().all(|it| it.is_unjudged || it.object != *name));
    all.extend(report.unknown.clone());
    all
}

/// `other` is that word if the headline has named databases before.
fn verdict(report: &UpgradeReport, other: &str) -> String {
    let how = if report.replace { "Replacing" } else { "Rebooting" };
    let outcome = match report.outcome {
        Ending::Finishes => {
            &format!("would finish{}", unless(&report.unknown_budgets, &report.now))
        }
        Ending::MayHang => "may hang",
        Ending::Hangs => "would hang",
    };
    let nodes = counted(report.nodes, "node") + if report.nodes > 1 { " in turn" } else { "" };
    let mut sentences = vec![format!("{how} {nodes} {outcome}.")];

    let is_harm = |it: &&Obstacle| {
        let is_down = it.kind != Kind::LosesData && report.now.down.contains(&it.object);
        !it.kind.is_of_drain() && !it.is_unjudged && !is_down
    };
    let harm = match report.obstacles.iter().filter(is_harm).map(|it| it.kind).min() {
        Some(Kind::LosesData) => Some("Data would be lost."),
        Some(_) => Some("A database may stop."),
        None if report.interrupted.is_empty() => None,
        None => Some("Some databases would be down for a restart."),
    };
    sentences.extend(harm.map(str::to_owned));
    sentences.extend(unknown_stops(&unknown(report)).map(|text| text + "."));
    if sentences.len() == 1 {
        sentences.push(format!("No {other}database would stop."));
    }
    if !report.obstacles.is_empty() && report.obstacles.iter().all(|it| acceptance(it).is_some()) {
        sentences.push("All obstacles are accepted.".to_owned());
    }
    if report.orders_limited {
        let orders = counted(report.orders as usize, "order");
        sentences.push(format!("The cluster is large, so Quorate has tried only {orders}."));
    }
    sentences.join(" ")
}

fn describe(Obstacle { kind, object, because, order, .. }: &Obstacle, most: usize) -> String {
    let what = match kind {
        Kind::LosesData => "Data is lost in",
        Kind::Stops => "A drain stops",
        Kind::Blocks => "A drain hangs on",
        Kind::MayStop => "A drain may stop",
        Kind::MayBlock => "A drain may hang on",
    };
    let when = match order.split_last() {
        None => String::new(),
        Some((node, [])) => format!(" at {node}"),
        Some((node, before)) => {
            format!(" at {node}, after {}", all_of(before, most.max(ORDER_SHOWN_MAX)))
        }
    };
    format!("{what} {object}{when}: {because}.")
}
