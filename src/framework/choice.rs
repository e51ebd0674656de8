//! Selects among the nodes that have been scored.

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{CycleError, Framework, Keep};
use crate::snapshot::{NodeIndex, PodInfo, View};

/// The node of the highest total. Among equals a hash of seed, pod and node decides, so that the
/// order in which nodes were seen never does.
pub(crate) fn best(
    nodes: &[NodeIndex],
    totals: &[i64],
    view: &View<'_>,
    pod: &PodInfo,
    seed: u64,
) -> NodeIndex {
    let tied = highest(nodes, totals);
    if let [only] = *tied {
        return only;
    }
    let pod_seed = xxh3_64_with_seed(pod.uid.as_bytes(), seed);
    let names = view.nodes().packed_names();
    let mut winner = (u64::MAX, tied.first().copied().unwrap_or(nodes[0]));
    for node in tied {
        let hash = xxh3_64_with_seed(names.get(node), pod_seed);
        if hash < winner.0 || (hash == winner.0 && names.get(node) < names.get(winner.1)) {
            winner = (hash, node);
        }
    }
    winner.1
}

/// The nodes on which the pod fits with the highest score. Chance decides among them.
pub(crate) fn favourites(framework: &Framework, pod: &PodInfo, view: &View<'_>) -> Vec<NodeIndex> {
    let feasible = framework.filter(pod, view).map(|found| found.feasible).unwrap_or_default();
    favourites_among(framework, pod, view, &feasible).unwrap_or_default()
}

/// Those of the nodes that have the highest score.
pub(crate) fn favourites_among(
    framework: &Framework,
    pod: &PodInfo,
    view: &View<'_>,
    nodes: &[NodeIndex],
) -> Result<Vec<NodeIndex>, CycleError> {
    if nodes.len() < 2 {
        return Ok(nodes.to_vec());
    }
    Ok(highest(nodes, &framework.score(pod, view, nodes, Keep::Nothing)?))
}

/// The nodes of the highest total.
pub(crate) fn highest(nodes: &[NodeIndex], totals: &[i64]) -> Vec<NodeIndex> {
    let mut highest = i64::MIN;
    let mut tied = nodes.to_vec();
    let mut count = 0;
    for (node, total) in nodes.iter().zip(totals) {
        if *total > highest {
            std::hint::cold_path();
            highest = *total;
            count = 0;
        }
        // The next node overwrites this one unless it is tied. The processor could not predict a
        // branch here.
        tied[count] = *node;
        count += usize::from(*total == highest);
    }
    tied.truncate(count);
    tied
}
