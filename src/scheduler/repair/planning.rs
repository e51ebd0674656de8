//! Decides what helps one database. The search goes on in small steps between scheduling cycles.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use super::Context;
use super::agenda::Need;
use super::member::Restriction;
use super::placeholders::NodeRequest;
use super::room::{RoomSearch, without};
use crate::groups::GroupKey;
use crate::model::Str;
use crate::moves::{groups_of, may_leave};
use crate::placement::{GroupStanding, ZONE};
use crate::plugins::usable::{expected_zones, new_claims, usable_nodes};
use crate::scheduler::cycle::favourites;
use crate::scheduler::need_for;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo};

/// The most members of one group that are tried.
const MEMBERS_MAX: usize = 8;
/// The most zones that are tried for one member.
const ZONES_MAX: usize = 16;

/// A move that has not been stored yet.
#[derive(Debug)]
pub(super) struct Plan {
    /// The member as a pending pod.
    pub member: Arc<PodInfo>,
    pub to: Str,
    pub displaced: Vec<Arc<PodInfo>>,
    pub restriction: Option<Restriction>,
}

/// The state of the search for one need.
#[derive(Debug, Default)]
pub(super) struct Search {
    /// The members that are still to be looked at, by uid.
    members: VecDeque<Str>,
    /// The uid of a member, and a node on which room may be made for it.
    targets: VecDeque<(Str, Str)>,
    /// The best plan so far. The search ends with one that has no restriction.
    pub plan: Option<Plan>,
    /// The node that would help if no room can be made.
    pub request: Option<NodeRequest>,
    /// Room or readiness that comes later may allow a move without a person.
    pub may_change: bool,
    /// Pods that are being deleted will make enough room.
    pub awaits_room: bool,
}

impl Search {
    pub(super) fn begin(need: &Need, context: &Context<'_>) -> Self {
        let members = match need {
            Need::Room(uid) => [uid.clone()].into(),
            Need::Spread(key) => context.crowded_members(key),
        };
        Self { members, ..Self::default() }
    }

    /// Looks at one member or one node. Returns whether the search has ended.
    pub(super) fn step(&mut self, context: &Context<'_>) -> bool {
        if let Some(pod) = self.members.pop_front().and_then(|uid| context.cache.pod(&uid)) {
            if pod.node_name.is_empty() {
                self.look_at_pending(pod, context);
            } else {
                self.look_at_placed(pod, context);
            }
        } else if let Some((uid, node)) = self.targets.pop_front() {
            self.try_target(&uid, &node, context);
        }

        self.is_solved() || (self.members.is_empty() && self.targets.is_empty())
    }

    pub(super) fn is_solved(&self) -> bool {
        self.plan.as_ref().is_some_and(|plan| plan.restriction.is_none())
    }

    fn offer(&mut self, plan: Plan) {
        if self.plan.as_ref().is_none_or(|best| plan.restriction < best.restriction) {
            self.plan = Some(plan);
        }
    }

    /// A member that waits for a safe node, or that fits on none.
    fn look_at_pending(&mut self, pod: &Arc<PodInfo>, context: &Context<'_>) -> Option<()> {
        let view = context.view();
        let framework = context.framework_of(pod)?;
        self.may_change = true;
        if let Some(wait) = context.patience.wait_of(&pod.uid) {
            // Another member may have taken a safe domain since the wait began.
            let mut nodes = wait.full.clone();
            nodes.insert(wait.instead);
            let safest = framework.safest(pod, &view, &nodes);
            let full = if safest.contains(wait.instead) { NodeSet::default() } else { safest };

            if !wait.is_brief {
                self.request = context.request(pod, &full, wait.zones.clone());
            }
            return self.add_targets(pod, &full, context);
        }

        let mut usable = usable_nodes(pod, &view);
        let mut safest = framework.safest(pod, &view, &usable);
        usable.difference_with(&safest);
        safest = framework.full_nodes(pod, &view, &safest);
        self.add_targets(pod, &safest, context);

        // An autoscaler sees this pod itself, but does not know which zones are safe.
        if let Some(unsafe_node) = usable.iter().next() {
            self.request = context.request(pod, &safest, expected_zones(pod, &view, unsafe_node));
        }
        let is_new = new_claims(pod, &view).next().is_some();
        if !is_new || need_for(pod, &view, &context.domains, &BTreeSet::new()).is_some() {
            self.add_targets(pod, &framework.full_nodes(pod, &view, &usable), context);
        }
        Some(())
    }

    /// A member of a group that one failure would stop.
    fn look_at_placed(&mut self, pod: &Arc<PodInfo>, context: &Context<'_>) -> Option<()> {
        let framework = context.framework_of(pod)?;
        let restriction = context.restriction(pod);
        let successor = Arc::new(context.specs.successor(pod)?);
        let view = context.view().with(without([pod]));
        let plan = |to: NodeIndex, restriction| Plan {
            member: successor.clone(),
            to: view.nodes().name(to).clone(),
            displaced: Vec::new(),
            restriction,
        };
        let helps = |to: &NodeIndex| context.is_better(pod, *to);

        let from = view.snapshot().node_of(&pod.uid)?;
        let safer = framework.safer_places(&successor, &view, from, &NodeSet::default());
        let safer = safer.map(|(_, safer)| (safer.nodes, safer.zones));
        let safer = safer.or_else(|| Some((context.better_zones(pod, &successor)?, Vec::new())));
        let Some((safer_nodes, safer_zones)) = safer else {
            let pinned = pod.has_claims().then(|| PodInfo::clone(&successor))?;
            let (renewed, view) = context.view().with(without([pod])).with_new_volumes(pinned);
            let to = favourites(framework, &renewed, &view).into_iter().next().filter(helps)?;
            self.offer(plan(to, Some(Restriction::NewVolume)));
            return Some(());
        };

        self.may_change |= restriction.is_none();
        if restriction.is_none() && !context.may_start(pod) {
            return None;
        }
        if let Some(to) = favourites(framework, &successor, &view).into_iter().next().filter(helps)
        {
            self.offer(plan(to, restriction));
        } else if restriction.is_none() {
            let full = framework.full_nodes(&successor, &view, &safer_nodes);
            if self.request.is_none() && full.iter().next().as_ref().is_none_or(helps) {
                self.request = context.request(&successor, &full, safer_zones);
            }
            self.add_targets(&successor, &full, context);
        }
        Some(())
    }

    fn add_targets(
        &mut self,
        member: &Arc<PodInfo>,
        nodes: &NodeSet,
        context: &Context<'_>,
    ) -> Option<()> {
        let search = RoomSearch { context, framework: context.framework_of(member)?, member };
        let table = context.cache.snapshot.nodes();
        let targets = search.targets(nodes).into_iter();
        self.targets.extend(targets.map(|node| (member.uid.clone(), table.name(node).clone())));
        Some(())
    }

    /// The cluster may have changed since the target was chosen.
    fn try_target(&mut self, uid: &str, name: &Str, context: &Context<'_>) -> Option<()> {
        let pod = context.cache.pod(uid)?;
        let target = context.cache.snapshot.nodes().find(name)?;
        let member = if context.cache.snapshot.pod(uid).is_none() {
            pod.clone()
        } else {
            context.is_better(pod, target).then(|| context.specs.successor(pod))??.into()
        };

        let search = RoomSearch { context, framework: context.framework_of(pod)?, member: &member };
        let displaced = search.displaced_from(target)?;
        // A scheduler may prefer another node, or keep this one for a pod that cannot start.
        let needs_steering = context.cache.snapshot.pod(uid).is_some() && search.fits_now(target);
        if needs_steering || !displaced.is_empty() {
            self.offer(Plan { member, to: name.clone(), displaced, restriction: None });
        } else {
            // The room is free, or about to be, without any eviction.
            *self = Self { may_change: true, awaits_room: true, ..Self::default() };
        }
        Some(())
    }
}

impl Context<'_> {
    /// The members that share a domain whose failure would stop the group. Those that were moved
    /// lately come last.
    fn crowded_members(&self, key: &GroupKey) -> VecDeque<Str> {
        let view = self.view();
        let Some(group) = GroupStanding::of(&view, &self.domains, key) else {
            return VecDeque::new();
        };

        let mut voters = group.voters();
        voters.retain(|member| {
            let is_crowded = group.levels.iter().any(|level| {
                let domains = self.domains.level(&level.key);
                let own =
                    domains.and_then(|domains| level.members_in(domains.domain(member.node)?));
                own.is_some_and(|own| own.members > group.units.tolerance)
            });
            (is_crowded || !group.lost_by_declared.is_empty()) && self.is_enabled_for(&member.pod)
        });

        // The highest ordinals are the least likely to lead, and the first to go when it shrinks.
        voters.reverse();
        voters.sort_by_key(|member| self.history.pause_of(&member.pod.key, self.now));
        voters.into_iter().take(MEMBERS_MAX).map(|member| member.pod.uid.clone()).collect()
    }

    /// The usable nodes of the zones in which a member would make its database safer. The
    /// scheduling stages miss them if another member is in a zone that takes no more pods.
    fn better_zones(&self, pod: &Arc<PodInfo>, successor: &PodInfo) -> Option<NodeSet> {
        let view = self.view();
        let usable = usable_nodes(successor, &view);
        let zones = view.topology(&ZONE.into());
        let own = zones.domain(view.snapshot().node_of(&pod.uid)?);

        let mut better = NodeSet::default();
        for zone in zones.domains().filter(|zone| Some(*zone) != own).take(ZONES_MAX) {
            let nodes = zones.nodes(zone).iter().copied().filter(|node| usable.contains(*node));
            if nodes.clone().next().is_some_and(|first| self.is_better(pod, first)) {
                nodes.for_each(|node| better.insert(node));
            }
        }
        (!better.is_empty()).then_some(better)
    }

    /// Whether the database of a member allows its eviction now.
    fn may_start(&self, pod: &PodInfo) -> bool {
        let view = self.view();
        self.database_of(pod).is_some_and(|name| {
            let database = groups_of(&view, &self.domains, &pod.key.namespace, &name);
            may_leave(&view, &database, pod, &self.away).is_ok()
        })
    }

    /// Asks for a node in the zones of the `full` nodes, or in one of `zones`.
    fn request(&self, pod: &Arc<PodInfo>, full: &NodeSet, zones: Vec<Str>) -> Option<NodeRequest> {
        let view = self.view();
        let of_nodes = full.iter().filter_map(|node| view.nodes().info(node).labels.get(ZONE));
        let zones: BTreeSet<Str> = of_nodes.cloned().chain(zones).collect();
        if zones.is_empty() && full.is_empty() {
            return None;
        }

        let memberships = view.memberships(pod);
        let groups: Vec<_> = memberships.iter().map(|member| view.group(&member.key)).collect();
        let hosts = groups.iter().flat_map(|group| group.voters()).map(|member| member.node);
        let avoided = hosts.map(|node| view.nodes().name(node).clone()).collect();
        Some(NodeRequest { member: pod.clone(), zones, avoided })
    }
}
