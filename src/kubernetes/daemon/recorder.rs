//! Writes the recording: each call of the scheduler, before its effects are carried out.

use std::fs::{File, Permissions};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

use crate::model::Instant;
use crate::process::Tap;
use crate::scheduler::recording::{FirstLine, RecordedCall, effects_hash, redacted};
use crate::scheduler::{Credit, Effect, Event};

/// Only the owner can read and write a recording.
const MODE: u32 = 0o600;

/// Writes lines until an error occurs. Then scheduling continues without a recording.
pub(super) struct Recorder {
    /// None after a write has failed.
    out: Option<BufWriter<File>>,
}

impl Recorder {
    /// Starts a new recording and replaces an existing file.
    pub(super) fn create(path: &Path, first: &FirstLine) -> io::Result<Self> {
        let mut out = BufWriter::new(create_private(path)?);
        write_line(&mut out, first)?;
        out.flush()?;
        Ok(Self { out: Some(out) })
    }

    fn write(&mut self, write: impl FnOnce(&mut BufWriter<File>) -> io::Result<()>) {
        let Some(out) = &mut self.out else { return };
        if let Err(error) = write(out) {
            tracing::error!(%error, "Failed to write the recording. It ends here.");
            self.out = None;
        }
    }
}

impl Tap for Recorder {
    fn observe(&mut self, at: Instant, event: &Event) {
        self.write(|out| write_line(out, &RecordedCall::Observe { at, event: redacted(event)? }));
    }

    /// When this returns, the operating system has all lines, so that they survive the end of the
    /// process.
    fn advance(&mut self, now: Instant, credit: Credit, effects: &[Effect]) {
        self.write(|out| {
            let effects = effects_hash(effects)?;
            let call: RecordedCall = RecordedCall::Advance { now, credit, effects };
            write_line(out, &call)?;
            out.flush()
        });
    }
}

fn create_private(path: &Path) -> io::Result<File> {
    let file = File::options().write(true).create(true).truncate(true).mode(MODE).open(path)?;

    // An existing file has kept its mode. That of a device or a pipe is not ours to change.
    if file.metadata()?.is_file() {
        file.set_permissions(Permissions::from_mode(MODE))?;
    }
    Ok(file)
}

fn write_line(out: &mut impl Write, line: &impl serde::Serialize) -> io::Result<()> {
    // Encodes to memory first, so that a line is written as a whole.
    let mut text = serde_json::to_vec(line)?;
    text.push(b'\n');
    out.write_all(&text)
}
