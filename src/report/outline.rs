//! The short form of advice: a line for each move or change, and what else a user has to expect.

use serde::Serialize;

use super::screen::Screen;
use super::steps::{StepsText, sentence};
use crate::model::counted;
use crate::steps::{Action, Brief, Closing, Step};

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Outline {
    pub lines: Vec<String>,
    pub notes: Vec<String>,
}

impl Outline {
    /// None if the steps are no longer than their outline, such as a single command.
    pub(super) fn of(steps: &[Step]) -> Option<Self> {
        steps.iter().any(|step| step.brief != Brief::Text).then(|| Self::of_all(steps))
    }

    pub(super) fn of_all(steps: &[Step]) -> Self {
        let mut outline = Self::default();
        for step in steps {
            match &step.brief {
                Brief::Text if restarts_members(step) => {
                    let text = sentence(&step.text);
                    outline.lines.push(format!("{text} The members restart, one at a time."));
                }
                Brief::Text => outline.lines.push(sentence(&step.text)),
                Brief::Move(line) => outline.lines.push(format!("{line}.")),
                Brief::Note(note) if outline.notes.iter().all(|known| known != note) => {
                    outline.notes.push((*note).to_owned());
                }
                Brief::Note(_) | Brief::Omitted => {}
            }
        }
        outline.notes.extend(closed_nodes(steps));
        outline
    }

    /// The first lines, with numbers.
    pub(super) fn list(&self, most: usize, indent: &str, screen: &Screen) -> String {
        let lines = self.lines.iter().take(most).zip(1..).map(|(line, number)| {
            let prefix = format!("{indent}{number}. ");
            prefix.clone() + screen.wrap(&" ".repeat(prefix.len()), line).trim_start()
        });
        lines.collect()
    }

    pub(super) fn notes_text(&self, indent: &str, screen: &Screen) -> String {
        self.notes.iter().map(|note| screen.wrap(indent, note)).collect()
    }
}

impl StepsText<'_> {
    /// What repairs a problem, without commands if there are many.
    pub(super) fn outline(&self, steps: &[Step]) -> String {
        let Self { screen, indent, .. } = *self;
        let Some(outline) = Outline::of(steps) else { return self.remedy(steps) };
        let list = outline.list(usize::MAX, indent, screen);
        format!("{indent}To repair it:\n{list}{}", outline.notes_text(indent, screen))
    }
}

fn restarts_members(step: &Step) -> bool {
    matches!(&step.action, Action::Patch { restarts, .. } if !restarts.is_empty())
}

/// The most nodes that take no new pods at the same time.
fn closed_nodes(steps: &[Step]) -> Option<String> {
    let closings = steps.iter().filter_map(|step| match &step.action {
        Action::Taint { nodes, remove: false, closing } => Some((nodes.len(), *closing)),
        _ => None,
    });
    let (most, closing) = closings.max_by_key(|(nodes, _)| *nodes)?;
    let verb = if closing == Closing::Cordon { "cordons" } else { "taints" };
    Some(format!("A move {verb} up to {} until the new pod has a node.", counted(most, "node")))
}
