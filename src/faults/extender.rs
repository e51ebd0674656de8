//! A scheduler extender that is slow, fails, changes its mind, or answers a former leader. Once the
//! faults have ended, it accepts every node, so the promises about pending pods hold unchanged.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use super::dice::Dice;
use super::events::{Who, WorldEvent};
use super::pods::is_hold;
use super::world::World;
use crate::model::Str;
use crate::scheduler::{EffectId, Op, Outcome, Reply};
use crate::snapshot::ExtenderAnswer;

/// Of a thousand questions, so many fail, and so many get a slow answer.
const TROUBLE_PERMILLE: u64 = 100;
/// Of a thousand questions, so many are the last of their leader.
const LAST_PERMILLE: u64 = 10;

pub(super) struct ExtenderModel {
    dice: Dice,
    /// The uid of the pod of each open question.
    open: FxHashMap<(Who, EffectId), Str>,
    /// The accepted nodes of the last answer that a process has got about a pod.
    latest: FxHashMap<(Who, Str), BTreeSet<Str>>,
    /// How often each thing has happened.
    pub counts: BTreeMap<&'static str, u64>,
}

impl ExtenderModel {
    pub(super) fn new(seed: u64) -> Self {
        let dice = Dice::new(seed, "extender");
        Self {
            dice,
            open: FxHashMap::default(),
            latest: FxHashMap::default(),
            counts: BTreeMap::new(),
        }
    }

    fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    /// A process has taken a reply in. An error replaces the last answer too.
    pub(super) fn note_reply(&mut self, who: Who, reply: &Reply) {
        if let Some(uid) = self.open.remove(&(who, reply.id)) {
            let accepted = reply.extenders.iter().flat_map(|answer| answer.accepted.keys());
            self.latest.insert((who, uid), accepted.cloned().collect());
        }
    }

    fn answer(&mut self, nodes: &[Str], is_healed: bool) -> ExtenderAnswer {
        let refused = self.dice.pick(&[0, 0, 300, 700, 1000]).filter(|_| !is_healed);
        let mut answer = ExtenderAnswer::default();
        for node in nodes.iter().cloned() {
            if refused.is_some_and(|permille| self.dice.permille(*permille)) {
                answer.refused.entry("no disk".into()).or_default().push(node);
            } else {
                answer.accepted.insert(node, self.dice.range(0, 5_000).cast_signed());
            }
        }
        if !answer.refused.is_empty() {
            self.count("refusals");
        }
        answer
    }
}

impl World<'_> {
    /// A question leaves its process.
    pub(super) fn consult(&mut self, who: Who, id: EffectId, uid: &Str, nodes: &[Str]) {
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
            // The process stands still for longer than its lease, and reads the answer afterwards.
            self.seats[who.seat].held.get_or_insert_default();
            self.push(resumes, WorldEvent::Resume(who.seat));
        }
    }

    /// S26. Each preemption and each new volume begins with a nomination.
    pub(super) fn check_accepted(&mut self, who: Who, op: &Op) {
        let Some(model) = &mut self.extender else { return };
        let (Op::Bind { pod, uid, node, .. } | Op::Nominate { pod, uid, node }) = op else {
            return;
        };
        if node.is_empty() || is_hold(pod) {
            return;
        }
        model.count("placements");
        let accepted = model.latest.get(&(who, uid.clone()));
        if !accepted.is_some_and(|nodes| nodes.contains(node)) {
            let text = format!("{pod} goes to {node}, but the extender has accepted {accepted:?}");
            self.checker.report("S26", text, &[&pod.name]);
        }
    }
}
