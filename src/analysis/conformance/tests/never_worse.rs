//! Tests that the profile `database` finds a node for a pod whenever the profile `parity` does.

use std::fs;
use std::path::Path;
use std::thread;

use super::recorded;
use crate::analysis::conformance::case::Case;
use crate::analysis::conformance::functions::TOPICS;
use crate::api::decode::{Format, decode, from_json};
use crate::config::{Base, Profile, SchedulerConfiguration, resolve};
use crate::framework::Framework;
use crate::groups::built_in_catalogue;
use crate::plugins::registry;
use crate::snapshot::{PodInfo, Snapshot};
use crate::testing::{one_in, random_cluster};

struct Profiles {
    parity: Framework,
    database: Framework,
}

impl Profiles {
    fn new() -> Self {
        let framework = |base| {
            let registry = registry();
            let profile = Profile { base: Some(base), ..Profile::default() };
            let written = SchedulerConfiguration { profiles: vec![profile], ..Default::default() };
            let configuration = resolve(&written, &registry.catalog()).unwrap();
            Framework::new(&configuration.profiles[0], &registry).unwrap()
        };
        Self { parity: framework(Base::Parity), database: framework(Base::Database) }
    }

    /// Asserts that the profiles `database` and `parity` both find a node for the pod, or both find
    /// none. Returns a node that `database` allows. The argument `parity` is a counter, which grows
    /// by the number of nodes that the profile `parity` allows.
    fn check(&self, pod: &PodInfo, snapshot: &Snapshot, parity: &mut usize) -> Option<String> {
        let view = snapshot.view();
        // An error in the filters counts as no feasible node, for both profiles.
        let feasible = |framework: &Framework| {
            framework.filter(pod, &view).map(|filtered| filtered.feasible).unwrap_or_default()
        };
        let theirs = feasible(&self.parity);
        let ours = feasible(&self.database);
        assert_eq!(ours.is_empty(), theirs.is_empty(), "{}: {theirs:?}", pod.key);
        *parity += theirs.len();
        ours.first().map(|node| view.nodes().name(*node).to_string())
    }
}

#[test]
#[ignore = "needs many seeds"]
fn in_all_recorded_decisions() {
    let sample = one_in(7);
    let profiles = Profiles::new();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/conformance");
    let files = fs::read_dir(folder).unwrap().map(|file| file.unwrap().file_name());
    let topics =
        files.filter_map(|file| file.to_str()?.strip_suffix(".jsonl.gz").map(String::from));
    let topics: Vec<String> = topics.filter(|topic| !TOPICS.contains(&topic.as_str())).collect();
    let check = |topic: &str| {
        let mut nodes = 0;
        for line in sample.of(recorded(topic)) {
            let case: Case = from_json(&line.to_string()).unwrap();
            let mut snapshot = case.objects.snapshot();
            snapshot.set_presets(Some(built_in_catalogue()));
            let pods: Vec<_> = case.pending.iter().map(|one| PodInfo::new(&one.pod)).collect();
            pods.iter().for_each(|pod| snapshot.set_waiting(&pod.clone().into()));
            pods.iter().for_each(|pod| _ = profiles.check(pod, &snapshot, &mut nodes));
        }
        nodes
    };
    let nodes: usize = thread::scope(|scope| {
        let running: Vec<_> = topics.iter().map(|topic| scope.spawn(|| check(topic))).collect();
        running.into_iter().map(|topic| topic.join().unwrap()).sum()
    });
    assert!(nodes > sample.share(10_000), "{nodes}");
}

#[test]
#[ignore = "needs many seeds"]
fn in_random_clusters_with_databases() {
    let sample = one_in(7);
    let profiles = Profiles::new();
    let mut nodes = 0;
    for seed in sample.of(0..500) {
        let objects = decode(&random_cluster(seed).to_string(), Format::Json).unwrap();
        let mut snapshot = Snapshot::from_objects(&objects, Some(built_in_catalogue()));
        for pod in objects.pods.iter().filter(|pod| pod.spec.node_name.is_empty()) {
            let pod = PodInfo::new(pod);
            if let Some(node) = profiles.check(&pod, &snapshot, &mut nodes) {
                snapshot.unset_waiting(&pod);
                snapshot.place(pod.into(), &node.into());
            }
        }
    }
    assert!(nodes > sample.share(10_000), "{nodes}");
}
