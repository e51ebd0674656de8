//! What a member does if no safe node has room for it: it preempts pods in a safe domain, or waits
//! for one, or takes the best node that is left. `docs/policies.md` has the rules.

mod absences;
mod last_nodes;
mod need;
mod provisioning;
mod requests;
mod start;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;

use self::absences::Absences;
use self::last_nodes::LastNodes;
pub(crate) use self::need::need_for;
use self::need::{NeededTo, can_protect, holds_up_drain, is_of_new_database, is_proven_spare};
use self::start::WaitStart;
use super::Scheduler;
use super::cycle::Decision;
use crate::framework::{Framework, SaferPlaces};
use crate::metrics;
use crate::model::{Instant, Str};
use crate::plugins::absence::OUT_OF_SERVICE;
use crate::plugins::usable::new_claims;
use crate::queue::QueuedPod;
use crate::safety::{Restriction, restrictions};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo};

/// A longer wait needs proof that the database serves without the member.
const UNPROVEN_WAIT_MAX: Duration = Duration::from_secs(5 * 60);
/// The same if a placeholder asks for a node: `--max-node-provision-time` of Cluster Autoscaler.
/// A member that has its data never waits for longer.
pub(super) const NODE_WAIT_MAX: Duration = Duration::from_secs(15 * 60);
/// The default patience while repair or a placeholder works on a safe place.
const PATIENCE_WITH_HELP: Duration = Duration::from_secs(24 * 60 * 60);
/// The same with the longer waits. In a full cluster, room or a new machine can take days.
const LONGER_PATIENCE: Duration = Duration::from_secs(7 * 24 * 60 * 60);
/// How long a member that would not wait otherwise lets pods take to leave for it.
const BRIEF_WAIT_MAX: Duration = Duration::from_secs(2 * 60);
/// How long such a member lets repair search for room.
const SEARCH_WAIT_MAX: Duration = Duration::from_secs(10);
/// So many nodes an event names.
const NAMED_MAX: usize = 3;
/// How the condition of a waiting member starts. The seconds of its patience follow.
const WAITING_UP_TO: &str = "waiting up to ";
const WAITING_BRIEFLY: &str =
    "waiting briefly for room in a failure domain that is safer for the database.";

/// The members that were held back from a node, and what they wait for.
#[derive(Debug, Default)]
pub(super) struct Patience {
    /// The date of `Instant(0)`, if it is known.
    start_time: Option<Timestamp>,
    absences: Absences,
    pub last_nodes: LastNodes,
    /// When each pending member first had only an unsafe node, by uid.
    held_since: BTreeMap<Str, WaitStart>,
    waits: BTreeMap<Str, Wait>,
    /// The pods on nodes that were ready and are not any more, by uid.
    failed: BTreeSet<Str>,
    /// The zones that stayed empty for a whole wait, and how long that was.
    empty_zones: BTreeMap<Str, Duration>,
}

/// What one member waits for.
#[derive(Clone, Debug)]
pub(super) struct Wait {
    /// Safe nodes that work, but have no room.
    pub full: NodeSet,
    /// Safe zones that have no node yet.
    pub zones: Vec<Str>,
    /// Safe nodes that are down, starting or cordoned.
    away: Vec<Str>,
    /// The node that the member would take otherwise.
    pub instead: NodeIndex,
    /// The member waits only for room that repair can make at once.
    pub is_brief: bool,
    /// A new volume would keep the member where it is placed.
    is_pinned: bool,
    since: WaitStart,
    patience: Duration,
    /// When the pod is tried again at the latest.
    until: Instant,
}

impl Patience {
    pub(super) fn wait_of(&self, uid: &str) -> Option<&Wait> {
        self.waits.get(uid)
    }

    /// A pod has a node, fits nowhere, or is gone.
    pub(super) fn forget(&mut self, uid: &str) {
        self.held_since.remove(uid);
        self.waits.remove(uid);
        self.failed.remove(uid);
    }

    /// Tells a member that has failed from one that is still starting.
    pub(super) fn note_health(&mut self, old: &PodInfo, new: &PodInfo) {
        if new.ready {
            self.failed.remove(&new.uid);
        } else if old.ready {
            self.failed.insert(new.uid.clone());
        }
    }

    pub(super) fn report(&self, now: Instant) {
        let long = self
            .waits
            .values()
            .filter(|wait| !wait.is_brief && wait.since.plus(UNPROVEN_WAIT_MAX) <= now);
        metrics::members_waiting_long(long.count());
    }
}

/// The patience that the scheduler has named in the condition of a waiting member.
pub(crate) fn reported_patience(message: &str) -> Option<Duration> {
    let (seconds, _) = message.strip_prefix(WAITING_UP_TO)?.split_once(" s ")?;
    seconds.parse().ok().map(Duration::from_secs)
}

/// Why a member does not take an unsafe domain, as the start of a clause.
pub(crate) fn lasting_effect(is_pinned: bool) -> &'static str {
    if is_pinned { "the new volume would tie the pod to" } else { "the pod would stay in" }
}

impl Scheduler {
    /// Whether the pod is held back from its node. It then has been put back into the queue.
    pub(super) fn waits_for_better(
        &mut self,
        queued: &QueuedPod,
        framework: &Framework,
        decision: &Decision,
        now: Instant,
    ) -> bool {
        let pod = &queued.pod;
        let view = self.cache.snapshot.view();
        let away = self.patience.absences.nodes(&view);
        let Some(node) = view.nodes().find(&decision.node) else { return false };
        let Some((plugin, safer)) = framework.safer_places(pod, &view, node, &away) else {
            return false;
        };

        self.give_up_empty_zones(&pod.uid, now);
        let start = self.start_of_brief_wait(queued, now);
        let since = *self.patience.held_since.entry(pod.uid.clone()).or_insert(start);
        let mut wait = self.wait_for(queued, framework, (node, &safer), now);
        // Others would take the room that was made for the member, and it would preempt again.
        wait.take_if(|wait| wait.is_brief && self.waste.has_victims(&pod.uid));
        if let Some(wait) = &mut wait
            && let Some(best) =
                framework.safest(pod, &self.cache.snapshot.view(), &wait.full).iter().next()
            && self.would_wait_at(pod, framework, best, now).is_some()
        {
            wait.full = NodeSet::default();
        }
        let lasting = wait.as_ref().filter(|wait| !wait.is_brief);
        let until = lasting.map_or(since.plus(BRIEF_WAIT_MAX), |wait| wait.until);
        let message = match lasting {
            Some(wait) => self.describe(wait, &decision.node),
            None => WAITING_BRIEFLY.to_owned(),
        };

        let is_preempting = now < until
            && self.preempt_among(pod, framework, &safer.nodes, (&plugin, &message), now);
        if !is_preempting && wait.is_none() {
            let absences = &mut self.patience.absences;
            if safer.is_pinned && !safer.is_precaution {
                absences.note_placed(&pod.uid, &safer.out_of_reach, &self.cache.snapshot.view());
            }
            return false;
        }

        self.note_decision(pod, &"".into());
        self.note_refusal(pod, &plugin, &message);
        if is_preempting {
            self.queue.retry_at(&pod.uid, until);
        } else {
            self.give_up_nomination(pod, now);
            self.binder.calls.report_failure(pod, "Unschedulable", &message, now);
            let until = wait.as_ref().map_or(until, |wait| wait.until);
            self.queue.wait_until(&pod.uid, plugin, until, now);
        }
        self.patience.waits.extend(wait.map(|wait| (pod.uid.clone(), wait)));
        self.review_placeholders(now);
        true
    }

    /// The plugin for which a member would go on waiting even if this node had room. To evict pods
    /// there would only let others take their place, again and again.
    pub(super) fn would_wait_at(
        &self,
        pod: &PodInfo,
        framework: &Framework,
        node: NodeIndex,
        now: Instant,
    ) -> Option<Str> {
        let view = self.cache.snapshot.view();
        let away = self.patience.absences.nodes(&view);
        let (plugin, safer) = framework.safer_places(pod, &view, node, &away)?;

        let wait = self.wait_for(self.queue.get(&pod.uid)?, framework, (node, &safer), now)?;
        (!wait.is_brief).then_some(plugin)
    }

    /// None if the member does not wait: it can move later, its database needs it, or nothing safe
    /// is in sight.
    fn wait_for(
        &self,
        queued: &QueuedPod,
        framework: &Framework,
        (instead, safer): (NodeIndex, &SaferPlaces),
        now: Instant,
    ) -> Option<Wait> {
        let pod = &queued.pod;
        let since = self.start_of_wait(queued);
        let patience = self.patience_of(pod, safer.patience);
        let asks = self.waits_for_nodes(pod, instead, safer);
        let awaited = self.awaited_nodes(queued, safer, asks);
        if (awaited.is_none() && !safer.is_pinned) || since.plus(patience) <= now {
            return None;
        }

        let view = self.cache.snapshot.view();
        let domains = self.domains.domains(&view);
        let need = need_for(pod, &view, &domains, &self.patience.failed);
        let is_needed = need.is_some() && !(asks && is_of_new_database(pod, &view));
        if need == Some(NeededTo::Serve) || (is_needed && !safer.is_pinned) {
            return None;
        }

        let nodes = awaited.as_ref().unwrap_or(&safer.out_of_reach);
        let mut wait = Wait {
            full: framework.full_nodes(pod, &view, nodes),
            zones: Vec::new(),
            away: Vec::new(),
            instead,
            is_brief: is_needed || awaited.is_none(),
            is_pinned: safer.is_pinned,
            since,
            patience,
            until: now,
        };
        if wait.is_brief {
            wait.until = self.end_of_brief_wait(queued).filter(|_| !wait.full.is_empty())?;
            return (now < wait.until).then_some(wait);
        }

        let proof_due = since.plus(if asks { NODE_WAIT_MAX } else { UNPROVEN_WAIT_MAX });
        // In an outage, budgets hold up drains anyway, so a drain is no reason to pin a member.
        let is_outage = asks && !nodes.is_empty() && nodes.is_subset(view.nodes().not_ready());
        let lacks_proof = proof_due <= now
            && (!is_proven_spare(pod, &view, &domains)
                || (!is_outage && holds_up_drain(pod, &view, &domains)));
        // A new database has nothing to lose yet, so it goes on waiting for nodes that exist.
        if lacks_proof && need.is_none() {
            return None;
        }

        // A node that has been away for longer than the patience is not expected back.
        let absent = nodes.iter().filter_map(|node| {
            let name = view.nodes().name(node);
            let until =
                self.patience.absences.since(name)?.plus(patience).min(since.plus(patience));
            (now < until).then(|| (name.clone(), until))
        });
        let (away, returns_by): (Vec<Str>, Vec<Instant>) = absent.unzip();
        let empty_zones = &self.patience.empty_zones;
        let is_expected = |zone: &&Str| empty_zones.get(*zone).is_none_or(|time| *time < patience);
        if !lacks_proof {
            wait.zones = safer.zones.iter().filter(is_expected).cloned().collect();
        }
        wait.away = away;

        let end = if wait.full.is_empty() && wait.zones.is_empty() {
            returns_by.into_iter().max()?
        } else {
            since.plus(patience)
        };
        wait.until = if now < proof_due { end.min(proof_due) } else { end };
        Some(wait)
    }

    /// Whether the longer waits of `--placeholder-priority-class` are on.
    pub(super) fn has_longer_waits(&self) -> bool {
        self.hold_settings().is_some_and(|holds| holds.placeholders.is_some())
    }

    pub(super) fn may_wait_longer(&self, pod: &PodInfo) -> bool {
        self.has_longer_waits() && self.asks_nodes_for(pod)
    }

    /// Whether such a wait can protect its database.
    fn waits_for_nodes(&self, pod: &PodInfo, instead: NodeIndex, safer: &SaferPlaces) -> bool {
        let view = self.cache.snapshot.view();
        self.may_wait_longer(pod)
            && (!safer.zones.is_empty()
                || can_protect(
                    pod,
                    (&safer.protecting, instead),
                    &view,
                    &self.domains.domains(&view),
                ))
    }

    /// The nodes that are worth the patience of a member, because it would never get there later.
    fn awaited_nodes(
        &self,
        queued: &QueuedPod,
        safer: &SaferPlaces,
        asks: bool,
    ) -> Option<NodeSet> {
        if safer.is_pinned && !safer.is_precaution {
            return Some(safer.out_of_reach.clone());
        }
        let pod = &queued.pod;
        let view = self.cache.snapshot.view();
        let is_new = new_claims(pod, &view).next().is_some();
        // A member with data waits only to keep the safety that it had. Otherwise, each rolling
        // update of a badly placed database would stall.
        let was_safer = || self.patience.last_nodes.may_be_among(queued, &safer.protecting, &view);
        if !asks || !(is_new || was_safer()) {
            return None;
        }

        let restrictions = restrictions(&view, &self.domains.domains(&view), pod, false);
        let is_moved_later = !safer.is_pinned && self.repairs_for(pod) && restrictions.is_empty();
        if is_moved_later || restrictions.contains(&Restriction::Guess) {
            return None;
        }

        // A member with data waits out a drain or a reboot, unless the node is declared dead.
        let is_awaited = |node: &NodeIndex| {
            let node = view.nodes().info(*node);
            if is_new {
                !node.is_cordoned()
            } else {
                node.taints.iter().all(|taint| taint.key != OUT_OF_SERVICE)
            }
        };
        Some(safer.protecting.iter().filter(is_awaited).collect())
    }

    /// A volume pins a member for good, so even one that a new database needs lets repair try to
    /// make room first.
    fn end_of_brief_wait(&self, queued: &QueuedPod) -> Option<Instant> {
        let since = self.patience.held_since.get(&queued.pod.uid)?;
        let is_helped = self.steered(queued).is_some();
        let time = if is_helped { BRIEF_WAIT_MAX } else { SEARCH_WAIT_MAX };
        self.makes_room_for(&queued.pod).then(|| since.plus(time))
    }

    fn patience_of(&self, pod: &PodInfo, stated: Duration) -> Duration {
        let view = self.cache.snapshot.view();
        let memberships = view.memberships(pod);
        // A guessed rule gives no proof for a longer wait.
        let mut definitions = memberships.iter().map(|membership| &membership.definition);
        let is_fixed = definitions.any(|one| one.patience_is_set || one.rule_is_guess);
        let is_helped = self.repairs_for(pod) || self.asks_nodes_for(pod);
        let default = if self.has_longer_waits() { LONGER_PATIENCE } else { PATIENCE_WITH_HELP };
        let patience = if is_helped && !is_fixed { default } else { stated };

        let is_new = new_claims(pod, &view).next().is_some();
        if is_new { patience } else { patience.min(NODE_WAIT_MAX) }
    }

    /// Ends the wait of a pod. If it has lasted to its end, nobody waits as long for its zones.
    fn give_up_empty_zones(&mut self, uid: &str, now: Instant) {
        let wait = self.patience.waits.remove(uid);
        let Some(wait) = wait.filter(|wait| wait.since.plus(wait.patience) <= now) else { return };

        for zone in wait.zones {
            let waited = self.patience.empty_zones.entry(zone).or_default();
            *waited = wait.patience.max(*waited);
        }
    }

    /// The text stays the same during a wait, so that the pod's condition is written once.
    fn describe(&self, wait: &Wait, node: &Str) -> String {
        let table = self.cache.snapshot.nodes();
        let full: Vec<Str> = wait.full.iter().map(|node| table.name(node).clone()).collect();
        let lists =
            [("node", &wait.away), ("room on node", &full), ("a node in zone", &wait.zones)];

        let wanted =
            lists.into_iter().filter(|(_, names)| !names.is_empty()).map(|(what, names)| {
                let mut names = names.clone();
                names.sort();
                let more = if names.len() > NAMED_MAX { " or others" } else { "" };
                names.truncate(NAMED_MAX);
                format!("{what} {}{more}", names.join(" or "))
            });
        let wanted = wanted.reduce(|all, next| format!("{all}, or for {next}"));
        format!(
            "{WAITING_UP_TO}{} s for {}: on node {node}, {} a failure domain that has another \
             member of its database",
            wait.patience.as_secs(),
            wanted.as_deref().unwrap_or("a safer node"),
            lasting_effect(wait.is_pinned),
        )
    }
}
