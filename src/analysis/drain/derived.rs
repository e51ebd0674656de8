//! The PodDisruptionBudgets that operators would create for the custom resources in manifests.
//!
//! Operators create these budgets at run time, so manifests lack them, but they can block a drain.
//! Reports on drains therefore name the databases whose budgets Quorate cannot derive.

use std::collections::BTreeSet;

use crate::api::disruption::CountOrPercent;
use crate::api::operators::{OperatorBudgets, budget_of_primary};
use crate::api::{Object, Objects, PodDisruptionBudget};
use crate::placement::GroupStanding;
use crate::snapshot::{NodeIndex, PodInfo, Snapshot};

/// Adds the budgets that operators are known to create. Each overwrites a budget of the same name
/// in the manifests, as the operator would.
pub(crate) fn add_budgets_of_operators(objects: &mut Objects) {
    for set in &objects.stateful_sets {
        if objects.gaps.budgets.get(&set.metadata.uid) != Some(&OperatorBudgets::KeepsPrimary) {
            continue;
        }
        let mut budget = PodDisruptionBudget::default();
        budget.metadata.name = budget_of_primary(&set.metadata.name).into();
        budget.metadata.namespace = set.metadata.namespace.clone();
        budget.metadata.owner_references.clone_from(&set.metadata.owner_references);
        budget.spec.selector.clone_from(&set.spec.selector);
        budget.spec.min_available = Some(CountOrPercent::Count(1));
        objects.pod_disruption_budgets.retain(|old| old.key() != budget.key());
        objects.pod_disruption_budgets.push(budget);
    }
}

/// Returns what is known about the budgets that the pod's operator would create. Returns None
/// unless the pod comes from manifests and belongs to a custom resource.
pub(crate) fn budgets_of_operator(snapshot: &Snapshot, pod: &PodInfo) -> Option<OperatorBudgets> {
    let derived = pod.template.owner.as_ref().and_then(|set| snapshot.gaps.budgets.get(&set.uid));
    derived.copied().or_else(|| {
        let has_operator = snapshot.rendered.contains(&pod.uid)
            && snapshot.groups().owners(pod).iter().any(|owner| owner.is_custom());
        has_operator.then_some(OperatorBudgets::Unknown)
    })
}

/// Returns the databases on these nodes whose operators may create unknown budgets, and the custom
/// resources whose pods are unknown. Poolers are left out, because they can start on any other
/// node.
pub(crate) fn unknown_budgets(
    snapshot: &Snapshot,
    groups: &[GroupStanding<'_>],
    nodes: &[NodeIndex],
) -> BTreeSet<String> {
    let is_unknown = |group: &&GroupStanding<'_>| {
        group.pods.members.values().any(|member| {
            budgets_of_operator(snapshot, &member.pod) == Some(OperatorBudgets::Unknown)
                && nodes.contains(&member.node)
        })
    };
    let databases = groups.iter().filter(|group| !group.pods.is_entry_point());
    let names = databases.filter(is_unknown).map(|group| group.key.database());
    names.chain(snapshot.gaps.resources.iter().cloned()).collect()
}
