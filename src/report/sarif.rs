//! Findings as SARIF 2.1.0, which code scanning and CI systems show.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use itertools::Itertools;
use serde_json::{Value, json};
use xxhash_rust::xxh3::xxh3_64;

use super::card::{Card, Depth};
use super::invocation::Invocation;
use crate::analysis::audit::{AuditReport, Finding, FindingKind, Severity};
use crate::model::Place;
use crate::steps::{Label, url_segment};

const SCHEMA: &str = "https://json.schemastore.org/sarif-2.1.0.json";
const VERSION: &str = "2.1.0";
/// GitHub shows no more locations of a result.
const RELATED_MAX: usize = 100;

/// The result of an audit. `source` is where the cluster comes from. Accepted findings are left
/// out, because GitHub ignores suppressions.
pub(crate) fn sarif(report: &AuditReport, source: &str) -> Value {
    let kinds: BTreeSet<FindingKind> = report.findings.iter().map(|finding| finding.kind).collect();
    let rules = kinds.into_iter().map(rule);

    // `m`, `m/` and `./m` are one input.
    let input = Path::new(source).components().filter(|part| *part != Component::CurDir);
    let input = input.collect::<PathBuf>().display().to_string();
    // An alert stays the same while these do, whatever its text and the other findings are.
    let results = report.findings.iter().map(|finding| {
        let identity = json!([input, finding.kind, finding.group, finding.subject]);
        let hash = xxh3_64(identity.to_string().as_bytes());
        result(finding, &format!("{hash:016x}:1"), source)
    });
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

fn rule(kind: FindingKind) -> Value {
    let title = kind.title();
    json!({
        "id": kind,
        "shortDescription": {"text": title},
        "fullDescription": {"text": format!("{title}. The message names the objects.")},
        "help": {"text": "`quorate audit -v` and `quorate fix` show the commands that help."},
    })
}

fn result(finding: &Finding, fingerprint: &str, source: &str) -> Value {
    let level = match finding.severity {
        Severity::Critical | Severity::High => "error",
        Severity::Medium => "warning",
        Severity::Low | Severity::Info => "note",
    };
    let steps = &finding.remedy.steps;
    let card = Card::of(finding, 0).fix(Label::Fix, steps, Depth::Outline, &Invocation::plain());
    // In a message of SARIF, a single brace starts a placeholder.
    let message = card.paragraph().replace('{', "{{").replace('}', "}}");
    let name = finding.group.as_deref().unwrap_or("cluster");
    let mut first = match finding.places.first() {
        Some(place) => location(place),
        None => at(&uri(source), 1),
    };
    first["logicalLocations"] = json!([{"fullyQualifiedName": name, "kind": "resource"}]);
    let mut result = json!({
        "ruleId": finding.kind,
        "level": level,
        "message": {"text": message},
        "locations": [first],
        "partialFingerprints": {"primaryLocationLineHash": fingerprint},
    });

    // Code scanning marks only the first location of a result.
    let others =
        finding.places.iter().skip(1).map(|place| (place, "It is also about this object."));
    let patches = finding.changed_by.iter().map(|place| (place, "This may change the database."));
    let related = others.chain(patches).take(RELATED_MAX).zip(1..).map(|((place, text), id)| {
        let mut related = location(place);
        related["id"] = json!(id);
        related["message"] = json!({"text": text});
        related
    });
    let related: Vec<Value> = related.collect();
    if !related.is_empty() {
        result["relatedLocations"] = related.into();
    }
    result
}

/// No tool can open piped input, so it stands at the start of the template that Helm names.
fn location(place: &Place) -> Value {
    match &place.source {
        Some(template) if place.is_piped() => at(&uri(template), 1),
        _ if place.file.starts_with('/') => {
            at(&format!("file:///{}", uri(&place.file)), place.line)
        }
        _ => at(&uri(&place.file), place.line),
    }
}

fn at(uri: &str, line: usize) -> Value {
    json!({"physicalLocation": {
        "artifactLocation": {"uri": uri},
        "region": {"startLine": line, "startColumn": 1, "endLine": line, "endColumn": 1},
    }})
}

/// A path or the name of a context as a relative URI reference.
fn uri(source: &str) -> String {
    let encode = |segment: &str| match segment {
        "." | ".." => segment.to_owned(),
        _ => url_segment(segment),
    };
    source.trim_start_matches('/').split('/').map(encode).join("/")
}
