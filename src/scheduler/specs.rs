//! Keeps the specs of bound pods, which the cache drops, to predict where replacements would fit.

use std::sync::{Arc, Weak};

use rustc_hash::FxHashMap;

use super::Scheduler;
use crate::api;
use crate::model::Str;
use crate::snapshot::{PodInfo, Template, replicates};

/// The specs of the bound pods that may have to be placed again.
#[derive(Debug, Default)]
pub(super) struct Specs {
    by_uid: FxHashMap<Str, Arc<Spec>>,
    /// The latest spec for each controller uid, so that pods with equal specs share one copy.
    shared: FxHashMap<Str, Weak<Spec>>,
}

/// A pod as its controller would create it again.
#[derive(Debug, PartialEq)]
struct Spec {
    spec: Arc<api::PodSpec>,
    template: Arc<Template>,
}

impl Scheduler {
    /// Stores a bound pod's spec if repair is on. If only placeholders are on, stores it only for
    /// Quorate's pods that are members or have claims.
    pub(super) fn note_spec(&mut self, pod: &api::Pod) {
        let Some(known) = self.cache.pod(&pod.metadata.uid) else { return };
        let is_ours = self.frameworks.contains_key(&pod.spec.scheduler_name);
        let is_new_member = || {
            !self.specs.has(&known.uid)
                && (known.has_claims()
                    || !self.cache.snapshot.groups().of_known(&known.uid).is_empty())
        };
        if self.repair.is_some() || (self.placeholders.is_some() && is_ours && is_new_member()) {
            self.specs.set(pod, is_ours);
        }
    }
}

impl Specs {
    /// Stores the spec of a bound pod with a controller, if it is Quorate's or a stateless pod of
    /// the default scheduler, whose decisions Quorate can predict. Forgets any other pod.
    fn set(&mut self, pod: &api::Pod, is_ours: bool) {
        let uid = &pod.metadata.uid;
        let is_known = is_ours || api::is_default_scheduler(&pod.spec.scheduler_name);
        let owner = pod.metadata.controller().filter(|owner| is_ours || replicates(&owner.kind));
        let is_placed = !pod.spec.node_name.is_empty() && !pod.is_terminal();
        let Some(owner) = owner else { return self.remove(uid) };
        if !is_known || !is_placed || pod.excess.is_some() {
            return self.remove(uid);
        }

        let PodInfo { spec, template, .. } = PodInfo::new(&without_random_names(pod));
        let spec = Spec { spec, template };
        let last = self.shared.get(&owner.uid).and_then(Weak::upgrade);
        let spec = last.filter(|last| **last == spec).unwrap_or_else(|| Arc::new(spec));
        self.shared.insert(owner.uid.clone(), Arc::downgrade(&spec));
        self.by_uid.insert(uid.clone(), spec);

        if self.shared.len() > 2 * self.by_uid.len() {
            self.shared.retain(|_, spec| spec.strong_count() > 0);
        }
    }

    pub(super) fn remove(&mut self, uid: &str) {
        self.by_uid.remove(uid);
    }

    pub(super) fn has(&self, uid: &str) -> bool {
        self.by_uid.contains_key(uid)
    }

    /// The pending pod that a controller would create to replace `pod`, but with `pod`'s uid.
    pub(super) fn successor(&self, pod: &PodInfo) -> Option<PodInfo> {
        let Spec { spec, template } = &**self.by_uid.get(&pod.uid)?;
        Some(PodInfo {
            spec: spec.clone(),
            template: template.clone(),
            node_name: Str::default(),
            nominated_node: Str::default(),
            ..pod.clone()
        })
    }
}

/// The pod as its controller would recreate it, without the token volume. Admission names that
/// volume randomly, which would keep the pods of a controller from sharing their spec.
fn without_random_names(pod: &api::Pod) -> api::Pod {
    let is_kept = |name: &Str| !name.starts_with("kube-api-access-");
    let mut pod = pod.created_again();
    let api::PodSpec { volumes, containers, init_containers, .. } = &mut pod.spec;

    volumes.retain(|volume| is_kept(&volume.name));
    for container in containers.iter_mut().chain(init_containers) {
        container.volume_mounts.retain(|mount| is_kept(&mount.name));
    }
    pod
}
