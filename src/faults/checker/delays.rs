//! T1: a tenant whose pods make trouble delays nobody else.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Broken;
use crate::faults::history::{StoredObject, StoredWrite};
use crate::faults::tenant::is_neighbour;
use crate::model::{Instant, PodKey};

/// With the tenant, other pods may wait `TIMES_MAX` times as long as without it, plus `MORE_MAX`.
const TIMES_MAX: u32 = 2;
const MORE_MAX: Duration = Duration::from_secs(1);

/// How long the pods that do not belong to the tenant wait for their binding.
#[derive(Clone, Debug, Default)]
pub(crate) struct BindingDelays {
    came: BTreeMap<PodKey, Instant>,
    took: BTreeMap<PodKey, Duration>,
}

impl BindingDelays {
    pub(crate) fn note(&mut self, write: &StoredWrite, now: Instant) {
        let Some(StoredObject::Pod(new)) = write.new.as_ref().filter(|new| is_neighbour(new))
        else {
            return;
        };
        if write.old.is_none() {
            self.came.insert(write.key.clone(), now);
        } else if !new.spec.node_name.is_empty()
            && let Some(came) = self.came.remove(&write.key)
        {
            self.took.insert(write.key.clone(), now.since(came));
        }
    }

    /// Checks that the tenant has not delayed other pods (T1), and returns the violation, if any.
    /// `self` has the delays of a run with the tenant, and `without` those of a run without it.
    /// Each pod is compared with the slowest pod of `without`, because message times differ between
    /// the runs.
    pub(crate) fn broken_beside(&self, without: &Self) -> Option<Broken> {
        let usual = without.took.values().max().copied().unwrap_or_default();
        let most = usual * TIMES_MAX + MORE_MAX;
        let report = |key: &PodKey, what: String| {
            let text = format!("{key} {what}; without the tenant others take {usual:?} at most");
            Some(Broken { invariant: "T1", text, about: vec![key.name.to_string()] })
        };
        let waits = self.came.keys().find(|key| without.took.contains_key(key));
        if let Some(key) = waits {
            return report(key, "is never bound".to_owned());
        }
        let (key, took) = self.took.iter().max_by_key(|(_, took)| **took)?;
        if *took > most { report(key, format!("is bound after {took:?}")) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn delays(waiting: &[&str], bound: &[(&str, u64)]) -> BindingDelays {
        let key = |name: &str| PodKey::new("x", name);
        BindingDelays {
            came: waiting.iter().map(|name| (key(name), Instant(0))).collect(),
            took: bound.iter().map(|(name, ms)| (key(name), Duration::from_millis(*ms))).collect(),
        }
    }

    #[test]
    fn others_wait_twice_as_long_and_a_second_at_most() {
        let without = delays(&["never"], &[("a", 10), ("b", 20)]);
        let check = |waiting: &[&str], bound: &[(&str, u64)], expected: Option<&str>| {
            let broken = delays(waiting, bound).broken_beside(&without);
            assert_eq!(broken.map(|broken| broken.about[0].clone()).as_deref(), expected);
        };
        check(&[], &[("a", 1040), ("b", 20)], None);
        check(&[], &[("a", 1041), ("b", 20)], Some("a"));
        check(&["b"], &[("a", 10)], Some("b"));
        check(&["never"], &[("a", 10), ("b", 20)], None);
    }
}
