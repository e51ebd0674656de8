//! Creates pods while a scenario causes faults.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::Pod;

use super::stage::pods;
use crate::control_plane::Cluster;

/// Creates pods at a constant rate until it is stopped, also while the API server is down.
pub struct Stream {
    enough: Arc<AtomicBool>,
    thread: JoinHandle<u32>,
}

impl Stream {
    pub fn start(cluster: &Cluster, per_second: u32, cpu: &'static str) -> Self {
        let enough = Arc::new(AtomicBool::new(false));
        let cluster = cluster.clone();
        let ended = enough.clone();
        let pause = Duration::from_secs(1) / per_second;
        let thread = thread::spawn(move || {
            let mut created = 0;
            let mut next = Instant::now();
            while !ended.load(Ordering::Relaxed) {
                let pod = &pods("p", created..created + 1, cpu)[0];
                if is_created(&cluster, pod) {
                    created += 1;
                }
                next = (next + pause).max(Instant::now() - pause * 10);
                thread::sleep(next.saturating_duration_since(Instant::now()));
            }
            created
        });
        Self { enough, thread }
    }

    /// Stops creating pods. Returns the number of created pods.
    pub fn end(self) -> u32 {
        self.enough.store(true, Ordering::Relaxed);
        self.thread.join().unwrap()
    }
}

/// Whether the pod exists. If an answer was lost, it may already have existed.
fn is_created(cluster: &Cluster, pod: &Pod) -> bool {
    match cluster.try_create(pod) {
        Ok(_) => true,
        Err(kube::Error::Api(status)) => status.is_already_exists(),
        Err(_) => {
            thread::sleep(Duration::from_millis(100));
            false
        }
    }
}
