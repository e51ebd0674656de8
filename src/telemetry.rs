//! The log on standard error, as text or JSON.

use std::fmt;
use std::io::{self, IsTerminal, Write};

use tracing_subscriber::EnvFilter;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::filter::{LevelFilter, ParseError};
use tracing_subscriber::fmt::format::{DefaultFields, FormatFields, Writer};

use crate::steps::printable;

/// The format of the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum LogFormat {
    /// Text.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

/// Starts the log. `level` is a level or a list of directives; the default is RUST_LOG.
pub(crate) fn start(format: LogFormat, level: Option<&str>) -> Result<(), ParseError> {
    let builder = EnvFilter::builder().with_default_directive(LevelFilter::INFO.into());
    let mut filter = match level {
        Some(level) => builder.parse(level)?,
        None => builder.from_env_lossy(),
    };
    // The client warns of each broken connection. Its callers retry, and log the errors that last.
    if filter.max_level_hint() <= Some(LevelFilter::INFO) && !filter.to_string().contains("kube") {
        filter = filter.add_directive("kube_client::client=off".parse()?);
    }
    let log = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(io::stderr)
        // If standard error is closed, reporting the error there would panic.
        .log_internal_errors(false)
        .with_target(false);
    // This fails only if the log has already been started.
    _ = match format {
        LogFormat::Text => {
            log.with_ansi(io::stderr().is_terminal()).fmt_fields(PrintableFields).try_init()
        }
        LogFormat::Json => log.json().flatten_event(true).with_writer(|| PrintableJson).try_init(),
    };
    Ok(())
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

/// Standard error for whole lines of JSON. Escapes the control characters that JSON allows.
struct PrintableJson;

impl Write for PrintableJson {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let text = format!("{}\n", printable(String::from_utf8_lossy(line).trim_end()));
        io::stderr().write_all(text.as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}
