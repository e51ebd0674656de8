//! `quorate simulate`: simulates the scheduler with an experiment, with a dump, or with faults.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, anyhow, bail};
use clap::ValueEnum;
use comfy_table::Table;

use super::cluster::warned;
use super::faults::SeedRange;
use super::terminal::{invocation, screen};
use super::{
    FOUND, Format, PageFormat, demo_simulation, faults, new_table, print, print_json, print_yaml,
    progress, quorums, sweep, timeline,
};
use crate::framework::Registry;
use crate::model::{counted, plain};
use crate::offline::input::read_dumps;
use crate::report::page::{HtmlPage, Placement};
use crate::report::{Tone, placements_text, simulation_verdict};
use crate::sim::placer::Placer;
use crate::sim::report::{PodReport, RunReport, SimulationReport};
use crate::sim::simulation::Simulation;
use crate::sim::sweep::{Shard, Strategies};
use crate::sim::timeline::{FILE_NAME, Options, Scenario, Strategy};
use crate::steps::printable;
use crate::waiting::in_words;

/// How many pending pods, and how many pending claims, the text shows for each run.
const PENDING_SHOWN_MAX: usize = 10;
/// How many workloads the text shows for each run.
const WORKLOADS_SHOWN_MAX: usize = 100;

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("input"))]
pub struct SimulateArgs {
    /// The folder of an experiment, such as simulations/quickstart.
    #[arg(group = "input", conflicts_with = "config", value_name = "FOLDER")]
    experiment: Option<PathBuf>,
    /// The dump of a cluster: a file or a folder with Kubernetes objects. All its pending pods are
    /// scheduled, whatever their schedulerName. Repeat the flag to add more.
    #[arg(long, group = "input", value_name = "FILE|FOLDER")]
    snapshot: Vec<PathBuf>,
    /// Let Quorate and the rules of kube-scheduler place the databases of the demo cluster anew.
    #[arg(long, group = "input", conflicts_with = "config")]
    demo: bool,
    /// With --demo: show the filters and scores with which Quorate has placed this pod.
    #[arg(long, value_name = "POD")]
    #[arg(conflicts_with_all = ["experiment", "snapshot", "merge", "faults", "seeds", "timeline"])]
    #[arg(conflicts_with_all = ["infrastructure", "output"])]
    why: Option<String>,
    /// A configuration of Quorate or of kube-scheduler, for --snapshot. Experiments have their own.
    #[arg(long, requires = "snapshot", value_name = "FILE")]
    config: Option<PathBuf>,
    /// The seed of all random choices. By default that of the experiment, or 0.
    #[arg(long, value_name = "N", conflicts_with = "faults")]
    seed: Option<u64>,
    /// Run each strategy with each of these seeds, on all cores, and print medians and ranges.
    /// 1..21 means 1 to 20.
    #[arg(long, value_name = "A..B", conflicts_with = "seed")]
    seeds: Option<SeedRange>,
    /// With --seeds: run only one of several parts, such as 0/4, and print it for --merge.
    #[arg(long, requires = "seeds", conflicts_with = "faults", value_name = "INDEX/COUNT")]
    shard: Option<Shard>,
    /// Print the result of a sweep from the output of all its shards. `-` is standard input.
    #[arg(long, group = "input", num_args = 1.., value_name = "FILE")]
    #[arg(conflicts_with_all = ["seed", "seeds", "timeline", "fill", "compare", "infrastructure"])]
    merge: Vec<PathBuf>,
    /// Play this timeline, such as simulations/service-catalog, on the cluster. By default the
    /// timeline.yaml of the experiment, if it has one.
    #[arg(long, value_name = "FILE|FOLDER", conflicts_with = "faults")]
    timeline: Option<PathBuf>,
    /// With a timeline: add applications until the pods request this much of the cluster.
    #[arg(long, value_name = "PERCENT", conflicts_with = "faults")]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=100))]
    fill: Option<u32>,
    /// The strategies to compare: database, parity, random, exact. With a timeline: parity,
    /// soft-spread, hard-spread, descheduler, database, repair, required, required-repair. Replaces
    /// the list of the experiment.
    #[arg(long, value_name = "LIST", value_delimiter = ',', conflicts_with = "faults")]
    compare: Option<Vec<String>>,
    /// A file of kind Infrastructure, which declares power feeds, switches and other failure
    /// domains.
    #[arg(long, value_name = "FILE", conflicts_with = "faults")]
    infrastructure: Option<PathBuf>,
    #[command(flatten)]
    faults: faults::FaultsArgs,
    /// Also show the tables of runs, strategies and workloads, and the hash of all decisions.
    #[arg(long, short)]
    verbose: bool,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: PageFormat,
    /// Exit with code 1 if this condition holds.
    #[arg(long, value_enum, value_name = "WHAT")]
    fail_on: Vec<FailOn>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum FailOn {
    /// A pod is still pending at the end.
    Pending,
}

pub fn run(args: &SimulateArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    if args.faults.faults.is_some() {
        return faults::run(&args.faults, args.seeds.clone(), args.output_with("--faults")?);
    }
    if (args.seeds.is_some() || !args.merge.is_empty()) && !args.fail_on.is_empty() {
        bail!("--fail-on: expected a single seed, not a sweep");
    }
    if !args.merge.is_empty() {
        return sweep::merge(&args.merge, args.output_with("--merge")?);
    }

    let mut simulation = args.read(registry)?;
    let timeline = args.timeline_file();
    let strategies = args.strategies(&mut simulation, timeline.as_deref())?;
    if let Some(SeedRange(seeds)) = args.seeds.clone() {
        let output = args.output_with("--seeds")?;
        return sweep::run(&simulation, strategies, seeds, args.shard, registry, output);
    }

    let fails_on_pending = args.fail_on.contains(&FailOn::Pending);
    if let Strategies::Timeline { file, options, strategies } = strategies {
        let scenario = Scenario::read(&simulation, file, options, simulation.seed)?;
        return timeline::run(&scenario, &strategies, registry, args.output, fails_on_pending);
    }

    let bar = progress::bar(0, "{spinner} {bar:40} {pos}/{len} bound, {msg}");
    let report = simulation.run(registry, |run, progress| {
        bar.set_length(progress.pods as u64);
        bar.set_position(progress.bound as u64);
        if !bar.is_hidden() {
            bar.set_message(format!("{}: {} pending", run.name, progress.waiting));
        }
    })?;
    bar.finish_and_clear();
    match args.output {
        PageFormat::Json => print_json(&report)?,
        PageFormat::Yaml => print_yaml(&report)?,
        PageFormat::Text => match &args.why {
            Some(pod) => print(&demo_simulation::decision(&report, pod, registry)?)?,
            None => print(&(text(&report, args) + &args.next_command(&report)))?,
        },
        PageFormat::Html => print(&page(&report)?)?,
    }
    let failed = fails_on_pending && report.pending > 0;
    Ok(if failed { ExitCode::from(FOUND) } else { ExitCode::SUCCESS })
}

impl SimulateArgs {
    fn read(&self, registry: &Registry) -> anyhow::Result<Simulation> {
        progress::phase("Reading the input");
        let mut simulation = match (&self.experiment, self.snapshot.first()) {
            (Some(folder), _) => Simulation::of_experiment(folder, registry)?,
            (None, Some(dump)) => {
                let name = dump.file_name().unwrap_or_default().to_string_lossy().into_owned();
                let objects = warned(read_dumps(&self.snapshot, true)?);
                Simulation::of_objects(name, objects, self.config.as_deref(), 0, registry)?
            }
            (None, None) if self.demo => demo_simulation::simulation(registry)?,
            (None, None) => bail!("expected the folder of an experiment, --snapshot or --demo"),
        };

        simulation.seed = self.seed.unwrap_or(simulation.seed);
        if let Some(file) = &self.infrastructure {
            simulation.declare(file)?;
        }
        Ok(simulation)
    }

    /// The strategies to compare. Without a timeline, they replace those of the simulation.
    fn strategies<'a>(
        &self,
        simulation: &mut Simulation,
        timeline: Option<&'a Path>,
    ) -> anyhow::Result<Strategies<'a>> {
        if let Some(file) = timeline {
            let strategies = timeline::strategies(self.compare.as_deref())?;
            let options = Options { is_dump: !self.snapshot.is_empty(), fill_percent: self.fill };
            return Ok(Strategies::Timeline { file, options, strategies });
        }
        if self.fill.is_some() {
            bail!("--fill: expected a timeline, such as --timeline simulations/service-catalog");
        }

        if let Some(names) = &self.compare {
            simulation.compare_with(&placers(names)?);
        } else if self.output == PageFormat::Html {
            simulation.compare_with(&[Placer::Parity]);
        }
        Ok(Strategies::Placers(simulation.placers()))
    }

    /// The format of the output with a flag that has no page.
    fn output_with(&self, flag: &str) -> anyhow::Result<Format> {
        match self.output {
            PageFormat::Text => Ok(Format::Text),
            PageFormat::Json => Ok(Format::Json),
            PageFormat::Yaml => Ok(Format::Yaml),
            PageFormat::Html => bail!("--output html: expected text, json or yaml with {flag}"),
        }
    }

    /// Ends the text of the demo.
    fn next_command(&self, report: &SimulationReport) -> String {
        let pod = demo_simulation::decisive_pod(report)
            .filter(|_| self.demo && self.infrastructure.is_none());
        let Some(pod) = pod else { return String::new() };
        let seed = self.seed.map(|seed| format!("--seed={seed}"));
        let arguments = ["simulate", "--demo", "--why", &pod].into_iter().chain(seed.as_deref());
        let invocation = invocation(Vec::new());
        let command = invocation.command(arguments);
        format!("\nTo see the filters and scores behind one decision of Quorate:\n  {command}\n")
    }

    /// The timeline to play, if there is one.
    fn timeline_file(&self) -> Option<PathBuf> {
        match &self.timeline {
            Some(folder) if folder.is_dir() => Some(folder.join(FILE_NAME)),
            Some(file) => Some(file.clone()),
            None => Some(self.experiment.as_ref()?.join(FILE_NAME)).filter(|file| file.exists()),
        }
    }
}

/// The strategies of `--compare` without a timeline.
fn placers(names: &[String]) -> anyhow::Result<Vec<Placer>> {
    let parse = |name: &String| {
        name.parse().map_err(|expected| match Strategy::named(name) {
            Some(_) => anyhow!("--compare: {name}: {expected}, or a --timeline for this strategy"),
            None => anyhow!("--compare: {name}: {expected}"),
        })
    };
    names.iter().map(parse).collect()
}

/// The databases as another strategy and as Quorate places them.
fn page(report: &SimulationReport) -> anyhow::Result<String> {
    let (ours, others): (Vec<_>, Vec<_>) =
        report.compare.iter().partition(|row| row.profile == Placer::Database);
    let rows = others.first().zip(ours.first());
    let (other, ours) = rows.context("--output html: expected another strategy in --compare")?;
    let maps = other.map.as_ref().zip(ours.map.as_ref());
    let (other_map, our_map) = maps.context("the simulation has no run")?;
    let titles = [other, ours].map(|row| format!("with {}", row.profile.title()));
    let placements = [
        Placement { title: &titles[0], map: other_map },
        Placement { title: &titles[1], map: our_map },
    ];
    Ok(HtmlPage::comparing(&report.simulation, placements).render()?)
}

fn text(report: &SimulationReport, args: &SimulateArgs) -> String {
    let screen = screen();
    // The maps are those of the first run.
    let verdict = simulation_verdict(&report.compare).filter(|_| report.runs.len() == 1);
    let first = screen.wrap("", verdict.as_ref().unwrap_or(&headline(report)));
    let mut text = screen.paint(Tone::Headline, first.trim_end()) + "\n";
    text += &screen.wrap("", &source(report, args, verdict.is_some()));
    text += &ignored_text(report);
    if verdict.is_some() {
        text += &placements_text(&report.compare, &screen);
    }
    if args.verbose || report.runs.len() > 1 {
        text += &format!("\n{}\n", runs_table(&report.runs).trim_fmt());
    }
    text += &match args.verbose || verdict.is_none() {
        true => quorums::text(report),
        false => quorums::infeasible(report),
    };
    if args.verbose {
        text += &spread_text(report);
    }
    text.extend(
        report.runs.iter().filter(|run| args.verbose || run.claims.pending > 0).map(claims_text),
    );
    text.extend(report.runs.iter().map(pending_text));
    if args.verbose {
        text += &format!("\ndecisionsHash {}\n", report.decisions_hash);
    }
    text
}

/// What was simulated. Below a verdict, it also says which strategies leave pods pending.
fn source(report: &SimulationReport, args: &SimulateArgs, has_verdict: bool) -> String {
    let SimulationReport { simulation, profile, seed, placed, pending, compare, .. } = report;
    let mut text = match args.demo {
        true => format!(
            "Each places the {} pods of the demo cluster on its empty nodes, with seed {seed}.",
            placed + pending
        ),
        false => format!("Simulated {simulation} with profile {profile}, seed {seed}."),
    };
    for row in compare.iter().filter(|row| has_verdict && row.pending > 0) {
        let pods = counted(row.pending, "pod");
        text += &format!(" With {}, {pods} would stay Pending.", row.profile.title());
    }
    if has_verdict && !args.snapshot.is_empty() {
        text += " The maps assume that all nodes and members are healthy.";
    }
    text
}

/// What in the input has no effect.
fn ignored_text(report: &SimulationReport) -> String {
    let screen = screen();
    let mut text = String::new();
    if !report.ignored.is_empty() {
        let kinds = report.ignored.iter().map(|(kind, count)| format!("{count} {kind}"));
        let kinds = kinds.collect::<Vec<_>>().join(", ");
        text += &screen.wrap("", &format!("Ignored objects: {kinds}."));
    }
    for refused in &report.refused_policies {
        let of = if refused.namespace.is_empty() { "" } else { "/" };
        let name = format!("{}{of}{}", refused.namespace, refused.name);
        text += &screen.wrap("", &format!("Ignored invalid policy {name}: {}.", refused.error));
    }
    text
}

fn spread_text(report: &SimulationReport) -> String {
    let screen = screen();
    let mut text = String::new();
    for run in &report.runs {
        if !run.spread.is_empty() {
            let name = match report.runs.len() {
                1 => String::new(),
                _ => format!("Run {}. ", run.name),
            };
            let title = format!(
                "{name}The number of hosts, racks and zones with replicas, and in parentheses the \
                 most replicas in one of them:"
            );
            let table = spread_table(run);
            text += &format!("\n{}\n{}\n", screen.wrap("", &title), table.trim_fmt());
            text += &more_text(run.spread.len(), WORKLOADS_SHOWN_MAX);
        }
    }
    text
}

/// Whether all pods have a node, and who waits for it.
fn headline(report: &SimulationReport) -> String {
    let outcome = match (report.placed, report.pending) {
        (0, 0) => "No pod is pending, so there is nothing to place.".to_owned(),
        (1, 0) => "The pending pod gets a node.".to_owned(),
        (placed, 0) => format!("All {placed} pending pods get a node."),
        (0, 1) => "The pending pod fits on no node.".to_owned(),
        (placed, 1) => format!("1 of {} pods stays Pending.", placed + 1),
        (placed, pending) => format!("{pending} of {} pods stay Pending.", placed + pending),
    };
    let pods = report.runs.iter().take(1).flat_map(|run| &run.pods);
    let waits = pods.filter_map(|pod| Some((pod.wait_seconds?, &pod.namespace, &pod.name)));
    let Some((seconds, namespace, name)) = waits.clone().max() else { return outcome };
    let who = match waits.count() {
        1 => plain(&format!("{namespace}/{name} first waits")),
        count => format!("{count} members first wait"),
    };
    format!("{outcome}\n{who} up to {} for a safer node.", in_words(seconds))
}

fn runs_table(runs: &[RunReport]) -> Table {
    let header = ["run", "nodes", "placed", "pending", "cpu", "memory", "virtual time"];
    let mut table = new_table(&header, 1..7);
    for run in runs {
        let used = |name: &str| {
            let used = run.utilisation.get(name).filter(|used| used.allocatable > 0);
            used.map_or("-".to_owned(), |used| format!("{:.2} %", used.percent))
        };
        table.add_row([
            plain(&run.name),
            run.nodes.to_string(),
            run.placed.to_string(),
            run.pending.to_string(),
            used("cpu"),
            used("memory"),
            format!("{:.3} s", run.virtual_seconds),
        ]);
    }
    table
}

fn spread_table(run: &RunReport) -> Table {
    let mut table = new_table(&["workload", "placed", "hosts", "racks", "zones"], 1..5);
    for spread in run.spread.iter().take(WORKLOADS_SHOWN_MAX) {
        let level = |name: &str| {
            let level = spread.levels.get(name);
            level.map_or("-".to_owned(), |l| format!("{} ({})", l.domains, l.max))
        };
        table.add_row([
            plain(&format!("{}/{}", spread.namespace, spread.workload)),
            spread.placed.to_string(),
            level("host"),
            level("rack"),
            level("zone"),
        ]);
    }
    table
}

/// How many claims are bound, and why the others are not.
fn claims_text(run: &RunReport) -> String {
    let claims = &run.claims;
    if claims.is_empty() {
        return String::new();
    }
    let summary = format!(
        "Claims ({}): {} bound, {} of them to new volumes; {} pending; {} failed attempts to \
         create a volume.",
        run.name, claims.bound, claims.provisioned, claims.pending, claims.failures,
    );
    let mut text = format!("\n{}", screen().wrap("", &summary));
    let waiting = run.claim_rows.iter().filter(|claim| !claim.reason.is_empty());
    let mut table = new_table(&["pending claim", "class", "reason"], 1..1);
    for claim in waiting.take(PENDING_SHOWN_MAX) {
        let name = format!("{}/{}", claim.namespace, claim.name);
        table.add_row([&*name, &*claim.class, &*claim.reason].map(printable));
    }
    if claims.pending > 0 {
        text +=
            &format!("\n{}\n{}", table.trim_fmt(), more_text(claims.pending, PENDING_SHOWN_MAX));
    }
    text
}

/// A note on how many of these rows the table does not show.
fn more_text(rows: usize, shown_max: usize) -> String {
    match rows.saturating_sub(shown_max) {
        0 => String::new(),
        more => format!("… and {more} more; --output json has them all.\n"),
    }
}

/// The pending pods, and why they are pending.
fn pending_text(run: &RunReport) -> String {
    let waiting: Vec<&PodReport> = run.pods.iter().filter(|pod| pod.node.is_empty()).collect();
    if waiting.is_empty() {
        return String::new();
    }
    let mut table = new_table(&["pending pod", "nodes", "rejected by", "reason"], 1..2);
    for pod in waiting.iter().take(PENDING_SHOWN_MAX) {
        let mut name = plain(&format!("{}/{}", pod.namespace, pod.name));
        for refusal in &pod.refusals {
            let plugin = if refusal.plugin.is_empty() { "-" } else { &refusal.plugin };
            table.add_row([
                std::mem::take(&mut name),
                refusal.nodes.to_string(),
                plugin.to_owned(),
                plain(&refusal.reason),
            ]);
        }
    }
    let more = more_text(waiting.len(), PENDING_SHOWN_MAX);
    let title = format!("Pending pods, and why no node fits ({})", plain(&run.name));
    format!("\n{title}:\n\n{}\n{more}", table.trim_fmt())
}
