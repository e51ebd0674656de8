//! Leads to the primary while no member of its database works.
//!
//! Advice is written for one pod, and a replica is often the easiest one to bring back. But the
//! first member that starts can take over, and then drops the writes that it lacks. A replica whose
//! host has been dead for three hours lacks three hours. This cannot be undone, so no command
//! starts a replica before the primary is back.

use std::sync::Arc;

use super::SuggestedChange;
use super::edit::exists;
use super::stopped::GonePeers;
use crate::analysis::replay::Replay;
use crate::api::operators::CLOUDNATIVE_PG;
use crate::framework::describe_node;
use crate::groups::{Definition, GroupKey, Membership, PATRONI, Primary, Rule};
use crate::model::{PodKey, Str, all_of};
use crate::placement::Health;
use crate::plugins::new_members::claim;
use crate::safety::{is_gone, is_lost};
use crate::snapshot::{Group, PodInfo, View};
use crate::steps::{Action, Command, Label, Step, without_changes};

/// The most pods that a sentence names.
const NAMED_MAX: usize = 3;
const FAILURES_OF_CLOUDNATIVE_PG: &str = "https://cloudnative-pg.io/docs/current/failure_modes/";
const FAILOVER_OF_PATRONI: &str =
    "https://patroni.readthedocs.io/en/latest/patronictl.html#patronictl-failover";

pub(super) const STALE: &str = "It may lack the newest writes. If it starts first";
pub(super) const LOSS: &str = "it can take over, and these writes are lost";

/// A database that can promote a stale member, of which none works, and whose primary has a label.
pub(crate) struct PrimaryFirst {
    pub database: String,
    pub replicas: Vec<Arc<PodInfo>>,
    /// A sharded database has several. In others, all labels but one are out of date.
    primaries: Vec<DownPrimary>,
    is_sharded: bool,
    /// Whether only pods show the roles. CloudNativePG also labels the claims.
    pub(super) rests_on_pods: bool,
    /// Why the primary would get no new pod, as a clause.
    obstacle: Option<String>,
    manual: Option<Str>,
}

struct DownPrimary {
    key: PodKey,
    /// None if only the label of its claim is left.
    pod: Option<Arc<PodInfo>>,
    is_lost: bool,
}

impl PrimaryFirst {
    /// None too if the database has no replica.
    pub(crate) fn of(replay: &Replay<'_>, key: &GroupKey) -> Option<Self> {
        let view = &replay.view.snapshot().view();
        let group = view.group(key);
        if !group.voters().all(|it| Health::of(view, &it.pod, it.node).is_down()) {
            return None;
        }

        let ended =
            replay.controllers.ended().iter().filter(|it| it.key.namespace == key.namespace);
        let pods = group.pods().cloned().chain(ended.cloned().map(Arc::new));
        let mut members = Vec::from_iter(pods.filter_map(|pod| {
            let own = view.memberships(&pod).into_iter().find(|it| it.key == *key)?;
            Some((pod, own))
        }));
        members.sort_by(|(one, _), (other, _)| one.key.cmp(&other.key));
        let is_primary =
            |(pod, own): &(Arc<PodInfo>, Membership)| is_primary(view, &group, pod, own);
        let (replica, membership) = members.iter().find(|member| !is_primary(member))?.clone();
        if !group.can_promote_stale(&replica, &membership) {
            return None;
        }

        let definition = &membership.definition;
        let mut primaries = Vec::new();
        let mut replicas = Vec::new();
        for member in &members {
            let pod = member.0.clone();
            if is_primary(member) {
                let is_lost = is_lost(view, &pod);
                primaries.push(DownPrimary { key: pod.key.clone(), pod: Some(pod), is_lost });
            } else {
                replicas.push(pod);
            }
        }
        if primaries.is_empty() {
            primaries.extend(DownPrimary::without_pod(view, definition, &replicas));
        }
        let primary = primaries.first()?;
        if primary.awaits_votes(replay) {
            return None;
        }
        Some(Self {
            database: key.database(),
            is_sharded: matches!(definition.rule, Rule::Copies { .. } | Rule::MastersMajority),
            rests_on_pods: !is_cloudnative_pg(definition),
            obstacle: primary.obstacle(view, definition, &replicas),
            manual: manual(view, key, definition, &replica),
            primaries,
            replicas,
        })
    }

    pub(super) fn of_pod(replay: &Replay<'_>, pod: &PodInfo) -> Option<Self> {
        let memberships = replay.view.memberships(pod);
        memberships.iter().find_map(|membership| Self::of(replay, &membership.key))
    }

    pub(crate) fn has_replica(&self, pod: &PodInfo) -> bool {
        self.replicas.iter().any(|replica| replica.key == pod.key)
    }

    pub(super) fn has_member(&self, pod: &PodInfo) -> bool {
        self.has_replica(pod) || self.primaries.iter().any(|primary| primary.key == pod.key)
    }

    /// Whether the primary would get no new pod before a replica on another node has started.
    pub(super) fn awaits_replica_elsewhere(&self, node: &Str) -> bool {
        self.obstacle.is_some() && self.replicas.iter().all(|replica| replica.node_name != *node)
    }

    /// For example `the primary orders-2`.
    pub(super) fn primary(&self) -> String {
        let word = if self.primaries.len() == 1 { "primary" } else { "primaries" };
        format!("the {word} {}", all_of(self.primaries.iter().map(|it| &it.key.name), NAMED_MAX))
    }

    /// The advice for the whole database.
    pub(crate) fn advice(&self) -> Step {
        let when = if self.is_lost() { "before you have decided" } else { "before that" };
        let risk = format!("start no replica {when}. {STALE}, {LOSS}");
        self.first_step().adding(Label::Risk, [risk])
    }

    /// Replaces the advice for a replica, and completes that for a primary. `node` is the pod's.
    pub(super) fn lead(
        &self,
        view: &View<'_>,
        pod: &PodInfo,
        node: Option<&Str>,
        changes: &mut Vec<SuggestedChange>,
    ) {
        if self.has_replica(pod) {
            let warning = Some(self.what_not_to_do(view, pod, node));
            let blocked_by = Some(format!("{} is down", self.primary()));
            *changes = vec![SuggestedChange { warning, blocked_by, ..self.instead_of(changes) }];
            return;
        }
        if self.is_lost() {
            *changes = vec![self.instead_of(changes)];
            return;
        }

        if node.is_none() {
            self.put_nodes_of_replicas_last(changes);
        }
        let others = self.primaries.iter().filter(|other| other.key != pod.key);
        let others = all_of(others.map(|other| &other.key.name), NAMED_MAX);
        for change in changes.iter_mut() {
            if change.steps.iter().any(|step| self.evicts_replica(step)) {
                change.steps = without_changes(&change.steps);
                change.command = None;
            }
            if !self.is_sharded && self.primaries.len() > 1 {
                change.add_warning(&format!(
                    "{others} has the label of the primary too, so {} may have failed earlier. \
                     {STALE}, {LOSS}",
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

    /// A pending primary may be told to bring back a dead node, on which a replica would start too.
    fn put_nodes_of_replicas_last(&self, changes: &mut [SuggestedChange]) {
        for change in changes.iter_mut() {
            let commands = || change.steps.iter().flat_map(|step| &step.commands);
            let is_awaited = |node: &Str| commands().any(|it| *it == describe_node(node));
            if let Some(replica) = self.replicas.iter().find(|it| is_awaited(&it.node_name)) {
                let pair = format!("{} before {}", replica.key, self.primary());
                change.add_warning(&format!("this can start {pair}. {STALE}, {LOSS}"));
                change.starts_stale_replica = true;
            }
        }
        changes.sort_by_key(|change| change.starts_stale_replica);
    }

    fn is_lost(&self) -> bool {
        self.primaries.iter().all(|primary| primary.is_lost)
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
        if self.is_lost() {
            return self.by_manual(&format!(
                "the data of {primary} is gone. Decide with the database's manual whether to \
                 restore a backup, or to start and promote the replica with the newest writes"
            ));
        }

        let why = match self.primaries.as_slice() {
            [DownPrimary { pod: None, .. }] => {
                let cause = self.obstacle.as_deref().unwrap_or("its operator's log may say why");
                return self.by_manual(&format!(
                    "first bring back {primary}, as the database's manual says. It has no pod: \
                     {cause}"
                ));
            }
            [only] => Command::quorate("why").operand(&only.key),
            _ => Command::quorate("why").operand(&self.database),
        };
        let step = Step::inspect(format!("first bring back {primary}"), why);
        let Some(obstacle) = &self.obstacle else { return step };
        let other = format!("if its old pod cannot return, follow the manual, because {obstacle}");
        self.with_manual(step.adding(Label::Or, [other]))
    }

    fn by_manual(&self, text: &str) -> Step {
        self.with_manual(Step::manual(text))
    }

    pub(super) fn with_manual(&self, step: Step) -> Step {
        Step { manual: self.manual.clone(), ..step }
    }

    fn what_not_to_do(&self, view: &View<'_>, replica: &PodInfo, node: Option<&Str>) -> String {
        let primaries = || self.primaries.iter().flat_map(|primary| &primary.pod);
        let has_primary = |node: &Str| primaries().any(|pod| pod.node_name == *node);
        let is_dead = |node: &Str| view.snapshot().node(node).is_some_and(|it| it.is_not_ready());
        let how = match node {
            _ if replica.terminal => ", so do not delete its pod".to_owned(),
            None => ", so do not help it to get a node".to_owned(),
            Some(node) if is_dead(node) && !has_primary(node) => {
                format!(", so do not restart, taint or delete node {node}")
            }
            Some(_) => String::new(),
        };
        let when = if self.is_lost() { "before you have decided" } else { "before that" };
        format!("{} must not start {when}{how}. {STALE}, {LOSS}", replica.key.name)
    }
}

impl DownPrimary {
    /// CloudNativePG gives each claim the role of its member, and the name of its pod.
    fn without_pod(
        view: &View<'_>,
        definition: &Definition,
        replicas: &[Arc<PodInfo>],
    ) -> Option<Self> {
        let role = definition.role.as_ref()?;
        let pod = replicas.first()?;
        let own = pod.named_claims().filter_map(|name| claim(pod, name, view));
        let names = own.flat_map(|own| view.snapshot().groups().claims_beside(own));
        let labelled = names.filter_map(|name| claim(pod, name, view)).find(|claim| {
            claim.labels.get(&role.key).is_some_and(|value| role.primary.contains(value))
        })?;
        let is_mounted = |pod: &Arc<PodInfo>| pod.named_claims().any(|it| *it == labelled.key.name);
        let primary =
            Self { key: labelled.key.clone(), pod: None, is_lost: is_gone(view, labelled) };
        (!replicas.iter().any(is_mounted)).then_some(primary)
    }

    /// Whether its pod is gone, has ended, is being deleted, or is on a node that may not return.
    fn needs_new_pod(&self, view: &View<'_>) -> bool {
        self.pod.as_ref().is_none_or(|pod| {
            let works = view.snapshot().node(&pod.node_name).is_some_and(|it| !it.is_not_ready());
            pod.terminal || pod.terminating || (!pod.node_name.is_empty() && !works)
        })
    }

    /// Whether it is back already, and only lacks the votes of its replicas.
    fn awaits_votes(&self, replay: &Replay<'_>) -> bool {
        let runs = |pod: &PodInfo| pod.running && pod.unready;
        self.pod.as_ref().is_some_and(|pod| {
            runs(pod)
                && !self.needs_new_pod(replay.view)
                && GonePeers::of(replay.view, &replay.domains, pod, runs).is_some()
        })
    }

    /// Why its new pod would only be created after a replica has started.
    fn obstacle(
        &self,
        view: &View<'_>,
        definition: &Definition,
        replicas: &[Arc<PodInfo>],
    ) -> Option<String> {
        if !self.needs_new_pod(view) {
            return None;
        }
        let name = &self.key.name;
        if is_cloudnative_pg(definition) {
            let is_pending = |pod: &&Arc<PodInfo>| exists(pod) && pod.node_name.is_empty();
            let other = &replicas.iter().find(is_pending)?.key.name;
            return Some(format!(
                "CloudNativePG creates no pod for {name} while {other} is pending"
            ));
        }
        let groups = view.snapshot().groups();
        let earlier = replicas.iter().find(|it| groups.starts_after(&self.key, &it.key))?;
        Some(format!(
            "with OrderedReady, its StatefulSet creates {name} only after the replica {} is ready",
            earlier.key.name
        ))
    }
}

/// Whether a label shows that the pod is the primary. CloudNativePG gives a new pod its role only
/// once it runs. Until then, the label of its claim counts, unless another pod has that role.
pub(super) fn is_primary(
    view: &View<'_>,
    group: &Group,
    pod: &PodInfo,
    membership: &Membership,
) -> bool {
    if membership.primary == Primary::Live {
        return true;
    }
    let Some(role) = &membership.definition.role else { return false };
    let mut claims = pod.named_claims().filter_map(|name| claim(pod, name, view));
    is_cloudnative_pg(&membership.definition)
        && !pod.labels.contains_key(&role.key)
        && group.voters().all(|member| member.membership.primary != Primary::Live)
        && claims.any(|it| it.labels.get(&role.key).is_some_and(|it| role.primary.contains(it)))
}

fn is_cloudnative_pg(definition: &Definition) -> bool {
    definition.packaging.as_ref().is_some_and(|it| it.operator == CLOUDNATIVE_PG)
}

/// The page of a preset comes last, and without its section: that is about replacing a disk.
fn manual(view: &View<'_>, key: &GroupKey, definition: &Definition, pod: &PodInfo) -> Option<Str> {
    if is_cloudnative_pg(definition) {
        return Some(FAILURES_OF_CLOUDNATIVE_PG.into());
    }
    let questions = view.snapshot().groups().questions(key, pod);
    if questions.iter().any(|(question, _)| question.name == PATRONI.name) {
        return Some(FAILOVER_OF_PATRONI.into());
    }
    let of_preset = || definition.packaging.as_ref()?.manual.as_ref()?.split('#').next();
    pod.manual_of_engine(definition).or_else(|| of_preset().map(Str::from))
}
