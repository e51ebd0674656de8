//! Finds the nodes to protect from scale-down, because their members could not move to a safe node.
//!
//! It is not enough that another safe node has room now. The autoscaler may remove both nodes at
//! once, and several members may count on the same room. So the search first marks all members'
//! nodes as needed, and then unmarks each node whose members fit on the nodes that stay.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::Cluster;
use super::removal::{Remover, is_candidate};
use crate::api::moves::ANCHOR_LABEL;
use crate::groups::GroupKey;
use crate::model::{PodKey, Resources, Taint, later};
use crate::plugins::demands::demands;
use crate::plugins::usable::eligible_once_ready;
use crate::plugins::{FatalPlaces, reaching_claims_of};
use crate::safety::consent::is_enabled;
use crate::snapshot::{CREATED_TOGETHER, NodeIndex, NodeSet, Overlay, PodInfo, ResourceId, View};
use crate::waiting::closed_nodes;

/// Cluster Autoscaler by default keeps nodes with utilization above this. If it runs with a higher
/// `--scale-down-utilization-threshold`, its deletion-candidate taint warns Quorate in time.
const BUSY_PERMILLE: i128 = 500;
/// How long a new node is protected from scale-down if a restarted member on it was pending when
/// it joined. Limited, because protection also keeps Karpenter from choosing a cheaper machine.
const RESTS_FOR: Duration = Duration::from_secs(24 * 60 * 60);
/// The most nodes tried as a new place for a member. If none fits, its current node is kept.
const TRIED_MAX: usize = 16;
/// How often to choose again which of a database's drifted nodes Karpenter is allowed to replace.
/// The choice rotates because something else might block the replacement of the chosen node.
pub(super) const DRIFT_TURN_SECONDS: u32 = 15 * 60;

/// For each node, the members that might be left without a safe place if the node were removed.
pub(super) type Exposed<'a> = BTreeMap<NodeIndex, Vec<&'a Arc<PodInfo>>>;

/// The state and result of the search for the nodes to protect from scale-down.
pub(super) struct Needed<'a> {
    cluster: &'a Cluster<'a>,
    /// The nodes to protect from scale-down, each with a member that needs the node.
    pub anchored: BTreeMap<NodeIndex, PodKey>,
    /// By target node: the members that would move there if their current nodes were removed.
    pub booked: BTreeMap<NodeIndex, Vec<&'a Arc<PodInfo>>>,
    /// The same moves as in `booked`, by database.
    moves: BTreeMap<String, Overlay>,
    /// The nodes that accept new pods and that no autoscaler will remove.
    staying: NodeSet,
    anchor_requests: Resources,
}

impl<'a> Needed<'a> {
    /// Finds the nodes to protect from scale-down. Prefers those that are protected already.
    pub(super) fn find(
        cluster: &'a Cluster<'a>,
        mut exposed: Exposed<'a>,
        removers: &BTreeMap<NodeIndex, Remover>,
        anchor_requests: Resources,
        has_anchor: impl Fn(NodeIndex) -> bool,
    ) -> Self {
        let view = cluster.view;
        let drifted = view.snapshot().node_pools.drifted_nodes();
        let drifted: NodeSet = drifted.filter_map(|name| cluster.node(name)).collect();
        yield_to_drift(&mut exposed, &drifted, view);

        let mut closed = closed_nodes(view);
        closed.union_with(&drifted);
        let open =
            removers.iter().filter(|(node, _)| !exposed.is_empty() && !closed.contains(**node));
        let (staying, others): (Vec<_>, Vec<_>) = open.partition(|(node, remover)| {
            exposed.contains_key(node) || stays(**node, **remover, view)
        });
        let others = others.into_iter().filter(|(_, remover)| **remover == Remover::Karpenter);
        let others: Vec<_> = others.map(|(node, _)| (*node, load(*node, view))).collect();
        let first =
            exposed.iter().filter_map(|(node, pods)| Some((*node, pods.first()?.key.clone())));
        let mut needed = Self {
            cluster,
            anchored: first.collect(),
            booked: BTreeMap::new(),
            moves: BTreeMap::new(),
            anchor_requests,
            staying: staying.into_iter().map(|(node, _)| *node).collect(),
        };

        let mut nodes: Vec<_> = exposed.into_iter().collect();
        nodes.sort_by_cached_key(|(node, _)| {
            (has_anchor(*node), load(*node, view), view.nodes().name(*node))
        });
        for (node, members) in nodes {
            // If only one member needs this node, also try fuller Karpenter nodes as its target.
            // The target is then protected instead, because Karpenter could consolidate it too.
            let own = load(node, view);
            let fuller = others.iter().filter(|(_, load)| *load > own && members.len() == 1);
            needed.let_go(node, &members, &fuller.map(|(node, _)| *node).collect());
        }
        needed
    }

    /// Allows scale-down of `node` if all `members` fit safely elsewhere, and records their moves.
    fn let_go(&mut self, node: NodeIndex, members: &[&'a Arc<PodInfo>], fuller: &NodeSet) {
        let view = self.cluster.view;
        if self.booked.contains_key(&node)
            || !members.iter().all(|pod| is_whole(pod, view))
            || self.removal_stops(node, members)
        {
            return;
        }
        let mut places = Vec::new();
        for pod in members {
            let find = |nodes| self.place_for(pod, node, nodes, &places);
            let Some(place) = find(&self.staying).or_else(|| find(fuller)) else { return };
            places.push((*pod, place));
        }

        self.anchored.remove(&node);
        self.staying.remove(node);
        for (pod, place) in places {
            if !self.staying.contains(place) {
                self.staying.insert(place);
                self.anchored.insert(place, pod.key.clone());
            }
            self.booked.entry(place).or_default().push(pod);
            self.moves.entry(database_of(pod, view)).or_default().relocate(pod, place);
        }
    }

    /// Whether a database would stop if all `members` whose PDBs allow it were evicted together.
    fn removal_stops(&self, node: NodeIndex, members: &[&Arc<PodInfo>]) -> bool {
        let Cluster { view, domains, .. } = self.cluster;
        let pods: Vec<_> = members.iter().copied().cloned().collect();
        let waits = view.snapshot().budgets().are_broken_by(&pods);
        let (later, first): (Vec<_>, Vec<_>) =
            pods.iter().zip(waits).partition(|(_, waits)| *waits);
        let view = view.with(Overlay::without(later.into_iter().map(|(pod, _)| pod)));
        first.iter().any(|(pod, _)| FatalPlaces::of(pod, &view, domains).is_crowded(node))
    }

    /// Finds a node in `nodes` that fits `pod` and is as safe as its current node `own`, whether or
    /// not other members move. `beside` has the targets chosen for other members that leave `own`.
    fn place_for(
        &self,
        pod: &Arc<PodInfo>,
        own: NodeIndex,
        nodes: &NodeSet,
        beside: &[(&Arc<PodInfo>, NodeIndex)],
    ) -> Option<NodeIndex> {
        if nodes.is_empty() {
            return None;
        }
        let Cluster { view, domains, specs, .. } = self.cluster;
        let successor = specs.successor(pod)?;
        let mut moves = self.moves.get(&database_of(pod, view)).cloned().unwrap_or_default();
        beside.iter().for_each(|(other, place)| moves.relocate(other, *place));
        let mut safe = reach(pod, self.cluster);
        safe.intersect_with(nodes);
        safe.remove(own);
        for view in [*view, &view.with(moves)] {
            safe.difference_with(&FatalPlaces::of(pod, view, domains).worse_than(own));
        }

        let requests = &successor.template.requests;
        let mut both = self.anchor_requests.clone();
        both.add(requests);
        let alone = demands(requests.iter(), view);
        let mut with_anchor = demands(both.iter(), view);
        with_anchor
            .iter_mut()
            .for_each(|demand| demand.request += i64::from(demand.resource.is_none()));
        // Also require room for the node's other evicted pods: most are recreated before a member.
        let evicted = view.pods_on(own).filter(|other| other.uid != pod.uid && is_evicted(other));
        let evicted: Vec<_> = evicted.collect();
        let has_room = |node: &NodeIndex| {
            let coming = self.booked.get(node).into_iter().flatten().chain(&evicted);
            // A node that does not stay by itself gets the anchor, which takes a pod slot too.
            let gets_anchor =
                !self.staying.contains(*node) && !view.pods_on(*node).any(|pod| is_anchor(pod));
            let demands = if gets_anchor { &with_anchor } else { &alone };
            demands.iter().all(|demand| {
                let taken = coming.clone().map(|other| demand.of(other));
                taken.fold(demand.request, i64::saturating_add) <= demand.left(*node)
            })
        };
        let tried: NodeSet = safe.iter().filter(has_room).take(TRIED_MAX).collect();
        if tried.is_empty() {
            return None;
        }
        let framework = self.cluster.framework_of(pod)?;
        let without = view.with(Overlay::without([pod]));
        framework.filter_among(&successor, &without, &tried).ok()?.feasible.first().copied()
    }
}

pub(super) fn is_anchor(pod: &PodInfo) -> bool {
    pod.is_of("Node") && pod.labels.contains_key(ANCHOR_LABEL)
}

/// Whether Quorate schedules this member and is allowed to protect its node from scale-down.
pub(super) fn is_guarded(pod: &PodInfo, cluster: &Cluster<'_>) -> bool {
    cluster.framework_of(pod).is_some() && is_enabled(pod, cluster.view)
}

/// Whether scale-down of `node` endangers the member: the autoscaler could expect it to move to an
/// unsafe node or to one meant for another member (`awaited`), or it recently had to wait for
/// `node`. Usually false, because a zonal volume keeps a member in a zone without other members.
pub(super) fn is_exposed(
    pod: &PodInfo,
    node: NodeIndex,
    awaited: &NodeSet,
    cluster: &Cluster<'_>,
) -> bool {
    let reach = reach(pod, cluster);
    FatalPlaces::of(pod, cluster.view, cluster.domains).are_within(&reach, node)
        || reach.intersection(awaited).any(|other| other != node)
        || has_needed_new_node(pod, node, cluster.view)
}

/// Whether the member recently restarted and was pending until `node` joined. If allowed to, the
/// autoscaler could evict the member every minute, relying on room that other pods then take first.
fn has_needed_new_node(pod: &PodInfo, node: NodeIndex, view: &View<'_>) -> bool {
    let snapshot = view.snapshot();
    let joined = snapshot.times_of(view.nodes().name(node)).created;
    let mut claims = snapshot.volumes.claims_of(pod).flatten().filter_map(|claim| claim.created);
    joined.zip(pod.creation_time()).is_some_and(|(joined, created)| {
        created < joined
            && snapshot.time < later(joined, RESTS_FOR)
            && claims.any(|claim| later(claim, CREATED_TOGETHER) < created)
    })
}

/// Whether all members of the pod's database are on ready nodes. Until they are, it is not known
/// which nodes are safe for the pod.
pub(super) fn is_whole(pod: &PodInfo, view: &View<'_>) -> bool {
    view.snapshot().groups().of_known(&pod.uid).iter().all(|membership| {
        let group = view.group(&membership.key);
        let alive = group.voters().filter(|member| !view.nodes().info(member.node).is_not_ready());
        let placed = alive.filter(|member| !member.pod.terminating).count();
        group.waiting.is_empty() && placed >= group.size(&membership.definition).0 as usize
    })
}

/// Whether somebody has begun to drain or to remove a node.
pub(super) fn is_leaving(node: NodeIndex, view: &View<'_>) -> bool {
    let info = view.nodes().info(node);
    info.is_cordoned() || info.taints.iter().any(Taint::is_leaving)
}

/// Lets Karpenter replace one drifted node per healthy database. Given more, Karpenter would evict
/// a second member while the first is pending, since it adds no node if an unsafe node has room.
fn yield_to_drift(exposed: &mut Exposed<'_>, drifted: &NodeSet, view: &View<'_>) {
    let turn = view.snapshot().time.as_second().unsigned_abs() / u64::from(DRIFT_TURN_SECONDS);
    let mut nodes = drifted.to_vec();
    nodes.sort_by_cached_key(|node| xxh3_64_with_seed(view.nodes().name(*node).as_bytes(), turn));

    let mut yielding: BTreeSet<&GroupKey> = BTreeSet::new();
    for node in nodes {
        let Some(pods) = exposed.get(&node) else { continue };
        let memberships = pods.iter().flat_map(|pod| view.snapshot().groups().of_known(&pod.uid));
        let keys: Vec<&GroupKey> = memberships.map(|membership| &membership.key).collect();
        let is_calm = |key: &&GroupKey| {
            let group = view.group(key);
            !yielding.contains(key)
                && group.voters().all(|member| member.pod.ready && !is_leaving(member.node, view))
        };
        if keys.iter().all(is_calm) && pods.iter().all(|pod| is_whole(pod, view)) {
            yielding.extend(keys);
            exposed.remove(&node);
        }
    }
}

/// Whether autoscalers will keep the node even if Quorate does not protect it from scale-down.
fn stays(node: NodeIndex, remover: Remover, view: &View<'_>) -> bool {
    let mut pods =
        view.pods_on(node).filter(|pod| is_evicted(pod)).map(|pod| pod.template.mobility);
    match remover {
        Remover::Nobody => true,
        Remover::Unknown if view.snapshot().node_pools.has_autoscaler() => true,
        Remover::Karpenter => pods.any(|pod| pod.blocks_karpenter),
        Remover::ClusterAutoscaler | Remover::Unknown => {
            !is_candidate(&view.nodes().info(node).taints)
                && (load(node, view) > BUSY_PERMILLE
                    || pods.any(|pod| pod.blocks_cluster_autoscaler))
        }
    }
}

fn is_evicted(pod: &PodInfo) -> bool {
    !pod.terminating && !pod.is_of("Node") && !pod.is_of("DaemonSet")
}

/// The requested share of a node's CPU or memory, whichever is larger, in permille.
fn load(node: NodeIndex, view: &View<'_>) -> i128 {
    let share = |resource| {
        let amount = |column: &[i64]| i128::from(column.get(node.index()).copied().unwrap_or(0));
        amount(view.columns().requested(resource)) * 1000
            / amount(view.columns().allocatable(resource)).max(1)
    };
    share(ResourceId::CPU).max(share(ResourceId::MEMORY))
}

/// The nodes that the selectors, tolerations and volumes of a running member allow.
fn reach(pod: &PodInfo, cluster: &Cluster<'_>) -> NodeSet {
    let view = cluster.view;
    let eligible = cluster.specs.successor(pod).map(|next| eligible_once_ready(&next, view));
    reaching_claims_of(pod, eligible.unwrap_or_else(|| view.nodes().present().clone()), view)
}

fn database_of(pod: &PodInfo, view: &View<'_>) -> String {
    let membership = view.snapshot().groups().of_known(&pod.uid).first();
    membership.map(|membership| membership.key.database()).unwrap_or_default()
}
