//! Sorts the claims of a pod into bound and unbound ones, and checks that the pod can use them.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{REASON_IMMEDIATE, REASON_MISSING};
use crate::framework::Status;
use crate::model::{PodKey, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::volumes::{ClaimInfo, ClassInfo, VolumeInfo, VolumeSource};
use crate::snapshot::{NodeInfo, PodInfo, PodVolume, Volumes, VolumesView};

/// Whether a node can access a volume. If the node has migrated an in-tree volume's plugin to CSI,
/// the topology of the CSI driver applies. Returns an error if the volume cannot be translated to
/// CSI.
pub(super) fn is_reached(
    volume: &VolumeInfo,
    node: &NodeInfo,
    volumes: &Volumes,
) -> Result<bool, String> {
    if planted(Bug::IgnoreVolumeTopology) {
        return Ok(true);
    }
    if let VolumeSource::InTree(in_tree) = &volume.source {
        let drivers = volumes.node(&node.name);
        if drivers.is_some_and(|drivers| drivers.migrated.contains(in_tree.plugin.name())) {
            if in_tree.handle.is_none() {
                return Err(format!("could not translate pv: {}", volume.name));
            }
            return Ok(in_tree.is_reached_from(&node.labels));
        }
    }
    Ok(volume.is_reached_from(&node.labels))
}

/// The claims of a pod, split into bound ones and those that wait for the pod's node.
#[derive(Debug, Default)]
pub(super) struct PodClaims<'a> {
    /// The claims that are bound to a volume.
    pub(super) bound: Vec<&'a Arc<ClaimInfo>>,
    /// The claims that get their volume only when the pod gets a node.
    pub(super) late: Vec<LateClaim<'a>>,
}

/// An unbound claim whose StorageClass has the binding mode `WaitForFirstConsumer`.
#[derive(Clone, Copy, Debug)]
pub(super) struct LateClaim<'a> {
    pub(super) claim: &'a Arc<ClaimInfo>,
    pub(super) class: &'a Arc<ClassInfo>,
    /// The node that was already selected for provisioning the claim's volume, if any.
    pub(super) selected: Option<&'a Str>,
}

impl<'a> PodClaims<'a> {
    /// Collects the pod's claims. Returns None if it has none, and an error if a claim keeps the
    /// pod from being scheduled.
    pub(super) fn of(pod: &PodInfo, volumes: VolumesView<'a>) -> Result<Option<Self>, Status> {
        let mut claims: Vec<&Arc<ClaimInfo>> = Vec::new();
        for volume in pod.volumes.iter() {
            let Some((name, ephemeral)) = volume.claim() else { continue };
            let claim = usable(pod, name, ephemeral, volumes)?;
            // Two volumes of a pod may refer to the same claim, which must be bound only once.
            if claims.iter().all(|other| other.key != claim.key) {
                claims.push(claim);
            }
        }
        if claims.is_empty() {
            return Ok(None);
        }
        let mut sorted = Self::default();
        for claim in claims {
            if claim.is_bound() {
                sorted.bound.push(claim);
                continue;
            }
            let class = volumes.shown().class(&claim.class);
            match class.filter(|class| class.waits_for_consumer && claim.volume.is_empty()) {
                Some(class) => {
                    let selected = volumes.selected_node(claim);
                    sorted.late.push(LateClaim { claim, class, selected });
                }
                // The claim uses immediate binding, so only the PersistentVolume controller can
                // bind it.
                None => return Err(Status::unresolvable(REASON_IMMEDIATE)),
            }
        }
        Ok(Some(sorted))
    }
}

/// The names of a pod's claims.
pub(super) fn names(pod: &PodInfo) -> BTreeSet<PodKey> {
    let names = pod.volumes.iter().filter_map(PodVolume::claim);
    let key = |name: &Str| PodKey { namespace: pod.key.namespace.clone(), name: name.clone() };
    names.map(|(name, _)| key(name)).collect()
}

/// Looks up a claim of the pod, bound or not. Returns an error if the claim is missing, lost or
/// being deleted, or if an ephemeral claim belongs to another pod.
fn usable<'a>(
    pod: &PodInfo,
    name: &Str,
    ephemeral: bool,
    volumes: VolumesView<'a>,
) -> Result<&'a Arc<ClaimInfo>, Status> {
    let key = PodKey { namespace: pod.key.namespace.clone(), name: name.clone() };
    let Some(claim) = volumes.claim(&key) else {
        return Err(Status::unresolvable(match ephemeral {
            true => format!(
                "waiting for ephemeral volume controller to create the {REASON_MISSING} {name:?}"
            ),
            false => format!("{REASON_MISSING} {name:?} not found"),
        }));
    };
    if claim.lost {
        let volume = &claim.volume;
        return Err(Status::unresolvable(format!(
            "{REASON_MISSING} {name:?} bound to non-existent persistentvolume {volume:?}"
        )));
    }
    if claim.terminating {
        let reason = format!("{REASON_MISSING} {name:?} is being deleted");
        return Err(Status::unresolvable(reason));
    }
    if ephemeral && claim.controller != pod.uid {
        return Err(Status::unresolvable(claim.not_of(pod)));
    }
    Ok(claim)
}
