//! Converts YAML documents to JSON, as Kubernetes does.

use std::fmt;

use serde::de::{DeserializeSeed, MapAccess, SeqAccess, Visitor};
use serde::{Deserializer, Serialize};

use super::error::{DecodeError, TextLocation};
use super::scalars::with_quoted_texts;
use crate::model::YamlProblem;

/// The maximum depth of serde_json.
const DEPTH_MAX: usize = 128;

/// The maximum size to which aliases can expand a short text, in nodes and in bytes.
const NODES_FLOOR: usize = 1_000_000;
const BYTES_FLOOR: usize = 64 << 20;

/// Integers below this value are exact as floats.
const WHOLE_MAX: f64 = (1_u64 << 53) as f64;

/// Ends a document.
const END: &str = "...";

/// One document of a text.
pub(super) struct Document<'a> {
    text: &'a str,
    /// The number of lines before it.
    lines_before: usize,
}

/// Splits a text into its documents. Empty ones are left out.
pub(super) fn documents(text: &str) -> Vec<Document<'_>> {
    let mut documents = Vec::new();
    let mut start = 0;
    let mut lines_before = 0;
    let mut has_content = false;
    let mut has_separator = false;
    let mut offset = 0;
    for (index, line) in text.split_inclusive('\n').enumerate() {
        // Directives and comments belong to the next document.
        if is_separator(line) && has_content {
            documents.extend(text.get(start..offset).map(|text| Document { text, lines_before }));
            (start, lines_before, has_content) = (offset, index, false);
        }
        // `helm template` prints documents that have only comments.
        if is_separator(line) && std::mem::replace(&mut has_separator, true) && !has_content {
            (start, lines_before) = (offset, index);
        }
        has_content |= has_more_than_marks(line);
        offset += line.len();
        if line.trim_end() == END && has_content {
            documents.extend(text.get(start..offset).map(|text| Document { text, lines_before }));
            (start, lines_before, has_content) = (offset, index + 1, false);
            has_separator = false;
        }
    }
    if has_content {
        documents.extend(text.get(start..).map(|text| Document { text, lines_before }));
    }
    documents
}

pub(super) fn is_separator(line: &str) -> bool {
    after_separator(line).is_some()
}

/// The rest of a line with `---`, which must be empty or start with a space.
fn after_separator(line: &str) -> Option<&str> {
    line.strip_prefix("---").filter(|rest| rest.is_empty() || rest.starts_with(char::is_whitespace))
}

pub(super) fn has_more_than_marks(line: &str) -> bool {
    let content = after_separator(line).unwrap_or(line).trim();
    !(content.is_empty() || content.starts_with(['#', '%']) || content == END)
}

impl<'a> Document<'a> {
    pub(super) fn text(&self) -> &'a str {
        self.text
    }

    /// The same document in a text that has more lines before it.
    pub(super) fn after(self, lines: usize) -> Self {
        Self { lines_before: self.lines_before + lines, ..self }
    }

    pub(super) fn to_json(&self, place: &TextLocation) -> Result<Vec<u8>, DecodeError> {
        let mut json = Json(Vec::new());
        serde_saphyr::with_deserializer_from_str_with_options(
            &with_quoted_texts(self.text),
            options(self.text.len()),
            |deserializer| json.deserialize(deserializer),
        )
        .map_err(|error| {
            let YamlProblem { line, column, cause } =
                YamlProblem::new(&error, self.text, self.lines_before);
            DecodeError::Syntax { place: place.clone(), line, column, problem: cause }
        })?;
        Ok(json.0)
    }
}

/// Whether kubectl could not parse a document either. It accepts the repeated keys that some charts
/// render.
pub(crate) fn is_malformed(text: &str) -> bool {
    let mut options = options(text.len());
    options.duplicate_keys = serde_saphyr::DuplicateKeyPolicy::LastWins;
    serde_saphyr::from_str_with_options::<serde_json::Value>(text, options).is_err()
}

/// Limits that grow with the text, because long lists are valid. They include repeated aliases.
fn options(bytes: usize) -> serde_saphyr::Options {
    // Each node needs at least one byte, and each collection has an additional event for its end.
    let nodes_max = bytes.saturating_mul(2).max(NODES_FLOOR);
    serde_saphyr::options! {
        budget: serde_saphyr::budget! {
            max_depth: DEPTH_MAX,
            max_events: nodes_max,
            max_nodes: nodes_max,
            max_total_scalar_bytes: bytes.saturating_mul(2).max(BYTES_FLOOR),
            enforce_alias_anchor_ratio: false,
        },
        duplicate_keys: serde_saphyr::DuplicateKeyPolicy::Error,
        emit_comments: false,
        // Kubernetes decodes `0644` as an octal number, as in YAML 1.1.
        legacy_octal_numbers: true,
        with_snippet: false,
    }
}

/// Writes the values of a deserializer as JSON.
struct Json(Vec<u8>);

impl Json {
    fn scalar<E: serde::de::Error>(&mut self, value: impl Serialize) -> Result<(), E> {
        serde_json::to_writer(&mut self.0, &value).map_err(E::custom)
    }
}

impl<'de> DeserializeSeed<'de> for &mut Json {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut Json {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E: serde::de::Error>(self) -> Result<(), E> {
        self.scalar(())
    }

    fn visit_bool<E: serde::de::Error>(self, value: bool) -> Result<(), E> {
        self.scalar(value)
    }

    fn visit_i64<E: serde::de::Error>(self, value: i64) -> Result<(), E> {
        self.scalar(value)
    }

    fn visit_u64<E: serde::de::Error>(self, value: u64) -> Result<(), E> {
        self.scalar(value)
    }

    fn visit_f64<E: serde::de::Error>(self, value: f64) -> Result<(), E> {
        // Kubernetes writes `1e3` and `2.0` as integers, so that they are valid as counts.
        if value.fract() == 0.0 && value.abs() < WHOLE_MAX {
            return self.scalar(value as i64);
        }
        self.scalar(value)
    }

    fn visit_str<E: serde::de::Error>(self, value: &str) -> Result<(), E> {
        self.scalar(value)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        self.0.push(b'[');
        let mut first = true;
        loop {
            let comma = self.0.len();
            if !first {
                self.0.push(b',');
            }
            if items.next_element_seed(&mut *self)?.is_none() {
                self.0.truncate(comma);
                break;
            }
            first = false;
        }
        self.0.push(b']');
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        self.0.push(b'{');
        let mut first = true;
        // Keys that are numbers or booleans keep their text.
        while let Some(key) = entries.next_key::<String>()? {
            if !first {
                self.0.push(b',');
            }
            first = false;
            self.scalar(key)?;
            self.0.push(b':');
            entries.next_value_seed(&mut *self)?;
        }
        self.0.push(b'}');
        Ok(())
    }
}
