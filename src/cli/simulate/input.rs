//! What `simulate` and `bench` read: an experiment, a dump, manifests, or the running cluster.

use std::path::{Path, PathBuf};

use crate::cli::cluster::{ClusterArgs, warned};
use crate::cli::{demo, progress};
use crate::framework::Registry;
use crate::sim::input::Input;
use crate::sim::simulation::Simulation;

#[derive(Debug, clap::Args)]
#[command(mut_arg("snapshot", |flag| flag.help(
    "In place of that argument. Repeat the flag to combine inputs, such as a dump and manifests"
)))]
pub(in crate::cli) struct InputArgs {
    /// An experiment, such as simulations/small.yaml, a dump, or manifests. The schedulerName of
    /// the pods does not matter.
    #[arg(value_name = "FILE|FOLDER", conflicts_with_all = ["snapshot", "demo"])]
    #[cfg_attr(feature = "kubernetes", arg(conflicts_with = "ConnectionArgs"))]
    pub experiment: Option<PathBuf>,
    #[command(flatten)]
    pub cluster: ClusterArgs,
    /// A configuration of Quorate or of kube-scheduler. It replaces that of an experiment.
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// A file of kind Infrastructure, which declares power feeds, switches and other failure
    /// domains.
    #[arg(long, value_name = "FILE")]
    pub infrastructure: Option<PathBuf>,
}

impl InputArgs {
    /// Also returns whether the input shows a cluster as it is.
    pub fn read(&self, registry: &Registry) -> anyhow::Result<(Simulation, bool)> {
        progress::phase("Reading the input");
        let input = match &self.experiment {
            Some(path) => Some(warned(Input::of_argument(path)?)),
            None => self.cluster.input()?,
        };
        let is_dump = input.as_ref().is_some_and(Input::is_dump);
        let configuration = self.config.as_deref();
        let mut simulation = match input {
            Some(input) => Simulation::of_input(input, configuration, registry)?,
            None => demo::simulation(configuration, registry)?,
        };
        if let Some(file) = &self.infrastructure {
            simulation.declare(file)?;
        }
        simulation.note_warnings();
        Ok((simulation, is_dump))
    }

    /// Whether an argument says what to read.
    pub fn is_given(&self) -> bool {
        self.experiment.is_some() || !self.cluster.flags().is_empty()
    }

    /// The flags that select the same cluster again.
    pub fn flags(&self) -> Vec<String> {
        let flag = |name: &str, path: &Path| [name.to_owned(), path.display().to_string()];
        let experiment = self.experiment.iter().flat_map(|path| flag("--snapshot", path));
        let declared = self.infrastructure.iter().flat_map(|file| flag("--infrastructure", file));
        experiment.chain(self.cluster.flags()).chain(declared).collect()
    }
}
