//! Tests whether a pod would fit on a node if some of the node's pods were removed.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::framework::{CycleError, FailedAttempt, Status};
use crate::model::Str;
use crate::snapshot::{NodeIndex, Overlay, PodInfo};

pub(super) struct DryRun<'a> {
    attempt: &'a FailedAttempt<'a>,
    node: NodeIndex,
    removed: BTreeSet<Str>,
    /// Copies of the remaining pods that share a host port with a victim, without that port. See
    /// [`View::leaving`](crate::snapshot::View::leaving).
    changed: Vec<(Arc<PodInfo>, NodeIndex)>,
}

impl<'a> DryRun<'a> {
    /// Starts a dry run in which `pods` are removed from `node`.
    pub(super) fn without(
        attempt: &'a FailedAttempt<'a>,
        node: NodeIndex,
        pods: &[Arc<PodInfo>],
    ) -> Self {
        let removed: BTreeSet<Str> = pods.iter().map(|pod| pod.uid.clone()).collect();
        let changed = attempt.view.leaving(pods, node).added;
        Self { attempt, node, removed, changed }
    }

    pub(super) fn put_back(&mut self, uid: &str) {
        self.removed.remove(uid);
    }

    pub(super) fn remove(&mut self, uid: &Str) {
        self.removed.insert(uid.clone());
    }

    pub(super) fn removes(&self, uid: &str) -> bool {
        self.removed.contains(uid)
    }

    /// Returns which plugin refuses the pod in the current state of the dry run, and why. Returns
    /// None if the pod fits.
    pub(super) fn refusal(&self) -> Result<Option<(Str, Status)>, CycleError> {
        let mut removed = self.removed.clone();
        removed.extend(self.changed.iter().map(|(pod, _)| pod.uid.clone()));
        let added = self.changed.clone();
        self.attempt.refusal(self.node, Overlay { added, removed, ..Overlay::default() })
    }
}
