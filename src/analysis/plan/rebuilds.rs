//! Finds a node for each member whose host is gone with its disk.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::PlanQuestion;
use super::planner::Moved;
use super::trial::Trial;
use crate::analysis::audit::{Obstacle, helpful_volume};
use crate::analysis::replay::Replay;
use crate::groups::{ETCD, GroupKey, PATRONI, Question};
use crate::model::Str;
use crate::moves::{Members, Move, Rejoin, places_for};
use crate::placement::{FailureDomains, GroupStanding};
use crate::plugins::node_needs::that_has;
use crate::safety::{
    Blocker, Grant, Restriction, groups_of, host_without_label, is_gone, is_lost, members_are_up,
};
use crate::snapshot::{NodeSet, Overlay, PodInfo, Snapshot, View};
use crate::steps::Step;

#[derive(Default)]
pub(super) struct Rebuilds {
    pub moves: Vec<Moved>,
    /// For groups whose lost members cannot be rebuilt, the reason.
    pub blocked: BTreeMap<GroupKey, Obstacle>,
}

impl Rebuilds {
    /// Plans a new node and volume for each member that has lost its host. The members are also
    /// placed in `copy`, so that two of them do not count on the same free disk.
    pub(super) fn plan(
        question: &PlanQuestion<'_>,
        replay: &Replay<'_>,
        today: &[GroupStanding<'_>],
        copy: &mut Snapshot,
    ) -> Self {
        let view = question.view;
        let nodes = view.nodes().present();
        let mut found = Self::default();
        let mut lost = BTreeMap::new();
        // Plan nothing for a dump without nodes, in which every local volume would look lost.
        if nodes.is_empty() {
            return found;
        }
        for group in today {
            let orphans = group.pods.voters().filter(|it| !nodes.contains(it.node));
            let pods = group.pods.waiting.values().chain(orphans.map(|member| &member.pod));
            for pod in pods.filter(|pod| pod.has_claims() && is_lost(view, pod)) {
                lost.entry(&pod.key).or_insert((pod, group));
            }
            let stuck = group.pods.waiting.values().find_map(|pod| why_not_lost(view, pod));
            found.blocked.extend(stuck.map(|blocker| (group.key.clone(), blocker.into())));
        }

        if lost.is_empty() {
            return found;
        }
        let mut trial = Trial::new(copy, question.pods);
        for (pod, group) in lost.into_values() {
            match rebuild(question, replay, &trial.view(), pod, group) {
                Ok(planned) => {
                    trial.make(&planned, question.schedulers);
                    found.moves.push(Moved { groups: vec![group.key.clone()], planned });
                }
                Err(obstacle) => _ = found.blocked.entry(group.key.clone()).or_insert(obstacle),
            }
        }
        found
    }
}

/// Returns why a pending member is not rebuilt although it cannot reach a local volume: its host
/// has only lost a label, or only some of its volumes are gone.
fn why_not_lost(view: &View<'_>, pod: &PodInfo) -> Option<Blocker> {
    let name = pod.key.name.clone();
    if let Some(node) = host_without_label(view, pod) {
        return Some(Blocker::Unlabelled { pod: name, node: node.clone() });
    }
    let gone =
        view.volumes().shown().claims_of(pod).flatten().find(|claim| is_gone(view, claim))?;
    (!is_lost(view, pod)).then(|| Blocker::PartlyLost { pod: name, claim: gone.key.name.clone() })
}

/// Fails unless a member has lost its host, is pending, and may give up its claims.
pub(super) fn may_rebuild(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
) -> Result<(), Blocker> {
    if !is_lost(view, pod) {
        return Err(Blocker::HostIsBack(pod.key.name.clone()));
    }
    if !pod.node_name.is_empty() {
        return Err(Blocker::NotCollected(pod.key.name.clone()));
    }
    Grant::of(view, domains, pod).map(drop)
}

/// Plans the move that gives one lost member a new node and volume. `planned` is the cluster after
/// the earlier rebuilds.
fn rebuild(
    question: &PlanQuestion<'_>,
    replay: &Replay<'_>,
    planned: &View<'_>,
    pod: &Arc<PodInfo>,
    group: &GroupStanding<'_>,
) -> Result<Move, Obstacle> {
    may_rebuild(question.view, &replay.domains, pod)?;
    let rejoin = procedure(question, pod, group)?;

    let name = &pod.key.name;
    let successor = Members::successor(replay, planned.with(Overlay::without([pod])), pod, true);
    let (successor, view) = successor.ok_or_else(|| Blocker::NotRecreated(name.clone()))?;
    let mut wanted = view.nodes().present().clone();
    for group in groups_of(planned, &replay.domains, pod) {
        let member = group.stand_in_for(planned, pod);
        member
            .inspect(|it| wanted.intersect_with(&places_for(planned, &replay.domains, &group, it)));
        group.pods.voters().for_each(|other| wanted.remove(other.node));
    }

    let Some(to) = question.schedulers.steer(&successor, &view, &wanted, &NodeSet::default())
    else {
        let volume = helpful_volume(replay, &view, &successor, &wanted);
        let add = || format!("add a node{} in place of the lost one", that_has(pod));
        let remedy = volume.unwrap_or_else(add);
        let because = format!("{name} has lost its host, and fits on no other safe node");
        return Err(Obstacle::new(because, Step::manual(remedy)));
    };
    let rebuild = Move {
        new_volumes: true,
        restrictions: vec![Restriction::NewVolume],
        rejoin,
        ..Move::new(pod, Str::default(), Str::default())
    };
    Ok(rebuild.steered_to(&to, &view))
}

/// Fails unless Quorate's rebuild commands have been tested on this kind of database. Returns the
/// extra step with which the member rejoins, if a new volume is not enough.
fn procedure(
    question: &PlanQuestion<'_>,
    pod: &PodInfo,
    group: &GroupStanding<'_>,
) -> Result<Option<Rejoin>, Blocker> {
    let view = question.view;
    let replacement = group.definition.remedy.of(&pod.labels).replace.as_ref();
    if let Some(tested) = replacement.filter(|it| it.tested.is_some()) {
        // The procedure's last command waits for all members, so the others have to be up.
        if tested.wait.is_some() {
            members_are_up(view, group, Some(pod), &BTreeSet::new())?;
        }
        return Ok(None);
    }

    let groups = view.snapshot().groups();
    let is_plain = pod.is_of("StatefulSet")
        && !groups.owners(pod).iter().any(|owner| owner.is_custom())
        && question.presets.iter().all(|preset| preset.name != group.key.preset);
    let runs = |engine: &Question| {
        is_plain && groups.questions(&group.key, pod).iter().any(|(it, _)| it.name == engine.name)
    };
    match group.voters().first() {
        Some(other) if runs(&ETCD) => {
            // etcd refuses to add a member unless the other members are up.
            members_are_up(view, group, Some(pod), &BTreeSet::new())?;
            Rejoin::of(view, pod, &other.pod).map(Some)
        }
        _ if runs(&PATRONI) => Ok(None),
        _ => Err(Blocker::NoProcedure {
            pod: pod.key.clone(),
            reason: "no procedure has been tried on such a database",
        }),
    }
}
