//! Conditions, statuses and events that wait to be written: bounded, never in the way of a
//! binding.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};

use rustc_hash::FxHashMap;

use super::series::SeriesUpdate;
use crate::api::PlacementPolicyStatus;
use crate::api::policy::PolicyCondition;
use crate::lease::LeaseEpoch;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::{Condition, Effect, EffectId, Note, Op};

/// Conditions that wait: as many pods as may become unschedulable at once.
const CONDITIONS_MAX: usize = 4096;
/// Events that wait: some seconds of bindings at full speed.
pub(crate) const EVENTS_MAX: usize = 8192;

/// What waits, conditions before statuses of policies before events, the oldest first. Where there
/// is no room, the namespace with the most gives way.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    conditions: FxHashMap<Str, Statement>,
    /// The pods of the conditions, by uid.
    order: VecDeque<Str>,
    policies: BTreeMap<PodKey, PolicyPatch>,
    events: VecDeque<PendingEvent>,
}

/// A condition to write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Statement {
    pub id: EffectId,
    pub epoch: LeaseEpoch,
    pub not_after: Instant,
    pub pod: PodKey,
    pub uid: Str,
    pub condition: Condition,
}

/// A status to write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PolicyPatch {
    /// The namespace of a ClusterPlacementPolicy is empty.
    pub policy: PodKey,
    pub uid: Str,
    pub status: PlacementPolicyStatus,
    /// The condition `Ready`, if it has just become False. An event reports it.
    pub warning: Option<PolicyCondition>,
}

/// An event to write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PendingEvent {
    pub what: Written,
    /// How often it was tried.
    pub attempts: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Written {
    Event { note: Note, name: String, at: jiff::Timestamp },
    Series(SeriesUpdate),
}

/// One thing to write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ReportJob {
    Condition(Statement),
    Policy(PolicyPatch),
    Event(PendingEvent),
}

impl Statement {
    /// The condition that an effect writes; none for other effects.
    pub(crate) fn of(effect: Effect) -> Option<Self> {
        let Effect { id, epoch, not_after, op, .. } = effect;
        match op {
            Op::PatchCondition { pod, uid, condition } => {
                Some(Self { id, epoch, not_after, pod, uid, condition })
            }
            _ => None,
        }
    }
}

impl Backlog {
    /// Adds a condition. Returns the call that will not be made any more: that of an older
    /// condition of the same pod, or of the oldest one where there is no room.
    pub(crate) fn add_condition(&mut self, statement: Statement) -> Option<EffectId> {
        let uid = statement.uid.clone();
        if let Some(older) = self.conditions.insert(uid.clone(), statement) {
            return Some(older.id);
        }
        self.order.push_back(uid);
        if self.order.len() <= CONDITIONS_MAX {
            return None;
        }
        let conditions = &self.conditions;
        let namespace = |uid: &Str| conditions.get(uid).map(|one| &one.pod.namespace);
        let oldest = self.order.remove(oldest_of_most(self.order.iter().map(namespace)))?;
        Some(self.conditions.remove(&oldest)?.id)
    }

    /// Adds the status of a policy in the place of an older one.
    pub(crate) fn add_policy(&mut self, patch: PolicyPatch) {
        self.policies.insert(patch.policy.clone(), patch);
    }

    /// Adds an event. Returns whether another one had to make room.
    pub(crate) fn add_event(&mut self, happening: PendingEvent) -> bool {
        self.events.push_back(happening);
        let full = self.events.len() > EVENTS_MAX;
        if full {
            let namespaces = self.events.iter().map(|event| Some(event.what.namespace()));
            let oldest = oldest_of_most(namespaces);
            self.events.remove(oldest);
        }
        full
    }

    /// What to write next, in a namespace that may have another writer.
    pub(crate) fn next(&mut self, may_write: impl Fn(&Str) -> bool) -> Option<ReportJob> {
        let conditions = &self.conditions;
        let position = self.order.iter().position(|uid| {
            conditions.get(uid).is_some_and(|statement| may_write(&statement.pod.namespace))
        });
        if let Some(uid) = position.and_then(|position| self.order.remove(position)) {
            return self.conditions.remove(&uid).map(ReportJob::Condition);
        }
        let policy = self.policies.keys().find(|policy| may_write(&policy.namespace)).cloned();
        if let Some(patch) = policy.and_then(|policy| self.policies.remove(&policy)) {
            return Some(ReportJob::Policy(patch));
        }
        let position = self.events.iter().position(|event| may_write(event.what.namespace()))?;
        self.events.remove(position).map(ReportJob::Event)
    }

    pub(crate) fn has_conditions(&self) -> bool {
        !self.conditions.is_empty()
    }

    /// How many events wait.
    pub(crate) fn events(&self) -> usize {
        self.events.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.order.is_empty() && self.policies.is_empty() && self.events.is_empty()
    }
}

impl Written {
    fn namespace(&self) -> &Str {
        match self {
            Self::Event { note, .. } => &note.pod.namespace,
            Self::Series(update) => &update.pod.namespace,
        }
    }
}

impl ReportJob {
    pub(crate) fn namespace(&self) -> &Str {
        match self {
            Self::Condition(statement) => &statement.pod.namespace,
            Self::Policy(patch) => &patch.policy.namespace,
            Self::Event(happening) => happening.what.namespace(),
        }
    }
}

/// The position of the first that is of the namespace with the most.
fn oldest_of_most<'a>(namespaces: impl Iterator<Item = Option<&'a Str>>) -> usize {
    let mut counts: FxHashMap<Option<&Str>, (usize, Reverse<usize>)> = FxHashMap::default();
    for (position, namespace) in namespaces.enumerate() {
        counts.entry(namespace).or_insert((0, Reverse(position))).0 += 1;
    }
    counts.into_values().max().map_or(0, |(_, Reverse(position))| position)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn statement(id: u64, uid: &str) -> Statement {
        Statement {
            id: EffectId(id),
            epoch: LeaseEpoch(0),
            not_after: Instant(0),
            pod: PodKey::new("x", uid),
            uid: uid.into(),
            condition: Condition {
                reason: "Unschedulable".into(),
                message: id.to_string().into(),
                observed_generation: 1,
                transition: true,
                wait: None,
                needs_extender: false,
            },
        }
    }

    fn anybody(_: &Str) -> bool {
        true
    }

    fn event(name: &str) -> PendingEvent {
        PendingEvent {
            what: Written::Series(SeriesUpdate {
                pod: PodKey::new("x", "a"),
                name: name.to_owned(),
                count: 2,
                last: jiff::Timestamp::UNIX_EPOCH,
            }),
            attempts: 0,
        }
    }

    #[test]
    fn the_newest_condition_of_a_pod_wins() {
        let mut backlog = Backlog::default();
        assert_eq!(backlog.add_condition(statement(1, "a")), None);
        assert_eq!(backlog.add_condition(statement(2, "b")), None);
        assert_eq!(backlog.add_condition(statement(3, "a")), Some(EffectId(1)));
        assert_eq!(backlog.next(anybody), Some(ReportJob::Condition(statement(3, "a"))));
        assert_eq!(backlog.next(anybody), Some(ReportJob::Condition(statement(2, "b"))));
        assert_eq!(backlog.next(anybody), None);
    }

    #[test]
    fn conditions_go_first() {
        let mut backlog = Backlog::default();
        assert!(!backlog.add_event(event("e")));
        backlog.add_condition(statement(1, "a"));
        assert!(!backlog.is_empty());
        assert_eq!(backlog.next(anybody), Some(ReportJob::Condition(statement(1, "a"))));
        assert_eq!(backlog.next(anybody), Some(ReportJob::Event(event("e"))));
        assert!(backlog.is_empty());
    }

    #[test]
    fn the_oldest_makes_room() {
        let mut backlog = Backlog::default();
        let conditions = CONDITIONS_MAX as u64;
        for id in 0..conditions {
            assert_eq!(backlog.add_condition(statement(id, &id.to_string())), None);
        }
        assert_eq!(backlog.add_condition(statement(conditions, "new")), Some(EffectId(0)));
        assert_eq!(backlog.next(anybody), Some(ReportJob::Condition(statement(1, "1"))));

        let mut backlog = Backlog::default();
        for n in 0..EVENTS_MAX {
            assert!(!backlog.add_event(event(&n.to_string())));
        }
        assert!(backlog.add_event(event("new")));
        assert_eq!(backlog.next(anybody), Some(ReportJob::Event(event("1"))));
    }

    #[test]
    fn the_namespace_with_the_most_makes_room() {
        let of = |namespace: &str, name: &str| {
            let mut happening = event(name);
            if let Written::Series(update) = &mut happening.what {
                update.pod.namespace = namespace.into();
            }
            happening
        };
        let mut backlog = Backlog::default();
        backlog.add_event(of("good", "first"));
        for number in 0..EVENTS_MAX {
            backlog.add_event(of("bad", &number.to_string()));
        }
        assert_eq!(backlog.events(), EVENTS_MAX);
        assert_eq!(backlog.next(anybody), Some(ReportJob::Event(of("good", "first"))));
        assert_eq!(backlog.next(anybody), Some(ReportJob::Event(of("bad", "1"))));
        assert_eq!(backlog.next(|namespace| &**namespace != "bad"), None);
    }
}
