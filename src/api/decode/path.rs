//! Finds the field of an error in a JSON text.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::model::is_label_key;

/// The path of the innermost value at the position of an error, in the format of Kubernetes:
/// `spec.containers[0].image`, `labels[a.b/c]`.
///
/// The path is found in the text, so that types need no special deserializer.
pub(super) fn path_of(error: &serde_json::Error, text: &str) -> String {
    let mut path = String::new();
    let mut position = position(error, text).unwrap_or(text.len());
    let mut value = text;
    while let Some((step, inner)) = child_at(value, position) {
        path += &step;
        position -= start_in(value, inner);
        value = inner;
    }
    path.strip_prefix('.').unwrap_or(&path).to_owned()
}

/// A misplaced colon or comma turns a text into a key, so only what looks like a name is shown.
pub(super) fn field_name(key: &str) -> &str {
    if is_label_key(key) { key } else { "*" }
}

/// The number of bytes that were read.
fn position(error: &serde_json::Error, text: &str) -> Option<usize> {
    let lines_before = error.line().checked_sub(1)?;
    let before: usize = text.split_inclusive('\n').take(lines_before).map(str::len).sum();
    Some(before + error.column())
}

/// The field or item at a position, and its part of the path.
fn child_at(value: &str, position: usize) -> Option<(String, &str)> {
    let holds = |child: &&RawValue| {
        let start = start_in(value, child.get());
        // The first byte of a wrong value has been read.
        (start + 1..=start + child.get().len()).contains(&position)
    };
    if value.starts_with('[') {
        let items: Vec<&RawValue> = first_in(value)?;
        let index = items.iter().position(holds)?;
        return Some((format!("[{index}]"), items.get(index)?.get()));
    }
    let fields: BTreeMap<String, &RawValue> = first_in(value)?;
    let (key, field) = fields.iter().find(|(_, field)| holds(field))?;
    let name = field_name(key);
    let step = if name.contains(['.', '/']) { format!("[{name}]") } else { format!(".{name}") };
    Some((step, field.get()))
}

/// Decodes the value at the start of a text.
fn first_in<'a, T: Deserialize<'a>>(text: &'a str) -> Option<T> {
    serde_json::Deserializer::from_str(text).into_iter().next()?.ok()
}

/// The position of a part in its text.
fn start_in(text: &str, part: &str) -> usize {
    part.as_ptr().addr() - text.as_ptr().addr()
}
