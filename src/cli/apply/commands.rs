//! Runs the command of a step, without a shell.

use std::env;
use std::io::{self, Read, Write};
use std::path::PathBuf;
use std::process::{self, Child, ExitStatus, Stdio};
use std::thread;
use std::time::Duration;

use anyhow::{Context, bail};

use super::live::{Live, SHORT_PAUSE, TimeLimit};
use crate::groups::Question;
use crate::steps::Command;

/// An error shows at most so much of the output.
const OUTPUT_BYTES_MAX: u64 = 4096;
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

/// Returns how the process has ended, and its output if it has failed.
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
    let (mut reader, writer) = io::pipe()?;
    let mut child = process::Command::new(program)
        .args(parts.arguments)
        .stdin(Stdio::piped())
        .stdout(writer.try_clone()?)
        .stderr(writer)
        .spawn()
        .with_context(|| format!("failed to run {}", parts.program))?;

    let output = thread::spawn(move || {
        let mut start = Vec::new();
        (&mut reader).take(OUTPUT_BYTES_MAX).read_to_end(&mut start)?;
        io::copy(&mut reader, &mut io::sink()).map(|_| start)
    });
    if let Some((mut stdin, text)) = child.stdin.take().zip(parts.stdin) {
        // The exit status tells if the program has ended without reading.
        _ = stdin.write_all(text.as_bytes());
    }

    let status = wait(&mut child, live, limit)?;
    let output = (!status.success()).then(|| output.join().ok()?.ok()).flatten();
    Ok((status, String::from_utf8_lossy(&output.unwrap_or_default()).into_owned()))
}

fn wait(child: &mut Child, live: &Live<'_>, limit: &TimeLimit) -> anyhow::Result<ExitStatus> {
    loop {
        if let Err(interrupted) = live.pause(SHORT_PAUSE).and_then(|()| limit.check()) {
            // Ctrl-C may have ended it already.
            _ = child.kill();
            _ = child.wait();
            return Err(interrupted);
        }
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
    }
}
