//! Decides when to write the status of a policy.
//!
//! Statuses are not effects of the scheduler: no decision depends on them, they can be computed
//! again at any time, and `analysis` writes their text. They need the same permit as events, so
//! only the leader writes them.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::analysis::policy_status::{Figures, PolicyProblem, figures, status};
use crate::api::policy::PolicyCondition;
use crate::api::{ObjectMeta, PlacementPolicyStatus};
use crate::model::{Instant, PodKey};
use crate::placement::{FailureDomains, Topology};
use crate::process::PolicyPatch;
use crate::scheduler::Scheduler;

/// How often statuses are checked for changes. This goes through all groups of all policies.
const LOOK_EVERY: Duration = Duration::from_secs(10);
/// The shortest time between two writes to the same policy.
const WRITE_EVERY: Duration = Duration::from_secs(60);

/// Knows when each policy was last written.
#[derive(Debug)]
pub(super) struct Statuses {
    topology: Topology,
    next_look: Instant,
    written: BTreeMap<PodKey, Instant>,
}

impl Statuses {
    pub(super) fn new(topology: Topology) -> Self {
        Self { topology, next_look: Instant::default(), written: BTreeMap::new() }
    }

    /// The statuses that differ from those in the API server and can be written now.
    pub(super) fn due(
        &mut self,
        scheduler: &Scheduler,
        now: Instant,
        wall: jiff::Timestamp,
    ) -> Vec<PolicyPatch> {
        if now < self.next_look {
            return Vec::new();
        }
        self.next_look = now.plus(LOOK_EVERY);
        let policies = scheduler.cache().snapshot.policies();
        let own = policies.own().map(|policy| (&policy.metadata, &policy.status));
        let cluster = policies.cluster().map(|policy| (&policy.metadata, &policy.status));
        let all: Vec<(&ObjectMeta, &PlacementPolicyStatus)> = own.chain(cluster).collect();
        self.written.retain(|_, at| now < at.plus(WRITE_EVERY));
        let may_be_written = |meta: &ObjectMeta| !self.written.contains_key(&key(meta));
        let all: Vec<_> = all.into_iter().filter(|(meta, _)| may_be_written(meta)).collect();
        if all.is_empty() {
            return Vec::new();
        }
        let view = scheduler.cache().snapshot.view();
        let domains = FailureDomains::of(&view, &self.topology);
        let found = figures(&view, &domains);
        let none = Figures::default();
        let mut patches = Vec::new();
        for (meta, before) in all {
            let policy = key(meta);
            let own = found.get(&policy);
            let problem = PolicyProblem::of(&view, &domains, &policy, own.is_some());
            let status = status(meta, before, own.unwrap_or(&none), problem.as_ref(), wall);
            if status != *before {
                self.written.insert(policy.clone(), now);
                let ready = |status: &PlacementPolicyStatus| {
                    status.conditions.iter().find(|one| &*one.type_ == "Ready").cloned()
                };
                let reason = |ready: PolicyCondition| (ready.status, ready.reason);
                let before = ready(before).map(reason);
                let warning = ready(&status)
                    .filter(|now| problem.is_some() && before != Some(reason(now.clone())));
                patches.push(PolicyPatch { policy, uid: meta.uid.clone(), status, warning });
            }
        }
        patches
    }
}

fn key(meta: &ObjectMeta) -> PodKey {
    PodKey { namespace: meta.namespace.clone(), name: meta.name.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::PlacementPolicy;
    use crate::config::{SchedulerConfiguration, resolve};
    use crate::plugins::registry;
    use crate::scheduler::{Credit, Event};
    use crate::testing::selector;

    fn policy(app: &str) -> PlacementPolicy {
        let mut policy = PlacementPolicy::default();
        policy.metadata.name = "db".into();
        policy.metadata.namespace = "shop".into();
        policy.metadata.uid = "u1".into();
        policy.metadata.generation = 2;
        policy.spec.selector = selector(&[("app", app)]);
        policy
    }

    fn scheduler() -> Scheduler {
        let registry = registry();
        let configuration = resolve(&SchedulerConfiguration::default(), &registry.catalog());
        Scheduler::new(&configuration.unwrap(), &registry, 0).unwrap()
    }

    fn show(scheduler: &mut Scheduler, policy: PlacementPolicy) {
        let now = Instant::default();
        scheduler.observe(now, Event::upsert(policy));
        scheduler.observe(now, Event::Synced);
        scheduler.advance(now, Credit { binds: 0 }, &mut Vec::new());
    }

    #[test]
    fn a_status_is_written_once_and_again_when_it_has_changed_and_a_minute_has_passed() {
        let mut scheduler = scheduler();
        let mut statuses = Statuses::new(Topology::default());
        let second = |n: u64| Instant(n * 1_000_000_000);
        let wall = jiff::Timestamp::UNIX_EPOCH;
        assert_eq!(statuses.due(&scheduler, second(0), wall), []);
        show(&mut scheduler, policy("db"));
        assert_eq!(statuses.due(&scheduler, second(5), wall), [], "they were checked just now");
        let patch = statuses.due(&scheduler, second(10), wall).remove(0);
        assert_eq!((&*patch.uid, patch.status.observed_generation), ("u1", 2));
        assert_eq!(patch.warning.map(|warning| warning.reason), Some("NoPods".into()));
        let ready = &patch.status.conditions[0];
        assert_eq!((&*ready.status, &*ready.reason), ("True", "NoPods"));
        // The watch does not show it yet, but it was written just now.
        assert_eq!(statuses.due(&scheduler, second(20), wall), []);
        let shown = PlacementPolicy { status: patch.status, ..policy("db") };
        show(&mut scheduler, shown.clone());
        assert_eq!(statuses.due(&scheduler, second(80), wall), [], "nothing has changed");
        let bad = PlacementPolicy { status: shown.status, ..policy("no value!") };
        show(&mut scheduler, bad);
        let patch = statuses.due(&scheduler, second(90), wall).remove(0);
        let ready = &patch.status.conditions[0];
        assert_eq!((&*ready.status, &*ready.reason), ("False", "Invalid"));
        assert!(ready.message.starts_with("spec.selector: \"no value!\""), "{}", ready.message);
    }
}
