//! What only Quorate does: plugins that know which pods form a database.

mod copyset_width;
mod declared_rack;
mod domain_limits;
mod group_look_ahead;
mod primary_balance;
mod quorum_preemption;
mod quorum_spread;
mod reach;
mod relaxing;
mod room_look_ahead;
mod safer_places;
mod shrinking;
mod topology_memo;

pub(crate) use self::domain_limits::{refused_above_hosts, refused_by_required_levels};
pub(crate) use self::reach::{has_volume, reaching_claims_of};
use crate::framework::Registration;

/// In the order in which they run unless a profile says otherwise.
pub(super) const PLUGINS: [Registration; 7] = [
    room_look_ahead::REGISTRATION,
    declared_rack::REGISTRATION,
    quorum_spread::REGISTRATION,
    group_look_ahead::REGISTRATION,
    primary_balance::REGISTRATION,
    copyset_width::REGISTRATION,
    quorum_preemption::REGISTRATION,
];
