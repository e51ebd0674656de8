//! Counts the ready members of each database at every revision of the pods, and the pods that
//! leave their nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};

use futures::StreamExt;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, ListParams, WatchEvent, WatchParams};
use serde_json::json;

use crate::control_plane::{Cluster, block_on, pod};

/// The label with the name of a database.
pub const DATABASE: &str = "app.kubernetes.io/instance";
/// Of three members.
const QUORUM: usize = 2;
/// The pod that marks the end of a test in the watch.
const END: &str = "end";
/// Shorter than the time that the client waits for an answer.
const WATCH_SECONDS: u32 = 10;

/// A watch that starts before the first pod is created.
pub struct QuorumWatch {
    thread: JoinHandle<()>,
    seen: Arc<Mutex<Seen>>,
}

/// What has happened to the members.
#[derive(Debug, Default)]
pub struct Seen {
    /// The uids of the ready members of each database.
    ready: BTreeMap<String, BTreeSet<String>>,
    /// How often a ready member of each database went away.
    pub departures: BTreeMap<String, usize>,
    /// The members that went away and left their database without a quorum.
    pub losses: Vec<String>,
    /// The uids of the bound pods that were deleted or have failed, by namespace.
    departed: BTreeMap<String, BTreeSet<String>>,
}

impl QuorumWatch {
    pub fn start(cluster: &Cluster) -> Self {
        let pods = Api::<Pod>::all(cluster.kube());
        let list = block_on(pods.list(&ListParams::default())).unwrap();
        let version = list.metadata.resource_version.unwrap();
        let seen = Arc::default();
        let shared = Arc::clone(&seen);
        Self { thread: thread::spawn(move || follow(&pods, version, &shared)), seen }
    }

    /// How many bound pods of a namespace were deleted or have failed so far.
    pub fn departed(&self, namespace: &str) -> usize {
        assert!(!self.thread.is_finished(), "the watch has failed");
        self.seen.lock().unwrap().departed.get(namespace).map_or(0, BTreeSet::len)
    }

    pub fn finish(self, cluster: &Cluster) -> Seen {
        cluster.create(&pod("default", END).scheduler("none").build());
        self.thread.join().unwrap();
        std::mem::take(&mut self.seen.lock().unwrap())
    }
}

impl Seen {
    fn note(&mut self, pod: &Pod, is_ready: bool) {
        let is_bound = pod.spec.as_ref().is_some_and(|spec| spec.node_name.is_some());
        let phase = pod.status.as_ref().and_then(|status| status.phase.as_deref());
        if is_bound && (pod.metadata.deletion_timestamp.is_some() || phase == Some("Failed")) {
            self.departed.entry(pod.namespace().unwrap()).or_default().extend(pod.uid());
        }

        let Some(database) = pod.labels().get(DATABASE) else { return };
        let ready = self.ready.entry(database.clone()).or_default();
        let uid = pod.uid().unwrap();

        if is_ready {
            ready.insert(uid);
        } else if ready.remove(&uid) {
            *self.departures.entry(database.clone()).or_default() += 1;
            if ready.len() < QUORUM {
                self.losses.push(pod.name_any());
            }
        }
    }
}

pub fn is_ready(pod: &Pod) -> bool {
    let status = json!(pod.status);
    let mut conditions = status["conditions"].as_array().into_iter().flatten();
    pod.metadata.deletion_timestamp.is_none()
        && conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

fn follow(pods: &Api<Pod>, mut version: String, seen: &Mutex<Seen>) {
    let parameters = WatchParams::default().timeout(WATCH_SECONDS);
    loop {
        let mut events = block_on(pods.watch(&parameters, &version)).unwrap().boxed();
        while let Some(event) = block_on(events.next()) {
            let (is_ready, pod) = match event.unwrap() {
                WatchEvent::Added(pod) | WatchEvent::Modified(pod) => (is_ready(&pod), pod),
                WatchEvent::Deleted(pod) => (false, pod),
                WatchEvent::Bookmark(bookmark) => {
                    version = bookmark.metadata.resource_version;
                    continue;
                }
                WatchEvent::Error(error) => panic!("{error}"),
            };
            if pod.name_any() == END {
                return;
            }
            seen.lock().unwrap().note(&pod, is_ready);
            version = pod.resource_version().unwrap();
        }
    }
}
