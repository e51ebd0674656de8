//! Whether the new claims of a member can take its data.
//!
//! Kubernetes lets users expand a claim, but not the template in its StatefulSet. So a member that
//! gives up a claim of 1Gi can get one of 150Mi, which its data does not fit into.

use super::blocker::Blocker;
use crate::model::{PodKey, Quantity};
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{PodInfo, SetOwner, View};

/// Drivers round a request up to whole GiB, and disks of one model differ by some bytes.
const ROUNDING: i64 = 1 << 30;

/// The search for a move then checks that a node takes the member with these claims.
pub(crate) fn can_take_data(view: &View<'_>, pod: &PodInfo) -> Result<(), Blocker> {
    for (old, new) in view.snapshot().next_claims(pod) {
        if let Some(reason) = why_no_volume(view, pod, old, &new) {
            return Err(Blocker::NoNewVolume { pod: pod.key.name.clone(), reason });
        }
        let Some((has, gets)) = old.size.as_ref().zip(new.size.as_ref()) else { continue };
        let has = size_at_stake(view, old, &new).unwrap_or(has);
        let sizes = format!(
            "claim {} has {}, but its template asks for {}",
            old.key.name,
            has.canonical(),
            gets.canonical()
        );
        if gets < has {
            return Err(Blocker::SmallerClaim { sizes, remedy: how_to_enlarge(view, pod) });
        }
        if gets > has && !has_room(view, &new, gets) {
            let reason = format!("{sizes}, which fits on no node");
            return Err(Blocker::NoNewVolume { pod: pod.key.name.clone(), reason });
        }
    }
    Ok(())
}

/// The claim templates of a StatefulSet cannot be edited.
fn how_to_enlarge(view: &View<'_>, pod: &PodInfo) -> String {
    match (pod.stateful_set(), view.owner_of_set(pod)) {
        (Some(set), None) => format!(
            "enlarge the template: delete StatefulSet {set} with --cascade=orphan, which keeps its \
             pods and claims, and create it again with the size of the claim"
        ),
        (Some(set), Some(SetOwner::GitOps(tool))) => format!(
            "enlarge the template in Git. Kubernetes cannot change it, so read in the manual of \
             {tool} how to replace StatefulSet {set} and keep its pods and claims"
        ),
        _ => "raise the size in the custom resource".to_owned(),
    }
}

/// The size of a volume that is larger than its claim, if the new one may be smaller.
fn size_at_stake<'a>(view: &View<'a>, old: &ClaimInfo, new: &ClaimInfo) -> Option<&'a Quantity> {
    let shown = &view.snapshot().volumes;
    let size = &shown.volume(&old.volume)?.size;
    // Most volumes have the size of their template, which spares a look at all free ones.
    if size <= new.size.as_ref()? {
        return None;
    }
    let ordered = shown.class(&new.class).filter(|it| it.creates_volumes()).and(new.size.as_ref());
    let least = free_volumes(view, new).map(|it| it.size.value());
    let least = least.chain(ordered.map(Quantity::value)).min()?;
    (size.value().saturating_sub(least) >= ROUNDING).then_some(size)
}

fn why_no_volume(
    view: &View<'_>,
    pod: &PodInfo,
    old: &ClaimInfo,
    new: &ClaimInfo,
) -> Option<String> {
    let snapshot = view.snapshot();
    let lacks_set = pod.is_of("StatefulSet") && snapshot.rollout_of(pod).is_none();
    if lacks_set && let Some(set) = pod.stateful_set() {
        return Some(format!("its StatefulSet {set} is not in the input"));
    }
    let source = new.source.as_ref().filter(|source| {
        let key = PodKey::new(new.key.namespace.clone(), source.name.clone());
        source.kind == "PersistentVolumeClaim" && snapshot.volumes.claim(&key).is_none()
    });
    if let Some(source) = source {
        return Some(format!("its claim template clones {}, which does not exist", source.name));
    }
    // No driver creates a volume for a claim with a selector.
    if new.selector.is_some() && free_volumes(view, new).next().is_none() {
        return Some("no free volume matches the selector of its claim template".to_owned());
    }

    let class = &new.class;
    // Volumes that a person creates can have a class that no object describes.
    let is_known = *class == old.class || view.volumes().shown().class(class).is_some();
    if !new.volume.is_empty() {
        Some(format!("its claim template names the volume {}", new.volume))
    } else if is_known {
        None
    } else if class.is_empty() {
        Some("its claim template names no StorageClass, and no class is the default".to_owned())
    } else {
        Some(format!("the StorageClass {class} does not exist"))
    }
}

/// Whether a free volume or a driver has room for the claim, unless that is not known.
fn has_room(view: &View<'_>, claim: &ClaimInfo, size: &Quantity) -> bool {
    let volumes = view.volumes();
    let shown = volumes.shown();
    let Some(class) = shown.class(&claim.class) else { return true };
    let publishes = shown.driver(&class.provisioner).is_some_and(|driver| driver.storage_capacity);
    let mut pools = volumes.capacities(&claim.class);
    (class.creates_volumes() && (!publishes || pools.any(|it| it.limit() >= Some(size.value()))))
        || free_volumes(view, claim).next().is_some()
}

fn free_volumes<'a>(view: &View<'a>, claim: &'a ClaimInfo) -> impl Iterator<Item = &'a VolumeInfo> {
    view.snapshot().volumes.iter().filter(move |volume| {
        let mut selector = claim.selector.iter();
        volume.available
            && volume.class == claim.class
            && Some(&volume.size) >= claim.size.as_ref()
            && selector.all(|it| it.as_ref().is_ok_and(|it| it.matches(&volume.labels)))
    })
}
