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
pub fn min_and_max(scores: &[i64]) -> (i64, i64) {
    let first = scores.first().copied().unwrap_or(0);
    scores.iter().fold((first, first), |(min, max), score| (min.min(*score), max.max(*score)))
}

/// DefaultNormalizeScore of kube-scheduler. If no score is above 0, all stay 0, or become 100 in
/// reverse.
fn by_max(scores: &mut [i64], reverse: bool) {
    let (_, max) = min_and_max(scores);
    if max <= 0 {
        if reverse {
            scores.fill(SCORE_MAX);
        }
        return;
    }
    for score in scores {
        let share = SCORE_MAX.saturating_mul(*score) / max;
        *score = if reverse { SCORE_MAX - share } else { share };
    }
}

fn by_range(scores: &mut [i64]) {
    let (min, max) = min_and_max(scores);
    // Most ranges are small, and 128 bits are slow to divide.
    if let Some(range) = max.checked_sub(min).filter(|range| *range <= i64::MAX / SCORE_MAX) {
        scores.iter_mut().for_each(|score| *score = SCORE_MAX * (*score - min) / range.max(1));
        return;
    }

    let range = i128::from(max) - i128::from(min);
    for score in scores {
        let above = i128::from(*score) - i128::from(min);
        *score = i64::try_from(i128::from(SCORE_MAX) * above / range).unwrap_or(0);
    }
}
