//! `quorate what-if`: what a failure or a drain would do to the databases. Changes nothing.

use std::collections::BTreeMap;
use std::process::ExitCode;

use anyhow::ensure;
use serde::Serialize;

use super::audit::{ask_about, losses};
use super::cluster::{ScopeArgs, require_nodes};
use super::recovery::examine_loss;
use super::selection::{node_name, selector};
use super::terminal::screen;
use super::{FOUND, Format, print, print_json, print_yaml};
use crate::analysis::audit::{DrainReport, DrainWaits, IfLost, LostMember, drain_with_waits};
use crate::api::Node;
use crate::model::{Selector, Str};
use crate::report::{drain_text, if_lost_text, recovery_text, waits_text};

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
    output: Format,
}

#[derive(Debug, clap::Args)]
struct DrainArgs {
    /// The names of the nodes, in the order in which they are drained.
    #[arg(required_unless_present = "selector", value_name = "NODE")]
    nodes: Vec<String>,
    /// Drain the nodes with these labels instead, such as pool=db, in the order of their names.
    #[arg(long, short = 'l', value_name = "SELECTOR", value_parser = selector)]
    #[arg(conflicts_with = "nodes")]
    selector: Option<Selector>,
    /// What makes the exit code 1. Separate several with commas. By default, nothing does.
    #[arg(long, value_enum, value_delimiter = ',', value_name = "WHAT")]
    fail_on: Vec<DrainGate>,
    #[command(flatten)]
    scope: ScopeArgs,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
}

/// A reason for a drain to fail a job.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum DrainGate {
    /// A database that loses a member would be down or may be, even for a moment.
    Stop,
    /// The drain would not complete, or may not.
    Blocked,
}

#[derive(Serialize)]
struct LossReport<'a> {
    schema: &'static str,
    #[serde(flatten)]
    if_lost: &'a IfLost,
    members: &'a [LostMember],
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Drained<'a> {
    schema: &'static str,
    #[serde(flatten)]
    report: &'a DrainReport,
    #[serde(flatten)]
    waits: DrainWaits,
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
            Format::Json => print_json(&LossReport { schema: LOSE_SCHEMA, if_lost, members })?,
            Format::Yaml => print_yaml(&LossReport { schema: LOSE_SCHEMA, if_lost, members })?,
            Format::Text => {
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
    let nodes = args.nodes(&objects.nodes)?;

    let (report, waits) = ask_about(&args.scope, cluster, BTreeMap::new(), |question| {
        let quorate = args.scope.default_profile(question.view)?;
        Ok(drain_with_waits(question, Some(&quorate), &nodes)?)
    })?;
    let drained = Drained { schema: DRAIN_SCHEMA, report: &report, waits };
    match args.output {
        Format::Json => print_json(&drained)?,
        Format::Yaml => print_yaml(&drained)?,
        Format::Text => {
            print(&drain_text(&report, &screen()))?;
            print(&waits_text(&drained.waits, &screen()))?;
            if may_lack_budgets {
                print("\nThe dump has no PodDisruptionBudgets, which can block a drain.\n")?;
            }
        }
    }
    let fails = args.fail_on.iter().any(|gate| gate.fails(&report));
    Ok(if fails { ExitCode::from(FOUND) } else { ExitCode::SUCCESS })
}

impl DrainArgs {
    /// The names of the nodes to drain.
    fn nodes(&self, all: &[Node]) -> anyhow::Result<Vec<Str>> {
        let Some(selector) = &self.selector else {
            let names = self.nodes.iter().map(|typed| {
                node_name(typed).or(typed.strip_prefix("node=")).unwrap_or(typed).into()
            });
            return Ok(names.collect());
        };
        let nodes = all.iter().filter(|node| selector.matches(&node.metadata.labels));
        let mut names: Vec<Str> = nodes.map(|node| node.metadata.name.clone()).collect();
        ensure!(!names.is_empty(), "--selector: no node matches {selector}");
        names.sort();
        Ok(names)
    }
}

impl DrainGate {
    fn fails(self, report: &DrainReport) -> bool {
        match self {
            Self::Stop => {
                let down = [&report.stops, &report.interrupted, &report.already_down];
                down.iter().any(|names| !names.is_empty()) || !report.may_stop.is_empty()
            }
            Self::Blocked => {
                let mut nodes = report.nodes.iter();
                nodes.any(|node| !node.blocked.is_empty() || node.is_stuck())
                    || !report.may_block.is_empty()
            }
        }
    }
}
