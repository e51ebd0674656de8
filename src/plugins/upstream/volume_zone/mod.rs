//! VolumeZone: refuses nodes outside the zones and regions that the labels of the pod's volumes
//! name.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use itertools::Itertools;

use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Effort, Filter, Hint, Influence, Instance, Prepared,
    ReadyFilter, Refusals, Registration, SetPlugin, Status, StorageEvent, decode_args,
};
use crate::model::{Labels, PodKey, Str};
use crate::plugins::node_needs::that_has_unlike;
use crate::plugins::reaching_claims_of;
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{NodeSet, NodeTable, PodInfo, View, VolumesView};

pub(crate) const NAME: &str = "VolumeZone";

const REASON: &str = "node(s) had no available volume zone";
/// The zone and region labels that a volume can have, each paired with its current name.
const LABELS: [(&str, &str); 4] = [
    ("failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"),
    ("failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region"),
    ("topology.kubernetes.io/zone", "topology.kubernetes.io/zone"),
    ("topology.kubernetes.io/region", "topology.kubernetes.io/region"),
];
/// The separator between zones in the label of a volume that is in several zones.
const DELIMITER: &str = "__";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "rejects nodes outside the zones of the volumes of the pod",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance::of_set(VolumeZone))
    },
};

#[derive(Debug)]
pub(crate) struct VolumeZone;

/// A zone or region label of a volume. A node must have one of `values` for `key`, or else for
/// `new_key`.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Zones {
    key: &'static str,
    new_key: &'static str,
    values: BTreeSet<Str>,
}

struct ZoneFilter<'a> {
    zones: Vec<Zones>,
    table: &'a NodeTable,
}

impl SetPlugin for VolumeZone {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        match zones(pod, view) {
            Ok(zones) if zones.is_empty() => Prepared::Skip,
            Ok(zones) => Prepared::filter(ZoneFilter { zones, table: view.nodes() }),
            Err(reason) => Prepared::Reject(Status::unresolvable(reason)),
        }
    }

    fn hint(&self, pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(match event {
            ClusterEvent::NodeAdded(_) => true,
            ClusterEvent::NodeUpdated { old, new } => old.labels != new.labels,
            ClusterEvent::Storage(StorageEvent::Class(change)) => {
                change.is_new() && change.new.waits_for_consumer
            }
            ClusterEvent::Storage(StorageEvent::Claim(change)) => {
                let claim: &ClaimInfo = change.new;
                claim.key.namespace == pod.key.namespace
                    && pod.named_claims().any(|name| *name == claim.key.name)
            }
            ClusterEvent::Storage(StorageEvent::Volume(change)) => {
                change.old.is_none_or(|old| zones_of(old) != zones_of(change.new))
            }
            _ => false,
        })
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        match zones(blocked.pod, blocked.view) {
            Ok(zones) => {
                let labels = zones.iter().map(|zones| {
                    let values: Vec<&str> = zones.values.iter().map(|value| &**value).collect();
                    format!("{}={}", zones.new_key, values.join(" or "))
                });
                let labels: BTreeSet<String> = labels.collect();
                let labels = labels.into_iter().join(" and ");
                let all = blocked.view.nodes().present().clone();
                let there = reaching_claims_of(blocked.pod, all, blocked.view);
                let has = that_has_unlike(blocked.pod, blocked.view, &there);
                let text = format!("add a node with {labels}{has}");
                let cause = format!("its volumes can be used only on nodes with {labels}");
                vec![Advice::new(Effort::Node, text, 1).because(cause)]
            }
            Err(reason) => {
                let advice = Advice::new(Effort::Command, "repair its claims", blocked.nodes.len());
                vec![advice.because(reason.to_string())]
            }
        }
    }
}

impl Filter for ZoneFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let outside = nodes.iter().filter(|node| !self.passes(&self.table.info(*node).labels));
        refusals.refuse_all(outside, Status::unresolvable(REASON));
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}

impl ZoneFilter<'_> {
    /// Whether a node with these labels is in the zones of the volumes. A node without any zone or
    /// region label always passes.
    fn passes(&self, labels: &Labels) -> bool {
        if !LABELS.iter().any(|(key, _)| labels.contains_key(key)) {
            return true;
        }
        self.zones.iter().all(|zones| {
            let value = labels.get(zones.key).or_else(|| labels.get(zones.new_key));
            value.is_some_and(|value| zones.values.contains(value))
        })
    }
}

/// Returns the zone and region labels of the pod's volumes. Returns an error if a claim should have
/// a volume but has none.
fn zones(pod: &PodInfo, view: &View<'_>) -> Result<Vec<Zones>, String> {
    let mut zones = Vec::new();
    // The claims of ephemeral volumes are not checked.
    for name in pod.named_claims() {
        let volume = volume(pod, name, view.volumes())?;
        zones.extend(volume.into_iter().flat_map(zones_of));
    }
    Ok(zones)
}

/// Returns the volume of a claim, or None for an unbound `WaitForFirstConsumer` claim. If the
/// volume is missing for any other reason, returns that reason as an error.
fn volume<'a>(
    pod: &PodInfo,
    name: &Str,
    volumes: VolumesView<'a>,
) -> Result<Option<&'a VolumeInfo>, String> {
    if name.is_empty() {
        return Err("PersistentVolumeClaim had no name".to_owned());
    }
    let key = PodKey { namespace: pod.key.namespace.clone(), name: name.clone() };
    let claim = volumes.claim(&key);
    let claim = claim.ok_or_else(|| format!("persistentvolumeclaim {name:?} not found"))?;
    if claim.volume.is_empty() {
        if claim.class.is_empty() {
            let reason = "PersistentVolumeClaim had no pv name and storageClass name";
            return Err(reason.to_owned());
        }
        let class = volumes.shown().class(&claim.class);
        let missing = || format!("storageclass.storage.k8s.io {:?} not found", claim.class);
        return match class.ok_or_else(missing)?.waits_for_consumer {
            true => Ok(None),
            false => Err("PersistentVolume had no name".to_owned()),
        };
    }
    let missing = || format!("persistentvolume {:?} not found", claim.volume);
    volumes.shown().volume(&claim.volume).map(|volume| Some(&**volume)).ok_or_else(missing)
}

/// Parses the zone and region labels of a volume. Malformed labels are left out.
fn zones_of(volume: &VolumeInfo) -> Vec<Zones> {
    let told = LABELS.iter().filter_map(|(key, new_key)| {
        let values = volume.labels.get(key)?.split(DELIMITER).map(str::trim);
        let values: BTreeSet<Str> = values.map(Str::from).collect();
        (!values.contains("")).then_some(Zones { key, new_key, values })
    });
    told.collect()
}
