//! Why a pod gets its node: the reason in a sentence, and tables of the filters and scores.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::figures::Cells;
use super::headline::word;
use super::screen::Screen;
use super::table::table;
use crate::analysis::explain::{Avoided, Best, Explanation, Exposure, TakenDomains};
use crate::model::{Str, all_of, plain};
use crate::placement::HOST;
use crate::placement::map::DECLARED;
use crate::scheduler::Reasons;
use crate::steps::printable;

const NAMES_SHOWN_MAX: usize = 4;

/// The filters and scores of a pod in a simulation. `placed_by` is none if it has not got a node
/// there.
pub(crate) fn decision_text(
    report: &Explanation,
    placed_by: Option<&str>,
    screen: &Screen,
) -> String {
    let Explanation { namespace, pod, node, feasible, nodes, unblock, .. } = report;
    let passed = format!("{feasible} of {nodes} nodes");
    let (headline, more) = match (node, placed_by) {
        (Some(node), Some(who)) => {
            let placed = format!("{who} placed {namespace}/{pod} on {node}");
            let more = format!("{passed} passed the filters.{}", choice(report, node));
            match (&report.exposure, &report.taken) {
                (Some(exposure), _) => (
                    format!("{placed}, which is unsafe: {}.", failure(exposure)),
                    format!("{} {more}", safe_domains(exposure)),
                ),
                (None, Some(taken)) => (format!("{placed}, because {}.", have(taken)), more),
                (None, None) => (format!("{placed}."), more),
            }
        }
        (Some(node), None) => (
            format!("{namespace}/{pod} is on {node} already."),
            format!("{passed} would pass the filters now."),
        ),
        (None, _) => {
            let cause = unblock.first().map(|change| format!(": {}", change.cause));
            let headline = format!("{namespace}/{pod} stays Pending{}.", cause.unwrap_or_default());
            (headline, format!("{passed} pass the filters."))
        }
    };
    let zones = if node.is_none() { zones(report, screen) } else { String::new() };
    screen.headline(&headline) + &screen.wrap("", &more) + &zones + &tables(report, screen)
}

fn failure(Exposure { level, domain, is_certain, .. }: &Exposure) -> String {
    let would = if *is_certain { "would" } else { "may" };
    format!("the failure of {} {domain} {would} stop its database", word(level))
}

/// A sentence about what kept the pod from a safe node.
fn safe_domains(Exposure { level, safe, feasible, reasons, .. }: &Exposure) -> String {
    let level = word(if level == DECLARED { HOST } else { level });
    let names = all_of(safe, NAMES_SHOWN_MAX);
    let place = match safe.len() {
        0 => return format!("No other {level} would be safe."),
        1 => format!("{level} {names}"),
        _ => format!("{level}s {names}"),
    };
    if *feasible > 0 {
        return format!("The pod also fits in {place}, where it would be safe.");
    }
    let mut reasons = reasons.iter().map(|own| format!("{} {}", own.nodes, printable(&own.reason)));
    let reasons = reasons.join("; ");
    format!("The pod would be safe in {place}, but no node there takes it: {reasons}.")
}

/// For example `zones a and b already have a member`.
pub(super) fn have(TakenDomains { level, members }: &TakenDomains) -> String {
    let names = all_of(members.keys(), NAMES_SHOWN_MAX);
    let what = if members.values().all(|count| *count == 1) {
        "a member"
    } else {
        "members up to the limit"
    };
    match members.len() {
        1 => format!("{} {names} already has {what}", word(level)),
        _ => format!("{}s {names} already have {what}", word(level)),
    }
}

/// What has decided between the nodes that passed the filters. Each sentence follows a space.
fn choice(report: &Explanation, node: &Str) -> String {
    let [first, others @ ..] = report.best.as_slice() else { return String::new() };
    if first.node != *node {
        return " The node was reserved for the pod, or its volume has failed on better ones."
            .to_owned();
    }
    let avoided = report.avoided.iter().map(|Avoided { plugin, reason, nodes }| {
        let nodes = all_of(nodes, NAMES_SHOWN_MAX);
        match reason {
            Some(reason) => format!(" The pod avoids {nodes} {reason} ({plugin})."),
            None => format!(" {plugin} gives {nodes} a lower score."),
        }
    });
    let is_tied = others.first().is_some_and(|second| second.total == first.total);
    let tie = if is_tied { " The seed decides between nodes with the same score." } else { "" };
    avoided.collect::<String>() + tie
}

/// What keeps the pod out of each zone.
pub(super) fn zones(report: &Explanation, screen: &Screen) -> String {
    let mut text = String::new();
    for zone in &report.zones {
        let count = format!("Zone {}: {} of {} nodes fit", zone.zone, zone.feasible, zone.nodes);
        text += &screen.wrap("  ", &count);
        for own in &zone.reasons {
            text += &screen.wrap("    ", &format!("{} rejected: {}", own.nodes, own.reason));
        }
    }
    let title = "Nodes by zone (one node can be rejected for several reasons):";
    if text.is_empty() { text } else { format!("\n{title}\n{text}") }
}

/// What each plugin rejects, and the best nodes.
pub(super) fn tables(report: &Explanation, screen: &Screen) -> String {
    let mut text = format!("\nProfile {}:\n", report.profile);
    if !report.stages.is_empty() {
        let mut rows =
            table(&["rejected by", "nodes", "only by it", "reason"], 1..3, screen.columns);
        for stage in &report.stages {
            let reasons = stage.reasons.iter();
            let mut reasons =
                reasons.map(|own| format!("{} {}", own.nodes, printable(&own.reason)));
            rows.add_row([
                stage.plugin.to_string(),
                stage.refused.to_string(),
                stage.fit_without.to_string(),
                reasons.join("\n"),
            ]);
        }
        text += &format!("\n{}\n", rows.trim_fmt());
    }
    text + &scores(&report.best, screen)
}

/// Has a column for each plugin whose scores differ between the nodes.
fn scores(best: &[Best], screen: &Screen) -> String {
    let Some(first) = best.first() else { return String::new() };
    let all: BTreeSet<&Str> = best.iter().flat_map(|node| node.scores.keys()).collect();
    let spread = |plugin: &str| {
        let scores = || best.iter().map(|node| score(node, plugin));
        scores().max().unwrap_or(0) - scores().min().unwrap_or(0)
    };
    let mut plugins: Vec<&Str> = all.into_iter().filter(|plugin| spread(plugin) > 0).collect();
    plugins.sort_by_key(|plugin| (-spread(plugin), -score(first, plugin)));

    let rows = best.iter().map(|node| {
        let scores = plugins.iter().map(|plugin| score(node, plugin).to_string());
        [plain(&node.node), node.total.to_string()].into_iter().chain(scores).collect()
    });
    let names = plugins.iter().map(|plugin| plain(plugin));
    let header = ["best nodes", "score"].map(String::from).into_iter().chain(names).collect();
    Cells { title: String::new(), header, rows: rows.collect() }.text(screen)
}

fn score(node: &Best, plugin: &str) -> i64 {
    node.scores.get(plugin).copied().unwrap_or(0)
}

/// What the scheduler has written on a pod when it placed it.
pub(crate) fn recorded_text(reasons: &Reasons, screen: &Screen) -> String {
    let Reasons { nodes, feasible, total, scores, next, avoided, .. } = reasons;
    let next = next.as_ref().map(|next| {
        format!(" Its node had the score {total}, and the next, {}, had {}.", next.node, next.total)
    });
    let passed = format!("When Quorate placed it, {feasible} of {nodes} nodes passed the filters.");
    let avoided: String =
        avoided.iter().map(|why| format!(" It avoided nodes {}.", printable(why))).collect();
    let text = format!("\n{}", screen.wrap("", &(passed + &avoided + &next.unwrap_or_default())));
    if scores.is_empty() {
        return text;
    }
    let mut scores: Vec<_> = scores.iter().collect();
    scores.sort_by_key(|(_, score)| std::cmp::Reverse(**score));
    let rows = scores.into_iter().map(|(plugin, score)| vec![plain(plugin), score.to_string()]);
    let header = ["plugin", "recorded score"].map(String::from).into();
    text + &Cells { title: String::new(), header, rows: rows.collect() }.text(screen)
}
