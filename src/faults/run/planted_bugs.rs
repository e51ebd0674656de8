//! Tests that the simulation finds each planted bug, with a recorded seed for each.
//!
//! A change of the generator or of the scheduler can give a seed another meaning. The test then
//! fails. On request, it searches for a new seed and prints the line to put into the table.

use std::collections::BTreeSet;

use super::tests::run_seed;
use crate::faults::fault::FaultSet;
use crate::faults::plan::Scope;
use crate::planted::{Bug, plant};

/// The variable that says how many seeds to try for a bug whose recorded seed is stale.
const SEARCH: &str = "QUORATE_SEARCH_SEEDS";

/// For each bug, a seed that finds it with all faults, and the promise that it breaks.
const FINDINGS: &[(Bug, u64, &str)] = &[
    (Bug::ForgetOnTimeout, 0, "S2"),
    (Bug::NoRecheck, 1, "S3"),
    (Bug::SkipFence, 0, "S2"),
    (Bug::FenceUnchanged, 0, "S2"),
    (Bug::NoPreconditions, 0, "S1"),
    (Bug::RefusedFenceIsFailure, 1, "S3"),
    (Bug::ServerErrorIsRefusal, 0, "S2"),
    (Bug::GiveUpLookup, 572, "S3"),
    (Bug::LoseFenceReply, 0, "L1"),
    (Bug::AssumeNothing, 0, "S3"),
    (Bug::LeakReservation, 0, "S3"),
    (Bug::LeakOnDelete, 0, "L3"),
    (Bug::IgnoreForeignPods, 0, "L3"),
    (Bug::KeepNomination, 1165, "S14"),
    (Bug::SilentRollBack, 175, "L1"),
    (Bug::SleepThroughEvents, 1, "T1"),
    (Bug::LoseFailedPod, 0, "L1"),
    (Bug::IgnoreGates, 0, "S5"),
    (Bug::BindDeleting, 0, "S5"),
    (Bug::IgnoreRelabel, 1, "S3"),
    (Bug::GhostNode, 20, "S3"),
    (Bug::DropDelete, 0, "S9"),
    (Bug::ListKeepsTheDead, 8, "S9"),
    (Bug::FirstPageIsAll, 7, "S2"),
    (Bug::ResumeExpired, 0, "L4"),
    (Bug::IgnoreBookmark, 0, "L4"),
    (Bug::HastyAudit, 2, "S9"),
    (Bug::ShareNothing, 1, "T1"),
    (Bug::TrustNominations, 1, "T1"),
    (Bug::SendLate, 7, "S6"),
    (Bug::IgnoreRetryAfter, 0, "S8"),
    (Bug::BindWhileStale, 22, "S6"),
    (Bug::BindAfterLeaseLoss, 7, "S6"),
    (Bug::LeadAtOnce, 7, "S7"),
    (Bug::BindBeforeClaims, 1, "S11"),
    (Bug::IgnoreVolumeTopology, 1, "S11"),
    (Bug::KeepClaimDecisions, 13, "L1"),
    (Bug::OverlookEnd, 0, "L4"),
    (Bug::ReadOldAnswers, 33, "S6"),
    (Bug::CatchUpWithNothing, 7, "S7"),
    (Bug::SyncedAtFirstList, 1, "S2"),
    (Bug::LeakSlot, 0, "L2"),
    (Bug::LoseStop, 17, "L5"),
    (Bug::ReleaseInDoubt, 47, "S7"),
    (Bug::WakeInThePast, 0, "L6"),
    (Bug::OverlookRenewal, 2, "L1"),
    (Bug::EvictForNobody, 78, "S14"),
    (Bug::EvictTwice, 113, "S14"),
    (Bug::RepostAtOnce, 29, "S8"),
    (Bug::EvictWithoutRecheck, 78, "S14"),
    // These need a run with repair.
    (Bug::MoveWhileDown, 221, "S16"),
    (Bug::SkipEvictionFence, 378, "S17"),
    (Bug::EvictBeforeStored, 55, "S17"),
    (Bug::EvictAnyVersion, 213, "S17"),
    (Bug::EvictOldVersion, 13, "S19"),
    (Bug::MoveAnyMember, 3, "S18"),
    (Bug::MoveInOutage, 132, "S16"),
    (Bug::DisplaceAnyPod, 1, "S18"),
    (Bug::DisplaceToNowhere, 4, "S18"),
    (Bug::NeverRepair, 2, "L8"),
    (Bug::NeverEndMove, 0, "L7"),
    (Bug::PreemptQuorum, 5, "S15"),
    (Bug::TrustStartingMember, 5, "S15"),
];

/// Each bug breaks its promise, and the same seed keeps all promises without the bug.
fn check(bugs: &[Bug], repair: bool) {
    // The bugs in scheduling have nothing to do with holds, whose calls would only shift the seeds.
    let faults = FaultSet::all();
    let scope = Scope { faults, repair, without_holds: !repair, ..Scope::default() };
    let seeds_to_search = std::env::var(SEARCH).map_or(0, |count| count.parse().expect(SEARCH));
    let mut seeds = BTreeSet::new();
    let mut stale = Vec::new();

    for bug in bugs {
        let finding = FINDINGS.iter().find(|(other, ..)| other == bug);
        let &(_, recorded, promise) = finding.unwrap_or_else(|| panic!("{bug:?} has no seed"));
        let breaks = |seed: &u64| {
            run_seed(*seed, &scope).broken.is_some_and(|broken| broken.invariant == promise)
        };

        plant(Some(*bug));
        let found = [recorded].into_iter().chain(0..seeds_to_search).find(breaks);
        plant(None);

        seeds.extend(found);
        if found != Some(recorded) {
            stale.push(bug);
            if let Some(seed) = found {
                println!("record the new seed: (Bug::{bug:?}, {seed}, {promise:?}),");
            }
        }
    }

    for seed in seeds {
        assert_eq!(run_seed(seed, &scope).broken, None, "seed {seed} without a planted bug");
    }
    assert!(
        stale.is_empty(),
        "the recorded seeds no longer find {stale:?}. To search for new seeds, run:\n\
        {SEARCH}=3000 cargo test --profile optimized --lib planted_bugs -- --ignored --nocapture"
    );
}

#[test]
#[ignore = "needs an optimized build"]
fn each_bug_in_scheduling_is_found() {
    check(&Bug::ALL, false);
}

#[test]
#[ignore = "needs an optimized build"]
fn each_bug_in_repair_is_found() {
    check(&Bug::IN_REPAIR, true);
}
