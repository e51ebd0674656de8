//! `quorate fix`.

mod objects;
mod operators;
pub mod patches;
pub mod reader;
mod safety;

use serde_json::json;

use crate::command::{Answer, Dump, tested_presets};

pub const CHANGES: &[&str] = &["kubectl delete", "/eviction", "kubectl patch", "kubectl annotate"];

/// Asks for the commands of `plan` or `fix`.
pub fn advise(dump: &Dump, line: &str) -> Answer {
    dump.ask(&format!("{line} --commands --presets {}", tested_presets()))
}

/// The database of `fix-zone-full`, with room in the third zone.
pub fn movable() -> Dump {
    let dump = Dump::of("day-two/fix-zone-full");
    dump.with("Node", |node| node["status"]["allocatable"]["cpu"] = json!("64"))
}
