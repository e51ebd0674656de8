//! Runs other programs, without a shell: kubectl, and the credential plugins of a kubeconfig.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{Command, ExitStatus, Stdio};
use std::thread::{self, JoinHandle};
use std::time::Duration;

/// `CLUSTER NODES` of the largest clusters has a fifth of this. Parsers refuse what ends early.
const OUTPUT_BYTES_MAX: u64 = 1 << 20;
/// How soon the end of a program is noticed.
const PAUSE: Duration = Duration::from_millis(10);

/// What a program reads, and where its standard error goes.
pub(crate) enum Streams<'a> {
    /// It reads this text, and its messages are returned.
    Captured(&'a str),
    /// It reads nothing. Each message is shown at once, as this function rewrites it.
    Shown(Box<dyn Fn(String) -> String + Send>),
    /// It talks to the user.
    Terminal,
}

pub(crate) struct Ended {
    pub status: ExitStatus,
    pub output: String,
    pub messages: String,
}

/// Kills the program and returns none once `may_go_on` is false.
pub(crate) fn run(
    mut command: Command,
    streams: Streams<'_>,
    mut may_go_on: impl FnMut() -> bool,
) -> io::Result<Option<Ended>> {
    if !matches!(streams, Streams::Terminal) {
        command.stdin(Stdio::piped()).stderr(Stdio::piped());
    }
    let mut child = command.stdout(Stdio::piped()).spawn()?;
    let output = read(child.stdout.take());
    let stdin = child.stdin.take();
    let messages = match streams {
        Streams::Captured(text) => {
            // The exit status tells if the program has ended without reading.
            _ = stdin.map(|mut stdin| stdin.write_all(text.as_bytes()));
            read(child.stderr.take())
        }
        Streams::Shown(rewrite) => {
            drop(stdin);
            show(child.stderr.take(), rewrite)
        }
        Streams::Terminal => read(None::<io::Empty>),
    };

    while may_go_on() {
        if let Some(status) = child.try_wait()? {
            let [output, messages] = [output, messages].map(|text| text.join().unwrap_or_default());
            return Ok(Some(Ended { status, output, messages }));
        }
        thread::sleep(PAUSE);
    }
    // Ctrl-C may have ended it already.
    _ = child.kill();
    child.wait().map(|_| None)
}

/// Reads on another thread, so that a full pipe does not block the program.
fn read(pipe: Option<impl Read + Send + 'static>) -> JoinHandle<String> {
    thread::spawn(move || {
        let mut bytes = Vec::new();
        if let Some(mut pipe) = pipe {
            _ = pipe.by_ref().take(OUTPUT_BYTES_MAX).read_to_end(&mut bytes);
            _ = io::copy(&mut pipe, &mut io::sink());
        }
        String::from_utf8_lossy(&bytes).into_owned()
    })
}

fn show(
    pipe: Option<impl Read + Send + 'static>,
    rewrite: Box<dyn Fn(String) -> String + Send>,
) -> JoinHandle<String> {
    thread::spawn(move || {
        let lines = pipe.into_iter().flat_map(|pipe| BufReader::new(pipe).split(b'\n'));
        for line in lines.map_while(Result::ok) {
            // Standard error may be closed.
            _ = writeln!(io::stderr(), "{}", rewrite(String::from_utf8_lossy(&line).into_owned()));
        }
        String::new()
    })
}
