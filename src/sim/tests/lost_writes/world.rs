//! Plays a day on a [`Site`]: the hosts, their kubelets, the node controller and the StatefulSet.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::json;

use super::causes::Cause;
use super::database::Database;
use super::day::{Day, Happening};
use crate::api::{self, Kind};
use crate::model::{CORDONED, Instant, PodKey};
use crate::placement::{HOST, ZONE};
use crate::plugins::registry;
use crate::scheduler::{Event, Op, Scheduler};
use crate::sim::agenda::Agenda;
use crate::sim::controllers::{is_healthy, set_ready};
use crate::sim::placer::PlacerSettings;
use crate::sim::tests::behind::patroni;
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
pub enum Strategy {
    /// Its pods keep the soft rule.
    Quorate,
    /// kube-scheduler with a preferred anti-affinity for hosts.
    Soft,
    Required,
}

pub struct Played {
    /// One cause for each time that writes were lost.
    pub losses: Vec<Cause>,
    /// For how long the database took no writes.
    pub pause: Duration,
    pub log: Vec<String>,
}

pub struct World<'a> {
    pub day: &'a Day,
    pub site: Site,
    pub hosts: Vec<Host>,
    pub members: Vec<Life>,
    pub database: Database,
    strategy: Strategy,
    is_scheduler_down: bool,
    agenda: Agenda<Due>,
    changed: Instant,
    played: Played,
}

#[derive(Default)]
pub struct Host {
    pub is_on: bool,
    switched: Instant,
    cordoned: Option<Timestamp>,
    has_budget: bool,
    unreachable: Option<Timestamp>,
    evicts_pods: bool,
}

/// What has happened to the present pod of a member.
#[derive(Default)]
pub struct Life {
    pub host: Option<usize>,
    pub bound_at: Instant,
    /// It stayed pending although it fitted and its scheduler ran.
    pub has_waited: bool,
    /// It was pending while its scheduler was down.
    pub saw_outage: bool,
    /// Why writes would be lost if it took over.
    cause: Option<Cause>,
    ready_at: Option<Instant>,
    gone_at: Option<Instant>,
}

enum Due {
    Scripted(Happening),
    /// Only makes the world look.
    Timer,
}

impl Host {
    pub fn takes_pods(&self) -> bool {
        self.cordoned.is_none() && self.unreachable.is_none()
    }
}

impl<'a> World<'a> {
    pub fn new(day: &'a Day, strategy: Strategy) -> Self {
        let size = day.start_times.len();
        let mut world = Self {
            day,
            site: site_with(strategy),
            hosts: day.hosts.iter().map(|_| Host { is_on: true, ..Host::default() }).collect(),
            members: (0..size).map(|host| Life { host: Some(host), ..Life::default() }).collect(),
            database: Database::new(size, day.first_primary),
            strategy,
            is_scheduler_down: false,
            agenda: Agenda::default(),
            changed: Instant::default(),
            played: Played { losses: Vec::new(), pause: Duration::ZERO, log: Vec::new() },
        };
        world.begin();
        world
    }

    pub fn play(mut self) -> Played {
        let end = self.site.now.plus(self.day.events.last().map_or(SECOND, |(at, _)| *at));
        while self.site.now <= end || !self.is_whole() {
            let log = &self.played.log;
            assert!(self.site.now < end.plus(RECOVERS_WITHIN), "{:?}\n{log:#?}", self.day);
            while let Some((_, due)) = self.agenda.pop_due(self.site.now) {
                if let Due::Scripted(happening) = due {
                    self.happen(happening);
                }
            }
            (0..self.hosts.len()).for_each(|host| self.watch_host(host));
            (0..self.members.len()).for_each(|member| self.tend(member));
            self.replicate();
            self.let_time_pass();
        }
        self.played
    }

    pub fn pod(&self, member: usize) -> Option<&api::Pod> {
        self.site.api.pod(&key_of(member))
    }

    /// The API server can show a pod as ready whose host is off.
    pub fn runs(&self, member: usize) -> bool {
        self.pod(member).is_some_and(is_healthy)
            && self.members[member].host.is_some_and(|host| self.hosts[host].is_on)
    }

    fn is_whole(&self) -> bool {
        self.database.primary.is_some() && (0..self.members.len()).all(|member| self.runs(member))
    }

    fn begin(&mut self) {
        let day = self.day;
        (0..self.hosts.len()).for_each(|host| self.publish(host));
        let template = self.template(0).with(|pod| pod.spec.volumes.clear()).build();
        let spec = json!({
            "replicas": self.members.len(), "template": template,
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
            "podManagementPolicy": if day.starts_in_order { "OrderedReady" } else { "Parallel" },
        });
        let metadata = json!({"name": "db", "namespace": "default", "uid": "db"});
        self.site.see_json(Some(Kind::StatefulSet), json!({"metadata": metadata, "spec": spec}));
        self.site.see(Event::upsert(class("disks", "example.com").build()));
        for (member, (name, _)) in day.hosts.iter().enumerate().take(self.members.len()) {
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
            self.agenda.push(self.site.now.plus(*time), Due::Scripted(*happening));
        }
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
            Happening::StopQuorate => self.is_scheduler_down = self.strategy == Strategy::Quorate,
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
            let mut others = (0..self.members.len()).filter(|other| *other != member);
            let is_spared = others.all(|other| self.pod(other).is_some_and(is_healthy));
            let Host { cordoned, has_budget, .. } = self.hosts[host];
            if is_given_up || (cordoned.is_some() && (is_spared || !has_budget)) {
                self.delete(member);
            }
        }
    }

    /// Plays the kubelet of a member, and its StatefulSet.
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

        let has_turn = !self.day.starts_in_order
            || (0..member).all(|lower| self.pod(lower).is_some_and(is_healthy));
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
            let cause = self.members[stale].cause.unwrap_or(Cause::StoppedDuringStart);
            self.note(format!("db-{stale} takes over, and writes are lost: {cause:?}"));
            self.played.losses.push(cause);
        }
        let Some(primary) = self.database.primary else { return };
        for member in running {
            self.members[member].cause = None;
            let role = if member == primary { "master" } else { "replica" };
            let shown = self.pod(member).unwrap().metadata.labels.get("spilo-role");
            if shown.is_none_or(|shown| shown != role) {
                self.note(format!("db-{member} is {role}"));
                let labels = patroni(member as u32, role).build().metadata.labels;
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

        let is_pending = |it: &usize| self.pod(*it).is_some() && self.members[*it].host.is_none();
        let pending: Vec<usize> = (0..self.members.len()).filter(is_pending).collect();
        for &member in &pending {
            let node = &self.pod(member).unwrap().spec.node_name;
            self.members[member].host = self.day.hosts.iter().position(|(name, _)| *name == **node);
            self.members[member].bound_at = self.site.now;
        }
        pending.into_iter().for_each(|member| self.review(member));
    }

    /// Notes what the scheduler has done with a member that was pending.
    fn review(&mut self, member: usize) {
        if let Some(host) = self.members[member].host {
            self.note(format!("db-{member} is bound to host {host}"));
            self.members[member].cause = Some(self.cause_of_loss(member));
            self.start(member);
        } else if self.is_scheduler_down {
            self.members[member].saw_outage = true;
        } else if !self.members[member].has_waited && self.is_kept(member) {
            self.note(format!("db-{member} waits"));
            self.members[member].has_waited = true;
        }
    }

    /// Whether a pending member fits, and is kept back on purpose and not by a back-off.
    fn is_kept(&self, member: usize) -> bool {
        self.fits(member, None) && self.end_of_wait(member) > self.site.ago(0)
    }

    fn start(&mut self, member: usize) {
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

    fn delete(&mut self, member: usize) {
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
            // The scheduler sees the gap before the StatefulSet has created the next pod.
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

    fn template(&self, member: usize) -> PodBuilder {
        let pod = patroni(member as u32, "").with(|pod| pod.spec.volumes.clear());
        let pod = pod.claim(&claim_of(member)).toleration(UNREACHABLE, "Exists", "", "NoExecute");
        let siblings = [("cluster-name", "db")];
        match self.strategy {
            Strategy::Required => pod.anti_affinity(HOST, &siblings),
            _ => pod.preferred_anti_affinity(100, HOST, &siblings),
        }
    }

    fn members_on(&self, host: usize) -> Vec<usize> {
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
    if strategy != Strategy::Quorate {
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
