//! Counts the voters, racks or hosts of a group that work.

use std::collections::{BTreeMap, BTreeSet};

use super::health::{DownReason, Health};
use super::units::{Unit, UnitKind, Units, number};
use crate::groups::Definition;
use crate::model::Str;
use crate::snapshot::{Group, PodInfo, View};

/// The state of a database that a question is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// Members that are down count as lost.
    Now,
    /// All members are healthy. A sick member still occupies its failure domain.
    Placement,
}

/// Which voters, racks or hosts of a group work. A rack or a host works only if all its members do.
#[derive(Clone, Debug)]
pub(crate) struct Availability {
    /// The voters that have a node and are down, by uid.
    pub(crate) down: BTreeMap<Str, DownReason>,
    /// The units that work.
    pub(crate) up: Units,
    /// The number of units that are missing or down.
    pub(crate) lost: u32,
    /// The units that have a member on a node, and do not work.
    pub(super) broken: BTreeSet<Unit>,
    /// The broken units that may work after all, because only their node is missing.
    pub(super) doubtful: BTreeSet<Unit>,
}

impl Availability {
    /// Only the units without a node are lost.
    pub(super) fn of_placement(units: &Units) -> Self {
        Self {
            down: BTreeMap::new(),
            up: units.clone(),
            lost: units.size.saturating_sub(units.placed()),
            broken: BTreeSet::new(),
            doubtful: BTreeSet::new(),
        }
    }

    pub(super) fn now(
        view: &View<'_>,
        group: &Group,
        definition: &Definition,
        units: &Units,
    ) -> Self {
        let mut broken = units.incomplete_racks(group);
        let missing = match units.kind {
            UnitKind::Voters | UnitKind::Racks => {
                units.missing(group, definition).saturating_sub(number(broken.len()))
            }
            // A missing member and the host that it would be on are the same loss.
            UnitKind::Hosts => {
                let voters = number(group.voters().count());
                let members = group.size(definition).0.saturating_sub(voters);
                members.max(units.size.saturating_sub(units.placed()))
            }
        };

        let mut down = BTreeMap::new();
        let mut doubtful = BTreeSet::new();
        for (member, unit) in units.of_voters(group) {
            let Health::Down(reason) = Health::of(view, &member.pod, member.node) else { continue };
            down.insert(member.pod.uid.clone(), reason);
            if reason == DownReason::NodeMissing {
                doubtful.insert(unit);
            } else {
                broken.insert(unit);
            }
        }
        doubtful.retain(|unit| !broken.contains(unit));
        broken.extend(&doubtful);

        // Members that leave because the database shrinks are no loss, and neither are those that
        // a Deployment starts beside the old ones.
        let is_extra = |pod: &PodInfo| {
            pod.terminating || (down.contains_key(&pod.uid) && pod.deployment().is_some())
        };
        let leaving = number(group.voters().filter(|member| is_extra(&member.pod)).count());
        let surplus = units.placed().saturating_sub(units.size).min(leaving);
        let lost = missing.saturating_add(number(broken.len())).saturating_sub(surplus);
        Self { down, up: units.without(&broken), lost, broken, doubtful }
    }
}
