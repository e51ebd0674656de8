//! The text of `quorate fix`: what is wrong, the changes, and what the API server says about them.

use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use super::steps::StepsText;
use crate::analysis::audit::{Finding, Operation};
use crate::steps::{Action, by_hand};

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
        let mut steps = finding.remedy.clone().with_patch(self.patch).steps;
        let patch = steps
            .iter()
            .rposition(|step| step.is_manual() || matches!(step.action, Action::Patch { .. }));
        if let Some(patch) = patch.filter(|_| self.rejected.is_some()) {
            let refused = steps.split_off(patch);
            steps.push(by_hand(format!("{} (rejected, see below)", refused[0].text), &refused));
        }
        text += &format!("\n{}", StepsText { invocation, screen, indent: "" }.remedy(&steps));
        let tried = match (self.is_accepted, self.rejected) {
            (Some(true), _) => screen.paint(Tone::Good, "The API server accepts this change."),
            (_, Some(why)) => {
                let text = format!(
                    "The API server rejects this change of the {}: {}.",
                    finding.remedy.resource.as_deref().unwrap_or("object"),
                    why.trim_end_matches('.')
                );
                screen.paint(Tone::Danger, screen.wrap("", &text).trim_end())
            }
            _ => String::new(),
        };
        if !tried.is_empty() {
            text += &format!("\n{tried} Nothing was changed.\n");
        }
        text
    }
}
