//! Keeps the target of a move free of Quorate's other pods, and leads the member there. Other
//! schedulers do not know of it.

use std::sync::Arc;

use super::record::Record;
use crate::api::MovePhase;
use crate::cache::{Cache, PodState};
use crate::snapshot::PodInfo;

/// What the uid of a stand-in starts with.
const STAND_IN: &str = "successor of ";

/// What holds the target of a new move. A member that is still on its node has a stand-in, which
/// no pod can be mistaken for.
pub(super) fn first_holder(member: &Arc<PodInfo>, record: &Record) -> Arc<PodInfo> {
    if record.wanted.spec.from.is_empty() {
        return member.clone();
    }
    let uid = format!("{STAND_IN}{}", member.uid).into();
    Arc::new(PodInfo { uid, ..PodInfo::clone(member) })
}

/// Brings the hold of a move up to date. Returns a pod whose room has become free.
pub(super) fn update(record: &mut Record, cache: &mut Cache) -> Option<Arc<PodInfo>> {
    let new = holder(record, cache);
    let old = std::mem::replace(&mut record.held, new.clone());
    let target = &record.wanted.spec.to;

    let ended = old.filter(|old| new.as_ref().is_none_or(|new| new.uid != old.uid));
    let freed = ended.filter(|old| {
        cache.snapshot.is_nominated(&old.uid, target)
            && cache.nominated_node(old) != target
            && cache.snapshot.withdraw_nomination(&old.uid)
    });

    // A pod that preempts others elsewhere has a node set aside already.
    if let Some(pod) = new.filter(|pod| cache.nominated_node(pod).is_empty()) {
        cache.snapshot.nominate(pod, target);
    }
    freed
}

fn holder(record: &Record, cache: &Cache) -> Option<Arc<PodInfo>> {
    let object = &record.wanted;
    let is_pending = |uid: &str| cache.state(uid) == Some(&PodState::Pending);

    match record.phase() {
        phase if !phase.is_active() => None,
        _ if object.spec.from.is_empty() => {
            cache.pod(&object.spec.pod_uid).filter(|pod| is_pending(&pod.uid)).cloned()
        }
        MovePhase::MakingRoom => record.held.clone(),
        _ => match successor(record, cache) {
            Some(pod) => is_pending(&pod.uid).then(|| pod.clone()),
            // A real pod that has held the target has its node by now, or is gone.
            None => record.held.clone().filter(|held| held.uid.starts_with(STAND_IN)),
        },
    }
}

/// The pod that replaces the member. A ReplicaSet gives it another name.
fn successor<'a>(record: &Record, cache: &'a Cache) -> Option<&'a Arc<PodInfo>> {
    let object = &record.wanted;
    let same_name = cache.uid_of(&object.pod()).filter(|uid| **uid != object.spec.pod_uid);
    if let Some(uid) = same_name {
        return cache.pod(uid);
    }

    let held = record.held.as_ref().filter(|held| held.is_of("ReplicaSet"))?;
    let view = cache.snapshot.view();
    let memberships = view.memberships(held);
    let mut waiting = cache.snapshot.groups().get(&memberships.first()?.key)?.waiting.values();
    waiting.find(|pod| pod.template.owner == held.template.owner)
}
