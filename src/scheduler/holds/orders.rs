//! Requests the pods that the holds need, and takes over the hold pods of an earlier leader.

use std::collections::BTreeMap;
use std::sync::Arc;

use rustc_hash::FxHashSet;

use super::hold::{Hold, covers, is_as_large};
use super::limits::HOLDS_MAX;
use super::overlap::Barrier;
use super::properties::Properties;
use super::raising::{RAISED_PRIORITY, RAISED_SUFFIX};
use super::{AT_LIMIT, HoldSettings, HoldState, Holds, key_of};
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::own_pod::OwnPodKind;
use crate::cache::Cache;
use crate::framework::Framework;
use crate::metrics;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::Op;
use crate::scheduler::own_pods::{Keeper, Order, OwnPodTemplate};
use crate::snapshot::PodInfo;

const HARMFUL: &str = "a hold could make kube-scheduler preempt other pods";
const SHRUNK: &str = "a webhook has lowered the requests of the hold";

impl Holds {
    /// Takes over the hold pods of an earlier leader. The next check ends those no longer needed.
    pub(super) fn adopt(&mut self, keeper: &mut Keeper, cache: &Cache, now: Instant) {
        let left = keeper.adopt(OwnPodKind::Hold);
        let Some(settings) = &self.settings else { return };
        for shown in left {
            let room = shown.room.filter(|room| Properties::of(room.purpose).is_adopted);
            let (Some(room), Some(pod)) = (room, cache.pod(&shown.uid)) else { continue };
            let lacks_pod = |hold: &Hold| {
                keeper.get(&PodKey::new(settings.namespace.clone(), &*hold.pod_name)).is_none()
            };
            match self.table.get_mut(&key_of(&room)) {
                // Reuse the pod: as a standby, this process tracked the hold but created no pod.
                Some(hold) if lacks_pod(hold) && covers(pod, &hold.model) => {
                    hold.pod_name = shown.key.name;
                }
                Some(_) => {}
                None => {
                    let (name, model) = match shown.key.name.strip_suffix(RAISED_SUFFIX) {
                        // This hold pod has a higher priority, so use the member's own pod.
                        Some(name) => {
                            let member = cache.pod_named(&room.member);
                            (name.into(), member.filter(|member| is_as_large(pod, member)).cloned())
                        }
                        None => {
                            (shown.key.name, Some(Arc::new(pod.held_member(room.member.clone()))))
                        }
                    };
                    if let Some(model) = model {
                        self.table.insert(key_of(&room), Hold::new(room, model, name, now));
                    }
                }
            }
        }
    }

    /// Requests each hold's pods from `keeper` and records its state. Returns when to call again.
    pub(super) fn order_pods(
        &mut self,
        keeper: &mut Keeper,
        cache: &Cache,
        frameworks: &BTreeMap<Str, Arc<Framework>>,
        now: Instant,
    ) -> Option<Instant> {
        let HoldSettings { namespace, priority_class, .. } = self.settings.as_ref()?;
        if self.table.is_empty() && !self.has_orders {
            return None;
        }
        self.has_orders = !self.table.is_empty();

        let names = FxHashSet::with_capacity_and_hasher(self.table.len(), Default::default());
        let mut orders = Orders { keeper, cache, namespace, names, set: Vec::new(), now };
        let mut spare = HOLDS_MAX.saturating_sub(self.table.len());
        for hold in self.table.values_mut() {
            let barrier = hold.barrier(cache, frameworks, self.changes, now);
            let Hold { room, model, pod_name, .. } = &*hold;
            let second = match &barrier {
                Barrier::Full | Barrier::Unneeded => None,
                Barrier::Harmful => Some(HoldState::Failed(HARMFUL.into())),
                Barrier::Against(_) if spare == 0 => Some(HoldState::Failed(AT_LIMIT.into())),
                // Priority is immutable, so add a second hold pod at the competing pod's priority.
                Barrier::Against(rival) => {
                    spare -= 1;
                    let name = format!("{pod_name}-{:x}", rival.template.priority).into();
                    let room = HeldRoom { purpose: Purpose::Overlap, ..room.clone() };
                    Some(orders.add(&name, &room, model, rank_of(rival), true))
                }
            };

            let hands_over = second == Some(HoldState::Pending) && orders.keeps_room(pod_name);
            let is_nominated = hands_over || matches!(barrier, Barrier::Full);
            let raised = (&**priority_class, RAISED_PRIORITY);
            let rank = if hold.is_raised() { raised } else { rank_of(model) };
            let name = hold.name_of_pod(hold.is_raised());
            let first = orders.add(&name, room, model, rank, is_nominated);

            // Check both pods: while the hold's priority changes, the old pod still keeps the room.
            let is_kept = orders.is_watched(pod_name, &room.node)
                || orders.is_watched(&hold.name_of_pod(true), &room.node);
            hold.kept_since = is_kept.then(|| hold.kept_since.unwrap_or(now));
            hold.state = second.unwrap_or(first);
        }

        orders.keeper.retain(OwnPodKind::Hold, |key| orders.names.contains(&key.name));
        for purpose in Purpose::ALL {
            metrics::holds(purpose, orders.set.iter().filter(|set| **set == purpose).count());
        }
        let looks = self.table.values().flat_map(|hold| {
            let raise = hold.raise.and_then(|raise| raise.next_look(self.changes));
            [hold.next_look(self.changes), raise]
        });
        looks.flatten().min()
    }
}

/// Collects the hold pods that one call of `order_pods` requests.
struct Orders<'a> {
    keeper: &'a mut Keeper,
    cache: &'a Cache,
    namespace: &'a Str,
    names: FxHashSet<Str>,
    /// The purpose of each hold pod that exists and is nominated, for the metric.
    set: Vec<Purpose>,
    now: Instant,
}

impl Orders<'_> {
    fn keeps_room(&self, name: &str) -> bool {
        let pod = self.keeper.get(&PodKey::new(self.namespace.clone(), name));
        pod.is_some_and(|pod| !pod.nominated_node.is_empty())
    }

    /// Whether the hold pod `name` is nominated to `node`, and the watch has shown that.
    fn is_watched(&self, name: &Str, node: &Str) -> bool {
        let pod = self.keeper.get(&PodKey::new(self.namespace.clone(), name.clone()));
        pod.is_some_and(|pod| {
            !pod.is_deleted && pod.nominated_node == *node && pod.watched_node == *node
        })
    }

    /// Requests a hold pod with the resource requests of `sized_like`. Returns the hold's state.
    fn add(
        &mut self,
        name: &Str,
        room: &HeldRoom,
        sized_like: &PodInfo,
        (class, priority): (&str, i32),
        is_nominated: bool,
    ) -> HoldState {
        let key = PodKey::new(self.namespace.clone(), name.clone());
        let label = self.keeper.hold_label();
        let requested = &sized_like.template.usage.requested;
        let creation = |template: &OwnPodTemplate| Op::CreateHold {
            pod: key.clone(),
            manifest: template.hold(&key, &label, room, requested, class),
            priority,
        };
        if self.cache.pod_named(&key).is_some_and(|pod| !is_as_large(pod, sized_like)) {
            self.keeper.reject(&key, SHRUNK);
        }
        let order = Order {
            kind: OwnPodKind::Hold,
            key: key.clone(),
            member: Some(room.member.clone()),
            nominated_node: if is_nominated { room.node.clone() } else { Str::default() },
        };

        let state = self.keeper.order(order, creation, self.now);
        if is_nominated && matches!(state, HoldState::Set { .. }) {
            self.set.push(room.purpose);
        }
        self.names.insert(key.name);
        state
    }
}

fn rank_of(pod: &PodInfo) -> (&str, i32) {
    (&pod.template.priority_class, pod.template.priority)
}
