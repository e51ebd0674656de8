//! Strict decoding: each error contains the path of its field.
//!
//! In each field, null means "not set", as in Go. Raw values keep their nulls.

use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde::de::{self, DeserializeOwned, IntoDeserializer, Visitor};
use serde::forward_to_deserialize_any;
use serde_json::{Map, Value};
use serde_path_to_error::Segment;

use super::error::shown;
use super::{ConfigError, FieldPath};
use crate::model::{type_name, yaml_problem_in};

/// Reads a text with one YAML or JSON document.
pub(super) fn parse_yaml(text: &str) -> Result<Value, ConfigError> {
    serde_saphyr::from_str(text).map_err(|error| ConfigError::Syntax(yaml_problem_in(text, &error)))
}

/// Decodes `value`, which is at `path`, and rejects fields that `T` does not have.
pub(crate) fn decode<T: DeserializeOwned>(
    value: &Value,
    path: &FieldPath,
) -> Result<T, ConfigError> {
    serde_path_to_error::deserialize(Strict(value)).map_err(|error| {
        let (path, value) =
            error.path().iter().fold((path.clone(), value), |(path, value), step| match step {
                Segment::Seq { index } => (path.index(*index), &value[index]),
                Segment::Map { key } => (path.field(key), &value[key]),
                Segment::Enum { .. } | Segment::Unknown => (path, value),
            });
        error.into_inner().at(path, value)
    })
}

/// A value with the rules that serde has no setting for: a struct is a mapping, it has no unknown
/// field, and a field that is null is not set. Only here do structs differ from maps.
struct Strict<'a>(&'a Value);

/// An error of serde. That of serde_json is a finished sentence, with types of Rust and with values
/// that may be keys.
#[derive(Debug, thiserror::Error)]
#[error("{self:?}")]
enum Problem {
    Expected(String),
    Missing(&'static str),
    Unknown { field: String, known: &'static [&'static str] },
    Rejected(String),
}

impl<'de> Strict<'de> {
    fn fields(self, known: &'static [&'static str]) -> Result<&'de Map<String, Value>, Problem> {
        let map = self.0.as_object().ok_or_else(|| Problem::Expected("a mapping".to_owned()))?;
        match map.keys().find(|field| !known.contains(&field.as_str())) {
            Some(field) => Err(Problem::Unknown { field: field.clone(), known }),
            None => Ok(map),
        }
    }
}

impl<'de> de::Deserializer<'de> for Strict<'de> {
    type Error = Problem;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        match self.0 {
            Value::Null => visitor.visit_unit(),
            Value::Bool(flag) => visitor.visit_bool(*flag),
            Value::Number(number) => match (number.as_i64(), number.as_u64()) {
                (Some(signed), _) => visitor.visit_i64(signed),
                (_, Some(unsigned)) => visitor.visit_u64(unsigned),
                _ => visitor.visit_f64(number.as_f64().unwrap_or(f64::NAN)),
            },
            Value::String(text) => visitor.visit_borrowed_str(text),
            Value::Array(list) => visitor.visit_seq(SeqDeserializer::new(list.iter().map(Strict))),
            Value::Object(map) => visitor.visit_map(MapDeserializer::new(map.iter().map(entry))),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        if self.0.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Problem> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Problem> {
        let set = self.fields(fields)?.iter().filter(|(_, value)| !value.is_null());
        visitor.visit_map(MapDeserializer::new(set.map(entry)))
    }

    /// A type without fields, such as the arguments of a plugin that has none.
    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Problem> {
        if !self.0.is_null() {
            self.fields(&[])?;
        }
        visitor.visit_unit()
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Problem> {
        match self.0.as_str().filter(|name| variants.contains(name)) {
            Some(name) => visitor.visit_enum(name.into_deserializer()),
            None => Err(Problem::Expected(one_of(variants))),
        }
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        unit_struct seq tuple tuple_struct map identifier ignored_any
    }
}

impl<'de> IntoDeserializer<'de, Problem> for Strict<'de> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl Problem {
    fn at(self, path: FieldPath, value: &Value) -> ConfigError {
        match self {
            Self::Expected(expected) => ConfigError::invalid(path, value, &expected),
            Self::Missing(field) => {
                ConfigError::Missing { path: path.field(field), expected: "a value".to_owned() }
            }
            Self::Unknown { field, known } => ConfigError::UnknownField {
                path: path.field(&field),
                expected: if known.is_empty() { "no field".to_owned() } else { one_of(known) },
            },
            Self::Rejected(reason) => ConfigError::Rejected { path, value: shown(value), reason },
        }
    }
}

impl de::Error for Problem {
    fn custom<T: std::fmt::Display>(message: T) -> Self {
        Self::Rejected(message.to_string())
    }

    fn invalid_type(_: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        Self::Expected(type_name(&expected.to_string()).to_owned())
    }

    fn invalid_value(found: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        Self::invalid_type(found, expected)
    }

    fn missing_field(field: &'static str) -> Self {
        Self::Missing(field)
    }
}

fn entry<'a>((key, value): (&'a String, &'a Value)) -> (&'a str, Strict<'a>) {
    (key, Strict(value))
}

fn one_of(names: &[&str]) -> String {
    format!("one of {}", names.join(", "))
}
