//! Why a pod waits: the cause in a sentence, and a command that helps.

use std::collections::BTreeSet;

use super::card::{self, Card, Depth};
use super::caveats::gap_lines;
use super::decision::{have, tables, zones};
use super::grid::grid;
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::topic::grouped;
use crate::analysis::explain::{Explanation, SpreadCount, StoppedDatabase, SuggestedChange};
use crate::analysis::words::NAMED_MAX;
use crate::api::DEFAULT_SCHEDULER;
use crate::framework::describe;
use crate::model::{PodKey, all_of, any_of, counted};
use crate::placement::MapHealth;
use crate::placement::map::{Database, Map};
use crate::steps::{Label, sentence};

/// The number of pods that a line names.
const NAMES_SHOWN_MAX: usize = 3;
const DOMAINS_SHOWN_MAX: usize = 8;

/// One pod in detail.
#[derive(Clone, Copy)]
pub(crate) struct Detail<'a> {
    pub report: &'a Explanation,
    /// Has the databases of the pod.
    pub map: &'a Map,
    /// Show what each plugin rejects, and the best nodes.
    pub is_verbose: bool,
}

/// The lines with which `why` starts if databases have stopped: one for each of at most `most`
/// causes, and else one for all.
pub(super) fn stopped_text(stopped: &[StoppedDatabase], most: usize, screen: &Screen) -> String {
    let names =
        |all: &[&StoppedDatabase]| all_of(all.iter().map(|it| &it.database), most.max(NAMED_MAX));
    let causes = grouped(stopped, |it| (it.has_run, &it.because));
    if causes.len() > most {
        let names = names(&Vec::from_iter(stopped));
        return screen.alarm(&format!("{} databases are down: {names}.", stopped.len()));
    }
    let lines = causes.iter().map(|same| {
        let state = match (same[0].has_run, same.len()) {
            (true, 1) => "is down",
            (false, 1) => "has not started",
            (true, _) => "are down. For each",
            (false, _) => "have not started. For each",
        };
        screen.alarm(&format!("{} {state}: {}.", names(same), same[0].because))
    });
    lines.collect()
}

pub(super) fn name(report: &Explanation) -> String {
    format!("{}/{}", report.namespace, report.pod)
}

pub(super) fn warnings(pods: &[Explanation], most: usize, screen: &Screen) -> String {
    let all: BTreeSet<&String> = pods.iter().flat_map(|pod| &pod.warning).collect();
    let more = all.len().saturating_sub(most);
    let more = (more > 0).then(|| format!("There are {}.", counted(more, "more warning")));
    let lines = all.into_iter().take(most).map(|text| format!("Warning: {text}.")).chain(more);
    lines.map(|line| screen.wrap("", &line) + "\n").collect()
}

/// What a spread constraint counts. The emptiest domain sets the limit for all, so it comes first.
fn spread_text(count: &SpreadCount, screen: &Screen) -> String {
    let mut domains: Vec<_> = count.domains.iter().collect();
    domains.sort_by_key(|(_, pods)| **pods);
    if domains.len() > DOMAINS_SHOWN_MAX {
        domains[1..].reverse();
    }
    let counts = domains.iter().map(|(domain, pods)| format!("{pods} in {domain}"));
    let mut text = format!(
        "Its spread over {} (maxSkew {}) counts these pods: {}.",
        count.topology_key,
        count.max_skew,
        all_of(counts, DOMAINS_SHOWN_MAX)
    );
    if !count.others.is_empty() {
        text += &format!(" Of other workloads: {}.", all_of(&count.others, NAMES_SHOWN_MAX));
    }
    format!("\n{}", screen.wrap("", &text))
}

/// The state of a pod that waits or is down, and its cause.
pub(super) fn facts(report: &Explanation) -> Card {
    let (level, state) = match report.down {
        None => ("Pending", "has no node"),
        _ if report.is_stuck() => ("Stuck", "is on a node that is down"),
        Some(_) => ("Down", "is not working"),
    };
    let card = Card::new(level, Tone::Danger, format!("pod {} {state}", name(report)));
    if let Some(change) = report.unblock.first() {
        return card.say(Label::Cause, &change.cause);
    }
    let scheduler = if report.scheduler.is_empty() { DEFAULT_SCHEDULER } else { &report.scheduler };
    let nodes = match report.feasible <= report.best.len() {
        true => any_of(report.best.iter().map(|best| &best.node), NAMES_SHOWN_MAX),
        false => format!("{} of {} nodes", report.feasible, report.nodes),
    };
    card.say(Label::Cause, &format!("it fits on {nodes}, but {scheduler} has not acted yet"))
}

/// What helps best.
pub(super) fn first_advice(report: &Explanation, call: &Invocation) -> Card {
    if let Some(change) = report.unblock.first() {
        return help(Card::untitled(), Label::Fix, change, call);
    }
    let key = PodKey::new(report.namespace.clone(), report.pod.clone());
    Card::untitled()
        .say(Label::Fix, "wait a minute. Then read its events, and the log of its scheduler")
        .command(Label::More, call.line(&describe("pod", &key)))
}

/// Adds what to do, with its warning before its commands.
fn help(mut card: Card, mut label: Label, change: &SuggestedChange, call: &Invocation) -> Card {
    let steps = change.advice();
    if !change.steps.is_empty()
        && let Some(first) = &change.first_choice
    {
        card = card.say(std::mem::replace(&mut label, Label::Or), first);
    }
    // A plugin from another crate gives its command as text.
    let has_commands = steps.iter().any(|it| !it.commands.is_empty());
    let text = if has_commands { None } else { change.command.clone() };
    card.fix(label, &steps, Depth::Commands, call).command(Label::Run, text)
}

impl Detail<'_> {
    /// The text, with commands for the cluster that the user has selected.
    pub(crate) fn text(
        &self,
        health: &MapHealth,
        invocation: &Invocation,
        screen: &Screen,
    ) -> String {
        let report = self.report;
        let call = &invocation.with_nodes(self.map.hosts.iter().map(|host| &host.name));
        let mut text = stopped_text(&report.stopped, usize::MAX, screen);
        for finding in &report.without_primary {
            let card = Card::facts(finding).advise(&finding.remedy.steps, None, call);
            text += &(card.text(screen) + "\n");
        }
        text += &warnings(std::slice::from_ref(report), usize::MAX, screen);
        if report.node.is_none() || report.down.is_some() {
            let mut card = facts(report).then(&first_advice(report, call));
            if report.node.is_none() {
                for other in report.unblock.iter().skip(1) {
                    card = help(card, Label::Or, other, call);
                }
            }
            text += card::text([&card], call, screen).trim_start();
        }
        if let Some(node) = &report.node {
            let reason = match report.unblock.first() {
                Some(first) if report.feasible == 0 && report.down.is_none() => {
                    format!(" {}", sentence(&first.cause))
                }
                _ => String::new(),
            };
            let Explanation { feasible, nodes, .. } = report;
            let fits = format!("A new pod like it would fit on {feasible} of {nodes} nodes");
            let fits = format!("Pod {} is on node {node}. {fits}.{reason}", name(report));
            let taken = if report.feasible > 0 { report.taken.as_ref() } else { None };
            let taken = taken.map(|taken| format!(" {}", sentence(&have(taken))));
            text += &screen.wrap("", &call.nodes.in_sentence(&(fits + &taken.unwrap_or_default())));
        }

        let databases = self.map.databases.iter();
        let databases = databases.filter(|database| report.groups.contains(&database.name));
        let databases: Vec<&Database> = databases.collect();
        if !databases.is_empty() {
            text += &format!("\n{}", grid(self.map, health, &databases, screen));
            text +=
                &screen.paragraphs(&gap_lines(self.map, health, |it| report.groups.contains(it)));
        }
        text += &zones(report, screen);
        text.extend(report.spread.iter().map(|count| spread_text(count, screen)));
        if self.is_verbose {
            text += &tables(report, screen);
        }
        text
    }
}
