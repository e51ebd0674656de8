//! Which nodes cannot be drained, and why: `kubectl drain` played through, node by node.
//!
//! It cordons the node and evicts all pods, and tries again with those that a budget holds back. A
//! pod that starts on another node gives back what it took from its budget. A pod that no other
//! node takes, or whose volume is on the drained node, does not.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};

use super::budgets::BudgetIndex;
use super::findings::Findings;
use super::pinned::is_pinned;
use super::remedies::Remedies;
use super::report::{Drain, Finding, FindingKind, Remedy, Severity};
use super::{AuditQuestion, words};
use crate::api;
use crate::groups::Primary;
use crate::model::{CollectSorted, OrderBy, PodKey, Str};
use crate::placement::GroupStanding;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo};

/// Pods that a drain cannot evict.
pub(super) struct Blocked<'a> {
    pub drain: Drain,
    /// The reason without the names of the pods, which differ from node to node.
    reason: String,
    /// The places of their budgets.
    budgets: Vec<usize>,
    pods: Vec<&'a Arc<PodInfo>>,
    /// How many of them can be evicted at once.
    allowed: usize,
}

/// Plays drains through.
pub(super) struct Drains<'a> {
    question: &'a AuditQuestion<'a>,
    budgets: &'a BudgetIndex<'a>,
    /// The pods as they are declared, by namespace and name. Filled when the first one is needed.
    declared: FxHashMap<PodKey, &'a api::Pod>,
    /// The owners whose pods have no volumes and fit on two nodes or more: on one of them while the
    /// other one is drained.
    movable: FxHashSet<Str>,
}

/// The pods of one node, by their budgets.
type Covered<'a> = BTreeMap<&'a [usize], Vec<&'a Arc<PodInfo>>>;

impl<'a> Drains<'a> {
    pub(super) fn new(question: &'a AuditQuestion<'a>, budgets: &'a BudgetIndex<'a>) -> Self {
        let declared = FxHashMap::default();
        Self { question, budgets, declared, movable: FxHashSet::default() }
    }

    /// All that blocks a drain, by node and budget.
    pub(super) fn blocked(&mut self) -> Vec<Blocked<'a>> {
        let mut by_node: BTreeMap<NodeIndex, Covered<'a>> = BTreeMap::new();
        for (pod, node) in self.question.view.snapshot().pods() {
            let budgets = self.budgets.of_pod(&pod.uid);
            let exists = self.question.view.nodes().present().contains(node);
            if !budgets.is_empty() && exists && is_evicted(pod) {
                by_node.entry(node).or_default().entry(budgets).or_default().push(pod);
            }
        }
        let mut found = Vec::new();
        for (node, covered) in by_node {
            for (budgets, mut pods) in covered {
                pods.order_by(|one, other| one.key.cmp(&other.key));
                found.extend(self.obstacle(node, budgets, pods));
            }
        }
        found.order_by(|one, other| {
            let key = |blocked: &Blocked<'_>| {
                (blocked.drain.node.clone(), blocked.drain.blocked_by.clone())
            };
            key(one).cmp(&key(other))
        });
        found
    }

    /// What keeps some of these pods, which have the same budgets, on their node.
    fn obstacle(
        &mut self,
        node: NodeIndex,
        budgets: &'a [usize],
        mut pods: Vec<&'a Arc<PodInfo>>,
    ) -> Option<Blocked<'a>> {
        let all = self.budgets;
        let [place] = budgets else {
            let reason = |pods: Option<&str>| shared(all, budgets, pods);
            return Some(self.blocked_by(node, budgets, pods, 0, reason));
        };
        let budget = all.get(*place);
        let allowed = budget.allowed_now()? as usize;
        if allowed == 0 {
            pods.retain(|pod| !self.is_moved_away(pod, node));
            let reason = |pods: Option<&str>| budget.refusal(pods);
            return (!pods.is_empty()).then(|| self.blocked_by(node, budgets, pods, 0, reason));
        }
        if pods.len() <= allowed {
            return None;
        }
        let stuck = self.without_place(node, &pods, allowed);
        if stuck.len() <= allowed {
            return None;
        }
        let mut others = self.question.view.nodes().present().clone();
        others.remove(node);
        let is_pinned = stuck.iter().all(|pod| is_pinned(self.question.view, pod, &others));
        let why = if is_pinned { ", because of their volumes" } else { "" };
        let name = &budget.object.metadata.name;
        let count = if allowed == 1 { "1 pod".to_owned() } else { format!("{allowed} pods") };
        let reason = |pods: Option<&str>| {
            let pods = pods.unwrap_or("each node has several that");
            format!(
                "PodDisruptionBudget {name} allows only {count} to be down, but {pods} cannot \
                 start on another node{why}"
            )
        };
        Some(self.blocked_by(node, budgets, stuck, allowed, reason))
    }

    fn blocked_by(
        &self,
        node: NodeIndex,
        budgets: &[usize],
        pods: Vec<&'a Arc<PodInfo>>,
        allowed: usize,
        reason: impl Fn(Option<&str>) -> String,
    ) -> Blocked<'a> {
        let names = budgets.iter().map(|place| self.budgets.get(*place).key().to_string());
        let blocked_by = names.collect::<Vec<String>>().join(" and ");
        let because = reason(Some(&names_of(&pods)));
        let drain = Drain { node: self.name(node).clone(), blocked_by, because };
        let reason = reason(None);
        Blocked { drain, reason, budgets: budgets.to_vec(), pods, allowed }
    }

    fn name(&self, node: NodeIndex) -> &'a Str {
        self.question.view.nodes().name(node)
    }

    /// Whether the operator makes a member on another node the primary as soon as this one is
    /// cordoned. The budget of the primary then covers that member.
    pub(super) fn is_moved_away(&self, pod: &PodInfo, node: NodeIndex) -> bool {
        let view = self.question.view;
        view.memberships(pod).iter().any(|membership| {
            let fields = membership.definition.remedy.of(&pod.labels);
            let is_moved = fields.budget.as_ref().is_some_and(|budget| budget.moves_primary);
            is_moved
                && membership.primary == Primary::Live
                && view.group(&membership.key).voters().any(|member| member.node != node)
        })
    }

    /// The pods that do not start on another node, or the first of them if they are few.
    fn without_place(
        &mut self,
        node: NodeIndex,
        pods: &[&'a Arc<PodInfo>],
        allowed: usize,
    ) -> Vec<&'a Arc<PodInfo>> {
        let mut moved = Overlay::default();
        let mut stuck = Vec::new();
        let drained = [node].into_iter().collect();
        for (place, pod) in pods.iter().enumerate() {
            if stuck.len() + (pods.len() - place) <= allowed {
                break;
            }
            if !self.starts_elsewhere(&drained, pod, &mut moved) {
                stuck.push(*pod);
            }
        }
        stuck
    }

    /// Whether a pod starts on another node. It then takes its room there.
    pub(super) fn starts_elsewhere(
        &mut self,
        drained: &NodeSet,
        pod: &PodInfo,
        moved: &mut Overlay,
    ) -> bool {
        let owner = pod.template.owner.as_ref().filter(|_| pod.volumes.is_empty());
        let owner = owner.map(|owner| &owner.uid).filter(|uid| !uid.is_empty());
        if owner.is_some_and(|owner| self.movable.contains(owner)) {
            return true;
        }
        let Some(info) = self.created_again(pod) else { return true };
        moved.removed.insert(pod.uid.clone());
        let view = self.question.view.with(moved.clone());
        let filtered = self.question.framework.filter(&info, &view);
        let feasible = filtered.map(|filtered| filtered.feasible).unwrap_or_default();
        let mut others = feasible.into_iter().filter(|other| !drained.contains(*other));
        let Some(other) = others.next() else { return false };
        // With one node drained, the other one is free.
        let is_movable = drained.len() == 1 && others.next().is_some();
        if let Some(owner) = owner.filter(|_| is_movable) {
            self.movable.insert(owner.clone());
        }
        moved.added.push((Arc::new(info), other));
        true
    }

    /// The pod that its controller creates after the eviction; none if it is not known how the pod
    /// was declared.
    fn created_again(&mut self, pod: &PodInfo) -> Option<PodInfo> {
        if self.declared.is_empty() {
            let pods = self.question.pods.iter();
            self.declared = pods.map(|pod| (api::Object::key(pod), pod)).collect();
        }
        let declared = self.declared.get(&pod.key)?.created_again();
        let volumes = self.question.view.volumes().shown();
        Some(volumes.with_known_claims(PodInfo::of_object(&declared)))
    }
}

/// Whether a drain evicts a pod. It leaves those of DaemonSets and of the kubelet alone.
pub(super) fn is_evicted(pod: &PodInfo) -> bool {
    let owner = pod.template.owner.as_ref();
    !pod.terminal && !owner.is_some_and(|owner| matches!(&*owner.kind, "DaemonSet" | "Node"))
}

pub(super) fn names_of(pods: &[&Arc<PodInfo>]) -> String {
    words::names(pods.iter().map(|pod| &pod.key.name))
}

/// Why pods with several budgets stay.
pub(super) fn shared(budgets: &BudgetIndex<'_>, places: &[usize], pods: Option<&str>) -> String {
    let pods = pods.unwrap_or("the same pods");
    let names = places.iter().map(|place| &budgets.get(*place).object.metadata.name);
    let names = words::names(names);
    format!("several PodDisruptionBudgets select {pods} ({names}), which prevents any eviction")
}

impl Blocked<'_> {
    fn remedy(
        &self,
        budgets: &BudgetIndex<'_>,
        group: Option<&GroupStanding<'_>>,
        remedies: &Remedies<'_>,
        (most, is_safe): (usize, bool),
    ) -> Remedy {
        match self.budgets.as_slice() {
            [only] if self.allowed == 0 => remedies.allow_eviction(budgets.get(*only), group),
            [only] => remedies.spread_out(budgets.get(*only), self.allowed, most, is_safe),
            _ => "keep only one of these PodDisruptionBudgets".to_owned().into(),
        }
    }
}

/// One finding for all nodes that the same budgets block.
pub(super) fn add_findings(
    blocked: &[Blocked<'_>],
    budgets: &BudgetIndex<'_>,
    groups: &[GroupStanding<'_>],
    findings: &mut Findings<'_>,
) {
    let mut by_budget: BTreeMap<&str, Vec<&Blocked<'_>>> = BTreeMap::new();
    for one in blocked {
        by_budget.entry(&one.drain.blocked_by).or_default().push(one);
    }
    // Each pod of a database leads to its group.
    let uids: BTreeSet<&Str> =
        blocked.iter().flat_map(|one| &one.pods).map(|pod| &pod.uid).collect_sorted();
    let mut group_of: FxHashMap<&Str, &GroupStanding<'_>> = FxHashMap::default();
    for group in groups.iter().filter(|_| !uids.is_empty()) {
        let members = group.pods.members.keys().filter(|uid| uids.contains(uid));
        members.for_each(|uid| _ = group_of.entry(uid).or_insert(group));
    }
    for several in by_budget.into_values() {
        let [first, others @ ..] = several.as_slice() else { continue };
        let Drain { node, because, .. } = &first.drain;
        let nodes = several.iter().map(|one| &one.drain.node);
        let text = match others.is_empty() {
            true => format!("node {node} cannot be drained: {because}"),
            false => {
                let nodes = words::names(nodes.clone());
                format!("nodes {nodes} cannot be drained: {}", first.reason)
            }
        };
        let group = first.pods.iter().find_map(|pod| group_of.get(&pod.uid)).copied();
        // Whether each database survives the loss of what the budget keeps on one node.
        let is_safe = several.iter().all(|one| {
            let pods: BTreeSet<Str> = one.pods.iter().map(|pod| pod.uid.clone()).collect();
            let is_of = |group: &&GroupStanding<'_>| {
                pods.iter().any(|uid| group.pods.members.contains_key(uid))
            };
            !groups.iter().filter(is_of).any(|group| group.stops_without(&pods))
        });
        let most = several.iter().map(|one| one.pods.len()).max().unwrap_or(0);
        findings.add(Finding {
            text,
            remedy: first.remedy(budgets, group, findings.remedies(), (most, is_safe)),
            domains: nodes.cloned().collect(),
            group: group.map(|group| group.key.to_string()),
            ..Finding::about_cluster(Severity::Medium, FindingKind::DrainBlocked)
        });
    }
}
