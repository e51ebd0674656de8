//! Takes the steps of one move.

use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};

use super::live::Live;
use super::{say, subprocess};
use crate::analysis::plan::RunningMove;
use crate::cli::cluster::warn;
use crate::kubernetes::WriteError;
use crate::model::Str;
use crate::moves::Next;
use crate::report::sentence;
use crate::steps::{Action, Closing, Command, Step};

/// As long as the printed commands wait. A member may have to copy its data in this time.
const WAIT_MAX: Duration = Duration::from_secs(60 * 60);
/// The status of a budget follows its pods with a delay, so a refused eviction is tried again.
const EVICTION_RETRIES_FOR: Duration = Duration::from_secs(30);
/// The shortest time between two looks at the cluster while nothing but waiting is left.
const POLL_PAUSE: Duration = Duration::from_secs(1);
/// A pause is this much longer than the last look took, to spare the API server of a large cluster.
const POLL_PAUSE_FACTOR: u32 = 3;

pub(super) struct Execution<'a> {
    live: &'a Live<'a>,
    running: &'a RunningMove,
    /// The nodes that this process has closed, or may have.
    closed: Vec<(Str, Closing)>,
}

impl<'a> Execution<'a> {
    pub(super) fn new(live: &'a Live<'a>, running: &'a RunningMove) -> Self {
        Self { live, running, closed: Vec::new() }
    }

    /// However it ends, the nodes that it has closed are opened again.
    pub(super) fn run(mut self) -> anyhow::Result<()> {
        let steps = &self.running.planned.steps;
        for (index, step) in steps.iter().enumerate() {
            let position = format!("{} of {}", index + 1, steps.len());
            say("  ", &format!("Step {position}: {}", sentence(&step.text)));

            let pod = self.running.pod();
            self.take(step, &steps[index..]).with_context(|| format!("{pod}, step {position}"))?;
        }
        Ok(())
    }

    /// `left` starts with the step.
    fn take(&mut self, step: &Step, left: &[Step]) -> anyhow::Result<()> {
        self.live
            .look(|question, objects| Ok(self.running.check(left, question, &objects.moves)?))?;

        match &step.action {
            Action::Taint { nodes, remove: false, closing } => {
                nodes.iter().try_for_each(|node| self.close(node, *closing))
            }
            Action::Taint { remove: true, .. } => self.open_all(),
            Action::Evict { .. } => {
                self.evict(left)?;
                self.wait_until_gone()
            }
            Action::ReplaceVolume { .. } => match step.commands.split_first() {
                Some((first, rest)) if *first == Command::evict(&self.running.pod()) => {
                    self.evict(left)?;
                    self.run_commands(rest)
                }
                _ => self.run_commands(&step.commands),
            },
            Action::Wait { ready } if !ready.is_empty() => {
                // After a replacement, the operator may have a condition of its own.
                if self.running.planned.pinned {
                    self.run_commands(&step.commands)?;
                }
                self.wait_for_return()
            }
            Action::Wait { .. } | Action::Patch { .. } | Action::Exec | Action::Inspect => {
                self.run_commands(&step.commands)
            }
            Action::Manual { .. } => bail!("a person has to take this step"),
        }
    }

    fn close(&mut self, node: &Str, closing: Closing) -> anyhow::Result<()> {
        self.live.stop_if_interrupted()?;
        let result = self.live.session.close(node, closing);
        if matches!(result, Ok(true) | Err(WriteError::Unanswered(_))) {
            self.closed.push((node.clone(), closing));
        }
        result.map(drop).with_context(|| format!("failed to keep new pods off {node}"))
    }

    /// Goes on after a failure, and keeps the nodes that are still closed.
    fn open_all(&mut self) -> anyhow::Result<()> {
        let mut failure = Ok(());
        self.closed.retain(|(node, closing)| {
            let Err(error) = self.live.session.open(node, *closing) else { return false };
            failure = Err(error).with_context(|| format!("failed to allow new pods on {node}"));
            true
        });
        failure
    }

    fn evict(&self, left: &[Step]) -> anyhow::Result<()> {
        let start = Instant::now();
        self.poll(|| {
            let next = self.live.look(|question, objects| {
                self.running.check(left, question, &objects.moves)?;
                Ok(self.running.next(question))
            })?;
            let pod = match next {
                Next::Evict(pod) => pod,
                Next::Blocked(blocker) => return Err(blocker.into()),
                Next::Displace(_) | Next::Wait | Next::Finished => {
                    bail!("the pod has left already")
                }
            };

            match self.live.session.evict(&pod) {
                Ok(()) => Ok(true),
                Err(error) if error.is_temporary() && start.elapsed() < EVICTION_RETRIES_FOR => {
                    Ok(false)
                }
                Err(error) => Err(error).context("failed to evict the pod"),
            }
        })
    }

    fn wait_until_gone(&self) -> anyhow::Result<()> {
        self.poll(|| self.live.look(|question, _| Ok(self.running.has_left(question))))
    }

    fn wait_for_return(&self) -> anyhow::Result<()> {
        self.poll(|| {
            self.live.look(|question, _| Ok(self.running.next(question) == Next::Finished))
        })
    }

    fn poll(&self, mut is_done: impl FnMut() -> anyhow::Result<bool>) -> anyhow::Result<()> {
        let start = Instant::now();
        loop {
            let look = Instant::now();
            if is_done()? {
                return Ok(());
            }
            ensure!(start.elapsed() < WAIT_MAX, "not done after an hour");
            self.live.pause(POLL_PAUSE.max(look.elapsed() * POLL_PAUSE_FACTOR))?;
        }
    }

    fn run_commands(&self, commands: &[Command]) -> anyhow::Result<()> {
        commands.iter().try_for_each(|command| subprocess::run(command, self.live))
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
        for (node, closing) in &self.closed {
            let nodes = std::slice::from_ref(node);
            let [_, open] = match closing {
                Closing::Cordon => Step::cordon(nodes),
                Closing::Taint => Step::taint(nodes),
            };
            for command in &open.commands {
                warn(format_args!("run this yourself: {}", invocation.line(command)));
            }
        }
    }
}
