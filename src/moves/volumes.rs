//! How a member gives up its volumes.

use crate::model::all_of;
use crate::safety::{Grant, is_lost};
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{NodeSet, PodInfo, View};
use crate::steps::{Action, Brief, Command, Step, WAIT_MAX};

const VOLUMES_NAMED_MAX: usize = 4;

/// No command closes more nodes to keep a new pod from its old volumes.
const HOME_NODES_MAX: usize = 50;

/// Why nobody knows where a new volume of the pod would be.
pub(super) fn unknown_place(view: &View<'_>, pod: &PodInfo) -> Option<String> {
    let volumes = view.volumes().shown();
    let claims = view.snapshot().next_claims(pod);
    claims.iter().find_map(|(_, claim)| match volumes.class(&claim.class) {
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
        let claim = view.snapshot().next_claim(pod, claim);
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

/// Keeps the volumes of a member when its claims are deleted.
pub(super) fn retain(grant: &Grant) -> Option<Step> {
    let names: Vec<_> = grant.volumes().collect();
    if names.is_empty() {
        return None;
    }

    let text = format!(
        "keep the old data: set the reclaim policy of {} to Retain. To bind it again, remove \
         spec.claimRef.uid from the volume before its claim is created again. Delete it when you \
         no longer need it",
        all_of(names, VOLUMES_NAMED_MAX)
    );
    let note = "A member that gets a new volume loses its claim. The steps keep the old volume.";
    let step = Step::new(Action::Patch { restarts: Vec::new(), spec: None }, text);
    Some(step.with(grant.retain()).briefly(Brief::Note(note)))
}

/// Evicts a pod and deletes its claims. With `is_recreated`, claims of the same names follow.
pub(super) fn release(
    view: &View<'_>,
    pod: &PodInfo,
    grant: &Grant,
    is_recreated: bool,
) -> Vec<Command> {
    let evict = Command::evict(&pod.key, pod.stored_uid());
    let evict_successor = Command::evict(&pod.key, None);
    let Some(claim) = grant.claims().next() else { return vec![evict] };
    // No budget refuses the eviction of a pending pod. It holds no claim back either, unless its
    // lost host has just returned. Earlier commands may have replaced it.
    if pod.node_name.is_empty() {
        return [grant.delete_claims(!is_lost(view, pod)), vec![evict_successor]].concat();
    }

    let released = Command::kubectl("wait")
        .operands(grant.volumes().map(|volume| format!("pv/{volume}")))
        .flag("--for", "jsonpath={.status.phase}=Released")
        .flag("--timeout", WAIT_MAX);
    let goes_on = match is_recreated {
        true => Command::check(claim, "pvc", "create"),
        false => Command::is_not_pending(&pod.key),
    };

    // The eviction comes first, because the deletion of a claim cannot be taken back. If a
    // successor is faster than the deletion, it is pending without a claim, and leaves too.
    let mut commands = [vec![evict], grant.delete_claims(false)].concat();
    commands.extend(grant.volumes().next().map(|_| released));
    commands.push(goes_on.or_else(evict_successor));
    commands
}

/// The claims that a pod would give up, as far as they are known.
fn replaced<'a>(view: &'a View<'_>, pod: &'a PodInfo) -> impl Iterator<Item = &'a ClaimInfo> {
    let names = view.snapshot().data_claims(pod);
    let claims = view.volumes().shown().claims_of(pod).flatten();
    claims.filter(move |claim| names.contains(&&claim.key.name))
}

/// The same with their volumes.
fn bound<'a>(
    view: &'a View<'_>,
    pod: &'a PodInfo,
) -> impl Iterator<Item = (&'a ClaimInfo, &'a VolumeInfo)> {
    let volumes = view.volumes().shown();
    replaced(view, pod).filter_map(|claim| Some((claim, &**volumes.volume(&claim.volume)?)))
}
