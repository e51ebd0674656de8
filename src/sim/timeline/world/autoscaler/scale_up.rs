//! Orders nodes for the pods that fit nowhere, or tells them why it does not.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use rand::seq::IndexedRandom;

use super::super::World;
use super::trial::Outlook;
use super::{PodEvent, SCAN, SOON, Scan};
use crate::api::{self, requests::requests};
use crate::model::{Resources, Str};
use crate::sim::new_node::new_node_like;
use crate::snapshot::PodInfo;

/// `--scale-down-delay-after-add`.
const REST_AFTER_ORDER: Duration = Duration::from_mins(10);

/// What one pool could do for the pending pods.
#[derive(Clone)]
struct Expansion {
    pool: usize,
    nodes: usize,
    pods: Vec<Arc<PodInfo>>,
    /// The shares of CPU and of memory that stay free, added up.
    waste: f64,
}

impl World<'_> {
    /// Lets one pool grow, by as many nodes as help.
    pub(super) fn scale_up(&mut self) {
        let pending = self.pending.iter().filter_map(|key| self.api.pod(key));
        let pending: BTreeSet<&Str> = pending.map(|pod| &pod.metadata.uid).collect();
        self.autoscaler.events.retain(|uid, _| pending.contains(uid));
        self.autoscaler.promises.retain(|uid, _| pending.contains(uid));

        if let Some(expansion) = self.with_outlook(Self::choose_expansion) {
            (0..expansion.nodes).for_each(|_| _ = self.order_machine(expansion.pool));
            self.promise(&expansion.pods);
            if !self.autoscaler.is_karpenter {
                self.autoscaler.rests_until = self.now.plus(REST_AFTER_ORDER);
            }
            self.scan_at(Scan::Up, self.now.plus(SOON));
        } else if self.unschedulable_pods().next().is_some() {
            for index in 0..self.autoscaler.pools.len() {
                // The next sample of a pool that spans zones may be in another zone.
                let pool = &self.autoscaler.pools[index];
                let spans_zones = pool.templates.len() > 1;
                let next = if spans_zones { self.now.plus(SCAN) } else { pool.backoff_until };
                self.scan_at(Scan::Up, next);
            }
        }
    }

    /// The expander `least-waste`. Pods are refused only in a scan that orders nothing.
    fn choose_expansion(&mut self, outlook: Outlook) -> Option<Expansion> {
        // Cluster Autoscaler says nothing to a pod that fits on an ordered node.
        if self.autoscaler.is_karpenter {
            self.promise(&outlook.fitting);
        }
        let mut options = Vec::new();
        for (pool, sample) in outlook.samples.iter().enumerate() {
            if let Ok(sample) = self.growing(pool, sample.as_ref()) {
                options.extend(self.expansion(pool, sample, &outlook.left));
            }
        }
        if options.is_empty() {
            outlook.left.iter().for_each(|pod| self.refuse(pod, &outlook.samples));
        }
        let least = options.iter().map(|option| option.waste).min_by(f64::total_cmp)?;
        options.retain(|option| option.waste <= least);
        options.choose(&mut self.autoscaler.rng).cloned()
    }

    /// The sample of a pool that can grow, or why it cannot.
    fn growing<'n>(
        &self,
        pool: usize,
        sample: Option<&'n api::Node>,
    ) -> Result<&'n api::Node, &'static str> {
        let pool = &self.autoscaler.pools[pool];
        let [of_cluster_autoscaler, of_karpenter] = if self.now < pool.backoff_until {
            ["in backoff after failed scale-up", "no instance type has the required offering"]
        } else if pool.machines.len() >= pool.max {
            ["max node group size reached", "node limits have been exhausted for nodepool"]
        } else {
            return sample.ok_or("not ready for scale-up");
        };
        Err(if self.autoscaler.is_karpenter { of_karpenter } else { of_cluster_autoscaler })
    }

    /// Packs pods on new nodes of a pool, the largest first.
    fn expansion(
        &mut self,
        pool: usize,
        sample: &api::Node,
        pods: &[Arc<PodInfo>],
    ) -> Option<Expansion> {
        let status = self.group_status(&self.autoscaler.pools[pool]);
        let size = Resources::from_amounts(&sample.status.allocatable);
        let sized = pods.iter().filter_map(|pod| Some((pod, requests(self.api.pod(&pod.key)?))));
        let mut sized: Vec<_> = sized.collect();
        sized.sort_by(|left, right| shares(&right.1, &size).total_cmp(&shares(&left.1, &size)));

        let start = self.mark();
        let mut nodes: Vec<Str> = Vec::new();
        let mut helped = Vec::new();
        let mut requested = Resources::default();
        for (pod, requests) in sized {
            if nodes.is_empty() || !self.try_placing(pod, |node| nodes.contains(node)) {
                if status.target + nodes.len() >= status.max {
                    continue;
                }
                let mark = self.mark();
                let name = Str::from(format!("template/{}", nodes.len()));
                self.assume_node(&new_node_like(sample, name.clone()));
                if !self.try_placing(pod, |node| *node == name) {
                    self.rewind(mark);
                    continue;
                }
                nodes.push(name);
            }
            helped.push(pod.clone());
            requested.add(&requests);
        }
        self.rewind(start);

        let nodes = nodes.len();
        let waste = 2.0 - shares(&requested, &size) / nodes as f64;
        (nodes > 0).then_some(Expansion { pool, nodes, pods: helped, waste })
    }

    fn promise(&mut self, pods: &[Arc<PodInfo>]) {
        let reason = if self.autoscaler.is_karpenter { "Nominated" } else { "TriggeredScaleUp" };
        let events = pods.iter().map(|pod| (pod.uid.clone(), PodEvent::Promise(reason)));
        self.autoscaler.events.extend(events);
        self.autoscaler.promises.extend(pods.iter().map(|pod| (pod.uid.clone(), reason)));
    }

    fn refuse(&mut self, pod: &PodInfo, samples: &[Option<api::Node>]) {
        let mut pools: BTreeMap<Str, usize> = BTreeMap::new();
        for (pool, sample) in samples.iter().enumerate() {
            let reason = match self.growing(pool, sample.as_ref()) {
                Ok(sample) => self.misfit(pod, sample).unwrap_or_default(),
                Err(reason) => reason.into(),
            };
            *pools.entry(reason).or_default() += 1;
        }

        let text = if self.autoscaler.is_karpenter {
            let reasons: Vec<&str> = pools.keys().map(Str::as_str).collect();
            format!("Failed to schedule pod, {}", reasons.join("; "))
        } else {
            let mut reasons = pools.iter().map(|(reason, count)| format!("{count} {reason}"));
            format!("pod didn't trigger scale-up: {}", reasons.join(", "))
        };
        self.autoscaler.events.insert(pod.uid.clone(), PodEvent::Refusal(text.into()));
    }

    /// Why a pod does not fit on a new node.
    fn misfit(&mut self, pod: &PodInfo, sample: &api::Node) -> Option<Str> {
        let mark = self.mark();
        let node = new_node_like(sample, "template/0".into());
        self.assume_node(&node);
        let view = self.cluster.view();
        let alone = view.nodes().find(&node.metadata.name).into_iter().collect();
        let filtered = self.schedulers.filters.filter_among(pod, &view, &alone);
        self.rewind(mark);
        filtered.ok()?.diagnosis.by_plugin().pop().map(|(_, reason, _)| reason)
    }
}

/// The shares of a node's CPU and memory, added up.
fn shares(requests: &Resources, node: &Resources) -> f64 {
    let share = |part: i64, whole: i64| part as f64 / whole.max(1) as f64;
    share(requests.milli_cpu, node.milli_cpu) + share(requests.memory, node.memory)
}
