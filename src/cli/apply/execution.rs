//! Takes the steps of one move, of any kind. Each step is checked against the cluster of now, and
//! has a time limit. The executor decides when a member leaves, and when the move has ended.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, bail, ensure};

use super::live::{Live, TimeLimit};
use super::stored::StoredMove;
use super::{GO_ON, announce, commands, say};
use crate::analysis::plan::{Objection, RunningMove};
use crate::api::{self, MovePhase, MoveStatus, Object};
use crate::cli::cluster::warn;
use crate::kubernetes::WriteError;
use crate::model::Str;
use crate::moves::{Call, CallResult, Caller, Executor, Next, Observed, Output, is_back};
use crate::placement::FailureDomains;
use crate::safety::admission::are_rules_unread;
use crate::scheduler::Op;
use crate::steps::{Action, Closing, Command, Step};

/// How long the members may take to be ready for long enough.
const SETTLING_MAX: Duration = Duration::from_secs(60 * 60);
/// So much of the settling time is left to the executor, which waits for Leases meanwhile.
const SETTLING_LEFT: Duration = Duration::from_secs(10);

pub(super) struct Execution<'a> {
    live: &'a Live<'a>,
    running: &'a RunningMove,
    executor: Executor,
    stored: Option<StoredMove<'a>>,
    /// Whether the member may have left, or may have another role.
    has_departed: bool,
    /// That of the current step.
    limit: TimeLimit,
    /// The nodes that this process has closed, or may have.
    closed: Vec<Str>,
    /// The key of their taint.
    taint: Str,
}

/// Each look has replayed the steps before the executor is asked.
struct Replayed {
    is_deleted: bool,
}

impl Caller for Replayed {
    fn check(&self, _object: &api::Move, _next: &Next) -> Result<(), String> {
        if self.is_deleted { Err("the Move was deleted".to_owned()) } else { Ok(()) }
    }
}

impl<'a> Execution<'a> {
    pub(super) fn new(live: &'a Live<'a>, running: &'a RunningMove) -> Self {
        Self {
            live,
            running,
            executor: Executor::new(
                running.object.clone(),
                running.restrictions.clone(),
                live.now(),
            )
            .with_method(running.method()),
            stored: None,
            has_departed: false,
            limit: TimeLimit::from_now(SETTLING_MAX),
            closed: Vec::new(),
            taint: Str::default(),
        }
    }

    /// However it ends, the nodes that it has closed are opened again, and its Move is ended.
    /// Returns false, with nothing changed, if a dry run or the answers of now rule the move out.
    pub(super) fn run(mut self) -> anyhow::Result<bool> {
        let steps = &self.running.shown.steps;
        let pod = self.running.object.pod();
        if let Err(error) = self.try_successor() {
            self.live.stop_if_interrupted()?;
            say("  ", &format!("Nothing was changed: {error:#}."));
            return Ok(false);
        }
        self.begin().with_context(|| pod.to_string())?;

        for (index, step) in steps.iter().enumerate() {
            let position = announce(index, steps);
            self.limit = TimeLimit::from_now(step.time_limit);
            let Err(error) = self.take(step, &steps[index..]) else { continue };
            self.store_failure(&format!("{error:#}"));
            let is_ruled_out =
                error.is::<Objection>() || self.executor.phase() == MovePhase::Cancelled;
            if self.running.roles.is_some() && !self.has_departed && is_ruled_out {
                say("  ", &format!("Nothing was changed: {error}."));
                return Ok(false);
            }
            self.explain_state();
            return Err(error.context(format!("{pod}, step {position}")));
        }
        self.store(&self.executor.object.status);
        // The last step of a change of roles has asked already.
        if self.running.roles.is_none() {
            self.live.ask_again(&self.running.group)?;
        }
        Ok(true)
    }

    /// Fails unless the API server admits the member's next pod in a dry run.
    fn try_successor(&self) -> anyhow::Result<()> {
        let Self { live, running, .. } = *self;
        if running.roles.is_some() {
            return Ok(());
        }
        live.look(|question, _| {
            // The check of the next step reports a member that is gone.
            let Some(pod) = running.member(question) else { return Ok(()) };
            let rollout = question.view.snapshot().rollout_of(&pod);
            let rollout = rollout.filter(|rollout| !rollout.holds_back(&pod.key.name));
            let set = rollout.and(pod.template.owner.as_ref()).map(|set| &*set.name);
            let tried = live.session.try_successor(&pod.key, set, !are_rules_unread(question.view));
            tried.context("the dry run of the next pod has failed")
        })
    }

    /// Stores the Move.
    fn begin(&mut self) -> anyhow::Result<()> {
        if self.running.roles.is_none() {
            self.wait_until_members_stay_ready()?;
        }
        self.stored = StoredMove::create(self.live, &self.running.object)?;
        Ok(())
    }

    /// Waits until the members have been ready for some time.
    fn wait_until_members_stay_ready(&mut self) -> anyhow::Result<()> {
        let Self { live, running, .. } = *self;
        self.poll(|_| {
            live.look(|question, objects| {
                running.check(&running.shown.steps, question, &objects.moves)?;
                let database = running.database(question);
                let settled = live.readiness.borrow().settled_at(question.view, &database);
                let settled = settled.context("not all members report that they are ready")?;
                Ok(settled <= live.now().plus(SETTLING_LEFT))
            })
        })
    }

    /// `left` starts with the step.
    fn take(&mut self, step: &Step, left: &[Step]) -> anyhow::Result<()> {
        let Self { live, running, .. } = *self;
        // Only the answers of now show which member is a primary, and which has caught up.
        if running.is_decisive(step) {
            live.ask_again(&running.group)?;
            self.try_successor()?;
            self.limit = TimeLimit::from_now(step.time_limit);
        }
        live.look(|question, objects| Ok(running.check(left, question, &objects.moves)?))?;

        match &step.action {
            Action::Taint { nodes, remove: false, closing: Closing::Taint(key) } => {
                self.taint = key.clone();
                nodes.iter().try_for_each(|node| self.close(node))
            }
            Action::Taint { remove: true, .. } => self.open_all(),
            _ if running.is_decisive(step) => self.depart(step, left),
            Action::Wait { ready } if !ready.is_empty() => {
                // After a replacement, the operator may have a condition of its own.
                if running.shown.pinned {
                    self.run_commands(&step.commands)?;
                }
                self.await_return()
            }
            Action::Manual { .. } if running.roles.is_some() => self.await_roles(),
            Action::Manual { .. } => bail!("you have to take this step by hand"),
            _ => self.run_commands(&step.commands),
        }
    }

    fn await_roles(&mut self) -> anyhow::Result<()> {
        self.poll(|this| {
            this.live.ask_again(&this.running.group)?;
            this.advance(&[])?;
            Ok(!this.executor.phase().is_active())
        })
    }

    /// Runs the executor until the member has left its node, its volumes or its role. `left` starts
    /// with the step.
    fn depart(&mut self, step: &Step, left: &[Step]) -> anyhow::Result<()> {
        let Self { live, running, .. } = *self;
        if running.roles.is_none() {
            say("  ", "Waiting until the nodes of this move have renewed their Leases.");
        }
        self.executor.since = live.now();
        live.listing_time.take();
        let first_phase = self.executor.phase();
        let mut runs_commands = false;
        self.poll(|this| {
            // The steps cannot be replayed without the member.
            this.advance(if this.executor.may_have_evicted() { &[] } else { left })?;
            for output in this.executor.take_outputs() {
                match output {
                    Output::Call(call) => {
                        let answer = this.send(&call)?;
                        this.executor.on_answer(&call, answer, live.now());
                    }
                    Output::RunCommands => runs_commands = true,
                    Output::Entered { .. } => {}
                }
            }
            Ok(runs_commands || this.executor.phase() != first_phase)
        })?;

        self.has_departed = self.executor.phase() != MovePhase::Cancelled;
        ensure!(self.has_departed, "{}", self.executor.object.status.message);
        if runs_commands {
            self.run_commands(&step.commands)?;
            self.executor.on_commands_run(live.now());
        }
        self.store(&self.executor.object.status);
        match &step.action {
            _ if runs_commands => Ok(()),
            Action::Evict { .. } => {
                self.poll(|_| live.look(|question, _| Ok(running.has_left(question))))
            }
            // The executor has sent the eviction, which is the first command.
            _ if step.starts_with_eviction => {
                self.run_commands(step.commands.get(1..).unwrap_or_default())
            }
            _ => bail!("somebody else has deleted the member"),
        }
    }

    /// Another node than the planned one is no error, because the next plan starts from there.
    fn await_return(&mut self) -> anyhow::Result<()> {
        self.poll(|this| {
            let before = this.executor.object.status.clone();
            let is_back = this.advance(&[])?;
            let status = &this.executor.object.status;
            if !is_back && *status != before {
                ensure!(status.phase.is_active(), "{}", status.message);
                say("  ", &format!("Still waiting: {}.", status.message));
                this.store(status);
            }
            Ok(is_back)
        })
    }

    /// Replays the steps, and lets the executor look. Returns whether the member is back.
    fn advance(&mut self, steps: &[Step]) -> anyhow::Result<bool> {
        let Self { live, running, .. } = *self;
        live.look(|question, objects| {
            running.check(steps, question, &objects.moves)?;
            let view = question.view;
            let member = running.member(question);
            let seen = Observed {
                view,
                domains: &FailureDomains::of(view, question.topology),
                member: member.as_ref(),
                away: &BTreeSet::new(),
                readiness: &live.readiness.borrow(),
                is_stored: true,
                now: live.now(),
            };
            // A slow list must not use up the time in which the nodes show that they are alive.
            self.executor.since = self.executor.since.plus(live.listing_time.take());
            if self.executor.phase().is_active() {
                let may_list =
                    !view.snapshot().forbidden.iter().any(|kind| kind.starts_with("moves."));
                let is_listed = objects.moves.iter().any(|one| one.key() == running.object.key());
                let is_deleted = self.stored.is_some() && may_list && !is_listed;
                self.executor.advance(&seen, &Replayed { is_deleted });
            }
            Ok(is_back(&running.object, view, seen.domains, seen.away))
        })
    }

    fn send(&mut self, call: &Call) -> anyhow::Result<CallResult> {
        self.has_departed |= matches!(call, Call::Evict(_));
        let op = Op::of_move(call, &self.running.object, self.live.now());
        Ok(match (self.live.session.call(&op), call) {
            (Ok(object), _) => {
                let metadata = &object["metadata"];
                let version = metadata["resourceVersion"].as_str().map(Str::from);
                let is_deleted = !metadata["deletionTimestamp"].is_null();
                CallResult::Done(if is_deleted { None } else { version })
            }
            (Err(WriteError::Unanswered(_)), _) => CallResult::Unknown,
            (Err(error @ WriteError::Refused { code: 403, .. }), Call::Fence) => {
                return Err(error).context("failed to withdraw the eviction");
            }
            (Err(WriteError::Refused { code, message }), Call::Evict(_)) => {
                self.has_departed = false;
                match code {
                    409 => CallResult::Refused { code, cause: message },
                    429 => CallResult::Later(message),
                    _ => CallResult::NotSent(message),
                }
            }
            (Err(WriteError::Refused { code, message }), _) => {
                CallResult::Refused { code, cause: message }
            }
        })
    }

    fn store_failure(&self, cause: &str) {
        let last = &self.executor.object.status;
        let phase = if self.has_departed { MovePhase::Failed } else { MovePhase::Cancelled };
        self.store(&MoveStatus {
            phase,
            message: format!("the command has stopped: {cause}; before, {}", last.message).into(),
        });
    }

    /// Says where the member is. The next plan finds what is left to do, so no command is printed.
    fn explain_state(&self) {
        let RunningMove { object, shown, roles, .. } = self.running;
        let api::MoveSpec { pod, from, .. } = &object.spec;
        let state = match (self.has_departed, shown.pinned) {
            (true, _) if roles.is_some() => "The roles may have changed.".to_owned(),
            (false, _) if roles.is_some() => "The roles are as they were.".to_owned(),
            (true, true) => format!("{pod} may have lost its claim, and its old volume is kept."),
            (true, false) => format!("{pod} may have left {from}, and its controller replaces it."),
            (false, true) => format!("{pod} still has its claim. Its volume may be set to Retain."),
            (false, false) => format!("{pod} has not left {from}."),
        };
        say("  ", &format!("{state} {GO_ON}"));
        if self.has_departed && self.stored.is_some() {
            let name = &object.metadata.name;
            say("  ", &format!("Repair pauses for an hour, unless you delete the Move {name}."));
        }
    }

    fn store(&self, status: &MoveStatus) {
        self.stored.iter().for_each(|stored| stored.update(status));
    }

    fn close(&mut self, node: &Str) -> anyhow::Result<()> {
        self.live.stop_if_interrupted()?;
        let result = self.live.session.close(node, &self.taint);
        if matches!(result, Ok(true) | Err(WriteError::Unanswered(_))) {
            self.closed.push(node.clone());
        }
        result.map(drop).with_context(|| format!("failed to keep new pods off {node}"))
    }

    /// Goes on after a failure, and keeps the nodes that are still closed.
    fn open_all(&mut self) -> anyhow::Result<()> {
        let mut failure = Ok(());
        self.closed.retain(|node| {
            let Err(error) = self.live.session.open(node, &self.taint) else { return false };
            failure = Err(error).with_context(|| format!("failed to allow new pods on {node}"));
            true
        });
        failure
    }

    fn poll(
        &mut self,
        mut is_done: impl FnMut(&mut Self) -> anyhow::Result<bool>,
    ) -> anyhow::Result<()> {
        let Self { live, limit, .. } = *self;
        live.wait(&limit, || is_done(self))
    }

    fn run_commands(&self, all: &[Command]) -> anyhow::Result<()> {
        all.iter().try_for_each(|command| commands::run(command, self.live, &self.limit))
    }
}

impl Drop for Execution<'_> {
    fn drop(&mut self) {
        if self.closed.is_empty() {
            return;
        }

        say("  ", "Allowing new pods again on the nodes that this move has closed.");
        let Err(error) = self.open_all() else { return };
        warn(format_args!("{error:#}"));

        let invocation = self.live.args.scope.invocation();
        let [_, open] = Step::taint(&self.closed, &self.taint);
        for command in &open.commands {
            warn(format_args!("run this yourself: {}", invocation.line(command)));
        }
    }
}
