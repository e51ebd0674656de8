//! The difference between two objects as a JSON Merge Patch (RFC 7386).

use serde::Serialize;
use serde_json::{Map, Value};

use crate::api::to_value;

/// The patch that turns one object into another; none if they are equal or cannot be written.
pub(super) fn merge_patch<T: Serialize>(old: &T, new: &T) -> Option<Value> {
    difference(&to_value(old).ok()?, &to_value(new).ok()?)
}

/// An object after a patch.
pub(crate) fn merged(object: &Value, patch: &Value) -> Value {
    let Value::Object(changes) = patch else { return patch.clone() };
    let mut fields = object.as_object().cloned().unwrap_or_default();
    for (key, change) in changes {
        match change {
            Value::Null => fields.remove(key),
            change => {
                let new = merged(fields.get(key).unwrap_or(&Value::Null), change);
                fields.insert(key.clone(), new)
            }
        };
    }
    Value::Object(fields)
}

/// Lists are replaced as a whole, and null removes a field.
fn difference(old: &Value, new: &Value) -> Option<Value> {
    if old == new {
        return None;
    }
    let (Value::Object(old), Value::Object(new)) = (old, new) else {
        return Some(new.clone());
    };
    let removed = old.keys().filter(|key| !new.contains_key(*key));
    let removed = removed.map(|key| (key.clone(), Value::Null));
    let changed = new.iter().filter_map(|(key, value)| {
        let value = match old.get(key) {
            Some(before) => difference(before, value)?,
            None => value.clone(),
        };
        Some((key.clone(), value))
    });
    Some(Value::Object(removed.chain(changed).collect::<Map<String, Value>>()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_patch_has_only_what_differs() {
        let check = |old: Value, new: Value, expected: Option<Value>| {
            assert_eq!(merge_patch(&old, &new), expected);
            assert_eq!(merged(&old, &expected.unwrap_or_else(|| json!({}))), new);
        };
        check(json!({"a": 1}), json!({"a": 1}), None);
        check(
            json!({"a": {"b": 1, "c": 2}}),
            json!({"a": {"b": 1}}),
            Some(json!({"a": {"c": null}})),
        );
        check(json!({"a": [1, 2], "b": 3}), json!({"a": [1], "b": 3}), Some(json!({"a": [1]})));
        check(json!({}), json!({"a": {"b": 1}}), Some(json!({"a": {"b": 1}})));
    }
}
