//! Prints steps: what to do, and then the commands as one list that stops at the first failure.

use super::invocation::Invocation;
use super::screen::Screen;
use crate::steps::{Command, Step, command_lines, hint_lines, in_one_block};

/// Prints steps for one screen and one cluster.
#[derive(Clone, Copy)]
pub(super) struct StepsText<'a> {
    pub invocation: &'a Invocation,
    pub screen: &'a Screen,
    pub indent: &'a str,
}

impl StepsText<'_> {
    /// What repairs a problem. Several steps have numbers.
    pub(super) fn remedy(&self, steps: &[Step]) -> String {
        match steps {
            [] => String::new(),
            [only] => {
                let text = format!("To repair it: {}.", only.text);
                self.screen.wrap(self.indent, &text) + &self.commands(steps)
            }
            _ => format!("{}To repair it:\n{}", self.indent, self.numbered(steps)),
        }
    }

    /// Numbered sentences with their commands. A manual step ends a list of commands.
    pub(super) fn numbered(&self, steps: &[Step]) -> String {
        let inner = format!("{}   ", self.indent);
        let mut numbers = 1..;
        let mut text = String::new();

        for run in steps.chunk_by(in_one_block) {
            for (step, number) in run.iter().zip(&mut numbers) {
                let prefix = format!("{}{number}. ", self.indent);
                let wrapped = self.screen.wrap(&" ".repeat(prefix.len()), &sentence(&step.text));
                text += &format!("{prefix}{}", wrapped.trim_start());
            }
            text += &StepsText { indent: &inner, ..*self }.commands(run);
        }
        text
    }

    /// The commands alone, one on each line. If one fails, the shell skips the rest and takes back
    /// what would be left behind.
    pub(super) fn commands(&self, steps: &[Step]) -> String {
        let indent = self.indent;
        let line = |command: &Command| self.invocation.line(command);
        let hints = steps.iter().flat_map(|step| hint_lines(step, line));
        let lines = command_lines(steps, line).into_iter();
        let lines = lines.chain(hints.map(|hint| format!("# {hint}")));
        lines.map(|line| format!("{indent}{line}\n")).collect()
    }
}

/// With a capital letter and a full stop. JSON at the end gets none, so that it can be copied, and
/// the names of pods stay as they are.
pub(crate) fn sentence(text: &str) -> String {
    let stop = if text.ends_with(']') { "" } else { "." };
    let word = text.split(' ').next().unwrap_or_default();
    let is_name = word.contains(['-', '.']) || word.contains(|c: char| c.is_ascii_digit());
    let mut letters = text.chars();
    match letters.next() {
        Some(first) if !is_name => format!("{}{}{stop}", first.to_uppercase(), letters.as_str()),
        Some(_) => format!("{text}{stop}"),
        None => String::new(),
    }
}
