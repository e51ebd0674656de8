//! Plays a case, and judges it by the objects alone, without Quorate's own verdicts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use serde_json::json;

use super::super::PodEvent;
use super::case::{BATCH, Case, INSTANCE, Kind, MEMBERS, Mode, NAMESPACE, instant};
use super::upgrade::Upgrade;
use crate::api;
use crate::api::own_pod::MEMBER;
use crate::model::{Instant, Str};
use crate::placement::{Topology, ZONE};
use crate::plugins::registry;
use crate::sim::placer::PlacerSettings;
use crate::sim::strategy::{Contender, Strategy};
use crate::sim::timeline::world::{Schedulers, World};

/// After the deletion of the databases, Cluster Autoscaler gets time to remove their nodes.
const AFTERMATH_SECONDS: u64 = 1_800;

/// What has happened. All times are in seconds.
#[derive(Debug, Default)]
pub(crate) struct Played {
    pub databases: Vec<Fate>,
    /// The machines that each group has ordered.
    pub orders: Vec<usize>,
    /// The time of all machines from their order, and of those above the minimum of their group.
    pub node_seconds: f64,
    pub elastic_seconds: f64,
    pub nodes_at_end: usize,
    /// How long nodes were not ready, and how long those had a pod of Quorate.
    pub dead_seconds: f64,
    pub anchored_dead_seconds: f64,
    pub has_held_batch_node: bool,
    /// The holds, placeholders and anchors at the end.
    pub left_over: Vec<Str>,
    /// The reasons of the schedulers' events.
    pub reasons: BTreeSet<Str>,
    /// The autoscaler's refusals, and whether the condition of a member has shown each.
    pub refusals: BTreeMap<Str, bool>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Fate {
    /// Just before its deletion, all members are ready and apart.
    pub is_safe: bool,
    pub safe_after: Option<u64>,
    /// Two members have shared a domain at some time.
    pub has_shared: bool,
    pub longest_wait: u64,
    /// The autoscaler has seen a pending member, or its placeholder.
    pub has_asked: bool,
    /// The longest time for which it has seen neither, and no node was starting for the member.
    pub longest_silence: u64,
    pub restarts: usize,
    /// How often the removal of a node has ended the majority, and how often all members served
    /// until then.
    pub stops: usize,
    pub stops_when_whole: usize,
    serving: usize,
    /// The nodes of the members just before the deletion.
    pub nodes: Vec<Str>,
}

struct Observer<'a> {
    case: &'a Case,
    played: Played,
    /// When each pod of a member was created, by uid.
    created: BTreeMap<Str, Instant>,
    /// Until when each pending member has asked for a node, by uid.
    asked: BTreeMap<Str, Instant>,
    /// The uid of the last pod with each name.
    uids: BTreeMap<Str, Str>,
    /// What has been printed about each object; none if nothing is printed.
    printed: Option<BTreeMap<String, String>>,
}

impl Played {
    pub(crate) fn is_safe(&self) -> bool {
        self.databases.iter().all(|fate| fate.is_safe && !fate.has_shared)
    }

    pub(crate) fn restarts(&self) -> usize {
        self.databases.iter().map(|fate| fate.restarts).sum()
    }
}

impl Case {
    pub(crate) fn play(&self, mode: Mode) -> Played {
        let databases = vec![Fate::default(); self.databases.len()];
        let mut observer = Observer {
            case: self,
            played: Played { databases, ..Played::default() },
            created: BTreeMap::new(),
            asked: BTreeMap::new(),
            uids: BTreeMap::new(),
            printed: std::env::var_os("QUORATE_TRACE").map(|_| BTreeMap::new()),
        };
        if observer.printed.is_some() {
            println!("\n== {mode:?} {self:?}");
        }
        self.in_world(mode, |world| {
            let mut upgrade = self.upgrade_at.map(|at| Upgrade::new(world, instant(at)));
            let mut trouble = self.trouble.map(|trouble| trouble.begin(world));
            while world.now < world.end {
                let now = world.now;
                trouble.iter_mut().for_each(|step| step(world));
                upgrade.iter_mut().for_each(|upgrade| upgrade.step(world));
                world.turn();
                observer.print(world, now);
                observer.observe(world, now);
            }
            let played = &mut observer.played;
            played.orders = world.autoscaler.pools.iter().map(|pool| pool.orders).collect();
            played.nodes_at_end = world.hosts.len();
            let own = world.api.pods().filter(|pod| pod.metadata.namespace != NAMESPACE);
            played.left_over = own.map(|pod| pod.metadata.name.clone()).collect();
        });
        if observer.printed.is_some() {
            println!("=> {mode:?} {:?}", observer.played);
        }
        observer.played
    }

    /// Runs `act` on the world of this case at its start.
    pub(super) fn in_world(&self, mode: Mode, act: impl FnOnce(&mut World<'_>)) {
        let (script, pools) = self.build(mode);
        let strategy = match mode {
            Mode::Quorate | Mode::Required => Strategy::Database,
            Mode::Rival | Mode::Plain => Strategy::Parity,
        };
        let registry = registry();
        let settings = PlacerSettings::read(None, &registry).unwrap();
        let contender = Contender::built_in(strategy);
        let schedulers =
            Schedulers::new(&contender, &settings, &registry, self.seed, None).unwrap();
        let timeline = json!({"apiVersion": "", "kind": "", "days": 1});
        let timeline = serde_json::from_value(timeline).unwrap();
        let topology = Topology::default();

        let mut world = World::new(&script, &timeline, &topology, strategy, schedulers);
        world.end = instant(self.deletion_at + AFTERMATH_SECONDS);
        world.times.member_start = Duration::from_secs(self.member_start);
        world.times.member_stop = world.times.member_start / 2;
        world.times.copy = Duration::ZERO;
        world.autoscaler.pools = pools;
        world.autoscaler.is_karpenter = self.kind == Kind::Karpenter;
        world.autoscaler.rng = ChaCha8Rng::seed_from_u64(self.seed);
        world.start();
        world.alert_autoscaler();
        act(&mut world);
    }
}

impl Observer<'_> {
    /// Takes in the state that lasts from `now` until the next turn.
    fn observe(&mut self, world: &mut World<'_>, now: Instant) {
        let played = &mut self.played;
        played.reasons.extend(world.notes.drain(..).map(|note| note.reason));
        let seconds = world.now.since(now).as_secs_f64();
        played.has_held_batch_node |= world.api.pods().any(|pod| {
            pod.metadata.namespace != NAMESPACE && pod.status.nominated_node_name.contains(BATCH)
        });
        // The nodes for jobs would only hide a difference in costs.
        for pool in world.autoscaler.pools.iter().filter(|pool| !pool.name.contains(BATCH)) {
            played.node_seconds += seconds * pool.machines.len() as f64;
            played.elastic_seconds += seconds * pool.machines.len().saturating_sub(pool.min) as f64;
        }
        for node in world.hosts.keys().filter(|node| !world.is_node_ready(node)) {
            played.dead_seconds += seconds;
            if world.pods_on(node).iter().any(|pod| pod.key.namespace != NAMESPACE) {
                played.anchored_dead_seconds += seconds;
            }
        }
        for event in world.autoscaler.events.values() {
            if let PodEvent::Refusal(text) = event {
                played.refusals.entry(text.clone()).or_default();
            }
        }
        if now < instant(self.case.deletion_at) {
            (0..self.case.databases.len()).for_each(|index| self.judge(world, index, now));
        }
    }

    fn judge(&mut self, world: &World<'_>, index: usize, now: Instant) {
        let name = Str::from(format!("db{index}"));
        let is_member = |pod: &&api::Pod| {
            pod.metadata.namespace == NAMESPACE && pod.metadata.labels.get(INSTANCE) == Some(&name)
        };
        let fate = &mut self.played.databases[index];
        let mut domains = BTreeSet::new();
        let mut serving = 0;
        fate.nodes.clear();
        for pod in world.api.pods().filter(is_member) {
            let api::ObjectMeta { name, uid, .. } = &pod.metadata;
            let created = *self.created.entry(uid.clone()).or_insert(now);
            let last = self.uids.insert(name.clone(), uid.clone());
            fate.restarts += usize::from(last.is_some_and(|last| last != *uid));
            fate.nodes.push(pod.spec.node_name.clone());
            serving += usize::from(world.is_serving(pod));
            if let Some(host) = world.hosts.get(&pod.spec.node_name) {
                fate.has_shared |= !domains.insert(host.node.metadata.labels.get(self.case.level));
                continue;
            }
            fate.longest_wait = fate.longest_wait.max(world.now.since(created).as_secs());
            let asked = self.asked.entry(uid.clone()).or_insert(now);
            fate.has_asked |= asks(world, pod);
            if asks(world, pod) || shares_order(world, pod) {
                *asked = world.now;
            }
            fate.longest_silence = fate.longest_silence.max(world.now.since(*asked).as_secs());
            let Some(condition) = pod.condition("PodScheduled") else { continue };
            for (text, is_shown) in &mut self.played.refusals {
                let reasons = text.trim_start_matches("pod didn't trigger scale-up: ");
                *is_shown |= condition.message.contains(reasons);
            }
        }
        let is_drained = |node: &Str| world.drains.contains_key(node) && world.hosts[node].is_up();
        if fate.serving > MEMBERS / 2 && serving <= MEMBERS / 2 && fate.nodes.iter().any(is_drained)
        {
            fate.stops += 1;
            fate.stops_when_whole += usize::from(fate.serving == MEMBERS);
        }
        fate.serving = serving;
        fate.is_safe = serving == MEMBERS && domains.len() == MEMBERS;
        if fate.is_safe {
            let ordered = instant(self.case.databases[index].at);
            fate.safe_after.get_or_insert(now.since(ordered).as_secs());
        }
    }

    /// Prints what has changed.
    fn print(&mut self, world: &World<'_>, now: Instant) {
        let Some(printed) = &mut self.printed else { return };
        let mut state = BTreeMap::new();
        for name in world.autoscaler.pools.iter().flat_map(|pool| pool.machines.keys()) {
            let text = world.cluster.node(name).map_or("ordered".to_owned(), |node| {
                let taints = node.taints.iter().map(|taint| taint.key.as_str());
                format!("ready {}", Vec::from_iter(taints.filter(|key| *key != "pool")).join(" "))
            });
            state.insert(format!("node {name}"), text);
        }
        for pod in world.api.pods() {
            let api::ObjectMeta { name, uid, .. } = &pod.metadata;
            state.insert(format!("pod {name}"), describe(pod));
            if let Some(event) = world.autoscaler.events.get(uid) {
                state.insert(format!("autoscaler on {name}"), format!("{event:?}"));
            }
        }

        let seconds = now.since(Instant::default()).as_secs_f64();
        for topic in printed.keys().filter(|topic| !state.contains_key(*topic)) {
            if !topic.starts_with("autoscaler") {
                println!("{seconds:7.1}  {topic}: gone");
            }
        }
        for (topic, text) in state.iter().filter(|(key, text)| printed.get(*key) != Some(*text)) {
            println!("{seconds:7.1}  {topic}: {text}");
        }
        // The condition of the pod says the same as these two.
        let is_news = |reason: &str| !matches!(reason, "Scheduled" | "FailedScheduling");
        for note in world.notes.iter().filter(|note| is_news(&note.reason)) {
            println!("{seconds:7.1}  event {} on {}: {}", note.reason, note.pod.name, note.text);
        }
        *printed = state;
    }
}

/// Whether the autoscaler sees a pending member or its placeholder.
fn asks(world: &World<'_>, member: &api::Pod) -> bool {
    let name = Str::from(member.metadata.key().to_string());
    world.unschedulable_pods().any(|pod| {
        pod.metadata.uid == member.metadata.uid
            || pod.metadata.annotations.get(MEMBER) == Some(&name)
    })
}

/// Whether a sibling asks, and a node is starting in a zone without a member. Either of the two can
/// get that node. Where no object names its zone, nobody knows yet what the other has to ask for.
fn shares_order(world: &World<'_>, member: &api::Pod) -> bool {
    let database = member.metadata.labels.get(INSTANCE);
    let members = || world.api.pods().filter(|pod| pod.metadata.labels.get(INSTANCE) == database);
    let zone = |node: &api::Node| node.metadata.labels.get(ZONE).cloned();
    let hosts = members().filter_map(|pod| world.hosts.get(&pod.spec.node_name));
    let taken: Vec<_> = hosts.map(|host| zone(&host.node)).collect();
    let mut pools = world.autoscaler.pools.iter().filter(|pool| !pool.name.contains(BATCH));
    members().any(|sibling| asks(world, sibling))
        && pools.any(|pool| {
            let mut starting = pool.machines.iter().filter(|it| !world.hosts.contains_key(it.0));
            starting.any(|(_, machine)| !taken.contains(&zone(&pool.templates[machine.template])))
        })
}

fn describe(pod: &api::Pod) -> String {
    let mut words = vec![match (&*pod.spec.node_name, &*pod.status.nominated_node_name) {
        ("", "") => "pending".to_owned(),
        ("", node) => format!("nominated for {node}"),
        (node, _) => format!("on {node}"),
    }];
    words.extend(pod.is_ready().then(|| "ready".to_owned()));
    words.extend(pod.metadata.deletion_timestamp.map(|_| "terminating".to_owned()));
    for key in ["member", "held-for", "held-because", "wait"] {
        let value = pod.metadata.annotations.get(format!("quorate.dev/{key}").as_str());
        words.extend(value.map(|value| format!("{key}={value}")));
    }
    if pod.metadata.namespace != NAMESPACE && pod.spec.scheduling_gates.is_empty() {
        words.extend(pod.spec.affinity.as_ref().map(|affinity| json!(affinity).to_string()));
    }
    let refusal = pod.condition("PodScheduled").filter(|condition| condition.status == "False");
    words.extend(refusal.map(|refusal| format!("{}: {}", refusal.reason, refusal.message)));
    words.join(", ")
}
