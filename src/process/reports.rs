//! Who may write which report: conditions, statuses of policies and events, beside the bindings and
//! after them.

use rustc_hash::FxHashMap;

use super::backlog::{Backlog, EVENTS_MAX, PendingEvent, PolicyPatch, ReportJob, Statement};
use crate::model::Str;
use crate::scheduler::EffectId;

/// Reports under way at the same time; fewer than bindings, so that those go first.
pub(crate) const WRITERS: usize = 8;
/// While bindings are under way events take one writer, and another for so many that wait: a pod
/// runs sooner, and the backlog still has all writers before it is full.
const EVENTS_PER_WRITER: usize = EVENTS_MAX / WRITERS;
/// Writers of one namespace at the same time: the API server may be slow for it alone.
const WRITERS_OF_NAMESPACE: usize = 6;

/// The reports that wait, and who writes.
#[derive(Debug, Default)]
pub(crate) struct Reports {
    backlog: Backlog,
    /// How many writers each namespace has.
    writers: FxHashMap<Str, usize>,
    busy: usize,
}

impl Reports {
    /// Returns the call that will not be made any more, because of this one.
    pub(crate) fn add_condition(&mut self, statement: Statement) -> Option<EffectId> {
        self.backlog.add_condition(statement)
    }

    pub(crate) fn add_policy(&mut self, patch: PolicyPatch) {
        self.backlog.add_policy(patch);
    }

    /// Returns whether another event had to make room.
    pub(crate) fn add_event(&mut self, happening: PendingEvent) -> bool {
        self.backlog.add_event(happening)
    }

    /// What a free writer writes next, while bindings are under way or not. It counts as busy until
    /// it has written.
    pub(crate) fn next(&mut self, binding: bool) -> Option<ReportJob> {
        if !self.has_free_writer(binding) {
            return None;
        }
        let writers = &self.writers;
        let may_write = |namespace: &Str| {
            writers.get(namespace).is_none_or(|writers| *writers < WRITERS_OF_NAMESPACE)
        };
        let job = self.backlog.next(may_write)?;
        *self.writers.entry(job.namespace().clone()).or_default() += 1;
        self.busy += 1;
        Some(job)
    }

    /// Whether another writer could start now.
    pub(crate) fn wants_writer(&self, binding: bool) -> bool {
        !self.backlog.is_empty() && self.has_free_writer(binding)
    }

    /// A writer has written.
    pub(crate) fn written(&mut self) {
        self.busy = self.busy.saturating_sub(1);
    }

    /// A writer is done with a namespace, for which another may have waited.
    pub(crate) fn leave(&mut self, namespace: &Str) {
        if let Some(writers) = self.writers.get_mut(namespace) {
            *writers -= 1;
            if *writers == 0 {
                self.writers.remove(namespace);
            }
        }
    }

    /// Whether everything is written.
    pub(crate) fn is_idle(&self) -> bool {
        self.backlog.is_empty() && self.busy == 0
    }

    /// Conditions never wait for bindings: autoscalers act on them.
    fn has_free_writer(&self, binding: bool) -> bool {
        let most = match !binding || self.backlog.has_conditions() {
            true => WRITERS,
            false => WRITERS.min(1 + self.backlog.events() / EVENTS_PER_WRITER),
        };
        self.busy < most
    }
}

#[cfg(test)]
mod tests {
    use jiff::Timestamp;

    use super::super::Written;
    use super::super::series::SeriesUpdate;
    use super::*;
    use crate::lease::LeaseEpoch;
    use crate::model::{Instant, PodKey};
    use crate::scheduler::Condition;

    fn with_events(events: usize) -> Reports {
        let mut reports = Reports::default();
        for number in 0..events {
            // No namespace has all writers.
            let namespace = format!("shop-{}", number % 2);
            let update = SeriesUpdate {
                pod: PodKey::new(namespace, "db-0"),
                name: number.to_string(),
                count: 2,
                last: Timestamp::UNIX_EPOCH,
            };
            reports.add_event(PendingEvent { what: Written::Series(update), attempts: 0 });
        }
        reports
    }

    fn writers(reports: &mut Reports, binding: bool) -> usize {
        std::iter::from_fn(|| reports.next(binding)).count()
    }

    #[test]
    fn events_leave_room_to_bindings_until_too_many_wait() {
        let check = |events: usize, binding: bool, expected: usize| {
            let found = writers(&mut with_events(events), binding);
            assert_eq!(found, expected, "{events} {binding}");
        };
        check(20, false, WRITERS);
        check(20, true, 1);
        check(EVENTS_PER_WRITER + 2, true, 2);
        check(EVENTS_MAX, true, WRITERS);
    }

    #[test]
    fn a_condition_waits_for_no_binding() {
        let mut reports = with_events(2);
        assert!(reports.next(true).is_some());
        assert!(reports.next(true).is_none());
        reports.add_condition(Statement {
            epoch: LeaseEpoch::default(),
            id: EffectId(1),
            not_after: Instant(0),
            pod: PodKey::new("shop", "db-0"),
            uid: "u1".into(),
            condition: Condition {
                reason: "Unschedulable".into(),
                message: "0/1 nodes are available".into(),
                observed_generation: 1,
                transition: true,
                wait: None,
                needs_extender: false,
            },
        });
        assert!(matches!(reports.next(true), Some(ReportJob::Condition(_))));
    }

    #[test]
    fn one_namespace_never_has_all_writers() {
        let mut reports = Reports::default();
        for number in 0..WRITERS {
            let update = SeriesUpdate {
                pod: PodKey::new("bad", "db-0"),
                name: number.to_string(),
                count: 2,
                last: Timestamp::UNIX_EPOCH,
            };
            reports.add_event(PendingEvent { what: Written::Series(update), attempts: 0 });
        }
        assert_eq!(writers(&mut reports, false), WRITERS_OF_NAMESPACE);
        reports.written();
        assert!(reports.next(false).is_none(), "the writer still rests");
        reports.leave(&"bad".into());
        assert!(reports.next(false).is_some());
    }
}
