//! The claims of the pods that wait for a node.

use rustc_hash::{FxHashMap, FxHashSet};

use super::Volumes;
use crate::model::PodKey;
use crate::snapshot::{PodInfo, PodVolume};

#[derive(Debug, Default)]
pub(super) struct PendingClaims {
    /// How many pending pods mount each claim.
    pods: FxHashMap<PodKey, u32>,
    /// Those of the claims that have a volume.
    with_volume: FxHashSet<PodKey>,
}

impl Volumes {
    /// Whether any pending pod has a volume. In a burst of new databases, none has.
    pub(crate) fn has_pending_volumes(&self) -> bool {
        !self.pending.with_volume.is_empty()
    }

    /// A pod begins or ends to wait.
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

    /// Follows each change of a claim.
    pub(super) fn update_pending(&mut self, key: &PodKey) {
        let has_volume = || self.claims.get(key).is_some_and(|claim| !claim.volume.is_empty());
        if self.pending.pods.contains_key(key) && has_volume() {
            self.pending.with_volume.insert(key.clone());
        } else {
            self.pending.with_volume.remove(key);
        }
    }
}
