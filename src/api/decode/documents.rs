//! The documents of a manifest one by one, so that a flaw in one does not hide the others.

use std::path::Path;

use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::error::{DecodeError, TextLocation};
use super::pieces::{self, Piece, SkippedLine};
use super::yaml::has_more_than_marks;
use crate::model::Place;

pub(crate) struct Document<'a> {
    pub place: TextLocation,
    /// For an item of a list, that of the whole list.
    pub text: &'a str,
    pub value: Result<Value, DecodeError>,
    /// Whether it is JSON that ends too early.
    pub is_cut_off: bool,
    /// The line in the file at which `text` starts.
    first_line: usize,
    /// The line in the file of its first field.
    line: usize,
}

/// Finds the lines of the parts of a text, which must come in their order.
struct Lines<'a> {
    rest: &'a str,
    line: usize,
}

impl Lines<'_> {
    fn of(&mut self, part: &str) -> usize {
        let offset = part.as_ptr().addr().saturating_sub(self.rest.as_ptr().addr());
        if let Some((before, rest)) = self.rest.split_at_checked(offset) {
            self.line += before.bytes().filter(|byte| *byte == b'\n').count();
            self.rest = rest;
        }
        self.line
    }
}

/// The items of a `List` count as documents. Also returns the lines that belong to none.
pub(crate) fn documents(text: &str) -> (Vec<Document<'_>>, Vec<SkippedLine>) {
    let mut found = Vec::new();
    let mut messages = Vec::new();
    let mut count = 0;
    let mut lines = Lines { rest: text, line: 1 };
    for piece in pieces::split(text) {
        let place = TextLocation::of_document(count + 1);
        let parse = |json: &[u8]| {
            serde_json::from_slice(json).map_err(|error| DecodeError::json(place.clone(), &error))
        };
        let is_cut_off = matches!(&piece, Piece::Broken { error, .. } if error.is_eof());
        let (text, value): (&str, Result<Value, _>) = match piece {
            Piece::Json(json) => (json, parse(json.as_bytes())),
            Piece::Yaml(yaml) => (yaml.text(), yaml.to_json(&place).and_then(|json| parse(&json))),
            Piece::Broken { text, lines_before, error } => {
                (text, Err(DecodeError::json(place.clone(), &error).after(lines_before)))
            }
            Piece::Message(line) => {
                messages.push(line);
                continue;
            }
        };
        count += 1;

        let first_line = lines.of(text);
        let line = first_line + text.lines().position(has_more_than_marks).unwrap_or(0);
        let mut document = Document { place, text, value, is_cut_off, first_line, line };
        let list = document.value.as_mut().ok().filter(|list| list["kind"] == "List");
        match list.and_then(|list| list["items"].as_array_mut()).map(std::mem::take) {
            Some(items) => {
                let lines = document.entries("items", items.len());
                let items = items.into_iter().zip(lines).enumerate();
                found.extend(items.map(|(index, (item, line))| Document {
                    place: document.place.item("items", index),
                    value: Ok(item),
                    line,
                    ..document
                }));
            }
            None => found.push(document),
        }
    }
    (found, messages)
}

impl Document<'_> {
    /// Where it starts in this file.
    pub(crate) fn start(&self, file: &Path) -> Place {
        let mut comments = self.text.lines().take_while(|line| !has_more_than_marks(line));
        let source = comments.find_map(|line| line.strip_prefix("# Source: "));
        Place { source: source.map(|it| it.trim().into()), ..Place::new(file, self.line) }
    }

    /// The first line that has this text outside of a comment, or else the start.
    pub(crate) fn line_with(&self, part: &str) -> usize {
        let mut lines = (self.first_line..).zip(self.text.lines());
        let has = |line: &str| line.contains(part) && has_more_than_marks(line);
        lines.find(|(at, line)| *at >= self.line && has(line)).map_or(self.line, |(at, _)| at)
    }

    /// The lines of the `count` entries of the outermost list with this name. If they cannot be
    /// told apart, as in flow style or among several such lists, each gets the line of the list or
    /// of the document.
    pub(crate) fn entries(&self, name: &str, count: usize) -> Vec<usize> {
        #[derive(Deserialize)]
        struct List<'a> {
            #[serde(borrow)]
            items: Vec<&'a RawValue>,
        }
        if let Ok(List { items }) = serde_json::from_str(self.text)
            && name == "items"
        {
            let mut lines = Lines { rest: self.text, line: self.first_line };
            return items.iter().map(|item| lines.of(item.get())).collect();
        }

        let lines = (self.first_line..).zip(self.text.lines());
        let lines = lines.filter(|(_, line)| has_more_than_marks(line));
        let lines = lines.map(|(at, line)| (at, line.len() - line.trim_start().len(), line.trim()));
        let is_key = |line: &str| line.strip_prefix(name).is_some_and(|it| it.starts_with(':'));
        let keys = lines.clone().filter(|(.., line)| is_key(line));
        let outermost = keys.clone().map(|(_, indent, _)| indent).min();
        let keys = Vec::from_iter(keys.filter(|(_, indent, _)| Some(*indent) == outermost));
        let [(start, ..)] = keys[..] else { return vec![self.line; count] };
        let mut below = lines.skip_while(|(at, ..)| *at <= start).peekable();
        let depth = below.peek().map_or(0, |first| first.1);
        let own = below.filter(|it| it.1 <= depth);
        let found = own.take_while(|(_, indent, line)| *indent == depth && line.starts_with('-'));
        let found: Vec<usize> = found.map(|(at, ..)| at).collect();
        if found.len() == count { found } else { vec![start; count] }
    }

    /// Whether it is meant for Kubernetes, unlike the values of a chart or the files of other
    /// programs.
    pub(crate) fn is_manifest(&self) -> bool {
        let has = |name: &str| match &self.value {
            Ok(value) => !value[name].is_null(),
            Err(_) => {
                self.text.contains(&format!("{name}:")) || self.text.contains(&format!("{name}\""))
            }
        };
        has("apiVersion")
            || (has("kind") && (has("metadata") || has("spec") || self.is_cut_off))
            || (has("metadata") && has("spec"))
    }

    /// Whether a tool has to fill something in. Kustomize writes its variables as `$(NAME)`.
    pub(crate) fn is_template(&self) -> bool {
        has_variable(self.text) || self.text.contains(": $(")
    }

    /// A field such as `kind`, even if the document cannot be parsed.
    pub(crate) fn field(&self, name: &str) -> &str {
        if let Ok(value) = &self.value {
            return value[name].as_str().unwrap_or_default();
        }
        let mut lines = self.text.lines().filter_map(|line| {
            let quoted = line.trim_start_matches([' ', '{']).strip_prefix('"');
            quoted.unwrap_or(line).strip_prefix(name)?.trim_start_matches('"').strip_prefix(':')
        });
        let value = lines.next().and_then(|rest| rest.split_whitespace().next());
        value.unwrap_or_default().trim_matches(['"', '\'', ','])
    }

    pub(crate) fn group(&self) -> &str {
        super::group_of(self.field("apiVersion"))
    }
}

/// Whether a text has an expression of Helm, Jinja or ERB, or a variable of Flux or envsubst.
pub(crate) fn has_variable(text: &str) -> bool {
    ["{{", "${", "{% ", "{%-", "<%="].iter().any(|start| text.contains(start))
}
