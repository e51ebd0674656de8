//! The autoscaler's own simulation: it changes the controllers' snapshot, and takes that back.

use std::cmp::Reverse;
use std::sync::Arc;

use rand::seq::IndexedRandom;

use super::super::World;
use super::PRIORITY_MIN;
use crate::api;
use crate::model::Str;
use crate::sim::new_node::new_node_like;
use crate::snapshot::{NodeInfo, PodInfo};

/// What a name or a uid stood for before a change.
pub(super) enum Undo {
    Node(Str, Option<Arc<NodeInfo>>),
    Pod(Str, Option<(Arc<PodInfo>, Str)>),
}

/// The cluster as the autoscaler expects it once all ordered nodes are there.
pub(super) struct Outlook {
    /// What it expects of a new node of each pool.
    pub samples: Vec<Option<api::Node>>,
    /// The pods that wait for a node, and fit on an existing or an ordered one.
    pub fitting: Vec<Arc<PodInfo>>,
    pub left: Vec<Arc<PodInfo>>,
}

impl World<'_> {
    /// Runs `look` on the cluster as the autoscaler expects it.
    pub(super) fn with_outlook<T>(&mut self, look: impl FnOnce(&mut Self, Outlook) -> T) -> T {
        let samples: Vec<_> =
            (0..self.autoscaler.pools.len()).map(|pool| self.sample(pool)).collect();
        let mut ordered = Vec::new();
        for (pool, sample) in self.autoscaler.pools.iter().zip(&samples) {
            let Some(sample) = sample else { continue };
            let names = pool.machines.keys().filter(|name| !self.hosts.contains_key(*name));
            ordered.extend(names.map(|name| new_node_like(sample, name.clone())));
        }
        ordered.iter().for_each(|node| self.assume_node(node));
        if !self.autoscaler.is_karpenter {
            self.assume_nominations();
        }

        let mut pods: Vec<_> = self.leaving().flat_map(|node| self.pods_to_move(node)).collect();
        pods.iter().for_each(|pod| self.assume_no_pod(&pod.uid));
        pods.extend(self.unschedulable_pods().map(|pod| Arc::new(PodInfo::new(pod))));
        pods.sort_by_cached_key(|pod| {
            let rank = |pod: &api::Pod| match self.autoscaler.is_karpenter {
                true => api::requests::requests(pod).milli_cpu,
                false => pod.priority().into(),
            };
            Reverse(self.api.pod(&pod.key).map(rank))
        });
        let leaving: Vec<Str> = self.leaving().cloned().collect();
        let stays = |node: &Str| !leaving.contains(node);
        let (fitting, left) = pods.into_iter().partition(|pod| self.try_placing(pod, stays));

        let result = look(self, Outlook { samples, fitting, left });
        self.rewind(0);
        result
    }

    /// The pods that need another node if this one goes.
    pub(super) fn pods_to_move(&self, node: &str) -> Vec<Arc<PodInfo>> {
        let mut ids = self.pods_on(node);
        ids.retain(|id| {
            let Some(pod) = self.pod(id) else { return false };
            let owner = owner_kind(pod);
            let returns = self.autoscaler.is_karpenter && owner == "StatefulSet";
            !matches!(owner, "DaemonSet" | "Node")
                && (pod.metadata.deletion_timestamp.is_none() || returns)
        });
        ids.iter().filter_map(|id| self.cluster.pod(&id.uid)).cloned().collect()
    }

    /// Puts a pod on the first allowed node on which it fits. Returns whether there is one.
    pub(super) fn try_placing(
        &mut self,
        pod: &Arc<PodInfo>,
        allows: impl Fn(&Str) -> bool,
    ) -> bool {
        // A snapshot keeps no tolerations and no affinities of a running pod.
        let pod = match self.api.pod(&pod.key) {
            Some(running) if !pod.node_name.is_empty() => {
                Arc::new(PodInfo::new(&running.created_again()))
            }
            _ => pod.clone(),
        };
        let view = self.cluster.view();
        let filtered = self.schedulers.filters.filter(&pod, &view).unwrap_or_default();
        let nodes = filtered.feasible.iter().map(|node| view.nodes().name(*node));
        let first = nodes.filter(|node| allows(node)).min_by_key(|node| {
            // An order that depends on no earlier trial keeps the results of two scans alike.
            (!self.hosts.contains_key(*node), self.autoscaler.unneeded.contains_key(*node), *node)
        });
        let Some(node) = first.cloned() else { return false };
        self.assume_pod(pod, &node);
        true
    }

    pub(super) fn assume_node(&mut self, node: &api::Node) {
        let old = self.cluster.set_node(NodeInfo::new(node));
        self.autoscaler.trial.push(Undo::Node(node.metadata.name.clone(), old));
    }

    pub(super) fn assume_no_node(&mut self, name: &Str) {
        let old = self.cluster.remove_node(name);
        self.autoscaler.trial.push(Undo::Node(name.clone(), old));
    }

    pub(super) fn assume_no_pod(&mut self, uid: &Str) {
        let node = self.cluster.node_of(uid).map(|node| self.cluster.nodes().name(node).clone());
        let old = self.cluster.remove_pod(uid).zip(node);
        self.autoscaler.trial.push(Undo::Pod(uid.clone(), old));
    }

    /// The present state of the trial, for [`Self::rewind`].
    pub(super) fn mark(&self) -> usize {
        self.autoscaler.trial.len()
    }

    pub(super) fn rewind(&mut self, mark: usize) {
        for undo in self.autoscaler.trial.drain(mark..).rev() {
            match undo {
                Undo::Node(_, Some(old)) => _ = self.cluster.set_node(Arc::unwrap_or_clone(old)),
                Undo::Node(name, None) => _ = self.cluster.remove_node(&name),
                Undo::Pod(_, Some((old, node))) => self.cluster.place(old, &node),
                Undo::Pod(uid, None) => _ = self.cluster.remove_pod(&uid),
            }
        }
    }

    fn assume_pod(&mut self, pod: Arc<PodInfo>, node: &Str) {
        self.assume_no_pod(&pod.uid);
        self.cluster.place(pod, node);
    }

    /// Cluster Autoscaler counts a nominated pod, such as a hold, like a running one. It counts no
    /// pod below its cutoff.
    fn assume_nominations(&mut self) {
        let mut expendable = Vec::new();
        let mut nominated = Vec::new();
        for pod in self.api.pods() {
            let node = &pod.status.nominated_node_name;
            if pod.priority() < PRIORITY_MIN {
                expendable.push(pod.metadata.uid.clone());
            } else if pod.spec.node_name.is_empty() && self.hosts.contains_key(node) {
                nominated.push((Arc::new(PodInfo::new(pod)), node.clone()));
            }
        }
        expendable.iter().for_each(|uid| self.assume_no_pod(uid));
        nominated.into_iter().for_each(|(pod, node)| self.assume_pod(pod, &node));
    }

    /// It takes any node of a pool for what all new ones will be, and remembers the last one.
    fn sample(&mut self, pool: usize) -> Option<api::Node> {
        let pool = &mut self.autoscaler.pools[pool];
        let running = pool.machines.iter().filter(|(name, _)| self.hosts.contains_key(*name));
        let templates: Vec<usize> = running.map(|(_, machine)| machine.template).collect();
        // Without a choice it draws no number, so that two strategies draw alike for longer.
        let template = match pool.templates.len() {
            1 => templates.first(),
            _ => templates.choose(&mut self.autoscaler.rng),
        };
        if let Some(template) = template {
            pool.description = pool.templates.get(*template).cloned();
        }
        pool.description.clone()
    }
}

/// The kind of a pod's controller; empty without one.
pub(super) fn owner_kind(pod: &api::Pod) -> &str {
    pod.metadata.controller().map_or("", |owner| &owner.kind)
}
