//! Errors in a configuration. Each message contains the field, its value and what was expected. The
//! caller adds the name of the file.

use serde::Serialize;
use thiserror::Error;

use super::{FieldPath, TEXT_BYTES_MAX};

/// Longer values are cut off, because an error is one line.
const SHOWN_CHARS_MAX: usize = 80;

/// The first error in a configuration.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ConfigError {
    #[error("longer than {TEXT_BYTES_MAX} bytes")]
    TooLong,
    /// The text is not one YAML document, or a mapping has a key twice.
    #[error("not readable as YAML: {0}")]
    Syntax(String),
    #[error("the document is not a mapping")]
    NoMapping,
    /// A value has the wrong type or is not allowed.
    #[error("{path}: {value} is not {expected}")]
    Invalid { path: FieldPath, value: String, expected: String },
    /// A type rejects a value for its own reason.
    #[error("{path}: {value}: {reason}")]
    Rejected { path: FieldPath, value: String, reason: String },
    /// A required field is missing.
    #[error("{path}: missing; expected {expected}")]
    Missing { path: FieldPath, expected: String },
    /// A field is unknown. The file may be a Secret in the wrong place, so its value is left out.
    #[error("{path}: unknown field; expected {expected}")]
    UnknownField { path: FieldPath, expected: String },
    /// A value that must be unique occurs twice.
    #[error("{path}: {value} is already used at {first}; expected a unique value")]
    Duplicate { path: FieldPath, value: String, first: FieldPath },
    /// Neither Quorate nor kube-scheduler has this plugin.
    #[error("{path}: {value} is not a known plugin; expected one of {expected}")]
    UnknownPlugin { path: FieldPath, value: String, expected: String },
    /// A profile has too few or too many plugins at an extension point.
    #[error("{path}: the enabled plugins are {value}; expected {expected}")]
    PluginCount { path: FieldPath, value: String, expected: String },
}

impl ConfigError {
    /// `value` at `path` is not what was expected.
    pub(crate) fn invalid(path: FieldPath, value: &impl Serialize, expected: &str) -> ConfigError {
        ConfigError::Invalid { path, value: shown(value), expected: expected.to_owned() }
    }

    /// Hides a value that may be a private key, also under a misplaced field.
    pub(super) fn without_keys(mut self) -> Self {
        if let Self::Invalid { path, value, .. } | Self::Rejected { path, value, .. } = &mut self {
            let text = format!("{path} {value}").to_lowercase();
            if text.contains("tlsconfig") || text.contains("keydata") {
                *value = "(hidden)".to_owned();
            }
        }
        self
    }
}

/// A value in an error message: JSON on one line, so that strings are in quotes.
pub(super) fn shown(value: &impl Serialize) -> String {
    let text = serde_json::to_string(value).unwrap_or_default();
    match text.char_indices().nth(SHOWN_CHARS_MAX) {
        Some((cut, _)) => format!("{}…", text.get(..cut).unwrap_or_default()),
        None => text,
    }
}
