//! The one way in for all commands: dumps, manifests and experiments become the objects of a
//! cluster.

mod defaults;
mod example_zones;
mod resources;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use serde::Serialize;

pub(super) use self::defaults::{
    add_classes, add_default_storage, immediate_claims, immediate_classes, wanted_classes,
};
pub(crate) use self::example_zones::{example_nodes, selected_labels};
pub(crate) use self::resources::unjudged;
use super::error::{ExperimentError, SimulationError};
use super::experiment::{self, Experiment, is_experiment};
use crate::api::{Object, Objects};
use crate::groups::Preset;
use crate::offline::input::{
    Dump, ManifestOptions, Piped, read_dumps, read_isolated, read_manifests, read_snapshot,
};
use crate::offline::openb;

/// What was read from files.
pub struct Input {
    /// The experiment, or else the first file.
    pub path: PathBuf,
    pub objects: Objects,
    /// With the folder to which its paths are relative.
    pub experiment: Option<(Experiment, PathBuf)>,
    pub notes: Notes,
    /// What was skipped while reading.
    pub warnings: Vec<String>,
}

/// How the simulated cluster differs from what the user has written.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Notes {
    /// What was filled in, a phrase each.
    pub defaults: Vec<String>,
    /// The custom resources that may be databases, and whose pods are not known.
    pub left_out: Vec<String>,
    /// What is wrong with the input or missing from it, a clause each.
    pub warnings: Vec<String>,
}

impl Notes {
    /// Adds the warnings that it does not have yet.
    pub(crate) fn warn(&mut self, warnings: impl IntoIterator<Item = String>) {
        for warning in warnings {
            if !self.warnings.contains(&warning) {
                self.warnings.push(warning);
            }
        }
    }
}

impl Input {
    /// Reads several paths as one input. Unless `is_strict` is set, it skips the invalid objects of
    /// a dump that do not concern databases.
    pub fn read(paths: &[PathBuf], is_strict: bool) -> Result<Self, SimulationError> {
        let (experiments, dumps): (Vec<_>, Vec<_>) =
            paths.iter().cloned().partition(|path| is_experiment(path));
        match experiments.as_slice() {
            [] => Ok(Self::of_files(&dumps, read_dumps(&dumps, is_strict)?)),
            [experiment] => Self::of_experiment(experiment, &dumps),
            [_, second, ..] => Err(refusal(second, "expected only one experiment")),
        }
    }

    /// What has been read from these paths.
    pub(crate) fn of_files(paths: &[PathBuf], Dump { objects, warnings }: Dump) -> Self {
        Self { warnings, ..Self::of_objects(paths.first().cloned().unwrap_or_default(), objects) }
    }

    /// Reads the path after `--manifests`.
    pub(crate) fn of_manifests(
        path: &Path,
        options: ManifestOptions<'_>,
    ) -> Result<Self, SimulationError> {
        if is_experiment(path) {
            return Self::of_experiment(path, &[]);
        }
        let paths = [path.to_owned()];
        Ok(Self::of_files(&paths, read_manifests(&paths, options, &Piped::new())?))
    }

    /// Reads the only path after `simulate`. It is an experiment, unless it has objects that
    /// Quorate reads. So a mistake in an experiment gets the error of an experiment.
    pub(crate) fn of_argument(path: &Path) -> Result<Self, SimulationError> {
        let is_pipe = path.exists() && !path.is_file() && !path.is_dir();
        if is_pipe || path.join(experiment::FILE_NAME).exists() {
            return Self::of_experiment(path, &[]);
        }
        match Self::read(&[path.to_owned()], true)? {
            input if input.experiment.is_some() || input.objects.changes().next().is_some() => {
                Ok(input)
            }
            _ => Self::of_experiment(path, &[]),
        }
    }

    pub(crate) fn of_objects(path: PathBuf, objects: Objects) -> Self {
        Self { path, objects, experiment: None, notes: Notes::default(), warnings: Vec::new() }
    }

    /// Reads an experiment, as if it also had these manifests.
    pub fn of_experiment(path: &Path, manifests: &[PathBuf]) -> Result<Self, SimulationError> {
        let (experiment, folder) = Experiment::read(path)?;
        Self::of_parsed(path, experiment, folder, manifests)
    }

    /// The same for an experiment that has been read, with its folder.
    pub(super) fn of_parsed(
        path: &Path,
        mut experiment: Experiment,
        folder: PathBuf,
        manifests: &[PathBuf],
    ) -> Result<Self, SimulationError> {
        let mut input = Self::of_objects(path.to_owned(), Objects::default());
        let Self { objects, notes, .. } = &mut input;

        let own = experiment.manifests.iter().map(|manifest| folder.join(manifest));
        for manifest in own.chain(manifests.iter().cloned()) {
            objects.extend(read_snapshot(&manifest)?)?;
        }
        for manifest in &experiment.isolated_manifests {
            objects.extend(read_isolated(&folder, manifest)?)?;
        }
        for workload in &experiment.workloads {
            workload.add_to(objects, &folder)?;
        }
        notes.defaults = experiment.expand_short_forms(objects, path)?;
        notes.defaults.extend(defaults::complete_nodes(&mut experiment.nodes, objects));
        objects.nodes.splice(..0, experiment.nodes());
        objects.csi_nodes.splice(..0, experiment.csi_nodes());
        if let Some(trace) = &experiment.trace {
            objects.nodes.extend(openb::read_nodes(&folder.join(&trace.nodes))?);
            objects.pods.extend(openb::read_pods(&folder.join(&trace.pods))?);
        }
        input.experiment = Some((experiment, folder));
        Ok(input)
    }

    /// Whether the objects show a cluster as it is, and not what a user wants to create.
    pub(crate) fn is_dump(&self) -> bool {
        self.experiment.is_none() && !self.has_only_manifests()
    }

    fn has_only_manifests(&self) -> bool {
        let Objects { nodes, pods, dump, stateful_sets, custom_resources, .. } = &self.objects;
        let sets = stateful_sets.iter().map(|set| &set.metadata);
        let mut databases = sets.chain(custom_resources.iter().map(|it| &it.metadata)).peekable();
        nodes.is_empty()
            && dump.is_none()
            && pods.iter().all(|pod| pod.spec.node_name.is_empty())
            && databases.peek().is_some()
            && (self.experiment.is_some() || databases.all(|meta| meta.uid.is_empty()))
    }

    /// Adds the workloads that operators would create, and names those that are not known. With
    /// `skips_broken`, it also names those that can have no pods, instead of failing.
    pub(crate) fn derive(
        &mut self,
        presets: &[Preset],
        skips_broken: bool,
    ) -> Result<(), SimulationError> {
        let derived = resources::derive_workloads(&mut self.objects, skips_broken);
        derived.map_err(|error| refusal(&self.path, &error.to_string()))?;
        self.notes.left_out = unjudged(&self.objects, presets);
        // A resource of a dump has a uid of its own. If it has no pods, it has no members to lose.
        let uids = self.objects.custom_resources.iter().map(|resource| &*resource.metadata.uid);
        let uids: BTreeSet<&str> = uids.collect();
        let new = self.notes.left_out.iter().filter(|name| uids.contains(name.as_str()));
        self.objects.gaps.resources.extend(new.cloned().collect::<Vec<_>>());
        Ok(())
    }

    /// The configuration that the experiment names.
    pub(crate) fn configuration(&self) -> Option<PathBuf> {
        let (experiment, folder) = self.experiment.as_ref()?;
        Some(folder.join(experiment.configuration.as_ref()?))
    }

    /// Also adds the nodes and the storage that manifests or an experiment leave out.
    pub(super) fn complete(&mut self, presets: &[Preset]) -> Result<(), SimulationError> {
        let is_dump = self.is_dump();
        let lacks_nodes = self.has_only_manifests();
        self.derive(presets, false)?;
        let Self { objects, notes, .. } = self;
        if lacks_nodes {
            objects.nodes = example_nodes(objects, true);
            objects.gaps.has_example_nodes = true;
            notes.defaults.push("three zones of large, empty nodes".to_owned());
        }
        let classes = wanted_classes(objects);
        notes.defaults.extend(immediate_classes(objects, &classes));
        if !is_dump {
            notes.defaults.extend(add_default_storage(objects, &classes));
            notes.defaults.extend(defaults::unbounded_classes(objects, &classes));
        }
        Ok(())
    }
}

/// An error about a whole file.
pub(super) fn refusal(path: &Path, reason: &str) -> SimulationError {
    ExperimentError::Syntax { path: path.to_owned(), reason: reason.to_owned() }.into()
}

/// Adds the objects whose names a list does not have.
pub(super) fn add_missing<T: Object>(list: &mut Vec<T>, mut more: Vec<T>) {
    more.retain(|new| list.iter().all(|old| old.meta().name != new.meta().name));
    list.append(&mut more);
}
