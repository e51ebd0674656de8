//! What a finding says, as data. Sentences contain names, so no two are equal. Screens compare
//! gists instead, to tell which findings are of one kind and can share a card.

use crate::model::Str;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Gist {
    pub(crate) effect: Effect,
    /// The databases, as `namespace/name`.
    pub(crate) databases: Vec<String>,
    /// The nodes that cannot be drained, or else those whose return would end the problem.
    pub(crate) nodes: Vec<Str>,
    /// Whether the return of the nodes could start a replica before its primary.
    pub(crate) needs_primary_first: bool,
    /// The pods or other objects, if the effect is said of these.
    pub(crate) objects: Vec<String>,
    /// The domains whose failure would have the effect, such as `zone b`.
    pub(crate) failures: Vec<Str>,
    /// The cause, in words that hold for several findings. Empty if there are no such words.
    pub(crate) cause: String,
    /// The field that the fix changes. One example stands for all fixes of the same field.
    pub(crate) field: Option<Str>,
}

/// What would happen: the kind of a finding, an obstacle or a waiting pod. The worst comes first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Effect {
    Down,
    DownAndDrained,
    MayBeDown,
    NoWrites,
    MissingPods,
    Pending,
    InDownZone,
    Stuck,
    NotWorking,
    OneFromStopping,
    NoFailover,
    LosesData,
    LosesLocalData,
    ReturnsEmpty,
    Stops,
    BecomesReadOnly,
    BecomesUnreachable,
    DrainStops,
    ShortOfMembers,
    NotStarted,
    MayLackMembers,
    BlocksDrain,
    MayStop,
    MayBlockDrain,
    BadPolicy,
    DrainsStop,
    NoRedundancy,
    OnSpot,
    LateFailover,
    FailOverAtOnce,
    NotSpread,
    StopsAfterRecovery,
    Stranded,
    FindsNoRoom,
    NotReplaced,
    StaysPending,
    NoSafeRoom,
    NotChecked,
    #[default]
    NotKnown,
    MayNotRestart,
    MayNotReturn,
    Returns,
    ReturnsByItself,
    CreatedLater,
    NoBudget,
}

/// What an [`Effect`] is said of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    Database,
    Node,
    Pod,
    Object,
}

impl Gist {
    pub(crate) fn new(effect: Effect) -> Self {
        Self { effect, ..Self::default() }
    }

    pub(crate) fn of_database(effect: Effect, database: &str) -> Self {
        Self { databases: vec![database.to_owned()], ..Self::new(effect) }
    }

    pub(crate) fn of_object(effect: Effect, object: impl ToString) -> Self {
        Self { objects: vec![object.to_string()], ..Self::new(effect) }
    }

    pub(crate) fn because(self, cause: impl ToString) -> Self {
        Self { cause: cause.to_string(), ..self }
    }

    pub(crate) fn if_failed(self, failures: Vec<Str>) -> Self {
        Self { failures, ..self }
    }
}

impl Effect {
    /// Whether members are down or missing now.
    pub(crate) fn is_outage(self) -> bool {
        self <= Self::NoFailover || matches!(self, Self::ShortOfMembers | Self::NotStarted)
    }

    pub(crate) fn subject(self) -> Subject {
        self.words().0
    }

    /// The words for so many subjects, such as `are down`.
    pub(crate) fn predicate(self, subjects: usize) -> String {
        let (_, [singular, plural], rest) = self.words();
        format!("{} {rest}", if subjects == 1 { singular } else { plural })
    }

    /// What the effect is said of, the singular and the plural of its verb, and its other words.
    fn words(self) -> (Subject, [&'static str; 2], &'static str) {
        const IS: [&str; 2] = ["is", "are"];
        const HAS: [&str; 2] = ["has", "have"];
        use Subject::{Database, Node, Object, Pod};
        match self {
            Self::Down => (Database, IS, "down"),
            Self::DownAndDrained => (Database, IS, "down, and would lose another member"),
            Self::MayBeDown => (Database, ["may"; 2], "be down"),
            Self::NoWrites => (Database, ["may"; 2], "be unable to take writes"),
            Self::MissingPods => (Database, IS, "missing pods"),
            Self::Pending => (Pod, HAS, "no node"),
            Self::InDownZone => (Database, HAS, "pods in a zone that is down"),
            Self::Stuck => (Pod, IS, "on a node that is down"),
            Self::NotWorking => (Pod, IS, "not working"),
            Self::OneFromStopping => (Database, IS, "one failure from stopping"),
            Self::NoFailover => (Database, HAS, "no automatic failover now"),
            Self::LosesData => (Database, ["would"; 2], "lose data"),
            Self::LosesLocalData => (Object, ["would"; 2], "lose data"),
            Self::ReturnsEmpty => (Object, ["would"; 2], "restart without the database's data"),
            Self::Stops => (Database, ["would"; 2], "stop"),
            Self::BecomesReadOnly => (Database, ["would"; 2], "be read-only"),
            Self::BecomesUnreachable => (Database, ["would"; 2], "be unreachable"),
            Self::DrainStops => (Database, ["can"; 2], "be stopped by a drain"),
            Self::ShortOfMembers => (Database, IS, "short of members"),
            Self::NotStarted => (Database, HAS, "not started yet"),
            Self::MayLackMembers => (Database, ["may"; 2], "lack members"),
            Self::BlocksDrain => (Node, ["cannot"; 2], "be drained"),
            Self::MayStop => (Database, ["might"; 2], "stop"),
            Self::MayBlockDrain => (Object, ["may"; 2], "block a drain"),
            Self::BadPolicy => (Object, IS, "not working as written"),
            Self::DrainsStop | Self::NoBudget => {
                (Database, ["could"; 2], "stop if several nodes were drained at once")
            }
            Self::NoRedundancy => (Database, HAS, "a single point of failure"),
            Self::OnSpot => (Database, ["would"; 2], "be down if the cloud reclaimed spot nodes"),
            Self::LateFailover => (Database, ["would"; 2], "fail over late"),
            Self::FailOverAtOnce => (Database, ["would"; 2], "fail over at once"),
            Self::NotSpread => (Database, IS, "not sure to be spread"),
            Self::StopsAfterRecovery => (Database, ["would,"; 2], "after recovery, still stop"),
            Self::Stranded => (Object, ["would"; 2], "find no other node"),
            Self::FindsNoRoom => (Object, ["would"; 2], "fit on no other node"),
            Self::NotReplaced => (Object, ["would"; 2], "not be replaced"),
            Self::StaysPending => (Object, ["would"; 2], "not start again"),
            Self::NoSafeRoom => (Object, ["would"; 2], "find no safe node"),
            Self::NotChecked => (Object, IS, "not checked"),
            Self::NotKnown => (Database, ["could"; 2], "not be fully checked"),
            Self::MayNotRestart => (Object, ["may"; 2], "not restart elsewhere"),
            Self::MayNotReturn => (Object, ["may"; 2], "not become ready after a restart"),
            Self::Returns => (Object, ["could"; 2], "restart on the remaining nodes"),
            Self::ReturnsByItself => (Object, ["would"; 2], "restart on the remaining nodes"),
            Self::CreatedLater => (Pod, ["will"; 2], "be created once an earlier pod is ready"),
        }
    }
}
