//! Counts how long databases are stopped or exposed, by one rule for all strategies.
//!
//! It keeps two snapshots with only nodes and members. A member has a node in the first while it
//! serves, and in the second also while a restart or a scripted outage excuses it. After a change,
//! [`Stops`] judges the databases that the change has touched.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::workloads::claim_names;
use crate::api::{Change, ObjectChange};
use crate::groups::GroupKey;
use crate::model::{Instant, PodKey, Str};
use crate::placement::{Census, FailureDomains, GroupStanding, Purpose, Rating, Stops, Topology};
use crate::sim::timeline::script::{EXISTING, Script};
use crate::snapshot::Snapshot;

/// The number of equal periods for which the exposure is recorded.
pub(super) const PERIODS: u32 = 120;

/// The node of a member in each of the two snapshots.
type Nodes = [Option<Str>; 2];

pub(super) struct Judge<'a> {
    script: &'a Script,
    topology: &'a Topology,
    snapshots: [Snapshot; 2],
    /// By the position of the replica; none if it is not wanted.
    members: Vec<Option<Nodes>>,
    /// Whether each replica has its data, even if it is down.
    copies: Vec<bool>,
    touched: BTreeSet<PodKey>,
    /// For each database, those that need it.
    clients: BTreeMap<PodKey, BTreeSet<PodKey>>,
    /// By namespace and name.
    databases: BTreeMap<PodKey, JudgedDatabase>,
    period: Duration,
    pub by_plan: BTreeMap<Str, Totals>,
    /// The plans in which it has found a database.
    pub judged_plans: BTreeSet<Str>,
    /// How long the failure of one domain of a level would have stopped databases.
    pub by_level: BTreeMap<Str, Duration>,
    /// The exposed time of all databases in each period.
    pub exposure: Vec<Duration>,
    /// The same for the databases that the cluster has from the start.
    pub existing_exposure: Vec<Duration>,
    /// The stopped and the exposed time of each of these.
    pub existing: BTreeMap<PodKey, [Duration; 2]>,
}

/// Times, summed over databases.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Totals {
    pub counted: Duration,
    pub stopped: Duration,
    pub exposed: Duration,
    pub raw_exposed: Duration,
    pub avoidable: Duration,
    pub one_copy: Duration,
    pub new_databases: u64,
    /// From the order of a new database until it first serves.
    pub startup: Duration,
    pub longest_startup: Duration,
    /// Summed over members.
    pub pending: Duration,
}

struct JudgedDatabase {
    plan: Str,
    /// When it was ordered; none if it ran from the start, or once its startup is counted.
    ordered: Option<Instant>,
    /// When its users start to write.
    delivered: Instant,
    /// The time up to which it has been counted, or from which it will be.
    counted_until: Instant,
    /// None for pods that only help a database, such as routers.
    verdict: Option<Verdict>,
    has_served: bool,
}

#[derive(Default)]
struct Verdict {
    is_stopped: bool,
    has_one_copy: bool,
    is_raw_exposed: bool,
    is_exposed: bool,
    /// It is exposed at a level that has enough domains to protect it.
    is_avoidable: bool,
    /// The levels at which it is exposed, including those at which no placement helps.
    levels: BTreeSet<Str>,
    /// The databases without which it does not serve.
    needed: Vec<PodKey>,
}

impl<'a> Judge<'a> {
    pub(crate) fn new(script: &'a Script, topology: &'a Topology, duration: Duration) -> Self {
        let mut snapshots = [Snapshot::default(), Snapshot::default()];
        for snapshot in &mut snapshots {
            snapshot.set_presets(Some(script.presets.catalogue()));
        }
        Self {
            script,
            topology,
            snapshots,
            members: vec![None; script.replicas.len()],
            copies: vec![false; script.replicas.len()],
            touched: BTreeSet::new(),
            clients: BTreeMap::new(),
            databases: BTreeMap::new(),
            period: duration / PERIODS,
            by_plan: BTreeMap::new(),
            judged_plans: BTreeSet::new(),
            by_level: script.levels.iter().map(|level| (level.clone(), Duration::ZERO)).collect(),
            existing: BTreeMap::new(),
            existing_exposure: vec![Duration::ZERO; PERIODS as usize],
            exposure: vec![Duration::ZERO; PERIODS as usize],
        }
    }

    /// Takes in the objects that tell the domains, and the rules and sizes of databases.
    pub(crate) fn observe(&mut self, change: &ObjectChange) {
        let mut change = change.clone();
        match &mut change {
            // Whether a node works shows in the members that it has.
            ObjectChange::Node(Change::Upsert(node)) => {
                node.spec = Default::default();
                node.status.conditions.clear();
            }
            ObjectChange::Node(_)
            | ObjectChange::Namespace(_)
            | ObjectChange::Service(_)
            | ObjectChange::StatefulSet(_)
            | ObjectChange::ReplicaSet(_)
            | ObjectChange::CustomResource(_)
            | ObjectChange::PlacementPolicy(_)
            | ObjectChange::ClusterPlacementPolicy(_) => {}
            _ => return,
        }
        for snapshot in &mut self.snapshots {
            snapshot.apply(change.clone());
        }
    }

    /// A database that counts from `now` is already running.
    pub(crate) fn count_from(&mut self, key: &GroupKey, plan: &Str, from: Instant, now: Instant) {
        let new = JudgedDatabase {
            plan: plan.clone(),
            ordered: Some(now),
            delivered: from,
            counted_until: from,
            verdict: None,
            has_served: false,
        };
        let database = self.databases.entry(name_of(key)).or_insert(new);
        database.counted_until = database.counted_until.min(from);
        if from <= now {
            database.ordered = None;
        }
    }

    pub(crate) fn stop_counting(&mut self, key: &GroupKey, now: Instant) {
        self.update(now);
        self.count(&name_of(key), now);
        self.count_startup(&name_of(key), now);
        self.databases.remove(&name_of(key));
    }

    /// Whether a member with a new volume has data to copy.
    pub(crate) fn has_data(&self, key: &GroupKey, now: Instant) -> bool {
        let database = self.databases.get(&name_of(key));
        database.is_some_and(|database| database.has_served && database.delivered <= now)
    }

    pub(crate) fn add_pending(&mut self, plan: &Str, waited: Duration) {
        self.by_plan.entry(plan.clone()).or_default().pending += waited;
    }

    pub(crate) fn set_member(&mut self, index: usize, nodes: Option<Nodes>, has_copy: bool) {
        let old = std::mem::replace(&mut self.members[index], nodes.clone());
        let replica = &self.script.replicas[index];
        if std::mem::replace(&mut self.copies[index], has_copy) != has_copy || old != nodes {
            self.touched
                .extend(replica.memberships.iter().map(|membership| name_of(&membership.key)));
        }
        for (view, snapshot) in self.snapshots.iter_mut().enumerate() {
            let node = nodes.as_ref().map(|nodes| &nodes[view]);
            if node == old.as_ref().map(|nodes| &nodes[view]) {
                continue;
            }

            let mut pod = replica.pod.created_again();
            pod.metadata.uid = index.to_string().into();
            snapshot.apply(ObjectChange::Pod(match node {
                Some(node) => {
                    pod.spec.node_name = node.clone().unwrap_or_default();
                    Change::upsert(pod)
                }
                None => Change::Delete { key: pod.metadata.key(), uid: pod.metadata.uid },
            }));
        }
    }

    /// Judges the databases that have changed.
    pub(crate) fn update(&mut self, now: Instant) {
        let mut touched = std::mem::take(&mut self.touched);
        let clients = touched.iter().filter_map(|key| self.clients.get(key)).flatten();
        touched.extend(clients.cloned().collect::<Vec<_>>());
        for key in &touched {
            self.snapshots.iter_mut().for_each(|snapshot| _ = snapshot.find_groups());
            self.count(key, now);

            let [actual, excused] = self.snapshots.each_ref().map(|one| self.judge(one, key));
            let has_one_copy = self.has_one_copy(key);
            let Some(database) = self.databases.get_mut(key) else { continue };
            database.verdict = actual.zip(excused).map(|(actual, excused)| Verdict {
                is_stopped: actual.is_stopped,
                is_raw_exposed: actual.is_exposed,
                has_one_copy,
                ..excused
            });
            if let Some(verdict) = &database.verdict {
                for needed in &verdict.needed {
                    self.clients.entry(needed.clone()).or_default().insert(key.clone());
                }
                database.has_served |= !verdict.is_stopped;
                self.judged_plans.insert(database.plan.clone());
            }
            if database.has_served {
                self.count_startup(key, now);
            }
        }
    }

    pub(crate) fn finish(&mut self, now: Instant) {
        for key in self.script.groups.keys() {
            self.count(&name_of(key), now);
            self.count_startup(&name_of(key), now);
        }
    }

    /// Whether a requirement should have several members with a claim, and at most one has data.
    fn has_one_copy(&self, key: &PodKey) -> bool {
        let first = GroupKey { cluster: key.name.clone(), ..GroupKey::first_of(&key.namespace) };
        let stores = |index: &&usize| {
            self.members[**index].is_some()
                && claim_names(&self.script.replicas[**index].pod).next().is_some()
        };
        let groups = self.script.groups.range(first..);
        groups.take_while(|(group, _)| name_of(group) == *key).any(|(_, members)| {
            let wanted = || members.iter().filter(stores);
            wanted().count() > 1 && wanted().filter(|index| self.copies[**index]).count() <= 1
        })
    }

    /// Ends the startup of a new database: it serves, it is deleted, or the timeline ends.
    fn count_startup(&mut self, key: &PodKey, now: Instant) {
        let database = self.databases.get_mut(key).filter(|database| database.verdict.is_some());
        let Some(database) = database else { return };
        let Some(ordered) = database.ordered.take() else { return };

        let totals = self.by_plan.entry(database.plan.clone()).or_default();
        totals.new_databases += 1;
        totals.startup += now.since(ordered);
        totals.longest_startup = totals.longest_startup.max(now.since(ordered));
    }

    fn judge(&self, snapshot: &Snapshot, key: &PodKey) -> Option<Verdict> {
        let view = snapshot.view();
        let domains = FailureDomains::of(&view, self.topology);
        let census = Census::of(Purpose::Simulation);
        let parts = snapshot.groups().of_database(&key.namespace, &key.name);
        let judge = |(key, _)| GroupStanding::counted(&view, &domains, key, &census);
        let requirements = Vec::from_iter(parts.filter_map(judge));

        let mut verdict = Verdict::default();
        requirements.iter().for_each(|standing| verdict.add(standing, &domains));
        (!requirements.is_empty()).then_some(verdict)
    }

    /// Adds the time since the last change of a database to the totals.
    fn count(&mut self, key: &PodKey, now: Instant) {
        let Some(database) = self.databases.get_mut(key) else { return };
        let from = database.counted_until;
        database.counted_until = from.max(now);
        let Some(verdict) = &database.verdict else { return };

        let time = now.since(from);
        let totals = self.by_plan.entry(database.plan.clone()).or_default();
        totals.counted += time;
        totals.stopped += time * u32::from(verdict.is_stopped);
        totals.one_copy += time * u32::from(verdict.has_one_copy && database.has_served);
        totals.raw_exposed += time * u32::from(verdict.is_raw_exposed);
        totals.avoidable += time * u32::from(verdict.is_avoidable);
        for level in &verdict.levels {
            *self.by_level.entry(level.clone()).or_default() += time;
        }
        let is_existing = database.plan == EXISTING;
        if is_existing {
            let [stopped, exposed] = self.existing.entry(key.clone()).or_default();
            *stopped += time * u32::from(verdict.is_stopped);
            *exposed += time * u32::from(verdict.is_exposed);
        }
        if !verdict.is_exposed {
            return;
        }

        totals.exposed += time;
        let mut start = Instant::default();
        for (all, existing) in self.exposure.iter_mut().zip(&mut self.existing_exposure) {
            let end = start.plus(self.period);
            let time = end.min(now).since(start.max(from));
            *all += time;
            *existing += time * u32::from(is_existing);
            start = end;
        }
    }
}

impl Verdict {
    /// Takes in one requirement of the database.
    fn add(&mut self, standing: &GroupStanding<'_>, domains: &FailureDomains) {
        let stops = Stops::of(standing, domains);
        let is_stopped = stops.rating() == Rating::Down;
        self.is_stopped |= is_stopped;
        self.needed.extend(standing.dependencies.iter().map(|needed| name_of(&needed.key)));
        if is_stopped && standing.is_tolerant() {
            self.is_avoidable = true;
            self.levels.extend(standing.spread_levels().map(|level| level.key.clone()));
        }
        for stop in stops.certain() {
            self.levels.insert(stop.level.into());
            // A majority in two zones is always exposed, which would hide its racks and hosts.
            self.is_avoidable |= stop.is_avoidable;
        }
        self.is_exposed = self.is_avoidable || !self.levels.is_empty();
    }
}

/// The database of a requirement.
fn name_of(key: &GroupKey) -> PodKey {
    PodKey::new(key.namespace.clone(), key.cluster.clone())
}
