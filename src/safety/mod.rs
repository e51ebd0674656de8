//! The only code that says whether a pod may leave its node. Repair, advice, `plan --apply`,
//! preemption and the eviction guard all ask [`Departure`], and an eviction needs its
//! [`Clearance`]. A change of roles needs members that are [`exchangeable`], and a rebuild needs
//! [`may_rebuild`].

mod blocker;
mod conditions;
mod departure;
mod exposure;
mod guard;
mod ledger;
mod rebuild;
mod restrictions;
mod roles;
mod settling;
#[cfg(test)]
mod tests;

pub(crate) use self::blocker::{Blocker, WITHOUT_SOURCE};
pub(crate) use self::conditions::{
    data_is_spare, database_of, groups_of, has_unknown_copies, is_lost, is_recreated, keeps_claims,
    known_places, members_are_up, obeys_closing, targets_of,
};
pub(crate) use self::departure::{Clearance, Departure, Verdict, is_displaceable};
pub(crate) use self::exposure::{Crowding, Exposure, piles_up};
#[cfg(feature = "kubernetes")]
pub(crate) use self::guard::needed_members;
pub(crate) use self::guard::{EvictionRequest, GUARD_LABEL, is_guarded, rule_on_eviction};
pub(crate) use self::ledger::{Ledger, Limit, Outcome, Ruling};
pub(crate) use self::rebuild::may_rebuild;
pub(crate) use self::restrictions::{Restriction, may_change_template, restrictions};
pub(crate) use self::roles::exchangeable;
pub(crate) use self::settling::Readiness;
