//! Searches for the nodes to add. All pools grow while that helps. Then each shrinks as far as the
//! result allows, until no node can be left out.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::pools::Pool;
use super::trial::{NamedDomain, Obstacle, Shortfall};
use crate::api::Objects;
use crate::model::Str;
use crate::sim::error::SimulationError;

/// Each pool grows by so many nodes first. One alone may not show that more would help.
const FIRST_STEP: usize = 4;
/// The growth ends beyond this number of new nodes.
const NODES_MAX: usize = 20_000;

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

impl NodePlan {
    pub(super) fn search(
        cluster: &Objects,
        pools: &[Pool<'_>],
        simulate: impl Fn(Objects) -> Outcome,
    ) -> Result<Self, SimulationError> {
        let mut known: BTreeMap<Counts, Shortfall> = BTreeMap::new();
        let mut outcome = |counts: &Counts| -> Outcome {
            if let Some(shortfall) = known.get(counts) {
                return Ok(shortfall.clone());
            }
            let mut cluster = cluster.clone();
            for (pool, count) in pools.iter().zip(counts).filter(|(_, count)| **count > 0) {
                pool.grow(&mut cluster, *count);
            }
            Ok(known.entry(counts.clone()).or_insert(simulate(cluster)?).clone())
        };

        let plenty = grow(pools.len(), &mut outcome)?;
        let counts = shrink(plenty, &mut outcome)?;
        let shortfall = outcome(&counts)?;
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

/// Doubles the new nodes of all pools while that helps.
fn grow(
    pools: usize,
    outcome: &mut impl FnMut(&Counts) -> Outcome,
) -> Result<Counts, SimulationError> {
    let mut each = 0;
    let mut best = outcome(&vec![0; pools])?;
    while !best.is_none() && each * pools < NODES_MAX {
        let more = (2 * each).max(FIRST_STEP);
        let next = outcome(&vec![more; pools])?;
        if (next.rank(), next.backlog) >= (best.rank(), best.backlog) {
            break;
        }
        each = more;
        best = next;
    }
    Ok(vec![each; pools])
}

/// Leaves out nodes while the result stays as good. All pools shrink in equal steps, so that zones
/// which can stand in for each other stay even.
fn shrink(
    mut counts: Counts,
    outcome: &mut impl FnMut(&Counts) -> Outcome,
) -> Result<Counts, SimulationError> {
    let mut best = outcome(&counts)?.rank();
    let mut step = counts.iter().copied().max().unwrap_or(0);
    while step > 0 {
        let before = counts.clone();
        for pool in 0..counts.len() {
            let mut fewer = counts.clone();
            fewer[pool] = fewer[pool].saturating_sub(step);
            let rank = outcome(&fewer)?.rank();
            if rank <= best {
                best = rank;
                counts = fewer;
            }
        }
        if step > 1 || counts == before {
            step /= 2;
        }
    }
    Ok(counts)
}
