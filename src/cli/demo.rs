//! `--demo`: a cluster and an experiment of `simulations/` that are part of the program.

use std::fs;
use std::path::Path;

use anyhow::Context;

use crate::api::decode::{DecodeError, Format, Objects, decode};
use crate::framework::Registry;
use crate::sim::simulation::Simulation;

/// The files of the cluster, sorted by name as those of a folder are.
const CLUSTER: [&str; 7] = [
    include_str!("../../simulations/demo/catalog.yaml"),
    include_str!("../../simulations/demo/events.yaml"),
    include_str!("../../simulations/demo/ledger.yaml"),
    include_str!("../../simulations/demo/nodes.yaml"),
    include_str!("../../simulations/demo/orders.yaml"),
    include_str!("../../simulations/demo/products.yaml"),
    include_str!("../../simulations/demo/queue.yaml"),
];

/// The files of the experiment, with their names.
const EXPERIMENT: [(&str, &str); 2] = [
    ("experiment.yaml", include_str!("../../simulations/quickstart/experiment.yaml")),
    ("databases.yaml", include_str!("../../simulations/quickstart/databases.yaml")),
];

/// The objects of `simulations/demo`.
pub(super) fn cluster() -> Result<Objects, DecodeError> {
    let mut objects = Objects::default();
    for text in CLUSTER {
        objects.extend(decode(text, Format::Yaml)?)?;
    }
    Ok(objects)
}

/// The experiment `simulations/quickstart`. An experiment names its manifests by path, so the files
/// go through a temporary folder.
pub(super) fn experiment(registry: &Registry) -> anyhow::Result<Simulation> {
    let temporary = std::env::temp_dir().join(format!("quorate-{:016x}", rand::random::<u64>()));
    fs::create_dir(&temporary)
        .with_context(|| format!("--demo: failed to create {}", temporary.display()))?;

    let simulation = unpack_and_read(&temporary.join("quickstart"), registry);
    _ = fs::remove_dir_all(&temporary);
    simulation.context("--demo")
}

fn unpack_and_read(folder: &Path, registry: &Registry) -> anyhow::Result<Simulation> {
    fs::create_dir(folder)?;
    for (name, text) in EXPERIMENT {
        fs::write(folder.join(name), text)?;
    }
    Ok(Simulation::of_experiment(folder, registry)?)
}
