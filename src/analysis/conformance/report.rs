//! The result of a conformance run: counts for each topic, and descriptions of the first
//! differences.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::model::Str;

/// The name and version of the report's form (`tests/conformance/README.md`).
pub(crate) const SCHEMA: &str = "quorate.dev/conformance/v1";

/// The most differences that a report describes for each topic. Further ones are only counted.
pub(crate) const DIFFERENCES_MAX: usize = 20;

/// The result of comparing Quorate's decisions with the recorded decisions of kube-scheduler.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ConformanceReport {
    pub schema: &'static str,
    /// The number of pending pods whose decisions were compared.
    pub compared: usize,
    /// The number of answers that differ, both for pending pods and for helper functions.
    pub mismatches: usize,
    /// The number of pending pods that were not compared. `skipped_because` has the reasons.
    pub skipped: usize,
    pub skipped_because: SkippedBecause,
    pub not_compared: NotCompared,
    /// The counts for each topic. Helper functions count only here, and not in `compared`.
    pub by_topic: BTreeMap<Str, Counts>,
    /// The answers that differ from the recorded ones, at most `DIFFERENCES_MAX` for each topic.
    pub differences: Vec<Difference>,
}

/// Why pending pods were skipped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SkippedBecause {
    /// The number of pods that were skipped because they have resource claims for devices.
    pub resource_claims: usize,
    /// The number of pods whose decision differs on purpose: Quorate gives up the selected node of
    /// one of their claims (`docs/reference/differences.md`).
    pub selected_node: usize,
}

/// Always empty, because all kinds of recorded answers are compared. It remains because programs
/// that read reports expect the field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NotCompared {}

/// The counts of one topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Counts {
    pub compared: usize,
    pub mismatches: usize,
    pub skipped: usize,
}

/// One answer that differs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Difference {
    pub topic: Str,
    /// The id of the case. For a helper function, it is the line number.
    pub id: Str,
    /// The name of the pod. None for a helper function.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod: Option<Str>,
    pub found: Vec<String>,
}

impl Default for ConformanceReport {
    fn default() -> Self {
        Self {
            schema: SCHEMA,
            compared: 0,
            mismatches: 0,
            skipped: 0,
            skipped_because: SkippedBecause::default(),
            not_compared: NotCompared::default(),
            by_topic: BTreeMap::new(),
            differences: Vec::new(),
        }
    }
}

impl ConformanceReport {
    /// Adds the counts and differences of `other` to this report. Its differences are listed after
    /// the existing ones.
    pub(crate) fn merge(&mut self, other: Self) {
        self.compared += other.compared;
        self.mismatches += other.mismatches;
        self.skipped += other.skipped;
        self.skipped_because.resource_claims += other.skipped_because.resource_claims;
        self.skipped_because.selected_node += other.skipped_because.selected_node;
        for (topic, counts) in other.by_topic {
            let sum = self.by_topic.entry(topic).or_default();
            sum.compared += counts.compared;
            sum.mismatches += counts.mismatches;
            sum.skipped += counts.skipped;
        }
        other.differences.into_iter().for_each(|one| self.show(one));
    }

    /// Counts an answer that was compared.
    pub(super) fn count(&mut self, topic: &Str, differs: bool) {
        let counts = self.by_topic.entry(topic.clone()).or_default();
        counts.compared += 1;
        counts.mismatches += usize::from(differs);
        self.mismatches += usize::from(differs);
    }

    pub(super) fn skip(&mut self, topic: &Str) {
        self.skipped += 1;
        self.by_topic.entry(topic.clone()).or_default().skipped += 1;
    }

    /// Adds a difference to the report, unless its topic already has `DIFFERENCES_MAX` of them.
    pub(super) fn show(&mut self, difference: Difference) {
        let shown = self.differences.iter().filter(|one| one.topic == difference.topic);
        if shown.count() < DIFFERENCES_MAX {
            self.differences.push(difference);
        }
    }
}
