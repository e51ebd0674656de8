//! Tests of the shadow, with a scheduler that never leads.

#[path = "../../../tests/it/one_verdict/placements.rs"]
mod placements;

use serde_json::json;

use super::*;
use crate::api::{DEFAULT_SCHEDULER, Kind};
use crate::config::resolve;
use crate::placement::{HOST, ZONE};
use crate::plugins::registry;
use crate::scheduler::{Credit, Event};
use crate::testing::storage::{claim, class, volume};
use crate::testing::{PodBuilder, node, pod};

struct Cluster {
    scheduler: Scheduler,
    shadow: Shadow,
    now: Instant,
}

impl Cluster {
    /// The nodes `a1`, `a2`, `b1` and `c1`, and an etcd that wants three members.
    fn new() -> Self {
        let mut configuration = resolve(&Default::default(), &registry().catalog()).unwrap();
        configuration.profiles[0].scheduler_name = DEFAULT_SCHEDULER.into();
        let scheduler = Scheduler::new(&configuration, &registry(), 0).unwrap();
        let shadow = Shadow::new(vec![DEFAULT_SCHEDULER.into()], Topology::default());
        let mut cluster = Self { scheduler, shadow, now: Instant::default() };
        ["a1", "a2", "b1", "c1"].into_iter().for_each(|name| cluster.add_node(name));
        let set = json!({
            "metadata": {"name": "db", "namespace": "default", "uid": "db"},
            "spec": {"replicas": 3, "template": member(0).build()},
        });
        let set = ObjectChange::from_json(Some(Kind::StatefulSet), &set.to_string()).unwrap();
        let class = Event::upsert(class("disks", "example.com").build());
        for event in [Event::Object(set), class, Event::Lease(None), Event::Synced] {
            cluster.see(event);
        }
        cluster
    }

    fn see(&mut self, event: Event) {
        if let Event::Object(change) = &event {
            self.shadow.observe(change, Some(self.scheduler.cache()));
        }
        self.scheduler.observe(self.now, event);
    }

    fn add_node(&mut self, name: &str) {
        let node = node(name).labels(&[(HOST, name), (ZONE, &name[..1])]);
        self.see(Event::upsert(node.allocatable(&[("cpu", "4"), ("pods", "500")]).build()));
    }

    fn bind(&mut self, pod: PodBuilder, node: &str) {
        let pod = pod.scheduler_name(DEFAULT_SCHEDULER);
        self.see(Event::upsert(pod.clone().build()));
        self.see(Event::upsert(pod.on(node).build()));
    }

    /// Binds a member to `node`. Its zonal volume is created first, as with `WaitForFirstConsumer`.
    fn bind_member(&mut self, ordinal: u32, node: &str) {
        let name = format!("data-{ordinal}");
        let disk = volume(&name).class("disks").of(&name, &name).reached_from(ZONE, &[&node[..1]]);
        self.see(Event::upsert(claim(&name).class("disks").build()));
        self.see(Event::upsert(disk.build()));
        self.see(Event::upsert(claim(&name).class("disks").bound_to(&name).build()));
        self.bind(member(ordinal).claim(&name), node);
    }

    /// Advances the clock by `seconds`, and returns the comparisons that have finished by then.
    fn compared(&mut self, seconds: u64) -> Vec<Comparison> {
        self.now = self.now.plus(Duration::from_secs(seconds));
        let mut effects = Vec::new();
        self.scheduler.advance(self.now, Credit { binds: 32 }, &mut effects);
        assert!(effects.is_empty());
        let mut all = Vec::new();
        while self.shadow.next_due().is_some_and(|due| due <= self.now) {
            all.extend(self.shadow.advance(&self.scheduler, self.now));
        }
        all
    }
}

fn member(ordinal: u32) -> PodBuilder {
    let labels = [
        ("app.kubernetes.io/name", "etcd"),
        ("app.kubernetes.io/component", "etcd"),
        ("app.kubernetes.io/instance", "db"),
    ];
    pod(&format!("db-{ordinal}")).labels(&labels).owner("StatefulSet", "db")
}

#[test]
fn no_pod_of_a_burst_is_refused_although_it_fills_the_cluster() {
    let mut cluster = Cluster::new();
    for (number, node) in ["a1", "a2", "b1", "c1"].into_iter().cycle().take(160).enumerate() {
        cluster.bind(pod(&format!("web-{number}")).requests(&[("cpu", "100m")]), node);
    }
    let outcomes: Vec<_> = cluster.compared(0).into_iter().map(|pod| pod.outcome).collect();
    assert_eq!(outcomes, vec![Outcome::Agreed; 160]);
}

#[test]
fn a_pod_is_compared_once_also_if_it_was_never_seen_pending() {
    let mut cluster = Cluster::new();
    let scheduled = json!([{"type": "PodScheduled", "status": "True"}]);
    let on_node = |name| pod(name).scheduler_name(DEFAULT_SCHEDULER).on("a1").build();
    cluster.see(Event::upsert(on_node("names-its-node")));
    for name in ["names-its-node", "missed", "missed"] {
        let mut pod = on_node(name);
        pod.status.conditions = serde_json::from_value(scheduled.clone()).unwrap();
        cluster.see(Event::upsert(pod));
    }
    let compared: Vec<_> = cluster.compared(0).into_iter().map(|found| found.pod.name).collect();
    assert_eq!(compared, ["missed"]);
}

#[test]
fn the_default_scheduler_is_shadowed_under_its_name_on_gke_too() {
    let mut cluster = Cluster::new();
    for (name, scheduler) in [("gke", "gke.io/optimize-utilization-scheduler"), ("job", "volcano")]
    {
        let pod = pod(name).scheduler_name(scheduler);
        cluster.see(Event::upsert(pod.clone().build()));
        cluster.see(Event::upsert(pod.on("a1").build()));
    }
    let compared = cluster.compared(0).into_iter().map(|found| (found.pod.name, found.outcome));
    assert_eq!(compared.collect::<Vec<_>>(), [("gke".into(), Outcome::Agreed)]);
}

#[test]
fn a_refusal_counts_only_if_it_outlasts_the_lag_of_other_watches() {
    let mut cluster = Cluster::new();
    for (name, zone) in [("late", "d"), ("wrong", "e")] {
        cluster.bind(pod(name).node_selector(&[(ZONE, zone)]), "d1");
    }
    assert_eq!(cluster.compared(0), []);
    cluster.add_node("d1");
    let outcomes: Vec<_> = cluster.compared(3).into_iter().map(|pod| pod.outcome).collect();
    assert_eq!(outcomes, [Outcome::Agreed, Outcome::Refused]);
}

#[test]
fn the_regional_volume_of_a_later_member_takes_no_zone() {
    let mut cluster = Cluster::new();
    let template = json!([{"metadata": {"name": "data"}}]);
    let set = json!({
        "metadata": {"name": "db", "namespace": "default", "uid": "db"},
        "spec": {"replicas": 3, "template": member(0).build(), "volumeClaimTemplates": template},
    });
    let set = ObjectChange::from_json(Some(Kind::StatefulSet), &set.to_string()).unwrap();
    cluster.see(Event::Object(set));
    for name in ["data-db-0", "data-db-1", "data-db-2"] {
        let disk = volume(name).class("disks").of(name, name).reached_from(ZONE, &["a", "b", "c"]);
        cluster.see(Event::upsert(disk.build()));
        cluster.see(Event::upsert(claim(name).class("disks").bound_to(name).build()));
    }
    for (ordinal, node) in (0..).zip(["b1", "a1", "c1"]) {
        cluster.bind(member(ordinal).claim(&format!("data-db-{ordinal}")), node);
        assert_eq!(cluster.compared(0)[0].safer, Some(Safer::Neither), "{node}");
    }
}

#[test]
fn members_are_compared_as_if_they_had_no_volume_yet() {
    let check = |nodes: [&str; 3], safer: [Safer; 3], as_placed: usize| {
        let mut cluster = Cluster::new();
        let mut found = Vec::new();
        for (ordinal, node) in (0..).zip(nodes) {
            assert_eq!(cluster.shadow.risk(&cluster.scheduler), Risk::default());
            cluster.bind_member(ordinal, node);
            found.extend(cluster.compared(0).into_iter().filter_map(|member| member.safer));
        }
        assert_eq!(found, safer, "{nodes:?}");
        let expected = Risk { databases: 1, as_placed, with_quorate: 0, untried: 0, unknown: 0 };
        assert_eq!(cluster.shadow.risk(&cluster.scheduler), expected, "{nodes:?}");
    };
    check(["a1", "b1", "c1"], [Safer::Neither; 3], 0);
    check(["a1", "a2", "b1"], [Safer::Neither, Safer::Quorate, Safer::Neither], 1);
    check(["b1", "a2", "a1"], [Safer::Neither, Safer::Neither, Safer::Quorate], 1);
}

#[test]
#[ignore = "needs more time"]
fn the_shadow_counts_the_databases_that_the_commands_name() {
    for seed in 0..20 {
        let placement = placements::Placement::draw(seed);
        let declared = serde_json::from_value(placement.infrastructure()).unwrap();
        let shadow = Shadow::new(vec![DEFAULT_SCHEDULER.into()], Topology::new(&declared).unwrap());
        let mut cluster = Cluster { shadow, ..Cluster::new() };
        let dump = json!({"kind": "List", "items": placement.dump()}).to_string();
        let mut objects = api::decode(&dump, api::Format::Json).unwrap();
        let pods = std::mem::take(&mut objects.pods);
        objects.changes().for_each(|change| cluster.see(Event::Object(change)));
        for pod in pods {
            cluster.see(Event::upsert(pod.created_again()));
            cluster.see(Event::upsert(pod));
        }
        cluster.compared(60);

        let Risk { databases, as_placed, unknown, .. } = cluster.shadow.risk(&cluster.scheduler);
        assert_eq!(
            (databases, as_placed, unknown),
            (4, placement.stopped(false).len(), 1),
            "{seed}"
        );
    }
}
