//! The audit of a cache: it lists all objects of a kind, waits until the watch has reached the same
//! version, and compares.
//!
//! Objects that change during the audit are ignored, because nobody knows whether the list or the
//! cache is newer. The next audit checks them.

use std::collections::BTreeMap;
use std::time::Duration;

use rustc_hash::FxHashSet;
use serde::{Deserialize, Serialize};

use super::messages::{Page, Request};
use super::protocol::{PAGE_LIMIT, Reached};
use crate::api::ObjectChange;
use crate::model::{Instant, PodKey, Str, is_newer};
use crate::planted::{Bug, planted};

/// After a failed audit, the next one starts after this time, or earlier if it is due.
const AUDIT_AGAIN: Duration = Duration::from_secs(60);

/// The steps of an audit for the code that compares, in this order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Audit {
    /// The audit starts: a list follows.
    Begin,
    /// A page of the list, with the objects that could not be decoded.
    Page { items: Vec<ObjectChange>, unreadable: Vec<PodKey> },
    /// All changes up to the version of the list have been delivered.
    End,
}

/// The next step for the code that runs the audit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AuditStep {
    /// Wait until this time.
    Wait(Instant),
    /// Wait for an answer or a change.
    Hold,
    /// Report that an audit starts, before anything else.
    Begin,
    /// Send this request, beside the watch.
    List(Request),
    /// Report that the audit ends, after all pending changes.
    End,
}

/// The schedule and the progress of the audits of a kind.
#[derive(Debug)]
pub(crate) struct Auditor {
    /// None for no audits.
    every: Option<Duration>,
    phase: AuditPhase,
}

#[derive(Debug)]
enum AuditPhase {
    /// The watch has not completed a list yet.
    Unsynced,
    Due(Instant),
    /// The next request is a page.
    Paging {
        token: Option<Str>,
        lists: u64,
    },
    /// A page has been requested.
    Asked {
        lists: u64,
    },
    /// The audit waits until the watch reaches this version.
    Reaching {
        version: Str,
        lists: u64,
    },
}

impl Auditor {
    pub(crate) fn new(every: Option<Duration>) -> Self {
        Self { every, phase: AuditPhase::Unsynced }
    }

    /// What to do now. `reached` is the version of the watch; none before its first list.
    pub(crate) fn next(&mut self, now: Instant, reached: Option<Reached<'_>>) -> AuditStep {
        let (Some(every), Some(reached)) = (self.every, reached) else {
            return AuditStep::Hold;
        };
        if self.began_at().is_some_and(|lists| lists != reached.lists) {
            // The watch has listed everything again, so some changes may be missing.
            self.failed(now);
        }
        match &mut self.phase {
            AuditPhase::Unsynced => {
                let at = now.plus(every);
                self.phase = AuditPhase::Due(at);
                AuditStep::Wait(at)
            }
            AuditPhase::Due(at) if now < *at => AuditStep::Wait(*at),
            AuditPhase::Due(_) => {
                self.phase = AuditPhase::Paging { token: None, lists: reached.lists };
                AuditStep::Begin
            }
            AuditPhase::Paging { token, lists } => {
                let continue_token = token.take();
                let lists = *lists;
                self.phase = AuditPhase::Asked { lists };
                AuditStep::List(Request::List { limit: Some(PAGE_LIMIT), continue_token })
            }
            AuditPhase::Reaching { version, .. } if !is_newer(version, reached.version) => {
                self.phase = AuditPhase::Due(now.plus(every));
                AuditStep::End
            }
            AuditPhase::Asked { .. } | AuditPhase::Reaching { .. } => AuditStep::Hold,
        }
    }

    /// Handles a page. Returns what to report.
    pub(crate) fn page(&mut self, page: Page) -> Audit {
        let Page { items, unreadable, resource_version, continue_token } = page;
        if let AuditPhase::Asked { lists } = self.phase {
            self.phase = match continue_token.is_empty() {
                true => AuditPhase::Reaching { version: resource_version, lists },
                false => AuditPhase::Paging { token: Some(continue_token), lists },
            };
        }
        Audit::Page { items, unreadable }
    }

    /// A page did not arrive, so the audit has failed.
    pub(crate) fn failed(&mut self, now: Instant) {
        let wait = self.every.map_or(AUDIT_AGAIN, |every| every.min(AUDIT_AGAIN));
        self.phase = AuditPhase::Due(now.plus(wait));
    }

    /// How many lists were completed when the current audit started.
    fn began_at(&self) -> Option<u64> {
        match self.phase {
            AuditPhase::Unsynced | AuditPhase::Due(_) => None,
            AuditPhase::Paging { lists, .. }
            | AuditPhase::Asked { lists }
            | AuditPhase::Reaching { lists, .. } => Some(lists),
        }
    }
}

/// Compares a list with the cache.
#[derive(Debug, Default)]
pub(crate) struct CacheComparison {
    /// The objects that have changed since the audit started.
    touched: FxHashSet<PodKey>,
    listed: FxHashSet<PodKey>,
    /// The objects that differed when their page arrived, and the field.
    suspects: BTreeMap<PodKey, (ObjectChange, &'static str)>,
}

/// A difference: the cache is wrong.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum CacheDifference {
    /// The API server has this object; the cache has a different one or none.
    Differs { key: PodKey, object: ObjectChange, field: &'static str },
    /// The API server does not have this object.
    Gone { key: PodKey },
}

impl CacheComparison {
    /// An object in the cache has just changed.
    pub(crate) fn touch(&mut self, key: &PodKey) {
        if planted(Bug::HastyAudit) || self.touched.contains(key) {
            return;
        }
        self.suspects.remove(key);
        self.touched.insert(key.clone());
    }

    /// Handles a page. `differs` returns the field in which an object differs from the cache.
    pub(crate) fn page(
        &mut self,
        items: impl Iterator<Item = ObjectChange>,
        unreadable: Vec<PodKey>,
        differs: impl Fn(&ObjectChange) -> Option<&'static str>,
    ) {
        self.listed.extend(unreadable);
        for object in items {
            let key = object.key();
            if !self.touched.contains(&key)
                && let Some(field) = differs(&object)
            {
                self.suspects.insert(key.clone(), (object, field));
            }
            self.listed.insert(key);
        }
    }

    /// All differences, by name.
    pub(crate) fn end(self, known: impl Iterator<Item = PodKey>) -> Vec<CacheDifference> {
        let untouched = known.filter(|key| !self.touched.contains(key));
        let mut gone: Vec<PodKey> = untouched.filter(|key| !self.listed.contains(key)).collect();
        gone.sort();
        let gone = gone.into_iter().map(|key| CacheDifference::Gone { key });
        let differs = self.suspects.into_iter();
        let differs =
            differs.map(|(key, (object, field))| CacheDifference::Differs { key, object, field });
        gone.chain(differs).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{Change, Node};
    use crate::planted::plant;

    const EVERY: Duration = Duration::from_secs(100);

    fn second(n: u64) -> Instant {
        Instant(n * 1_000_000_000)
    }

    fn key(name: &str) -> PodKey {
        PodKey::new("", name)
    }

    fn node(name: &str) -> Node {
        let mut node = Node::default();
        node.metadata.name = name.into();
        node
    }

    fn page(version: &str, token: &str) -> Page {
        Page {
            items: vec![Change::upsert(node("a")).into()],
            unreadable: Vec::new(),
            resource_version: version.into(),
            continue_token: token.into(),
        }
    }

    fn list(token: Option<&str>) -> AuditStep {
        let continue_token = token.map(Into::into);
        AuditStep::List(Request::List { limit: Some(PAGE_LIMIT), continue_token })
    }

    /// An audit with a clock in seconds, beside a watch.
    struct Rig {
        auditor: Auditor,
        version: Str,
        lists: u64,
    }

    impl Rig {
        /// The first audit starts at 100 s.
        fn new() -> Self {
            let mut rig =
                Self { auditor: Auditor::new(Some(EVERY)), version: "7".into(), lists: 1 };
            assert_eq!(rig.auditor.next(second(0), None), AuditStep::Hold);
            rig.check(0, AuditStep::Wait(second(100)));
            rig.check(99, AuditStep::Wait(second(100)));
            rig.check(100, AuditStep::Begin);
            rig.check(100, list(None));
            rig.check(100, AuditStep::Hold);
            rig
        }

        fn check(&mut self, at: u64, expected: AuditStep) {
            let reached = Reached { version: &self.version, lists: self.lists };
            assert_eq!(self.auditor.next(second(at), Some(reached)), expected, "at {at} s");
        }
    }

    #[test]
    fn an_audit_lists_all_pages_and_ends_when_the_watch_has_the_same_version() {
        let mut rig = Rig::new();
        let Page { items, unreadable, .. } = page("9", "more");
        assert_eq!(rig.auditor.page(page("9", "more")), Audit::Page { items, unreadable });
        rig.check(111, list(Some("more")));
        rig.auditor.page(page("9", ""));
        rig.check(112, AuditStep::Hold);
        rig.version = "9".into();
        rig.check(113, AuditStep::End);
        rig.check(113, AuditStep::Wait(second(213)));
    }

    #[test]
    fn a_failed_audit_starts_again_after_a_minute() {
        let mut rig = Rig::new();
        rig.auditor.failed(second(101));
        rig.check(101, AuditStep::Wait(second(161)));
        rig.check(161, AuditStep::Begin);
    }

    #[test]
    fn a_new_list_of_the_watch_ends_an_audit_without_a_result() {
        let mut rig = Rig::new();
        rig.auditor.page(page("9", ""));
        (rig.version, rig.lists) = ("11".into(), 2);
        rig.check(130, AuditStep::Wait(second(190)));
    }

    #[test]
    fn without_an_interval_there_is_no_audit() {
        let version = "1".into();
        let reached = Reached { version: &version, lists: 1 };
        let mut auditor = Auditor::new(None);
        assert_eq!(auditor.next(second(1_000_000), Some(reached)), AuditStep::Hold);
    }

    /// The names that differ: the cache has `known`, and `wrong` of them have another content.
    fn found(known: &[&str], wrong: &[&str], before: &[&str], after: &[&str]) -> Vec<String> {
        let mut comparison = CacheComparison::default();
        before.iter().for_each(|name| comparison.touch(&key(name)));
        let differs = |node: &ObjectChange| {
            let key = node.key();
            let name = &*key.name;
            match known.contains(&name) {
                false => Some("presence"),
                true => wrong.contains(&name).then_some("labels"),
            }
        };
        let items = ["a", "b"].into_iter().map(|name| Change::upsert(node(name)).into());
        comparison.page(items, vec![key("c")], differs);
        after.iter().for_each(|name| comparison.touch(&key(name)));
        let findings = comparison.end(known.iter().map(|name| key(name)));
        let told = findings.into_iter().map(|finding| match finding {
            CacheDifference::Differs { key, field, .. } => format!("{} {field}", key.name),
            CacheDifference::Gone { key } => format!("{} gone", key.name),
        });
        told.collect()
    }

    #[test]
    fn differences_are_found_unless_the_object_changes_meanwhile() {
        let check = |known: &[&str], wrong: &[&str], touched: &[&str], expected: &[&str]| {
            assert_eq!(found(known, wrong, touched, &[]), expected, "before the page");
            assert_eq!(found(known, wrong, &[], touched), expected, "after the page");
        };
        check(&["a", "b", "c"], &[], &[], &[]);
        check(&["a", "b"], &["b"], &[], &["b labels"]);
        check(&["a"], &[], &[], &["b presence"]);
        check(&["z", "a", "b", "y"], &[], &[], &["y gone", "z gone"]);
        check(&["a", "z"], &["a"], &["a", "b", "z"], &[]);
    }

    #[test]
    fn the_planted_bug_reports_a_wrong_difference() {
        plant(Some(Bug::HastyAudit));
        let hasty = found(&["a", "b"], &["a"], &["a"], &[]);
        plant(None);
        assert_eq!(hasty, ["a labels"]);
    }
}
