//! Presets: what is known of one operator's pods, as a data file.

use serde::{Deserialize, Serialize};

use super::copies::Copies;
use super::definition::{
    CopiesFrom, CopyUnit, Definition, InitialPrimary, PATIENCE_DEFAULT, ResourceKind, Role,
    SizeField, Source, Synchronous,
};
use super::engines::Engine;
use super::evidence::{Verification, VerifiedBy};
use super::peculiar;
use super::remedy::PresetRemedy;
use super::restart::Restart;
use super::rule::{Rule, RuleError, RuleName};
use super::terms::Terms;
use crate::api::meta::is_false;
use crate::api::{self, Preemption, Primaries};
use crate::model::{LabelSelector, SelectorError, Str, yaml_problem_in};

/// One operator.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Preset {
    pub name: Str,
    /// What people call it.
    pub title: Str,
    pub parts: Vec<PresetPart>,
    pub scheduler: SchedulerField,
    /// How the operator places the pods by itself.
    pub default_placement: Str,
    #[serde(default)]
    pub custom_resource: Option<DeclaringResource>,
    /// Other objects that own the pods: those between them and the custom resource, and the custom
    /// resource under the names that its API group had before.
    #[serde(default)]
    pub owners: Vec<OwnerKind>,
    /// Objects for which the operator creates other pods beside a database, such as proxies, with
    /// the field for their number.
    #[serde(default)]
    pub helpers: Vec<PresetRemedy>,
    pub verified: Verification,
}

/// One kind of group that the operator makes.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PresetPart {
    pub name: Str,
    #[serde(rename = "match")]
    pub selector: LabelSelector,
    /// The claims of members, where their labels are not those of the members.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claims: Option<LabelSelector>,
    /// The pods that mount the claim of a new member before the member does, such as the Jobs that
    /// initialise or restore it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_consumers: Option<LabelSelector>,
    /// Pods that the custom resource owns belong to the part whatever their labels.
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
    /// Rules that apply instead where the custom resource says so.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rules: Vec<SwitchedRule>,
    /// Where the custom resource says how many replicas confirm each write.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub synchronous: Option<Synchronous>,
    pub why: Str,
    #[serde(default)]
    pub remedy: PresetRemedy,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<PartSize>,
    /// What the database keeps copies of the same data apart by.
    #[serde(default)]
    pub copies_apart_by: CopyUnit,
    /// Where a custom resource has the numbers of the rule `copies`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copies_from: Option<CopiesFrom>,
    /// The engine whose requirements replace the rule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub engine: Option<Str>,
    /// What the restart of a member risks. Without it, the engine says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart: Option<Restart>,
    /// What the copies of the data need. With an engine, the engine says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copies: Option<Copies>,
    /// Several members work together only through the Keeper, ZooKeeper or etcd that the custom
    /// resource names.
    #[serde(default, skip_serializing_if = "is_false")]
    pub coordinated: bool,
}

/// A rule for databases whose resource has a switch on.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct SwitchedRule {
    /// The path of the switch, in the object with the size.
    pub field: Str,
    pub rule: RuleName,
}

/// Where a custom resource says how many voters a group has.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PartSize {
    pub field: Str,
    /// The paths of more voters, which need not be there: of arbiters, say.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub more: Vec<Str>,
    /// So many voters there are besides.
    #[serde(default)]
    pub plus: u32,
    /// The label of the pods that names the object, where its name is not the cluster's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<Str>,
    /// The kind of the object, where it is not that of the preset.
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
    /// The operator has no such field: the pods have to be stamped at admission.
    pub none: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<Str>,
}

/// The object in which a user declares the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeclaringResource {
    pub group: Str,
    pub kind: Str,
    /// How URLs and roles call the kind; needed where a size is read from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plural: Option<Str>,
    /// The path of the number of members.
    #[serde(default)]
    pub size: Option<Str>,
}

/// A kind of objects that own pods.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct OwnerKind {
    pub group: Str,
    pub kind: Str,
}

impl DeclaringResource {
    fn of_kind(&self) -> Option<ResourceKind> {
        let group = self.group.clone();
        let kind = self.kind.clone();
        self.plural.clone().map(|plural| ResourceKind { group, kind, plural })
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
    /// Reads one file.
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

    /// The kinds of groups that the preset knows.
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
        let rule = Rule::from_parts(part.rule, part.replication_factor, part.needed);
        let wrong_rule = |source| PresetError::Rule { preset: self.name.clone(), index, source };
        let rule = rule.map_err(wrong_rule)?;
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
            terms: Terms {
                engine: self.engine(index, part)?,
                restart: part.restart,
                copies: part.copies.as_ref().and_then(Copies::doubt),
                is_coordinated: part.coordinated,
                ..peculiar::terms(&self.name, rule)
            },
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

    fn engine(&self, index: usize, part: &PresetPart) -> Result<Option<&'static str>, PresetError> {
        let Some(name) = &part.engine else { return Ok(None) };
        let engine = Engine::named(name).ok_or_else(|| {
            let expected = "an engine that `quorate presets` lists";
            self.invalid(format!("parts[{index}].engine"), name.clone(), expected)
        })?;
        Ok(Some(engine.name))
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
