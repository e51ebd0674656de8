//! What a member does if the provisioner creates no volume on the safest nodes. The filters leave
//! only these nodes, so without a limit the member would try them for ever.

use std::collections::BTreeMap;

use super::Scheduler;
use super::cycle::{Decision, Verdict, schedule_among};
use crate::framework::Framework;
use crate::model::Instant;
use crate::placement::ZONE;
use crate::plugins::usable::new_claims;
use crate::queue::QueuedPod;
use crate::snapshot::{NodeSet, View};

/// Once provisioning is refused on this many nodes of a zone, the zone's other nodes are skipped.
const REFUSALS_PER_ZONE_MAX: usize = 3;

impl Scheduler {
    /// Chooses another node for a member whose volume was not provisioned. Accepts a less safe node
    /// only if the member would not wait for a safer one. None means: schedule the pod as usual.
    pub(super) fn decide_after_failed_volumes(
        &mut self,
        queued: &QueuedPod,
        framework: &Framework,
        now: Instant,
    ) -> Option<Decision> {
        let pod = &queued.pod;
        // Read the queue's copy: `queued.failed_on` also has nodes that rejected other pods.
        let names = &self.queue.get(&pod.uid).filter(|own| !own.failed_on.is_empty())?.failed_on;
        let view = self.cache.snapshot.view();
        view.memberships(pod).iter().find(|membership| membership.voter)?;
        new_claims(pod, &view).next()?;
        if new_claims(pod, &view).any(|claim| claim.awaits_data() && claim.selected_node.is_some())
        {
            return None;
        }

        // Detect a timeout: after most errors, a provisioner leaves the failed node in the claim.
        let has_timed_out = new_claims(pod, &view)
            .any(|claim| claim.selected_node.as_ref().is_some_and(|node| names.contains(node)));
        let view = if has_timed_out { view.without_selected_nodes(pod) } else { view };
        let choose = |nodes: &NodeSet| {
            let why = self.reasoning.as_ref();
            let verdict = schedule_among(framework, queued, &view, nodes, self.seed, why);
            let Ok(Verdict::Node(decision)) = verdict else { return None };
            let answer = self.ask(pod, framework, &view, view.nodes().find(&decision.node)?);
            let is_unsafe = answer.as_ref().is_some_and(|answer| answer.is_unsafe);
            answer.is_none_or(|answer| answer.wait.is_none()).then_some((decision, is_unsafe))
        };

        let failed: NodeSet = names.iter().filter_map(|name| view.nodes().find(name)).collect();
        // Skip the whole zone after one timeout, because a second timeout would take too long.
        let failures_max = if has_timed_out { 1 } else { REFUSALS_PER_ZONE_MAX };
        let (decision, is_unsafe) = choose(&nodes_to_try(&failed, failures_max, &view))
            .or_else(|| has_timed_out.then(|| choose(view.nodes().present()))?)?;
        self.report_if_unsafe(pod, &decision.node, is_unsafe, now);
        Some(decision)
    }
}

/// All nodes except the `failed` ones, and except zones with at least `failures_max` failed nodes.
fn nodes_to_try(failed: &NodeSet, failures_max: usize, view: &View<'_>) -> NodeSet {
    let zones = view.topology(&ZONE.into());
    let mut failures = BTreeMap::new();
    for zone in failed.iter().filter_map(|node| zones.domain(node)) {
        *failures.entry(zone).or_insert(0) += 1;
    }

    let mut left_out = failed.clone();
    for (zone, _) in failures.into_iter().filter(|(_, count)| *count >= failures_max) {
        zones.add_nodes(zone, &mut left_out);
    }
    let mut nodes = view.nodes().present().clone();
    nodes.difference_with(&left_out);
    nodes
}
