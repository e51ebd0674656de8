//! Polls each placeholder's Events, the only way to learn whether an autoscaler adds a node for it.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{Instant, Str};
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::own_pods::ShownPod;
use crate::scheduler::{EffectId, Op, Outcome, Reply};
use crate::snapshot::NODE_START_MAX;

/// How often a placeholder's events are read. Cluster Autoscaler checks pending pods every 10 s.
const LOOK_EVERY: Duration = Duration::from_secs(15);
/// The polling interval after `NODE_START_MAX`. By then, events only affect status messages.
const LATER_LOOK_EVERY: Duration = Duration::from_secs(10 * 60);

#[derive(Debug, Default)]
pub(super) struct Answers {
    /// The state of polling each placeholder's events, by the uid of the placeholder.
    looks: BTreeMap<Str, Look>,
    /// When Quorate last read an autoscaler's event about any placeholder.
    heard: Option<Instant>,
}

#[derive(Debug)]
pub(super) struct Answer {
    /// The autoscaler has ordered a node for this placeholder.
    pub has_ordered: bool,
    /// The message of the autoscaler's last event, if that is a refusal.
    pub refusal: Option<Str>,
}

#[derive(Debug)]
struct Look {
    member: Str,
    call: Option<EffectId>,
    first: Instant,
    next: Option<Instant>,
}

impl Answers {
    /// Whether this process has ever read an autoscaler's event about a placeholder.
    pub(super) fn are_given(&self) -> bool {
        self.heard.is_some()
    }

    /// Whether an autoscaler's event about any placeholder was read recently. If so, a placeholder
    /// without events is assumed to fit on a node being added: all other cases get an event.
    pub(super) fn are_recent(&self, now: Instant) -> bool {
        self.heard.is_some_and(|time| now.since(time) < NODE_START_MAX)
    }

    /// Polls the events of each (member uid, placeholder) that is due. Returns when to call again.
    pub(super) fn look<'a>(
        &mut self,
        members: impl Iterator<Item = (&'a Str, &'a ShownPod)>,
        has_autoscaler: bool,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Option<Instant> {
        let mut earlier = std::mem::take(&mut self.looks);
        let next = Some(now.plus(LOOK_EVERY));
        for (member, ShownPod { key, uid, .. }) in members {
            let new = Look { member: member.clone(), call: None, first: now, next };
            let mut look = earlier.remove(uid).filter(|look| look.member == *member).unwrap_or(new);
            if look.next.is_some_and(|next| next <= now) {
                let op = Op::FindScaleUp { pod: key.clone(), uid: uid.clone() };
                look.call = Some(calls.send_unshared(op, now));
                look.next = match now.since(look.first) < NODE_START_MAX {
                    true => next,
                    false => has_autoscaler.then(|| now.plus(LATER_LOOK_EVERY)),
                };
            }
            self.looks.insert(uid.clone(), look);
        }
        self.looks.values().filter_map(|look| look.next).min()
    }

    /// Extracts the member's uid and the autoscaler's decision from the reply to an event poll.
    pub(super) fn take_in(&mut self, reply: &Reply, now: Instant) -> Option<(&Str, Answer)> {
        let look = self.looks.values().find(|look| look.call == Some(reply.id))?;
        let Outcome::Applied(promise) = &reply.outcome else { return None };
        let refusal = Some(reply.message.clone()).filter(|text| !text.is_empty());
        promise.as_ref().or(refusal.as_ref())?;
        self.heard = Some(now);
        Some((&look.member, Answer { has_ordered: promise.is_some(), refusal }))
    }
}
