//! The text of `quorate fix`: what is wrong, the changes, and what the API server says about them.

use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::steps::sentence;
use crate::analysis::audit::{Finding, Operation};

/// For the text and the commands of a numbered step.
const INDENT: &str = "   ";

/// A change for a database.
#[derive(Clone, Copy)]
pub struct Fix<'a> {
    /// What the change repairs.
    pub finding: &'a Finding,
    pub patch: &'a [Operation],
    /// Whether the API server accepts the patch; none if it was not asked.
    pub is_accepted: Option<bool>,
    pub rejected: Option<&'a str>,
}

/// The changes for a database, the most important first.
pub fn fixes_text(
    database: &str,
    changes: &[Fix<'_>],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let several = match changes.len() {
        0 => return screen.wrap("", &format!("{database}: there is nothing to repair.")),
        1 => String::new(),
        count => {
            let text = format!("{database} has {count} problems, the worst first.");
            screen.paint(Tone::Headline, screen.wrap("", &text).trim_end()) + "\n\n"
        }
    };
    let changes = changes.iter().map(|change| change.text(invocation, screen));
    several + &changes.collect::<Vec<_>>().join("\n")
}

impl Fix<'_> {
    fn text(&self, invocation: &Invocation, screen: &Screen) -> String {
        let finding = self.finding;
        let severity = format!("{:?}", finding.severity);
        let group = finding.group.as_deref().unwrap_or_default();
        let mut text = screen.wrap("", &format!("{severity}: {group}: {}.", finding.text));
        text += &format!("\n{}", self.steps(invocation, screen));
        let tried = match (self.is_accepted, self.rejected) {
            (Some(true), _) => screen.paint(Tone::Good, "The API server accepts this change."),
            (_, Some(why)) => {
                let text = format!("The API server rejects this change: {why}");
                screen.paint(Tone::Danger, screen.wrap("", &text).trim_end())
            }
            _ => String::new(),
        };
        if !tried.is_empty() {
            text += &format!("\n{tried} Nothing was changed.\n");
        }
        text
    }

    /// What to do, each step with its commands. Several steps have numbers.
    fn steps(&self, invocation: &Invocation, screen: &Screen) -> String {
        let remedy = &self.finding.remedy;
        let mut commands = remedy.commands.clone();
        if let Some(first) = commands.first_mut().filter(|_| !self.patch.is_empty()) {
            *first = self.patch_command(first);
        }
        let mut commands = commands.iter().map(|command| invocation.complete(command));
        let steps: Vec<(&str, usize)> = remedy.steps().collect();
        let is_only = steps.len() == 1;
        let (mut text, indent) = match is_only {
            true => (String::new(), ""),
            false => ("To repair it:\n".to_owned(), INDENT),
        };
        let mut printed = 0;
        for ((step, end), number) in steps.into_iter().zip(1..) {
            text += &match is_only {
                true => screen.wrap("", &format!("To repair it: {step}.")),
                false => {
                    let step = screen.wrap(INDENT, &sentence(step));
                    format!("{number}. {}", step.trim_start())
                }
            };
            let own = commands.by_ref().take(end.saturating_sub(printed));
            own.for_each(|command| text += &format!("{indent}{command}\n"));
            printed = end;
        }
        text
    }

    /// The command with the patch that the API server has checked. It can have several lines, which
    /// a shell reads as one command.
    fn patch_command(&self, command: &str) -> String {
        let object = command.split(" --type ").next().unwrap_or(command);
        let object = object.replacen("kubectl edit", "kubectl patch", 1);
        let operations = self.patch.iter().filter_map(|one| serde_json::to_string(one).ok());
        let operations = operations.collect::<Vec<_>>().join(",\n  ").replace('\'', r"'\''");
        format!("{object} --type json --patch '[\n  {operations}\n]'")
    }
}
