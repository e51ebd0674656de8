//! One seed from start to end, and what is told of it.

#[cfg(test)]
mod planted_bugs;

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
    use crate::faults::{FAULTS, RepairCounts};
    use crate::plugins::registry;

    /// Seeds that are run with all faults, in about a second.
    const SEEDS: u64 = 120;
    /// The same for runs with repair.
    const SEEDS_WITH_REPAIR: u64 = 40;

    pub(super) fn run_seed(seed: u64, scope: &Scope) -> RunOutcome {
        let registry = registry();
        let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
        let setup = Setup { configuration: &configuration, registry: &registry };
        run(setup, seed, scope, false).unwrap()
    }

    fn run_seeds(seeds: impl Iterator<Item = u64>, faults: FaultSet) -> Vec<(u64, RunOutcome)> {
        let scope = Scope { faults, ..Scope::default() };
        seeds.map(|seed| (seed, run_seed(seed, &scope))).collect()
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
    #[ignore = "needs an optimized build"]
    fn with_all_faults_every_promise_holds_and_every_fault_strikes() {
        let injected = check_holds(0..SEEDS, FaultSet::all());
        for (name, times) in injected.iter() {
            assert!(times > 0, "{name} never struck");
        }
    }

    #[test]
    #[ignore = "needs an optimized build"]
    fn with_repair_every_promise_holds_and_moves_reach_each_step() {
        let scope = Scope { faults: FaultSet::all(), repair: true, ..Scope::default() };
        let mut counts = RepairCounts::default();
        for seed in 0..SEEDS_WITH_REPAIR {
            let outcome = run_seed(seed, &scope);
            assert_eq!(outcome.broken, None, "seed {seed}, faults {}", outcome.faults);
            counts.add(&outcome.repair);
        }

        let RepairCounts { succeeded, cancelled, proposed, fences, placeholders, .. } = counts;
        let removed = [counts.members_evicted, counts.members_preempted, counts.stateless_evicted];
        assert!(!removed.contains(&0), "{counts:?}");
        assert!(counts.holds > 0 && counts.preemptions_stopped > 0, "{counts:?}");
        assert!(![succeeded, cancelled, proposed, fences, placeholders].contains(&0), "{counts:?}");
    }

    #[test]
    #[ignore = "needs an optimized build"]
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
    #[ignore = "needs an optimized build"]
    fn the_same_seed_gives_the_same_run() {
        let hashes = || {
            let outcomes = run_seeds(0..10, FaultSet::all());
            outcomes.into_iter().map(|(_, outcome)| outcome.hash).collect::<Vec<_>>()
        };
        let first = hashes();
        assert_eq!(first, hashes());
        assert_ne!(first[0], first[1]);
    }

    /// In this run, a member has room after a preemption, while a safer zone is full.
    #[test]
    #[ignore = "needs an optimized build"]
    fn a_member_takes_the_room_that_was_made_for_it() {
        let scope = Scope { faults: FaultSet::all(), repair: true, ..Scope::default() };
        assert_eq!(run_seed(18606, &scope).broken, None);
    }

    /// In this run, a better host has room, but the filters would not send the member there.
    #[test]
    #[ignore = "needs an optimized build"]
    fn repair_passes_over_a_target_that_the_member_would_not_take() {
        let scope = Scope { faults: FaultSet::NONE, repair: true, ..Scope::default() };
        assert_eq!(run_seed(16214, &scope).broken, None);
    }

    /// In this run, two groups of one database each ask for another move.
    #[test]
    #[ignore = "needs an optimized build"]
    fn proposals_for_the_same_members_do_not_replace_each_other() {
        let scope = Scope { faults: "clock".parse().unwrap(), repair: true, ..Scope::default() };
        assert_eq!(run_seed(652, &scope).broken, None);
    }
}
