//! Lets the gate play a part of the cases of a slow law, and `.ci/test` all of them.

/// The cases of a law that this run plays. Ignore the test with the reason "needs many seeds".
#[derive(Clone, Copy, Debug)]
pub struct Sample {
    step: usize,
}

/// The gate plays one case in so many. Choose a prime, because generators derive properties such as
/// an outage from the remainders of a seed.
pub fn one_in(count: usize) -> Sample {
    let plays_all = std::env::var_os("QUORATE_ALL_SEEDS").is_some();
    Sample { step: if plays_all { 1 } else { count } }
}

impl Sample {
    /// The seeds or dumps to play.
    pub fn of<T>(self, cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
        cases.into_iter().step_by(self.step)
    }

    /// What is left of a count for all cases, such as the number of seeds or a lower limit.
    pub fn share(self, count: usize) -> usize {
        count / self.step
    }
}
