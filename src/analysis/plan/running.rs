//! Rechecks a planned move against the current cluster while `plan --apply` carries it out.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::rebuilds::may_rebuild;
use super::{Move, PlanQuestion, Planned};
use crate::analysis::replay::{Progress, Replay};
use crate::api::moves::COMMAND_LABEL;
use crate::api::{self, MovePhase, Object};
use crate::groups::GroupKey;
use crate::model::{PodKey, Str};
use crate::moves::{self, Method, Remainder, RoleChange, is_back, occupies_target};
use crate::placement::{FailureDomains, GroupStanding};
use crate::safety::{Blocker, Grant, Restriction, database_of};
use crate::snapshot::PodInfo;
use crate::steps::{Action, Step};

/// A move that is being carried out, with the facts that its plan has assumed.
#[derive(Debug)]
pub(crate) struct RunningMove {
    pub shown: Move,
    /// A group in which the member votes.
    pub group: GroupKey,
    /// The risks of the move that the user has to accept.
    pub restrictions: Vec<Restriction>,
    /// The Move object for the API server, which keeps others from moving a member of the same
    /// database.
    pub object: api::Move,
    /// The change of roles, such as a switchover. None if the member moves to another node instead.
    pub roles: Option<RoleChange>,
    /// Whether the option `--ask`, which queries the databases themselves, got an answer from every
    /// placed voter of the group.
    pub is_answered: bool,
    /// The permission to delete the member's claims. None if the member keeps its volumes.
    grant: Option<Grant>,
    /// The uid and the node of each voter of the database, at the time when the move was planned.
    members: BTreeSet<(Str, Str)>,
}

/// Why a move cannot go on.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Objection {
    #[error(transparent)]
    Unsafe(#[from] Blocker),
    #[error("the members of {0} have changed since the move was planned")]
    Changed(String),
    #[error("the scheduler is moving a member of {0} itself")]
    Busy(String),
    #[error(
        "another quorate plan --apply is moving a member of {database}. If it has been killed, \
         run quorate check, and delete its Move {name}"
    )]
    Rival { database: String, name: Str },
    #[error("{pod} is moving to {node} too, or has not started there")]
    Occupied { pod: PodKey, node: Str },
    #[error("{pod} no longer fits on {node}")]
    NoRoom { pod: Str, node: Str },
    #[error("the claims of {0}, or the primary, have changed since the move was planned")]
    OtherClaims(Str),
}

impl RunningMove {
    /// Prepares a planned move for execution. Returns None if `plan --apply` cannot make it, for
    /// example because a step is manual, or if it only finishes an interrupted move. `question` is
    /// the input of the plan, and `salt` makes the name of the Move object unique.
    pub(crate) fn new(
        shown: &Move,
        planned: &Planned,
        question: &PlanQuestion<'_>,
        salt: &str,
    ) -> Option<Self> {
        if !shown.is_automatic() {
            return None;
        }

        let mut grant = None;
        let (group, mut object, roles) = match planned {
            Planned::Departure(planned) => {
                let memberships = question.view.memberships(&planned.member);
                let group = memberships.into_iter().find(|one| one.voter)?.key;
                if planned.new_volumes {
                    let domains = FailureDomains::of(question.view, question.topology);
                    grant = Some(Grant::of(question.view, &domains, &planned.member).ok()?);
                }
                (group.clone(), planned.object(group.cluster, salt), None)
            }
            Planned::Roles(change) => {
                (change.group.clone(), change.object(salt), Some(RoleChange::clone(change)))
            }
            Planned::Remainder(_) => return None,
        };
        object.metadata.labels = [(COMMAND_LABEL, "plan")].into_iter().collect();
        let known = question.view.snapshot().groups();
        let is_answered =
            known.get(&group)?.voters().all(|other| known.has_answered(&other.pod.key));
        Some(Self {
            shown: shown.clone(),
            is_answered,
            grant,
            group,
            restrictions: planned.restrictions(),
            roles,
            members: members(&object, question),
            object,
        })
    }

    pub(crate) fn method(&self) -> Method {
        match &self.roles {
            Some(change) => Method::Roles(change.clone().into()),
            None if self.shown.steps.iter().any(|step| step.starts_with_eviction) => {
                Method::Eviction
            }
            None => Method::Commands,
        }
    }

    /// Whether the step cannot be taken back: it evicts the member, replaces its volume, or runs
    /// the command that changes roles.
    pub(crate) fn is_decisive(&self, step: &Step) -> bool {
        match step.action {
            Action::Evict { .. } | Action::ReplaceVolume { .. } => true,
            Action::Exec => self.roles.is_some(),
            _ => false,
        }
    }

    /// Returns the pod that is to move, whether it has a node or is pending.
    pub(crate) fn member(&self, question: &PlanQuestion<'_>) -> Option<Arc<PodInfo>> {
        let snapshot = question.view.snapshot();
        let uid = &self.object.spec.pod_uid;
        snapshot.pod(uid).or_else(|| snapshot.groups().get(&self.group)?.waiting.get(uid)).cloned()
    }

    /// Whether the pod that this move evicts has left its node. It is identified by its uid, so a
    /// replacement with the same name is not mistaken for it.
    pub(crate) fn has_left(&self, question: &PlanQuestion<'_>) -> bool {
        question.view.snapshot().pod(&self.object.spec.pod_uid).is_none()
    }

    /// Checks that the remaining `steps` are still safe in the current cluster. `stored` are all
    /// Move objects of the cluster.
    pub(crate) fn check(
        &self,
        steps: &[Step],
        question: &PlanQuestion<'_>,
        stored: &[api::Move],
    ) -> Result<(), Objection> {
        let view = question.view;
        let domains = FailureDomains::of(view, question.topology);
        let replay = Replay::new(view, question.schedulers, question.pods, question.topology);
        if !steps.iter().any(|step| self.is_decisive(step)) {
            return Ok(replay.check(steps)?);
        }

        let Move { database, pod, to, pinned, .. } = &self.shown;
        no_rival(&self.object, question, stored)?;
        // A change of roles needs no further check here, because the code that executes it checks
        // the roles.
        if self.roles.is_some() {
            return Ok(());
        }
        let is_ahead =
            |one: &&api::Move| one.spec.to == *to && occupies_target(one, view, &domains);
        if let Some(other) = other_moves(&self.object, question, stored).into_iter().find(is_ahead)
        {
            return Err(Objection::Occupied { pod: other.pod(), node: to.clone() });
        }
        let member = self.member(question).ok_or_else(|| Objection::Changed(database.clone()))?;
        if self.object.is_rebuild() {
            may_rebuild(view, &domains, &member)?;
        }
        if members(&self.object, question) != self.members {
            return Err(Objection::Changed(database.clone()));
        }
        replay.check(steps)?;
        if let Some(planned) = &self.grant
            && *planned != Grant::of(view, &domains, &member)?
        {
            return Err(Objection::OtherClaims(pod.clone()));
        }

        let successor = replay.successor(&Progress::default(), &member, *pinned);
        let fits = successor
            .zip(view.nodes().find(to))
            .is_some_and(|((pod, view), node)| replay.schedulers.fits(&pod, &view, node));
        fits.then_some(()).ok_or_else(|| Objection::NoRoom { pod: pod.clone(), node: to.clone() })
    }

    pub(crate) fn database<'a>(&self, question: &PlanQuestion<'a>) -> Vec<GroupStanding<'a>> {
        database(&self.object, question)
    }
}

/// Checks whether an interrupted move may be finished. Fails if an active Move exists for the
/// database, because the command that began the move may still be running.
pub(crate) fn may_finish(
    remainder: &Remainder,
    question: &PlanQuestion<'_>,
    stored: &[api::Move],
) -> Result<(), Objection> {
    let stays = moves::Move::new(&remainder.member, Str::default(), Str::default());
    no_rival(&stays.object(remainder.group.cluster.clone(), ""), question, stored)
}

/// Fails if another active Move in `stored` is for the same database as `object`.
fn no_rival(
    object: &api::Move,
    question: &PlanQuestion<'_>,
    stored: &[api::Move],
) -> Result<(), Objection> {
    let mut others = other_moves(object, question, stored).into_iter();
    let rival = others.find(|it| it.status.phase.is_active() && it.is_of_same_database(object));
    let database = format!("{}/{}", object.metadata.namespace, object.spec.database);
    match rival {
        Some(rival) if rival.is_of_command() => {
            Err(Objection::Rival { database, name: rival.metadata.name.clone() })
        }
        Some(_) => Err(Objection::Busy(database)),
        None => Ok(()),
    }
}

/// Returns the stored Moves other than `object`. A Move that looks active is left out if its member
/// is already back, because the process that should record its end may have died.
fn other_moves<'a>(
    object: &api::Move,
    question: &PlanQuestion<'_>,
    stored: &'a [api::Move],
) -> Vec<&'a api::Move> {
    let domains = FailureDomains::of(question.view, question.topology);
    let is_over = |other: &api::Move| {
        matches!(other.status.phase, MovePhase::Evicting | MovePhase::Returning)
            && is_back(other, question.view, &domains, &BTreeSet::new())
    };
    stored.iter().filter(|other| other.key() != object.key() && !is_over(other)).collect()
}

fn database<'a>(object: &api::Move, question: &PlanQuestion<'a>) -> Vec<GroupStanding<'a>> {
    let domains = FailureDomains::of(question.view, question.topology);
    database_of(question.view, &domains, &object.metadata.namespace, &object.spec.database)
}

fn members(object: &api::Move, question: &PlanQuestion<'_>) -> BTreeSet<(Str, Str)> {
    database(object, question)
        .iter()
        .flat_map(|group| group.pods.voters())
        .map(|member| (member.pod.uid.clone(), question.view.nodes().name(member.node).clone()))
        .collect()
}
