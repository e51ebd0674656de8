//! Decides which pending members request a new node, and which are hidden from autoscalers.

use std::sync::Arc;
use std::time::Duration;

use super::NodeRequest;
use super::asks::{Ask, Cause};
use crate::api::Mode;
use crate::api::hold::Purpose;
use crate::api::wait::{NodeRefusal, WaitRecord};
use crate::framework::Framework;
use crate::model::{Instant, Str};
use crate::placement::{HOST, Units, levels_of};
use crate::plugins::{reaching_claims_of, refused_by_required_levels};
use crate::safety::consent::is_enabled;
use crate::scheduler::Scheduler;
use crate::snapshot::{NodeSet, PodInfo};

/// How long a member is pending before it asks for a node, so preemption and repair can try first.
const ASKS_AFTER: Duration = Duration::from_secs(10);
/// The shorter delay if repair is off and no node fits. Allows time for sibling pods to be created.
const SIBLINGS_WITHIN: Duration = Duration::from_secs(1);
/// The `PodScheduled` reason that makes autoscalers ignore a pending member.
const WAITING_FOR_NODE: &str = "WaitingForNode";

impl Scheduler {
    /// Requests a safer node for a waiting member, in the failure domains of `nodes` or in `zones`.
    pub(in crate::scheduler) fn ask_for_safer_node(
        &mut self,
        pod: &Arc<PodInfo>,
        nodes: &NodeSet,
        zones: &[Str],
        now: Instant,
    ) -> Option<Box<Ask>> {
        let view = self.cache.snapshot.view();
        let request = NodeRequest::new(pod, nodes, zones, &view, &self.domains.domains(&view))?;
        self.next_ask(request, Cause::Wait, now)
    }

    /// Requests a node for a member that fits nowhere. None if a placeholder would not help.
    pub(in crate::scheduler) fn ask_for_any_node(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        now: Instant,
    ) -> Option<Box<Ask>> {
        self.placeholders.as_ref()?;
        let view = &self.cache.snapshot.view();
        let membership = view.memberships(pod).into_iter().find(|member| member.voter)?;
        let group = view.group(&membership.key);
        // Check whether a `Required` spread rule rejects nodes that the pod's volumes allow. An
        // autoscaler would count on those nodes, and add no node without a placeholder.
        let refused = refused_by_required_levels(pod, view, &self.domains);
        let is_refused = !reaching_claims_of(pod, refused, view).is_empty();
        let may_gain = self.sees_autoscaler()
            && Units::beside(&pod.uid, &membership, &group).tolerance > 0
            && !has_own_rules(pod);
        if !is_refused && !may_gain {
            return None;
        }

        let request = NodeRequest::for_pending(pod, framework, view, &self.domains)?;
        let domains = self.domains.domains(view);
        let mut levels = levels_of(&membership.definition, &domains).into_iter();
        let is_required = levels.any(|(level, mode)| level.key != HOST && mode == Mode::Required);
        let has_choice = request.has_choice() || group.waiting.len() > 1;
        let cause = if is_required { Cause::Required } else { Cause::NoRoom };
        let is_useful = is_refused || has_choice || self.pending.ask_of(&pod.uid).is_some();
        is_useful.then(|| self.next_ask(request, cause, now))?
    }

    /// Returns whether an autoscaler ever promised the member a node, and any current refusal.
    pub(in crate::scheduler) fn answer_for<'a>(
        &'a self,
        pod: &'a PodInfo,
    ) -> (bool, Option<&'a NodeRefusal>) {
        match self.pending.ask_of(&pod.uid) {
            Some(Ask { progress, .. }) => (progress.is_promised, progress.refusal.as_ref()),
            None => (false, pod.template.wait.as_ref().and_then(|wait| wait.refusal.as_ref())),
        }
    }

    /// The reason for a pending pod's `PodScheduled` condition. A pod that holds a starting node is
    /// hidden from autoscalers, because Cluster Autoscaler would count both the pod and the hold.
    fn pending_reason(&self, pod: &PodInfo) -> &'static str {
        let is_hidden = self.sees_autoscaler()
            && (self.pending.ask_of(&pod.uid).is_some_and(Ask::hides_member)
                || self.held_starting_node(pod).is_some());
        if is_hidden { WAITING_FOR_NODE } else { "Unschedulable" }
    }

    /// Reports why a pod is pending, together with the refusal of an autoscaler.
    pub(in crate::scheduler) fn report_pending(
        &mut self,
        pod: &PodInfo,
        message: &str,
        wait: Option<&WaitRecord>,
        now: Instant,
    ) {
        let refusal = self.pending.ask_of(&pod.uid).and_then(|ask| ask.progress.refusal.clone());
        let message = match &refusal {
            Some(refusal) => format!("{message} {}", refusal.describe()),
            None => message.to_owned(),
        };
        // Write a changed refusal to the wait annotation for `quorate why`, even if `wait` is None.
        let stored = pod.template.wait.as_deref();
        let is_new =
            wait.is_none() && stored.and_then(|wait| wait.refusal.as_ref()) != refusal.as_ref();
        let record = is_new.then(|| {
            let created = pod.creation_time().unwrap_or(self.cache.snapshot.time);
            let from = self.holds.node_of(&pod.key, Purpose::Restart).cloned();
            let empty = WaitRecord {
                uid: pod.uid.clone(),
                since: created,
                until: created,
                from,
                ..WaitRecord::default()
            };
            WaitRecord { refusal, ..stored.cloned().unwrap_or(empty) }
        });
        let reason = self.pending_reason(pod);
        self.binder.calls.report_unscheduled(pod, reason, &message, wait.or(record.as_ref()), now);
    }

    fn sees_autoscaler(&self) -> bool {
        self.cache.snapshot.node_pools.has_autoscaler()
            || self.placeholders.as_ref().is_some_and(|all| all.answers.are_given())
    }

    /// Builds a member's new request for a node, keeping the progress of the previous request.
    fn next_ask(&mut self, request: NodeRequest, cause: Cause, now: Instant) -> Option<Box<Ask>> {
        let view = &self.cache.snapshot.view();
        if self.placeholders.is_none() || !is_enabled(&request.member, view) {
            return None;
        }
        let is_urgent = cause == Cause::NoRoom && self.repair.is_none();
        let delay = if is_urgent { SIBLINGS_WITHIN } else { ASKS_AFTER };
        let from = self.queue.get(&request.member.uid)?.first_seen.plus(delay);
        let mut new = Ask::new(request, cause, from, view)?;
        if let Some(old) = self.pending.ask_mut(&new.request.member.uid) {
            new.from = new.from.min(old.from);
            new.progress = std::mem::take(&mut old.progress);
        }
        self.review_placeholders(now);
        Some(Box::new(new))
    }
}

/// Whether a pod has required inter-pod affinity or spread rules that a placeholder cannot express.
fn has_own_rules(pod: &PodInfo) -> bool {
    let terms = &pod.template.terms;
    let mut spread = pod.spec.topology_spread_constraints.iter();
    !terms.required_affinity.is_empty()
        || terms.required_anti_affinity.iter().any(|term| term.topology_key != HOST)
        || spread
            .any(|rule| rule.when_unsatisfiable == "DoNotSchedule" && rule.topology_key != HOST)
}
