//! The copy of the cluster in which an upgrade is simulated. Pods that one drain has moved stay on
//! their new nodes for the next drain.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::platforms::Treatment;
use super::{Upgrade, UpgradeReport};
use crate::analysis::controllers::{has_successor, with_role_of};
use crate::analysis::drain::budgets::BudgetIndex;
use crate::analysis::drain::longhorn;
use crate::analysis::explain::renamed;
use crate::analysis::forecast::{Forecast, Scheduling};
use crate::api::{self, Change};
use crate::model::{Labels, PodKey, Str};
use crate::placement::{ClusterStanding, OperatorPods};
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, Snapshot, View};

/// The state of one simulated upgrade, which drains the nodes in one particular order.
pub(super) struct Rollout<'a> {
    pub upgrade: &'a Upgrade<'a>,
    /// The cluster before the upgrade. Its controllers provide the replacements for evicted pods.
    pub today: Scheduling<'a>,
    pub standing: &'a ClusterStanding<'a>,
    pub treatments: &'a BTreeMap<Str, Treatment>,
    pub seed: u64,
    /// The place of each budget among those of the question.
    budgets: BTreeMap<PodKey, usize>,
    pub operators: OperatorPods,
    pub cluster: Snapshot,
    /// The pods that wait for a node: those that were pending before the upgrade, and evicted pods,
    /// each as it was on its last node.
    pub absent: BTreeMap<PodKey, Arc<PodInfo>>,
    pub placements: usize,
    pub has_lacked_room: bool,
}

impl<'a> Rollout<'a> {
    pub(super) fn new(
        upgrade: &'a Upgrade<'a>,
        today: Scheduling<'a>,
        standing: &'a ClusterStanding<'a>,
        treatments: &'a BTreeMap<Str, Treatment>,
        seed: u64,
    ) -> Self {
        let cluster = upgrade.snapshot_of(upgrade.objects);
        // Pods that are pending already compete for each node that returns.
        let absent = pending(&cluster);
        let budgets = upgrade.question.budgets.unwrap_or_default().iter().map(api::Object::key);
        Self {
            upgrade,
            today,
            standing,
            treatments,
            seed,
            budgets: budgets.zip(0..).collect(),
            operators: OperatorPods::default(),
            cluster,
            absent,
            placements: 0,
            has_lacked_room: false,
        }
    }

    /// The budgets that select these pods. A drain asks no others, and an index of all for each
    /// node would be quadratic.
    pub(super) fn budgets_of<'p>(
        &self,
        view: &View<'_>,
        pods: impl Iterator<Item = &'p Arc<PodInfo>>,
    ) -> BudgetIndex<'a> {
        let keys = pods.flat_map(|pod| view.snapshot().budgets().selecting(pod).into_keys());
        let places = BTreeSet::from_iter(keys.filter_map(|key| self.budgets.get(key)));
        let all = self.upgrade.question.budgets.unwrap_or_default();
        BudgetIndex::new(places.into_iter().map(|place| &all[*place]), view)
    }

    /// Schedules the pods that have no node.
    pub(super) fn schedule_absent_pods(&mut self, report: &mut UpgradeReport) {
        if self.absent.is_empty() {
            return;
        }
        let view = &self.cluster.view();
        let domains = &self.today.topology.domains(view);
        let scheduling = Scheduling { view, domains, ..self.today };
        let forecast = place_pending(scheduling, &self.absent, self.seed);
        let doubt = |pod: &PodKey| Some((pod.to_string(), forecast.doubt_about(pod)?.clone()));
        report.unknown_returns.extend(self.absent.keys().filter_map(doubt));
        self.placements += forecast.placements();
        let (changes, _) = forecast.into_changes();
        self.apply(&changes);
    }

    pub(super) fn apply(&mut self, changes: &Overlay) {
        for uid in &changes.removed {
            let pod = self.cluster.pod(uid).filter(|pod| !belongs_to_node(pod)).cloned();
            let Some(pod) = pod else { continue };
            self.cluster.remove_pod(uid);
            if has_successor(&pod).is_ok() {
                self.write(&pod.key, &pod.labels, "");
                self.absent.insert(pod.key.clone(), pod);
            }
        }
        for (pod, node) in &changes.added {
            let Some(old) = self.absent.remove(&pod.key) else { continue };
            self.write(&old.key, &old.labels, &self.cluster.nodes().name(*node).clone());
        }
    }

    /// Adds the replacement of the pod `key` to the simulated cluster, on `node` and with these
    /// labels. An empty `node` makes it pending. Otherwise, it inherits the status that the old pod
    /// had before the upgrade, if that pod had a node.
    fn write(&mut self, key: &PodKey, labels: &Labels, node: &str) {
        let controllers = self.today.controllers;
        let Some((old, mut new)) = controllers.declared(key).zip(controllers.next_pod(key)) else {
            return;
        };
        new.metadata.labels = labels.clone();
        new.spec.node_name = node.into();
        if !node.is_empty() && !old.spec.node_name.is_empty() {
            new.status = old.status.clone();
        }
        self.cluster.apply(Change::upsert(new).into());
    }

    /// Swaps the role labels of two members after a switchover, so that later drains see it.
    pub(super) fn swap_roles(&mut self, [old, new]: &[Arc<PodInfo>; 2]) {
        let memberships = self.cluster.view().memberships(old);
        let Some(role) = memberships.iter().find_map(|it| it.definition.role.as_ref()) else {
            return;
        };
        for (pod, other) in [(old, new), (new, old)] {
            self.write(
                &pod.key,
                &with_role_of(&pod.labels, &other.labels, &role.key),
                &pod.node_name,
            );
        }
    }

    /// Adds a healthy copy of the node `old`, with copies of its per-node pods such as DaemonSet
    /// pods. Returns None, and adds nothing, if the input has no Node object for `old`.
    pub(super) fn add_successor(&mut self, old: NodeIndex) -> Option<()> {
        let api::Objects { nodes, csi_nodes, .. } = self.upgrade.objects;
        let name = self.cluster.nodes().name(old).clone();
        let new = Str::from(format!("{name} (new)"));
        let mut node = nodes.iter().find(|node| node.metadata.name == name)?.clone();
        node.metadata = renamed(&node.metadata, &new);
        reopen(&mut node);
        if let Some(drivers) = csi_nodes.iter().find(|it| it.metadata.name == name) {
            let drivers = api::CsiNode { metadata: node.metadata.clone(), ..drivers.clone() };
            self.cluster.apply(Change::upsert(drivers).into());
        }
        self.cluster.apply(Change::upsert(node).into());
        for pod in self.pods_on(old).iter().filter(|pod| belongs_to_node(pod)) {
            let uid = format!("{} (new)", pod.uid).into();
            let labels = match longhorn::is_instance_manager(pod) {
                true => longhorn::labels_on_new_node(),
                false => pod.labels.clone(),
            };
            self.cluster.place(Arc::new(PodInfo { uid, labels, ..PodInfo::clone(pod) }), &new);
        }
        Some(())
    }

    /// Deletes a drained node, and any pods that are on it again because they tolerate its cordon.
    pub(super) fn remove(&mut self, node: NodeIndex) {
        let pods = self.pods_on(node);
        self.apply(&Overlay::without(&pods));
        pods.iter().for_each(|pod| _ = self.cluster.remove_pod(&pod.uid));
        self.cluster.remove_node(&self.cluster.nodes().name(node).clone());
    }

    pub(super) fn pods_on(&self, node: NodeIndex) -> Vec<Arc<PodInfo>> {
        self.cluster.view().pods_on(node).cloned().collect()
    }
}

/// The pods that wait for a scheduler.
pub(super) fn pending(cluster: &Snapshot) -> BTreeMap<PodKey, Arc<PodInfo>> {
    let pending = cluster.all_pods().filter(|pod| {
        pod.node_name.is_empty()
            && pod.spec.scheduling_gates.is_empty()
            && has_successor(pod).is_ok()
    });
    pending.map(|pod| (pod.key.clone(), pod.clone())).collect()
}

/// Schedules pods that have no node. Pods that Quorate schedules and that have
/// PersistentVolumeClaims go first, because Quorate reserves room for them on their old nodes.
pub(super) fn place_pending<'s>(
    scheduling: Scheduling<'s>,
    pods: &BTreeMap<PodKey, Arc<PodInfo>>,
    seed: u64,
) -> Forecast<'s> {
    let mut forecast = scheduling.forecast(&NodeSet::default(), seed);
    pods.values().for_each(|pod| forecast.remove(pod));
    let has_hold = |pod: &PodInfo| pod.has_claims() && scheduling.schedulers.is_quorate(pod);
    for is_first in [true, false] {
        let due = pods.values().filter(|pod| has_hold(pod) == is_first);
        due.for_each(|pod| _ = forecast.recreate(pod));
        while forecast.wait().is_some() {}
    }
    forecast
}

/// Makes a node ready and schedulable.
pub(super) fn reopen(node: &mut api::Node) {
    node.spec.unschedulable = false;
    node.spec.taints.retain(|taint| !taint.is_passing());
    node.status.conditions.clear();
}

/// Whether a pod exists once per node and comes back with that node, as a DaemonSet's pod does.
/// This includes OpenShift's guard pods, which its operators create again.
pub(super) fn belongs_to_node(pod: &PodInfo) -> bool {
    let is_guard = pod.key.namespace.starts_with("openshift-")
        && pod.labels.get("app").is_some_and(|it| it == "guard");
    is_guard || pod.is_of("DaemonSet") || pod.is_of("Node") || longhorn::is_instance_manager(pod)
}
