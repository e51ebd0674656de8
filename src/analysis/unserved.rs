//! Pods that name a scheduler that does not run.
//!
//! A scheduler marks each new pod at once, with a node, a nomination or a condition. So a scheduler
//! seems absent if a pod has no such mark, and no newer pod with the same `schedulerName` has one.
//! Older pods prove only that the scheduler ran in the past.

use std::collections::BTreeMap;

use crate::api::{self, is_default_scheduler};
use crate::model::{PodKey, Str};
use crate::snapshot::{PodInfo, View};

/// The label that identifies a scheduler's own pods: its value is the scheduler's name.
const APPLICATION: &str = "app.kubernetes.io/name";

/// Whether this pod is pending, and the scheduler in its `schedulerName` does not seem to run.
/// kube-scheduler is always assumed to run.
pub(crate) fn is_unserved(view: &View<'_>, pod: &PodInfo) -> bool {
    let name = &pod.template.scheduler_name;
    expects_scheduler(pod)
        && !has_trace(view, pod)
        && !signs_of_life(view).any(|(other, time)| other == name && time >= pod.created)
}

/// Returns the pending pods whose scheduler does not seem to run, by their `schedulerName`.
pub(crate) fn unserved(view: &View<'_>, pods: &[api::Pod]) -> BTreeMap<Str, Vec<PodKey>> {
    let (handled, waiting): (Vec<PodInfo>, Vec<PodInfo>) = pods
        .iter()
        .filter(|pod| pod.spec.node_name.is_empty())
        .map(PodInfo::of_object)
        .filter(expects_scheduler)
        .partition(|pod| has_trace(view, pod));

    let mut last_seen: BTreeMap<&Str, u32> = BTreeMap::new();
    let handled = handled.iter().map(|pod| (&pod.template.scheduler_name, pod.created));
    for (name, time) in signs_of_life(view).chain(handled) {
        let last = last_seen.entry(name).or_default();
        *last = time.max(*last);
    }

    let mut by_name: BTreeMap<Str, Vec<PodKey>> = BTreeMap::new();
    for pod in waiting {
        let name = &pod.template.scheduler_name;
        if last_seen.get(name).is_none_or(|time| *time < pod.created) {
            by_name.entry(name.clone()).or_default().push(pod.key);
        }
    }
    by_name
}

/// Whether the pod is ready to be scheduled, and names a scheduler other than kube-scheduler.
fn expects_scheduler(pod: &PodInfo) -> bool {
    !is_default_scheduler(&pod.template.scheduler_name)
        && pod.node_name.is_empty()
        && !pod.terminal
        && !pod.terminating
        && pod.spec.scheduling_gates.is_empty()
}

/// Whether a scheduler has refused a pending pod, or is preparing its node or its volumes.
fn has_trace(view: &View<'_>, pod: &PodInfo) -> bool {
    let mut claims = view.snapshot().volumes.claims_of(pod).flatten();

    // A `SchedulingGated` condition does not count: the API server writes it, and it remains after
    // the gates are removed.
    pod.unscheduled.as_ref().is_some_and(|condition| &*condition.0 != "SchedulingGated")
        || !pod.nominated_node.is_empty()
        || claims.any(|claim| claim.selected_node.is_some() && !claim.bind_completed)
}

/// Returns names of schedulers, each with a time at which it is known to have run: the creation of
/// a pod that it has placed. A scheduler that has a ready pod of its own gets `u32::MAX`.
fn signs_of_life<'a>(view: &'a View<'_>) -> impl Iterator<Item = (&'a Str, u32)> {
    view.snapshot().pods().flat_map(|(pod, _)| {
        let running =
            if pod.unready || pod.terminating { None } else { pod.labels.get(APPLICATION) };
        let placed = (&pod.template.scheduler_name, pod.created);
        running.map(|name| (name, u32::MAX)).into_iter().chain([placed])
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::Snapshot;
    use crate::testing::pod;

    #[test]
    fn a_scheduler_that_has_placed_or_refused_a_pod_runs() {
        let pending = |name: &str, scheduler: &str| pod(name).scheduler_name(scheduler);
        let refused = pending("c", "refuses").with(|pod| {
            let condition =
                r#"{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}"#;
            pod.status.conditions.push(serde_json::from_str(condition).unwrap());
        });
        let pods = [
            pending("a", "misspelled").build(),
            pending("b", "places").build(),
            refused.build(),
            pending("d", "refuses").build(),
            pending("e", api::DEFAULT_SCHEDULER).build(),
            pending("on-gke", "gke.io/optimize-utilization-scheduler").build(),
        ];
        let mut snapshot = Snapshot::default();
        let placed = PodInfo::new(&pending("p", "places").on("n").build());
        snapshot.place(placed.into(), &"n".into());
        let found = unserved(&snapshot.view(), &pods);
        let names: Vec<&str> = found.keys().map(|name| &**name).collect();
        assert_eq!(names, ["misspelled"]);
        assert_eq!(found["misspelled"], [PodKey::new("default", "a")]);
    }
}
