//! Calls about the lease on their way to the API server and back.

use super::events::{Who, WorldEvent};
use super::fault::Fault;
use super::world::World;
use crate::lease::{LeaseAnswer, LeaseCall, LeaseRequest};

impl World<'_> {
    /// Sends a candidate's call about the lease to the API server, unless a fault loses the call.
    pub(super) fn stand(&mut self, who: Who, call: LeaseCall) {
        if self.strikes(Fault::LostRequest) {
            return self.inject(Fault::LostRequest, || format!("lease: {:?}", call.request));
        }
        let at = self.arrival();
        self.push(at, WorldEvent::Stand(who, Box::new(call)));
    }

    /// Carries out a call about the lease at the API server, and sends the answer. Faults can fail
    /// the call or lose the answer.
    pub(super) fn stood(&mut self, who: Who, call: &LeaseCall) {
        let fails = self.strikes(Fault::Unavailable);
        let answer = if fails {
            self.inject(Fault::Unavailable, || format!("lease: {:?}", call.request));
            LeaseAnswer::Failed
        } else {
            self.lease.call(&call.request, self.now)
        };
        self.tell(|| format!("process {} about the lease: {:?}", who.seat, call.request));
        if let (LeaseRequest::Update { draft, .. }, LeaseAnswer::Found(_)) =
            (&call.request, &answer)
            && draft.holder.is_empty()
        {
            self.checker.released(who.seat, &self.history);
        }
        if self.strikes(Fault::LostReply) {
            return self.inject(Fault::LostReply, || "lease".to_owned());
        }
        let at = self.arrival();
        self.push(at, WorldEvent::Elect(who, call.number, Box::new(answer)));
    }

    /// Delivers the answer to a call about the lease to the process that sent the call.
    pub(super) fn elected(&mut self, who: Who, number: u64, answer: LeaseAnswer) {
        let now = self.now;
        let Some(host) = self.host(who) else { return };
        let own = host.clock.read(now);
        host.elected(own, number, answer.clone());
        self.checker.elected(who.seat, number, &answer);
        self.turn_by(who.seat, now);
    }
}
