//! Finds rules of placement that a later release of Kubernetes has added.
//!
//! Quorate skips the fields that it does not know. Inside a rule, that changes the meaning: a
//! toleration without its new condition would tolerate every taint.

use serde::Deserializer;
use serde_ignored::Path;

use super::PodSpec;
use crate::model::plain;

const RULES: [&str; 3] = ["affinity", "tolerations", "topologySpreadConstraints"];

/// Decodes a spec, and notes the first unknown field inside a rule.
pub(super) fn checked_spec<'de, D: Deserializer<'de>>(from: D) -> Result<PodSpec, D::Error> {
    let mut unknown = None;
    let spec: Option<PodSpec> = serde_ignored::deserialize(from, |path| {
        if unknown.is_none() && outermost(&path).is_some_and(|field| RULES.contains(&field)) {
            unknown = Some(written(&path).into());
        }
    })?;
    let spec = spec.unwrap_or_default();
    // Dumps and recordings have the note instead of the field.
    Ok(PodSpec { unknown_field: unknown.or(spec.unknown_field), ..spec })
}

fn outermost<'a>(path: &'a Path<'_>) -> Option<&'a str> {
    match path {
        Path::Map { parent, key } => outermost(parent).or(Some(key)),
        Path::Seq { parent, .. } | Path::Some { parent } => outermost(parent),
        _ => None,
    }
}

/// Such as `spec.tolerations[0].expression`.
fn written(path: &Path<'_>) -> String {
    match path {
        Path::Map { parent, key } => format!("{}.{}", written(parent), plain(key)),
        Path::Seq { parent, index } => format!("{}[{index}]", written(parent)),
        Path::Some { parent } => written(parent),
        _ => "spec".to_owned(),
    }
}
