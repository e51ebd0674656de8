//! The pools of an autoscaler, and the objects that show them in the cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use crate::api::node_pool::POOL_LABEL;
use crate::api::{self, CustomResource};
use crate::model::{Instant, Str};
use crate::sim::new_node::new_node_like;
use crate::sim::timeline::file::AutoscalerSettings;

#[derive(Default)]
pub(super) struct Pool {
    pub name: Str,
    /// What its new nodes are copies of. A pool that spans zones has one for each zone.
    pub templates: Vec<api::Node>,
    /// What the autoscaler expects of a new node while the pool has none to look at.
    pub description: Option<api::Node>,
    pub min: usize,
    pub max: usize,
    /// Replaces `times.nodeStart`.
    pub node_start: Option<Duration>,
    /// The provider has no machines of this kind.
    pub is_sold_out: bool,
    /// Its MachineDeployment or NodePool without the sizes, if the cluster shows one.
    pub manifest: Option<Value>,
    /// The target size and the ready nodes that this object shows.
    pub shown: Option<[usize; 2]>,
    /// By the name of the node, also while it starts.
    pub machines: BTreeMap<Str, Machine>,
    /// The names of its first nodes.
    pub first: Vec<Str>,
    /// How many machines have been ordered in all.
    pub orders: usize,
    /// It does not grow before this time, because a machine has failed.
    pub backoff_until: Instant,
    pub backoff: Duration,
}

pub(super) struct Machine {
    pub template: usize,
    /// The first node whose drains and outages it gets. The script knows no other nodes.
    pub role: Option<Str>,
}

impl Pool {
    pub(crate) fn all(settings: &AutoscalerSettings, nodes: &[api::Node]) -> Vec<Self> {
        let mut pools: BTreeMap<_, Self> = BTreeMap::new();
        for node in nodes {
            let name = &node.metadata.name;
            let template = new_node_like(node, name.clone());
            let labels = settings.pool_labels.iter();
            let labels: Vec<_> = labels.map(|key| node.metadata.labels.get(key)).collect();
            let pool = pools.entry((labels, template.spec.taints.clone()));
            pool.or_insert_with(|| Self::new(name.clone(), vec![template])).add_first(name, 0);
        }

        for pool in pools.values_mut() {
            let usual = if settings.consolidates { 0 } else { pool.first.len() };
            pool.min = settings.min_nodes.map_or(usual, |nodes| nodes as usize);
            pool.max = pool.first.len() + settings.extra_nodes as usize;
        }
        pools.into_values().collect()
    }

    pub(crate) fn new(name: Str, templates: Vec<api::Node>) -> Self {
        Self { name, description: templates.first().cloned(), templates, ..Self::default() }
    }

    pub(crate) fn add_first(&mut self, node: &Str, template: usize) {
        self.first.push(node.clone());
        self.machines.insert(node.clone(), Machine { template, role: Some(node.clone()) });
    }

    /// Adds a machine in the zone that has the fewest, and returns its name.
    pub(crate) fn order(&mut self) -> Str {
        let machines = || self.machines.values();
        let copies = |index: &usize| machines().filter(|other| other.template == *index).count();
        let template = (0..self.templates.len()).min_by_key(copies).unwrap_or(0);
        let name = Str::from(format!("{}-added-{}", self.name, self.orders));
        self.orders += 1;
        self.machines.insert(name.clone(), Machine { template, role: None });
        name
    }

    /// Gives the roles of removed nodes to machines that have none.
    pub(crate) fn pass_roles(&mut self) {
        let mut vacant = self.first.clone();
        vacant.retain(|first| self.node_for(first).is_none());
        for machine in self.machines.values_mut().filter(|machine| machine.role.is_none()) {
            machine.role = vacant.pop();
        }
    }

    pub(crate) fn node_for(&self, role: &Str) -> Option<&Str> {
        let mut machines = self.machines.iter();
        machines.find(|(_, machine)| machine.role.as_ref() == Some(role)).map(|(name, _)| name)
    }

    /// Makes it a NodePool of Karpenter, unless its nodes name one already.
    pub(crate) fn hand_to_karpenter(&mut self) {
        let Some(template) = self.templates.first() else { return };
        let api::ObjectMeta { name, labels, .. } = &template.metadata;
        if labels.contains_key(POOL_LABEL) {
            return;
        }
        // A label with the name of the template would get the name of each new node.
        self.name = format!("{}-pool", self.name).into();
        let requirements: Vec<Value> = labels
            .iter()
            .filter(|(_, value)| *value != name)
            .map(|(key, value)| json!({"key": key, "operator": "In", "values": [value]}))
            .collect();
        let node = json!({"requirements": requirements, "taints": template.spec.taints});
        self.manifest = Some(json!({
            "apiVersion": "karpenter.sh/v1",
            "kind": "NodePool",
            "metadata": {"name": self.name},
            "spec": {"limits": {"nodes": self.max.to_string()}, "template": {"spec": node}},
        }));
        self.templates.iter_mut().for_each(|template| name_pool(template, &self.name));
        self.description = self.templates.first().cloned();
    }

    /// Its object, if that has to change.
    pub(crate) fn next_object(&mut self, target: usize, ready: usize) -> Option<CustomResource> {
        let manifest = self.manifest.as_ref()?;
        if self.shown.replace([target, ready]) == Some([target, ready]) {
            return None;
        }
        let mut object = manifest.clone();
        if object["kind"] == "NodePool" {
            object["status"] = json!({"resources": {"nodes": target.to_string()}});
        } else {
            object["spec"]["replicas"] = json!(target);
            object["status"] =
                json!({"replicas": target, "readyReplicas": ready, "availableReplicas": ready});
        }
        api::from_value(&object).ok()
    }
}

/// Gives a node Karpenter's label, unless it has one.
pub(super) fn name_pool(node: &mut api::Node, pool: &Str) {
    let labels = node.metadata.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
    let mut labels: BTreeMap<Str, Str> = labels.collect();
    labels.entry(POOL_LABEL.into()).or_insert_with(|| pool.clone());
    node.metadata.labels = labels.into();
}
