//! `quorate what-if upgrade`: drains one node after the other in a copy of the cluster.

use std::path::PathBuf;
use std::process::ExitCode;

use super::{DrainArgs, DrainGate, Versioned, caveat_of};
use crate::analysis::audit::upgrade::{LOST_DATA, Upgrade};
use crate::cli::audit::{ask_selected, read_accepted};
use crate::cli::cluster::{require_nodes, warn};
use crate::cli::selection::Selection;
use crate::cli::terminal::screen;
use crate::cli::{FOUND, Format};
use crate::model::all_of;
use crate::report::upgrade_text;

const SCHEMA: &str = "quorate.dev/upgrade/v1";
const NAMES_SHOWN_MAX: usize = 10;

#[derive(Debug, clap::Args)]
#[command(mut_arg("nodes", |nodes| nodes.help("The nodes to upgrade. By default all")))]
#[command(mut_arg("selector", |it| it.help("Only the nodes with these labels, such as pool=db")))]
pub(super) struct UpgradeArgs {
    /// A like node arrives before each drain, and the old one never returns.
    #[arg(long)]
    replace: bool,
    /// A YAML file with the databases whose obstacles are accepted, as in the audit. To accept
    /// a loss of data, write lost-data:NAMESPACE/NAME.
    #[arg(long, value_name = "FILE")]
    accept: Option<PathBuf>,
    /// While a node reboots, fail only for obstacles that will stay when it is back. A node counts
    /// as rebooting for 30 minutes after its cordon or failure.
    #[arg(long)]
    allow_reboot: bool,
    #[command(flatten)]
    drain: DrainArgs,
}

pub(super) fn run(args: &UpgradeArgs) -> anyhow::Result<ExitCode> {
    let DrainArgs { scope, config, fail_on, output, verbose, .. } = &args.drain;
    let accepted = args.accept.as_deref().map(read_accepted).transpose()?.unwrap_or_default();
    let cluster = scope.read_configured(config.as_ref())?;
    require_nodes(&cluster.forbidden, &cluster.objects.gaps)?;
    let caveat = caveat_of(scope, &cluster);
    let call = scope.invocation_for(&cluster.objects);
    let mut nodes = args.drain.nodes(&cluster.objects.nodes)?;
    if nodes.is_empty() {
        nodes = cluster.objects.nodes.iter().map(|node| node.metadata.name.clone()).collect();
        nodes.sort();
    }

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
    let fails = fail_on.iter().any(|gate| {
        let open = report.obstacles.iter().filter(|it| it.accepted.is_none());
        let mut open = open.filter(|it| it.is_lasting || !is_excused);
        match gate {
            DrainGate::Stop => open.any(|it| !it.kind.is_of_drain()),
            DrainGate::Blocked => open.any(|it| it.kind.is_of_drain()),
            DrainGate::LostData => report.open_losses().next().is_some(),
        }
    });
    let hint = report.open_losses().next().map(|loss| match fail_on.contains(&DrainGate::LostData) {
        true => format!(
            "To accept a loss of data, add the key {LOST_DATA}{} to the file of --accept, with a \
             reason as its value.",
            loss.object
        ),
        false => "To get exit code 1 if data would be lost, add --fail-on lost-data.".to_owned(),
    });
    let notes = [hint.as_deref().unwrap_or_default(), caveat];
    let text = || upgrade_text(&report, notes, *verbose, &call, &screen());
    output.print(&Versioned { schema: SCHEMA, report: &report }, text)?;
    if !fails
        && !matches!(output, Format::Text)
        && let Some(hint) = hint
    {
        warn(format_args!("{hint}"));
    }
    Ok(if fails { ExitCode::from(FOUND) } else { ExitCode::SUCCESS })
}
