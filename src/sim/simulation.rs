//! Runs a simulation of an experiment or a dump.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use xxhash_rust::xxh3::Xxh3;

use super::compare::StrategyResult;
use super::databases::{Databases, picture_with};
use super::error::SimulationError;
use super::exact::{self, ExactError};
use super::experiment::{Experiment, Run, Trace};
use super::placer::{Placer, PlacerSettings};
use super::report::{RefusedPolicy, RunReport, Simulated, SimulationReport};
use super::scaling::{Scaled, Scaling};
use super::volumes::Storage;
use super::world::{MessageDelays, SimulatedCluster};
use crate::api::decode::Objects;
use crate::api::hold::HOLD;
use crate::api::moves::PLACEHOLDER_LABEL;
use crate::api::{self, Object};
use crate::config::{Base, EffectiveConfiguration};
use crate::framework::{Framework, ProfileError, Registry};
use crate::groups::Catalogue;
use crate::model::{Instant, PodKey, Str};
use crate::offline::admission::admit;
use crate::offline::expand::missing_pods;
use crate::offline::input::{read_isolated, read_snapshot};
use crate::offline::openb::{self};
use crate::placement::map::Map;
use crate::placement::{FailureDomains, State, Topology};
use crate::scheduler::{Event, Scheduler, Setup, topology};
use crate::snapshot::{PodInfo, Snapshot};

/// A simulation: a cluster, its new pods, and the profile that schedules them.
pub struct Simulation {
    pub name: String,
    pub seed: u64,
    pub(super) settings: PlacerSettings,
    configuration: EffectiveConfiguration,
    pub(super) topology: Topology,
    /// The strategies to compare, unless the command line has others.
    compare: Vec<Placer>,
    scale: Vec<Scaling>,
    pub(super) objects: Objects,
    /// The time from one pod to the next. Without it all pods are there from the start.
    interval: Option<std::time::Duration>,
    runs: Vec<Run>,
}

/// A cluster, its new pods, and the StatefulSets to scale.
type Cluster<'a> = (Objects, Vec<api::Pod>, Vec<Scaled<'a>>);

/// The progress of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunProgress {
    pub pods: usize,
    pub bound: usize,
    pub waiting: usize,
}

impl Simulation {
    /// Reads an experiment from a folder.
    pub fn of_experiment(path: &Path, registry: &Registry) -> Result<Self, SimulationError> {
        let (experiment, folder) = Experiment::read(path)?;
        let configuration = experiment.configuration.as_ref().map(|file| folder.join(file));
        let mut objects = Objects::default();
        objects.nodes = experiment.nodes();
        objects.csi_nodes = experiment.csi_nodes();
        for manifest in &experiment.manifests {
            objects.extend(read_snapshot(&folder.join(manifest))?)?;
        }
        for manifest in &experiment.isolated_manifests {
            objects.extend(read_isolated(&folder, manifest)?)?;
        }
        for workload in &experiment.workloads {
            workload.add_to(&mut objects, &folder)?;
        }
        if let Some(trace) = &experiment.trace {
            read_trace(trace, &folder, &mut objects)?;
        }
        let name = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let name = name.file_name().map(|name| name.to_string_lossy().into_owned());
        let settings = PlacerSettings::read(configuration.as_deref(), registry)?;
        let configuration = settings.as_written()?;
        Ok(Self {
            name: name.unwrap_or_default(),
            seed: experiment.seed,
            topology: topology(&configuration)?,
            configuration,
            settings,
            compare: experiment.compare.clone(),
            scale: experiment.scale.clone(),
            objects,
            interval: Some(experiment.arrivals.interval()),
            runs: experiment.runs(),
        })
    }

    /// Reads a dump, and schedules its pending pods.
    pub fn of_snapshot(
        path: &Path,
        configuration: Option<&Path>,
        seed: u64,
        registry: &Registry,
    ) -> Result<Self, SimulationError> {
        let name = path.file_name().map(|n| n.to_string_lossy().into_owned()).unwrap_or_default();
        Self::of_objects(name, read_snapshot(path)?, configuration, seed, registry)
    }

    /// Schedules what is pending among these objects.
    pub fn of_objects(
        name: String,
        objects: Objects,
        configuration: Option<&Path>,
        seed: u64,
        registry: &Registry,
    ) -> Result<Self, SimulationError> {
        let settings = PlacerSettings::read(configuration, registry)?;
        let configuration = settings.as_written()?;
        Ok(Self {
            name,
            seed,
            topology: topology(&configuration)?,
            configuration,
            settings,
            compare: Vec::new(),
            scale: Vec::new(),
            objects,
            interval: None,
            runs: vec![Run { name: "all".to_owned(), nodes_percent: 100 }],
        })
    }

    /// Reads failure domains from a file of kind Infrastructure.
    pub fn declare(&mut self, infrastructure: &Path) -> Result<(), SimulationError> {
        let snapshot = Snapshot::from_objects(&self.objects, None);
        self.settings.declare(infrastructure, &snapshot.view())?;
        self.configuration = self.settings.as_written()?;
        self.topology = topology(&self.configuration)?;
        Ok(())
    }

    /// Replaces the strategies of the experiment.
    pub fn compare_with(&mut self, placers: &[Placer]) {
        self.compare = placers.to_vec();
    }

    /// Runs the simulation. `progress` is called with the progress of each run.
    pub fn run(
        &self,
        registry: &Registry,
        mut progress: impl FnMut(&Run, RunProgress),
    ) -> Result<SimulationReport, SimulationError> {
        let reports = self.run_all(&self.configuration, self.seed, registry, &mut progress)?;
        let mut compare = vec![StrategyResult::of_runs(self.placer(), &reports)];
        for placer in self.rivals() {
            compare.push(self.result_of(placer, self.seed, registry, &mut progress)?);
        }
        compare.sort_by_key(|row| row.profile);
        let simulated = Simulated {
            name: self.name.clone(),
            seed: self.seed,
            profile: self.profile(),
            ignored: self.ignored(),
            refused_policies: self.refused_policies(),
        };
        Ok(SimulationReport::new(simulated, reports, compare))
    }

    /// The strategies that [`Self::run`] reports on.
    pub(crate) fn placers(&self) -> Vec<Placer> {
        let mut placers = self.rivals();
        placers.insert(self.placer());
        placers.into_iter().collect()
    }

    /// The result of one strategy with this seed.
    pub(super) fn result_of(
        &self,
        placer: Placer,
        seed: u64,
        registry: &Registry,
        progress: &mut dyn FnMut(&Run, RunProgress),
    ) -> Result<StrategyResult, SimulationError> {
        let configuration = match placer {
            Placer::Exact => return self.exact(seed, registry),
            _ if placer == self.placer() => self.configuration.clone(),
            _ => self.settings.with(placer)?,
        };
        let runs = self.run_all(&configuration, seed, registry, progress)?;
        Ok(StrategyResult::of_runs(placer, &runs))
    }

    /// Adds all that the results depend on to a hash, except for the seed.
    pub(super) fn hash_input(&self, hash: &mut Xxh3) {
        let Self { configuration, scale, interval, runs, .. } = self;
        hash.update(format!("{configuration:?} {scale:?} {interval:?} {runs:?}").as_bytes());
        self.objects.changes().for_each(|change| hash.update(format!("{change:?}").as_bytes()));
    }

    /// The node of each pod, after a strategy has placed those that are pending.
    pub(super) fn nodes(
        &self,
        placer: Placer,
        registry: &Registry,
    ) -> Result<BTreeMap<PodKey, Str>, SimulationError> {
        let scheduler = self.scheduler(&self.settings.with(placer)?, registry, self.seed)?;
        let mut world = SimulatedCluster::new(scheduler, MessageDelays::default(), self.seed);
        let run = Run { name: String::new(), nodes_percent: 100 };
        let (mut objects, pending, _) = self.cluster(&run)?;

        objects.pods.drain(..).for_each(|pod| world.list_pod(pod));
        list_objects(&mut world, &objects);
        world.list_storage(&objects);
        pending.into_iter().for_each(|pod| world.list_pod(pod));
        world.run(|_| {});
        Ok(world.api.pods().map(|pod| (pod.key(), pod.spec.node_name.clone())).collect())
    }

    /// Quorate runs with the defaults of its chart. Its rivals have no pods of their own.
    fn scheduler(
        &self,
        configuration: &EffectiveConfiguration,
        registry: &Registry,
        seed: u64,
    ) -> Result<Scheduler, ProfileError> {
        let mut setup = Setup::of_chart(seed, self.objects.time());
        setup.holds.take_if(|_| configuration.profiles.iter().all(|it| it.base == Base::Parity));
        setup.scheduler(configuration, registry)
    }

    /// The profile that schedules the pods.
    fn placer(&self) -> Placer {
        match self.configuration.profiles.first().map(|profile| profile.base) {
            Some(Base::Parity) => Placer::Parity,
            _ => Placer::Database,
        }
    }

    /// The result of the strategy `exact`.
    fn exact(&self, seed: u64, registry: &Registry) -> Result<StrategyResult, SimulationError> {
        if self.settings.declares_infrastructure() {
            return Err(ExactError::Infrastructure.into());
        }
        let configuration = self.settings.with(Placer::Exact)?;
        let profile = configuration.profiles.first().ok_or(ProfileError::None)?;
        let framework = Framework::new(profile, registry)?;
        let mut placed = 0;
        let mut pending = 0;
        let mut databases = Vec::new();
        let mut map = None;
        for run in &self.runs {
            let (objects, pods, _) = self.cluster(run)?;
            let mut picture = picture_with(&objects, objects.pods.iter(), &self.settings.presets);
            let pods: Vec<_> = pods.iter().map(|pod| Arc::new(PodInfo::new(pod))).collect();
            let left_out = exact::place(&framework, &mut picture, &pods)?;
            placed += pods.len() - left_out;
            pending += left_out;
            databases.push(Databases::of(&picture, &self.topology, seed));
            map.get_or_insert_with(|| self.map(&picture));
        }
        let databases = Databases::worst_of(&databases);
        Ok(StrategyResult { profile: Placer::Exact, placed, pending, databases, map })
    }

    /// The strategies to compare. `database` is always one of them, unless there are none.
    fn rivals(&self) -> BTreeSet<Placer> {
        let mut rivals: BTreeSet<Placer> = self.compare.iter().copied().collect();
        if !rivals.is_empty() {
            rivals.insert(Placer::Database);
        }
        rivals.remove(&self.placer());
        rivals
    }

    /// The number of objects of unknown kinds in the input.
    pub fn ignored(&self) -> BTreeMap<Str, usize> {
        let mut ignored = self.objects.other.clone();
        let kinds = self.settings.presets.catalogue().declaring_kinds();
        let read = self.objects.custom_resources.iter();
        for resource in read.filter(|one| kinds.iter().any(|kind| kind.is_of(one))) {
            if let Some(count) = ignored.get_mut(&resource.kind) {
                *count = count.saturating_sub(1);
            }
        }
        ignored.retain(|_, count| *count > 0);
        ignored
    }

    /// The invalid policies, with the reason. The namespace of a ClusterPlacementPolicy is empty.
    pub fn refused_policies(&self) -> Vec<RefusedPolicy> {
        let own = &self.objects.placement_policies;
        let cluster = &self.objects.cluster_placement_policies;
        let (_, refused) = Catalogue::default().with_policies(own, cluster);
        let refused = refused.into_iter().map(|(source, namespace, error)| RefusedPolicy {
            namespace,
            name: source.name().cloned().unwrap_or_default(),
            error: error.to_string(),
        });
        refused.collect()
    }

    /// The name of the profile.
    pub fn profile(&self) -> Str {
        let first = self.configuration.profiles.first();
        first.map(|profile| profile.scheduler_name.clone()).unwrap_or_default()
    }

    fn run_all(
        &self,
        configuration: &EffectiveConfiguration,
        seed: u64,
        registry: &Registry,
        progress: &mut dyn FnMut(&Run, RunProgress),
    ) -> Result<Vec<RunReport>, SimulationError> {
        let run_once = |run: &Run| {
            self.run_once(run, configuration, seed, registry, |state| progress(run, state))
        };
        self.runs.iter().map(run_once).collect()
    }

    fn run_once(
        &self,
        run: &Run,
        configuration: &EffectiveConfiguration,
        seed: u64,
        registry: &Registry,
        mut progress: impl FnMut(RunProgress),
    ) -> Result<RunReport, SimulationError> {
        let scheduler = self.scheduler(configuration, registry, seed)?;
        let mut world = SimulatedCluster::new(scheduler, MessageDelays::default(), seed);
        let (mut objects, pending, mut scaled) = self.cluster(run)?;
        let waiting: Vec<_> = pending.iter().map(Object::key).collect();
        for pod in objects.pods.drain(..) {
            world.list_pod(pod);
        }
        list_objects(&mut world, &objects);
        world.list_storage(&objects);
        let mut at = Instant::default();
        for pod in pending {
            match self.interval {
                Some(interval) => {
                    world.create_at(at, pod);
                    at = at.plus(interval);
                }
                None => world.list_pod(pod),
            }
        }
        let pods = waiting.len();
        world.run(|world| {
            let lengths = world.scheduler.queue_lengths();
            let waiting = lengths.active + lengths.backoff + lengths.unschedulable + lengths.gated;
            progress(RunProgress { pods, bound: world.bound(), waiting });
        });
        let count = |world: &SimulatedCluster| {
            Databases::of(
                &picture_with(&objects, world.api.pods(), &self.settings.presets),
                &self.topology,
                seed,
            )
        };
        let steps = scaled.iter_mut().flat_map(|set| set.run(&mut world, count)).collect();
        let picture = picture_with(&objects, world.api.pods(), &self.settings.presets);
        let databases = Databases::of(&picture, &self.topology, seed);
        let mut report = RunReport::new(run, &world, &waiting, &objects.replica_sets, databases);
        report.steps = steps;
        report.map = Some(self.map(&picture));
        Ok(report)
    }

    fn map(&self, picture: &Snapshot) -> Map {
        let view = picture.view();
        Map::in_state(&view, &FailureDomains::of(&view, &self.topology), None, State::Placement)
    }

    /// The cluster of a run, its new pods, and its scaling steps.
    fn cluster(&self, run: &Run) -> Result<Cluster<'_>, SimulationError> {
        let mut objects = self.objects.clone();
        let percent = run.nodes_percent as usize;
        let mut share = 0;
        objects.nodes.retain(|_| {
            share += percent;
            let taken = share >= 100;
            share %= 100;
            taken
        });
        let profile = self.profile();
        let scaled = self.scale.iter().enumerate();
        let scaled = scaled.map(|(index, scaling)| scaling.widen(index, &mut objects));
        let mut scaled = scaled.collect::<Result<Vec<_>, _>>()?;
        let missing = missing_pods(&mut objects)?;
        let mut pods = std::mem::take(&mut objects.pods);
        // Finished pods use nothing, not even their names.
        pods.retain(|pod| !pod.is_terminal());
        pods.extend(missing);
        pods.iter_mut().for_each(|pod| admit(pod, &objects.priority_classes));
        let holds: Vec<_> = pods.extract_if(.., |pod| is_request_for_room(pod)).collect();
        // All pending pods are scheduled, whatever their schedulerName. Others are pending again if
        // they are evicted.
        pods.iter_mut().for_each(|pod| pod.spec.scheduler_name = profile.clone());
        let (mut pending, placed): (Vec<_>, Vec<_>) =
            pods.into_iter().partition(|pod| pod.spec.node_name.is_empty());
        objects.pods = placed;
        objects.pods.extend(holds);
        let start = self.objects.time();
        for claim in objects.persistent_volume_claims.iter_mut() {
            // A claim without a time would count as old once it is bound.
            if claim.spec.volume_name.is_empty() {
                claim.metadata.creation_timestamp.get_or_insert(start);
            }
        }
        scaled.iter_mut().for_each(|set| set.hold_back(&mut objects, &mut pending));
        Ok((objects, pending, scaled))
    }
}

/// Whether a pod is a hold or a placeholder. The simulated Quorate takes it over.
fn is_request_for_room(pod: &api::Pod) -> bool {
    [HOLD, PLACEHOLDER_LABEL].iter().any(|label| pod.metadata.labels.contains_key(label))
}

fn read_trace(trace: &Trace, folder: &Path, objects: &mut Objects) -> Result<(), SimulationError> {
    objects.nodes.extend(openb::read_nodes(&folder.join(&trace.nodes))?);
    objects.pods.extend(openb::read_pods(&folder.join(&trace.pods))?);
    Ok(())
}

/// Shows the scheduler the initial objects, except for pods and for the storage that
/// [`SimulatedCluster`] manages.
fn list_objects(world: &mut SimulatedCluster, objects: &Objects) {
    for change in objects.changes().filter(|change| !Storage::keeps(change)) {
        world.list(Event::Object(change));
    }
}
