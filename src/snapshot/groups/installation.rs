//! Tells an installation that has not come up from a database that has gone down.
//!
//! Neither serves, but only the second one is an outage. No object says whether a database was ever
//! ready, and a pod that replaces a lost one looks like a first pod. So a database counts as new
//! only if its pods and claims were created together with its owner. In doubt, it is not new.
//! If a quota refuses all pods, only the claims can tell.

use std::time::Duration;

use jiff::Timestamp;

use super::Group;
use super::growth::FIRST_POD_WITHIN;
use crate::api::{Object, OwnerReference, StatefulSet};
use crate::groups::{GroupKey, MEMBERS_MAX};
use crate::model::{PodKey, Str, later};
use crate::snapshot::Snapshot;

/// An operator prepares certificates and volumes first, which takes it minutes at most.
const SET_UP_WITHIN: Duration = Duration::from_secs(5 * 60);
/// A member with neither a pod nor a claim leaves no trace of having run. Somebody who installs a
/// database notices within a day that it is refused, so an older one has lost its pods.
const NOTICED_WITHIN: Duration = Duration::from_secs(24 * 60 * 60);

impl Snapshot {
    /// Whether no member of the group was ever ready.
    pub(crate) fn was_never_ready(&self, key: &GroupKey, group: &Group, now: Timestamp) -> bool {
        if group.wanted > MEMBERS_MAX {
            return false;
        }
        let Some((from, within)) = self.installation(key, group) else { return false };
        let is_first = |time: Option<Timestamp>| {
            time.is_some_and(|time| (from..=later(from, within)).contains(&time))
        };
        self.voters(key, group).iter().all(|voter| {
            let mut claims = voter.claims.iter().filter_map(|claim| self.volumes.claim(claim));
            let has_volume = voter.claims.iter().any(|it| self.volumes.has_or_had_volume(it));
            let has_not_run = match voter.pod {
                // No pod can have run on claims that have no volume yet.
                _ if !voter.claims.is_empty() && !has_volume => true,
                Some(pod) => {
                    (pod.was_never_ready() || !voter.has_node) && is_first(pod.creation_time())
                }
                None => !has_volume && now <= later(from, NOTICED_WITHIN),
            };
            has_not_run && claims.all(|claim| is_first(claim.created))
        })
    }

    /// What [`Self::installed`] says of the group's oldest owner.
    pub(super) fn installation(
        &self,
        key: &GroupKey,
        group: &Group,
    ) -> Option<(Timestamp, Duration)> {
        let sets =
            Vec::from_iter(group.sets.keys().filter_map(|name| self.set_as_owner(key, name)));
        let owners = group.pods().flat_map(|pod| self.groups.owners(pod));
        let owners = owners.chain(sets.iter().flat_map(|set| self.groups.with_owners(set)));
        owners.filter_map(|owner| self.installed(&key.namespace, owner)).min()
    }

    fn set_as_owner(&self, key: &GroupKey, name: &Str) -> Option<OwnerReference> {
        let set = self.groups.sets.get(&PodKey::new(key.namespace.clone(), name.clone()))?;
        let [kind, name, uid] = [StatefulSet::KIND.into(), name.clone(), set.uid.clone()];
        Some(OwnerReference { kind, name, uid, ..OwnerReference::default() })
    }

    /// When an owner was created, and how long it may take to create its first pods.
    fn installed(&self, namespace: &Str, owner: &OwnerReference) -> Option<(Timestamp, Duration)> {
        let key = PodKey::new(namespace.clone(), owner.name.clone());
        if !owner.is_custom() {
            if owner.kind != StatefulSet::KIND {
                return None;
            }
            let set = self.groups.sets.get(&key)?;
            return Some((set.created?, FIRST_POD_WITHIN));
        }
        let resource =
            self.groups.custom_resources(&key).iter().find(|it| it.kind == owner.kind)?;
        Some((resource.metadata.creation_timestamp?, SET_UP_WITHIN))
    }
}
