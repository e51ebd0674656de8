//! The details of a requirement that its rule does not have, and the facts that it rests on.

use serde::{Deserialize, Serialize};

use super::restart::Restart;
use super::rule::Rule;
use crate::model::Str;

/// The details of one requirement of a database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Terms {
    /// The engine that states the requirement.
    pub engine: Option<&'static str>,
    /// None if neither a preset nor an engine says it.
    pub restart: Option<Restart>,
    pub counting: Counting,
    pub applies: Applies,
    pub outage: Outage,
    /// The group has only some pods of its StatefulSet, and at least this many.
    pub subset: Option<u32>,
    /// The node label by which the database keeps copies of the same data apart.
    pub apart_by: Option<Str>,
    /// The databases without which this one does not serve.
    pub backends: Vec<Backend>,
    /// Charts install the database with one release for each zone.
    pub spans_releases: bool,
    /// What makes the requirement tolerate more, if more members do not.
    pub advice: Option<&'static str>,
    /// A command that shows more than the usual one of the engine.
    pub check: Option<&'static [&'static str]>,
    pub facts: Vec<Fact>,
    /// What is assumed or not known about the copies of the data.
    pub copies: Option<Fact>,
    /// If it has several members and no backend is found, its coordinator is not known.
    pub is_coordinated: bool,
    /// The running database has confirmed the requirement.
    pub is_answered: bool,
    /// For a guessed shard of Redis Cluster, the ordinal of the master of the next shard.
    pub next_master: Option<u32>,
    /// The pods with the same ordinal in their StatefulSets started as one shard.
    pub is_paired_by_ordinal: bool,
    /// With an image of one of these engines, any replica can be promoted.
    pub promoted_engines: &'static [&'static str],
}

/// How settings change the number of members that the rule needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Counting {
    #[default]
    ByRule,
    AtLeast(u32),
    /// Patroni promotes only a synchronous standby. In strict mode, writes also wait for them.
    Standbys {
        count: u32,
        is_strict: bool,
    },
    /// A majority of all voters has to confirm a write, but arbiters cannot. Unless it is forced,
    /// MongoDB gives this up if the loss of one member would stop writes.
    WriteMajority {
        is_forced: bool,
    },
}

/// When a requirement counts. A pod alone does not show this, but the other groups do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Applies {
    #[default]
    Always,
    /// Unless another requirement has the same pods and is at least as strict.
    UnlessImplied,
    /// The same, and unless the database has sentinels that promote a replica.
    WithoutFailover,
    /// If the namespace has a database. A pooler may also stand before an external one.
    BeforeDatabase,
}

/// What clients see if a requirement is not met.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Outage {
    #[default]
    Stops,
    /// Reads go on until someone promotes a replica.
    ReadOnly,
    /// The data is fine, but clients cannot reach it until a pod is replaced.
    Unreachable,
}

/// A database that another one needs.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Backend {
    /// An address, or a list of addresses, from a setting. Empty if its value is not known.
    Address(Str),
    /// A policy names it: `cluster` or `cluster/part`.
    Named { namespace: Option<Str>, name: Str },
    /// The name of the custom resource of a Keeper, a ZooKeeper or an etcd.
    Resource(Str),
}

/// Something that a verdict rests on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[non_exhaustive]
pub struct Fact {
    pub text: String,
    pub origin: Origin,
    /// The variable, argument, label or field that was read, or whose value is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub field: Option<Str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Origin {
    Read,
    Assumed,
    Unknown,
}

impl Counting {
    /// The rule for `size` voters beside so many arbiters.
    pub fn rule(self, rule: Rule, size: u32, arbiters: u32) -> Rule {
        let at_least = |needed: u32| Rule::Copies { factor: size, needed: needed.min(size) };
        match self {
            Self::AtLeast(needed) if needed > size - rule.tolerance(size) => at_least(needed),
            Self::ByRule | Self::AtLeast(_) => rule,
            Self::Standbys { count, is_strict } => {
                let for_writes = if is_strict { count.saturating_add(1) } else { 1 };
                at_least(size.saturating_sub(count).max(for_writes))
            }
            Self::WriteMajority { is_forced } => {
                let majority = size.saturating_add(arbiters) / 2 + 1;
                if is_forced || size > majority { at_least(majority) } else { Rule::Promotion }
            }
        }
    }
}

impl Terms {
    /// Of the members of a group, the one that was told most speaks for all.
    pub fn weight(&self) -> (bool, usize) {
        let read = self.facts.iter().filter(|fact| fact.origin != Origin::Assumed);
        (self.counting != Counting::ByRule, read.count())
    }
}

impl Outage {
    /// Completes "the database …".
    pub(crate) fn clause(self) -> &'static str {
        match self {
            Self::Stops => "stops",
            Self::ReadOnly => "is read-only until someone promotes a replica",
            Self::Unreachable => "is unreachable until a pod is replaced",
        }
    }
}

impl Fact {
    pub(crate) fn read(text: impl Into<String>, field: &str) -> Self {
        Self { text: text.into(), origin: Origin::Read, field: Some(field.into()) }
    }

    pub(crate) fn assumed(text: impl Into<String>) -> Self {
        Self { text: text.into(), origin: Origin::Assumed, field: None }
    }

    pub(crate) fn unknown(text: impl Into<String>, field: Option<&str>) -> Self {
        Self { text: text.into(), origin: Origin::Unknown, field: field.map(Str::from) }
    }
}
