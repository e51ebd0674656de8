//! Why pods wait: the cause in a sentence, and a command that helps.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use super::card::{self, Card, Depth};
use super::caveats::gap_lines;
use super::decision::{have, tables, zones};
use super::grid::grid;
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use crate::analysis::explain::{
    Explanation, MissingPods, SpreadCount, StoppedDatabase, SuggestedChange,
};
use crate::analysis::words::database;
use crate::api::DEFAULT_SCHEDULER;
use crate::framework::describe;
use crate::model::{PodKey, all_of, any_of};
use crate::placement::MapHealth;
use crate::placement::map::{Database, Map};
use crate::steps::{Action, Label, Step, sentence};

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
    let state = |it: &StoppedDatabase| if it.has_run { "is down" } else { "has not started" };
    let line = |it: &StoppedDatabase| format!("{} {}: {}.", it.database, state(it), it.because);
    let lines = stopped.iter().take(shown).map(line);
    let others = all_of(stopped.iter().skip(shown).map(|it| &it.database), STOPPED_SHOWN_MAX);
    let others = (!others.is_empty()).then(|| format!("{others} are down too."));
    let paint = |line: String| screen.paint(Tone::Danger, screen.wrap("", &line).trim_end()) + "\n";
    lines.chain(others).map(paint).collect()
}

pub(crate) fn missing_pods_text(
    all: &[MissingPods],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let cards = all.iter().map(|MissingPods { database: name, because, steps }| {
        Card::new("Missing", Tone::Danger, format!("{} lacks pods", database(name)))
            .say(Label::Cause, because)
            .fix(Label::Fix, steps, Depth::Commands, invocation)
    });
    card::text(&card::merged(cards), screen)
}

/// All pods that wait or are down. Pods with the same cause or fix share a card. Those of stopped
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

    let mut groups: Vec<Vec<&Explanation>> = Vec::new();
    for same in by_cause.into_values() {
        match groups.last_mut().filter(|last| has_same_fix(last[0], same[0])) {
            Some(last) => last.extend(same),
            None => groups.push(same),
        }
    }

    // The card of a single pod says the same as the headline.
    let headline = if pods.len() == 1 { String::new() } else { headline(pods, screen) };
    let mut text = warnings(pods, screen) + &headline;
    let mut by_command: FxHashMap<&str, &Explanation> = FxHashMap::default();
    let mut by_node: FxHashMap<&str, &Explanation> = FxHashMap::default();
    for same in groups {
        if let Some(line) = followers(&same, pods) {
            text += &format!("\n{}", screen.wrap("", &line));
            continue;
        }
        let first = same[0];
        let command = first.unblock.first().and_then(|change| change.command.as_deref());
        let command = command.filter(|_| first.unblock[0].steps.iter().any(changes_cluster));
        let earlier = command.and_then(|command| by_command.get(command).copied());
        // The long advice for a node that is down is not repeated for the databases that serve.
        let node = first.node.as_ref().filter(|_| first.is_stuck());
        let on_same_node = node.and_then(|node| by_node.insert(node, first));
        let card = card(&same, earlier.or(on_same_node), invocation);
        command.map(|command| by_command.entry(command).or_insert(first));
        let needs_other = |report: &&&Explanation| {
            let own = report.unblock.first().and_then(|change| change.command.as_deref());
            command.is_some() && own != command
        };
        let next = same.iter().find(|it| same.len() == 1 || needs_other(it));
        let more = next.map(|next| invocation.command(["why", &name(next)]));
        text += &card::text([&card.command(Label::More, more)], screen);
    }
    text.trim_start().to_owned()
}

/// Whether two pods with different causes get the same advice, and no command.
fn has_same_fix(one: &Explanation, other: &Explanation) -> bool {
    let state = |it: &Explanation| (it.down.is_some(), it.is_stuck(), it.awaits.is_some());
    let changes = one.unblock.first().zip(other.unblock.first());
    state(one) == state(other)
        && one.awaits.is_none()
        && changes.is_some_and(|(one, other)| {
            one.command.is_none() && !one.steps.is_empty() && one.steps == other.steps
        })
}

fn name(report: &Explanation) -> String {
    format!("{}/{}", report.namespace, report.pod)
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
        return "No database pod is Pending or down.\n".to_owned();
    }

    let waiting = pods.iter().filter(|pod| pod.down.is_none()).count();
    let stuck = pods.iter().filter(|pod| pod.is_stuck()).count();
    let counts = [
        (waiting, "is Pending", "are Pending"),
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
fn card(pods: &[&Explanation], earlier: Option<&Explanation>, invocation: &Invocation) -> Card {
    let first = pods[0];
    let names = all_of(pods.iter().map(|report| name(report)), NAMES_SHOWN_MAX);
    let [pod, has, is] =
        if pods.len() == 1 { ["pod", "has", "is"] } else { ["pods", "have", "are"] };
    let (level, title) = match first.down {
        None => ("Pending", format!("{pod} {names} {has} no node")),
        _ if first.is_stuck() => ("Stuck", format!("{pod} {names} {is} on a node that is down")),
        Some(_) => ("Down", format!("{pod} {names} {is} not working")),
    };
    let mut card = Card::new(level, Tone::Danger, title);
    let Some(change) = first.unblock.first() else {
        let scheduler =
            if first.scheduler.is_empty() { DEFAULT_SCHEDULER } else { &first.scheduler };
        let key = PodKey::new(first.namespace.clone(), first.pod.clone());
        return card
            .say(Label::Cause, &format!("{}, but {scheduler} has not acted yet", fits(pods)))
            .say(Label::Fix, "wait a minute. Then read its events, and the log of its scheduler")
            .command(Label::More, invocation.line(&describe("pod", &key)));
    };

    let mut causes =
        Vec::from_iter(pods.iter().flat_map(|it| Some((it, &it.unblock.first()?.cause))));
    causes.dedup_by_key(|(_, cause)| *cause);
    for (report, cause) in causes.iter().take(STOPPED_SHOWN_MAX) {
        let pod = if causes.len() > 1 { format!("{}: ", report.pod) } else { String::new() };
        card = card.say(Label::Cause, &(pod + &sentence(cause)));
    }
    match earlier.map(name) {
        Some(pod) => card.say(Label::Fix, &format!("first fix pod {pod}, and then ask again")),
        None => help(card, Label::Fix, change, invocation),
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
        _ => "each of them fits on a node".to_owned(),
    }
}

/// Adds what to do, with its warning before its commands.
fn help(mut card: Card, mut label: Label, change: &SuggestedChange, call: &Invocation) -> Card {
    let mut steps = change.steps.clone();
    match (steps.is_empty(), &change.first_choice) {
        (true, _) => steps.push(Step::manual(&change.change)),
        (false, Some(first)) => card = card.say(std::mem::replace(&mut label, Label::Or), first),
        (false, None) => {}
    }
    steps[0] = steps[0].clone().adding(Label::Risk, &change.warning);
    // A plugin from another crate gives its command as text.
    let text = change.command.clone().filter(|_| steps.iter().all(|it| it.commands.is_empty()));
    card.fix(label, &steps, Depth::Commands, call).command(Label::Run, text)
}

impl Detail<'_> {
    pub fn text(&self, screen: &Screen) -> String {
        self.text_for(&MapHealth::default(), &Invocation::plain(), screen)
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
            let others = report.unblock.iter().skip(1).filter(|_| report.node.is_none());
            let card = card(&[report], None, invocation);
            text +=
                &others.fold(card, |card, it| help(card, Label::Or, it, invocation)).text(screen);
        }
        if let Some(node) = &report.node {
            let reason = report.unblock.first().filter(|_| report.feasible == 0);
            let reason = reason.filter(|_| report.down.is_none());
            let reason = reason.map_or_else(String::new, |it| format!(" {}", sentence(&it.cause)));
            let Explanation { feasible, nodes, .. } = report;
            let fits = format!("A new pod like it would fit on {feasible} of {nodes} nodes");
            let fits = format!("Pod {} is on node {node}. {fits}.{reason}", name(report));
            let taken = report.taken.as_ref().filter(|_| report.feasible > 0);
            let taken = taken.map(|taken| format!(" {}", sentence(&have(taken))));
            text += &screen.wrap("", &(fits + &taken.unwrap_or_default()));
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
