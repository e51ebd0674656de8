//! What `quorate why` prints without a pod: the databases that are down, and then why pods wait.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::card::{Card, Depth};
use super::entry::Entry;
use super::headline::MissingInput;
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::topic::grouped;
use super::triage::Material;
use super::why::{facts, first_advice, name, stopped_text, warnings};
use crate::analysis::audit::{Finding, Severity};
use crate::analysis::explain::{Explanation, MissingPods, StoppedDatabase};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::words::{NAMED_MAX, Names, database};
use crate::model::{Str, all_of};
use crate::steps::{Action, Label, Step, summary};

/// All that is wrong now.
#[derive(Default)]
pub(crate) struct Troubles<'a> {
    pub unread: Option<MissingInput<'a>>,
    pub stopped: &'a [StoppedDatabase],
    pub without_primary: &'a [Finding],
    pub missing: &'a [MissingPods],
    pub pods: &'a [Explanation],
    pub names: Names,
    pub is_of_selection: bool,
}

impl Troubles<'_> {
    pub(crate) fn text(&self, is_verbose: bool, call: &Invocation, screen: &Screen) -> String {
        let leaderless = self.without_primary.iter().map(|finding| Entry {
            overview: Some(call.command(["audit", "--verbose"])),
            ..Entry::of_finding(finding, &self.names, call)
        });
        let missing = self.missing.iter().map(|missing| missing_pods(missing, call));
        let entries = leaderless.chain(missing).chain(self.entries_of_pods(call)).collect();

        let unread = self.unread.map(MissingInput::sentences).unwrap_or_default();
        let unread = String::from_iter(unread.iter().map(|it| screen.headline(it)));
        let leaderless = self.without_primary.iter().flat_map(|it| &it.gist.databases);
        let leaderless = all_of(leaderless.unique(), NAMED_MAX);
        let leaderless = match leaderless.is_empty() || self.pods.is_empty() {
            true => String::new(),
            false => screen.alarm(&format!("{leaderless} may be unable to take writes.")),
        };
        let mut above = [1, NAMED_MAX, usize::MAX]
            .map(|most| {
                let stopped = stopped_text(self.stopped, most, screen);
                let warnings = warnings(self.pods, most, screen);
                format!("{unread}{stopped}{leaderless}{warnings}{}", self.count(screen))
            })
            .to_vec();
        above.dedup();
        Material { above, ..Material::of(entries) }.text(is_verbose, call, screen)
    }

    /// How many pods are in each state.
    fn count(&self, screen: &Screen) -> String {
        let pods = self.pods;
        match pods {
            [] if !self.missing.is_empty() || !self.without_primary.is_empty() => {
                return String::new();
            }
            [] if self.is_of_selection => {
                return "No pod of the selected databases is Pending or down.\n".to_owned();
            }
            [] => return "No database pod is Pending or down.\n".to_owned(),
            // The card of a single pod says the same.
            [_] => return String::new(),
            _ => {}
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

    fn entries_of_pods(&self, call: &Invocation) -> Vec<Entry> {
        let (followers, mut pods): (Vec<_>, Vec<_>) =
            self.pods.iter().partition(|pod| self.only_follows(pod));
        pods.sort_by_key(|pod| rank(pod));
        // The advice for a node that is down is that of its most urgent pod. A stale replica
        // keeps its own, which does not start it.
        let mut first_on: BTreeMap<&Str, &Explanation> = BTreeMap::new();
        let entries = pods.into_iter().map(|pod| {
            let node = if pod.is_stuck() && !pod.is_stale { pod.node.as_ref() } else { None };
            entry(pod, node.map_or(pod, |node| first_on.entry(node).or_insert(pod)), call)
        });
        // A pod that has a card of its own leads to its details.
        let entries = grouped(entries, |it| it.object.clone()).into_iter().flat_map(|mut same| {
            if let [only] = same.as_mut_slice() {
                only.advice = only.advice.clone().command(Label::More, only.details.clone());
            }
            same
        });
        let followers = grouped(followers, |pod| (&pod.namespace, &pod.awaits));
        entries.chain(followers.iter().map(|pods| later(pods))).collect()
    }

    /// Whether a pod only waits for another one of the list. That is not so if the other has a node
    /// that works: it may then wait for this one in turn.
    fn only_follows(&self, pod: &Explanation) -> bool {
        let Some(awaited) = &pod.awaits else { return false };
        let cause = self.pods.iter().find(|it| it.namespace == pod.namespace && it.pod == *awaited);
        cause.is_some_and(|cause| cause.node.is_none() || cause.is_stuck())
    }
}

/// Pods of stopped databases come first. Those that wait for another pod come last, and so do new
/// and stale members of a database whose other ones are down.
fn rank(pod: &Explanation) -> Severity {
    match (pod.stopped.is_empty(), pod.comes_later()) {
        (false, false) => Severity::Critical,
        (false, true) => Severity::High,
        (true, false) => Severity::Medium,
        (true, true) => Severity::Low,
    }
}

fn missing_pods(missing: &MissingPods, call: &Invocation) -> Entry {
    let name = database(&missing.database);
    let facts = Card::new("Missing", Tone::Danger, format!("{name} lacks pods"));
    let facts = facts.say(Label::Cause, &missing.because);
    let gist = Gist::of_database(Effect::MissingPods, name);
    let advice = Card::untitled().fix(Label::Fix, &missing.steps, Depth::Commands, call);
    Entry { advice, ..Entry::new(Severity::Critical, gist, name, facts) }
}

/// The entry of `pod`, with the advice for `advised`.
fn entry(pod: &Explanation, advised: &Explanation, call: &Invocation) -> Entry {
    let change = advised.unblock.first();
    let node = if pod.is_stuck() && !pod.is_stale { pod.node.clone() } else { None };
    let (effect, cause) = match (&pod.down_zone, pod.down) {
        // With the cause of the others, it would share their card, which says to bring nodes back.
        _ if pod.is_stuck() && pod.is_stale => {
            (Effect::Stuck, "they have to wait for their primaries, which are down too".to_owned())
        }
        (Some(zone), _) => (Effect::InDownZone, format!("zone {zone} is down")),
        _ if pod.is_stuck() => {
            (Effect::Stuck, "their nodes are not ready, gone, or not in the input".to_owned())
        }
        (_, None) => (Effect::Pending, change.map(|it| it.cause.clone()).unwrap_or_default()),
        (_, Some(_)) => (Effect::NotWorking, change.map(|it| it.cause.clone()).unwrap_or_default()),
    };
    let steps = change.map(|change| change.advice()).unwrap_or_default();
    // Guards name their pod, also if several pods need the same change.
    let commands = steps.iter().flat_map(|step| &step.commands).filter(|it| !it.is_guard());
    let commands = String::from_iter(commands.map(ToString::to_string));
    let object = match &node {
        Some(node) => node.to_string(),
        None if pod.is_stale => name(pod),
        None if steps.iter().any(changes_cluster) => commands,
        None if commands.is_empty() && !steps.is_empty() => summary(&steps),
        None => name(pod),
    };
    let gist = Gist {
        databases: pod.groups.iter().map(|group| database(group).to_owned()).collect(),
        nodes: node.into_iter().collect(),
        needs_primary_first: change.is_some_and(|change| change.starts_stale_replica),
        ..Gist::of_object(effect, name(pod)).because(cause)
    };
    let details = Some(call.command(["why", &name(advised)]));
    let advice = first_advice(advised, call);
    let entry = Entry::new(rank(pod), gist, &pod.pod, facts(pod));
    Entry { object, advice, steps, overview: details.clone(), details, ..entry }
}

/// One line for pods that wait for the same one.
fn later(pods: &[&Explanation]) -> Entry {
    let Explanation { namespace, awaits, .. } = pods[0];
    let names = all_of(pods.iter().map(|report| &report.pod), NAMED_MAX);
    let awaited = awaits.as_deref().unwrap_or_default();
    let title = format!("{namespace}/{names} will be created once {awaited} is ready");
    let objects = pods.iter().map(|pod| name(pod)).collect();
    let gist = Gist { objects, ..Gist::new(Effect::CreatedLater) };
    let facts = Card::new("Later", Tone::Faint, title);
    Entry { can_wait: true, ..Entry::new(Severity::Info, gist, &name(pods[0]), facts) }
}

fn changes_cluster(step: &Step) -> bool {
    !matches!(step.action, Action::Inspect | Action::Wait { .. } | Action::Manual { .. })
}
