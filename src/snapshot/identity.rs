//! Identifies the version of an object for which advice is written, and any GitOps tool that
//! manages the object.

use std::fmt::Display;

use super::{PodInfo, Snapshot, View};
use crate::api::gitops::GitOps;
use crate::api::meta::is_custom;
use crate::api::{ObjectMeta, Objects};
use crate::model::{PodKey, Str};
use crate::steps::Command;

/// The uid, generation and GitOps manager of an object. An unknown object has the default value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Identity {
    /// The uid of the object. It is empty for an object from a manifest.
    pub uid: Str,
    /// The `metadata.generation`, which changes with the spec. It is 0 in a manifest.
    pub generation: i64,
    pub gitops: Option<GitOps>,
    pub is_deleted: bool,
}

/// What would create a StatefulSet again in its old form if a person deleted it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SetOwner {
    Operator,
    GitOps(GitOps),
}

impl View<'_> {
    /// None if only people manage the StatefulSet of the pod.
    pub(crate) fn owner_of_set(&self, pod: &PodInfo) -> Option<SetOwner> {
        let snapshot = self.snapshot();
        // Some operators set no owner on their StatefulSets.
        let has_resource = self.memberships(pod).iter().any(|it| {
            let database = PodKey::new(it.key.namespace.clone(), it.key.cluster.clone());
            !snapshot.groups().custom_resources(&database).is_empty()
        });
        if has_resource || snapshot.groups().owners(pod).iter().any(|owner| owner.is_custom()) {
            return Some(SetOwner::Operator);
        }
        let set = PodKey::new(pod.key.namespace.clone(), pod.stateful_set()?.clone());
        snapshot.identity("apps", "StatefulSet", &set).gitops.map(SetOwner::GitOps)
    }
}

impl Identity {
    pub(crate) fn of(object: &ObjectMeta) -> Self {
        Self {
            uid: object.uid.clone(),
            generation: object.generation,
            gitops: GitOps::of(object),
            is_deleted: object.deletion_timestamp.is_some(),
        }
    }

    /// Returns shell commands that stop a script if the object has been changed or recreated since
    /// it was read. If its uid is not known, they at most check its namespace. `wait` is the
    /// `kubectl wait` command for the object, and `group` is its API group.
    pub(crate) fn guards(&self, wait: &Command, group: &str, namespace: &str) -> Vec<Command> {
        let expect = |path, value: &dyn Display| wait.clone().expect(path, value);
        if self.uid.is_empty() {
            // Check that the object is namespaced. A tenant can name a cluster-scoped kind, for
            // which kubectl ignores the namespace.
            return Vec::from_iter(
                is_custom(group).then(|| expect(".metadata.namespace", &namespace)),
            );
        }
        let generation =
            (self.generation > 0).then(|| expect(".metadata.generation", &self.generation));
        generation.into_iter().chain([expect(".metadata.uid", &self.uid)]).collect()
    }
}

impl PodInfo {
    /// Returns commands for a script that fail if the pod has since been replaced, or was pending
    /// and has started. The list is empty for a pod that does not exist in the cluster.
    pub(crate) fn guards(&self) -> Vec<Command> {
        let Some(uid) = self.stored_uid() else { return Vec::new() };
        let expect = |path, value| Command::about_pod(&self.key).expect(path, value);
        let is_pending = self.node_name.is_empty() && !self.terminal;
        let phase = is_pending.then(|| expect(".status.phase", "Pending"));
        std::iter::once(expect(".metadata.uid", uid)).chain(phase).collect()
    }
}

impl Snapshot {
    pub(super) fn keep_gitops_volumes(&mut self, objects: &Objects) {
        let volumes = objects.persistent_volumes.iter().map(|volume| &volume.metadata);
        let owned = volumes.filter_map(|volume| Some((volume.name.clone(), GitOps::of(volume)?)));
        self.gitops_volumes = owned.collect();
    }

    /// Returns the identity of a StatefulSet or a custom resource. For any other object, returns
    /// the default.
    pub(crate) fn identity(&self, group: &str, kind: &str, key: &PodKey) -> Identity {
        let found = if (group, kind) == ("apps", "StatefulSet") {
            self.rollouts.get(key).map(|rollout| rollout.identity.clone())
        } else {
            let mut namesakes = self.groups.custom_resources(key).iter();
            let resource = namesakes.find(|other| other.group == group && other.kind == kind);
            resource.map(|resource| Identity::of(&resource.metadata))
        };
        // Quorate invents the uid of a resource from a manifest, so do not return that uid.
        let stored = |it: Identity| match self.rendered.contains(&it.uid) {
            true => Identity { uid: Str::default(), ..it },
            false => it,
        };
        found.map(stored).unwrap_or_default()
    }
}
