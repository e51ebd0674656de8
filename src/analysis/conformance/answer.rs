//! Brings Quorate's scheduling decisions and kube-scheduler's recorded ones into a common form, and
//! compares them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use super::case::{Expect, RecordedRejection};
use super::preemption::ComparedPreemption;
use crate::framework::{Code, CycleError, Framework, Keep, KnownEvictions, Refusals, Status};
use crate::model::Str;
use crate::snapshot::{NodeIndex, PodInfo, Snapshot, View};

/// A plugin's name, status code and reasons. The reasons are a set, because their order is random.
pub(crate) type Verdict = (Str, Code, BTreeSet<Str>);

/// The result of each scheduling stage for one pod. Nodes are given by their index in the case.
#[derive(Debug, Default)]
pub(crate) struct ComparedDecision {
    pre_enqueue: Option<Verdict>,
    pre_filter: Option<Verdict>,
    narrowed: Option<BTreeSet<Str>>,
    /// For each node, the refusals of all filters, when each filter is run independently.
    refused: BTreeMap<usize, BTreeSet<Verdict>>,
    /// For each refused node, the one refusal that the scheduler reports.
    outcomes: BTreeMap<usize, Verdict>,
    feasible: Vec<usize>,
    /// Raw and normalized scores of each plugin.
    scores: BTreeMap<Str, (Vec<i64>, Vec<i64>)>,
    total: Vec<i64>,
    host: Option<usize>,
    message: Option<String>,
    unschedulable_plugins: BTreeSet<Str>,
    preemption: Option<ComparedPreemption>,
    /// The error with which scoring has failed, if it has.
    score_error: Option<String>,
    /// The error that has ended the scheduling cycle without a decision, if any.
    error: Option<String>,
}

/// The filters of kube-scheduler 1.37 in the order in which they refuse a node.
const FILTER_ORDER: [&str; 14] = [
    "NodeName",
    "NodeUnschedulable",
    "TaintToleration",
    "NodeAffinity",
    "NodePorts",
    "NodeResourcesFit",
    "VolumeRestrictions",
    "NodeVolumeLimits",
    "VolumeBinding",
    "VolumeZone",
    "PodTopologySpread",
    "InterPodAffinity",
    "DynamicResources",
    "NodeDeclaredFeatures",
];

impl ComparedDecision {
    /// Converts kube-scheduler's recorded decision into the common form.
    pub(crate) fn recorded(expect: &Expect) -> Self {
        let mut answer = Self {
            pre_enqueue: expect.pre_enqueue.as_ref().map(rejection),
            pre_filter: expect.pre_filter.as_ref().map(rejection),
            narrowed: expect.narrowed.clone(),
            feasible: expect.feasible.clone(),
            host: expect.host,
            message: expect.message.clone(),
            unschedulable_plugins: expect.unschedulable_plugins.clone(),
            score_error: expect.score_error.clone(),
            error: expect.error.clone(),
            preemption: expect.post_filter.as_ref().and_then(ComparedPreemption::recorded),
            ..Self::default()
        };
        answer.record_refusals(expect);
        let nodes = expect.feasible.len();
        for (plugin, scores) in &expect.scores {
            let raw = scores.raw.expand(nodes);
            let normalized = scores.normalized.as_ref();
            let normalized = normalized.map_or_else(|| raw.clone(), |column| column.expand(nodes));
            answer.scores.insert(plugin.clone(), (raw, normalized));
        }
        let total = expect.total.as_ref();
        answer.total = total.map_or_else(Vec::new, |column| column.expand(nodes));
        answer
    }

    /// Schedules the pod with Quorate, and returns the decision in the common form.
    pub(crate) fn ours(framework: &Framework, pod: &PodInfo, snapshot: &Snapshot) -> Self {
        let mut answer = Self::default();
        if let Some((plugin, status)) = framework.pre_enqueue(pod) {
            answer.pre_enqueue = Some(verdict(&plugin, &status));
        } else if let Err(error) = answer.decide(framework, pod, &snapshot.view()) {
            answer.error = Some(error.to_string());
        }
        answer
    }

    /// Returns a line of text for each difference from the recorded decision.
    pub(crate) fn differences(&self, recorded: &Self) -> Vec<String> {
        let mut found = Differences(Vec::new());
        found.compare("preEnqueue", &self.pre_enqueue, &recorded.pre_enqueue);
        found.compare("preFilter", &self.pre_filter, &recorded.pre_filter);
        found.compare("narrowed", &self.narrowed, &recorded.narrowed);
        found.compare_by_key("refused", &self.refused, &recorded.refused);
        found.compare_by_key("outcome", &self.outcomes, &recorded.outcomes);
        found.compare("feasible", &self.feasible, &recorded.feasible);
        // Scores can be compared only if both sides have scored the same nodes.
        if self.feasible == recorded.feasible {
            self.compare_scores(recorded, &mut found);
            found.compare("total", &self.total, &recorded.total);
        }
        found.compare("host", &self.host, &recorded.host);
        found.compare("message", &self.message, &recorded.message);
        let plugins = [&self.unschedulable_plugins, &recorded.unschedulable_plugins];
        found.compare("unschedulablePlugins", plugins[0], plugins[1]);
        found.compare("postFilter", &self.preemption, &recorded.preemption);
        // Compare only whether there is an error. Its text comes from a parser, and may differ.
        let errors = [
            ("scoreError", &self.score_error, &recorded.score_error),
            ("error", &self.error, &recorded.error),
        ];
        for (field, ours, recorded) in errors {
            if ours.is_some() != recorded.is_some() {
                found.compare(field, ours, recorded);
            }
        }
        found.0
    }

    /// Compares the scores of each plugin. A plugin that Quorate skips or lacks counts as all
    /// zeros. If kube-scheduler has skipped a plugin, only Quorate's normalized scores have to be
    /// zero.
    fn compare_scores(&self, recorded: &Self, found: &mut Differences) {
        let plugins: BTreeSet<&Str> = self.scores.keys().chain(recorded.scores.keys()).collect();
        for plugin in plugins {
            let zeros = || (vec![0; self.feasible.len()], vec![0; self.feasible.len()]);
            let (raw, normalized) = self.scores.get(plugin).cloned().unwrap_or_else(zeros);
            let theirs = recorded.scores.get(plugin);
            if let Some((their_raw, _)) = theirs {
                found.compare(&format!("raw scores of {plugin}"), &raw, their_raw);
            }
            let theirs = theirs.map_or_else(|| zeros().1, |(_, normalized)| normalized.clone());
            found.compare(&format!("scores of {plugin}"), &normalized, &theirs);
        }
    }

    /// Stores the recorded refusals, and picks the one that is reported for each node: the first in
    /// the order of the filters, unless the case records another result with nominated pods.
    fn record_refusals(&mut self, expect: &Expect) {
        let mut ranks: BTreeMap<usize, usize> = BTreeMap::new();
        for (plugin, refusals) in &expect.refused {
            let known = FILTER_ORDER.iter().position(|name| **name == **plugin);
            let rank = known.unwrap_or(FILTER_ORDER.len());
            for (code, reasons, nodes) in refusals {
                let verdict = (plugin.clone(), *code, reasons.clone());
                for node in nodes {
                    self.refused.entry(*node).or_default().insert(verdict.clone());
                    if ranks.get(node).is_none_or(|first| rank < *first) {
                        ranks.insert(*node, rank);
                        self.outcomes.insert(*node, verdict.clone());
                    }
                }
            }
        }
        for (node, plugin, code, reasons) in &expect.with_nominated {
            let verdict = (plugin.clone(), *code, reasons.clone());
            self.outcomes.insert(*node, verdict);
        }
    }

    fn decide(
        &mut self,
        framework: &Framework,
        pod: &PodInfo,
        view: &View<'_>,
    ) -> Result<(), CycleError> {
        let filtered = framework.filter(pod, view)?;
        if filtered.feasible.is_empty() {
            self.message = Some(filtered.diagnosis.message());
            self.unschedulable_plugins = filtered.diagnosis.unschedulable_plugins();
            let evictions = KnownEvictions::default();
            let result = framework.post_filter(pod, view, &filtered.diagnosis, &evictions, 0)?;
            self.preemption = result.map(ComparedPreemption::ours);
        }
        let prepared = framework.prepare_filters(pod, view)?;
        if let Some((plugin, status)) = &prepared.rejected {
            let plugin = plugin.clone().unwrap_or_default();
            self.pre_filter = Some(verdict(&plugin, status));
            return Ok(());
        }
        self.narrowed = prepared.narrowed.clone();
        let present = view.nodes().present();
        for (node, verdict) in verdicts(&framework.each_filter(&prepared, present)?) {
            self.refused.entry(node).or_default().insert(verdict);
        }
        let first = framework.first_refusals(pod, view, &prepared, present)?;
        self.outcomes = verdicts(&first).collect();

        let mut feasible = filtered.feasible;
        let nominated = view.nodes().find(&pod.nominated_node);
        if nominated.is_some_and(|node| feasible == [node]) {
            // The scheduler takes a nominated node that fits without checking other nodes. The
            // recording lists the other feasible nodes too, so compute them here.
            self.host = nominated.map(NodeIndex::index);
            let mut others = present.clone();
            prepared.narrow(view, &mut others);
            let others = others.iter();
            feasible = others.filter(|node| !self.outcomes.contains_key(&node.index())).collect();
        }
        self.feasible = feasible.iter().map(|node| node.index()).collect();
        self.score(framework, pod, view, &feasible)
    }

    fn score(
        &mut self,
        framework: &Framework,
        pod: &PodInfo,
        view: &View<'_>,
        nodes: &[NodeIndex],
    ) -> Result<(), CycleError> {
        if nodes.is_empty() {
            return Ok(());
        }
        let mut columns = Vec::new();
        match framework.score(pod, view, nodes, Keep::All(&mut columns)) {
            Ok(total) => self.total = total,
            Err(error) => {
                self.score_error = Some(error.to_string());
                // The error does not fail the cycle if only one node fits or the nominated node
                // fits, because the scheduler needs no scores then.
                return match (nodes, self.host) {
                    ([_], _) | (_, Some(_)) => Ok(()),
                    _ => Err(error),
                };
            }
        }
        for column in columns {
            self.scores.insert(column.plugin, (column.raw, column.normalized));
        }
        Ok(())
    }
}

/// The differences between Quorate's decision and the recorded one, each as a line of text.
struct Differences(Vec<String>);

impl Differences {
    fn compare<T: Debug + PartialEq>(&mut self, field: &str, ours: &T, recorded: &T) {
        if ours != recorded {
            self.0.push(format!("{field}: ours {ours:?}, recorded {recorded:?}"));
        }
    }

    fn compare_by_key<T: Debug + PartialEq>(
        &mut self,
        field: &str,
        ours: &BTreeMap<usize, T>,
        recorded: &BTreeMap<usize, T>,
    ) {
        let nodes: BTreeSet<&usize> = ours.keys().chain(recorded.keys()).collect();
        for node in nodes {
            let field = format!("{field} at node {node}");
            self.compare(&field, &ours.get(node), &recorded.get(node));
        }
    }
}

fn rejection(rejection: &RecordedRejection) -> Verdict {
    (rejection.plugin.clone(), rejection.code, rejection.reasons.clone())
}

fn verdict(plugin: &Str, status: &Status) -> Verdict {
    let reasons = status.reasons.iter().cloned().collect();
    (plugin.clone(), status.code, reasons)
}

fn verdicts(refusals: &[(Str, Refusals)]) -> impl Iterator<Item = (usize, Verdict)> {
    refusals.iter().flat_map(|(plugin, refusals)| {
        let refused = refusals.iter();
        refused.map(move |(node, status)| (node.index(), verdict(plugin, status)))
    })
}
