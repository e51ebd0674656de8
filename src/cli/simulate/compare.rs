//! The values of `--compare`: strategies, files with configurations, and profiles.

use std::path::Path;

use anyhow::{anyhow, bail};

use crate::api::DEFAULT_SCHEDULER;
use crate::framework::Registry;
use crate::sim::simulation::Simulation;
use crate::sim::strategy::{Contender, Contest, Strategy};

/// In the order of the names, each once.
pub(in crate::cli) fn contenders(
    names: &[String],
    contest: Contest,
    simulation: &Simulation,
    registry: &Registry,
) -> anyhow::Result<Vec<Contender>> {
    let mut all: Vec<Contender> = Vec::new();
    for name in names {
        let new = contender(name.trim(), contest, simulation, registry)?;
        if all.iter().all(|known| known.name() != new.name()) {
            all.push(new);
        }
    }
    Ok(all)
}

fn contender(
    name: &str,
    contest: Contest,
    simulation: &Simulation,
    registry: &Registry,
) -> anyhow::Result<Contender> {
    let mut configuration = simulation.configuration.clone();
    configuration.profiles.retain(|profile| profile.scheduler_name == name);
    // A configuration of kube-scheduler has a profile of this name, with the weights of its user.
    let is_profile = name == DEFAULT_SCHEDULER && !configuration.profiles.is_empty();
    if !is_profile && let Some(strategy) = Strategy::named(name) {
        let admitted = contest.admit(strategy).map_err(|reason| anyhow!("{name}: {reason}"))?;
        return Ok(Contender::built_in(admitted));
    }
    if configuration.profiles.is_empty() {
        if !name.contains(['.', '/']) && !Path::new(name).exists() {
            let known = contest.names();
            bail!("{name}: expected {known}, a file with a configuration, or a profile");
        }
        configuration = simulation.settings.alternative(Path::new(name), registry)?;
    }
    Ok(Contender { strategy: Strategy::Database, own: Some((name.to_owned(), configuration)) })
}
