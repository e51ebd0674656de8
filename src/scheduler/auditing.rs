//! The audit: the objects of a consistent list beside those that are known, kind by kind. Room is
//! counted from pods and nodes, so one that is missing, or a dead one that stays, would overbook a
//! node or leave one empty for ever; a claim or a volume that is known wrongly keeps its pod away.

use std::collections::BTreeMap;

use super::Scheduler;
use super::audited::{PRESENCE, differs, known};
use super::event::{Audit, Event, Kind, ObjectChange};
use crate::metrics;
use crate::model::{Instant, PodKey, Str};
use crate::watch::{CacheComparison, CacheDifference};

/// The audits that run, and what came of those before.
#[derive(Debug, Default)]
pub(super) struct Audits {
    running: BTreeMap<Kind, CacheComparison>,
    results: AuditResults,
}

/// What all audits so far have found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditResults {
    /// Audits that were carried through.
    pub completed: u64,
    pub differences: u64,
    /// The newest difference, as object and field.
    pub last: Option<(PodKey, Str)>,
}

impl Audits {
    /// An object changes while its kind is compared: the list may have it as it was before.
    pub(super) fn note(&mut self, change: &ObjectChange) {
        if self.running.is_empty() {
            return;
        }
        if let Some(kind) = change.kind() {
            self.touch(kind, &change.key());
        }
    }

    /// The cached state of an object changes.
    pub(super) fn touch(&mut self, kind: Kind, key: &PodKey) {
        if let Some(comparison) = self.running.get_mut(&kind) {
            comparison.touch(key);
        }
    }
}

impl Scheduler {
    /// What the audits so far have found.
    pub fn audits(&self) -> &AuditResults {
        &self.audits.results
    }

    pub(super) fn on_audit(&mut self, kind: Kind, audit: Audit, now: Instant) {
        match audit {
            Audit::Begin => _ = self.audits.running.insert(kind, CacheComparison::default()),
            Audit::Page { items, unreadable } => {
                let Some(mut comparison) = self.audits.running.remove(&kind) else { return };
                let items = items.into_iter().filter(|change| change.kind() == Some(kind));
                comparison.page(items, unreadable, |listed| differs(&self.cache, listed));
                self.audits.running.insert(kind, comparison);
            }
            Audit::End => {
                let Some(comparison) = self.audits.running.remove(&kind) else { return };
                let findings = comparison.end(known(&self.cache, kind).into_iter());
                self.note_audit(kind, &findings);
                for finding in findings {
                    let change = match finding {
                        CacheDifference::Differs { object, .. } => object,
                        CacheDifference::Gone { key } => {
                            ObjectChange::deletion(Some(kind), key, Str::default())
                        }
                    };
                    self.observe(now, Event::Object(change));
                }
            }
        }
    }

    fn note_audit(&mut self, kind: Kind, findings: &[CacheDifference]) {
        let kind = kind.plural();
        metrics::cache_audited(kind);
        let results = &mut self.audits.results;
        results.completed += 1;
        for finding in findings {
            let (key, field) = match finding {
                CacheDifference::Differs { key, field, .. } => (key, *field),
                CacheDifference::Gone { key } => (key, PRESENCE),
            };
            metrics::cache_difference(kind, field);
            tracing::error!(kind, object = %key, field, "The cache differed from the API server.");
            results.differences += 1;
            results.last = Some((key.clone(), field.into()));
        }
    }
}
