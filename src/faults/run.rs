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
        faults if scope.repair || setup.has_extender() || !timed::is_timed(seed, faults) => {
            ordinary()
        }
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
    if let Some(text) = world.replay_difference.get() {
        world.checker.report("R3", text.clone(), &[]);
    }
    // This comes last, so that a run which also does harm reports the harm.
    if let Some(text) = world.stray_entry.take() {
        world.checker.report("S27", text, &[]);
    }
    Ok(RunOutcome {
        faults,
        injected: world.injected,
        repair: world.checker.repair.counts,
        broken: world.checker.broken.clone(),
        extender: world.extender.take().map(|model| model.counts).unwrap_or_default(),
        hash: world.hash(),
        trace: world.trace(),
        meetings: world.observer.meetings,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::resolve;
    use crate::faults::fault::{FaultSet, Injected};
    use crate::plugins::registry;

    /// No promise is broken; returns how often faults struck. `tests/it/faults` has longer runs.
    fn check_holds(seeds: u64, scope: &Scope) -> Injected {
        let registry = registry();
        let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
        let setup = Setup { configuration: &configuration, registry: &registry };
        let mut injected = Injected::default();
        for seed in 0..seeds {
            let outcome = run(setup, seed, scope, false).unwrap();
            assert_eq!(outcome.broken, None, "seed {seed}, faults {}", outcome.faults);
            injected.add(&outcome.injected);
        }
        injected
    }

    #[test]
    #[ignore = "needs a minute"]
    fn without_faults_every_promise_holds() {
        let scope = Scope { faults: FaultSet::NONE, ..Scope::default() };
        assert_eq!(check_holds(20, &scope), Injected::default());
    }

    #[test]
    #[ignore = "needs a minute"]
    fn without_holds_every_promise_is_kept() {
        let scope = Scope { faults: FaultSet::all(), without_holds: true, ..Scope::default() };
        assert_ne!(check_holds(8, &scope), Injected::default());
    }
}
