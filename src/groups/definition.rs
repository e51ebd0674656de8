//! The definition of a group: which pods belong to it, its quorum rule, and how to place it.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::packaging::Packaging;
use super::remedy::PresetRemedy;
use super::resource_kind::ResourceKind;
use super::rule::Rule;
use super::terms::Terms;
use crate::api::{LevelRule, Preemption, Primaries, RepairPolicy};
use crate::model::{Operator, Requirement, Selector, Str};

/// One kind of group, from a preset, a policy or the owners of pods.
#[derive(Clone, Debug, PartialEq)]
pub struct Definition {
    pub source: Source,
    /// The name of this kind of group, such as `mongod`. It becomes the `part` of the group's key
    /// unless labels provide one.
    pub part: Str,
    pub selector: Selector,
    /// Selects the claims of the members, if the claims' labels do not match `selector`.
    pub claims: Option<Selector>,
    /// All pods that the preset's custom resource owns belong to the group, whatever their labels.
    pub all_owned: bool,
    /// The label whose value names the database. Without it, the database is usually named after
    /// the topmost custom resource or StatefulSet that owns the pod.
    pub cluster: Option<Str>,
    /// The labels that distinguish the groups of one database, such as a shard label.
    pub parts: Vec<Str>,
    /// The label whose value names the member. By default, the pod's name is used.
    pub member: Option<Str>,
    /// The label with the rack that the database uses for the member. The database keeps copies of
    /// the same data in different racks, so members of one rack can share a failure domain.
    pub rack: Option<Str>,
    pub role: Option<Role>,
    pub initial_primary: InitialPrimary,
    /// Selects the members that vote. If None, all members vote.
    pub voters: Option<Selector>,
    pub rule: Rule,
    /// Quorum rules that replace `rule` if a boolean field of the database's custom resource is
    /// true. Each entry has the path of that field. It is read from the same resource as the size.
    pub switched_rules: Vec<(Str, Rule)>,
    /// The fields of the custom resource that say how many replicas confirm each write.
    pub synchronous: Option<Synchronous>,
    /// Whether the rule is only a guess, which no verified preset, engine or policy confirms.
    pub rule_is_guess: bool,
    pub(crate) is_rule_of_policy: bool,
    /// A sentence that explains why the group has this rule.
    pub why: Str,
    pub remedy: PresetRemedy,
    /// The number of members that a policy sets.
    pub desired_size: Option<u32>,
    /// The field of a custom resource with the desired number of members.
    pub size_from: Option<SizeField>,
    /// The levels to spread the members over, the widest first. If empty, the members are spread
    /// over all known levels, as a preference.
    pub levels: Vec<LevelRule>,
    /// The most members (or racks, if the database has racks) in one failure domain. It can only
    /// lower the limit that follows from the rule.
    pub max_members: Option<u32>,
    pub primaries: Primaries,
    /// The preferred maximum number of other hosts with which a host shares groups.
    pub scatter_width: Option<u32>,
    /// How long a pending member waits for a safer node that is unavailable. After that, it is
    /// placed beside another member, and its new volume keeps it there permanently.
    pub patience: Duration,
    /// Whether a policy has set `patience`. If so, it is a fixed limit. The built-in default, in
    /// contrast, is extended while room for the member is expected to become available.
    pub patience_is_set: bool,
    pub repair: RepairPolicy,
    pub preemption: Preemption,
    /// Whether the database keeps copies of the same data on different members or different hosts.
    pub copies_apart_by: CopyUnit,
    pub(crate) copies_from: Option<CopiesFrom>,
    pub(crate) terms: Terms,
    /// None unless a preset knows the pods.
    pub(crate) packaging: Option<Arc<Packaging>>,
    pub(crate) defaults: Option<Arc<Defaults>>,
}

/// Settings that apply unless the policy of a database has its own.
#[derive(Debug, PartialEq)]
pub(crate) struct Defaults {
    /// The name of the ClusterPlacementPolicy that sets these defaults.
    pub name: Str,
    /// The default rules for levels. Levels that are not listed stay in effect, whereas the list in
    /// a policy with a selector replaces all levels.
    pub levels: Vec<LevelRule>,
    pub patience: Option<Duration>,
}

/// The unit in which a database never stores two copies of the same data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum CopyUnit {
    #[default]
    Member,
    /// The database knows the host of each member, and puts copies on different hosts.
    Host,
}

/// How long a pending member waits for a safer node, unless a policy sets `patience`.
pub(crate) const PATIENCE_DEFAULT: Duration = Duration::from_secs(3 * 60);

impl Definition {
    /// Returns the selector's first requirement for a label that all pods of the group must have,
    /// or None if it has no such requirement. If the requirement lists no values, any value
    /// matches.
    pub(super) fn demanded_label(&self) -> Option<&Requirement> {
        let demands = |requirement: &&Requirement| {
            matches!(requirement.operator, Operator::Equals | Operator::In | Operator::Exists)
        };
        self.selector.requirements().iter().find(demands)
    }

    /// Returns the rule for a group with `size` voters. Two pods of an unknown database are assumed
    /// to be a primary and its replica.
    pub fn rule_for(&self, size: u32) -> Rule {
        if self.is_unknown() && size == 2 { Rule::Promotion } else { self.rule }
    }

    /// Whether no preset, engine or policy knows the pods.
    pub(crate) fn is_unknown(&self) -> bool {
        self.source == Source::Owner && self.terms.engine.is_none()
    }

    /// The definition for pods that match no preset and no policy.
    pub(super) fn unknown() -> Self {
        Self {
            source: Source::Owner,
            part: "".into(),
            selector: Selector::everything(),
            claims: None,
            all_owned: false,
            cluster: None,
            parts: Vec::new(),
            member: None,
            rack: None,
            role: None,
            initial_primary: InitialPrimary::None,
            voters: None,
            rule: Rule::Majority,
            switched_rules: Vec::new(),
            synchronous: None,
            rule_is_guess: true,
            is_rule_of_policy: false,
            why: "no preset knows these pods; the rule is a guess from their number".into(),
            remedy: PresetRemedy::default(),
            desired_size: None,
            size_from: None,
            levels: Vec::new(),
            max_members: None,
            primaries: Primaries::default(),
            scatter_width: None,
            copies_apart_by: CopyUnit::Member,
            copies_from: None,
            terms: Terms::default(),
            packaging: None,
            defaults: None,
            patience: PATIENCE_DEFAULT,
            patience_is_set: false,
            repair: RepairPolicy::default(),
            preemption: Preemption::default(),
        }
    }

    /// Returns the definition for a fork of the operator, whose custom resource has the same kind
    /// but an unknown API group. Its rule is only a guess.
    pub(super) fn of_fork(&self) -> Self {
        let mut fork = self.clone();
        fork.rule_is_guess = true;
        if let Some(size) = &mut fork.size_from {
            size.resource.group = "".into();
        }
        fork
    }

    /// Returns the keys of all pod labels that the definition reads.
    pub(super) fn label_keys(&self) -> impl Iterator<Item = &Str> {
        let selectors = std::iter::once(&self.selector).chain(&self.voters);
        let selected = selectors.flat_map(Selector::requirements).map(|one| &one.key);
        let role = self.role.as_ref().map(|role| &role.key);
        let primary = match &self.initial_primary {
            InitialPrimary::Label { key, .. } => Some(key),
            InitialPrimary::None | InitialPrimary::Ordinal0 => None,
        };
        let named =
            [self.cluster.as_ref(), self.member.as_ref(), self.rack.as_ref(), role, primary];
        selected.chain(&self.parts).chain(named.into_iter().flatten())
    }
}

/// The field of a custom resource in which a user declares the number of voters of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SizeField {
    pub resource: ResourceKind,
    /// The pod label whose value is the name of the custom resource, such as a node pool. By
    /// default, the resource has the name of the database.
    pub name: Option<Str>,
    /// The path of the number, such as `spec.instances`.
    pub field: Str,
    /// The paths of optional fields with further voters, which are added to the number.
    pub more: Vec<Str>,
    /// A constant that is added to the number, such as 1 if the field does not count the primary.
    pub plus: u32,
}

/// The fields for synchronous replication. Without enough replicas, the database stops writes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Synchronous {
    /// The paths of fields with the number of synchronous replicas. The largest number is used.
    pub replicas: Vec<Str>,
    /// The path of the switch for Patroni's synchronous mode. If it is on, there is one synchronous
    /// replica by default, and only synchronous replicas can be promoted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<Str>,
    /// The path of the switch for strict mode, in which writes stop without synchronous replicas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strict: Option<Str>,
    /// A setting, as `PATH=VALUE`, with which writes continue without synchronous replicas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unless: Option<Str>,
}

/// Says which fields of a custom resource hold the numbers for [`Rule::Copies`]: how many copies
/// the data has, and how many are needed. The resource has the same name as the database.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CopiesFrom {
    pub resource: ResourceKind,
    pub replication_factor: Str,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub needed: Str,
    /// The field with the node label by which the database keeps copies apart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub apart_by: Option<Str>,
}

/// The preset or policy that a group's definition comes from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Source {
    Preset(Str),
    /// A PlacementPolicy, by its name in the group's namespace.
    Policy(Str),
    ClusterPolicy(Str),
    /// No preset or policy applies. The group follows from the pods' owners, labels and image.
    Owner,
}

impl Source {
    /// Returns the name of the preset or of the policy, or None if the source is neither.
    pub fn name(&self) -> Option<&Str> {
        match self {
            Self::Preset(name) | Self::Policy(name) | Self::ClusterPolicy(name) => Some(name),
            Self::Owner => None,
        }
    }
}

/// The label in which an operator records the current role of a pod.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Role {
    pub key: Str,
    /// The values that make a pod a primary.
    pub primary: Vec<Str>,
}

/// Predicts which member will be the primary, before the pods run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum InitialPrimary {
    /// The primary cannot be predicted, or the database has none.
    #[default]
    None,
    /// The member with the lowest ordinal starts as the primary.
    Ordinal0,
    /// The member with this label starts as the primary.
    Label { key: Str, value: Str },
}
