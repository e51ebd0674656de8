//! What repair remembers of pods on nodes, whose specs the cache does not keep.

use std::sync::{Arc, Weak};

use rustc_hash::FxHashMap;

use crate::api::{self, Volume};
use crate::model::Str;
use crate::snapshot::{PodInfo, Template};

const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";

/// The annotations with which owners keep tools from evicting a pod. All but the first forbid it
/// with any value but `false`.
pub(crate) const ANNOTATIONS: [&str; 4] = [
    SAFE_TO_EVICT,
    "karpenter.sh/do-not-disrupt",
    "karpenter.sh/do-not-evict",
    "descheduler.alpha.kubernetes.io/prefer-no-eviction",
];

/// The pods that repair may have to place again.
#[derive(Debug, Default)]
pub(super) struct Specs {
    by_uid: FxHashMap<Str, Arc<Spec>>,
    /// The last spec of each controller, by its uid. Its pods share it.
    shared: FxHashMap<Str, Weak<Spec>>,
}

/// A pod as its controller would create it again.
#[derive(Debug, PartialEq)]
pub(super) struct Spec {
    spec: Arc<api::PodSpec>,
    template: Arc<Template>,
    /// An annotation asks not to evict it.
    pub is_protected: bool,
    /// It would lose data that it keeps on its node.
    pub has_local_data: bool,
}

impl Specs {
    /// Keeps pods of our profiles, and the stateless pods whose scheduler decides as ours do.
    pub(super) fn set(&mut self, pod: &api::Pod, is_ours: bool) {
        let uid = &pod.metadata.uid;
        let is_known = is_ours || pod.spec.scheduler_name == api::DEFAULT_SCHEDULER;
        let owner = pod.metadata.controller().filter(|owner| is_ours || replicates(&owner.kind));
        let is_placed = !pod.spec.node_name.is_empty() && !pod.is_terminal();
        let Some(owner) = owner.filter(|_| is_known && is_placed && pod.excess.is_none()) else {
            return self.remove(uid);
        };

        let spec = Spec::of(pod);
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

    pub(super) fn get(&self, uid: &str) -> Option<&Spec> {
        self.by_uid.get(uid).map(AsRef::as_ref)
    }

    /// The pending pod that would replace this one. It has the same uid.
    pub(super) fn successor(&self, pod: &PodInfo) -> Option<PodInfo> {
        let Spec { spec, template, .. } = self.get(&pod.uid)?;
        Some(PodInfo {
            spec: spec.clone(),
            template: template.clone(),
            node_name: Str::default(),
            nominated_node: Str::default(),
            ..pod.clone()
        })
    }

    /// Whether a pod is stateless, and may make room for one of this priority.
    pub(super) fn is_displaceable(&self, pod: &PodInfo, priority: i32) -> bool {
        let is_free = |spec: &Spec| !spec.is_protected && !spec.has_local_data;
        pod.template.owner.as_ref().is_some_and(|owner| replicates(&owner.kind))
            && pod.template.priority <= priority
            && pod.template.pod_group.is_none()
            && pod.volumes.is_empty()
            && self.get(&pod.uid).is_some_and(is_free)
    }
}

impl Spec {
    fn of(pod: &api::Pod) -> Self {
        let annotation = |key: &str| pod.metadata.annotations.get(key).map(|value| &**value);
        let is_protected = annotation(SAFE_TO_EVICT) == Some("false")
            || ANNOTATIONS[1..].iter().filter_map(|key| annotation(key)).any(|on| on != "false");

        let volumes = &pod.spec.volumes;
        let has_claim = volumes.iter().any(|volume| volume.persistent_volume_claim.is_some());
        let is_stateless = pod.metadata.controller().is_some_and(|owner| replicates(&owner.kind));
        let is_waived = is_stateless && annotation(SAFE_TO_EVICT) == Some("true");
        let has_local_data = !is_waived && volumes.iter().any(|volume| is_data(volume, has_claim));

        let PodInfo { spec, template, .. } = PodInfo::new(&without_random_names(pod));
        Self { spec, template, is_protected, has_local_data }
    }
}

/// Nearly all databases have an `emptyDir` for sockets or scratch files beside their claim. There,
/// it counts as data only if its name says so.
fn is_data(volume: &Volume, has_claim: bool) -> bool {
    let is_named_so = volume.name.contains("data") && !volume.name.contains("scratch");
    let is_temporary = volume.empty_dir.is_some() || volume.ephemeral.is_some();
    volume.host_path.is_some() || (is_temporary && (!has_claim || is_named_so))
}

/// The pod as it is created again. Admission gives each pod's token volume another name, which
/// would keep the pods of a controller from sharing their spec.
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

fn replicates(kind: &str) -> bool {
    matches!(kind, "ReplicaSet" | "ReplicationController")
}
