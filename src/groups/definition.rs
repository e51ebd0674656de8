//! What makes a group: which pods belong to it, how it counts, and how it is to be placed.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::remedy::PresetRemedy;
use super::rule::Rule;
use super::terms::Terms;
use crate::api::{CustomResource, LevelRule, Preemption, Primaries, RepairPolicy};
use crate::model::{Operator, Requirement, Selector, Str};

/// One kind of group, from a preset, a policy or the owners of pods.
#[derive(Clone, Debug, PartialEq)]
pub struct Definition {
    pub source: Source,
    /// The name of the kind, such as `mongod`; the group's part where no label gives one.
    pub part: Str,
    pub selector: Selector,
    /// The claims of members, where their labels do not match `selector`.
    pub claims: Option<Selector>,
    /// All pods that the preset's custom resource owns belong to the group, whatever their labels.
    pub all_owned: bool,
    /// The label that names the cluster. Without it the name of the topmost owner does.
    pub cluster: Option<Str>,
    /// The labels that tell one group of a cluster from another, such as the shard.
    pub parts: Vec<Str>,
    /// The label that names the member. Without it the name of the pod does.
    pub member: Option<Str>,
    /// The label with the rack that the database uses for the member. Members of the same rack can
    /// share a failure domain, members of different racks cannot.
    pub rack: Option<Str>,
    pub role: Option<Role>,
    pub initial_primary: InitialPrimary,
    /// Which members vote; all where there is none.
    pub voters: Option<Selector>,
    pub rule: Rule,
    /// Other rules, each with the path of a switch: it applies where the switch is on in the object
    /// that declares the size.
    pub switched_rules: Vec<(Str, Rule)>,
    /// Where the object that declares the size says how many replicas confirm each write.
    pub synchronous: Option<Synchronous>,
    /// Nobody who knows these pods has said that this is the rule.
    pub rule_is_guess: bool,
    pub(crate) is_rule_of_policy: bool,
    /// Why this rule, in a sentence.
    pub why: Str,
    pub remedy: PresetRemedy,
    /// The number of members that a policy sets.
    pub desired_size: Option<u32>,
    /// The field of a custom resource with the desired number of members.
    pub size_from: Option<SizeField>,
    /// The levels to spread over, the widest first; all known ones, preferred, where there is none.
    pub levels: Vec<LevelRule>,
    /// At most so many members in a domain, or racks, where the rule would allow more.
    pub max_members: Option<u32>,
    pub primaries: Primaries,
    /// The preferred maximum number of other hosts with which a host shares groups.
    pub scatter_width: Option<u32>,
    /// How long a member waits for a better node that is away, before its new volume keeps it
    /// beside another member for good.
    pub patience: Duration,
    /// Whether a policy has set `patience`. Room that is on its way prolongs only the default.
    pub patience_is_set: bool,
    pub repair: RepairPolicy,
    pub preemption: Preemption,
    /// What the database keeps copies of the same data apart by.
    pub copies_apart_by: CopyUnit,
    pub(crate) copies_from: Option<CopiesFrom>,
    pub(crate) terms: Terms,
    pub(crate) defaults: Option<Arc<Defaults>>,
}

/// Settings that apply unless the policy of a database has its own.
#[derive(Debug, PartialEq)]
pub(crate) struct Defaults {
    /// The name of the ClusterPlacementPolicy.
    pub name: Str,
    /// Unlike the levels of other policies, these leave the unnamed levels in effect.
    pub levels: Vec<LevelRule>,
    pub patience: Option<Duration>,
}

/// Two copies of the same data never share one of these.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum CopyUnit {
    #[default]
    Member,
    /// The database knows the host of each member.
    Host,
}

/// The patience of a member if no policy states one.
pub(crate) const PATIENCE_DEFAULT: Duration = Duration::from_secs(3 * 60);

impl Definition {
    /// A label that all pods of the group have. Without values, any value will do.
    pub(super) fn demanded_label(&self) -> Option<&Requirement> {
        let demands = |requirement: &&Requirement| {
            matches!(requirement.operator, Operator::Equals | Operator::In | Operator::Exists)
        };
        self.selector.requirements().iter().find(demands)
    }

    /// The rule for so many voters; a guess from their number where nothing is known of the pods.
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
            defaults: None,
            patience: PATIENCE_DEFAULT,
            patience_is_set: false,
            repair: RepairPolicy::default(),
            preemption: Preemption::default(),
        }
    }

    /// The definition of pods that look like these and belong to a resource of the same kind, but
    /// of an API group that nobody knows.
    pub(super) fn of_fork(&self) -> Self {
        let mut fork = self.clone();
        fork.rule_is_guess = true;
        if let Some(size) = &mut fork.size_from {
            size.resource.group = "".into();
        }
        fork
    }

    /// The keys of all labels that the definition reads.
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

/// Where a user declares how many voters a group is to have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SizeField {
    pub resource: ResourceKind,
    /// The label with which a member names its object: the pool that it is of, say. Without it the
    /// object has the name of the cluster.
    pub name: Option<Str>,
    /// The path of the number, such as `spec.instances`.
    pub field: Str,
    /// The paths of more voters, where the object has them.
    pub more: Vec<Str>,
    /// So many voters there are besides.
    pub plus: u32,
}

/// The fields for synchronous replication. Without enough replicas, the database stops writes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Synchronous {
    /// The paths of the number of replicas; the largest number counts.
    pub replicas: Vec<Str>,
    /// The switch of Patroni's synchronous mode. The number is then 1 by default, and only these
    /// replicas can be promoted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<Str>,
    /// The switch with which writes wait for them in that mode.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strict: Option<Str>,
    /// A setting with which writes go on without them, as PATH=VALUE.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unless: Option<Str>,
}

/// The fields for the rule `copies`, in a custom resource with the name of the cluster.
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

/// A kind of custom resources, as objects and as URLs and roles call it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ResourceKind {
    /// Empty for that of a fork, which can be any.
    pub group: Str,
    pub kind: Str,
    pub plural: Str,
}

impl ResourceKind {
    /// The kinds that tell which nodes an autoscaler adds, removes and replaces.
    pub(crate) fn of_autoscalers() -> [Self; 4] {
        let [deployments, pools] = crate::api::node_pool::KINDS;
        let claims = crate::api::autoscaler::NODE_CLAIM;
        [deployments, pools, claims, ["", "ConfigMap", "configmaps"]].map(
            |[group, kind, plural]| Self {
                group: group.into(),
                kind: kind.into(),
                plural: plural.into(),
            },
        )
    }

    /// The kinds that can make the API server refuse a new pod.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn of_admission() -> impl Iterator<Item = Self> {
        use crate::api::{admission, validators};
        let rules = admission::KINDS.map(|names| ("", names)).into_iter();
        let all = rules.chain(validators::KINDS.map(|names| (validators::GROUP, names)));
        all.map(|(group, [kind, plural])| Self {
            group: group.into(),
            kind: kind.into(),
            plural: plural.into(),
        })
    }

    /// Whether this stands for the status of Cluster Autoscaler. No other ConfigMap is read.
    pub(crate) fn is_status_of_autoscaler(&self) -> bool {
        self.group.is_empty() && self.kind == "ConfigMap"
    }

    /// Whether an object is of this kind.
    pub fn is_of(&self, object: &CustomResource) -> bool {
        (self.group.is_empty() || self.group == object.group) && self.kind == object.kind
    }
}

impl fmt::Display for ResourceKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let dot = if self.group.is_empty() { "" } else { "." };
        write!(f, "{}{dot}{}", self.plural, self.group)
    }
}

/// Who says that these pods are a group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Source {
    Preset(Str),
    /// A PlacementPolicy, by its name in the group's namespace.
    Policy(Str),
    ClusterPolicy(Str),
    /// Nobody: pods of one owner are taken for a group, and the rule is a guess.
    Owner,
}

impl Source {
    /// The name of the preset or of the policy.
    pub fn name(&self) -> Option<&Str> {
        match self {
            Self::Preset(name) | Self::Policy(name) | Self::ClusterPolicy(name) => Some(name),
            Self::Owner => None,
        }
    }
}

/// The label with a pod's role as its operator last saw it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Role {
    pub key: Str,
    /// The values that make a pod a primary.
    pub primary: Vec<Str>,
}

/// Who will be the primary, as far as that can be said before the pods run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum InitialPrimary {
    /// Nobody knows, or there are no primaries.
    #[default]
    None,
    /// The member of the lowest ordinal.
    Ordinal0,
    /// The member with this label.
    Label { key: Str, value: Str },
}
