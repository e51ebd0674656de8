//! What has to be true of a database before a member leaves, or gives up its volume.

use std::collections::BTreeSet;

use super::blocker::Blocker;
use crate::api::PodSpec;
use crate::groups::Primary;
use crate::model::{CORDONED, NO_SCHEDULE, Str, Taint};
use crate::placement::{FailureDomains, Gap, GroupStanding, HOST, Health, Serves, State};
use crate::plugins::eligibility::has_untolerated_taint;
use crate::snapshot::volumes::VolumeInfo;
use crate::snapshot::{Member, NodeIndex, NodeSet, PodInfo, View};

/// The database serves without the pod, and without those that are away already.
pub(crate) fn serves_without(
    group: &GroupStanding<'_>,
    pod: &PodInfo,
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    let mut lost = away.clone();
    lost.insert(pod.uid.clone());

    // A guess may be too hopeful, so a majority stays in any case.
    let is_lost = |uid: &Str| lost.contains(uid) || group.availability.down.contains_key(uid);
    let left = group.pods.voters().filter(|member| !is_lost(&member.pod.uid)).count();
    let rests_on_guess = group.definition.rule_is_guess && left <= group.size as usize / 2;

    let database = group.key.to_string();
    let pod = pod.key.name.clone();
    let hides_rule =
        |gap: &&Gap| matches!(gap, Gap::CustomResource { sets_rule: true, .. } | Gap::Forbidden(_));
    if let Some(gap) = group.gaps.iter().find(hides_rule) {
        return Err(Blocker::Unknown { database, pod, reason: gap.to_string() });
    }

    match group.serves_without(State::Now, &lost) {
        Serves::Yes if rests_on_guess => Err(Blocker::Guess(pod)),
        Serves::Yes => Ok(()),
        answer if answer.is_no() => Err(Blocker::Stops { database, pod }),
        answer => Err(Blocker::Unknown { database, pod, reason: answer.to_string() }),
    }
}

/// No member is missing or down, apart from the one in `except`.
pub(crate) fn members_are_up(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    except: Option<&PodInfo>,
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    let up = group
        .pods
        .voters()
        .filter(|member| except.is_none_or(|pod| member.pod.uid != pod.uid))
        .filter(|member| !away.contains(&member.pod.uid))
        .filter(|member| !Health::of(view, &member.pod, member.node).is_down());

    if up.count() + usize::from(except.is_some()) < group.size.max(group.placed) as usize {
        let namespace = group.key.namespace.clone();
        return Err(Blocker::MembersDown { database: group.key.to_string(), namespace });
    }
    Ok(())
}

/// A claim that is being deleted goes as soon as its pod does, and its volume with it.
pub(crate) fn keeps_claims(view: &View<'_>, pod: &PodInfo) -> Result<(), Blocker> {
    match view.volumes().shown().claims_of(pod).flatten().find(|claim| claim.terminating) {
        Some(claim) => Err(Blocker::ClaimDeleted(claim.key.name.clone())),
        None => Ok(()),
    }
}

/// The data of the pod is known not to be the last good copy.
pub(crate) fn data_is_spare(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    pod: &PodInfo,
    away: &BTreeSet<Str>,
) -> Result<(), Blocker> {
    serves_without(group, pod, away)?;

    let mut others = group.pods.voters().filter(|other| other.pod.uid != pod.uid);
    let silent =
        others.find(|other| Health::of(view, &other.pod, other.node) == Health::Unreported);
    if let Some(silent) = silent {
        return Err(Blocker::Unreported(silent.pod.key.name.clone()));
    }
    if is_lost(view, pod) {
        return Ok(());
    }

    members_are_up(view, group, Some(pod), away)?;
    let name = pod.key.name.clone();
    if group.definition.rule_is_guess {
        return Err(Blocker::Guess(name));
    }

    // Arbiters vote, but have no data.
    let has_copy = |other: &Member| other.pod.uid != pod.uid && other.pod.has_claims();
    if pod.has_claims() && !group.pods.voters().any(has_copy) {
        return Err(Blocker::Stops { database: group.key.to_string(), pod: name });
    }

    // Replicas can lack the last writes of a primary.
    let member = group.pods.members.get(&pod.uid);
    if member.is_some_and(|member| member.membership.primary == Primary::Live) {
        return Err(Blocker::Primary(name));
    }

    let volumes = view.volumes().shown();
    let is_away = volumes
        .claims_of(pod)
        .filter_map(|claim| volumes.volume(&claim?.volume))
        .any(|volume| view.nodes_reaching(volume).is_subset(view.nodes().not_ready()));
    if is_away { Err(Blocker::VolumeAway(name)) } else { Ok(()) }
}

/// Whether the data of a pod is lost for good: its volume or its machine no longer exists. A zone
/// without nodes keeps its volumes.
pub(crate) fn is_lost(view: &View<'_>, pod: &PodInfo) -> bool {
    if !pod.has_claims() {
        let host = pod.spec.node_selector.iter().find(|(key, _)| &***key == HOST);
        return host.is_some_and(|(_, host)| view.topology(&HOST.into()).find(host).is_none());
    }

    let is_gone = |volume: &VolumeInfo| volume.is_local() && view.nodes_reaching(volume).is_empty();

    // A volume that is only missing from a dump is not lost, and one intact volume may be a copy.
    let volumes = view.volumes().shown();
    volumes.claims_of(pod).all(|claim| {
        claim.is_some_and(|claim| {
            claim.lost || volumes.volume(&claim.volume).is_some_and(|volume| is_gone(volume))
        })
    })
}

/// The nodes to which a move can count as better: they work, and have each label of a failure
/// domain that the origin has.
pub(crate) fn known_places(view: &View<'_>, domains: &FailureDomains, from: NodeIndex) -> NodeSet {
    let mut nodes = view.nodes().present().clone();
    nodes.difference_with(view.nodes().not_ready());
    for level in domains.levels.iter().filter(|level| level.domain(from).is_some()) {
        nodes.intersect_with(level.column.holders());
    }
    nodes
}

pub(crate) fn obeys_cordons(spec: &PodSpec) -> bool {
    let cordon = Taint { key: CORDONED.into(), value: Str::default(), effect: NO_SCHEDULE.into() };
    has_untolerated_taint(&[cordon], spec)
}
