//! Runs one seed from start to end, and collects its outcome.

use super::outcome::RunOutcome;
use super::plan::{RunPlan, Scope};
use super::timed;
use super::world::{Setup, World};
use crate::framework::ProfileError;

/// Runs a seed. With `traced`, the outcome includes a trace of the run.
///
/// Some seeds with the tenant fault also get a timed run, which measures the delays of other pods
/// (T1). If the tenant is the only fault, the timed run comes first, so that a rerun with only that
/// fault reproduces its violation.
pub(crate) fn run(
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

/// Runs the ordinary simulation of a seed: the faults, the recovery, and the final checks.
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
    world.checker.checks.count_if("R3", setup.has_extender());
    if let Some(text) = world.replay_difference.get() {
        world.checker.report("R3", text.clone(), &[]);
    }
    // S27 is reported last, so that a run which also breaks another promise reports that one.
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
        checks: world.checker.checks,
        meetings: world.observer.meetings,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::resolve;
    use crate::faults::fault::{FaultSet, Injected};
    use crate::plugins::registry;
    use crate::testing::one_in;

    /// Asserts that no seed breaks a promise, and returns how often each fault occurred.
    /// `tests/it/faults` has longer runs.
    fn check_holds(seeds: u64, scope: &Scope) -> Injected {
        let registry = registry();
        let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
        let setup = Setup { configuration: &configuration, registry: &registry };
        let mut injected = Injected::default();
        for seed in one_in(5).of(0..seeds) {
            let outcome = run(setup, seed, scope, false).unwrap();
            assert_eq!(outcome.broken, None, "seed {seed}, faults {}", outcome.faults);
            injected.add(&outcome.injected);
        }
        injected
    }

    #[test]
    #[ignore = "needs many seeds"]
    fn without_faults_every_promise_holds() {
        let scope = Scope { faults: FaultSet::NONE, ..Scope::default() };
        assert_eq!(check_holds(20, &scope), Injected::default());
    }

    #[test]
    #[ignore = "needs many seeds"]
    fn without_holds_every_promise_is_kept() {
        let scope = Scope { faults: FaultSet::all(), without_holds: true, ..Scope::default() };
        assert_ne!(check_holds(8, &scope), Injected::default());
    }
}
