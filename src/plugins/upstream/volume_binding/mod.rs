//! VolumeBinding: accepts the nodes that can access the pod's existing volumes and can get its new
//! ones. It also binds the pod's `WaitForFirstConsumer` claims before the pod is bound.

mod advice;
mod args;
mod binding;
mod by_label;
mod claims;
mod classes;
mod plan;
mod scoring;
mod siblings;
#[cfg(test)]
mod tests;
mod wake;

use std::sync::Arc;
use std::time::Duration;

use self::args::VolumeBindingArgs;
use self::claims::PodClaims;
use self::classes::classes;
use self::plan::VolumePlanner;
pub(crate) use self::plan::gives_up_selected_node;
use self::scoring::StorageScore;
use self::siblings::Siblings;
use super::shape::Shape;
use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Filter, Hint, Influence, Instance, PreBindPlugin, Prepared,
    Progress, ReadyFilter, Refusals, Registration, ReservePlugin, Score, ScoreRole, SetPlugin,
    Status, Subject, decode_args,
};
use crate::model::Str;
use crate::plugins::upstream::inter_pod_affinity::terms_between;
use crate::snapshot::{ClaimDecision, NodeIndex, NodeSet, PodInfo, Snapshot, View};

pub(crate) const NAME: &str = "VolumeBinding";

const REASON_NODE_CONFLICT: &str = "node(s) didn't match PersistentVolume's node affinity";
const REASON_BIND_CONFLICT: &str = "node(s) didn't find available persistent volumes to bind";
pub(crate) const REASON_NO_SPACE: &str = "node(s) did not have enough free storage";
const REASON_NO_VOLUME: &str =
    "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)";
const REASON_IMMEDIATE: &str = "pod has unbound immediate PersistentVolumeClaims";
/// The word for a claim in the reasons for refusing a pod.
const REASON_MISSING: &str = "persistentvolumeclaim";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "selects nodes that can use the volumes of the pod, and binds its claims",
    points: &[Point::Filter, Point::Score, Point::Reserve, Point::PreBind],
    weight: 1,
    base: Base::Parity,
    build: |args| {
        let plugin = Arc::new(decode_args::<VolumeBindingArgs>(args)?.compile()?);
        Ok(Instance {
            set: Some(plugin.clone()),
            reserve: Some(plugin.clone()),
            pre_bind: Some(plugin),
            ..Instance::default()
        })
    },
};

/// How often a binding that waits for a volume's data, which may take hours, checks whether its
/// node still exists.
const SLOW_POLL: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(crate) struct VolumeBinding {
    /// How long to wait for a pod's claims to become bound.
    timeout: Duration,
    shape: Shape,
    /// Whether the plugin's arguments set `shape`, the function from storage utilization to score.
    is_shape_set: bool,
}

struct ClaimFilter<'a> {
    pod: &'a PodInfo,
    planner: VolumePlanner<'a>,
    siblings: Siblings,
    view: &'a View<'a>,
}

impl SetPlugin for VolumeBinding {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        match PodClaims::of(pod, view.volumes()) {
            Err(status) => Prepared::Reject(status),
            Ok(None) => Prepared::Skip,
            Ok(Some(claims)) => {
                let siblings = Siblings::of(pod, view);
                let planner = VolumePlanner::new(pod, claims, &siblings, view);
                Prepared::filter(ClaimFilter { pod, planner, siblings, view })
            }
        }
    }

    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        match PodClaims::of(pod, view.volumes()) {
            // Score only if a claim is unbound. Bound volumes are equally good on all nodes that
            // can access them.
            Ok(Some(claims)) if !claims.late.is_empty() => Prepared::score(StorageScore {
                planner: VolumePlanner::new(pod, claims, &Siblings::of(pod, view), view),
                shape: &self.shape,
                nodes,
            }),
            _ => Prepared::Skip,
        }
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        if self.is_shape_set { ScoreRole::Deciding } else { ScoreRole::Background }
    }

    fn hint(&self, pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(wake::may_help(pod, event))
    }

    fn subject(&self) -> Subject {
        Subject::Volumes
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        advice::advice(blocked)
    }
}

/// Keeps the nodes on which each claim of the pod has a volume, or can get one.
pub(crate) fn keep_nodes_with_volumes(nodes: &mut Vec<NodeIndex>, pod: &PodInfo, view: &View<'_>) {
    match PodClaims::of(pod, view.volumes()) {
        Err(_) => nodes.clear(),
        Ok(None) => {}
        Ok(Some(claims)) => {
            let planner = VolumePlanner::new(pod, claims, &Siblings::of(pod, view), view);
            nodes.retain(|node| planner.plan(*node).is_ok());
        }
    }
}

impl Filter for ClaimFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let check = |node: NodeIndex| {
            self.planner.plan(node)?;
            self.siblings.check(node)
        };

        let Some(classes) = self.classes(nodes) else {
            for node in nodes.iter() {
                if let Err(status) = check(node) {
                    let status = refusals.status(status);
                    refusals.refuse(node, status);
                }
            }
            return;
        };
        for class in classes {
            if let Some(Err(status)) = class.iter().next().map(check) {
                refusals.refuse_set(&class, status);
            }
        }
    }

    /// Other pods matter only through anti-affinity: see [`siblings`].
    fn influence(&self, added: &PodInfo) -> Influence {
        match terms_between(self.pod, added, self.view).next() {
            Some(_) => Influence::Cluster,
            None => Influence::None,
        }
    }
}

impl ClaimFilter<'_> {
    /// Groups the nodes into sets for which the filter has the same result. Returns None if each
    /// node has to be checked separately.
    fn classes(&self, nodes: &NodeSet) -> Option<Vec<NodeSet>> {
        if nodes.len() < 2 {
            return None;
        }
        let conditions = self.planner.conditions()?;
        let mut sets = vec![self.siblings.kept_nodes()];
        for (_, room) in self.planner.counted_claims() {
            sets.push(nodes.iter().filter(|node| room.find(*node).is_err()).collect());
        }
        classes(nodes, &sets, &conditions, self.view)
    }
}

impl ReservePlugin for VolumeBinding {
    fn reserve(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
    ) -> Result<Vec<ClaimDecision>, Status> {
        let Some(claims) = PodClaims::of(pod, view.volumes())? else {
            return Ok(Vec::new());
        };
        let plan = VolumePlanner::new(pod, claims, &Siblings::of(pod, view), view).plan(node)?;
        Ok(binding::decisions(&plan, view.nodes().name(node)))
    }
}

impl PreBindPlugin for VolumeBinding {
    fn pre_bind(
        &self,
        pod: &PodInfo,
        node: &Str,
        decisions: &[ClaimDecision],
        snapshot: &Snapshot,
        waited: Duration,
    ) -> Progress {
        let progress = binding::progress(pod, node, decisions, snapshot);
        let awaits_data = || snapshot.volumes.claims_of(pod).flatten().any(|it| it.awaits_data());
        match progress {
            // Keep waiting past the timeout while a volume is being filled with data. Polling can
            // be slow, because changes of the claims still wake the binding at once.
            Progress::Wait(_) if waited >= self.timeout && awaits_data() => {
                Progress::Wait(SLOW_POLL)
            }
            Progress::Wait(_) if waited >= self.timeout => {
                binding::failed("context deadline exceeded")
            }
            // A claim or volume still has to be updated after the timeout, so that update has been
            // tried several times by now. Give up.
            Progress::Do(_) if waited > self.timeout => {
                binding::failed("context deadline exceeded")
            }
            progress => progress,
        }
    }
}
