//! A change that would help a pod, and the safety check that it passes before it is shown.

use serde::Serialize;

use super::ExplainQuestion;
use crate::analysis::replay::{Progress, Replay};
use crate::framework::command_line;
use crate::model::Str;
use crate::safety::Blocker;
use crate::snapshot::PodInfo;
use crate::steps::{Action, Command, Label, Step, connect, guard, summary, without_changes};

/// The plugin name under which reports show the advice for a pod that is down.
pub(super) const HEALTH: &str = "Health";

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SuggestedChange {
    /// The plugin whose refusal this change removes. Advice that comes from no plugin has a name
    /// for its topic, such as `schedulerName`, or an empty one.
    pub plugin: Str,
    /// The problem that this change solves: why the pod is pending or down.
    pub cause: String,
    pub change: String,
    /// The commands of the steps on one line, up to the first manual step.
    pub command: Option<String>,
    /// How many nodes the pod would fit on.
    pub nodes: usize,
    pub steps: Vec<Step>,
    /// A warning about the side effects of the change.
    pub warning: Option<String>,
    /// Why the change is not safe now. Its commands are then left out.
    pub blocked_by: Option<String>,
    /// A better change that has no steps. `change` names it too.
    #[serde(skip)]
    pub first_choice: Option<String>,
    /// Whether the change can also start another pod, which is a stale replica.
    #[serde(skip)]
    pub starts_stale_replica: bool,
}

impl SuggestedChange {
    pub(super) fn new(plugin: &str, cause: String, steps: Vec<Step>, nodes: usize) -> Self {
        Self {
            plugin: plugin.into(),
            cause,
            change: summary(&steps),
            command: command_line(&steps),
            nodes,
            steps,
            warning: None,
            blocked_by: None,
            first_choice: None,
            starts_stale_replica: false,
        }
    }

    /// Replaces the text that summarizes this change with `change`. The steps stay the same.
    pub(super) fn titled(self, change: String) -> Self {
        Self { change, ..self }
    }

    pub(super) fn second_to(self, first: String) -> Self {
        Self { change: format!("{first}, or {}", self.change), first_choice: Some(first), ..self }
    }

    /// Puts a warning before those that the change has.
    pub(super) fn add_warning(&mut self, warning: &str) {
        let other = self.warning.take().map(|it| format!(". Also, {it}")).unwrap_or_default();
        self.warning = Some(format!("{warning}{other}"));
    }

    /// The steps that a screen shows, with the warning as a risk of the first. The steps for a pod
    /// that is down are alternatives, so each of them has the risk.
    pub(crate) fn advice(&self) -> Vec<Step> {
        let mut steps = self.steps.iter().cloned();
        let first = steps.next().unwrap_or_else(|| Step::manual(&self.change));
        let shared = self.warning.as_ref().filter(|_| self.plugin == HEALTH);
        let others = steps.map(|step| step.adding(Label::Risk, shared));
        [first.adding(Label::Risk, &self.warning)].into_iter().chain(others).collect()
    }

    /// Whether this change restarts running pods.
    pub(super) fn restarts_pods(&self) -> bool {
        self.steps.iter().any(
            |step| matches!(&step.action, Action::Patch { restarts, .. } if !restarts.is_empty()),
        )
    }

    /// Replays the steps. If they are unsafe, returns the change without steps or commands, and
    /// with the reason. If the pod already has a node, the steps are dropped without a replay.
    pub(super) fn checked(self, question: &ExplainQuestion<'_>, replay: &Replay<'_>) -> Self {
        // The steps assume a pending pod, so drop them if the pod has a node.
        if question.node.is_some() {
            return Self { command: None, steps: Vec::new(), ..self };
        }
        let mut patches = self.steps.iter().filter_map(|step| match &step.action {
            Action::Patch { spec, .. } => spec.as_ref(),
            _ => None,
        });
        let stays_home = patches.try_for_each(|patch| {
            replay.stays_home(&Progress::default(), &PodInfo::of_object(question.pod), Some(patch))
        });
        let Err(blocker) = stays_home.and_then(|()| replay.check(&self.steps)) else { return self };

        let is_of_others = self.restarts_pods() && !matches!(blocker, Blocker::HostPath(_));
        let what = if is_of_others { "a restart of the other pods" } else { "that" };
        Self {
            change: format!("{}. But {what} is not safe now, because {blocker}", self.change),
            command: None,
            steps: Vec::new(),
            warning: None,
            blocked_by: Some(blocker.to_string()),
            ..self
        }
    }

    /// Adds guards, so that the commands run only while the pod is still the same one, and is still
    /// not running or not ready. If Argo CD or Flux would revert the change, it gets no commands.
    /// Neither does a change on example nodes.
    pub(super) fn guard(&mut self, question: &ExplainQuestion<'_>) {
        if let Some(revert) = self.steps.iter().find_map(|step| step.revert.as_ref()) {
            self.change = format!("{}. {revert}", self.change);
            self.steps = vec![Step::manual(&self.change)];
            self.first_choice = None;
            self.command = None;
        }
        if question.objects.gaps.has_example_nodes {
            self.steps = without_changes(&self.steps);
            self.command = command_line(&self.steps);
            return;
        }
        let mut pod = PodInfo::of_object(question.pod);
        pod.node_name = question.node.cloned().unwrap_or_default();
        let mut guards = pod.guards();
        let is_unready =
            question.pod.condition("Ready").is_some_and(|ready| ready.status == "False");
        if question.node.is_some() && is_unready && !guards.is_empty() {
            guards.push(Command::about_pod(&pod.key).expect_condition("condition=Ready=False"));
        }
        guard(&mut self.steps, guards);
        self.command = command_line(&self.steps).or(self.command.take());
    }

    pub(super) fn connect(&mut self, flags: &[String]) {
        connect(&mut self.steps, flags);
        // Keep the old command if the steps have none: a plugin from another crate gives only text.
        self.command = command_line(&self.steps).or(self.command.take());
    }
}
