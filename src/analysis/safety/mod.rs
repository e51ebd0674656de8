//! The check that all advice passes before it is shown: its steps are replayed on an overlay, and
//! no database may stop on the way.

mod blocker;
mod conditions;
mod exposure;
mod progress;
mod replay;

pub(crate) use self::blocker::Blocker;
pub(crate) use self::conditions::{
    data_is_spare, is_known_place, is_lost, members_are_up, obeys_cordons,
};
pub(crate) use self::progress::Progress;
pub(crate) use self::replay::Replay;
