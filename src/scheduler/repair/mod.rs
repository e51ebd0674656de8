//! Repair: moves badly placed members, and makes room for pending members.
//! `docs/reference/repair.md` has the rules.
//!
//! ```text
//!  changes ─▶ agenda ─▶ planning ─▶ a Move is stored ─▶ running ─▶ the executor of moves/
//!                          └─▶ a proposal, or a placeholder
//! ```

mod agenda;
mod context;
mod deletions;
mod limits;
mod moves;
mod places;
mod planning;
mod ready_pods;
mod record;
mod room;
mod rounds;
mod running;
mod settings;

use self::agenda::Need;
use self::context::Context;
use self::deletions::Deletions;
use self::limits::History;
use self::moves::Moves;
use self::rounds::Rounds;
pub use self::settings::RepairSettings;
use super::binder::OpenCalls;
use super::placeholders::{NodeRequest, Placeholders};
use super::{Reply, Scheduler};
use crate::api::{Change, ObjectChange};
use crate::groups::GroupKey;
use crate::model::{Instant, Resources, Str};
use crate::queue::QueuedPod;
use crate::safety::Readiness;
use crate::snapshot::PodInfo;

/// The state of repair.
#[derive(Debug, Default)]
pub(super) struct Repair {
    settings: RepairSettings,
    deletions: Deletions,
    history: History,
    readiness: Readiness,
    moves: Moves,
    pub rounds: Rounds,
}

struct Turn<'a> {
    context: Context<'a>,
    moves: &'a mut Moves,
    rounds: &'a mut Rounds,
    calls: &'a mut OpenCalls,
}

impl Scheduler {
    /// Turns repair on. Call it before the first event.
    #[must_use]
    pub fn with_repair(mut self, settings: RepairSettings) -> Self {
        if !settings.dry_run
            && let Some(own) = settings.placeholders.clone()
        {
            self.keeper.add_namespace(&own.namespace);
            self.placeholders = Some(Placeholders::new(own));
        }
        self.repair = Some(Repair { settings, ..Repair::default() });
        self
    }

    /// The settings of repair, if it is on.
    pub(crate) fn repair_settings(&self) -> Option<&RepairSettings> {
        self.repair.as_ref().map(|repair| &repair.settings)
    }

    /// Schedules a check of the groups that `change` affects. Call before updating the cache.
    pub(super) fn note_for_repair(&mut self, change: &ObjectChange, now: Instant) {
        let Some(repair) = &mut self.repair else { return };
        let snapshot = &self.cache.snapshot;
        let agenda = &mut repair.rounds.agenda;
        agenda.note_change(now);

        match change {
            ObjectChange::Move(change) => {
                // Search again soon, because the end of a move may allow the next move to start.
                agenda.hurry(now);
                if let Some(foreign) = repair.moves.observe(change.clone(), now) {
                    repair.history.add(foreign, now);
                }
            }
            ObjectChange::Pod(change) => {
                let old = self.cache.uid_of(&change.key());
                let groups = old.map(|uid| snapshot.groups().of_known(uid)).unwrap_or_default();
                agenda.note_groups(groups.iter().map(|membership| &membership.key));

                let new = match change {
                    Change::Upsert(pod) => Some(pod),
                    Change::Delete { .. } => None,
                };
                if let Some(gone) =
                    old.filter(|uid| new.is_none_or(|pod| pod.metadata.uid != **uid))
                {
                    repair.readiness.observe(gone, false, now);
                }
                if let Some(pod) = new {
                    repair.readiness.observe(&pod.metadata.uid, pod.is_ready(), now);
                }
                repair.deletions.observe(change, now);
            }
            ObjectChange::Node(change) => {
                let is_heartbeat = match (snapshot.node(&change.key().name), change) {
                    (Some(old), Change::Upsert(new)) => {
                        old.labels == new.metadata.labels
                            && *old.taints == new.spec.taints
                            && old.allocatable == Resources::from_amounts(&new.status.allocatable)
                    }
                    _ => false,
                };
                if !is_heartbeat {
                    agenda.note_all();
                }
            }
            ObjectChange::ValidatingAdmissionPolicy(validator)
            | ObjectChange::ValidatingAdmissionPolicyBinding(validator)
            | ObjectChange::ValidatingWebhookConfiguration(validator) => {
                // A new one allows no move that was refused before.
                let name = validator.key().name;
                if change.kind().and_then(|it| snapshot.admission.validator(it, &name)).is_some() {
                    agenda.note_all();
                }
            }
            ObjectChange::StatefulSet(_)
            | ObjectChange::ResourceQuota(_)
            | ObjectChange::LimitRange(_)
            | ObjectChange::CustomResource(_) => {
                let first = GroupKey::first_of(&change.key().namespace);
                let keys = snapshot.groups().after(Some(&first)).map(|(key, _)| key);
                agenda.note_groups(keys.take_while(|key| key.namespace == first.namespace));
            }
            ObjectChange::PlacementPolicy(_)
            | ObjectChange::ClusterPlacementPolicy(_)
            | ObjectChange::Namespace(_) => agenda.note_all(),
            _ => {}
        }
    }

    /// Schedules a check of all groups.
    pub(super) fn note_all_for_repair(&mut self, now: Instant) {
        if let Some(repair) = &mut self.repair {
            repair.rounds.agenda.note_change(now);
            repair.rounds.agenda.note_all();
        }
    }

    /// Marks a newly bound pod's groups for a check: too many members may share a failure domain.
    pub(super) fn note_placed_for_repair(&mut self, pod: &PodInfo) {
        if let Some(repair) = &mut self.repair {
            let groups = self.cache.snapshot.groups().of_known(&pod.uid);
            repair.rounds.agenda.note_groups(groups.iter().map(|membership| &membership.key));
        }
    }

    /// Records a pod that found no node, so that repair considers making room for the pod.
    pub(super) fn note_pending_for_repair(&mut self, queued: &QueuedPod, now: Instant) {
        // Skip pods that need an extender, which could refuse the room that repair makes.
        if !self.needs_extenders(&queued.pod)
            && let Some(repair) = &mut self.repair
        {
            repair.rounds.note_pending(queued, now);
        }
    }

    /// The requests for new nodes that repair has made for members and that are still needed.
    pub(super) fn requests_of_repair(&self) -> impl Iterator<Item = NodeRequest> {
        let all = self.repair.iter().flat_map(|repair| &repair.rounds.requests);
        let open = all.filter(|(need, _)| match need {
            Need::Room(uid) => {
                self.pending.is_refused(uid)
                    && self.pending.wait_of(uid).is_none()
                    && self.pending.ask_of(uid).is_none()
            }
            Need::Spread(_) => true,
        });
        open.map(|(_, request)| request.clone())
    }

    /// The uids of the members that moves are evicting.
    pub(super) fn moving(&self) -> impl Iterator<Item = Str> {
        self.repair.iter().flat_map(|repair| repair.moves.leaving())
    }

    /// Passes an API reply to the moves. Replies to the calls of a binding do not come here.
    pub(super) fn on_repair_reply(&mut self, reply: &Reply, now: Instant) {
        if let Some(Turn { context, moves, calls, .. }) = self.turn(now) {
            moves.on_reply(reply, &context, calls);
        }
    }

    /// Advances the moves in progress. Also takes one step of the search for new moves, if the
    /// active queue is empty or the search is overdue. Returns when to call again.
    pub(super) fn advance_repair(&mut self, now: Instant) -> Option<Instant> {
        let repair = self.repair.as_mut()?;
        let is_free = self.queue.lengths().active == 0 || repair.rounds.is_overdue(now);
        if is_free && repair.rounds.due().is_some_and(|due| due <= now) {
            // The pods that found no node, and for which preemption is not making room.
            let pending = repair.rounds.pending(|uid| {
                let pod = self.cache.pod(uid)?;
                if !self.pending.is_refused(uid) {
                    return None;
                }
                Some(self.cache.nominated_node(pod).is_empty() && !self.evictions.is_running(uid))
            });
            let Turn { context, moves, rounds, calls } = self.turn(now)?;
            if let Some(started) = rounds.step(pending, moves, &context, calls) {
                self.repair.as_mut()?.history.add(&started, now);
            }
            self.review_placeholders(now);
        }
        self.advance_moves(now);

        let Repair { moves, rounds, .. } = self.repair.as_ref()?;
        if is_free { moves.due.into_iter().chain(rounds.due()).min() } else { moves.due }
    }

    /// Advances the moves in progress, and ends the holds of those that are over.
    pub(super) fn advance_moves(&mut self, now: Instant) {
        if self.repair.as_ref().is_none_or(|repair| repair.moves.is_idle(now)) {
            return;
        }
        self.update_holds(now);
        if let Some(Turn { context, moves, calls, .. }) = self.turn(now) {
            moves.advance(&context, calls);
        }
        self.update_holds(now);
    }

    fn turn(&mut self, now: Instant) -> Option<Turn<'_>> {
        let away = self.leaving(now);

        let Repair { settings, deletions, history, readiness, moves, rounds } =
            self.repair.as_mut()?;
        let context = Context {
            cache: &self.cache,
            frameworks: &self.frameworks,
            pending: &self.pending,
            holds: &self.holds,
            domains: self.domains.domains(&self.cache.snapshot.view()),
            away,
            settings,
            specs: &self.specs,
            deletions,
            history,
            readiness,
            now,
        };
        Some(Turn { context, moves, rounds, calls: &mut self.binder.calls })
    }
}
