//! What a member does if the provisioner creates no volume on the safest nodes. The filters leave
//! only these nodes, so without a limit the member would try them for ever.

use std::collections::BTreeMap;
use std::time::Duration;

use super::need::{NeededTo, is_proven_spare, need_for};
use super::{BRIEF_WAIT_MAX, UNPROVEN_WAIT_MAX};
use crate::framework::Framework;
use crate::model::Instant;
use crate::placement::ZONE;
use crate::plugins::usable::new_claims;
use crate::queue::QueuedPod;
use crate::scheduler::Scheduler;
use crate::scheduler::cycle::{Decision, Verdict, schedule_among};
use crate::snapshot::{NodeSet, View};

/// After failures on this many nodes of a zone, its other nodes are not tried.
const FAILURES_PER_ZONE_MAX: usize = 3;

impl Scheduler {
    /// The best node on which the volume of a member has not failed. None while the member should
    /// go on trying the safest nodes, or if no other node takes it.
    pub(in crate::scheduler) fn decide_after_failed_volumes(
        &self,
        queued: &QueuedPod,
        framework: &Framework,
        now: Instant,
    ) -> Option<Decision> {
        if queued.failed_on.is_empty() {
            return None;
        }
        let view = self.cache.snapshot.view();
        new_claims(&queued.pod, &view).next()?;

        // The argument also has the nodes whose kubelets have rejected other pods.
        let names = &self.queue.get(&queued.pod.uid)?.failed_on;
        let failed: NodeSet = names.iter().filter_map(|name| view.nodes().find(name)).collect();
        if failed.is_empty() || now < self.end_of_trying(queued, &view)? {
            return None;
        }

        let nodes = nodes_to_try(&failed, &view);
        match schedule_among(framework, queued, (&view, &nodes), self.seed, self.reasoning.as_ref())
        {
            Verdict::Node(decision) => Some(decision),
            Verdict::Unschedulable(_) | Verdict::Failed(_) => None,
        }
    }

    /// A member tries as long as it would wait for a full zone. None for a pod that is no voter.
    fn end_of_trying(&self, queued: &QueuedPod, view: &View<'_>) -> Option<Instant> {
        let pod = &queued.pod;
        let membership = view.memberships(pod).into_iter().find(|membership| membership.voter)?;
        let patience = self.patience_of(pod, membership.definition.patience);

        let domains = self.domains.domains(view);
        let limit = match need_for(pod, view, &domains, &self.patience.failed) {
            Some(NeededTo::Serve) => Duration::ZERO,
            Some(NeededTo::Start) => BRIEF_WAIT_MAX,
            None if is_proven_spare(pod, view, &domains) => patience,
            None => UNPROVEN_WAIT_MAX,
        };
        Some(self.start_of_wait(queued).plus(patience.min(limit)))
    }
}

fn nodes_to_try(failed: &NodeSet, view: &View<'_>) -> NodeSet {
    let zones = view.topology(&ZONE.into());
    let mut failures = BTreeMap::new();
    for zone in failed.iter().filter_map(|node| zones.domain(node)) {
        *failures.entry(zone).or_insert(0) += 1;
    }

    let mut left_out = failed.clone();
    for (zone, _) in failures.into_iter().filter(|(_, count)| *count >= FAILURES_PER_ZONE_MAX) {
        zones.add_nodes(zone, &mut left_out);
    }
    let mut nodes = view.nodes().present().clone();
    nodes.difference_with(&left_out);
    nodes
}
