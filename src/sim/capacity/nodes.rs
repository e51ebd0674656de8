//! Searches for the nodes to add. All pools grow by what is missing, while that helps. Then each
//! shrinks as far as the result allows, until no node can be left out.
//!
//! Each step is a simulation from the start. Adding nodes to a cluster that the first copies have
//! filled would be cheaper, but asks for too many: three full hosts need three more for one more
//! etcd, while a single host that is there from the start makes room for it.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::pools::Pool;
use super::trial::{NamedDomain, Obstacle, Rank, Shortfall};
use crate::api::Objects;
use crate::model::Str;
use crate::sim::error::SimulationError;

/// Each pool grows by so many nodes first. One alone may not show that more would help.
const FIRST_STEP: usize = 4;
/// The growth ends beyond this number of new nodes.
const NODES_MAX: usize = 20_000;
/// An estimate from few nodes is rough, so one step multiplies the pools by at most this. It is
/// also the part of a pool by which the result is assumed to be off.
const FACTOR: usize = 8;

/// The nodes to add, and the result of a simulation with them.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct NodePlan {
    pub add: Vec<NewNodes>,
    /// Whether all pods have a node, and no single failure stops their databases. None if that
    /// rests on something unknown.
    pub is_safe: Option<bool>,
    /// The copies of a database for which no new node makes room.
    pub copies_left: usize,
    /// The pods that no new node helps. Of the copies that are left, only the first one counts.
    pub pending: usize,
    /// The first of these pods, and why no node takes it.
    pub first_pending: Option<String>,
    pub refusal: Option<String>,
    pub obstacle: Option<Obstacle>,
    pub stopped_by: Option<NamedDomain>,
    /// What is not known about the databases, a clause each.
    pub unknown: BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct NewNodes {
    pub pool: Str,
    pub zone: Str,
    /// The node of which they are copies.
    pub like: Str,
    pub count: usize,
}

/// The number of new nodes in each pool.
type Counts = Vec<usize>;
type Outcome = Result<Shortfall, SimulationError>;

struct Search<'a, F> {
    cluster: &'a Objects,
    pools: &'a [Pool<'a>],
    simulate: F,
    known: BTreeMap<Counts, Step>,
}

/// The result of one simulation.
#[derive(Clone)]
struct Step {
    shortfall: Shortfall,
    /// For each pool, whether a pod has got one of its new nodes.
    is_used: Vec<bool>,
    /// The used pools differ in the size of their nodes. The search then takes wider steps: large
    /// nodes can only replace small ones while there are more of them than needed.
    is_mixed: bool,
}

impl NodePlan {
    /// `simulate` may stop as soon as its result is worse than the given rank.
    pub(super) fn search(
        cluster: &Objects,
        pools: &[Pool<'_>],
        simulate: impl Fn(Objects, Option<Rank>) -> Outcome,
    ) -> Result<Self, SimulationError> {
        let mut search = Search { cluster, pools, simulate, known: BTreeMap::new() };
        let plenty = search.grow()?;
        let counts = search.shrink(plenty)?;
        let shortfall = search.step(&counts, None)?.shortfall;
        let add = pools.iter().zip(counts).filter(|(_, count)| *count > 0).map(|(pool, count)| {
            let like = pool.template.metadata.name.clone();
            NewNodes { pool: pool.name.clone(), zone: pool.zone.clone(), like, count }
        });
        let mut add: Vec<_> = add.collect();
        add.sort();
        Ok(Self {
            add,
            is_safe: Some(shortfall.is_none()).filter(|it| !it || shortfall.unknown.is_empty()),
            copies_left: shortfall.copies_left,
            pending: shortfall.pending,
            first_pending: shortfall.first_pending,
            refusal: shortfall.refusal,
            obstacle: shortfall.obstacle,
            stopped_by: shortfall.stopped_by,
            unknown: shortfall.unknown,
        })
    }

    pub(crate) fn nodes(&self) -> usize {
        self.add.iter().map(|new| new.count).sum()
    }
}

impl<F: Fn(Objects, Option<Rank>) -> Outcome> Search<'_, F> {
    /// A result that `bound` has cut short stays worse, because later bounds are only lower.
    fn step(&mut self, counts: &Counts, bound: Option<Rank>) -> Result<Step, SimulationError> {
        if let Some(step) = self.known.get(counts) {
            return Ok(step.clone());
        }
        let mut cluster = self.cluster.clone();
        let grown = self.pools.iter().zip(counts).map(|(pool, count)| match count {
            0 => Vec::new(),
            _ => pool.grow(&mut cluster, *count),
        });
        let names = Vec::from_iter(grown);
        let shortfall = (self.simulate)(cluster, bound)?;
        let is_used = names.iter().map(|new| new.iter().any(|it| shortfall.nodes.contains(it)));
        let is_used = Vec::from_iter(is_used);
        let used = self.pools.iter().zip(&is_used).filter(|(_, is_used)| **is_used);
        let is_mixed = BTreeSet::from_iter(used.map(|(pool, _)| pool.size)).len() > 1;
        let step = Step { shortfall, is_used, is_mixed };
        Ok(self.known.entry(counts.clone()).or_insert(step).clone())
    }

    /// Adds the same number of nodes to all pools while that helps.
    fn grow(&mut self) -> Result<Counts, SimulationError> {
        let pools = self.pools.len();
        let mut each = 0;
        let mut more = FIRST_STEP;
        let mut best = self.step(&vec![0; pools], None)?.shortfall;
        while !best.is_none() && each * pools < NODES_MAX {
            let Step { shortfall: next, is_mixed, .. } = self.step(&vec![more; pools], None)?;
            if (next.rank(), next.backlog) < (best.rank(), best.backlog) {
                let wanted =
                    if is_mixed { 2 * more } else { estimate((each, &best), (more, &next)) };
                each = more;
                more = wanted.min(NODES_MAX.div_ceil(pools)).max(each + 1);
                best = next;
            } else if more < 2 * each {
                // A few nodes may not show that more would help.
                more = 2 * each;
            } else {
                break;
            }
        }
        Ok(vec![each; pools])
    }

    /// Leaves out nodes while the result stays as good: first whole pools, and then equal steps of
    /// all pools, so that zones which can stand in for each other stay even.
    fn shrink(&mut self, mut counts: Counts) -> Result<Counts, SimulationError> {
        let Step { shortfall, is_used, is_mixed } = self.step(&counts, None)?;
        let mut best = shortfall.rank();
        let mut attempt = |counts: &mut Counts, fewer: Counts| {
            let rank = self.step(&fewer, Some(best))?.shortfall.rank();
            if rank <= best {
                best = rank;
                *counts = fewer;
            }
            Ok::<_, SimulationError>(())
        };
        let used = counts.iter().zip(is_used).map(|(count, is_used)| count * usize::from(is_used));
        let used = used.collect();
        attempt(&mut counts, used)?;

        let most = counts.iter().copied().max().unwrap_or(0);
        let mut step = most;
        while step > 0 {
            let before = counts.clone();
            for pool in 0..counts.len() {
                let mut fewer = counts.clone();
                fewer[pool] = fewer[pool].saturating_sub(step);
                attempt(&mut counts, fewer)?;
            }
            if is_mixed && step > 1 {
                step /= 2;
            } else if step == most && step > 2 {
                step = (most / FACTOR).max(2);
            } else if counts == before {
                step /= 2;
            }
        }
        Ok(counts)
    }
}

/// The size of the pools with which nothing is missing, if further nodes help as much as the last
/// ones. Each argument is a size with its result.
fn estimate((fewer, worse): (usize, &Shortfall), (each, better): (usize, &Shortfall)) -> usize {
    let missing = |it: &Shortfall| [it.copies_left, it.pending, it.stops];
    let mut counts = missing(worse).into_iter().zip(missing(better));
    match counts.find(|(_, now)| *now > 0) {
        Some((before, now)) if before > now => {
            let more = (now * (each - fewer)).div_ceil(before - now);
            (each + more.max(each / FACTOR)).min(each * FACTOR)
        }
        _ => 2 * each,
    }
}
