//! Shares the limited number of placeholders among the members that ask for nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use super::NodeRequest;
use crate::model::{Instant, PodKey, Str};

/// The most placeholders in the cluster. Each costs a read of its events every 15 s.
const PLACEHOLDERS_MAX: usize = 100;
/// The most placeholders for one namespace. Members over the limit get their nodes later, so the
/// value is high enough for a namespace that starts all its databases at once.
const OF_NAMESPACE_MAX: usize = 50;
/// How long a member keeps its placeholder while the limits leave other members without one. Losing
/// a placeholder is harmless, because an autoscaler does not cancel a scale-up in progress.
const TURN: Duration = Duration::from_secs(2 * 60);
/// The longer time limit once every member has had a placeholder. Saves writes for futile requests.
const LATER_TURN: Duration = Duration::from_secs(60 * 60);

#[derive(Debug, Default)]
pub(super) struct Slots {
    pub shares: BTreeMap<PodKey, Share>,
    /// When a member next has to give up its placeholder. None if no member is waiting for one.
    pub next_change: Option<Instant>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Share {
    /// When the member last reached the time limit for keeping a placeholder. None if it never has.
    last_turn: Option<Instant>,
    /// When the member was last granted a placeholder. None while the member waits for one.
    turn_began: Option<Instant>,
}

impl Slots {
    /// Whether the limits leave a member without a placeholder for now.
    pub(super) fn has_passed_over(&self, member: &PodKey) -> bool {
        self.shares.get(member).is_some_and(|share| share.turn_began.is_none())
    }

    /// The requests that get a placeholder now. Each namespace gets one before any gets two.
    pub(super) fn choose<'a>(
        &mut self,
        requests: impl Iterator<Item = &'a NodeRequest>,
        now: Instant,
    ) -> Vec<&'a NodeRequest> {
        let earlier = std::mem::take(&mut self.shares);
        let with_share = |request: &'a NodeRequest| {
            (0, earlier.get(&request.member.key).copied().unwrap_or_default(), request)
        };
        let mut queue: Vec<(usize, Share, &NodeRequest)> = requests.map(with_share).collect();
        let turn = turn_among(queue.iter().map(|(_, share, _)| share));
        for (_, share, _) in &mut queue {
            if share.turn_began.take_if(|began| began.plus(turn) <= now).is_some() {
                share.last_turn = Some(now);
            }
        }
        queue.sort_by_key(|(_, share, _)| (share.turn_began.is_none(), share.last_turn));

        let mut counts: BTreeMap<&Str, usize> = BTreeMap::new();
        for (rank, _, request) in &mut queue {
            let count = counts.entry(&request.member.key.namespace).or_default();
            *rank = std::mem::replace(count, *count + 1);
        }
        queue.sort_by_key(|(rank, ..)| *rank);

        let mut chosen = Vec::new();
        for (rank, mut share, request) in queue {
            let has_slot = rank < OF_NAMESPACE_MAX && chosen.len() < PLACEHOLDERS_MAX;
            share.turn_began = has_slot.then(|| share.turn_began.unwrap_or(now));
            chosen.extend(has_slot.then_some(request));
            self.shares.insert(request.member.key.clone(), share);
        }
        let turn = turn_among(self.shares.values());
        let ends = self.shares.values().filter_map(|share| Some(share.turn_began?.plus(turn)));
        self.next_change = if chosen.len() < self.shares.len() { ends.min() } else { None };
        chosen
    }
}

fn turn_among<'a>(mut shares: impl Iterator<Item = &'a Share>) -> Duration {
    let has_newcomer = shares.any(|share| share.last_turn.or(share.turn_began).is_none());
    if has_newcomer { TURN } else { LATER_TURN }
}
