//! Tracks the chains of owners above pods, such as ReplicaSet, Deployment and custom resource.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use crate::api::{ObjectMeta, OwnerReference};
use crate::model::Str;

/// The most owners that are followed upwards. Real chains are shorter, and the limit stops a cycle
/// of owner references.
const DEPTH_MAX: usize = 8;

/// The controllers of StatefulSets, ReplicaSets, Deployments and custom resources. The direct
/// controller of a pod is stored in the pod, and not here.
#[derive(Debug, Default)]
pub(super) struct Controllers {
    /// The controller of each object, by the uid of the controlled object.
    parents: FxHashMap<Str, OwnerReference>,
    /// The uids of the objects that an object controls.
    children: FxHashMap<Str, BTreeSet<Str>>,
}

impl Controllers {
    /// Returns `owner`, its controller, and so on up to the topmost known controller. The list has
    /// at most `DEPTH_MAX` entries.
    pub(crate) fn above<'a>(
        &'a self,
        owner: Option<&'a OwnerReference>,
    ) -> Vec<&'a OwnerReference> {
        let next = |owner: &&'a OwnerReference| self.parents.get(&owner.uid);
        std::iter::successors(owner, next).take(DEPTH_MAX).collect()
    }

    pub(crate) fn parent(&self, uid: &Str) -> Option<&OwnerReference> {
        self.parents.get(uid)
    }

    /// Returns this uid and the uids of all objects that its object controls, directly or
    /// indirectly.
    pub(crate) fn below(&self, uid: &Str) -> Vec<Str> {
        let mut found = vec![uid.clone()];
        let mut next = 0;
        while let Some(children) = found.get(next).map(|uid| self.children.get(uid)) {
            let new = children.into_iter().flatten().filter(|child| !found.contains(child));
            let new: Vec<Str> = new.cloned().collect();
            found.extend(new);
            next += 1;
        }
        found
    }

    /// Records the controller of an object. Returns whether the controller has changed.
    pub(crate) fn set(&mut self, object: &ObjectMeta) -> bool {
        let controller = object.controller().filter(|owner| !owner.uid.is_empty());
        if object.uid.is_empty() || self.parents.get(&object.uid) == controller {
            return false;
        }
        self.remove(&object.uid);
        if let Some(controller) = controller {
            self.parents.insert(object.uid.clone(), controller.clone());
            let children = self.children.entry(controller.uid.clone()).or_default();
            children.insert(object.uid.clone());
        }
        true
    }

    /// Forgets the controller of an object. Returns whether the object had one.
    pub(crate) fn remove(&mut self, uid: &Str) -> bool {
        let Some(controller) = self.parents.remove(uid) else {
            return false;
        };
        if let Some(children) = self.children.get_mut(&controller.uid) {
            children.remove(uid);
            if children.is_empty() {
                self.children.remove(&controller.uid);
            }
        }
        true
    }
}
