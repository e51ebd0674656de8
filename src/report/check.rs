//! The text of `quorate check`: a line for each thing, and a command for each problem.

use serde::Serialize;

use super::screen::{Screen, Tone};
use crate::model::counted;

/// One thing that has to be right.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Check {
    pub name: &'static str,
    pub state: CheckState,
    pub text: String,
    /// What helps, or shows more.
    pub command: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum CheckState {
    Good,
    Problem,
    /// Nobody can tell, or it does not matter here.
    Unknown,
}

pub fn check_text(checks: &[Check], screen: &Screen) -> String {
    let count = |state: CheckState| checks.iter().filter(|check| check.state == state).count();
    let headline = match count(CheckState::Problem) {
        0 if count(CheckState::Unknown) > 0 => {
            "Found no problems, but could not check everything.".to_owned()
        }
        0 => "Found no problems.".to_owned(),
        problems => format!("Found {}.", counted(problems, "problem")),
    };
    let mut text = screen.paint(Tone::Headline, &headline) + "\n\n";
    for check in checks {
        let (mark, tone) = match check.state {
            CheckState::Good => ("✓", Tone::Good),
            CheckState::Problem => ("✗", Tone::Danger),
            CheckState::Unknown => ("?", Tone::Faint),
        };
        let line = screen.wrap("", &format!("{mark} {}: {}", check.name, check.text));
        text += &line.replacen(mark, &screen.paint(tone, mark), 1);
        check.command.iter().for_each(|command| text += &format!("  {command}\n"));
    }
    text
}
