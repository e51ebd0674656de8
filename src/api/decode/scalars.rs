//! Plain YAML values that are texts for Kubernetes, but numbers or switches for our parser. kubectl
//! prints them without quotes: the Git hash `12e4567`, for example.

use std::borrow::Cow;

use serde_saphyr::granit_parser::{Event, Parser, ScalarStyle};

const SWITCHES: [&str; 6] = ["true", "false", "yes", "no", "on", "off"];

/// The document with quotes around these values. Lines keep their numbers.
pub(super) fn with_quoted_texts(document: &str) -> Cow<'_, str> {
    // Most documents have none, and need not be parsed twice.
    let mut words = document.split(|c: char| c.is_ascii_whitespace() || ",[]{}".contains(c));
    if !words.any(is_misread) {
        return Cow::Borrowed(document);
    }

    let mut quoted = String::with_capacity(document.len());
    let mut copied = 0;
    for (event, span) in Parser::new_from_str(document).map_while(Result::ok) {
        if let Event::Scalar(value, ScalarStyle::Plain, _, None) = event
            && is_misread(&value)
            && let Some(range) = span.byte_range()
            && document.get(range.clone()) == Some(&*value)
            && let Some(before) = document.get(copied..range.start)
        {
            quoted.extend([before, "\"", &value, "\""]);
            copied = range.end;
        }
    }
    Cow::Owned(quoted + &document[copied..])
}

fn is_misread(word: &str) -> bool {
    if word.trim_start_matches(['+', '-']).starts_with(|c: char| c.is_ascii_digit()) {
        return word.parse().is_ok_and(f64::is_infinite);
    }

    // Kubernetes knows `on`, `On` and `ON`, but not `oN`.
    SWITCHES.iter().any(|switch| switch.eq_ignore_ascii_case(word))
        && word.bytes().skip(1).any(|byte| byte.is_ascii_uppercase())
        && word.bytes().any(|byte| byte.is_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_plain_values_that_kubernetes_takes_for_text_are_quoted() {
        let text = "é: 12e4567\nb: [oN, On, ON, 1e3]\nc: |\n  12e4567\nd: a tRUE story\n";
        let expected =
            "é: \"12e4567\"\nb: [\"oN\", On, ON, 1e3]\nc: |\n  12e4567\nd: a tRUE story\n";
        assert_eq!(with_quoted_texts(text), expected);
    }
}
