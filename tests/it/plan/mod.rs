//! `quorate plan`.

mod claims;
mod members;
mod rebuilds;
mod roles;
mod screens;

use serde_json::Value;

pub fn kinds(plan: &Value) -> Vec<&str> {
    plan["moves"].as_array().unwrap().iter().map(|it| it["kind"].as_str().unwrap()).collect()
}
