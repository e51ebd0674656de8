//! Counts the groups that need three failure domains to survive the loss of one.
//!
//! RoomReserve asks for each member whether there is such a group. In a fleet without one, a search
//! would visit all groups each time.

use super::{Group, Groups};
use crate::groups::{GroupKey, Rule};

/// The number of domains that the smallest quorum needs to survive the loss of one domain.
pub(crate) const QUORUM: usize = 3;

#[derive(Debug, Default)]
pub(super) struct Quorums(usize);

impl Quorums {
    /// Has to follow each change of a group's pods, workloads or settings.
    pub(super) fn update(&mut self, group: &mut Group) {
        self.0 -= usize::from(group.is_quorum);
        group.is_quorum = needs_three_domains(group);
        self.0 += usize::from(group.is_quorum);
    }
}

fn needs_three_domains(group: &Group) -> bool {
    let Some(definition) = group.definition().filter(|_| !group.is_empty()) else { return false };
    // `Group::size` would count all members of a large group for each one that comes.
    let pods = group.voting_pods().take(QUORUM).count() as u32;
    let asked = group.wanted.max(group.declared.unwrap_or(0));
    let size = definition.desired_size.unwrap_or(asked.max(pods));
    size as usize >= QUORUM
        && !matches!(group.rule(definition, size), Rule::Promotion | Rule::Untolerant)
}

impl Groups {
    /// Whether another database than that of this group needs three domains. It counts as soon as a
    /// workload asks for its members.
    pub(crate) fn has_other_quorum(&self, key: &GroupKey) -> bool {
        let own = self.of_database(&key.namespace, &key.cluster);
        self.quorums.0 > own.filter(|(_, group)| group.is_quorum).count()
    }
}
