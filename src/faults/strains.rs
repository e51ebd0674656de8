//! Special clusters ("strains") in which holds and anchors reach their limits. Random clusters
//! hardly ever reach them.

use std::time::Duration;

use super::act::Act;
use super::dice::Dice;
use super::pods::{FOREIGN, ZONE};
use super::workloads::{Disk, Workloads};
use crate::api;
use crate::model::{CPU, Instant, Quantity};

/// Of a thousand clusters with databases, how many get `FullQuota`, `SlowStops` or `LateRoom`.
const STRAINED_PERMILLE: u64 = 150;
/// Of a thousand clusters without another strain, how many get `ClosedZones`. Without cordoned
/// zones, hardly any member waits for a safer node.
const CLOSED_PERMILLE: u64 = 300;
const RESTART_AFTER: Duration = Duration::from_secs(20);
const ROOM_AFTER: Duration = Duration::from_secs(180);
const SLOW_STOP: Duration = Duration::from_secs(30);
const BACKLOG: usize = 40;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Strain {
    /// A quota refuses the replacement pods of members until the faults end.
    FullQuota,
    /// Members terminate slowly and share nodes with pods of a low priority, while pods of a higher
    /// priority are pending.
    SlowStops,
    /// The nodes of the third zone, if there is one, have almost no CPU for the first three
    /// minutes.
    LateRoom,
    /// The databases without local disks are new, and all zones but two are drained for the first
    /// three minutes. So members wait for a safer node.
    ClosedZones,
}

impl Strain {
    pub(super) fn draw(seed: u64) -> Option<Self> {
        let mut dice = Dice::new(seed, "strain");
        let strain = dice.pick(&[Self::FullQuota, Self::SlowStops, Self::LateRoom]).copied();
        let strain = if dice.permille(STRAINED_PERMILLE) { strain } else { None };
        strain.or(dice.permille(CLOSED_PERMILLE).then_some(Self::ClosedZones))
    }

    /// How much longer than usual a member takes to stop.
    pub(super) fn extra_grace(self) -> Duration {
        if self == Self::SlowStops { SLOW_STOP } else { Duration::ZERO }
    }

    /// Changes the initial cluster for this strain. Returns the actions that are to happen later.
    pub(super) fn apply(
        self,
        workloads: &mut Workloads,
        nodes: &mut [api::Node],
    ) -> Vec<(Instant, Act)> {
        match self {
            Self::FullQuota => restarts(workloads),
            Self::SlowStops => {
                let apps = workloads.stateless.iter_mut();
                let mut apps = apps.filter(|app| app.template.spec.scheduler_name == FOREIGN);
                apps.next().into_iter().for_each(|app| app.backlog = BACKLOG);
                apps.for_each(|app| app.template.spec.priority = Some(-10));
                restarts(workloads)
            }
            Self::ClosedZones => {
                let databases = workloads.databases.iter_mut().filter(|it| it.disk != Disk::Local);
                databases.for_each(|database| database.nodes.clear());
                let acts = nodes.iter_mut().filter_map(cordon_beyond_two_zones).collect();
                for node in nodes.iter().filter(|node| node.spec.unschedulable) {
                    let apps = workloads.stateless.iter_mut();
                    apps.for_each(|app| app.nodes.retain(|name| *name != node.metadata.name));
                }
                acts
            }
            Self::LateRoom => {
                nodes.iter_mut().filter(|node| is_in_third_zone(node)).map(shrink).collect()
            }
        }
    }
}

fn restarts(workloads: &Workloads) -> Vec<(Instant, Act)> {
    let members = workloads.databases.iter().filter_map(|it| it.member_keys().last());
    members.map(|member| (Instant(0).plus(RESTART_AFTER), Act::Delete(member))).collect()
}

fn is_in_third_zone(node: &api::Node) -> bool {
    node.metadata.labels.get(ZONE).is_some_and(|zone| zone == "zone-2")
}

/// Shrinks a node to almost no CPU, and returns the action that restores it later.
fn shrink(node: &mut api::Node) -> (Instant, Act) {
    let restore = Act::Restore(Box::new(node.clone()));
    node.status.allocatable.insert(CPU.into(), Quantity::from_milli(100));
    (Instant(0).plus(ROOM_AFTER), restore)
}

/// Cordons a node, and returns the action that uncordons it later. Does nothing and returns None
/// for a node in one of the first two zones.
fn cordon_beyond_two_zones(node: &mut api::Node) -> Option<(Instant, Act)> {
    node.metadata.labels.get(ZONE).filter(|zone| !["zone-0", "zone-1"].contains(&&***zone))?;
    let restore = Act::Restore(Box::new(node.clone()));
    node.spec.unschedulable = true;
    Some((Instant(0).plus(ROOM_AFTER), restore))
}
