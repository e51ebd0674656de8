//! What a user does for a member that no node takes, in terms of its operator.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::destination::Destination;
use super::moves::Relocation;
use super::new_volumes::missing_volume;
use super::remedies::Remedies;
use super::report::Remedy;
use crate::analysis::safety::{Blocker, Progress, Replay, data_is_spare, is_lost, known_places};
use crate::groups::{Preset, ordinal};
use crate::placement::{FailureDomains, GroupStanding, Topology, UnitKind};
use crate::snapshot::{Member, NodeSet, PodInfo, View};
use crate::steps::Step;

/// A pending member of a database that has others on nodes, so that it can copy their data.
pub struct PendingMember<'a> {
    view: &'a View<'a>,
    remedies: Remedies<'a>,
    group: GroupStanding<'a>,
    member: Member,
    /// The nodes where it would be one member too many.
    full: NodeSet,
}

impl<'a> PendingMember<'a> {
    /// None if the pod is no such member.
    pub fn of(view: &'a View<'a>, presets: &'a [Preset], pod: &PodInfo) -> Option<Self> {
        let membership = view.memberships(pod).into_iter().find(|one| one.voter)?;
        let domains = FailureDomains::of(view, &Topology::default());
        let group = GroupStanding::of(view, &domains, &membership.key)?;
        let node = group.pods.voters().next()?.node;
        let member = Member { pod: Arc::new(pod.clone()), node, membership };
        let full = group.full_for(&domains, &member);
        let remedies = Remedies::new(presets, &[], view.snapshot());
        Some(Self { view, remedies, group, member, full })
    }

    /// How it gets a new volume, or why it must not. Nothing checks where it then lands.
    pub fn replace(&self) -> Remedy {
        match data_is_spare(self.view, &self.group, &self.member.pod, &BTreeSet::new()) {
            Ok(()) => self.relocation(None).advice().into(),
            Err(blocker) => blocker.remedy().into(),
        }
    }

    /// The steps that give it a new volume, if that is safe and helps.
    pub(crate) fn replacement(&self, replay: &Replay<'_>) -> Result<Vec<Step>, Blocker> {
        let pod = &self.member.pod;
        replay.check(&self.relocation(None).steps())?;
        // The operator selects the host of a member without claims.
        if !pod.has_claims() {
            return Ok(self.relocation(None).advice());
        }

        let nowhere = || Blocker::NoBetterPlace(pod.key.name.clone());
        let (successor, view) =
            replay.successor(&Progress::default(), pod, true).ok_or_else(nowhere)?;
        let mut wanted = known_places(&view, &replay.domains, self.member.node);
        wanted.intersect_with(&self.group.eligible);
        wanted.difference_with(&self.full);
        if let Some(destination) =
            Destination::find(replay, &successor, &view, &wanted, &NodeSet::default())
        {
            return Ok(self.relocation(Some(destination)).advice());
        }
        if let Some(volume) = missing_volume(&view, pod, &wanted).filter(|_| !wanted.is_empty()) {
            return Ok(vec![Step::manual(volume), self.relocation(None).deferred()]);
        }

        // Any place is better than a volume that is gone.
        if is_lost(self.view, pod) && !replay.feasible(&successor, &view).is_empty() {
            let warning = Step::wait(
                "if you can, wait for a node in another failure domain. Now the new volume can \
                 land beside other members, and would have to be replaced again",
            );
            return Ok([vec![warning], self.relocation(None).advice()].concat());
        }
        Err(nowhere())
    }

    fn relocation(&self, destination: Option<Destination>) -> Relocation<'_> {
        let (to, closed) = destination.map(|found| (found.node, found.closed)).unzip();
        Relocation {
            view: self.view,
            group: &self.group,
            preset: self.remedies.preset(&self.group),
            // It is pending already, so a scheduler that is gone makes nothing worse.
            has_leader: true,
            may_stray: false,
            member: &self.member,
            to,
            new_volumes: true,
            closed: closed.unwrap_or_default(),
        }
    }

    /// How the database does without it, if enough members are left and all of them stay.
    pub fn run_only_placed(&self) -> Remedy {
        let group = &self.group;
        let placed = group.placed;
        // A StatefulSet that shrinks removes its last pods, wherever the pending one is.
        let stays = |member: &Member| {
            member.pod.is_of("StatefulSet")
                && ordinal(&member.pod.key.name).is_some_and(|ordinal| ordinal < placed)
        };
        let is_safe = group.units.kind == UnitKind::Voters
            && group.rule.tolerance(placed) > 0
            && group.pods.voters().all(stays)
            && self.remedies.can_resize(group, placed);

        if is_safe {
            self.remedies.resized(group, &placed.to_string(), placed)
        } else {
            Remedy::default()
        }
    }
}
