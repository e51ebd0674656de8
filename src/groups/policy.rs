//! Validates placement policies, and applies them on top of the definitions from presets.

mod defaults;
mod requirements;

use std::time::Duration;

use serde::Deserialize;
use serde::de::{IntoDeserializer, value};

pub(super) use self::requirements::Stated;
use super::definition::{Definition, InitialPrimary, Role, Source};
use super::rule::{Rule, RuleError, RuleName};
use super::terms::Terms;
use crate::api::{
    ClusterPlacementPolicy, PlacementPolicy, PlacementPolicySpec, PolicyKeys, Preemption,
    RepairPolicy,
};
use crate::model::{GoDuration, LabelSelector, Selector, SelectorError, Str};

/// The most levels that a policy may name. Real clusters have fewer kinds of failure domains.
pub(crate) const LEVELS_MAX: usize = 8;

/// The largest group size that a policy may set. Larger sizes from custom resources or from the
/// ordinals of pods are capped at this value.
pub(crate) const MEMBERS_MAX: u32 = 1024;

/// The reason why a policy is invalid. An invalid policy is ignored entirely.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    #[error("spec.{field}: {source}")]
    Selector { field: &'static str, source: SelectorError },
    #[error("spec.{0}")]
    Rule(#[from] RuleError),
    #[error("spec.{field}: {value}: expected {expected}")]
    Invalid { field: String, value: String, expected: String },
}

/// A policy that has been checked.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Policy {
    pub source: Source,
    /// The policy's namespace; None for a ClusterPlacementPolicy.
    pub namespace: Option<Str>,
    pub selector: Selector,
    pub namespaces: Selector,
    rule: Option<Rule>,
    role: Option<Role>,
    initial_primary: Option<InitialPrimary>,
    voters: Option<Selector>,
    patience: Option<Duration>,
    pub requirements: Vec<Stated>,
    spec: PlacementPolicySpec,
}

/// Validates a PlacementPolicy or a ClusterPlacementPolicy, and converts it to a [`Policy`].
pub(super) trait CheckPolicy {
    fn check(&self) -> Result<Policy, PolicyError>;
}

impl CheckPolicy for PlacementPolicy {
    fn check(&self) -> Result<Policy, PolicyError> {
        if self.spec.namespace_selector.is_some() {
            let expected = "none: a PlacementPolicy applies only to its own namespace";
            return Err(invalid("namespaceSelector", "a selector".to_owned(), expected));
        }
        let mut named = self.spec.depends_on.iter().enumerate();
        let is_foreign = |name: &&Str| **name != self.metadata.namespace;
        let foreign =
            named.find_map(|(at, one)| Some((at, one.namespace.iter().find(is_foreign)?)));
        if let Some((index, name)) = foreign {
            let expected = "none: only a ClusterPlacementPolicy can name another namespace";
            let field = format!("dependsOn[{index}].namespace");
            return Err(invalid(&field, format!("{name:?}"), expected));
        }
        let mut policy = Policy::new(&self.spec, Source::Policy(self.metadata.name.clone()))?;
        policy.namespace = Some(self.metadata.namespace.clone());
        Ok(policy)
    }
}

impl CheckPolicy for ClusterPlacementPolicy {
    fn check(&self) -> Result<Policy, PolicyError> {
        Policy::new(&self.spec, Source::ClusterPolicy(self.metadata.name.clone()))
    }
}

impl Policy {
    fn new(spec: &PlacementPolicySpec, source: Source) -> Result<Self, PolicyError> {
        let compile = |field, selector: &LabelSelector| {
            selector.compile().map_err(|source| PolicyError::Selector { field, source })
        };
        let selector = compile("selector", &spec.selector)?;
        if selector.is_everything() {
            let expected = "a label that only the members have";
            return Err(invalid("selector", "{}".to_owned(), expected));
        }
        let namespaces = match &spec.namespace_selector {
            Some(selector) => compile("namespaceSelector", selector)?,
            None => Selector::everything(),
        };
        let voters = spec.voters.as_ref().map(|voters| compile("voters", voters)).transpose()?;
        check_numbers(spec)?;
        check_levels(spec)?;
        Ok(Self {
            source,
            namespace: None,
            selector,
            namespaces,
            rule: rule(spec)?,
            role: role(spec)?,
            initial_primary: initial_primary(spec)?,
            voters,
            patience: patience(spec)?,
            requirements: requirements::check(spec)?,
            spec: spec.clone(),
        })
    }

    /// Whether the policy applies to pods in the namespace with this name and these labels.
    pub(crate) fn covers(&self, namespace: &Str, labels: &crate::model::Labels) -> bool {
        match &self.namespace {
            Some(own) => own == namespace,
            None => self.namespaces.matches(labels),
        }
    }

    /// Whether the policy sets `spec.rule`, the quorum rule for all pods that it selects.
    pub(crate) fn has_rule(&self) -> bool {
        self.rule.is_some()
    }

    /// Whether the policy replaces what presets and engines say that a database needs.
    pub(crate) fn states_rules(&self) -> bool {
        self.has_rule() || !self.requirements.is_empty()
    }

    pub(crate) fn preemption(&self) -> Option<Preemption> {
        self.spec.preemption
    }

    pub(crate) fn disables_repair(&self) -> bool {
        self.spec.repair == Some(RepairPolicy::Disabled)
    }

    /// Whether the policy itself defines the members of a group, with `keys`, `voters` or
    /// `desiredSize`.
    pub(crate) fn describes_members(&self) -> bool {
        let spec = &self.spec;
        spec.keys != PolicyKeys::default() || spec.voters.is_some() || spec.desired_size.is_some()
    }

    /// Returns the definition for pods that this policy selects and that no preset knows.
    pub(crate) fn definition(&self, unknown: &Definition) -> Definition {
        self.over(&Definition {
            source: self.source.clone(),
            part: "".into(),
            selector: self.selector.clone(),
            ..unknown.clone()
        })
    }

    /// Returns `base` with each setting that the policy states replaced by the policy's value.
    pub(crate) fn over(&self, base: &Definition) -> Definition {
        let spec = &self.spec;
        let or = |own: &Option<Str>, base: &Option<Str>| own.clone().or_else(|| base.clone());
        let number = |checked: Option<i64>| checked.and_then(|it| u32::try_from(it).ok());
        let levels = if spec.levels.is_empty() { &base.levels } else { &spec.levels };
        Definition {
            source: self.source.clone(),
            cluster: or(&spec.keys.cluster, &base.cluster),
            parts: match spec.keys.part.is_empty() {
                true => base.parts.clone(),
                false => spec.keys.part.clone(),
            },
            member: or(&spec.keys.member, &base.member),
            rack: or(&spec.keys.rack, &base.rack),
            role: self.role.clone().or_else(|| base.role.clone()),
            initial_primary: match &self.initial_primary {
                Some(own) => own.clone(),
                None => base.initial_primary.clone(),
            },
            voters: self.voters.clone().or_else(|| base.voters.clone()),
            rule: self.rule.unwrap_or(base.rule),
            switched_rules: match self.rule {
                Some(_) => Vec::new(),
                None => base.switched_rules.clone(),
            },
            synchronous: if self.rule.is_none() { base.synchronous.clone() } else { None },
            rule_is_guess: base.rule_is_guess && self.rule.is_none(),
            is_rule_of_policy: self.rule.is_some(),
            why: match self.rule {
                Some(_) => "set by the policy".into(),
                None => base.why.clone(),
            },
            desired_size: number(spec.desired_size).or(base.desired_size),
            levels: levels.clone(),
            max_members: number(spec.max_members).or(base.max_members),
            primaries: spec.primaries.unwrap_or(base.primaries),
            scatter_width: number(spec.scatter_width).or(base.scatter_width),
            patience: self.patience.unwrap_or(base.patience),
            patience_is_set: self.patience.is_some() || base.patience_is_set,
            repair: spec.repair.unwrap_or(base.repair),
            preemption: spec.preemption.unwrap_or(base.preemption),
            terms: Terms {
                apart_by: spec.copies_apart_by.clone(),
                backends: requirements::backends(spec),
                ..base.terms.clone()
            },
            ..base.clone()
        }
    }
}

/// Validates the policy's rule. Returns None if the policy states no rule.
fn rule(spec: &PlacementPolicySpec) -> Result<Option<Rule>, PolicyError> {
    let known = match spec.rule.as_deref() {
        None if spec.replication_factor.is_some() || spec.needed.is_some() => {
            return Err(RuleError::UnwantedFactor.into());
        }
        None => return Ok(None),
        Some(name) => {
            let read: Result<_, value::Error> = RuleName::deserialize(name.into_deserializer());
            // Policies cannot use the rule for erasure coding. Only presets know such databases.
            let known = read.ok().filter(|known| *known != RuleName::ErasureCoding);
            known.ok_or_else(|| {
                let expected = "majority, promotion, copies, mastersMajority or untolerant";
                invalid("rule", format!("{name:?}"), expected)
            })?
        }
    };
    let factor = count("replicationFactor", spec.replication_factor, &invalid)?;
    let needed = count("needed", spec.needed, &invalid)?;
    Ok(Some(Rule::from_parts(known, factor, needed)?))
}

fn count(
    field: &str,
    number: Option<i64>,
    wrong: &dyn Fn(&str, String, &str) -> PolicyError,
) -> Result<Option<u32>, PolicyError> {
    let Some(number) = number else { return Ok(None) };
    u32::try_from(number)
        .map(Some)
        .map_err(|_| wrong(field, number.to_string(), "a number of copies"))
}

fn role(spec: &PlacementPolicySpec) -> Result<Option<Role>, PolicyError> {
    let Some(role) = &spec.role else { return Ok(None) };
    if role.key.is_empty() {
        return Err(invalid("role.key", "\"\"".to_owned(), "the label with the role"));
    }
    if role.primary.is_empty() {
        return Err(invalid("role.primary", "[]".to_owned(), "the values of a primary"));
    }
    Ok(Some(Role { key: role.key.clone(), primary: role.primary.clone() }))
}

fn initial_primary(spec: &PlacementPolicySpec) -> Result<Option<InitialPrimary>, PolicyError> {
    let label = spec.initial_primary_label.as_ref();
    match (spec.initial_primary.as_deref(), label) {
        (None, None) => Ok(None),
        (Some("none"), None) => Ok(Some(InitialPrimary::None)),
        (Some("ordinal0"), None) => Ok(Some(InitialPrimary::Ordinal0)),
        (Some("label"), Some(label)) if !label.key.is_empty() => {
            let key = label.key.clone();
            let value = label.value.clone();
            Ok(Some(InitialPrimary::Label { key, value }))
        }
        (Some("none" | "ordinal0" | "label") | None, _) => {
            let expected = "a label with initialPrimary: label, and none otherwise";
            let value = label.map_or("none".to_owned(), |label| format!("{:?}", label.key));
            Err(invalid("initialPrimaryLabel", value, expected))
        }
        (Some(name), _) => {
            let expected = "none, ordinal0 or label";
            Err(invalid("initialPrimary", format!("{name:?}"), expected))
        }
    }
}

fn patience(spec: &PlacementPolicySpec) -> Result<Option<Duration>, PolicyError> {
    let Some(text) = &spec.patience else { return Ok(None) };
    let patience = GoDuration::parse(text).and_then(GoDuration::get);
    let expected = "a duration such as 5m or 7d, or 0s";
    patience.map(Some).ok_or_else(|| invalid("patience", format!("{text:?}"), expected))
}

fn check_numbers(spec: &PlacementPolicySpec) -> Result<(), PolicyError> {
    let numbers = [
        ("desiredSize", spec.desired_size),
        ("maxMembers", spec.max_members),
        ("scatterWidth", spec.scatter_width),
    ];
    for (field, number) in numbers {
        if let Some(number) = number.filter(|number| !(1..=MEMBERS_MAX.into()).contains(number)) {
            let expected = format!("a number from 1 to {MEMBERS_MAX}");
            return Err(invalid(field, number.to_string(), &expected));
        }
    }
    Ok(())
}

fn check_levels(spec: &PlacementPolicySpec) -> Result<(), PolicyError> {
    if spec.levels.len() > LEVELS_MAX {
        let expected = format!("at most {LEVELS_MAX} levels");
        return Err(invalid("levels", spec.levels.len().to_string(), &expected));
    }
    for (index, level) in spec.levels.iter().enumerate() {
        let twice = spec.levels[..index].iter().any(|other| other.key == level.key);
        if level.key.is_empty() || twice {
            let field = format!("levels[{index}].key");
            return Err(invalid(&field, format!("{:?}", level.key), "a unique, non-empty key"));
        }
    }
    Ok(())
}

fn invalid(field: &str, value: String, expected: &str) -> PolicyError {
    PolicyError::Invalid { field: field.to_owned(), value, expected: expected.to_owned() }
}
