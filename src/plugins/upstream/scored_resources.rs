//! Code that the resource scores share: it selects the resources to score, and reads their amounts
//! in blocks of nodes.
//!
//! Loops over a block use indices, because without link-time optimization each `zip` is a call.

use std::borrow::Cow;

use serde::Deserialize;

use crate::framework::ArgsError;
use crate::model::{CPU, MEMORY, Resources, Str, is_scalar_resource_name};
use crate::snapshot::{NodeIndex, ResourceId, View};

/// How many nodes are scored at a time: few enough that all columns of a block stay in the nearest
/// cache, and enough for loops over them to be worth unrolling.
pub(crate) const BLOCK_NODES: usize = 64;

/// A resource and its weight, as written in a plugin's arguments.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ResourceArgs {
    pub name: Str,
    /// A weight that is missing or 0 means 1.
    #[serde(default)]
    weight: Option<i64>,
}

/// A resource to score, with its validated weight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ResourceSpec {
    pub name: Str,
    pub weight: i64,
}

/// How a score counts the CPU and memory of the pods on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Taken {
    /// Use the pods' requests as they are.
    Requested,
    /// Use the pods' requests, with a default for each container that has no request.
    NonZero,
}

/// One resource to score: the pod's request, and the allocatable and used amounts of all nodes.
#[derive(Debug)]
pub(crate) struct ScoredResource<'a> {
    /// The amount that the pod requests.
    pub request: i64,
    pub weight: i64,
    allocatable: &'a [i64],
    taken: Cow<'a, [i64]>,
}

/// One number for each node of a block. Entries after the block's last node are meaningless.
pub(crate) type Lanes = [i64; BLOCK_NODES];

/// The amounts of one resource on a block of nodes. They were checked to be neither negative nor
/// too large for the fast path.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Block<'a> {
    /// The allocatable amount of each node, which is at least 1.
    pub capacity: &'a Lanes,
    /// The amount that the pods on each node request, without the pod that is being scored.
    pub taken: &'a Lanes,
}

/// Scratch space for the amounts of a block whose nodes do not have consecutive indices.
#[derive(Clone, Debug)]
pub(crate) struct BlockBuffer {
    capacity: Lanes,
    taken: Lanes,
}

/// Validates the configured resources and their weights. If none are configured, returns CPU and
/// memory.
pub(crate) fn specs(
    resources: Option<Vec<ResourceArgs>>,
    field: &str,
    weight_max: i64,
) -> Result<Vec<ResourceSpec>, ArgsError> {
    let resources = resources.unwrap_or_default();
    if resources.is_empty() {
        let default = [CPU, MEMORY].map(|name| ResourceSpec { name: name.into(), weight: 1 });
        return Ok(default.into());
    }
    let mut specs = Vec::new();
    for (index, ResourceArgs { name, weight }) in resources.into_iter().enumerate() {
        let weight = weight.filter(|weight| *weight != 0).unwrap_or(1);
        if !(1..=weight_max).contains(&weight) {
            return Err(ArgsError::Invalid {
                field: format!("{field}[{index}].weight"),
                value: weight.to_string(),
                expected: match weight_max {
                    1 => "1".into(),
                    most => format!("a number from 1 to {most}"),
                },
            });
        }
        specs.push(ResourceSpec { name, weight });
    }
    Ok(specs)
}

/// Returns the resources to score for a pod with these requests. Resources that the scheduler does
/// not track are left out. Scalar resources, such as GPUs, are scored only if the pod requests
/// them.
pub(crate) fn scored<'a>(
    specs: &[ResourceSpec],
    requests: &Resources,
    view: &'a View<'a>,
    taken: Taken,
) -> Vec<ScoredResource<'a>> {
    let columns = view.columns();
    let counting = specs.iter().filter_map(|spec| {
        let request = requests.get(&spec.name);
        if request == 0 && is_scalar_resource_name(&spec.name) {
            return None;
        }
        let resource = columns.resource(&spec.name)?;
        Some(ScoredResource {
            request,
            weight: spec.weight,
            allocatable: columns.allocatable(resource),
            taken: match (resource, taken) {
                (ResourceId::CPU, Taken::NonZero) => view.non_zero_milli_cpu(),
                (ResourceId::MEMORY, Taken::NonZero) => view.non_zero_memory(),
                _ => view.requested(resource),
            },
        })
    });
    counting.collect()
}

impl ScoredResource<'_> {
    /// Returns the node's allocatable amount, and the amount that its pods request.
    #[inline]
    pub(crate) fn at(&self, node: NodeIndex) -> (i64, i64) {
        let at = |column: &[i64]| column.get(node.index()).copied().unwrap_or(0);
        (at(self.allocatable), at(&self.taken))
    }

    /// Reads the amounts of up to `BLOCK_NODES` nodes. Returns None if a node has no capacity, or
    /// if an amount or the pod's request is negative or at least `2^power`.
    pub(crate) fn read<'a>(
        &'a self,
        nodes: &[NodeIndex],
        power: u32,
        buffer: &'a mut BlockBuffer,
    ) -> Option<Block<'a>> {
        let block = match self.side_by_side(nodes) {
            Some(block) => block,
            None => self.gather(nodes, buffer)?,
        };
        let mut bits = self.request;
        for lane in 0..nodes.len().min(BLOCK_NODES) {
            let capacity = block.capacity[lane];
            bits |= capacity | block.taken[lane] | capacity.wrapping_sub(1);
        }
        (bits.cast_unsigned() >> power == 0).then_some(block)
    }

    /// Borrows the amounts without copying. Returns None unless `nodes` is a full block of
    /// consecutive indices.
    fn side_by_side(&self, nodes: &[NodeIndex]) -> Option<Block<'_>> {
        let nodes: &[NodeIndex; BLOCK_NODES] = nodes.try_into().ok()?;
        let first = nodes[0].index();
        if nodes[BLOCK_NODES - 1].index() != first + BLOCK_NODES - 1 {
            return None;
        }
        // An index fits in a `u32`, which is faster to compare than a `usize`.
        let distance = |lane: usize| nodes[lane].index().wrapping_sub(first + lane) as u32;
        let apart = (0..BLOCK_NODES).fold(0, |apart, lane| apart | distance(lane));
        let lanes = |column| <[i64]>::get(column, first..)?.first_chunk();
        let capacity = lanes(self.allocatable)?;
        let taken = lanes(&self.taken)?;
        (apart == 0).then_some(Block { capacity, taken })
    }

    /// Copies the amounts into the buffer. Returns None if a column has no entry for one of the
    /// nodes.
    fn gather<'a>(&self, nodes: &[NodeIndex], buffer: &'a mut BlockBuffer) -> Option<Block<'a>> {
        let taken = self.taken.get(..self.allocatable.len())?;
        for (lane, node) in nodes[..nodes.len().min(BLOCK_NODES)].iter().enumerate() {
            buffer.capacity[lane] = *self.allocatable.get(node.index())?;
            buffer.taken[lane] = taken[node.index()];
        }
        Some(Block { capacity: &buffer.capacity, taken: &buffer.taken })
    }
}

impl Default for BlockBuffer {
    fn default() -> Self {
        Self { capacity: [0; BLOCK_NODES], taken: [0; BLOCK_NODES] }
    }
}
