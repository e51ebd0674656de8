//! `quorate what-if upgrade`: drains one node after the other in a copy of the cluster.

use std::process::ExitCode;

use super::{DrainArgs, Versioned, caveat_of};
use crate::analysis::audit::upgrade::Upgrade;
use crate::analysis::audit::{DrainGate, Failure};
use crate::analysis::warnings::ignores_new_policy;
use crate::cli::audit::{ask_selected, read_accepted};
use crate::cli::cluster::{require_nodes, warn};
use crate::cli::selection::Selection;
use crate::cli::terminal::screen;
use crate::cli::{Format, fail_on};
use crate::model::all_of;
use crate::report::upgrade_text;

const SCHEMA: &str = "quorate.dev/upgrade/v1";
const FAIL_ON_LOSS: &str = "To get exit code 1 if data would be lost, add --fail-on lost-data.";
const NAMES_SHOWN_MAX: usize = 10;

#[derive(Debug, clap::Args)]
#[command(mut_arg("nodes", |nodes| nodes.help("The nodes to upgrade. By default all")))]
#[command(mut_arg("selector", |it| it.help("Only the nodes with these labels, such as pool=db")))]
#[command(mut_arg("fail_on", |it| it.help(
    "What makes the exit code 1. Separate several with commas. The default is \
     `stop,blocked,lost-data`"
)))]
pub(super) struct UpgradeArgs {
    /// A like node arrives before each drain, and the old one never returns.
    #[arg(long)]
    replace: bool,
    /// While a node reboots, fail only for obstacles that will stay when it is back. A node counts
    /// as rebooting for 30 minutes after its cordon or failure.
    #[arg(long)]
    allow_reboot: bool,
    #[command(flatten)]
    drain: DrainArgs,
}

pub(super) fn run(args: &UpgradeArgs) -> anyhow::Result<ExitCode> {
    let DrainArgs { scope, config, accept, output, verbose, .. } = &args.drain;
    let gates = fail_on::gates(&args.drain.fail_on, DrainGate::OF_UPGRADE, &DrainGate::None)?;
    let accepted = accept.as_deref().map(read_accepted).transpose()?.unwrap_or_default();
    let cluster = scope.read_configured(config.as_ref())?;
    require_nodes(&cluster.forbidden, &cluster.objects.gaps)?;
    let caveat = caveat_of(scope, &cluster);
    let call = scope.invocation_for(&cluster.objects);
    let mut nodes = args.drain.nodes(&cluster.objects.nodes)?;
    if nodes.is_empty() {
        nodes = cluster.objects.nodes.iter().map(|node| node.metadata.name.clone()).collect();
        nodes.sort();
    }

    let ignores_policy = ignores_new_policy(&cluster.objects);
    let report =
        ask_selected(scope, cluster, Selection::default(), accepted, |question, objects| {
            let quorate = &scope.profile(config.as_ref(), question.view)?;
            Ok(Upgrade { question, objects, quorate, replace: args.replace }.forecast(&nodes)?)
        })?;
    let is_excused = args.allow_reboot && !report.rebooting.is_empty();
    if is_excused {
        let nodes = all_of(&report.rebooting, NAMES_SHOWN_MAX);
        let lasting = report.obstacles.iter().filter(|it| it.is_lasting && it.accepted.is_none());
        let lasting = all_of(lasting.map(|it| &it.object), NAMES_SHOWN_MAX);
        let lasting = if lasting.is_empty() { "none" } else { &lasting };
        warn(format_args!("{nodes} may be rebooting, so only lasting obstacles count: {lasting}"));
    }
    let failure =
        Failure::of_upgrade(&report, gates, is_excused).with_policy(ignores_policy, gates);
    let misses_loss = !gates.contains(&DrainGate::LostData)
        && !gates.contains(&DrainGate::None)
        && report.open_losses().next().is_some();
    let hint = if misses_loss { FAIL_ON_LOSS } else { "" };
    let text = || upgrade_text(&report, &failure, [hint, caveat], *verbose, &call, &screen());
    output.print(&Versioned { schema: SCHEMA, report: &report }, text)?;
    if misses_loss && failure.is_empty() && !matches!(output, Format::Text) {
        warn(format_args!("{hint}"));
    }
    Ok(fail_on::exit_code(&failure))
}
