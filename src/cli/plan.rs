//! `quorate plan`: the fewest moves after which no single failure stops a database.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;

use super::cluster::{Cluster, ScopeArgs, snapshot};
use super::terminal::screen;
use super::{FOUND, PageOutput, print, print_json};
use crate::analysis::plan::{PlanQuestion, Schedulers, plan};
use crate::framework::{Framework, Registry};
use crate::groups::built_in;
use crate::placement::map::Map;
use crate::placement::{FailureDomains, MapHealth};
use crate::report::PlanText;
use crate::report::page::{HtmlPage, Placement};
use crate::scheduler::topology;
use crate::sim::placer::{Placer, PlacerSettings};

#[derive(Debug, clap::Args)]
pub struct PlanArgs {
    #[command(flatten)]
    scope: ScopeArgs,
    /// The configuration of Quorate. It applies to pods whose schedulerName is one of its profiles.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: PageOutput,
}

pub fn run(args: &PlanArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    let Cluster { objects, forbidden, .. } = args.scope.read()?;
    let presets = built_in()?;
    let mut today = snapshot(&objects, &presets)?;
    let mut copy = snapshot(&objects, &presets)?;
    today.forbidden.clone_from(&forbidden);
    copy.forbidden = forbidden;
    let view = today.view();
    let mut settings = PlacerSettings::read(args.config.as_deref(), registry)?;
    if let Some(file) = &args.scope.infrastructure {
        settings.declare(file, &view)?;
    }
    let configuration = settings.as_written()?;
    let profiles = configuration.profiles.iter();
    let quorate: Result<Vec<_>, _> =
        profiles.map(|profile| Framework::new(profile, registry)).collect();
    let parity = settings.with(Placer::Parity)?;
    let parity = parity.profiles.first().context("there is no profile")?;
    let topology = topology(&configuration)?;
    let namespace = args.scope.namespace.as_deref();
    let question = PlanQuestion {
        view: &view,
        schedulers: Schedulers {
            kube_scheduler: &Framework::new(parity, registry)?,
            quorate: &quorate?,
        },
        topology: &topology,
        presets: &presets,
        pods: &objects.pods,
        namespace,
    };
    let mut plan = plan(&question, &mut copy);
    plan.connect(&args.scope.invocation().connection());
    let map = |view| Map::of(view, &FailureDomains::of(view, &topology), namespace);
    let before = map(&view);
    let after = map(&copy.view());
    let health = [&view, &copy.view()]
        .map(|view| MapHealth::of_namespace(view, &FailureDomains::of(view, &topology), namespace));
    match args.output {
        PageOutput::Json => print_json(&plan)?,
        PageOutput::Text => {
            let screen = screen();
            let text = PlanText {
                plan: &plan,
                today: &before,
                afterwards: &after,
                invocation: &args.scope.invocation(),
                screen: &screen,
            };
            print(&text.text_with(&health))?;
        }
        PageOutput::Html => {
            let source = args.scope.cluster.source();
            let placements = [
                Placement { title: "today", map: &before },
                Placement { title: "after the plan", map: &after },
            ];
            print(&HtmlPage::comparing(&source, placements).with_health(&health[0]).render()?)?;
        }
    }
    let is_repaired = plan.remaining.is_empty();
    // The process ends here. Freeing the memory of a large cluster would only take time.
    std::mem::forget((objects, today, copy));
    Ok(if is_repaired { ExitCode::SUCCESS } else { ExitCode::from(FOUND) })
}
