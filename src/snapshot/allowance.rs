//! The rules by which the Eviction API decides whether a PodDisruptionBudget allows an eviction.

use std::collections::BTreeMap;

use super::{NamespaceScope, PodInfo, PodQuery, Snapshot};
use crate::api::{CountOrPercent, PodDisruptionBudget};
use crate::model::{PodKey, Selector, Str};

/// The counters of a budget, as the disruption controller keeps them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Allowance {
    /// How many pods the budget expects. 0 if the disruption controller cannot count them.
    pub expected: u32,
    pub healthy: u32,
    desired: u32,
    /// Evictions that the API server has granted, but that `healthy` does not show yet.
    granted: u32,
    /// Whether the disruption controller has failed, or has not processed the latest spec. The
    /// budget then allows no disruptions.
    is_frozen: bool,
    always_evicts_unhealthy: bool,
}

impl Allowance {
    /// Reads the counters from the status of the budget, or computes them if it has no status.
    /// Budgets and pods are listed at different times. If they disagree on the number of healthy
    /// pods, the lower number is used.
    pub(crate) fn new(
        budget: &PodDisruptionBudget,
        selector: &Selector,
        snapshot: &Snapshot,
    ) -> Self {
        let PodDisruptionBudget { metadata, spec, status } = budget;
        let placed = snapshot.selected(&metadata.namespace, selector);
        let counted = count(placed.iter().filter(|pod| Self::is_healthy(pod)));
        let is_frozen = status.failure().is_some() || budget.is_stale();
        let uses_status = is_frozen || budget.has_status();
        let reported = |value: Option<u32>| if uses_status { value } else { None };

        let expected = reported(status.expected_pods).unwrap_or_else(|| {
            let waiting = snapshot
                .waiting_in(&metadata.namespace)
                .filter(|pod| selector.matches(&pod.labels));
            let pods = placed.iter().copied().chain(waiting);
            match (&spec.max_unavailable, &spec.min_available) {
                (None, None) => 0,
                (None, Some(CountOrPercent::Count(_))) => count(pods),
                _ => scale(pods, snapshot),
            }
        });
        let desired = if is_frozen {
            status.desired_healthy.unwrap_or(0)
        } else {
            spec.desired_healthy(expected).unwrap_or(expected)
        };
        let healthy = reported(status.current_healthy).unwrap_or(counted).min(counted);
        let granted = reported(status.disruptions_allowed)
            .map_or(0, |allowed| healthy.saturating_sub(desired).saturating_sub(allowed));

        let always_evicts_unhealthy =
            spec.unhealthy_pod_eviction_policy.as_deref() == Some("AlwaysAllow");
        Self { expected, healthy, desired, granted, is_frozen, always_evicts_unhealthy }
    }

    /// Whether the API server evicts this pod without looking at any budget. It does so if the pod
    /// has ended, is terminating, or is still in the phase Pending. Call this only for a pod on a
    /// node.
    pub(crate) fn is_exempt(pod: &PodInfo) -> bool {
        // A pod that is on a node only in an overlay has no `node_name`. It is treated as running
        // there, although its phase is Pending.
        pod.terminal || pod.terminating || (pod.starting && !pod.node_name.is_empty())
    }

    /// Whether a pod on a node is healthy for a budget. A pod without conditions, such as a pod
    /// from a manifest, is healthy.
    pub(crate) fn is_healthy(pod: &PodInfo) -> bool {
        !Self::is_exempt(pod) && !pod.unready
    }

    /// How many healthy pods can be evicted now.
    pub(crate) fn disruptions(&self) -> u32 {
        if self.is_frozen || self.expected == 0 {
            return 0;
        }
        self.healthy.saturating_sub(self.desired).saturating_sub(self.granted)
    }

    /// Whether the API server would allow the eviction of the pod, if this is the pod's only
    /// budget.
    pub(crate) fn admits(&self, pod: &PodInfo) -> bool {
        let is_met = self.desired > 0 && self.healthy >= self.desired;
        Self::is_exempt(pod)
            || (pod.unready && (self.always_evicts_unhealthy || is_met))
            || self.disruptions() > 0
    }

    /// Updates the number of healthy pods for a pod that arrives on a node.
    pub(crate) fn add(&mut self, pod: &PodInfo) {
        self.healthy = self.healthy.saturating_add(Self::is_healthy(pod).into());
    }

    /// Updates the number of healthy pods for a pod that leaves its node.
    pub(crate) fn remove(&mut self, pod: &PodInfo) {
        self.healthy = self.healthy.saturating_sub(Self::is_healthy(pod).into());
    }
}

impl Snapshot {
    /// The pods on nodes that a selector matches in a namespace.
    pub(crate) fn selected(&self, namespace: &Str, selector: &Selector) -> Vec<&PodInfo> {
        self.selected_in(NamespaceScope::of_names([namespace.clone()].into()), selector)
    }

    /// The same in all namespaces.
    pub(crate) fn selected_anywhere(&self, selector: &Selector) -> Vec<&PodInfo> {
        let all = NamespaceScope { names: Default::default(), selector: Selector::everything() };
        self.selected_in(all, selector)
    }

    fn selected_in(&self, scope: NamespaceScope, selector: &Selector) -> Vec<&PodInfo> {
        let mut pods = Vec::new();
        self.visit_matching(&PodQuery::new(scope, selector.clone()), |placed| {
            pods.push(&*placed.pod)
        });
        pods
    }

    /// The pods of the controller with this uid, also the pending ones.
    pub(super) fn pods_of<'a>(
        &'a self,
        namespace: &Str,
        uid: &'a Str,
    ) -> impl Iterator<Item = &'a PodInfo> + use<'a> {
        let pending = self.waiting.get(&(namespace.clone(), uid.clone()));
        let pending = pending.into_iter().flat_map(|pods| pods.values());
        self.pods.owned_by(uid).map(|placed| &placed.pod).chain(pending).map(|pod| &**pod)
    }

    pub(super) fn waiting_in<'a>(
        &'a self,
        namespace: &'a Str,
    ) -> impl Iterator<Item = &'a PodInfo> {
        self.waiting
            .range((namespace.clone(), Str::default())..)
            .take_while(move |((other, _), _)| other == namespace)
            .flat_map(|(_, pods)| pods.values().map(|pod| &**pod))
    }
}

/// Returns the sum of the replicas of the pods' controllers. Only StatefulSets have their replicas
/// in the snapshot, so for any other controller its pods are counted. Returns 0 if one of the
/// controllers is known not to scale, as a Job is.
fn scale<'a>(pods: impl Iterator<Item = &'a PodInfo>, snapshot: &Snapshot) -> u32 {
    let mut by_owner: BTreeMap<(&Str, &Str), u32> = BTreeMap::new();
    for pod in pods {
        let Some(owner) = &pod.template.owner else { continue };
        let replicas = by_owner.entry((&owner.kind, &owner.name)).or_default();
        match &*owner.kind {
            // The disruption controller fails.
            _ if owner.scales() == Some(false) => return 0,
            // The ReplicaSet has already replaced a terminating pod, so the pod is not counted.
            "ReplicaSet" if pod.terminating => {}
            "StatefulSet" => {
                let set = PodKey::new(pod.key.namespace.clone(), owner.name.clone());
                *replicas = snapshot.groups().replicas(&set).unwrap_or(replicas.saturating_add(1));
            }
            _ => *replicas += 1,
        }
    }
    by_owner.into_values().fold(0, u32::saturating_add)
}

fn count(items: impl Iterator) -> u32 {
    u32::try_from(items.count()).unwrap_or(u32::MAX)
}
