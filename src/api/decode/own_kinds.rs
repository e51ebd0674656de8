//! Finds typing mistakes in the kinds of Quorate, which a decoder for API objects would ignore, and
//! reads what `quorate dump` says about a dump.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strsim::damerau_levenshtein;

use crate::api::Kind;
use crate::api::answer::Answer;
use crate::model::{LabelSelector, Str, plain};

pub(super) const GROUP: &str = "quorate.dev";
/// The fields of an object that are not compared.
const COMMON_FIELDS: [&str; 4] = ["apiVersion", "kind", "metadata", "status"];

/// The first item of a dump.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct DumpInfo {
    /// The kinds that the user was not allowed to list.
    pub(crate) forbidden: Vec<Str>,
    /// When the cluster was read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) time: Option<jiff::Timestamp>,
}

/// More fields of the same item.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct StoredAnswers {
    pub answers: Vec<Answer>,
}

impl DumpInfo {
    pub(crate) const KIND: &str = "DumpInfo";
}

/// What is wrong with a kind that Quorate does not read; none if it belongs to somebody else.
pub(super) fn misspelled_kind(group: Option<&str>, kind: &str) -> Option<String> {
    let is_ours = group.is_some_and(|group| {
        group.starts_with("quorate.") || damerau_levenshtein(group, GROUP) <= 2
    });
    let meant = Kind::WITH_LIST.iter().find(|known| match known.group() {
        GROUP => {
            let is_similar = damerau_levenshtein(known.name(), kind) <= 2;
            is_similar && (is_ours || group.is_none_or(str::is_empty))
        }
        own => {
            group.is_none_or(|group| group == own)
                && damerau_levenshtein(&known.name().to_lowercase(), &kind.to_lowercase()) <= 1
        }
    });

    let advice = match (meant, kind) {
        (Some(meant), _) => format!("expected {} of {}", meant.name(), meant.api_version()),
        (None, _) if !is_ours => return None,
        (None, "Infrastructure") => "pass its file with --infrastructure".to_owned(),
        (None, "SchedulerConfiguration" | "Experiment" | "Timeline") => return None,
        (None, _) => "Quorate has no such kind".to_owned(),
    };
    let group =
        group.filter(|group| !group.is_empty()).map(|group| format!(" of {}", plain(group)));
    Some(format!("ignored kind {}{}: {advice}", plain(kind), group.unwrap_or_default()))
}

pub(super) fn resembles_policy(kind: &str) -> bool {
    let kinds = [Kind::PlacementPolicy, Kind::ClusterPlacementPolicy];
    let kind = kind.to_lowercase();
    kinds.iter().any(|known| damerau_levenshtein(&known.name().to_lowercase(), &kind) <= 2)
}

/// The paths of the fields that a text has, and the object that was decoded from it has not.
pub(super) fn unknown_fields(text: &str, decoded: &impl Serialize) -> Vec<String> {
    let mut written: Value = serde_json::from_str(text).unwrap_or_default();
    if let Some(fields) = written.as_object_mut() {
        fields.retain(|name, _| !COMMON_FIELDS.contains(&name.as_str()));
    }

    // An empty selector is not serialized, but it is a known field.
    let mut kept = super::to_value(decoded).unwrap_or_default();
    if let Some(Value::Object(spec)) = kept.get_mut("spec") {
        spec.entry("selector").or_insert_with(|| json!({}));
    }
    let mut paths = Vec::new();
    compare(&written, &kept, "", &mut paths);
    paths
}

/// Whether a policy has a selector that names no label. Once decoded, it seems to have none.
pub(super) fn has_empty_selector(text: &str) -> bool {
    let written: Value = serde_json::from_str(text).unwrap_or_default();
    let selector = LabelSelector::deserialize(&written["spec"]["selector"]);
    selector.is_ok_and(|selector| selector == LabelSelector::default())
}

fn compare(written: &Value, kept: &Value, path: &str, paths: &mut Vec<String>) {
    match written {
        Value::Object(fields) => {
            for (name, value) in fields.iter().filter(|(_, value)| !is_empty(value)) {
                let path =
                    if path.is_empty() { plain(name) } else { format!("{path}.{}", plain(name)) };
                match kept.get(name) {
                    Some(kept) => compare(value, kept, &path, paths),
                    // A known field is left out if nothing in it is known.
                    None if name == "keys" => compare(value, &Value::Null, &path, paths),
                    None => paths.push(path),
                }
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                compare(item, &kept[index], &format!("{path}[{index}]"), paths);
            }
        }
        _ => {}
    }
}

/// Empty values are not written again, and have no effect under any name.
fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_empty),
        _ => false,
    }
}
