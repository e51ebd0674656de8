//! The model of the API server for a single client, without faults. Tests compare it with a real
//! API server. The simulation adds lag, lost history and failures to the same model.

use std::sync::Arc;

use super::history::{History, StoredObject, Writer};
use super::lease::LeaseObject;
use super::replica::{Line, ServerReplica};
use crate::api;
use crate::api::Kind;
use crate::lease;
use crate::model::{Instant, PodKey};
use crate::scheduler::Op;
use crate::sim::rules::{Ruling, key_of, rule};

/// A simulated API server that stores pods and one lease.
#[derive(Debug, Default)]
pub struct ApiModel {
    history: History,
    lease: LeaseObject,
}

/// An error response: the HTTP status and the reason of the Status object.
pub(crate) type Refused = (u16, &'static str);

/// An event of a watch on pods.
#[derive(Clone, Debug, PartialEq)]
pub enum WatchedChange {
    Upsert(Arc<api::Pod>),
    Deleted(Arc<api::Pod>),
}

impl ApiModel {
    pub fn pod(&self, key: &PodKey) -> Option<&api::Pod> {
        self.history.pods.get(key).map(|pod| &**pod)
    }

    /// The version of the last write.
    pub(crate) fn revision(&self) -> u64 {
        self.history.revision()
    }

    /// Creates a pod. Fails with 409 if the name is taken.
    pub fn create(&mut self, pod: api::Pod) -> Result<(), Refused> {
        if self.history.pods.contains_key(&api::Object::key(&pod)) {
            return Err((409, "AlreadyExists"));
        }
        self.put(pod);
        Ok(())
    }

    /// Applies `change` to a pod. Writes a new version only if the pod differs afterwards.
    pub fn change(
        &mut self,
        key: &PodKey,
        change: impl FnOnce(&mut api::Pod),
    ) -> Result<(), Refused> {
        let old = self.pod(key).ok_or(NOT_FOUND)?;
        let mut new = old.clone();
        change(&mut new);
        if new != *old {
            self.put(new);
        }
        Ok(())
    }

    /// Deletes a pod. A pod that may be running gets a grace period unless `at_once` is set. Other
    /// pods are removed immediately. In both cases, the deletion timestamp is written first.
    pub fn delete(&mut self, key: &PodKey, at_once: bool) -> Result<(), Refused> {
        let mut pod = self.pod(key).ok_or(NOT_FOUND)?.clone();
        let going = pod.metadata.deletion_timestamp.is_some();
        let gone = at_once || pod.spec.node_name.is_empty() || pod.is_terminal();
        if going && !gone {
            return Ok(());
        }
        if !going {
            pod.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
            pod.metadata.generation += 1;
        }
        self.put(pod);
        if gone {
            self.history.remove(Writer::Other, Kind::Pod, key);
        }
        Ok(())
    }

    /// Carries out a call of the scheduler.
    pub fn call(&mut self, op: &Op) -> Result<(), Refused> {
        let pod = key_of(op).and_then(|key| self.pod(key));
        match rule(op, pod) {
            Ruling::Unchanged => {}
            Ruling::Changed(pod) => self.put(*pod),
            Ruling::Deleted => {
                return key_of(op).map_or(Ok(()), |key| self.delete(&key.clone(), false));
            }
            Ruling::Refused(code) => return Err((code, reason(code))),
        }
        Ok(())
    }

    /// Returns a consistent list of pods, sorted by name. Like the daemon's field selector, it
    /// leaves out pods that have succeeded.
    pub fn list(&self) -> Vec<Arc<api::Pod>> {
        let shown = self.history.shown_at(Kind::Pod, self.revision());
        shown.into_iter().filter_map(pod_of).collect()
    }

    /// Returns the events of a watch on pods for all writes after the version `from`. The watch has
    /// the daemon's field selector, so a pod that succeeds looks deleted.
    pub fn watch(&self, from: u64) -> Vec<WatchedChange> {
        let replica = ServerReplica { applied: self.revision(), ..ServerReplica::default() };
        let lines = replica.lines(&self.history, Kind::Pod, from);
        let shown = lines.into_iter().filter_map(|line| match line {
            Line::Upsert(object) => pod_of(object).map(WatchedChange::Upsert),
            Line::Deleted(object) => pod_of(object).map(WatchedChange::Deleted),
            _ => None,
        });
        shown.collect()
    }

    /// Carries out a call about the lease.
    pub fn lease(&mut self, request: &lease::LeaseRequest) -> lease::LeaseAnswer {
        self.lease.call(request, Instant(0))
    }

    fn put(&mut self, pod: api::Pod) {
        self.history.put(Writer::Other, StoredObject::Pod(Arc::new(pod)));
    }
}

const NOT_FOUND: Refused = (404, "NotFound");

fn pod_of(object: StoredObject) -> Option<Arc<api::Pod>> {
    match object {
        StoredObject::Pod(pod) => Some(pod),
        _ => None,
    }
}

fn reason(code: u16) -> &'static str {
    match code {
        404 => "NotFound",
        409 => "Conflict",
        422 => "Invalid",
        _ => "",
    }
}
