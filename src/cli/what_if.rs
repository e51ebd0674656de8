//! `quorate what-if`: what a failure or a drain would do to the databases. Changes nothing.

use std::collections::BTreeMap;
use std::process::ExitCode;

use serde::Serialize;

use super::audit::{ask_about, losses};
use super::cluster::{ScopeArgs, require_nodes};
use super::recovery::examine_loss;
use super::terminal::screen;
use super::{Output, print, print_json};
use crate::analysis::audit::{DrainReport, IfLost, LostMember, drain};
use crate::model::Str;
use crate::report::{drain_text, if_lost_text, recovery_text};

/// The names of the JSON schemas.
const LOSE_SCHEMA: &str = "quorate.dev/what-if/v1";
const DRAIN_SCHEMA: &str = "quorate.dev/drain/v1";

#[derive(Debug, clap::Args)]
pub struct WhatIfArgs {
    #[command(subcommand)]
    event: WhatIfCommand,
}

#[derive(Debug, clap::Subcommand)]
enum WhatIfCommand {
    /// Shows which databases stop if these fail at the same time.
    Lose(LoseArgs),
    /// Shows in which order the pods of these nodes would leave, what would block `kubectl drain`,
    /// and which databases would stop, in all namespaces.
    Drain(DrainArgs),
}

#[derive(Debug, clap::Args)]
struct LoseArgs {
    /// node=NAME, rack=ZONE/RACK, zone=NAME, region=NAME, any node label KEY=VALUE, or the name of
    /// a declared domain.
    #[arg(required = true, value_delimiter = ',', value_name = "WHAT")]
    lost: Vec<String>,
    #[command(flatten)]
    scope: ScopeArgs,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Output,
}

#[derive(Debug, clap::Args)]
struct DrainArgs {
    /// The names of the nodes, in the order in which they are drained.
    #[arg(required = true, value_name = "NODE")]
    nodes: Vec<Str>,
    #[command(flatten)]
    scope: ScopeArgs,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Output,
}

#[derive(Serialize)]
struct LossReport<'a> {
    schema: &'static str,
    #[serde(flatten)]
    if_lost: &'a IfLost,
    members: &'a [LostMember],
}

#[derive(Serialize)]
struct Drained<'a> {
    schema: &'static str,
    #[serde(flatten)]
    report: &'a DrainReport,
}

pub fn run(args: &WhatIfArgs) -> anyhow::Result<ExitCode> {
    match &args.event {
        WhatIfCommand::Lose(args) => lose(args),
        WhatIfCommand::Drain(args) => drain_nodes(args),
    }
}

fn lose(args: &LoseArgs) -> anyhow::Result<ExitCode> {
    if let (Some(if_lost), members) = &examine_loss(&args.scope, &losses(&args.lost)?)? {
        match args.output {
            Output::Json => print_json(&LossReport { schema: LOSE_SCHEMA, if_lost, members })?,
            Output::Text => {
                print(&if_lost_text(if_lost, args.scope.namespace.as_deref(), &screen()))?;
                print(&recovery_text(members, &screen()))?;
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn drain_nodes(args: &DrainArgs) -> anyhow::Result<ExitCode> {
    let cluster = args.scope.read()?;
    require_nodes(&cluster.forbidden)?;
    let objects = &cluster.objects;
    let is_foreign_dump = args.scope.cluster.has_snapshot() && objects.dump.is_none();
    let may_lack_budgets = is_foreign_dump && objects.pod_disruption_budgets.is_empty();

    let report = ask_about(&args.scope, cluster, BTreeMap::new(), |question| {
        Ok(drain(question, &args.nodes)?)
    })?;
    match args.output {
        Output::Json => print_json(&Drained { schema: DRAIN_SCHEMA, report: &report })?,
        Output::Text => {
            print(&drain_text(&report, &screen()))?;
            if may_lack_budgets {
                print("\nThe dump has no PodDisruptionBudgets, which can block a drain.\n")?;
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}
