//! Exposes the state kept for each pending pod to the consistency check in `sim/tables.rs`.

use super::Scheduler;
use crate::api::phase::{PhaseName, Table};
use crate::model::{Instant, Str};

impl Scheduler {
    /// Returns `[Asking, previous phase]` if a pod waits for extenders, else its phase twice.
    pub(crate) fn phase_of(&self, uid: &str) -> Option<[PhaseName; 2]> {
        self.pending.phase(uid).map(|phase| [phase.name(), phase.base().name()])
    }

    /// Lists all state kept for pending pods, as (table, pod uid). The uid is "" for a deleted pod.
    pub(crate) fn entries(&self, now: Instant) -> Vec<(Table, Str)> {
        let mut all = Vec::new();
        let mut add =
            |table, uids: Vec<&Str>| all.extend(uids.iter().map(|uid| (table, Str::clone(uid))));
        let none = Str::default();
        let uid_of = |member| self.cache.uid_of(member).unwrap_or(&none);
        let assumed = self.cache.snapshot.volumes.assuming_pods();
        add(Table::Records, self.pending.records.keys().collect());
        add(Table::Queue, self.queue.uids().collect());
        let nominated = self.nominations.due.keys().chain(self.cache.nominating());
        add(Table::Nominations, nominated.collect());
        add(Table::Answers, self.cache.snapshot.extenders.answers.keys().collect());
        add(Table::ExtenderLines, self.extender_lines.waiting().map(|it| &it.uid).collect());
        add(Table::Evictions, self.evictions.rounds().map(|(uid, _)| uid).collect());
        add(Table::Waste, self.waste.pods.keys().collect());
        add(Table::HoldLine, self.holds.line.uids().collect());
        add(Table::Bindings, self.binder.uids().chain(assumed).collect());
        add(Table::Holds, self.holds.pending_members(now).map(uid_of).collect());
        match (&self.repair, &self.placeholders) {
            // With repair on, skip placeholders: some are for running members, which have no phase.
            (Some(repair), _) => add(Table::Repair, repair.rounds.pending.keys().collect()),
            (_, Some(all)) => add(Table::Placeholders, all.members(now).map(uid_of).collect()),
            _ => {}
        }
        all
    }
}
