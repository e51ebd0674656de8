//! Plays a day on a [`Site`]: the hosts, their kubelets, the node controller and the controller of
//! the pods.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::json;

use super::database::Database;
use super::day::{Controller, Day, Happening};
use crate::api::wait::WaitRecord;
use crate::api::{self, Kind};
use crate::model::{CORDONED, Instant, PodKey};
use crate::placement::{HOST, ZONE};
use crate::plugins::registry;
use crate::scheduler::{Event, Op, Scheduler};
use crate::sim::agenda::Agenda;
use crate::sim::controllers::{is_healthy, set_ready};
use crate::sim::placer::PlacerSettings;
use crate::sim::tests::databases::{cloudnative_pg, patroni};
use crate::sim::tests::holds::SECOND;
use crate::sim::tests::site::{HOLDS, MINUTE, Site, host, ready};
use crate::testing::PodBuilder;
use crate::testing::storage::{claim, class, volume};

/// The defaults of Kubernetes: when a silent node is unreachable, and its pods are deleted.
const NOTICED_AFTER: Duration = Duration::from_secs(50);
const TOLERATED_FOR: Duration = Duration::from_secs(300);
const UNREACHABLE: &str = "node.kubernetes.io/unreachable";
/// A node that is back takes pods at once, but keeps its taint `NoExecute` for up to this long.
const LAST_TAINT_STAYS: Duration = Duration::from_secs(5);
/// The world looks each second for this long after a change, and then only this often.
const CALM_AFTER: Duration = Duration::from_secs(15);
/// After the last event, this covers a wait and the start of all members in turn.
const RECOVERS_WITHIN: Duration = Duration::from_secs(40 * 60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Strategy {
    /// Its pods keep the soft rule.
    Quorate,
    /// Quorate, which is stopped on some days. Nothing stops the rivals.
    Interrupted,
    /// kube-scheduler with a preferred anti-affinity for hosts.
    Soft,
    Required,
}

#[derive(Default)]
pub(crate) struct Played {
    pub has_lost_writes: bool,
    /// The scheduler has kept a member from a node on which it fitted.
    pub has_waited: bool,
    /// For how long the database took no writes.
    pub pause: Duration,
    pub log: Vec<String>,
}

pub(crate) struct World<'a> {
    pub day: &'a Day,
    pub site: Site,
    pub hosts: Vec<Host>,
    pub members: Vec<Life>,
    pub database: Database,
    /// The host whose drain the upgrade waits for, and the length of its reboot.
    pub upgrade: Option<(usize, Duration)>,
    /// The time of the last event that is scheduled.
    end: Instant,
    strategy: Strategy,
    is_scheduler_down: bool,
    agenda: Agenda<Due>,
    changed: Instant,
    played: Played,
}

#[derive(Default)]
pub(crate) struct Host {
    is_on: bool,
    switched: Instant,
    pub cordoned: Option<Timestamp>,
    has_budget: bool,
    unreachable: Option<Timestamp>,
    evicts_pods: bool,
}

/// What has happened to the present pod of a member.
#[derive(Default)]
pub(crate) struct Life {
    pub host: Option<usize>,
    ready_at: Option<Instant>,
    gone_at: Option<Instant>,
}

enum Due {
    Scripted(Happening),
    /// Only makes the world look.
    Timer,
}

impl<'a> World<'a> {
    pub(crate) fn new(day: &'a Day, strategy: Strategy) -> Self {
        let size = day.start_times.len();
        let hosts = (0..day.hosts.len()).cycle().take(size);
        let mut world = Self {
            day,
            site: site_with(strategy),
            hosts: day.hosts.iter().map(|_| Host { is_on: true, ..Host::default() }).collect(),
            members: hosts.map(|host| Life { host: Some(host), ..Life::default() }).collect(),
            database: Database::new(size, day.first_primary),
            upgrade: None,
            end: Instant::default(),
            strategy,
            is_scheduler_down: false,
            agenda: Agenda::default(),
            changed: Instant::default(),
            played: Played::default(),
        };
        world.begin();
        world
    }

    pub(crate) fn play(mut self) -> Played {
        while self.site.now <= self.end || self.upgrade.is_some() || !self.is_whole() {
            let log = &self.played.log;
            assert!(self.site.now < self.end.plus(RECOVERS_WITHIN), "{:?}\n{log:#?}", self.day);
            while let Some((_, due)) = self.agenda.pop_due(self.site.now) {
                if let Due::Scripted(happening) = due {
                    self.happen(happening);
                }
            }
            (0..self.hosts.len()).for_each(|host| self.watch_host(host));
            (0..self.members.len()).for_each(|member| self.tend(member));
            self.replicate();
            self.switch_over();
            self.continue_upgrade();
            self.let_time_pass();
        }
        self.played
    }

    pub(crate) fn pod(&self, member: usize) -> Option<&api::Pod> {
        self.site.api.pod(&key_of(member))
    }

    /// The API server can show a pod as ready whose host is off.
    pub(crate) fn runs(&self, member: usize) -> bool {
        self.pod(member).is_some_and(is_healthy)
            && self.members[member].host.is_some_and(|host| self.hosts[host].is_on)
    }

    fn is_whole(&self) -> bool {
        self.database.primary.is_some() && (0..self.members.len()).all(|member| self.runs(member))
    }

    fn begin(&mut self) {
        let day = self.day;
        (0..self.hosts.len()).for_each(|host| self.publish(host));
        self.declare_database();
        self.site.see(Event::upsert(class("disks", "example.com").build()));
        for (member, (name, _)) in day.hosts.iter().cycle().enumerate().take(self.members.len()) {
            let data = claim_of(member);
            let mut disk = volume(&data).class("disks").of(&data, &data);
            if day.has_zonal_volumes {
                disk = disk.reached_from(ZONE, &[&name[..1]]);
            }
            self.site.see(Event::upsert(disk.build()));
            self.site.see(Event::upsert(claim(&data).class("disks").bound_to(&data).build()));
            let mut pod = ready(self.template(member).on(name).phase("Running"), true).build();
            pod.metadata.creation_timestamp = self.site.ago(60);
            pod.status.start_time = self.site.ago(60);
            self.store(pod);
        }
        if day.has_autoscaler {
            let hosts = self.hosts.len() as u32;
            self.site.show_group([hosts; 3]);
            self.site.refusal = "no capacity";
        }
        // The first members have had their nodes for long.
        self.site.pass(5 * MINUTE);
        for (time, happening) in &day.events {
            self.schedule(*time, *happening);
        }
    }

    fn declare_database(&mut self) {
        let size = self.members.len();
        let metadata = json!({"name": "db", "namespace": "default", "uid": "db"});
        if self.day.controller == Controller::CloudNativePg {
            return self.site.replace_set_by_cluster(size as u32);
        }
        let template = self.template(0).with(|pod| pod.spec.volumes.clear()).build();
        let spec = json!({
            "replicas": size, "template": template,
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
            "podManagementPolicy": format!("{:?}", self.day.controller),
        });
        self.site.see_json(Some(Kind::StatefulSet), json!({"metadata": metadata, "spec": spec}));
    }

    pub(crate) fn schedule(&mut self, after: Duration, happening: Happening) {
        let time = self.site.now.plus(after);
        self.agenda.push(time, Due::Scripted(happening));
        self.end = self.end.max(time);
    }

    fn happen(&mut self, happening: Happening) {
        self.note(format!("{happening:?}"));
        let date = self.site.ago(0);
        match happening {
            Happening::Drain { host, has_budget } => {
                self.hosts[host].cordoned = self.hosts[host].cordoned.or(date);
                self.hosts[host].has_budget = has_budget;
                self.publish(host);
            }
            Happening::Uncordon(host) => {
                self.hosts[host].cordoned = None;
                self.publish(host);
            }
            Happening::Reboot(host) if self.members.iter().any(|it| it.host == Some(host)) => {}
            Happening::Reboot(host) | Happening::SwitchOff(host) => self.switch(host, false),
            Happening::SwitchOn(host) => self.switch(host, true),
            Happening::Delete { member, is_forced: true } => self.remove(member),
            Happening::Delete { member, is_forced: false } => self.delete(member),
            Happening::Upgrade(host, reboot) => {
                self.upgrade = Some((host, reboot));
                self.happen(Happening::Drain { host, has_budget: true });
            }
            Happening::Fail(failure) => self.fail(failure),
            Happening::StopQuorate => {
                self.is_scheduler_down = self.strategy == Strategy::Interrupted
            }
            Happening::StartQuorate => {
                if std::mem::take(&mut self.is_scheduler_down) {
                    self.site.change_leader();
                }
            }
            Happening::PoolGrows(number) => {
                let node = host(&format!("a-spot{number}"), "8").taint("spot", "", "NoSchedule");
                let mut node = node.build();
                node.metadata.creation_timestamp = date;
                node.spec.taint_times.insert("spot".into(), date.unwrap());
                self.site.see(Event::upsert(node));
            }
            Happening::PoolShrinks(number) => self.site.remove_node(&format!("a-spot{number}")),
        }
    }

    fn switch(&mut self, host: usize, is_on: bool) {
        if std::mem::replace(&mut self.hosts[host].is_on, is_on) == is_on {
            return;
        }
        self.hosts[host].switched = self.site.now;
        if !is_on {
            self.timer(NOTICED_AFTER);
            self.timer(NOTICED_AFTER + TOLERATED_FOR);
            return;
        }
        self.hosts[host].unreachable = None;
        self.publish(host);
        self.members_on(host).into_iter().for_each(|member| self.start(member));
    }

    /// Plays the node controller and `kubectl drain`.
    fn watch_host(&mut self, host: usize) {
        let unchanged = self.site.now.since(self.hosts[host].switched);
        let is_missed = !self.hosts[host].is_on && unchanged >= NOTICED_AFTER;
        if is_missed && self.hosts[host].unreachable.is_none() {
            self.note(format!("host {host} is unreachable"));
            self.hosts[host].unreachable = self.site.ago(0);
            self.hosts[host].evicts_pods = true;
            self.publish(host);
            for member in self.members_on(host) {
                self.change(member, |pod| set_ready(pod, false));
            }
        }

        let Host { is_on, evicts_pods, .. } = self.hosts[host];
        if is_on && evicts_pods && unchanged >= LAST_TAINT_STAYS {
            self.hosts[host].evicts_pods = false;
            self.publish(host);
        }

        // Kubernetes deletes no pod while all nodes are down.
        let is_given_up = is_missed
            && unchanged >= NOTICED_AFTER + TOLERATED_FOR
            && self.hosts.iter().any(|other| other.unreachable.is_none());
        for member in self.members_on(host) {
            let Host { cordoned, has_budget, .. } = self.hosts[host];
            if is_given_up || (cordoned.is_some() && (self.is_spared(member) || !has_budget)) {
                self.delete(member);
            }
        }
    }

    /// Plays the kubelet of a member, and its controller.
    fn tend(&mut self, member: usize) {
        let now = self.site.now;
        let life = &mut self.members[member];
        if life.host.is_some_and(|host| self.hosts[host].is_on) {
            if life.gone_at.is_some_and(|time| time <= now) {
                self.remove(member);
            } else if life.ready_at.take_if(|time| *time <= now).is_some() {
                self.note(format!("db-{member} is ready"));
                self.change(member, |pod| set_ready(pod, true));
            }
        }

        let has_turn = match self.day.controller {
            Controller::Parallel => true,
            Controller::OrderedReady => (0..member).all(|it| self.pod(it).is_some_and(is_healthy)),
            Controller::CloudNativePg => self.pending().is_empty(),
        };
        if self.pod(member).is_none() && has_turn {
            self.note(format!("db-{member} is created"));
            let uid = format!("{member}-{}", now.0);
            let mut pod = self.template(member).uid(&uid).phase("Pending").build();
            pod.metadata.creation_timestamp = self.site.ago(0);
            self.store(pod);
        }
    }

    /// Plays the database, which also labels the members that run.
    fn replicate(&mut self) {
        let running: Vec<usize> = (0..self.members.len()).filter(|it| self.runs(*it)).collect();
        if let Some(stale) = self.database.run(&running, self.site.now) {
            self.note(format!("db-{stale} takes over, and writes are lost"));
            self.played.has_lost_writes = true;
        }
        let Some(primary) = self.database.primary else { return };
        for member in running {
            let role = if member == primary { "master" } else { "replica" };
            let labels = self.instance(member, role).build().metadata.labels;
            if self.pod(member).unwrap().metadata.labels != labels {
                self.note(format!("db-{member} is {role}"));
                self.change(member, |pod| pod.metadata.labels = labels);
            }
        }
    }

    fn let_time_pass(&mut self) {
        let now = self.site.now;
        let is_calm = now.since(self.changed) >= CALM_AFTER;
        let usual = now.plus(if is_calm { CALM_AFTER } else { SECOND });
        let due = [self.agenda.next_at(), self.database.election_at].into_iter().flatten();
        let step = due.fold(usual, Instant::min).since(now).max(SECOND);
        if self.database.primary.is_none() {
            self.played.pause += step;
        }
        match self.is_scheduler_down {
            true => self.site.now = now.plus(step),
            false => self.site.pass(step),
        }
        for call in std::mem::take(&mut self.site.calls) {
            if let Op::PatchCondition { pod, condition, .. } = call
                && pod.namespace != HOLDS
            {
                self.played.log.push(format!("         {}: {}", pod.name, condition.message));
            }
        }

        for member in self.pending() {
            let pod = self.pod(member).unwrap();
            let host = self.day.hosts.iter().position(|(name, _)| *name == *pod.spec.node_name);
            self.played.has_waited |= WaitRecord::of(pod).is_some_and(|record| record.is_wait());
            self.members[member].host = host;
            if let Some(host) = host {
                self.note(format!("db-{member} is bound to host {host}"));
                self.start(member);
            }
        }
    }

    fn pending(&self) -> Vec<usize> {
        let is_pending = |it: &usize| self.pod(*it).is_some() && self.members[*it].host.is_none();
        (0..self.members.len()).filter(is_pending).collect()
    }

    pub(crate) fn start(&mut self, member: usize) {
        let life = &self.members[member];
        if life.gone_at.is_some() || !self.hosts[life.host.unwrap()].is_on {
            return;
        }
        self.members[member].ready_at = Some(self.timer(self.day.start_times[member]));
        let date = self.site.ago(0);
        self.change(member, |pod| {
            pod.status.start_time = pod.status.start_time.or(date);
            set_ready(pod, false);
        });
    }

    pub(crate) fn delete(&mut self, member: usize) {
        if self.members[member].host.is_none() {
            self.remove(member);
        } else if self.members[member].gone_at.is_none() {
            self.note(format!("db-{member} is ending"));
            self.members[member].gone_at = Some(self.timer(self.day.stop_time));
            self.members[member].ready_at = None;
            let date = self.site.ago(0);
            self.change(member, |pod| pod.metadata.deletion_timestamp = date);
        }
    }

    fn remove(&mut self, member: usize) {
        self.members[member] = Life::default();
        if let Some(event) = self.site.api.delete(&key_of(member)) {
            self.note(format!("db-{member} is gone"));
            self.site.see(event);
            // The scheduler sees the gap before the controller has created the next pod.
            if !self.is_scheduler_down {
                self.site.pass(Duration::ZERO);
            }
        }
    }

    fn publish(&mut self, number: usize) {
        let (name, cpus) = &self.day.hosts[number];
        let Host { cordoned, unreachable, evicts_pods, .. } = self.hosts[number];
        let mut node = host(name, &cpus.to_string());
        for (key, time) in [(CORDONED, cordoned), (UNREACHABLE, unreachable)] {
            if let Some(time) = time {
                node = node.taint(key, "", "NoSchedule");
                node = node.with(|node| _ = node.spec.taint_times.insert(key.into(), time));
            }
        }
        if evicts_pods {
            node = node.taint(UNREACHABLE, "", "NoExecute");
        }
        let mut node = node.build();
        node.spec.unschedulable = cordoned.is_some();
        let status = if unreachable.is_some() { "Unknown" } else { "True" };
        let ready = json!([{"type": "Ready", "status": status, "lastTransitionTime": unreachable}]);
        node.status.conditions = serde_json::from_value(ready).unwrap();
        self.site.see(Event::upsert(node));
    }

    fn instance(&self, member: usize, role: &str) -> PodBuilder {
        match self.day.controller {
            Controller::CloudNativePg => cloudnative_pg(member as u32, role),
            _ => patroni(member as u32, role),
        }
    }

    fn template(&self, member: usize) -> PodBuilder {
        let pod = self.instance(member, "").with(|pod| pod.spec.volumes.clear());
        let pod = pod.claim(&claim_of(member)).toleration(UNREACHABLE, "Exists", "", "NoExecute");
        let is_of_operator = self.day.controller == Controller::CloudNativePg;
        let siblings = [(if is_of_operator { "cnpg.io/cluster" } else { "cluster-name" }, "db")];
        match self.strategy {
            Strategy::Required => pod.anti_affinity(HOST, &siblings),
            _ => pod.preferred_anti_affinity(100, HOST, &siblings),
        }
    }

    pub(crate) fn members_on(&self, host: usize) -> Vec<usize> {
        (0..self.members.len()).filter(|member| self.members[*member].host == Some(host)).collect()
    }

    fn change(&mut self, member: usize, change: impl FnOnce(&mut api::Pod)) {
        let mut pod = self.pod(member).unwrap().clone();
        change(&mut pod);
        self.store(pod);
    }

    fn store(&mut self, pod: api::Pod) {
        let event = self.site.api.update(pod);
        self.site.see(event);
    }

    fn timer(&mut self, after: Duration) -> Instant {
        let time = self.site.now.plus(after);
        self.agenda.push(time, Due::Timer);
        time
    }

    fn note(&mut self, text: String) {
        self.changed = self.site.now;
        let seconds = self.site.now.since(Instant::default()).as_secs();
        self.played.log.push(format!("{seconds:5} s  {text}"));
    }
}

/// An empty cluster. The rival answers to Quorate's name, so that the pods can be the same.
fn site_with(strategy: Strategy) -> Site {
    let mut site = Site::new(None).with_placeholders();
    ["a1", "a2", "b1"].into_iter().for_each(|name| site.remove_node(name));
    if matches!(strategy, Strategy::Soft | Strategy::Required) {
        let registry = registry();
        let mut parity = PlacerSettings::read(None, &registry).unwrap().stock_rival().unwrap();
        parity.profiles[0].scheduler_name = "quorate".into();
        site.scheduler = Scheduler::new(&parity, &registry, 7).unwrap();
        site.see(Event::Synced);
    }
    site
}

fn claim_of(member: usize) -> String {
    format!("data-db-{member}")
}

fn key_of(member: usize) -> PodKey {
    PodKey::new("default", format!("db-{member}"))
}
