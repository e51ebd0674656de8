//! The whole program: parses the command line and maps errors to exit codes.

use std::io::{self, Write};
use std::process::ExitCode;

use super::{BAD_INPUT, Cli};
use crate::framework::Registry;

/// Runs the program `quorate` with these plugins and the arguments of this process.
///
/// ```no_run
/// # use quorate::plugin::{Base, Instance, Registration};
/// # const MY_PLUGIN: Registration = Registration {
/// #     name: "Mine", summary: "", points: &[], weight: 0, base: Base::Database,
/// #     build: |_| Ok(Instance::default()),
/// # };
/// fn main() -> std::process::ExitCode {
///     quorate::main(quorate::plugin::registry().with(MY_PLUGIN))
/// }
/// ```
pub fn main(registry: Registry) -> ExitCode {
    Cli::read().run(&registry).unwrap_or_else(|error| refuse(&error).into())
}

/// Prints an error, and returns the exit code for it.
pub(super) fn refuse(error: &anyhow::Error) -> u8 {
    // Standard error may be closed.
    _ = writeln!(io::stderr(), "{}", refusal(error));
    BAD_INPUT
}

pub(super) fn refusal(error: &anyhow::Error) -> String {
    format!("quorate: {}", line(error))
}

/// The error and its causes on one line, each cause once. Control characters, for example in the
/// name of a file, are escaped.
fn line(error: &anyhow::Error) -> String {
    let mut text = error.to_string();
    for cause in error.chain().skip(1).map(ToString::to_string) {
        if !text.ends_with(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    let mut line = String::new();
    for c in text.chars() {
        match c {
            '"' | '\'' | '\\' => line.push(c),
            _ => line.extend(c.escape_debug()),
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::line;

    #[test]
    fn each_cause_is_printed_once_and_on_the_same_line() {
        let check = |error: anyhow::Error, expected: &str| assert_eq!(line(&error), expected);
        check(anyhow!("no room"), "no room");
        check(anyhow!("no room").context("a.yaml"), "a.yaml: no room");
        check(anyhow!("no room").context("a.yaml: no room"), "a.yaml: no room");
        check(anyhow!("no room").context("line 1").context("a.yaml"), "a.yaml: line 1: no room");
        check(anyhow!("no room").context("a\n\u{1b}[31m.yaml"), "a\\n\\u{1b}[31m.yaml: no room");
    }
}
