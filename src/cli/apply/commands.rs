//! Runs a command of a step: with its script, its repetitions and its fallback.

use std::env;
use std::path::PathBuf;
use std::process::{self, ExitStatus};
use std::time::Duration;

use anyhow::{Context, anyhow, bail};

use super::live::{Live, TimeLimit};
use crate::groups::Question;
use crate::kubernetes::subprocess::{self, Ended, Streams};
use crate::steps::Command;

/// An error shows at most so many characters of the output.
const OUTPUT_SHOWN_MAX: usize = 4096;
const REPEAT_PAUSE: Duration = Duration::from_secs(3);

/// Fails with the output of the command. A signal or the time limit ends it.
pub(super) fn run(command: &Command, live: &Live<'_>, limit: &TimeLimit) -> anyhow::Result<()> {
    let is_repeated = command.parts().is_some_and(|parts| parts.is_repeated);
    let (mut status, mut output) = attempt(command, live, limit)?;
    while is_repeated && !status.success() {
        live.pause(REPEAT_PAUSE)?;
        if limit.check().is_err() {
            break;
        }
        (status, output) = attempt(command, live, limit)?;
    }
    if status.success() {
        return Ok(());
    }
    if let Some(fallback) = command.parts().and_then(|parts| parts.fallback) {
        return run(fallback, live, limit);
    }
    let words: Vec<&str> = output.split_whitespace().collect();
    bail!("{} failed: {}", live.args.scope.invocation().line(command), words.join(" "))
}

/// Runs the command once, with its script if it has one.
fn attempt(
    command: &Command,
    live: &Live<'_>,
    limit: &TimeLimit,
) -> anyhow::Result<(ExitStatus, String)> {
    let Some((scripted, is_needed)) = command.scripted() else {
        return start(command, live, limit);
    };
    let (status, output) = start(&scripted, live, limit)?;
    let may_lack_shell = !matches!(status.code(), Some(0 | Question::FAILED));
    if may_lack_shell && !is_needed { start(command, live, limit) } else { Ok((status, output)) }
}

/// Returns how the process has ended, and its output.
fn start(
    command: &Command,
    live: &Live<'_>,
    limit: &TimeLimit,
) -> anyhow::Result<(ExitStatus, String)> {
    live.stop_if_interrupted()?;
    let mut connected = command.clone();
    connected.connect(&live.args.scope.invocation().connection());

    let Some(parts) = connected.parts() else { bail!("cannot run a pipeline: {connected}") };
    let program = match command.own_arguments() {
        Some(_) => env::current_exe()?,
        None => PathBuf::from(parts.program),
    };
    let mut process = process::Command::new(program);
    process.args(parts.arguments);

    let may_go_on = || live.stop_if_interrupted().and_then(|()| limit.check());
    let streams = Streams::Captured(parts.stdin.unwrap_or_default());
    let ended = subprocess::run(process, streams, || may_go_on().is_ok());
    let ended = ended.with_context(|| format!("failed to run {}", parts.program))?;
    live.stop_if_interrupted()?;
    let Some(Ended { status, output, messages }) = ended else {
        return may_go_on().and(Err(anyhow!("stopped")));
    };
    Ok((status, (output + &messages).chars().take(OUTPUT_SHOWN_MAX).collect()))
}
