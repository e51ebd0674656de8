//! `--demo`: the cluster of `simulations/demo`, which is part of the program.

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

/// The objects of `simulations/demo`.
pub(super) fn cluster() -> Result<Objects, DecodeError> {
    let mut objects = Objects::default();
    for text in CLUSTER {
        objects.extend(decode(text, Format::Yaml)?)?;
    }
    Ok(objects)
}

/// A simulation of the same cluster, in which no node is cordoned.
pub(super) fn simulation(
    configuration: Option<&std::path::Path>,
    registry: &Registry,
) -> anyhow::Result<Simulation> {
    let mut objects = cluster()?;
    objects.nodes.iter_mut().for_each(|node| node.spec.unschedulable = false);
    Ok(Simulation::of_objects("demo".to_owned(), objects, configuration, 0, registry)?)
}
