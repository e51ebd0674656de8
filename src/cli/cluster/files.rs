//! `--snapshot`: a dump is taken as it is, and the pods of an experiment are placed first.

use std::path::{Path, PathBuf};

use super::{Cluster, ClusterArgs, require_nodes, warn, warned};
use crate::cli::selection::Selection;
use crate::cli::{preset_files, progress};
use crate::model::all_of;
use crate::sim::input::{Input, unjudged};
use crate::sim::simulation::Simulation;

const NAMES_SHOWN_MAX: usize = 3;

impl ClusterArgs {
    /// The input of a simulation, which places the pending pods itself. None for the demo.
    pub(in crate::cli) fn input(&self) -> anyhow::Result<Option<Input>> {
        if self.demo {
            return Ok(None);
        }
        if self.has_snapshot() {
            return Ok(Some(warned(Input::read(&self.snapshot, true)?)));
        }
        let mut cluster = self.read_with(None, false, None)?;
        require_nodes(&cluster.forbidden, &cluster.objects.gaps)?;
        self.ask(&mut cluster, None, Selection::default())?;
        // The name of a context can have slashes, which a path would cut.
        let input = Input::of_objects(self.source().replace('/', ":").into(), cluster.objects);
        Ok(Some(Input { notes: cluster.notes, ..input }))
    }

    pub(in crate::cli) fn is_demo(&self) -> bool {
        self.demo
    }
}

pub(super) fn read(paths: &[PathBuf], infrastructure: Option<&Path>) -> anyhow::Result<Cluster> {
    progress::phase("Reading the dump");
    let input = warned(Input::read(paths, false)?);
    if input.is_dump() {
        if paths.len() > 1 {
            warn_of_new_resources(&input)?;
        }
        let forbidden = input.objects.dump.clone().unwrap_or_default().forbidden;
        return Ok(Cluster { notes: input.notes, ..Cluster::new(input.objects, forbidden) });
    }

    progress::phase("Placing the pods");
    let registry = preset_files::registry();
    if input.experiment.is_none() {
        warn(format_args!("Quorate places these pods. For their own scheduler, use --manifests"));
    }
    let configuration = input.configuration();
    let mut simulation = Simulation::of_input(input, None, &registry)?;
    if let Some(file) = infrastructure {
        simulation.declare(file)?;
    }
    simulation.note_warnings();
    let objects = simulation.settled(&simulation.configuration, &registry, None)?;
    Ok(Cluster {
        notes: simulation.notes,
        seed: Some(simulation.seed),
        configuration,
        ..Cluster::new(objects, Vec::new())
    })
}

/// A dump shows a cluster as it is, so a resource in a further file gets no pods.
fn warn_of_new_resources(input: &Input) -> anyhow::Result<()> {
    let names = unjudged(&input.objects, &preset_files::presets().all()?);
    if !names.is_empty() {
        let names = all_of(names, NAMES_SHOWN_MAX);
        warn(format_args!("the dump has no pods of {names}. To place them, use --manifests"));
    }
    Ok(())
}
