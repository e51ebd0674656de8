//! The report of a simulation: where the pods are, why others are pending, and how replicas are
//! spread.

mod claims;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use xxhash_rust::xxh3::Xxh3;

pub(crate) use self::claims::{ClaimReport, ClaimsReport};
use super::compare::StrategyResult;
use super::databases::Databases;
use super::experiment::Run;
use super::input::Notes;
use super::placer::Placer;
use super::scaling::ScalingStep;
use super::summary::{Summary, Utilisation, utilisation};
use super::world::SimulatedCluster;
use crate::api;
use crate::api::wait::WaitRecord;
use crate::model::{Instant, PodKey, Str};
use crate::placement::map::Map;
use crate::placement::{HOST, RACK, ZONE};
use crate::scheduler::Refusal;
use crate::snapshot::Snapshot;

/// The schema of the report.
pub(crate) const SCHEMA: &str = "quorate.dev/simulate/v1";

/// The topology keys for which replicas are counted, with their names in the report.
const LEVELS: [(&str, &str); 3] = [("host", HOST), ("rack", RACK), ("zone", ZONE)];

/// What was simulated.
pub(crate) struct Simulated {
    pub name: String,
    pub seed: u64,
    /// The profile that made the decisions.
    pub profile: Str,
    /// The number of objects of unknown kinds in the input.
    pub ignored: BTreeMap<Str, usize>,
    pub refused_policies: Vec<RefusedPolicy>,
}

/// The report of a whole simulation. It does not depend on the speed of the machine.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SimulationReport {
    pub schema: &'static str,
    pub simulation: String,
    pub seed: u64,
    pub profile: Str,
    /// The number of objects of unknown kinds in the input, which are ignored.
    pub ignored: BTreeMap<Str, usize>,
    /// The name of the row in `compare` that the other fields are about.
    pub(crate) strategy: String,
    #[serde(flatten)]
    pub(crate) notes: Notes,
    #[serde(flatten)]
    pub(crate) summary: Summary,
    /// With `--anew`, how the databases stand in the input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) today: Option<Summary>,
    /// Invalid policies, which are ignored.
    pub refused_policies: Vec<RefusedPolicy>,
    /// The pods that were pending at the start and now have a node, in all runs.
    pub placed: usize,
    pub pending: usize,
    pub decisions_hash: String,
    /// The databases at the end. With several runs, the worst results.
    #[serde(flatten)]
    pub databases: Databases,
    /// The results of all strategies.
    pub compare: Vec<StrategyResult>,
    /// The pods that were pending at the start, for all runs in order.
    pub pods: Vec<PodReport>,
    /// The claims that had no volume when they were created, for all runs in order.
    pub claims: Vec<ClaimReport>,
    pub runs: Vec<RunReport>,
}

/// An invalid policy.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RefusedPolicy {
    /// Empty for a ClusterPlacementPolicy.
    pub namespace: Str,
    pub name: Str,
    pub error: String,
}

/// A run.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct RunReport {
    pub name: String,
    pub nodes: usize,
    pub placed: usize,
    pub pending: usize,
    /// The virtual time from the start to the last event.
    pub virtual_seconds: f64,
    pub utilisation: BTreeMap<Str, Utilisation>,
    pub spread: Vec<Spread>,
    /// How many claims got a volume.
    pub claims: ClaimsReport,
    pub decisions_hash: String,
    #[serde(flatten)]
    pub databases: Databases,
    /// The results of each scaling step.
    pub steps: Vec<ScalingStep>,
    #[serde(skip)]
    pub(crate) summary: Summary,
    /// The nodes of the databases at the end.
    #[serde(skip)]
    pub map: Option<Map>,
    /// The pods of this run in the report.
    #[serde(skip)]
    pub pods: Vec<PodReport>,
    /// The claims of this run in the report.
    #[serde(skip)]
    pub claim_rows: Vec<ClaimReport>,
}

/// A pod that was pending at the start.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PodReport {
    pub namespace: Str,
    pub name: Str,
    /// Empty if the pod is pending.
    pub node: Str,
    /// Why no node fits.
    pub refusals: Vec<Refusal>,
    /// When its wait for a safer node ends at the latest, in seconds from the start of that wait
    /// or of the run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait_seconds: Option<u64>,
}

/// How the replicas of a workload are spread.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Spread {
    pub namespace: Str,
    pub workload: Str,
    pub placed: usize,
    /// The levels whose label a node of these pods has.
    pub levels: BTreeMap<&'static str, LevelSpread>,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LevelSpread {
    /// The number of domains with replicas.
    pub domains: usize,
    /// The largest number of replicas in one domain.
    pub max: usize,
}

impl StrategyResult {
    /// Combines all runs.
    pub(crate) fn of_runs(profile: Placer, runs: &[RunReport]) -> Self {
        let results = runs.iter().map(|run| Self {
            profile,
            name: String::new(),
            placed: run.placed,
            pending: run.pending,
            proven: None,
            summary: run.summary.clone(),
            databases: run.databases.clone(),
            map: run.map.clone(),
        });
        Self::sum(profile, results.collect())
    }
}

impl SimulationReport {
    /// Whether no strategy had a pod to place.
    pub(crate) fn is_idle(&self) -> bool {
        self.pods.is_empty() && self.runs.iter().all(|run| run.steps.is_empty())
    }

    /// Also counts the pods that the steps of `scale` have added, as they stand after the last step
    /// of their StatefulSet.
    pub(crate) fn placed_and_pending(&self) -> (usize, usize) {
        let mut counts = (self.placed, self.pending);
        for run in &self.runs {
            let first: BTreeSet<_> =
                run.pods.iter().map(|pod| (&pod.namespace, &pod.name)).collect();
            let last: BTreeMap<_, _> = run
                .steps
                .iter()
                .map(|step| ((&step.namespace, &step.stateful_set), step))
                .collect();
            for step in last.into_values() {
                for pod in
                    step.pods.iter().filter(|pod| !first.contains(&(&step.namespace, &pod.name)))
                {
                    *if pod.node.is_empty() { &mut counts.1 } else { &mut counts.0 } += 1;
                }
            }
        }
        counts
    }

    pub(crate) fn new(
        simulated: Simulated,
        runs: Vec<RunReport>,
        compare: Vec<StrategyResult>,
    ) -> Self {
        let mut hash = Xxh3::new();
        runs.iter().for_each(|run| hash.update(run.decisions_hash.as_bytes()));
        let decisions_hash = match runs.as_slice() {
            [only] => only.decisions_hash.clone(),
            _ => format!("{:016x}", hash.digest()),
        };
        let StrategyResult { name, placed, pending, summary, databases, .. } =
            StrategyResult::of_runs(Placer::Database, &runs);
        Self {
            schema: SCHEMA,
            strategy: name,
            notes: Notes::default(),
            summary,
            today: None,
            simulation: simulated.name,
            seed: simulated.seed,
            profile: simulated.profile,
            ignored: simulated.ignored,
            refused_policies: simulated.refused_policies,
            placed,
            pending,
            decisions_hash,
            databases,
            compare,
            pods: runs.iter().flat_map(|run| run.pods.iter().cloned()).collect(),
            claims: runs.iter().flat_map(|run| run.claim_rows.iter().cloned()).collect(),
            runs,
        }
    }
}

impl RunReport {
    /// Creates the report of a run. `waiting` has the pods that were pending at the start.
    pub(crate) fn new(
        run: &Run,
        world: &SimulatedCluster,
        waiting: &[PodKey],
        sets: &[api::ReplicaSet],
        databases: Databases,
    ) -> Self {
        let snapshot = &world.scheduler.cache().snapshot;
        let pods: Vec<PodReport> =
            waiting.iter().filter_map(|key| pod_report(world, world.api.pod(key)?)).collect();
        let placed = pods.iter().filter(|pod| !pod.node.is_empty()).count();
        let claim_rows: Vec<ClaimReport> = ClaimReport::rows(&world.api.storage);
        Self {
            name: run.name.clone(),
            nodes: snapshot.nodes().present().len(),
            placed,
            pending: pods.len() - placed,
            virtual_seconds: world.now().since(Instant::default()).as_secs_f64(),
            utilisation: utilisation(snapshot),
            spread: spread(world, snapshot, waiting, &deployments(sets)),
            claims: ClaimsReport::new(&claim_rows, &world.api.storage),
            decisions_hash: world.scheduler.decisions_hash(),
            databases,
            steps: Vec::new(),
            summary: Summary::default(),
            map: None,
            pods,
            claim_rows,
        }
    }
}

fn pod_report(world: &SimulatedCluster, pod: &api::Pod) -> Option<PodReport> {
    let node = pod.spec.node_name.clone();
    let refusals = match &*node {
        "" => world.scheduler.refusals(&pod.metadata.uid).to_vec(),
        _ => Vec::new(),
    };
    let namespace = pod.metadata.namespace.clone();
    let name = pod.metadata.name.clone();
    let wait_seconds = WaitRecord::of(pod).and_then(|wait| {
        let start = wait.since.max(world.scheduler.start_time);
        u64::try_from(wait.until.as_second() - start.as_second()).ok()
    });
    Some(PodReport { namespace, name, node, refusals, wait_seconds })
}

/// The spread of each workload with a pod that was pending, including its older pods.
fn spread(
    world: &SimulatedCluster,
    snapshot: &Snapshot,
    waiting: &[PodKey],
    deployments: &BTreeMap<PodKey, Str>,
) -> Vec<Spread> {
    let workload = |pod: &api::Pod| workload(pod, deployments);
    let pods = waiting.iter().filter_map(|key| world.api.pod(key));
    let workloads: BTreeSet<(Str, Str)> = pods.filter_map(&workload).collect();
    let mut nodes: BTreeMap<(Str, Str), Vec<&Str>> =
        workloads.into_iter().map(|workload| (workload, Vec::new())).collect();
    for pod in world.api.pods().filter(|pod| !pod.spec.node_name.is_empty()) {
        if let Some(on) = workload(pod).and_then(|workload| nodes.get_mut(&workload)) {
            on.push(&pod.spec.node_name);
        }
    }
    let rows = nodes.into_iter().map(|((namespace, workload), on)| {
        let levels = LEVELS.iter().filter_map(|(name, key)| {
            let mut domains: BTreeMap<(Option<&Str>, &Str), usize> = BTreeMap::new();
            for node in on.iter().filter_map(|node| snapshot.node(node)) {
                // Two zones can have racks with the same name.
                let zone = if *key == RACK { node.labels.get(ZONE) } else { None };
                *domains.entry((zone, node.labels.get(key)?)).or_default() += 1;
            }
            let max = domains.values().copied().max()?;
            Some((*name, LevelSpread { domains: domains.len(), max }))
        });
        Spread { namespace, workload, placed: on.len(), levels: levels.collect() }
    });
    rows.collect()
}

/// The Deployments of ReplicaSets.
fn deployments(sets: &[api::ReplicaSet]) -> BTreeMap<PodKey, Str> {
    let owned = sets.iter().filter_map(|set| {
        let owner = set.metadata.controller().filter(|owner| &*owner.kind == "Deployment")?;
        Some((api::Object::key(set), owner.name.clone()))
    });
    owned.collect()
}

/// The workload of a pod: its namespace, and the kind and name of its controller. For a ReplicaSet
/// of a Deployment, it is the Deployment.
fn workload(pod: &api::Pod, deployments: &BTreeMap<PodKey, Str>) -> Option<(Str, Str)> {
    let owner = pod.metadata.controller()?;
    let namespace = pod.metadata.namespace.clone();
    let set = PodKey::new(namespace.clone(), owner.name.clone());
    let name = match deployments.get(&set) {
        Some(deployment) if &*owner.kind == "ReplicaSet" => format!("Deployment/{deployment}"),
        _ => format!("{}/{}", owner.kind, owner.name),
    };
    Some((namespace, name.into()))
}
