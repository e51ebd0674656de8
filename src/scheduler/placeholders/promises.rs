//! Finds out whether an autoscaler adds a node for a placeholder. It says so only in an event.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{Instant, Str};
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::own_pods::ShownPod;
use crate::scheduler::{EffectId, Op, Outcome, RepairOp, Reply};

/// Cluster Autoscaler looks at pending pods every ten seconds.
const LOOK_EVERY: Duration = Duration::from_secs(20);

/// The last look for each waiting member, by uid.
#[derive(Debug, Default)]
pub(super) struct Promises(BTreeMap<Str, Look>);

#[derive(Debug)]
struct Look {
    call: Option<EffectId>,
    next: Instant,
}

impl Promises {
    /// Reads the events of the placeholders of these members. Returns when to call again.
    pub(super) fn look<'a>(
        &mut self,
        members: impl Iterator<Item = (&'a Str, &'a ShownPod)>,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Option<Instant> {
        let mut earlier = std::mem::take(&mut self.0);
        let next = now.plus(LOOK_EVERY);
        for (member, ShownPod { key, uid, .. }) in members {
            let mut look = earlier.remove(member).unwrap_or(Look { call: None, next });
            if look.next <= now {
                let op = RepairOp::FindScaleUp { pod: key.clone(), uid: uid.clone() };
                look = Look { call: Some(calls.send_unshared(Op::Repair(op), now)), next };
            }
            self.0.insert(member.clone(), look);
        }
        self.0.values().map(|look| look.next).min()
    }

    /// The uid of the member to which an answer promises a node.
    pub(super) fn promised_by(&self, reply: &Reply) -> Option<&Str> {
        let (member, _) = self.0.iter().find(|(_, look)| look.call == Some(reply.id))?;
        matches!(reply.outcome, Outcome::Applied(Some(_))).then_some(member)
    }
}
