//! The claims of the pods that wait for a node.

use rustc_hash::{FxHashMap, FxHashSet};

use super::Volumes;
use crate::model::PodKey;
use crate::snapshot::{PodInfo, PodVolume};

#[derive(Debug, Default)]
pub(super) struct PendingClaims {
    /// How many pending pods mount each claim.
    pods: FxHashMap<PodKey, u32>,
    /// The claims in `pods` that have a volume.
    with_volume: FxHashSet<PodKey>,
}

impl Volumes {
    /// Whether any pending pod has a claim with a volume. This is false if only new databases are
    /// pending.
    pub(crate) fn has_pending_volumes(&self) -> bool {
        !self.pending.with_volume.is_empty()
    }

    /// Counts the claims of a pod that has become pending, or uncounts them if `begins` is false.
    pub(in crate::snapshot) fn count_pending(&mut self, pod: &PodInfo, begins: bool) {
        for (name, _) in pod.volumes.iter().filter_map(PodVolume::claim) {
            let key = PodKey::new(pod.key.namespace.clone(), name.clone());
            let pods = self.pending.pods.entry(key.clone()).or_default();
            *pods = if begins { *pods + 1 } else { pods.saturating_sub(1) };
            if *pods == 0 {
                self.pending.pods.remove(&key);
            }
            self.update_pending(&key);
        }
    }

    /// Updates `with_volume` for one claim. Call it after each change of the claim or of its
    /// pending pods.
    pub(super) fn update_pending(&mut self, key: &PodKey) {
        let has_volume = || self.claims.get(key).is_some_and(|claim| !claim.volume.is_empty());
        if self.pending.pods.contains_key(key) && has_volume() {
            self.pending.with_volume.insert(key.clone());
        } else {
            self.pending.with_volume.remove(key);
        }
    }
}
