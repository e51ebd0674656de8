//! What a cluster suffers beside its workloads.

use super::case::{NAMESPACE, instant};
use super::upgrade::wake;
use crate::model::PodKey;
use crate::sim::timeline::world::World;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Trouble {
    /// The machine of the first member goes off for good, and its Node stays.
    DeadNode { at: u64 },
    /// No group may grow or shrink at first, so members share the few nodes.
    Crowded { until: u64 },
}

impl Trouble {
    /// Returns what to do before each turn.
    pub(super) fn begin(self, world: &mut World<'_>) -> impl FnMut(&mut World<'_>) + use<> {
        let (Self::DeadNode { at } | Self::Crowded { until: at }) = self;
        wake(world, instant(at));
        let sizes: Vec<_> = world.autoscaler.pools.iter().map(|it| (it.min, it.max)).collect();
        if matches!(self, Self::Crowded { .. }) {
            for pool in &mut world.autoscaler.pools {
                (pool.min, pool.max) = (pool.machines.len(), pool.machines.len());
            }
        }

        let mut due = Some(instant(at));
        move |world| match due.take_if(|at| *at <= world.now).map(|_| self) {
            Some(Self::DeadNode { .. }) => {
                let member = world.api.pod(&PodKey::new(NAMESPACE, "db0-0"));
                let node = member.map(|pod| pod.spec.node_name.clone());
                world.power_off(node.as_slice());
            }
            Some(Self::Crowded { .. }) => {
                for (pool, size) in world.autoscaler.pools.iter_mut().zip(&sizes) {
                    (pool.min, pool.max) = *size;
                }
                world.publish_pools();
                world.alert_autoscaler();
            }
            None => {}
        }
    }
}
