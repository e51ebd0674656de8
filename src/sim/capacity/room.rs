//! How many more members each zone has room for, and what runs out there.

use std::collections::BTreeMap;

use serde::Serialize;

use super::Planner;
use crate::api;
use crate::framework::{Filtered, Framework, ProfileError};
use crate::model::Str;
use crate::placement::ZONE;
use crate::plugins::demands::{Demand, demands};
use crate::sim::error::SimulationError;
use crate::sim::placer::Placer;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ZoneRoom {
    /// Empty for the nodes without a zone.
    pub zone: Str,
    pub nodes: usize,
    /// For how many more members the resources of its nodes are enough.
    pub room: i64,
    /// What runs out first. None if the members cannot use the zone at all.
    pub resource: Option<String>,
    /// Why no node of the zone takes a member.
    pub refusal: Option<String>,
}

pub(super) struct Zones {
    nodes: BTreeMap<Str, NodeSet>,
    /// The filters that do not depend on the other members.
    filters: Framework,
}

impl Zones {
    pub(crate) fn new(planner: &Planner<'_>, view: &View<'_>) -> Result<Self, SimulationError> {
        let mut nodes: BTreeMap<Str, NodeSet> = BTreeMap::new();
        for node in view.nodes().present().iter() {
            let zone = view.nodes().info(node).labels.get(ZONE).cloned();
            nodes.entry(zone.unwrap_or_default()).or_default().insert(node);
        }
        let configuration = planner.simulation.settings.with(Placer::Parity)?;
        let profile = configuration.profiles.first().ok_or(ProfileError::None)?;
        Ok(Self { nodes, filters: Framework::new(profile, planner.registry)? })
    }

    /// The room for the one of these pods that has the least in some zone.
    pub(crate) fn room_for(&self, pods: &[api::Pod], view: &View<'_>) -> Vec<ZoneRoom> {
        let kinds =
            pods.chunk_by(|one, other| one.metadata.controller() == other.metadata.controller());
        let rooms = kinds.filter_map(<[_]>::first).map(|pod| {
            // Claims that bind at once, and ephemeral ones, have no volume yet.
            let mut pod = PodInfo::of_object(pod);
            let mut filtered = self.filters.filter(&pod, view).unwrap_or_default();
            if filtered.diagnosis.rejected.is_some() && has_classes(&pod, view) {
                pod.volumes = Default::default();
                filtered = self.filters.filter(&pod, view).unwrap_or_default();
            }
            let demands = demands(pod.template.usage.requested.iter(), view);
            self.nodes.iter().map(|zone| ZoneRoom::of(zone, &filtered, &demands)).collect()
        });
        let least = |zones: &Vec<ZoneRoom>| {
            zones.iter().filter(|zone| zone.resource.is_some()).map(|zone| zone.room).min()
        };
        rooms.min_by_key(least).unwrap_or_default()
    }
}

fn has_classes(pod: &PodInfo, view: &View<'_>) -> bool {
    let volumes = &view.snapshot().volumes;
    volumes.claims_of(pod).flatten().all(|claim| volumes.class(&claim.class).is_some())
}

impl ZoneRoom {
    fn of((zone, nodes): (&Str, &NodeSet), filtered: &Filtered, demands: &[Demand<'_>]) -> Self {
        let feasible = filtered.feasible.iter().copied().filter(|node| nodes.contains(*node));
        let (room, resource) = scarcest(feasible, demands);
        let mut row =
            Self { zone: zone.clone(), nodes: nodes.len(), room, resource, refusal: None };
        if row.resource.is_some() {
            return row;
        }

        // The nodes that the last filter refuses lack the least.
        let diagnosis = &filtered.diagnosis;
        row.refusal = diagnosis.rejected.as_ref().map(|(_, status)| status.message());
        for (plugin, refusals) in &diagnosis.refusals {
            let refused = || refusals.iter().filter(|(node, _)| nodes.contains(*node));
            let Some((_, status)) = refused().next() else { continue };
            row.refusal = Some(status.message());
            row.resource = match &**plugin {
                "NodeResourcesFit" => scarcest(refused().map(|(node, _)| node), demands).1,
                "NodeVolumeLimits" => Some("volume attachments".to_owned()),
                "VolumeBinding" => Some("storage".to_owned()),
                "NodePorts" | "InterPodAffinity" | "PodTopologySpread" => Some("hosts".to_owned()),
                _ => row.resource,
            };
        }
        row
    }
}

/// How many pods fit on these nodes, and the resource that limits most of the nodes.
fn scarcest(
    nodes: impl Iterator<Item = NodeIndex>,
    demands: &[Demand<'_>],
) -> (i64, Option<String>) {
    let mut room: i64 = 0;
    let mut limited = vec![0_usize; demands.len()];
    for node in nodes {
        let pods = demands.iter().map(|demand| demand.left(node).max(0) / demand.request);
        let Some((pods, position)) = pods.zip(0..).min() else { continue };
        room = room.saturating_add(pods);
        limited[position] += 1;
    }
    let most = demands.iter().zip(limited).filter(|(_, nodes)| *nodes > 0).max_by_key(|it| it.1);
    (room, most.map(|(demand, _)| demand.resource.unwrap_or("pods").to_owned()))
}
