//! The only code that says whether a pod may leave its node. Repair, advice, `plan --apply`,
//! preemption and the eviction guard all ask [`Departure`], and an eviction needs its
//! [`Clearance`]. A change of roles needs members that are [`exchangeable`], and the
//! deletion of a claim needs a [`Grant`].

pub(crate) mod admission;
mod blocker;
mod conditions;
pub(crate) mod consent;
mod departure;
mod exposure;
mod grant;
mod guard;
mod intact;
mod kept_volume;
mod ledger;
mod lost;
mod new_claims;
mod restrictions;
mod roles;
mod settling;
#[cfg(test)]
mod tests;

pub(crate) use self::blocker::{Blocker, WITHOUT_SOURCE};
pub(crate) use self::conditions::{
    database_of, groups_of, is_recreated, keeps_claims, known_places, members_are_up,
    obeys_closing, sharers_of_disks, targets_of,
};
pub(crate) use self::departure::{Clearance, Departure, Verdict, is_displaceable};
pub(crate) use self::exposure::{Crowding, Exposure, piles_up};
pub(crate) use self::grant::{Grant, OwnClaim};
#[cfg(feature = "kubernetes")]
pub(crate) use self::guard::needed_members;
pub(crate) use self::guard::{EvictionRequest, GUARD_LABEL, is_guarded, rule_on_eviction};
pub(crate) use self::intact::may_give_up_pod;
pub(crate) use self::ledger::{Ledger, Limit, Outcome, Ruling};
pub(crate) use self::lost::{host_without_label, is_gone, is_lost};
pub(crate) use self::new_claims::can_take_data;
pub(crate) use self::restrictions::{
    Restriction, has_host_path, is_operator_paused, keeps_data, may_stay_sealed, restrictions,
};
pub(crate) use self::roles::exchangeable;
pub(crate) use self::settling::Readiness;
