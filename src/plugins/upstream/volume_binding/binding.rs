//! Carries out the decisions for a pod's claims until the claims are bound.
//!
//! ```text
//! an existing volume:  decided ── claimRef written ──────▶ the volume controller binds ─▶ bound
//! a new volume:        decided ── selected-node written ─▶ the provisioner creates it ──▶ bound
//! ```
//!
//! The next step is derived from the current objects. Quorate writes one field for each claim: the
//! volume's `claimRef` or the claim's `selected-node`. If the field is set as decided, the binding
//! waits. If Quorate has written it and it is gone, the binding fails. If Quorate has not written
//! it yet, it does so now, even if somebody else has changed the object since the decision, because
//! operators also write to new claims.

use std::time::Duration;

use super::claims::{self, is_reached};
use super::plan::VolumePlan;
use crate::framework::{Progress, Status, Write};
use crate::model::{PodKey, Quantity, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{ClaimDecision, NodeInfo, PodInfo, Snapshot};

/// How often to check the claims again, as in kube-scheduler. Changes of claims and volumes wake
/// the binding at once, so polling only catches changes that cause no event.
const POLL: Duration = Duration::from_secs(1);

/// The state of one claim on its way to being bound.
enum ClaimProgress {
    Bound,
    Write(Write),
    Wait,
}

/// Converts a plan into one decision for each unbound claim: bind a volume, or provision one.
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

/// Checks the pod's claims, and returns the next step: send writes, wait, fail, or bind the pod.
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

/// Returns a failure with this reason, after which the pod is scheduled again.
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
        // The volume is not in the snapshot yet, but its watch event may still arrive.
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

/// Returns the next step in binding an existing volume to a claim. Quorate writes the volume's
/// `claimRef`, and the PersistentVolume controller completes the binding. `has_changed` says
/// whether the volume has changed since the decision, and `written` whether Quorate has already
/// written the `claimRef`.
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

/// Returns the next step in provisioning a volume. Quorate writes the node into the claim's
/// `selected-node` annotation, and the provisioner creates the volume. The provisioner removes the
/// annotation if it cannot serve that node. `has_changed` says whether the claim has changed since
/// the decision, and `written` whether Quorate has already written the annotation.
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

/// Checks that the node still has enough free storage for the claim. If writing the claim's
/// `selected-node` annotation fails, it may be retried long after the decision, and the driver may
/// report less by then.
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
