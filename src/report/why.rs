//! Why pods wait: the cause in a sentence, and a command that helps.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use super::caveats::gaps_text;
use super::decision::{have, tables, zones};
use super::grid::grid;
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::steps::StepsText;
use crate::analysis::explain::{
    Explanation, MissingPods, SpreadCount, StoppedDatabase, SuggestedChange,
};
use crate::api::DEFAULT_SCHEDULER;
use crate::framework::describe;
use crate::model::{PodKey, all_of, any_of};
use crate::placement::MapHealth;
use crate::placement::map::{Database, Map};
use crate::steps::{Action, Step, printable, summary};

/// The number of pods that a line names.
const NAMES_SHOWN_MAX: usize = 3;
const DOMAINS_SHOWN_MAX: usize = 8;
/// With more stopped databases, the first advice would leave the screen.
const STOPPED_SHOWN_MAX: usize = 5;

/// One pod in detail.
#[derive(Clone, Copy)]
pub struct Detail<'a> {
    pub report: &'a Explanation,
    /// Has the databases of the pod.
    pub map: &'a Map,
    /// Show what each plugin rejects, and the best nodes.
    pub is_verbose: bool,
}

/// The lines with which `why` starts if databases have stopped.
pub(crate) fn stopped_text(stopped: &[StoppedDatabase], screen: &Screen) -> String {
    let shown = if stopped.len() > STOPPED_SHOWN_MAX + 1 { STOPPED_SHOWN_MAX } else { usize::MAX };
    let lines = stopped.iter().take(shown);
    let lines = lines.map(|it| {
        let state = if it.has_run { "has stopped" } else { "does not run" };
        format!("{} {state}: {}.", it.database, it.because)
    });
    let others = all_of(stopped.iter().skip(shown).map(|it| &it.database), STOPPED_SHOWN_MAX);
    let others = (!others.is_empty()).then(|| format!("{others} have stopped too."));
    let paint = |line: String| screen.paint(Tone::Danger, screen.wrap("", &line).trim_end()) + "\n";
    lines.chain(others).map(paint).collect()
}

pub(crate) fn missing_pods_text(
    all: &[MissingPods],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let paragraphs = all.iter().map(|MissingPods { database, because, steps }| {
        screen.wrap("", &format!("{database} lacks members: {because}."))
            + &StepsText { invocation, screen, indent: "  " }.remedy(steps)
    });
    paragraphs.collect()
}

/// All pods that wait or are down. Pods with the same cause are in one paragraph. Those of stopped
/// databases come first. Otherwise, those that wait for another pod come last, after new
/// members of a database whose old ones are down.
pub fn waiting_text(pods: &[Explanation], invocation: &Invocation, screen: &Screen) -> String {
    let mut by_cause: BTreeMap<_, Vec<&Explanation>> = BTreeMap::new();
    for report in pods {
        let cause = report.unblock.first().map_or("", |change| &change.cause);
        // What is wrong with a node comes before its effect on the members that run elsewhere.
        let state =
            (report.awaits.is_some(), report.is_added, report.down.is_some(), !report.is_stuck());
        let key = (report.stopped.is_empty(), state, &*report.namespace, cause);
        by_cause.entry(key).or_default().push(report);
    }

    let mut text = warnings(pods, screen) + &headline(pods, screen);
    let mut by_command: FxHashMap<&str, &Explanation> = FxHashMap::default();
    let mut by_node: FxHashMap<(&str, &str), &Explanation> = FxHashMap::default();
    for ((.., namespace, cause), same) in by_cause {
        if let Some(line) = followers(&same, pods) {
            text += &format!("\n{}", screen.wrap("", &line));
            continue;
        }
        let command = same[0].unblock.first().and_then(|change| change.command.as_deref());
        let command = command.filter(|_| same[0].unblock[0].steps.iter().any(changes_cluster));
        let earlier = command.and_then(|command| by_command.get(command).copied());
        // The long advice for a node that is down is not repeated for the databases that serve.
        let on_same_node = same[0].is_stuck().then(|| by_node.insert((namespace, cause), same[0]));
        let earlier = earlier.or(on_same_node.flatten());
        text += &format!("\n{}", sentence(&same, earlier, invocation, screen));
        command.map(|command| by_command.entry(command).or_insert(same[0]));
        let needs_other = |report: &&&Explanation| {
            let own = report.unblock.first().and_then(|change| change.command.as_deref());
            command.is_some() && own != command
        };
        if let Some(next) = same.iter().find(|it| same.len() == 1 || needs_other(it)) {
            let pod = format!("{}/{}", next.namespace, next.pod);
            let more = invocation.command(["why", &pod]);
            text += &format!("  {}\n", screen.paint(Tone::Faint, &format!("More: {more}")));
        }
    }
    text
}

/// One line for pods that only wait for one of `all`. None if that one has a node that works: it
/// may then wait for them in turn.
fn followers(pods: &[&Explanation], all: &[Explanation]) -> Option<String> {
    let first = pods.first()?;
    let awaited = first.awaits.as_ref()?;
    let cause = all.iter().find(|own| own.namespace == first.namespace && own.pod == *awaited)?;
    let names = all_of(pods.iter().map(|report| &report.pod), NAMES_SHOWN_MAX);
    (cause.node.is_none() || cause.is_stuck())
        .then(|| format!("{}/{names} will be created once {awaited} is ready.", first.namespace))
}

fn warnings(pods: &[Explanation], screen: &Screen) -> String {
    let all: BTreeSet<&String> = pods.iter().flat_map(|pod| &pod.warning).collect();
    all.into_iter().map(|text| screen.wrap("", &format!("Warning: {text}.")) + "\n").collect()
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

fn changes_cluster(step: &Step) -> bool {
    !matches!(step.action, Action::Inspect | Action::Wait { .. } | Action::Manual { .. })
}

fn headline(pods: &[Explanation], screen: &Screen) -> String {
    if pods.is_empty() {
        return "No database pod waits for a node.\n".to_owned();
    }

    let waiting = pods.iter().filter(|pod| pod.down.is_none()).count();
    let stuck = pods.iter().filter(|pod| pod.is_stuck()).count();
    let counts = [
        (waiting, "waits for a node", "wait for a node"),
        (stuck, "is stuck on a node that is down", "are stuck on nodes that are down"),
        (pods.len() - waiting - stuck, "is down", "are down"),
    ];
    let lines = counts.into_iter().filter_map(|(count, singular, plural)| match count {
        0 => None,
        1 => Some(format!("1 database pod {singular}.")),
        _ => Some(format!("{count} database pods {plural}.")),
    });
    lines.map(|line| screen.paint(Tone::Headline, &line) + "\n").collect()
}

/// Why these pods wait, and what helps. `earlier` is a pod for which the same command was shown:
/// the room that it makes can be too little for both.
fn sentence(
    pods: &[&Explanation],
    earlier: Option<&Explanation>,
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let Some(first) = pods.first() else { return String::new() };
    let named = all_of(pods.iter().map(|report| &report.pod), NAMES_SHOWN_MAX);
    let names = format!("{}/{named}", first.namespace);
    let (singular, plural) = match first.down {
        None => ("waits", "wait"),
        Some(_) if first.is_stuck() => ("is stuck", "are stuck"),
        Some(_) => ("is down", "are down"),
    };
    let waits = if pods.len() == 1 { singular } else { plural };

    match first.unblock.first() {
        Some(change) => {
            let text = screen.wrap("", &format!("{names} {waits}: {}.", change.cause));
            text + &match earlier {
                Some(Explanation { namespace, pod, .. }) => screen.wrap(
                    "  ",
                    &format!("First repair {namespace}/{pod}: the same command can help here."),
                ),
                None => {
                    help("To repair it, ", change, StepsText { invocation, screen, indent: "  " })
                }
            }
        }
        None => {
            let fits = fits(pods);
            let text = format!(
                "{names} {waits}, although {fits}. {} has not placed {} yet.",
                if first.scheduler.is_empty() { DEFAULT_SCHEDULER } else { &first.scheduler },
                if pods.len() == 1 { "it" } else { "them" }
            );
            let key = PodKey::new(first.namespace.clone(), first.pod.clone());
            let describe = invocation.line(&describe("pod", &key));
            let next = "If this takes longer than a minute, look at the events of the pod and at \
                        the log of its scheduler:";
            screen.wrap("", &text) + &screen.wrap("  ", next) + &format!("  {describe}\n")
        }
    }
}

/// `it fits on node a`, or on how many nodes pods fit.
fn fits(pods: &[&Explanation]) -> String {
    match pods {
        [only] if only.feasible <= only.best.len() => {
            let nodes = any_of(only.best.iter().map(|best| &best.node), NAMES_SHOWN_MAX);
            format!("it fits on {nodes}")
        }
        [only] => format!("it fits on {} of {} nodes", only.feasible, only.nodes),
        several => {
            let least = several.iter().map(|one| one.feasible).min().unwrap_or(0);
            let nodes = several.first().map_or(0, |one| one.nodes);
            let is_same = several.iter().all(|one| one.feasible == least);
            let about = if is_same { "" } else { "at least " };
            format!("each of them fits on {about}{least} of {nodes} nodes")
        }
    }
}

/// What to do, with its warning before its commands. `opening` starts the first sentence.
fn help(opening: &str, change: &SuggestedChange, printer: StepsText<'_>) -> String {
    let StepsText { screen, indent, .. } = printer;
    let steps = &change.steps;
    let end = if change.command.is_some() && change.warning.is_none() { ':' } else { '.' };

    let mut text = if steps.len() > 1 && summary(steps).starts_with(&change.change) {
        screen.wrap(indent, &format!("{opening}follow these steps:"))
    } else if steps.is_empty() && change.blocked_by.is_some() {
        screen.wrap(indent, &format!("It would help to {}.", change.change))
    } else {
        screen.wrap(indent, &format!("{opening}{}{end}", change.change))
    };
    if let Some(warning) = &change.warning {
        text += &screen.wrap(indent, &format!("Warning: {warning}."));
    }

    let has_commands = steps.iter().any(|step| !step.commands.is_empty());
    text + &match &change.command {
        // A plugin from another crate gives its command as text.
        Some(command) if !has_commands => format!("{indent}{}\n", printable(command)),
        _ if steps.len() > 1 => printer.numbered(steps),
        _ => printer.commands(steps),
    }
}

impl Detail<'_> {
    pub fn text(&self, screen: &Screen) -> String {
        self.text_for(&MapHealth::default(), &Invocation::new("quorate", Vec::new()), screen)
    }

    /// The text, with commands for the cluster that the user has selected.
    pub(crate) fn text_for(
        &self,
        health: &MapHealth,
        invocation: &Invocation,
        screen: &Screen,
    ) -> String {
        let report = self.report;
        let mut text = stopped_text(&report.stopped, screen);
        text += &warnings(std::slice::from_ref(report), screen);
        if report.node.is_none() || report.down.is_some() {
            text += &sentence(&[report], None, invocation, screen);
        }
        if let Some(node) = &report.node {
            let reason = report.unblock.first().filter(|_| report.feasible == 0);
            let reason = reason.filter(|_| report.down.is_none() || report.is_stuck());
            let reason = reason.map_or_else(String::new, |change| format!(": {}", change.cause));
            let fits = format!(
                "{}/{} is on {node}. It would fit on {} of {} nodes now{reason}.",
                report.namespace, report.pod, report.feasible, report.nodes
            );
            let taken = report.taken.as_ref().filter(|_| report.feasible > 0);
            let taken = taken.map(|taken| format!(" {}", super::steps::sentence(&have(taken))));
            text += &screen.wrap("", &(fits + &taken.unwrap_or_default()));
        }

        let databases = self.map.databases.iter();
        let databases = databases.filter(|database| report.groups.contains(&database.name));
        let databases: Vec<&Database> = databases.collect();
        if !databases.is_empty() {
            text += &format!("\n{}", grid(self.map, health, &databases, screen));
            let gaps = report
                .groups
                .iter()
                .flat_map(|name| health.database(name).unknown.iter().map(move |gap| (name, gap)));
            text += &gaps_text(gaps, screen);
        }
        text += &zones(report, screen);
        text.extend(report.spread.iter().map(|count| spread_text(count, screen)));
        if report.node.is_none() {
            text += &self.others(invocation, screen);
        }
        if self.is_verbose {
            text += &tables(report, screen);
        }
        text
    }

    /// The other changes that would help.
    fn others(&self, invocation: &Invocation, screen: &Screen) -> String {
        let printer = StepsText { invocation, screen, indent: "  " };
        let others = self.report.unblock.iter().skip(1);
        let others: String = others.map(|change| help("You could ", change, printer)).collect();
        if others.is_empty() {
            others
        } else {
            format!("\nThese changes would also help:\n{others}")
        }
    }
}
