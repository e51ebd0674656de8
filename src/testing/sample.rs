//! Lets the gate play a part of the cases of a slow law, and longer runs more or all of them.

/// The cases of a law that this run plays. Ignore the test with the reason "needs many seeds".
#[derive(Clone, Copy, Debug)]
pub struct Sample {
    played: usize,
    out_of: usize,
}

/// The gate plays one case in so many, and `QUORATE_SAMPLES` raises that one. Choose a prime,
/// because generators derive properties such as an outage from the remainders of a seed.
pub fn one_in(count: usize) -> Sample {
    let wanted = std::env::var("QUORATE_SAMPLES").ok().and_then(|text| text.parse().ok());
    Sample { played: wanted.unwrap_or(1).clamp(1, count), out_of: count }
}

impl Sample {
    /// The seeds or dumps to play.
    pub fn of<T>(self, cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
        let numbered = cases.into_iter().enumerate();
        numbered.filter(move |(at, _)| at % self.out_of < self.played).map(|(_, case)| case)
    }

    /// What is left of a count for all cases, such as the number of seeds or a lower limit.
    pub fn share(self, count: usize) -> usize {
        count * self.played / self.out_of
    }
}
