//! Whether the new claims of a member can take its data.
//!
//! Kubernetes lets users expand a claim, but not the template in its StatefulSet. So a member that
//! gives up a claim of 1Gi can get one of 150Mi, which its data does not fit into.

use super::blocker::Blocker;
use crate::model::Quantity;
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, View};

/// The search for a move then checks that a node takes the member with these claims.
pub(crate) fn can_take_data(view: &View<'_>, pod: &PodInfo) -> Result<(), Blocker> {
    for (old, new) in view.snapshot().next_claims(pod) {
        if let Some(reason) = why_no_volume(view, old, &new) {
            return Err(Blocker::NoNewVolume { pod: pod.key.name.clone(), reason });
        }
        let Some((has, gets)) = old.size.as_ref().zip(new.size.as_ref()) else { continue };
        let sizes = format!(
            "claim {} has {}, but its template asks for {}",
            old.key.name,
            has.canonical(),
            gets.canonical()
        );
        if gets < has {
            let owners = view.snapshot().groups().owners(pod);
            let operator = owners.iter().any(|owner| owner.is_custom());
            let set = pod.stateful_set().filter(|_| !operator).cloned();
            return Err(Blocker::SmallerClaim { sizes, set });
        }
        if gets > has && !has_room(view, &new, gets) {
            let reason = format!("{sizes}, which fits on no node");
            return Err(Blocker::NoNewVolume { pod: pod.key.name.clone(), reason });
        }
    }
    Ok(())
}

fn why_no_volume(view: &View<'_>, old: &ClaimInfo, new: &ClaimInfo) -> Option<String> {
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
        || shown.iter().any(|it| it.available && it.class == claim.class && it.size >= *size)
}
