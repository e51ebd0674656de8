//! `quorate simulate --demo`: two schedulers place the databases of the demo cluster anew.

use anyhow::Context;

use super::{demo, why};
use crate::api::decode::{DecodeError, Objects};
use crate::api::{Object, Pod};
use crate::framework::Registry;
use crate::report::exposed_databases;
use crate::sim::placer::Placer;
use crate::sim::report::SimulationReport;
use crate::sim::simulation::Simulation;

/// The same nodes and databases on their first day: no pod has a node, no claim has a volume, and
/// no node is cordoned.
fn new_cluster() -> Result<Objects, DecodeError> {
    let mut objects = demo::cluster()?;
    objects.persistent_volumes.clear();
    for claim in &mut objects.persistent_volume_claims {
        claim.spec.volume_name = Default::default();
        claim.metadata.annotations = Default::default();
    }
    for pod in &mut objects.pods {
        pod.spec.node_name = Default::default();
        pod.status = Default::default();
    }
    objects.nodes.iter_mut().for_each(|node| node.spec.unschedulable = false);
    Ok(objects)
}

/// Quorate and the rules of kube-scheduler each place the pods of the new cluster.
pub(super) fn simulation(registry: &Registry) -> anyhow::Result<Simulation> {
    let mut simulation =
        Simulation::of_objects("demo".to_owned(), new_cluster()?, None, 0, registry)?;
    simulation.compare_with(&[Placer::Parity]);
    Ok(simulation)
}

/// A pod whose place is worth a look: the last member of the worst database of a rival.
pub(super) fn decisive_pod(report: &SimulationReport) -> Option<String> {
    let maps = || report.compare.iter().filter_map(|row| row.map.as_ref());
    let worst = maps().rev().flat_map(exposed_databases).next();
    let database = worst.or_else(|| maps().next()?.databases.first())?;
    Some(format!("{}/{}", database.namespace, database.members.last()?.pod))
}

/// The filters and scores at the moment when Quorate placed a pod. The pods have one priority, so
/// it has placed them in the order of the report.
pub(super) fn decision(
    report: &SimulationReport,
    name: &str,
    registry: &Registry,
) -> anyhow::Result<String> {
    let mut objects = new_cluster()?;
    let wanted = why::find(&objects, name, None).context("--why")?.key();
    for placed in &report.pods {
        let is_placed = |pod: &&mut Pod| {
            pod.metadata.namespace == placed.namespace && pod.metadata.name == placed.name
        };
        let Some(pod) = objects.pods.iter_mut().find(is_placed) else { continue };
        pod.spec.node_name = placed.node.clone();
        if pod.key() == wanted {
            break;
        }
    }
    why::decision_text(&objects, &wanted, registry)
}
