//! Lets the gate play a part of the cases of a slow law, and `.ci/test` all of them.

/// The gate plays one case in so many. A prime, because generators derive properties such as an
/// outage from the remainders of a seed.
const ONE_IN: usize = 11;

fn step() -> usize {
    if std::env::var_os("QUORATE_ALL_SEEDS").is_some() { 1 } else { ONE_IN }
}

/// The seeds or dumps of this run. Mark the test with the reason "needs many seeds".
pub fn sample<T>(cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    cases.into_iter().step_by(step())
}

/// How much of a count that holds for all cases is left for the sample.
pub fn share(count: usize) -> usize {
    count / step()
}
