//! How members get to other nodes, for a plan that names the nodes.

use super::holding::Hold;
use super::moves::{Steps, SuggestedMove};
use super::objects::Target;
use super::remedies::Remedies;
use super::words;
use crate::api;
use crate::groups::Preset;
use crate::model::Str;
use crate::placement::GroupStanding;
use crate::snapshot::{Member, NodeSet, View};

/// Knows the commands for each operator.
pub struct Relocations<'a> {
    view: &'a View<'a>,
    remedies: Remedies<'a>,
}

impl<'a> Relocations<'a> {
    pub fn new(view: &'a View<'a>, presets: &'a [Preset], pods: &'a [api::Pod]) -> Self {
        Self { view, remedies: Remedies::new(presets, pods, view.snapshot()) }
    }

    /// What a user does to move a member. `other` is a member that stays where it is.
    pub fn steps(
        &self,
        group: &GroupStanding<'_>,
        member: &Member,
        needs_new_volume: bool,
        other: Option<&Member>,
    ) -> Steps {
        let preset = self.remedies.preset(group);
        let fields = group.definition.remedy.of(&member.pod.labels);
        let target = Target::of(self.view.snapshot(), group, preset, fields, Some(member));
        let nodes = group.eligible.clone();
        let one = SuggestedMove::pinned(member, group.size, NodeSet::default(), nodes);
        let one = SuggestedMove { is_pinned: needs_new_volume, ..one };
        one.steps(self.view, preset, fields, &target, other)
    }

    /// How a user keeps new pods off these nodes while the member moves.
    pub fn hold(&self, group: &GroupStanding<'_>, member: &Member, nodes: &[Str]) -> Hold {
        Hold::of(group.definition.remedy.of(&member.pod.labels), nodes)
    }

    /// `zone zone-a`
    pub fn domain(level: &str, name: &str) -> Str {
        words::domain(level, name)
    }
}
