//! Scores a node by how balanced its resource usage is with the pod, compared to without it.
//!
//! The float operations are those of kube-scheduler, in the same order, because the last bit can
//! decide whether a score is 71 or 72.

use crate::framework::Score;
use crate::plugins::floats::{PLAIN_BITS, floor_to_integer, to_float};
use crate::plugins::upstream::scored_resources::{BLOCK_NODES, Block, BlockBuffer, ScoredResource};
use crate::snapshot::NodeIndex;

/// The fast path needs amounts below 2^51, so that the sum of two is still small enough for
/// `to_float`.
const ADDABLE_BITS: u32 = PLAIN_BITS - 1;

/// Computes the balance scores of the nodes for one pod.
#[derive(Debug)]
pub(crate) struct BalanceScore<'a> {
    pub resources: Vec<ScoredResource<'a>>,
    pub nodes: &'a [NodeIndex],
}

impl Score for BalanceScore<'_> {
    fn score(&self, scores: &mut [i64]) {
        let mut buffers = [BlockBuffer::default(), BlockBuffer::default()];
        let mut fractions = Vec::with_capacity(self.resources.len());
        let chunks = scores.chunks_mut(BLOCK_NODES);
        for (scores, nodes) in chunks.zip(self.nodes.chunks(BLOCK_NODES)) {
            if self.score_pairs(nodes, &mut buffers, scores).is_some() {
                continue;
            }
            for (score, node) in scores.iter_mut().zip(nodes) {
                let with = self.evenness(*node, true, &mut fractions);
                let without = self.evenness(*node, false, &mut fractions);
                *score = 50 + (50 + with - without) / 2;
            }
        }
    }
}

impl BalanceScore<'_> {
    /// Returns how balanced the node's resource usage is: 100 if the same share of each resource is
    /// requested. If `with` is true, the pod's requests are included.
    fn evenness(&self, node: NodeIndex, with: bool, fractions: &mut Vec<f64>) -> i64 {
        fractions.clear();
        for resource in &self.resources {
            let (capacity, taken) = resource.at(node);
            // Skip a resource without a positive capacity. One node that reports a negative amount
            // must not make scheduling fail for all pods.
            if capacity > 0 {
                let request = if with { resource.request } else { 0 };
                let requested = taken.saturating_add(request).max(0);
                fractions.push(fraction(requested as f64, capacity as f64));
            }
        }
        let deviation = match **fractions {
            [] | [_] => 0.0,
            [one, other] => half_distance(one, other),
            ref many => {
                let count = many.len() as f64;
                let mean = many.iter().fold(0.0, |sum, one| sum + one) / count;
                let squares = many.iter().map(|one| (one - mean) * (one - mean));
                (squares.fold(0.0, |sum, square| sum + square) / count).sqrt()
            }
        };
        ((1.0 - deviation) * 100.0) as i64
    }

    /// The fast path for the usual case: two resources that all `nodes` offer, in amounts that are
    /// neither negative nor huge. Writes the results to `scores`. Returns None in any other case,
    /// and the caller then scores each node separately.
    fn score_pairs(
        &self,
        nodes: &[NodeIndex],
        [first, second]: &mut [BlockBuffer; 2],
        scores: &mut [i64],
    ) -> Option<()> {
        let [one, other] = &*self.resources else {
            return None;
        };
        let blocks =
            (one.read(nodes, ADDABLE_BITS, first)?, other.read(nodes, ADDABLE_BITS, second)?);
        let evenness = |lane: usize, one: i64, other: i64| {
            let share = |block: Block<'_>, request: i64| {
                let requested = block.taken[lane].wrapping_add(request);
                fraction(to_float(requested), to_float(block.capacity[lane]))
            };
            let deviation = half_distance(share(blocks.0, one), share(blocks.1, other));
            floor_to_integer((1.0 - deviation) * 100.0)
        };
        let mut lanes = [0; BLOCK_NODES];
        for (lane, score) in lanes.iter_mut().enumerate() {
            let gain = evenness(lane, one.request, other.request) - evenness(lane, 0, 0);
            // Evenness is between 50 and 100, so `50 + gain` is never negative and a shift can
            // halve it.
            *score = 50 + ((50 + gain).cast_unsigned() >> 1).cast_signed();
        }
        scores.copy_from_slice(lanes.get(..scores.len())?);
        Some(())
    }
}

fn fraction(requested: f64, capacity: f64) -> f64 {
    let fraction = requested / capacity;
    if fraction > 1.0 { 1.0 } else { fraction }
}

/// The standard deviation of two numbers.
fn half_distance(one: f64, other: f64) -> f64 {
    ((one - other) / 2.0).abs()
}
