//! The constraints and the policy that strategies add in a timeline.
//!
//! Here databases are scaled and zones disappear, so the loose constraints of `sim::spread` would
//! not keep them safe. Each level gets a skew of 1 instead, and a minimum number of domains.

use std::collections::BTreeMap;

use super::script::Script;
use crate::api::{self, ClusterPlacementPolicy, TopologySpreadConstraint};
use crate::groups::Membership;
use crate::model::{LabelSelector, Str};
use crate::placement::HOST;
use crate::sim::spread::{DOMAINS_MIN, requiring};
use crate::sim::strategy::Strategy;

/// Labels that differ between the members of a StatefulSet, now or after its next update.
const LABELS_OF_ONE_POD: [&str; 4] = [
    "apps.kubernetes.io/pod-index",
    "statefulset.kubernetes.io/pod-name",
    "controller-revision-hash",
    "pod-template-hash",
];

impl Strategy {
    /// The defaults of the cluster with the chart's `requiredLevel`: the widest level at which a
    /// majority can survive. None if the strategy requires no level.
    pub(super) fn required_defaults(
        self,
        existing: Option<&ClusterPlacementPolicy>,
        script: &Script,
    ) -> Option<ClusterPlacementPolicy> {
        if !self.requires_level() {
            return None;
        }
        let key = script.levels.iter().find(|level| script.domains(level).len() >= DOMAINS_MIN);
        Some(requiring(existing, key.cloned().unwrap_or_else(|| HOST.into())))
    }

    /// Spreads a member over all levels. A soft constraint never replaces one that the pod
    /// has; a hard one does.
    pub(super) fn constrain(self, pod: &mut api::Pod, membership: &Membership, script: &Script) {
        if !self.adds_constraints() {
            return;
        }
        let is_hard = self.is_strict();
        let match_labels = shared_labels(membership, script);
        if match_labels.is_empty() {
            return;
        }

        let selector = LabelSelector { match_labels, ..LabelSelector::default() };
        let constraints = &mut pod.spec.topology_spread_constraints;
        for level in script.levels.iter().map(Str::as_str) {
            let domains = script.domains(level).len();
            let is_set = constraints.iter().any(|other| *other.topology_key == *level);
            if domains < 2 || (is_set && !is_hard) {
                continue;
            }

            let min_domains = i32::try_from(domains.min(DOMAINS_MIN)).ok();
            let action = if is_hard { "DoNotSchedule" } else { "ScheduleAnyway" };
            constraints.retain(|other| *other.topology_key != *level);
            constraints.push(TopologySpreadConstraint {
                max_skew: 1,
                topology_key: level.into(),
                when_unsatisfiable: action.into(),
                label_selector: Some(selector.clone()),
                min_domains: min_domains.filter(|_| is_hard && level != HOST),
                ..TopologySpreadConstraint::default()
            });
        }
    }
}

/// The labels that all members of a database have and keep.
fn shared_labels(membership: &Membership, script: &Script) -> BTreeMap<Str, Str> {
    let members = script.groups.get(&membership.key).map_or(&[][..], Vec::as_slice);
    let labels_of = |member: &usize| &script.replicas[*member].pod.metadata.labels;
    let role = membership.definition.role.as_ref().map(|role| &role.key);

    let labels = members.first().into_iter().flat_map(|first| labels_of(first).iter());
    labels
        .filter(|(key, _)| Some(*key) != role && !LABELS_OF_ONE_POD.contains(&key.as_str()))
        .filter(|(key, value)| members.iter().all(|other| labels_of(other).get(key) == Some(value)))
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}
