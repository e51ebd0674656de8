//! `kubectl drain` of given nodes, step by step: which pods leave together, what blocks the
//! drain, and which databases stop meanwhile.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;
use serde::Serialize;

use super::AuditQuestion;
use super::budgets::BudgetIndex;
use super::drains::{Drains, is_evicted, names_of, shared};
use super::losses::LossError;
use super::report::Drain;
use crate::model::{OrderBy, Str};
use crate::placement::{ClusterStanding, FailureDomains, GroupStanding};
use crate::snapshot::{Member, NodeIndex, NodeSet, Overlay, PodInfo};

/// The nodes in the order in which they are drained.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DrainReport {
    pub nodes: Vec<DrainedNode>,
    /// The databases that would stop at some time.
    pub stops: BTreeSet<String>,
    /// The databases that can never lose a member, and are down until it runs elsewhere.
    pub interrupted: BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DrainedNode {
    pub node: Str,
    pub steps: Vec<DrainStep>,
    /// What keeps the drain from completing.
    pub blocked: Vec<Drain>,
}

/// Pods that leave at the same time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DrainStep {
    /// The members of databases, with their namespaces.
    pub members: Vec<String>,
    pub other_pods: usize,
    /// The members whose operators first make another member the primary.
    pub replaced_primaries: Vec<String>,
    /// Those that no other node takes afterwards.
    pub pending: Vec<String>,
}

/// A drain of several nodes. All are cordoned first.
struct Course<'q, 'a> {
    question: &'a AuditQuestion<'a>,
    budgets: &'a BudgetIndex<'a>,
    drains: Drains<'a>,
    drained: NodeSet,
    /// Where evicted pods are now.
    moved: Overlay,
    /// How many pods of each budget wait for a node.
    waiting: FxHashMap<usize, u32>,
    /// The members that wait for a node, by uid.
    gone: BTreeSet<Str>,
    /// The members that can leave only because they are no longer the primary, by uid.
    replaced: BTreeSet<Str>,
    groups: &'q [GroupStanding<'a>],
    stops: BTreeSet<String>,
    interrupted: BTreeSet<String>,
}

/// Plays a drain through. The names have to be those of nodes.
pub fn drain(question: &AuditQuestion<'_>, nodes: &[Str]) -> Result<DrainReport, LossError> {
    let view = question.view;
    let found = nodes.iter().map(|name| {
        let exists = |node: &NodeIndex| view.nodes().present().contains(*node);
        view.nodes().find(name).filter(exists).ok_or_else(|| LossError::Unknown {
            loss: format!("node {name}"),
            expected: "the name of a node in this cluster".to_owned(),
        })
    });
    let found: Vec<NodeIndex> = found.collect::<Result<_, _>>()?;
    let domains = FailureDomains::of(view, question.topology);
    // The drain does not stop at a namespace.
    let standing = ClusterStanding::of_namespace(view, &domains, None);
    let budgets = BudgetIndex::new(question.budgets.unwrap_or_default(), view);
    let mut course = Course {
        question,
        budgets: &budgets,
        drains: Drains::new(question, &budgets),
        drained: found.iter().copied().collect(),
        moved: Overlay::default(),
        waiting: FxHashMap::default(),
        gone: BTreeSet::new(),
        replaced: BTreeSet::new(),
        groups: &standing.groups,
        stops: BTreeSet::new(),
        interrupted: BTreeSet::new(),
    };
    let nodes = found.into_iter().map(|node| course.empty(node)).collect();
    Ok(DrainReport { nodes, stops: course.stops, interrupted: course.interrupted })
}

impl<'a> Course<'_, 'a> {
    /// Evicts the pods of a node, as many at a time as their budgets allow.
    fn empty(&mut self, node: NodeIndex) -> DrainedNode {
        let pods = self.question.view.pods_on(node).filter(|pod| is_evicted(pod));
        let mut left: Vec<Arc<PodInfo>> = pods.cloned().collect();
        left.order_by(|one, other| one.key.cmp(&other.key));
        let mut steps = Vec::new();
        loop {
            let leaving: Vec<_> = left.extract_if(.., |pod| self.evict(node, pod)).collect();
            if leaving.is_empty() {
                break;
            }
            steps.push(self.step(&leaving));
        }
        let name = self.question.view.nodes().name(node).clone();
        DrainedNode { blocked: self.blocked(&name, &left), node: name, steps }
    }

    /// Whether the budgets of a pod let it go.
    fn evict(&mut self, node: NodeIndex, pod: &PodInfo) -> bool {
        let places = self.budgets.of_pod(&pod.uid);
        let [place] = places else { return places.is_empty() };
        let waiting = self.waiting.entry(*place).or_default();
        let allowed = self.budgets.get(*place).allowed_now().unwrap_or(u32::MAX);
        let is_allowed = *waiting < allowed;
        let is_evicted = is_allowed || self.drains.is_moved_away(pod, node);
        *waiting += u32::from(is_evicted);
        if is_evicted && !is_allowed {
            self.replaced.insert(pod.uid.clone());
        }
        is_evicted
    }

    /// Places the evicted pods on other nodes.
    fn step(&mut self, leaving: &[Arc<PodInfo>]) -> DrainStep {
        let is_member = |pod: &PodInfo| !self.question.view.memberships(pod).is_empty();
        let (members, others): (Vec<_>, Vec<_>) = leaving.iter().partition(|pod| is_member(pod));
        self.gone.extend(members.iter().map(|pod| pod.uid.clone()));
        self.note_stops();
        let mut pending = Vec::new();
        for pod in leaving {
            if !self.drains.starts_elsewhere(&self.drained, pod, &mut self.moved) {
                pending.push(pod.key.to_string());
                continue;
            }
            self.gone.remove(&pod.uid);
            for place in self.budgets.of_pod(&pod.uid) {
                self.waiting.entry(*place).and_modify(|waiting| *waiting -= 1);
            }
        }
        let replaced = members.iter().filter(|pod| self.replaced.contains(&pod.uid));
        DrainStep {
            replaced_primaries: replaced.map(|pod| pod.key.to_string()).collect(),
            members: members.iter().map(|pod| pod.key.to_string()).collect(),
            other_pods: others.len(),
            pending,
        }
    }

    /// Finds the databases that have lost too many members.
    fn note_stops(&mut self) {
        for group in self.groups {
            let gone = group.voters().into_iter().filter(|one| self.gone.contains(&one.pod.uid));
            let gone: Vec<&Member> = gone.collect();
            if group.units.kind.count(&gone) > group.tolerance as usize {
                let found =
                    if group.is_tolerant() { &mut self.stops } else { &mut self.interrupted };
                found.insert(group.key.to_string());
            }
        }
    }

    /// Why pods stay on their node, one reason for all pods of the same budgets.
    fn blocked(&self, node: &Str, pods: &[Arc<PodInfo>]) -> Vec<Drain> {
        let mut by_budget: BTreeMap<&[usize], Vec<&Arc<PodInfo>>> = BTreeMap::new();
        for pod in pods {
            by_budget.entry(self.budgets.of_pod(&pod.uid)).or_default().push(pod);
        }
        let blocked = by_budget.into_iter().map(|(places, pods)| {
            let names = places.iter().map(|place| self.budgets.get(*place).key().to_string());
            let blocked_by = names.collect::<Vec<String>>().join(" and ");
            let stay = names_of(&pods);
            let because = match places {
                [only] if self.waiting.get(only).is_some_and(|waiting| *waiting > 0) => format!(
                    "PodDisruptionBudget {} allows no eviction of {stay} while pods that were \
                     evicted stay Pending",
                    self.budgets.get(*only).object.metadata.name
                ),
                [only] => self.budgets.get(*only).refusal(Some(&stay)),
                _ => shared(self.budgets, places, Some(&stay)),
            };
            Drain { node: node.clone(), blocked_by, because }
        });
        blocked.collect()
    }
}
