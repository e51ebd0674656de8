//! The audit in the layout `quorate.dev/audit/v1`, for scripts that were written against it.

use serde_json::Value;

use crate::analysis::audit::AuditReport;

/// Today's verdicts under the old names. Fields that v1 did not have stay.
pub(crate) fn audit_v1(report: &AuditReport) -> serde_json::Result<Value> {
    let mut report = serde_json::to_value(report)?;
    report["schema"] = "quorate.dev/audit/v1".into();

    for finding in items(&mut report, "/findings") {
        finding["remedy"] = finding["remedy"]["text"].take();
        if finding["kind"] == "drainBlocked" {
            finding["kind"] = "budgetBlocks".into();
        }
    }
    for group in items(&mut report, "/ifLost/groups") {
        group["tolerance"] = group["canLose"].clone();
    }
    items(&mut report, "/groups").for_each(downgrade_group);
    Ok(report)
}

fn downgrade_group(group: &mut Value) {
    let tolerance = group["canLose"].as_u64();
    group["tolerance"] = tolerance.into();
    match group["rule"].as_str() {
        Some("promotion") => group["rule"] = "nMinusOne".into(),
        Some("copies") => group["rule"] = "replicationFactor".into(),
        _ => {}
    }

    // In v1, `lostBy` also has the only domain of a level.
    for level in items(group, "/levels").filter(|level| level["domains"] == 1) {
        level["lostBy"] = items(level, "/members")
            .filter(|domain| domain["members"].as_u64() > tolerance)
            .map(|domain| domain["domain"].clone())
            .collect();
    }
}

fn items<'a>(object: &'a mut Value, pointer: &str) -> impl Iterator<Item = &'a mut Value> {
    object.pointer_mut(pointer).and_then(Value::as_array_mut).into_iter().flatten()
}
