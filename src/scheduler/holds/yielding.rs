//! Ends the unused hold of a restarting member that keeps another member of its database pending.

use std::time::Duration;

use super::hold::Hold;
use crate::api::hold::Purpose;
use crate::framework::Framework;
use crate::groups::ordinal;
use crate::model::Instant;
use crate::scheduler::Scheduler;
use crate::snapshot::PodInfo;

/// A StatefulSet replaces a pod within this time, unless it waits for a lower ordinal to be ready.
const REPLACED_WITHIN: Duration = Duration::from_secs(10);

impl Scheduler {
    /// Ends a hold that its member cannot use, if `pod` then fits there. `pod` fits nowhere else.
    /// Returns whether a hold has ended.
    pub(in crate::scheduler) fn yield_hold_to(
        &mut self,
        pod: &PodInfo,
        framework: &Framework,
        now: Instant,
    ) -> bool {
        let holds = self.holds.of_namespace(&pod.key.namespace);
        let unused: Vec<_> = holds
            .filter_map(|hold| {
                Some((self.unused_from(hold, pod, framework)?, super::key_of(&hold.room)))
            })
            .collect();

        for (from, key) in unused {
            if now < from {
                self.queue.retry_at(&pod.uid, from);
                continue;
            }
            let Some(hold) = self.holds.table.get_mut(&key) else { continue };
            hold.uncount(&mut self.cache.snapshot);
            let view = self.cache.snapshot.view();
            let node = view.nodes().find(&hold.room.node);
            if node.is_some_and(|node| framework.fits(pod, &view, node)) {
                self.holds.table.remove(&key);
                return true;
            }
            self.count_holds();
        }
        false
    }

    /// From when a sibling of `pod` is known not to use its hold: its new pod does not fit there,
    /// or is created only after `pod` is ready.
    fn unused_from(&self, hold: &Hold, pod: &PodInfo, framework: &Framework) -> Option<Instant> {
        let member = &hold.room.member;
        let vacant_since = hold.vacant_since.filter(|_| hold.room.purpose == Purpose::Restart)?;
        let view = self.cache.snapshot.view();
        let groups = view.snapshot().groups();
        let mut replicas =
            groups.of_known(&pod.uid).iter().flat_map(|it| groups.replicas_of(&it.key));
        replicas.find(|replica| *replica.name == *member.name && *member != pod.key)?;

        let is_unused = match hold.heir(&self.cache) {
            Some(heir) => {
                view.snapshot().node_of(&heir.uid).is_none()
                    && !framework.fits(heir, &view, view.nodes().find(&hold.room.node)?)
            }
            None => ordinal(&pod.key.name) < ordinal(&member.name),
        };
        is_unused.then(|| vacant_since.plus(REPLACED_WITHIN))
    }
}
