//! Holds room for a member that waits for a node which is starting or temporarily takes no pods.
//!
//! Once a node accepts pods, kube-scheduler fills it with pending pods within milliseconds. A hold
//! that begins then comes too late, and the member loses a node that may have been added for it.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::api::PodSpec;
use crate::api::hold::{HeldRoom, Purpose};
use crate::framework::choice::best;
use crate::framework::{Framework, Keep};
use crate::model::{Instant, Str, Taint, Toleration};
use crate::plugins::demands::demands;
use crate::plugins::drivers::Drivers;
use crate::plugins::has_volume;
use crate::plugins::usable::soon_usable_nodes;
use crate::scheduler::Scheduler;
use crate::snapshot::{NodeIndex, NodeInfo, NodeSet, PodInfo, View};
use crate::waiting::{is_about_to_open, may_have_run, without_new_claims};

impl Scheduler {
    /// Holds room for a pending member on the best node that will soon accept pods. `safer` limits
    /// the choice to the nodes that the member waits for, and is None if the member fits nowhere.
    /// Returns the plugins that would refuse it on such nodes, whose events can bring it a hold.
    pub(in crate::scheduler) fn hold_for_start(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        safer: Option<&NodeSet>,
        now: Instant,
    ) -> BTreeSet<Str> {
        let mut rejectors = BTreeSet::new();
        let node = self.starting_node(pod, framework, safer, &mut rejectors);
        if let Some(node) = self.held_start(pod).filter(|it| Some(*it) != node.as_ref()).cloned() {
            self.give_up_hold(&(pod.key.clone(), node), now);
        }
        // Replace only a hold left by a failed binding or preemption: such a hold would end anyway.
        let old = node.as_ref().and_then(|node| self.holds.get(&pod.key, node));
        let is_free = old.is_none_or(|old| old.properties().is_of_one_attempt);
        if is_free && let Some(node) = node {
            self.keep_room(HeldRoom::for_pending(&pod.key, &node, Purpose::Start), pod, now);
            self.count_holds();
        }
        rejectors
    }

    /// Retries pending members if a changed `node` takes no pods yet. No filter would retry them.
    pub(in crate::scheduler) fn note_closed_node(&mut self, node: &NodeInfo) {
        if !(node.is_not_ready() || node.unschedulable || node.taints.iter().any(Taint::is_passing))
        {
            return;
        }
        let refused = self.pending.phases().filter(|(_, phase)| phase.is_refused());
        let pods = refused.filter_map(|(uid, _)| self.cache.pod(uid));
        let members: Vec<_> = pods.filter(|pod| self.may_hold_ahead(pod)).collect();
        members.iter().for_each(|pod| self.queue.retry(&pod.uid));
    }

    /// Puts a member first in the queue once its held node takes pods, or is no longer expected to.
    /// Otherwise another member could take that zone first, and both would compete for room again.
    pub(super) fn call_members_of_open_nodes(&mut self) {
        let view = self.cache.snapshot.view();
        for hold in self.holds.table.values().filter(|hold| hold.properties().awaits_node) {
            if let Some(pod) = hold.heir(&self.cache)
                && let Some(node) = view.nodes().find(&hold.room.node)
                && !is_about_to_open(node, pod, &Drivers::of(pod, &view), &view)
            {
                self.queue.put_first(&pod.uid);
            }
        }
    }

    /// The starting node on which room is held for a pod.
    pub(in crate::scheduler) fn held_start(&self, pod: &PodInfo) -> Option<&Str> {
        self.holds.node_of(&pod.key, Purpose::Start)
    }

    pub(in crate::scheduler) fn holders_of_starts(&self) -> impl Iterator<Item = &Arc<PodInfo>> {
        let holds = self.holds.table.values().filter(|hold| hold.properties().awaits_node);
        holds.filter_map(|hold| hold.heir(&self.cache))
    }

    /// Whether a pending member still waits for the node of its hold.
    pub(super) fn awaits_start(&self, pod: &PodInfo, node: NodeIndex) -> bool {
        let view = &self.cache.snapshot.view();
        self.held_start(pod) == Some(view.nodes().name(node))
            && !self.has_nominated_room(pod)
            && self.leaves_room_for_daemons(pod, node, view)
    }

    /// Whether the pod is nominated in the snapshot. Its status can still name a withdrawn node.
    pub(super) fn has_nominated_room(&self, pod: &PodInfo) -> bool {
        self.cache.snapshot.is_nominated(&pod.uid, self.cache.nominated_node(pod))
    }

    /// Whether a pending pod may hold a node that does not take it yet.
    pub(super) fn may_hold_ahead(&self, pod: &PodInfo) -> bool {
        self.holds.settings.is_some()
            && (pod.has_claims() || !self.cache.snapshot.groups().of_known(&pod.uid).is_empty())
            && pod.pod_group().is_none()
            && !self.is_lost_to_quorate(pod)
            && self.holds.has_slot(&pod.key.namespace)
    }

    /// The best node for `pod` among those about to take pods. The held one wins if as safe.
    fn starting_node(
        &self,
        pod: &PodInfo,
        framework: &Framework,
        safer: Option<&NodeSet>,
        rejectors: &mut BTreeSet<Str>,
    ) -> Option<Str> {
        let held = self.held_start(pod);
        if (held.is_none() && !self.may_hold_ahead(pod)) || self.has_nominated_room(pod) {
            return None;
        }
        let view = &self.cache.snapshot.view();
        let drivers = Drivers::of(pod, view);
        // A member that has run considers only new nodes. Its restart hold covers its old node.
        let has_old_node = has_volume(pod, view) && may_have_run(pod, view);
        let nodes = safer.unwrap_or(view.nodes().present()).iter();
        let nodes = nodes
            .filter(|node| !has_old_node || view.snapshot().is_new_node(view.nodes().name(*node)));
        let mut nodes: NodeSet =
            nodes.filter(|node| is_about_to_open(*node, pod, &drivers, view)).collect();
        if nodes.is_empty() {
            return None;
        }
        nodes.intersect_with(&soon_usable_nodes(pod, view));

        let tolerations = vec![Toleration { operator: "Exists".into(), ..Toleration::default() }];
        let spec = Arc::new(PodSpec { tolerations, ..PodSpec::clone(&pod.spec) });
        let tolerant = &PodInfo { spec, ..pod.clone() };
        let diagnosis = framework.diagnose(tolerant, view, &nodes);
        rejectors.extend(diagnosis.iter().flat_map(|it| it.unschedulable_plugins()));
        let nodes = nodes.iter().filter(|node| self.leaves_room_for_daemons(pod, *node, view));
        // Check storage capacity, unless the node is starting or down and might report more later.
        let nodes = nodes.filter(|node| {
            let info = view.nodes().info(*node);
            let is_starting =
                view.snapshot().is_new_node(&info.name) || !drivers.are_ready_on(info);
            is_starting || info.is_not_ready() || framework.fits(tolerant, view, *node)
        });
        let patient = &without_new_claims(tolerant, view);
        let fitting = framework.filter_among(patient, view, &nodes.collect()).ok()?.feasible;
        let safest = framework.safest(patient, view, &fitting.into_iter().collect()).to_vec();
        if safest.iter().any(|node| Some(view.nodes().name(*node)) == held) {
            return held.cloned();
        }

        safest.first()?;
        let totals = framework.score(patient, &view.with_nominated(pod), &safest, Keep::Nothing);
        Some(view.nodes().name(best(&safest, &totals.ok()?, view, pod, self.seed)).clone())
    }

    /// Whether the node fits both `pod` and the node's pending DaemonSet pods. A hold must not
    /// block DaemonSet pods, because some nodes accept no other pods until those run.
    fn leaves_room_for_daemons(&self, pod: &PodInfo, node: NodeIndex, view: &View<'_>) -> bool {
        let info = view.nodes().info(node);
        let daemons: Vec<_> = self.rivals.daemons_for(info).collect();
        daemons.is_empty()
            || demands(pod.template.usage.requested.iter(), view).iter().all(|demand| {
                let expected = view.snapshot().nominated_for(&info.name);
                let others = expected.filter(|other| other.key != pod.key);
                let taken = others.chain(daemons.iter().copied()).map(|other| demand.of(other));
                taken.fold(demand.request, i64::saturating_add) <= demand.left(node)
            })
    }
}
