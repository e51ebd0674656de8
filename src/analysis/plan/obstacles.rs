//! What keeps a database in a crowded domain.

use super::crowding::Crowding;
use super::trial::Trial;
use crate::analysis::audit::Obstacle;
use crate::analysis::safety::{Progress, Replay, known_places};
use crate::groups::GroupKey;
use crate::placement::GroupStanding;

/// Why a database is still crowded; none if it is not.
pub(super) fn obstacle(
    trial: &mut Trial<'_>,
    replay: &Replay<'_>,
    key: &GroupKey,
) -> Option<Obstacle> {
    let domains = &replay.domains;
    let (member, wanted) = {
        let view = trial.view();
        let group = GroupStanding::of(&view, domains, key)?;
        let crowding = Crowding::of(&group, domains);
        if crowding.need().surplus == 0 {
            return None;
        }
        let member = group.voters().into_iter().rfind(|member| crowding.contains(member.node))?;
        let mut wanted = group.eligible.clone();
        wanted.difference_with(&group.full_for(domains, member));
        (member.clone(), wanted)
    };

    let evicted = trial.evict(&member.pod.uid, true)?;
    let view = trial.view();
    let mut open = known_places(&view, domains, member.node);
    open.intersect_with(&wanted);
    let has_room = replay.feasible(&evicted.pod, &view).into_iter().any(|node| open.contains(node));
    let found = match replay.may_move(&Progress::default(), &member.pod, member.pod.has_claims()) {
        Err(blocker) if has_room => blocker.into(),
        _ => Obstacle::of(replay.framework, &evicted.pod, &view, &wanted),
    };

    trial.put_back(evicted);
    Some(found)
}
