//! Runs the command of a step, without a shell.

use std::env;
use std::io::{self, Read, Write};
use std::path::PathBuf;
use std::process::{self, Child, ExitStatus, Stdio};
use std::thread;

use anyhow::{Context, bail};

use super::live::{Live, SHORT_PAUSE};
use crate::steps::Command;

/// An error shows at most so much of the output.
const OUTPUT_BYTES_MAX: u64 = 4096;

/// Fails with the output of the command. A signal ends it.
pub(super) fn run(command: &Command, live: &Live<'_>) -> anyhow::Result<()> {
    live.stop_if_interrupted()?;
    let invocation = live.args.scope.invocation();
    let mut connected = command.clone();
    connected.connect(&invocation.connection());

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

    if wait(&mut child, live)?.success() {
        return Ok(());
    }
    if let Some(fallback) = parts.fallback {
        return run(fallback, live);
    }
    let output = output.join().ok().and_then(Result::ok).unwrap_or_default();
    let output = String::from_utf8_lossy(&output);
    let words: Vec<&str> = output.split_whitespace().collect();
    bail!("{} failed: {}", invocation.line(command), words.join(" "))
}

fn wait(child: &mut Child, live: &Live<'_>) -> anyhow::Result<ExitStatus> {
    loop {
        if let Err(interrupted) = live.pause(SHORT_PAUSE) {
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
