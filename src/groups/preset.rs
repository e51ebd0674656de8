//! The file format of presets. A preset describes the pods of one operator or chart.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::copies::Copies;
use super::definition::{
    CopiesFrom, CopyUnit, Definition, InitialPrimary, PATIENCE_DEFAULT, Role, SizeField, Source,
    Synchronous,
};
use super::election::{Election, SwitchedElection};
use super::engines::Engine;
use super::evidence::{Verification, VerifiedBy};
use super::packaging::{HealthField, Packaging, Variant};
use super::remedy::PresetRemedy;
use super::resource_kind::ResourceKind;
use super::restart::Restart;
use super::rule::{Rule, RuleError, RuleName};
use super::terms::Terms;
use crate::api::health::IllHealth;
use crate::api::meta::is_false;
use crate::api::{self, Preemption, Primaries};
use crate::model::{LabelSelector, SelectorError, Str, yaml_problem_in};

/// Describes the databases of one operator or chart.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Preset {
    pub name: Str,
    /// The name of the operator or chart as it is shown to people.
    pub title: Str,
    /// The page of its manual on replacing the disk of a member, if that of its engine does not do.
    #[serde(default)]
    pub manual: Option<Str>,
    pub parts: Vec<PresetPart>,
    pub scheduler: SchedulerField,
    /// A text that describes how the operator places its pods by default, without Quorate.
    pub default_placement: Str,
    #[serde(default)]
    pub custom_resource: Option<DeclaringResource>,
    /// Further kinds of objects that own the pods: intermediate owners below the custom resource,
    /// and the custom resource itself under the former names of its API group.
    #[serde(default)]
    pub owners: Vec<OwnerKind>,
    /// The objects for which the operator creates helper pods, such as proxies, each with the field
    /// that sets the number of these pods.
    #[serde(default)]
    pub helpers: Vec<PresetRemedy>,
    /// How the engines are set up. None counts as empty, except in a copy of a built-in preset.
    #[serde(default)]
    pub variants: Option<Vec<Variant>>,
    pub verified: Verification,
}

/// One kind of group that the operator creates, such as the brokers of Kafka.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PresetPart {
    pub name: Str,
    #[serde(rename = "match")]
    pub selector: LabelSelector,
    /// Selects the claims of the members, if their labels differ from those of the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claims: Option<LabelSelector>,
    /// Whether the variable `node.roles` of a pod, if it has one, decides in place of `match`: the
    /// part then has those pods of the preset that hold shards.
    #[serde(default, skip_serializing_if = "is_false")]
    pub holds_shards: bool,
    /// The pods that mount the claim of a new member before the member does, such as the Jobs that
    /// initialise or restore it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_consumers: Option<LabelSelector>,
    /// If true, all pods that the custom resource owns belong to this part, whatever their labels.
    #[serde(default, skip_serializing_if = "is_false")]
    pub all_owned: bool,
    #[serde(default)]
    pub cluster: Option<Str>,
    #[serde(default)]
    pub part: Vec<Str>,
    #[serde(default)]
    pub member: Option<Str>,
    #[serde(default)]
    pub rack: Option<Str>,
    #[serde(default)]
    pub role: Option<Role>,
    #[serde(default)]
    pub initial_primary: InitialPrimaryName,
    #[serde(default)]
    pub initial_primary_label: Option<Label>,
    #[serde(default)]
    pub voters: Option<LabelSelector>,
    pub rule: RuleName,
    #[serde(default)]
    pub replication_factor: Option<u32>,
    #[serde(default)]
    pub needed: Option<u32>,
    /// Alternative rules. Each replaces `rule` if its switch in the custom resource is on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rules: Vec<SwitchedRule>,
    /// The fields of the custom resource that say how many replicas confirm each write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub synchronous: Option<Synchronous>,
    pub why: Str,
    #[serde(default)]
    pub remedy: PresetRemedy,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<PartSize>,
    /// Whether the database keeps copies of the same data on different members or different hosts.
    #[serde(default)]
    pub copies_apart_by: CopyUnit,
    /// The fields of a custom resource that have the numbers for the rule `copies`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copies_from: Option<CopiesFrom>,
    /// The name of a built-in engine, such as `kafka`, whose requirements replace `rule`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub engine: Option<Str>,
    /// The risk of restarting a member. By default, the engine's value is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart: Option<Restart>,
    /// Which members can take over. By default, the engine's value is used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub election: Option<Election>,
    /// Each of these replaces `election` if its switch in the custom resource is on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub elections: Vec<SwitchedElection>,
    /// Says whether meeting the quorum rule also keeps a copy of all data available. If `engine` is
    /// set, the engine provides this information instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copies: Option<Copies>,
    /// Whether a database with several members depends on a coordinator: the Keeper, ZooKeeper or
    /// etcd that its custom resource names.
    #[serde(default, skip_serializing_if = "is_false")]
    pub coordinated: bool,
    /// Whether pods with the same ordinal in different StatefulSets are created as one shard.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paired_by_ordinal: Option<bool>,
    /// The engines whose replicas the operator promotes, if it runs many different ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub promotes: Option<Vec<Str>>,
    /// Whether an upgrade of the nodes may go ahead without a PodDisruptionBudget for these pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs_no_budget: Option<bool>,
    /// Set if a `preStop` hook keeps a member until the others can spare it. It is the path of the
    /// field with the seconds after which the kubelet ends that hook.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stop_hook: Option<Str>,
}

/// A rule that applies only if a switch in the database's custom resource is on.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct SwitchedRule {
    /// The path of the switch, in the custom resource that declares the size.
    pub field: Str,
    pub rule: RuleName,
}

/// Where a custom resource says how many voters a group has.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PartSize {
    pub field: Str,
    /// The paths of optional fields with further voters, such as arbiters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub more: Vec<Str>,
    /// A constant that is added to the number, such as 1 if the field does not count the primary.
    #[serde(default)]
    pub plus: u32,
    /// The pod label whose value names the custom resource, if that is not the database's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<Str>,
    /// The kind of the custom resource, if it is not the preset's `customResource`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<ResourceKind>,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Label {
    pub key: Str,
    pub value: Str,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum InitialPrimaryName {
    #[default]
    None,
    Ordinal0,
    Label,
}

/// How a user sets `schedulerName`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct SchedulerField {
    /// The field of the custom resource or of the chart's values.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub field: Option<Str>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<Str>,
    /// The operator ignores the field for databases that exist already.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub only_new: bool,
    /// The operator has no field for `schedulerName`, so an admission policy has to set it.
    pub none: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<Str>,
}

/// The custom resource in which a user declares the database.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeclaringResource {
    pub group: Str,
    pub kind: Str,
    /// The plural name that API paths and RBAC rules use. Required if a size is read from this
    /// kind.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plural: Option<Str>,
    /// The path of the number of members.
    #[serde(default)]
    pub size: Option<Str>,
    /// The path of the field that says `green`, `yellow` or `red`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub health: Option<Str>,
}

/// A kind of objects that own pods.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct OwnerKind {
    pub group: Str,
    pub kind: Str,
}

impl PresetPart {
    /// The rule while no switch of the custom resource is on.
    pub(super) fn plain_rule(&self) -> Result<Rule, RuleError> {
        Rule::from_parts(self.rule, self.replication_factor, self.needed)
    }
}

impl DeclaringResource {
    fn of_kind(&self) -> Option<ResourceKind> {
        let group = self.group.clone();
        let kind = self.kind.clone();
        self.plural.clone().map(|plural| ResourceKind { group, kind, plural })
    }

    fn health_field(&self) -> Option<HealthField> {
        let path = self.health.clone().filter(|path| IllHealth::is_path(path))?;
        Some(HealthField { resource: self.of_kind()?, path })
    }
}

#[derive(Debug, thiserror::Error)]
pub enum PresetError {
    #[error("preset {preset}: {reason}")]
    Syntax { preset: Str, reason: String },
    #[error("preset {preset}: parts[{index}].{field}: {source}")]
    Selector { preset: Str, index: usize, field: &'static str, source: SelectorError },
    #[error("preset {preset}: parts[{index}]: {source}")]
    Rule { preset: Str, index: usize, source: RuleError },
    #[error("preset {preset}: {field}: {value:?}: expected {expected}")]
    Invalid { preset: Str, field: String, value: Str, expected: &'static str },
}

impl Preset {
    /// Parses and validates the text of a preset file.
    pub fn parse(name: &str, text: &str) -> Result<Self, PresetError> {
        let syntax = |reason: String| PresetError::Syntax { preset: name.into(), reason };
        let fields =
            serde_saphyr::from_str(text).map_err(|error| syntax(yaml_problem_in(text, &error)))?;
        let preset: Self = api::from_value(&fields).map_err(|error| syntax(error.to_string()))?;
        preset.definitions()?;
        if preset.verified.release.is_none() && preset.verified.by != VerifiedBy::Guess {
            let expected = "a released version, or by: guess";
            return Err(preset.invalid("verified.release".to_owned(), "".into(), expected));
        }
        if let Some(resource) = &preset.custom_resource
            && let Some(path) = &resource.health
            && resource.health_field().is_none()
        {
            let expected = "a path such as status.health, and a plural beside it";
            return Err(preset.invalid("customResource.health".to_owned(), path.clone(), expected));
        }
        Ok(preset)
    }

    fn invalid(&self, field: String, value: Str, expected: &'static str) -> PresetError {
        PresetError::Invalid { preset: self.name.clone(), field, value, expected }
    }

    /// The kinds of objects that own the pods.
    pub fn owner_kinds(&self) -> impl Iterator<Item = OwnerKind> {
        let declared = self.custom_resource.iter().map(|resource| OwnerKind {
            group: resource.group.clone(),
            kind: resource.kind.clone(),
        });
        declared.chain(self.owners.iter().cloned())
    }

    /// Returns one group definition for each part of the preset.
    pub fn definitions(&self) -> Result<Vec<Definition>, PresetError> {
        let parts = self.parts.iter().enumerate();
        parts.map(|(index, part)| self.definition(index, part)).collect()
    }

    fn definition(&self, index: usize, part: &PresetPart) -> Result<Definition, PresetError> {
        let compile = |field, selector: &LabelSelector| {
            selector.compile().map_err(|source| PresetError::Selector {
                preset: self.name.clone(),
                index,
                field,
                source,
            })
        };
        let selector = compile("match", &part.selector)?;
        part.first_consumers.as_ref().map(|one| compile("firstConsumers", one)).transpose()?;
        let wrong_rule = |source| PresetError::Rule { preset: self.name.clone(), index, source };
        let rule = part.plain_rule().map_err(wrong_rule)?;
        let switched = part.rules.iter().map(|SwitchedRule { field, rule }| {
            Ok((field.clone(), Rule::from_parts(*rule, None, None)?))
        });
        let switched: Result<Vec<_>, RuleError> = switched.collect();
        let definition = Definition {
            source: Source::Preset(self.name.clone()),
            part: part.name.clone(),
            selector,
            claims: part.claims.as_ref().map(|claims| compile("claims", claims)).transpose()?,
            all_owned: part.all_owned,
            cluster: part.cluster.clone(),
            parts: part.part.clone(),
            member: part.member.clone(),
            rack: part.rack.clone(),
            role: part.role.clone(),
            initial_primary: self.initial_primary(index, part)?,
            voters: part.voters.as_ref().map(|voters| compile("voters", voters)).transpose()?,
            rule,
            switched_rules: switched.map_err(wrong_rule)?,
            synchronous: part.synchronous.clone(),
            rule_is_guess: self.verified.by == VerifiedBy::Guess,
            is_rule_of_policy: false,
            why: part.why.clone(),
            remedy: part.remedy.clone(),
            desired_size: None,
            size_from: self.size_from(index, part)?,
            levels: Vec::new(),
            max_members: None,
            primaries: Primaries::default(),
            scatter_width: None,
            copies_apart_by: part.copies_apart_by,
            copies_from: part.copies_from.clone(),
            terms: self.terms(index, part)?,
            packaging: Some(Arc::new(self.packaging())),
            patience: PATIENCE_DEFAULT,
            patience_is_set: false,
            defaults: None,
            repair: api::RepairPolicy::default(),
            preemption: Preemption::default(),
        };
        if definition.demanded_label().is_none() {
            let expected = "a label that the operator's pods have and others have not";
            return Err(self.invalid(format!("parts[{index}].match"), "".into(), expected));
        }
        if let Some((value, expected)) = part.remedy.fault() {
            return Err(self.invalid(format!("parts[{index}].remedy"), value, expected));
        }
        Ok(definition)
    }

    fn terms(&self, index: usize, part: &PresetPart) -> Result<Terms, PresetError> {
        let engine = |field: &str, name: &Str| {
            let expected = "an engine that `quorate presets engines` lists";
            let invalid =
                || self.invalid(format!("parts[{index}].{field}"), name.clone(), expected);
            Engine::named(name).map(|engine| engine.name).ok_or_else(invalid)
        };
        let promoted = part.promotes.iter().flatten().map(|name| engine("promotes", name));
        Ok(Terms {
            engine: part.engine.as_ref().map(|name| engine("engine", name)).transpose()?,
            restart: part.restart,
            election: part.election,
            switched_elections: part.elections.clone(),
            copies: part.copies.as_ref().and_then(Copies::doubt),
            is_coordinated: part.coordinated,
            is_paired_by_ordinal: part.paired_by_ordinal.unwrap_or(false),
            promoted_engines: promoted.collect::<Result<_, _>>()?,
            needs_no_budget: part.needs_no_budget.unwrap_or(false),
            stop_hook: part.stop_hook.clone(),
            ..Terms::default()
        })
    }

    pub(super) fn packaging(&self) -> Packaging {
        let resource = self.custom_resource.as_ref();
        let operator = resource.and_then(|it| api::operators::name_of(&it.group, &it.kind));
        Packaging {
            operator: operator.map_or_else(|| self.name.clone(), Str::from),
            variants: self.variants.clone().unwrap_or_default(),
            health: resource.and_then(DeclaringResource::health_field),
            is_sharded: self.parts.iter().any(|part| {
                part.replication_factor.is_some()
                    || part.copies.as_ref().is_some_and(Copies::is_unknown)
            }),
            manual: self.manual.clone(),
        }
    }

    fn size_from(&self, index: usize, part: &PresetPart) -> Result<Option<SizeField>, PresetError> {
        let Some(PartSize { field, more, plus, name, resource }) = &part.size else {
            return Ok(None);
        };
        let invalid = |value: &Str, expected| PresetError::Invalid {
            preset: self.name.clone(),
            field: format!("parts[{index}].size.field"),
            value: value.clone(),
            expected,
        };
        let mut paths = std::iter::once(field).chain(more);
        if let Some(wrong) = paths.find(|path| !api::CustomResource::is_path(path)) {
            return Err(invalid(wrong, "the path of a number, such as spec.replicas"));
        }
        let own = || self.custom_resource.as_ref().and_then(DeclaringResource::of_kind);
        let resource = resource.clone().or_else(own).ok_or_else(|| {
            invalid(field, "a customResource with its plural beside the parts, which has the field")
        })?;
        Ok(Some(SizeField {
            resource,
            name: name.clone(),
            field: field.clone(),
            more: more.clone(),
            plus: *plus,
        }))
    }

    fn initial_primary(
        &self,
        index: usize,
        part: &PresetPart,
    ) -> Result<InitialPrimary, PresetError> {
        match (part.initial_primary, &part.initial_primary_label) {
            (InitialPrimaryName::None, None) => Ok(InitialPrimary::None),
            (InitialPrimaryName::Ordinal0, None) => Ok(InitialPrimary::Ordinal0),
            (InitialPrimaryName::Label, Some(Label { key, value })) => {
                Ok(InitialPrimary::Label { key: key.clone(), value: value.clone() })
            }
            (name, _) => Err(PresetError::Invalid {
                preset: self.name.clone(),
                field: format!("parts[{index}].initialPrimaryLabel"),
                value: format!("{name:?}").into(),
                expected: "a label with initialPrimary: label, and none otherwise",
            }),
        }
    }
}
