//! The pods on whose nodes Karpenter never starts.
//!
//! Other tools cordon a node first, and an operator then moves its primary away. Karpenter skips a
//! node while one of its pods may not be evicted, so that the operator never hears of the upgrade.

use super::moving::belongs_to_node;
use super::{Kind, Obstacle, UpgradeReport};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::longhorn;
use crate::api::moves::ANCHOR_LABEL;
use crate::api::node_pool::POOL_LABEL;
use crate::snapshot::{NodeIndex, PodInfo, View};
use crate::steps::{Label, Step};

pub(super) fn add_obstacles(
    view: &View<'_>,
    budgets: &BudgetIndex<'_>,
    node: NodeIndex,
    report: &mut UpgradeReport,
) {
    let Some(name) = view.nodes().info(node).labels.get(POOL_LABEL) else { return };
    if view.snapshot().node_pools.of_karpenter(name).is_none_or(|pool| pool.has_grace_period) {
        return;
    }
    // An anchor yields when Karpenter wants to replace its node.
    let stays = |pod: &PodInfo| !pod.terminating && !pod.labels.contains_key(ANCHOR_LABEL);
    for pod in view.pods_on(node).filter(|pod| stays(pod)) {
        let database = view.memberships(pod).first().map(|it| it.key.to_string());
        let is_evicted = !belongs_to_node(pod) || longhorn::is_instance_manager(pod);
        let mut own = budgets.of_pod(&pod.uid).iter().map(|place| budgets.get(*place));
        let refusing = own.find(|it| !it.allowance.admits(pod) && !it.is_waiting());
        let (object, cause, change) = match refusing.filter(|_| is_evicted) {
            Some(budget) => (
                budget.key().to_string(),
                budget.refusal(Some(&pod.key.name)),
                "run kubectl drain by hand. The database's operator can then switch over",
            ),
            None if pod.template.mobility.blocks_karpenter => (
                database.clone().or_else(|| owner_of(pod)).unwrap_or_else(|| pod.key.to_string()),
                format!("{} has the annotation karpenter.sh/do-not-disrupt", pod.key.name),
                "remove the annotation",
            ),
            None => continue,
        };
        let node = view.nodes().name(node);
        let because = format!("{cause}. So Karpenter never starts to drain node {node}");
        let grace = format!(
            "set spec.template.spec.terminationGracePeriod in the NodePool {name}. Karpenter then \
             drains the node, and deletes any pods left when that period ends"
        );
        let obstacle = Obstacle::new(Kind::MayBlock, object, &because, "")
            .fixed_by(vec![Step::manual(change).adding(Label::Or, [grace])]);
        let is_of_longhorn = longhorn::is_instance_manager(pod);
        report.add(Obstacle { database, is_of_longhorn, ..obstacle }, &[]);
    }
}

/// A name that outlasts the pod, so that a file of accepted obstacles can have it.
fn owner_of(pod: &PodInfo) -> Option<String> {
    let name = pod.deployment().or(pod.template.owner.as_ref().map(|it| it.name.as_str()))?;
    Some(format!("{}/{name}", pod.key.namespace))
}
