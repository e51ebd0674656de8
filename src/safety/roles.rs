//! Whether a member may give up its role, or take another one.

use super::blocker::Blocker;
use super::conditions::{all_members_work, database_of};
use crate::groups::{GroupKey, Seat};
use crate::placement::{FailureDomains, Health};
use crate::snapshot::{Member, View};

/// The members of a database that may exchange their roles: its primaries, and the replicas that
/// have caught up and can be promoted. There are none unless the database has answered. A replica
/// on a cordoned node is left out, because it is about to leave.
pub(crate) fn exchangeable(
    view: &View<'_>,
    domains: &FailureDomains,
    key: &GroupKey,
) -> Result<Vec<(Member, Seat)>, Blocker> {
    let database = database_of(view, domains, &key.namespace, &key.cluster);
    all_members_work(view, &database, &Default::default())?;

    let mut members: Vec<&Member> = database.iter().flat_map(|it| it.pods.voters()).collect();
    members.sort_by_key(|member| &member.pod.key);
    members.dedup_by_key(|member| member.pod.uid.clone());
    let is_ready = |member: &&Member| Health::of(view, &member.pod, member.node).is_ready();
    let seated = members.into_iter().filter(is_ready).filter_map(|member| {
        let seat = view.snapshot().groups().seat(&member.pod.key)?;
        let stays = seat.is_primary || !view.nodes().info(member.node).is_cordoned();
        (seat.may_lead && stays).then(|| (member.clone(), seat.clone()))
    });
    Ok(seated.collect())
}
