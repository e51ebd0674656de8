//! What repair reads during one turn.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::RepairSettings;
use super::deletions::Deletions;
use super::limits::History;
use super::specs::Specs;
use crate::cache::Cache;
use crate::framework::Framework;
use crate::model::{Instant, Str};
use crate::placement::{FailureDomains, GroupStanding};
use crate::planted::{Bug, planted};
use crate::safety::Exposure;
use crate::scheduler::holds::Holds;
use crate::scheduler::patience::Patience;
use crate::snapshot::{PodInfo, View};

pub(super) struct Context<'a> {
    pub cache: &'a Cache,
    pub frameworks: &'a BTreeMap<Str, Arc<Framework>>,
    pub patience: &'a Patience,
    pub holds: &'a Holds,
    pub domains: Arc<FailureDomains>,
    /// The uids of the pods that moves or preemption are evicting.
    pub away: BTreeSet<Str>,
    pub settings: &'a RepairSettings,
    pub specs: &'a Specs,
    pub deletions: &'a Deletions,
    pub history: &'a History,
    pub now: Instant,
}

impl<'a> Context<'a> {
    pub(super) fn view(&self) -> View<'a> {
        self.cache.snapshot.view()
    }

    pub(super) fn framework_of(&self, pod: &PodInfo) -> Option<&'a Framework> {
        self.frameworks.get(&pod.template.scheduler_name).map(AsRef::as_ref)
    }

    /// The name of a member's database.
    pub(super) fn database_of(&self, pod: &PodInfo) -> Option<Str> {
        let memberships = self.view().memberships(pod);
        memberships.into_iter().find(|membership| membership.voter).map(|one| one.key.cluster)
    }

    /// The name of a pod's node; empty if it has none.
    pub(super) fn node_of(&self, pod: &PodInfo) -> Str {
        let snapshot = &self.cache.snapshot;
        let node = snapshot.node_of(&pod.uid);
        node.map(|node| snapshot.nodes().name(node).clone()).unwrap_or_default()
    }

    /// Whether the failure of one domain would stop a group that can lose a member.
    pub(super) fn is_exposed(&self, group: &GroupStanding<'_>) -> bool {
        group.is_tolerant() && Exposure::of(group, &self.domains) != Exposure::default()
    }

    /// Whether a pod is being deleted, and its room can be counted on.
    pub(super) fn is_leaving(&self, pod: &PodInfo) -> bool {
        pod.terminating && !self.deletions.is_stuck(&pod.key, self.now)
    }

    /// Whether a pod belongs to no database, and may make room for one of this priority.
    pub(super) fn is_displaceable(&self, pod: &PodInfo, priority: i32) -> bool {
        (self.specs.is_displaceable(pod, priority) || planted(Bug::DisplaceAnyPod))
            && self.cache.snapshot.groups().of_known(&pod.uid).is_empty()
    }
}
