//! Checks whether an autoscaler's node pool can add a node that accepts a pod.

use super::eligibility::has_untolerated_taint;
use crate::api::node_pool::{NODES, NodePool, POOL_LABEL, has_label, is_zone_label};
use crate::model::{CPU, Labels, MEMORY, NodeSelectorRequirement, Str, Taint};
use crate::snapshot::{PodInfo, View};

/// A node label is assumed to be set by Kubernetes, Karpenter or a cloud provider if the prefix of
/// its key contains one of these words.
const KNOWN_DOMAINS: [&str; 5] = ["kubernetes", "k8s", "karpenter", "amazonaws", "google"];
/// Labels with these prefixes are set by administrators, even if they match `KNOWN_DOMAINS`.
const CUSTOM_DOMAINS: [&str; 2] = ["node-role.", "node-restriction."];
/// The most values that are tried for one label.
const VALUES_MAX: usize = 256;

/// A node that a pool could add.
pub(super) struct NewNode<'a> {
    pub pool_name: &'a Str,
    pub pool: &'a NodePool,
    pub zone: &'a Str,
    /// The labels of an existing node that accepts the pod. The new node is assumed to have these
    /// labels, except where the pool specifies its own.
    pub model: &'a Labels,
}

impl NewNode<'_> {
    pub(super) fn takes(&self, pod: &PodInfo, view: &View<'_>) -> bool {
        self.is_zone_allowed() && self.takes_in_any_zone(pod, view)
    }

    /// Whether the pool may be able to add a node in `self.zone` that accepts the pod. Unlike
    /// `takes`, this assumes that a pool that names no zone is in `self.zone`, unless the pool
    /// belongs to Karpenter.
    pub(super) fn may_take(&self, pod: &PodInfo, view: &View<'_>) -> bool {
        let is_unnamed = !self.pool.is_of_karpenter && self.pool.zones.is_empty();
        (is_unnamed || self.is_zone_allowed()) && self.takes_in_any_zone(pod, view)
    }

    fn takes_in_any_zone(&self, pod: &PodInfo, view: &View<'_>) -> bool {
        let lasting: Vec<Taint> =
            self.pool.taints.iter().filter(|taint| !taint.is_passing()).cloned().collect();
        !has_untolerated_taint(&lasting, &pod.spec)
            && (self.has_headroom_for(pod) || self.is_launching(view))
            && self.is_large_enough_for(pod)
            && self.matches_selectors_of(pod)
    }

    fn is_zone_allowed(&self) -> bool {
        let mut rules = self.pool.requirements.iter().filter(|rule| is_zone_label(&rule.key));
        (self.pool.is_of_karpenter || self.pool.zones.contains(self.zone))
            && rules.all(|rule| holds(rule, Some(self.zone)))
    }

    /// Whether the pool's limits allow another node for the pod. Every node uses some CPU and
    /// memory of the limits, even if the pod requests none.
    fn has_headroom_for(&self, pod: &PodInfo) -> bool {
        self.pool.headroom.iter().all(|(name, left)| {
            let request = pod.template.requests.get(name);
            let left = if name == CPU { left.milli_value() } else { left.value() };
            let least = i64::from([CPU, MEMORY, NODES].contains(&name.as_str()));
            left >= request.max(least)
        })
    }

    /// Whether the pool has launched a node that has not registered yet. That node may have used up
    /// the pool's limits, and may be the one that the pod waits for.
    fn is_launching(&self, view: &View<'_>) -> bool {
        let names = std::slice::from_ref(self.pool_name);
        self.pool.launched > view.nodes_labelled(&POOL_LABEL.into(), names).len()
    }

    /// Whether the pool allows a machine that is larger than the pod's requests. Karpenter's
    /// providers label machines with their CPUs and MiB of memory. An equal size is not enough,
    /// because the system reserves some of both.
    fn is_large_enough_for(&self, pod: &PodInfo) -> bool {
        let requests = &pod.template.requests;
        self.pool.requirements.iter().all(|rule| {
            let request = match rule.key.rsplit('/').next() {
                Some("instance-cpu" | "sku-cpu") => requests.milli_cpu / 1000,
                Some("instance-memory" | "sku-memory") => requests.memory >> 20,
                _ => return true,
            };
            let larger = has_label(rule.key.clone(), request.to_string().into());
            self.offers(&rule.key, &[&NodeSelectorRequirement { operator: "Gt".into(), ..larger }])
        })
    }

    fn matches_selectors_of(&self, pod: &PodInfo) -> bool {
        let selector = pod.spec.node_selector.iter();
        let selector: Vec<_> =
            selector.map(|(key, value)| has_label(key.clone(), value.clone())).collect();
        let matches = |term: &[NodeSelectorRequirement]| {
            let mut rules: Vec<_> = selector.iter().chain(term).collect();
            rules.sort_by_key(|rule| &rule.key);
            let mut labels = rules.chunk_by(|rule, next| rule.key == next.key);
            labels.all(|rules| self.offers(&rules[0].key, rules))
        };

        let affinity = pod.spec.affinity.as_ref();
        match affinity.and_then(|affinity| affinity.node_affinity.as_ref()?.required.as_ref()) {
            Some(required) => {
                required.node_selector_terms.iter().any(|term| matches(&term.match_expressions))
            }
            None => matches(&[]),
        }
    }

    /// Whether a new node can satisfy both the pool's rules and the `wanted` rules for the label
    /// `key`, either with some value or by not having the label.
    fn offers(&self, key: &Str, wanted: &[&NodeSelectorRequirement]) -> bool {
        let own = self.pool.requirements.iter().filter(|rule| rule.key == *key);
        let rules = own.clone().chain(wanted.iter().copied());
        let allows = |value: Option<&Str>| rules.clone().all(|rule| holds(rule, value));

        if is_zone_label(key) {
            return allows(Some(self.zone));
        }
        if own.count() == 0 && !(self.pool.is_of_karpenter && is_well_known(key)) {
            return allows(if self.pool.is_of_karpenter { None } else { self.model.get(key) });
        }

        // The result of a rule changes only at or next to a value that the rule names, so it is
        // enough to try these values.
        let mut named = rules.clone().flat_map(|rule| &rule.values).take(VALUES_MAX);
        let numbers = named.clone().filter_map(|value| value.parse::<i64>().ok());
        let mut beside = numbers.flat_map(|at| [at.saturating_sub(1), at.saturating_add(1)]);
        allows(None)
            || allows(Some(&"any".into()))
            || named.any(|value| allows(Some(value)))
            || beside.any(|number| allows(Some(&number.to_string().into())))
    }
}

fn is_well_known(key: &str) -> bool {
    key.split_once('/').is_some_and(|(domain, _)| {
        domain.split('.').any(|part| KNOWN_DOMAINS.contains(&part))
            && !CUSTOM_DOMAINS.iter().any(|custom| domain.contains(custom))
    })
}

/// Whether a label value satisfies `rule`. Karpenter supports the operators of node selectors, and
/// also `Gte` and `Lte`.
fn holds(rule: &NodeSelectorRequirement, value: Option<&Str>) -> bool {
    let number = |text: &Str| text.parse::<i64>().ok();
    let order = || Some(number(value?)?.cmp(&number(rule.values.first()?)?));
    match rule.operator.as_str() {
        "In" => value.is_some_and(|value| rule.values.contains(value)),
        "NotIn" => value.is_none_or(|value| !rule.values.contains(value)),
        "Exists" => value.is_some(),
        "DoesNotExist" => value.is_none(),
        "Gt" => order().is_some_and(|order| order.is_gt()),
        "Gte" => order().is_some_and(|order| order.is_ge()),
        "Lt" => order().is_some_and(|order| order.is_lt()),
        "Lte" => order().is_some_and(|order| order.is_le()),
        _ => false,
    }
}
