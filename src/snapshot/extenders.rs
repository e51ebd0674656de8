//! Which pods need a scheduler extender, and what the extenders have last said about each.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;
use serde::{Deserialize, Serialize};

use super::{NodeSet, PodInfo, View};
use crate::config::extenders::ignored_resources;
use crate::config::{EffectiveConfiguration, Extender};
use crate::model::{Instant, Str};

#[derive(Clone, Debug, Default)]
pub(crate) struct Extenders {
    pub configured: Vec<Extender>,
    /// The `schedulerName`s of the profiles that call the extenders.
    profiles: BTreeSet<Str>,
    /// The latest answer for each pending pod, by its uid. Only the leader has answers.
    pub answers: FxHashMap<Str, ExtenderAnswer>,
    /// The uid of the pod that is being scheduled right now. This pod may use only the nodes that
    /// the extenders have accepted. Any other pending pod may use every node that they have not
    /// refused, so that it keeps room that is held for it on a node about which they were not
    /// asked.
    pub deciding: Option<Str>,
}

/// The combined answer of all extenders that were asked about one pod.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ExtenderAnswer {
    /// The nodes that all extenders have accepted, each with its weighted score.
    pub(crate) accepted: BTreeMap<Str, i64>,
    /// The nodes that an extender has refused, grouped by the reason.
    pub(crate) refused: BTreeMap<Str, Vec<Str>>,
    /// The errors of extenders that were skipped. These errors do not keep the pod pending.
    pub(crate) skipped: Vec<Str>,
    /// When the scheduler got the answer.
    #[serde(skip)]
    pub(crate) received: Instant,
}

impl Extenders {
    pub(crate) fn of(configuration: &EffectiveConfiguration) -> Self {
        let profiles = configuration.profiles.iter().map(|profile| profile.scheduler_name.clone());
        Self {
            configured: configuration.extenders().to_vec(),
            profiles: profiles.collect(),
            ..Self::default()
        }
    }

    /// Returns the indexes in `configured` of the extenders to call for a pod, in the order of the
    /// calls. Ignorable extenders come last.
    pub(crate) fn needed_by(&self, pod: &PodInfo) -> Vec<usize> {
        let is_needed = |index: &usize| {
            let extender = &self.configured[*index];
            let managed = &extender.managed_resources;
            extender.has_verb()
                && self.profiles.contains(&pod.template.scheduler_name)
                && (managed.is_empty() || managed.iter().any(|resource| names(pod, &resource.name)))
        };
        let mut needed: Vec<usize> = (0..self.configured.len()).filter(is_needed).collect();
        needed.sort_by_key(|index| self.configured[*index].ignorable);
        needed
    }

    /// Whether scheduling the pod again would involve an extender. A command that has no scheduler
    /// configuration learns this from an annotation that the daemon has put on the pod.
    pub(crate) fn have_a_say(&self, pod: &PodInfo) -> bool {
        pod.template.mobility.needs_extender || !self.needed_by(pod).is_empty()
    }

    pub(crate) fn grant(&self, resource: &str) -> bool {
        ignored_resources(&self.configured).any(|name| name == resource)
    }
}

/// Whether the requests or limits of a pod name a resource. For a bound pod, only the total
/// requests are known.
fn names(pod: &PodInfo, resource: &str) -> bool {
    let containers = pod.spec.containers.iter().chain(&pod.spec.init_containers);
    let mut lists = containers
        .flat_map(|container| [&container.resources.requests, &container.resources.limits]);
    pod.template.requests.get(resource) > 0 || lists.any(|list| list.contains_key(resource))
}

impl<'a> View<'a> {
    pub(crate) fn extender_answer(&self, pod: &PodInfo) -> Option<&'a ExtenderAnswer> {
        self.snapshot().extenders.answers.get(&pod.uid)
    }

    pub(crate) fn refused_by_extenders(&self, pod: &PodInfo) -> NodeSet {
        let answer = self.extender_answer(pod).into_iter();
        self.nodes_named(answer.flat_map(|answer| answer.refused.values().flatten()))
    }

    /// Returns the nodes with these names, except those that no longer exist.
    pub(crate) fn nodes_named<'n>(&self, names: impl IntoIterator<Item = &'n Str>) -> NodeSet {
        let found = names.into_iter().filter_map(|name| self.nodes().find(name));
        found.filter(|node| self.nodes().present().contains(*node)).collect()
    }
}
