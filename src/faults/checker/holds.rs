//! S20 and S21: preemption for one pod does not repeat without end, and holds never run. This
//! module also records where a process has placed a pod before it writes anything about that pod.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Checker;
use crate::api::Pod;
use crate::api::hold::{HELD_NODE, HeldRoom, Purpose};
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
const HOLDS_MAX: usize = 384;

/// What the checker remembers about preemption, by process and by the uid of the pending pod.
#[derive(Debug, Default)]
pub struct PreemptionRecord {
    /// The nominated pods for which the next deletion of a victim counts as a new round of
    /// preemption.
    nominated: BTreeSet<(usize, Str)>,
    /// When the first victim of each round of preemption was deleted.
    rounds: BTreeMap<(usize, Str), Vec<Instant>>,
    /// The old node of each restarted member whose hold was denied, by the uid of its new pod.
    denied_restarts: BTreeMap<Str, Str>,
    /// For each process, the uids of the restarted members whose room it still reserved although
    /// their hold was denied. The two lists are from before and after its last turn.
    kept: BTreeMap<usize, [Vec<Str>; 2]>,
}

impl PreemptionRecord {
    pub(super) fn nominates(&mut self, process: usize, uid: &Str) {
        self.nominated.insert((process, uid.clone()));
    }

    /// Whether the process still keeps `pod` out of the room that the restarted `member` had on
    /// `node`, although the API server denied the member's hold.
    pub(super) fn keeps_room(&self, process: usize, member: &Pod, node: &Str, pod: &Pod) -> bool {
        let mut kept = self.kept.get(&process).into_iter().flatten().flatten();
        member.spec.node_name.is_empty()
            && member.metadata.uid != pod.metadata.uid
            && member.priority() >= pod.priority()
            && self.denied_restarts.get(&member.metadata.uid) == Some(node)
            && kept.any(|uid| *uid == member.metadata.uid)
    }

    /// Records the restarted members whose room the process still reserves although the API server
    /// refused to create their hold pod. Only the cache of the process shows when such a
    /// reservation ends.
    fn note_kept(&mut self, process: usize, cache: &Cache) {
        let kept = self.denied_restarts.iter().filter(|(uid, node)| {
            let mut held = cache.snapshot.nominated_for(node);
            cache.pod(uid).is_some_and(|member| held.any(|it| it.key == member.key))
        });
        let [before, after] = self.kept.entry(process).or_default();
        *before = std::mem::replace(after, kept.map(|(uid, _)| uid.clone()).collect());
    }

    /// Forgets the records of a restarted process, which knows nothing of earlier rounds
    /// of preemption.
    pub(super) fn restarts(&mut self, process: usize) {
        self.rounds.retain(|(other, _), _| *other != process);
        self.kept.remove(&process);
    }
}

impl Checker {
    /// Notes the nodes that a process has chosen for its pending pods by the end of a turn. While a
    /// pod waits for its hold, the scheduler already counts it on its node when it places the pod's
    /// siblings, although nothing is written about the pod yet.
    pub fn note_choices(&mut self, process: usize, cache: &Cache) {
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let chosen =
            mirror.pods.iter().filter_map(|(key, pod)| match cache.state(&pod.metadata.uid) {
                Some(PodState::Assumed { node }) => Some((key.clone(), node.clone())),
                _ => None,
            });
        let [before, after] = self.chosen.entry(process).or_default();
        *before = std::mem::replace(after, chosen.collect());
        self.preemption.note_kept(process, cache);
    }

    /// Records that the API server has denied the hold of a restarting member. Quorate still keeps
    /// its own pods out of that member's room.
    pub(in crate::faults) fn note_denied_restart(&mut self, room: &HeldRoom, history: &History) {
        if room.purpose == Purpose::Restart
            && let Some(pod) = history.pods.get(&room.member)
        {
            self.preemption.denied_restarts.insert(pod.metadata.uid.clone(), room.node.clone());
        }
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
    pub fn preempted(&mut self, process: usize, key: &PodKey, history: &History, now: Instant) {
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
        let rounds = self.preemption.rounds.entry(id).or_default();
        rounds.retain(|at| now.since(*at) < ROUNDS_WITHIN);
        rounds.push(now);
        if rounds.len() > ROUNDS_MAX {
            let name = &pod.metadata.name;
            let text = format!("{name} preempts {} times in {ROUNDS_WITHIN:?}", rounds.len());
            self.report("S20", text, &[name]);
        }
    }

    pub(super) fn check_hold(&mut self, write: &StoredWrite, history: &History) {
        let Some(StoredObject::Pod(hold)) = write.new.as_ref().filter(|_| is_hold(&write.key))
        else {
            return;
        };
        let holds = history.pods.keys().filter(|key| is_hold(key)).count();

        let wrong = if !hold.spec.node_name.is_empty() || hold.spec.scheduling_gates.is_empty() {
            "may run".to_owned()
        } else if holds > HOLDS_MAX {
            format!("is one of {holds}")
        } else {
            return;
        };
        self.report("S21", format!("the hold {} {wrong}", write.key), &[&write.key.name]);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::snapshot::PodInfo;
    use crate::testing::pod;

    #[test]
    fn a_denied_hold_excuses_an_eviction_only_while_its_process_keeps_the_room() {
        let member = pod("db-0").uid("db-0").build();
        let preemptor = pod("urgent").uid("urgent").build();
        let node = Str::from("n1");
        let mut record = PreemptionRecord::default();
        record.denied_restarts.insert("db-0".into(), node.clone());
        let mut cache = Cache::default();
        cache.set_pod(&member);
        cache.snapshot.nominate(Arc::new(PodInfo::new(&pod("db-0").uid("hold").build())), &node);

        record.note_kept(0, &cache);
        assert!(record.keeps_room(0, &member, &node, &preemptor));
        assert!(!record.keeps_room(1, &member, &node, &preemptor));

        // The room still counts as kept during the turn in which the hold ends.
        cache.snapshot.withdraw_nomination("hold");
        for expected in [true, false] {
            record.note_kept(0, &cache);
            assert_eq!(record.keeps_room(0, &member, &node, &preemptor), expected);
        }
    }
}
