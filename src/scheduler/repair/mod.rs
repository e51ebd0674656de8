//! Repair: moves badly placed members, and makes room for those that wait.

mod settings;

pub use self::settings::{PlaceholderSettings, RepairSettings};
