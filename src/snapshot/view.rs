//! What plugins see: a snapshot with an overlay on top.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::columns::{ResourceId, patched};
use super::node_info::NodeInfo;
use super::term_index::weighted;
use super::volumes::ClaimInfo;
use super::{
    AffinityTerm, Carriers, Columns, Group, HostPort, Member, Namespaces, NodeCounts, NodeIndex,
    NodeSet, NodeTable, Overlay, Owners, PodInfo, PodQuery, Snapshot, TermKind, TopologyColumn,
    VolumesView, manager,
};
use crate::api::requests::Usage;
use crate::groups::{Applies, GroupKey, Membership};
use crate::model::{Labels, PodKey, Resources, Str};

/// The cluster as a decision sees it: a snapshot with an overlay of hypothetical changes. Methods
/// about placed pods include the overlay unless they say otherwise.
#[derive(Debug)]
pub struct View<'a> {
    snapshot: &'a Snapshot,
    overlay: Overlay,
    /// The overlay's pods with their nodes. The flag is true for an added pod, and false for a
    /// removed one.
    changes: Vec<(Arc<PodInfo>, NodeIndex, bool)>,
    /// The replica groups of each pod in `changes`, computed on first use. The cache matters when
    /// many members are pending: the overlay then has hundreds of pods that only hold room for
    /// them, and the snapshot does not store the groups of such pods.
    groups_of_changes: Vec<OnceCell<Vec<Membership>>>,
    /// The nodes that this view treats as cordoned.
    cordons: NodeSet,
    /// Hypothetical new claims, which replace the snapshot's claims of the same names.
    new_claims: Vec<Arc<ClaimInfo>>,
    /// The pods that this view treats as down, although the status of their budgets still counts
    /// them as healthy.
    disrupted: Option<Arc<Disrupted>>,
    /// The seed that orders the victims of a preemption if they have the same priority and start
    /// time. With None, their uids decide.
    victim_seed: Option<u64>,
}

/// Pods by their namespaces and names.
pub(crate) type Disrupted = BTreeMap<PodKey, Arc<PodInfo>>;

/// One node of a view.
#[derive(Clone, Copy, Debug)]
pub struct NodeRef<'a> {
    view: &'a View<'a>,
    index: NodeIndex,
}

impl<'a> View<'a> {
    pub(super) fn new(snapshot: &'a Snapshot, overlay: Overlay) -> Self {
        let gone = overlay.removed.iter().filter_map(|uid| {
            let node = snapshot.node_of(uid)?;
            Some((snapshot.pod(uid)?.clone(), node, false))
        });
        let come = overlay.added.iter().map(|(pod, node)| (pod.clone(), *node, true));
        let changes: Vec<_> = gone.chain(come).collect();
        let cordons = NodeSet::default();
        Self {
            snapshot,
            overlay,
            groups_of_changes: vec![OnceCell::new(); changes.len()],
            changes,
            cordons,
            new_claims: Vec::new(),
            disrupted: None,
            victim_seed: None,
        }
    }

    #[doc(hidden)]
    pub fn snapshot(&self) -> &'a Snapshot {
        self.snapshot
    }

    #[doc(hidden)]
    pub fn nodes(&self) -> &'a NodeTable {
        &self.snapshot.nodes
    }

    pub fn node(&self, index: NodeIndex) -> NodeRef<'_> {
        NodeRef { view: self, index }
    }

    /// All nodes of the cluster.
    pub fn all_nodes(&self) -> impl Iterator<Item = NodeRef<'_>> {
        self.nodes().present().iter().map(|index| self.node(index))
    }

    pub(crate) fn owners(&self) -> &'a Owners {
        &self.snapshot.owners
    }

    #[doc(hidden)]
    pub fn namespaces(&self) -> &'a Namespaces {
        &self.snapshot.namespaces
    }

    /// Returns the claims and volumes, with this view's hypothetical claims and decisions.
    #[doc(hidden)]
    pub fn volumes(&self) -> VolumesView<'_> {
        VolumesView::new(
            &self.snapshot.volumes,
            &self.overlay.removed,
            &self.overlay.claims,
            &self.new_claims,
        )
    }

    /// Returns each node's domain for the last key, prefixed with its domains for the other keys,
    /// as in `zone-a/rack-1`.
    pub(crate) fn topology_path(&self, keys: &[Str]) -> Arc<TopologyColumn> {
        self.snapshot.topology_path(keys)
    }

    /// Returns the replica groups of a pod, except those whose requirement does not apply. A pod
    /// that is not a member, but mounts a member's unbound claim, gets the groups of that member.
    pub fn memberships(&self, pod: &PodInfo) -> Vec<Membership> {
        let groups = &self.snapshot.groups;
        let own = match groups.of_known(&pod.uid) {
            [] => groups.memberships(pod, &self.namespace_labels(&pod.key.namespace)),
            known => known.to_vec(),
        };
        let mut all = if own.is_empty() { self.memberships_by_claim(pod) } else { own };
        all.retain(|one| {
            one.definition.terms.applies == Applies::Always || !groups.is_idle(&one.key)
        });
        all
    }

    /// Returns a group with the overlay's changes applied. For an unknown key, it starts from an
    /// empty group.
    pub fn group(&self, key: &GroupKey) -> Cow<'a, Group> {
        let mut group = match self.snapshot.groups.get(key) {
            Some(group) => Cow::Borrowed(group),
            None => Cow::Owned(Group::default()),
        };
        for ((pod, node, comes), groups) in self.changes.iter().zip(&self.groups_of_changes) {
            if pod.key.namespace != key.namespace {
                continue;
            }
            if !comes {
                if group.members.contains_key(&pod.uid) {
                    group.to_mut().remove(&pod.uid);
                }
                continue;
            }
            let memberships = groups.get_or_init(|| self.memberships(pod)).iter();
            for membership in memberships.filter(|membership| membership.key == *key).cloned() {
                group.to_mut().add(Member { pod: pod.clone(), node: *node, membership });
            }
        }
        group
    }

    /// Returns the labels of a namespace. They are empty if the namespace is not known.
    pub fn namespace_labels(&self, name: &str) -> Labels {
        self.snapshot.namespace_labels(name)
    }

    /// Returns this view with more changes on top. These can remove a pod that this view has added.
    #[doc(hidden)]
    pub fn with(&self, more: Overlay) -> View<'a> {
        let mut overlay = self.overlay.clone();
        overlay.added.retain(|(pod, _)| !more.removed.contains(&pod.uid));
        overlay.added.extend(more.added);
        overlay.removed.extend(more.removed);
        overlay.claims.extend(more.claims);
        View {
            cordons: self.cordons.clone(),
            new_claims: self.new_claims.clone(),
            disrupted: self.disrupted.clone(),
            victim_seed: self.victim_seed,
            ..View::new(self.snapshot, overlay)
        }
    }

    /// Returns this view as if the PodDisruptionBudgets had already noticed that these pods are
    /// down.
    pub(crate) fn with_disrupted(self, pods: &Arc<Disrupted>) -> Self {
        Self { disrupted: Some(pods.clone()), ..self }
    }

    pub(crate) fn with_victim_seed(self, victim_seed: Option<u64>) -> Self {
        Self { victim_seed, ..self }
    }

    pub(crate) fn victim_seed(&self) -> Option<u64> {
        self.victim_seed
    }

    /// Returns for each pod whether its eviction breaks a budget, if the pods before it are evicted
    /// too. Pods that this view treats as down, but that their budgets still count as healthy, are
    /// counted as evicted first.
    pub(crate) fn breaks_budgets(&self, pods: &[Arc<PodInfo>]) -> Vec<bool> {
        let budgets = self.snapshot.budgets();
        let is_1_38 = self.snapshot.has_rules_of_1_38();
        let Some(disrupted) = &self.disrupted else {
            return budgets.are_broken_in_release(pods, is_1_38);
        };
        let namespaces: BTreeSet<&Str> = pods.iter().map(|pod| &pod.key.namespace).collect();
        let down = namespaces.into_iter().flat_map(|namespace| {
            let later = disrupted.range(PodKey::new(namespace.clone(), Str::default())..);
            later.map(|(_, pod)| pod).take_while(move |pod| pod.key.namespace == *namespace)
        });
        let all: Vec<_> = down.filter(|pod| !pod.unready).chain(pods).cloned().collect();
        budgets.are_broken_in_release(&all, is_1_38).split_off(all.len() - pods.len())
    }

    /// Returns this view as it would be after `kubectl cordon` of these nodes, which also taints
    /// them.
    pub(crate) fn cordoning(mut self, nodes: &NodeSet) -> Self {
        self.cordons.union_with(nodes);
        self
    }

    /// Returns the nodes that `cordoning` has cordoned in this view. The node table does not show
    /// these cordons.
    pub(crate) fn cordons(&self) -> &NodeSet {
        &self.cordons
    }

    /// Returns the pod and this view as if the pod's data claims and ephemeral claims had been
    /// deleted and created again. A new claim stays in the pod only if its class is known to be
    /// `WaitForFirstConsumer`. Any other new claim is dropped, because its volume could be created
    /// anywhere.
    pub(crate) fn with_new_volumes(mut self, pod: PodInfo) -> (PodInfo, Self) {
        let volumes = &self.snapshot.volumes;
        let replaced = self.snapshot.data_claims(&pod);
        let stays =
            |name: &Str| !replaced.contains(&name) && pod.named_claims().any(|own| own == name);
        self.new_claims = volumes
            .claims_of(&pod)
            .flatten()
            .filter(|claim| !stays(&claim.key.name))
            .map(|claim| Arc::new(self.snapshot.next_claim(&pod, claim)))
            .filter(|claim| {
                volumes.class(&claim.class).is_some_and(|class| class.waits_for_consumer)
            })
            .collect();

        let is_new = |name: &Str| self.new_claims.iter().any(|claim| claim.key.name == *name);
        let is_kept = |name: &Str| stays(name) || is_new(name);
        let kept = pod
            .volumes
            .iter()
            .filter(|volume| volume.claim().is_none_or(|(name, _)| is_kept(name)));
        (PodInfo { volumes: kept.cloned().collect(), ..pod }, self)
    }

    /// This view as if these claims had neither a node nor a volume yet.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn with_unbound(mut self, claims: &[PodKey]) -> Self {
        let claims = claims.iter().filter_map(|key| self.snapshot.volumes.claim(key));
        self.new_claims = claims.map(|claim| Arc::new(claim.unbound())).collect();
        self
    }

    /// This view as if no node had been selected for the pod's claims that have no volume.
    pub(crate) fn without_selected_nodes(mut self, pod: &PodInfo) -> Self {
        let claims = self.snapshot.volumes.claims_of(pod).flatten();
        self.new_claims = claims
            .filter(|claim| claim.volume.is_empty())
            .map(|claim| Arc::new(ClaimInfo { selected_node: None, ..claim.clone() }))
            .collect();
        self
    }

    /// Returns the overlay in which these pods leave their node. If a remaining pod has the same
    /// host port as a leaving pod, the overlay removes that port from it.
    ///
    /// This imitates kube-scheduler, which keeps the ports of a node as a set: once one pod with a
    /// port has left, the port is free. A kubelet never runs two pods with the same port.
    pub(crate) fn leaving(&self, pods: &[Arc<PodInfo>], node: NodeIndex) -> Overlay {
        let mut removed: BTreeSet<Str> = pods.iter().map(|pod| pod.uid.clone()).collect();
        let ports: BTreeSet<&HostPort> =
            pods.iter().flat_map(|pod| &pod.template.host_ports).collect();
        let stay = self.pods_on(node).filter(|pod| !removed.contains(&pod.uid));
        let changed = stay.filter_map(|pod| Some((without_ports(pod, &ports)?, node)));
        let added: Vec<_> = changed.collect();
        removed.extend(added.iter().map(|(pod, _)| pod.uid.clone()));
        Overlay { added, removed, ..Overlay::default() }
    }

    /// Returns the nodes for which other pods of equal or higher priority are nominated, each with
    /// these pods.
    pub(crate) fn nominated(&self, pod: &PodInfo) -> Vec<(NodeIndex, Vec<Arc<PodInfo>>)> {
        self.nominated_on(pod, self.snapshot.nominated.iter())
    }

    /// The same for only these nodes.
    pub(crate) fn nominated_among(
        &self,
        pod: &PodInfo,
        nodes: &NodeSet,
    ) -> Vec<(NodeIndex, Vec<Arc<PodInfo>>)> {
        let all = &self.snapshot.nominated;
        if nodes.len() < all.len() {
            let own = nodes.iter().filter_map(|node| all.get_key_value(self.nodes().name(node)));
            return self.nominated_on(pod, own);
        }
        let mut found = self.nominated(pod);
        found.retain(|(node, _)| nodes.contains(*node));
        found
    }

    fn nominated_on<'n>(
        &self,
        pod: &PodInfo,
        nodes: impl Iterator<Item = (&'n Str, &'n BTreeMap<Str, Arc<PodInfo>>)>,
    ) -> Vec<(NodeIndex, Vec<Arc<PodInfo>>)> {
        let nodes = nodes.filter_map(|(name, others)| {
            let node = self.nodes().find(name)?;
            let before = others.values().filter(|other| {
                other.template.priority >= pod.template.priority
                    && other.uid != pod.uid
                    && other.key != pod.key
                    && !self.overlay.removed.contains(&other.uid)
            });
            // Keep one pod of each name. In a dump, a member and the pod that holds room for it can
            // both be nominated for this node under the member's name.
            let mut before: Vec<_> = before.cloned().collect();
            before.sort_by(|one, other| one.key.cmp(&other.key));
            before.dedup_by(|one, other| one.key == other.key);
            (!before.is_empty()).then_some((node, before))
        });
        nodes.collect()
    }

    /// Returns this view with the other nominated pods of equal or higher priority placed on their
    /// nominated nodes.
    pub(crate) fn with_nominated(&self, pod: &PodInfo) -> View<'a> {
        let nominated = self.nominated(pod).into_iter();
        let added = nominated.flat_map(|(node, pods)| pods.into_iter().map(move |pod| (pod, node)));
        self.with(Overlay { added: added.collect(), ..Overlay::default() })
    }

    /// Returns the other pending pods that have volumes and the same controller as this pod.
    pub(crate) fn waiting_siblings(&self, pod: &PodInfo) -> Vec<&'a Arc<PodInfo>> {
        let owned =
            pod.template.owner.as_ref().and_then(|_| self.snapshot.waiting.get(&manager(pod)));
        let others = owned.into_iter().flat_map(|pods| pods.values());
        let waits = |other: &&Arc<PodInfo>| {
            let placed = self.overlay.added.iter().any(|(added, _)| added.uid == other.uid);
            let gone = placed || self.overlay.removed.contains(&other.uid);
            other.uid != pod.uid && !other.volumes.is_empty() && !gone
        };
        others.filter(waits).collect()
    }

    /// Returns the pending pods other than `pod`, grouped by controller. Pods that the overlay has
    /// placed are left out.
    pub(crate) fn waiting<'b>(
        &'b self,
        pod: &'b PodInfo,
    ) -> impl Iterator<Item = &'a Arc<PodInfo>> + 'b {
        let all = self.snapshot.waiting.values().flat_map(BTreeMap::values);
        all.filter(move |other| {
            other.uid != pod.uid
                && self.overlay.added.iter().all(|(added, _)| added.uid != other.uid)
        })
    }

    /// Returns the resource columns of all nodes, without the overlay's changes.
    pub(crate) fn columns(&self) -> &'a Columns {
        self.snapshot.nodes.columns()
    }

    /// Returns the total requests for a resource on each node.
    pub(crate) fn requested(&self, resource: ResourceId) -> Cow<'a, [i64]> {
        let columns = self.columns();
        self.patched(columns.requested(resource), |usage| amount(columns, usage, resource))
    }

    /// How many pods each node has.
    #[doc(hidden)]
    pub fn pods(&self) -> Cow<'a, [i64]> {
        self.patched(self.columns().pods(), |_| 1)
    }

    /// Returns the CPU requests on each node as scoring counts them, with a default for containers
    /// that request none.
    pub(crate) fn non_zero_milli_cpu(&self) -> Cow<'a, [i64]> {
        self.patched(self.columns().non_zero_milli_cpu(), |usage| usage.non_zero_milli_cpu)
    }

    /// Returns the memory requests on each node as scoring counts them, with a default for
    /// containers that request none.
    pub(crate) fn non_zero_memory(&self) -> Cow<'a, [i64]> {
        self.patched(self.columns().non_zero_memory(), |usage| usage.non_zero_memory)
    }

    /// The domain of every node under a topology key.
    #[doc(hidden)]
    pub fn topology(&self, key: &Str) -> Arc<TopologyColumn> {
        self.snapshot.topology(key)
    }

    /// Returns the overlay's pods with their nodes. The flag is true for an added pod, and false
    /// for a removed one.
    #[doc(hidden)]
    pub fn changes(&self) -> impl Iterator<Item = (&PodInfo, NodeIndex, bool)> {
        self.changes.iter().map(|(pod, node, comes)| (&**pod, *node, *comes))
    }

    /// Returns how many pods on each node match the query.
    pub(crate) fn matching(&self, query: &PodQuery) -> Arc<NodeCounts> {
        let mut counts = self.matching_placed(query);
        for (pod, node, comes) in self.changes() {
            if query.matches(pod, self.namespaces()) {
                Arc::make_mut(&mut counts).change(node, |count| count.change(pod, comes));
            }
        }
        counts
    }

    /// Returns how many pods match on each node, without the overlay's changes.
    pub(crate) fn matching_placed(&self, query: &PodQuery) -> Arc<NodeCounts> {
        self.snapshot.matching(query)
    }

    /// Calls `visit` with every affinity term of one kind that a placed pod has and that matches
    /// `pod`, and with the nodes whose pods have the term. A term can be visited several times, so
    /// the caller must add up the weights. A pod that the overlay removes has a negative weight.
    pub(crate) fn terms_towards(
        &self,
        kind: TermKind,
        pod: &PodInfo,
        mut visit: impl FnMut(&AffinityTerm, &[(NodeIndex, Carriers)]),
    ) {
        let labels = self.namespace_labels(&pod.key.namespace);
        self.snapshot.terms.towards(kind, pod, &labels, &mut visit);
        for (other, node, comes) in self.changes() {
            for (other_kind, weight, term) in weighted(&other.template.terms) {
                if other_kind == kind && term.matches(&pod.key.namespace, &labels, &pod.labels) {
                    visit(term, &[(node, Carriers::one(weight, comes))]);
                }
            }
        }
    }

    /// Returns the nodes on which a pod already uses a host port that conflicts with `port`.
    pub(crate) fn port_conflicts(&self, port: &HostPort) -> Vec<NodeIndex> {
        let key = (port.protocol.clone(), port.port);
        let holders = self.snapshot.ports.get(&key).into_iter().flatten();
        let mut claims: Vec<(NodeIndex, &Str)> =
            holders.filter(|(_, ip)| port.meets(ip)).map(|(node, ip)| (*node, ip)).collect();
        for (pod, node, comes) in &self.changes {
            for claim in pod.template.host_ports.iter().filter(|c| c.conflicts_with(port)) {
                let claim = (*node, &claim.ip);
                if *comes {
                    claims.push(claim);
                } else if let Some(at) = claims.iter().position(|other| *other == claim) {
                    claims.swap_remove(at);
                }
            }
        }
        claims.into_iter().map(|(node, _)| node).collect()
    }

    /// The pods of one node, in no particular order.
    pub fn pods_on(&self, node: NodeIndex) -> impl Iterator<Item = &Arc<PodInfo>> {
        let places = self.snapshot.nodes.pods.get(node.index());
        let placed = places
            .into_iter()
            .flatten()
            .filter_map(|place| self.snapshot.pods.at(*place).map(|placed| &placed.pod));
        let stay = placed.filter(|pod| !self.overlay.removed.contains(&pod.uid));
        let come = self.overlay.added.iter().filter(move |(_, at)| *at == node);
        stay.chain(come.map(|(pod, _)| pod))
    }

    fn patched(&self, column: &'a [i64], amount: impl Fn(&Usage) -> i64) -> Cow<'a, [i64]> {
        let changes: Vec<_> = self
            .changes
            .iter()
            .map(|(pod, node, comes)| {
                let amount = amount(&pod.template.usage);
                (*node, if *comes { amount } else { amount.saturating_neg() })
            })
            .collect();
        patched(column, &changes)
    }
}

impl<'a> NodeRef<'a> {
    pub(crate) fn view(&self) -> &'a View<'a> {
        self.view
    }

    pub fn index(&self) -> NodeIndex {
        self.index
    }

    pub fn info(&self) -> &'a NodeInfo {
        self.view.nodes().info(self.index)
    }

    pub fn name(&self) -> &'a Str {
        &self.info().name
    }

    pub fn labels(&self) -> &'a Labels {
        &self.info().labels
    }

    /// What the node offers to pods.
    pub fn allocatable(&self) -> &'a Resources {
        &self.info().allocatable
    }

    /// Returns the sum of the requests of the node's pods.
    pub fn requested(&self) -> Resources {
        let mut sum = Resources::default();
        self.pods().for_each(|pod| sum.add(&pod.template.usage.requested));
        sum
    }

    pub fn pods(&self) -> impl Iterator<Item = &'a Arc<PodInfo>> + use<'a> {
        self.view.pods_on(self.index)
    }
}

fn amount(columns: &Columns, usage: &Usage, resource: ResourceId) -> i64 {
    let requested = &usage.requested;
    match resource {
        ResourceId::CPU => requested.milli_cpu,
        ResourceId::MEMORY => requested.memory,
        ResourceId::EPHEMERAL_STORAGE => requested.ephemeral_storage,
        scalar => {
            let mut amounts = requested.scalar.iter();
            let found = amounts.find(|(name, _)| columns.resource(name) == Some(scalar));
            found.map_or(0, |(_, amount)| *amount)
        }
    }
}

/// Returns a copy of the pod without these host ports, or None if it uses none of them.
fn without_ports(pod: &Arc<PodInfo>, ports: &BTreeSet<&HostPort>) -> Option<Arc<PodInfo>> {
    if !pod.template.host_ports.iter().any(|port| ports.contains(port)) {
        return None;
    }
    let mut changed = PodInfo::clone(pod);
    Arc::make_mut(&mut changed.template).host_ports.retain(|port| !ports.contains(port));
    Some(Arc::new(changed))
}
