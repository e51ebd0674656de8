//! A model of the descheduler's RemovePodsViolatingTopologySpreadConstraint, with soft constraints
//! and `nodeFit`.
//!
//! The real `nodeFit` ignores volumes, so it would evict a member with a zonal disk over and over.
//! An expert excludes such pods. The model assumes that this is done perfectly: it evicts only
//! members whose volumes reach a better domain.

use std::collections::BTreeMap;
use std::time::Duration;

use super::kubelet::is_terminating;
use super::{PodId, Timer, World};
use crate::api;
use crate::model::Str;
use crate::placement::{HOST, ZONE};
use crate::snapshot::PodInfo;

/// `deschedulingInterval` in the descheduler's chart.
pub(super) const INTERVAL: Duration = Duration::from_mins(5);

impl World<'_> {
    pub(super) fn deschedule(&mut self) {
        self.after(INTERVAL, Timer::Deschedule);
        // In the same cluster, it would find the same.
        if self.changed_at < std::mem::replace(&mut self.descheduled_at, self.now) {
            return;
        }

        for members in self.script.groups.values() {
            let pods =
                members.iter().filter_map(|index| self.pod(self.slots[*index].pod.as_ref()?));
            let pods: Vec<&api::Pod> = pods.filter(|pod| !is_terminating(pod)).collect();
            let victim = [ZONE, HOST].into_iter().find_map(|level| self.misplaced(&pods, level));
            if let Some(victim) = victim
                && self.may_evict(&victim)
            {
                self.count_eviction(&victim);
                self.delete_pod(&victim);
            }
        }
    }

    /// A member that fits into a domain with at least two members less than its own.
    fn misplaced(&self, pods: &[&api::Pod], level: &str) -> Option<PodId> {
        let domain_of = |pod: &api::Pod| {
            let host =
                self.hosts.get(&pod.spec.node_name).filter(|host| host.missed_at.is_none())?;
            host.node.metadata.labels.get(level)
        };
        let mut counts: BTreeMap<&Str, usize> = BTreeMap::new();
        for domain in pods.iter().filter_map(|pod| domain_of(pod)) {
            *counts.entry(domain).or_default() += 1;
        }
        let count_in = |domain: &Str| counts.get(domain).copied().unwrap_or(0);

        let misplaced = pods.iter().rev().find(|pod| {
            let own = domain_of(pod).map_or(0, count_in);
            own >= 2
                && self.fits_where(pod, |node| {
                    node.metadata.labels.get(level).is_some_and(|other| count_in(other) + 2 <= own)
                })
        });
        misplaced.map(|pod| PodId::of(pod))
    }

    fn fits_where(&self, pod: &api::Pod, is_better: impl Fn(&api::Node) -> bool) -> bool {
        let nodes = self.hosts.values().map(|host| &host.node);
        let mut nodes: Vec<&api::Node> = nodes.filter(|node| is_better(node)).collect();
        if !nodes.is_empty() {
            let reach = self.reach_of(pod);
            nodes.retain(|node| reach.includes(node));
        }
        if nodes.is_empty() {
            return false;
        }

        let view = self.cluster.view();
        let pod = PodInfo::new(&pod.created_again());
        let feasible = self.schedulers.filters.filter(&pod, &view).unwrap_or_default().feasible;
        let mut better = nodes.iter().filter_map(|node| view.nodes().find(&node.metadata.name));
        better.any(|node| feasible.contains(&node))
    }
}
