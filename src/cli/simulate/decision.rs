//! `quorate simulate --why`: the node of one pod, with the filters and scores behind it.

use anyhow::{anyhow, bail};

use crate::analysis::explain::Explanation;
use crate::api::is_default_scheduler;
use crate::cli::terminal::screen;
use crate::cli::{Format, print, print_json, print_yaml, progress, why};
use crate::framework::Registry;
use crate::model::all_of;
use crate::report::decision_text;
use crate::sim::probe::Probe;
use crate::sim::simulation::Simulation;
use crate::sim::strategy::{Contender, Strategy};
use crate::sim::timeline::Scenario;

const NAMES_SHOWN_MAX: usize = 3;

pub(super) fn in_placement(
    simulation: &Simulation,
    contender: &Contender,
    (pod, output): (&str, Format),
    registry: &Registry,
) -> anyhow::Result<()> {
    if contender.strategy == Strategy::Exact {
        bail!("exact has no scores: expected another strategy first in --compare");
    }
    progress::phase("Placing the pods");
    let probe = Probe::new(pod);
    let configuration = simulation.configuration_of(contender)?;
    let objects = simulation.settled(&configuration, contender.strategy, registry, Some(&probe))?;
    let decision = only_decision(probe)?;

    let names = all_of(objects.pods.iter().map(|it| it.metadata.key()), NAMES_SHOWN_MAX);
    let pod =
        why::find(&objects, pod, None).map_err(|it| anyhow!("{it} (the pods are {names})"))?;
    match decision.filter(|it| it.node.as_ref() == Some(&pod.spec.node_name)) {
        Some(decision) => show(&decision, Some(contender.title()), output),
        None => show(&why::explain_with(&configuration, &objects, pod, registry)?, None, output),
    }
}

pub(super) fn in_timeline(
    scenario: &Scenario<'_>,
    contender: &Contender,
    (pod, output): (&str, Format),
    registry: &Registry,
) -> anyhow::Result<()> {
    let bar = progress::bar(scenario.days().into(), "{bar:40} {percent} %, {eta} left");
    let probe = Probe::new(pod);
    scenario.play(contender, registry, Some(&probe), &|| bar.inc(1))?;
    bar.finish_and_clear();
    let Some(decision) = only_decision(probe)? else {
        let members = all_of(scenario.members(), NAMES_SHOWN_MAX);
        bail!("no pod {pod:?} gets a node during the timeline. Its members are {members}");
    };
    // Only with Quorate does a second scheduler run.
    let is_of_other = contender.strategy.is_quorate() && is_default_scheduler(&decision.profile);
    let placed_by = if is_of_other { Strategy::Parity.title() } else { contender.title() };
    show(&decision, Some(placed_by), output)
}

fn only_decision(probe: Probe) -> anyhow::Result<Option<Explanation>> {
    let decisions = probe.decisions();
    if decisions.len() > 1 {
        bail!("several pods have this name: {}", all_of(decisions.keys(), NAMES_SHOWN_MAX));
    }
    Ok(decisions.into_values().next().transpose()?)
}

fn show(report: &Explanation, placed_by: Option<&str>, output: Format) -> anyhow::Result<()> {
    match output {
        Format::Json => print_json(report),
        Format::Yaml => print_yaml(report),
        Format::Text => print(&decision_text(report, placed_by, &screen())),
    }
}
