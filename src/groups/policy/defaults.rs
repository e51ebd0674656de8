//! A ClusterPlacementPolicy without a selector: the defaults for all databases.

use std::sync::Arc;

use super::{PolicyError, check_levels, invalid, patience};
use crate::api::{ClusterPlacementPolicy, LevelRule};
use crate::groups::definition::{Defaults, Definition, PATIENCE_DEFAULT};

impl Defaults {
    pub(crate) fn new(policy: &ClusterPlacementPolicy) -> Result<Self, PolicyError> {
        let spec = &policy.spec;
        let written = serde_json::to_value(spec).unwrap_or_default();
        let mut fields = written.as_object().into_iter().flat_map(|fields| fields.keys());
        if let Some(field) = fields.find(|field| !["patience", "levels"].contains(&field.as_str()))
        {
            let expected = format!(
                "a selector for spec.{field}: the defaults for all databases can have only \
                 patience and levels"
            );
            return Err(invalid("selector", "none".to_owned(), &expected));
        }
        if spec.patience.is_none() && spec.levels.is_empty() {
            let expected = "a selector, or patience or levels as defaults for all databases";
            return Err(invalid("selector", "none".to_owned(), expected));
        }

        check_levels(spec)?;
        let name = policy.metadata.name.clone();
        Ok(Self { name, levels: spec.levels.clone(), patience: patience(spec)? })
    }
}

impl Definition {
    /// Applies the cluster-wide defaults, or the built-in ones if `defaults` is None. This
    /// overwrites `patience`, so call it only before a policy is applied to the definition.
    pub(in crate::groups) fn set_defaults(&mut self, defaults: Option<Arc<Defaults>>) {
        let patience = defaults.as_ref().and_then(|defaults| defaults.patience);
        self.patience = patience.unwrap_or(PATIENCE_DEFAULT);
        self.patience_is_set = patience.is_some();
        self.defaults = defaults;
    }

    /// Returns the cluster-wide defaults, unless the database's own policy lists the level `key`.
    pub(crate) fn defaults_for(&self, key: &str) -> Option<&Defaults> {
        let defaults = self.defaults.as_deref()?;
        if self.levels.iter().any(|rule| &*rule.key == key) { None } else { Some(defaults) }
    }

    /// The rule for a level: that of the database's policy, or else that of the defaults.
    pub(crate) fn level_rule(&self, key: &str) -> Option<&LevelRule> {
        let levels = self.defaults_for(key).map_or(&self.levels, |defaults| &defaults.levels);
        levels.iter().find(|rule| &*rule.key == key)
    }
}
