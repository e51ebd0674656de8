//! Which nodes cannot be drained, and why: `kubectl drain` played through, node by node.
//!
//! It cordons the node and evicts all pods, and tries again with those that a budget holds back. A
//! pod that starts on another node gives back what it took from its budget. A pod that no other
//! node takes, or whose volume is on the drained node, does not.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::budgets::{AuditedBudget, BudgetIndex};
use super::findings::Findings;
use super::longhorn::{self, LonghornCopies};
use super::remedies::Remedies;
use super::report::{Drain, Finding, FindingKind, Remedy, Severity};
use super::{AuditQuestion, words};
use crate::analysis::controllers::{PendingCause, Progress, Rescheduling};
use crate::groups::Primary;
use crate::model::{Str, counted};
use crate::placement::{GroupStanding, State};
use crate::snapshot::{Allowance, Member, NodeIndex, Overlay, PodInfo};

/// Pods that a drain cannot evict.
pub(super) struct Blocked<'a> {
    pub drain: Drain,
    pods: Vec<&'a Arc<PodInfo>>,
    obstacle: DrainObstacle<'a>,
}

/// What keeps pods on their node.
enum DrainObstacle<'a> {
    /// The places of several budgets that select the same pods.
    Overlap(&'a [usize]),
    Refusal(&'a AuditedBudget<'a>),
    /// The evicted pods stay Pending and use up the budget.
    Pending(&'a AuditedBudget<'a>, PendingCause),
    /// Longhorn keeps its budget, for this reason.
    LastCopy(String),
}

/// Plays drains through.
pub(super) struct Drains<'a> {
    question: &'a AuditQuestion<'a>,
    budgets: &'a BudgetIndex<'a>,
    rescheduling: Rescheduling<'a>,
    copies: LonghornCopies<'a>,
}

/// The pods of one node, by their budgets.
type Covered<'a> = BTreeMap<&'a [usize], Vec<&'a Arc<PodInfo>>>;

impl<'a> Drains<'a> {
    pub(super) fn new(question: &'a AuditQuestion<'a>, budgets: &'a BudgetIndex<'a>) -> Self {
        Self {
            question,
            budgets,
            rescheduling: Rescheduling::new(question),
            copies: LonghornCopies::of(question.view),
        }
    }

    /// All that blocks a drain, by node and budget.
    pub(super) fn blocked(&mut self) -> Vec<Blocked<'a>> {
        let mut by_node: BTreeMap<NodeIndex, Covered<'a>> = BTreeMap::new();
        for (pod, node) in self.question.view.snapshot().pods() {
            let budgets = self.budgets.of_pod(&pod.uid);
            let exists = self.question.view.nodes().present().contains(node);
            if !budgets.is_empty() && exists && is_evicted(pod) && !Allowance::is_exempt(pod) {
                by_node.entry(node).or_default().entry(budgets).or_default().push(pod);
            }
        }
        let mut found = Vec::new();
        for (node, covered) in by_node {
            for (budgets, mut pods) in covered {
                pods.sort_by(|one, other| one.key.cmp(&other.key));
                let Some(obstacle) = self.obstacle(node, budgets, &mut pods) else { continue };
                let drain = Drain {
                    node: self.question.view.nodes().name(node).clone(),
                    blocked_by: keys_of(self.budgets, budgets),
                    because: obstacle.reason(self.budgets, Some(&names_of(&pods))),
                };
                found.push(Blocked { drain, pods, obstacle });
            }
        }
        found.sort_by(|one, other| {
            let key = |blocked: &Blocked<'_>| {
                (blocked.drain.node.clone(), blocked.drain.blocked_by.clone())
            };
            key(one).cmp(&key(other))
        });
        found
    }

    /// What keeps some of these pods, which have the same budgets, on their node. Removes the
    /// others from the list.
    fn obstacle(
        &mut self,
        node: NodeIndex,
        places: &'a [usize],
        pods: &mut Vec<&'a Arc<PodInfo>>,
    ) -> Option<DrainObstacle<'a>> {
        let budget = self.budgets.get(*places.first()?);
        let other_namespace =
            self.question.namespace.filter(|asked| **asked != *budget.object.metadata.namespace);
        if places.len() == 1 && pods.iter().all(|pod| longhorn::manages(budget.object, pod)) {
            pods.retain(|pod| !budget.allowance.admits(pod));
            let refusal = self.copies.refusal(node, other_namespace);
            return refusal.filter(|_| !pods.is_empty()).map(DrainObstacle::LastCopy);
        }
        if other_namespace.is_some() {
            return None;
        }
        if places.len() > 1 {
            return Some(DrainObstacle::Overlap(places));
        }

        let allowed = budget.allowance.disruptions() as usize;
        let view = self.question.view;
        if budget.custom_owner().is_some() || allowed == 0 {
            let moved = self.replicas_that_move(node, pods);
            let is_cordoned = |member: &Member| match member.node == node {
                true => !moved.contains(&member.pod.uid),
                false => view.nodes().info(member.node).unschedulable,
            };
            let progress = Progress { view, away: &BTreeSet::new(), is_cordoned: &is_cordoned };
            pods.retain(|pod| progress.release(pod).is_none());
        }
        if allowed == 0 {
            pods.retain(|pod| !budget.allowance.admits(pod));
            return (!pods.is_empty()).then_some(DrainObstacle::Refusal(budget));
        }

        pods.retain(|pod| Allowance::is_healthy(pod));
        let stuck = self.without_place(node, pods, allowed);
        if stuck.len() <= allowed {
            return None;
        }
        let cause = self.rescheduling.cause(node, pods, &stuck);
        *pods = stuck;
        Some(DrainObstacle::Pending(budget, cause))
    }

    /// The uids of the members that share the node with a primary among `pods`, and that the drain
    /// moves before it.
    fn replicas_that_move(&mut self, node: NodeIndex, pods: &[&Arc<PodInfo>]) -> BTreeSet<Str> {
        let view = self.question.view;
        let memberships = pods.iter().flat_map(|pod| view.memberships(pod));
        let led = memberships.filter(|membership| membership.primary == Primary::Live);
        let groups = led.filter_map(|membership| view.snapshot().groups().get(&membership.key));
        let beside = groups.flat_map(|group| group.voters()).filter(|member| member.node == node);

        let drained = [node].into_iter().collect();
        let mut moved = Overlay::default();
        let moving = beside.map(|member| &member.pod).filter(|pod| {
            let may_leave = match self.budgets.of_pod(&pod.uid) {
                [] => true,
                [only] => self.budgets.get(*only).allowance.admits(pod),
                _ => false,
            };
            may_leave && self.rescheduling.starts_elsewhere(&drained, pod, &mut moved)
        });
        moving.map(|pod| pod.uid.clone()).collect()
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
            if !self.rescheduling.starts_elsewhere(&drained, pod, &mut moved) {
                stuck.push(*pod);
            }
        }
        stuck
    }
}

/// Whether a drain evicts a pod. It leaves those of DaemonSets and of the kubelet alone.
pub(crate) fn is_evicted(pod: &PodInfo) -> bool {
    let owner = pod.template.owner.as_ref();
    !pod.terminal && !owner.is_some_and(|owner| matches!(&*owner.kind, "DaemonSet" | "Node"))
}

pub(crate) fn names_of(pods: &[&Arc<PodInfo>]) -> String {
    words::names(pods.iter().map(|pod| &pod.key.name))
}

pub(crate) fn keys_of(budgets: &BudgetIndex<'_>, places: &[usize]) -> String {
    let keys: Vec<String> =
        places.iter().map(|place| budgets.get(*place).key().to_string()).collect();
    keys.join(" and ")
}

/// Why pods with several budgets stay.
pub(crate) fn shared(budgets: &BudgetIndex<'_>, places: &[usize], pods: Option<&str>) -> String {
    let pods = pods.unwrap_or("the same pods");
    let names = places.iter().map(|place| &budgets.get(*place).object.metadata.name);
    let names = words::names(names);
    format!("several PodDisruptionBudgets select {pods} ({names}), which prevents any eviction")
}

impl DrainObstacle<'_> {
    /// The reason for these pods, or without names for several nodes.
    fn reason(&self, budgets: &BudgetIndex<'_>, pods: Option<&str>) -> String {
        match self {
            Self::Overlap(places) => shared(budgets, places, pods),
            Self::Refusal(budget) => budget.refusal(pods),
            Self::Pending(budget, cause) => format!(
                "PodDisruptionBudget {} allows only {} to be down, but {} cannot start on another \
                 node{}",
                budget.object.metadata.name,
                counted(budget.allowance.disruptions() as usize, "pod"),
                pods.unwrap_or("each node has several that"),
                cause.clause(),
            ),
            Self::LastCopy(reason) if pods.is_some() => reason.clone(),
            Self::LastCopy(_) => {
                format!("each has the last copy of a volume, so {}", longhorn::KEEPS_BUDGET)
            }
        }
    }

    fn remedy(
        &self,
        group: Option<&GroupStanding<'_>>,
        remedies: &Remedies<'_>,
        (most, is_safe): (usize, bool),
    ) -> Remedy {
        match self {
            Self::Overlap(_) => "keep only one of these PodDisruptionBudgets".to_owned().into(),
            Self::Refusal(budget) if budget.object.is_stale() && !budget.is_uncountable() => {
                "wait, or check that kube-controller-manager runs".to_owned().into()
            }
            Self::Refusal(budget) => remedies.allow_eviction(budget, group),
            Self::Pending(_, PendingCause::CordonIgnored(keys)) => format!(
                "set nodeTaintsPolicy: Honor in the topology spread constraint over {keys} (if an \
                 operator manages the pods, in the custom resource). This restarts the pods, so \
                 do it only while all are ready"
            )
            .into(),
            Self::Pending(budget, _) => {
                let allowed = budget.allowance.disruptions() as usize;
                remedies.spread_out(budget, allowed, most, is_safe)
            }
            Self::LastCopy(_) => longhorn::REMEDY.to_owned().into(),
        }
    }
}

/// The groups of each member, by its uid.
pub(crate) type GroupsByPod<'g, 'a> = FxHashMap<&'g Str, Vec<&'g GroupStanding<'a>>>;

pub(crate) fn groups_by_pod<'g, 'a>(groups: &'g [GroupStanding<'a>]) -> GroupsByPod<'g, 'a> {
    let mut by_pod = GroupsByPod::default();
    for group in groups {
        for uid in group.pods.members.keys() {
            by_pod.entry(uid).or_default().push(group);
        }
    }
    by_pod
}

/// For each member, the groups that depend on its group.
pub(crate) fn clients_by_pod<'g, 'a>(groups: &'g [GroupStanding<'a>]) -> GroupsByPod<'g, 'a> {
    let mut by_pod = GroupsByPod::default();
    for group in groups {
        for uid in group.dependencies.iter().flat_map(|needed| needed.pods.members.keys()) {
            by_pod.entry(uid).or_default().push(group);
        }
    }
    by_pod
}

/// One finding for all nodes that the same budgets block.
pub(super) fn add_findings(
    blocked: &[Blocked<'_>],
    budgets: &BudgetIndex<'_>,
    groups: &[GroupStanding<'_>],
    findings: &mut Findings<'_>,
) {
    if blocked.is_empty() {
        return;
    }

    let mut by_budget: BTreeMap<Option<&str>, Vec<&Blocked<'_>>> = BTreeMap::new();
    for blocked in blocked {
        // Longhorn has a budget for each node. They share one finding.
        let is_shared = matches!(blocked.obstacle, DrainObstacle::LastCopy(_));
        let budgets = (!is_shared).then_some(&*blocked.drain.blocked_by);
        by_budget.entry(budgets).or_default().push(blocked);
    }
    let by_pod = groups_by_pod(groups);
    let groups_of = |uid: &Str| by_pod.get(uid).into_iter().flatten().copied();

    for several in by_budget.into_values() {
        let [first, others @ ..] = several.as_slice() else { continue };
        let Drain { node, because, .. } = &first.drain;
        let nodes = several.iter().map(|one| &one.drain.node);
        let mut text = if others.is_empty() {
            format!("node {node} cannot be drained: {because}")
        } else {
            let nodes = words::names(nodes.clone());
            format!("nodes {nodes} cannot be drained: {}", first.obstacle.reason(budgets, None))
        };
        let group = first.pods.iter().find_map(|pod| groups_of(&pod.uid).next());
        let is_named = group.is_some() || matches!(first.obstacle, DrainObstacle::LastCopy(_));
        if let Some(pod) = first.pods.first().filter(|_| !is_named) {
            text += &format!(" (namespace {})", pod.key.namespace);
        }

        // Whether each database survives the loss of what the budget keeps on one node.
        let is_safe = several.iter().all(|blocked| {
            let uids: BTreeSet<Str> = blocked.pods.iter().map(|pod| pod.uid.clone()).collect();
            uids.iter()
                .flat_map(groups_of)
                .all(|group| group.serves_without(State::Now, &uids).is_yes())
        });
        let most = several.iter().map(|one| one.pods.len()).max().unwrap_or(0);
        findings.add(Finding {
            text,
            remedy: first.obstacle.remedy(group, findings.remedies(), (most, is_safe)),
            domains: nodes.cloned().collect(),
            group: group.map(|group| group.key.to_string()),
            ..Finding::about_cluster(Severity::Medium, FindingKind::DrainBlocked)
        });
    }
}
