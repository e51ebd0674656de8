//! Whether a member on a node may be moved without a person, and whether a move helps.

use std::sync::Arc;

use super::Context;
use super::consent::is_switched_off;
use super::room::without;
use crate::api::RepairPolicy;
use crate::groups::Rule;
use crate::placement::GroupStanding;
use crate::planted::{Bug, planted};
use crate::safety::{Exposure, known_places};
use crate::snapshot::{NodeIndex, Overlay, PodInfo, View};

/// Programs that start sealed.
const SEALED: [&str; 3] = ["vault", "vault-enterprise", "openbao"];

/// Why a move is left to a person.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub(super) enum Restriction {
    #[error("repair is a dry run")]
    DryRun,
    #[error("an annotation asks not to evict the member")]
    Protected,
    #[error("the member has to be unsealed after a restart")]
    Sealed,
    #[error("the member is the primary, or may be")]
    Primary,
    #[error("the rule of the database is a guess")]
    Guess,
    #[error("the member keeps data in an emptyDir or on its host")]
    LocalData,
    #[error("the member needs a new volume")]
    NewVolume,
}

impl Context<'_> {
    /// Whether a pod is a member of ours for which repair may act.
    pub(super) fn is_enabled_for(&self, pod: &PodInfo) -> bool {
        self.framework_of(pod).is_some() && is_enabled(pod, &self.view())
    }

    /// None if the member returns unaided with its data.
    pub(super) fn restriction(&self, pod: &PodInfo) -> Option<Restriction> {
        if planted(Bug::MoveAnyMember) {
            return None;
        }
        let groups = self.groups_of(pod);
        let spec = self.specs.get(&pod.uid);
        let is_sealed = SEALED.contains(&&*pod.template.program)
            || groups.iter().any(|group| SEALED.contains(&&*group.key.preset));

        let restrictions = [
            (spec.is_none_or(|spec| spec.has_local_data), Restriction::LocalData),
            (groups.iter().any(|group| group.definition.rule_is_guess), Restriction::Guess),
            (groups.iter().any(|group| may_be_primary(pod, group)), Restriction::Primary),
            (is_sealed, Restriction::Sealed),
            (spec.is_some_and(|spec| spec.is_protected), Restriction::Protected),
        ];
        restrictions.into_iter().find_map(|(applies, restriction)| applies.then_some(restriction))
    }

    /// Whether some group of the member is less exposed with it on this node, and none is more.
    /// Each move lowers the exposure, so moves cannot go round in circles.
    pub(super) fn is_better(&self, pod: &Arc<PodInfo>, to: NodeIndex) -> bool {
        let view = self.view();
        let Some(from) = view.snapshot().node_of(&pod.uid) else { return false };
        let moved = view.with(Overlay { added: vec![(pod.clone(), to)], ..without([pod]) });

        let changes: Vec<_> = self
            .groups_of(pod)
            .iter()
            .filter_map(|before| {
                let after = GroupStanding::of(&moved, &self.domains, &before.key)?;
                Some(Exposure::of(&after, &self.domains).cmp(&Exposure::of(before, &self.domains)))
            })
            .collect();
        changes.iter().any(|change| change.is_lt())
            && changes.iter().all(|change| change.is_le())
            && known_places(&view, &self.domains, from).contains(to)
    }

    fn groups_of(&self, pod: &PodInfo) -> Vec<GroupStanding<'_>> {
        let view = self.view();
        view.memberships(pod)
            .iter()
            .filter(|membership| membership.voter)
            .filter_map(|membership| GroupStanding::of(&view, &self.domains, &membership.key))
            .collect()
    }
}

/// Whether a pod is a voter, and nobody turns repair off for it. The pods of a PodGroup are
/// placed together, so repair leaves them alone.
pub(super) fn is_enabled(pod: &PodInfo, view: &View<'_>) -> bool {
    let memberships = view.memberships(pod);
    memberships.iter().any(|membership| membership.voter)
        && memberships.iter().all(|member| member.definition.repair == RepairPolicy::Enabled)
        && pod.template.pod_group.is_none()
        && !is_switched_off(pod, view)
}

/// If a group has a primary and nothing tells which member it is, it can be any.
fn may_be_primary(pod: &PodInfo, group: &GroupStanding<'_>) -> bool {
    let mut primaries = group.pods.primaries().peekable();
    if primaries.peek().is_none() {
        return group.rule == Rule::Promotion || group.definition.role.is_some();
    }
    primaries.any(|primary| primary.pod.uid == pod.uid)
}
