//! Pods that name a scheduler that does not run.

use std::collections::BTreeMap;

use crate::api::{self, DEFAULT_SCHEDULER};
use crate::model::{CollectSorted, PodKey, Str};
use crate::snapshot::{PodInfo, View};

/// Whether no scheduler seems to serve the name that a pending pod has. A scheduler that cannot
/// place a pod writes so into its status, and others have placed some pods.
pub fn is_unserved(view: &View<'_>, pod: &PodInfo) -> bool {
    let name = &pod.template.scheduler_name;
    let is_default = name.is_empty() || &**name == DEFAULT_SCHEDULER;
    let mut others = view.snapshot().pods();
    !is_default
        && pod.unscheduled.is_none()
        && !others.any(|(other, _)| other.template.scheduler_name == *name)
}

/// The pending pods that no scheduler serves, by the name that they have in `schedulerName`.
pub fn unserved(view: &View<'_>, pods: &[api::Pod]) -> BTreeMap<Str, Vec<PodKey>> {
    let mut by_name: BTreeMap<Str, Vec<PodInfo>> = BTreeMap::new();
    for pod in pods.iter().filter(|pod| pod.spec.node_name.is_empty()) {
        let pod = PodInfo::of_object(pod);
        if !pod.terminal {
            by_name.entry(pod.template.scheduler_name.clone()).or_default().push(pod);
        }
    }
    by_name.retain(|_, pods| pods.iter().all(|pod| pod.unscheduled.is_none()));
    by_name.retain(|_, pods| is_unserved(view, &pods[0]));
    let keys = |pods: Vec<PodInfo>| pods.into_iter().map(|pod| pod.key).collect();
    by_name.into_iter().map(|(name, pods)| (name, keys(pods))).collect_sorted()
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
            pending("e", DEFAULT_SCHEDULER).build(),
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
