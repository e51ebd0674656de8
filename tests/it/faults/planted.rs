//! The simulation finds each planted bug. The program needs the cargo feature `planted`.

use std::collections::BTreeSet;

use quorate::internal::planted::Bug;

use super::{check_holds, simulate};

/// The most seeds that are tried for one bug.
const SEEDS_MAX: u64 = 2_000;

/// Each bug, the promise that it breaks, and the seed at which the search starts. A good start
/// only saves time.
const SEARCHED: &[(Bug, &str, u64)] = &[
    (Bug::ForgetOnTimeout, "S2", 40),
    (Bug::NoRecheck, "S3", 23),
    (Bug::SkipFence, "S2", 40),
    (Bug::FenceUnchanged, "S2", 40),
    (Bug::NoPreconditions, "S1", 10),
    (Bug::RefusedFenceIsFailure, "S3", 121),
    (Bug::ServerErrorIsRefusal, "S2", 11),
    (Bug::LoseFenceReply, "L1", 3),
    (Bug::AssumeNothing, "S3", 0),
    (Bug::LeakReservation, "S3", 15),
    (Bug::LeakOnDelete, "L3", 4),
    (Bug::IgnoreForeignPods, "L3", 0),
    (Bug::SleepThroughEvents, "T1", 1),
    (Bug::LoseFailedPod, "L1", 6),
    (Bug::IgnoreGates, "S5", 0),
    (Bug::BindDeleting, "S5", 18),
    (Bug::IgnoreRelabel, "S3", 1),
    (Bug::GhostNode, "S3", 28),
    (Bug::DropDelete, "S9", 0),
    (Bug::ListKeepsTheDead, "S9", 31),
    (Bug::FirstPageIsAll, "S2", 7),
    (Bug::ResumeExpired, "L4", 36),
    (Bug::IgnoreBookmark, "L4", 0),
    (Bug::HastyAudit, "S9", 2),
    (Bug::ShareNothing, "T1", 1),
    (Bug::TrustNominations, "T1", 1),
    (Bug::SendLate, "S6", 7),
    (Bug::IgnoreRetryAfter, "S8", 6),
    (Bug::BindWhileStale, "S6", 22),
    (Bug::BindAfterLeaseLoss, "S6", 46),
    (Bug::BindBeforeClaims, "S11", 1),
    (Bug::IgnoreVolumeTopology, "S11", 5),
    (Bug::KeepClaimDecisions, "L1", 13),
    (Bug::OverlookEnd, "L4", 0),
    (Bug::ReadOldAnswers, "S6", 33),
    (Bug::CatchUpWithNothing, "S7", 128),
    (Bug::SyncedAtFirstList, "S2", 1),
    (Bug::LeakSlot, "L2", 3),
    (Bug::LoseStop, "L5", 40),
    (Bug::ReleaseInDoubt, "S7", 92),
    (Bug::WakeInThePast, "L6", 0),
    (Bug::OverlookRenewal, "L1", 11),
    (Bug::RepostAtOnce, "S8", 70),
    (Bug::EvictWithoutRecheck, "S14", 78),
    (Bug::IgnoreDomainLimits, "S28", 38),
    (Bug::IgnoreSiblings, "S28", 38),
    (Bug::NeverWait, "S28", 17),
    (Bug::NoHoldForRestart, "S29", 5),
    // These need a run with repair.
    (Bug::EvictBeforeStored, "S17", 241),
    (Bug::EvictOldVersion, "S19", 17),
    (Bug::MoveAnyMember, "S18", 6),
    (Bug::MoveInOutage, "S16", 436),
    (Bug::DisplaceAnyPod, "S18", 10),
    (Bug::DisplaceToNowhere, "S18", 11),
    (Bug::NeverRepair, "L8", 44),
    (Bug::NeverEndMove, "L7", 3),
    (Bug::PreemptQuorum, "S15", 5),
    (Bug::TrustStartingMember, "S15", 54),
    (Bug::ClaimBeforeHold, "S25", 8),
];

/// The faults with which a bug is searched. Among all faults, some bugs need hundreds of seeds.
fn faults_for(bug: Bug) -> &'static str {
    match bug {
        Bug::ServerErrorIsRefusal => "server_error,unavailable",
        _ if Bug::ALL.contains(&bug) => "all",
        _ => "all --repair",
    }
}

/// The first seed from `start` on with which the bug breaks this promise.
fn search(faults: &str, bug: Bug, promise: &str, start: u64) -> Option<u64> {
    let arguments = format!("{faults} --plant {}", bug.name());
    let mut seeds = start..start + SEEDS_MAX;
    while !seeds.is_empty() {
        let violation = &simulate(&arguments, seeds.clone())["violations"][0];
        let seed = violation["seed"].as_u64()?;
        if violation["invariant"] == promise {
            return Some(seed);
        }
        seeds.start = seed + 1;
    }
    None
}

/// Each bug breaks its promise, and the same seed keeps all promises without the bug.
fn check(repair: bool) {
    let bugs = SEARCHED.iter().filter(|(bug, ..)| Bug::ALL.contains(bug) != repair);
    let mut seeds = BTreeSet::new();
    for &(bug, promise, start) in bugs {
        let faults = faults_for(bug);
        let seed = search(faults, bug, promise, start)
            .unwrap_or_else(|| panic!("{bug:?} does not break {promise} in {SEEDS_MAX} seeds"));
        if seed != start {
            println!("a better start: (Bug::{bug:?}, {promise:?}, {seed}),");
        }
        seeds.insert((faults, seed));
    }
    for (faults, seed) in seeds {
        check_holds(faults, seed..seed + 1);
    }
}

#[test]
#[ignore = "needs more time"]
fn each_bug_in_scheduling_is_found() {
    check(false);
}

#[test]
#[ignore = "needs more time"]
fn each_bug_in_repair_is_found() {
    check(true);
}
