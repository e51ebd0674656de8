//! Scores nodes by how much of their storage would be used.

use super::plan::{VolumePlan, VolumePlanner};
use crate::framework::Score;
use crate::model::{Quantity, Str};
use crate::plugins::upstream::shape::Shape;
use crate::snapshot::NodeIndex;
use crate::snapshot::volumes::FreeCapacity;

pub(super) struct StorageScore<'a> {
    pub(super) planner: VolumePlanner<'a>,
    pub(super) shape: &'a Shape,
    pub(super) nodes: &'a [NodeIndex],
}

/// The requested bytes and the capacity of one StorageClass on a node.
struct OfClass<'a> {
    class: &'a Str,
    requested: i64,
    capacity: i64,
}

impl Score for StorageScore<'_> {
    fn score(&self, scores: &mut [i64]) {
        let scores = scores.iter_mut().zip(self.nodes);
        if !self.planner.only_provisions() {
            // Only nodes that have passed the filters are scored, so each of them has a plan.
            let of_plan = |plan: VolumePlan<'_>| self.mean(&self.by_class(&plan));
            return scores.for_each(|(score, node)| {
                *score = self.planner.plan(*node).map_or(0, of_plan);
            });
        }

        // Read the free storage directly. Computing a whole plan for each of thousands of nodes
        // would take longer than all other scores.
        let claims = self.planner.counted_claims();
        let mut classes = Vec::new();
        for (score, node) in scores {
            classes.clear();
            for (class, room) in &claims {
                add_new_volume(&mut classes, class, room.size, room.find(*node).ok().flatten());
            }
            *score = self.mean(&classes);
        }
    }

    fn same_for_all(&self) -> Option<i64> {
        (self.planner.only_provisions() && self.planner.counted_claims().is_empty()).then_some(0)
    }
}

impl StorageScore<'_> {
    /// Adds up the requests and capacities of each StorageClass. If the plan binds any existing
    /// volumes, only these are counted. Otherwise the volumes to be provisioned are.
    fn by_class<'p>(&self, plan: &VolumePlan<'p>) -> Vec<OfClass<'p>> {
        let mut classes: Vec<OfClass<'p>> = Vec::new();
        if plan.bindings.is_empty() {
            for (claim, free) in &plan.provisions {
                add_new_volume(&mut classes, &claim.class, size(claim.size.as_ref()), *free);
            }
        }
        for (claim, volume) in &plan.bindings {
            let one = of_class(&mut classes, &volume.class);
            one.requested = one.requested.saturating_add(size(claim.size.as_ref()));
            one.capacity = one.capacity.saturating_add(volume.size.value());
        }
        classes
    }

    fn mean(&self, classes: &[OfClass<'_>]) -> i64 {
        if classes.is_empty() {
            return 0;
        }
        let sum: f64 = classes.iter().map(|one| self.shape.at(utilization(one))).sum();
        (sum / classes.len() as f64 + 0.5) as i64
    }
}

fn add_new_volume<'p>(
    classes: &mut Vec<OfClass<'p>>,
    class: &'p Str,
    size: i64,
    free: Option<FreeCapacity<'_>>,
) {
    let Some(bytes) = free.and_then(|free| free.bytes) else { return };
    let sums = of_class(classes, class);
    sums.requested = sums.requested.saturating_add(size);
    // All new volumes of a class share the same free storage, so the capacity is overwritten, not
    // added up.
    sums.capacity = bytes;
}

fn of_class<'c, 'p>(classes: &'c mut Vec<OfClass<'p>>, class: &'p Str) -> &'c mut OfClass<'p> {
    let position = classes.iter().position(|one| one.class == class).unwrap_or_else(|| {
        classes.push(OfClass { class, requested: 0, capacity: 0 });
        classes.len() - 1
    });
    &mut classes[position]
}

/// Returns the requested share of the capacity in percent, rounded down. Returns 100 if the
/// capacity is 0 or is exceeded.
fn utilization(of: &OfClass<'_>) -> f64 {
    if of.capacity == 0 || of.requested > of.capacity {
        return 100.0;
    }
    match of.requested.checked_mul(100) {
        Some(hundredfold) => (hundredfold / of.capacity) as f64,
        // Use 128 bits only on overflow, because their division is slow.
        None => (i128::from(of.requested) * 100 / i128::from(of.capacity)) as f64,
    }
}

fn size(size: Option<&Quantity>) -> i64 {
    size.map_or(0, Quantity::value)
}
