//! Findings about the nodes whose drain never ends, in whatever order their pods leave.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use itertools::Itertools;

use super::kinds::FindingKind;
use super::pinned::is_pinned;
use super::remedies::Remedies;
use super::report::{Finding, Remedy, Severity};
use super::words;
use crate::analysis::controllers::{NoSwitchover, awaited_by_hook};
use crate::analysis::drain::budgets::{AuditedBudget, BudgetIndex};
use crate::analysis::drain::{
    Course, Dependents, Drain, Drains, Held, Keeper, Variation, longhorn,
};
use crate::analysis::gist::{Effect, Gist};
use crate::api::PodSpec;
use crate::model::{Place, Str, counted};
use crate::placement::{GroupStanding, State};
use crate::safety::admission::Refusal;
use crate::safety::is_guarded;
use crate::snapshot::{NodeIndex, PodInfo, Snapshot};
use crate::steps::{Command, Label, Step};

/// Limits the work of one audit: the number of simulated pod placements times the number of nodes.
/// Once it is used up, the remaining nodes are only checked for evictions that budgets refuse from
/// the start.
const WORK_MAX: usize = 10_000_000;
/// The most eviction orders that are simulated for a node. Its drain is reported as blocked only if
/// it is blocked in all of them.
const COURSES_MAX: usize = 6;

/// Pods that a drain cannot evict.
pub(super) struct Blocked<'a> {
    pub drain: Drain,
    pods: Vec<Arc<PodInfo>>,
    obstacle: DrainObstacle<'a>,
}

/// What keeps pods on their node.
enum DrainObstacle<'a> {
    /// Several budgets select the same pods. The numbers are their indexes in the `BudgetIndex`.
    Overlap(Vec<usize>),
    Refusal(&'a AuditedBudget<'a>),
    /// The evicted pods stay Pending and use up the budget.
    Pending(&'a AuditedBudget<'a>, PendingCause),
    /// The budget protects a primary, and the operator does not switch over to another member.
    Switchover(NoSwitchover),
    /// Longhorn keeps its PodDisruptionBudget because the node has the last copy of a volume. The
    /// string is the explanation that the report shows.
    LastCopy(String),
    /// The eviction guard or a hook keeps a member that its database cannot spare. The string is
    /// the explanation that the report shows.
    Needed(String),
}

/// Why evicted pods stay Pending.
enum PendingCause {
    Volumes,
    /// Their operator is paused or down.
    NoOperator,
    /// The API server would refuse the pods that replace the evicted ones.
    NotAdmitted(Refusal),
    /// Topology spread constraints over these topology keys treat the cordoned node as usable, and
    /// so refuse the other nodes. `nodeTaintsPolicy: Honor` would unblock the drain.
    CordonIgnored(String),
    /// Topology spread constraints over these topology keys keep the pods off all other nodes.
    Spread(String),
    Other,
}

/// Returns the pods that block the drain of each node, sorted by node and budget. Also returns how
/// many nodes were not fully checked because of `WORK_MAX`.
pub(super) fn blocked<'a>(
    drains: &Drains<'a>,
    namespace: Option<&str>,
) -> (Vec<Blocked<'a>>, usize) {
    let view = drains.scheduling.view;
    let may_stay = |pod: &&Arc<PodInfo>| {
        !drains.budgets.of_pod(&pod.uid).is_empty()
            || awaited_by_hook(view, pod).is_some()
            || (drains.has_guard && is_guarded(view, pod) && !view.memberships(pod).is_empty())
    };
    let covered = |node| view.pods_on(node).filter(may_stay);
    let mut nodes = view.nodes().present().to_vec();
    let mut placements_left = WORK_MAX / nodes.len().max(1_000);
    nodes.retain(|node| covered(*node).next().is_some());
    // Check the nodes with volumes first, because volumes are the most likely reason why a pod
    // finds no other node. Then prefer nodes with few pods, which are cheap to check.
    nodes.sort_by_cached_key(|node| {
        (!covered(*node).any(|pod| pod.has_claims()), covered(*node).count())
    });

    let mut found = Vec::new();
    let mut skipped = 0;
    for node in nodes {
        skipped += usize::from(placements_left == 0);
        let held = always_held(drains, node, &mut placements_left);
        found.extend(held.into_iter().filter_map(|held| Blocked::new(drains, held, namespace)));
    }
    found.sort_by_cached_key(|blocked| {
        (blocked.drain.node.clone(), blocked.drain.blocked_by.clone())
    });
    (found, skipped)
}

/// Simulates the drain of a node in several orders, and returns the pods of those budgets that
/// block it in every order. Each simulated placement of a pod is subtracted from `placements_left`.
/// If that is 0 at the start, evicted pods are not scheduled again.
fn always_held(drains: &Drains<'_>, node: NodeIndex, placements_left: &mut usize) -> Vec<Held> {
    let skips_scheduling = *placements_left == 0;
    let first = Variation { ignores_returns: true, skips_scheduling, ..Variation::default() };
    let mut always: Option<Vec<Held>> = None;
    for outcome in drains.outcomes(&[node], first).take(COURSES_MAX) {
        *placements_left = placements_left.saturating_sub(outcome.placements);
        let mut now = outcome.held;
        if let Some(before) = always.take() {
            // For each budget, keep the result with the fewest blocked pods, because it shows best
            // which pods can never leave.
            let lesser = before.into_iter().filter_map(|old| {
                let is_same = |new: &Held| new.drain.blocked_by == old.drain.blocked_by;
                let new = now.swap_remove(now.iter().position(is_same)?);
                Some(if new.pods.len() < old.pods.len() { new } else { old })
            });
            now = lesser.collect();
        }
        if always.insert(now).is_empty() {
            break;
        }
    }
    always.unwrap_or_default()
}

impl<'a> Blocked<'a> {
    /// Describes why budgets keep these pods on their node. Returns None if `namespace` is set and
    /// the obstacle does not concern that namespace.
    pub(super) fn new(drains: &Drains<'a>, held: Held, namespace: Option<&str>) -> Option<Self> {
        let budgets = drains.budgets;
        let own = &held.pods.first()?.key.namespace;
        let other_namespace = namespace.filter(|asked| **asked != **own);
        let Keeper::Budgets(places) = &held.keeper else {
            let obstacle = DrainObstacle::Needed(held.drain.because.clone());
            let blocked = Self { drain: held.drain, pods: held.pods, obstacle };
            return other_namespace.is_none().then_some(blocked);
        };
        let budget = budgets.get(*places.first()?);
        let mut pods = held.pods.clone();
        let obstacle = match places.len() {
            1 if pods.iter().all(|pod| longhorn::manages(budget.object, pod)) => {
                DrainObstacle::LastCopy(drains.copies.refusal(held.node, other_namespace)?)
            }
            _ if other_namespace.is_some() => return None,
            1 if let Some(cause) = held.switchover.clone() => DrainObstacle::Switchover(cause),
            1 if held.missing.is_empty() || budget.allowance.disruptions() == 0 => {
                DrainObstacle::Refusal(budget)
            }
            1 => {
                pods.extend(held.missing.iter().cloned());
                pods.sort_by(|left, right| left.key.cmp(&right.key));
                DrainObstacle::Pending(budget, PendingCause::of(drains, &held, &pods))
            }
            _ => DrainObstacle::Overlap(places.clone()),
        };
        let names = words::names(pods.iter().map(|pod| &pod.key.name));
        let because = obstacle.reason(budgets, Some(&names)) + &held.after_switchover();
        let drain = Drain { because, ..held.drain };
        Some(Self { drain, pods, obstacle })
    }
}

impl PendingCause {
    /// Finds out why the `stuck` pods cannot start on another node.
    fn of(drains: &Drains<'_>, held: &Held, stuck: &[Arc<PodInfo>]) -> Self {
        let view = drains.scheduling.view;
        if let Some(refusal) = &held.refusal {
            return Self::NotAdmitted(refusal.clone());
        }
        if held.lacks_operator {
            return Self::NoOperator;
        }
        let mut others = view.nodes().present().clone();
        others.remove(held.node);
        if stuck.iter().all(|pod| is_pinned(view, pod, &others)) {
            return Self::Volumes;
        }

        let keys = stuck
            .iter()
            .filter_map(|pod| drains.scheduling.controllers.declared(&pod.key))
            .find(|pod| spread_keys(&pod.spec).next().is_some())
            .map(|pod| words::names(spread_keys(&pod.spec)));
        let Some(keys) = keys else { return Self::Other };
        let helps = |edit: fn(&mut PodSpec)| {
            let edited =
                Variation { edit: Some(edit), ignores_returns: true, ..Variation::default() };
            let outcome = Course::play(drains, &[held.node], &edited, None);
            outcome.held.iter().all(|other| other.keeper != held.keeper)
        };
        if helps(honor_taints) {
            Self::CordonIgnored(keys)
        } else if helps(|spec| spec.topology_spread_constraints.clear()) {
            Self::Spread(keys)
        } else {
            Self::Other
        }
    }

    /// Returns the clause that follows "these pods cannot start on another node", such as ",
    /// because of their volumes". The clause is empty for `Other`.
    fn clause(&self) -> String {
        match self {
            Self::Volumes => ", because of their volumes".to_owned(),
            Self::CordonIgnored(keys) => format!(
                ", because their topology spread constraint over {keys} counts the cordoned node"
            ),
            Self::Spread(keys) => {
                format!(", because of their topology spread constraint over {keys}")
            }
            Self::NotAdmitted(refusal) => format!(", because {refusal}"),
            Self::NoOperator => ", because their operator is paused or down".to_owned(),
            Self::Other => String::new(),
        }
    }
}

/// The topology keys of the hard spread constraints.
fn spread_keys(spec: &PodSpec) -> impl Iterator<Item = &Str> {
    spec.topology_spread_constraints
        .iter()
        .filter(|constraint| constraint.is_hard())
        .map(|constraint| &constraint.topology_key)
}

fn honor_taints(spec: &mut PodSpec) {
    for constraint in &mut spec.topology_spread_constraints {
        constraint.node_taints_policy = Some("Honor".into());
    }
}

impl DrainObstacle<'_> {
    /// Returns the text that explains this obstacle. `pods` has the names of the blocked pods, and
    /// is None if the text is about several nodes.
    fn reason(&self, budgets: &BudgetIndex<'_>, pods: Option<&str>) -> String {
        match self {
            Self::Overlap(places) => budgets.overlap(places, pods),
            Self::Refusal(budget) => budget.refusal(pods),
            Self::Pending(budget, cause) => format!(
                "PodDisruptionBudget {} allows only {} to be down, but {} would be down together. \
                 They cannot start on another node{}",
                budget.key(),
                counted(budget.allowance.disruptions() as usize, "pod"),
                pods.unwrap_or("each node has several that"),
                cause.clause(),
            ),
            Self::Switchover(cause) => {
                format!("{} is the primary, and {cause}", pods.unwrap_or("a pod"))
            }
            Self::LastCopy(reason) | Self::Needed(reason) if pods.is_some() => reason.clone(),
            Self::Needed(_) => self.shared_reason(None).to_owned(),
            Self::LastCopy(_) => {
                format!("each has the last copy of a volume. {}", longhorn::KEEPS_BUDGET)
            }
        }
    }

    /// The cause in words that hold for all budgets with such an obstacle.
    fn shared_reason(&self, group: Option<&GroupStanding<'_>>) -> &'static str {
        match self {
            Self::Overlap(_) => "several PodDisruptionBudgets select the same pods",
            Self::Refusal(_) if group.is_some_and(|group| group.size == 1) => {
                "PodDisruptionBudgets block the eviction of databases with one member"
            }
            Self::Refusal(_) => "PodDisruptionBudgets allow no eviction",
            Self::Pending(..) => "evicted pods cannot start elsewhere, which blocks the next ones",
            Self::Switchover(_) => "the operator cannot switch the primaries to other members",
            Self::LastCopy(_) => "Longhorn protects the last copy of a volume",
            Self::Needed(_) => "a hook or the eviction guard keeps members that cannot be spared",
        }
    }

    fn remedy(
        &self,
        group: Option<&GroupStanding<'_>>,
        remedies: &Remedies<'_>,
        most: usize,
        is_safe: bool,
    ) -> Remedy {
        match self {
            Self::Overlap(_) => "keep only one of these PodDisruptionBudgets".into(),
            Self::Refusal(budget) if budget.object.is_stale() && !budget.is_uncountable() => {
                "wait, or check that kube-controller-manager runs".into()
            }
            Self::Refusal(budget) => remedies.allow_eviction(budget, group),
            Self::Pending(_, PendingCause::CordonIgnored(keys)) => Step::manual(format!(
                "set nodeTaintsPolicy: Honor in the topology spread constraint over {keys}. If an \
                 operator manages the pods, do that in the custom resource"
            ))
            .adding(Label::Risk, ["this restarts the pods, so do it only while all are ready"])
            .into(),
            Self::Pending(_, PendingCause::NotAdmitted(refusal)) => refusal.remedy().into(),
            Self::Pending(_, PendingCause::NoOperator) => {
                "first let the operator work again".into()
            }
            Self::Pending(budget, cause) => {
                let allowed = budget.allowance.disruptions() as usize;
                let is_pinned = matches!(cause, PendingCause::Volumes);
                let risk = "a pod that moves needs a new, empty volume. Quorate plans no move for \
                            a drain, so follow the manual of the database";
                let remedy = remedies.spread_out(budget, allowed, most, is_safe);
                remedy.adding(Label::Risk, is_pinned.then_some(risk))
            }
            Self::Switchover(NoSwitchover::Unready(pod)) => format!("first repair {pod}").into(),
            Self::Switchover(NoSwitchover::OperatorDown) => "first repair the operator".into(),
            Self::Switchover(NoSwitchover::Paused) => "first end the pause of the operator".into(),
            Self::Switchover(NoSwitchover::CordonMissed(node)) => {
                format!("if the primary stays, uncordon node {node} and cordon it again").into()
            }
            Self::Switchover(NoSwitchover::Absent) | Self::Needed(_) => spare(group, remedies),
            Self::Switchover(NoSwitchover::Cordoned(node)) => {
                format!("first finish the maintenance of node {node}, and uncordon it").into()
            }
            Self::LastCopy(_) => longhorn::remedy().into(),
        }
    }
}

/// The advice for a database that cannot spare a member.
fn spare(group: Option<&GroupStanding<'_>>, remedies: &Remedies<'_>) -> Remedy {
    let Some(group) = group else { return "first get all members ready".into() };
    if !group.is_tolerant() {
        return remedies.tolerate(group);
    }
    let (text, command) = match group.availability.lost {
        0 => ("first give each member a node of its own", "fix"),
        _ => ("bring back the missing members first", "why"),
    };
    Step::inspect(text, Command::quorate(command).operand(group.key.database())).into()
}

/// Whether each database can lose any `count` pods of the blocking budget. A looser one also lets
/// pods of different nodes leave together.
fn can_spare(
    count: usize,
    blocked: &Blocked<'_>,
    budgets: &BudgetIndex<'_>,
    groups: &[GroupStanding<'_>],
) -> bool {
    let DrainObstacle::Pending(budget, _) = blocked.obstacle else { return false };
    let meta = &budget.object.metadata;
    let is_it = |place: &usize| budgets.get(*place).object.metadata.name == meta.name;
    let mut groups =
        groups.iter().filter(|it| it.key.namespace == meta.namespace && it.is_tolerant());
    groups.all(|group| {
        let covered =
            group.pods.voters().filter(|it| budgets.of_pod(&it.pod.uid).iter().any(is_it));
        covered.count().min(count) <= group.units.tolerance as usize
    })
}

/// The patches, variables and copies that may change the owner or a budget of this pod, so that the
/// real number of replicas or the real budget lets it leave.
fn changed_by(snapshot: &Snapshot, budgets: &BudgetIndex<'_>, pod: &PodInfo) -> Vec<Place> {
    let covering = budgets.of_pod(&pod.uid).iter().map(|place| budgets.get(*place).object);
    let owners = snapshot.groups().owners(pod);
    let objects = (covering.map(|budget| ("PodDisruptionBudget", &*budget.metadata.name)))
        .chain(owners.iter().map(|owner| (&*owner.kind, &*owner.name)))
        .chain(pod.deployment().map(|name| ("Deployment", name)));
    let all = objects.filter_map(|it| snapshot.gaps.overlay_of(it.0, &pod.key.namespace, it.1));
    all.filter(|it| !it.always_blocks).flat_map(|it| it.causes.iter().cloned()).collect()
}

/// The audit's finding for each budget that blocks the drain of one of these nodes in every order.
pub(super) fn of_nodes(
    drains: &Drains<'_>,
    nodes: impl Iterator<Item = NodeIndex>,
    groups: &[GroupStanding<'_>],
    remedies: &Remedies<'_>,
) -> BTreeMap<String, Finding> {
    let mut left = WORK_MAX / drains.scheduling.view.nodes().present().len().max(1_000);
    let held = nodes.flat_map(|node| always_held(drains, node, &mut left));
    let found = held.filter_map(|held| {
        let blocked = [Blocked::new(drains, held, None)?];
        let finding = findings(&blocked, drains.budgets, groups, remedies).pop()?;
        Some((blocked[0].drain.blocked_by.clone(), finding))
    });
    found.collect()
}

/// Returns the findings about blocked drains. Nodes that the same budgets block share a finding.
pub(super) fn findings(
    blocked: &[Blocked<'_>],
    budgets: &BudgetIndex<'_>,
    groups: &[GroupStanding<'_>],
    remedies: &Remedies<'_>,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    if blocked.is_empty() {
        return findings;
    }

    let by_pod = Dependents::of(groups);
    let group_of =
        |blocked: &Blocked<'_>| blocked.pods.iter().find_map(|it| by_pod.own(&it.uid).next());
    let mut by_budget: BTreeMap<_, Vec<&Blocked<'_>>> = BTreeMap::new();
    for blocked in blocked {
        // Longhorn has a separate budget for each node, but all of them are reported in one
        // finding.
        let is_shared = matches!(blocked.obstacle, DrainObstacle::LastCopy(_));
        let budgets = (!is_shared).then_some(&*blocked.drain.blocked_by);
        // The guard has one name for all databases.
        let is_needed = matches!(blocked.obstacle, DrainObstacle::Needed(_));
        let group = group_of(blocked).filter(|_| is_needed).map(|group| &group.key);
        by_budget.entry((budgets, group)).or_default().push(blocked);
    }

    for ((blocked_by, _), several) in by_budget {
        let [first, others @ ..] = several.as_slice() else { continue };
        let Drain { node, because, .. } = &first.drain;
        let nodes = several.iter().map(|blocked| &blocked.drain.node);
        let subject = match (remedies.snapshot.has_example_nodes(), others.is_empty()) {
            (true, true) => "a node".to_owned(),
            (true, false) => "some nodes".to_owned(),
            (false, true) => format!("node {node}"),
            (false, false) => format!("nodes {}", words::names(nodes.clone())),
        };
        let because =
            if others.is_empty() { because.clone() } else { first.obstacle.reason(budgets, None) };
        let group = group_of(first);
        let pods = || first.pods.iter().map(|pod| &**pod);
        let changed_by = pods()
            .flat_map(|pod| changed_by(remedies.snapshot, budgets, pod))
            .unique()
            .collect_vec();
        let doubt = "a patch, a variable or another file may change that";
        let doubt = if changed_by.is_empty() { "" } else { doubt };
        let finding = Finding::about_cluster(Severity::Medium, FindingKind::DrainBlocked);

        // Whether each database would still serve if all blocked pods of one node left at once.
        let serves = |blocked: &&Blocked<'_>| {
            let uids: BTreeSet<Str> = blocked.pods.iter().map(|pod| pod.uid.clone()).collect();
            let mut own = uids.iter().flat_map(|uid| by_pod.own(uid));
            own.all(|group| group.serves_without(State::Now, &uids).is_yes())
        };
        let most = several.iter().map(|blocked| blocked.pods.len()).max().unwrap_or(0);
        let is_safe = several.iter().all(serves) && can_spare(most, first, budgets, groups);
        let covering = pods().flat_map(|pod| budgets.of_pod(&pod.uid));
        let covering = covering.map(|place| &budgets.get(*place).object.metadata);
        let mut gist = Gist::of_object(Effect::BlocksDrain, &first.drain.blocked_by);
        if !remedies.snapshot.has_example_nodes() {
            gist.nodes = nodes.clone().cloned().collect();
        }
        let finding = Finding {
            subject: blocked_by.unwrap_or_default().to_owned(),
            places: remedies.places_of_pods(covering, pods()),
            changed_by,
            remedy: first.obstacle.remedy(group, remedies, most, is_safe),
            domains: nodes.cloned().collect(),
            group: group.map(|group| group.key.to_string()),
            ..finding.saying(&format!("{subject} cannot be drained"), &because, doubt)
        };
        findings.push(finding.in_short(gist.because(first.obstacle.shared_reason(group))));
    }
    findings
}
