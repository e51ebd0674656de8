//! The table of plugins, with the function that creates each one.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::plugin::{
    BindPlugin, PreBindPlugin, PreEnqueuePlugin, QueueSortPlugin, ReservePlugin, SetPlugin,
};
use super::post_filter::{PostFilterPlugin, VictimPlugin};
use crate::config::{Base, FieldPath, PluginPoints, Point, decode};
use crate::groups::Presets;
use crate::model::Str;
use crate::steps::printable;

/// A plugin for the [`Registry`].
#[derive(Clone, Copy, Debug)]
pub struct Registration {
    /// Its name in the configuration, in events and in `why`.
    pub name: &'static str,
    /// What it does, in one line for the docs.
    pub summary: &'static str,
    /// [`Point::Filter`], [`Point::Score`], or both.
    pub points: &'static [Point],
    /// The weight of its scores; 0 for a plugin that does not score.
    pub weight: u32,
    /// The smallest base with which the plugin is enabled by default.
    pub base: Base,
    /// Creates the plugin from its `args`, which [`decode_args`] decodes.
    pub build: fn(&Value) -> Result<Instance, ArgsError>,
}

/// A plugin with the extension points that it implements.
#[derive(Clone, Default)]
pub struct Instance {
    #[doc(hidden)]
    pub set: Option<Arc<dyn SetPlugin>>,
    #[doc(hidden)]
    pub post_filter: Option<Arc<dyn PostFilterPlugin>>,
    #[doc(hidden)]
    pub victims: Option<Arc<dyn VictimPlugin>>,
    #[doc(hidden)]
    pub pre_enqueue: Option<Arc<dyn PreEnqueuePlugin>>,
    #[doc(hidden)]
    pub queue_sort: Option<Arc<dyn QueueSortPlugin>>,
    #[doc(hidden)]
    pub reserve: Option<Arc<dyn ReservePlugin>>,
    #[doc(hidden)]
    pub pre_bind: Option<Arc<dyn PreBindPlugin>>,
    #[doc(hidden)]
    pub bind: Option<Arc<dyn BindPlugin>>,
    /// More scores, each with a name and a weight of its own.
    #[doc(hidden)]
    pub scores: Vec<(Str, u32, Arc<dyn SetPlugin>)>,
}

/// Why the arguments of a plugin are invalid. The message is one line, whatever it quotes.
#[derive(Debug, thiserror::Error)]
pub enum ArgsError {
    #[error("{}", printable(.0))]
    Decode(String),
    #[error("{}: {}: expected {expected}", printable(.field), printable(.value))]
    Invalid { field: String, value: String, expected: String },
}

/// The plugins and the presets of a scheduler.
#[derive(Clone, Debug, Default)]
pub struct Registry {
    plugins: Vec<Registration>,
    /// So many of the first plugins are Quorate's. Users have written the others.
    built_in: usize,
    opt_in: Vec<&'static str>,
    presets: Presets,
}

impl Registry {
    pub(crate) fn new(plugins: impl IntoIterator<Item = Registration>) -> Self {
        let plugins = Vec::from_iter(plugins);
        Self { built_in: plugins.len(), plugins, ..Self::default() }
    }

    pub(crate) fn with_presets(&self, presets: Presets) -> Self {
        Self { presets, ..self.clone() }
    }

    pub(crate) fn presets(&self) -> &Presets {
        &self.presets
    }

    /// Adds a plugin, which runs in each profile of its base.
    #[must_use]
    pub fn with(mut self, plugin: Registration) -> Self {
        self.plugins.push(plugin);
        self
    }

    /// Adds a plugin that is off until a profile enables it, or has it in `pluginConfig`. It then
    /// runs with either base.
    #[must_use]
    pub fn with_opt_in(mut self, plugin: Registration) -> Self {
        self.opt_in.push(plugin.name);
        self.with(plugin)
    }

    /// Whether a user has written this plugin, in Rust or as rules.
    pub(crate) fn is_own(&self, name: &str) -> bool {
        self.plugins[self.built_in..].iter().any(|plugin| plugin.name == name)
    }

    pub(crate) fn find(&self, name: &str) -> Option<&Registration> {
        self.plugins.iter().find(|plugin| plugin.name == name)
    }

    #[doc(hidden)]
    pub fn iter(&self) -> impl Iterator<Item = &Registration> {
        self.plugins.iter()
    }

    /// What the configuration needs to know about the plugins.
    #[doc(hidden)]
    pub fn catalog(&self) -> Vec<PluginPoints> {
        let points = self.plugins.iter().map(|plugin| PluginPoints {
            name: plugin.name,
            points: plugin.points,
            default_weight: plugin.weight,
            base: plugin.base,
            is_own: self.is_own(plugin.name),
            is_opt_in: self.opt_in.contains(&plugin.name),
        });
        points.collect()
    }
}

impl Instance {
    /// A plugin that filters or scores, or both.
    pub fn of_set(plugin: impl SetPlugin + 'static) -> Self {
        Self { set: Some(Arc::new(plugin)), ..Self::default() }
    }

    /// Adds another score, which `why` shows as `PLUGIN/NAME`. Its weight is multiplied by that of
    /// the plugin.
    #[must_use]
    pub fn with_score(mut self, name: &str, weight: u32, score: impl SetPlugin + 'static) -> Self {
        self.scores.push((name.into(), weight, Arc::new(score)));
        self
    }
}

/// Decodes the arguments of a plugin. Missing ones have their default values.
pub fn decode_args<T: DeserializeOwned + Default>(args: &Value) -> Result<T, ArgsError> {
    if args.is_null() {
        return Ok(T::default());
    }
    decode(args, &FieldPath::root()).map_err(|error| ArgsError::Decode(error.to_string()))
}
