//! Places new pods as badly as their schedulers may. A verdict on manifests then does not depend on
//! luck, or on the names of the pods.

use std::cmp::Reverse;

use crate::api::{Change, Pod};
use crate::framework::unsupported_field;
use crate::moves::Schedulers;
use crate::placement::{FailureDomains, Topology};
use crate::snapshot::{NodeIndex, PodInfo, Snapshot, View};
use crate::waiting::Question;

/// Assigns nodes to the pending pods in `pods`, in order. Pods that are gated, are not supported,
/// or fit nowhere stay pending. If its scheduler rates several nodes equally, a member gets the one
/// that is closest to the other members.
pub(crate) fn place_worst_case(
    schedulers: Schedulers<'_>,
    topology: &Topology,
    cluster: &mut Snapshot,
    pods: &mut [Pod],
) {
    let domains = FailureDomains::of(&cluster.view(), topology);
    let mut working = cluster.nodes().present().clone();
    working.difference_with(cluster.nodes().not_ready());
    let is_due = |pod: &&mut Pod| {
        pod.spec.node_name.is_empty()
            && pod.spec.scheduling_gates.is_empty()
            && unsupported_field(&pod.spec).is_none()
    };

    // Make two passes, because a pod with a pod affinity may fit only after a later pod is placed.
    for _ in 0..2 {
        for object in pods.iter_mut().filter(is_due) {
            let pod = PodInfo::of_object(object);
            let view = cluster.view();
            let question = Question::new(schedulers.of(&pod), &view, &domains, &pod);
            let landing =
                question.landing(&working, &mut |nodes| closest(&view, &domains, &pod, nodes));
            let Ok(landing) = landing else { continue };

            object.spec.node_name = view.nodes().name(landing.node).clone();
            landing.victims.iter().for_each(|victim| _ = cluster.remove_pod(&victim.uid));
            cluster.apply(Change::upsert(object.clone()).into());
            cluster.find_groups();
        }
    }
}

/// Returns the node whose domains contain the most other members. Wider levels are compared first.
fn closest(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
    nodes: &[NodeIndex],
) -> Option<NodeIndex> {
    let memberships = view.memberships(pod);
    let groups: Vec<_> = memberships.iter().map(|membership| view.group(&membership.key)).collect();
    let others = || groups.iter().flat_map(|group| group.voters());
    nodes.iter().copied().min_by_key(|node| {
        let shared = domains.levels.iter().map(|level| {
            others().filter(|other| level.domain(other.node) == level.domain(*node)).count()
        });
        (Reverse(shared.collect::<Vec<_>>()), view.nodes().name(*node))
    })
}
