//! What only Quorate does: plugins that know which pods form a database. Among the nodes that fit,
//! they prefer, in this order:
//!
//! 1. Safety: the filters of `quorum_spread` and `declared_rack`, and `claims_fit` so that the
//!    member can start.
//! 2. What the user has asked for. The plugins of kube-scheduler score that.
//! 3. Scarce room: `room_reserve`, and the look-ahead filters for pending pods.
//! 4. A margin: the scores of `quorum_spread` and `declared_rack`.
//! 5. An even load, by the scores of kube-scheduler. Between nodes with a similar load,
//!    `primary_balance` and `copyset_width` decide.

mod claims_fit;
mod copyset_width;
mod declared_rack;
mod domain_limits;
mod fatal_places;
mod group_look_ahead;
mod primary_balance;
mod quorum_preemption;
mod quorum_spread;
mod reach;
mod room_look_ahead;
mod room_reserve;
mod safer_places;
mod storage;
mod topology_memo;

pub(crate) use self::domain_limits::{refused_above_hosts, refused_by_required_levels};
pub(crate) use self::fatal_places::FatalPlaces;
pub(crate) use self::quorum_preemption::NAME as QUORUM_PREEMPTION;
pub(crate) use self::reach::{has_volume, reaching_claims_of};
pub(crate) use self::room_reserve::NAME as ROOM_RESERVE;
use crate::framework::Registration;

/// The database plugins, in the order in which they run unless a profile says otherwise.
pub(super) const PLUGINS: [Registration; 9] = [
    claims_fit::REGISTRATION,
    room_look_ahead::REGISTRATION,
    declared_rack::REGISTRATION,
    quorum_spread::REGISTRATION,
    group_look_ahead::REGISTRATION,
    room_reserve::REGISTRATION,
    primary_balance::REGISTRATION,
    copyset_width::REGISTRATION,
    quorum_preemption::REGISTRATION,
];

/// The filters that keep the members of a database apart.
pub(crate) const SPREADING: [&str; 2] = [quorum_spread::NAME, declared_rack::NAME];
