//! The clusters of `simulations/bench`, which are part of the program.

use std::path::Path;

use serde::Serialize;

use crate::api::decode::{Format, decode};
use crate::sim::error::SimulationError;
use crate::sim::experiment::Experiment;
use crate::sim::input::Input;

const CLUSTERS: [(&str, &str); 10] = [
    ("three-zones", include_str!("../../../simulations/bench/three-zones.yaml")),
    ("unequal-zones", include_str!("../../../simulations/bench/unequal-zones.yaml")),
    ("two-zones", include_str!("../../../simulations/bench/two-zones.yaml")),
    ("four-hosts", include_str!("../../../simulations/bench/four-hosts.yaml")),
    ("mixed-machines", include_str!("../../../simulations/bench/mixed-machines.yaml")),
    ("volume-limit", include_str!("../../../simulations/bench/volume-limit.yaml")),
    ("even-apps", include_str!("../../../simulations/bench/even-apps.yaml")),
    ("busy-zone", include_str!("../../../simulations/bench/busy-zone.yaml")),
    ("uneven-nodes", include_str!("../../../simulations/bench/uneven-nodes.yaml")),
    ("racks", include_str!("../../../simulations/bench/racks.yaml")),
];

/// The files that they name.
const MANIFESTS: [(&str, &str); 3] = [
    ("operators.yaml", include_str!("../../../simulations/bench/manifests/operators.yaml")),
    ("apps.yaml", include_str!("../../../simulations/bench/manifests/apps.yaml")),
    ("zone-a.yaml", include_str!("../../../simulations/bench/manifests/zone-a.yaml")),
];

/// The databases of `operators.yaml` that are not one StatefulSet. Their objects do not always show
/// this, because the simulator derives StatefulSets for Crunchy's operator and for Strimzi.
const SEVERAL_WORKLOADS: [&str; 9] =
    ["accounts", "billing", "carts", "catalog", "clicks", "events", "geo", "orders", "payments"];

/// Databases that pose the same problem to a scheduler. An average over all situations would
/// mostly say how often the suite has each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Situation {
    /// One StatefulSet in zones, which kube-scheduler spreads by default.
    PlainStatefulSets,
    /// Several StatefulSets or an operator's own pods, in zones.
    SeveralWorkloads,
    /// kube-scheduler does not know the label of racks.
    Racks,
    /// No label shows a shard, so no constraint selects one, in zones or in racks.
    RedisCluster,
}

impl Situation {
    pub(crate) const ALL: [Self; 4] =
        [Self::PlainStatefulSets, Self::SeveralWorkloads, Self::Racks, Self::RedisCluster];

    /// The situation of a database of the suite. `four-hosts` has neither zones nor racks.
    pub(crate) fn of(cluster: &str, database: &str) -> Option<Self> {
        match (cluster, database.trim_start_matches("default/")) {
            ("four-hosts", _) => None,
            (_, "cache") => Some(Self::RedisCluster),
            ("racks", _) => Some(Self::Racks),
            (_, name) if SEVERAL_WORKLOADS.contains(&name) => Some(Self::SeveralWorkloads),
            _ => Some(Self::PlainStatefulSets),
        }
    }
}

/// Each cluster with its name.
pub(crate) fn clusters() -> impl Iterator<Item = Result<(&'static str, Input), SimulationError>> {
    CLUSTERS.into_iter().map(|(name, text)| {
        let path = Path::new(name);
        let mut experiment = Experiment::parse(text, path)?;
        let files = std::mem::take(&mut experiment.manifests);
        let mut input = Input::of_parsed(path, experiment, Default::default(), &[])?;
        for file in files {
            for (_, text) in MANIFESTS.iter().filter(|(known, _)| file.ends_with(known)) {
                input.objects.extend(decode(text, Format::Yaml)?)?;
            }
        }
        Ok((name, input))
    })
}
