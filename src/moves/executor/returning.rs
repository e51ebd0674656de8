//! The last phase of a move: waits until the member is back and all members are ready.

use std::collections::BTreeSet;

use super::{Executor, Observed, database, voters};
use crate::api::{self, MovePhase};
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, Health};
use crate::safety::{Exposure, members_are_up};
use crate::snapshot::{Member, View};

impl Executor {
    pub(super) fn await_return(&mut self, seen: &Observed<'_>) {
        let Observed { view, domains, away, now, .. } = *seen;
        let database = database(&self.object, view, domains);
        let is_safe =
            |group: &GroupStanding<'_>| Exposure::of(group, domains) == Exposure::default();
        let stuck = voters(&database).find_map(|Member { pod, node, .. }| {
            let node = view.nodes().name(*node);
            Some(format!(
                "{} does not start on node {node}: {:?}",
                pod.key.name, pod.start_failure?
            ))
        });

        if is_back(&self.object, view, domains, away) {
            if voters(&database)
                .any(|member| *view.nodes().name(member.node) == self.object.spec.to)
                || database.iter().all(is_safe)
            {
                self.enter(MovePhase::Succeeded, "all members are ready", now);
            } else {
                let reason = "the target could not take the member, which is ready on another node";
                self.enter(MovePhase::Failed, reason, now);
            }
        } else if self.deadline() <= now {
            let cause = stuck.map(|cause| format!("; {cause}")).unwrap_or_default();
            let reason = format!("not all members were ready again within an hour{cause}");
            self.enter(MovePhase::Failed, &reason, now);
        } else if let Some(cause) = stuck {
            self.object.status.message = cause.into();
        }
    }
}

/// Whether the old pod of a move is gone, and all members report that they are ready. After a
/// rebuild, other members may still be pending, because they wait for their own rebuilds.
pub(crate) fn is_back(
    object: &api::Move,
    view: &View<'_>,
    domains: &FailureDomains,
    away: &BTreeSet<Str>,
) -> bool {
    let database = database(object, view, domains);
    let is_rebuilt = object.is_rebuild()
        && voters(&database).any(|member| member.pod.key.name == object.spec.pod);
    view.snapshot().pod(&object.spec.pod_uid).is_none()
        && (is_rebuilt
            || database.iter().all(|group| members_are_up(view, group, None, away).is_ok()))
        && voters(&database).all(|member| Health::of(view, &member.pod, member.node).is_ready())
}

/// Whether this move blocks its target node, so that no other running member may be moved there. An
/// active move does. A failed move does if a voter of its database is down on that node. The move
/// of a pending member never blocks its target.
pub(crate) fn occupies_target(
    object: &api::Move,
    view: &View<'_>,
    domains: &FailureDomains,
) -> bool {
    let is_down_there = |member: &Member| {
        *view.nodes().name(member.node) == object.spec.to
            && Health::of(view, &member.pod, member.node).is_down()
    };
    match object.status.phase {
        _ if object.spec.from.is_empty() => false,
        MovePhase::Failed => voters(&database(object, view, domains)).any(is_down_there),
        phase => phase.is_active(),
    }
}
