//! Keeps text from the cluster from becoming code in a shell, a terminal or a URL.

use std::borrow::Cow;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// All but the unreserved characters of RFC 3986.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Escapes control characters, line breaks among them. The escapes are those of JSON, so a JSON
/// text keeps its meaning.
pub(crate) fn printable(text: &str) -> Cow<'_, str> {
    if !text.contains(is_control) {
        return Cow::Borrowed(text);
    }

    let escape = |c: char| format!("\\u{:04x}", u32::from(c));
    text.chars().map(|c| if is_control(c) { escape(c) } else { c.to_string() }).collect()
}

/// Also true of characters that change the direction of text, and of those that XML forbids.
fn is_control(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}')
}

/// With a capital letter, unless the text starts with a name.
pub(crate) fn capital(text: &str) -> String {
    let word = text.split(' ').next().unwrap_or_default().trim_end_matches('.');
    let is_name = word.contains(|c: char| "-./".contains(c) || c.is_ascii_digit())
        || word.contains(char::is_uppercase)
        || word == "kubectl";
    let mut letters = text.chars();
    match letters.next() {
        Some(first) if !is_name => format!("{}{}", first.to_uppercase(), letters.as_str()),
        _ => text.to_owned(),
    }
}

/// With a capital letter and a full stop. JSON at the end gets none, so that it can be copied.
pub(crate) fn sentence(text: &str) -> String {
    capital(text) + if text.is_empty() || text.ends_with(['.', ']', '}']) { "" } else { "." }
}

/// One word for a POSIX shell.
pub(crate) fn quote(argument: &str) -> String {
    let argument = printable(argument);

    // shlex also quotes `=` and `,`, which kubectl's selectors are full of.
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=:,@%+".contains(c);
    if argument.starts_with(|c| c != '=') && argument.chars().all(is_plain) {
        return argument.into_owned();
    }

    // Only NUL cannot be quoted, and it is escaped by now.
    shlex::try_quote(&argument).map_or_else(|_| "''".to_owned(), Cow::into_owned)
}

/// One segment of the path of a URL.
pub(crate) fn url_segment(name: &str) -> String {
    match name {
        "." | ".." => name.replace('.', "%2E"),
        _ => utf8_percent_encode(name, ENCODED).to_string(),
    }
}
