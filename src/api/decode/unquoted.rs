//! Errors of serde that name the type of a wrong value, and not the value. It may be a password, as
//! in `args: --requirepass X`, where Kubernetes expects a list.

use std::fmt::Display;

use serde::de::{Error, Expected, Unexpected};

use crate::model::type_name;

/// The error of a deserializer, with other messages.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(super) struct Unquoted<E>(pub(super) E);

impl<E: Error> Error for Unquoted<E> {
    fn custom<T: Display>(message: T) -> Self {
        Self(E::custom(message))
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Self {
        let found = match found {
            Unexpected::Bool(_) => "a boolean",
            Unexpected::Signed(_) | Unexpected::Unsigned(_) => "a number",
            Unexpected::Float(_) => "a fraction",
            Unexpected::Char(_) | Unexpected::Str(_) => "a string",
            Unexpected::Unit => "null",
            Unexpected::Seq => "a list",
            Unexpected::Map => "a mapping",
            _ => "another type",
        };
        Self::custom(format!("expected {}, found {found}", type_name(&expected.to_string())))
    }

    fn invalid_value(_: Unexpected<'_>, expected: &dyn Expected) -> Self {
        Self::custom(format!("expected {}", type_name(&expected.to_string())))
    }
}
