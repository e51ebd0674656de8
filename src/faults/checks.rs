//! Counts how often each check has met its precondition. A check that never meets it passes
//! whatever the scheduler does, so a change of the model could switch it off unnoticed.

use std::collections::BTreeMap;

use serde::Serialize;

/// From this many seeds on, each check must meet its precondition.
const LONG_RUN_SEEDS: u64 = 1_000;

/// What a run must have so that a check can meet its precondition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Needs {
    AllFaults,
    Repair,
    Extenders,
    /// Neither repair nor extenders.
    Defaults,
}

/// Each check, what it needs, and its precondition.
const CHECKS: &[(&str, &[Needs], &str)] = {
    use Needs::{AllFaults, Defaults, Extenders, Repair};
    &[
        ("S1", &[AllFaults], "a pod is sent to a second node"),
        ("S2", &[], "a pod is sent to a node that has other pods"),
        ("S3", &[], "a pod with a node selector or with rules between pods is sent"),
        ("S5", &[], "a pod is written"),
        ("S6 deadline", &[], "a call is sent"),
        ("S6 lease", &[], "a call is sent under a lease"),
        ("S6 age", &[], "a binding or an eviction is decided"),
        ("S7 succession", &[AllFaults], "a leader binds a pod after another leader has"),
        ("S7 release", &[AllFaults], "a lease is released"),
        ("S8", &[AllFaults], "a binding is decided after a 429"),
        ("S9", &[], "an audit is completed"),
        ("S10", &[], "a bound claim is written"),
        ("S11", &[], "a pod with claims is sent"),
        ("S12", &[AllFaults, Defaults], "a claim is assigned after its pod was sent to a node"),
        ("S13", &[], "a claim is assigned whose driver reports its capacity"),
        ("S14", &[], "a victim is marked or deleted"),
        ("S15", &[], "a member is preempted or evicted"),
        ("S16 members", &[Repair], "a member is evicted"),
        ("S16 dead node", &[Repair], "the Lease of a dead node is read"),
        ("S17", &[Repair], "an eviction is decided"),
        ("S18", &[Repair], "a move is created"),
        ("S19", &[Repair], "a move starts after the faults"),
        ("S20", &[], "a round of preemption begins"),
        ("S21", &[], "a hold is written"),
        ("S22", &[], "the guard is asked about a member that its database needs"),
        ("S23", &[], "a hold with a flaw is renewed"),
        ("S24 placeholder", &[], "a placeholder is created"),
        ("S24 anchor", &[], "an anchor is created"),
        ("S25", &[], "a pod of the other scheduler is bound while a volume is ordered"),
        ("S26", &[Extenders], "a pod is bound or nominated"),
        ("S27", &[], "a turn ends"),
        ("S28 room", &[], "a member has a safe and an unsafe node"),
        ("S28 cordon", &[], "a member stays pending for a safe node that is cordoned"),
        ("S29 vacant", &[], "the room of a member that restarts is free for 3 s"),
        ("S29 taker", &[], "a pod is bound while room must be kept from it for a member"),
        ("T1", &[AllFaults, Defaults], "a timed run ends"),
        ("L1", &[], "a pod is pending at the end"),
        ("L2", &[], "the queue is compared"),
        ("L3", &[], "the cache is compared"),
        ("L4", &[], "a quiet phase ends"),
        ("L5", &[AllFaults], "a process that was asked to stop ends"),
        ("L6", &[], "a quiet phase ends"),
        ("L7", &[Repair], "a run with a move comes to rest"),
        ("L8", &[Repair], "a database is still down or badly placed while repair is idle"),
        ("L9", &[], "a run with holds comes to rest"),
        ("R2", &[], "a seed is run twice"),
        ("R3", &[Extenders], "a run is replayed"),
    ]
};

/// How often each check has met its precondition. A check that never has is left out.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct CheckCounts(pub BTreeMap<&'static str, u64>);

/// A check that has never met its precondition.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct IdleCheck {
    pub check: &'static str,
    pub precondition: &'static str,
}

impl CheckCounts {
    pub(super) fn count(&mut self, check: &'static str) {
        let first_use = || {
            assert!(CHECKS.iter().any(|(name, ..)| *name == check), "{check} is not listed");
            0
        };
        *self.0.entry(check).or_insert_with(first_use) += 1;
    }

    pub(super) fn count_if(&mut self, check: &'static str, is_met: bool) {
        if is_met {
            self.count(check);
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        other.0.iter().for_each(|(check, times)| *self.0.entry(check).or_default() += times);
    }

    /// The checks that a long run has never reached, although it `has` all that they need. A short
    /// run has none, because some preconditions are rare.
    pub(super) fn idle(&self, seeds: u64, has: impl Fn(Needs) -> bool) -> Vec<IdleCheck> {
        let idle = CHECKS.iter().filter(|(check, needs, _)| {
            seeds >= LONG_RUN_SEEDS
                && needs.iter().copied().all(&has)
                && !self.0.contains_key(check)
        });
        idle.map(|&(check, _, precondition)| IdleCheck { check, precondition }).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_run_misses_a_check_and_only_one_of_its_mode() {
        let check = |missing: &str, seeds: u64, has_repair: bool, expected: &[&str]| {
            let mut counts = CheckCounts::default();
            CHECKS.iter().for_each(|(name, ..)| counts.count_if(name, *name != missing));
            let idle = counts.idle(seeds, |needs| has_repair && needs == Needs::Repair);
            assert_eq!(Vec::from_iter(idle.iter().map(|idle| idle.check)), expected);
        };
        check("S14", LONG_RUN_SEEDS, false, &["S14"]);
        check("S14", LONG_RUN_SEEDS - 1, false, &[]);
        check("S17", LONG_RUN_SEEDS, true, &["S17"]);
        check("S17", LONG_RUN_SEEDS, false, &[]);
    }
}
