//! Errors in a text, with their position.

use std::fmt;

use thiserror::Error;

use super::path::path_of;
use crate::model::{Str, plain, quoted};

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum DecodeError {
    /// The text is not valid JSON or YAML.
    #[error("{place}, line {line}, column {column}: {problem}")]
    Syntax { place: TextLocation, line: usize, column: usize, problem: String },
    #[error("{place}: expected a Kubernetes object, found {found}")]
    NotAnObject { place: TextLocation, found: &'static str },
    #[error("objects in UTF-8 were appended to UTF-16: write the whole file in one encoding")]
    MixedEncodings,
    #[error("{place}: kind is missing")]
    KindMissing { place: TextLocation },
    #[error("{place}: a {kind} inside a list is not supported")]
    NestedList { place: TextLocation, kind: String },
    #[error("{place}: metadata.name is missing in this {kind}")]
    NameMissing { place: TextLocation, kind: &'static str },
    /// A field has an invalid value.
    #[error("{place}: {}{problem}", field_prefix(.object, .path))]
    Field { place: TextLocation, object: Option<Box<ObjectName>>, path: String, problem: String },
    #[error("{second}: {object} was already defined in {first}")]
    Duplicate { object: Box<ObjectName>, first: TextLocation, second: TextLocation },
    /// A uid belongs to one object.
    #[error("{place}: {object}: metadata.uid: {} is also the uid of {other}", quoted(.uid))]
    SameUid { place: TextLocation, object: Box<ObjectName>, uid: Str, other: Box<ObjectName> },
}

/// The position of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TextLocation {
    /// The file, if it is known.
    source: Option<Str>,
    /// The number of the document, starting at 1. Empty documents do not count.
    document: usize,
    /// The list, and the index in it, starting at 0.
    item: Option<(&'static str, usize)>,
}

/// The name of an object in messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectName {
    pub kind: Str,
    /// Empty for cluster-wide kinds.
    pub namespace: Str,
    pub name: Str,
}

/// An error in a field, relative to the text that contains it.
#[derive(Debug, Error)]
#[error("{}{problem}", field_prefix(&None, .path))]
pub(crate) struct FieldProblem {
    pub path: String,
    pub problem: String,
}

impl DecodeError {
    pub(super) fn json(place: TextLocation, error: &serde_json::Error) -> Self {
        let line = error.line();
        let column = error.column();
        let problem = json_problem(error);
        Self::Syntax { place, line, column, problem }
    }

    /// The same error in a text that has more lines before it.
    pub(super) fn after(mut self, lines: usize) -> Self {
        if let Self::Syntax { line, .. } = &mut self {
            *line += lines;
        }
        self
    }
}

impl TextLocation {
    pub(super) fn of_document(document: usize) -> Self {
        Self { source: None, document, item: None }
    }

    pub(super) fn item(&self, list: &'static str, index: usize) -> Self {
        Self { item: Some((list, index)), ..self.clone() }
    }

    /// Sets the index of the first item.
    pub(super) fn count_items_from(&mut self, first: usize) {
        self.item = self.item.map(|(list, index)| (list, first + index));
    }

    pub(super) fn set_source(&mut self, source: Str) {
        self.source = Some(source);
    }
}

impl FieldProblem {
    pub(crate) fn new(error: &serde_json::Error, text: &str) -> Self {
        Self { path: path_of(error, text), problem: json_problem(error) }
    }

    /// Adds the position and the name of the object, if they are known.
    pub(super) fn at(self, place: TextLocation, object: Option<ObjectName>) -> DecodeError {
        let Self { path, problem } = self;
        DecodeError::Field { place, object: object.map(Box::new), path, problem }
    }

    /// Adds the field of the document.
    pub(super) fn within(self, place: TextLocation, field: &str) -> DecodeError {
        let path = match self.path {
            inner if inner.starts_with('[') => format!("{field}{inner}"),
            inner if inner.is_empty() => field.to_owned(),
            inner => format!("{field}.{inner}"),
        };
        DecodeError::Field { place, object: None, path, problem: self.problem }
    }
}

/// The message without line and column, because the path of the field is more helpful.
fn json_problem(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let position = format!(" at line {} column {}", error.line(), error.column());
    plain(text.strip_suffix(&position).unwrap_or(&text))
}

fn field_prefix(object: &Option<Box<ObjectName>>, path: &str) -> String {
    let object = object.as_ref().map(|object| format!("{object}: ")).unwrap_or_default();
    let path = if path.is_empty() { String::new() } else { format!("{path}: ") };
    object + &path
}

impl fmt::Display for TextLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(source) = &self.source {
            write!(f, "{source}: ")?;
        }
        write!(f, "document {}", self.document)?;
        match self.item {
            Some((list, index)) => write!(f, ", {list}[{index}]"),
            None => Ok(()),
        }
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&*self.namespace, &*self.name) {
            (_, "") => f.write_str(&self.kind),
            ("", name) => write!(f, "{} {}", self.kind, plain(name)),
            (namespace, name) => {
                write!(f, "{} {}/{}", self.kind, plain(namespace), plain(name))
            }
        }
    }
}
