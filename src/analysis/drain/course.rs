//! Simulates one possible course of a drain. As kubectl does, it cordons all nodes, evicts the pods
//! of one node after the other, and retries the evictions that a budget refuses.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::report::{Blocker, Drain, DrainReport, DrainStep, DrainedNode, MemberWait};
use super::stops::Absences;
use super::{Drains, longhorn};
use crate::analysis::controllers::{DrainProgress, NoSwitchover, Release};
use crate::analysis::forecast::{Event, Forecast, Scheduling};
use crate::analysis::words;
use crate::api::PodSpec;
use crate::model::Str;
use crate::safety::admission::Refusal;
use crate::safety::{Ruling, is_guarded, rule_on_eviction};
use crate::snapshot::{Allowance, Member, NodeIndex, NodeSet, Overlay, PodInfo, Snapshot};

/// The value of `blockedBy` in a report for pods that `kubectl drain` deletes only with `--force`.
pub(crate) const NO_CONTROLLER: &str = "no controller";
/// The value of `blockedBy` in a report for pods whose eviction Quorate's eviction guard refuses.
const GUARD: &str = "eviction guard";

/// The settings of one simulated drain. A drain is simulated several times with different settings.
#[derive(Clone, Default)]
pub(crate) struct Variation {
    pub seed: u64,
    /// The uids of the pods that are evicted after the others.
    pub last: BTreeSet<Str>,
    /// A change that is applied to the spec of each replacement pod, to try out its effect.
    pub edit: Option<fn(&mut PodSpec)>,
    /// If set, replacement pods are scheduled only while a budget waits for one. That is enough to
    /// find out whether the drain completes.
    pub ignores_returns: bool,
    /// If set together with `ignores_returns`, no replacement pod is scheduled. The result then
    /// shows only the evictions that budgets refuse from the start.
    pub skips_scheduling: bool,
    /// If set, a pod whose return is uncertain stays away. This does not apply to pods that only
    /// have to be unsealed, as in Vault: `stays_sealed` decides about those.
    pub is_pessimistic: bool,
    /// If set, pods that have to be unsealed after a restart, as in Vault, never become ready.
    pub stays_sealed: bool,
    /// The time after which the drained nodes are back. Members that would wait at least this long
    /// for a safer node are still waiting when the simulation ends.
    pub reboot_seconds: Option<u64>,
}

pub(crate) struct Outcome {
    pub report: DrainReport,
    pub held: Vec<Held>,
    pub placements: usize,
    /// The pods that have left or moved. Empty if the drain was simulated on a copy of the
    /// snapshot.
    pub changes: Overlay,
}

/// Pods that stay on a drained node because their PodDisruptionBudgets refuse the evictions.
pub(crate) struct Held {
    pub node: NodeIndex,
    /// The indexes in the `BudgetIndex` of the budgets that refuse the evictions.
    pub budgets: Vec<usize>,
    pub pods: Vec<Arc<PodInfo>>,
    /// The evicted pods that use up these budgets: they were healthy, and have not come back.
    pub missing: Vec<Arc<PodInfo>>,
    /// Why the API server refuses the replacement of an evicted pod of these budgets, if it does.
    pub refusal: Option<Refusal>,
    pub switchover: Option<NoSwitchover>,
}

pub(crate) struct Course<'c, 'a> {
    drains: &'c Drains<'a>,
    variation: &'c Variation,
    forecast: Forecast<'a>,
    drained: NodeSet,
    /// The current counters of the budgets that the drain has touched, by their indexes.
    allowances: FxHashMap<usize, Allowance>,
    /// The pods that have left and are not ready again, by uid.
    missing: BTreeMap<Str, Arc<PodInfo>>,
    absences: Absences,
    /// The pods that leave in the current step, by uid.
    leaving: BTreeSet<Str>,
    /// The pods that have got a node again, by uid.
    restarted: BTreeSet<Str>,
    /// The members that can leave only because they are no longer the primary, by uid.
    replaced: BTreeSet<Str>,
    held: Vec<Held>,
    report: DrainReport,
}

impl<'c, 'a> Course<'c, 'a> {
    pub(crate) fn play(
        drains: &'c Drains<'a>,
        nodes: &[NodeIndex],
        variation: &'c Variation,
        copy: Option<Snapshot>,
    ) -> Outcome {
        let drained = nodes.iter().copied().collect();
        let forecast = drains.scheduling.forecast(&drained, variation.seed).on_copy(copy);
        let mut course = Self {
            drains,
            variation,
            forecast: forecast
                .editing(variation.edit.unwrap_or(|_| {}))
                .pessimistic(variation.is_pessimistic, variation.stays_sealed),
            drained,
            allowances: FxHashMap::default(),
            missing: BTreeMap::new(),
            absences: Absences::default(),
            leaving: BTreeSet::new(),
            restarted: BTreeSet::new(),
            replaced: BTreeSet::new(),
            held: Vec::new(),
            report: DrainReport::default(),
        };
        let nodes = nodes.iter().map(|node| course.empty(*node)).collect();
        let mut goes_on = !variation.ignores_returns;
        while goes_on && !course.awaits_reboot() {
            let events = course.forecast.wait();
            goes_on = course.note(events);
        }
        course.finish(nodes)
    }

    /// Whether the simulation can end, because every member that waits for a safer node would keep
    /// waiting until the drained nodes have rebooted.
    fn awaits_reboot(&self) -> bool {
        let outlasts = |reboot| self.report.waits.iter().all(|wait| wait.seconds >= reboot);
        self.forecast.is_idle() && self.variation.reboot_seconds.is_some_and(outlasts)
    }

    fn finish(self, nodes: Vec<DrainedNode>) -> Outcome {
        let view = self.drains.scheduling.view;
        let mut report = DrainReport { nodes, ..self.report };
        let stuck = || self.forecast.stuck().map(|(pod, _)| pod);
        let pending: BTreeSet<String> = stuck().map(|pod| pod.key.to_string()).collect();
        for step in report.nodes.iter_mut().flat_map(|node| &mut node.steps) {
            step.pending.retain(|pod| pending.contains(pod));
        }
        let members = stuck().filter(|pod| !view.memberships(pod).is_empty());
        report.pending_members = members.map(|pod| pod.key.to_string()).collect();
        let reasons = self.forecast.stuck();
        let reasons =
            reasons.filter_map(|(pod, why)| Some((pod.key.to_string(), why.reason(pod)?)));
        report.pending_because = reasons.collect();
        report.without_safe_room.retain(|pod| !pending.contains(pod));
        report.waits.retain(|wait| !pending.contains(&wait.pod));

        let groups_of = |pod: &PodInfo| view.memberships(pod).into_iter().map(|group| group.key);
        // Move a database from `interrupted` to `stops` if the API server refuses to create a
        // member's replacement. Neither a new node nor an uncordon would end that outage.
        for group in self.forecast.refused().flat_map(|(pod, _)| groups_of(pod)) {
            report.stops.extend(report.interrupted.take(&group.to_string()));
        }
        let moved = self.restarted.iter().filter_map(|uid| view.snapshot().pod(uid));
        for pod in moved.chain(stuck()) {
            if let Some(doubt) = self.forecast.doubt_about(&pod.key) {
                report.unknown_returns.insert(pod.key.to_string(), doubt.clone());
                report.unknown_databases.extend(groups_of(pod).map(|group| group.database()));
            }
        }
        let placements = self.forecast.placements();
        Outcome { report, held: self.held, placements, changes: self.forecast.into_changes().0 }
    }

    /// Evicts the pods of a node, as many at a time as their budgets allow.
    fn empty(&mut self, node: NodeIndex) -> DrainedNode {
        let view = self.drains.scheduling.view;
        let info = view.nodes().info(node);
        let mut left: Vec<Arc<PodInfo>> =
            view.pods_on(node).filter(|pod| is_evicted(pod)).cloned().collect();
        left.sort_by(|left, right| left.key.cmp(&right.key));
        let unmanaged = without_controller(&info.name, &left);
        let bare = left.iter().filter(|pod| pod.template.owner.is_none());
        self.report.blockers.extend(bare.map(|pod| Blocker::named(&pod.key)));
        self.forecast.shuffle(&mut left);
        // Unhealthy pods go first, because they take nothing from their budgets.
        left.sort_by_key(|pod| (!pod.unready, self.variation.last.contains(&pod.uid)));

        let mut steps = Vec::new();
        loop {
            left.retain(|pod| !self.report.preempted.contains(&pod.key.to_string()));
            // kubectl retries a refused eviction only after five seconds, so replacement pods may
            // be scheduled before the next eviction.
            let leaves = |pod: &mut Arc<PodInfo>| {
                let is_late = !self.variation.ignores_returns && self.forecast.overtakes();
                !is_late && self.admit(node, pod)
            };
            let leaving: Vec<_> = left.extract_if(.., leaves).collect();
            steps.extend((!leaving.is_empty()).then(|| self.step(node, &leaving)));
            self.leaving.clear();
            if self.variation.skips_scheduling {
                left.retain(|pod| !self.may_wait_for_return(pod));
            }
            if self.variation.ignores_returns
                && !left.iter().any(|pod| self.may_wait_for_return(pod))
            {
                break;
            }
            // Let time pass only if no remaining pod of this node could be evicted. Otherwise,
            // kubectl continues at once, even while replacement pods still start or wait for a
            // safer node.
            let is_stalled = leaving.is_empty() && !left.is_empty();
            let events = if is_stalled { self.forecast.wait() } else { self.forecast.advance() };
            if !self.note(events) && leaving.is_empty() {
                break;
            }
        }

        let mut blocked = self.blocked(node, left);
        blocked.extend(unmanaged);
        let drained =
            DrainedNode { node: info.name.clone(), steps, blocked, not_ready: info.is_not_ready() };
        self.report.blockers.extend(drained.is_stuck().then(|| Blocker::named(&info.name)));
        drained
    }

    /// Tries to evict a pod. Returns true, and records the eviction, if both the eviction guard and
    /// the pod's budgets allow it.
    fn admit(&mut self, node: NodeIndex, pod: &PodInfo) -> bool {
        let is_admitted =
            self.guard_refusal(pod, &self.absences.gone).is_none() && self.evict(node, pod);
        if is_admitted {
            self.leaving.insert(pod.uid.clone());
        }
        if is_admitted && self.drains.has_guard && self.is_member(pod) {
            self.absences.gone.insert(pod.uid.clone());
        }
        is_admitted
    }

    fn guard_refusal(&self, pod: &PodInfo, without: &BTreeSet<Str>) -> Option<String> {
        let Scheduling { view, domains, .. } = self.drains.scheduling;
        if !self.drains.has_guard || !is_guarded(view, pod) {
            return None;
        }
        match rule_on_eviction(view, domains, pod, without) {
            Ruling::Refuse(reason) => Some(reason),
            Ruling::Pass | Ruling::Warn(_) => None,
        }
    }

    /// Returns whether the pod's budget or its operator lets it leave, and updates the budget's
    /// counters. As in Kubernetes, a running pod that several budgets select cannot be evicted.
    fn evict(&mut self, node: NodeIndex, pod: &PodInfo) -> bool {
        let places = self.drains.budgets.of_pod(&pod.uid);
        let [place] = places else { return places.is_empty() || Allowance::is_exempt(pod) };
        if !self.allowance(*place).admits(pod) {
            if longhorn::manages(self.drains.budgets.get(*place).object, pod) {
                return self.drains.copies.refusal(node, None).is_none();
            }
            match self.ask_operator(|drain| drain.release(pod)) {
                Some(Release::Switchover) => self.note_switchover(pod),
                Some(Release::Exception) => {}
                None => return false,
            }
        }
        self.allowance(*place).remove(pod);
        true
    }

    fn allowance(&mut self, place: usize) -> &mut Allowance {
        self.allowances.entry(place).or_insert(self.drains.budgets.get(place).allowance)
    }

    /// Whether the budget or the operator of a pod may let it go once another pod is back.
    fn may_wait_for_return(&self, pod: &PodInfo) -> bool {
        let Drains { budgets, scheduling, .. } = self.drains;
        let [place] = budgets.of_pod(&pod.uid) else { return false };
        let own = scheduling.view.memberships(pod);
        self.missing.values().any(|other| {
            let mut groups = scheduling.view.memberships(other).into_iter();
            budgets.of_pod(&other.uid).contains(place)
                || groups.any(|group| own.iter().any(|own| own.key == group.key))
        })
    }

    /// Records a switchover away from `primary`. An operator promotes only a ready member. So if
    /// the drain has already moved members of this database, the simulation assumes that one of
    /// them is ready again.
    fn note_switchover(&mut self, primary: &PodInfo) {
        self.replaced.insert(primary.uid.clone());
        let groups = self.drains.dependents.own(&primary.uid);
        let mut members = groups.flat_map(|group| group.pods.members.keys());
        if let Some(ready) = members.find(|uid| self.restarted.contains(*uid)) {
            self.absences.unprotected.remove(ready);
        }
    }

    fn ask_operator<T>(&self, question: impl FnOnce(&DrainProgress<'_>) -> T) -> T {
        let view = self.drains.scheduling.view;
        let is_cordoned = |member: &Member| {
            !self.restarted.contains(&member.pod.uid)
                && (self.drained.contains(member.node)
                    || view.nodes().info(member.node).unschedulable)
        };
        let away = self.missing.keys().chain(&self.leaving).cloned().collect();
        let promoters = &self.drains.promoters;
        question(&DrainProgress { view, promoters, away: &away, is_cordoned: &is_cordoned })
    }

    /// Takes evicted pods off their node, and returns the step for the report. The step lists all
    /// replacements as pending, and `finish` later removes those that got a node.
    fn step(&mut self, node: NodeIndex, leaving: &[Arc<PodInfo>]) -> DrainStep {
        let mut members: Vec<_> = leaving.iter().filter(|pod| self.is_member(pod)).collect();
        members.sort_by_key(|member| &member.key);
        for member in &members {
            self.absences.add_evicted(&member.uid, self.drains.budgets);
        }
        members.iter().for_each(|member| self.note_stops(member));

        let has_kubelet = !self.drains.scheduling.view.nodes().info(node).is_not_ready();
        let mut pending = Vec::new();
        for pod in leaving {
            self.missing.insert(pod.uid.clone(), pod.clone());
            // On a node that is not ready, an evicted pod stays Terminating. The simulation assumes
            // that only a ReplicaSet replaces such a pod, and that other controllers wait for it.
            if has_kubelet || pod.is_of("ReplicaSet") {
                self.forecast.remove(pod);
                let returns = self.is_replaced(pod) && self.forecast.recreate(pod);
                pending.extend(returns.then(|| pod.key.to_string()));
            }
        }
        pending.sort();

        let replaced = members.iter().filter(|pod| self.replaced.contains(&pod.uid));
        DrainStep {
            replaced_primaries: replaced.map(|pod| pod.key.to_string()).collect(),
            members: members.iter().map(|pod| pod.key.to_string()).collect(),
            other_pods: leaving.len() - members.len(),
            pending,
        }
    }

    /// Whether the simulation tries to recreate this evicted pod. It never recreates a Longhorn
    /// instance manager. A Job counts an eviction as a failure and may have no retries left, so
    /// with odd seeds, a Job's pod that has a budget is not recreated either.
    fn is_replaced(&self, pod: &PodInfo) -> bool {
        let gives_up = pod.is_of("Job")
            && self.variation.seed % 2 == 1
            && !self.drains.budgets.of_pod(&pod.uid).is_empty();
        !gives_up && !longhorn::is_instance_manager(pod)
    }

    /// Applies the forecast's events to the budgets and the report. Returns false if `events` is
    /// None, which means that the forecast has made no progress.
    fn note(&mut self, events: Option<Vec<Event>>) -> bool {
        let Some(events) = events else { return false };
        for event in events {
            match event {
                Event::Waits { pod, seconds } => {
                    // A waiting member does not count as gone, because Quorate ends the wait if the
                    // database needs the member.
                    self.absences.gone.remove(&pod.uid);
                    self.note_unsafe(&pod);
                    self.report.waits.push(MemberWait { pod: pod.key.to_string(), seconds });
                }
                Event::Returns { pod, landing } => {
                    landing.victims.iter().for_each(|victim| self.note_preempted(victim));
                    self.absences.gone.remove(&pod.uid);
                    self.restarted.insert(pod.uid.clone());
                    if landing.is_unsafe {
                        self.note_unsafe(&pod);
                    }
                }
                // The budget gains a healthy pod only if the evicted pod was healthy too.
                Event::Starts(pod) => {
                    self.missing.remove(&pod.uid);
                    for place in self.drains.budgets.of_pod(&pod.uid) {
                        self.allowance(*place).add(&pod);
                    }
                }
            }
        }
        true
    }

    /// Records a preempted pod. Budgets cannot prevent a preemption, but it still uses them up.
    fn note_preempted(&mut self, victim: &Arc<PodInfo>) {
        let pod = self.drains.scheduling.view.snapshot().pod(&victim.uid).unwrap_or(victim);
        self.report.preempted.insert(pod.key.to_string());
        self.restarted.remove(&pod.uid);
        if self.missing.insert(pod.uid.clone(), pod.clone()).is_none() {
            for place in self.drains.budgets.of_pod(&pod.uid) {
                self.allowance(*place).remove(pod);
            }
        }
        if self.is_member(pod) {
            self.absences.gone.insert(pod.uid.clone());
            self.note_stops(pod);
        }
    }

    fn note_unsafe(&mut self, member: &PodInfo) {
        let name = member.key.to_string();
        if !self.report.without_safe_room.contains(&name) {
            self.report.without_safe_room.push(name);
        }
    }

    fn note_stops(&mut self, member: &PodInfo) {
        let Drains { scheduling, budgets, dependents, .. } = self.drains;
        let is_guarded = self.guard_refusal(member, &self.absences.unprotected).is_some();
        let Self { absences, report, .. } = self;
        dependents.note_stops(scheduling.view, budgets, member, absences, is_guarded, report);
    }

    fn is_member(&self, pod: &PodInfo) -> bool {
        !self.drains.scheduling.view.memberships(pod).is_empty()
    }

    /// Returns why the pods in `left` could not be evicted. Pods with the same budgets share a
    /// reason.
    fn blocked(&mut self, node: NodeIndex, mut left: Vec<Arc<PodInfo>>) -> Vec<Drain> {
        let Drains { scheduling, budgets, .. } = self.drains;
        let name = scheduling.view.nodes().name(node);
        left.sort_by(|left, right| left.key.cmp(&right.key));
        let mut guarded = Vec::new();
        let mut by_budgets: BTreeMap<&[usize], Vec<Arc<PodInfo>>> = BTreeMap::new();
        for pod in left {
            self.report.blockers.insert(Blocker {
                group: scheduling.view.memberships(&pod).first().map(|it| it.key.to_string()),
                is_of_longhorn: longhorn::is_instance_manager(&pod),
                ..Blocker::named(budgets.keys(budgets.of_pod(&pod.uid)))
            });
            match self.guard_refusal(&pod, &self.absences.gone) {
                Some(reason) => guarded.push(Drain {
                    node: name.clone(),
                    blocked_by: GUARD.to_owned(),
                    because: format!(
                        "the eviction guard refuses, up to its limit, because {reason}"
                    ),
                }),
                None => by_budgets.entry(budgets.of_pod(&pod.uid)).or_default().push(pod),
            }
        }

        let mut blocked = Vec::new();
        for (places, pods) in by_budgets {
            let missing = self
                .missing
                .values()
                .filter(|pod| Allowance::is_healthy(pod) && budgets.of_pod(&pod.uid) == places);
            let missing = missing.cloned().collect();
            let refusal =
                self.forecast.refused().find(|(pod, _)| budgets.of_pod(&pod.uid) == places);
            let refusal = refusal.map(|(_, refusal)| refusal.clone());
            let switchover = self
                .ask_operator(|drain| pods.iter().find_map(|pod| drain.refused_switchover(pod)));
            let held = Held { node, budgets: places.to_vec(), pods, missing, refusal, switchover };
            let because = self.reason(&held);
            blocked.push(Drain { node: name.clone(), blocked_by: budgets.keys(places), because });
            self.held.push(held);
        }
        blocked.into_iter().chain(guarded).collect()
    }

    fn reason(&self, held: &Held) -> String {
        let Drains { budgets, copies, .. } = self.drains;
        let names = words::names(held.pods.iter().map(|pod| &pod.key.name));
        let [place] = *held.budgets else { return budgets.overlap(&held.budgets, Some(&names)) };
        let budget = budgets.get(place);

        if held.pods.iter().all(|pod| longhorn::manages(budget.object, pod))
            && let Some(refusal) = copies.refusal(held.node, None)
        {
            refusal
        } else if let Some(cause) = &held.switchover {
            format!("{names} is the primary, and {cause}")
        } else if held.missing.is_empty() {
            budget.refusal(Some(&names))
        } else {
            let fate = match held.missing.iter().all(|pod| pod.is_of("Job")) {
                true => "stay Pending, or their Job gives up",
                false if held.refusal.is_some() => "cannot be created again",
                false => "stay Pending",
            };
            format!(
                "PodDisruptionBudget {} allows no eviction of {names} while pods that were \
                 evicted {fate}",
                budget.object.metadata.name
            )
        }
    }
}

/// Whether a drain evicts this pod. It skips finished pods, DaemonSet pods and static pods.
pub(crate) fn is_evicted(pod: &PodInfo) -> bool {
    !pod.terminal && !pod.is_of("DaemonSet") && !pod.is_of("Node")
}

/// Returns an obstacle if some of these pods have no controller. Without `--force`, `kubectl drain`
/// evicts nothing from such a node.
fn without_controller(node: &Str, pods: &[Arc<PodInfo>]) -> Option<Drain> {
    let unmanaged = pods.iter().filter(|pod| pod.template.owner.is_none());
    let names: Vec<Str> = unmanaged.map(|pod| pod.key.to_string().into()).collect();
    (!names.is_empty()).then(|| Drain {
        node: node.clone(),
        blocked_by: NO_CONTROLLER.to_owned(),
        because: format!("no controller would create {} again", words::names(&names)),
    })
}
