//! ClaimsFit: prefers the nodes on which all new volumes of a pod fit together.

#[cfg(test)]
mod tests;

use super::storage::{free_storage, new_volumes};
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{Instance, Prepared, Registration, SCORE_MAX, Score, SetPlugin};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

pub const NAME: &str = "ClaimsFit";

pub const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "prefers nodes on which all new volumes of a pod fit together",
    points: &[Point::Score],
    weight: 10,
    base: Base::Database,
    build: |args| topology_memo::of_args(args).map(|_| Instance::of_set(ClaimsFit)),
};

#[derive(Debug)]
pub struct ClaimsFit;

struct EnoughStorage<'a> {
    /// The nodes with too little storage for the sum of the claims.
    short: NodeSet,
    nodes: &'a [NodeIndex],
}

impl SetPlugin for ClaimsFit {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let mut short = NodeSet::default();
        // The filter of VolumeBinding has checked each claim alone.
        for volumes in new_volumes(pod, view).iter().filter(|volumes| volumes.count > 1) {
            let mut too_little = NodeSet::default();
            let mut enough = NodeSet::default();
            for free in free_storage(volumes.class, view) {
                let set = if free.bytes < volumes.bytes { &mut too_little } else { &mut enough };
                free.nodes.into_iter().for_each(|node| set.insert(node));
            }
            too_little.difference_with(&enough);
            short.union_with(&too_little);
        }
        if short.is_empty() {
            Prepared::Skip
        } else {
            Prepared::score(EnoughStorage { short, nodes })
        }
    }
}

impl Score for EnoughStorage<'_> {
    fn score(&self, scores: &mut [i64]) {
        for (node, score) in self.nodes.iter().zip(scores) {
            *score = if self.short.contains(*node) { 0 } else { SCORE_MAX };
        }
    }
}
