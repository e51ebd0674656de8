//! One scheduling cycle: a pod and a view in, a verdict out.

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::reasons::{Reasoning, Reasons, Scored};
use crate::framework::{CycleError, Diagnosis, Framework, Keep};
use crate::metrics;
use crate::model::Str;
use crate::queue::QueuedPod;
use crate::snapshot::{ClaimDecision, NodeIndex, NodeSet, PodInfo, View};

/// What a cycle decides.
#[derive(Debug)]
pub enum Verdict {
    Node(Decision),
    /// No node will do.
    Unschedulable(Diagnosis),
    /// A plugin failed.
    Failed(CycleError),
}

/// The best node.
#[derive(Debug)]
pub struct Decision {
    pub node: Str,
    /// What becomes of the pod's claims there.
    pub claims: Vec<ClaimDecision>,
    /// Why it is the best, where somebody wants to know.
    pub reasons: Option<Box<Reasons>>,
}

/// Decides where a pod goes: filter, score, take the best.
pub fn schedule(
    framework: &Framework,
    queued: &QueuedPod,
    view: &View<'_>,
    seed: u64,
    reasoning: Option<&Reasoning>,
) -> Verdict {
    schedule_among(framework, queued, (view, view.nodes().present()), seed, reasoning)
}

/// The same with only these nodes.
pub(super) fn schedule_among(
    framework: &Framework,
    queued: &QueuedPod,
    (view, among): (&View<'_>, &NodeSet),
    seed: u64,
    reasoning: Option<&Reasoning>,
) -> Verdict {
    let pod = &*queued.pod;
    let _timer = metrics::time_algorithm();
    // The nomination for a node where the pod's claims could not be made ready may still be there.
    let is_over = queued.failed_on.contains(&pod.nominated_node);
    let filtered = match is_over {
        true => framework.filter_among(
            &PodInfo { nominated_node: "".into(), ..pod.clone() },
            view,
            among,
        ),
        false => framework.filter_among(pod, view, among),
    };
    let filtered = match filtered {
        Ok(filtered) => filtered,
        Err(error) => return Verdict::Failed(error),
    };
    let nodes = filtered.feasible.as_slice();
    let mut totals = Vec::new();
    let mut columns = Vec::new();
    let node = match nodes {
        [] => return Verdict::Unschedulable(filtered.diagnosis),
        [only] => *only,
        nodes => {
            let keep = match reasoning {
                Some(_) => Keep::Brief(&mut columns),
                None => Keep::Nothing,
            };
            match framework.score(pod, view, nodes, keep) {
                Ok(scores) => totals = scores,
                Err(error) => return Verdict::Failed(error),
            }
            match queued.failed_on.is_empty() {
                true => best(nodes, &totals, view, pod, seed),
                false => best_again(nodes, &totals, view, queued, seed),
            }
        }
    };
    let claims = match framework.reserve(pod, view, node) {
        Ok(claims) => claims,
        Err(error) => return Verdict::Failed(error),
    };
    let scored = Scored { nodes, totals: &totals, columns: &columns };
    let reasons = reasoning.map(|why| Box::new(why.of(&queued.pod, view, node, &scored)));
    Verdict::Node(Decision { node: view.nodes().name(node).clone(), claims, reasons })
}

/// The best node for a pod that came to nothing on some: the best of the others, if there are any.
/// Among equals it is another one each time: what was missing may be missing in a whole zone.
fn best_again(
    nodes: &[NodeIndex],
    totals: &[i64],
    view: &View<'_>,
    queued: &QueuedPod,
    seed: u64,
) -> NodeIndex {
    let is_fresh = |node: NodeIndex| !queued.failed_on.contains(view.nodes().name(node));
    let all = nodes.iter().copied().zip(totals.iter().copied());
    let (others, their_totals): (Vec<_>, Vec<_>) = all.filter(|(node, _)| is_fresh(*node)).unzip();
    let seed = seed.wrapping_add(queued.attempts.into());
    match others.is_empty() {
        true => best(nodes, totals, view, &queued.pod, seed),
        false => best(&others, &their_totals, view, &queued.pod, seed),
    }
}

/// The node of the highest total. Among equals a hash of seed, pod and node decides, so that the
/// order in which nodes were seen never does.
pub fn best(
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
    let rank = |node: &NodeIndex| (xxh3_64_with_seed(names.get(*node), pod_seed), names.get(*node));
    tied.into_iter().min_by_key(rank).unwrap_or(nodes[0])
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
pub fn highest(nodes: &[NodeIndex], totals: &[i64]) -> Vec<NodeIndex> {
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
