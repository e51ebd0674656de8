//! The check that all advice passes before it is shown: its steps are replayed on an overlay, and
//! no database may stop on the way.

mod progress;
mod replay;

pub(crate) use self::progress::Progress;
pub(crate) use self::replay::Replay;
pub(crate) use crate::safety::{
    Blocker, data_is_spare, is_lost, known_places, members_are_up, obeys_cordons,
};
