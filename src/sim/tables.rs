//! Checks that no table of a scheduler has an entry that the phase of its pod forbids, and none
//! for a pod that is gone. The simulation with faults and the tests do this after each turn.

use crate::api::phase::PhaseName::{
    Asking, Binding, Gated, Preempting, Securing, Unschedulable, Waiting,
};
use crate::api::phase::Table;
use crate::cache::PodState;
use crate::model::Instant;
use crate::scheduler::Scheduler;

/// Describes the first entry that must not exist.
pub(crate) fn stray_entry(scheduler: &Scheduler, now: Instant) -> Option<String> {
    let mut entries = scheduler.entries(now).into_iter();
    let (table, uid) = entries.find(|(table, uid)| !is_allowed(*table, uid, scheduler))?;
    let phase = scheduler.phase_of(&uid).map(|[phase, _]| phase);
    Some(format!("the table {table:?} has an entry for the pod {uid:?}, whose phase is {phase:?}"))
}

fn is_allowed(table: Table, uid: &str, scheduler: &Scheduler) -> bool {
    let cache = scheduler.cache();
    let Some(pod) = cache.pod(uid).filter(|pod| pod.node_name.is_empty()) else { return false };
    let Some([phase, base]) = scheduler.phase_of(uid) else {
        // Terminating pods, and those of other schedulers, can have a nominated node too.
        return table == Table::Nominations;
    };
    let has_node = matches!(base, Securing | Binding);
    match table {
        Table::Records => {
            !pod.terminating && has_node != (cache.state(uid) == Some(&PodState::Pending))
        }
        // These outlast an attempt.
        Table::Queue | Table::Nominations | Table::Waste | Table::Repair | Table::Holds => true,
        Table::Answers => !has_node && base != Gated,
        Table::ExtenderLines => phase == Asking,
        Table::Evictions => base == Preempting,
        Table::HoldLine => phase == Securing,
        Table::Bindings => has_node,
        Table::Placeholders => matches!(base, Unschedulable | Waiting | Preempting),
    }
}
