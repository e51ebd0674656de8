//! The text of `quorate check`: a line for each thing, and a command for each problem.

use serde::Serialize;

use super::card::{Card, Depth};
use super::invocation::Invocation;
use super::screen::{Screen, Tone};
use crate::model::counted;
use crate::steps::{self, Label, Step};

/// One thing that has to be right.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Check {
    pub name: &'static str,
    pub state: CheckState,
    pub text: String,
    /// What helps, or shows more.
    pub command: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum CheckState {
    Good,
    Problem,
    /// Nobody can tell, or it does not matter here.
    Unknown,
}

/// A check, and what to do about it.
#[derive(Debug, Serialize)]
pub(crate) struct AdvisedCheck {
    #[serde(flatten)]
    pub(crate) check: Check,
    steps: Vec<Step>,
    /// It is no problem now, but would be one for a database that switches to Quorate.
    #[serde(skip)]
    is_obstacle: bool,
}

impl AdvisedCheck {
    pub(crate) fn good(name: &'static str, text: impl Into<String>) -> Self {
        Self::new(name, CheckState::Good, text.into())
    }

    pub(crate) fn unknown(name: &'static str, text: impl Into<String>) -> Self {
        Self::new(name, CheckState::Unknown, text.into())
    }

    /// `step` has the command that helps, or shows more.
    pub(crate) fn problem(name: &'static str, text: impl Into<String>, step: Step) -> Self {
        Self::new(name, CheckState::Problem, text.into()).then(step)
    }

    /// Something to do before a database can use Quorate.
    pub(crate) fn obstacle(name: &'static str, text: impl Into<String>, step: Step) -> Self {
        Self { is_obstacle: true, ..Self::unknown(name, text).then(step) }
    }

    pub(crate) fn then(mut self, step: Step) -> Self {
        self.steps.push(step);
        self
    }

    /// Points the commands at the checked cluster, and repeats the first one in `command`.
    pub(crate) fn connect(&mut self, invocation: &Invocation) {
        steps::connect(&mut self.steps, &invocation.connection());
        self.check.command = steps::lines(&self.steps).into_iter().next();
    }

    fn new(name: &'static str, state: CheckState, text: String) -> Self {
        Self {
            check: Check { name, state, text, command: None },
            steps: Vec::new(),
            is_obstacle: false,
        }
    }
}

pub(crate) fn advised_text(
    checks: &[AdvisedCheck],
    invocation: &Invocation,
    screen: &Screen,
) -> String {
    let has_obstacle = checks.iter().any(|advised| advised.is_obstacle);
    let checks = checks.iter().map(|AdvisedCheck { check, steps, .. }| {
        (check, card(check).fix(Label::Fix, steps, Depth::Commands, invocation))
    });
    render(&checks.collect::<Vec<_>>(), has_obstacle, screen)
}

fn card(check: &Check) -> Card {
    let (mark, tone) = match check.state {
        CheckState::Good => ("✓", Tone::Good),
        CheckState::Problem => ("✗", Tone::Danger),
        CheckState::Unknown => ("?", Tone::Faint),
    };
    Card::new(&format!("{mark} {}", check.name), tone, &check.text)
}

fn render(checks: &[(&Check, Card)], has_obstacle: bool, screen: &Screen) -> String {
    let count = |state: CheckState| checks.iter().filter(|(check, _)| check.state == state).count();
    let headline = match count(CheckState::Problem) {
        0 if has_obstacle => {
            "Found no problems, but not all databases can use Quorate as they are.".to_owned()
        }
        0 if count(CheckState::Unknown) > 0 => {
            "Found no problems, but could not check everything.".to_owned()
        }
        0 => "Found no problems.".to_owned(),
        problems => format!("Found {}.", counted(problems, "problem")),
    };
    let cards = checks.iter().map(|(_, card)| card.text(screen));
    screen.headline(&headline) + "\n" + &cards.collect::<String>()
}
