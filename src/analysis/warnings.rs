//! Warnings about broken policies in the input. A broken policy affects the answer of every
//! command, so the code that reads the input checks for them once.

use super::policy_status::PolicyProblem;
use crate::api::{Change, Object, Objects};
use crate::groups::Catalogue;
use crate::model::PodKey;
use crate::placement::{FailureDomains, Topology};
use crate::snapshot::Snapshot;

/// Returns a warning for each policy that is invalid, or that names a level which no node has.
/// Whether a policy selects any pod is left to the audit, because a simulation creates pods later.
pub(crate) fn of_policies(objects: &Objects, topology: &Topology) -> Vec<String> {
    if objects.placement_policies.is_empty() && objects.cluster_placement_policies.is_empty() {
        return Vec::new();
    }
    let mut snapshot = with_policies(objects);
    objects.nodes.iter().for_each(|node| _ = snapshot.apply(Change::upsert(node.clone()).into()));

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

/// Whether a policy in a file is invalid. One that is applied does not count: the cluster ignores
/// it too, and one tenant's mistake must not hold back the upgrade of all nodes.
pub(crate) fn ignores_new_policy(objects: &Objects) -> bool {
    let snapshot = with_policies(objects);
    let own = objects.placement_policies.iter().map(|it| (&it.metadata.uid, it.key()));
    let shared = objects.cluster_placement_policies.iter().map(|it| (&it.metadata.uid, it.key()));
    let mut new = own.chain(shared).filter(|(uid, _)| uid.is_empty());
    !objects.gaps.policies.is_empty()
        || new.any(|(_, key)| snapshot.policies().refusal(&key).is_some())
}

fn with_policies(objects: &Objects) -> Snapshot {
    let own = objects.placement_policies.iter().map(|policy| Change::upsert(policy.clone()).into());
    let shared = objects.cluster_placement_policies.iter();
    let changes = own.chain(shared.map(|policy| Change::upsert(policy.clone()).into()));
    let mut snapshot = Snapshot::default();
    changes.for_each(|change| _ = snapshot.apply(change));
    snapshot.set_presets(Some(Catalogue::default()));
    snapshot
}

/// Returns a policy's kind and name for messages. An empty namespace means a
/// ClusterPlacementPolicy.
pub(super) fn policy_name(key: &PodKey) -> String {
    match key.namespace.is_empty() {
        true => format!("ClusterPlacementPolicy {}", key.name),
        false => format!("PlacementPolicy {key}"),
    }
}
