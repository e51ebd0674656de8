//! A running simulation that takes one database after the other, and judges each.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use serde::Serialize;

use super::Planner;
use crate::api::{self, Object, Objects};
use crate::config::EffectiveConfiguration;
use crate::framework::Registry;
use crate::groups::GroupKey;
use crate::model::{PodKey, Str};
use crate::offline::expand::missing_pods;
use crate::placement::{
    FailureDomains, Gap, GroupStanding, HOST, State, Stop, Stops, TopologyMemo,
};
use crate::scheduler::Event;
use crate::sim::databases::{add_pods, picture};
use crate::sim::error::SimulationError;
use crate::sim::input::immediate_claims;
use crate::sim::simulation::{Simulation, Stage};
use crate::sim::strategy::Strategy;
use crate::sim::volumes::Storage;
use crate::sim::world::SimulatedCluster;
use crate::snapshot::{PodInfo, Snapshot, View};

pub(in crate::sim) struct Trial<'a> {
    stage: Stage<'a>,
    /// The cluster with its databases, which the scheduler of a configuration may not know.
    judge: Snapshot,
    topology: TopologyMemo,
    /// The pods that were still pending before the first database came.
    backlog: usize,
}

/// What keeps some pods from being placed safely.
#[derive(Clone, Debug, Default)]
pub(in crate::sim) struct Shortfall {
    /// The copies of a database from the first one with a pending pod on.
    pub copies_left: usize,
    pub pending: usize,
    /// The pairs of a requirement and a domain that would stop it.
    pub stops: usize,
    /// The first of these domains, at the widest level.
    pub stopped_by: Option<NamedDomain>,
    /// All pods that were pending at the start. They take new room first.
    pub backlog: usize,
    pub obstacle: Option<Obstacle>,
    /// The first pending pod, and why no node takes it.
    pub first_pending: Option<String>,
    pub refusal: Option<String>,
    pub unknown: BTreeSet<String>,
    /// The nodes that the other pods have got.
    pub nodes: BTreeSet<Str>,
}

/// How bad a [`Shortfall`] is. Lower is better, and further pods can only raise it.
pub(in crate::sim) type Rank = (usize, usize, bool, usize);

#[derive(Clone, Debug, Serialize)]
pub(crate) struct NamedDomain {
    pub level: Str,
    pub name: Str,
}

/// Why a database is not safe, however much room the nodes have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase", tag = "kind")]
pub(crate) enum Obstacle {
    /// No preset, engine or policy knows the pods.
    NoDatabase,
    /// It can lose no member.
    Fragile,
    TooFewDomains {
        level: Str,
    },
    /// Nodes of its members lack this label.
    Unlabelled {
        level: Str,
    },
}

impl<'a> Trial<'a> {
    /// Places the pending pods of a cluster.
    pub(super) fn start(
        planner: &Planner<'a>,
        cluster: Objects,
        seed: u64,
    ) -> Result<Self, SimulationError> {
        let Planner { simulation, registry, .. } = *planner;
        Self::with(simulation, &simulation.configuration, cluster, seed, registry)
    }

    /// The same with another scheduler.
    pub(crate) fn with(
        simulation: &'a Simulation,
        configuration: &EffectiveConfiguration,
        cluster: Objects,
        seed: u64,
        registry: &Registry,
    ) -> Result<Self, SimulationError> {
        let mut stage =
            simulation.stage(cluster, configuration, Strategy::Database, seed, registry)?;
        stage.world.run(|_| {});
        let pods = || stage.world.api.pods();
        let judge = picture(&stage.objects, pods(), &simulation.settings.presets);
        let backlog = stage.world.scheduler.queue_lengths().unschedulable;
        Ok(Self { stage, judge, topology: TopologyMemo::new(simulation.topology.clone()), backlog })
    }

    /// How many pods were pending at the start.
    pub(crate) fn pending_before(&self) -> usize {
        self.stage.pending.len()
    }

    /// The cluster as the scheduler sees it.
    pub(crate) fn view(&self) -> View<'_> {
        self.stage.world.scheduler.cache().snapshot.view()
    }

    /// The cluster with its databases, as far as they have been judged.
    pub(crate) fn picture(&self) -> View<'_> {
        self.judge.view()
    }

    pub(crate) fn domains(&self) -> Arc<FailureDomains> {
        self.topology.domains(&self.judge.view())
    }

    /// Empty if the pod is pending or does not exist.
    pub(crate) fn node_of(&self, pod: &PodKey) -> Str {
        self.stage.world.api.pod(pod).map(|pod| pod.spec.node_name.clone()).unwrap_or_default()
    }

    pub(crate) fn groups_of(&self, pods: &[PodKey]) -> BTreeSet<GroupKey> {
        let view = self.judge.view();
        let pods = pods.iter().filter_map(|key| self.stage.world.api.pod(key));
        let memberships = pods.flat_map(|pod| view.memberships(&PodInfo::of_object(pod)));
        memberships.map(|membership| membership.key).collect()
    }

    /// From now on, measures how long each decision takes.
    pub(crate) fn time_decisions(&mut self) {
        self.stage.world.decision_times = Some(Vec::new());
    }

    pub(crate) fn take_decision_times(&mut self) -> Vec<Duration> {
        self.stage.world.decision_times.take().unwrap_or_default()
    }

    /// Creates the objects of a database, but for its pods. Returns these.
    pub(crate) fn prepare(
        &mut self,
        mut objects: Objects,
    ) -> Result<Vec<api::Pod>, SimulationError> {
        // With one empty uid, the pods of all copies would count as those of one controller.
        for set in &mut objects.stateful_sets {
            set.metadata.uid = format!("StatefulSet {}", set.key()).into();
        }
        let mut pods = missing_pods(&mut objects)?;
        pods.append(&mut objects.pods);
        self.create(objects, &mut pods);
        Ok(pods)
    }

    /// Creates objects, and makes their future pods ready for the scheduler.
    pub(crate) fn create(&mut self, objects: Objects, pods: &mut [api::Pod]) {
        let Stage { world, objects: cluster, profiles, .. } = &mut self.stage;
        let now = world.scheduler.time_of(world.now());
        for pod in pods {
            cluster.admit_new(pod);
            spare_others(pod);
            profiles.take(&mut pod.spec);
            pod.metadata.creation_timestamp = Some(now);
        }
        for change in objects.changes().filter(|change| !Storage::keeps(change)) {
            self.judge.apply(change.clone());
            world.list(Event::Object(change));
        }
        let immediate = immediate_claims(cluster, &objects.persistent_volume_claims);
        self.judge.gaps.immediate_claims.extend(immediate);
        for mut claim in objects.persistent_volume_claims {
            claim.metadata.creation_timestamp = Some(now);
            world.list_claim(claim);
        }
    }

    /// Lets the scheduler place pods, with all its waits. Returns whether each has got a node.
    pub(crate) fn schedule(&mut self, pods: Vec<api::Pod>) -> bool {
        let keys: Vec<PodKey> = pods.iter().map(Object::key).collect();
        pods.into_iter().for_each(|pod| self.stage.world.list_pod(pod));
        self.stage.world.run(|_| {});
        keys.iter().all(|key| !self.node_of(key).is_empty())
    }

    /// Places the pods of a new database, and judges it.
    pub(crate) fn place(&mut self, pods: Vec<api::Pod>) -> Shortfall {
        let keys: Vec<PodKey> = pods.iter().map(Object::key).collect();
        self.schedule(pods);
        let (shortfall, requirements) = self.judge(&keys);
        let unknown = (requirements == 0).then_some(Obstacle::NoDatabase);
        Shortfall { obstacle: shortfall.obstacle.or(unknown), ..shortfall }
    }

    /// Adds these pods to the [`Self::picture`].
    pub(crate) fn show(&mut self, keys: &[PodKey]) {
        add_pods(&mut self.judge, keys.iter().filter_map(|key| self.stage.world.api.pod(key)));
    }

    /// Judges these pods and their databases. Also returns the number of their requirements.
    pub(crate) fn judge(&mut self, keys: &[PodKey]) -> (Shortfall, usize) {
        self.show(keys);
        let world = &self.stage.world;
        let pods = || keys.iter().filter_map(|key| world.api.pod(key));
        let pending = || pods().filter(|pod| pod.spec.node_name.is_empty());
        let refusal = pending().next().map(|pod| refusal(world, pod));
        let mut shortfall = Shortfall {
            pending: pending().count(),
            backlog: self.backlog,
            first_pending: pending().next().map(|pod| pod.key().to_string()),
            refusal,
            nodes: pods().map(|pod| pod.spec.node_name.clone()).collect(),
            ..Shortfall::default()
        };

        let view = self.judge.view();
        let domains = self.domains();
        let groups = self.groups_of(keys);
        for key in &groups {
            let in_state = |state| GroupStanding::in_state(&view, &domains, key, state);
            if let Some((group, now)) = in_state(State::Placement).zip(in_state(State::Now)) {
                shortfall.add(Shortfall::of_group(&group, &now, &domains));
            }
        }
        (shortfall, groups.len())
    }
}

/// Why a pod is pending: what has become of its claims, or else what the filters say.
fn refusal(world: &SimulatedCluster, pod: &api::Pod) -> String {
    let mut claims = pod.spec.volumes.iter().filter_map(|it| it.persistent_volume_claim.as_ref());
    let key = |name: &Str| PodKey::new(pod.metadata.namespace.clone(), name.clone());
    let failure = claims.find_map(|claim| world.api.storage.failure(&key(&claim.claim_name)));
    failure.unwrap_or_else(|| {
        let reasons = world.scheduler.refusals(&pod.metadata.uid).iter();
        reasons.map(|it| &*it.reason).join("; ")
    })
}

/// Room that preemption makes is missing elsewhere, so it does not count.
pub(super) fn spare_others(pod: &mut api::Pod) {
    pod.spec.preemption_policy = Some("Never".into());
}

impl Shortfall {
    fn of_group(
        group: &GroupStanding<'_>,
        now: &GroupStanding<'_>,
        domains: &FailureDomains,
    ) -> Self {
        let narrow = group.levels.iter().find(|level| {
            let has_others = level.domains > 1 || !level.lost_by.is_empty() || level.key == HOST;
            has_others && level.domains > 0 && !level.quota.feasible
        });
        let narrow = narrow.map(|level| Obstacle::TooFewDomains { level: level.key.clone() });
        let unlabelled = now.gaps.iter().find_map(|gap| match gap {
            Gap::Label { key, .. } => Some(Obstacle::Unlabelled { level: key.clone() }),
            _ => None,
        });
        let stops = Stops::of(group, domains);
        let named =
            |stop: &Stop<'_>| NamedDomain { level: stop.level.into(), name: stop.domain.clone() };
        Self {
            // A database that may stop does not fit safely.
            stops: stops.possible().count(),
            stopped_by: stops.certain().first().map(named),
            obstacle: (!group.is_tolerant()).then_some(Obstacle::Fragile).or(narrow).or(unlabelled),
            unknown: Stops::of(now, domains).unknown().into_iter().collect(),
            ..Self::default()
        }
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.pending += other.pending;
        self.stops += other.stops;
        self.stopped_by = self.stopped_by.take().or(other.stopped_by);
        self.backlog = self.backlog.max(other.backlog);
        self.obstacle = self.obstacle.take().or(other.obstacle);
        self.first_pending = self.first_pending.take().or(other.first_pending);
        self.refusal = self.refusal.take().or(other.refusal);
        self.unknown.extend(other.unknown);
        self.nodes.extend(other.nodes);
    }

    pub(crate) fn rank(&self) -> Rank {
        (self.copies_left, self.pending, self.obstacle.is_some(), self.stops)
    }

    pub(super) fn exceeds(&self, bound: Option<Rank>) -> bool {
        bound.is_some_and(|bound| self.rank() > bound)
    }

    pub(crate) fn is_none(&self) -> bool {
        self.rank() == (0, 0, false, 0)
    }
}
