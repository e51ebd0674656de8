//! How a member gives up its volumes.

use serde_json::json;

use crate::model::all_of;
use crate::safety::is_lost;
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{NodeSet, PodInfo, View};
use crate::steps::{Action, Brief, Command, Step, WAIT_MAX};

const VOLUMES_NAMED_MAX: usize = 4;

/// No command closes more nodes to keep a new pod from its old volumes.
const HOME_NODES_MAX: usize = 50;

/// Why nobody knows where a new volume of the pod would be.
pub(super) fn unknown_place(view: &View<'_>, pod: &PodInfo) -> Option<String> {
    let volumes = view.volumes().shown();
    volumes.claims_of(pod).flatten().find_map(|claim| match volumes.class(&claim.class) {
        Some(class) if class.waits_for_consumer => None,
        Some(class) => Some(format!(
            "StorageClass {} creates the volume before the pod has a node, so it can be in the \
             wrong place again",
            class.name
        )),
        None => Some(format!(
            "The StorageClass of claim {} is not known, so a new volume could be anywhere",
            claim.key.name
        )),
    })
}

/// A warning if nothing shows that a new volume of the pod has room on a node's own disks.
pub(super) fn unknown_room(view: &View<'_>, pod: &PodInfo) -> Option<&'static str> {
    let volumes = view.volumes().shown();
    let is_unknown = bound(view, pod).any(|(claim, volume)| {
        let class = volumes.class(&claim.class).filter(|class| class.creates_volumes());
        let driver = class.and_then(|class| volumes.driver(&class.provisioner));
        volume.is_local()
            && class.is_some()
            && !driver.is_some_and(|driver| driver.storage_capacity)
    });
    is_unknown.then_some(
        "Check first that the new node has free storage: the cluster or its dump does not show it \
         (csidrivers, csistoragecapacities)",
    )
}

/// The open nodes on which a successor could start with the old volumes; none if they are too many.
/// While they are closed it stays pending, and no budget refuses to evict a pending pod.
pub(super) fn home_nodes(view: &View<'_>, pod: &PodInfo) -> Option<NodeSet> {
    let volumes: Vec<_> = bound(view, pod).map(|(_, volume)| volume).collect();
    if volumes.is_empty() || pod.node_name.is_empty() {
        return Some(NodeSet::default());
    }

    let mut home = view.nodes().present().clone();
    volumes.iter().for_each(|volume| home.intersect_with(&view.nodes_reaching(volume)));
    let open = home.iter().filter(|node| !view.nodes().info(*node).is_cordoned());
    let home: NodeSet = open.take(HOME_NODES_MAX + 1).collect();
    (home.len() <= HOME_NODES_MAX).then_some(home)
}

/// Keeps the volumes of a pod when its claims are deleted. The commands fail if a claim has
/// another volume by then, for example when they run a second time.
pub(super) fn retain(view: &View<'_>, pod: &PodInfo) -> Option<Step> {
    let names: Vec<_> = bound(view, pod).map(|(_, volume)| &volume.name).collect();
    if names.is_empty() {
        return None;
    }

    let commands = bound(view, pod).flat_map(|(claim, volume)| {
        let is_bound = format!("jsonpath={{.spec.volumeName}}={}", volume.name);
        let patch = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}});
        let patch = Command::kubectl("patch").object("pv", &volume.name).flag("--patch", patch);
        [Command::check(&claim.key, "pvc", &is_bound), patch]
    });
    let text = format!(
        "keep the old data: set the reclaim policy of {} to Retain. To bind it again, remove \
         spec.claimRef.uid from the volume before its claim is created again. Delete it when you \
         no longer need it",
        all_of(names, VOLUMES_NAMED_MAX)
    );
    let note = "A member that gets a new volume loses its claim. The steps keep the old volume.";
    let step = Step::new(Action::Patch { restarts: Vec::new(), spec: None }, text);
    Some(step.with(commands).briefly(Brief::Note(note)))
}

/// Evicts a pod and deletes its claims. With `is_recreated`, claims of the same names follow.
pub(super) fn release(view: &View<'_>, pod: &PodInfo, is_recreated: bool) -> Vec<Command> {
    let evict = Command::evict(&pod.key);
    let delete = Command::kubectl("delete")
        .namespace(&pod.key.namespace)
        .operands(pod.named_claims().map(|name| format!("pvc/{name}")));
    if !pod.has_claims() {
        return vec![evict];
    }
    // No budget refuses the eviction of a pending pod. It holds no claim back either, unless its
    // lost host has just returned.
    if pod.node_name.is_empty() {
        return vec![delete.args(is_lost(view, pod).then_some("--wait=false")), evict];
    }

    let released = Command::kubectl("wait")
        .operands(bound(view, pod).map(|(_, volume)| format!("pv/{}", volume.name)))
        .flag("--for", "jsonpath={.status.phase}=Released")
        .flag("--timeout", WAIT_MAX);
    let goes_on = bound(view, pod).next().map(|(claim, _)| match is_recreated {
        true => Command::check(&claim.key, "pvc", "create"),
        false => Command::is_not_pending(&pod.key),
    });

    // The eviction comes first, because the deletion of a claim cannot be taken back. If a
    // successor is faster than the deletion, it is pending without a claim, and leaves too.
    let mut commands = vec![evict.clone(), delete.args(["--wait=false"]), released];
    commands.extend(goes_on.map(|check| check.or_else(evict)));
    commands
}

/// The claims that outlive a pod, with their volumes.
fn bound<'a>(
    view: &'a View<'_>,
    pod: &'a PodInfo,
) -> impl Iterator<Item = (&'a ClaimInfo, &'a VolumeInfo)> {
    let volumes = view.volumes().shown();
    volumes
        .claims_of(pod)
        .flatten()
        .filter(|claim| pod.named_claims().any(|name| *name == claim.key.name))
        .filter_map(|claim| Some((claim, &**volumes.volume(&claim.volume)?)))
}
