//! Selects the pods to evict from a node so that a pending pod fits.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::dry_run::DryRun;
use crate::framework::{Candidate, CycleError, FailedAttempt, Protection, Status};
use crate::model::Str;
use crate::snapshot::{NodeIndex, PodInfo};

pub(super) const NO_VICTIMS: &str = "No preemption victims found for incoming pod";

/// Why preemption cannot make the pod fit on a node.
pub(super) struct Unhelpful {
    pub(super) status: Status,
    /// The plugins that refuse the node even without the victims, or that protect the victims.
    pub(super) rejectors: BTreeSet<Str>,
    /// What would happen if the protected pods were evicted, in sentences for the user.
    pub(super) consequences: BTreeSet<Str>,
}

/// A pod that may have to leave.
struct Victim {
    pod: Arc<PodInfo>,
    /// The costs of evicting this pod for its database, as the plugins report them.
    costs: Vec<usize>,
    breaks_budget: bool,
    minor_costs: Vec<usize>,
}

impl From<Status> for Unhelpful {
    fn from(status: Status) -> Self {
        Self { status, rejectors: BTreeSet::new(), consequences: BTreeSet::new() }
    }
}

impl Unhelpful {
    fn protected(pods: impl Iterator<Item = (Str, Protection)>) -> Self {
        let mut unhelpful = Self::from(Status::unschedulable(""));
        let mut reasons = BTreeSet::new();
        for (plugin, Protection { reason, consequence }) in pods {
            unhelpful.rejectors.insert(plugin);
            unhelpful.consequences.insert(consequence);
            reasons.insert(reason);
        }
        unhelpful.status.reasons = reasons.into_iter().collect();
        unhelpful
    }
}

/// Selects the pods of lower priority to evict from `node` so that the pending pod fits, sparing
/// the most important ones first. The inner error says why evictions cannot help on this node. The
/// outer error means that a plugin has failed.
pub(super) fn victims_on(
    attempt: &FailedAttempt<'_>,
    node: NodeIndex,
) -> Result<Result<Candidate, Unhelpful>, CycleError> {
    let priority = attempt.pod.template.priority;
    let lower = attempt.view.pods_on(node).filter(|pod| pod.template.priority < priority);
    let mut victims = by_importance(attempt, lower.cloned().collect())?;
    if victims.is_empty() {
        return Ok(Err(Status::unresolvable(NO_VICTIMS).into()));
    }
    let mut pods: Vec<Arc<PodInfo>> = victims.iter().map(|victim| victim.pod.clone()).collect();
    let mut dry_run = DryRun::without(attempt, node, &pods);
    if let Some((plugin, status)) = dry_run.refusal()? {
        return Ok(Err(Unhelpful { rejectors: [plugin].into(), ..status.into() }));
    }
    let mut protected = attempt.protected(&pods)?;
    protected.keys().for_each(|uid| dry_run.put_back(uid));
    if !protected.is_empty() && dry_run.refusal()?.is_some() {
        // The pod does not fit while the protected pods stay. Which pods are protected depends on
        // the order of the victims, so try again in reverse order.
        protected.keys().for_each(|uid| dry_run.remove(uid));
        pods.reverse();
        protected = attempt.protected(&pods)?;
        protected.keys().for_each(|uid| dry_run.put_back(uid));
        if dry_run.refusal()?.is_some() {
            return Ok(Err(Unhelpful::protected(protected.into_values())));
        }
    }
    victims.retain(|victim| !protected.contains_key(&victim.pod.uid));
    spare(&victims, &mut dry_run)?;
    victims.retain(|victim| dry_run.removes(&victim.pod.uid));
    Ok(Ok(Candidate {
        node,
        violations: victims.iter().filter(|victim| victim.breaks_budget).count(),
        victims: victims.into_iter().map(|victim| victim.pod).collect(),
        is_best: false,
    }))
}

/// Puts each victim back into `dry_run` if the pending pod then still fits. The victims whose
/// eviction costs the most are tried first.
fn spare(victims: &[Victim], dry_run: &mut DryRun<'_>) -> Result<(), CycleError> {
    let mut order: Vec<&Victim> = victims.iter().collect();
    order.sort_by_key(|victim| {
        let Victim { pod, costs, breaks_budget, minor_costs } = victim;
        Reverse((costs, breaks_budget, pod.template.priority, minor_costs))
    });
    for Victim { pod, .. } in order {
        dry_run.put_back(&pod.uid);
        if dry_run.refusal()?.is_some() {
            dry_run.remove(&pod.uid);
        }
    }
    Ok(())
}

/// Sorts the pods as kube-scheduler does: the highest priority first, and within a priority the
/// oldest first. Also computes the costs of evicting each pod.
fn by_importance(
    attempt: &FailedAttempt<'_>,
    mut pods: Vec<Arc<PodInfo>>,
) -> Result<Vec<Victim>, CycleError> {
    pods.sort_by_cached_key(|pod| {
        let lot =
            attempt.view.victim_seed().map(|seed| xxh3_64_with_seed(pod.uid.as_bytes(), seed));
        (Reverse(pod.template.priority), pod.started, lot, pod.uid.clone())
    });
    let broken = attempt.view.breaks_budgets(&pods);
    let victims = pods.into_iter().zip(broken).map(|(pod, breaks_budget)| {
        let costs = attempt.costs(std::slice::from_ref(&pod))?;
        let minor_costs = attempt.minor_costs(std::slice::from_ref(&pod))?;
        Ok(Victim { pod, costs, breaks_budget, minor_costs })
    });
    victims.collect()
}
