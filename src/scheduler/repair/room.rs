//! Chooses stateless pods to evict to make room for a member. Each must fit on another node.

use std::cmp::Reverse;
use std::sync::Arc;

use super::Context;
use super::ready_pods::ReadyPods;
use crate::framework::Framework;
use crate::framework::choice::favourites;
use crate::planted::{Bug, planted};
use crate::plugins::demands::demands;
use crate::safety::consent::{is_switched_off, may_displace};
use crate::safety::is_displaceable;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// The most pods that are evicted for one member.
const DISPLACED_MAX: usize = 16;
/// The most pods on one node that are considered for eviction.
const CANDIDATES_MAX: usize = 32;
/// The most nodes that are tried for one member.
const TARGETS_MAX: usize = 32;

/// The search for pods whose eviction makes room for one member.
pub(super) struct RoomSearch<'a> {
    context: &'a Context<'a>,
    framework: &'a Framework,
    /// The pending member, or its replacement if it runs. `fit_elsewhere` also takes a bound pod.
    member: &'a Arc<PodInfo>,
    obeys_budgets: bool,
}

impl<'a> RoomSearch<'a> {
    /// Returns None if `member` belongs to another scheduler.
    pub(super) fn new(context: &'a Context<'a>, member: &'a Arc<PodInfo>) -> Option<Self> {
        let framework = context.framework_of(member)?;
        Some(Self { context, framework, member, obeys_budgets: true })
    }

    /// Whether only PodDisruptionBudgets prevent making room on `target`.
    pub(super) fn waits_for_budget(self, target: NodeIndex) -> bool {
        let view = self.context.view();
        let is_kept = |pod: &Arc<PodInfo>| view.snapshot().budgets().refusing(&view, pod).is_some();
        self.displaceable(target).iter().any(is_kept)
            && Self { obeys_budgets: false, ..self }.displaced_from(target).is_some()
    }

    /// The nodes on which evicting stateless pods would free enough room. Nodes where no
    /// application would lose its last ready pod come first. Ties go to the smallest shortfall.
    pub(super) fn targets(&self, nodes: &NodeSet) -> Vec<NodeIndex> {
        let view = self.context.view();
        let demands = demands(self.member.template.requests.iter(), &view);
        let lack = |node: NodeIndex| {
            let missing = demands.iter().map(|demand| {
                let amount = demand.request.saturating_sub(demand.left(node)).max(0);
                i128::from(amount) * 1000 / i128::from(demand.request)
            });
            missing.max()
        };
        let is_enough = |node: NodeIndex, displaced: &[Arc<PodInfo>]| {
            demands.iter().all(|demand| {
                let leaving = view.pods_on(node).filter(|pod| self.context.is_leaving(pod));
                let freed = leaving.chain(displaced).map(|pod| demand.of(pod));
                freed.fold(demand.left(node), i64::saturating_add) >= demand.request
            })
        };

        let mut nodes = nodes.to_vec();
        nodes.sort_by_cached_key(|node| (lack(*node), view.nodes().name(*node)));
        let nodes = nodes.into_iter().filter(|node| is_enough(*node, &self.displaceable(*node)));
        let mut nodes: Vec<NodeIndex> = nodes.take(TARGETS_MAX).collect();

        let mut ready = ReadyPods::new(self.context);
        nodes.sort_by_cached_key(|node| {
            let mut spare = Vec::new();
            for pod in self.candidates(*node, &mut ready) {
                if ready.left_without(&pod, &spare) > 0 {
                    spare.push(pod);
                }
            }
            !is_enough(*node, &spare)
        });
        nodes
    }

    /// The pods to evict so that the member fits on `target`. An empty list means that enough room
    /// is free, or will be once terminating pods are gone. None if no room can be made.
    pub(super) fn displaced_from(&self, target: NodeIndex) -> Option<Vec<Arc<PodInfo>>> {
        let ready = &mut ReadyPods::new(self.context);
        let candidates = self.candidates(target, ready);
        if !self.fits_without(&candidates, target) {
            return None;
        }

        // If the greedy choice fails, try each pod alone. Evicting one pod could be enough, but the
        // greedy choice may have given that pod's only alternative node to an earlier pod.
        let candidates = &candidates[..candidates.len().min(CANDIDATES_MAX)];
        self.take_in_order(candidates, target, ready).or_else(|| {
            let mut enough = candidates.chunks(1).filter(|pod| self.fits_without(pod, target));
            enough.find_map(|pod| self.take_in_order(pod, target, ready))
        })
    }

    /// Picks pods to evict by `rank`, among those that fit elsewhere, until the member fits.
    fn take_in_order(
        &self,
        candidates: &[Arc<PodInfo>],
        target: NodeIndex,
        ready: &mut ReadyPods<'_>,
    ) -> Option<Vec<Arc<PodInfo>>> {
        let mut displaced = Vec::new();
        let mut elsewhere = Overlay::default();
        let mut candidates = candidates.to_vec();
        while !self.fits_without(&displaced, target) {
            // Sort again: each choice can make another pod the last ready pod of its application.
            candidates.sort_by_cached_key(|pod| Reverse(rank(pod, &displaced, ready)));
            let pod = candidates.pop()?;
            if self.is_allowed(&pod, &displaced) && self.relocate(&pod, target, &mut elsewhere) {
                displaced.push(pod);
            }
        }

        // Spare each chosen pod whose eviction the later choices have made unnecessary.
        for position in (0..displaced.len()).rev() {
            let pod = displaced.remove(position);
            if !self.fits_without(&displaced, target) {
                displaced.insert(position, pod);
            }
        }
        (displaced.len() <= DISPLACED_MAX).then_some(displaced)
    }

    /// Whether the member fits on `target` right now, with all other pods still there.
    pub(super) fn fits_now(&self, target: NodeIndex) -> bool {
        let view = self.context.view().with(Overlay::without([self.member]));
        self.framework.fits(self.member, &view, target)
    }

    /// Whether the member passes all filters on `target` once `displaced` are gone. Evaluates all
    /// nodes, because some filters compare nodes with each other.
    pub(super) fn would_take(&self, target: NodeIndex, displaced: &[Arc<PodInfo>]) -> bool {
        let view = self.view_without(displaced, target);
        let nominated_node = view.nodes().name(target).clone();
        let steered = PodInfo { nominated_node, ..PodInfo::clone(self.member) };
        self.framework.filter(&steered, &view).is_ok_and(|found| found.feasible.contains(&target))
    }

    /// Whether the replacements of `pods` all fit, together, on nodes other than `target`.
    pub(super) fn fit_elsewhere(&self, pods: &[Arc<PodInfo>], target: NodeIndex) -> bool {
        let mut elsewhere = Overlay::default();
        pods.iter().all(|pod| self.relocate(pod, target, &mut elsewhere))
    }

    fn displaceable(&self, target: NodeIndex) -> Vec<Arc<PodInfo>> {
        let view = self.context.view();
        if !may_displace(self.member, &view) {
            return Vec::new();
        }

        let pods = view.pods_on(target).filter(|pod| {
            !pod.terminating
                && is_displaceable(&view, pod, self.member.template.priority)
                && self.context.specs.has(&pod.uid)
                && !is_switched_off(pod, &view)
        });
        pods.cloned().collect()
    }

    fn candidates(&self, target: NodeIndex, ready: &mut ReadyPods<'_>) -> Vec<Arc<PodInfo>> {
        let mut pods = self.displaceable(target);
        pods.sort_by_cached_key(|pod| rank(pod, &[], ready));
        pods
    }

    pub(super) fn fits_without(&self, pods: &[Arc<PodInfo>], target: NodeIndex) -> bool {
        self.framework.fits(self.member, &self.view_without(pods, target), target)
    }

    /// The cluster without the member, `pods`, and the pods that are about to leave `target`.
    fn view_without(&self, pods: &[Arc<PodInfo>], target: NodeIndex) -> View<'a> {
        let view = self.context.view();
        let leaving = view.pods_on(target).filter(|pod| self.context.is_leaving(pod));
        view.with(Overlay::without(leaving.chain(pods).chain([self.member])))
    }

    /// Whether PDBs and the hourly limits per namespace allow evicting `pod` after `earlier`.
    fn is_allowed(&self, pod: &PodInfo, earlier: &[Arc<PodInfo>]) -> bool {
        let Context { history, settings, now, .. } = self.context;
        let namespace = &pod.key.namespace;
        let beside = earlier.iter().filter(|other| other.key.namespace == *namespace).count();
        let caused = history.displaced_by(&self.member.key.namespace, *now) + earlier.len();
        let suffered = history.displaced_in(namespace, *now) + beside;

        let view = self.context.view().with(Overlay::without(earlier));
        caused.max(suffered) < settings.evictions_per_hour as usize
            && (!self.obeys_budgets || view.snapshot().budgets().refusing(&view, pod).is_none())
    }

    /// Simulates scheduling the replacement of `pod` while `pod` is still terminating, and adds the
    /// result to `elsewhere`. False if the replacement fits nowhere, or might land on `target`.
    fn relocate(&self, pod: &Arc<PodInfo>, target: NodeIndex, elsewhere: &mut Overlay) -> bool {
        let Some(successor) = self.context.specs.successor(pod) else { return false };
        let uid = format!("terminating {}", pod.uid).into();
        let terminating = PodInfo { uid, terminating: true, ..PodInfo::clone(pod) };

        let mut after = elsewhere.clone();
        after.removed.insert(pod.uid.clone());
        after.added.push((Arc::new(terminating), target));
        let nodes =
            favourites(self.framework, &successor, &self.context.view().with(after.clone()));
        let Some(node) = nodes.first() else { return planted(Bug::DisplaceToNowhere) };
        if nodes.contains(&target) {
            return planted(Bug::DisplaceToNowhere);
        }

        after.added.push((Arc::new(successor), *node));
        *elsewhere = after;
        true
    }
}

/// The sort key for eviction, lowest first. An application's last ready pod comes last. Otherwise,
/// low priorities come first, then large pods, then applications that keep more ready pods.
fn rank(pod: &PodInfo, chosen: &[Arc<PodInfo>], ready: &mut ReadyPods<'_>) -> impl Ord + use<> {
    let left = ready.left_without(pod, chosen);
    let requests = &pod.template.requests;
    let size = Reverse((requests.milli_cpu, requests.memory));
    (left == 0, pod.template.priority, size, Reverse(left), pod.key.clone())
}
