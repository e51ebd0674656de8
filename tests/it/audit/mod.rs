//! `quorate audit` and `quorate assumptions`.

mod absent;
mod advice;
mod assumptions;
mod budgets;
mod cloudnative_pg;
mod copied_presets;
mod domains;
mod engines;
mod failovers;
mod false_alarms;
pub mod folders;
mod following;
mod formats;
mod gates;
mod growth;
mod headlines;
mod health;
mod inputs;
mod large;
#[cfg(feature = "kubernetes")]
mod live;
mod manifests;
mod overlays;
mod own_word;
mod places;
mod policies;
mod printed_policies;
mod resources;
mod roles;
mod whole;
pub mod worse;

use serde_json::Value;

use crate::command::Dump;

/// The findings about databases: severity, group and text.
fn findings(report: &Value) -> Vec<(String, String)> {
    let findings = report["findings"].as_array().unwrap().iter();
    let of_groups = findings.filter(|finding| !finding["group"].is_null());
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    of_groups.map(|finding| (text(&finding["severity"]), text(&finding["text"]))).collect()
}

/// How many members each database can lose, by its name.
fn can_lose(report: &Value) -> Vec<(String, u64)> {
    let groups = report["groups"].as_array().unwrap().iter();
    let name = |group: &Value| group["cluster"].as_str().unwrap().to_owned();
    groups.map(|group| (name(group), group["canLose"].as_u64().unwrap())).collect()
}

/// The nodes that cannot be drained, each with the budget that blocks it.
fn drains(report: &Value) -> Vec<String> {
    let drains = report["drains"].as_array().unwrap().iter();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    drains.map(|drain| text(&drain["node"]) + " " + &text(&drain["blockedBy"])).collect()
}

pub fn blocked_nodes(dump: &Dump, audit: &str) -> Value {
    dump.json(audit)["drains"].as_array().unwrap().iter().map(|it| it["node"].clone()).collect()
}

fn of_groups(report: &Value, field: &str) -> Value {
    report["groups"].as_array().unwrap().iter().map(|group| group[field].clone()).collect()
}
