//! From decisions on claims to bound claims.
//!
//! ```text
//!  a volume that is there:  decided ── claimRef written ──▶ the volume controller binds ─▶ bound
//!  a volume to be made:     decided ── selected-node written ─▶ the provisioner makes it ─▶ bound
//! ```
//!
//! Everything is read from the objects as they are now. An object that has our write is waited for.
//! One that had it and has it no more was reset. One that never had it gets it, even if somebody
//! else has changed the object since the decision: operators write to new claims, too.

use std::time::Duration;

use super::claims::{self, is_reached};
use super::plan::VolumePlan;
use crate::framework::{Progress, Status, Write};
use crate::model::{PodKey, Quantity, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{ClaimDecision, NodeInfo, PodInfo, Snapshot};

/// How often kube-scheduler looks. Changes of claims and volumes are told at once, so that this is
/// for what nobody tells.
const POLL: Duration = Duration::from_secs(1);

/// How far one claim is.
enum ClaimProgress {
    Bound,
    Write(Write),
    Wait,
}

/// What a plan says about the claims.
pub(super) fn decisions(plan: &VolumePlan<'_>, node: &Str) -> Vec<ClaimDecision> {
    let bindings = plan.bindings.iter().map(|(claim, volume)| ClaimDecision::Bind {
        claim: claim.key.clone(),
        volume: volume.name.clone(),
        resource_version: volume.resource_version.clone(),
        written: false,
    });
    let provisions = plan.provisions.iter().map(|(claim, capacity)| ClaimDecision::Provision {
        claim: claim.key.clone(),
        node: node.clone(),
        resource_version: claim.resource_version.clone(),
        written: false,
        class: claim.class.clone(),
        size: claim.size.as_ref().map_or(0, |size| size.value()),
        capacity: capacity.map(|capacity| capacity.info.key.clone()),
    });
    bindings.chain(provisions).collect()
}

/// How far the claims of a pod are.
pub(super) fn progress(
    pod: &PodInfo,
    node: &Str,
    decisions: &[ClaimDecision],
    snapshot: &Snapshot,
) -> Progress {
    let Some(node) = snapshot.node(node) else {
        return failed(format!("failed to get node {node:?}"));
    };
    let mut writes = Vec::new();
    let mut waits = false;
    for claim in claims::names(pod) {
        let decision = decisions.iter().find(|decision| *decision.claim() == claim);
        match step(&claim, decision, node, snapshot) {
            Ok(ClaimProgress::Bound) => {}
            Ok(ClaimProgress::Write(write)) => writes.push(write),
            Ok(ClaimProgress::Wait) => waits = true,
            Err(reason) => return failed(reason),
        }
    }
    match (writes.is_empty(), waits) {
        (false, _) => Progress::Do(writes),
        (true, true) if !planted(Bug::BindBeforeClaims) => Progress::Wait(POLL),
        (true, _) => Progress::Done,
    }
}

/// The pod has to be decided anew.
pub(super) fn failed(reason: impl std::fmt::Display) -> Progress {
    Progress::Fail(Status::error(format!("binding volumes: {reason}")))
}

fn step(
    key: &PodKey,
    decision: Option<&ClaimDecision>,
    node: &NodeInfo,
    snapshot: &Snapshot,
) -> Result<ClaimProgress, String> {
    let Some(claim) = snapshot.volumes.claim(key) else {
        return Err(format!("persistentvolumeclaim {:?} not found", key.name));
    };
    if !claim.volume.is_empty() {
        // A volume that is not shown yet may be on its way.
        let Some(volume) = snapshot.volumes.volume(&claim.volume) else {
            return Ok(ClaimProgress::Wait);
        };
        check_reached(volume, node, snapshot)?;
        return Ok(if claim.is_bound() { ClaimProgress::Bound } else { ClaimProgress::Wait });
    }
    match decision {
        None => Err(format!("persistentvolumeclaim {:?} is not bound any more", key.name)),
        Some(ClaimDecision::Bind { volume, resource_version, written, .. }) => {
            let Some(volume) = snapshot.volumes.volume(volume) else {
                return Err(format!("persistentvolume {volume:?} not found"));
            };
            check_reached(volume, node, snapshot)?;
            let has_changed = volume.resource_version != *resource_version;
            bind(claim, volume, has_changed, *written)
        }
        Some(ClaimDecision::Provision { resource_version, written, capacity, .. }) => {
            let has_changed = claim.resource_version != *resource_version;
            let step = select(claim, &node.name, has_changed, *written)?;
            if matches!(step, ClaimProgress::Write(_)) && capacity.is_some() {
                check_capacity(claim, node, snapshot)?;
            }
            Ok(step)
        }
    }
}

/// The volume gets the claim's name, and the controller of volumes does the rest.
fn bind(
    claim: &ClaimInfo,
    volume: &VolumeInfo,
    has_changed: bool,
    written: bool,
) -> Result<ClaimProgress, String> {
    let is_for_claim = volume.is_for(claim);
    if is_for_claim && volume.claim.as_ref().is_some_and(|reference| !reference.uid.is_empty()) {
        return Ok(ClaimProgress::Wait);
    }
    // The volume may be unchanged, and still belong to an earlier claim of the same name.
    let is_taken = volume.claim.is_some() && !is_for_claim;
    if is_taken || (has_changed && written) {
        return Err(format!("ClaimRef got reset for pv {:?}", volume.name));
    }
    Ok(ClaimProgress::Write(Write::BindVolume {
        volume: volume.name.clone(),
        uid: volume.uid.clone(),
        resource_version: volume.resource_version.clone(),
        claim: claim.key.clone(),
        claim_uid: claim.uid.clone(),
        by_controller: !is_for_claim && !volume.bound_by_controller,
    }))
}

/// The claim gets the node's name, and the provisioner does the rest. It takes the name away again
/// where it cannot serve the node.
fn select(
    claim: &ClaimInfo,
    node: &Str,
    has_changed: bool,
    written: bool,
) -> Result<ClaimProgress, String> {
    if claim.selected_node.as_ref() == Some(node) {
        return Ok(ClaimProgress::Wait);
    }
    let name = &claim.key.name;
    match claim.selected_node {
        Some(_) if has_changed => return Err(format!("provisioning failed for PVC {name:?}")),
        None if has_changed && written => {
            return Err(format!("selectedNode annotation reset for PVC {name:?}"));
        }
        _ => {}
    }
    Ok(ClaimProgress::Write(Write::SelectNode {
        claim: claim.key.clone(),
        uid: claim.uid.clone(),
        resource_version: claim.resource_version.clone(),
        node: node.clone(),
    }))
}

/// A write that was lost or refused may be sent again long after the decision. By then, the driver
/// may report less storage.
fn check_capacity(claim: &ClaimInfo, node: &NodeInfo, snapshot: &Snapshot) -> Result<(), String> {
    let size = claim.size.as_ref().map_or(0, Quantity::value);
    let view = snapshot.view();
    let storage = view.free_storage(&claim.class);
    let mut reached = view.nodes().find(&node.name).into_iter().flat_map(|node| storage.on(node));
    match reached.any(|free| free.info.limit() >= Some(size)) {
        true => Ok(()),
        false => Err(format!(
            "node {:?} does not have enough free storage for PVC {:?} any more",
            node.name, claim.key.name
        )),
    }
}

fn check_reached(volume: &VolumeInfo, node: &NodeInfo, snapshot: &Snapshot) -> Result<(), String> {
    let name = &volume.name;
    let node_name = &node.name;
    match is_reached(volume, node, &snapshot.volumes) {
        Ok(true) => Ok(()),
        Ok(false) => Err(format!(
            "pv {name:?} node affinity doesn't match node {node_name:?}: \
             no matching NodeSelectorTerms"
        )),
        Err(error) => Err(format!("failed to translate pv to csi: {error}")),
    }
}
