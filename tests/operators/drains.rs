//! Drains nodes, and looks whether the audit has said so.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::shell::Shell;

/// How long a drain may take. Operators that move a primary first look about once a minute.
const DRAIN_TIMEOUT: &str = "150s";

/// Drains one node of each kind: one that the audit calls blocked, and one that it does not. Those
/// with primaries come first, because they are harder to drain.
pub fn try_some(shell: &Shell, mut nodes: Vec<String>) -> Value {
    let report = shell.report(&["audit"]);
    let groups = report["groups"].as_array().unwrap().iter();
    let primaries: BTreeSet<&str> =
        groups.filter_map(|group| group["primary"]["node"].as_str()).collect();
    nodes.sort_by_key(|node| !primaries.contains(&**node));
    let blocked = report["drains"].as_array().unwrap();
    let reason = |node: &str| blocked.iter().find(|drain| drain["node"] == node);
    let free = nodes.iter().find(|node| reason(node).is_none());
    let stuck = nodes.iter().find(|node| reason(node).is_some());
    let tried = free.into_iter().chain(stuck).map(|node| {
        let flags = "--ignore-daemonsets --delete-emptydir-data --force";
        let drained = shell.run(&format!("kubectl drain {node} {flags} --timeout {DRAIN_TIMEOUT}"));
        shell.run(&format!("kubectl uncordon {node}"));
        let reason = reason(node).map(|drain| drain["because"].clone());
        json!({
            "node": node,
            "hasPrimary": primaries.contains(&**node),
            "blockedBecause": reason,
            "drained": drained,
        })
    });
    json!({"blocked": blocked.len(), "tried": tried.collect::<Vec<Value>>()})
}
