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

use super::advice::{Advice, BlockedPod};
use super::attempt::{CycleError, contained};
use super::extenders::ExtenderFilter;
use super::plugin::{
    BindPlugin, Binding, PreBindPlugin, PreEnqueuePlugin, Progress, QueueSortPlugin, ReservePlugin,
    ScoreRole, SetPlugin, Subject,
};
use super::post_filter::{PostFilterPlugin, VictimPlugin};
use super::registry::{ArgsError, Instance, Registry};
use super::status::Status;
use super::{ClusterEvent, Hint, builtin};
use crate::config::{EffectiveProfile, FieldPath, decode};
use crate::model::{Instant, Str};
use crate::placement::Topology;
use crate::snapshot::{ClaimDecision, NodeIndex, PodInfo, Snapshot, View};

/// The plugins of one scheduler profile, by extension point and in the order in which they run.
pub struct Framework {
    pub scheduler_name: Str,
    pub(super) pre_enqueue: Vec<(Str, Arc<dyn PreEnqueuePlugin>)>,
    queue_sort: Arc<dyn QueueSortPlugin>,
    pub(super) filters: Vec<(Str, Arc<dyn SetPlugin>)>,
    /// The positions of the filters that users have written.
    pub(super) own_filters: Vec<usize>,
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
    /// The role that the configuration gives it.
    pub role: Option<ScoreRole>,
    /// Whether a user has written it.
    pub is_own: bool,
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
    pub(crate) fn has_plugin(&self, name: &str) -> bool {
        self.filters.iter().any(|(filter, _)| filter == name)
            || self.scores.iter().any(|score| score.name == name)
    }

    pub(crate) fn preempts(&self) -> bool {
        self.post_filter.is_some()
    }

    /// Whether a filter or a score is one that a user has written.
    pub(crate) fn has_own_stage(&self) -> bool {
        !self.own_filters.is_empty() || self.scores.iter().any(|score| score.is_own)
    }

    /// What users' filters have to say about a pod that goes to this node.
    pub(crate) fn broken_rules(&self, pod: &PodInfo, view: &View<'_>, node: &str) -> Vec<String> {
        let filters = self.own_filters.iter().map(|position| &self.filters[*position]);
        let broken = filters.filter_map(|(name, plugin)| {
            let node = view.nodes().find(node)?;
            contained(name, || plugin.broken_rule(pod, view, node)).ok()?
        });
        broken.collect()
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

    /// The advice of this plugin for a pod that it keeps pending. Changes that would not help are
    /// left out.
    pub(crate) fn advice(&self, plugin: &Str, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        let filters = self.filters.iter().filter(|(name, _)| name == plugin);
        let filters = filters.map(|(name, one)| contained(name, || one.advice(blocked)));
        let gates = self.pre_enqueue.iter().filter(|(name, _)| name == plugin);
        let gates = gates.map(|(name, one)| contained(name, || one.advice(blocked)));
        filters
            .chain(gates)
            .flat_map(Result::unwrap_or_default)
            .chain(builtin::advice(plugin, blocked))
            .filter(|advice| advice.nodes > 0)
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
            own_filters: Vec::new(),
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
            if registry.is_own(name) {
                framework.own_filters.push(framework.filters.len());
            }
            framework.filters.push((name.clone(), plugin));
        }
        if !profile.extenders.is_empty() {
            framework.filters.push((builtin::EXTENDERS.into(), Arc::new(ExtenderFilter)));
        }
        for name in &profile.post_filter {
            let built = plugins.at("postFilter", name, Some)?;
            let at_point = built.post_filter.map(|plugin| (name.clone(), plugin));
            framework.post_filter = framework.post_filter.or(at_point);
            framework.victims.extend(built.victims.map(|plugin| (name.clone(), plugin)));
        }
        for (name, weight) in &profile.score {
            framework.scores.extend(plugins.scores(name, *weight)?);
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

    /// The scores of a plugin that has this weight in the profile.
    fn scores(&mut self, name: &Str, weight: i64) -> Result<Vec<WeightedScore>, ProfileError> {
        let (main, more) = self.at("score", name, |built| Some((built.set?, built.scores)))?;
        let is_own = self.registry.is_own(name);
        let default = self.registry.find(name).map_or(0, |plugin| plugin.weight);
        let role = match self.profile.steps.get(name) {
            Some(step) => Some(ScoreRole::from(*step)),
            // In a file of kube-scheduler, only the weight can say that a score is wanted.
            None if !is_own && weight > i64::from(default) => Some(ScoreRole::Deciding),
            None => None,
        };

        let mut scores =
            vec![WeightedScore { name: name.clone(), plugin: main, weight, role, is_own }];
        for (part, factor, plugin) in more {
            let name = format!("{name}/{part}").into();
            let weight = (weight * i64::from(factor)).min(i32::MAX.into());
            scores.push(WeightedScore { name, plugin, weight, role, is_own });
        }
        Ok(scores)
    }

    fn no_such(&self, point: &'static str, plugin: &Str) -> ProfileError {
        ProfileError::NoSuchPlugin {
            profile: self.profile.scheduler_name.clone(),
            plugin: plugin.clone(),
            point,
        }
    }
}
