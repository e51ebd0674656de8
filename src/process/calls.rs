//! The calls of bindings: so many at a time, none sent late, and an answer to every one of them.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::model::Instant;
use crate::planted::{Bug, planted};
use crate::scheduler::{Credit, Effect, EffectId, Outcome, Reply};

/// Calls at the same time, each on a kept-alive connection of its own. The scheduler asks for so
/// many only where some are slow, and shares them out among namespaces.
pub(crate) const CALLS_MAX: usize = 128;
/// How long a call keeps its slot after nobody took it. The next one would be refused as fast,
/// thousands of times a second.
const REST: Duration = Duration::from_millis(500);
/// Whoever sends a call answers it by its deadline. One that is not answered so much later never
/// will be.
const GRACE: Duration = Duration::from_secs(1);

/// Hands out slots to calls.
#[derive(Debug)]
pub(crate) struct CallSlots {
    slots: usize,
    under_way: BTreeMap<EffectId, Sent>,
    waiting: VecDeque<Effect>,
    /// Answers that are held back, each with its slot, until then.
    resting: VecDeque<(Instant, Reply)>,
}

/// A call that was sent.
#[derive(Clone, Copy, Debug)]
struct Sent {
    not_after: Instant,
    /// It counts as lost then.
    lost_at: Instant,
}

impl Default for CallSlots {
    fn default() -> Self {
        Self::with_slots(CALLS_MAX)
    }
}

impl CallSlots {
    fn with_slots(slots: usize) -> Self {
        let under_way = BTreeMap::new();
        Self { slots, under_way, waiting: VecDeque::new(), resting: VecDeque::new() }
    }

    /// How many calls have no answer yet.
    pub(crate) fn open(&self) -> usize {
        self.under_way.len() + self.waiting.len() + self.resting.len()
    }

    /// How many more calls would start at once.
    pub(super) fn credit(&self) -> Credit {
        let free = self.slots.saturating_sub(self.open());
        Credit { binds: u32::try_from(free).unwrap_or(u32::MAX) }
    }

    pub(super) fn add(&mut self, effect: Effect) {
        self.waiting.push_back(effect);
    }

    /// An answer came. Returns it, unless it has to rest. Answers to reports, which need no slot,
    /// pass.
    pub(super) fn answered(&mut self, reply: Reply, now: Instant) -> Option<Reply> {
        let Some(sent) = self.under_way.get(&reply.id).copied() else {
            return Some(reply);
        };
        if !(planted(Bug::LeakSlot) && reply.outcome == Outcome::Unknown) {
            self.under_way.remove(&reply.id);
        }
        let was_not_taken = reply.outcome == Outcome::NotSent && now < sent.not_after;
        if was_not_taken {
            self.resting.push_back((now.plus(REST), reply));
            return None;
        }
        Some(reply)
    }

    /// Adds the calls that are to be sent now to `out`. Returns the answers to those that are lost,
    /// that never left, or that have rested.
    pub(super) fn turn(&mut self, now: Instant, out: &mut Vec<Effect>) -> Vec<Reply> {
        let mut replies = Vec::new();
        while let Some((_, reply)) = self.resting.pop_front_if(|(until, _)| *until <= now) {
            replies.push(reply);
        }
        let lost = self.under_way.extract_if(.., |_, sent| sent.lost_at <= now);
        replies.extend(lost.map(|(id, _)| Reply::new(id, Outcome::Unknown)));
        self.waiting.retain(|effect| {
            let may_leave = super::may_leave(effect.not_after, now);
            if !may_leave {
                replies.push(Reply::new(effect.id, Outcome::NotSent));
            }
            may_leave
        });
        while self.under_way.len() + self.resting.len() < self.slots {
            let Some(effect) = self.waiting.pop_front() else { break };
            let lost_at = if planted(Bug::LeakSlot) {
                Instant(u64::MAX)
            } else {
                now.plus(effect.answer_within).plus(GRACE)
            };
            self.under_way.insert(effect.id, Sent { not_after: effect.not_after, lost_at });
            out.push(effect);
        }
        replies
    }

    /// When something is due that no answer brings about.
    pub(super) fn next_due(&self) -> Option<Instant> {
        let rested = self.resting.front().map(|(until, _)| *until);
        let lost = self.under_way.values().map(|sent| sent.lost_at).min();
        let late = self.waiting.iter().map(|effect| effect.not_after).min();
        rested.into_iter().chain(lost).chain(late).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lease::LeaseEpoch;
    use crate::model::PodKey;
    use crate::scheduler::Op;

    const ANSWER_WITHIN: Duration = Duration::from_secs(4);

    fn effect(id: u64, not_after: u64) -> Effect {
        Effect {
            id: EffectId(id),
            epoch: LeaseEpoch::default(),
            not_after: second(not_after),
            answer_within: ANSWER_WITHIN,
            op: Op::GetPod { pod: PodKey::new("x", "a") },
        }
    }

    fn second(second: u64) -> Instant {
        Instant(second * 1_000_000_000)
    }

    /// The calls that are sent, and those that are answered without.
    fn turn(calls: &mut CallSlots, now: Instant) -> (Vec<u64>, Vec<(u64, Outcome)>) {
        let mut out = Vec::new();
        let replies = calls.turn(now, &mut out);
        let replies = replies.into_iter().map(|reply| (reply.id.0, reply.outcome));
        (out.into_iter().map(|effect| effect.id.0).collect(), replies.collect())
    }

    #[test]
    fn calls_wait_for_a_slot_but_not_beyond_their_time() {
        let mut calls = CallSlots::with_slots(1);
        for (id, not_after) in [(1, 100), (2, 3), (3, 100)] {
            calls.add(effect(id, not_after));
        }
        assert_eq!(calls.credit().binds, 0);
        assert_eq!(turn(&mut calls, second(0)), (vec![1], vec![]));
        assert_eq!(turn(&mut calls, second(1)), (vec![], vec![]));
        let reply = Reply::new(EffectId(1), Outcome::Applied(None));
        assert_eq!(calls.answered(reply.clone(), second(3)), Some(reply));
        assert_eq!(turn(&mut calls, second(3)), (vec![3], vec![(2, Outcome::NotSent)]));
        assert_eq!(calls.open(), 1);
    }

    #[test]
    fn a_call_whose_time_is_over_is_answered_while_all_slots_are_taken() {
        let mut calls = CallSlots::with_slots(1);
        calls.add(effect(1, 100));
        calls.add(effect(2, 3));
        assert_eq!(turn(&mut calls, second(0)), (vec![1], vec![]));
        assert_eq!(calls.next_due(), Some(second(3)));
        assert_eq!(turn(&mut calls, second(3)), (vec![], vec![(2, Outcome::NotSent)]));
        assert_eq!(calls.next_due(), Some(second(5)), "never in the past");
    }

    #[test]
    fn a_call_that_is_never_answered_gives_its_slot_back() {
        let mut calls = CallSlots::with_slots(1);
        calls.add(effect(1, 4));
        turn(&mut calls, second(0));
        assert_eq!(calls.next_due(), Some(second(5)));
        assert_eq!(turn(&mut calls, second(4)), (vec![], vec![]));
        assert_eq!(turn(&mut calls, second(5)), (vec![], vec![(1, Outcome::Unknown)]));
        assert_eq!(calls.open(), 0);
    }

    #[test]
    fn while_nobody_is_there_the_same_is_not_tried_again_at_once() {
        let mut calls = CallSlots::with_slots(1);
        calls.add(effect(1, 4));
        turn(&mut calls, second(0));
        let refused = Reply::new(EffectId(1), Outcome::NotSent);
        assert_eq!(calls.answered(refused, second(1)), None);
        assert_eq!((calls.open(), calls.credit().binds), (1, 0));
        assert_eq!(calls.next_due(), Some(second(1).plus(REST)));
        assert_eq!(turn(&mut calls, second(2)), (vec![], vec![(1, Outcome::NotSent)]));
    }
}
