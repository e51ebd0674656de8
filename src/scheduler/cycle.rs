//! One scheduling cycle: filters the nodes for a pod, scores those that fit, and picks the best.
//!
//! The cycle only reads a view of the cluster, and its caller reserves the node. Ties are broken by
//! a hash of the seed, the pod and the node, so a decision can be reproduced.
//!
//! Always taking the best node could loop for ever: if a volume cannot be provisioned there, the
//! node still has the best score at the next attempt. So the cycle avoids the nodes on which the
//! pod has failed, as long as another one fits.

use super::reasons::{Reasoning, Reasons, Scored};
use crate::framework::choice::best;
use crate::framework::{CycleError, Diagnosis, Framework, Keep};
use crate::metrics;
use crate::model::Str;
use crate::queue::QueuedPod;
use crate::snapshot::{ClaimDecision, NodeIndex, NodeSet, PodInfo, View};

/// What a cycle decides.
#[derive(Debug)]
pub(crate) enum Verdict {
    Node(Decision),
    /// No node passes the filters.
    Unschedulable(Diagnosis),
    /// A plugin failed.
    Failed(CycleError),
}

/// The node that a cycle has chosen for a pod.
#[derive(Debug)]
pub(crate) struct Decision {
    pub node: Str,
    /// How the pod's unbound claims get their volumes on this node.
    pub claims: Vec<ClaimDecision>,
    /// Why this node was chosen. None unless the caller has asked for an explanation.
    pub reasons: Option<Box<Reasons>>,
}

/// Decides where a pod goes: filter, score, take the best.
pub(crate) fn schedule(
    framework: &Framework,
    queued: &QueuedPod,
    view: &View<'_>,
    seed: u64,
    reasoning: Option<&Reasoning>,
) -> Verdict {
    schedule_among(framework, queued, view, view.nodes().present(), seed, reasoning)
        .unwrap_or_else(Verdict::Failed)
}

/// Like [`schedule`], but considers only the nodes in `among`.
pub(super) fn schedule_among(
    framework: &Framework,
    queued: &QueuedPod,
    view: &View<'_>,
    among: &NodeSet,
    seed: u64,
    reasoning: Option<&Reasoning>,
) -> Result<Verdict, CycleError> {
    let pod = &*queued.pod;
    let _timer = metrics::time_algorithm();
    // A nominated node that fits is taken without a look at the others. If the pod has already
    // failed on that node, ignore the nomination, or the pod would go there again.
    let has_failed = queued.failed_on.contains(&pod.nominated_node);
    let unnominated = has_failed.then(|| PodInfo { nominated_node: "".into(), ..pod.clone() });
    let filtered = framework.filter_among(unnominated.as_ref().unwrap_or(pod), view, among)?;
    let nodes = &*without_failed(filtered.feasible, queued, view);
    let mut totals = Vec::new();
    let mut columns = Vec::new();
    let node = match nodes {
        [] => return Ok(Verdict::Unschedulable(filtered.diagnosis)),
        [only] => *only,
        nodes => {
            let keep = if reasoning.is_some() { Keep::Brief(&mut columns) } else { Keep::Nothing };
            totals = framework.score(pod, view, nodes, keep)?;
            // After a failure on a node, vary the seed so that each attempt breaks ties
            // differently: the cause may affect a whole zone.
            let retries = if queued.failed_on.is_empty() { 0 } else { queued.attempts };
            best(nodes, &totals, view, pod, seed.wrapping_add(retries.into()))
        }
    };
    let claims = framework.reserve(pod, view, node)?;
    let scored = Scored { nodes, totals: &totals, columns: &columns };
    let reasons =
        reasoning.map(|why| Box::new(why.of(framework, &queued.pod, view, node, &scored)));
    Ok(Verdict::Node(Decision { node: view.nodes().name(node).clone(), claims, reasons }))
}

/// Removes the nodes in `queued.failed_on` from `nodes`, unless no node would remain.
fn without_failed(
    mut nodes: Vec<NodeIndex>,
    queued: &QueuedPod,
    view: &View<'_>,
) -> Vec<NodeIndex> {
    let is_fresh = |node: &NodeIndex| !queued.failed_on.contains(view.nodes().name(*node));
    if !queued.failed_on.is_empty() && nodes.iter().any(is_fresh) {
        nodes.retain(is_fresh);
    }
    nodes
}
