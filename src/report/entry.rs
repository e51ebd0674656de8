//! One thing that a screen has to say: a finding, an obstacle or a waiting pod.

use super::card::{Card, Depth};
use super::invocation::Invocation;
use crate::analysis::audit::{Finding, FindingKind, Severity};
use crate::analysis::gist::{Gist, Subject};
use crate::analysis::words::{Names, database};
use crate::model::Place;
use crate::steps::{Action, Command, Label, Step};

#[derive(Clone)]
pub(super) struct Entry {
    /// Decides who gets room first. The level that the screen shows is that of `facts`.
    pub rank: Severity,
    /// None unless it is a finding of the audit.
    pub kind: Option<FindingKind>,
    pub gist: Gist,
    /// The whole name of the group, if it is a finding about one.
    pub group: Option<String>,
    /// The group or the pod, as a card names it that has several entries.
    pub name: String,
    /// What the advice changes, such as a database. Entries of one kind and object share a card.
    pub object: String,
    /// The title, the cause and the impact.
    pub facts: Card,
    pub places: Vec<Place>,
    pub changed_by: Vec<Place>,
    /// The lines from `Fix` on, and the steps that they were made of.
    pub advice: Card,
    pub steps: Vec<Step>,
    /// A command that only reads, and shows all of the advice.
    pub details: Option<String>,
    /// A command that only reads, and covers all entries of this kind.
    pub overview: Option<String>,
    /// Whether a line is enough, even if there is room for a card.
    pub can_wait: bool,
}

impl Entry {
    pub(super) fn new(rank: Severity, gist: Gist, name: &str, facts: Card) -> Self {
        Self {
            rank,
            kind: None,
            gist,
            group: None,
            name: name.to_owned(),
            object: database(name).to_owned(),
            facts,
            places: Vec::new(),
            changed_by: Vec::new(),
            advice: Card::untitled(),
            steps: Vec::new(),
            details: None,
            overview: None,
            can_wait: false,
        }
    }

    pub(super) fn of_finding(finding: &Finding, names: &Names, call: &Invocation) -> Self {
        let Finding { severity, gist, group, title, places, changed_by, remedy, .. } = finding;
        let name = group.as_deref().map(|group| names.short(group));
        let name = name.or(gist.objects.first().map(String::as_str)).unwrap_or(title);
        let entry = Self::new(*severity, gist.clone(), name, Card::facts(finding));
        let object = match group {
            Some(_) => entry.object,
            None if gist.effect.subject() == Subject::Node => gist.nodes.join(" "),
            None => format!("{}: {}", finding.kind.title(), finding.subject),
        };
        let [places, changed_by] = [places, changed_by].map(Vec::clone);
        let entry = Self {
            kind: Some(finding.kind),
            object,
            group: group.clone(),
            places,
            changed_by,
            ..entry
        };
        entry.advised(&remedy.steps, group.as_deref(), call)
    }

    /// Adds the advice in words, as [`Card::advise`] does.
    pub(super) fn advised(self, steps: &[Step], group: Option<&str>, call: &Invocation) -> Self {
        let fix = group.map(|group| call.line(&Command::quorate("fix").operand(database(group))));
        let advice = Card::untitled().advise(steps, group, call);
        Self { advice, steps: steps.to_vec(), details: fix, ..self }
    }

    /// Adds advice that is one step without a database of its own.
    pub(super) fn fixed_by(self, step: Step, call: &Invocation) -> Self {
        self.advised(&[step], None, call)
    }

    /// All that it says, with at most `most` places.
    pub(super) fn card(&self, most: usize) -> Card {
        self.facts.clone().located(&self.places, &self.changed_by, most).then(&self.advice)
    }

    /// The advice without the commands that change something.
    pub(super) fn outline(&self, call: &Invocation) -> Card {
        if !self.advice.has(Label::Run) {
            return self.advice.clone();
        }
        let outline = Card::untitled().fix(Label::Fix, &self.steps, Depth::Outline, call);
        outline.command(Label::More, self.details.clone())
    }

    /// Whether its advice only repeats the question for the environments that may change it.
    pub(super) fn asks_each_environment(&self) -> bool {
        !self.changed_by.is_empty() && self.steps.iter().all(|step| step.action == Action::Inspect)
    }

    /// The names that the effect is said of.
    pub(super) fn subjects(&self) -> Vec<&str> {
        let Gist { effect, databases, nodes, objects, .. } = &self.gist;
        match effect.subject() {
            Subject::Database => databases.iter().map(String::as_str).collect(),
            Subject::Node => nodes.iter().map(|node| &**node).collect(),
            Subject::Pod | Subject::Object => objects.iter().map(String::as_str).collect(),
        }
    }
}
