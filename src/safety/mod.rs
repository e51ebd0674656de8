//! The conditions under which a member may leave its node. Advice, repair and `plan --apply` all
//! check the same ones.

mod blocker;
mod conditions;
mod eviction;
mod exposure;

pub(crate) use self::blocker::Blocker;
pub(crate) use self::conditions::{
    data_is_spare, is_lost, keeps_claims, known_places, members_are_up, obeys_cordons,
    serves_without,
};
pub(crate) use self::eviction::{GUARD_LABEL, Ruling, is_guarded, rule_on_eviction};
pub(crate) use self::exposure::Exposure;
