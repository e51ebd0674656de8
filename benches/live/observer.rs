//! Observes bindings with a watch, counts events, and runs the provisioner.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use futures::TryStreamExt;
use http::{HeaderValue, header};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{ListParams, WatchParams};
use kube::core::{PartialObjectMeta, Request, WatchEvent};
use kube::{Api, Client, ResourceExt};
use serde::Deserialize;
use tokio::runtime::Runtime;

use crate::ceiling::{HOLD_NAMESPACE, connect};
use crate::control_plane::Process;
use crate::load::NAMESPACE;
use crate::provisioner;

/// If there is no binding for this long, the program has stopped working.
const STALLED_AFTER: Duration = Duration::from_secs(60);
/// How often events are counted after all pods are bound.
const COUNT_EVERY: Duration = Duration::from_millis(50);
/// If there is no new event for this long, no more will come. kube-scheduler drops events under
/// load.
const EVENTS_QUIET: Duration = Duration::from_secs(3);
/// Only names are requested. The measured programs do not do this, so they cannot benefit from the
/// cache of the API server.
const NAMES_ONLY: &str = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1";

/// Observes one measurement.
pub struct Observer {
    runtime: Runtime,
    client: Client,
    binds: Receiver<(String, Instant)>,
    /// When the first claim got a node.
    first_order: Arc<OnceLock<Instant>>,
    /// When the first hold was created.
    first_hold: Arc<OnceLock<Instant>>,
}

/// When the first hold, selected node or binding was seen, and when each pod was bound.
#[derive(Clone, Debug)]
pub struct Binds {
    pub first: Instant,
    pub last: Instant,
    pub of_pod: BTreeMap<String, Instant>,
}

/// The final number of events, and when the last one was counted.
#[derive(Clone, Copy, Debug)]
pub struct Events {
    pub count: u32,
    pub last: Instant,
}

#[derive(Deserialize)]
struct Counted {
    metadata: CountedMeta,
    #[serde(default)]
    items: Vec<serde::de::IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CountedMeta {
    #[serde(default)]
    remaining_item_count: u32,
}

impl Observer {
    /// Starts to watch for pods that are bound after this version.
    pub fn start(kubeconfig: &Path, version: String) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let client = runtime.block_on(connect(kubeconfig));
        let (seen, binds) = channel();
        let first_order = Arc::default();
        let first_hold = Arc::default();
        runtime.spawn(await_hold(client.clone(), version.clone(), Arc::clone(&first_hold)));
        runtime.spawn(watch(client.clone(), version, seen));
        runtime.spawn(provisioner::run(client.clone(), Arc::clone(&first_order)));
        Self { runtime, client, binds, first_order, first_hold }
    }

    pub fn has_seen_hold(&self) -> bool {
        self.first_hold.get().is_some()
    }

    /// Waits until this many pods are bound.
    pub fn binds(&self, count: u32, process: &mut Process) -> Binds {
        let mut seen = Vec::new();
        while seen.len() < count as usize {
            match self.binds.recv_timeout(STALLED_AFTER) {
                Ok(bind) => seen.push(bind),
                Err(_) => panic!(
                    "{} of {count} pods are bound and no more come; the process: {:?}",
                    seen.len(),
                    process.exit_status()
                ),
            }
        }
        let first =
            [&self.first_hold, &self.first_order].into_iter().filter_map(|first| first.get());
        let first = first.copied().fold(seen[0].1, Instant::min);
        Binds { first, last: seen[seen.len() - 1].1, of_pod: seen.into_iter().collect() }
    }

    /// Waits until there are this many events, or until no more come.
    pub fn events(&self, count: u32) -> Events {
        let mut events = Events { count: 0, last: Instant::now() };
        loop {
            let now = Instant::now();
            let found = self.runtime.block_on(count_events(&self.client));
            if found > events.count {
                events = Events { count: found, last: now };
            }
            if events.count >= count || now - events.last > EVENTS_QUIET {
                return events;
            }
            std::thread::sleep(COUNT_EVERY);
        }
    }
}

/// Reports the time of each binding. The watch shows a pod when it gets a node.
async fn watch(client: Client, version: String, seen: Sender<(String, Instant)>) {
    let parameters = WatchParams::default().fields("spec.nodeName!=");
    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods");
    let mut request = Request::new(path).watch(&parameters, &version).unwrap();
    request.headers_mut().insert(header::ACCEPT, HeaderValue::from_static(NAMES_ONLY));
    let events = client.request_events::<PartialObjectMeta<Pod>>(request).await.unwrap();
    let mut events = std::pin::pin!(events);
    while let Some(event) = events.try_next().await.unwrap() {
        if let WatchEvent::Added(pod) = event
            && seen.send((pod.name_any(), Instant::now())).is_err()
        {
            return;
        }
    }
}

/// Notes when the first hold is created. The watch then ends, so it costs the API server nothing.
async fn await_hold(client: Client, version: String, first: Arc<OnceLock<Instant>>) {
    let holds = Api::<Pod>::namespaced(client, HOLD_NAMESPACE);
    let events = holds.watch(&WatchParams::default(), &version).await.unwrap();
    let mut events = std::pin::pin!(events);
    while let Some(event) = events.try_next().await.unwrap() {
        if matches!(event, WatchEvent::Added(_)) {
            first.get_or_init(Instant::now);
            return;
        }
    }
}

/// Reads one event and the number of remaining ones.
async fn count_events(client: &Client) -> u32 {
    let path = format!("/apis/events.k8s.io/v1/namespaces/{NAMESPACE}/events");
    let request = Request::new(path).list(&ListParams::default().limit(1)).unwrap();
    let counted: Counted = client.request(request).await.unwrap();
    counted.metadata.remaining_item_count + u32::try_from(counted.items.len()).unwrap()
}
