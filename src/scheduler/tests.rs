//! The scheduler as a shell sees it: events in, effects out.

mod auditing;
mod binder;
mod gangs;
mod leadership;
mod look_ahead;
mod nodes;
mod planted;
mod preemption;
mod reasons;
mod tenants;
mod waking;

use std::time::Duration;

use super::binder::binding::CONFIRM_DEADLINE;
use super::{CALL_DEADLINE, Credit, Effect, EffectId, Event, Op, Outcome, Reply, Scheduler};
use crate::api;
use crate::api::{Change, Kind, ObjectChange, Watched};
use crate::cache::PodState;
use crate::config::resolve;
use crate::model::{Instant, PodKey};
use crate::plugins::registry;
use crate::sim::tables::stray_entry;
use crate::testing::{node, pod};

const PROFILE: &str = "quorate";

/// A scheduler with the nodes `n1` and `n2`, room for one pod each, and a clock.
struct Cluster {
    scheduler: Scheduler,
    now: Instant,
    out: Vec<Effect>,
}

impl Cluster {
    fn new() -> Self {
        let registry = registry();
        let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
        let scheduler = Scheduler::new(&configuration, &registry, 7).unwrap();
        let mut cluster = Self { scheduler, now: Instant::default(), out: Vec::new() };
        for name in ["n1", "n2"] {
            cluster.see_node(node(name).allocatable(&[("cpu", "1"), ("pods", "10")]).build());
        }
        cluster.scheduler.observe(cluster.now, Event::Synced);
        cluster
    }

    fn see_node(&mut self, node: api::Node) {
        self.scheduler.observe(self.now, Event::upsert(node));
    }

    fn see(&mut self, pod: &api::Pod) {
        self.scheduler.observe(self.now, Event::upsert(pod.clone()));
    }

    fn see_deleted(&mut self, name: &str) {
        let key = PodKey::new("default", name);
        self.scheduler.observe(
            self.now,
            Event::Object(ObjectChange::Pod(Change::Delete { key, uid: name.into() })),
        );
    }

    /// Lets the scheduler decide; returns what it wants done besides telling users.
    fn advance(&mut self) -> Vec<Effect> {
        self.advance_with(Credit { binds: 10 })
    }

    fn advance_with(&mut self, credit: Credit) -> Vec<Effect> {
        let mut all = Vec::new();
        self.scheduler.advance(self.now, credit, &mut all);
        assert_eq!(stray_entry(&self.scheduler, self.now), None);
        self.out.extend(all.iter().cloned());
        all.retain(|effect| !matches!(effect.op, Op::Record { .. } | Op::PatchCondition { .. }));
        all
    }

    fn answer(&mut self, id: EffectId, outcome: Outcome) {
        self.answer_with(id, outcome, None);
    }

    fn answer_with(&mut self, id: EffectId, outcome: Outcome, pod: Option<api::Pod>) {
        let reply = Reply { pod: pod.map(Box::new), ..Reply::new(id, outcome) };
        self.scheduler.observe(self.now, Event::Reply(reply));
    }

    fn wait(&mut self, time: Duration) {
        self.now = self.now.plus(time);
    }

    fn state(&self, name: &str) -> Option<&PodState> {
        self.scheduler.cache().state(name)
    }

    /// The texts of the events written so far.
    fn told(&self) -> Vec<String> {
        let notes = self.out.iter().filter_map(|effect| match &effect.op {
            Op::Record { note } => Some(format!("{} {}", note.reason, note.text)),
            _ => None,
        });
        notes.collect()
    }
}

fn ours(name: &str) -> api::Pod {
    let pod = pod(name).uid(name).requests(&[("cpu", "1")]).scheduler_name(PROFILE);
    at_version(pod.build(), 5)
}

fn at_version(mut pod: api::Pod, version: u64) -> api::Pod {
    pod.metadata.resource_version = version.to_string().into();
    pod
}

fn bound(name: &str, node: &str, version: u64) -> api::Pod {
    let mut pod = at_version(ours(name), version);
    pod.spec.node_name = node.into();
    pod
}

fn refused(code: u16) -> Outcome {
    Outcome::Refused { code, retry_after: None }
}

/// Brings the pod `a` to the point where its binding is under way; returns effect and node.
fn posted(cluster: &mut Cluster) -> (Effect, String) {
    cluster.see(&ours("a"));
    let mut effects = cluster.advance();
    assert_eq!(effects.len(), 1, "{effects:?}");
    let effect = effects.remove(0);
    let Op::Bind { node, .. } = &effect.op else { panic!("no binding: {effect:?}") };
    let node = node.to_string();
    (effect, node)
}
