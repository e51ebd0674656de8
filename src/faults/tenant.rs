//! A tenant who may create pods, and makes trouble with them in a namespace of its own.

use std::time::Duration;

use super::act::Act;
use super::dice::Dice;
use super::history::StoredObject;
use super::pods::OURS;
use crate::api::{self, Object as _};
use crate::model::{Instant, PodKey};
use crate::testing::{PodBuilder, pod};

/// The namespace of the tenant.
pub(crate) const NAMESPACE: &str = "tenant";
/// The schedulerName of pods that nobody schedules.
const NOBODY: &str = "nobody";
/// The label of pods that have the maximum size, so that the API server refuses writes to them.
const FULL: &str = "full";

/// How much trouble the tenant causes in ordinary runs.
pub(crate) const AMONG_FAULTS: Scale = Scale {
    within: Duration::from_secs(200),
    refused: (3, 15),
    slow: (10, 40),
    full: (1, 3),
    busy: (1, 2),
    edited_for: Duration::from_secs(20),
    rejected_rounds: (1, 5),
    nominated_rounds: (1, 2),
    nodes_max: 12,
};
/// How much trouble the tenant causes in the runs that measure the delays of other pods (T1).
pub(crate) const AMONG_TIMED: Scale = Scale {
    within: Duration::from_secs(25),
    refused: (20, 60),
    slow: (150, 250),
    full: (10, 30),
    busy: (1, 2),
    edited_for: Duration::from_secs(20),
    rejected_rounds: (4, 8),
    nominated_rounds: (1, 2),
    nodes_max: usize::MAX,
};

/// How long after its creation a pod is rejected by its kubelet, and is removed, in milliseconds.
const REJECTED_MS: (u64, u64) = (50, 1_000);
const REMOVED_MS: (u64, u64) = (1_500, 3_000);

/// How much trouble the tenant causes. Each pair is a minimum and a maximum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Scale {
    /// The tenant creates its pods within this time from the start.
    within: Duration,
    /// How many pods the tenant creates if its webhook refuses bindings (`refused`), and if it
    /// delays them (`slow`). With a slow webhook, the scheduler has many bindings in flight.
    refused: (u64, u64),
    slow: (u64, u64),
    /// The number of pods that have the maximum size.
    full: (u64, u64),
    /// The number of pods that are edited constantly, and how long the edits go on.
    busy: (u64, u64),
    edited_for: Duration,
    /// How many times each node gets a pod that its kubelet rejects.
    rejected_rounds: (u64, u64),
    /// For each node, how many pods the tenant nominates to it. No scheduler handles these pods.
    nominated_rounds: (u64, u64),
    /// The most nodes that the tenant targets.
    nodes_max: usize,
}

/// An admission webhook for the bindings of the tenant's pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Webhook {
    /// Whether the webhook answers slowly and admits some calls. Otherwise it refuses all calls at
    /// once, as a webhook without a server does too.
    pub is_slow: bool,
    /// Whether the webhook also handles writes to a pod's status.
    pub sees_status: bool,
}

/// What the tenant does in one run.
#[derive(Clone, Debug)]
pub(crate) struct TenantBehavior {
    pub webhook: Option<Webhook>,
    pub acts: Vec<(Instant, Act)>,
}

/// Makes the tenant's pods.
struct TenantPods<'a> {
    dice: Dice,
    scale: &'a Scale,
    nodes: &'a [api::Node],
    priority: i32,
    trouble: TenantBehavior,
}

impl TenantBehavior {
    /// Generates a random combination of kinds of trouble, with at least one kind.
    pub(crate) fn new(seed: u64, nodes: &[api::Node], scale: &Scale) -> Self {
        let sorts = [
            TenantPods::webhook,
            TenantPods::full_pods,
            TenantPods::busy_pods,
            TenantPods::rejected_pods,
            TenantPods::nominated_pods,
        ];
        let mut dice = Dice::new(seed, "trouble");
        let always = dice.range(0, sorts.len() as u64 - 1);
        let priority = dice.pick(&[0, 0, 100, 1000]).copied().unwrap_or(0);
        let nodes = &nodes[..nodes.len().min(scale.nodes_max)];
        let trouble = Self { webhook: None, acts: Vec::new() };
        let mut maker = TenantPods { dice, scale, nodes, priority, trouble };
        for (number, make) in (0..).zip(sorts) {
            if maker.dice.permille(400) || number == always {
                make(&mut maker);
            }
        }
        maker.trouble
    }
}

/// Whether the pod has the label that makes the simulated API server treat it as an object of the
/// maximum size, and so refuse writes to it.
pub(crate) fn is_full(pod: &api::Pod) -> bool {
    pod.metadata.labels.contains_key(FULL)
}

/// Whether the pod can never be bound, because it has the maximum size or names a scheduler that
/// does not exist.
pub(crate) fn is_hopeless(pod: &api::Pod) -> bool {
    is_full(pod) || &*pod.spec.scheduler_name == NOBODY
}

/// Whether an object is a pod that does not belong to the tenant.
pub(crate) fn is_neighbour(object: &StoredObject) -> bool {
    matches!(object, StoredObject::Pod(pod) if &*pod.metadata.namespace != NAMESPACE)
}

impl TenantPods<'_> {
    fn webhook(&mut self) {
        let is_slow = self.dice.permille(700);
        let sees_status = self.dice.permille(500);
        self.trouble.webhook = Some(Webhook { is_slow, sees_status });
        let at = self.some_time();
        let (least, most) = if is_slow { self.scale.slow } else { self.scale.refused };
        for number in 0..self.dice.range(least, most) {
            let pod = self.pod(&format!("guarded-{number}"));
            self.create(at, pod);
        }
    }

    fn full_pods(&mut self) {
        let at = self.some_time();
        for number in 0..self.dice.range(self.scale.full.0, self.scale.full.1) {
            let pod = self.pod(&format!("full-{number}")).labels(&[(FULL, "yes")]);
            self.create(at, pod);
        }
    }

    fn busy_pods(&mut self) {
        for number in 0..self.dice.range(self.scale.busy.0, self.scale.busy.1) {
            let at = self.some_time();
            let pod = self.pod(&format!("busy-{number}"));
            let key = self.create(at, pod);
            let until = at.plus(self.scale.edited_for);
            self.trouble.acts.push((at, Act::Edit(key, until)));
        }
    }

    /// Plans pods that name their node in the spec, and so bypass all schedulers. Their
    /// kubelets reject them.
    fn rejected_pods(&mut self) {
        for round in 0..self.dice.range(self.scale.rejected_rounds.0, self.scale.rejected_rounds.1)
        {
            let at = self.some_time();
            for (number, node) in self.nodes.iter().enumerate() {
                let pod = self.pod(&format!("rejected-{round}-{number}")).on(&node.metadata.name);
                let key = self.create(at, pod);
                let rejected = at.plus(self.dice.millis(REJECTED_MS.0, REJECTED_MS.1));
                let removed = at.plus(self.dice.millis(REMOVED_MS.0, REMOVED_MS.1));
                let uid = uid_of(&key.name);
                self.trouble.acts.push((rejected, Act::Reject(key.clone())));
                self.trouble.acts.push((removed, Act::Remove(key, uid)));
            }
        }
    }

    /// Plans pods that request a whole node and are nominated to it, as if by a scheduler that no
    /// longer exists.
    fn nominated_pods(&mut self) {
        let rounds = self.dice.range(self.scale.nominated_rounds.0, self.scale.nominated_rounds.1);
        // Quorate may respect each nomination for a moment, so the rounds are spread out in time.
        let part = self.scale.within / u32::try_from(rounds).unwrap_or(1);
        for round in 0..rounds {
            let first = part * u32::try_from(round).unwrap_or(0);
            let at = Instant(0).plus(first + self.dice.millis(0, 1_000) + part / 2);
            for (number, node) in self.nodes.iter().enumerate() {
                let all = node.status.allocatable.get("cpu").map(ToString::to_string);
                let pod = self.pod(&format!("nominated-{round}-{number}"));
                let pod = pod.nominated(&node.metadata.name).scheduler_name(NOBODY);
                self.create(at, pod.requests(&[("cpu", all.as_deref().unwrap_or("1"))]));
            }
        }
    }

    fn some_time(&mut self) -> Instant {
        let within = u64::try_from(self.scale.within.as_millis()).unwrap_or(0);
        Instant(0).plus(self.dice.millis(0, within))
    }

    /// Builds a pod of the tenant with tiny resource requests.
    fn pod(&self, name: &str) -> PodBuilder {
        let name = format!("tenant-{name}");
        pod(&name)
            .namespace(NAMESPACE)
            .uid(&uid_of(&name))
            .scheduler_name(OURS)
            .priority(self.priority)
            .requests(&[("cpu", "1m"), ("memory", "1Mi")])
            .phase("Pending")
    }

    fn create(&mut self, at: Instant, pod: PodBuilder) -> PodKey {
        let pod = pod.build();
        let key = pod.key();
        self.trouble.acts.push((at, Act::Create(Box::new(pod))));
        key
    }
}

fn uid_of(name: &str) -> String {
    format!("{name}.0")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::node;

    fn trouble(seed: u64) -> TenantBehavior {
        let nodes = ["a", "b"].map(|name| node(name).allocatable(&[("cpu", "4")]).build());
        TenantBehavior::new(seed, &nodes, &AMONG_FAULTS)
    }

    #[test]
    fn the_tenant_always_makes_some_trouble_and_stays_in_its_namespace() {
        for seed in 0..50 {
            let acts = trouble(seed).acts;
            let mut created = acts.iter().filter_map(|(_, act)| match act {
                Act::Create(pod) => Some(pod),
                _ => None,
            });
            assert!(!acts.is_empty());
            assert!(created.all(|pod| &*pod.metadata.namespace == NAMESPACE));
        }
    }

    #[test]
    fn some_seeds_have_a_webhook_that_is_slow_and_some_one_that_refuses() {
        let webhooks: Vec<_> = (0..50).filter_map(|seed| trouble(seed).webhook).collect();
        assert!(webhooks.len() < 50);
        for (is_slow, sees_status) in [(true, true), (true, false), (false, true), (false, false)] {
            assert!(webhooks.contains(&Webhook { is_slow, sees_status }));
        }
    }
}
