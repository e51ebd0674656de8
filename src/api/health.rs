//! The health that an operator copies from its database into the status of a custom resource.
//!
//! A preset names the field, but resources are decoded without presets, and a dump has to serve
//! presets that are written later. So the decoder keeps each field that has one of a few words.
//! Other texts of a status can quote passwords.

use serde_json::Value;

/// A health other than green, in the terms of Elasticsearch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IllHealth {
    /// Some data has no working copy.
    Red,
    /// Some data has fewer copies than it should.
    Yellow,
    /// The operator cannot reach the database, or uses a word that Quorate does not know.
    Unknown,
}

const UNKNOWN: &str = "unknown";
const WORDS: [&str; 4] = ["green", "yellow", "red", UNKNOWN];
const STATUS: &str = "status.";

impl IllHealth {
    /// Reads the field at a path such as `status.health`, in a status that [`kept_status`] has
    /// returned. None if it is green, or missing as in a manifest.
    pub(crate) fn at(status: &Value, path: &str) -> Option<Self> {
        let mut fields = path.strip_prefix(STATUS)?.split('.');
        match fields.try_fold(status, Value::get)?.as_str()? {
            "green" => None,
            "yellow" => Some(Self::Yellow),
            "red" => Some(Self::Red),
            _ => Some(Self::Unknown),
        }
    }

    /// A clause about the database.
    pub(crate) fn meaning(self) -> &'static str {
        match self {
            Self::Red => "its health is red, so some of its data has no working copy",
            Self::Yellow => "its health is yellow, so some of its data may have only one copy",
            Self::Unknown => "its operator does not know its health",
        }
    }

    /// Whether [`Self::at`] understands a path.
    pub(crate) fn is_path(path: &str) -> bool {
        let is_field = |field: &str| !field.is_empty() && !field.contains(['[', ']']);
        path.strip_prefix(STATUS).is_some_and(|rest| rest.split('.').all(is_field))
    }
}

/// The fields of a status that may be a health; null if there are none.
pub(super) fn kept_status(status: &Value) -> Value {
    let fields = status.as_object().into_iter().flatten().filter_map(|(key, value)| {
        let kept = match value.as_str() {
            Some(text) => word(key, text)?.into(),
            None => kept_status(value),
        };
        (!kept.is_null()).then(|| (key.clone(), kept))
    });
    let fields = serde_json::Map::from_iter(fields);
    if fields.is_empty() { Value::Null } else { fields.into() }
}

/// A word that Quorate does not know must not pass for green.
fn word(key: &str, text: &str) -> Option<&'static str> {
    let known = WORDS.into_iter().find(|word| word.eq_ignore_ascii_case(text));
    known.or((key == "health" && !text.is_empty()).then_some(UNKNOWN))
}
