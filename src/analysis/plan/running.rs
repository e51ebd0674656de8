//! Checks a move of a plan against the cluster of a later moment, while it is carried out.

use std::collections::BTreeSet;

use super::{Move, PlanQuestion};
use crate::analysis::safety::{Blocker, Progress, Replay};
use crate::api::{self, MoveSpec, ObjectMeta};
use crate::model::{PodKey, Str};
use crate::moves::{Next, groups_of, next_step};
use crate::placement::FailureDomains;
use crate::steps::{Action, Step};

/// A move that has been chosen, with what its plan has counted on.
#[derive(Debug)]
pub(crate) struct RunningMove {
    pub planned: Move,
    /// The member leaves data behind: its volumes, or what it keeps on its node.
    pub gives_up_data: bool,
    /// The move as the executor of the daemon takes it.
    object: api::Move,
    /// The uid and the node of each member of the database.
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
    #[error("{pod} no longer fits on {node}")]
    NoRoom { pod: Str, node: Str },
}

impl RunningMove {
    /// None if a person has to take one of the steps. `question` is what the plan was made for.
    pub(crate) fn new(planned: &Move, question: &PlanQuestion<'_>) -> Option<Self> {
        if planned.steps.iter().any(Step::is_manual) {
            return None;
        }

        let view = question.view;
        let declared = question.pods.iter().find(|pod| {
            pod.metadata.namespace == planned.namespace && pod.metadata.name == planned.pod
        })?;
        let pod = view.snapshot().pod(&declared.metadata.uid)?;
        let memberships = view.memberships(pod);
        let mut keys = memberships.iter().map(|membership| &membership.key);
        let key = keys.find(|key| key.to_string() == planned.database)?;

        let object = api::Move {
            metadata: ObjectMeta { namespace: planned.namespace.clone(), ..ObjectMeta::default() },
            spec: MoveSpec {
                database: key.cluster.clone(),
                pod: planned.pod.clone(),
                pod_uid: pod.uid.clone(),
                from: planned.from.clone(),
                to: planned.to.clone(),
                displaced: Vec::new(),
            },
            ..api::Move::default()
        };
        Some(Self {
            planned: planned.clone(),
            gives_up_data: planned.pinned || !pod.has_claims(),
            members: members(&object, question),
            object,
        })
    }

    pub(crate) fn pod(&self) -> PodKey {
        PodKey::new(self.planned.namespace.clone(), self.planned.pod.clone())
    }

    /// Whether the pod that was to leave no longer exists.
    pub(crate) fn has_left(&self, question: &PlanQuestion<'_>) -> bool {
        question.view.snapshot().pod(&self.object.spec.pod_uid).is_none()
    }

    /// What the executor says about the eviction of the member, and about its return.
    pub(crate) fn next(&self, question: &PlanQuestion<'_>) -> Next {
        let domains = FailureDomains::of(question.view, question.topology);
        next_step(&self.object, question.view, &domains, &BTreeSet::new())
    }

    /// Replays the steps that are left. `stored` are the moves of the daemon.
    pub(crate) fn check(
        &self,
        steps: &[Step],
        question: &PlanQuestion<'_>,
        stored: &[api::Move],
    ) -> Result<(), Objection> {
        let view = question.view;
        let domains = FailureDomains::of(view, question.topology);
        let replay = Replay::new(view, question.schedulers.kube_scheduler, question.pods)
            .with_domains(&domains);
        let departs = |step: &Step| {
            matches!(step.action, Action::Evict { .. } | Action::ReplaceVolume { .. })
        };
        if !steps.iter().any(departs) {
            return Ok(replay.check(steps)?);
        }

        let Move { database, pod, to, pinned, .. } = &self.planned;
        let is_rival = |other: &api::Move| {
            other.status.phase.is_active()
                && other.metadata.namespace == self.object.metadata.namespace
                && other.spec.database == self.object.spec.database
        };
        if stored.iter().any(is_rival) {
            return Err(Objection::Busy(database.clone()));
        }
        if members(&self.object, question) != self.members {
            return Err(Objection::Changed(database.clone()));
        }
        replay.check(steps)?;

        let member = view.snapshot().pod(&self.object.spec.pod_uid);
        let successor = member.and_then(|pod| replay.successor(&Progress::default(), pod, *pinned));
        let fits = successor
            .zip(view.nodes().find(to))
            .is_some_and(|((pod, view), node)| replay.framework.fits(&pod, &view, node));
        fits.then_some(()).ok_or_else(|| Objection::NoRoom { pod: pod.clone(), node: to.clone() })
    }
}

fn members(object: &api::Move, question: &PlanQuestion<'_>) -> BTreeSet<(Str, Str)> {
    let view = question.view;
    let domains = FailureDomains::of(view, question.topology);
    groups_of(view, &domains, &object.metadata.namespace, &object.spec.database)
        .iter()
        .flat_map(|group| group.pods.voters())
        .map(|member| (member.pod.uid.clone(), view.nodes().name(member.node).clone()))
        .collect()
}
