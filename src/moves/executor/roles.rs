//! The steps of the executor for a change of roles, in which no pod leaves.

use super::{Caller, Eviction, Executor, Next, Observed, Output, database};
use crate::api::MovePhase;
use crate::moves::RoleChange;
use crate::safety::{exchangeable, members_are_up};

impl Executor {
    pub(super) fn change_roles(
        &mut self,
        change: &RoleChange,
        seen: &Observed<'_>,
        caller: &dyn Caller,
    ) {
        if self.eviction == Eviction::NotSent {
            match caller.check(&self.object, &Next::Wait).and_then(|()| is_as_planned(change, seen))
            {
                Ok(()) => {
                    self.eviction = Eviction::Commands;
                    self.outputs.push(Output::RunCommands);
                }
                Err(reason) => self.cancel(&reason, seen.now),
            }
            return;
        }

        // A client can report success for a command that changed nothing, so check the roles that
        // the database reports. Check the pods too: the old primary may restart, and its kubelet
        // reports that later than the database does.
        let Observed { view, domains, away, now, .. } = *seen;
        let groups = database(&self.object, view, domains);
        let are_up = groups.iter().all(|group| members_are_up(view, group, None, away).is_ok());
        if change.is_done(view) && are_up {
            self.enter(MovePhase::Succeeded, &change.until(), now);
        }
    }
}

/// Fails unless the database's latest answers show both members in the roles that the plan assumed.
fn is_as_planned(change: &RoleChange, seen: &Observed<'_>) -> Result<(), String> {
    if let Some(cause) = seen.view.snapshot().groups().failure_of_asking(&change.group) {
        return Err(cause.to_string());
    }
    let now = exchangeable(seen.view, seen.domains, &change.group);
    let now = now.map_err(|blocker| blocker.to_string())?;
    let changed = [&change.replica, &change.other].into_iter().find(|planned| {
        let mut members = now.iter();
        !members
            .any(|(member, seat)| member.pod.uid == planned.pod.uid && seat.is_same(&planned.seat))
    });
    changed.map_or(Ok(()), |member| Err(format!("{} has another role now, or lags", member.name())))
}
