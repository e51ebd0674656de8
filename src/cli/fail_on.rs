//! The flag `--fail-on`, and the exit code that follows from it.

use std::process::ExitCode;

use anyhow::ensure;

use super::FOUND;
use crate::analysis::audit::Failure;

/// The reasons that the user has `named`, or else the `default` ones.
pub(super) fn gates<'a, G: PartialEq>(
    named: &'a [G],
    default: &'a [G],
    none: &G,
) -> anyhow::Result<&'a [G]> {
    ensure!(
        !named.contains(none) || named.iter().all(|gate| gate == none),
        "--fail-on: none cannot be combined with other reasons"
    );
    Ok(if named.is_empty() { default } else { named })
}

pub(super) fn exit_code(failure: &Failure) -> ExitCode {
    if failure.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(FOUND) }
}
