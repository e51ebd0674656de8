//! Scores nodes by how much of their resources would be taken.

use crate::framework::Score;
use crate::plugins::floats::{floor, floor_to_integer, to_float};
use crate::plugins::upstream::scored_resources::{
    BLOCK_NODES, BlockBuffer, ResourceSpec, ScoredResource,
};
use crate::plugins::upstream::shape::Shape;
use crate::snapshot::NodeIndex;

/// Floats give exact whole percentages for amounts below 2^46. Such an amount times 100 is below
/// 2^53, so it is an exact float. And if the true percentage, which is at most 100, is below a
/// whole number, it is too far below to be rounded up to that number.
const EXACT_BITS: u32 = 46;
const EXACT: i64 = 1 << EXACT_BITS;

/// The scoring strategy: a rule, and the weighted resources to which it applies.
#[derive(Clone, Debug)]
pub(crate) struct Strategy {
    pub rule: ScoringRule,
    pub resources: Vec<ResourceSpec>,
}

/// How the utilization of a resource is turned into a score.
#[derive(Clone, Debug)]
pub(crate) enum ScoringRule {
    /// The more of the resource is free, the higher the score.
    LeastAllocated,
    /// The more of the resource is requested, the higher the score.
    MostAllocated,
    /// The shape maps utilization to a score. A resource that scores 0 is left out of the mean.
    RequestedToCapacityRatio(Shape),
}

/// Computes the allocation scores of the nodes for one pod.
#[derive(Debug)]
pub(crate) struct AllocationScore<'a> {
    pub rule: &'a ScoringRule,
    pub resources: Vec<ScoredResource<'a>>,
    pub nodes: &'a [NodeIndex],
}

impl Score for AllocationScore<'_> {
    fn score(&self, scores: &mut [i64]) {
        let mut buffer = BlockBuffer::default();
        let blocks = scores.chunks_mut(BLOCK_NODES);
        for (scores, nodes) in blocks.zip(self.nodes.chunks(BLOCK_NODES)) {
            let usual = match self.rule {
                ScoringRule::LeastAllocated => self.score_block(nodes, &mut buffer, scores, left),
                ScoringRule::MostAllocated => self.score_block(nodes, &mut buffer, scores, smaller),
                ScoringRule::RequestedToCapacityRatio(_) => None,
            };
            if usual.is_none() {
                let scores = scores.iter_mut().zip(nodes);
                scores.for_each(|(score, node)| *score = self.score_one(*node));
            }
        }
    }
}

impl AllocationScore<'_> {
    /// The fast path, which scores a block of nodes by `part(requested, capacity)` as a percentage
    /// of the capacity. Returns None if an amount is negative or too large, if a capacity is 0, or
    /// if there is no resource to score.
    fn score_block(
        &self,
        nodes: &[NodeIndex],
        buffer: &mut BlockBuffer,
        scores: &mut [i64],
        part: impl Fn(f64, f64) -> f64,
    ) -> Option<()> {
        let mut sums = [0.0; BLOCK_NODES];
        let mut weights = 0.0;
        for resource in &self.resources {
            let block = resource.read(nodes, EXACT_BITS, buffer)?;
            let weight = resource.weight as f64;
            for (lane, sum) in sums.iter_mut().enumerate() {
                // The addition can wrap only in the unused lanes after the last node.
                let requested = to_float(block.taken[lane].wrapping_add(resource.request));
                let capacity = to_float(block.capacity[lane]);
                *sum += weight * percent(part(requested, capacity), capacity);
            }
            weights += weight;
        }
        if weights == 0.0 {
            return None;
        }
        // Multiply by the inverse of `weights`, which is faster than dividing. The inverse is
        // rounded, so an exact result such as 75 could become 74.999 and then 74. The sums are
        // whole numbers, so adding 0.5 to them prevents this and changes no other result.
        let inverse = 1.0 / weights;
        for lane in 0..scores.len().min(BLOCK_NODES) {
            scores[lane] = floor_to_integer((sums[lane] + 0.5) * inverse);
        }
        Some(())
    }

    /// The slow path, which scores one node and works for amounts of any size.
    fn score_one(&self, node: NodeIndex) -> i64 {
        let mut sum = 0.0;
        let mut weights = 0.0;
        for resource in &self.resources {
            let (capacity, taken) = resource.at(node);
            let requested = taken.saturating_add(resource.request);
            if let Some(share) = self.rule.share(requested, capacity) {
                let weight = resource.weight as f64;
                sum += share * weight;
                weights += weight;
            }
        }
        self.rule.mean(sum, weights)
    }
}

impl ScoringRule {
    /// Returns the score of one resource, or None if the resource is left out of the mean.
    fn share(&self, requested: i64, capacity: i64) -> Option<f64> {
        let part = match self {
            Self::LeastAllocated if requested > capacity => 0,
            Self::LeastAllocated => i128::from(capacity) - i128::from(requested),
            Self::MostAllocated | Self::RequestedToCapacityRatio(_) => {
                i128::from(requested.min(capacity))
            }
        };
        let share = match (i64::try_from(part), capacity) {
            // Skip a resource without a positive capacity. One node that reports a negative amount
            // must not make scheduling fail for all pods.
            (_, ..=0) => return None,
            (Ok(part @ 0..EXACT), 1..EXACT) if part <= capacity => {
                percent(part as f64, capacity as f64)
            }
            _ => (part * 100 / i128::from(capacity)).clamp(0, 100) as f64,
        };
        match self {
            Self::LeastAllocated | Self::MostAllocated => Some(share),
            Self::RequestedToCapacityRatio(shape) => {
                Some(shape.at(share)).filter(|score| *score > 0.0)
            }
        }
    }

    fn mean(&self, sum: f64, weights: f64) -> i64 {
        let mean = sum / weights;
        // If no resource was scored, the mean is NaN, which the cast turns into 0.
        match self {
            Self::RequestedToCapacityRatio(_) => mean.round() as i64,
            Self::LeastAllocated | Self::MostAllocated => mean as i64,
        }
    }
}

/// Returns the free amount, or 0 if more than the capacity is requested.
fn left(requested: f64, capacity: f64) -> f64 {
    larger(capacity - requested, 0.0)
}

/// Returns `part` as a percentage of `whole`, rounded down. Both must be below [`EXACT`].
fn percent(part: f64, whole: f64) -> f64 {
    floor(part * 100.0 / whole)
}

fn smaller(one: f64, other: f64) -> f64 {
    if one < other { one } else { other }
}

fn larger(one: f64, other: f64) -> f64 {
    if one > other { one } else { other }
}
