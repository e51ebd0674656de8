//! S20 and S21: preemption for one pod does not repeat without end, and holds never run. This
//! module also records where a process has placed a pod before it writes anything about that pod.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Checker;
use crate::api::hold::{HELD_NODE, HeldRoom, Purpose};
use crate::api::{Object as _, Pod};
use crate::cache::{Cache, PodState};
use crate::faults::history::{History, StoredObject, StoredWrite};
use crate::faults::mirror::Mirror;
use crate::faults::pods::is_hold;
use crate::model::{Instant, PodKey, Str};

/// The most rounds of preemption that a process may begin for one pod within `ROUNDS_WITHIN`.
/// Quorate gives up after three rounds. The checker allows two more, because a victim whose
/// deletion got no answer may leave late.
const ROUNDS_MAX: usize = 5;
const ROUNDS_WITHIN: Duration = Duration::from_secs(25 * 60);

/// What the checker remembers about preemption, by process and by the uid of the pending pod.
#[derive(Debug, Default)]
pub(crate) struct PreemptionRecord {
    /// The nominated pods for which the next deletion of a victim counts as a new round of
    /// preemption.
    nominated: BTreeSet<(usize, Str)>,
    /// When the first victim of each round of preemption was deleted.
    rounds: BTreeMap<(usize, Str), Vec<Instant>>,
    /// The holds that a process has asked for, by member and node. The member may have no pod.
    asked: BTreeMap<(PodKey, Str), Pod>,
    /// Those that the API server has denied.
    denied: BTreeSet<(PodKey, Str)>,
    /// For each process, the pods for which it keeps room, with their nodes. The two lists are from
    /// before and after its last turn.
    promised: BTreeMap<usize, [Vec<(PodKey, Str)>; 2]>,
}

impl PreemptionRecord {
    pub(super) fn nominates(&mut self, process: usize, uid: &Str) {
        self.nominated.insert((process, uid.clone()));
    }

    /// The pods for which a process has kept room during its last turn, with their nodes.
    pub(super) fn promised(&self, process: usize) -> impl Iterator<Item = &(PodKey, Str)> {
        self.promised.get(&process).into_iter().flatten().flatten()
    }

    pub(super) fn is_denied(&self, member: &PodKey, node: &Str) -> bool {
        self.denied.contains(&(member.clone(), node.clone()))
    }

    /// The holds on `node` whose room the process keeps from `pod`. It does so before the watch
    /// shows them, and also if the API server has denied them.
    pub(super) fn kept_from(&self, process: usize, node: &Str, pod: &Pod) -> Vec<&Pod> {
        let kept = self.asked.iter().filter(|(place, hold)| {
            place.1 == *node
                && place.0 != pod.key()
                && hold.priority() >= pod.priority()
                && self.promised(process).any(|promised| promised == *place)
        });
        kept.map(|(_, hold)| hold).collect()
    }

    /// Records for whom the process keeps room on these nodes. If a hold is denied or does not
    /// exist yet, only the cache of the process shows that.
    fn note_promised<'a>(
        &mut self,
        process: usize,
        nodes: impl Iterator<Item = &'a PodKey>,
        cache: &Cache,
    ) {
        let promised = nodes.flat_map(|node| {
            cache.snapshot.nominated_for(&node.name).map(|pod| (pod.key.clone(), node.name.clone()))
        });
        let [before, after] = self.promised.entry(process).or_default();
        *before = std::mem::replace(after, promised.collect());
    }

    /// Forgets the records of a restarted process, which knows nothing of earlier rounds
    /// of preemption.
    pub(super) fn restarts(&mut self, process: usize) {
        self.rounds.retain(|(other, _), _| *other != process);
        self.promised.remove(&process);
    }
}

impl Checker {
    /// Notes the nodes that a process has chosen for its pending pods by the end of a turn. While a
    /// pod waits for its hold, the scheduler already counts it on its node when it places the pod's
    /// siblings, although nothing is written about the pod yet.
    pub(crate) fn note_choices(&mut self, process: usize, cache: &Cache) {
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let chosen =
            mirror.pods.iter().filter_map(|(key, pod)| match cache.state(&pod.metadata.uid) {
                Some(PodState::Assumed { node }) => Some((key.clone(), node.clone())),
                _ => None,
            });
        let [before, after] = self.chosen.entry(process).or_default();
        *before = std::mem::replace(after, chosen.collect());
        self.preemption.note_promised(process, mirror.nodes.keys(), cache);
        self.forget_mended_flaws(process);
    }

    /// Records that a process asks for a hold.
    pub(super) fn note_hold(&mut self, hold: Pod) {
        let Some(room) = HeldRoom::of(&hold) else { return };
        self.restarts.note_hold(&room);
        if room.purpose != Purpose::Overlap {
            self.preemption.asked.insert((room.member, room.node), hold);
        }
    }

    /// Records that the API server has denied a hold. Quorate still keeps its own pods out of
    /// that room.
    pub(in crate::faults) fn note_denied_hold(&mut self, hold: &Pod) {
        let Some(room) = HeldRoom::of(hold) else { return };
        self.restarts.note_refused_hold(&room.member);
        self.orders.note_refused_hold(room.member.clone());
        self.preemption.denied.insert((room.member, room.node));
    }

    /// Returns the nodes on which a process may be reserving room, each paired with the pod that
    /// the room is for. They come from the choices that the process had made before or after its
    /// last turn, and from the holds that it sees.
    pub(super) fn held_places<'a>(
        &'a self,
        process: usize,
        mirror: &'a Mirror,
    ) -> BTreeSet<(PodKey, &'a Str)> {
        let chosen = self.chosen.get(&process).into_iter().flatten().flatten();
        let shown = mirror.pods.iter().filter(|(key, _)| is_hold(key)).filter_map(|(_, hold)| {
            Some((HeldRoom::of(hold)?.member, hold.metadata.annotations.get(HELD_NODE)?))
        });
        chosen.map(|(key, node)| (key.clone(), node)).chain(shown).collect()
    }

    /// S20: records that the victim `key` is preempted. The first victim after a pod's nomination
    /// counts as a new round of preemption for that pod. The victim is ignored unless exactly one
    /// pod waits for its room. `now` is on the clock of the process, because the process cannot
    /// notice that its clock has jumped.
    pub(crate) fn preempted(
        &mut self,
        process: usize,
        key: &PodKey,
        history: &History,
        now: Instant,
    ) {
        let Some(victim) = history.pods.get(key) else { return };
        let waiting = history.pods.values().filter(|pod| {
            let node = self.expected.get(&(process, pod.metadata.uid.clone()));
            pod.spec.node_name.is_empty()
                && pod.priority() > victim.priority()
                && node == Some(&victim.spec.node_name)
        });
        let [pod] = waiting.collect::<Vec<_>>()[..] else { return };

        let id = (process, pod.metadata.uid.clone());
        if !self.preemption.nominated.remove(&id) {
            return;
        }
        self.checks.count("S20");
        let rounds = self.preemption.rounds.entry(id).or_default();
        rounds.retain(|at| now.since(*at) < ROUNDS_WITHIN);
        rounds.push(now);
        if rounds.len() > ROUNDS_MAX {
            let name = &pod.metadata.name;
            let text = format!("{name} preempts {} times in {ROUNDS_WITHIN:?}", rounds.len());
            self.report("S20", text, &[name]);
        }
    }

    pub(super) fn check_hold(&mut self, write: &StoredWrite) {
        let Some(StoredObject::Pod(hold)) = &write.new else { return };
        if !is_hold(&write.key) {
            return;
        }
        self.checks.count("S21");
        if !hold.spec.node_name.is_empty() || hold.spec.scheduling_gates.is_empty() {
            self.report("S21", format!("the hold {} may run", write.key), &[&write.key.name]);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::api::hold::{HELD_BECAUSE, HELD_FOR};
    use crate::snapshot::PodInfo;
    use crate::testing::pod;

    #[test]
    fn an_unseen_hold_counts_while_its_process_keeps_the_room_even_before_the_member_has_a_pod() {
        let room = [(HELD_FOR, "default/db-0"), (HELD_NODE, "n1"), (HELD_BECAUSE, "Restart")];
        let mut hold = pod("hold").build();
        hold.metadata.annotations.extend(room.map(|(key, value)| (key.into(), value.into())));
        let mut checker = Checker::default();
        checker.note_hold(hold);
        let mut record = checker.preemption;

        let preemptor = pod("urgent").uid("urgent").build();
        let node = PodKey::new("", "n1");
        let mut cache = Cache::default();
        let stand_in = Arc::new(PodInfo::new(&pod("db-0").uid("hold").build()));
        cache.snapshot.nominate(stand_in, &node.name);
        record.note_promised(0, [&node].into_iter(), &cache);
        assert_eq!(record.kept_from(0, &node.name, &preemptor).len(), 1);
        assert_eq!(record.kept_from(1, &node.name, &preemptor).len(), 0);

        // The room still counts as kept during the turn in which the hold ends.
        cache.snapshot.withdraw_nomination("hold");
        for expected in [1, 0] {
            record.note_promised(0, [&node].into_iter(), &cache);
            assert_eq!(record.kept_from(0, &node.name, &preemptor).len(), expected);
        }
    }
}
