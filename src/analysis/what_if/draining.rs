//! `kubectl drain` of given nodes, step by step: which pods leave together, what blocks the
//! drain, and which databases stop meanwhile.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;
use serde::Serialize;

use super::losses::LossError;
use super::waits::{DrainWaits, MemberWait, forecast, is_member_of};
use crate::analysis::audit::budgets::BudgetIndex;
use crate::analysis::audit::drains::{
    GroupsByPod, clients_by_pod, groups_by_pod, is_evicted, keys_of, names_of, shared,
};
use crate::analysis::audit::longhorn::{self, LonghornCopies};
use crate::analysis::audit::{AuditQuestion, Drain, words};
use crate::analysis::controllers::{Progress, Release, Rescheduling, for_filters, has_successor};
use crate::api::Pod;
use crate::framework::Framework;
use crate::model::Str;
use crate::placement::{ClusterStanding, FailureDomains, Health, Serves, State};
use crate::safety::{GUARD_LABEL, Ruling, is_guarded, rule_on_eviction};
use crate::snapshot::{Allowance, Member, NodeIndex, NodeInfo, NodeSet, Overlay, PodInfo};

/// `blockedBy` of pods that `kubectl drain` deletes only with `--force`.
const NO_CONTROLLER: &str = "no controller";
/// `blockedBy` of pods that the eviction guard refuses.
const GUARD: &str = "eviction guard";

/// The nodes in the order in which they are drained.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DrainReport {
    pub nodes: Vec<DrainedNode>,
    /// The databases that would stop at some time.
    pub stops: BTreeSet<String>,
    /// The databases that can never lose a member, and are down until it runs elsewhere.
    pub interrupted: BTreeSet<String>,
    /// The databases that lose a member, and do not serve even before the drain.
    pub already_down: BTreeSet<String>,
    /// The databases that may stop, each with the reason for the doubt.
    pub may_stop: BTreeMap<String, String>,
    /// What may block the drain, but cannot be checked.
    pub may_block: Vec<String>,
    /// Pods would stay pending, but Karpenter manages the nodes and may add one for them.
    pub may_add_node: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DrainedNode {
    pub node: Str,
    pub steps: Vec<DrainStep>,
    /// What keeps the drain from completing.
    pub blocked: Vec<Drain>,
    /// The node is not ready, so its evicted pods stay Terminating.
    pub not_ready: bool,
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
    rescheduling: Rescheduling<'a>,
    copies: LonghornCopies<'a>,
    drained: NodeSet,
    /// Where evicted pods are now.
    moved: Overlay,
    /// The counters of the budgets that were asked, by their places.
    allowances: FxHashMap<usize, Allowance>,
    /// The evicted members for which no budget has made the drain wait, by uid.
    unprotected: BTreeSet<Str>,
    /// The members that wait for a node, by uid.
    gone: BTreeSet<Str>,
    /// The pods that leave in the current step, by uid.
    leaving: BTreeSet<Str>,
    /// The evicted pods that run on a node that is not drained, by uid.
    restarted: BTreeSet<Str>,
    /// The members that can leave only because they are no longer the primary, by uid.
    replaced: BTreeSet<Str>,
    groups: GroupsByPod<'q, 'a>,
    /// The groups that need the database of a member.
    clients: GroupsByPod<'q, 'a>,
    domains: &'q FailureDomains,
    has_guard: bool,
    /// The profile that places the members of Quorate.
    quorate: Option<&'q Framework>,
    waits: DrainWaits,
    report: DrainReport,
}

impl DrainedNode {
    /// Whether evicted pods wait for a kubelet that does not answer.
    pub(crate) fn is_stuck(&self) -> bool {
        self.not_ready && !self.steps.is_empty()
    }
}

/// Plays a drain through. The names have to be those of nodes.
pub fn drain(question: &AuditQuestion<'_>, nodes: &[Str]) -> Result<DrainReport, LossError> {
    drain_with_waits(question, None, nodes).map(|(report, _)| report)
}

/// Also returns the members of the profile `quorate` for which no safe node has room.
pub(crate) fn drain_with_waits(
    question: &AuditQuestion<'_>,
    quorate: Option<&Framework>,
    nodes: &[Str],
) -> Result<(DrainReport, DrainWaits), LossError> {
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
        rescheduling: Rescheduling::new(question),
        copies: LonghornCopies::of(view),
        drained: found.iter().copied().collect(),
        moved: Overlay::default(),
        allowances: FxHashMap::default(),
        unprotected: BTreeSet::new(),
        gone: BTreeSet::new(),
        leaving: BTreeSet::new(),
        restarted: BTreeSet::new(),
        replaced: BTreeSet::new(),
        groups: groups_by_pod(&standing.groups),
        clients: clients_by_pod(&standing.groups),
        domains: &domains,
        has_guard: question.pods.iter().any(runs_guard),
        quorate,
        waits: DrainWaits::default(),
        report: DrainReport::default(),
    };
    let mut seen = BTreeSet::new();
    let nodes = found.into_iter().filter(|node| seen.insert(*node));
    let nodes = nodes.map(|node| course.empty(node)).collect();

    let mut report = DrainReport { nodes, ..course.report };
    report
        .may_stop
        .retain(|group, _| !report.stops.contains(group) && !report.interrupted.contains(group));
    let mut steps = report.nodes.iter().flat_map(|node| &node.steps);
    report.may_add_node = steps.any(|step| !step.pending.is_empty())
        && seen.iter().any(|node| question.view.nodes().info(*node).is_of_karpenter());
    if question.budgets.is_none() {
        report.may_block.push("The PodDisruptionBudgets could not be listed".to_owned());
    }
    if seen
        .iter()
        .flat_map(|node| view.pods_on(*node))
        .any(|pod| longhorn::is_instance_manager(pod))
    {
        report.may_block.extend(course.copies.warning(seen.len()));
    }
    Ok((report, course.waits))
}

impl Course<'_, '_> {
    /// Evicts the pods of a node, as many at a time as their budgets allow.
    fn empty(&mut self, node: NodeIndex) -> DrainedNode {
        let info = self.question.view.nodes().info(node);
        let pods = self.question.view.pods_on(node).filter(|pod| is_evicted(pod));
        let mut left: Vec<Arc<PodInfo>> = pods.cloned().collect();
        // Unhealthy pods go first, because they take nothing from their budgets.
        left.sort_by(|left, right| (!left.unready, &left.key).cmp(&(!right.unready, &right.key)));
        let unmanaged = without_controller(&info.name, &left);

        let mut steps = Vec::new();
        loop {
            let leaving: Vec<_> = left.extract_if(.., |pod| self.admit(node, pod)).collect();
            if leaving.is_empty() {
                break;
            }
            steps.push(self.step(node, &leaving));
            self.leaving.clear();
        }

        let mut guarded = Vec::new();
        left.retain(|pod| {
            let Some(reason) = self.guard_refusal(pod) else { return true };
            let because = format!("the eviction guard refuses, up to its limit, because {reason}");
            guarded.push(Drain { node: info.name.clone(), blocked_by: GUARD.to_owned(), because });
            false
        });

        let mut blocked = self.blocked(node, &left);
        blocked.extend(guarded);
        blocked.extend(unmanaged);
        DrainedNode { node: info.name.clone(), steps, blocked, not_ready: info.is_not_ready() }
    }

    /// Whether the eviction guard and the budgets let a pod go.
    fn admit(&mut self, node: NodeIndex, pod: &PodInfo) -> bool {
        let is_admitted = self.guard_refusal(pod).is_none() && self.evict(node, pod);
        if is_admitted {
            self.leaving.insert(pod.uid.clone());
        }
        if is_admitted && self.has_guard && self.groups.contains_key(&pod.uid) {
            self.gone.insert(pod.uid.clone());
        }
        is_admitted
    }

    fn guard_refusal(&self, pod: &PodInfo) -> Option<String> {
        self.guard_refusal_without(pod, &self.gone)
    }

    fn guard_refusal_without(&self, pod: &PodInfo, leaving: &BTreeSet<Str>) -> Option<String> {
        let view = self.question.view;
        if !self.has_guard || !is_guarded(view, pod) {
            return None;
        }
        match rule_on_eviction(view, self.domains, pod, leaving) {
            Ruling::Refuse(reason) => Some(reason),
            Ruling::Pass | Ruling::Warn(_) => None,
        }
    }

    /// Whether the budgets of a pod let it go.
    fn evict(&mut self, node: NodeIndex, pod: &PodInfo) -> bool {
        let places = self.budgets.of_pod(&pod.uid);
        let [place] = places else { return places.is_empty() || Allowance::is_exempt(pod) };
        let budget = self.budgets.get(*place);
        let mut allowance = self.allowances.get(place).copied().unwrap_or(budget.allowance);

        if !allowance.admits(pod) {
            if longhorn::manages(budget.object, pod) {
                return self.copies.refusal(node, None).is_none();
            }
            match self.release(pod) {
                Some(Release::Switchover) => self.note_switchover(pod),
                Some(Release::Exception) => {}
                None => return false,
            }
        }
        allowance.remove(pod);
        self.allowances.insert(*place, allowance);
        true
    }

    /// The operator promotes only a ready member, so the drain has waited for one.
    fn note_switchover(&mut self, primary: &PodInfo) {
        self.replaced.insert(primary.uid.clone());
        let groups = self.groups.get(&primary.uid).into_iter().flatten();
        let mut members = groups.flat_map(|group| group.pods.members.keys());
        if let Some(ready) = members.find(|uid| self.restarted.contains(*uid)) {
            self.unprotected.remove(ready);
        }
    }

    fn release(&self, pod: &PodInfo) -> Option<Release> {
        let view = self.question.view;
        let is_cordoned = |member: &Member| {
            !self.restarted.contains(&member.pod.uid)
                && (self.drained.contains(member.node)
                    || view.nodes().info(member.node).unschedulable)
        };
        let away = &self.gone | &self.leaving;
        Progress { view, away: &away, is_cordoned: &is_cordoned }.release(pod)
    }

    /// Places the evicted pods on other nodes. A pod that was not healthy stays so.
    fn step(&mut self, node: NodeIndex, leaving: &[Arc<PodInfo>]) -> DrainStep {
        let is_member = |pod: &PodInfo| !self.question.view.memberships(pod).is_empty();
        let (members, others): (Vec<_>, Vec<_>) = leaving.iter().partition(|pod| is_member(pod));
        for member in &members {
            self.gone.insert(member.uid.clone());
            self.note_unprotected(&member.uid);
        }
        for member in &members {
            self.note_stops(node, member);
        }

        let mut pending = Vec::new();
        let info = self.question.view.nodes().info(node);
        for pod in leaving.iter().filter(|pod| is_created_again(pod, info)) {
            if !self.starts_elsewhere(pod) {
                pending.push(pod.key.to_string());
                continue;
            }
            self.gone.remove(&pod.uid);
            self.restarted.insert(pod.uid.clone());
            for place in self.budgets.of_pod(&pod.uid) {
                self.allowances.entry(*place).and_modify(|allowance| allowance.add(pod));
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

    /// Whether an evicted pod gets another node, at once or after a wait.
    fn starts_elsewhere(&mut self, pod: &PodInfo) -> bool {
        if !self.rescheduling.starts_elsewhere(&self.drained, pod, &mut self.moved) {
            return false;
        }
        let view = self.question.view;
        let quorate = self.quorate.filter(|quorate| is_member_of(quorate, pod, view));
        let next = self.rescheduling.controllers.next_pod(&pod.key);
        let Some((quorate, next)) = quorate.zip(next) else { return true };

        let successor = for_filters(view, &next);
        self.moved.lift(pod);
        let gone = Overlay { removed: self.gone.clone(), ..Overlay::default() };
        let view = view.with(self.moved.clone()).with(gone).cordoning(&self.drained);
        // Only a member with a claim gets a hold, which shows its old node.
        let old_node = pod.has_claims().then_some(&pod.node_name);
        let Some((place, seconds)) =
            forecast(quorate, (&view, self.domains), successor.clone(), old_node)
        else {
            return false;
        };

        place.victims.iter().for_each(|victim| self.moved.lift(victim));
        self.moved.added.push((Arc::new(successor), place.node));
        if place.is_unsafe || seconds.is_some() {
            self.waits.without_safe_room.push(pod.key.to_string());
        }
        self.waits
            .waits
            .extend(seconds.map(|seconds| MemberWait { pod: pod.key.to_string(), seconds }));
        true
    }

    /// If the budget of a member is used up, the drain has waited for an earlier one.
    fn note_unprotected(&mut self, uid: &Str) {
        let places = self.budgets.of_pod(uid);
        if let Some(place) = places.first() {
            let allowed = self.budgets.get(*place).allowance.disruptions() as usize;
            let earlier = self.unprotected.iter().filter(|one| self.budgets.of_pod(one) == places);
            let earlier: Vec<Str> = earlier.cloned().collect();
            if earlier.len() >= allowed {
                let Some(ready) = earlier.first() else { return };
                self.unprotected.remove(ready);
            }
        }
        self.unprotected.insert(uid.clone());
    }

    /// Checks whether the databases of an evicted member still serve.
    fn note_stops(&mut self, node: NodeIndex, member: &PodInfo) {
        // The guard makes kubectl wait until the evicted members are ready again.
        let would_wait = self.guard_refusal_without(member, &self.unprotected).is_some();
        let report = &mut self.report;
        let groups = [&self.groups, &self.clients].map(|groups| groups.get(&member.uid));
        for group in groups.into_iter().flatten().flatten() {
            let name = group.key.to_string();
            if group.serves().is_no() {
                report.already_down.insert(name.clone());
            }
            if Health::of(self.question.view, member, node).is_down() {
                continue;
            }

            match group.serves_without(State::Now, &self.gone) {
                Serves::No(_) if group.is_tolerant() => _ = report.stops.insert(name),
                Serves::No(_) => _ = report.interrupted.insert(name),
                Serves::Unknown(gap) => _ = report.may_stop.insert(name, gap.to_string()),
                Serves::Yes if would_wait => {}
                Serves::Yes if group.serves_without(State::Now, &self.unprotected).is_no() => {
                    let cause = match self.budgets.of_pod(&member.uid) {
                        [] => "without a PodDisruptionBudget",
                        _ => "with these PodDisruptionBudgets",
                    };
                    let reason = format!(
                        "{cause}, kubectl empties the next node before the evicted members are \
                         ready again"
                    );
                    report.may_stop.insert(name, reason);
                }
                Serves::Yes => {}
            }
        }
    }

    /// Why pods stay on their node, one reason for all pods of the same budgets.
    fn blocked(&self, node: NodeIndex, pods: &[Arc<PodInfo>]) -> Vec<Drain> {
        let mut by_budget: BTreeMap<&[usize], Vec<&Arc<PodInfo>>> = BTreeMap::new();
        for pod in pods {
            by_budget.entry(self.budgets.of_pod(&pod.uid)).or_default().push(pod);
        }
        let blocked = by_budget.into_iter().map(|(places, pods)| Drain {
            node: self.question.view.nodes().name(node).clone(),
            blocked_by: keys_of(self.budgets, places),
            because: self.reason(node, places, &pods),
        });
        blocked.collect()
    }

    fn reason(&self, node: NodeIndex, places: &[usize], pods: &[&Arc<PodInfo>]) -> String {
        let names = names_of(pods);
        let [place] = places else { return shared(self.budgets, places, Some(&names)) };
        let budget = self.budgets.get(*place);

        if pods.iter().all(|pod| longhorn::manages(budget.object, pod))
            && let Some(refusal) = self.copies.refusal(node, None)
        {
            refusal
        } else if self
            .allowances
            .get(place)
            .is_some_and(|now| now.healthy < budget.allowance.healthy)
        {
            format!(
                "PodDisruptionBudget {} allows no eviction of {names} while pods that were \
                 evicted stay Pending",
                budget.object.metadata.name
            )
        } else {
            budget.refusal(Some(&names))
        }
    }
}

fn runs_guard(pod: &Pod) -> bool {
    let label = |key| pod.metadata.labels.get(key).map(|value| &**value);
    label(GUARD_LABEL) == Some("enabled")
        && label("app.kubernetes.io/name") == Some("quorate")
        && pod.condition("Ready").is_some_and(|condition| condition.status == "True")
}

/// Whether a controller creates a pod for another node after the eviction.
fn is_created_again(pod: &PodInfo, node: &NodeInfo) -> bool {
    // Only a ReplicaSet does not wait until the kubelet has ended the pod.
    let is_gone = pod.is_of("ReplicaSet") || !node.is_not_ready();
    has_successor(pod).is_ok() && is_gone && !longhorn::is_instance_manager(pod)
}

/// `kubectl drain` evicts nothing from a node that has pods without a controller.
fn without_controller(node: &Str, pods: &[Arc<PodInfo>]) -> Option<Drain> {
    let unmanaged = pods.iter().filter(|pod| pod.template.owner.is_none());
    let names: Vec<Str> = unmanaged.map(|pod| pod.key.to_string().into()).collect();
    (!names.is_empty()).then(|| Drain {
        node: node.clone(),
        blocked_by: NO_CONTROLLER.to_owned(),
        because: format!(
            "no controller would create {} again, so kubectl drains this node only with --force",
            words::names(&names)
        ),
    })
}
