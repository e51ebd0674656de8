//! The provider: it starts the machines that the autoscaler orders, and deletes them.

use std::time::Duration;

use serde_json::json;

use super::super::kubelet::timestamp;
use super::super::nodes::Host;
use super::super::{Timer, World};
use super::GroupStatus;
use super::pools::name_pool;
use crate::api::autoscaler::{STATUS_NAME, STATUS_NAMESPACE};
use crate::api::{self, Change, ObjectMeta};
use crate::model::{PodKey, Str};
use crate::scheduler::Event;
use crate::sim::new_node::new_node_like;

/// From an order until the provider says that it has no machine.
const FAILURE: Duration = Duration::from_secs(20);
/// `--max-node-provision-time`. Karpenter waits as long for a node to register.
const START_MAX: Duration = Duration::from_mins(15);
/// `--initial-node-group-backoff-duration`.
const BACKOFF_MIN: Duration = Duration::from_mins(5);
/// `--max-node-group-backoff-duration`.
const BACKOFF_MAX: Duration = Duration::from_mins(30);
/// `--node-group-backoff-reset-timeout`.
const BACKOFF_RESET: Duration = Duration::from_hours(3);
/// Karpenter leaves the backoff to its provider, so this time is an assumption.
const BACKOFF_OF_KARPENTER: Duration = Duration::from_mins(3);

impl World<'_> {
    pub(in super::super) fn start_autoscaler(&mut self) {
        if self.autoscaler.is_karpenter {
            for index in 0..self.autoscaler.pools.len() {
                self.autoscaler.pools[index].hand_to_karpenter();
                for name in self.autoscaler.pools[index].first.clone() {
                    let Some(host) = self.hosts.get_mut(&name) else { continue };
                    name_pool(&mut host.node, &self.autoscaler.pools[index].name);
                    self.publish_node(&name);
                }
            }
        }
        self.publish_pools();
    }

    pub(in super::super) fn publish_pools(&mut self) {
        for index in 0..self.autoscaler.pools.len() {
            let GroupStatus { target, ready, .. } =
                self.group_status(&self.autoscaler.pools[index]);
            if let Some(object) = self.autoscaler.pools[index].next_object(target, ready) {
                self.publish(Event::upsert(object));
            }
        }
        let groups = self.autoscaler.pools.iter().map(|pool| self.group_status(pool));
        let groups: Vec<GroupStatus> = groups.collect();
        if !self.autoscaler.is_karpenter && groups != self.autoscaler.status {
            status_object(&groups)
                .into_iter()
                .for_each(|status| self.publish(Event::upsert(status)));
            self.autoscaler.status = groups;
        }
    }

    /// The node that stands for a first node of the script now.
    pub(in super::super) fn node_for(&self, first: &Str) -> Str {
        let mut pools = self.autoscaler.pools.iter();
        pools.find_map(|pool| pool.node_for(first)).unwrap_or(first).clone()
    }

    pub(in super::super) fn on_node_started(&mut self, name: &Str) {
        let Some(template) = self.available_template(name) else {
            return self.on_start_failed(name);
        };
        let mut node = new_node_like(template, name.clone());
        node.metadata.creation_timestamp = Some(timestamp(self.now));
        // In a cluster, `managedFields` show that a node has had its taints since it joined.
        let keys = node.spec.taints.iter().map(|taint| taint.key.clone());
        node.spec.taint_times = keys.map(|key| (key, timestamp(self.now))).collect();

        let mut installed = self.script.cluster.csi_nodes.iter();
        let installed = installed.find(|node| node.metadata.name == template.metadata.name);
        let mut csi_node = installed.cloned().unwrap_or_default();
        csi_node.metadata = ObjectMeta { name: name.clone(), ..ObjectMeta::default() };
        self.api.storage.set_node(name.clone(), node.metadata.labels.clone());
        self.api.storage.install_drivers(&csi_node);
        self.publish(Event::upsert(csi_node));

        self.count_extra_nodes();
        self.counts.nodes_added += 1;
        self.hosts.insert(name.clone(), Host::new(node));
        self.publish_node(name);
    }

    pub(in super::super) fn on_start_failed(&mut self, name: &Str) {
        let Some(index) = self.autoscaler.pool_of(name) else { return };
        let pool = &mut self.autoscaler.pools[index];
        // Machines that fail together count once.
        if pool.backoff_until <= self.now {
            pool.backoff = if self.autoscaler.is_karpenter {
                BACKOFF_OF_KARPENTER
            } else if self.now.since(pool.backoff_until) + pool.backoff > BACKOFF_RESET {
                BACKOFF_MIN
            } else {
                (pool.backoff * 2).clamp(BACKOFF_MIN, BACKOFF_MAX)
            };
            pool.backoff_until = self.now.plus(pool.backoff);
        }
        self.delete_machine(name);
    }

    pub(in super::super) fn remove_node(&mut self, name: &Str) {
        self.count_extra_nodes();
        let pods = self.pods_on(name);
        let Some(host) = self.hosts.remove(name) else { return };
        self.api.storage.remove_node(name);

        let key = PodKey::new("", name.clone());
        self.publish(Change::<api::Node>::Delete { key: key.clone(), uid: Str::default() }.into());
        self.publish(Change::<api::CsiNode>::Delete { key, uid: Str::default() }.into());
        self.delete_machine(name);

        for pod in pods {
            if let Some(&replica) = self.owners.get(&pod.uid)
                && self.is_daemon(&pod)
            {
                self.slots[replica].is_wanted = false;
                self.recount(replica);
            }
            self.remove_pod(&pod);
        }
        // A volume that no other machine could reach is gone with this one.
        let other = new_node_like(&host.node, format!("{name}-other").into());
        for (index, replica) in self.script.replicas.iter().enumerate() {
            let reach = self.reach_of(&replica.pod);
            if reach.includes(&host.node) && !reach.includes(&other) {
                self.lose_disk(index);
            }
        }
    }

    /// Counts the time of the nodes beyond the first size of the cluster, up to now.
    pub(in super::super) fn count_extra_nodes(&mut self) {
        let since = std::mem::replace(&mut self.autoscaler.counted_until, self.now);
        let extra = self.hosts.len().saturating_sub(self.script.cluster.nodes.len());
        self.counts.extra_nodes += self.now.since(since) * u32::try_from(extra).unwrap_or(0);
    }

    /// Orders a machine, and returns the name of its node.
    pub(super) fn order_machine(&mut self, pool: usize) -> Str {
        let pool = &mut self.autoscaler.pools[pool];
        let name = pool.order();
        pool.pass_roles();
        let start = pool.node_start.unwrap_or(self.times.node_start);
        if self.available_template(&name).is_none() {
            self.after(FAILURE, Timer::StartFailed(name.clone()));
        } else if start > START_MAX {
            self.after(START_MAX, Timer::StartFailed(name.clone()));
        } else {
            self.after(start, Timer::NodeStarted(name.clone()));
        }
        self.publish_pools();
        name
    }

    fn delete_machine(&mut self, name: &Str) {
        for pool in &mut self.autoscaler.pools {
            pool.machines.remove(name);
            pool.pass_roles();
        }
        self.publish_pools();
        self.alert_autoscaler();
    }

    /// The template of a machine, unless the provider cannot start it.
    fn available_template(&self, name: &Str) -> Option<&api::Node> {
        let pool = &self.autoscaler.pools[self.autoscaler.pool_of(name)?];
        let template = pool.templates.get(pool.machines.get(name)?.template)?;
        let has_power = self.has_power(&new_node_like(template, name.clone()));
        (has_power && !pool.is_sold_out).then_some(template)
    }
}

/// The ConfigMap of Cluster Autoscaler. Its status is YAML, which includes JSON.
fn status_object(groups: &[GroupStatus]) -> Option<api::CustomResource> {
    let groups = groups.iter().map(|GroupStatus { name, min, max, target, ready }| {
        json!({"name": name, "health": {
            "minSize": min, "maxSize": max, "cloudProviderTarget": target,
            "nodeCounts": {"registered": {"ready": ready}},
        }})
    });
    let status = json!({"nodeGroups": groups.collect::<Vec<_>>()}).to_string();
    let metadata = json!({"namespace": STATUS_NAMESPACE, "name": STATUS_NAME});
    api::from_value(&json!({"metadata": metadata, "data": {"status": status}})).ok()
}
