//! A cluster in which a day is played. kube-scheduler is a scheduler with its rules, as in
//! timelines. Unlike Quorate, it never gives up a slow call.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::day::{Day, MEMBER_CPUS, MEMBERS, POOL, Trouble};
use crate::api::hold::HeldRoom;
use crate::api::{self, DEFAULT_SCHEDULER, Kind, ObjectChange, Objects};
use crate::framework::Write;
use crate::model::{Instant, PodKey, Str, later};
use crate::placement::{HOST, ZONE};
use crate::plugins::registry;
use crate::scheduler::{Credit, Effect, Event, Op, Outcome, Reply, Scheduler, Setup};
use crate::sim::agenda::Agenda;
use crate::sim::api_server::ApiServer;
use crate::sim::controllers::set_ready;
use crate::sim::placer::{Placer, PlacerSettings};
use crate::sim::tests::site::{MINUTE, START_SECONDS, host};
use crate::sim::timeline::for_kube_scheduler;
use crate::sim::volumes::{Order, Storage};
use crate::testing::pod;
use crate::testing::storage::{claim, class, csi_node};

/// The schedulers run at most so often, and less often while only volumes are under way.
const TICK: Duration = Duration::from_millis(200);
const IDLE_TICK: Duration = Duration::from_secs(15);
/// What the daemon makes of "failed calling webhook".
const WEBHOOK_FAILED: u16 = 424;

/// How a member ends its day.
#[derive(Clone, Default)]
pub(crate) struct Fate {
    /// The zone of the first node for which its volume was ordered.
    pub zone: Option<char>,
    pub is_bound: bool,
    /// It joined a sibling's zone, although the database had not waited or another zone had room.
    pub was_hasty: bool,
}

pub(crate) struct World<'a> {
    day: &'a Day,
    api: ApiServer,
    /// kube-scheduler comes first. Each has the time of its next turn.
    schedulers: Vec<(Scheduler, Option<Instant>)>,
    agenda: Agenda<Happening>,
    dice: ChaCha8Rng,
    now: Instant,
    /// When something last happened, apart from renewals.
    changed: Instant,
    /// The node for which each member has ordered its volume.
    ordered: BTreeMap<(usize, usize), Str>,
    fates: Vec<Vec<Fate>>,
}

enum Happening {
    TaintsChange,
    DatabaseArrives(usize),
    SetArrives(usize),
    Flood,
    PoolGrows(String),
    PoolShrinks(String),
    CallArrives(usize, Box<Effect>),
    CallFails(usize, Box<Reply>),
    VolumeIsMade(Order),
}

impl<'a> World<'a> {
    pub(crate) fn new(day: &'a Day, is_quorate: bool) -> Self {
        let registry = registry();
        let settings = PlacerSettings::read(None, &registry).unwrap();
        let mut parity = settings.stock_rival().unwrap();
        parity.profiles[0].scheduler_name = DEFAULT_SCHEDULER.into();
        let rival = Scheduler::new(&parity, &registry, day.seed).unwrap().trusting_gated_pods();
        let quorate = is_quorate.then(|| {
            let configuration = settings.with(Placer::Database).unwrap();
            Setup::of_chart(day.seed, date(Instant(0)))
                .scheduler(&configuration, &registry)
                .unwrap()
        });
        Self {
            day,
            api: ApiServer::default(),
            schedulers: [rival].into_iter().chain(quorate).map(|it| (it, None)).collect(),
            agenda: Agenda::default(),
            dice: ChaCha8Rng::seed_from_u64(day.seed),
            now: Instant(0),
            changed: Instant(0),
            ordered: BTreeMap::new(),
            fates: vec![vec![Fate::default(); MEMBERS]; day.databases.len()],
        }
    }

    /// Returns the members of each database.
    pub(crate) fn play(mut self) -> Vec<Vec<Fate>> {
        self.begin();
        while self.now < at(self.day.end()) && !self.fates.iter().flatten().all(|it| it.is_bound) {
            while let Some((_, happening)) = self.agenda.pop_due(self.now) {
                self.happen(happening);
            }
            (0..self.schedulers.len()).for_each(|index| self.take_turn(index));

            let tick = if self.now.since(self.changed) < IDLE_TICK { TICK } else { IDLE_TICK };
            let turns = self.schedulers.iter().filter_map(|(_, wake)| *wake);
            let turn = turns.min().map(|wake| wake.max(self.now.plus(tick)));
            let Some(next) = turn.into_iter().chain(self.agenda.next_at()).min() else { break };
            self.now = next.max(self.now.plus(TICK));
        }
        self.fates
    }

    fn begin(&mut self) {
        let day = self.day;
        let mut objects = Objects::default();
        objects.storage_classes.push(class("disks", "example.com").build());
        for (name, cpus) in day.nodes.iter().zip(&day.cpus) {
            let node = host(name, "1").allocatable(&[("cpu", &cpus.to_string()), ("pods", "500")]);
            objects.nodes.push(node.build());
            let mut drivers = csi_node(name, &[("example.com", None)]);
            let key = if day.has_local_volumes { HOST } else { ZONE };
            drivers.spec.drivers[0].topology_keys = vec![key.into()];
            objects.csi_nodes.push(drivers);
        }
        self.api.storage = Storage::new(&objects);
        objects.storage_classes.into_iter().for_each(|it| self.publish(Event::upsert(it)));
        objects.csi_nodes.into_iter().for_each(|it| self.publish(Event::upsert(it)));
        self.publish_nodes();
        self.publish(Event::Synced);

        for time in day.taints.iter().flat_map(|(time, ..)| [time.start, time.end]) {
            self.agenda.push(at(time), Happening::TaintsChange);
        }
        for (number, database) in day.databases.iter().enumerate() {
            self.agenda.push(at(database.created), Happening::DatabaseArrives(number));
        }
        for (time, name) in &day.pool {
            self.agenda.push(at(time.start), Happening::PoolGrows(name.clone()));
            self.agenda.push(at(time.end), Happening::PoolShrinks(name.clone()));
        }
        day.flood.into_iter().for_each(|time| self.agenda.push(at(time), Happening::Flood));
    }

    fn happen(&mut self, happening: Happening) {
        let is_renewal = |effect: &Effect| matches!(effect.op, Op::RenewHold { .. });
        if !matches!(&happening, Happening::CallArrives(_, effect) if is_renewal(effect)) {
            self.changed = self.now;
        }
        match happening {
            Happening::TaintsChange => self.publish_nodes(),
            Happening::DatabaseArrives(number) => {
                let database = &self.day.databases[number];
                match database.adopted_after {
                    Some(time) => {
                        self.agenda.push(self.now.plus(time), Happening::SetArrives(number))
                    }
                    None => self.create_set(number),
                }
                let first = if database.starts_in_order { 1 } else { MEMBERS };
                (0..first).for_each(|ordinal| self.create_member(number, ordinal));
            }
            Happening::SetArrives(number) => {
                self.create_set(number);
                for ordinal in 0..MEMBERS {
                    let mut member = self.api.pod(&key_of(number, ordinal)).unwrap().clone();
                    member.metadata.owner_references =
                        self.template(number).metadata.owner_references;
                    let event = self.api.update(member);
                    self.publish(event);
                }
            }
            Happening::Flood => self.flood(),
            Happening::PoolGrows(name) => self.add_pool_node(&name),
            Happening::PoolShrinks(name) => {
                let job = self.api.delete(&PodKey::new("jobs", &*name));
                let node =
                    ObjectChange::deletion(Some(Kind::Node), PodKey::new("", name), "".into());
                job.into_iter().chain([Event::Object(node)]).for_each(|event| self.publish(event));
            }
            Happening::CallArrives(index, effect) => self.carry_out(index, &effect),
            Happening::CallFails(index, reply) => self.tell(index, Event::Reply(*reply)),
            Happening::VolumeIsMade(order) => {
                let (events, _) = self.api.storage.finish(&order, false);
                events.into_iter().for_each(|event| self.publish(event));
            }
        }
    }

    fn take_turn(&mut self, index: usize) {
        let now = self.now;
        let (scheduler, wake) = &mut self.schedulers[index];
        if wake.is_none_or(|wake| wake > now) {
            return;
        }
        let mut effects = Vec::new();
        *wake = scheduler.advance(now, Credit { binds: 32 }, &mut effects);

        for effect in effects.into_iter().filter(|effect| !matches!(effect.op, Op::Record { .. })) {
            let creates = matches!(effect.op, Op::CreateHold { .. } | Op::CreatePlaceholder { .. });
            let strikes = |it: &Trouble| {
                it.time.contains(&now.since(Instant(0))) && (creates || !it.is_webhook)
            };
            let slow = self.day.slow.as_ref().filter(|(trouble, _)| strikes(trouble));
            let takes =
                slow.map_or(Duration::ZERO, |(_, most)| self.dice.random_range(*most / 2..=*most));
            let fails =
                |outcome| Happening::CallFails(index, Box::new(Reply::new(effect.id, outcome)));

            match self.day.failing.as_ref().filter(|trouble| strikes(trouble)) {
                Some(Trouble { is_webhook: true, .. }) => {
                    let outcome = Outcome::Refused { code: WEBHOOK_FAILED, retry_after: None };
                    self.agenda.push(now, fails(outcome));
                }
                Some(_) => self.agenda.push(now, fails(Outcome::Unknown)),
                // The API server drops a call that its client has given up.
                None if index > 0 && takes > effect.answer_within => {
                    self.agenda.push(now.plus(effect.answer_within), fails(Outcome::Unknown));
                }
                None => self
                    .agenda
                    .push(now.plus(takes), Happening::CallArrives(index, Box::new(effect))),
            }
        }
    }

    fn carry_out(&mut self, index: usize, effect: &Effect) {
        let result = self.api.call(&effect.op);
        let is_applied = matches!(result.outcome, Outcome::Applied(_));
        let reply = Reply { pod: result.pod, ..Reply::new(effect.id, result.outcome) };
        self.tell(index, Event::Reply(reply));
        result.event.into_iter().for_each(|event| self.publish(event));

        match &effect.op {
            Op::Nominate { node, .. } | Op::PassHold { node, .. } => {
                assert!(!node.contains(POOL), "a hold is on {node}: {}", self.day.summary());
            }
            Op::Write { write: Write::SelectNode { claim, node, .. } } if is_applied => {
                self.note_order(member_of(claim).unwrap(), node);
            }
            Op::Bind { pod, .. } if is_applied => {
                let Some((number, ordinal)) = member_of(pod) else { return };
                let mut member = self.api.pod(pod).unwrap().clone();
                // A kubelet rejects a pod for which its node has no room.
                self.fates[number][ordinal].is_bound = self.free_cpus(&member.spec.node_name) >= 0;
                set_ready(&mut member, true);
                let event = self.api.update(member);
                self.publish(event);
                if self.day.databases[number].starts_in_order && ordinal + 1 < MEMBERS {
                    self.create_member(number, ordinal + 1);
                }
            }
            _ => {}
        }
    }

    /// The provisioner reads the node once, so only the first order of a member counts.
    fn note_order(&mut self, (number, ordinal): (usize, usize), node: &Str) {
        if self.ordered.contains_key(&(number, ordinal)) {
            return;
        }
        let is_used =
            |node: &str| self.fates[number].iter().any(|it| it.zone == node.chars().next());
        let has_room = |node: &String| {
            let is_there = |(member, there): &(&(usize, usize), &Str)| {
                **there == *node && !self.fates[member.0][member.1].is_bound
            };
            let mut members: Vec<_> =
                self.ordered.iter().filter(is_there).map(|(it, _)| *it).collect();
            let holds = self.api.pods().filter(|pod| pod.status.nominated_node_name == *node);
            let held = holds.filter_map(|pod| member_of(&HeldRoom::of(pod)?.member));
            members.extend(held.filter(|(other, _)| *other != number));
            members.sort();
            members.dedup();
            self.free_cpus(node) >= ((members.len() + 1) * MEMBER_CPUS) as i64
        };
        let has_waited = self.now >= at(self.day.databases[number].created + 3 * MINUTE - TICK * 5);
        let was_hasty = is_used(node)
            && (!has_waited
                || self.day.nodes.iter().any(|other| !is_used(other) && has_room(other)));
        self.fates[number][ordinal] =
            Fate { zone: node.chars().next(), is_bound: false, was_hasty };
        self.ordered.insert((number, ordinal), node.clone());
    }

    fn free_cpus(&self, node: &str) -> i64 {
        let index = self.day.nodes.iter().position(|name| name == node).unwrap();
        let there = self.api.pods().filter(|pod| pod.spec.node_name == node);
        let used: i64 = there.map(|pod| api::requests::requests(pod).milli_cpu).sum();
        self.day.cpus[index] as i64 - used / 1000
    }

    /// As with `kubectl taint`, only `managedFields` tell when the taints have changed.
    fn publish_nodes(&mut self) {
        let now = self.now.since(Instant(0));
        for (name, cpus) in self.day.nodes.iter().zip(&self.day.cpus) {
            let own = self.day.taints.iter().filter(|(_, _, nodes)| nodes.contains(name));
            let changes = own.clone().flat_map(|(time, ..)| [time.start, time.end]);
            let changed = changes.filter(|time| *time <= now).max().unwrap_or_default();
            let taints = own.filter(|(time, ..)| time.contains(&now));
            let taints = taints.map(|(_, key, _)| json!({"key": key, "effect": "NoSchedule"}));
            let writer =
                json!({"time": date(at(changed)), "fieldsV1": {"f:spec": {"f:taints": {}}}});
            let labels = json!({HOST: name, ZONE: name[..1]});
            self.publish_json(
                Kind::Node,
                &json!({
                    "metadata": {"name": name, "labels": labels, "managedFields": [writer]},
                    "spec": {"taints": Vec::from_iter(taints)},
                    "status": {"allocatable": {"cpu": cpus.to_string(), "pods": "500"}},
                }),
            );
        }
    }

    /// The job leaves room for members, so only the taint keeps them away.
    fn add_pool_node(&mut self, name: &str) {
        let mut node = host(name, "8").taint(POOL, "", "NoSchedule").build();
        node.metadata.creation_timestamp = Some(date(self.now));
        node.spec.taint_times.insert(POOL.into(), date(self.now));
        self.publish(Event::upsert(node));
        let job = pod(name).namespace("jobs").scheduler_name(DEFAULT_SCHEDULER);
        let job = job.toleration(POOL, "Exists", "", "").node_selector(&[(HOST, name)]);
        let created = self.api.create(job.requests(&[("cpu", "4")]).build());
        created.into_iter().for_each(|event| self.publish(event));
    }

    /// Only the image shows that this is a database.
    fn template(&self, number: usize) -> api::Pod {
        let name = format!("db{number}");
        let is_quorate = self.schedulers.len() > 1;
        let mut pod = pod(&name)
            .labels(&[("app", &name)])
            .owner("StatefulSet", &name)
            .scheduler_name(if is_quorate { "quorate" } else { DEFAULT_SCHEDULER })
            .requests(&[("cpu", &MEMBER_CPUS.to_string())])
            .readiness_probe()
            .build();
        pod.spec.containers[0].image = "etcd:3.6".into();
        let spread = json!({
            "maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": {"matchLabels": {"app": name}},
        });
        let spread = (!is_quorate).then(|| api::from_value(&spread).unwrap());
        pod.spec.topology_spread_constraints.extend(spread);
        pod
    }

    fn create_set(&mut self, number: usize) {
        let mut template = self.template(number);
        let owner = template.metadata.owner_references.remove(0);
        let is_ordered = self.day.databases[number].starts_in_order;
        self.publish_json(
            Kind::StatefulSet,
            &json!({
                "metadata": {"name": owner.name, "namespace": "default", "uid": owner.uid},
                "spec": {
                    "replicas": MEMBERS, "template": template,
                    "selector": {"matchLabels": {"app": owner.name}},
                    "podManagementPolicy": if is_ordered { "OrderedReady" } else { "Parallel" },
                    "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
                },
            }),
        );
    }

    fn create_member(&mut self, number: usize, ordinal: usize) {
        let database = &self.day.databases[number];
        let name = key_of(number, ordinal).name;
        let mut data = claim(&format!("data-{name}")).class("disks").build();
        data.metadata.creation_timestamp = Some(date(self.now));
        let source = json!({"apiGroup": "example.com", "kind": "Backup", "name": "nightly"});
        data.spec.data_source_ref = database.has_source.then(|| api::from_value(&source).unwrap());

        let template = self.template(number);
        let labels =
            [("app", &*template.metadata.name), ("statefulset.kubernetes.io/pod-name", &name)];
        let member = pod("").with(|pod| *pod = template.clone()).labels(&labels);
        let mut member = member.claim(&data.metadata.name).uid(&name).build();
        member.metadata.name = name;
        member.metadata.creation_timestamp = Some(date(self.now));
        member.metadata.owner_references.retain(|_| database.adopted_after.is_none());
        let events = [self.api.storage.create_claim(data), self.api.create(member)];
        events.into_iter().flatten().for_each(|event| self.publish(event));
    }

    /// Large pods come first, so that few of them fill each node.
    fn flood(&mut self) {
        let largest = self.day.cpus.iter().max().unwrap().next_power_of_two();
        let sizes = std::iter::successors(Some(largest), |size| (*size > 1).then_some(size / 2));
        for size in sizes {
            for number in 0..self.day.nodes.len() {
                let app = pod(&format!("app-{size}-{number}")).namespace("web");
                let app =
                    app.scheduler_name(DEFAULT_SCHEDULER).requests(&[("cpu", &size.to_string())]);
                self.api.create(app.build()).into_iter().for_each(|event| self.publish(event));
            }
        }
    }

    fn publish_json(&mut self, kind: Kind, object: &Value) {
        let change = ObjectChange::from_json(Some(kind), &object.to_string()).unwrap();
        self.publish(Event::Object(change));
    }

    /// Shows a change to the schedulers, and to the controllers of volumes.
    fn publish(&mut self, event: Event) {
        self.tell(0, for_kube_scheduler(event.clone()));
        (1..self.schedulers.len()).for_each(|index| self.tell(index, event.clone()));
        let Event::Object(change) = &event else { return };
        let Some(claim) = Storage::claim_to_sync(change) else { return };

        let (events, order) = self.api.storage.sync(&claim);
        if let Some((order, (number, ordinal))) = order.zip(member_of(&claim)) {
            let time = self.day.databases[number].volume_times[ordinal];
            self.agenda.push(self.now.plus(time), Happening::VolumeIsMade(order));
        }
        events.into_iter().for_each(|event| self.publish(event));
    }

    fn tell(&mut self, index: usize, event: Event) {
        let (scheduler, wake) = &mut self.schedulers[index];
        scheduler.observe(self.now, event);
        *wake = Some(self.now);
    }
}

fn key_of(number: usize, ordinal: usize) -> PodKey {
    PodKey::new("default", format!("db{number}-{ordinal}"))
}

/// The database and the ordinal of a member or its claim.
fn member_of(key: &PodKey) -> Option<(usize, usize)> {
    let (number, ordinal) =
        key.name.trim_start_matches("data-").strip_prefix("db")?.split_once('-')?;
    Some((number.parse().ok()?, ordinal.parse().ok()?))
}

fn at(time: Duration) -> Instant {
    Instant(0).plus(time)
}

/// Like the API server's, these times have whole seconds.
fn date(now: Instant) -> Timestamp {
    let seconds = Duration::from_secs(now.since(Instant(0)).as_secs());
    later(Timestamp::from_second(START_SECONDS).unwrap(), seconds)
}
