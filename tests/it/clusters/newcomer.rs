//! The inputs of a new user, in `tests/data/newcomer`.

use std::fs;

use crate::command::{Answer, run, saved};

pub const INPUTS: &str = "tests/data/newcomer";

/// Runs a command line in which `@` stands for the folder of the inputs.
#[track_caller]
pub fn newcomer(line: &str) -> Answer {
    run(&inputs(line), &[])
}

/// Replaces `@` with the folder of the inputs.
pub fn inputs(line: &str) -> String {
    line.replace('@', &format!("{INPUTS}/"))
}

pub fn input(name: &str) -> String {
    fs::read_to_string(format!("{INPUTS}/{name}")).unwrap()
}

/// A policy that requires the zones for `ledger`.
pub fn required() -> String {
    let policy = "{apiVersion: quorate.dev/v1alpha1, kind: PlacementPolicy, metadata: {name: \
                  ledger, namespace: shop}, spec: {selector: {matchLabels: {app: ledger}}, rule: \
                  majority, levels: [{key: topology.kubernetes.io/zone, mode: Required}]}}";
    saved(policy)
}
