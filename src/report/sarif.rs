//! Findings as SARIF 2.1.0, which code scanning and CI systems show.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::analysis::audit::{AuditReport, Finding, FindingKind, Severity};
use crate::model::CollectSorted;
use crate::steps::url_segment;

const SCHEMA: &str = "https://json.schemastore.org/sarif-2.1.0.json";
const VERSION: &str = "2.1.0";

/// The result of an audit. `source` is where the cluster comes from.
pub fn sarif(report: &AuditReport, source: &str) -> Value {
    let accepted = report.accepted.iter().map(|one| (&one.finding, Some(&*one.reason)));
    let all = report.findings.iter().map(|finding| (finding, None)).chain(accepted);
    let all: Vec<(&Finding, Option<&str>)> = all.collect();
    let rules: BTreeSet<FindingKind> = all.iter().map(|(finding, _)| finding.kind).collect_sorted();
    let rules = rules.into_iter().map(|kind| json!({"id": kind}));
    let results = all.into_iter().map(|(finding, accepted)| result(finding, accepted, source));
    json!({
        "$schema": SCHEMA,
        "version": VERSION,
        "runs": [{
            "tool": {"driver": {
                "name": "Quorate",
                "version": env!("CARGO_PKG_VERSION"),
                "informationUri": env!("CARGO_PKG_REPOSITORY"),
                "rules": rules.collect::<Vec<Value>>(),
            }},
            "results": results.collect::<Vec<Value>>(),
        }],
    })
}

fn result(finding: &Finding, accepted: Option<&str>, source: &str) -> Value {
    let level = match finding.severity {
        Severity::Critical | Severity::High => "error",
        Severity::Medium => "warning",
        Severity::Low | Severity::Info => "note",
    };
    let remedy = match &*finding.remedy.text {
        "" => String::new(),
        text => format!(" To repair it: {text}."),
    };
    let name = finding.group.as_deref().unwrap_or("cluster");
    let mut result = json!({
        "ruleId": finding.kind,
        "level": level,
        "message": {"text": format!("{name}: {}.{remedy}", finding.text)},
        "locations": [{
            "physicalLocation": {"artifactLocation": {"uri": uri(source)}},
            "logicalLocations": [{"fullyQualifiedName": name, "kind": "resource"}],
        }],
    });
    if let Some(reason) = accepted {
        result["suppressions"] = json!([{"kind": "external", "justification": reason}]);
    }
    result
}

/// A path or the name of a context as a URI reference without a scheme.
fn uri(source: &str) -> String {
    let encode = |segment: &str| match segment {
        "." | ".." => segment.to_owned(),
        _ => url_segment(segment),
    };
    source.split('/').map(encode).collect::<Vec<_>>().join("/")
}
