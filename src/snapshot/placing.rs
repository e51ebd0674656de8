//! Puts pods on nodes and takes them off, and keeps all sums and indexes up to date.

use std::sync::Arc;

use super::pods::PlacedPod;
use super::{NodeIndex, PodInfo, Snapshot};
use crate::model::Str;

impl Snapshot {
    /// Puts a pod on a node. It replaces any placed pod with the same uid.
    pub(crate) fn place(&mut self, pod: Arc<PodInfo>, node_name: &Str) {
        let pod = self.as_counted_on(pod, node_name);
        let placed = self.pods.get(&pod.uid).filter(|old| self.nodes.name(old.node) == node_name);
        if let Some(node) = placed.filter(|old| count_alike(&old.pod, &pod)).map(|old| old.node) {
            return self.update_in_place(pod, node);
        }

        self.remove_pod(&pod.uid);
        // A node that is not known yet has no labels, so the cached topology stays valid.
        let node = self.nodes.place_of(node_name);
        if !self.nodes.columns.add(node, &pod.template.usage) {
            self.nodes.inexact.insert(node);
        }
        self.count(&pod, node, true);
        self.join_groups(&pod, node);
        let place = self.pods.insert(pod.clone(), node);
        self.nodes.pods[node.index()].insert(place);
        self.note_orphan(&pod);
    }

    /// Takes a pod off its node, and returns the pod. Returns None if it was on no node.
    pub(crate) fn remove_pod(&mut self, uid: &str) -> Option<Arc<PodInfo>> {
        let (place, PlacedPod { pod, node }) = self.pods.remove(uid)?;
        self.nodes.pods[node.index()].remove(&place);
        let exact = self.nodes.columns.subtract(node, &pod.template.usage);
        if !exact || self.nodes.inexact.contains(node) {
            self.sum_anew(node);
        }
        self.count(&pod, node, false);
        self.leave_groups(&pod, node);
        self.nodes.release_if_empty(node);
        self.note_orphan(&pod);
        Some(pod)
    }

    /// Replaces a pod, and recomputes only its groups, but not the sums and indexes. This is enough
    /// for most updates, which change only the status.
    fn update_in_place(&mut self, pod: Arc<PodInfo>, node: NodeIndex) {
        if let Some(old) = self.pods.replace(pod.clone()) {
            self.leave_groups(&old, node);
            self.join_groups(&pod, node);
        }
    }

    fn join_groups(&mut self, pod: &Arc<PodInfo>, node: NodeIndex) {
        if self.groups.catalogue().is_some() {
            let labels = self.namespace_labels(&pod.key.namespace);
            self.groups.place(pod, node, &labels);
        }
        self.pod_groups.place(pod);
    }

    fn leave_groups(&mut self, pod: &PodInfo, node: NodeIndex) {
        self.groups.remove(pod, node);
        self.pod_groups.remove(pod);
    }

    fn count(&mut self, pod: &PodInfo, node: NodeIndex, comes: bool) {
        self.touched.insert(node);
        self.matches.get_mut().update(pod, &self.namespaces, node, comes);
        self.priorities.count(pod.template.priority, node, comes);
        if comes {
            self.terms.add(&pod.template.terms, node);
        } else {
            self.terms.remove(&pod.template.terms, node);
        }
        let name = self.nodes.name(node).clone();
        self.volumes.count(pod, (node, &name), comes);
        for port in &pod.template.host_ports {
            let holders = self.ports.entry((port.protocol.clone(), port.port)).or_default();
            if comes {
                holders.push((node, port.ip.clone()));
            } else if let Some(at) = holders.iter().position(|(n, ip)| *n == node && *ip == port.ip)
            {
                holders.swap_remove(at);
            }
        }
        if !comes && !pod.template.host_ports.is_empty() {
            self.ports.retain(|_, holders| !holders.is_empty());
        }
    }

    /// Adds the requests of all placed pods to the columns from position `first` on. These columns
    /// are for resources that no node offered before.
    pub(super) fn count_resources_from(&mut self, first: usize) {
        if self.nodes.columns.resources_len() == first {
            return;
        }
        for PlacedPod { pod, node } in self.pods.iter() {
            if !self.nodes.columns.add_from(first, *node, &pod.template.usage) {
                self.nodes.inexact.insert(*node);
            }
        }
    }

    /// Recomputes the sums of a node from its pods, after one of the sums has overflowed.
    fn sum_anew(&mut self, node: NodeIndex) {
        self.nodes.columns.clear_requested(node);
        let mut exact = true;
        for place in &self.nodes.pods[node.index()] {
            if let Some(placed) = self.pods.at(*place) {
                exact &= self.nodes.columns.add(node, &placed.pod.template.usage);
            }
        }
        if exact {
            self.nodes.inexact.remove(node);
        } else {
            self.nodes.inexact.insert(node);
        }
    }
}

/// Whether two versions of a pod are equal in all fields that the resource sums,
/// [`Snapshot::count`] and the pod indexes depend on.
fn count_alike(old: &PodInfo, new: &PodInfo) -> bool {
    old.key == new.key
        && old.labels == new.labels
        && old.terminating == new.terminating
        && old.volumes == new.volumes
        && old.template.owner == new.template.owner
        && old.template.priority == new.template.priority
        && old.template.usage == new.template.usage
        && old.template.terms == new.template.terms
        && old.template.host_ports == new.template.host_ports
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api;
    use crate::model::PodKey;
    use crate::snapshot::{NodeInfo, ResourceId};
    use crate::testing::{PodBuilder, node, pod};

    fn first() -> PodBuilder {
        pod("a").uid("a").labels(&[("app", "one")]).requests(&[("cpu", "1")]).on("n1")
    }

    fn place(cluster: &mut Snapshot, pod: &api::Pod) {
        cluster.place(Arc::new(PodInfo::new(pod)), &pod.spec.node_name);
    }

    /// Describes the indexes and sums that the pod `a` affects, so that two snapshots can be
    /// compared.
    fn counts(cluster: &Snapshot) -> String {
        let labelled = cluster.pods.labelled(&"app".into(), &"two".into()).is_some();
        let owned = cluster.pods.owned_by(&cluster.pod("a").map(owner_uid).unwrap()).count();
        let cpu = cluster.nodes.columns().requested(ResourceId::CPU);
        let claims = cluster.view().claim_users(&PodKey::new("default", "data"));
        format!("{:?}", (labelled, owned, cpu, claims, &cluster.ports, &cluster.priorities))
    }

    fn owner_uid(pod: &Arc<PodInfo>) -> Str {
        pod.template.owner.as_ref().map(|owner| owner.uid.clone()).unwrap_or_default()
    }

    #[test]
    fn an_updated_pod_counts_as_if_it_had_always_been_so() {
        let updates = [
            first().with(|pod| pod.status.phase = "Pending".into()),
            first().on("n2"),
            first().labels(&[("app", "two")]),
            first().requests(&[("cpu", "2")]),
            first().owner("StatefulSet", "db"),
            first().priority(7),
            first().claim("data"),
        ];
        for update in updates.map(PodBuilder::build) {
            let [mut updated, mut fresh] = [(); 2].map(|()| Snapshot::default());
            for cluster in [&mut updated, &mut fresh] {
                cluster.set_node(NodeInfo::new(&node("n1").build()));
                cluster.set_node(NodeInfo::new(&node("n2").build()));
            }
            place(&mut updated, &first().build());
            place(&mut updated, &update);
            place(&mut fresh, &update);

            assert_eq!(updated.pod("a"), fresh.pod("a"));
            assert_eq!(counts(&updated), counts(&fresh), "{update:?}");
        }
    }
}
