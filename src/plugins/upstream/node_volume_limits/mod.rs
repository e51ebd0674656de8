//! NodeVolumeLimits: refuses nodes on which the pod would exceed a CSI driver's volume limit.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ChangedObject, ClusterEvent, Effort, Filter, Hint, Influence, Instance,
    Prepared, ReadyFilter, Refusals, Registration, SetPlugin, Status, StorageEvent, decode_args,
};
use crate::model::{PodKey, Str};
use crate::plugins::node_needs::that_has;
use crate::snapshot::volumes::{NodeDrivers, VolumeId};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, PodVolume, View};
use crate::steps::Action;

pub(crate) const NAME: &str = "NodeVolumeLimits";

const REASON: &str = "node(s) exceed max volume count";
/// The end of the reason for a missing driver. The driver's name is put before it.
const REASON_NO_DRIVER: &str = " CSI driver is not installed on the node";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "rejects nodes to which a CSI driver can attach no more volumes",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance::of_set(NodeVolumeLimits))
    },
};

#[derive(Debug)]
pub(crate) struct NodeVolumeLimits;

struct LimitFilter<'a> {
    view: &'a View<'a>,
    /// Set if the pod's volumes cannot be counted. All nodes are then refused with this status.
    uncountable: Option<Status>,
    /// The pod's volumes.
    volumes: BTreeSet<VolumeId>,
    /// The pod's drivers that forbid scheduling a pod to a node on which they are not installed.
    demanded: BTreeSet<Str>,
    /// The hypothetical changes of the view: for each node and volume, how many more pods use the
    /// volume there. The number is negative if pods are removed.
    changes: BTreeMap<NodeIndex, BTreeMap<VolumeId, i64>>,
}

impl SetPlugin for NodeVolumeLimits {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        if !pod.volumes.iter().any(counts) {
            return Prepared::Skip;
        }
        let volumes = view.volume_ids(pod);
        let drivers = volumes.iter().map(|volume| &volume.driver);
        let demanded = drivers.filter(|driver| {
            let info = view.volumes().shown().driver(driver);
            info.is_some_and(|info| info.prevent_pods_if_missing)
        });
        let mut changes: BTreeMap<NodeIndex, BTreeMap<VolumeId, i64>> = BTreeMap::new();
        for (other, node, comes) in view.changes() {
            for volume in view.volume_ids(other) {
                let on_node = changes.entry(node).or_default();
                *on_node.entry(volume).or_default() += if comes { 1 } else { -1 };
            }
        }
        Prepared::filter(LimitFilter {
            view,
            uncountable: uncountable(pod, view),
            demanded: demanded.cloned().collect(),
            volumes,
            changes,
        })
    }

    fn hint(&self, pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(match event {
            // The CSINode of the new node may have arrived earlier, so no other event may follow.
            ClusterEvent::NodeAdded(_) => true,
            ClusterEvent::PodRemoved(gone) => gone.volumes.iter().any(counts),
            ClusterEvent::Storage(StorageEvent::NodeDrivers(change)) => takes_more(change),
            ClusterEvent::Storage(StorageEvent::Claim(change)) => {
                let key = &change.new.key;
                let mut names = pod.volumes.iter().filter_map(PodVolume::claim);
                change.is_new()
                    && key.namespace == pod.key.namespace
                    && names.any(|(name, _)| *name == key.name)
            }
            ClusterEvent::Storage(StorageEvent::Detached(_)) => true,
            _ => false,
        })
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        let advice = blocked.reasons.iter().map(|(reason, nodes)| {
            let node = blocked.first_of(nodes);
            if &**reason == REASON {
                let nodes: Vec<NodeIndex> = nodes.iter().collect();
                let text = |node: &Str| format!("move a pod with volumes off node {node}");
                let cause = format!("no more volumes can be attached to node {node}");
                let room = blocked.make_room(&nodes, text);
                let is_movable = room.steps.iter().any(|step| step.action != Action::Inspect);
                let is_on_one_node =
                    blocked.volumes_at.is_some_and(|place| place.starts_with("on "));
                if is_movable || is_on_one_node {
                    return room.because(cause);
                }
                let place = blocked.volumes_at.map(|place| format!(" {place}")).unwrap_or_default();
                let cause = format!(
                    "no more volumes can be attached to node {}, and no pod there can move",
                    blocked.any_node()
                );
                let text = format!("add a node{place}{}", that_has(blocked.pod));
                let add = Advice::new(Effort::Node, text, 1).because(cause);
                add.adding(blocked.better_node(None))
            } else if let Some(driver) = reason.strip_suffix(REASON_NO_DRIVER) {
                let text = format!("install the CSI driver {driver} on node {node}");
                let cause = format!("node {node} lacks the CSI driver {driver} of its volumes");
                Advice::new(Effort::Node, text, 1).because(cause)
            } else {
                let text = "create the claim that the pod uses";
                Advice::new(Effort::Command, text, nodes.len()).because(&**reason)
            }
        });
        advice.collect()
    }
}

impl Filter for LimitFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        if let Some(status) = &self.uncountable {
            refusals.refuse_set(nodes, status.clone());
            return;
        }
        let full = refusals.status(Status::unschedulable(REASON));
        for node in self.in_question(nodes).iter() {
            let name = self.view.nodes().name(node);
            let drivers = self.view.volumes().shown().node(name).map(|drivers| &**drivers);
            let missing = self.demanded.iter().find(|driver| {
                self.counted(drivers).any(|volume| volume.driver == **driver)
                    && drivers.is_none_or(|drivers| !drivers.drivers.contains_key(*driver))
            });
            if let Some(driver) = missing {
                let reason = format!("{driver}{REASON_NO_DRIVER}");
                let status = refusals.status(Status::unschedulable(reason));
                refusals.refuse(node, status);
            } else if drivers.is_some_and(|drivers| self.exceeds(node, drivers)) {
                refusals.refuse(node, full);
            }
        }
    }

    fn influence(&self, added: &PodInfo) -> Influence {
        if added.volumes.is_empty() { Influence::None } else { Influence::OwnNode }
    }
}

impl LimitFilter<'_> {
    /// Returns the nodes that need a full check. The others have room for all volumes of the pod.
    fn in_question(&self, nodes: &NodeSet) -> NodeSet {
        if !self.demanded.is_empty() || nodes.len() == 1 {
            return nodes.clone();
        }

        let short = self.view.volumes().shown().nodes_short_of(count(self.volumes.len()));
        let short = short.filter_map(|name| self.view.nodes().find(name));
        short.chain(self.changes.keys().copied()).filter(|node| nodes.contains(*node)).collect()
    }

    /// Returns the pod's volumes that count towards a node's limits. In-tree volumes that were
    /// migrated to CSI count only if the node has a CSINode, that is, if `drivers` is set.
    fn counted(&self, drivers: Option<&NodeDrivers>) -> impl Iterator<Item = &VolumeId> {
        let told = drivers.is_some();
        self.volumes.iter().filter(move |volume| told || !volume.in_tree)
    }

    /// Whether the pod would bring any driver over its volume limit on this node.
    fn exceeds(&self, node: NodeIndex, drivers: &NodeDrivers) -> bool {
        let attached = self.view.volumes().attached(&drivers.name);
        let changes = self.changes.get(&node);
        let changed = |volume: &VolumeId| changes.and_then(|all| all.get(volume)).copied();
        let users = |volume: &VolumeId| {
            let pods = attached.map_or(0, |attached| i64::from(attached.pods(volume)));
            pods + changed(volume).unwrap_or(0)
        };
        drivers.drivers.iter().filter_map(|(driver, limit)| Some((driver, (*limit)?))).any(
            |(driver, limit)| {
                // As in kube-scheduler, a volume of this pod that is already attached to the node,
                // but not used by any pod there, is counted twice: once as attached and once as
                // new.
                let of_driver = |volume: &&VolumeId| volume.driver == *driver;
                let new = self.counted(Some(drivers)).filter(of_driver);
                let new = new.filter(|volume| users(volume) <= 0).count();
                if new == 0 {
                    return false;
                }
                let placed = attached.map_or(0, |attached| attached.len(driver));
                let is_there = |volume: &VolumeId, users: i64| {
                    users > 0 || attached.is_some_and(|attached| attached.is_attached(volume))
                };
                let change: i64 = changes
                    .into_iter()
                    .flatten()
                    .filter(|(volume, _)| volume.driver == *driver)
                    .map(|(volume, by)| {
                        let after = users(volume);
                        i64::from(is_there(volume, after)) - i64::from(is_there(volume, after - by))
                    })
                    .sum();
                count(placed) + change + count(new) > i64::from(limit)
            },
        )
    }
}

/// Whether the volume may count towards the limit of a CSI driver.
fn counts(volume: &PodVolume) -> bool {
    match volume {
        PodVolume::Claim(_) | PodVolume::Ephemeral(_) => true,
        PodVolume::Disk(disk) => disk.in_tree.is_some(),
    }
}

/// Returns why the pod's volumes cannot be counted, such as a missing claim. None if they can.
fn uncountable(pod: &PodInfo, view: &View<'_>) -> Option<Status> {
    pod.volumes.iter().find_map(|volume| {
        let Some((name, ephemeral)) = volume.claim() else {
            let PodVolume::Disk(disk) = volume else { return None };
            let untold = disk.in_tree.as_ref().is_some_and(|in_tree| in_tree.handle.is_none());
            return untold.then(|| Status::error("converting a volume from inline to csi"));
        };
        if name.is_empty() {
            return Some(Status::error("PersistentVolumeClaim had no name"));
        }
        let key = PodKey { namespace: pod.key.namespace.clone(), name: name.clone() };
        let Some(claim) = view.volumes().claim(&key) else {
            return Some(Status::unresolvable(format!(
                "looking up PVC {key}: persistentvolumeclaim {name:?} not found"
            )));
        };
        let foreign = ephemeral && claim.controller != pod.uid;
        foreign.then(|| Status::error(claim.not_of(pod)))
    })
}

/// Whether a CSINode is new, or has changed so that some driver allows more volumes than before.
fn takes_more(change: &ChangedObject<'_, NodeDrivers>) -> bool {
    let Some(old) = change.old else {
        return true;
    };
    change.new.drivers.iter().any(|(driver, limit)| {
        let before = old.drivers.get(driver);
        // A driver that is new on the node may be the one that was missing.
        before.is_none()
            || limit.unwrap_or(0) > before.copied().flatten().unwrap_or(0)
            || limit.is_none() && before.copied().flatten().is_some()
    })
}

fn count(number: usize) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}
