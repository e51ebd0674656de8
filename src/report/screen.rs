//! The terminal: its width, and whether it shows colours.

use anstyle::{AnsiColor, Effects, Reset, Style};
use itertools::Itertools;
use textwrap::{Options, WordSplitter};

use crate::steps::printable;

/// The width of text that does not go to a terminal.
pub(crate) const COLUMNS: usize = 80;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Screen {
    pub columns: usize,
    pub is_colored: bool,
}

/// What a colour means. Text says the same without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tone {
    Headline,
    Danger,
    Warning,
    Good,
    Faint,
}

impl Default for Screen {
    fn default() -> Self {
        Self { columns: COLUMNS, is_colored: false }
    }
}

impl Tone {
    const ALL: [Self; 5] = [Self::Headline, Self::Danger, Self::Warning, Self::Good, Self::Faint];

    fn style(self) -> Style {
        let color = |color: AnsiColor| Style::new().fg_color(Some(color.into()));
        match self {
            Self::Headline => Style::new().bold(),
            Self::Danger => color(AnsiColor::Red),
            Self::Warning => color(AnsiColor::Yellow),
            Self::Good => color(AnsiColor::Green),
            Self::Faint => Style::new().effects(Effects::DIMMED),
        }
    }
}

impl Screen {
    /// Colours one or more lines, and escapes the control characters within them.
    pub(crate) fn paint(&self, tone: Tone, text: &str) -> String {
        let style = if self.is_colored { tone.style() } else { Style::new() };
        format!("{style}{}{style:#}", printable_lines(text))
    }

    /// The first sentence of an answer.
    pub(crate) fn headline(&self, text: &str) -> String {
        self.paint(Tone::Headline, self.wrap("", text).trim_end()) + "\n"
    }

    /// A sentence about an outage.
    pub(crate) fn alarm(&self, text: &str) -> String {
        self.paint(Tone::Danger, self.wrap("", text).trim_end()) + "\n"
    }

    pub(crate) fn paragraphs(&self, texts: &[String]) -> String {
        texts.iter().map(|text| self.wrap("", text)).collect()
    }

    /// The last guard of all output: escapes each control character except line breaks and the
    /// colours of [`Self::paint`].
    pub(crate) fn guard(&self, output: &str) -> String {
        if !self.is_colored {
            return printable_lines(output);
        }

        let mut codes = Tone::ALL.map(|tone| tone.style().to_string()).to_vec();
        codes.push(Reset.to_string());

        let mut guarded = String::new();
        let mut done = 0;
        for (start, _) in output.match_indices('\u{1b}') {
            if let Some(code) = codes.iter().find(|code| output[start..].starts_with(*code)) {
                guarded += &printable_lines(&output[done..start]);
                guarded += code;
                done = start + code.len();
            }
        }
        guarded + &printable_lines(&output[done..])
    }

    /// Breaks a text into lines that fit, and ends it with a line break. Words stay whole, so that
    /// field paths can be copied. Control characters and line breaks in the text are escaped.
    pub(crate) fn wrap(&self, indent: &str, text: &str) -> String {
        let options = Options::new(self.columns)
            .initial_indent(indent)
            .subsequent_indent(indent)
            .word_splitter(WordSplitter::NoHyphenation)
            .break_words(false);
        textwrap::fill(&printable(text), options) + "\n"
    }
}

fn printable_lines(text: &str) -> String {
    text.split('\n').map(printable).join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lines_break_between_words() {
        let screen = Screen { columns: 20, is_colored: false };
        let text = screen.wrap("  ", "set spec.topologySpreadConstraints in the Cluster");
        assert_eq!(text, "  set\n  spec.topologySpreadConstraints\n  in the Cluster\n");
    }

    #[test]
    fn only_own_colours_pass_the_guard() {
        let colored = Screen { is_colored: true, ..Screen::default() };
        let output = colored.paint(Tone::Good, "a\u{1b}[31m") + "\u{1b}[2J\r\n";
        assert_eq!(colored.guard(&output), "\u{1b}[32ma\\u001b[31m\u{1b}[0m\\u001b[2J\\u000d\n");
    }

    #[test]
    fn only_a_terminal_gets_colours() {
        let colored = Screen { is_colored: true, ..Screen::default() };
        assert_eq!(colored.paint(Tone::Danger, "x"), "\u{1b}[31mx\u{1b}[0m");
        assert_eq!(Screen::default().paint(Tone::Danger, "x"), "x");
    }
}
