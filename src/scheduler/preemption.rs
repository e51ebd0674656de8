//! What happens to a pod that fits on no node: it is reported, and pods of lower priority are
//! evicted for it if that helps.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Scheduler;
use super::evictions::{EndedRound, Round, RoundResult};
use super::holds::{AT_LIMIT, HoldState};
use super::pending::Phase;
use super::report::Refusal;
use crate::api::wait::WaitRecord;
use crate::framework::{Candidate, Diagnosis, Framework, KnownEvictions, PostFiltered};
use crate::metrics;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::{NodeSet, PodInfo};
use crate::waiting::{Delay, Wait};

const RUNNING: &str = "preemption: waiting for the preemption for this pod to be finished";
const REPAIRING: &str = "preemption: not needed, because repair is making room for this pod";
const TOO_LARGE: &str = "preemption: not helpful, because the API server has refused to bind this \
    pod as too large. Recreate it with less data.";
const BUSY: &str = "preemption: waiting, because the limit on holds is reached";

/// The result of a search for victims for one pod.
#[derive(Default)]
struct Help {
    /// The text for the event.
    message: String,
    /// Whether the pod waits for room that preemption or repair is already making.
    waits: bool,
    /// The plugins that would reject the pod even after evictions.
    rejectors: BTreeSet<Str>,
    /// Whether the limit on holds prevents preemption. The pod is then retried after a back-off.
    is_early: bool,
    /// When to retry the pod after preemption was stopped, or after an eviction was refused.
    retry_at: Option<Instant>,
    /// The node on which to make room, and the pods to evict from it.
    found: Option<Candidate>,
    /// Set if the pod would wait for a safer node even after evictions: which plugin, and the wait.
    wait: Option<(Str, Wait)>,
}

impl Scheduler {
    /// Reports and requeues a pod that fits on no node, and preempts for it if that helps.
    pub(super) fn refuse(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        diagnosis: &Diagnosis,
        now: Instant,
    ) {
        self.note_decision(pod, &"".into());
        self.note_refusals(pod, Refusal::rows(diagnosis));
        let help = self.look_for_room(pod, framework, diagnosis, now);
        if let Some((plugin, wait)) = help.wait {
            return self.wait(pod, framework, plugin, wait, now);
        }
        let ask = diagnosis.rejected.is_none().then(|| self.ask_for_any_node(pod, framework, now));
        let phase = match help.found.is_some() || help.waits || help.is_early {
            true => Phase::Preempting { wait: None, ask: ask.flatten() },
            false => Phase::Unschedulable { ask: ask.flatten() },
        };
        self.enter(&pod.uid, phase, now);
        let own = diagnosis.message();
        let message = match help.message.as_str() {
            "" => own.clone(),
            more => format!("{own} {more}"),
        };
        self.report_pending(pod, &message, None, now);
        let mut rejectors = diagnosis.unschedulable_plugins();
        rejectors.extend(help.rejectors);
        match help.found {
            Some(found) => self.make_room(pod, &found, own, rejectors, now),
            None => {
                if !help.waits {
                    self.give_up_nomination(pod, now);
                }
                // Do not hold a node that is starting up if room is already being made, or if no
                // node can help, for example because a claim is missing.
                let nowhere = NodeSet::default();
                let is_hopeless = help.waits || diagnosis.rejected.is_some();
                let nodes = is_hopeless.then_some(&nowhere);
                rejectors.extend(self.hold_for_start(pod, framework, nodes, now));
                if !is_hopeless {
                    self.hold_for_backlog(pod, framework, now);
                }
                self.put_off(pod, help.is_early, rejectors, now);
                help.retry_at.into_iter().for_each(|at| self.queue.retry_at(&pod.uid, at));
            }
        }
    }

    /// Preempts on a safer node for a member that fits on an unsafe node. Returns true if the
    /// member is requeued to wait, either for victims to leave or for a free hold.
    pub(super) fn preempts_for_safety(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        delay: &Delay,
        now: Instant,
    ) -> bool {
        let Delay { plugin, preempts_on: nodes, preempts_until: until, wait, .. } = delay;
        let view = self.cache.snapshot.view();
        let is_lower = |other: &Arc<PodInfo>| other.template.priority < pod.template.priority;
        if !nodes.iter().any(|node| view.pods_on(node).any(is_lower)) {
            return false;
        }

        let Some(diagnosis) = framework.diagnose(pod, &view, nodes) else { return false };
        let help = self.look_for_room(pod, framework, &diagnosis, now);
        if help.found.is_none() && !help.waits && !help.is_early {
            return false;
        }

        let reason = format!(
            "waiting until {until} for preempted pods to leave a node that is safer for its \
             database."
        );
        let record = wait.as_ref().map(|wait| WaitRecord { until: *until, ..wait.record.clone() });
        let message = format!("{reason} {}", help.message);
        self.binder.calls.report_unscheduled(pod, "Unschedulable", &message, record.as_ref(), now);
        let mut rejectors = diagnosis.unschedulable_plugins();
        rejectors.insert(plugin.clone());
        match help.found {
            Some(found) => self.make_room(pod, &found, reason.clone(), rejectors, now),
            None => self.put_off(pod, help.is_early, rejectors, now),
        }
        let next_look = wait.as_ref().map_or(*until, |wait| wait.next_look);
        self.queue.retry_at(&pod.uid, self.instant_of(next_look));
        let wait = wait.clone().map(Box::new);
        self.enter(&pod.uid, Phase::Preempting { wait, ask: None }, now);
        self.note_refusal(pod, plugin, &reason);
        true
    }

    /// Requeues a pod. If the limit on holds is reached (`is_early`), the pod is retried after a
    /// back-off. Otherwise it waits for a cluster change that concerns one of `rejectors`.
    fn put_off(&mut self, pod: &PodInfo, is_early: bool, rejectors: BTreeSet<Str>, now: Instant) {
        match is_early {
            true => self.queue.fail(&pod.uid, now),
            false => self.queue.refuse(&pod.uid, rejectors, now),
        }
    }

    /// Starts the evictions of preemptors whose hold is set or has failed, and sends the due calls.
    pub(super) fn continue_evictions(&mut self, now: Instant) {
        let settled = self.evictions.unreleased().filter_map(|round| {
            let unheld_because = match self.holds.state(&round.pod.key, &round.node) {
                Some(HoldState::Pending) => return None,
                Some(HoldState::Set { .. }) => None,
                Some(HoldState::Failed(cause)) => Some(cause),
                // The hold begins with the round, unless the limit has refused it.
                None => Some(AT_LIMIT.into()),
            };
            Some((round.pod.uid.clone(), unheld_because))
        });

        for (uid, unheld_because) in settled.collect::<Vec<_>>() {
            let victims = self.evictions.victims_of(&uid);
            let victims = victims.iter().map(|victim| victim.uid.clone()).collect();
            self.waste.note_round(&uid, victims, unheld_because);
            self.evictions.release(&uid, now);
        }
        if self.evictions.next_due().is_some_and(|due| due <= now) {
            self.end_needless_rounds(now);
            self.evictions.go_on(&mut self.binder.calls, now);
        }
    }

    /// The uids of the pods that preemption or repair is removing, even if the watch has not
    /// reported that yet. Includes members that an unanswered DELETE call might still delete.
    pub(super) fn leaving(&self, now: Instant) -> BTreeSet<Str> {
        let groups = self.cache.snapshot.groups();
        let members = self.evictions.unanswered(now).filter(|uid| !groups.of_known(uid).is_empty());

        let mut leaving = self.evictions.known(now).leaving;
        leaving.extend(members.cloned().chain(self.moving()));
        leaving
    }

    /// Finds victims for a pod, unless too many evictions were in vain or no hold is free.
    fn look_for_room(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        diagnosis: &Diagnosis,
        now: Instant,
    ) -> Help {
        let help = self.find_victims(pod, framework, diagnosis, now);
        let nominated = self.cache.nominated_node(pod).clone();
        if help.waits && self.cache.snapshot.is_nominated(&pod.uid, &nominated) {
            // Make sure that the nominated node is held: an earlier leader may have left no hold.
            self.hold_for_preemption(pod, &nominated, now);
        }
        let mut victims = help.found.iter().flat_map(|found| &found.victims);
        if victims.all(|victim| victim.terminating) {
            self.waste.note_no_victims(&pod.uid);
            return Help { retry_at: self.evictions.refused_until(now), ..help };
        }

        if let Some(stop) = self.waste.check(pod, &self.cache, now) {
            if stop.is_new {
                tracing::warn!(pod = %pod.key, reason = stop.message, "Preemption has stopped.");
                let calls = &mut self.binder.calls;
                calls.record(pod, "Warning", "PreemptionStopped", "Preempting", &stop.message, now);
            }
            if stop.probes
                && let Some(found) = help.found
            {
                let node = self.cache.snapshot.nodes().name(found.node).clone();
                self.hold_for_preemption(pod, &node, now);
            }
            return Help { message: stop.message, retry_at: stop.next_probe, ..Help::default() };
        }
        let node = help.found.as_ref().map(|found| self.cache.snapshot.nodes().name(found.node));
        let has_hold = node.is_some_and(|node| self.holds.has(&pod.key, node));
        if !has_hold && !self.holds.has_slot(&pod.key.namespace) {
            return Help { message: BUSY.to_owned(), is_early: true, ..Help::default() };
        }
        help
    }

    fn find_victims(
        &self,
        pod: &PodInfo,
        framework: &Framework,
        diagnosis: &Diagnosis,
        now: Instant,
    ) -> Help {
        if self.evictions.is_running(&pod.uid) {
            return Help { message: RUNNING.to_owned(), waits: true, ..Help::default() };
        }
        if self.waste.is_too_large(&pod.uid) {
            return Help { message: TOO_LARGE.to_owned(), ..Help::default() };
        }
        if self.is_getting_room(pod) {
            return Help { message: REPAIRING.to_owned(), waits: true, ..Help::default() };
        }
        if self.evictions.is_forbidden(now) {
            let message = r#"preemption: Quorate cannot delete resource "pods""#.to_owned();
            return Help { message, ..Help::default() };
        }
        let view = self.cache.snapshot.view();
        let evictions = KnownEvictions { leaving: self.leaving(now), ..self.evictions.known(now) };
        let result = match framework.post_filter(pod, &view, diagnosis, &evictions, self.seed) {
            Ok(Some(result)) => result,
            Ok(None) => return Help::default(),
            Err(error) => {
                tracing::warn!(pod = %pod.key, %error, "Preemption failed.");
                return Help { message: format!("preemption: {error}"), ..Help::default() };
            }
        };
        metrics::preemption_attempt();
        let help = Help { message: result.message().to_owned(), ..Help::default() };
        match result {
            PostFiltered::Found { candidates, .. } => {
                let found = candidates.into_iter().next();
                match found.as_ref().and_then(|best| self.wait_despite(pod, framework, best.node)) {
                    Some(wait) => Help { wait: Some(wait), ..Help::default() },
                    None => Help { found, ..help },
                }
            }
            PostFiltered::NotEligible { waits, .. } => Help { waits, ..help },
            PostFiltered::Nothing { rejectors, .. } => Help { rejectors, ..help },
        }
    }

    /// Clears the nomination of a pod that cannot use the node, and retries other pending pods.
    pub(super) fn give_up_nomination(&mut self, pod: &Arc<PodInfo>, now: Instant) {
        let node = self.cache.nominated_node(pod).clone();
        if !node.is_empty() && self.take_back_nomination(pod, &node, now) {
            // Wake the other pods before this pod is requeued, so that it does not wake itself.
            self.wake_after_removal(pod, now);
        }
    }

    /// Nominates a node for a pod, requests a hold there, and plans the evictions of the victims.
    fn make_room(
        &mut self,
        pod: &Arc<PodInfo>,
        found: &Candidate,
        message: String,
        rejectors: BTreeSet<Str>,
        now: Instant,
    ) {
        let node = self.cache.snapshot.nodes().name(found.node).clone();
        metrics::preemption_victims(found.victims.len());
        found.victims.iter().for_each(|victim| self.note_decision(victim, &"".into()));
        let mut victims = found.victims.clone();
        victims.retain(|victim| !victim.terminating);
        if !victims.is_empty() {
            self.clear_lower_nominations(pod, &node, |_, _| true, now);
        }
        self.cache.nominate(&pod.uid, &node);
        self.hold_for_preemption(pod, &node, now);
        victims.retain(|victim| !self.gives_way(victim, pod, &node, now));
        if victims.is_empty() {
            if pod.nominated_node != node {
                self.binder.calls.nominate(pod, &node, now);
            }
            // Retry the pod once the terminating victims are gone, or at once if there are none.
            return match found.victims.iter().any(|victim| victim.terminating) {
                true => self.queue.refuse(&pod.uid, rejectors, now),
                false => self.queue.put_back(&pod.uid),
            };
        }
        let nomination = Some(self.binder.calls.nominate(pod, &node, now));
        self.queue.refuse_until_evicted(&pod.uid, rejectors, now);
        let round = Round { pod: pod.clone(), node, message, nomination, is_released: false };
        self.evictions.begin(round, &victims);
    }

    /// Cancels a victim's unsent binding, so that the victim need not be deleted. True on success.
    fn gives_way(&mut self, victim: &PodInfo, pod: &PodInfo, node: &Str, now: Instant) -> bool {
        let update = self.binder.give_way(&victim.uid, &self.cache, now);
        let gives_way = update.is_some();
        if gives_way {
            let text = format!("Preempted by pod {} on node {node} before it was bound", pod.uid);
            self.binder.calls.record(victim, "Normal", "Preempted", "Preempting", &text, now);
            self.apply(update, now);
        }
        gives_way
    }

    /// Clears the nominations whose room a newly bound pod of a higher priority has taken. They and
    /// their holds would block the rest of the node until the next attempt, which can be far away.
    pub(super) fn clear_outranked_nominations(&mut self, pod: &PodInfo, now: Instant) {
        let is_hopeless = |this: &Self, other: &PodInfo| {
            let view = this.cache.snapshot.view();
            let framework = this.frameworks.get(&other.template.scheduler_name);
            let found = framework.zip(view.nodes().find(&pod.node_name));
            found.is_some_and(|(it, node)| !it.fits_after_evictions(other, &view, node))
        };
        if self.synced && self.binder.calls.may_write(now) {
            self.clear_lower_nominations(pod, &pod.node_name, is_hopeless, now);
        }
    }

    /// Clears the nominations for `node` of those of Quorate's pods that have a lower priority and
    /// that `must_go` selects. Retries these pods.
    fn clear_lower_nominations(
        &mut self,
        pod: &PodInfo,
        node: &Str,
        must_go: impl Fn(&Self, &PodInfo) -> bool,
        now: Instant,
    ) {
        let nominated = self.cache.snapshot.nominated_for(node);
        let lower = nominated.filter(|other| {
            other.template.priority < pod.template.priority && self.queue.get(&other.uid).is_some()
        });
        let lower: Vec<Arc<PodInfo>> = lower.filter(|it| must_go(self, it)).cloned().collect();
        for other in lower {
            self.evictions.cancel(&other.uid);
            self.take_back_nomination(&other, node, now);
            self.queue.retry(&other.uid);
        }
    }

    /// Cancels the remaining evictions of a preemptor and retries it if it already fits, if it
    /// would not fit even afterwards (its disk is taken, or the node is cordoned), or if a victim
    /// is now protected because another member of the victim's database is down.
    fn end_needless_rounds(&mut self, now: Instant) {
        if planted(Bug::EvictWithoutRecheck) {
            return;
        }
        let view = self.cache.snapshot.view();
        let leaving = self.leaving(now);

        let helps = |(uid, node): &(&Str, &Str)| {
            let pod = self.cache.pod(uid)?;
            let framework = self.frameworks.get(&pod.template.scheduler_name)?;
            let node = view.nodes().find(node)?;
            let has_room = framework.fits(pod, &view, node);
            let is_protected =
                framework.protects(pod, &view, &self.evictions.victims_of(uid), &leaving)
                    && !planted(Bug::PreemptWithoutRecheck);
            Some(!has_room && !is_protected && framework.fits_after_evictions(pod, &view, node))
        };
        let needless = self.evictions.rounds().filter(|round| helps(round) == Some(false));
        let needless: Vec<Str> = needless.map(|(uid, _)| uid.clone()).collect();
        for uid in needless {
            self.evictions.cancel(&uid);
            self.queue.retry(&uid);
        }
    }

    fn report_refusal(&mut self, pod: &Arc<PodInfo>, why: &str, reason: &str, now: Instant) {
        tracing::warn!(pod = %pod.key, %reason, "Preemption was refused.");
        let message = format!("{why} preemption: {reason}");
        self.binder.calls.report_failure(pod, "Unschedulable", &message, now);
    }

    /// Requeues the preemptors whose evictions have finished or failed, and reports refused calls.
    pub(super) fn end_rounds(&mut self, ended: Vec<EndedRound>, now: Instant) {
        for EndedRound { round, how } in ended {
            let pod = self.cache.pod(&round.pod.uid).cloned().unwrap_or(round.pod);
            let waits = self.queue.get(&pod.uid).is_some() && !self.binder.has(&pod.uid);
            match how {
                _ if !waits => {}
                RoundResult::Evicted => self.queue.note_evicted(&pod.uid),
                RoundResult::NotNominated(reason) => {
                    if let Some(reason) = reason {
                        self.report_refusal(&pod, &round.message, &reason, now);
                    }
                    self.queue.fail(&pod.uid, now);
                    if self.cache.end_nomination(&pod.uid, &round.node) {
                        self.wake_after_removal(&pod, now);
                    }
                }
                RoundResult::Refused(reason) => {
                    self.report_refusal(&pod, &round.message, &reason, now);
                    self.take_back_nomination(&pod, &round.node, now);
                    // The next attempt looks for other victims.
                    self.queue.fail(&pod.uid, now);
                }
            }
        }
    }
}
