//! `quorate assumptions`: what the verdict on a database rests on.

use std::process::ExitCode;

use anyhow::bail;
use serde_json::json;

use super::audit::examine;
use super::cluster::ScopeArgs;
use super::terminal::screen;
use super::{Format, print, print_json, print_yaml};
use crate::analysis::audit::GroupReport;
use crate::report::assumptions_text;

/// The name of the JSON schema.
const SCHEMA: &str = "quorate.dev/assumptions/v1";

#[derive(Debug, clap::Args)]
pub(crate) struct AssumptionsArgs {
    /// The database, as NAMESPACE/NAME.
    database: String,
    #[command(flatten)]
    scope: ScopeArgs,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
}

pub(crate) fn run(args: &AssumptionsArgs) -> anyhow::Result<ExitCode> {
    let invocation = args.scope.invocation();
    let mut report = examine(&args.scope, &[])?.report;
    report.connect(&invocation.connection());

    // A policy replaces all requirements, so the name of a part stands for its whole database.
    let mut words = args.database.split('/');
    let wanted = [words.next(), words.next()];
    let is_wanted = |group: &&GroupReport| match wanted {
        [Some(name), None] => *group.cluster == *name,
        _ => wanted == [Some(&*group.namespace), Some(&*group.cluster)],
    };
    let groups: Vec<&GroupReport> = report.groups.iter().filter(is_wanted).collect();
    let name = &args.database;
    let Some(first) = groups.first() else {
        bail!("there is no database {name} in {}", args.scope.source());
    };
    if groups.iter().any(|group| group.namespace != first.namespace) {
        bail!("{name}: expected NAMESPACE/NAME, because several namespaces have this database");
    }

    match args.output {
        Format::Json => print_json(&json!({"schema": SCHEMA, "groups": groups}))?,
        Format::Yaml => print_yaml(&json!({"schema": SCHEMA, "groups": groups}))?,
        Format::Text => print(&assumptions_text(&report, &groups, &invocation, &screen()))?,
    }
    Ok(ExitCode::SUCCESS)
}
