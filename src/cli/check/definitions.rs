//! Finds CustomResourceDefinitions that are older than this program. Helm does not upgrade them,
//! and the API server drops or refuses what they do not declare.

use serde_json::Value;

use super::NAMES_SHOWN_MAX;
use crate::cli::crds::CRDS;
use crate::model::all_of;
use crate::report::AdvisedCheck;
use crate::steps::{Command, Step};

const NAME: &str = "CRDs";
const MOVES: &str = "moves.quorate.dev";

/// None if no definition is installed and none is needed. Only repair needs one.
pub(super) fn check(installed: Option<&[Value]>, repairs: bool) -> Option<AdvisedCheck> {
    let Some(installed) = installed else {
        return Some(AdvisedCheck::unknown(NAME, "you may not list them"));
    };
    let mut problems: Vec<String> =
        CRDS.iter().filter_map(|own| outdated(own, installed)).collect();
    if repairs && installed.iter().all(|definition| definition["metadata"]["name"] != MOVES) {
        problems.push(format!("{MOVES} is missing, so repair cannot start a move"));
    }
    if problems.is_empty() {
        return (!installed.is_empty()).then(|| AdvisedCheck::good(NAME, "up to date"));
    }

    let apply = Command::kubectl("apply --server-side --force-conflicts -f -");
    let apply = Command::quorate("crds").pipe(apply);
    let step = Step::patch("apply the definitions of this version", apply);
    Some(AdvisedCheck::problem(NAME, problems.join("; "), step))
}

fn outdated(own: &str, installed: &[Value]) -> Option<String> {
    let own: Value = serde_saphyr::from_str(own).ok()?;
    let name = own["metadata"]["name"].as_str()?;
    let installed = installed.iter().find(|other| other["metadata"]["name"] == name)?;

    let mut missing = Vec::new();
    for version in own["spec"]["versions"].as_array()? {
        let mut versions = installed["spec"]["versions"].as_array()?.iter();
        let other = versions.find(|other| other["name"] == version["name"]).unwrap_or(&Value::Null);
        let [own, other] = [version, other].map(|version| &version["schema"]["openAPIV3Schema"]);
        find_missing(own, other, "", &mut missing);
    }
    (!missing.is_empty())
        .then(|| format!("{name} is outdated: it lacks {}", all_of(&missing, NAMES_SHOWN_MAX)))
}

/// Collects the fields and the allowed values that only the schema `own` has, and the fields that
/// it no longer requires.
fn find_missing(own: &Value, installed: &Value, path: &str, missing: &mut Vec<String>) {
    for (name, field) in own["properties"].as_object().into_iter().flatten() {
        let path = format!("{path}.{name}");
        match installed["properties"].get(name) {
            Some(installed) => find_missing(field, installed, &path, missing),
            None => missing.push(path),
        }
    }
    let required = |schema: &Value| schema["required"].as_array().cloned().unwrap_or_default();
    for name in required(installed).iter().filter(|name| !required(own).contains(name)) {
        missing.extend(name.as_str().map(|name| format!("an optional {path}.{name}")));
    }
    if let Some(items) = own.get("items") {
        find_missing(items, &installed["items"], &format!("{path}[]"), missing);
    }
    if let Some((own, installed)) = own["enum"].as_array().zip(installed["enum"].as_array()) {
        let values = own.iter().filter(|value| !installed.contains(value));
        missing.extend(values.map(|value| format!("{path}={value}")));
    }
}
