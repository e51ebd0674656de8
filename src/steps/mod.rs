//! Advice as values: typed steps, and the commands that carry them out.
//!
//! `analysis/replay/` replays the [`Action`] of each step before anybody sees it.

mod block;
mod command;
mod constructors;
mod text;

use std::time::Duration;

use itertools::Itertools;
use serde::Serialize;
use serde_json::Value;

pub(crate) use self::block::{command_lines, guard, hint_lines, in_one_block};
pub(crate) use self::command::{Command, Permission};
pub(crate) use self::constructors::WAIT_MAX;
pub(crate) use self::text::{capital, printable, quote, sentence, url_segment};
use crate::model::Str;

/// A little longer than the printed commands wait. A member may have to copy its data in this time.
const TIME_MAX: Duration = Duration::from_secs(61 * 60);

/// One thing to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Step {
    #[serde(flatten)]
    pub action: Action,
    /// What to do, as a sentence without its capital letter and its full stop.
    pub text: String,
    /// Each command runs only if the one before it has succeeded.
    pub commands: Vec<Command>,
    /// What takes the step back if a later command fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub undo: Option<Command>,
    /// Why a person has to agree to the step, such as `primary`.
    #[serde(rename = "needsPerson", skip_serializing_if = "Vec::is_empty")]
    pub(crate) needs_person: Vec<&'static str>,
    /// The page of the database's manual that has the steps which stay with the person.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) manual: Option<Str>,
    /// The first command evicts the pod. `plan --apply` does that itself.
    #[serde(skip)]
    pub(crate) starts_with_eviction: bool,
    /// The sentences of `text`, each with the label under which a screen shows it.
    #[serde(skip)]
    pub(crate) parts: Vec<(Label, String)>,
    #[serde(skip)]
    pub(crate) brief: Brief,
    /// Why Argo CD or Flux would undo the step, and what to do about that.
    #[serde(skip)]
    pub(crate) revert: Option<String>,
    /// When `plan --apply` gives up.
    #[serde(skip)]
    pub(crate) time_limit: Duration,
}

/// What a line of a finding is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum Label {
    /// The databases, if the title does not name them.
    For,
    Cause,
    Impact,
    /// A file and a line.
    In,
    Fix,
    /// The JSON to which the fix sets a field.
    Value,
    /// What the fix costs or destroys.
    Risk,
    /// Commands that change the cluster.
    Run,
    /// Another fix.
    Or,
    /// A command that only reads.
    More,
}

/// What the short form of advice, which has no commands, shows for a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Brief {
    /// The text of the step.
    Text,
    /// A line that stands for all steps of the move of a pod.
    Move { line: String, pod: Str, stakes: Stakes },
    /// Nothing, because the step only checks, waits or prepares.
    Omitted,
}

/// What a move puts at stake. The greater value is the worse one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Stakes {
    pub may_lose_data: bool,
    pub needs_new_volume: bool,
    pub is_manual: bool,
}

/// What a step does to the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "camelCase")]
#[non_exhaustive]
pub enum Action {
    /// A pod leaves through the Eviction API, and its controller creates it again.
    Evict {
        namespace: Str,
        pod: Str,
        /// The node that the new pod is expected on.
        to: Option<Str>,
    },
    /// An object is created or changed.
    Patch {
        /// The uids of the pods that restart because of it, one at a time.
        #[serde(skip)]
        restarts: Vec<Str>,
        /// What changes in the spec of these pods, as a JSON Merge Patch, if it is known.
        #[serde(skip)]
        spec: Option<Value>,
    },
    /// New pods are kept off nodes by a cordon or a taint, or are allowed there again.
    Taint {
        nodes: Vec<Str>,
        remove: bool,
        #[serde(skip)]
        closing: Closing,
    },
    /// Nothing happens until a condition holds.
    Wait {
        /// The uids of the pods whose successors are ready afterwards.
        #[serde(skip)]
        ready: Vec<Str>,
    },
    /// A member gives up its volumes, and copies the data from the other members.
    ReplaceVolume { namespace: Str, pod: Str, to: Option<Str> },
    /// A program runs in a pod.
    Exec,
    /// The commands only show something.
    Inspect,
    /// A person has to decide or act. Later steps wait for that.
    Manual {
        /// What the person may use for it. These are printed as comments.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        hints: Vec<Command>,
    },
}

/// How new pods are kept off a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Closing {
    Cordon,
    /// Quorate's own taint, to which no operator reacts, with its key.
    Taint(Str),
}

impl Step {
    pub(crate) fn new(action: Action, text: impl Into<String>) -> Self {
        let text = text.into();
        Self {
            action,
            parts: vec![(Label::Fix, text.clone())],
            text,
            commands: Vec::new(),
            undo: None,
            needs_person: Vec::new(),
            manual: None,
            starts_with_eviction: false,
            brief: Brief::Text,
            revert: None,
            time_limit: TIME_MAX,
        }
    }

    pub(crate) fn with(mut self, commands: impl IntoIterator<Item = Command>) -> Self {
        self.commands.extend(commands);
        self
    }

    /// Adds whole sentences. What has been said before stays as it is.
    pub(crate) fn adding(
        mut self,
        label: Label,
        sentences: impl IntoIterator<Item = impl ToString>,
    ) -> Self {
        for sentence in sentences.into_iter().map(|it| it.to_string()) {
            let opening = match label {
                Label::Or => "or ",
                Label::Value => "the value is ",
                _ => "",
            };
            self.text = format!("{}. {}", self.text, capital(&format!("{opening}{sentence}")));
            self.parts.push((label, sentence));
        }
        self
    }

    /// The same action and commands, with the words of another step.
    pub(crate) fn worded_as(self, Self { text, parts, .. }: Self) -> Self {
        Self { text, parts, ..self }
    }

    pub(crate) fn worded(self, text: impl Into<String>) -> Self {
        self.worded_as(Self::manual(text))
    }

    pub(crate) fn briefly(self, brief: Brief) -> Self {
        Self { brief, ..self }
    }

    pub(crate) fn within(self, time_limit: Duration) -> Self {
        Self { time_limit, ..self }
    }

    pub(crate) fn is_move(&self) -> bool {
        matches!(self.brief, Brief::Move { .. })
    }

    pub(crate) fn is_manual(&self) -> bool {
        matches!(self.action, Action::Manual { .. })
    }
}

/// Points all commands at one cluster. `flags` are `--context` and `--kubeconfig` with values.
pub(crate) fn connect(steps: &mut [Step], flags: &[String]) {
    for step in steps {
        let hints = match &mut step.action {
            Action::Manual { hints } => hints.as_mut_slice(),
            _ => &mut [],
        };
        for command in step.commands.iter_mut().chain(&mut step.undo).chain(hints) {
            command.connect(flags);
        }
    }
}

/// Leaves steps to a person, who gets their commands as hints.
pub(crate) fn by_hand(text: impl Into<String>, steps: &[Step]) -> Step {
    let commands = |step: &Step| match &step.action {
        Action::Manual { hints } => hints.clone(),
        _ => step.commands.clone(),
    };
    let hints = steps.iter().flat_map(commands).collect();
    let undo = steps.iter().find_map(|step| step.undo.clone());
    let revert = steps.iter().find_map(|step| step.revert.clone());
    Step { undo, revert, ..Step::new(Action::Manual { hints }, text) }
}

/// The same, with the words of the first step.
pub(crate) fn all_by_hand(steps: &[Step]) -> Step {
    steps.iter().take(1).cloned().fold(by_hand("", steps), Step::worded_as)
}

/// The same steps without the commands that change anything, for objects that may not be what runs.
pub(crate) fn without_changes(steps: &[Step]) -> Vec<Step> {
    let without = |step: &Step| match step.action {
        Action::Inspect => step.clone(),
        _ => Step::manual("").worded_as(step.clone()).briefly(step.brief.clone()),
    };
    steps.iter().map(without).collect()
}

/// The commands of all steps, one line each.
pub(crate) fn lines(steps: &[Step]) -> Vec<String> {
    steps.iter().flat_map(|step| &step.commands).map(Command::to_string).collect()
}

/// All steps in one sentence.
pub(crate) fn summary(steps: &[Step]) -> String {
    steps.iter().map(|step| step.text.as_str()).join("; then ")
}
