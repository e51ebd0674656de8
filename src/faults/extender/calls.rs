//! Answers the requests of simulated processes to the extender, and checks that the processes
//! obey the answers.

use crate::faults::events::{Who, WorldEvent};
use crate::faults::pods::is_hold;
use crate::faults::world::World;
use crate::model::Str;
use crate::scheduler::{EffectId, Op, Outcome, Reply};

/// The chance, in thousandths, that a request to the extender fails. A slow answer has the same
/// chance.
const TROUBLE_PERMILLE: u64 = 100;
/// Of a thousand requests to the extender, how many pause the leader until it has lost its lease.
/// This happens only in runs with a leader election.
const LAST_PERMILLE: u64 = 10;

impl World<'_> {
    /// Schedules the extender's answer to the call `id`, which asks about `nodes` for the pod
    /// `uid`. The answer can be slow or an error.
    pub(in crate::faults) fn consult(&mut self, who: Who, id: EffectId, uid: &Str, nodes: &[Str]) {
        let is_healed = self.healed;
        let Some(model) = &mut self.extender else { return };
        model.open.insert((who, id), uid.clone());
        model.count("questions");
        let mut strikes = |what, permille| {
            let strikes = !is_healed && model.dice.permille(permille);
            if strikes {
                model.count(what);
            }
            strikes
        };
        let fails = strikes("errors", TROUBLE_PERMILLE);
        let is_slow = strikes("delays", TROUBLE_PERMILLE);
        let is_last = self.plan.seats > 1 && strikes("takeovers", LAST_PERMILLE);

        let reply = match fails {
            true => Reply { message: "status 500".into(), ..Reply::new(id, Outcome::Unknown) },
            false => Reply {
                extenders: Some(Box::new(model.answer(nodes, is_healed))),
                ..Reply::new(id, Outcome::Applied(None))
            },
        };
        // Some slow answers come after the process has given up.
        let at = self.now.plus(model.dice.millis(1, if is_slow { 20_000 } else { 10 }));
        let resumes = self.now.plus(model.dice.millis(20_000, 40_000));
        self.tell(|| format!("the extender says of {uid}: {:?}", reply.extenders));
        self.push(at, WorldEvent::Answer(who, Box::new(reply), false));
        if is_last {
            // The process pauses for longer than its lease lasts, and reads the answer afterwards.
            self.seats[who.seat].held.get_or_insert_default();
            self.push(resumes, WorldEvent::Resume(who.seat));
        }
    }

    /// S26: checks that a pod is bound or nominated only to a node that the extender has accepted.
    /// This covers preemptions and new volumes too, because each begins with a nomination.
    pub(in crate::faults) fn check_accepted(&mut self, who: Who, op: &Op) {
        let Some(model) = &mut self.extender else { return };
        let (Op::Bind { pod, uid, node, .. } | Op::Nominate { pod, uid, node }) = op else {
            return;
        };
        if node.is_empty() || is_hold(pod) {
            return;
        }
        model.count("placements");
        self.checker.checks.count("S26");
        let accepted = model.latest.get(&(who, uid.clone()));
        if !accepted.is_some_and(|nodes| nodes.contains(node)) {
            let text = format!("{pod} goes to {node}, but the extender has accepted {accepted:?}");
            self.checker.report("S26", text, &[&pod.name]);
        }
    }
}
