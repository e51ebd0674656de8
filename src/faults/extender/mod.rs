//! A scheduler extender that is slow, fails, changes its mind, or answers a former leader. Once the
//! faults have ended, it accepts every node, so the promises about pending pods hold unchanged.

mod calls;

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use super::dice::Dice;
use super::events::Who;
use crate::model::Str;
use crate::scheduler::{EffectId, Reply};
use crate::snapshot::ExtenderAnswer;

pub(super) struct ExtenderModel {
    dice: Dice,
    /// The uid of the pod of each unanswered request.
    open: FxHashMap<(Who, EffectId), Str>,
    /// The accepted nodes of the last answer that a process has got about a pod.
    latest: FxHashMap<(Who, Str), BTreeSet<Str>>,
    /// How often each kind of event has occurred, for example "errors" or "delays".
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

    /// Records the accepted nodes of a reply that a process has received. After an error, no node
    /// counts as accepted.
    pub(super) fn note_reply(&mut self, who: Who, reply: &Reply) {
        if let Some(uid) = self.open.remove(&(who, reply.id)) {
            let accepted = reply.extenders.iter().flat_map(|answer| answer.accepted.keys());
            self.latest.insert((who, uid), accepted.cloned().collect());
        }
    }

    /// Whether the last answer that a process has got about the pod `uid` accepts the node.
    pub(super) fn accepts(&self, who: Who, uid: &Str, node: &Str) -> bool {
        self.latest.get(&(who, uid.clone())).is_some_and(|nodes| nodes.contains(node))
    }

    fn answer(&mut self, nodes: &[Str], is_healed: bool) -> ExtenderAnswer {
        let refused = self.dice.pick(&[0, 0, 300, 700, 1000]);
        let mut answer = ExtenderAnswer::default();
        for node in nodes.iter().cloned() {
            if !is_healed && refused.is_some_and(|permille| self.dice.permille(*permille)) {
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
