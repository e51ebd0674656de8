//! Says why a text is no YAML, without quoting it. The parser takes a password that starts with `!`
//! for a tag, and a line of a badly indented key file for a field.

use serde_saphyr::{Error, MessageFormatter, UserMessageFormatter};

use super::plain;

/// How many lines up to that of an error are searched for its cause.
const NEAR_LINES: usize = 4;

/// Why a document is not valid YAML.
pub(crate) struct YamlProblem {
    pub line: usize,
    pub column: usize,
    pub cause: String,
}

impl YamlProblem {
    /// `lines_before` is the number of lines of the file before `text`.
    pub(crate) fn new(error: &Error, text: &str, lines_before: usize) -> Self {
        let number = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        let location = error.location();
        let line = location.map_or(1, |location| number(location.line()));
        let column = location.map_or(1, |location| number(location.column()));
        let cause = cause(error) + &odd_space_note(text, line, lines_before).unwrap_or_default();
        Self { line: line.saturating_add(lines_before), column, cause }
    }
}

/// What is wrong with a file of one document, on one line.
pub(crate) fn yaml_problem_in(text: &str, error: &Error) -> String {
    let YamlProblem { line, column, cause } = YamlProblem::new(error, text, 0);
    format!("line {line}, column {column}: {cause}")
}

/// The library's message is used only for the errors that have no part of the text.
fn cause(error: &Error) -> String {
    match error {
        Error::WithSnippet { error, .. } | Error::AliasError { error, .. } => cause(error),
        Error::DuplicateMappingKey { .. } => "duplicate key".to_owned(),
        Error::NonFiniteFloat { .. } => "expected a finite number".to_owned(),
        Error::ExternalMessage { .. }
        | Error::AliasExpansionLimitExceeded { .. }
        | Error::AliasReplayLimitExceeded { .. }
        | Error::AliasReplayStackDepthExceeded { .. }
        | Error::BinaryNotUtf8 { .. }
        | Error::Budget { .. }
        | Error::Eof { .. }
        | Error::FoldedBlockScalarMustIndentContent { .. }
        | Error::InvalidBinaryBase64 { .. }
        | Error::InvalidScalar { .. }
        | Error::MergeValueNotMapOrSeqOfMaps { .. }
        | Error::MultipleDocuments { .. }
        | Error::NullIntoString { .. }
        | Error::RecursiveReferencesRequireWeakTypes { .. }
        | Error::TaggedScalarCannotDeserializeIntoString { .. }
        | Error::Unexpected { .. }
        | Error::UnknownAnchor { .. } => plain(&UserMessageFormatter.format_message(error)),
        _ => "this value or its tag is not allowed here".to_owned(),
    }
}

/// Names a character that only looks like a space, near the `line` of an error: a parser often
/// fails a line or two after it. `lines_before` is the number of lines of the file before `text`.
fn odd_space_note(text: &str, line: usize, lines_before: usize) -> Option<String> {
    let near = text.lines().zip(1_usize..).take(line).skip(line.saturating_sub(NEAR_LINES));
    let (c, number) = near
        .filter_map(|(text, number)| {
            let code = text.split('#').next().unwrap_or_default();
            Some((code.chars().find(|c| is_odd_space(*c))?, number))
        })
        .last()?;
    let name = if c == '\u{a0}' { "a no-break space" } else { "an invisible character" };
    let number = number + lines_before;
    Some(format!("; line {number} has {name} (U+{:04X}), which is no space in YAML", u32::from(c)))
}

fn is_odd_space(c: char) -> bool {
    (c.is_whitespace() && !c.is_ascii()) || matches!(c, '\u{200b}'..='\u{200d}' | '\u{2060}')
}
