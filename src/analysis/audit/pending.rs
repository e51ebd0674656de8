//! What a user does for a member that no node takes, in terms of its operator.

use std::sync::Arc;

use super::moves::{SuggestedMove, with_warning};
use super::objects::Target;
use super::remedies::Remedies;
use super::report::Remedy;
use crate::groups::Preset;
use crate::placement::{FailureDomains, GroupStanding, Topology, UnitKind};
use crate::snapshot::{Member, NodeSet, PodInfo, View};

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

    /// How it gets a new volume.
    pub fn replace(&self) -> Remedy {
        let group = &self.group;
        let preset = self.remedies.preset(group);
        let fields = group.definition.remedy.of(&self.member.pod.labels);
        let target = Target::of(self.view.snapshot(), group, preset, fields, Some(&self.member));
        let voters = group.voters();
        let pinned = SuggestedMove::pinned(
            &self.member,
            group.size,
            self.full.clone(),
            group.eligible.clone(),
        );
        let steps = pinned.steps(self.view, preset, fields, &target, voters.first().copied());
        let first = steps.first.map_or_else(String::new, |first| format!("{first}, then "));
        let text = with_warning(steps.text, steps.warning.as_deref());
        Remedy { commands: steps.commands, ..(first + &text).into() }
    }

    /// How the database does without it, if enough members are left.
    pub fn run_only_placed(&self) -> Remedy {
        let placed = self.group.placed;
        let is_enough = self.group.rule.tolerance(placed) > 0;
        if self.group.units.kind != UnitKind::Voters || !is_enough {
            return Remedy::default();
        }
        let mut remedy = self.remedies.resized(&self.group, &placed.to_string(), placed);
        let preset = self.remedies.preset(&self.group);
        if preset.is_none_or(|preset| preset.custom_resource.is_none()) {
            // Only operators tell the database.
            remedy.text += ", after you have removed the other from the database";
        }
        remedy
    }
}
