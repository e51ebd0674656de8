//! The executor of moves: the next step follows from the observed cluster alone, and is checked
//! each time. The daemon and `plan --apply` both ask it.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::api::Move;
use crate::groups::GroupKey;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding, Health};
use crate::planted::{Bug, planted};
use crate::safety::{Blocker, keeps_claims, members_are_up, serves_without};
use crate::snapshot::{PodInfo, View};

/// What a move needs now.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Next {
    /// These stateless pods have to leave the target.
    Displace(Vec<Arc<PodInfo>>),
    /// The target is free, and the member may leave.
    Evict(Arc<PodInfo>),
    /// Pods are leaving, or the member is not back yet.
    Wait,
    /// The member is still on its node, and has to stay there.
    Blocked(Blocker),
    /// A pending member has a node. A member that has left is back, and all members are ready.
    Finished,
}

/// `away` are the uids of pods that are being evicted, although the view does not show it yet.
pub(crate) fn next_step(
    object: &Move,
    view: &View<'_>,
    domains: &FailureDomains,
    away: &BTreeSet<Str>,
) -> Next {
    let spec = &object.spec;
    let snapshot = view.snapshot();
    let member = snapshot.pod(&spec.pod_uid);
    let database = || groups_of(view, domains, &object.metadata.namespace, &spec.database);

    let leaving = match member {
        Some(_) if spec.from.is_empty() => return Next::Finished,
        None if spec.from.is_empty() => None,
        Some(pod) if pod.terminating => return Next::Wait,
        Some(pod) => Some(pod),
        None if are_ready(view, &database(), away).is_ok() => return Next::Finished,
        None => return Next::Wait,
    };
    if let Some(Err(blocker)) = leaving.map(|pod| may_leave(view, &database(), pod, away)) {
        return Next::Blocked(blocker);
    }

    let displaced = spec.displaced.iter().filter_map(|pod| snapshot.pod(&pod.uid));
    let staying: Vec<_> = displaced.clone().filter(|pod| !pod.terminating).cloned().collect();
    match leaving {
        _ if !staying.is_empty() => Next::Displace(staying),
        Some(pod) if displaced.count() == 0 => Next::Evict(pod.clone()),
        _ => Next::Wait,
    }
}

/// The replica groups of one database.
pub(crate) fn groups_of<'a>(
    view: &View<'a>,
    domains: &FailureDomains,
    namespace: &Str,
    database: &Str,
) -> Vec<GroupStanding<'a>> {
    view.snapshot()
        .groups()
        .after(Some(&GroupKey::first_of(namespace)))
        .map(|(key, _)| key)
        .take_while(|key| key.namespace == *namespace)
        .filter(|key| key.cluster == *database)
        .filter_map(|key| GroupStanding::of(view, domains, key))
        .collect()
}

/// Whether a member of a database with these groups may be evicted now.
pub(crate) fn may_leave(
    view: &View<'_>,
    database: &[GroupStanding<'_>],
    pod: &PodInfo,
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    let name = || pod.key.name.clone();
    if !planted(Bug::MoveWhileDown) {
        are_ready(view, database, away)?;
    }

    let mut own = database.iter().filter(|group| group.pods.members.contains_key(&pod.uid));
    let first = own.next().ok_or_else(|| Blocker::Guess(name()))?;
    own.chain([first]).try_for_each(|group| serves_without(group, pod, away))?;

    if !is_recreated(pod) {
        return Err(Blocker::NotRecreated(name()));
    }
    keeps_claims(view, pod)?;
    match view.snapshot().budgets().refusing(view, pod) {
        Some(budget) => Err(Blocker::Budget { budget, pod: name() }),
        None => Ok(()),
    }
}

/// Every voter of the database exists and reports that it is ready.
pub(crate) fn are_ready(
    view: &View<'_>,
    database: &[GroupStanding<'_>],
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    for group in database {
        members_are_up(view, group, None, away)?;

        let mut voters = group.pods.voters();
        let silent = voters.find(|member| !Health::of(view, &member.pod, member.node).is_ready());
        if let Some(silent) = silent {
            return Err(Blocker::Unreported(silent.pod.key.name.clone()));
        }
    }
    Ok(())
}

/// Whether a controller replaces the pod with one that does the same on another node.
pub(crate) fn is_recreated(pod: &PodInfo) -> bool {
    pod.template.owner.is_some() && !["DaemonSet", "Node", "Job"].iter().any(|kind| pod.is_of(kind))
}
