//! The writes and watches of `plan --apply`, and the signals that end it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use http::Method;
use jiff::Timestamp;
use kube::Client;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};

use super::changes::Changes;
use super::listing::{ListError, Listing};
use crate::kubernetes::connection::{Connection, Purpose, describe};
use crate::kubernetes::requests::{self, MERGE_PATCH, Written};
use crate::kubernetes::untyped::{ask_json, items};
use crate::model::NO_SCHEDULE;
use crate::scheduler::Op;
use crate::steps::url_segment;

const ANSWER_DEADLINE: Duration = Duration::from_secs(30);
/// Kubelets and controllers also write to nodes, so a write can meet another version.
const NODE_WRITES_MAX: u32 = 10;
const NOT_FOUND: u16 = 404;
const CONFLICT: u16 = 409;
const TOO_MANY_REQUESTS: u16 = 429;

/// A connection to the API server. From its start, SIGINT, SIGTERM and SIGHUP no longer end the
/// process, so that it can take back its changes.
pub(crate) struct Session {
    client: Client,
    is_interrupted: Arc<AtomicBool>,
    runtime: Runtime,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum WriteError {
    /// Nothing has changed.
    #[error("{message}")]
    Refused { code: u16, message: String },
    /// The write may have happened.
    #[error("{0}")]
    Unanswered(String),
}

impl Session {
    pub(crate) fn start(connection: &Connection) -> Result<Self, ListError> {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .map_err(ListError::Runtime)?;
        let is_interrupted = Arc::new(AtomicBool::new(false));

        let client = runtime.block_on(async {
            for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
                let mut signals = signal(kind).map_err(ListError::Runtime)?;
                let is_interrupted = is_interrupted.clone();
                tokio::spawn(async move {
                    signals.recv().await;
                    is_interrupted.store(true, Ordering::Relaxed);
                });
            }

            // An eviction is only repeated after a new look at the cluster.
            Ok::<_, ListError>(connection.client(Purpose::Control)?)
        })?;
        Ok(Self { client, is_interrupted, runtime })
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.is_interrupted.load(Ordering::Relaxed)
    }

    /// Sends a call of a move, as the daemon does.
    pub(crate) fn call(&self, op: &Op) -> Result<Value, WriteError> {
        self.send(requests::call(op, Timestamp::now()).1)
    }

    pub(crate) fn watch(&self, listing: &Listing) -> Changes {
        Changes::since(listing, &self.client, &self.runtime)
    }

    /// Keeps new pods off a node. Returns false if it has the taint with this key already.
    pub(crate) fn close(&self, node: &str, key: &str) -> Result<bool, WriteError> {
        self.change_node(node, |spec| changed_spec(spec, key, true))
    }

    /// Allows new pods on a node again, if it still exists.
    pub(crate) fn open(&self, node: &str, key: &str) -> Result<(), WriteError> {
        match self.change_node(node, |spec| changed_spec(spec, key, false)) {
            Err(WriteError::Refused { code: NOT_FOUND, .. }) => Ok(()),
            result => result.map(drop),
        }
    }

    /// Returns whether there was something to change.
    fn change_node(
        &self,
        name: &str,
        change: impl Fn(&Value) -> Option<Value>,
    ) -> Result<bool, WriteError> {
        let path = format!("/api/v1/nodes/{}", url_segment(name));
        let mut attempts = 1;
        loop {
            let node = self.send(requests::read(&path)).map_err(WriteError::of_read)?;
            let Some(spec) = change(&node["spec"]) else { return Ok(false) };

            let version = &node["metadata"]["resourceVersion"];
            let patch = json!({"metadata": {"resourceVersion": version}, "spec": spec});
            match self.send(requests::write(Method::PATCH, &path, MERGE_PATCH, &patch)) {
                Err(error) if error.is_temporary() && attempts < NODE_WRITES_MAX => attempts += 1,
                result => return result.map(|_| true),
            }
        }
    }

    pub(super) fn send(&self, request: Written) -> Result<Value, WriteError> {
        let answer = self.runtime.block_on(async {
            tokio::time::timeout(ANSWER_DEADLINE, ask_json(&self.client, request)).await
        });
        match answer {
            Ok(Ok(object)) => Ok(object),
            Ok(Err(kube::Error::Api(status))) if (400..500).contains(&status.code) => {
                Err(WriteError::Refused { code: status.code, message: status.message })
            }
            Ok(Err(error)) => Err(WriteError::Unanswered(describe(&error))),
            Err(_) => Err(WriteError::Unanswered("the API server did not answer".to_owned())),
        }
    }
}

impl WriteError {
    /// The object has changed, or the API server is busy.
    fn is_temporary(&self) -> bool {
        matches!(self, Self::Refused { code: CONFLICT | TOO_MANY_REQUESTS, .. })
    }

    /// A read changes nothing, with or without an answer.
    fn of_read(self) -> Self {
        match self {
            Self::Unanswered(message) => Self::Refused { code: 0, message },
            refused @ Self::Refused { .. } => refused,
        }
    }
}

/// The patch that closes or opens a node; none if it is in that state.
fn changed_spec(spec: &Value, key: &str, close: bool) -> Option<Value> {
    let is_ours = |taint: &Value| taint["key"] == key && taint["effect"] == NO_SCHEDULE;
    let (ours, mut taints): (Vec<_>, Vec<_>) = items(&spec["taints"]).cloned().partition(is_ours);
    taints.extend(close.then(|| json!({"key": key, "effect": NO_SCHEDULE})));
    (ours.is_empty() == close).then(|| json!({"taints": taints}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_taint_is_added_once_and_leaves_the_other_taints_alone() {
        let key = "quorate.dev/closed-1";
        let other = json!({"key": "quorate.dev/closed-2", "effect": "NoSchedule"});
        let open = json!({"taints": [other]});
        let closed = json!({"taints": [other, {"key": key, "effect": "NoSchedule"}]});

        assert_eq!(changed_spec(&open, key, true), Some(closed.clone()));
        assert_eq!(changed_spec(&closed, key, true), None);
        assert_eq!(changed_spec(&closed, key, false), Some(open.clone()));
        assert_eq!(changed_spec(&open, key, false), None);
    }
}
