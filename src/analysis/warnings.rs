//! What is wrong with the policies of an input. A broken policy changes each answer, so the readers
//! of inputs ask here, and no command has to.

use super::policy_status::PolicyProblem;
use crate::api::{Change, Objects};
use crate::groups::Catalogue;
use crate::model::PodKey;
use crate::placement::{FailureDomains, Topology};
use crate::snapshot::Snapshot;

/// A clause for each policy that is invalid, or that names a level which no node has. Whether a
/// policy selects any pod is left to the audit, because a simulation creates pods later.
pub(crate) fn of_policies(objects: &Objects, topology: &Topology) -> Vec<String> {
    let own = objects.placement_policies.iter().map(|policy| Change::upsert(policy.clone()).into());
    let shared = objects.cluster_placement_policies.iter();
    let mut changes =
        own.chain(shared.map(|policy| Change::upsert(policy.clone()).into())).peekable();
    if changes.peek().is_none() {
        return Vec::new();
    }
    let nodes = objects.nodes.iter().map(|node| Change::upsert(node.clone()).into());
    let mut snapshot = Snapshot::default();
    changes.chain(nodes).for_each(|change| _ = snapshot.apply(change));
    snapshot.set_presets(Some(Catalogue::default()));

    let view = snapshot.view();
    let domains = FailureDomains::of(&view, topology);
    let policies = [false, true].into_iter().flat_map(|shared| snapshot.policies().known(shared));
    let warnings = policies.filter_map(|key| {
        Some(match PolicyProblem::of(&view, &domains, &key, true)? {
            PolicyProblem::Invalid(error) => format!("ignored {}: {error}", policy_name(&key)),
            problem => format!("{} does not work as written: {problem}", policy_name(&key)),
        })
    });
    warnings.collect()
}

/// The kind and the name. The namespace of a ClusterPlacementPolicy is empty.
pub(super) fn policy_name(key: &PodKey) -> String {
    match key.namespace.is_empty() {
        true => format!("ClusterPlacementPolicy {}", key.name),
        false => format!("PlacementPolicy {key}"),
    }
}
