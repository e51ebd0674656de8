//! Leads to the primary while no member of its database works.
//!
//! Advice is written for one pod, and a replica is often the easiest one to bring back. But the
//! first member that starts can take over, and then drops the writes that it lacks. A replica whose
//! host has been dead for three hours lacks three hours. This cannot be undone, so no command
//! starts a replica before the primary is back.

use std::sync::Arc;

use super::edit::exists;
use super::stopped::GonePeers;
use super::{ExplainQuestion, SuggestedChange};
use crate::api::operators::CLOUDNATIVE_PG;
use crate::groups::{GroupKey, Primary, Rule};
use crate::model::{Str, all_of};
use crate::placement::{DownReason, FailureDomains, Health};
use crate::safety::is_lost;
use crate::snapshot::{Group, PodInfo, View};
use crate::steps::{Action, Command, Label, Step, without_changes};

/// The most pods that a sentence names.
const NAMED_MAX: usize = 3;
/// The preset's page is about replacing a disk, which must not happen now.
const FAILURES_OF_CLOUDNATIVE_PG: &str = "https://cloudnative-pg.io/docs/current/failure_modes/";

pub(super) const STALE: &str = "It may lack the newest writes. If it starts first";
pub(super) const LOSS: &str = "it can take over, and these writes are lost";

/// A database that can promote a stale member, of which none works, and whose primary has a label.
pub(crate) struct PrimaryFirst {
    pub(super) database: String,
    /// A sharded database has several. In others, all labels but one are out of date.
    primaries: Vec<Arc<PodInfo>>,
    is_sharded: bool,
    replicas: Vec<Arc<PodInfo>>,
    /// Whether the data of all primaries is gone.
    is_lost: bool,
    /// Why the primary would get no new pod, as a clause.
    obstacle: Option<String>,
    manual: Option<Str>,
}

impl PrimaryFirst {
    pub(crate) fn of(view: &View<'_>, domains: &FailureDomains, key: &GroupKey) -> Option<Self> {
        let group = view.group(key);
        if !group.voters().all(|it| Health::of(view, &it.pod, it.node).is_down()) {
            return None;
        }

        let membership =
            |pod: &PodInfo| view.memberships(pod).into_iter().find(|it| it.key == *key);
        let mut pods =
            Vec::from_iter(group.voters().map(|it| &it.pod).chain(group.waiting.values()));
        pods.sort_by_key(|pod| &pod.key);
        let is_primary = |pod: &Arc<PodInfo>| {
            membership(pod).is_some_and(|membership| membership.primary == Primary::Live)
        };
        let (primaries, replicas): (Vec<_>, Vec<_>) =
            pods.into_iter().cloned().partition(is_primary);
        let primary = primaries.first()?;
        let membership = membership(primary)?;
        if !group.can_promote_stale(primary, &membership) {
            return None;
        }
        // A primary that runs is back already, and may only lack the votes of its replicas.
        let runs = |pod: &PodInfo| pod.running && pod.unready;
        if runs(primary) && !needs_new_pod(view, primary) {
            let awaited = GonePeers::of(view, domains, primary, runs);
            if awaited.is_some() {
                return None;
            }
        }

        let definition = &membership.definition;
        let packaging = definition.packaging.as_deref();
        let is_cloudnative_pg = packaging.is_some_and(|it| it.operator == CLOUDNATIVE_PG);
        let manual = if is_cloudnative_pg {
            Some(FAILURES_OF_CLOUDNATIVE_PG.into())
        } else {
            primary.manual_of_engine(definition).or_else(|| packaging?.manual.clone())
        };
        Some(Self {
            database: key.database(),
            is_sharded: matches!(definition.rule, Rule::Copies { .. } | Rule::MastersMajority),
            is_lost: primaries.iter().all(|pod| is_lost(view, pod)),
            obstacle: obstacle(view, &group, primary, &replicas, is_cloudnative_pg),
            manual,
            primaries,
            replicas,
        })
    }

    pub(super) fn of_pod(view: &View<'_>, domains: &FailureDomains, pod: &PodInfo) -> Option<Self> {
        let mut own = view.memberships(pod).into_iter().filter(|membership| membership.voter);
        own.find_map(|membership| Self::of(view, domains, &membership.key))
    }

    pub(crate) fn has_replicas(&self) -> bool {
        !self.replicas.is_empty()
    }

    pub(crate) fn has_replica(&self, pod: &PodInfo) -> bool {
        self.replicas.iter().any(|replica| replica.key == pod.key)
    }

    pub(super) fn has_member(&self, pod: &PodInfo) -> bool {
        self.replicas.iter().chain(&self.primaries).any(|member| member.key == pod.key)
    }

    /// For example `the primary orders-2`.
    pub(super) fn primary(&self) -> String {
        let word = if self.primaries.len() == 1 { "primary" } else { "primaries" };
        format!("the {word} {}", names(&self.primaries))
    }

    /// What the audit advises for the database.
    pub(crate) fn advice(&self) -> Step {
        let risk = format!("start no replica before that. {STALE}, {LOSS}");
        self.first_step().adding(Label::Risk, [risk])
    }

    /// Replaces the advice for a replica, and completes that for a primary.
    pub(super) fn lead(
        &self,
        question: &ExplainQuestion<'_>,
        pod: &PodInfo,
        changes: &mut Vec<SuggestedChange>,
    ) {
        if self.has_replica(pod) {
            let warning = Some(self.what_not_to_do(question, pod));
            let blocked_by = Some(format!("{} is down", self.primary()));
            *changes = vec![SuggestedChange { warning, blocked_by, ..self.instead_of(changes) }];
            return;
        }
        if self.is_lost {
            *changes = vec![self.instead_of(changes)];
            return;
        }

        let others = self.primaries.iter().filter(|other| other.key != pod.key);
        let others = Vec::from_iter(others.cloned());
        for change in changes.iter_mut() {
            if change.steps.iter().any(|step| self.evicts_replica(step)) {
                change.steps = without_changes(&change.steps);
                change.command = None;
            }
            if !self.is_sharded && !others.is_empty() {
                change.add_warning(&format!(
                    "{} has the label of the primary too, so {} may have failed earlier. {STALE}, \
                     {LOSS}",
                    names(&others),
                    pod.key.name,
                ));
            }
        }
        if let Some((first, obstacle)) = changes.first_mut().zip(self.obstacle.as_ref()) {
            first.cause += &format!(". A new pod would not come by itself: {obstacle}");
            first
                .steps
                .push(self.by_manual("for a new pod, continue as the database's manual says"));
        }
    }

    fn evicts_replica(&self, step: &Step) -> bool {
        let Action::Evict { pod, .. } = &step.action else { return false };
        self.replicas.iter().any(|replica| replica.key.name == *pod)
    }

    /// The first step of the database, with the cause that the first of these changes has.
    fn instead_of(&self, changes: &[SuggestedChange]) -> SuggestedChange {
        let (plugin, cause) = match changes.first() {
            Some(first) => (&*first.plugin, first.cause.clone()),
            None => ("", "its scheduler has not placed it yet".to_owned()),
        };
        SuggestedChange::new(plugin, cause, vec![self.first_step()], 0)
    }

    fn first_step(&self) -> Step {
        let primary = self.primary();
        if self.is_lost {
            return self.by_manual(&format!(
                "the data of {primary} is gone. Restore a backup, or promote the replica with the \
                 newest writes, as the database's manual says"
            ));
        }

        let why = match self.primaries.as_slice() {
            [only] => Command::quorate("why").operand(&only.key),
            _ => Command::quorate("why").operand(&self.database),
        };
        let step = Step::inspect(format!("first bring back {primary}"), why);
        let Some(obstacle) = &self.obstacle else { return step };
        let other = format!("if its old pod cannot return, follow the manual, because {obstacle}");
        Step { manual: self.manual.clone(), ..step.adding(Label::Or, [other]) }
    }

    fn by_manual(&self, text: &str) -> Step {
        Step { manual: self.manual.clone(), ..Step::manual(text) }
    }

    fn what_not_to_do(&self, question: &ExplainQuestion<'_>, replica: &PodInfo) -> String {
        let name = &replica.key.name;
        let has_primary = |node: &Str| self.primaries.iter().any(|it| it.node_name == *node);
        let is_dead =
            |node: &Str| question.view.snapshot().node(node).is_none_or(|it| it.is_not_ready());
        let how = match question.node {
            None => ", so do not help it to get a node".to_owned(),
            Some(node) if is_dead(node) && !has_primary(node) => {
                format!(", so do not restart, taint or delete node {node}")
            }
            Some(_) => String::new(),
        };
        format!("{name} must not start before that{how}. {STALE}, {LOSS}")
    }
}

fn names(pods: &[Arc<PodInfo>]) -> String {
    all_of(pods.iter().map(|pod| &pod.key.name), NAMED_MAX)
}

/// Whether the pod is being deleted, or has a node that may never come back.
fn needs_new_pod(view: &View<'_>, pod: &PodInfo) -> bool {
    let Some(node) = view.snapshot().node_of(&pod.uid) else { return false };
    matches!(Health::of(view, pod, node), Health::Down(reason) if reason != DownReason::NotReady)
}

/// Why a new pod of the primary would only be created after a replica has started.
fn obstacle(
    view: &View<'_>,
    group: &Group,
    primary: &PodInfo,
    replicas: &[Arc<PodInfo>],
    is_cloudnative_pg: bool,
) -> Option<String> {
    if !needs_new_pod(view, primary) {
        return None;
    }
    let name = &primary.key.name;
    if is_cloudnative_pg {
        let pending = &group.waiting.values().find(|pod| exists(pod))?.key.name;
        return Some(format!("CloudNativePG creates no pod for {name} while {pending} is pending"));
    }
    let groups = view.snapshot().groups();
    let earlier = replicas.iter().find(|it| groups.starts_after(&primary.key, &it.key))?;
    Some(format!(
        "with OrderedReady, its StatefulSet creates {name} only after the replica {} is ready",
        earlier.key.name
    ))
}
