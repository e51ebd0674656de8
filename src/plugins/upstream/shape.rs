//! A *shape*: a function from utilization to score, defined by points in a plugin's arguments.

use serde::Deserialize;

use crate::framework::ArgsError;

/// One point of the function from utilization in per cent to a score from 0 to 10.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct ShapePoint {
    pub utilization: i32,
    pub score: i32,
}

/// Scores from 0 to 100 for a utilization from 0 to 100 per cent.
#[derive(Clone, Debug)]
pub(crate) struct Shape {
    scores: Vec<f64>,
}

/// The best score that a point of the shape can give.
const SHAPE_SCORE_MAX: i32 = 10;

impl Shape {
    /// Connects the points with straight lines. The function is constant before the first point and
    /// after the last.
    pub(crate) fn new(points: &[ShapePoint]) -> Self {
        // Points have scores from 0 to 10, but plugins score from 0 to 100.
        let points: Vec<(i32, i32)> = points
            .iter()
            .map(|point| (point.utilization, point.score.saturating_mul(10)))
            .collect();
        let at = |utilization: i32| {
            let right = points.iter().position(|(end, _)| utilization <= *end);
            match right {
                None => points.last().map_or(0, |(_, score)| *score),
                Some(0) => points[0].1,
                Some(right) => {
                    let (start, low) = points[right - 1];
                    let (end, high) = points[right];
                    low + (high - low) * (utilization - start) / (end - start)
                }
            }
        };
        let scores = (0..=100).map(|utilization| f64::from(at(utilization)));
        Self { scores: scores.collect() }
    }

    pub(crate) fn at(&self, utilization: f64) -> f64 {
        // The cast turns a negative utilization into 0, which has the same score.
        let place = utilization as usize;
        let last = self.scores.last();
        self.scores.get(place).or(last).copied().unwrap_or(0.0)
    }
}

/// Checks that there is at least one point, that utilization increases from point to point, and
/// that all values are in range. `field` is the name of the list in error messages.
pub(crate) fn validate_shape(points: &[ShapePoint], field: &str) -> Result<(), ArgsError> {
    if points.is_empty() {
        return Err(invalid(field.to_owned(), "[]", "one point or more"));
    }
    let mut last = None;
    for (index, ShapePoint { utilization, score }) in points.iter().enumerate() {
        let check = |name: &str, value: &i32, valid: bool, expected: &str| {
            let field = format!("{field}[{index}].{name}");
            valid.then_some(()).ok_or_else(|| invalid(field, &value.to_string(), expected))
        };
        let in_range = (0..=100).contains(utilization);
        check("utilization", utilization, in_range, "a number from 0 to 100")?;
        let in_range = (0..=SHAPE_SCORE_MAX).contains(score);
        check("score", score, in_range, "a number from 0 to 10")?;
        let ascends = last.is_none_or(|last| last < *utilization);
        check("utilization", utilization, ascends, "more than the point before")?;
        last = Some(*utilization);
    }
    Ok(())
}

fn invalid(field: String, value: &str, expected: &str) -> ArgsError {
    ArgsError::Invalid { field, value: value.to_owned(), expected: expected.to_owned() }
}
