//! Random histories of a database under the defaults of the chart. No member for which the filters
//! of kube-scheduler find a node may be pending for longer than the rule allows. The judge knows
//! what has happened, and shares no code with `waiting/`.
//!
//! `QUORATE_HISTORIES` sets their number.

use std::collections::BTreeMap;
use std::time::Duration;

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use super::site::{HOLDS, MINUTE, Site, host, member, ready, web};
use crate::api::{self, Kind, ObjectChange};
use crate::framework::{Framework, Write};
use crate::model::{CORDONED, Instant, PodKey, Str};
use crate::placement::{HOST, ZONE};
use crate::plugins::registry;
use crate::scheduler::{Event, Op, Outcome, Reply};
use crate::sim::controllers::set_ready;
use crate::sim::placer::{Placer, PlacerSettings};
use crate::snapshot::{PodInfo, Snapshot};
use crate::testing::storage::{claim, class, volume};

const NODES: [&str; 5] = ["a1", "a2", "b1", "c1", "c2"];
const DEAD: &str = "node.kubernetes.io/unreachable";
const TICK: Duration = Duration::from_secs(10);
/// The time for a back-off, a new volume and the binding.
const SLACK: Duration = Duration::from_secs(40);

struct History {
    site: Site,
    dice: ChaCha8Rng,
    size: u32,
    replicas: u32,
    is_ordered: bool,
    has_scratch_volume: bool,
    /// The label that ties a data volume to its place. None if all nodes reach it.
    reach: Option<&'static str>,
    claims: BTreeMap<Str, Claim>,
    /// When the current pod of each member was created.
    created: BTreeMap<u32, Instant>,
    /// The taint of each closed node, and its time.
    closed: BTreeMap<&'static str, (&'static str, Instant)>,
    /// Since when a member should have a node.
    overdue: BTreeMap<u32, Instant>,
    /// The longest time after which a member was still pending although it fitted.
    longest_wait: Duration,
    log: Vec<String>,
}

struct Claim {
    object: api::PersistentVolumeClaim,
    created: Instant,
    has_outlived_pod: bool,
}

#[test]
#[ignore = "needs more time"]
fn no_member_is_pending_for_longer_than_the_rule_allows() {
    let count = std::env::var("QUORATE_HISTORIES").map_or(30, |text| text.parse().unwrap());
    let registry = registry();
    let parity = PlacerSettings::read(None, &registry).unwrap().with(Placer::Parity).unwrap();
    let filters = Framework::new(&parity.profiles[0], &registry).unwrap();

    let results = (0..count).map(|seed| History::new(seed).play(&filters));
    let waits: Vec<Duration> =
        results.filter_map(|it| it.map_err(|text| println!("{text}")).ok()).collect();
    assert_eq!(waits.len() as u64, count, "some histories have failed");
    let [short, long] =
        [2, 10].map(|least| waits.iter().filter(|it| **it > least * MINUTE).count());
    println!("{count} histories: {short} with a wait over 2 minutes, {long} over 10");
    assert!(short > long && long > 0, "the histories must reach both kinds of waits");
}

impl History {
    fn new(seed: u64) -> Self {
        let mut dice = ChaCha8Rng::seed_from_u64(seed);
        let mut site = Site::new(None).with_placeholders();
        NODES.into_iter().for_each(|name| site.add_node(host(name, "8")));
        site.see(Event::upsert(class("disks", "example.com").build()));
        site.scale(0);
        Self {
            site,
            size: if dice.random_bool(0.7) { 3 } else { 5 },
            replicas: 0,
            is_ordered: dice.random(),
            has_scratch_volume: dice.random(),
            reach: [None, None, Some(ZONE), Some(HOST)][dice.random_range(0..4)],
            claims: BTreeMap::new(),
            created: BTreeMap::new(),
            closed: BTreeMap::new(),
            overdue: BTreeMap::new(),
            longest_wait: Duration::ZERO,
            log: vec![format!("seed {seed}")],
            dice,
        }
    }

    fn play(mut self, filters: &Framework) -> Result<Duration, String> {
        for _ in 0..16 {
            self.happen();
            for _ in 0..[1, 3, 12, 30, 100][self.dice.random_range(0..5)] {
                self.run_controllers();
                self.site.pass(TICK);
                self.judge(filters)?;
            }
        }
        Ok(self.longest_wait)
    }

    fn happen(&mut self) {
        let node = NODES[self.dice.random_range(1..NODES.len())];
        let ordinal = self.dice.random_range(0..self.size);
        let events = [
            "scale up",
            "scale up",
            "scale down",
            "restore",
            "lose claim",
            "restart",
            "drain",
            "kill",
            "open",
            "fill",
            "fill",
            "free",
            "restart Quorate",
        ];
        let event = events[self.dice.random_range(0..events.len())];
        self.log.push(format!("{:?}: {event} ({node}, {ordinal})", self.age(Instant(0))));

        match event {
            "scale up" => self.scale(self.size),
            "scale down" => self.scale(ordinal % 2),
            "restore" => self.restore(),
            "lose claim" => self.lose_claim(ordinal),
            "restart" => self.remove_member(ordinal),
            "drain" => self.close(node, CORDONED),
            "kill" => self.close(node, DEAD),
            "open" => {
                self.closed.remove(node);
                self.site.add_node(host(node, "8"));
            }
            "fill" => {
                for node in NODES.into_iter().filter(|other| other[..1] == node[..1]) {
                    let free = 8 - 2 * self.members_on(node).len();
                    self.site.set(web(node, node).requests(&[("cpu", &free.to_string())]));
                }
            }
            "free" => self.remove(&PodKey::new("web", node)),
            _ => {
                self.site.lost.clear();
                self.site.change_leader();
            }
        }
    }

    fn scale(&mut self, replicas: u32) {
        self.replicas = replicas;
        self.site.scale(replicas);
        (replicas..self.size).for_each(|ordinal| self.remove_member(ordinal));
    }

    /// A backup tool creates new claims that are bound from the start.
    fn restore(&mut self) {
        for ordinal in 0..self.size {
            self.lose_claim(ordinal);
            let name = format!("data-{ordinal}");
            self.create_claim(&name, None);
            let node = NODES[self.dice.random_range(0..NODES.len())];
            self.provision(&name, node);
        }
        self.scale(self.size);
    }

    fn close(&mut self, node: &'static str, taint: &'static str) {
        self.closed.insert(node, (taint, self.site.now));
        self.site.close(node, taint, 0);
        // The pods of a dead node stay until somebody removes them.
        if taint == CORDONED || self.dice.random() {
            self.members_on(node).into_iter().for_each(|ordinal| self.remove_member(ordinal));
        }
    }

    fn lose_claim(&mut self, ordinal: u32) {
        self.remove_member(ordinal);
        self.remove_claim(&format!("data-{ordinal}"));
    }

    fn remove_member(&mut self, ordinal: u32) {
        let has_run = self.pod(ordinal).is_some_and(|pod| !pod.spec.node_name.is_empty());
        let data = self.claims.get_mut(&*format!("data-{ordinal}"));
        data.into_iter().for_each(|claim| claim.has_outlived_pod |= has_run);
        self.remove(&PodKey::new("default", format!("db-{ordinal}")));
        self.remove_claim(&format!("db-{ordinal}-scratch"));
        self.overdue.remove(&ordinal);
    }

    fn remove(&mut self, pod: &PodKey) {
        self.site.api.delete(pod).into_iter().for_each(|event| self.site.see(event));
    }

    fn remove_claim(&mut self, name: &str) {
        let Some(Claim { object, .. }) = self.claims.remove(name) else { return };
        let volume = (Kind::PersistentVolume, PodKey::new("", object.spec.volume_name));
        for (kind, key) in [(Kind::PersistentVolumeClaim, object.metadata.key()), volume] {
            self.site.see(Event::Object(ObjectChange::deletion(Some(kind), key, "".into())));
        }
    }

    /// The provisioner, the kubelets and the StatefulSet act once.
    fn run_controllers(&mut self) {
        for effect in std::mem::take(&mut self.site.lost) {
            self.site.answer(Reply::new(effect.id, Outcome::Applied(None)));
            if let Op::Write { write: Write::SelectNode { claim, node, uid, .. } } = &effect.op
                && self.claims.get(&claim.name).is_some_and(|it| it.object.metadata.uid == *uid)
            {
                self.provision(&claim.name, node);
            }
        }

        for ordinal in 0..self.replicas {
            match self.pod(ordinal).cloned() {
                None if self.is_ordered && !(0..ordinal).all(|other| self.is_up(other)) => {}
                None => self.create_member(ordinal),
                Some(mut pod) if pod.is_ready() != self.is_up(ordinal) => {
                    set_ready(&mut pod, self.is_up(ordinal));
                    pod.status.start_time = pod.status.start_time.or(self.site.ago(0));
                    let event = self.site.api.update(pod);
                    self.site.see(event);
                }
                Some(_) => {}
            }
        }
    }

    fn create_member(&mut self, ordinal: u32) {
        let uid = format!("{ordinal}-{}", self.site.now.0);
        let data = format!("data-{ordinal}");
        if !self.claims.contains_key(&*data) {
            self.create_claim(&data, None);
        }
        let mut pod = ready(member(ordinal).uid(&uid).claim(&data), false).build();
        pod.metadata.creation_timestamp = self.site.ago(0);
        if self.has_scratch_volume {
            let scratch = json!({"name": "scratch", "ephemeral": {"volumeClaimTemplate": {}}});
            pod.spec.volumes.push(serde_json::from_value(scratch).unwrap());
            self.create_claim(&format!("db-{ordinal}-scratch"), Some(&uid));
        }
        self.created.insert(ordinal, self.site.now);
        let event = self.site.api.update(pod);
        self.site.see(event);
    }

    fn create_claim(&mut self, name: &str, owner: Option<&str>) {
        let mut object = claim(name).class("disks").build();
        object.metadata.uid = format!("{name}-{}", self.site.now.0).into();
        object.metadata.creation_timestamp = self.site.ago(0);
        let owner = owner.map(|uid| json!({"kind": "Pod", "uid": uid, "controller": true}));
        object.metadata.owner_references.extend(owner.map(|it| api::from_value(&it).unwrap()));
        self.site.see(Event::upsert(object.clone()));
        let created = self.site.now;
        self.claims.insert(name.into(), Claim { object, created, has_outlived_pod: false });
    }

    fn provision(&mut self, name: &str, node: &str) {
        let object = &mut self.claims.get_mut(name).unwrap().object;
        if !object.spec.volume_name.is_empty() {
            return;
        }
        let uid = object.metadata.uid.clone();
        let disk = volume(&uid).class("disks").of(name, &uid);
        let disk = match if name.ends_with("scratch") { Some(HOST) } else { self.reach } {
            Some(ZONE) => disk.reached_from(ZONE, &[&node[..1]]),
            Some(key) => disk.reached_from(key, &[node]),
            None => disk,
        };
        *object = claim(name).with(|new| *new = object.clone()).bound_to(&uid).version("2").build();
        self.site.see(Event::upsert(disk.build()));
        self.site.see(Event::upsert(object.clone()));
    }

    fn judge(&mut self, filters: &Framework) -> Result<(), String> {
        let now = self.site.now;
        for ordinal in 0..self.replicas {
            let pending = self.pod(ordinal).filter(|pod| pod.spec.node_name.is_empty());
            if !pending.is_some_and(|pod| self.fits(pod, filters)) {
                self.overdue.remove(&ordinal);
                continue;
            }

            let waited = self.age(self.created[&ordinal]);
            if waited < self.limit() {
                self.longest_wait = self.longest_wait.max(waited);
                self.overdue.remove(&ordinal);
            } else if now.since(*self.overdue.entry(ordinal).or_insert(now)) > SLACK {
                let status = &self.pod(ordinal).unwrap().status.conditions;
                let log = self.log.join("; ");
                return Err(format!("db-{ordinal} is pending for {waited:?}: {status:?}\n{log}"));
            }
        }
        Ok(())
    }

    /// How long a member may be pending now.
    fn limit(&self) -> Duration {
        let data = (0..self.replicas).filter_map(|at| self.claims.get(&*format!("data-{at}")));
        let has_data = data
            .filter(|claim| !claim.object.spec.volume_name.is_empty())
            .any(|claim| claim.has_outlived_pod || self.age(claim.created) > 15 * MINUTE);
        let up = (0..self.replicas).filter(|ordinal| self.is_up(*ordinal)).count();

        if has_data && 2 * up <= self.replicas as usize {
            Duration::ZERO
        } else if self.closed.values().any(|(_, time)| self.age(*time) < 15 * MINUTE) {
            15 * MINUTE
        } else {
            3 * MINUTE
        }
    }

    /// kube-scheduler would see none of Quorate's own pods.
    fn fits(&self, pod: &api::Pod, filters: &Framework) -> bool {
        let mut objects = self.site.dump();
        objects.pods.retain(|pod| pod.metadata.namespace != HOLDS);
        let cluster = Snapshot::from_objects(&objects, None);
        !filters.filter(&PodInfo::new(pod), &cluster.view()).unwrap().feasible.is_empty()
    }

    fn is_up(&self, ordinal: u32) -> bool {
        let node = self.pod(ordinal).map_or("", |pod| &pod.spec.node_name);
        !node.is_empty() && self.closed.get(node).is_none_or(|(taint, _)| *taint != DEAD)
    }

    fn members_on(&self, node: &str) -> Vec<u32> {
        let is_there = |at: &u32| self.pod(*at).is_some_and(|pod| pod.spec.node_name == node);
        (0..self.size).filter(is_there).collect()
    }

    fn pod(&self, ordinal: u32) -> Option<&api::Pod> {
        self.site.api.pod(&PodKey::new("default", format!("db-{ordinal}")))
    }

    fn age(&self, time: Instant) -> Duration {
        self.site.now.since(time)
    }
}
