//! Whether the data of a member is lost for good.

use std::collections::BTreeSet;

use crate::model::{PodKey, Str};
use crate::placement::HOST;
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, View};
use crate::steps::Command;

/// Whether the volumes of a pod, or their machine, no longer exist. A zone without nodes keeps its
/// volumes. A claim that the members share says nothing about the data of one.
pub(crate) fn is_lost(view: &View<'_>, pod: &PodInfo) -> bool {
    if !pod.has_claims() {
        let host = pod.spec.node_selector.iter().find(|(key, _)| &***key == HOST);
        return host.is_some_and(|(_, host)| view.topology(&HOST.into()).find(host).is_none());
    }

    let volumes = view.volumes().shown();
    // A volume that is only missing from a dump is not lost, and one intact volume may be a copy.
    view.snapshot().data_claims(pod).into_iter().all(|name| {
        let claim = volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()));
        claim.is_some_and(|claim| is_gone(view, claim))
    })
}

/// Whether the volume of a claim, or the machine with its disk, no longer exists.
pub(crate) fn is_gone(view: &View<'_>, claim: &ClaimInfo) -> bool {
    let volume = view.volumes().shown().volume(&claim.volume);
    let is_unreached =
        volume.is_some_and(|volume| volume.is_local() && view.nodes_reaching(volume).is_empty());
    claim.lost || (is_unreached && existing_host(view, claim).is_none())
}

/// The commands that fail once the Node of a local volume exists again.
pub(super) fn absence_guards(view: &View<'_>, claim: &ClaimInfo) -> Vec<Command> {
    let volume = view.volumes().shown().volume(&claim.volume);
    let label = volume.and_then(|volume| volume.affinity.as_ref()?.demanded_label());
    // The name of a Node can be longer than its hostname.
    let is_hostname = label.is_some_and(|(key, _)| key == HOST);
    let guards = hosts_of(view, claim).into_iter().map(|host| match is_hostname {
        true => Command::kubectl("wait node").flag("--selector", format!("{HOST}={host}")),
        false => Command::kubectl("wait").object("node", &host),
    });
    guards.map(Command::expect_absent).collect()
}

/// The Node that has a volume of the pod on its disk, although no node reaches the volume. After a
/// Node has registered again, it lacks the label of its storage driver until that has started.
pub(crate) fn host_without_label<'a>(view: &View<'a>, pod: &PodInfo) -> Option<&'a Str> {
    let volumes = view.volumes().shown();
    volumes.claims_of(pod).flatten().find_map(|claim| {
        let is_unreached = view.nodes_reaching(volumes.volume(&claim.volume)?).is_empty();
        if is_unreached { existing_host(view, claim) } else { None }
    })
}

fn existing_host<'a>(view: &View<'a>, claim: &ClaimInfo) -> Option<&'a Str> {
    let nodes = view.nodes();
    let hostnames = view.topology(&HOST.into());
    let found = hosts_of(view, claim).into_iter().find_map(|host| {
        let by_name = nodes.find_present(&host);
        by_name.or_else(|| hostnames.nodes(hostnames.find(&host)?).first().copied())
    });
    found.map(|node| nodes.name(node))
}

/// The names that the Node of a local volume can have. Empty for other volumes.
fn hosts_of(view: &View<'_>, claim: &ClaimInfo) -> BTreeSet<Str> {
    let volume = view.volumes().shown().volume(&claim.volume).filter(|volume| volume.is_local());
    let label = volume.and_then(|volume| volume.affinity.as_ref()?.demanded_label());
    let Some((key, values)) = label else { return BTreeSet::new() };
    // An id is no name, so only the node for which the volume was created tells.
    let selected = if key.ends_with("nodeid") { claim.selected_node.as_ref() } else { None };
    values.iter().chain(selected).cloned().collect()
}
