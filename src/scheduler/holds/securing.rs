//! Secures the room of a pod before its binding writes anything.
//!
//! A new volume ties its member to a node or a zone for good. If kube-scheduler fills the node
//! while the volume is created, the member is stranded. A hold alone does not prevent that:
//! kube-scheduler may have chosen the node for other pods just before it saw the hold.
//!
//! ```text
//!  decided ─▶ in line ─▶ hold ordered ─▶ the watch shows it ─▶ bindings arrive ─▶ room checked
//! ```
//!
//! kube-scheduler sees the changes of pods in the same order as Quorate's watch. So each pod that
//! it can place without regard to the hold is known by the time that the watch shows the hold. If
//! the node has room for all of those, there is nothing to wait for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::HoldState;
use super::hold::{Hold, covers};
use super::limits::Slot;
use super::line::Line;
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::is_default_scheduler;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::scheduler::Scheduler;
use crate::scheduler::cycle::Decision;
use crate::scheduler::rivals::Rival;
use crate::snapshot::PodInfo;

/// How long a binding of kube-scheduler takes to show up. It is one call, and a second covers that
/// on a busy API server. kube-scheduler itself looks at new claims only once a second.
const ARRIVES_WITHIN: Duration = Duration::from_secs(1);
/// In a burst, kube-scheduler decides faster than its limit of 50 calls a second lets it bind. This
/// is enough for a backlog of 1,500 pods.
const BACKLOG_MAX: Duration = Duration::from_secs(30);
/// How often the line is looked at if nothing happens, because old holds give way in time.
const LINE_PAUSE: Duration = Duration::from_secs(1);

/// The pods that have a node, and whose room is not secured yet.
#[derive(Debug, Default)]
pub(super) struct Securing {
    line: Line,
    /// Those that have a hold, by uid. None until the hold keeps the room, or has failed.
    held: BTreeMap<Str, Option<Arrivals>>,
}

/// The wait for the bindings that were under way when a hold began to keep its room.
#[derive(Clone, Copy, Debug)]
struct Arrivals {
    since: Instant,
    until: Instant,
}

impl Scheduler {
    /// Whether a pod that counts on its new node needs a hold before its binding begins.
    pub(in crate::scheduler) fn must_secure(&self, pod: &PodInfo, decision: &Decision) -> bool {
        self.holds.settings.is_some()
            && !planted(Bug::ClaimBeforeHold)
            && (!decision.claims.is_empty() || !self.rivals_of(pod, &decision.node).is_empty())
    }

    /// Gets a hold for a pod whose binding waits for that.
    pub(in crate::scheduler) fn begin_securing(&mut self, pod: &PodInfo, now: Instant) {
        self.holds.securing.held.remove(&pod.uid);
        // A member that restarts or has preempted has its hold already, and does not queue.
        let has_hold = self.hold_of_binding(&pod.uid).is_some();
        if !has_hold || self.hold_for_binding(&pod.uid, now).is_err() {
            self.holds.securing.line.join(pod);
        }
    }

    /// A pod that had been a rival since `first_seen` is bound. If it is older than a hold, its
    /// scheduler may still be sending what it has decided before that hold.
    pub(in crate::scheduler) fn note_arrival(&mut self, first_seen: Instant, now: Instant) {
        let waits = self.holds.securing.held.values_mut().flatten();
        for wait in waits.filter(|wait| first_seen <= wait.since) {
            wait.until = now.plus(ARRIVES_WITHIN);
        }
    }

    /// Another scheduler has taken room on a node, maybe that of pods which have no hold yet. These
    /// leave now, or a member that has its volume there would find the node full.
    pub(in crate::scheduler) fn recheck_unsecured(&mut self, node: &Str, now: Instant) {
        let unstarted = self.binder.unstarted_on(node).map(|binding| {
            let pod = &binding.pod;
            (self.holds.has(&pod.key, node), pod.template.priority, pod.uid.clone())
        });
        for (has_hold, _, uid) in unstarted.collect::<BTreeSet<_>>() {
            if has_hold {
                // A member that waits holds only its second choice. It counts again if it fits.
                let is_wait = |room: &HeldRoom| room.purpose == Purpose::Wait && room.node == *node;
                for hold in self.holds.table.values_mut().filter(|hold| is_wait(&hold.room)) {
                    hold.uncount(&mut self.cache.snapshot);
                }
            }
            let update = self.binder.recheck(&uid, &self.cache, now);
            self.apply(update, now);
        }
    }

    /// Gives holds to the pods in line, as far as the limits allow.
    pub(in crate::scheduler) fn hold_for_bindings(&mut self, now: Instant) {
        let mut last = None;
        while let Some((place, uid)) = self.holds.securing.line.next_after(last) {
            last = Some(place);
            match self.hold_for_binding(&uid, now) {
                Ok(()) => self.holds.securing.line.leave(place),
                Err(Slot::ClusterIsFull) => return,
                Err(_) => {}
            }
        }
    }

    /// Lets the bindings begin whose room is secured. They check the room again first.
    pub(in crate::scheduler) fn release_bindings(&mut self, now: Instant) {
        for (uid, earlier) in std::mem::take(&mut self.holds.securing.held) {
            let Some(binding) = self.binder.securing(&uid) else { continue };
            let Some(hold) = self.hold_of_binding(&uid) else {
                self.holds.securing.line.join(&binding.pod);
                continue;
            };
            if !self.is_settled(hold) {
                self.holds.securing.held.insert(uid, None);
                continue;
            }

            // An old hold saves no wait before a new volume. The room has just opened, and rivals
            // can be on their way to the share of another pod that Quorate is binding there.
            let starts_now = earlier.is_none() && !binding.claims.is_empty();
            let since = hold.kept_since.max(earlier.map(|wait| wait.since));
            let since = since.filter(|_| !starts_now).unwrap_or(now);
            let first = Arrivals { since, until: since.plus(ARRIVES_WITHIN) };
            let mut wait = earlier.filter(|wait| wait.since == since).unwrap_or(first);
            if earlier.is_none() || wait.end() <= now {
                let rivals = self.rivals_of(&binding.pod, &binding.node);
                if wait.end() <= now && rivals.iter().any(|rival| wait.expects(rival, now)) {
                    wait.until = now.plus(ARRIVES_WITHIN);
                }
                let is_over = rivals.is_empty() || (wait.end() <= now && self.has_seen(&uid, wait));
                if is_over {
                    self.binder.begin(&uid, now);
                    continue;
                }
            }
            self.holds.securing.held.insert(uid, Some(wait));
        }
    }

    /// When the next binding can begin, if nothing happens before.
    pub(in crate::scheduler) fn next_release(&self, now: Instant) -> Option<Instant> {
        let Securing { line, held } = &self.holds.securing;
        let due = held.iter().filter_map(|(uid, wait)| match wait {
            Some(wait) => Some(wait.end()).filter(|end| now < *end),
            None => self.hold_of_binding(uid).filter(|hold| self.is_settled(hold)).map(|_| now),
        });
        due.chain((!line.is_empty()).then(|| now.plus(LINE_PAUSE))).min()
    }

    /// Whether the watch has shown all that happened during a wait. Silence proves nothing, because
    /// a watch can lag. Without a hold, there is no write to look for.
    fn has_seen(&mut self, uid: &str, wait: Arrivals) -> bool {
        let hold = self.hold_of_binding(uid);
        let hold = hold.filter(|hold| matches!(hold.state, HoldState::Set { .. }));
        let Some(pod) = hold.and_then(|hold| self.holds.pod_of(hold)) else { return true };
        self.keeper.is_watched_past(&pod, wait.end())
    }

    /// Whether a hold keeps its room, or has failed to.
    fn is_settled(&self, hold: &Hold) -> bool {
        match hold.state {
            HoldState::Pending => false,
            HoldState::Set { .. } => hold.kept_since.is_some(),
            // If a raised hold is refused, an ordinary one comes next.
            HoldState::Failed(_) if hold.is_raised() => false,
            // A watch that does not show the hold would not show the pods that take its room.
            HoldState::Failed(_) => {
                !self.holds.pod_of(hold).is_some_and(|pod| self.keeper.is_ahead_of_watch(&pod))
            }
        }
    }

    /// Holds the room of a binding that waits for that. The error is the limit that prevents it.
    fn hold_for_binding(&mut self, uid: &Str, now: Instant) -> Result<(), Slot> {
        let Some(binding) = self.binder.securing(uid) else { return Ok(()) };
        if self.cache.snapshot.node(&binding.node).is_none() {
            // The binding finds that out itself.
            self.binder.begin(uid, now);
            return Ok(());
        }

        let pod = Arc::clone(&binding.pod);
        let purpose = if binding.claims.is_empty() { Purpose::Binding } else { Purpose::Volume };
        let new = HeldRoom::for_pending(&pod.key, &binding.node, purpose);
        let slot = self.holds.slot_for(&pod, purpose, now);
        let room = match (self.hold_of_binding(uid), slot) {
            (None, Slot::Free | Slot::InPlaceOf(_)) => new,
            (None, limit) => return Err(limit),
            // Only a hold for a volume is raised, and outlasts a binding that fails.
            (Some(old), Slot::Free) if purpose == Purpose::Volume && old.is_for_pending() => new,
            (Some(old), _) if covers(&old.model, &pod) => {
                self.holds.securing.held.entry(uid.clone()).or_default();
                return Ok(());
            }
            (Some(old), _) => old.room.clone(),
        };
        self.keep_room(room, &pod, now);
        self.holds.securing.held.entry(uid.clone()).or_default();
        Ok(())
    }

    /// The hold on the node of a binding that waits for it. It has the name of an earlier pod if
    /// the controller gives each successor another one.
    fn hold_of_binding(&self, uid: &str) -> Option<&Hold> {
        let binding = self.binder.securing(uid)?;
        let key = &binding.pod.key;
        self.holds.get(key, &binding.node).or_else(|| {
            let mut holds = self.holds.of_namespace(&key.namespace);
            holds.find(|hold| hold.room.node == binding.node && hold.heir_name == *key)
        })
    }

    fn rivals_of(&self, pod: &PodInfo, node: &str) -> Vec<&Rival> {
        let view = self.cache.snapshot.view();
        let node = view.snapshot().node(node).and(view.nodes().find(node));
        node.map(|node| self.rivals.contesting(pod, node, &view)).unwrap_or_default()
    }
}

impl Arrivals {
    /// Whether kube-scheduler still owes its answer for a pod that is older than the hold. It
    /// either binds a new pod, or marks it as unschedulable.
    fn expects(&self, rival: &Rival, now: Instant) -> bool {
        is_default_scheduler(&rival.pod.template.scheduler_name)
            && rival.pod.unscheduled.is_none()
            && rival.first_seen <= self.since
            && now < rival.first_seen.plus(BACKLOG_MAX)
    }

    fn end(&self) -> Instant {
        self.until.min(self.since.plus(BACKLOG_MAX))
    }
}
