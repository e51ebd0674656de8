//! Strict decoding: each error contains the path of its field.
//!
//! In each field, null means "not set", as in Go. Raw values keep their nulls.

use serde::de::{self, DeserializeOwned, IntoDeserializer};
use serde::forward_to_deserialize_any;
use serde_json::{Map, Value};

use super::error::shown;
use super::{ConfigError, FieldPath};
use crate::model::yaml_problem_in;

/// Reads a text with one YAML or JSON document.
pub(super) fn parse_yaml(text: &str) -> Result<Value, ConfigError> {
    serde_saphyr::from_str(text).map_err(|error| ConfigError::Syntax(yaml_problem_in(text, &error)))
}

/// Decodes `value`, which is at `path`, and rejects fields that `T` does not have.
pub(crate) fn decode<T: DeserializeOwned>(
    value: &Value,
    path: &FieldPath,
) -> Result<T, ConfigError> {
    T::deserialize(ValueAtPath { value, path: path.clone() })
        .map_err(|fault| fault.into_error(path))
}

/// A value and its path.
struct ValueAtPath<'a> {
    value: &'a Value,
    path: FieldPath,
}

/// An error of serde. The innermost [`ValueAtPath`] adds the path.
#[derive(Debug)]
struct DecodeFailure {
    at: Option<(FieldPath, String)>,
    problem: DecodeProblem,
}

#[derive(Debug)]
enum DecodeProblem {
    Expected(String),
    Missing(&'static str),
    Unknown(String),
    Rejected(String),
}

impl<'de> de::Deserializer<'de> for ValueAtPath<'de> {
    type Error = DecodeFailure;

    fn deserialize_any<V: de::Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeFailure> {
        let result = match self.value {
            Value::Null => visitor.visit_unit(),
            Value::Bool(flag) => visitor.visit_bool(*flag),
            Value::Number(number) => visit_number(number, visitor),
            Value::String(text) => visitor.visit_borrowed_str(text),
            Value::Array(list) => {
                visitor.visit_seq(Elements { elements: list.iter().enumerate(), path: &self.path })
            }
            Value::Object(map) => visitor.visit_map(Fields::of(map, &self.path, Nulls::Keep)),
        };
        result.map_err(|fault| fault.within(&self))
    }

    fn deserialize_option<V: de::Visitor<'de>>(
        self,
        visitor: V,
    ) -> Result<V::Value, DecodeFailure> {
        match self.value {
            Value::Null => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: de::Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, DecodeFailure> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: de::Visitor<'de>>(
        self,
        _name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, DecodeFailure> {
        let Value::Object(map) = self.value else {
            return Err(
                DecodeFailure::new(DecodeProblem::Expected("a mapping".to_owned())).within(&self)
            );
        };
        self.require_fields(map, fields)?;
        visitor
            .visit_map(Fields::of(map, &self.path, Nulls::LeaveOut))
            .map_err(|fault| fault.within(&self))
    }

    /// A type without fields, such as the arguments of a plugin that has none.
    fn deserialize_unit<V: de::Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeFailure> {
        match self.value {
            Value::Null => visitor.visit_unit(),
            Value::Object(map) => {
                self.require_fields(map, &[])?;
                visitor.visit_unit()
            }
            _ => {
                Err(DecodeFailure::new(DecodeProblem::Expected("a mapping".to_owned()))
                    .within(&self))
            }
        }
    }

    fn deserialize_enum<V: de::Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, DecodeFailure> {
        match self.value {
            Value::String(name) if variants.contains(&name.as_str()) => {
                visitor.visit_enum(name.as_str().into_deserializer())
            }
            _ => {
                let expected = format!("one of {}", variants.join(", "));
                Err(DecodeFailure::new(DecodeProblem::Expected(expected)).within(&self))
            }
        }
    }

    fn deserialize_ignored_any<V: de::Visitor<'de>>(
        self,
        visitor: V,
    ) -> Result<V::Value, DecodeFailure> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        unit_struct seq tuple tuple_struct map identifier
    }
}

impl ValueAtPath<'_> {
    /// Rejects the first field that is not one of `fields`. serde does not see fields that are
    /// null.
    fn require_fields(
        &self,
        map: &Map<String, Value>,
        fields: &[&str],
    ) -> Result<(), DecodeFailure> {
        let unknown = map.iter().find(|(name, _)| !fields.contains(&name.as_str()));
        let Some((name, value)) = unknown else {
            return Ok(());
        };
        let expected = match fields {
            [] => "no field".to_owned(),
            fields => format!("one of {}", fields.join(", ")),
        };
        let at = Some((self.path.field(name), shown(value)));
        Err(DecodeFailure { at, problem: DecodeProblem::Unknown(expected) })
    }
}

fn visit_number<'de, V: de::Visitor<'de>>(
    number: &serde_json::Number,
    visitor: V,
) -> Result<V::Value, DecodeFailure> {
    if let Some(value) = number.as_i64() {
        visitor.visit_i64(value)
    } else if let Some(value) = number.as_u64() {
        visitor.visit_u64(value)
    } else {
        visitor.visit_f64(number.as_f64().unwrap_or(f64::NAN))
    }
}

/// The elements of a list.
struct Elements<'de, 'p> {
    elements: std::iter::Enumerate<std::slice::Iter<'de, Value>>,
    path: &'p FieldPath,
}

impl<'de> de::SeqAccess<'de> for Elements<'de, '_> {
    type Error = DecodeFailure;

    fn next_element_seed<T: de::DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, DecodeFailure> {
        let Some((index, value)) = self.elements.next() else {
            return Ok(None);
        };
        seed.deserialize(ValueAtPath { value, path: self.path.index(index) }).map(Some)
    }
}

/// The fields of a mapping.
struct Fields<'de, 'p> {
    entries: serde_json::map::Iter<'de>,
    current: Option<(&'de str, &'de Value)>,
    path: &'p FieldPath,
    nulls: Nulls,
}

/// What to do with fields that are null.
#[derive(Clone, Copy, PartialEq)]
enum Nulls {
    Keep,
    LeaveOut,
}

impl<'de, 'p> Fields<'de, 'p> {
    fn of(map: &'de Map<String, Value>, path: &'p FieldPath, nulls: Nulls) -> Fields<'de, 'p> {
        Fields { entries: map.iter(), current: None, path, nulls }
    }
}

impl<'de> de::MapAccess<'de> for Fields<'de, '_> {
    type Error = DecodeFailure;

    fn next_key_seed<K: de::DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, DecodeFailure> {
        let nulls = self.nulls;
        let next = self.entries.find(|(_, value)| nulls == Nulls::Keep || !value.is_null());
        let Some((name, value)) = next else {
            return Ok(None);
        };
        self.current = Some((name, value));
        seed.deserialize(name.as_str().into_deserializer()).map(Some)
    }

    fn next_value_seed<T: de::DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<T::Value, DecodeFailure> {
        let (name, value) = self.current.take().unwrap_or(("", &Value::Null));
        seed.deserialize(ValueAtPath { value, path: self.path.field(name) })
    }
}

impl DecodeFailure {
    fn new(problem: DecodeProblem) -> DecodeFailure {
        DecodeFailure { at: None, problem }
    }

    /// Notes the path, unless an inner path is already known.
    fn within(mut self, node: &ValueAtPath<'_>) -> DecodeFailure {
        self.at.get_or_insert_with(|| (node.path.clone(), shown(node.value)));
        self
    }

    fn into_error(self, root: &FieldPath) -> ConfigError {
        let (path, value) = self.at.unwrap_or_else(|| (root.clone(), String::new()));
        match self.problem {
            DecodeProblem::Expected(expected) => ConfigError::Invalid { path, value, expected },
            DecodeProblem::Missing(field) => {
                ConfigError::Missing { path: path.field(field), expected: "a value".to_owned() }
            }
            DecodeProblem::Unknown(expected) => ConfigError::UnknownField { path, value, expected },
            DecodeProblem::Rejected(reason) => ConfigError::Rejected { path, value, reason },
        }
    }
}

impl std::fmt::Display for DecodeFailure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}", self.problem)
    }
}

impl std::error::Error for DecodeFailure {}

impl de::Error for DecodeFailure {
    fn custom<T: std::fmt::Display>(message: T) -> DecodeFailure {
        DecodeFailure::new(DecodeProblem::Rejected(message.to_string()))
    }

    fn invalid_type(_: de::Unexpected<'_>, expected: &dyn de::Expected) -> DecodeFailure {
        DecodeFailure::new(DecodeProblem::Expected(plain(&expected.to_string()).to_owned()))
    }

    fn invalid_value(_: de::Unexpected<'_>, expected: &dyn de::Expected) -> DecodeFailure {
        DecodeFailure::new(DecodeProblem::Expected(plain(&expected.to_string()).to_owned()))
    }

    fn missing_field(field: &'static str) -> DecodeFailure {
        DecodeFailure::new(DecodeProblem::Missing(field))
    }
}

/// Translates type names of serde to those of the file.
fn plain(expected: &str) -> &str {
    match expected {
        "i32" => "an integer of 32 bits",
        "i64" => "an integer of 64 bits",
        "u32" => "a non-negative integer of 32 bits",
        "u64" => "a non-negative integer of 64 bits",
        "f32" | "f64" => "a number",
        "a sequence" => "a list",
        "a map" => "a mapping",
        _ => expected,
    }
}
