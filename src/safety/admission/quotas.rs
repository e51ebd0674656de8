//! What pods count against ResourceQuotas.

use std::collections::BTreeMap;

use super::{Admission, Doubt, Refusal};
use crate::api::admission::{AdmissionRule, Scope};
use crate::model::{CPU, MEMORY, PodKey, Str};
use crate::snapshot::container_sizes::{ContainerRole, ContainerSize, SIZED, amount};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, View};

/// How pods that have left or come change the use of quotas, by quota and entry.
#[derive(Clone, Debug, Default)]
pub(crate) struct QuotaChanges(BTreeMap<(PodKey, Str), i64>);

/// A pod with the containers that it has after admission.
#[derive(Clone, Copy)]
struct Consumer<'a> {
    pod: &'a PodInfo,
    containers: &'a [ContainerSize],
}

impl QuotaChanges {
    /// A pod is gone.
    pub(crate) fn release(&mut self, view: &View<'_>, pod: &PodInfo) {
        self.add(view, Consumer::of(pod), -1);
    }

    /// Adds a new pod, unless a quota refuses it.
    pub(super) fn charge(
        &mut self,
        view: &View<'_>,
        pod: &PodInfo,
        containers: &[ContainerSize],
    ) -> Admission {
        let consumer = Consumer { pod, containers };
        let mut doubt = None;
        for quota in consumer.quotas(view) {
            match self.unmet_demand(view, quota, consumer) {
                Some(_) if consumer.is_in_scope(quota).is_none() => doubt = Some(Doubt::Setting),
                Some(demand) => return Err(Refusal::by(quota, demand)),
                None => {}
            }
        }
        self.add(view, consumer, 1);
        Ok(doubt)
    }

    fn add(&mut self, view: &View<'_>, consumer: Consumer<'_>, sign: i64) {
        for quota in consumer.quotas(view) {
            for entry in quota.spec.hard.keys() {
                let change = self.0.entry((quota.metadata.key(), entry.clone())).or_default();
                *change = change.saturating_add(consumer.usage(entry).saturating_mul(sign));
            }
        }
    }

    fn unmet_demand(
        &self,
        view: &View<'_>,
        quota: &AdmissionRule,
        consumer: Consumer<'_>,
    ) -> Option<String> {
        quota.spec.hard.iter().find_map(|(entry, hard)| {
            if let Some(container) = consumer.container_without(entry) {
                return Some(format!("demands {entry} for container {container}"));
            }
            let wanted = Some(consumer.usage(entry)).filter(|wanted| *wanted > 0)?;
            let change = self.0.get(&(quota.metadata.key(), entry.clone())).unwrap_or(&0);
            let total = used(view, quota, entry).saturating_add(*change).saturating_add(wanted);
            (total > amount(resource_of(entry), hard))
                .then(|| format!("would exceed its {entry} of {}", hard.canonical()))
        })
    }
}

/// The old claims are deleted before the new ones count.
pub(super) fn check_claims(
    rules: &[AdmissionRule],
    replaced: &[(&ClaimInfo, ClaimInfo)],
) -> Result<(), Refusal> {
    let cost = |claim: &ClaimInfo, entry: &str| {
        let of_class = format!("{}.storageclass.storage.k8s.io/", claim.class);
        match entry.strip_prefix(&of_class).unwrap_or(entry) {
            "requests.storage" => i128::from(claim.size.as_ref().map_or(1, |size| size.value())),
            "persistentvolumeclaims" | "count/persistentvolumeclaims" => 1,
            _ => 0,
        }
    };
    for quota in rules {
        for (entry, hard) in &quota.spec.hard {
            let used = i128::from(quota.status.used.get(entry).map_or(0, |used| used.value()));
            let freed: i128 = replaced.iter().map(|(old, _)| cost(old, entry)).sum();
            let needed: i128 = replaced.iter().map(|(_, new)| cost(new, entry)).sum();
            if needed > 0 && used - freed + needed > i128::from(hard.value()) {
                let demand = format!("has too little {entry} left, and allows no new claim");
                return Err(Refusal::by(quota, demand));
            }
        }
    }
    Ok(())
}

/// A quota from a manifest has no status, so its pods are counted.
fn used(view: &View<'_>, quota: &AdmissionRule, entry: &str) -> i64 {
    if let Some(used) = quota.status.used.get(entry) {
        return amount(resource_of(entry), used);
    }
    let pods = view.snapshot().pods_in(&quota.metadata.namespace).map(|pod| Consumer::of(pod));
    let counted = pods.filter(|pod| pod.is_in_scope(quota) != Some(false));
    counted.map(|pod| pod.usage(entry)).fold(0, i64::saturating_add)
}

/// `cpu` for `limits.cpu`
fn resource_of(entry: &str) -> &str {
    entry.strip_prefix("requests.").or(entry.strip_prefix("limits.")).unwrap_or(entry)
}

/// What a container states for an entry of a quota.
fn stated(container: &ContainerSize, entry: &str) -> Option<i64> {
    let bounds = container.bounds[SIZED.iter().position(|name| *name == resource_of(entry))?];
    if entry.starts_with("limits.") { bounds.limit } else { bounds.request }
}

impl<'a> Consumer<'a> {
    fn of(pod: &'a PodInfo) -> Self {
        Self { pod, containers: &pod.template.containers }
    }

    /// The quotas that count the pod, or may.
    fn quotas<'v>(self, view: &'v View<'_>) -> impl Iterator<Item = &'v AdmissionRule> {
        let rules = view.snapshot().admission.of(&self.pod.key.namespace);
        rules.iter().filter(move |quota| self.is_in_scope(quota) != Some(false))
    }

    fn usage(self, entry: &str) -> i64 {
        match resource_of(entry) {
            "pods" | "count/pods" => 1,
            resource if SIZED.contains(&resource) => {
                ContainerSize::total(self.containers, |size| stated(size, entry)).unwrap_or(0)
            }
            _ if entry.starts_with("limits.") => 0,
            resource => self.pod.template.requests.get(resource),
        }
    }

    /// With a quota on CPU or memory, each container has to state it, unless the whole pod does.
    fn container_without(self, entry: &str) -> Option<&'a Str> {
        let is_demanded = [CPU, MEMORY].contains(&resource_of(entry))
            && self.containers.iter().all(|size| size.role != ContainerRole::WholePod);
        let mut containers =
            self.containers.iter().filter(|size| is_demanded && size.is_container());
        containers.find(|size| stated(size, entry).is_none()).map(|size| &size.name)
    }

    /// None if that is not known.
    fn is_in_scope(self, quota: &AdmissionRule) -> Option<bool> {
        let plain = quota.spec.scopes.iter().map(|name| self.matches(name, "Exists", &[]));
        let selected = quota.spec.scope_selector.iter().flat_map(|all| &all.match_expressions);
        let selected = selected.map(|Scope { scope_name, operator, values }| {
            self.matches(scope_name, operator, values)
        });
        let answers: Vec<Option<bool>> = plain.chain(selected).collect();
        if answers.contains(&Some(false)) {
            Some(false)
        } else {
            (!answers.contains(&None)).then_some(true)
        }
    }

    fn matches(self, scope: &str, operator: &str, values: &[Str]) -> Option<bool> {
        let template = &self.pod.template;
        let class = &template.priority_class;
        let is_best_effort = || {
            [CPU, MEMORY, "limits.cpu", "limits.memory"].iter().all(|entry| self.usage(entry) == 0)
        };
        Some(match (scope, operator) {
            ("BestEffort", _) => is_best_effort(),
            ("NotBestEffort", _) => !is_best_effort(),
            // These mean `activeDeadlineSeconds`, which StatefulSets and ReplicaSets do not allow.
            ("Terminating" | "NotTerminating", _) if !template.runs_once => scope != "Terminating",
            ("PriorityClass", "In") => values.contains(class),
            ("PriorityClass", "NotIn") => !values.contains(class),
            ("PriorityClass", "Exists") => !class.is_empty(),
            ("PriorityClass", "DoesNotExist") => class.is_empty(),
            ("VolumeAttributesClass", _) => false,
            _ => return None,
        })
    }
}
