//! Warnings about broken policies in the input. A broken policy affects the answer of every
//! command, so the code that reads the input checks for them once.

use super::policy_status::PolicyProblem;
use crate::api::{Change, Objects};
use crate::groups::Catalogue;
use crate::model::PodKey;
use crate::placement::{FailureDomains, Topology};
use crate::snapshot::Snapshot;

/// Returns a warning for each policy that is invalid, or that names a level which no node has.
/// Whether a policy selects any pod is left to the audit, because a simulation creates pods later.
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

/// Returns a policy's kind and name for messages. An empty namespace means a
/// ClusterPlacementPolicy.
pub(super) fn policy_name(key: &PodKey) -> String {
    match key.namespace.is_empty() {
        true => format!("ClusterPlacementPolicy {}", key.name),
        false => format!("PlacementPolicy {key}"),
    }
}
