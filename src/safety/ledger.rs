//! The eviction guard's record of the evictions that it has recently allowed or refused.
//!
//! The guard is a webhook that refuses an eviction if it would stop a database. Judging each one by
//! the watch alone is not enough: if two of three etcd members are evicted at once, each request
//! sees two healthy others. So an allowed eviction leaves a *reservation*, and its pod counts as
//! gone. All replicas of Quorate share the record through a ConfigMap.
//!
//! Refusals are recorded too, so that the guard can stop blocking a drain after a time limit.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::model::Str;

/// How long a pod counts as gone after its eviction was allowed. This is a judgement: all replicas
/// must see the deletion within it, but other members may be blocked for as long if the eviction
/// fails.
const RESERVATION_MILLIS: i64 = 30_000;
/// How long a reservation is remembered. In the second half of this time, its pod no longer counts
/// as gone, and cannot reserve again while a PodDisruptionBudget blocks it. So others get a turn.
const RESERVATION_KEPT_MILLIS: i64 = 2 * RESERVATION_MILLIS;
/// A refusal is forgotten if the eviction is not retried for this long. A later drain then has to
/// wait for the whole time limit again.
const REFUSAL_KEPT_MILLIS: i64 = 15 * 60_000;
/// A repeated refusal is recorded at most this often, so that not every retry causes a write.
const REFUSAL_PRECISION_MILLIS: i64 = 60_000;

/// Keeps the record below the 1 MiB that a ConfigMap can hold.
const ENTRIES_MAX: usize = 4_000;
/// A tenth of the total, so that one namespace cannot block the evictions of all others.
const NAMESPACE_ENTRIES_MAX: usize = 400;

/// The recent reservations and refusals. All times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct Ledger {
    /// When an eviction was allowed.
    reserved: Entries<i64>,
    refused: Entries<Refusal>,
}

/// One entry for each pod, by namespace and then by uid.
type Entries<T> = BTreeMap<Str, BTreeMap<Str, T>>;

#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
struct Refusal {
    /// When the eviction was first refused. The time limit counts from here.
    first: i64,
    /// When it was last refused, to within `REFUSAL_PRECISION_MILLIS`.
    last: i64,
    /// See [`Attempt::others`]. Earlier releases do not write it.
    #[serde(default)]
    others: Option<u64>,
}

/// The answer to an eviction, from the mildest to the strictest.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Ruling {
    Pass,
    /// A database may stop, but waiting would not help or is not justified.
    Warn(String),
    Refuse(String),
}

/// How long the guard refuses the eviction of a member during a drain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    After(Duration),
    Never,
}

/// An eviction of a member.
pub(super) struct Attempt<'a> {
    pub namespace: &'a Str,
    pub uid: &'a Str,
    pub ruling: Ruling,
    /// The PodDisruptionBudget that seems to refuse the eviction.
    pub budget: Option<Str>,
    /// A hash of the other members that work. It changes if one returns or is evicted, and the time
    /// limit then starts again.
    pub others: u64,
    /// Whether the pod's node is being drained. Only then do refusals have a time limit.
    pub is_drain: bool,
}

#[derive(Debug, PartialEq)]
pub(crate) enum Outcome {
    Ruled(Ruling),
    /// The eviction passes despite this reason, because it was refused for long enough.
    Overdue(String),
}

impl Ledger {
    pub(crate) fn forget_old(&mut self, now: i64) {
        retain(&mut self.reserved, |at| age(*at, now) < RESERVATION_KEPT_MILLIS);
        retain(&mut self.refused, |refusal| age(refusal.last, now) < REFUSAL_KEPT_MILLIS);
    }

    /// The uids of the pods that count as gone.
    pub(crate) fn leaving(&self, namespace: &str, now: i64) -> BTreeSet<Str> {
        let reserved = self.reserved.get(namespace).into_iter().flatten();
        let current = reserved.filter(|(_, at)| age(**at, now) < RESERVATION_MILLIS);
        current.map(|(uid, _)| uid.clone()).collect()
    }

    /// Records an attempt and returns the final answer. Each eviction that passes needs a
    /// reservation, even if its member is down, because another replica may already see that member
    /// as ready.
    pub(super) fn enter(&mut self, attempt: Attempt<'_>, now: i64, limit: Limit) -> Outcome {
        let Attempt { namespace, uid, ruling, budget, others, is_drain } = attempt;
        // The API server checks budgets after the guard. If each retry of a pod that its budget
        // blocks renewed the reservation, the other members could never be evicted.
        let was_allowed = self.reserved.get(namespace).is_some_and(|pods| pods.contains_key(uid));
        if was_allowed && let Some(budget) = budget {
            let reason = format!("PodDisruptionBudget {budget} does not allow this eviction");
            return Outcome::Ruled(Ruling::Refuse(reason));
        }

        let outcome = match ruling {
            Ruling::Refuse(reason) => {
                let (Limit::After(limit), true) = (limit, is_drain) else {
                    return Outcome::Ruled(Ruling::Refuse(reason));
                };
                let first_refused = self.record_refusal(namespace, uid, others, now);
                let limit_millis = i64::try_from(limit.as_millis()).unwrap_or(i64::MAX);
                if now.saturating_sub(first_refused) < limit_millis {
                    return Outcome::Ruled(Ruling::Refuse(reason));
                }
                Outcome::Overdue(reason)
            }
            passing => {
                self.refused.get_mut(namespace).and_then(|pods| pods.remove(uid));
                Outcome::Ruled(passing)
            }
        };

        if insert(&mut self.reserved, namespace, uid, now) {
            return outcome;
        }
        Outcome::Ruled(Ruling::Refuse("too many evictions are in progress".to_owned()))
    }

    /// Records a refusal. Returns since when the pod's eviction has been refused while the same
    /// other members were working.
    fn record_refusal(&mut self, namespace: &Str, uid: &Str, others: u64, now: i64) -> i64 {
        let recorded = self.refused.get(namespace).and_then(|pods| pods.get(uid)).copied();
        let ongoing = recorded.filter(|refusal| refusal.others.is_none_or(|old| old == others));
        let first = ongoing.map_or(now, |refusal| refusal.first);
        let is_write_due =
            ongoing.is_none_or(|refusal| age(refusal.last, now) >= REFUSAL_PRECISION_MILLIS);
        if is_write_due {
            let refusal = Refusal { first, last: now, others: Some(others) };
            insert(&mut self.refused, namespace, uid, refusal);
        }
        first
    }
}

/// The distance between two times. `at` can be in the future, because the replicas' clocks differ.
fn age(at: i64, now: i64) -> i64 {
    now.saturating_sub(at).saturating_abs()
}

fn retain<T>(entries: &mut Entries<T>, keep: impl Fn(&T) -> bool) {
    entries.values_mut().for_each(|pods| pods.retain(|_, entry| keep(entry)));
    entries.retain(|_, pods| !pods.is_empty());
}

/// Adds or replaces a pod's entry. Returns false if a new entry would exceed a size limit.
fn insert<T>(entries: &mut Entries<T>, namespace: &Str, uid: &Str, entry: T) -> bool {
    let total: usize = entries.values().map(BTreeMap::len).sum();
    let pods = entries.entry(namespace.clone()).or_default();
    let fits =
        pods.contains_key(uid) || (total < ENTRIES_MAX && pods.len() < NAMESPACE_ENTRIES_MAX);
    if fits {
        pods.insert(uid.clone(), entry);
    }
    fits
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Limit = Limit::After(Duration::from_secs(1200));
    const PASSED: Outcome = Outcome::Ruled(Ruling::Pass);

    fn enter(ledger: &mut Ledger, pod: &str, second: i64, ruling: Ruling, budget: bool) -> Outcome {
        let (namespace, uid) = pod.split_once('/').unwrap();
        let [namespace, uid] = [namespace, uid].map(Str::from);
        let budget = budget.then(|| "budget".into());
        ledger.forget_old(second * 1000);
        ledger.enter(
            Attempt { namespace: &namespace, uid: &uid, ruling, budget, others: 0, is_drain: true },
            second * 1000,
            LIMIT,
        )
    }

    #[test]
    fn a_pod_that_a_budget_keeps_does_not_hold_its_reservation() {
        let mut ledger = Ledger::default();
        assert_eq!(enter(&mut ledger, "a/0", 0, Ruling::Pass, true), PASSED);
        for second in [5, 25, 35, 55] {
            assert_ne!(enter(&mut ledger, "a/0", second, Ruling::Pass, true), PASSED);
            assert_eq!(ledger.leaving("a", second * 1000).len(), usize::from(second < 30));
        }
        assert_eq!(enter(&mut ledger, "a/0", 56, Ruling::Pass, false), PASSED);
        assert_eq!(ledger.leaving("a", 57_000).len(), 1);
    }

    #[test]
    fn refusals_end_after_the_limit_unless_nobody_insists() {
        let mut ledger = Ledger::default();
        let mut is_overdue = |second| {
            let outcome = enter(&mut ledger, "a/0", second, Ruling::Refuse(String::new()), false);
            matches!(outcome, Outcome::Overdue(_))
        };
        assert_eq!(
            [0, 600, 1199, 1200, 5000].map(&mut is_overdue),
            [false, false, false, true, false]
        );
    }

    #[test]
    fn one_namespace_cannot_fill_the_ledger() {
        let mut ledger = Ledger::default();
        let passed = (0..ENTRIES_MAX)
            .filter(|uid| enter(&mut ledger, &format!("a/{uid}"), 0, Ruling::Pass, false) == PASSED)
            .count();
        assert_eq!(passed, NAMESPACE_ENTRIES_MAX);
        assert_eq!(enter(&mut ledger, "b/0", 0, Ruling::Pass, false), PASSED);
    }
}
