//! What the remedies for a failed node do to the databases that have pods on it.
//!
//! Advice is written for one pod, but the return of its node and the out-of-service taint affect
//! all pods there. Both can start a stale replica. The taint also deletes the pod of a primary,
//! whose label may be all that shows which member has the newest writes.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::located::located;
use super::primary_first::{LOSS, STALE};
use super::{ExplainQuestion, PrimaryFirst, StaleReplica, SuggestedChange};
use crate::model::{Str, all_of};
use crate::placement::{Census, GroupStanding};
use crate::safety::has_host_path;
use crate::snapshot::{PodInfo, View};
use crate::steps::{Label, Step};

pub(super) struct Neighbours<'a> {
    question: &'a ExplainQuestion<'a>,
    /// The pod that the advice is for.
    pod: &'a PodInfo,
    node: &'a Str,
    /// The other pods that are replicas of a labelled primary which is down.
    replicas: Vec<(Arc<PodInfo>, PrimaryFirst)>,
    /// The other pods that seem to be stale, although no label shows their primary.
    guesses: Vec<(Arc<PodInfo>, StaleReplica)>,
    /// A primary that cannot start elsewhere, and whose role only its pod shows. If the advice is
    /// for such a primary, it is that one.
    tied_primary: Option<(Arc<PodInfo>, PrimaryFirst)>,
}

/// Whether only nodes that are down reach a volume of the pod.
pub(super) fn is_tied(view: &View<'_>, pod: &PodInfo) -> bool {
    let is_down = |node| view.nodes().info(node).is_not_ready();
    located(view, pod).any(|volume| volume.nodes.iter().all(is_down))
}

impl<'a> Neighbours<'a> {
    pub(super) fn of(question: &'a ExplainQuestion<'a>, pod: &'a PodInfo, node: &'a Str) -> Self {
        let view = &question.view.snapshot().view();
        let replay = question.replay();
        let mut replicas = Vec::new();
        let mut guesses = Vec::new();
        let mut tied_primary = None;
        for other in view.nodes().find(node).into_iter().flat_map(|node| view.pods_on(node)) {
            let is_own = other.uid == pod.uid;
            match PrimaryFirst::of_pod(&replay, other) {
                Some(down) if !down.has_replica(other) => {
                    let cannot_move = is_tied(view, other)
                        || has_host_path(view, other)
                        || down.awaits_replica_elsewhere(node);
                    if down.rests_on_pods && cannot_move && (is_own || tied_primary.is_none()) {
                        tied_primary = Some((other.clone(), down));
                    }
                }
                _ if is_own => {}
                Some(down) => replicas.push((other.clone(), down)),
                None => guesses.extend(StaleReplica::of(view, other).map(|it| (other.clone(), it))),
            }
        }
        Self { question, pod, node, replicas, guesses, tied_primary }
    }

    /// Whether the taint gains enough for the pod to justify what it does to the others.
    pub(super) fn allow_taint(&self) -> bool {
        let view = self.question.view;
        if self.tied_primary.as_ref().is_some_and(|(primary, _)| primary.uid == self.pod.uid) {
            return false;
        }
        if !is_tied(view, self.pod) {
            return self.tied_primary.is_none() || self.is_database_down();
        }
        // The taint does not start this pod, so it must not start a stale one either.
        let labelled = self.replicas.iter().map(|(replica, _)| replica);
        let mut stale = labelled.chain(self.guesses.iter().map(|(member, _)| member));
        self.tied_primary.is_none() && stale.all(|member| is_tied(view, member))
    }

    fn is_database_down(&self) -> bool {
        let view = self.question.view.snapshot().view();
        let domains = self.question.domains();
        let census = Census::of_report(&view, Some(&self.pod.key.namespace));
        view.memberships(self.pod).iter().any(|membership| {
            let group = GroupStanding::counted(&view, &domains, &membership.key, &census);
            group.is_some_and(|it| it.is_down() && it.pods.resembles_database(&membership.key))
        })
    }

    /// Makes a change of the steps, with their risks. If they have the taint, it is the last.
    pub(super) fn change(
        &self,
        plugin: &str,
        cause: String,
        steps: Vec<Step>,
        has_taint: bool,
    ) -> SuggestedChange {
        let risks = self.stale_starts();
        let mut steps = Vec::from_iter(steps.into_iter().map(|it| it.adding(Label::Risk, &risks)));
        if let Some(last) = steps.pop() {
            steps.push(self.keeping_role(last, has_taint));
        }

        let change = match self.other_databases() {
            Some(names) => {
                let cause = format!("{cause}. That node also has a stale replica of {names}");
                // That primary may be beside a stale replica too, so no order may be safe.
                let first = format!(
                    "if you can, first bring back the primary of {names}. If its node has a stale \
                     replica too, stop one of the replicas from taking over"
                );
                SuggestedChange::new(plugin, cause, steps, 0).second_to(first)
            }
            None => SuggestedChange::new(plugin, cause, steps, 0),
        };
        SuggestedChange { starts_stale_replica: !risks.is_empty(), ..change }
    }

    /// The risks of each step that starts the pods of the node.
    fn stale_starts(&self) -> Vec<String> {
        let mut pairs = BTreeSet::new();
        for (replica, down) in &self.replicas {
            pairs.insert(format!("{} before {}", replica.key, down.primary()));
        }
        let mut risks = BTreeSet::new();
        if !pairs.is_empty() {
            risks.insert(format!("this can start {}. {STALE}, {LOSS}", all_of(pairs, usize::MAX)));
        }
        for (member, stale) in &self.guesses {
            risks.insert(format!("this can start {}. Pod {}", member.key, stale.risk));
        }
        risks.into_iter().collect()
    }

    /// Says what the taint does to a tied primary, or else why it is missing.
    fn keeping_role(&self, step: Step, is_taint: bool) -> Step {
        let Some((primary, down)) = &self.tied_primary else { return step };
        let node = self.node;
        let primary = &primary.key;
        let loss = format!(
            "deletes {primary}. That pod cannot start elsewhere now, and only its label shows that \
             it is the primary"
        );
        if is_taint {
            return step.adding(Label::Risk, [format!("this also {loss}")]);
        }
        let risk = format!("do not taint or delete node {node}, because that {loss}");
        let other = format!("if the node cannot return, follow the manual of {}", down.database);
        down.with_manual(step.adding(Label::Risk, [risk]).adding(Label::Or, [other]))
    }

    /// The names of the other databases that have a stale replica here.
    fn other_databases(&self) -> Option<String> {
        let others = self.replicas.iter().filter(|(_, down)| !down.has_member(self.pod));
        let names = BTreeSet::from_iter(others.map(|(_, down)| &down.database));
        (!names.is_empty()).then(|| all_of(names, usize::MAX))
    }
}
