//! Builds the plugins of a scheduler profile, and calls them at each extension point. The loops for
//! filters and scores are in `filtering.rs` and `scoring.rs`.
//!
//! If a plugin's panic ended the process, one odd pod would crash the scheduler after each restart.
//! So `contained` turns a panic into an error for that pod alone. If a plugin panics when asked
//! whether an event helps, the answer is yes: a needless attempt is better than a forgotten pod.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;

use super::advice::{BlockedPod, Proposal};
use super::attempt::{CycleError, contained};
use super::extenders::ExtenderFilter;
use super::plugin::{
    BindPlugin, Binding, PreBindPlugin, PreEnqueuePlugin, Progress, QueueSortPlugin, ReservePlugin,
    SetPlugin, Subject,
};
use super::post_filter::{PostFilterPlugin, VictimPlugin};
use super::registry::{ArgsError, Instance, Registry};
use super::status::Status;
use super::{ClusterEvent, Hint, builtin};
use crate::config::{Base, EffectiveProfile, FieldPath, decode};
use crate::model::{Instant, Str};
use crate::placement::Topology;
use crate::snapshot::{ClaimDecision, NodeIndex, PodInfo, Snapshot, View};

/// The plugins of one scheduler profile, by extension point and in the order in which they run.
pub struct Framework {
    pub scheduler_name: Str,
    pub(super) pre_enqueue: Vec<(Str, Arc<dyn PreEnqueuePlugin>)>,
    queue_sort: Arc<dyn QueueSortPlugin>,
    pub(super) filters: Vec<(Str, Arc<dyn SetPlugin>)>,
    pub(super) post_filter: Option<(Str, Arc<dyn PostFilterPlugin>)>,
    pub(super) victims: Vec<(Str, Arc<dyn VictimPlugin>)>,
    pub(super) scores: Vec<WeightedScore>,
    reserve: Vec<(Str, Arc<dyn ReservePlugin>)>,
    pre_bind: Vec<(Str, Arc<dyn PreBindPlugin>)>,
    bind: (Str, Arc<dyn BindPlugin>),
}

/// A score plugin of a profile.
pub(super) struct WeightedScore {
    pub name: Str,
    pub plugin: Arc<dyn SetPlugin>,
    pub weight: i64,
    /// Whether the configuration gives it more than its default weight.
    pub is_raised: bool,
}

/// Why a profile is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ProfileError {
    #[error("the configuration has no profile")]
    None,
    #[error("profile {profile}: {plugin} does not implement the extension point {point}")]
    NoSuchPlugin { profile: Str, plugin: Str, point: &'static str },
    #[error("profile {profile}: pluginConfig of {plugin}")]
    Args { profile: Str, plugin: Str, source: ArgsError },
    #[error("{0}")]
    Infrastructure(String),
}

/// Decodes the field `infrastructure` of a configuration, or of the arguments of a plugin.
pub(crate) fn declared_topology(declared: &Value) -> Result<Topology, String> {
    let path = FieldPath::root().field("infrastructure");
    let declaration = decode(declared, &path).map_err(|error| error.to_string())?;
    Topology::new(&declaration).map_err(|error| format!("{path}.{error}"))
}

impl Framework {
    /// Whether a plugin filters or scores in this profile.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn has_plugin(&self, name: &str) -> bool {
        self.filters.iter().any(|(filter, _)| filter == name)
            || self.scores.iter().any(|score| score.name == name)
    }

    /// What the filter plugin of this name checks, such as taints or volumes.
    pub(crate) fn subject(&self, plugin: &Str) -> Subject {
        let mut filters = self.filters.iter();
        filters.find(|(name, _)| name == plugin).map_or(Subject::Other, |(_, one)| one.subject())
    }

    /// The name of the first filter plugin that checks this subject.
    pub(crate) fn plugin_about(&self, subject: Subject) -> Option<&Str> {
        self.filters.iter().find(|(_, one)| one.subject() == subject).map(|(name, _)| name)
    }

    /// The advice of this plugin for a pod that it keeps pending, with the steps that carry it
    /// out. Changes that would not help are left out.
    pub(crate) fn proposals(&self, plugin: &Str, blocked: &BlockedPod<'_>) -> Vec<Proposal> {
        let filters = self.filters.iter().filter(|(name, _)| name == plugin);
        let filters = filters.map(|(name, one)| contained(name, || one.proposals(blocked)));
        let gates = self.pre_enqueue.iter().filter(|(name, _)| name == plugin);
        let gates = gates.map(|(name, one)| contained(name, || one.proposals(blocked)));
        filters
            .chain(gates)
            .flat_map(Result::unwrap_or_default)
            .chain(builtin::advice(plugin, blocked).map(Proposal::from))
            .filter(|proposal| proposal.advice.nodes > 0)
            .collect()
    }

    pub fn new(profile: &EffectiveProfile, registry: &Registry) -> Result<Self, ProfileError> {
        // Otherwise the error would name the first plugin that has a copy.
        if let Some(declared) = &profile.infrastructure {
            declared_topology(declared).map_err(ProfileError::Infrastructure)?;
        }
        let mut plugins = PluginInstances { profile, registry, built: BTreeMap::new() };
        let mut framework = Self {
            scheduler_name: profile.scheduler_name.clone(),
            pre_enqueue: Vec::new(),
            queue_sort: Arc::new(ContainedSort {
                plugin: plugins.at("queueSort", &profile.queue_sort, |built| built.queue_sort)?,
                name: profile.queue_sort.clone(),
            }),
            filters: Vec::new(),
            post_filter: None,
            victims: Vec::new(),
            scores: Vec::new(),
            reserve: Vec::new(),
            pre_bind: Vec::new(),
            bind: match profile.bind.first() {
                Some(name) => (name.clone(), plugins.at("bind", name, |built| built.bind)?),
                None => return Err(plugins.no_such("bind", &"".into())),
            },
        };
        for name in &profile.pre_enqueue {
            let plugin = plugins.at("preEnqueue", name, |built| built.pre_enqueue)?;
            framework.pre_enqueue.push((name.clone(), plugin));
        }
        for name in &profile.filter {
            let plugin = plugins.at("filter", name, |built| built.set)?;
            framework.filters.push((name.clone(), plugin));
        }
        // Extenders filter after kube-scheduler's plugins, but before the database plugins. Those
        // keep the safest of the remaining nodes, so they must see what the extenders leave.
        if !profile.extenders.is_empty() {
            let is_upstream =
                |name: &&Str| registry.find(name).is_some_and(|plugin| plugin.base == Base::Parity);
            let position = profile.filter.iter().take_while(is_upstream).count();
            framework
                .filters
                .insert(position, (builtin::EXTENDERS.into(), Arc::new(ExtenderFilter)));
        }
        for name in &profile.post_filter {
            let built = plugins.at("postFilter", name, Some)?;
            let at_point = built.post_filter.map(|plugin| (name.clone(), plugin));
            framework.post_filter = framework.post_filter.or(at_point);
            framework.victims.extend(built.victims.map(|plugin| (name.clone(), plugin)));
        }
        for (name, weight) in &profile.score {
            let plugin = plugins.at("score", name, |built| built.set)?;
            let is_raised = registry.find(name).is_some_and(|own| *weight > i64::from(own.weight));
            let name = name.clone();
            framework.scores.push(WeightedScore { name, plugin, weight: *weight, is_raised });
        }
        for name in &profile.reserve {
            let plugin = plugins.at("reserve", name, |built| built.reserve)?;
            framework.reserve.push((name.clone(), plugin));
        }
        for name in &profile.pre_bind {
            let plugin = plugins.at("preBind", name, |built| built.pre_bind)?;
            framework.pre_bind.push((name.clone(), plugin));
        }
        Ok(framework)
    }

    /// The plugin that keeps the pod out of the queue, if any.
    pub(crate) fn pre_enqueue(&self, pod: &PodInfo) -> Option<(Str, Status)> {
        self.pre_enqueue.iter().find_map(|(name, plugin)| {
            let status = contained(name, || plugin.pre_enqueue(pod)).unwrap_or_else(Status::from);
            (!status.is_success()).then(|| (name.clone(), status))
        })
    }

    pub(crate) fn queue_sort(&self) -> &Arc<dyn QueueSortPlugin> {
        &self.queue_sort
    }

    /// What to do for the claims of a pod that goes to this node. The node has passed the filters
    /// for this view.
    pub(crate) fn reserve(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
    ) -> Result<Vec<ClaimDecision>, CycleError> {
        let mut decisions = Vec::new();
        for (name, plugin) in &self.reserve {
            let reserved = contained(name, || plugin.reserve(pod, view, node))?;
            decisions.extend(reserved.map_err(|status| CycleError::of_status(name, &status))?);
        }
        Ok(decisions)
    }

    /// The progress of preparing a binding. The first plugin that is not done decides the next
    /// step.
    pub(crate) fn pre_bind(
        &self,
        pod: &PodInfo,
        node: &Str,
        decisions: &[ClaimDecision],
        snapshot: &Snapshot,
        waited: Duration,
    ) -> Progress {
        for (name, plugin) in &self.pre_bind {
            let ask = || plugin.pre_bind(pod, node, decisions, snapshot, waited);
            match contained(name, ask) {
                Ok(Progress::Done) => {}
                Ok(progress) => return progress,
                Err(error) => return Progress::Fail(Status::from(error)),
            }
        }
        Progress::Done
    }

    /// The name of the plugin that binds pods.
    pub(crate) fn bind_plugin(&self) -> &str {
        &self.bind.0
    }

    /// The content of the binding of the pod to the node.
    pub(crate) fn binding(&self, pod: &PodInfo, node: &Str) -> Result<Binding, CycleError> {
        let (name, plugin) = &self.bind;
        contained(name, || plugin.binding(pod, node))
    }

    /// Whether an event may help any of the pods that these plugins have rejected.
    pub(crate) fn may_help(&self, rejectors: &BTreeSet<Str>, event: &ClusterEvent<'_>) -> bool {
        let mut rejecting = self.filters.iter().filter(|(name, _)| rejectors.contains(name));
        rejectors.is_empty()
            || self.helps_preemption(rejectors, event)
            || rejectors.iter().any(|name| builtin::hint(name, event) == Some(Hint::Queue))
            || rejecting
                .any(|(name, plugin)| contained(name, || plugin.may_help(event)).unwrap_or(true))
    }

    /// Whether a plugin that has protected victims from preemption may allow it after this event.
    fn helps_preemption(&self, rejectors: &BTreeSet<Str>, event: &ClusterEvent<'_>) -> bool {
        let mut protecting = self.victims.iter().filter(|(name, _)| rejectors.contains(name));
        protecting.any(|(name, one)| {
            contained(name, || one.hint(event)).unwrap_or(Hint::Queue) == Hint::Queue
        })
    }

    /// Whether an event may help a pod that these plugins have rejected.
    pub(crate) fn hint(
        &self,
        rejectors: &BTreeSet<Str>,
        pod: &PodInfo,
        event: &ClusterEvent<'_>,
    ) -> Hint {
        if rejectors.is_empty() {
            // No plugin rejected the pod, as in a cluster without nodes, so any event may help.
            return Hint::Queue;
        }
        if self.helps_preemption(rejectors, event)
            || rejectors.iter().any(|name| builtin::hint(name, event) == Some(Hint::Queue))
        {
            return Hint::Queue;
        }
        let rejecting = self.filters.iter().filter(|(name, _)| rejectors.contains(name));
        let mut hints = rejecting.map(|(name, plugin)| {
            contained(name, || plugin.hint(pod, event)).unwrap_or(Hint::Queue)
        });
        Hint::queue_if(hints.any(|hint| hint == Hint::Queue))
    }
}

/// If a queueSort plugin panics, the pod comes last.
struct ContainedSort {
    name: Str,
    plugin: Arc<dyn QueueSortPlugin>,
}

impl QueueSortPlugin for ContainedSort {
    fn key(&self, pod: &PodInfo, since: Instant) -> (i64, u64) {
        contained(&self.name, || self.plugin.key(pod, since)).unwrap_or((i64::MAX, u64::MAX))
    }
}

/// The plugins of a profile. Each one is created once.
struct PluginInstances<'a> {
    profile: &'a EffectiveProfile,
    registry: &'a Registry,
    built: BTreeMap<Str, Instance>,
}

impl PluginInstances<'_> {
    /// Returns a plugin's implementation of one extension point, and builds the plugin on first
    /// use.
    fn at<T>(
        &mut self,
        point: &'static str,
        name: &Str,
        role: impl Fn(Instance) -> Option<T>,
    ) -> Result<T, ProfileError> {
        if !self.built.contains_key(name) {
            let registration = self.registry.find(name);
            let registration = registration.ok_or_else(|| self.no_such(point, name))?;
            let args = self.profile.args.get(name).unwrap_or(&Value::Null);
            let built = (registration.build)(args).map_err(|source| ProfileError::Args {
                profile: self.profile.scheduler_name.clone(),
                plugin: name.clone(),
                source,
            })?;
            self.built.insert(name.clone(), built);
        }
        let built = self.built.get(name).cloned();
        built.and_then(role).ok_or_else(|| self.no_such(point, name))
    }

    fn no_such(&self, point: &'static str, plugin: &Str) -> ProfileError {
        ProfileError::NoSuchPlugin {
            profile: self.profile.scheduler_name.clone(),
            plugin: plugin.clone(),
            point,
        }
    }
}
