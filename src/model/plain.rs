//! Makes text from outside safe for messages: short, on one line, and without control characters.

/// The maximum number of characters. Names are shorter.
const CHARS_MAX: usize = 200;

/// How many lines up to that of an error are searched for its cause.
const NEAR_LINES: usize = 4;

/// What is wrong with a YAML document, on one line.
pub(crate) fn yaml_problem(error: &serde_saphyr::Error) -> String {
    let error = error.without_snippet();
    let text = error.render_with_formatter(&serde_saphyr::UserMessageFormatter);
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    plain(&lines.join(" "))
}

/// The same, with a note if an invisible character in `text` is the likely cause.
pub(crate) fn yaml_problem_in(text: &str, error: &serde_saphyr::Error) -> String {
    let line = error.location().and_then(|location| usize::try_from(location.line()).ok());
    yaml_problem(error) + &line.and_then(|line| odd_space_note(text, line, 0)).unwrap_or_default()
}

/// Names a character that only looks like a space, near the `line` of an error: a parser often
/// fails a line or two after it. `lines_before` is the number of lines of the file before `text`.
pub(crate) fn odd_space_note(text: &str, line: usize, lines_before: usize) -> Option<String> {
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
