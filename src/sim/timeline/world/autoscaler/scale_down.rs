//! Finds the nodes whose pods fit elsewhere, and removes those that stay unneeded.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::super::World;
use super::super::drains::{Purpose, TO_BE_DELETED};
use super::super::nodes::taint;
use super::trial::owner_kind;
use super::{Autoscaler, Scan};
use crate::api;
use crate::model::{NO_SCHEDULE, PREFER_NO_SCHEDULE, Str, Taint};
use crate::snapshot::PodInfo;

/// `--scale-down-unneeded-time`.
const UNNEEDED: Duration = Duration::from_mins(10);
/// `--scale-down-unready-time`.
const UNREADY: Duration = Duration::from_mins(20);
/// `--unremovable-node-recheck-timeout`.
const RECHECK: Duration = Duration::from_mins(5);
/// `--scale-down-delay-after-failure`.
const REST_AFTER_FAILURE: Duration = Duration::from_mins(3);
/// `--max-scale-down-parallelism`. Only one of these nodes may have pods to evict.
const REMOVALS_MAX: usize = 10;
/// Karpenter checks its choice again after this time.
const VALIDATION: Duration = Duration::from_secs(15);
/// Karpenter's default budget allows one disruption for so many nodes of a NodePool.
const NODES_PER_DISRUPTION: usize = 10;

const CANDIDATE: &str = "DeletionCandidateOfClusterAutoscaler";
const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";
const DO_NOT_DISRUPT: &str = "karpenter.sh/do-not-disrupt";

impl Autoscaler {
    /// The taint with which Cluster Autoscaler steers pods away from an unneeded node.
    pub(crate) fn soft_taint(&self, node: &Str) -> Option<Taint> {
        let is_candidate = !self.is_karpenter && self.unneeded.contains_key(node);
        is_candidate.then(|| taint(CANDIDATE, PREFER_NO_SCHEDULE))
    }
}

impl World<'_> {
    pub(in super::super) fn on_scale_down_failed(&mut self) {
        let until = self.now.plus(REST_AFTER_FAILURE);
        self.autoscaler.rests_until = self.autoscaler.rests_until.max(until);
    }

    pub(super) fn scale_down(&mut self) {
        self.update_budgets();
        self.autoscaler.unremovable.retain(|_, at| self.now < at.plus(RECHECK));
        let may_shrink = self.autoscaler.pools.iter().any(|pool| pool.machines.len() > pool.min);
        let unneeded = match may_shrink {
            true => self.with_outlook(|world, _| world.unneeded_nodes()),
            false => Vec::new(),
        };
        self.set_unneeded(&unneeded);

        for node in &unneeded {
            let (delay, purpose) = match self.autoscaler.is_karpenter {
                true => (VALIDATION, Purpose::Consolidation),
                false if self.is_node_ready(node) => (UNNEEDED, Purpose::ScaleDown),
                false => (UNREADY, Purpose::ScaleDown),
            };
            let due = self.autoscaler.unneeded[node].plus(delay).max(self.autoscaler.rests_until);
            self.scan_at(Scan::Down, due);
            if due <= self.now && self.may_remove_now(node) {
                self.start_drain(node, purpose);
            }
        }
        let outdated = self.autoscaler.unremovable.values().filter(|at| **at <= self.changed_at);
        if let Some(at) = outdated.min() {
            self.scan_at(Scan::Down, at.plus(RECHECK));
        }
    }

    fn set_unneeded(&mut self, nodes: &[Str]) {
        let old: BTreeSet<Str> = self.autoscaler.unneeded.keys().cloned().collect();
        let new: BTreeSet<Str> = nodes.iter().cloned().collect();
        for node in old.symmetric_difference(&new) {
            if self.autoscaler.unneeded.remove(node).is_none() {
                self.autoscaler.unneeded.insert(node.clone(), self.now);
            }
            if !self.autoscaler.is_karpenter {
                self.publish_node(node);
            }
        }
    }

    /// The nodes that can go together: the pods of each one keep the room that they have found.
    fn unneeded_nodes(&mut self) -> Vec<Str> {
        let pools = self.autoscaler.pools.iter().filter(|pool| pool.machines.len() > pool.min);
        let nodes = pools.flat_map(|pool| pool.machines.keys());
        let mut nodes: Vec<Str> = nodes.filter(|node| self.is_candidate(node)).cloned().collect();
        nodes.sort_by_cached_key(|node| {
            let pods = self.pods_to_move(node).len();
            (pods > 0, !self.autoscaler.unneeded.contains_key(node), pods)
        });

        let staying = self.hosts.keys().filter(|node| !self.drains.contains_key(*node));
        let staying: BTreeSet<Str> = staying.cloned().collect();
        let mut evicted = Vec::new();
        nodes.retain(|node| {
            let pods = self.pods_to_move(node);
            let is_unneeded =
                !self.is_kept(node, &evicted) && self.try_removing(node, &pods, &staying);
            if !self.autoscaler.is_karpenter && is_unneeded {
                evicted.extend(pods);
            } else if !self.autoscaler.is_karpenter {
                self.autoscaler.unremovable.insert(node.clone(), self.now);
            }
            is_unneeded
        });
        nodes
    }

    /// Cluster Autoscaler looks only at nodes of which at most half is requested. It leaves out the
    /// pods that are long past their grace period, which only a dead node has.
    fn is_candidate(&self, name: &Str) -> bool {
        let view = self.cluster.view();
        let Some(node) = view.nodes().find(name).map(|node| view.node(node)) else { return false };
        let mut cpu = node.requested().milli_cpu;
        let mut memory = node.requested().memory;
        let pods = view.nodes().find(name).into_iter().flat_map(|node| view.pods_on(node));
        for pod in pods.filter(|pod| pod.terminating && !self.is_node_ready(name)) {
            cpu -= pod.template.usage.requested.milli_cpu;
            memory -= pod.template.usage.requested.memory;
        }
        let is_idle =
            cpu <= node.allocatable().milli_cpu / 2 && memory <= node.allocatable().memory / 2;
        (is_idle || self.autoscaler.is_karpenter)
            && self.hosts.contains_key(name)
            && !self.drains.contains_key(name)
            && !self.autoscaler.unremovable.contains_key(name)
    }

    /// Whether a pod keeps its node. The pods in `evicted` have used their budgets already.
    fn is_kept(&self, node: &Str, evicted: &[Arc<PodInfo>]) -> bool {
        self.pods_on(node).iter().any(|id| {
            let Some((pod, info)) = self.pod(id).zip(self.cluster.pod(&id.uid)) else {
                return false;
            };
            let annotation = |key: &str| pod.metadata.annotations.get(key).map(Str::as_str);
            let breaks_budget = || {
                let pods = [evicted, std::slice::from_ref(info)].concat();
                self.cluster.budgets().are_broken_by(&pods).last() == Some(&true)
            };
            if info.terminating || self.is_daemon(id) {
                false
            } else if self.autoscaler.is_karpenter {
                let is_nominated = pod.spec.node_name.is_empty();
                is_nominated || annotation(DO_NOT_DISRUPT) == Some("true") || breaks_budget()
            } else if let Some(value) = annotation(SAFE_TO_EVICT) {
                value != "true"
            } else {
                !is_replaceable(pod) || breaks_budget()
            }
        })
    }

    fn try_removing(&mut self, name: &Str, pods: &[Arc<PodInfo>], staying: &BTreeSet<Str>) -> bool {
        let Some(mut node) = self.hosts.get(name).map(|host| host.node.clone()) else {
            return false;
        };
        let mark = self.mark();
        pods.iter().for_each(|pod| self.assume_no_pod(&pod.uid));
        // The domain of the node still counts for a spread constraint that ignores taints.
        node.spec.taints.push(taint(TO_BE_DELETED, NO_SCHEDULE));
        self.assume_node(&node);

        let is_other = |other: &Str| other != name && staying.contains(other);
        let all_fit = pods.iter().all(|pod| self.try_placing(pod, is_other));
        if all_fit {
            self.assume_no_node(name);
        } else {
            self.rewind(mark);
        }
        all_fit
    }

    /// Whether the size of its pool, and the removals under way, allow that a node goes.
    fn may_remove_now(&self, node: &Str) -> bool {
        let Some(pool) = self.autoscaler.pool_of(node) else { return false };
        let pool = &self.autoscaler.pools[pool];
        let of_pool = self.leaving().filter(|other| pool.machines.contains_key(*other)).count();
        let has_pods = |node: &Str| self.pods_on(node).iter().any(|pod| !self.is_daemon(pod));
        let has_turn = if self.autoscaler.is_karpenter {
            // As in `BuildDisruptionBudgetMapping`, a node that is not ready counts as disrupted.
            let nodes = pool.machines.keys().filter(|name| self.hosts.contains_key(*name));
            let is_disrupted =
                |name: &&Str| !self.is_node_ready(name) || self.leaving().any(|it| it == *name);
            nodes.clone().filter(is_disrupted).count()
                < nodes.count().div_ceil(NODES_PER_DISRUPTION)
        } else {
            self.leaving().count() < REMOVALS_MAX
                && !(has_pods(node) && self.leaving().any(has_pods))
        };
        has_turn && pool.machines.len() - of_pool > pool.min
    }
}

/// `--skip-nodes-with-custom-controller-pods` and `--skip-nodes-with-local-storage`.
fn is_replaceable(pod: &api::Pod) -> bool {
    let mut volumes = pod.spec.volumes.iter();
    matches!(owner_kind(pod), "ReplicaSet" | "ReplicationController" | "StatefulSet" | "Job")
        && volumes.all(|volume| volume.empty_dir.is_none() && volume.host_path.is_none())
}
