//! The faults: what can go wrong between a scheduler and its cluster.

use std::fmt;
use std::str::FromStr;

use serde::{Serialize, Serializer};

/// A kind of failure that the simulation can inject. `FAULTS` describes each one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Fault {
    LostReply,
    LostRequest,
    LateLanding,
    Duplicate,
    Conflict,
    Gone,
    Throttled,
    ServerError,
    Unavailable,
    CorruptAnswer,
    WatchDrop,
    ExpiredEvent,
    ExpiredStart,
    Compaction,
    SkippedEvents,
    StaleReplica,
    ReorderedKinds,
    Silence,
    Crash,
    Pause,
    Clock,
    Rival,
    NodeFlap,
    PodChurn,
    Tenant,
}

/// Every fault with its name and what it does, in the order of F1 to F25.
pub const FAULTS: [(Fault, &str, &str); 25] = [
    (Fault::LostReply, "lost_reply", "a call succeeds, but its answer is lost"),
    (Fault::LostRequest, "lost_request", "a call, a list or a watch never arrives"),
    (Fault::LateLanding, "late_landing", "a call arrives up to a minute late"),
    (Fault::Duplicate, "duplicate", "a call arrives twice"),
    (Fault::Conflict, "conflict", "the pod changes, or is deleted or bound, just before a call"),
    (Fault::Gone, "gone", "the pod is removed just before a call"),
    (Fault::Throttled, "throttled", "429, with Retry-After missing, 0, 1, 3600 or invalid"),
    (Fault::ServerError, "server_error", "500, although the call may have succeeded"),
    (Fault::Unavailable, "unavailable", "503, or 504: the call succeeds now, later or never"),
    (Fault::CorruptAnswer, "corrupt_answer", "an answer or the last line of a watch is cut off"),
    (Fault::WatchDrop, "watch_drop", "a watch ends or breaks, or an API server restarts"),
    (Fault::ExpiredEvent, "expired_event", "410 as an event of a watch"),
    (Fault::ExpiredStart, "expired_start", "410 as the HTTP status of a watch"),
    (Fault::Compaction, "compaction", "the version of a list is compacted between two pages"),
    (
        Fault::SkippedEvents,
        "skipped_events",
        "a watch breaks, and the events in the meantime are lost",
    ),
    (Fault::StaleReplica, "stale_replica", "an API server shows an old state for up to 100 s"),
    (
        Fault::ReorderedKinds,
        "reordered_kinds",
        "the events of one kind arrive seconds later than others",
    ),
    (Fault::Silence, "silence", "a watch stays open but sends nothing"),
    (Fault::Crash, "crash", "the process is killed or shut down, and starts again"),
    (Fault::Pause, "pause", "the process pauses for up to two minutes"),
    (Fault::Clock, "clock", "the clock is wrong, runs too slowly or too fast, or jumps"),
    (Fault::Rival, "rival", "another scheduler binds its pods to the same nodes"),
    (Fault::NodeFlap, "node_flap", "a node shrinks, is relabelled, tainted, deleted or recreated"),
    (Fault::PodChurn, "pod_churn", "a pod is recreated, relabelled, or loses its gate"),
    (Fault::Tenant, "tenant", "a tenant creates pods that cause trouble"),
];

/// A set of faults, with one bit for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FaultSet(u32);

/// How often each fault happened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Injected([u64; FAULTS.len()]);

/// The error for a name that matches no fault.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?}: expected all, none, F1 to F25, or one of {names}", names = names())]
pub(crate) struct UnknownFault(String);

impl Fault {
    pub(crate) fn name(self) -> &'static str {
        FAULTS[self as usize].1
    }
}

impl FaultSet {
    pub(crate) const NONE: Self = Self(0);

    pub(crate) fn all() -> Self {
        FAULTS.iter().fold(Self::NONE, |set, (fault, _, _)| set.with(*fault))
    }

    pub(crate) fn contains(self, fault: Fault) -> bool {
        self.0 & (1 << fault as u8) != 0
    }

    pub(crate) const fn with(self, fault: Fault) -> Self {
        Self(self.0 | 1 << fault as u8)
    }

    pub(crate) fn without(self, fault: Fault) -> Self {
        Self(self.0 & !(1 << fault as u8))
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = Fault> {
        FAULTS.into_iter().map(|(fault, _, _)| fault).filter(move |fault| self.contains(*fault))
    }
}

impl FromStr for FaultSet {
    type Err = UnknownFault;

    /// Reads `all`, `none`, or names and numbers with commas between them.
    fn from_str(text: &str) -> Result<Self, UnknownFault> {
        let mut set = Self::NONE;
        if text == "none" {
            return Ok(set);
        }
        for name in text.split(',').map(str::trim) {
            if name == "all" {
                return Ok(Self::all());
            }
            let number = name.strip_prefix(['F', 'f']).and_then(|n| n.parse::<usize>().ok());
            let mut faults = FAULTS.iter().enumerate();
            let found = faults.find(|(at, (_, own, _))| *own == name || number == Some(at + 1));
            let (_, (fault, _, _)) = found.ok_or_else(|| UnknownFault(name.to_owned()))?;
            set = set.with(*fault);
        }
        Ok(set)
    }
}

impl fmt::Display for FaultSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::all() {
            return f.write_str("all");
        }
        if *self == Self::NONE {
            return f.write_str("none");
        }
        let names: Vec<&str> = self.iter().map(Fault::name).collect();
        f.write_str(&names.join(","))
    }
}

impl Injected {
    pub(crate) fn count(&mut self, fault: Fault) {
        self.0[fault as usize] += 1;
    }

    pub(crate) fn add(&mut self, other: &Self) {
        for (own, more) in self.0.iter_mut().zip(other.0) {
            *own += more;
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&'static str, u64)> {
        FAULTS.iter().zip(self.0).map(|((_, name, _), count)| (*name, count))
    }
}

impl Serialize for Injected {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

fn names() -> String {
    let names: Vec<&str> = FAULTS.iter().map(|(_, name, _)| *name).collect();
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_in_the_order_of_the_faults() {
        for (position, (fault, name, _)) in FAULTS.iter().enumerate() {
            assert_eq!(*fault as usize, position, "{name}");
        }
    }

    #[test]
    fn lists_of_faults_are_read() {
        let check = |text: &str, expected: Option<&[Fault]>| {
            let read: Result<FaultSet, _> = text.parse();
            let read = read.ok().map(|set| set.iter().collect::<Vec<_>>());
            assert_eq!(read.as_deref(), expected, "{text}");
        };
        check("lost_reply", Some(&[Fault::LostReply]));
        check("crash, F2", Some(&[Fault::LostRequest, Fault::Crash]));
        check("F24", Some(&[Fault::PodChurn]));
        check("F25", Some(&[Fault::Tenant]));
        check("F26", None);
        check("F0", None);
        check("", None);
        assert_eq!("all".parse(), Ok(FaultSet::all()));
        assert_eq!("none".parse(), Ok(FaultSet::NONE));
        assert_eq!(FaultSet::NONE.to_string(), "none");
        assert_eq!(FaultSet::all().to_string(), "all");
        assert_eq!(FaultSet::all().without(Fault::Crash).iter().count(), 24);
        assert_eq!(FaultSet::NONE.with(Fault::Gone).with(Fault::Clock).to_string(), "gone,clock");
    }
}
