//! How many members of a database a failure domain may have: the rule that QuorumSpread applies to
//! voters, and DeclaredRack to declared racks. Where it leaves no node, the limits of the widest
//! level that is not required are given up first.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::rc::Rc;

use super::reach::{has_volume, reaching_claims_of};
use super::relaxing::requiring_policy;
use super::shrinking::{CrowdedAfterShrinking, crowded_after_shrinking};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Effort, Filter, Hint, Prepared, Proposal, ReadyFilter,
    Refusals, Status, StorageEvent,
};
use crate::groups::{Definition, Membership, Mode, Rule};
use crate::model::Str;
use crate::placement::{
    FailureDomains, HOST, LevelDomains, Quota, TopologyMemo, Unit, UnitKind, Units, levels_of,
};
use crate::plugins::demands::demands;
use crate::plugins::drivers::Drivers;
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{Domain, Group, NodeIndex, NodeInfo, NodeSet, PodInfo, View};

/// So many domains a refusal names.
const NAMED_MAX: usize = 5;
const NO_DRIVER: &str = "node(s) without the CSI driver of the pod's volumes";

/// The domains that may not take the pod, level by level, the widest first.
#[derive(Default)]
pub struct DomainLimits {
    levels: Vec<FullDomains>,
    /// Avoided only among the nodes that `levels` leave.
    after_shrinking: Vec<CrowdedAfterShrinking>,
    /// The pod would not start on these nodes, however safe they are.
    without_driver: NodeSet,
}

/// The domains of one level that have as many members of a group as they may have.
struct FullDomains {
    position: Position,
    /// Whether the pod waits if there is no other node.
    required: bool,
    nodes: NodeSet,
    /// What people call the level.
    level: Str,
    names: Vec<Str>,
    why: Closure,
    /// No domain of the level may have more members, or racks.
    limit: u32,
    group: Rc<GroupOfPod>,
}

/// Why nodes may not take the pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Closure {
    Full,
    /// Their domains are kept for racks that have no member yet.
    Reserved,
    /// They lack the label of the level, so they could be in any domain.
    Unlabelled,
}

/// The position of a level among those of its group, from the widest on. A declared domain comes
/// before the first level whose domains are no wider.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    level: usize,
    is_level: bool,
}

/// A group of the pod, and its members without the pod.
struct GroupOfPod {
    membership: Membership,
    units: Units,
    /// The level by which the database itself keeps copies apart, and the number of copies.
    own_level: Option<(Str, u32)>,
}

/// The filter for the groups in which a pod votes and that count members of this kind.
pub fn limit_domains<'a>(
    pod: &PodInfo,
    view: &View<'_>,
    memo: &TopologyMemo,
    kind: UnitKind,
) -> Prepared<ReadyFilter<'a>> {
    let limits = DomainLimits::of(pod, view, memo, kind);
    if limits.levels.is_empty()
        && limits.after_shrinking.is_empty()
        && limits.without_driver.is_empty()
    {
        return Prepared::Skip;
    }
    Prepared::filter(limits)
}

/// The nodes that levels which a policy requires refuse to the pod.
pub fn refused_by_required_levels(pod: &PodInfo, view: &View<'_>, memo: &TopologyMemo) -> NodeSet {
    required_levels(pod, view, memo).flat_map(|level| level.nodes.to_vec()).collect()
}

/// Those of them beside which a new node would be refused too.
pub fn refused_above_hosts(pod: &PodInfo, view: &View<'_>, memo: &TopologyMemo) -> NodeSet {
    let wider = required_levels(pod, view, memo).filter(|level| level.level != HOST);
    wider.flat_map(|level| level.nodes.to_vec()).collect()
}

fn required_levels(
    pod: &PodInfo,
    view: &View<'_>,
    memo: &TopologyMemo,
) -> impl Iterator<Item = FullDomains> {
    let kinds = [UnitKind::Voters, UnitKind::Racks].into_iter();
    kinds.flat_map(|kind| DomainLimits::of(pod, view, memo, kind).levels).filter(|it| it.required)
}

/// Those of the nodes that keep the most limits of the pod's groups.
pub(super) fn safest_among(
    nodes: &NodeSet,
    pod: &PodInfo,
    view: &View<'_>,
    memo: &TopologyMemo,
) -> NodeSet {
    [UnitKind::Racks, UnitKind::Voters].into_iter().fold(nodes.clone(), |nodes, kind| {
        left(&DomainLimits::of(pod, view, memo, kind).kept(&nodes), &nodes)
    })
}

/// What helps a pod whose groups have too many members in the domains that are left.
pub fn advice(blocked: &BlockedPod<'_>, memo: &TopologyMemo, kind: UnitKind) -> Vec<Proposal> {
    let mut limits = DomainLimits::of(blocked.pod, blocked.view, memo, kind);
    let kept = limits.kept(blocked.nodes);
    let refuses = |level: &&&FullDomains| level.nodes.intersection(blocked.nodes).next().is_some();
    let Some(widest) = kept.iter().find(refuses) else {
        return Vec::new();
    };
    let level = widest.level.clone();
    let position = widest.position;
    let policy = requiring_policy(&widest.group.membership, &level);
    let warning = match widest.group.membership.definition.defaults_for(&level) {
        Some(_) => {
            "this weakens the rule for all databases. If the chart has created the policy, also \
             clear its value requiredLevel"
        }
        None => "this weakens the rule for all databases of the policy",
    };
    let cause = match (blocked.volumes_at, &policy) {
        (Some(place), Some((policy, _))) => {
            format!("its volume is {place}, but under {policy} {}", widest.cause())
        }
        _ => widest.cause(),
    };

    // A node in another domain does not help a pod that has to stay with its volume.
    let mut advice = Vec::new();
    if blocked.volumes_at.is_none() {
        let add = Advice::new(Effort::Node, widest.missing_node(), 1).because(&cause);
        advice.push(add.adding(blocked.better_node(None)));
    }
    if let Some((policy, command)) = policy {
        let text = format!("set mode: Preferred for level {level} in {policy}");
        let same = limits.levels.iter_mut().filter(|one| one.position == position);
        same.for_each(|level| level.required = false);
        let nodes = left(&limits.kept(blocked.nodes), blocked.nodes).len();
        let mut relaxed = Advice::new(Effort::Rule, text, nodes).because(cause).done_by(command);
        relaxed.warning = Some(warning.to_owned());
        advice.push(relaxed);
    }
    advice
}

/// The groups of a pod in which it votes and that count members of this kind.
pub fn voting<'a>(
    memberships: &'a [Membership],
    view: &'a View<'_>,
    kind: UnitKind,
) -> impl Iterator<Item = &'a Membership> {
    let counts = move |one: &Membership| kind_of(one, view) == kind;
    memberships.iter().filter(move |one| one.voter && counts(one))
}

/// What is counted in a group of a pod.
pub fn kind_of(membership: &Membership, view: &View<'_>) -> UnitKind {
    UnitKind::of(&view.group(&membership.key), membership)
}

impl DomainLimits {
    /// The limits of all these groups. Together they may leave no node, although each would leave
    /// one, so they are given up together: the widest level of any of them first, and of equally
    /// wide ones that of the first group.
    fn of(pod: &PodInfo, view: &View<'_>, memo: &TopologyMemo, kind: UnitKind) -> Self {
        Self::with(pod, view, memo, kind, &NodeSet::default())
    }

    /// The limits that hold once these nodes are back.
    pub fn with(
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
        // Only groups with racks ask for it, and an overlay makes it copy the columns.
        let demands = LazyCell::new(|| demands(pod.template.requests.iter(), view));
        let has_room = |node: &NodeIndex| demands.iter().all(|one| one.left(*node) >= one.request);

        let mut levels = Vec::new();
        let mut after_shrinking = Vec::new();
        for membership in counted {
            let group = view.group_to_join(pod, membership);
            let units = Units::beside(&pod.uid, membership, &group);
            let own_level = own_level(&group, &membership.definition, &units);
            let others = GroupOfPod { units, own_level, membership: membership.clone() };
            levels.extend(others.full_domains(view, &domains, &usable, &has_room));
            if kind == UnitKind::Voters {
                let group = (membership, &*group);
                after_shrinking.extend(crowded_after_shrinking(pod, group, &domains, &usable));
            }
        }

        let_return_to_volume(&mut levels, pod, view);
        levels.sort_by_key(|level| level.position);
        Self { levels, after_shrinking, without_driver: Drivers::of(pod, view).missing_on() }
    }

    /// Leaves out the levels with domains that are narrower than those of `key`.
    pub fn leave_out_narrower_than(&mut self, key: &str, domains: &FailureDomains) {
        let position = |key: &str| domains.levels.iter().position(|level| &*level.key == key);
        let widest = position(key);
        let stays = |level: &str| position(level) <= widest || widest.is_none();
        self.levels.retain(|level| stays(&level.level));
        self.after_shrinking.retain(|level| stays(&level.level));
    }

    /// Whether one node keeps more limits than another, and all that the other keeps.
    pub fn prefer(&self, one: NodeIndex, other: NodeIndex) -> bool {
        breaks_fewer(self.levels.iter().map(|level| &level.nodes), one, other)
    }

    /// Whether two nodes are equally safe now, and the first is safer once the group shrinks.
    pub fn prefer_for_shrinking(&self, one: NodeIndex, other: NodeIndex) -> bool {
        self.levels.iter().all(|level| level.nodes.contains(one) == level.nodes.contains(other))
            && breaks_fewer(self.after_shrinking.iter().map(|level| &level.nodes), one, other)
    }

    /// The levels that are kept if the pod has to go to one of these nodes.
    fn kept(&self, nodes: &NodeSet) -> Vec<&FullDomains> {
        let (unlabelled, mut kept): (Vec<_>, Vec<_>) =
            self.levels.iter().partition(|level| level.is_unlabelled() && !level.required);
        while left(&kept, nodes).is_empty() {
            // Where even the required ones leave nothing, all others are beside the point.
            match kept.iter().position(|level| !level.required) {
                Some(widest) => _ = kept.remove(widest),
                None => break,
            }
        }
        unlabelled
            .into_iter()
            .fold(kept, |kept, level| avoiding(level, &kept, nodes).unwrap_or(kept))
    }
}

impl Filter for DomainLimits {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let mut asked = nodes.clone();
        let lacking: NodeSet = self.without_driver.intersection(nodes).collect();
        if !lacking.is_empty() && !nodes.is_subset(&lacking) {
            refusals.refuse_set(&lacking, Status::unresolvable(NO_DRIVER));
            asked.difference_with(&lacking);
        }

        for level in self.kept(&asked) {
            let mut refused = level.nodes.clone();
            refused.intersect_with(&asked);
            if !refused.is_empty() {
                refusals.refuse_set(&refused, Status::unschedulable(level.reason()));
                asked.difference_with(&refused);
            }
        }

        for CrowdedAfterShrinking { nodes, size, .. } in &self.after_shrinking {
            let refused: NodeSet = nodes.intersection(&asked).collect();
            if !refused.is_empty() && !asked.is_subset(nodes) {
                let reason = format!("node(s) that would be unsafe after scaling down to {size}");
                refusals.refuse_set(&refused, Status::unschedulable(reason));
                asked.difference_with(&refused);
            }
        }
    }

    fn compares_nodes(&self) -> bool {
        true
    }
}

/// Whether `one` is in fewer of these sets than `other`, and only in those that `other` is in too.
fn breaks_fewer<'a>(
    closed: impl Iterator<Item = &'a NodeSet> + Clone,
    one: NodeIndex,
    other: NodeIndex,
) -> bool {
    let mut breaks = closed.map(|nodes| (nodes.contains(one), nodes.contains(other)));
    breaks.clone().all(|(one, other)| other || !one) && breaks.any(|(one, other)| other && !one)
}

/// A required level gives way if it refuses all nodes that reach the volumes of the pod. To keep
/// the member from its data would protect nothing.
fn let_return_to_volume(levels: &mut [FullDomains], pod: &PodInfo, view: &View<'_>) {
    if !levels.iter().any(|level| level.required) || !has_volume(pod, view) {
        return;
    }

    let mut left = reaching_claims_of(pod, view.nodes().present().clone(), view);
    for level in levels.iter_mut().filter(|level| level.required) {
        level.required = !left.is_subset(&level.nodes);
        if level.required {
            left.difference_with(&level.nodes);
        }
    }
}

/// The limits that also refuse nodes without a label; none if that leaves no node. Only limits of
/// the same level are given up for it, so a missing rack label never crowds a zone or a host.
fn avoiding<'a>(
    unlabelled: &'a FullDomains,
    kept: &[&'a FullDomains],
    nodes: &NodeSet,
) -> Option<Vec<&'a FullDomains>> {
    let yields = |limit: &&FullDomains| {
        limit.level == unlabelled.level
            && &*limit.level != HOST
            && !limit.required
            && !limit.is_unlabelled()
    };
    let mut limits = [kept, &[unlabelled]].concat();
    while left(&limits, nodes).is_empty() {
        limits.remove(limits.iter().position(yields)?);
    }
    Some(limits)
}

fn left(levels: &[&FullDomains], nodes: &NodeSet) -> NodeSet {
    let mut left = nodes.clone();
    levels.iter().for_each(|level| left.difference_with(&level.nodes));
    left
}

impl GroupOfPod {
    /// The full domains of all levels. `usable` are the nodes on which the pod could run at all.
    fn full_domains(
        self,
        view: &View<'_>,
        domains: &FailureDomains,
        usable: &NodeSet,
        has_room: &dyn Fn(&NodeIndex) -> bool,
    ) -> Vec<FullDomains> {
        let group = Rc::new(self);
        let definition = &group.membership.definition;
        let units = &group.units;
        let levels = levels_of(definition, domains);
        let mut full = full_declared(&group, domains, &levels);
        for (number, (level, mode)) in levels.into_iter().enumerate() {
            let limit = group.limit(level, mode, usable);
            let found = units.by_domain(level);
            let by_domain = found.chunk_by(|(one, _), (other, _)| one == other);
            let overfilled = by_domain
                .filter(|there| units.overfill(there.iter().map(|(_, unit)| *unit), limit));
            let overfilled: Vec<Domain> = overfilled.map(|there| there[0].0).collect();
            let kept = kept_for_racks(units, level, &found, usable, has_room);
            let of = |domains: &[Domain], why: Closure| {
                let mut nodes = NodeSet::default();
                domains.iter().for_each(|domain| level.column.add_nodes(*domain, &mut nodes));
                FullDomains {
                    position: Position { level: number, is_level: true },
                    required: mode == Mode::Required && why != Closure::Reserved,
                    nodes,
                    level: level.key.clone(),
                    names: domains.iter().map(|domain| level.name(*domain)).collect(),
                    why,
                    limit,
                    group: group.clone(),
                }
            };
            // If every domain is full, one whose loss stops the group already is the best.
            let stopping = found.chunk_by(|(one, _), (other, _)| one == other).filter(|there| {
                let stops = |limit| units.overfill(there.iter().map(|(_, unit)| *unit), limit);
                limit == units.tolerance && stops(limit) && !stops(limit + 1)
            });
            let stopping: Vec<Domain> = stopping.map(|there| there[0].0).collect();
            // What comes first is given up first.
            let all = [
                of(&kept, Closure::Reserved),
                of(&overfilled, Closure::Full),
                of(&stopping, Closure::Full),
            ];
            full.extend(all.into_iter().filter(|domains| !domains.nodes.is_empty()));

            if !view.nodes().present().is_subset(level.column.holders()) {
                let mut nodes = view.nodes().present().clone();
                nodes.difference_with(level.column.holders());
                full.push(FullDomains { nodes, ..of(&[], Closure::Unlabelled) });
            }
        }
        full
    }

    /// How many members, or racks, a domain of the level may have.
    fn limit(&self, level: &LevelDomains, mode: Mode, usable: &NodeSet) -> u32 {
        let units = &self.units;
        let count = level.count(usable);
        let quota = Quota::new(units.size, units.tolerance, count);
        let limit = match (&self.own_level, mode) {
            // Once each copy has a domain, more members in one of them take no second copy.
            (Some((key, copies)), _) if *key == level.key => {
                let used = units.by_domain(level).chunk_by(|one, other| one.0 == other.0).count();
                let wanted = if mode == Mode::Required { *copies } else { count.min(*copies) };
                if used < wanted as usize { units.tolerance.max(1) } else { quota.members_max }
            }
            // What is required holds as it is, whether it can be had or not.
            (_, Mode::Required) => units.tolerance.max(1),
            (_, Mode::Preferred) => quota.members_max,
        };
        self.membership.definition.max_members.map_or(limit, |max| limit.min(max))
    }
}

fn own_level(group: &Group, definition: &Definition, units: &Units) -> Option<(Str, u32)> {
    let label = group.apart_by(definition).filter(|_| units.kind == UnitKind::Voters)?;
    let Rule::Copies { factor, .. } = group.rule(definition, units.size) else { return None };
    Some((label.clone(), factor))
}

/// The domains without a rack, if there are only as many of them as racks that have no member yet.
/// A rack that has a domain leaves them alone.
fn kept_for_racks(
    units: &Units,
    level: &LevelDomains,
    found: &[(Domain, Unit)],
    usable: &NodeSet,
    has_room: &dyn Fn(&NodeIndex) -> bool,
) -> Vec<Domain> {
    let racks = units.racks_without(found);
    if racks == 0 {
        return Vec::new();
    }
    let is_free = |domain: &Domain| found.iter().all(|(taken, _)| taken != domain);
    let open = usable.iter().filter(has_room).filter_map(|node| level.domain(node));
    let free: BTreeSet<Domain> = open.filter(is_free).collect();
    if free.len() > racks as usize { Vec::new() } else { free.into_iter().collect() }
}

/// Declared domains, which may share hosts: each is looked at by itself.
fn full_declared(
    group: &Rc<GroupOfPod>,
    domains: &FailureDomains,
    levels: &[(&LevelDomains, Mode)],
) -> Vec<FullDomains> {
    let units = &group.units;
    let limit = units.tolerance.max(1);
    let full = domains.declared.iter().filter(|domain| {
        !domain.hosts.is_empty() && units.overfill(units.on(&domain.hosts).into_iter(), limit)
    });
    let full = full.map(|domain| FullDomains {
        position: Position { level: first_no_wider(levels, &domain.hosts), is_level: false },
        required: false,
        nodes: domain.hosts.clone(),
        level: "declared domain".into(),
        names: vec![domain.name.clone()],
        why: Closure::Full,
        limit,
        group: group.clone(),
    });
    full.collect()
}

/// The first level whose domains have no more hosts than these.
fn first_no_wider(levels: &[(&LevelDomains, Mode)], hosts: &NodeSet) -> usize {
    let widest = |level: &LevelDomains| {
        let sizes = level.column.domains().map(|domain| level.column.nodes(domain).len());
        sizes.max().unwrap_or(0)
    };
    let first = levels.iter().position(|(level, _)| widest(level) <= hosts.len());
    first.unwrap_or(levels.len())
}

impl FullDomains {
    fn is_unlabelled(&self) -> bool {
        self.why == Closure::Unlabelled
    }

    fn reason(&self) -> String {
        if self.is_unlabelled() {
            let group = &self.group.membership.key;
            return format!("node(s) without the label {}, by which {group} is spread", self.level);
        }
        let shown: Vec<&str> = self.names.iter().take(NAMED_MAX).map(|name| &**name).collect();
        let more = match self.names.len().saturating_sub(NAMED_MAX) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let level = self.level_name();
        let shown = shown.join(", ");
        if self.why == Closure::Reserved {
            let group = &self.group.membership.key;
            return format!(
                "node(s) in a {level} that is reserved for a rack of {group} without members: \
                 {shown}{more}"
            );
        }
        format!(
            "node(s) in a {level} that may have at most {}, which can lose {}: {shown}{more}",
            self.maximum(),
            self.group.units.tolerance,
        )
    }

    /// Which node would take the pod.
    fn missing_node(&self) -> String {
        match &*self.level {
            _ if self.is_unlabelled() => format!("give the nodes the label {}", self.level),
            HOST => "add a node".to_owned(),
            _ => format!("add a node in another {}", self.level_name()),
        }
    }

    /// Why the nodes with room do not take the pod.
    fn cause(&self) -> String {
        if self.is_unlabelled() {
            return format!("the nodes with room have no label {}", self.level);
        }
        let GroupOfPod { membership, units, .. } = &*self.group;
        let members = match units.kind {
            UnitKind::Voters => "members",
            kind => kind.name(),
        };
        format!(
            "no {} may have more than {} of the {} {members} of {}",
            self.level_name(),
            self.limit,
            units.size,
            membership.key
        )
    }

    /// What a domain of the level may have.
    fn maximum(&self) -> String {
        let GroupOfPod { membership, units, .. } = &*self.group;
        let kind = units.kind.name();
        format!("{} of the {} {kind} of {}", self.limit, units.size, membership.key)
    }

    fn level_name(&self) -> &str {
        match &*self.level {
            HOST => "host",
            level => level.rsplit('/').next().unwrap_or(level),
        }
    }
}

/// What may change how a group stands, or give it room elsewhere.
pub fn may_help(event: &ClusterEvent<'_>) -> Hint {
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
        ClusterEvent::Storage(StorageEvent::Claim(_))
        | ClusterEvent::PodPlaced(_)
        | ClusterEvent::NodeMoved { .. } => Hint::Skip,
        _ => Hint::Queue,
    }
}
