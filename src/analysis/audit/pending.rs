//! Advice for a member that fits on no node, with the commands and fields of its operator.

use std::sync::Arc;

use super::new_volumes::helpful_volume;
use super::remedies::Remedies;
use super::report::Remedy;
use crate::analysis::explain::ExplainQuestion;
use crate::analysis::replay::{Progress, Replay};
use crate::groups::ordinal;
use crate::model::Str;
use crate::moves::{Move, Procedure, places_for};
use crate::placement::{GroupStanding, UnitKind};
use crate::safety::{Blocker, Restriction, is_lost};
use crate::snapshot::{Member, NodeSet, PodInfo, View};
use crate::steps::Step;

/// A pending member of a database that has other members on nodes, from which it can copy the data.
pub(crate) struct PendingMember<'a> {
    view: &'a View<'a>,
    remedies: Remedies<'a>,
    group: GroupStanding<'a>,
    member: Member,
}

impl<'a> PendingMember<'a> {
    /// Looks up the database of a pending pod. Returns None unless the pod is a voting member, and
    /// other members of its database have nodes.
    pub(crate) fn of(question: &ExplainQuestion<'a>, pod: &PodInfo) -> Option<Self> {
        let ExplainQuestion { view, presets, .. } = *question;
        let membership = view.memberships(pod).into_iter().find(|one| one.voter)?;
        let domains = question.domains();
        let group = GroupStanding::of(view, &domains, &membership.key)?;
        let member = group.stand_in_for(view, &Arc::new(pod.clone()))?;
        let remedies = Remedies::new(presets, &[], view.snapshot(), &domains);
        Some(Self { view, remedies, group, member })
    }

    /// Returns the steps that give the member a new volume. Fails if that is unsafe or would not
    /// help.
    pub(crate) fn replacement(&self, replay: &Replay<'_>) -> Result<Vec<Step>, Blocker> {
        let pod = &self.member.pod;
        let procedure = self.procedure();
        replay.check(&procedure.steps())?;
        procedure.grant.transpose()?;
        // A member without claims is tied to a host by its operator, which also selects the next
        // host.
        if !pod.has_claims() {
            return Ok(self.procedure().advice());
        }

        let nowhere = || Blocker::NoBetterPlace(pod.key.name.clone());
        let (successor, view) =
            replay.successor(&Progress::default(), pod, true).ok_or_else(nowhere)?;
        let wanted = places_for(&view, &replay.domains, &self.group, &self.member);
        let steered = replay.schedulers.steer(&successor, &view, &wanted, &NodeSet::default());
        if let Some(destination) = steered {
            let mut procedure = self.procedure();
            procedure.planned = procedure.planned.steered_to(&destination, &view);
            return Ok(procedure.advice());
        }
        if let Some(volume) = helpful_volume(replay, &view, &successor, &wanted) {
            return Ok(vec![Step::manual(volume), self.procedure().deferred()]);
        }

        // If the old volume is lost, even an unsafe node is better than staying pending.
        if is_lost(self.view, pod) && !replay.feasible(&successor, &view).is_empty() {
            let warning = Step::wait(
                "if you can, wait for a node in another failure domain. Now the new volume can \
                 land beside other members, and would have to be replaced again",
            );
            return Ok([vec![warning], self.procedure().advice()].concat());
        }
        Err(nowhere())
    }

    fn procedure(&self) -> Procedure<'_> {
        let planned = Move {
            new_volumes: true,
            restrictions: vec![Restriction::NewVolume],
            ..Move::new(&self.member.pod, Str::default(), Str::default())
        };
        let procedure = self.remedies.procedure(self.view, &self.group, &self.member, planned);
        // Leave out the step that checks that Quorate runs. The member is pending already, so a
        // missing scheduler makes nothing worse.
        Procedure { has_leader: true, ..procedure }
    }

    /// Returns the advice to shrink the database to the members that have nodes. The advice is
    /// empty unless the operator can resize the database safely, shrinking removes none of these
    /// members, and they can still tolerate the loss of one.
    pub(crate) fn run_only_placed(&self) -> Remedy {
        let group = &self.group;
        let placed = group.placed;
        // A StatefulSet that shrinks removes its highest ordinals, even if a lower one is the
        // pending pod.
        let stays = |member: &Member| {
            member.pod.is_of("StatefulSet")
                && ordinal(&member.pod.key.name).is_some_and(|ordinal| ordinal < placed)
        };
        let is_safe = group.units.kind == UnitKind::Voters
            && group.rule.tolerance(placed) > 0
            && group.pods.voters().all(stays)
            && self.remedies.can_resize(group, placed);

        if is_safe { self.remedies.resized(group, placed) } else { Remedy::default() }
    }
}
