//! Writes the results of shadow mode to the log and the metrics.

use std::time::Duration;

use crate::analysis::shadow::{Comparison, Outcome, Risk, Safer, Shadow};
use crate::api::ObjectChange;
use crate::cache::Cache;
use crate::metrics;
use crate::model::{Instant, Str, counted};
use crate::placement::Topology;
use crate::scheduler::Scheduler;

/// The least time between two summaries.
const SUMMARY_EVERY: Duration = Duration::from_secs(30);
const UNTRIED: &str = "No safe node had room. Quorate would first try to preempt or wait.";

#[derive(Debug)]
pub(super) struct ShadowLog {
    shadow: Shadow,
    /// The shadowed schedulers, as a sentence names them.
    others: String,
    totals: Totals,
    /// Whether the cluster has been listed, and looked at once.
    has_started: bool,
    /// When the summary is due. None if nothing has been compared since the last one.
    summary_at: Option<Instant>,
}

#[derive(Debug, Default)]
struct Totals {
    agreed: u64,
    differed: u64,
    refused: u64,
    undecided: u64,
}

impl ShadowLog {
    pub(super) fn new(names: Vec<Str>, topology: Topology) -> Self {
        let others = names.join(" or ");
        let shadow = Shadow::new(names, topology);
        Self { shadow, others, totals: Totals::default(), has_started: false, summary_at: None }
    }

    pub(super) fn observe(&mut self, change: &ObjectChange, known: Option<&Cache>) {
        self.shadow.observe(change, known);
    }

    pub(super) fn next_due(&self) -> Option<Instant> {
        self.shadow.next_due().into_iter().chain(self.summary_at).min()
    }

    pub(super) fn advance(&mut self, scheduler: &Scheduler, now: Instant) {
        if !std::mem::replace(&mut self.has_started, true) {
            self.warn_if_idle();
        }
        metrics::shadow_pending(self.shadow.pending());
        for comparison in self.shadow.advance(scheduler, now) {
            self.log(&comparison);
            self.summary_at.get_or_insert(now.plus(SUMMARY_EVERY));
        }
        if self.summary_at.take_if(|due| *due <= now).is_some() {
            self.summarize(scheduler);
        }
    }

    /// Compares the pods that are left, and writes the last summary.
    pub(super) fn end(&mut self, scheduler: &Scheduler) {
        while let Some(due) = self.shadow.next_due() {
            self.shadow.advance(scheduler, due).iter().for_each(|comparison| self.log(comparison));
        }
        self.summarize(scheduler);
        self.warn_if_idle();
    }

    fn warn_if_idle(&self) {
        if self.has_started && !self.shadow.has_seen_pod {
            let names = &self.others;
            tracing::warn!("The shadow follows no pod so far: none has the schedulerName {names}.");
        }
    }

    fn log(&mut self, Comparison { pod, node, outcome, safer }: &Comparison) {
        let (result, ours, count) = match outcome {
            Outcome::Agreed => ("agreed", &**node, &mut self.totals.agreed),
            Outcome::Differed(ours) => ("differed", &**ours, &mut self.totals.differed),
            Outcome::Refused => ("refused", "none", &mut self.totals.refused),
            Outcome::Undecided => ("undecided", "none", &mut self.totals.undecided),
        };
        *count += 1;
        metrics::shadowed(result);

        let Some(safer) = safer else {
            if *outcome == Outcome::Refused {
                tracing::warn!(%pod, %result, %node, %ours, "Quorate would have found no node.");
            } else {
                tracing::debug!(%pod, %result, %node, %ours, "A pod was bound.");
            }
            return;
        };
        let (safer, verdict) = match safer {
            Safer::Quorate => ("quorate", "Quorate's node would be safer."),
            Safer::Other => ("other", "Quorate's node would be less safe."),
            Safer::Neither => ("neither", "Quorate's node would be as safe."),
            Safer::Untried => ("untried", UNTRIED),
        };
        metrics::shadowed_member(safer);
        tracing::info!(%pod, %result, %node, %ours, %safer, "A member was bound. {verdict}");
    }

    fn summarize(&self, scheduler: &Scheduler) {
        let Totals { agreed, differed, refused, undecided } = self.totals;
        let pending = self.shadow.pending();
        tracing::info!(
            agreed,
            differed,
            refused,
            undecided,
            pending,
            "The totals of the shadow mode."
        );

        let Risk { databases, as_placed, with_quorate, untried, unknown } =
            self.shadow.risk(scheduler);
        metrics::shadow_exposed(as_placed, with_quorate, untried);
        if databases == 0 {
            tracing::info!("No complete database has got a new member yet.");
            return;
        }
        let apart = match untried {
            0 => String::new(),
            _ => format!(" The last figure leaves out {}: {UNTRIED}", counted(untried, "database")),
        };
        tracing::info!(
            databases,
            asPlaced = as_placed,
            withQuorate = with_quorate,
            untried,
            "Of {} with new members, one failure would stop {as_placed} as {} has placed them, \
             and {with_quorate} with Quorate.{apart}",
            counted(databases, "database"),
            self.others,
        );
        if unknown > 0 {
            tracing::info!(unknown, "Not everything is known about {unknown} of these databases.");
        }
    }
}
