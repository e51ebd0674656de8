//! Limits how many members of a database a failure domain may have. QuorumSpread applies this rule
//! to voters, and DeclaredRack to declared racks.
//!
//! A *level* is a kind of failure domain, such as zone, rack or host. An etcd of five members can
//! lose two, so a domain that already has two is *closed* to the next member.
//!
//! Hard limits would leave pods pending that kube-scheduler would run, and a mere score could be
//! outvoted. So this is a filter that relaxes. If no node keeps all limits, it drops those that are
//! not `Required`, from the widest level on: members share a zone before they share a host.

mod closed;
mod reasons;
mod relaxing;
mod shrinking;

use std::cell::LazyCell;

use self::closed::{Cause, ClosedDomains, GroupOfPod};
pub(super) use self::reasons::advice;
use self::shrinking::{CrowdedAfterShrinking, ShrinkingSet};
use super::reach::{has_volume, new_host_reaches, reaching_claims_of};
use crate::api::Mode;
use crate::framework::{
    ClusterEvent, Filter, Hint, Influence, Prepared, ReadyFilter, Refusals, Status, StorageEvent,
};
use crate::groups::Membership;
use crate::model::Str;
use crate::placement::{FailureDomains, HOST, TopologyMemo, UnitKind, levels_at_stake, levels_of};
use crate::planted::{Bug, planted};
use crate::plugins::demands::demands;
use crate::plugins::drivers::Drivers;
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{NodeIndex, NodeInfo, NodeSet, PodInfo, View};

const NO_DRIVER: &str = "node(s) without the CSI driver of the pod's volumes";

/// The domains that may not take a pod.
#[derive(Default)]
pub(crate) struct DomainLimits {
    /// The closed domains of each level, the widest level first.
    levels: Vec<ClosedDomains>,
    /// Domains that would have too many members after a scale-down. The pod avoids them only if
    /// `levels` and `crowded` leave it a node elsewhere: safety today comes first.
    after_shrinking: Vec<CrowdedAfterShrinking>,
    /// Domains that are [crowded](Cause::Crowded), but within their limit. They are avoided only if
    /// the limits in `levels` leave another node.
    crowded: Vec<ClosedDomains>,
    /// Nodes that lack the CSI driver of the pod's volumes. The pod would not start there, so the
    /// filter refuses them unless no other node is left.
    without_driver: NodeSet,
}

/// A filter that enforces the domain limits, and computes them only when needed. Before each
/// binding, the filters run again on the chosen node alone. Only a `Required` limit can refuse the
/// only node, so without such a limit that run computes nothing.
struct LimitFilter<F> {
    limits: LazyCell<DomainLimits, F>,
    has_required_level: bool,
    kind: UnitKind,
    namespace: Str,
}

/// Prepares the filter for the groups in which the pod votes. `kind` selects the groups that count
/// single voters, or those that count whole racks.
pub(crate) fn limit_domains<'a>(
    pod: &'a PodInfo,
    view: &'a View<'a>,
    memo: &'a TopologyMemo,
    kind: UnitKind,
) -> Prepared<ReadyFilter<'a>> {
    let memberships = view.memberships(pod);
    let required = voting(&memberships, view, kind).map(|group| {
        let domains = memo.domains(view);
        levels_of(&group.definition, &domains).iter().any(|(_, mode)| *mode == Mode::Required)
    });
    let Some(has_required_level) = required.max() else { return Prepared::Skip };
    let limits = LazyCell::new(move || DomainLimits::of(pod, view, memo, kind));
    let namespace = pod.key.namespace.clone();
    Prepared::filter(LimitFilter { limits, has_required_level, kind, namespace })
}

/// The nodes that are forbidden for the pod because they would break the limit of a `Required`
/// level.
pub(crate) fn refused_by_required_levels(
    pod: &PodInfo,
    view: &View<'_>,
    memo: &TopologyMemo,
) -> NodeSet {
    required_levels(pod, view, memo).flat_map(|level| level.nodes.to_vec()).collect()
}

/// The nodes that are forbidden for the pod by a `Required` level wider than a host. A new node in
/// the same zone or rack would be refused too.
pub(crate) fn refused_above_hosts(pod: &PodInfo, view: &View<'_>, memo: &TopologyMemo) -> NodeSet {
    let wider = required_levels(pod, view, memo).filter(|level| level.level != HOST);
    wider.flat_map(|level| level.nodes.to_vec()).collect()
}

fn required_levels(
    pod: &PodInfo,
    view: &View<'_>,
    memo: &TopologyMemo,
) -> impl Iterator<Item = ClosedDomains> {
    let kinds = [UnitKind::Voters, UnitKind::Racks].into_iter();
    let levels = kinds.flat_map(|kind| DomainLimits::of(pod, view, memo, kind).levels);
    levels.filter(|level| level.is_required)
}

/// Returns the nodes in `nodes` that the limits of the pod's groups allow. If they allow none,
/// optional limits are dropped until a node remains. `Required` limits can still leave none.
/// [Crowded](Cause::Crowded) domains are left out where that leaves a node.
pub(super) fn safest_among(
    nodes: &NodeSet,
    pod: &PodInfo,
    view: &View<'_>,
    memo: &TopologyMemo,
) -> NodeSet {
    [UnitKind::Racks, UnitKind::Voters].into_iter().fold(nodes.clone(), |nodes, kind| {
        let limits = DomainLimits::of(pod, view, memo, kind);
        let mut open = open_nodes(&limits.kept(&nodes), &nodes);
        for level in &limits.crowded {
            if !open.is_subset(&level.nodes) {
                open.difference_with(&level.nodes);
            }
        }
        open
    })
}

/// Returns the memberships in which the pod is a voter, and whose group counts units of this
/// `kind`: single voters or whole racks.
pub(crate) fn voting<'a>(
    memberships: &'a [Membership],
    view: &'a View<'_>,
    kind: UnitKind,
) -> impl Iterator<Item = &'a Membership> {
    memberships
        .iter()
        .filter(move |membership| membership.voter && kind_of(membership, view) == kind)
}

/// Returns what the limits of this membership's group count: single voters or whole racks.
pub(crate) fn kind_of(membership: &Membership, view: &View<'_>) -> UnitKind {
    UnitKind::of(&view.group(&membership.key), membership)
}

/// Requeues the pod if the event may change the limits of its groups, or may let it fit on a node
/// that the limits allow.
pub(crate) fn may_help(pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
    match event {
        ClusterEvent::NodeUpdated { old, new } => {
            let is_available = |node: &NodeInfo| (node.unschedulable, node.unready);
            Hint::queue_if(
                old.labels != new.labels
                    || old.taints != new.taints
                    || old.allocatable != new.allocatable
                    || is_available(old) != is_available(new),
            )
        }
        // Only an unclaimed volume or the pod's own volume wakes the pod. Otherwise, in a burst,
        // each of hundreds of new volumes would wake each of hundreds of members.
        ClusterEvent::Storage(StorageEvent::Volume(change)) => {
            let own = || pod.volumes.iter().filter_map(|volume| volume.claim());
            Hint::queue_if(change.new.claim.as_ref().is_none_or(|claim| {
                claim.namespace == pod.key.namespace && own().any(|(name, _)| *name == claim.name)
            }))
        }
        ClusterEvent::Storage(StorageEvent::Claim(_))
        | ClusterEvent::PodPlaced(_)
        | ClusterEvent::NodeMoved { .. } => Hint::Skip,
        _ => Hint::Queue,
    }
}

impl DomainLimits {
    fn of(pod: &PodInfo, view: &View<'_>, memo: &TopologyMemo, kind: UnitKind) -> Self {
        Self::with(pod, view, memo, kind, &NodeSet::default())
    }

    /// Computes the limits of all groups of the pod, assuming that the unavailable nodes in `away`
    /// are back.
    ///
    /// A pod can be in two groups whose limits each allow some node, but no common one. So all
    /// limits are relaxed as one list, from the widest level on, and within a level in the order of
    /// the groups.
    pub(crate) fn with(
        pod: &PodInfo,
        view: &View<'_>,
        memo: &TopologyMemo,
        kind: UnitKind,
        away: &NodeSet,
    ) -> Self {
        let memberships = view.memberships(pod);
        let mut counted = voting(&memberships, view, kind).peekable();
        if counted.peek().is_none() {
            return Self::default();
        }
        let domains = memo.domains(view);
        let mut usable = eligible_nodes(pod, view);
        usable.union_with(away);
        // Free resources are looked up lazily. Only groups with racks need them, and they are slow
        // to compute in a view with hypothetical changes.
        let demands = LazyCell::new(|| demands(pod.template.requests.iter(), view));
        let has_room =
            |node: &NodeIndex| demands.iter().all(|demand| demand.left(*node) >= demand.request);

        let mut levels = Vec::new();
        let mut after_shrinking = Vec::new();
        for membership in counted {
            let group = view.group_to_join(pod, membership);
            let others = GroupOfPod::new(pod, membership, &group);
            let at_stake = levels_at_stake(&pod.uid, &group, &membership.definition, &domains);
            let mut closed = others.closed_domains(view, &domains, &at_stake, &usable, &has_room);
            if let Some(set) = ShrinkingSet::of(pod, &others, &group, view) {
                for crowded in set.crowded(&domains, &usable) {
                    match crowded.required(&others, &closed) {
                        Some(required) => closed.push(required),
                        None => after_shrinking.push(crowded),
                    }
                }
            }
            levels.extend(closed);
        }

        let_return_to_volume(&mut levels, pod, view);
        levels.sort_by_key(|level| level.position);
        let crowded = levels.extract_if(.., |level| level.cause == Cause::Crowded).collect();
        Self {
            levels,
            after_shrinking,
            crowded,
            without_driver: Drivers::of(pod, view).missing_on(),
        }
    }

    /// Drops the limits of the levels that are narrower than the level `key`. For example, if `key`
    /// is the zone label, the limits of racks and hosts are dropped. Does nothing if `key` is not a
    /// level.
    pub(crate) fn leave_out_narrower_than(&mut self, key: &str, domains: &FailureDomains) {
        let position = |key: &str| domains.levels.iter().position(|level| &*level.key == key);
        let widest = position(key);
        let stays = |level: &str| position(level) <= widest || widest.is_none();
        self.levels.retain(|level| stays(&level.level));
        self.after_shrinking.retain(|level| stays(&level.level));
    }

    /// Whether `node` is strictly safer than `other`: it satisfies every limit that `other`
    /// satisfies, and at least one more.
    pub(crate) fn prefer(&self, node: NodeIndex, other: NodeIndex) -> bool {
        breaks_fewer(self.levels.iter().map(|level| &level.nodes), node, other)
    }

    /// Whether both nodes are equally safe now, and `node` is safer once the group shrinks.
    pub(crate) fn prefer_for_shrinking(&self, node: NodeIndex, other: NodeIndex) -> bool {
        self.levels.iter().all(|level| level.nodes.contains(node) == level.nodes.contains(other))
            && breaks_fewer(self.after_shrinking.iter().map(|level| &level.nodes), node, other)
    }

    /// Returns the limits to enforce among `nodes`. Optional limits are dropped, the widest level
    /// first, until a node remains or only required limits are left. Optional limits that refuse
    /// unlabelled nodes are added last, if [`avoiding`] allows that.
    fn kept(&self, nodes: &NodeSet) -> Vec<&ClosedDomains> {
        let (unlabelled, mut kept): (Vec<_>, Vec<_>) = self
            .levels
            .iter()
            .partition(|level| level.cause == Cause::Unlabelled && !level.is_required);
        while open_nodes(&kept, nodes).is_empty() {
            let Some(widest) = kept.iter().position(|level| !level.is_required) else { break };
            kept.remove(widest);
        }
        // Even shares of too few zones are no reason to let the loss of one host stop the group.
        for hosts in self.crowded.iter().filter(|level| level.level == HOST) {
            let others = kept.iter().copied().filter(|level| !level.only_balances());
            let limits: Vec<_> = others.chain([hosts]).collect();
            let is_forced = open_nodes(&kept, nodes).is_subset(&hosts.nodes);
            if is_forced && !open_nodes(&limits, nodes).is_empty() {
                kept = limits;
            }
        }
        unlabelled
            .into_iter()
            .fold(kept, |kept, level| avoiding(level, &kept, nodes).unwrap_or(kept))
    }
}

impl<F: FnOnce() -> DomainLimits> Filter for LimitFilter<F> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let is_off = planted(Bug::IgnoreDomainLimits) || planted(Bug::IgnoreSiblings);
        if is_off || (nodes.len() < 2 && !self.has_required_level) {
            return;
        }
        let mut open = nodes.clone();
        let lacking: NodeSet = self.limits.without_driver.intersection(nodes).collect();
        if !lacking.is_empty() && !nodes.is_subset(&lacking) {
            refusals.refuse_set(&lacking, Status::unresolvable(NO_DRIVER));
            open.difference_with(&lacking);
        }

        for level in self.limits.kept(&open) {
            let mut refused = level.nodes.clone();
            refused.intersect_with(&open);
            if !refused.is_empty() {
                refusals.refuse_set(&refused, Status::unschedulable(level.reason()));
                open.difference_with(&refused);
            }
        }

        let mut avoid = |nodes: &NodeSet, reason: &dyn Fn() -> String| {
            let refused: NodeSet = nodes.intersection(&open).collect();
            if !refused.is_empty() && !open.is_subset(nodes) {
                refusals.refuse_set(&refused, Status::unschedulable(reason()));
                open.difference_with(&refused);
            }
        };
        for level in &self.limits.crowded {
            avoid(&level.nodes, &|| level.reason());
        }
        for CrowdedAfterShrinking { nodes, size, .. } in &self.limits.after_shrinking {
            avoid(nodes, &|| reasons::unsafe_after_shrinking(*size));
        }
    }

    fn compares_nodes(&self) -> bool {
        true
    }

    /// The limits of racks also depend on free room.
    fn influence(&self, added: &PodInfo) -> Influence {
        let may_count = self.kind == UnitKind::Racks || added.key.namespace == self.namespace;
        if self.has_required_level && may_count { Influence::Cluster } else { Influence::None }
    }
}

/// Whether `node` breaks only limits in `closed` that `other` breaks too, and `other` breaks at
/// least one more.
fn breaks_fewer<'a>(
    closed: impl Iterator<Item = &'a NodeSet> + Clone,
    node: NodeIndex,
    other: NodeIndex,
) -> bool {
    let mut breaks = closed.map(|nodes| (nodes.contains(node), nodes.contains(other)));
    breaks.clone().all(|(own, others)| others || !own) && breaks.any(|(own, others)| others && !own)
}

/// Makes a `Required` level optional if it refuses all nodes that can reach the pod's volumes:
/// keeping a member from its data would protect nothing. The limit per host stays required if a new
/// host could reach the volumes.
fn let_return_to_volume(levels: &mut [ClosedDomains], pod: &PodInfo, view: &View<'_>) {
    if !levels.iter().any(|level| level.is_required) || !has_volume(pod, view) {
        return;
    }

    let mut open = reaching_claims_of(pod, view.nodes().present().clone(), view);
    for level in levels.iter_mut().filter(|level| level.is_required) {
        if open.is_subset(&level.nodes) {
            level.is_required = level.level == HOST
                && level.cause == Cause::Full
                && open.iter().any(|node| new_host_reaches(pod, node, view));
        } else {
            open.difference_with(&level.nodes);
        }
    }
}

/// Tries to add the limit `unlabelled`, which refuses the nodes that lack a level's label, to the
/// limits in `kept`. Returns the combined limits. Returns None if they would leave the pod no node,
/// or force it onto the host of another member although `kept` alone does not.
///
/// If no node remains, optional limits of the same level may be dropped, but none of another level.
/// So a missing rack label never puts too many members into a zone.
fn avoiding<'a>(
    unlabelled: &'a ClosedDomains,
    kept: &[&'a ClosedDomains],
    nodes: &NodeSet,
) -> Option<Vec<&'a ClosedDomains>> {
    let yields = |limit: &&ClosedDomains| {
        limit.level == unlabelled.level
            && &*limit.level != HOST
            && !limit.is_required
            && limit.cause != Cause::Unlabelled
    };
    let mut limits = [kept, &[unlabelled]].concat();
    while open_nodes(&limits, nodes).is_empty() {
        limits.remove(limits.iter().position(yields)?);
    }

    let shares_host = |limits| open_nodes(limits, nodes).is_subset(&unlabelled.group.hosts);
    (!shares_host(&limits) || shares_host(kept)).then(|| limits.clone())
}

/// Returns the nodes in `nodes` that none of the limits refuses.
fn open_nodes(limits: &[&ClosedDomains], nodes: &NodeSet) -> NodeSet {
    let mut open = nodes.clone();
    limits.iter().for_each(|limit| open.difference_with(&limit.nodes));
    open
}
