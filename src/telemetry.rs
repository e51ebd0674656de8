//! The daemon's log on standard error, as text or JSON.
//!
//! A write to a pipe that nobody reads never returns. So a thread of its own writes the lines, and
//! those that do not fit into its queue are dropped.

use std::backtrace::Backtrace;
use std::io::{self, IsTerminal, Write};
use std::sync::{Arc, OnceLock, mpsc};
use std::time::Duration;
use std::{fmt, panic, thread};

use tracing_appender::non_blocking::{ErrorCounter, NonBlocking, NonBlockingBuilder, WorkerGuard};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::filter::{LevelFilter, ParseError};
use tracing_subscriber::fmt::format::{DefaultFields, FormatFields, Writer};

use crate::steps::printable;

/// A few megabytes. At the level `debug`, that is several seconds of a burst.
const QUEUED_LINES_MAX: usize = 16_384;
/// How long the end of the process waits for the last lines.
const FLUSH_MAX: Duration = Duration::from_secs(2);

/// The format of the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum LogFormat {
    /// Text.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

/// The running log. Dropping it writes the last lines.
pub(crate) struct Log {
    queue: NonBlocking,
    guard: Option<WorkerGuard>,
}

/// Standard error, as the thread of the log writes to it.
struct Output {
    dropped: Arc<OnceLock<ErrorCounter>>,
    reported: usize,
}

/// Starts the log. `level` is a level or a list of directives; the default is RUST_LOG.
pub(crate) fn start(format: LogFormat, level: Option<&str>) -> Result<Log, ParseError> {
    let builder = EnvFilter::builder().with_default_directive(LevelFilter::INFO.into());
    let mut filter = match level {
        Some(level) => builder.parse(level)?,
        None => builder.from_env_lossy(),
    };
    // The client warns of each broken connection. Its callers retry, and log the errors that last.
    if filter.max_level_hint() <= Some(LevelFilter::INFO) && !filter.to_string().contains("kube") {
        filter = filter.add_directive("kube_client::client=off".parse()?);
    }

    let dropped = Arc::new(OnceLock::new());
    let (queue, guard) = NonBlockingBuilder::default()
        .buffered_lines_limit(QUEUED_LINES_MAX)
        .finish(Output { dropped: dropped.clone(), reported: 0 });
    dropped.get_or_init(|| queue.error_counter());
    // The scheduler goes on after the panic of a plugin, so that message must not block either.
    let panics = queue.clone();
    panic::set_hook(Box::new(move |info| {
        print(&panics, &format!("quorate {info}\n{}", Backtrace::capture()));
    }));

    let log = tracing_subscriber::fmt().with_env_filter(filter).with_target(false);
    let lines = queue.clone();
    // This fails only if the log has already been started.
    _ = match format {
        LogFormat::Text => {
            let log = log.with_ansi(io::stderr().is_terminal()).fmt_fields(PrintableFields);
            log.with_writer(lines).try_init()
        }
        LogFormat::Json => {
            let log = log.json().flatten_event(true);
            log.with_writer(move || PrintableJson(lines.clone())).try_init()
        }
    };
    Ok(Log { queue, guard: Some(guard) })
}

fn print(queue: &NonBlocking, text: &str) {
    _ = queue.clone().write_all(format!("{text}\n").as_bytes());
}

impl Log {
    /// Adds a line as it is, whatever the level and the format.
    pub(crate) fn print(&self, line: &str) {
        print(&self.queue, line);
    }
}

impl Drop for Log {
    /// If the queue is full, the guard says so on standard output, which may be the same pipe.
    fn drop(&mut self) {
        let guard = self.guard.take();
        let (done, flushed) = mpsc::channel::<()>();
        _ = thread::Builder::new().spawn(move || drop((guard, done)));
        _ = flushed.recv_timeout(FLUSH_MAX);
    }
}

impl Write for Output {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        io::stderr().write(line)
    }

    /// The thread calls this whenever it has emptied its queue.
    fn flush(&mut self) -> io::Result<()> {
        let dropped = self.dropped.get().map_or(0, ErrorCounter::dropped_lines);
        let lines = dropped - std::mem::replace(&mut self.reported, dropped);
        if lines > 0 {
            tracing::error!(
                lines,
                "Lines of the log were dropped, because nobody read it in time."
            );
        }
        Ok(())
    }
}

/// Escapes control characters in the message and the fields of a line of text.
struct PrintableFields;

impl<'a> FormatFields<'a> for PrintableFields {
    fn format_fields<R: RecordFields>(&self, mut writer: Writer<'a>, fields: R) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&printable(&text))
    }
}

/// Takes whole lines of JSON. Escapes the control characters that JSON allows.
struct PrintableJson(NonBlocking);

impl Write for PrintableJson {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        print(&self.0, &printable(String::from_utf8_lossy(line).trim_end()));
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
