//! The advice of a finding.

use serde::Serialize;

use super::field_change::FieldChange;
use crate::model::Str;
use crate::steps::{self, Step};

/// What to do about a finding.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Remedy {
    /// What to do, in a sentence.
    pub text: String,
    /// Commands that do it, one line each, with the names of this cluster.
    pub commands: Vec<String>,
    /// What to do, one step after the other. `text` and `commands` are made of these.
    pub steps: Vec<Step>,
    /// The object to change, by kind and name.
    pub resource: Option<String>,
    /// The path of the field to change in that object.
    pub field: Option<Str>,
    /// The number of commands before the second step, before the third one, and so on.
    #[serde(skip)]
    pub starts: Vec<usize>,
    /// The new values, if they are known. `quorate fix` makes a patch of them.
    #[serde(skip)]
    pub change: Option<FieldChange>,
}

impl Remedy {
    /// The same remedy with other steps.
    pub(crate) fn with_steps(self, steps: Vec<Step>) -> Self {
        let starts = (1..steps.len())
            .map(|before| steps[..before].iter().map(|step| step.commands.len()).sum())
            .collect();
        Self { text: steps::summary(&steps), commands: steps::lines(&steps), starts, steps, ..self }
    }

    /// Points all commands at one cluster.
    pub(crate) fn connect(&mut self, flags: &[String]) {
        steps::connect(&mut self.steps, flags);
        self.commands = steps::lines(&self.steps);
    }
}

impl From<Vec<Step>> for Remedy {
    fn from(steps: Vec<Step>) -> Self {
        Self::default().with_steps(steps)
    }
}

impl From<Step> for Remedy {
    fn from(step: Step) -> Self {
        vec![step].into()
    }
}

impl From<String> for Remedy {
    /// Advice that is only a sentence.
    fn from(text: String) -> Self {
        Step::manual(text).into()
    }
}
