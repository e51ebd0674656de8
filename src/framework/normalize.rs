//! The usual ways to scale scores to a range from 0 to 100.

use super::plugin::SCORE_MAX;

/// How to scale scores to a range from 0 to 100.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Normalize {
    /// They already have this range.
    None,
    /// The highest score becomes 100, and 0 stays 0.
    Max,
    /// The highest score becomes 0, and 0 becomes 100.
    Reverse,
    /// The lowest score becomes 0, and the highest becomes 100.
    MinMax,
}

impl Normalize {
    pub fn apply(self, scores: &mut [i64]) {
        match self {
            Self::None => {}
            Self::Max => by_max(scores, false),
            Self::Reverse => by_max(scores, true),
            Self::MinMax => by_range(scores),
        }
    }
}

/// The lowest and the highest score; both are 0 if there are no scores.
pub(crate) fn min_and_max(scores: &[i64]) -> (i64, i64) {
    let first = scores.first().copied().unwrap_or(0);
    scores.iter().fold((first, first), |(min, max), score| (min.min(*score), max.max(*score)))
}

/// Replaces each score by the result of `scale`, which usually divides. Thousands of nodes have
/// only a few different scores, so the results for `min..=max` are computed once.
pub(crate) fn rescale(scores: &mut [i64], min: i64, max: i64, scale: impl Fn(i64) -> i64) {
    let table: Vec<i64> = (min..=max).take(scores.len() / 4).map(&scale).collect();
    for score in scores {
        let position = usize::try_from(score.wrapping_sub(min)).unwrap_or(usize::MAX);
        *score = table.get(position).copied().unwrap_or_else(|| scale(*score));
    }
}

/// DefaultNormalizeScore of kube-scheduler. If no score is above 0, all stay 0, or become 100 in
/// reverse.
fn by_max(scores: &mut [i64], reverse: bool) {
    let (min, max) = min_and_max(scores);
    if max <= 0 {
        if reverse {
            scores.fill(SCORE_MAX);
        }
        return;
    }
    rescale(scores, min, max, |score| {
        let share = SCORE_MAX.saturating_mul(score) / max;
        if reverse { SCORE_MAX - share } else { share }
    });
}

fn by_range(scores: &mut [i64]) {
    let (min, max) = min_and_max(scores);
    // Most ranges are small, and 128 bits are slow to divide.
    if let Some(range) = max.checked_sub(min).filter(|range| *range <= i64::MAX / SCORE_MAX) {
        return rescale(scores, min, max, |score| SCORE_MAX * (score - min) / range.max(1));
    }

    let range = i128::from(max) - i128::from(min);
    for score in scores {
        let above = i128::from(*score) - i128::from(min);
        *score = i64::try_from(i128::from(SCORE_MAX) * above / range).unwrap_or(0);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_table_gives_the_results_of_the_function(
            scores in prop::collection::vec(prop_oneof![9 => -5..20_i64, 1 => any::<i64>()], 0..99),
            min in prop_oneof![-5..5_i64, Just(i64::MAX), Just(i64::MIN)],
            max in prop_oneof![0..20_i64, Just(i64::MAX)],
        ) {
            let expected: Vec<i64> = scores.iter().map(|score| score / 3).collect();
            let mut scaled = scores;
            rescale(&mut scaled, min, max, |score| score / 3);
            prop_assert_eq!(scaled, expected);
        }
    }
}
