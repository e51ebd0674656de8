//! An audit compares the cache with a consistent list, and corrects the cache. Otherwise, a pod or
//! node that is missing or stale would overbook a node or leave one empty for ever, and a stale
//! claim or volume would keep its pod pending.

use std::collections::BTreeMap;

use super::Scheduler;
use super::audited::{PRESENCE, differs, known};
use super::event::Event;
use crate::api::{Kind, ObjectChange};
use crate::metrics;
use crate::model::{Instant, PodKey, Str};
use crate::watch::{Audit, CacheComparison, CacheDifference};

/// The audits in progress, and the results of earlier ones.
#[derive(Debug, Default)]
pub(super) struct Audits {
    running: BTreeMap<Kind, CacheComparison>,
    results: AuditResults,
}

/// What all audits so far have found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct AuditResults {
    /// The number of finished audits. Each kind of object is audited separately.
    pub completed: u64,
    pub differences: u64,
    /// The newest difference, as object and field.
    pub last: Option<(PodKey, Str)>,
}

impl Audits {
    /// Excludes a changed object from a running audit, because the list may have its old version.
    pub(super) fn note(&mut self, change: &ObjectChange) {
        if self.running.is_empty() {
            return;
        }
        if let Some(kind) = change.kind() {
            self.touch(kind, &change.key());
        }
    }

    /// Excludes the object `key` from a running audit, because the list may have its old version.
    pub(super) fn touch(&mut self, kind: Kind, key: &PodKey) {
        if let Some(comparison) = self.running.get_mut(&kind) {
            comparison.touch(key);
        }
    }
}

impl Scheduler {
    /// The number of finished cache audits, and the differences that they found.
    pub(crate) fn audits(&self) -> &AuditResults {
        &self.audits.results
    }

    pub(super) fn on_audit(&mut self, kind: Kind, audit: Audit, now: Instant) {
        match audit {
            Audit::Begin => _ = self.audits.running.insert(kind, CacheComparison::default()),
            Audit::Page { items, unreadable } => {
                let Some(comparison) = self.audits.running.get_mut(&kind) else { return };
                let items = items.into_iter().filter(|change| change.kind() == Some(kind));
                comparison.page(items, unreadable, |listed| differs(&self.cache, listed));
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
