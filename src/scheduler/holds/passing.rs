//! Reuses the pod of an ended hold for another member's hold.
//!
//! A hold pod costs three API calls: create, nominate and delete. While many new members wait for
//! holds, a hold ends for each that begins, and those calls take a third of the time. So a new hold
//! reuses the pod of a hold whose member has just been bound, which takes one call.

use super::hold::Hold;
use super::properties::Properties;
use crate::api::hold::HeldRoom;
use crate::cache::{Cache, PodState};
use crate::model::{PodKey, Str};
use crate::scheduler::Scheduler;
use crate::snapshot::PodInfo;

impl Hold {
    /// Whether the hold pod can be reused: it kept room for a new volume, and the member is bound.
    /// Other hold pods are deleted: older kube-schedulers need that event to retry pending pods.
    pub(super) fn has_served(&self, cache: &Cache) -> bool {
        let is_bound = |uid: &str| cache.state(uid) == Some(&PodState::Bound);
        self.properties().shares_pod
            && self.since == self.changed
            && self.kept_since.is_some()
            && self.heir(cache).is_some_and(|member| is_bound(&member.uid))
    }
}

impl Scheduler {
    /// Takes the pod of a just-ended hold for reuse by `member`, if one suits. Returns its name.
    pub(super) fn take_served_pod(&mut self, room: &HeldRoom, member: &PodInfo) -> Option<Str> {
        let namespace = &self.holds.settings.as_ref()?.namespace;
        let suits = |hold: &Hold| {
            let old = &hold.model.template;
            let new = &member.template;
            let other = PodKey::new(namespace.clone(), hold.name_of_pod(!hold.is_raised()));
            // Require a different node: the watch can confirm reuse only if the nomination changes.
            hold.room.node != room.node
                && Properties::of(room.purpose).shares_pod
                && old.usage.requested == new.usage.requested
                && (&old.priority_class, old.priority) == (&new.priority_class, new.priority)
                && self.holds.pod_of(hold).is_some_and(|pod| self.keeper.is_at_rest(&pod))
                && self.keeper.get(&other).is_none()
        };
        let index = self.holds.served.iter().position(suits)?;
        Some(self.holds.served.swap_remove(index).pod_name)
    }
}
