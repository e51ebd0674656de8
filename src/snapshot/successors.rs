//! Predicts the pod and the claims that would replace deleted ones: see [`crate::api::creation`].

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::volumes::ClaimInfo;
use super::{PodInfo, Snapshot};
use crate::api::admission::DEFAULTED;
use crate::api::creation::{
    REVISION, admit_new, claims_of_set, default_class, pod_of_set, takes_default_class,
};
use crate::api::operators::claims::{declared_claim, declaring_resource};
use crate::api::{Container, Object, Objects, Pod, PodSpec, StatefulSet};
use crate::config::SCHEDULER_NAME;
use crate::groups::admission::NAMESPACE_LABEL;
use crate::groups::ordinal;
use crate::model::PodKey;

/// The annotation of a pod whose requests the Vertical Pod Autoscaler has set.
pub(crate) const VPA_UPDATES: &str = "vpaUpdates";

/// The claim that a claim template creates for each pod. Its name is only the prefix, without the
/// pod's name.
#[derive(Clone, Debug)]
pub(super) struct NewClaim {
    claim: ClaimInfo,
    takes_default_class: bool,
}

impl NewClaim {
    pub(super) fn all(set: &StatefulSet) -> Box<[Self]> {
        let nameless = PodKey::new(set.metadata.namespace.clone(), "");
        let claims = claims_of_set(set, &nameless).map(|claim| Self {
            claim: ClaimInfo::new(&claim),
            takes_default_class: takes_default_class(&claim),
        });
        claims.collect()
    }
}

impl Snapshot {
    /// Predicts the pod that would replace `old`. It keeps the uid, so that it replaces the old pod
    /// in an overlay.
    ///
    /// Only the old pod shows what webhooks and operators add, such as a sidecar. So the old spec
    /// is kept, unless the template has changed. Only its resources may be reset to those of the
    /// template: see `reset_resources`.
    pub(crate) fn next_pod(&self, old: &Pod) -> Pod {
        let mut pod = old.created_again();
        pod.metadata.deletion_timestamp = None;
        let namespace = &old.metadata.namespace;
        match self.pod_from_template(old) {
            Some(new) if self.is_outdated(old) => {
                let labels = old.metadata.labels.iter().chain(new.metadata.labels.iter());
                pod.metadata.labels = labels.map(|it| (it.0.clone(), it.1.clone())).collect();
                pod.spec = new.spec;
                if old.metadata.annotations.contains_key(VPA_UPDATES) {
                    copy_resources(&mut pod, &old.spec, |_, _| true);
                }
                // Keep the old priority, because a dump can lack the PriorityClasses.
                if ["", &old.spec.priority_class_name].contains(&&*pod.spec.priority_class_name) {
                    pod.spec.priority = old.spec.priority;
                }
                let (label, enabled) = NAMESPACE_LABEL;
                if old.spec.scheduler_name == SCHEDULER_NAME
                    && self.namespace_labels(namespace).get(label).is_some_and(|it| it == enabled)
                {
                    pod.spec.scheduler_name = SCHEDULER_NAME.into();
                }
            }
            // Quorate has removed a device request from this pod. Do not restore it from the
            // template.
            Some(_) if self.gaps.devices.contains_key(&old.key()) => {}
            Some(new) => reset_resources(&mut pod, &new.spec),
            None => {}
        }
        admit_new(&mut pod, &self.priority_classes, self.admission.of(namespace));
        pod
    }

    /// Predicts the claim that a pod gets once `old` is deleted. Fields that no template or custom
    /// resource shows are copied from `old`.
    pub(crate) fn next_claim(&self, pod: &PodInfo, old: &ClaimInfo) -> ClaimInfo {
        let prefix = old.key.name.strip_suffix(&*pod.key.name);
        let mut templates = self.rollout_of(pod).into_iter().flat_map(|set| &set.claims);
        let new = templates.find(|new| Some(&*new.claim.key.name) == prefix).cloned();
        let Some(new) = new.or_else(|| self.claim_of_operator(pod, old)) else {
            return old.unbound();
        };

        let mut claim = ClaimInfo { key: old.key.clone(), uid: old.uid.clone(), ..new.claim };
        // A dump can lack the StorageClasses, or have only the name of a claim template. Then the
        // old class and size are used.
        let is_partial = claim.size.is_none() || self.volumes.class(&old.class).is_none();
        if new.takes_default_class {
            let class = default_class(&self.default_classes).or(is_partial.then_some(&old.class));
            claim.class = class.cloned().unwrap_or_default();
        }
        claim.size = claim.size.or_else(|| old.size.clone());
        claim
    }

    fn claim_of_operator(&self, pod: &PodInfo, old: &ClaimInfo) -> Option<NewClaim> {
        let key = PodKey::new(pod.key.namespace.clone(), declaring_resource(&pod.labels)?.clone());
        let mut resources = self.groups().custom_resources(&key).iter();
        let (size, class) =
            resources.find_map(|it| declared_claim(it, &pod.key.name, &old.key.name))?;
        let takes_default_class = class.is_none();
        let class = class.unwrap_or_default();
        let claim = ClaimInfo { size: Some(size), class, source: None, ..old.unbound() };
        Some(NewClaim { claim, takes_default_class })
    }

    /// Returns the claims that would be deleted to give a pod new volumes, each with its predicted
    /// replacement.
    pub(crate) fn next_claims(&self, pod: &PodInfo) -> Vec<(&ClaimInfo, ClaimInfo)> {
        let claims = self.data_claims(pod).into_iter().filter_map(|name| {
            let old = self.volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()))?;
            Some((&**old, self.next_claim(pod, old)))
        });
        claims.collect()
    }

    /// Stores each StatefulSet that has a pod with an old revision, or with other resources than
    /// the template. Storing all StatefulSets would take too much memory.
    pub(super) fn keep_templates(&mut self, objects: &Objects) {
        let sets: FxHashMap<_, _> = objects.stateful_sets.iter().map(|it| (it.key(), it)).collect();
        for pod in &objects.pods {
            let Some(&set) = set_of(pod).and_then(|key| sets.get(&key)) else { continue };
            let mut written = set.spec.template.iter().flat_map(|it| containers(&it.spec));
            let is_resized = written.any(|new| {
                containers(&pod.spec)
                    .any(|old| old.name == new.name && old.resources != new.resources)
            });
            if (is_resized || self.is_outdated(pod))
                && let Some(rollout) = self.rollouts.get_mut(&set.key())
            {
                rollout.set.get_or_insert_with(|| Arc::new(set.clone()));
            }
        }
    }

    /// Builds the pod that the StatefulSet's current template would create in place of `old`.
    /// Returns None if the template is not stored, or if a partition keeps the pod on the old
    /// revision.
    fn pod_from_template(&self, old: &Pod) -> Option<Pod> {
        let name = &old.metadata.name;
        let rollout = self.rollouts.get(&set_of(old)?)?;
        if *rollout.revision_of(name) != rollout.update_revision {
            return None;
        }
        pod_of_set(rollout.set.as_deref()?, ordinal(name)?.into())
    }

    /// Whether the pod's StatefulSet would create it again from a newer template.
    pub(crate) fn is_outdated(&self, pod: &Pod) -> bool {
        let rollout = set_of(pod).and_then(|set| self.rollouts.get(&set));
        rollout.zip(pod.metadata.labels.get(REVISION)).is_some_and(|(rollout, own)| {
            let next = rollout.revision_of(&pod.metadata.name);
            next != own && !next.is_empty() && *next == rollout.update_revision
        })
    }
}

fn set_of(pod: &Pod) -> Option<PodKey> {
    let set = pod.metadata.controller().filter(|owner| owner.kind == "StatefulSet")?;
    Some(PodKey::new(pod.metadata.namespace.clone(), set.name.clone()))
}

fn containers(spec: &PodSpec) -> impl Iterator<Item = &Container> {
    spec.containers.iter().chain(&spec.init_containers)
}

/// Resets a container's resources to those of the template in two cases: the pod has defaults from
/// an earlier LimitRange, or it was resized to less than the template. Any other difference may
/// come from a webhook, which would set it again. A pod with generation 1 was never resized.
fn reset_resources(pod: &mut Pod, template: &PodSpec) {
    let annotations = &pod.metadata.annotations;
    if annotations.contains_key(VPA_UPDATES) {
        return;
    }
    let has_defaults = annotations.contains_key(DEFAULTED);
    let may_be_resized = pod.metadata.generation != 1;
    copy_resources(pod, template, |own, new| {
        let own = &own.resources.requests;
        let is_smaller = new.resources.requests.iter().any(|(name, it)| own.get(name) < Some(it));
        if is_smaller { may_be_resized } else { has_defaults }
    });
}

/// Copies to each container the resources of the container with the same name in `from`, if
/// `applies` returns true for the pair.
fn copy_resources(pod: &mut Pod, from: &PodSpec, applies: impl Fn(&Container, &Container) -> bool) {
    for container in pod.spec.containers.iter_mut().chain(&mut pod.spec.init_containers) {
        let other = containers(from).find(|it| it.name == container.name);
        if let Some(other) = other.filter(|other| applies(container, other)) {
            container.resources = other.resources.clone();
        }
    }
}
