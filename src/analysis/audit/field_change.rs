//! A change of an object's fields, and the JSON Patch that makes it.

use serde::Serialize;
use serde_json::{Value, json};

use crate::model::Str;

/// The suffix that marks a list in a field path. For example, `spec.nodeSets[].count` means the
/// field `count` in every entry of `nodeSets`.
const ENTRIES: &str = "[]";

/// New values for fields of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldChange {
    pub namespace: Str,
    /// The API group.
    pub group: Str,
    pub kind: Str,
    pub name: Str,
    /// The path of each field, such as `spec.affinity` or `spec.nodeSets[].count`, with its new
    /// value. A null value removes the field.
    pub values: Vec<(Str, Value)>,
}

/// An operation of a JSON Patch (RFC 6902).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Operation {
    pub op: &'static str,
    pub path: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Value>,
}

impl FieldChange {
    /// Returns the JSON Patch operations that apply this change to `object`. New entries are
    /// appended to an existing list instead of replacing it.
    pub(crate) fn patch(&self, object: &Value) -> Vec<Operation> {
        let mut object = object.clone();
        let mut operations = Vec::new();
        for (field, value) in &self.values {
            let steps: Vec<&str> = field.split('.').collect();
            set(&mut object, "", &steps, value, &mut operations);
        }
        operations
    }
}

impl Operation {
    fn new(op: &'static str, path: String, value: Option<&Value>) -> Self {
        Self { op, path, value: value.cloned() }
    }
}

/// Sets the field that `steps` lead to in `object` to `new`, and appends the equivalent JSON Patch
/// operations to `operations`. `path` is the JSON Pointer of `object` in the whole document.
fn set(
    object: &mut Value,
    path: &str,
    steps: &[&str],
    new: &Value,
    operations: &mut Vec<Operation>,
) {
    let Some((step, rest)) = steps.split_first() else { return };
    let field = step.strip_suffix(ENTRIES).unwrap_or(step);
    let path = format!("{path}/{}", field.replace('~', "~0").replace('/', "~1"));
    let Some(fields) = object.as_object_mut() else { return };
    let present = fields.get_mut(field).filter(|value| !value.is_null());
    match present {
        Some(Value::Array(entries)) if step.ends_with(ENTRIES) => {
            for (place, entry) in entries.iter_mut().enumerate() {
                set(entry, &format!("{path}/{place}"), rest, new, operations);
            }
        }
        Some(present) if !rest.is_empty() => set(present, &path, rest, new, operations),
        Some(Value::Array(entries)) if new.is_array() && !entries.is_empty() => {
            let new = new.as_array().into_iter().flatten();
            let missing: Vec<Value> =
                new.filter(|entry| !entries.contains(entry)).cloned().collect();
            for entry in missing {
                operations.push(Operation::new("add", format!("{path}/-"), Some(&entry)));
                entries.push(entry);
            }
        }
        Some(_) if new.is_null() => {
            operations.push(Operation::new("remove", path, None));
            fields.remove(field);
        }
        Some(present) if present == new => {}
        Some(present) if present.is_object() && new.is_object() => {
            for (step, new) in new.as_object().into_iter().flatten() {
                set(present, &path, &[step], new, operations);
            }
        }
        Some(present) => {
            operations.push(Operation::new("replace", path, Some(new)));
            *present = new.clone();
        }
        // The field is missing, so there is nothing to remove, and no list whose entries could
        // change.
        None if new.is_null() || steps.iter().any(|step| step.ends_with(ENTRIES)) => {}
        None => {
            let nested = rest.iter().rev().fold(new.clone(), |inner, step| json!({*step: inner}));
            operations.push(Operation::new("add", path, Some(&nested)));
            fields.insert(field.to_owned(), nested);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patch(object: Value, values: &[(&str, Value)]) -> Value {
        let values = values.iter().map(|(field, value)| ((*field).into(), value.clone())).collect();
        let change = FieldChange {
            namespace: "shop".into(),
            group: "db.example.org".into(),
            kind: "Db".into(),
            name: "db".into(),
            values,
        };
        serde_json::to_value(change.patch(&object)).unwrap()
    }

    #[test]
    fn missing_objects_are_added_with_the_field() {
        let object = json!({"spec": {"size": 3}});
        let patched = patch(object.clone(), &[("spec.pod.scheduler", json!("quorate"))]);
        let expected = json!([
            {"op": "add", "path": "/spec/pod", "value": {"scheduler": "quorate"}},
        ]);
        assert_eq!(patched, expected);
        let patched = patch(object, &[("spec.size", json!(5))]);
        assert_eq!(patched, json!([{"op": "replace", "path": "/spec/size", "value": 5}]));
    }

    #[test]
    fn two_fields_in_the_same_missing_object_are_both_set() {
        let values = [("spec.pod.a", json!(1)), ("spec.pod.b", json!(2))];
        let expected = json!([
            {"op": "add", "path": "/spec/pod", "value": {"a": 1}},
            {"op": "add", "path": "/spec/pod/b", "value": 2},
        ]);
        assert_eq!(patch(json!({"spec": {}}), &values), expected);
    }

    #[test]
    fn constraints_of_the_user_stay() {
        let object = json!({"spec": {"spread": [{"key": "zone"}]}});
        let value = json!([{"key": "zone"}, {"key": "rack"}]);
        let expected = json!([{"op": "add", "path": "/spec/spread/-", "value": {"key": "rack"}}]);
        assert_eq!(patch(object, &[("spec.spread", value)]), expected);
    }

    #[test]
    fn other_fields_of_an_object_stay() {
        let object = json!({"spec": {"apart": {"required": [1], "preferred": [2]}}});
        let expected = json!([{"op": "add", "path": "/spec/apart/preferred/-", "value": 3}]);
        assert_eq!(patch(object, &[("spec.apart", json!({"preferred": [3]}))]), expected);
    }

    #[test]
    fn all_entries_of_a_list_get_the_field() {
        let object = json!({"spec": {"sets": [{"name": "a"}, {"name": "b", "pod": {"x": 0}}]}});
        let expected = json!([
            {"op": "add", "path": "/spec/sets/0/pod", "value": {"x": 1}},
            {"op": "replace", "path": "/spec/sets/1/pod/x", "value": 1},
        ]);
        assert_eq!(patch(object, &[("spec.sets[].pod.x", json!(1))]), expected);
    }

    #[test]
    fn null_removes_a_field() {
        let object = json!({"spec": {"minAvailable": 3}});
        let values = [("spec.minAvailable", Value::Null), ("spec.maxUnavailable", json!(1))];
        let expected = json!([
            {"op": "remove", "path": "/spec/minAvailable"},
            {"op": "add", "path": "/spec/maxUnavailable", "value": 1},
        ]);
        assert_eq!(patch(object, &values), expected);
    }
}
