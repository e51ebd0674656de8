//! The text of `quorate fix`: what is wrong, the changes, and what the API server says about them.

use super::invocation::Invocation;
use super::places::places_text;
use super::screen::{Screen, Tone};
use super::steps::StepsText;
use crate::analysis::audit::{Finding, Operation};
use crate::steps::{Action, Brief, Step, by_hand};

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

/// The changes for a database, the most important first, with all their commands.
pub fn fixes_text(
    database: &str,
    changes: &[Fix<'_>],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let printer = StepsText { invocation, screen, indent: "" };
    changes_text(database, changes, screen, |steps| printer.remedy(steps))
}

/// The same with a line for each move, and how to go on. `scope` has the arguments that select the
/// database.
pub(crate) fn fixes_outline(
    database: &str,
    scope: &[&str],
    changes: &[Fix<'_>],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let printer = StepsText { invocation, screen, indent: "" };
    let mut text = changes_text(database, changes, screen, |steps| printer.outline(steps));

    let mut steps = changes.iter().flat_map(|change| &change.finding.remedy.steps);
    let command = |name, flags: &[&str]| invocation.command([&[name], scope, flags].concat());
    if steps.clone().any(|step| step.brief != Brief::Text) {
        let fix = command("fix", &["--commands"]);
        text += &format!("\nTo get each step with its commands:\n  {fix}\n");
    }
    if steps.any(|step| matches!(step.action, Action::Evict { .. } | Action::ReplaceVolume { .. }))
    {
        let plan = command("plan", &[]);
        text +=
            &format!("To get a plan of moves, which Quorate can make with --apply:\n  {plan}\n");
    }
    text
}

fn changes_text(
    database: &str,
    changes: &[Fix<'_>],
    screen: &Screen,
    remedy: impl Fn(&[Step]) -> String,
) -> String {
    let several = match changes.len() {
        0 => return screen.wrap("", &format!("{database}: there is nothing to repair.")),
        1 => String::new(),
        count => {
            let text = format!("{database} has {count} problems, the worst first.");
            screen.paint(Tone::Headline, screen.wrap("", &text).trim_end()) + "\n\n"
        }
    };
    let changes = changes.iter().map(|change| change.text(screen, &remedy));
    several + &changes.collect::<Vec<_>>().join("\n")
}

impl Fix<'_> {
    fn text(&self, screen: &Screen, remedy: impl Fn(&[Step]) -> String) -> String {
        let finding = self.finding;
        let severity = format!("{:?}", finding.severity);
        let group = finding.group.as_deref().unwrap_or_default();
        let mut text = screen.wrap("", &format!("{severity}: {group}: {}.", finding.text));
        text += &places_text(finding, usize::MAX);
        let mut steps = finding.remedy.clone().with_patch(self.patch).steps;
        let patch = steps
            .iter()
            .rposition(|step| step.is_manual() || matches!(step.action, Action::Patch { .. }));
        if let Some(patch) = patch.filter(|_| self.rejected.is_some()) {
            let refused = steps.split_off(patch);
            steps.push(by_hand(format!("{} (rejected, see below)", refused[0].text), &refused));
        }
        text += &format!("\n{}", remedy(&steps));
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
