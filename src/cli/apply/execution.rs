//! Takes the steps of one move, of any kind. Each step is checked against the cluster of now, and
//! has a time limit. The executor decides when a member leaves, and when it is back.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, bail, ensure};

use super::live::{Live, TimeLimit};
use super::stored::StoredMove;
use super::{say, subprocess};
use crate::analysis::plan::{Objection, RunningMove};
use crate::api::{self, MovePhase, MoveStatus, Object};
use crate::cli::cluster::warn;
use crate::kubernetes::WriteError;
use crate::model::Str;
use crate::moves::{Answer, Call, Caller, Executor, Next, Observed, Output, RoleChange, is_back};
use crate::placement::FailureDomains;
use crate::report::sentence;
use crate::safety::members_are_up;
use crate::scheduler::RepairOp;
use crate::steps::{Action, Command, Step};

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
    /// How many commands of the current step have succeeded.
    commands_done: usize,
    /// The nodes that this process has closed, or may have.
    closed: Vec<Str>,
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
            ),
            stored: None,
            has_departed: false,
            limit: TimeLimit::from_now(SETTLING_MAX),
            commands_done: 0,
            closed: Vec::new(),
        }
    }

    /// However it ends, the nodes that it has closed are opened again, and its Move is ended.
    /// Returns false, with nothing changed, if the answers of now rule out a change of roles.
    pub(super) fn run(mut self) -> anyhow::Result<bool> {
        let steps = &self.running.shown.steps;
        let pod = self.running.object.pod();
        self.begin().with_context(|| pod.to_string())?;

        for (index, step) in steps.iter().enumerate() {
            let position = format!("{} of {}", index + 1, steps.len());
            say("  ", &format!("Step {position}: {}", sentence(&step.text)));

            self.commands_done = 0;
            self.limit = TimeLimit::from_now(step.time_limit);
            let Err(error) = self.take(step, &steps[index..]) else { continue };
            self.store_failure(&format!("{error:#}"));
            match &self.running.roles {
                None => self.explain_state(&steps[index..]),
                Some(_) if self.has_departed => {
                    say("  ", "The roles may have changed. To go on, run the plan again.");
                }
                Some(_) if error.is::<Objection>() => {
                    say("  ", &format!("Nothing was changed: {error}."));
                    return Ok(false);
                }
                Some(_) => {}
            }
            return Err(error.context(format!("{pod}, step {position}")));
        }
        self.store(&self.executor.object.status);
        // The last step of a change of roles has asked already.
        if self.running.roles.is_none() {
            self.live.ask_again(&self.running.group)?;
        }
        Ok(true)
    }

    /// Stores the Move.
    fn begin(&mut self) -> anyhow::Result<()> {
        if self.running.roles.is_none() {
            self.settle()?;
        }
        self.stored = StoredMove::create(self.live, &self.running.object)?;
        Ok(())
    }

    /// Waits until the members have been ready for some time.
    fn settle(&mut self) -> anyhow::Result<()> {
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
            self.limit = TimeLimit::from_now(step.time_limit);
        }
        live.look(|question, objects| Ok(running.check(left, question, &objects.moves)?))?;

        match &step.action {
            Action::Taint { nodes, remove: false, .. } => {
                nodes.iter().try_for_each(|node| self.close(node))
            }
            Action::Taint { remove: true, .. } => self.open_all(),
            Action::Evict { .. } => {
                self.depart(left)?;
                self.poll(|_| live.look(|question, _| Ok(running.has_left(question))))
            }
            Action::ReplaceVolume { .. } => {
                self.depart(left)?;
                self.run_commands(step)
            }
            Action::Wait { ready } if !ready.is_empty() => {
                // After a replacement, the operator may have a condition of its own.
                if running.shown.pinned {
                    self.run_commands(step)?;
                }
                self.await_return()
            }
            Action::Wait { .. } | Action::Patch { .. } | Action::Exec | Action::Inspect => {
                self.has_departed |= running.is_decisive(step);
                self.run_commands(step)
            }
            Action::Manual { .. } => match &running.roles {
                Some(change) => self.await_roles(change),
                None => bail!("a person has to take this step"),
            },
        }
    }

    /// A client can report success for an order that changes nothing, so the database is asked.
    /// The old primary may restart, and its kubelet reports that later than the database.
    fn await_roles(&mut self, change: &RoleChange) -> anyhow::Result<()> {
        let Self { live, running, .. } = *self;
        self.poll(|_| {
            live.ask_again(&change.group)?;
            live.look(|question, _| {
                let view = question.view;
                let is_up = |group| members_are_up(view, group, None, &BTreeSet::new()).is_ok();
                Ok(change.is_done(view) && running.database(question).iter().all(is_up))
            })
        })?;
        let message = change.until().into();
        self.executor.object.status = MoveStatus { phase: MovePhase::Succeeded, message };
        Ok(())
    }

    /// Runs the executor until the member has left. `left` starts with the step that says how.
    fn depart(&mut self, left: &[Step]) -> anyhow::Result<()> {
        say("  ", "Waiting until the nodes of this move have renewed their Leases.");
        self.executor.since = self.live.now();
        self.live.listing_time.take();
        self.poll(|this| {
            // The steps cannot be replayed without the member.
            this.advance(if this.executor.may_have_evicted() { &[] } else { left })?;
            for output in this.executor.take_outputs() {
                let Output::Call(call) = output else { continue };
                let answer = this.send(&call, left.first())?;
                this.executor.on_answer(&call, answer, this.live.now());
            }
            Ok(this.executor.phase() != MovePhase::Evicting)
        })?;

        let status = &self.executor.object.status;
        self.has_departed = status.phase != MovePhase::Cancelled;
        ensure!(self.has_departed, "{}", status.message);
        self.store(status);
        Ok(())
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

    fn send(&mut self, call: &Call, step: Option<&Step>) -> anyhow::Result<Answer> {
        if matches!(call, Call::Evict(_)) {
            self.has_departed = true;
            // The commands of the operator take the place of the eviction.
            if !step.is_some_and(|step| step.starts_with_eviction) {
                return Ok(Answer::Done(None));
            }
            self.commands_done = 1;
        }

        let op = RepairOp::of(call, &self.running.object, self.live.now());
        Ok(match (self.live.session.call(&op), call) {
            (Ok(object), _) => {
                let metadata = &object["metadata"];
                let version = metadata["resourceVersion"].as_str().map(Str::from);
                Answer::Done(version.filter(|_| metadata["deletionTimestamp"].is_null()))
            }
            (Err(WriteError::Unanswered(_)), _) => Answer::Unknown,
            (Err(error @ WriteError::Refused { code: 403, .. }), Call::Fence) => {
                return Err(error).context("failed to withdraw the eviction");
            }
            (Err(WriteError::Refused { code, message }), Call::Evict(_)) => {
                self.has_departed = false;
                match code {
                    409 => Answer::Refused { code, cause: message },
                    429 => Answer::Later(message),
                    _ => Answer::NotSent(message),
                }
            }
            (Err(WriteError::Refused { code, message }), _) => {
                Answer::Refused { code, cause: message }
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

    /// Says where the member is, and how to go on.
    fn explain_state(&self, left: &[Step]) {
        let api::MoveSpec { pod, from, .. } = &self.running.object.spec;
        let from = if from.is_empty() { "its lost host" } else { from };
        let last = &self.executor.object.status;
        if !self.has_departed {
            let retained = self.running.shown.pinned.then_some(" Its volume may be set to Retain.");
            let state = match self.running.object.is_rebuild() {
                true => format!("{pod} still has its claim.{}", retained.unwrap_or_default()),
                false => format!("{pod} has not left {from}.{}", retained.unwrap_or_default()),
            };
            return say("  ", &format!("{state} To go on, run the plan again."));
        }

        let verb = if last.phase == MovePhase::Evicting { "may have" } else { "has" };
        let data = match self.running.shown.pinned {
            true => "Its claim may be gone already, and its old volume is kept.",
            false => "Its controller creates it again.",
        };
        let invocation = self.live.args.scope.invocation();
        let why = Command::quorate("why").namespace(&self.running.shown.namespace);
        let steps = left.iter().filter(|step| !matches!(step.action, Action::Taint { .. }));
        let is_skipped =
            left.first().is_some_and(|step| matches!(step.action, Action::Taint { .. }));
        let done = if is_skipped { 0 } else { self.commands_done };
        let commands: Vec<_> = steps.flat_map(|step| &step.commands).skip(done).collect();
        let next = if commands.is_empty() { "" } else { " To go on, run these commands:" };
        say("  ", &format!("{pod} {verb} left {from}. {data}{next}"));
        for command in commands {
            _ = crate::cli::print(&format!("    {}\n", invocation.line(command)));
        }
        say("  ", &format!("If it does not become ready, run: {}", invocation.line(&why)));
        if self.stored.is_some() {
            let name = &self.running.object.metadata.name;
            say("  ", &format!("Repair pauses for an hour, unless you delete the Move {name}."));
        }
    }

    fn store(&self, status: &MoveStatus) {
        self.stored.iter().for_each(|stored| stored.update(status));
    }

    fn close(&mut self, node: &Str) -> anyhow::Result<()> {
        self.live.stop_if_interrupted()?;
        let result = self.live.session.close(node);
        if matches!(result, Ok(true) | Err(WriteError::Unanswered(_))) {
            self.closed.push(node.clone());
        }
        result.map(drop).with_context(|| format!("failed to keep new pods off {node}"))
    }

    /// Goes on after a failure, and keeps the nodes that are still closed.
    fn open_all(&mut self) -> anyhow::Result<()> {
        let mut failure = Ok(());
        self.closed.retain(|node| {
            let Err(error) = self.live.session.open(node) else { return false };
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

    fn run_commands(&mut self, step: &Step) -> anyhow::Result<()> {
        while let Some(command) = step.commands.get(self.commands_done) {
            subprocess::run(command, self.live, &self.limit)?;
            self.commands_done += 1;
        }
        Ok(())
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
        let [_, open] = Step::taint(&self.closed);
        for command in &open.commands {
            warn(format_args!("run this yourself: {}", invocation.line(command)));
        }
    }
}
