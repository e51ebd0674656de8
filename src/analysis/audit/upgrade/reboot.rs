//! The cluster as it will be when the nodes that reboot now are back.
//!
//! While a node is away, even a healthy cluster has pending members and budgets that allow nothing.
//! Excusing all such obstacles would also excuse a real lack of room. So the nodes are brought back
//! in a copy of the objects, and the schedulers place the pods that wait.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Upgrade;
use super::moving::{pending, place_pending, reopen};
use crate::analysis::controllers::{
    Controllers, awaits_removal, has_successor, overdue_deletion, with_role_of,
};
use crate::analysis::replay::Replay;
use crate::api::{Objects, Pod, PodCondition, PodStatus};
use crate::groups::Primary;
use crate::model::{CORDONED, Str, later};
use crate::placement::{ClusterStanding, FailureDomains, Gap, GroupStanding};
use crate::snapshot::{PodInfo, View};

/// A host that is away for longer is not rebooting. By then, the alerts name its databases too.
const REBOOT_MAX: Duration = Duration::from_secs(30 * 60);

/// The nodes that have been cordoned or down for so short a time that they may be rebooting.
pub(super) fn rebooting(view: &View<'_>) -> BTreeSet<Str> {
    let snapshot = view.snapshot();
    let nodes = view.nodes().present().iter().map(|node| view.nodes().info(node));
    let away = nodes.filter(|node| {
        let times = snapshot.times_of(&node.name);
        let cordoned = if node.is_cordoned() { times.taints.get(CORDONED).copied() } else { None };
        let failed = match times.unready {
            Some(since) if !snapshot.is_booting(node) => Some(since),
            _ => None,
        };
        let since = cordoned.into_iter().chain(failed).min();
        since.is_some_and(|since| snapshot.time < later(since, REBOOT_MAX))
    });
    away.map(|node| node.name.clone()).collect()
}

impl Upgrade<'_> {
    /// The objects once these nodes are back, and their pods run again.
    pub(super) fn after_reboot(&self, nodes: &BTreeSet<Str>) -> Objects {
        let view = self.question.view;
        let mut objects = self.objects.clone();
        for node in objects.nodes.iter_mut().filter(|it| nodes.contains(&it.metadata.name)) {
            reopen(node);
        }
        for budget in &mut objects.pod_disruption_budgets {
            budget.status.current_healthy = None;
            budget.status.disruptions_allowed = None;
        }
        objects.pods.retain_mut(|pod| recover(view, nodes, pod));

        let cluster = self.snapshot_of(&objects);
        let view = &cluster.view();
        let replay =
            Replay::new(view, self.question.schedulers, &objects.pods, self.question.topology);
        let scheduling = replay.scheduling();
        let (changes, _) = place_pending(scheduling, &pending(&cluster), 0).into_changes();

        let placed = changes.added.iter().map(|(pod, node)| (&pod.uid, view.nodes().name(*node)));
        let placed = BTreeMap::from_iter(placed);
        for pod in objects.pods.iter_mut().filter(|it| changes.removed.contains(&it.metadata.uid)) {
            *pod = pod.created_again();
            if let Some(node) = placed.get(&pod.metadata.uid) {
                pod.spec.node_name = Str::clone(node);
                start(view, pod);
            }
        }
        objects
    }

    /// The groups whose operators are in the middle of their work, so that their next state cannot
    /// be told: a pod is about to be created, a switchover runs, or a budget follows the health.
    pub(super) fn in_flux(&self) -> BTreeSet<String> {
        let view = self.question.view;
        let domains = FailureDomains::of(view, self.question.topology);
        // No operator creates a pod again while a finalizer holds the old one.
        let controllers = Controllers::new(view, self.question.pods);
        let stuck = controllers.undeleted().iter().filter(|pod| {
            view.snapshot().node(&pod.node_name).is_some_and(|node| !node.is_not_ready())
        });
        let stuck =
            BTreeSet::from_iter(stuck.flat_map(|pod| view.memberships(pod)).map(|it| it.key));
        let is_in_flux = |group: &&GroupStanding<'_>| {
            let pods = group.placed as usize + group.pods.waiting.len();
            let is_changing = pods < group.size as usize
                || group.gaps.contains(&Gap::NoPrimary)
                || (group.ill_health().is_some() && group.availability.lost > 0);
            is_changing && !stuck.contains(&group.key)
        };
        let standing = ClusterStanding::of(view, &domains);
        standing.groups.iter().filter(is_in_flux).map(|group| group.key.to_string()).collect()
    }
}

/// Undoes what a reboot may have done to a pod. Returns false if the pod will be gone.
fn recover(view: &View<'_>, nodes: &BTreeSet<Str>, pod: &mut Pod) -> bool {
    let info = PodInfo::of_object(pod);
    let node = view.snapshot().node(&pod.spec.node_name);
    let has_kubelet = node.is_some_and(|node| !node.is_not_ready());
    if !has_kubelet && !nodes.contains(&pod.spec.node_name) {
        return true;
    }
    if has_kubelet && overdue_deletion(view, pod).is_some() {
        return true;
    }
    if info.terminating || awaits_removal(&info) {
        *pod = view.snapshot().next_pod(pod);
        return has_successor(&info).is_ok();
    }

    // A pod that has been unready for longer has a problem of its own.
    let since = pod.condition("Ready").and_then(|ready| ready.last_transition_time);
    let since = since.or(pod.metadata.creation_timestamp.filter(|_| info.starting));
    let is_recent = since.is_none_or(|since| view.snapshot().time < later(since, REBOOT_MAX));
    if !info.terminal && (info.unready || info.starting) && is_recent {
        start(view, pod);
    }
    true
}

/// Makes a pod ready. An operator labels only running pods with a role, which budgets select.
fn start(view: &View<'_>, pod: &mut Pod) {
    let ready = PodCondition { type_: "Ready".into(), status: "True".into(), ..Default::default() };
    pod.status =
        PodStatus { phase: "Running".into(), conditions: vec![ready], ..Default::default() };

    for own in view.memberships(&PodInfo::of_object(pod)) {
        let Some(role) = own.definition.role.as_ref() else { continue };
        let group = view.group(&own.key);
        let replica = group.voters().find(|it| {
            it.pod.ready
                && it.membership.primary != Primary::Live
                && it.pod.labels.contains_key(&role.key)
        });
        if let Some(replica) = replica.filter(|_| own.primary != Primary::Live) {
            pod.metadata.labels =
                with_role_of(&pod.metadata.labels, &replica.pod.labels, &role.key);
        }
    }
}
