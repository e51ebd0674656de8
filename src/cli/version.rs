//! `quorate version`: the release of this program.

use std::process::ExitCode;

use serde_json::json;

use super::{Format, print, print_json, print_yaml};

/// The name of the JSON schema.
const SCHEMA: &str = "quorate.dev/version/v1";
const VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Debug, clap::Args)]
pub(crate) struct VersionArgs {
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
    /// Has no effect: unlike kubectl, this command never asks a cluster.
    #[arg(long = "client", hide = true)]
    _client: bool,
}

pub(crate) fn run(args: &VersionArgs) -> anyhow::Result<ExitCode> {
    let report = json!({"schema": SCHEMA, "version": VERSION});
    match args.output {
        Format::Text => print(&format!("quorate {VERSION}\n"))?,
        Format::Json => print_json(&report)?,
        Format::Yaml => print_yaml(&report)?,
    }
    Ok(ExitCode::SUCCESS)
}
