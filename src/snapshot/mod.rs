//! The state of a cluster, in the form that plugins and reports read.
//!
//! Going through all pods and nodes for each decision would be too slow in a large cluster. So each
//! node has an index, and its properties are stored in *columns*: arrays with one entry for each
//! node. Counts, such as the pods that match a selector, are updated with each change.
//!
//! Preemption and forecasts ask what would happen if some pods moved. They need no copy for that: a
//! [`View`] combines the snapshot with an [`Overlay`] of hypothetical changes.

mod admission_rules;
mod allowance;
mod apply;
mod budgets;
mod columns;
pub(crate) mod container_sizes;
mod declarations;
mod drivers;
mod extenders;
pub(crate) mod groups;
mod identity;
mod in_tree;
mod joining;
mod matches;
mod mobility;
mod node_info;
mod node_pools;
mod node_set;
mod node_table;
mod node_times;
mod nominations;
mod orphans;
mod overlay;
mod owners;
mod per_node;
mod placing;
mod pod_groups;
pub(crate) mod pod_index;
mod pod_info;
mod pod_volumes;
mod pods;
mod policies;
mod priorities;
mod release;
mod returning;
mod rollout;
mod selection;
mod start_failure;
mod successors;
mod term_index;
mod terms;
mod topology;
mod view;
pub(crate) mod volumes;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

pub(crate) use allowance::Allowance;
pub(crate) use apply::{Applied, Replaced};
pub(crate) use budgets::{Budget, Budgets};
pub(crate) use columns::{Columns, ResourceId};
pub(crate) use extenders::{ExtenderAnswer, Extenders};
pub(crate) use groups::{
    AbsentMembers, CREATED_TOGETHER, Consensus, Groups, Overruled, SetUp, SizeSource,
};
pub use groups::{Group, Member};
pub(crate) use identity::{Identity, SetOwner};
pub(crate) use matches::{NodeCounts, PodCount, PodQuery};
pub(crate) use mobility::{Mobility, replicates};
pub use node_info::NodeInfo;
pub use node_set::{NodeIndex, NodeSet};
pub(crate) use node_table::NodeTable;
pub(crate) use node_times::NODE_START_MAX;
pub use overlay::Overlay;
pub(crate) use owners::{MapSelector, Owners};
pub(crate) use per_node::PerNode;
pub(crate) use pod_groups::{GANG_PODS_MAX, Gang, PodGroups};
pub use pod_info::PodInfo;
pub(crate) use pod_info::{DISRUPTION_TARGET, HostPort, PREEMPTION_BY_SCHEDULER, Template};
pub(crate) use policies::Policies;
pub(crate) use returning::Returning;
pub(crate) use successors::VPA_UPDATES;
pub(crate) use term_index::{Carriers, TermKind};
pub(crate) use terms::{AffinityTerm, NamespaceScope, Namespaces, WeightedTerm};
pub(crate) use topology::{Domain, DomainSums, TopologyColumn};
pub(crate) use view::Disrupted;
pub use view::{NodeRef, View};
pub(crate) use volumes::{ClaimDecision, PodVolume, Volumes, VolumesView};

use self::matches::MatchCounts;
use self::pods::{PlacedPod, PodSlots, Pods};
use self::term_index::TermIndex;
use crate::api;
use crate::api::creation::REVISION;
use crate::groups::Catalogue;
use crate::model::{Labels, PodKey, Str};

/// A cluster, as far as placement depends on it.
///
/// Lookups of topology and of matching pods are cached. The caches are in a `RefCell`, so that
/// readers need only a shared reference.
#[derive(Debug, Default)]
pub struct Snapshot {
    /// The current time, or that of the dump. Timestamps in objects are compared with it.
    pub(crate) time: jiff::Timestamp,
    nodes: NodeTable,
    node_times: FxHashMap<Str, node_times::NodeTimes>,
    nodes_since_1_38: FxHashSet<Str>,
    /// For a cluster that was read from a dump: the node on which room is held for each restarting
    /// member.
    old_nodes: BTreeMap<PodKey, Str>,
    pods: Pods,
    terms: TermIndex,
    priorities: priorities::Priorities,
    namespaces: Namespaces,
    terminating_namespaces: BTreeSet<Str>,
    pub(crate) owners: Owners,
    /// The revisions and the update strategy of each StatefulSet, by its namespace and name.
    rollouts: BTreeMap<PodKey, rollout::Rollout>,
    groups: Groups,
    policies: Policies,
    budgets: Budgets,
    pod_groups: PodGroups,
    #[doc(hidden)]
    pub volumes: Volumes,
    pub(crate) extenders: Extenders,
    pub(crate) node_pools: node_pools::NodePools,
    pub(crate) admission: admission_rules::AdmissionRules,
    /// The kinds that the API server has refused to list, such as `statefulsets.apps`.
    pub(crate) forbidden: Vec<Str>,
    /// The uids of the pods and custom resources that come from manifests. If there are any,
    /// reports show only the groups of these pods.
    pub(crate) rendered: BTreeSet<Str>,
    /// The PriorityClasses in a dump. No watch shows them.
    pub(crate) priority_classes: Vec<api::PriorityClass>,
    /// The StorageClasses that are marked as the default.
    default_classes: Vec<api::StorageClass>,
    /// What is not known about the cluster because the input files of a command do not show it.
    pub(crate) gaps: api::decode::InputGaps,
    /// If set, reports show only these databases. Each name has the form `NAMESPACE/NAME`.
    pub(crate) selected: Option<BTreeSet<String>>,
    topology: RefCell<TopologyCache>,
    /// Cached results of `topology_path`, by the list of label keys.
    paths: RefCell<FxHashMap<Vec<Str>, Arc<TopologyColumn>>>,
    matches: RefCell<MatchCounts>,
    /// The pending pods that are nominated for each node, by the node's name.
    nominated: BTreeMap<Str, BTreeMap<Str, Arc<PodInfo>>>,
    /// The names of these nodes, by the uid of the pod.
    nominations: BTreeMap<Str, BTreeSet<Str>>,
    /// The nodes whose pods or nominations have changed since a caller last took this set.
    touched: NodeSet,
    /// The pods that wait for a node, by their controller.
    waiting: BTreeMap<Manager, BTreeMap<Str, Arc<PodInfo>>>,
    waiting_by_uid: FxHashMap<Str, Arc<PodInfo>>,
    /// The volumes that a GitOps tool manages. The tool would undo a patch to them. The daemon
    /// leaves this map empty.
    pub(crate) gitops_volumes: BTreeMap<Str, api::gitops::GitOps>,
    /// For each protocol and host port in use, the nodes and host IPs on which it is taken.
    ports: FxHashMap<(Str, i32), Vec<(NodeIndex, Str)>>,
}

/// How many topology columns are cached before the cache is cleared. Pods can name any label as a
/// topology key, so memory needs a limit. 64 is a judgement, far above the handful in normal use.
const TOPOLOGY_KEYS_MAX: usize = 64;

/// Cached lookups about nodes. They are dropped when a node is added, removed or relabelled.
#[derive(Debug, Default)]
struct TopologyCache {
    columns: FxHashMap<Str, Arc<TopologyColumn>>,
    /// The label keys that at least one node has, computed on first use. A lookup of any other key
    /// gets one shared, empty topology column.
    keys: Option<FxHashSet<Str>>,
    nowhere: Arc<TopologyColumn>,
    /// The nodes that lack each CSI driver. They are cached until a CSINode changes.
    without_driver: FxHashMap<Str, NodeSet>,
    /// How many more volumes each node can attach. It is brought up to date when it is read.
    headroom: Vec<f32>,
    /// For each storage class, which storage the nodes can reach.
    storage: FxHashMap<Str, Arc<volumes::Reach>>,
}

impl Snapshot {
    /// Whether the pods of manifests were placed on made-up example nodes. It is then unknown which
    /// host has a primary, and reports should not name hosts.
    pub(crate) fn has_example_nodes(&self) -> bool {
        self.gaps.has_example_nodes && !self.rendered.is_empty()
    }

    #[doc(hidden)]
    pub fn nodes(&self) -> &NodeTable {
        &self.nodes
    }

    /// Adds or updates a node. Returns its previous version, if any.
    pub(crate) fn set_node(&mut self, node: NodeInfo) -> Option<Arc<NodeInfo>> {
        let place = self.nodes.place_of(&node.name);
        let labels = node.labels.clone();
        let resources = self.nodes.columns.resources_len();
        let old = self.nodes.set(place, node);
        self.count_resources_from(resources);
        if old.as_ref().is_none_or(|old| old.labels != labels) {
            self.forget_topology();
        }
        old
    }

    /// Returns the node with this name, unless the API server does not show it.
    #[doc(hidden)]
    pub fn node(&self, name: &str) -> Option<&NodeInfo> {
        self.nodes.find_present(name).map(|node| self.nodes.info(node))
    }

    /// Removes a node. Its pods stay in the snapshot until they are deleted too.
    pub(crate) fn remove_node(&mut self, name: &str) -> Option<Arc<NodeInfo>> {
        self.node_times.remove(name);
        self.nodes_since_1_38.remove(name);
        let old = self.nodes.unset(self.nodes.find(name)?);
        self.forget_topology();
        old
    }

    /// The pod with this uid, if it is bound to a node or assumed on one.
    #[doc(hidden)]
    pub fn pod(&self, uid: &str) -> Option<&Arc<PodInfo>> {
        self.pods.get(uid).map(|placed| &placed.pod)
    }

    /// The node on which the pod with this uid is bound or assumed.
    pub(crate) fn node_of(&self, uid: &str) -> Option<NodeIndex> {
        self.pods.get(uid).map(|placed| placed.node)
    }

    /// How many pods are bound to nodes or assumed on them.
    pub(crate) fn pods_len(&self) -> usize {
        self.pods.len()
    }

    /// All bound or assumed pods with their nodes, in no particular order.
    #[doc(hidden)]
    pub fn pods(&self) -> impl Iterator<Item = (&Arc<PodInfo>, NodeIndex)> {
        self.pods.iter().map(|placed| (&placed.pod, placed.node))
    }

    pub(crate) fn set_namespace(&mut self, namespace: &api::Namespace) {
        let meta = &namespace.metadata;
        match meta.deletion_timestamp {
            Some(_) => self.terminating_namespaces.insert(meta.name.clone()),
            None => self.terminating_namespaces.remove(&meta.name),
        };
        self.admission.set_namespace(&meta.name, Some(meta));
        let old = self.namespaces.insert(meta.name.clone(), meta.labels.clone());
        if old.as_ref() != Some(&meta.labels) {
            self.matches.get_mut().forget_namespaces();
            if self.groups.catalogue().is_some_and(Catalogue::reads_namespace_labels) {
                self.set_catalogue(self.groups.catalogue().cloned());
            }
        }
    }

    /// Whether a namespace is being deleted, so that no pod can be created in it.
    pub(crate) fn is_terminating(&self, namespace: &str) -> bool {
        self.terminating_namespaces.contains(namespace)
    }

    pub(crate) fn remove_namespace(&mut self, name: &str) {
        self.terminating_namespaces.remove(name);
        self.admission.set_namespace(name, None);
        if self.namespaces.remove(name).is_some() {
            self.matches.get_mut().forget_namespaces();
        }
    }

    /// The replica groups.
    #[doc(hidden)]
    pub fn groups(&self) -> &Groups {
        &self.groups
    }

    /// The policies of the cluster.
    #[doc(hidden)]
    pub fn policies(&self) -> &Policies {
        &self.policies
    }

    /// The PodDisruptionBudgets.
    #[doc(hidden)]
    pub fn budgets(&self) -> &Budgets {
        &self.budgets
    }

    /// Sets the presets that, together with the cluster's policies, assign pods to databases, and
    /// recomputes the groups. With None, no groups are computed, but any existing ones are kept.
    pub(crate) fn set_presets(&mut self, presets: Option<Catalogue>) {
        self.policies.set_presets(presets);
        self.find_groups();
    }

    /// Recomputes all groups if policies or presets have changed, and returns whether it did. It
    /// does nothing without presets. This reads all pods, so call it once after a batch of changes.
    pub(crate) fn find_groups(&mut self) -> bool {
        let catalogue = self.policies.take_catalogue();
        let has_changed = catalogue.is_some();
        if has_changed {
            self.set_catalogue(catalogue);
        }
        has_changed
    }

    /// Replaces the rules that assign pods to groups, and assigns all pods again. With None, no pod
    /// is in a group.
    pub(crate) fn set_catalogue(&mut self, catalogue: Option<Catalogue>) {
        let namespaces = &self.namespaces;
        self.groups.set_catalogue(catalogue, |name| labels_of(namespaces, name));
        self.volumes.claims().for_each(|claim| self.groups.change_claim(None, Some(claim)));
        for PlacedPod { pod, node } in self.pods.iter() {
            self.groups.place(pod, *node, &labels_of(namespaces, &pod.key.namespace));
        }
        for pod in self.waiting.values().flat_map(BTreeMap::values) {
            self.groups.set_waiting(pod, &labels_of(namespaces, &pod.key.namespace));
        }
    }

    /// Adds or updates a StatefulSet. Returns whether its selector or the pods that it asks for
    /// have changed.
    pub(crate) fn set_stateful_set(&mut self, set: &api::StatefulSet) -> bool {
        self.set_controller(&set.metadata);
        let key = api::Object::key(set);
        let selector = &set.spec.selector;
        let old = self.owners.stateful_sets.insert(key.clone(), selector.clone());
        self.rollouts.insert(key.clone(), rollout::Rollout::of(set));
        let labels = labels_of(&self.namespaces, &set.metadata.namespace);
        let first = self.groups.first_ordinal(&key);
        let is_new = self.groups.set_stateful_set(set, &labels);
        if is_new && self.groups.reads_replicas(&key) || first != self.groups.first_ordinal(&key) {
            self.regroup_pods(&key.namespace, set.metadata.uid.clone());
        }
        if is_new {
            self.regroup_pods(&key.namespace, orphans::uid_for_orphans(&key));
        }
        let siblings = self.groups.take_changed_families();
        self.regroup(&key.namespace, siblings);
        is_new || old.as_ref() != Some(selector)
    }

    /// Removes a StatefulSet. Returns whether it was known.
    pub(crate) fn remove_stateful_set(&mut self, key: &PodKey) -> bool {
        if let Some(uid) = self.groups.remove_stateful_set(key) {
            self.remove_controller(&key.namespace, &uid);
        }
        self.tie_orphans(key);
        self.regroup_pods(&key.namespace, orphans::uid_for_orphans(key));
        self.rollouts.remove(key);
        self.owners.stateful_sets.remove(key).is_some()
    }

    /// Returns how the pod's StatefulSet replaces its pods. Returns None unless a known StatefulSet
    /// controls the pod.
    pub(crate) fn rollout_of(&self, pod: &PodInfo) -> Option<&rollout::Rollout> {
        let owner = pod.template.owner.as_ref();
        let set = owner.filter(|owner| owner.kind == "StatefulSet" && !owner.is_custom())?;
        self.rollouts.get(&PodKey::new(pod.key.namespace.clone(), set.name.clone()))
    }

    /// Whether the pod's replacement may have another spec, as during a rolling update, or if the
    /// next revision is not known. This is false for a pod without a revision label, which gives
    /// nothing to compare.
    pub(crate) fn may_change_template(&self, pod: &PodInfo) -> bool {
        let next = self.rollout_of(pod).map(|rollout| rollout.revision_of(&pod.key.name));
        pod.labels.get(REVISION).is_some_and(|revision| Some(revision) != next)
    }

    /// The pods of a namespace, with and without a node. This reads all pods.
    pub(crate) fn pods_in(&self, namespace: &str) -> impl Iterator<Item = &Arc<PodInfo>> {
        self.all_pods().filter(move |pod| pod.key.namespace == namespace)
    }

    /// The pods with and without a node.
    pub(crate) fn all_pods(&self) -> impl Iterator<Item = &Arc<PodInfo>> {
        self.pods().map(|(pod, _)| pod).chain(self.waiting_by_uid.values())
    }

    /// Returns the labels of a namespace. They are empty if the namespace is not known.
    pub(crate) fn namespace_labels(&self, name: &str) -> Labels {
        labels_of(&self.namespaces, name)
    }

    #[doc(hidden)]
    pub fn namespaces(&self) -> &Namespaces {
        &self.namespaces
    }

    /// Records a pod as pending. Other pods of the same controller can then leave room for it on
    /// the nodes that reach its volumes.
    pub(crate) fn set_waiting(&mut self, pod: &Arc<PodInfo>) {
        let siblings = self.waiting.entry(manager(pod)).or_default();
        siblings.insert(pod.uid.clone(), pod.clone());
        if let Some(old) = self.waiting_by_uid.insert(pod.uid.clone(), pod.clone()) {
            self.volumes.count_pending(&old, false);
        }
        self.volumes.count_pending(pod, true);
        self.pod_groups.set_waiting(pod);
        self.groups.set_waiting(pod, &labels_of(&self.namespaces, &pod.key.namespace));
        self.note_orphan(pod);
    }

    /// Removes a pod from the records of pending pods.
    pub(crate) fn unset_waiting(&mut self, pod: &PodInfo) {
        if let Some(old) = self.waiting_by_uid.remove(&pod.uid) {
            self.volumes.count_pending(&old, false);
        }
        self.groups.unset_waiting(&pod.uid);
        self.pod_groups.unset_waiting(pod);
        let manager = manager(pod);
        if let Some(siblings) = self.waiting.get_mut(&manager) {
            siblings.remove(&pod.uid);
            if siblings.is_empty() {
                self.waiting.remove(&manager);
            }
        }
        self.note_orphan(pod);
    }

    /// Assumes the decisions about a pod's claims before the API server shows them. Other pods then
    /// see the volumes as taken, the claims as tied to the node, and the storage as used.
    pub(crate) fn assume_claims(&mut self, uid: &Str, decisions: &[ClaimDecision]) {
        self.volumes.assume(uid, decisions);
    }

    /// Undoes `assume_claims` for a pod whose binding has failed, or that is deleted.
    pub(crate) fn forget_claims(&mut self, uid: &str) {
        self.volumes.forget(uid);
    }

    /// Notes that a pod is bound, so the decisions about its claims have been carried out.
    pub(crate) fn settle_claims(&mut self, uid: &str) {
        self.volumes.drop_decisions(uid);
    }

    /// A view of the cluster as it is.
    pub fn view(&self) -> View<'_> {
        View::new(self, Overlay::default())
    }

    /// A view of the cluster with the hypothetical changes of `overlay`.
    pub(crate) fn view_with(&self, overlay: Overlay) -> View<'_> {
        View::new(self, overlay)
    }

    fn forget_topology(&mut self) {
        *self.topology.get_mut() = TopologyCache::default();
        self.paths.get_mut().clear();
    }

    /// Returns each node's value for the last label in `keys`, prefixed with its values for the
    /// other labels. So rack `r1` in zone `a` is `a/r1`, and differs from rack `r1` in zone `b`.
    fn topology_path(&self, keys: &[Str]) -> Arc<TopologyColumn> {
        let mut paths = self.paths.borrow_mut();
        if let Some(column) = paths.get(keys) {
            return column.clone();
        }
        if paths.len() >= TOPOLOGY_KEYS_MAX {
            paths.clear();
        }
        let places = (0..self.nodes.places()).map(NodeIndex::from_usize);
        let names: Vec<Option<Str>> =
            places.map(|node| path_name(&self.nodes.info(node).labels, keys)).collect();
        let column = Arc::new(TopologyColumn::new(names.iter().map(Option::as_ref)));
        paths.insert(keys.to_vec(), column.clone());
        column
    }

    fn topology(&self, key: &Str) -> Arc<TopologyColumn> {
        let mut topology = self.topology.borrow_mut();
        let TopologyCache { columns, keys, nowhere, .. } = &mut *topology;
        if let Some(column) = columns.get(key) {
            return column.clone();
        }
        let places = (0..self.nodes.places()).map(NodeIndex::from_usize);
        let labels = places.map(|node| &self.nodes.info(node).labels);
        let keys = keys.get_or_insert_with(|| {
            labels.clone().flat_map(Labels::iter).map(|(key, _)| key.clone()).collect()
        });
        if !keys.contains(key) {
            return nowhere.clone();
        }
        if columns.len() >= TOPOLOGY_KEYS_MAX {
            columns.clear();
        }
        let column = Arc::new(TopologyColumn::new(labels.map(|labels| labels.get(key))));
        columns.insert(key.clone(), column.clone());
        column
    }

    fn matching(&self, query: &PodQuery) -> Arc<NodeCounts> {
        self.matches.borrow_mut().get(query, || self.count_matching(query))
    }

    fn count_matching(&self, query: &PodQuery) -> NodeCounts {
        let mut found = Vec::new();
        self.visit_matching(query, |placed| found.push((placed.node, PodCount::of(&placed.pod))));
        NodeCounts::gather(found, PodCount::add)
    }

    /// Visits the pods that match a query. To avoid reading all pods, it searches the smallest
    /// index that applies: the pods with one of the required labels, or those of the namespace.
    fn visit_matching<'a>(&'a self, query: &PodQuery, mut visit: impl FnMut(&'a PlacedPod)) {
        let check = |placed: &'a PlacedPod| {
            if query.matches(&placed.pod, &self.namespaces) {
                visit(placed);
            }
        };
        let carriers = query.equalities().map(|(key, value)| self.pods.labelled(key, value));
        let inhabitants = query.namespace().map(|namespace| self.pods.inhabitants(namespace));
        let smallest = carriers.chain(inhabitants).min_by_key(|pods| pods.map_or(0, PodSlots::len));
        match smallest {
            Some(None) => {}
            Some(Some(places)) => {
                places.iter().filter_map(|place| self.pods.at(place)).for_each(check);
            }
            None => self.pods.iter().for_each(check),
        }
    }
}

/// Identifies the controller of a pod by the pod's namespace and the controller's uid. The uid is
/// made up for an orphan of a StatefulSet, and empty for any other pod without a controller. The
/// namespace is included because owners are in the namespace of their pods: a pod elsewhere that
/// names the same uid has a forged reference.
type Manager = (Str, Str);

fn manager(pod: &PodInfo) -> Manager {
    let uid = pod.parent().map(|owner| owner.uid.clone()).unwrap_or_default();
    (pod.key.namespace.clone(), uid)
}

fn labels_of(namespaces: &Namespaces, name: &str) -> Labels {
    namespaces.get(name).cloned().unwrap_or_default()
}

/// Joins a node's values for these labels, as in `zone-a/rack-1`. None if it lacks the last label.
fn path_name(labels: &Labels, keys: &[Str]) -> Option<Str> {
    labels.get(keys.last()?)?;
    let parts: Vec<&str> = keys.iter().filter_map(|key| labels.get(key)).map(|v| &**v).collect();
    Some(parts.join("/").into())
}
