//! A helper for tests of preemption, which runs a whole profile for one pod.

use crate::config::{Base, Profile, SchedulerConfiguration, resolve};
use crate::framework::{Framework, KnownEvictions, PostFiltered};
use crate::plugins::registry;
use crate::snapshot::{PodInfo, Snapshot};
use crate::testing::PodBuilder;

/// The result of preemption for a pod that fits on no node.
#[derive(Debug, PartialEq)]
pub(crate) struct Preempted {
    /// The nodes with the names of their victims, the best one first.
    pub candidates: Vec<(String, Vec<String>)>,
    pub message: String,
}

/// Runs the filters and preemption of a profile with this `base` for `pod`. `leaving` has the uids
/// of pods that are being evicted.
pub(crate) fn preempt(
    base: Base,
    pod: PodBuilder,
    snapshot: &Snapshot,
    leaving: &[&str],
) -> Preempted {
    let registry = registry();
    let profile = Profile { base: Some(base), ..Profile::default() };
    let file = SchedulerConfiguration { profiles: vec![profile], ..Default::default() };
    let configuration = resolve(&file, &registry.catalog()).unwrap();
    let framework = Framework::new(&configuration.profiles[0], &registry).unwrap();
    let pod = PodInfo::new(&pod.build());
    let view = snapshot.view();
    let filtered = framework.filter(&pod, &view).unwrap();
    assert_eq!(filtered.feasible, []);
    let leaving = leaving.iter().map(|uid| (*uid).into()).collect();
    let evictions = KnownEvictions { leaving, ..KnownEvictions::default() };
    let result = framework.post_filter(&pod, &view, &filtered.diagnosis, &evictions, 0);
    let result = result.unwrap().unwrap();
    let message = result.message().to_owned();
    let candidates = match result {
        PostFiltered::Found { candidates, .. } => candidates,
        _ => Vec::new(),
    };
    let candidates = candidates.into_iter().map(|candidate| {
        let node = snapshot.nodes().name(candidate.node).to_string();
        let victims = candidate.victims.iter().map(|victim| victim.key.name.to_string());
        (node, victims.collect())
    });
    Preempted { candidates: candidates.collect(), message }
}
