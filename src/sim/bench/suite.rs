//! The clusters of `simulations/bench`, which are part of the program.

use std::path::Path;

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
