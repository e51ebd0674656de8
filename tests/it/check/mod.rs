//! `quorate check` notices a scheduler that does not run, and the runbook helps without harm.

mod autoscalers;
mod databases;
mod extenders;
#[cfg(feature = "kubernetes")]
pub mod live;
#[cfg(feature = "kubernetes")]
mod runbook;
mod schedulers;

use serde_json::Value;

use crate::command::run;

/// The checks that fail. Each has a step, and the exit code agrees with them.
fn problems(flags: &[&str]) -> Vec<Value> {
    let answer = run("check -o json", flags);
    let mut checks = answer.json()["checks"].as_array().unwrap().clone();
    checks.retain(|check| check["state"] == "problem");

    answer.exits(i32::from(!checks.is_empty()));
    for check in &checks {
        assert!(check["steps"][0].is_object(), "{check}");
        assert_eq!(check["steps"][0]["commands"][0], check["command"]);
    }
    checks
}
