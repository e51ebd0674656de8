//! One scheduling cycle: a pod and a view in, a verdict out.

use super::reasons::{Reasoning, Reasons, Scored};
pub use crate::framework::choice::{best, highest};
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
                false => match best_after_failure(framework, nodes, view, queued, seed) {
                    Ok(node) => node,
                    Err(error) => return Verdict::Failed(error),
                },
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

/// The best node for a pod whose volumes have failed on some nodes: the best of the others, if any.
/// Ties go to another node in each attempt, because the cause may affect a whole zone.
fn best_after_failure(
    framework: &Framework,
    nodes: &[NodeIndex],
    view: &View<'_>,
    queued: &QueuedPod,
    seed: u64,
) -> Result<NodeIndex, CycleError> {
    let is_fresh = |node: &NodeIndex| !queued.failed_on.contains(view.nodes().name(*node));
    let fresh: Vec<NodeIndex> = nodes.iter().copied().filter(is_fresh).collect();
    let nodes = if fresh.is_empty() { nodes } else { &fresh };
    // While a failed node was in the lead, the later steps did not score the others.
    let totals = framework.score(&queued.pod, view, nodes, Keep::Nothing)?;
    Ok(best(nodes, &totals, view, &queued.pod, seed.wrapping_add(queued.attempts.into())))
}
