//! A cluster that plays a script with one strategy: its clock, its objects and its main loop.
//!
//! The other files of this module add one controller each. Calls and watch events take no time, and
//! the clock jumps from one timer to the next.

mod autoscaler;
mod budgets;
mod descheduler;
mod drains;
mod judge;
mod kubelet;
mod nodes;
mod primaries;
mod report;
mod schedulers;
mod storage;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rustc_hash::FxHashMap;

use self::autoscaler::{Autoscaler, Scan};
use self::budgets::Budgets;
use self::drains::Drain;
use self::judge::Judge;
pub(super) use self::kubelet::backdate;
use self::nodes::Host;
use self::report::Counts;
pub(super) use self::report::SCHEMA;
pub(crate) use self::report::{DatabaseTimes, OutageReport, StrategyReport, TimelineReport};
pub(super) use self::schedulers::Schedulers;
#[cfg(test)]
pub(in crate::sim) use self::schedulers::for_kube_scheduler;
use self::workloads::Slot;
use super::file::{Timeline, Times};
use super::script::{Script, Scripted};
use crate::api::{self, Change, ObjectChange};
use crate::groups::GroupKey;
use crate::model::{Instant, PodKey, Str};
use crate::placement::Topology;
use crate::scheduler::Event;
use crate::sim::agenda::Agenda;
use crate::sim::api_server::ApiServer;
use crate::sim::spread::requiring;
use crate::sim::strategy::Strategy;
use crate::sim::volumes::Order;
use crate::snapshot::Snapshot;

/// The least time between two turns of the main loop, so that the clock always moves.
const TURN: Duration = Duration::from_millis(1);

pub(super) struct World<'a> {
    script: &'a Script,
    times: Times,
    strategy: Strategy,
    now: Instant,
    end: Instant,
    timers: Agenda<Timer>,
    api: ApiServer,
    schedulers: Schedulers,
    /// What the controllers see: all objects, except for pending pods.
    cluster: Snapshot,
    /// When an object last changed.
    changed_at: Instant,
    hosts: BTreeMap<Str, Host>,
    drains: BTreeMap<Str, Drain>,
    /// The state of each replica of the script.
    slots: Vec<Slot>,
    /// The replica of each pod, by uid.
    owners: FxHashMap<Str, usize>,
    pending: BTreeSet<PodKey>,
    budgets: Budgets,
    /// The databases that may need another primary.
    elections: BTreeSet<&'a GroupKey>,
    autoscaler: Autoscaler,
    /// When the descheduler last ran.
    descheduled_at: Instant,
    judge: Judge<'a>,
    counts: Counts,
    first_drain_given_up: Option<drains::GivenUp>,
    /// The events that the schedulers have written.
    #[cfg(test)]
    notes: Vec<crate::scheduler::Note>,
}

enum Timer {
    /// The event at this position of the script.
    Scripted(usize),
    /// The controller of a replica creates its pod.
    CreatePod(usize),
    /// A rollout reaches a replica.
    ReplacePod(usize),
    /// A kubelet reports for the first time that a pod is starting.
    PodReported(PodId),
    /// A pod becomes ready, unless its node has booted again since it started.
    PodStarted {
        pod: PodId,
        boots: u32,
    },
    PodStopped(PodId),
    /// A pod stops tolerating that its node is unreachable.
    TolerationEnded {
        pod: PodId,
        boots: u32,
    },
    /// The node controller notices that a node is off.
    NodeMissed {
        node: Str,
        boots: u32,
    },
    OutageEnded(Vec<Str>),
    ContinueDrain(Str),
    Rebooted(Str),
    /// Nodes that wait for their maintenance.
    Maintenance(Vec<Str>),
    SyncClaim(PodKey),
    Provisioned(Order),
    Scan(Scan),
    NodeStarted(Str),
    StartFailed(Str),
    Deschedule,
}

/// A pod, as opposed to a later one with the same name.
#[derive(Clone, Debug, PartialEq, Eq)]
struct PodId {
    key: PodKey,
    uid: Str,
}

impl PodId {
    fn of(pod: &api::Pod) -> Self {
        Self { key: pod.metadata.key(), uid: pod.metadata.uid.clone() }
    }
}

impl<'a> World<'a> {
    pub(crate) fn new(
        script: &'a Script,
        timeline: &Timeline,
        topology: &'a Topology,
        strategy: Strategy,
        schedulers: Schedulers,
    ) -> Self {
        let mut world = Self {
            script,
            times: timeline.times,
            strategy,
            now: Instant::default(),
            end: Instant::default().plus(timeline.duration()),
            timers: Agenda::default(),
            api: ApiServer::default(),
            schedulers,
            cluster: Snapshot::default(),
            changed_at: Instant::default(),
            hosts: Host::all(&script.cluster),
            drains: BTreeMap::new(),
            slots: script.replicas.iter().map(|_| Slot::default()).collect(),
            owners: FxHashMap::default(),
            pending: BTreeSet::new(),
            budgets: Budgets::default(),
            elections: BTreeSet::new(),
            autoscaler: Autoscaler::new(timeline.autoscaler.as_ref(), &script.cluster.nodes),
            descheduled_at: Instant::default(),
            judge: Judge::new(script, topology, timeline.duration()),
            counts: Counts::default(),
            first_drain_given_up: None,
            #[cfg(test)]
            notes: Vec::new(),
        };

        world.list_cluster();
        for (index, (at, _)) in script.events.iter().enumerate() {
            world.timers.push(*at, Timer::Scripted(index));
        }
        if strategy == Strategy::Descheduler {
            world.after(descheduler::INTERVAL, Timer::Deschedule);
        }
        world
    }

    /// Plays the whole script. Calls `progress` after each day.
    pub(crate) fn run(&mut self, progress: &dyn Fn()) {
        self.start();
        let mut days = 0;
        while self.now < self.end {
            self.turn();
            while days < self.now.since(Instant::default()).as_secs() / (24 * 60 * 60) {
                days += 1;
                progress();
            }
        }

        (0..self.slots.len()).for_each(|replica| self.set_pending(replica, false));
        self.count_extra_nodes();
        self.judge.finish(self.now);
    }

    /// Whether a plan was ordered, and the judge has found no database in it.
    pub(crate) fn has_overlooked(&self, plan: &Str) -> bool {
        let is_ordered = self.script.events.iter().any(|(at, event)| {
            matches!(event, Scripted::Create { workload, .. }
                if *at < self.end && self.script.workloads[*workload].plan == *plan)
        });
        is_ordered && !self.judge.judged_plans.contains(plan)
    }

    fn start(&mut self) {
        self.start_autoscaler();
        self.fire_timers();
        self.schedulers.observe(self.now, Event::Synced);
    }

    /// Does all that is due, and moves the clock to the next timer.
    fn turn(&mut self) {
        self.fire_timers();
        self.run_schedulers();
        self.elect_primaries();
        self.update_budgets();
        self.judge.update(self.now);

        let wake = self.schedulers.next_wake(self.now, self.changed_at);
        let next = self.timers.next_at().into_iter().chain(wake).min().unwrap_or(self.end);
        self.now = next.max(self.now.plus(TURN)).min(self.end);
    }

    fn after(&mut self, delay: Duration, timer: Timer) {
        self.timers.push(self.now.plus(delay), timer);
    }

    /// The pod, if it still exists.
    fn pod(&self, id: &PodId) -> Option<&api::Pod> {
        self.api.pod(&id.key).filter(|pod| pod.metadata.uid == id.uid)
    }

    /// The pods on a node.
    fn pods_on(&self, node: &str) -> Vec<PodId> {
        let view = self.cluster.view();
        let pods = view.nodes().find(node).into_iter().flat_map(|node| view.pods_on(node));
        pods.map(|pod| PodId { key: pod.key.clone(), uid: pod.uid.clone() }).collect()
    }

    /// Sends a watch event to the schedulers and to the controllers.
    fn publish(&mut self, event: Event) {
        let Event::Object(change) = &event else { return };
        self.changed_at = self.now;

        match change {
            ObjectChange::Pod(Change::Upsert(pod)) if pod.spec.node_name.is_empty() => {
                // A gated pod, such as a hold, waits for no node.
                if pod.spec.scheduling_gates.is_empty() {
                    self.pending.insert(change.key());
                }
            }
            ObjectChange::Pod(_) => {
                self.pending.remove(&change.key());
                self.cluster.apply(change.clone());
            }
            _ => {
                self.notify_volume_controller(change);
                self.judge.observe(change);
                self.cluster.apply(change.clone());
            }
        }

        if let ObjectChange::Pod(pod) = change {
            self.budgets.touch(&pod.key().namespace);
            if let Some(&replica) = self.owners.get(pod.uid()) {
                self.recount(replica);
                self.review(replica);
            }
        }
        self.schedulers.observe(self.now, event);
        self.alert_autoscaler();
    }

    fn list_cluster(&mut self) {
        let cluster = &self.script.cluster;
        for change in cluster.changes() {
            match change {
                ObjectChange::PersistentVolumeClaim(_)
                | ObjectChange::PersistentVolume(_)
                | ObjectChange::CsiStorageCapacity(_) => {}
                change => self.create_object(change),
            }
        }
        self.list_storage(cluster);

        // The judge does not get this policy, because it has one rule for all strategies.
        if self.strategy.requires_level() {
            let members = self.script.spreads.values().map(|(_, spread)| spread);
            let policy = requiring(self.cluster.policies().defaults(), members);
            self.schedulers.observe(self.now, Event::upsert(policy));
        }
    }

    fn fire_timers(&mut self) {
        while let Some((_, timer)) = self.timers.pop_due(self.now) {
            match timer {
                Timer::Scripted(index) => self.play(&self.script.events[index].1),
                Timer::CreatePod(replica) => self.create_pod(replica),
                Timer::ReplacePod(replica) => self.replace_pod(replica),
                Timer::PodReported(pod) => self.report_starting(&pod),
                Timer::PodStarted { pod, boots } => self.on_pod_started(&pod, boots),
                Timer::PodStopped(pod) => self.on_pod_stopped(&pod),
                Timer::TolerationEnded { pod, boots } => self.on_toleration_ended(&pod, boots),
                Timer::NodeMissed { node, boots } => self.on_node_missed(&node, boots),
                Timer::OutageEnded(nodes) => self.power_on(&nodes),
                Timer::ContinueDrain(node) => self.continue_drain(&node),
                Timer::Rebooted(node) => self.on_rebooted(&node),
                Timer::Maintenance(nodes) => self.maintain(nodes),
                Timer::SyncClaim(claim) => self.sync_claim(&claim),
                Timer::Provisioned(order) => self.on_provisioned(&order),
                Timer::Scan(scan) => self.scan(scan),
                Timer::StartFailed(node) => self.on_start_failed(&node),
                Timer::NodeStarted(node) => self.on_node_started(&node),
                Timer::Deschedule => self.deschedule(),
            }
        }
    }

    fn play(&mut self, event: &Scripted) {
        match event {
            Scripted::Create { workload, replicas } => self.create_workload(*workload, *replicas),
            Scripted::Scale { workload, replicas } => self.scale_workload(*workload, *replicas),
            Scripted::Delete { workload } => self.delete_workload(*workload),
            Scripted::Rollout { workload } => self.roll_out(*workload),
            Scripted::LoseDisk { replica } => self.lose_disk(*replica),
            Scripted::Maintenance { nodes } => self.maintain(nodes.clone()),
            Scripted::Outage { level, domain, duration } => {
                self.start_outage(level, domain, *duration);
            }
        }
    }
}
