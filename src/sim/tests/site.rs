//! A small cluster in which a test plays the StatefulSets, one step at a time. Pods take time to
//! end, and kube-scheduler runs beside Quorate: see `neighbours`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;
use serde_json::{Value, json};

use super::neighbours::Neighbours;
use crate::api::{self, Change, Kind, Move, MovePhase, Object, ObjectChange, Objects};
use crate::config::{EffectiveConfiguration, resolve};
use crate::model::{CORDONED, Instant, PodKey, Str, later};
use crate::placement::{HOST, ZONE};
use crate::plugins::registry;
use crate::scheduler::{
    Credit, Effect, EffectId, Event, HoldSettings, Op, Outcome, PlaceholderSettings,
    RepairSettings, Reply, Scheduler, Setup,
};
use crate::sim::api_server::ApiServer;
use crate::sim::rules::{key_of, lease_version};
use crate::sim::tables::stray_entry;
use crate::snapshot::ExtenderAnswer;
use crate::testing::storage::{claim, class, volume};
use crate::testing::{NodeBuilder, PodBuilder, node, pod};

pub(crate) const MINUTE: Duration = Duration::from_secs(60);
pub(crate) const HOLDS: &str = "quorate-holds";
/// The date at which a site starts.
pub(crate) const START_SECONDS: i64 = 1_800_000_000;

pub(crate) struct Site {
    pub api: ApiServer,
    /// Calls that match get no answer and have no effect. They are kept in `lost`.
    pub loses: fn(&Op) -> bool,
    pub lost: Vec<Effect>,
    /// When the lost calls for Quorate's own pods time out.
    timeouts: BTreeSet<(Instant, EffectId)>,
    /// Calls that match are forbidden.
    pub refuses: fn(&Op) -> bool,
    /// The code and the message with which they are.
    pub refused_with: (u16, &'static str),
    /// These nodes look ready, but do not renew their Leases.
    pub dead: Vec<&'static str>,
    pub neighbours: Neighbours,
    pub calls: Vec<Op>,
    pub moves: BTreeMap<PodKey, Move>,
    pub scheduler: Scheduler,
    /// For the next leader.
    pub configuration: EffectiveConfiguration,
    repair: Option<RepairSettings>,
    /// Placeholders without repair, for the next leader.
    pub placeholders: Option<PlaceholderSettings>,
    /// Whether an autoscaler promises a node for each placeholder.
    pub promises_nodes: bool,
    /// Its last word for each placeholder, if that is a refusal.
    pub refusal: &'static str,
    /// What the extenders give a node. None is a refusal.
    pub extender: fn(&str) -> Option<i64>,
    /// The objects that exist now.
    stored: BTreeMap<(Option<Kind>, PodKey), ObjectChange>,
    pub now: Instant,
}

/// A node whose zone is the first letter of its name.
pub(crate) fn host(name: &str, cpus: &str) -> NodeBuilder {
    node(name)
        .labels(&[(HOST, name), (ZONE, &name[..1])])
        .allocatable(&[("cpu", cpus), ("pods", "50")])
}

/// A member of the etcd `db` that asks for two CPUs.
pub(crate) fn member(ordinal: u32) -> PodBuilder {
    let labels = [
        ("app.kubernetes.io/name", "etcd"),
        ("app.kubernetes.io/component", "etcd"),
        ("app.kubernetes.io/instance", "db"),
    ];
    pod(&format!("db-{ordinal}"))
        .labels(&labels)
        .owner("StatefulSet", "db")
        .scheduler_name("quorate")
        .requests(&[("cpu", "2")])
        .readiness_probe()
}

/// A stateless pod of one CPU.
pub(crate) fn web(name: &str, node: &str) -> PodBuilder {
    let pod = pod(name).namespace("web").labels(&[("app", "web")]).owner("ReplicaSet", "web");
    ready(pod.scheduler_name(api::DEFAULT_SCHEDULER).requests(&[("cpu", "1")]).on(node), true)
}

pub(crate) fn ready(pod: PodBuilder, is_ready: bool) -> PodBuilder {
    let status = if is_ready { "True" } else { "False" };
    let condition = json!([{"type": "Ready", "status": status}]);
    pod.with(|pod| pod.status.conditions = serde_json::from_value(condition).unwrap())
}

impl Site {
    /// The nodes `a1`, `a2` and `b1` have 8 CPUs. The StatefulSet `db` wants three members.
    pub(crate) fn new(repair: Option<RepairSettings>) -> Self {
        let configuration = resolve(&Default::default(), &registry().catalog()).unwrap();
        let mut site = Self {
            api: ApiServer::default(),
            loses: |_| false,
            lost: Vec::new(),
            timeouts: BTreeSet::new(),
            refuses: |_| false,
            refused_with: (403, "exceeded quota"),
            dead: Vec::new(),
            neighbours: Neighbours::default(),
            calls: Vec::new(),
            moves: BTreeMap::new(),
            scheduler: scheduler(&configuration, repair.clone(), None),
            configuration,
            placeholders: None,
            repair,
            promises_nodes: false,
            refusal: "",
            extender: |_| Some(0),
            stored: BTreeMap::new(),
            now: Instant::default(),
        };
        site.see(Event::Synced);
        for name in ["a1", "a2", "b1"] {
            site.add_node(host(name, "8"));
        }

        site.scale(3);
        site
    }

    pub(crate) fn scale(&mut self, replicas: u32) {
        let set = json!({
            "metadata": {"name": "db", "namespace": "default", "uid": "db"},
            "spec": {"replicas": replicas, "template": member(0).build()},
        });
        self.see_json(Some(Kind::StatefulSet), set);
    }

    pub(crate) fn see(&mut self, event: Event) {
        match &event {
            Event::Object(ObjectChange::Move(Change::Upsert(object))) => {
                self.moves.insert(object.key(), Move::clone(object));
            }
            Event::Object(ObjectChange::Move(gone)) => _ = self.moves.remove(&gone.key()),
            _ => {}
        }
        self.neighbours.observe(&event);
        if let Event::Object(change) = &event {
            let key = (change.kind(), change.key());
            match change.meta() {
                Some(_) => self.stored.insert(key, change.clone()),
                None => self.stored.remove(&key),
            };
        }
        self.scheduler.observe(self.now, event);
    }

    pub(crate) fn see_json(&mut self, kind: Option<Kind>, object: Value) {
        self.see(Event::Object(ObjectChange::from_json(kind, &object.to_string()).unwrap()));
    }

    pub(crate) fn add_node(&mut self, node: NodeBuilder) {
        self.see(Event::upsert(node.build()));
    }

    /// Creates or changes a pod.
    pub(crate) fn set(&mut self, pod: PodBuilder) {
        let event = self.api.update(pod.build());
        self.see(event);
    }

    pub(crate) fn add_policy(&mut self, mut spec: Value) {
        spec["selector"] = json!({"matchLabels": {"app.kubernetes.io/instance": "db"}});
        let policy = json!({"metadata": {"name": "db", "namespace": "default"}, "spec": spec});
        self.see_json(Some(Kind::PlacementPolicy), policy);
    }

    /// Adds the claim `data-N` with a volume that these zones reach, or all if there are none.
    pub(crate) fn add_volume(&mut self, ordinal: u32, zones: &[&str]) {
        let name = format!("data-{ordinal}");
        let mut disk = volume(&name).class("disks").of(&name, &name);
        if !zones.is_empty() {
            disk = disk.reached_from(ZONE, zones);
        }
        self.see(Event::upsert(class("disks", "example.com").build()));
        self.see(Event::upsert(disk.build()));
        self.see(Event::upsert(claim(&name).class("disks").bound_to(&name).build()));
    }

    /// Another replica takes over, and knows only the objects that exist now.
    pub(crate) fn change_leader(&mut self) {
        self.scheduler =
            scheduler(&self.configuration, self.repair.clone(), self.placeholders.clone());
        self.scheduler.call_extenders();
        self.timeouts.clear();
        let listed = self.stored.values().cloned().map(Event::Object);
        listed.chain([Event::Synced]).for_each(|event| self.scheduler.observe(self.now, event));
    }

    /// With the placeholders that the chart has by default.
    pub(crate) fn with_placeholders(mut self) -> Self {
        self.placeholders = Setup::of_chart(0, start()).holds.unwrap().placeholders;
        self.change_leader();
        self
    }

    /// Cluster Autoscaler writes the status of its only group, which may have up to nine nodes.
    pub(crate) fn show_group(&mut self, [min, ready, target]: [u32; 3]) {
        let status = format!(
            "autoscalerStatus: Running\nnodeGroups:\n- name: pool\n  health:\n    \
             nodeCounts:\n      registered:\n        ready: {ready}\n    \
             cloudProviderTarget: {target}\n    minSize: {min}\n    maxSize: 9\n"
        );
        let metadata = json!({"namespace": "kube-system", "name": "cluster-autoscaler-status"});
        self.see_json(None, json!({"metadata": metadata, "data": {"status": status}}));
    }

    pub(crate) fn ago(&self, minutes: u32) -> Option<Timestamp> {
        Some(later(start(), self.now.since(Instant::default())) - minutes * MINUTE)
    }

    /// A node of 8 CPUs has had this taint for so many minutes.
    pub(crate) fn close(&mut self, name: &str, taint: &str, minutes: u32) {
        let mut node = host(name, "8").taint(taint, "", "NoSchedule").build();
        node.spec.unschedulable = taint == CORDONED;
        node.spec.taint_times.extend(self.ago(minutes).map(|time| (taint.into(), time)));
        self.see(Event::upsert(node));
    }

    /// What a command reads now.
    pub(crate) fn dump(&self) -> Objects {
        let mut objects = Objects::default();
        objects.read_at = self.ago(0);
        macro_rules! collect {
            ($($kind:ident: $list:ident),+) => {
                for change in self.stored.values().cloned() {
                    match change {
                        $(ObjectChange::$kind(Change::Upsert(it)) => objects.$list.push(*it),)+
                        other => panic!("the dump would lack {other:?}"),
                    }
                }
            };
        }
        collect!(
            Node: nodes, Pod: pods, StatefulSet: stateful_sets, StorageClass: storage_classes,
            PersistentVolumeClaim: persistent_volume_claims, PersistentVolume: persistent_volumes,
            CsiNode: csi_nodes, CsiDriver: csi_drivers, CsiStorageCapacity: csi_storage_capacities,
            PlacementPolicy: placement_policies, CustomResource: custom_resources
        );
        objects
    }

    /// Lets time pass. No volume is ever provisioned.
    pub(crate) fn pass(&mut self, time: Duration) {
        let end = self.now.plus(time);
        let mut turns = (self.now, 0);
        loop {
            turns = (self.now, if turns.0 == self.now { turns.1 + 1 } else { 0 });
            assert!(turns.1 < 10_000, "the scheduler never sleeps");
            self.let_neighbours_act();
            while let Some(&(_, id)) = self.timeouts.first().filter(|(at, _)| *at <= self.now) {
                self.timeouts.pop_first();
                self.answer(Reply::new(id, Outcome::Unknown));
            }
            let mut effects = Vec::new();
            let wake = self.scheduler.advance(self.now, Credit { binds: 32 }, &mut effects);
            assert_eq!(stray_entry(&self.scheduler, self.now), None);
            let timeout = self.timeouts.first().map(|(at, _)| *at);
            let wake = [wake, timeout, self.neighbours.next_due()].into_iter().flatten().min();
            if effects.is_empty() {
                self.now = self.now.max(wake.unwrap_or(end).min(end));
                if self.now == end && wake.is_none_or(|wake| wake > end) {
                    return;
                }
            }

            for effect in effects {
                self.calls.push(effect.op.clone());
                if (self.loses)(&effect.op) || matches!(effect.op, Op::Write { .. }) {
                    if key_of(&effect.op).is_some_and(|pod| pod.namespace == HOLDS)
                        || matches!(effect.op, Op::CreateHold { .. })
                    {
                        self.timeouts.insert((self.now.plus(effect.answer_within), effect.id));
                    }
                    self.lost.push(effect);
                } else if (self.refuses)(&effect.op) {
                    let (code, message) = self.refused_with;
                    let outcome = Outcome::Refused { code, retry_after: None };
                    self.answer(Reply {
                        message: message.into(),
                        ..Reply::new(effect.id, outcome)
                    });
                } else {
                    self.carry_out(&effect);
                }
            }
        }
    }

    pub(crate) fn carry_out(&mut self, effect: &Effect) {
        if let Op::ReadLease { node } = &effect.op {
            let renewed = if self.dead.contains(&&**node) { Instant::default() } else { self.now };
            let outcome = Outcome::Applied(Some(lease_version(renewed)));
            return self.answer(Reply::new(effect.id, outcome));
        }
        if matches!(effect.op, Op::FindScaleUp { .. }) {
            let reason = self.promises_nodes.then(|| "TriggeredScaleUp".into());
            let reply = Reply::new(effect.id, Outcome::Applied(reason));
            return self.answer(Reply { message: self.refusal.into(), ..reply });
        }
        if let Op::Consult { nodes, .. } = &effect.op {
            let mut answer = Box::new(ExtenderAnswer::default());
            for node in nodes.iter().cloned() {
                match (self.extender)(&node) {
                    Some(score) => _ = answer.accepted.insert(node, score),
                    None => answer.refused.entry("no disk".into()).or_default().push(node),
                }
            }
            let reply = Reply::new(effect.id, Outcome::Applied(None));
            return self.answer(Reply { extenders: Some(answer), ..reply });
        }
        let (result, deleted) = self.api.call_gracefully(&effect.op);
        deleted.into_iter().for_each(|pod| self.neighbours.stop(&pod, self.now));
        self.answer(Reply { pod: result.pod, ..Reply::new(effect.id, result.outcome) });
        result.event.into_iter().for_each(|event| self.see(event));
    }

    pub(crate) fn answer(&mut self, reply: Reply) {
        self.scheduler.observe(self.now, Event::Reply(reply));
    }

    /// The node that a pod of the default namespace has or is about to get; empty if none.
    pub(crate) fn node_of(&self, name: &str) -> Str {
        let cache = self.scheduler.cache();
        let uid = cache.uid_of(&PodKey::new("default", name));
        let node = uid.and_then(|uid| cache.snapshot.node_of(uid));
        node.map(|node| cache.snapshot.nodes().name(node).clone()).unwrap_or_default()
    }

    /// The names of the pods that Quorate has tried to evict or to preempt.
    pub(crate) fn evicted(&self) -> Vec<&str> {
        let names = self.calls.iter().filter_map(|op| match op {
            Op::Evict { pod, .. } | Op::MarkVictim { pod, .. } => Some(&*pod.name),
            _ => None,
        });
        names.collect()
    }

    pub(crate) fn phases(&self) -> Vec<MovePhase> {
        let mut phases: Vec<_> = self.moves.values().map(|object| object.status.phase).collect();
        phases.sort();
        phases
    }
}

fn scheduler(
    configuration: &EffectiveConfiguration,
    repair: Option<RepairSettings>,
    placeholders: Option<PlaceholderSettings>,
) -> Scheduler {
    let chart = Setup::of_chart(7, start());
    let holds = chart.holds.clone().map(|holds| HoldSettings { placeholders, ..holds });
    Setup { holds, repair, ..chart }.scheduler(configuration, &registry()).unwrap()
}

fn start() -> Timestamp {
    Timestamp::from_second(START_SECONDS).unwrap()
}
