//! The kinds of findings.
//!
//! Each check has its own, so that a dismissed alert hides no other problem.

use serde::Serialize;

/// A condition on the findings that makes `quorate audit` exit with a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Gate {
    /// A single failure would stop a database that is built to lose a member, now or when all its
    /// members are healthy.
    Risk,
    /// A single failure would stop a database even when all its members are healthy.
    Placement,
    /// A database has no redundancy, for example because it has only one, or a fixed primary.
    Fragile,
    /// A database is down now, or has no working primary.
    Down,
    /// No database was found, and a part of the input was not read.
    Unread,
    /// A node, a label, a custom resource or a permission is missing to judge a database.
    Unknown,
    /// The rules in --manifests allow a placement that a single failure stops.
    NotGuaranteed,
    /// Nothing: the exit code is 0 for each answer.
    None,
}

/// Defines [`FindingKind`] from rows of a name, the gates that it fails, and a title.
macro_rules! kinds {
    ($($name:ident, [$($gate:ident),*], $title:literal;)*) => {
        /// The check that has made a finding. Findings of equal severity are sorted by it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        #[serde(rename_all = "camelCase")]
        pub enum FindingKind {
            $(#[doc = $title] $name,)*
        }

        impl FindingKind {
            pub const ALL: &[Self] = &[$(Self::$name),*];

            pub const fn title(self) -> &'static str {
                match self {
                    $(Self::$name => $title,)*
                }
            }

            /// The gates that each finding of this kind fails. The state of its database can add
            /// [`Gate::Risk`] and [`Gate::Down`].
            pub const fn gates(self) -> &'static [Gate] {
                match self {
                    $(Self::$name => &[$(Gate::$gate),*],)*
                }
            }
        }
    };
}

kinds! {
    QuorumInDomain, [Placement, NotGuaranteed], "One failure domain would stop a database";
    CopiesOnFewHosts, [Placement, NotGuaranteed], "A database uses too few hosts for its copies";
    AtRiskAfterRecovery, [Placement, NotGuaranteed],
        "Members will return to volumes in one failure domain";
    Infeasible, [Placement, NotGuaranteed], "There are too few failure domains for a database";
    TooFewHosts, [Placement, NotGuaranteed], "There are too few hosts for the copies of a database";
    AllHostsInDomain, [Placement, NotGuaranteed], "All hosts depend on one declared domain";
    QuorumInDeclaredDomain, [Placement, NotGuaranteed], "One declared domain would stop a database";
    MembersMissing, [], "Members of a database are missing";
    Untolerant, [Fragile], "A database has no redundancy";
    DataInEmptyDir, [], "An eviction would delete the data of a member";
    BudgetTooLoose, [], "A PodDisruptionBudget lets evictions stop a database";
    DrainBlocked, [], "A node cannot be drained";
    NoBudget, [], "Databases have no PodDisruptionBudget";
    // A policy that Quorate does not apply may be stricter than all that the audit has checked.
    UnreadablePolicy, [Risk, Placement, Fragile, Down, Unread, Unknown, NotGuaranteed],
        "A placement policy cannot be read";
    InvalidPolicy, [Risk, Placement, Fragile, Down, Unread, Unknown, NotGuaranteed],
        "A placement policy is invalid, and is ignored";
    Policy, [], "A placement policy does not work as written";
    PrimariesPileUp, [], "One host has many primaries";
    OneDomainOnly, [], "The cluster has only one failure domain of a level";
    OneHostOnly, [], "The members of a database share the only host";
    UnknownLevel, [], "Some nodes lack the label of a level";
    LevelNotChecked, [], "No node has the label of a level";
    MembersDown, [], "Members of a database are down";
    NoPrimary, [Down, Unknown], "A database has no working primary";
    NoOperator, [Unknown], "The operator that makes failovers is down";
    Unhealthy, [Unknown], "A database reports a health other than green";
    WeakPolicy, [Unknown], "A placement policy is weaker than the consensus of a database";
    Incomplete, [Unknown], "Not everything is known";
    NothingJudged, [Unread, Unknown], "No database was found, and not all of the input was read";
    UnderWay, [Unknown], "A database is being set up or switched off, or switches its primary";
    UncertainStop, [Unknown], "One failure domain might stop a database";
    BudgetMayBlock, [Unknown], "It is not known whether a PodDisruptionBudget blocks a drain";
    DependencyDown, [], "A database depends on one that is down";
    LateFailover, [], "One failure would take all pods of an operator";
    Dependency, [Placement, NotGuaranteed],
        "A database depends on something that one failure would stop";
    Spot, [], "A database depends on spot nodes";
    NotGuaranteed, [NotGuaranteed], "Nothing guarantees that the members of a database are spread";
    PlacedByStorage, [NotGuaranteed], "The storage decides where the members of a database go";
    GatheredByAutoscaler, [NotGuaranteed], "An autoscaler may gather the members of a database";
    SinglePoint, [Fragile], "A database depends on one of its pods";
}

impl FindingKind {
    pub(crate) fn is_of_policy(self) -> bool {
        matches!(self, Self::Policy | Self::InvalidPolicy | Self::UnreadablePolicy)
    }

    /// Whether it says that something is not known.
    pub(crate) fn is_doubt(self) -> bool {
        self.gates().contains(&Gate::Unknown) && !self.is_of_policy()
    }
}
