//! Makes text from outside safe for messages: short, on one line, and without control characters.

/// The maximum number of characters. Names are shorter.
const CHARS_MAX: usize = 200;

/// The text for a message. Characters that would move the cursor, change colours or the reading
/// direction are escaped, and a long text is cut off.
pub(crate) fn plain(text: &str) -> String {
    let mut plain = String::new();
    for (position, c) in text.chars().enumerate() {
        if position == CHARS_MAX {
            plain.push('…');
            break;
        }
        match c {
            '"' | '\'' | '\\' => plain.push(c),
            _ => plain.extend(c.escape_debug()),
        }
    }
    plain
}

/// The same in quotes, with escaped quotes inside.
pub(crate) fn quoted(text: &str) -> String {
    match text.char_indices().nth(CHARS_MAX) {
        Some((end, _)) => format!("{:?}…", text.get(..end).unwrap_or_default()),
        None => format!("{text:?}"),
    }
}

/// A URL without its user, its password and its parameters, of which only the Git revision stays.
pub(crate) fn without_credentials(url: &str) -> String {
    let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at + "://".len()));
    let (address, query) = rest.split_once('?').unwrap_or((rest, ""));
    let address =
        if scheme.is_empty() { address } else { address.rsplit('@').next().unwrap_or("") };
    let revision = query.split('&').find(|it| it.starts_with("ref=") || it.starts_with("version="));
    format!("{scheme}{address}{}", revision.map(|it| format!("?{it}")).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped() {
        let check = |text: &str, expected_plain: &str, expected_quoted: &str| {
            assert_eq!(plain(text), expected_plain);
            assert_eq!(quoted(text), expected_quoted);
        };
        check("db/orders-0", "db/orders-0", "\"db/orders-0\"");
        check("naïve", "naïve", "\"naïve\"");
        check("\u{1b}[31m\n", "\\u{1b}[31m\\n", "\"\\u{1b}[31m\\n\"");
        check("\u{202e}x", "\\u{202e}x", "\"\\u{202e}x\"");
        check("a\"b\\", "a\"b\\", "\"a\\\"b\\\\\"");
        let long = "ä".repeat(201);
        let cut = "ä".repeat(200);
        check(&cut, &cut, &format!("\"{cut}\""));
        check(&long, &format!("{cut}…"), &format!("\"{cut}\"…"));
    }
}
