//! One seed from start to end, and what is told of it.

use super::outcome::RunOutcome;
use super::plan::{RunPlan, Scope};
use super::timed;
use super::world::{Setup, World};
use crate::framework::ProfileError;

/// Runs a seed, and times others beside a tenant where that is in scope. It comes first where there
/// is nothing else, so that what it finds is found again.
pub fn run(
    setup: Setup<'_>,
    seed: u64,
    scope: &Scope,
    traced: bool,
) -> Result<RunOutcome, ProfileError> {
    let timed = || timed::run(setup, seed, scope, traced);
    let ordinary = || play(setup, seed, scope, traced);
    match scope.faults {
        faults if scope.repair || !timed::is_timed(seed, faults) => ordinary(),
        timed::ALONE => timed()?.then(ordinary),
        _ => ordinary()?.then(timed),
    }
}

/// Faults, their end, and what comes after it.
fn play(
    setup: Setup<'_>,
    seed: u64,
    scope: &Scope,
    traced: bool,
) -> Result<RunOutcome, ProfileError> {
    let plan = RunPlan::new(seed, scope);
    let faults = plan.faults;
    let mut world = World::new(setup, plan, traced)?;
    world.run()?;
    Ok(RunOutcome {
        faults,
        injected: world.injected,
        repair: world.checker.repair.counts,
        broken: world.checker.broken.clone(),
        hash: world.hash(),
        trace: world.trace(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::resolve;
    use crate::faults::fault::{FaultSet, Injected};
    use crate::faults::{FAULTS, Fault};
    use crate::planted::{Bug, plant};
    use crate::plugins::registry;

    /// Seeds that are run with all faults, in about a second.
    const SEEDS: u64 = 120;
    /// Seeds within which a planted bug has to be found.
    const SEEDS_TO_FIND: u64 = 100;

    fn run_seeds(seeds: impl Iterator<Item = u64>, faults: FaultSet) -> Vec<(u64, RunOutcome)> {
        let registry = registry();
        let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
        let setup = Setup { configuration: &configuration, registry: &registry };
        let scope = Scope { faults, ..Scope::default() };
        seeds.map(|seed| (seed, run(setup, seed, &scope, false).unwrap())).collect()
    }

    /// No promise is broken; returns how often faults struck.
    fn check_holds(seeds: impl Iterator<Item = u64>, faults: FaultSet) -> Injected {
        let mut injected = Injected::default();
        for (seed, outcome) in run_seeds(seeds, faults) {
            assert_eq!(outcome.broken, None, "seed {seed}, faults {}", outcome.faults);
            injected.add(&outcome.injected);
        }
        injected
    }

    #[test]
    fn without_faults_every_promise_holds() {
        assert_eq!(check_holds(0..20, FaultSet::NONE), Injected::default());
    }

    #[test]
    fn with_all_faults_every_promise_holds_and_every_fault_strikes() {
        let injected = check_holds(0..SEEDS, FaultSet::all());
        for (name, times) in injected.iter() {
            assert!(times > 0, "{name} never struck");
        }
    }

    #[test]
    fn seeds_that_found_a_bug_hold() {
        // What they found, in this order: an answer brought back a pod that was gone (three seeds);
        // a binding was posted again in spite of a 429; one was posted again by a process that had
        // stood still, on an old picture; room that was set aside for a pod which another scheduler
        // bound elsewhere woke nobody (two); a 429 was overlooked where nobody waited for the
        // answer any more (two); the checker looked while a write was on its way to the cache; a
        // node that had been away was still set aside for a pod that does not fit there; a pod was
        // evicted although the room had just become free; one was evicted from a node that it had
        // never reached; a node changed so that evictions would help, which woke nobody.
        let seeds = [21, 28, 33, 12, 0, 1178, 1956, 1585, 5390, 1695, 1522, 574, 1846, 1224];
        check_holds(seeds.into_iter(), FaultSet::all().without(Fault::Tenant));
        // Beside a tenant: a pod was not bound, and kept another node that had been nominated for
        // it; a pod was evicted although somebody else had taken the disk that the other pod
        // needed; a claim was assigned again after the driver had reported less storage; a pod got
        // storage late that the driver had long had time to report; nobody else was evicted after
        // three webhooks had refused evictions.
        check_holds([11126, 4590, 5537, 9837, 20235].into_iter(), FaultSet::all());
    }

    #[test]
    fn each_fault_strikes_alone_and_no_other_with_it() {
        for (fault, name, _) in FAULTS {
            let injected = check_holds(0..12, FaultSet::NONE.with(fault));
            for (other, times) in injected.iter() {
                assert!(other == name || times == 0, "{other} struck with {name}");
                assert!(other != name || times > 0, "{name} never struck");
            }
        }
    }

    #[test]
    fn the_same_seed_gives_the_same_run() {
        let hashes = || {
            let outcomes = run_seeds(0..10, FaultSet::all());
            outcomes.into_iter().map(|(_, outcome)| outcome.hash).collect::<Vec<_>>()
        };
        let first = hashes();
        assert_eq!(first, hashes());
        assert_ne!(first[0], first[1]);
    }

    #[test]
    fn bugs_that_let_a_tenant_delay_others_are_found() {
        for bug in [Bug::ShareNothing, Bug::TrustNominations] {
            plant(Some(bug));
            let found = (0..SEEDS_TO_FIND).find_map(|seed| {
                let (_, outcome) = run_seeds(seed..seed + 1, timed::ALONE).remove(0);
                outcome.broken
            });
            plant(None);
            assert_eq!(found.map(|broken| broken.invariant), Some("T1"), "{}", bug.name());
        }
    }

    #[test]
    fn planted_bugs_are_found() {
        let bugs = [
            (Bug::ForgetOnTimeout, "S"),
            (Bug::SkipFence, "S"),
            (Bug::AssumeNothing, "S"),
            (Bug::DropDelete, ""),
            (Bug::IgnoreGates, "S5"),
            (Bug::SleepThroughEvents, "T1"),
            (Bug::ListKeepsTheDead, "S9"),
            (Bug::SendLate, "S6"),
            (Bug::HastyAudit, "S9"),
            (Bug::EvictTwice, "S14"),
        ];
        for (bug, invariant) in bugs {
            plant(Some(bug));
            let found = (0..SEEDS_TO_FIND).find_map(|seed| {
                let (_, outcome) = run_seeds(seed..seed + 1, FaultSet::all()).remove(0);
                outcome.broken
            });
            plant(None);
            let broken = found.map(|broken| broken.invariant).unwrap_or_default();
            assert!(!broken.is_empty(), "{} was not found", bug.name());
            assert!(broken.starts_with(invariant), "{} broke {broken}", bug.name());
        }
    }
}
