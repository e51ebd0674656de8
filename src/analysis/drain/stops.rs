//! Which databases stop while a drain takes their members.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use super::budgets::BudgetIndex;
use super::report::DrainReport;
use crate::model::Str;
use crate::placement::{Gap, GroupStanding, Health, Serves, State};
use crate::snapshot::{PodInfo, View};

/// The groups of each member, by its uid.
pub(crate) type GroupsByPod<'a> = FxHashMap<&'a Str, Vec<&'a GroupStanding<'a>>>;

/// For each pod, the groups that are affected if it is evicted.
#[derive(Default)]
pub(crate) struct Dependents<'a> {
    pub(crate) groups: GroupsByPod<'a>,
    /// By the uid of a member, the groups of other databases that depend on the member's database.
    clients: GroupsByPod<'a>,
}

/// The members that a drain has taken, by uid.
#[derive(Default)]
pub(super) struct Absences {
    /// The evicted or preempted members that have no new node yet. A member that only waits for a
    /// safer node is left out.
    pub gone: BTreeSet<Str>,
    /// The evicted members that may not be ready yet, because no budget has made the drain wait for
    /// them.
    pub unprotected: BTreeSet<Str>,
}

impl<'a> Dependents<'a> {
    pub(crate) fn of(groups: &'a [GroupStanding<'a>]) -> Self {
        let mut found = Self::default();
        for group in groups {
            for uid in group.pods.members.keys() {
                found.groups.entry(uid).or_default().push(group);
            }
            for uid in group.dependencies.iter().flat_map(|needed| needed.pods.members.keys()) {
                found.clients.entry(uid).or_default().push(group);
            }
        }
        found
    }

    /// Records in `report` which databases stop, or may stop, now that `member` has left. These
    /// include the databases that depend on its own. `is_guarded` is whether the eviction guard
    /// makes kubectl wait until the members that were evicted earlier are ready again.
    pub(super) fn note_stops(
        &self,
        view: &View<'_>,
        budgets: &BudgetIndex<'_>,
        member: &PodInfo,
        absences: &Absences,
        is_guarded: bool,
        report: &mut DrainReport,
    ) {
        let node = view.snapshot().node_of(&member.uid);
        let was_down = node.is_some_and(|node| Health::of(view, member, node).is_down());
        let groups = [&self.groups, &self.clients].map(|groups| groups.get(&member.uid));
        for group in groups.into_iter().flatten().flatten() {
            let name = group.key.to_string();
            match group.serves() {
                Serves::No(_) => _ = report.already_down.insert(name.clone()),
                Serves::Unknown(gap) => _ = report.may_stop.insert(name.clone(), gap.to_string()),
                Serves::Yes => {}
            }
            if was_down {
                continue;
            }

            if group.gaps.contains(&Gap::NoOperator)
                && group.may_have_primary_on(|it| Some(it) == node)
            {
                report.may_stop.insert(name.clone(), Gap::NoOperator.to_string());
            }
            // If its quorum rule is not known, the database may not survive even one loss.
            if let Some(cause) = group.pods.why_without_rule() {
                report.may_stop.insert(name.clone(), cause.to_string());
            }
            if let Some(gap) = group.gaps.iter().find(|gap| bears_on_one_member(gap)) {
                report.unknown.insert(name.clone(), gap.to_string());
            }
            match group.serves_without(State::Now, &absences.gone) {
                Serves::No(_) if group.is_tolerant() => _ = report.stops.insert(name),
                Serves::No(_) => _ = report.interrupted.insert(name),
                Serves::Unknown(gap) => _ = report.may_stop.insert(name, gap.to_string()),
                Serves::Yes if is_guarded => {}
                Serves::Yes if group.serves_without(State::Now, &absences.unprotected).is_no() => {
                    let cause = match budgets.of_pod(&member.uid) {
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
}

impl Absences {
    /// Records that a member is evicted, and may not be ready from now on. If earlier evictions had
    /// used up its PodDisruptionBudget, this eviction had to wait until one of those members was
    /// ready again, so one of them is recorded as ready.
    pub(super) fn add_evicted(&mut self, uid: &Str, budgets: &BudgetIndex<'_>) {
        self.gone.insert(uid.clone());
        let places = budgets.of_pod(uid);
        if let Some(place) = places.first() {
            let allowed = budgets.get(*place).allowance.disruptions() as usize;
            let earlier = self.unprotected.iter().filter(|other| budgets.of_pod(other) == places);
            let earlier: Vec<Str> = earlier.cloned().collect();
            if earlier.len() >= allowed {
                let Some(ready) = earlier.first() else { return };
                self.unprotected.remove(ready);
            }
        }
        self.unprotected.insert(uid.clone());
    }
}

/// Whether this missing fact casts doubt on the conclusion that the database survives the loss of
/// one member.
fn bears_on_one_member(gap: &Gap) -> bool {
    matches!(
        gap,
        Gap::CustomResource { .. }
            | Gap::Forbidden(_)
            | Gap::Copies(_)
            | Gap::Roles(_)
            | Gap::Setting(_)
            | Gap::DataLocation
            | Gap::Overlay
    )
}
