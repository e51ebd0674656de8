//! Carries out the steps of a binding.

use std::sync::Arc;
use std::time::Duration;

use super::binding::{Again, BindingState, BindingStep, OpenBinding, Requeue, longer};
use super::calls::OpenCalls;
use crate::cache::Cache;
use crate::framework::Progress;
use crate::model::Instant;
use crate::planted::{Bug, planted};
use crate::plugins::usable::new_claims;
use crate::scheduler::effect::{CALL_DEADLINE, Op};
use crate::scheduler::reasons::OTHER_ANNOTATIONS_MAX;
use crate::snapshot::{Overlay, PodInfo};

impl OpenBinding {
    /// Carries out one step. If that ends the binding, returns when the pod is tried again.
    pub(super) fn step(
        &mut self,
        step: BindingStep,
        calls: &mut OpenCalls,
        cache: &Cache,
        now: Instant,
    ) -> Option<Requeue> {
        match step {
            BindingStep::Prepare => return self.prepare(calls, cache, now),
            BindingStep::Post => {
                let until = now.max(calls.paused_until);
                self.state = BindingState::Waiting { until, then: Again::Post };
            }
            BindingStep::Fence => self.fence(calls, cache, now),
            BindingStep::Check => self.check(calls, cache, now),
            BindingStep::Confirm => self.state = BindingState::Confirming { since: now },
            BindingStep::Pause(pause, then) => {
                self.state = BindingState::Waiting { until: now.plus(pause), then };
            }
            BindingStep::RollBack(requeue) => return Some(requeue),
        }
        None
    }

    /// The pod's latest cached version. Quorate's own writes can make it newer than `self.pod`.
    pub(super) fn pod_now<'a>(&'a self, cache: &'a Cache) -> &'a Arc<PodInfo> {
        cache.pod(&self.pod.uid).unwrap_or(&self.pod)
    }

    /// Sends the binding of a pod for which a node is reserved.
    pub(super) fn post(
        &mut self,
        calls: &mut OpenCalls,
        cache: &Cache,
        now: Instant,
    ) -> Option<Requeue> {
        let pod = self.pod_now(cache).clone();
        let mut written = match self.framework.binding(&pod, &self.node) {
            Ok(written) => written,
            Err(error) => return Some(Requeue::AfterError(error)),
        };
        self.posted_version = written.resource_version.clone();
        if pod.annotation_bytes > OTHER_ANNOTATIONS_MAX {
            self.reasons = None;
        }
        if planted(Bug::NoPreconditions) {
            (written.uid, written.resource_version) = ("".into(), "".into());
        }
        let op = Op::Bind {
            pod: pod.key.clone(),
            uid: written.uid,
            resource_version: written.resource_version,
            node: written.node,
            reasons: self.reasons.clone(),
        };
        self.state = BindingState::Posting(calls.send(&pod, op, self.answer_within, now));
        None
    }

    /// Posts if the node and claims still suit the pod. A new binding prepares its claims first.
    pub(super) fn post_again(
        &mut self,
        calls: &mut OpenCalls,
        cache: &Cache,
        now: Instant,
    ) -> Option<Requeue> {
        if self.state == BindingState::Reserved {
            return self.recheck_place(cache).or_else(|| self.prepare(calls, cache, now));
        }
        self.recheck_place(cache)
            .or_else(|| self.recheck_claims(cache))
            .or_else(|| self.post(calls, cache, now))
    }

    /// Checks that the pod is unchanged and still fits on the node, ignoring its own reservation.
    /// Returns None if so. Otherwise the binding must end, and the result says when to retry.
    pub(super) fn recheck_place(&self, cache: &Cache) -> Option<Requeue> {
        let Some(pod) = cache.pod(&self.pod.uid).filter(|pod| !pod.terminating) else {
            return Some(Requeue::No);
        };
        if pod.differs_for_placement(&self.pod) {
            return Some(Requeue::AtOnce);
        }
        if planted(Bug::NoRecheck) {
            return None;
        }
        let view = cache.snapshot.view_with(Overlay::without([pod]));
        // Ignore a claim's selected node if left over from provisioning that timed out elsewhere.
        let has_old_node = new_claims(pod, &view)
            .any(|claim| claim.selected_node.as_ref().is_some_and(|node| *node != self.node));
        let view = if has_old_node { view.without_selected_nodes(pod) } else { view };
        let node = view.nodes().find(&self.node);
        let fits = node.is_some_and(|node| self.framework.fits(pod, &view, node));
        (!fits).then_some(Requeue::AtOnce)
    }

    /// Checks that the claims are still ready: they may have been deleted and created again.
    fn recheck_claims(&self, cache: &Cache) -> Option<Requeue> {
        if planted(Bug::NoRecheck) {
            return None;
        }
        let pod = self.pod_now(cache);
        let snapshot = &cache.snapshot;
        let waited = Duration::ZERO;
        let progress = self.framework.pre_bind(pod, &self.node, &self.claims, snapshot, waited);
        (!matches!(progress, Progress::Done)).then_some(Requeue::AtOnce)
    }

    /// Stops an earlier POST from succeeding, by patching `status.nominatedNodeName` at that POST's
    /// resourceVersion. The value must change, because a no-op patch creates no new version.
    fn fence(&mut self, calls: &mut OpenCalls, cache: &Cache, now: Instant) {
        let pod = self.pod_now(cache).clone();
        let is_same = (pod.nominated_node == self.node) != planted(Bug::FenceUnchanged);
        let op = Op::Fence {
            pod: pod.key.clone(),
            uid: pod.uid.clone(),
            resource_version: self.posted_version.clone(),
            value: if is_same { "".into() } else { self.node.clone() },
        };
        // Lengthen the timeout after each failure: an admission webhook may delay this patch too.
        let answer_within = longer(CALL_DEADLINE, self.failures);
        self.state = BindingState::Fencing(calls.send(&pod, op, answer_within, now));
    }

    fn check(&mut self, calls: &mut OpenCalls, cache: &Cache, now: Instant) {
        let pod = self.pod_now(cache).clone();
        let op = Op::GetPod { pod: pod.key.clone() };
        self.state = BindingState::Checking(calls.send(&pod, op, CALL_DEADLINE, now));
    }
}
