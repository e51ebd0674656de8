//! Warns of advice that may start a stale replica while its primary is down.
//!
//! If a label shows the primary, `primary_first` replaces the advice for its replicas. Without one,
//! it is only a guess which member has the newest writes, so each member keeps its steps. Advice
//! for other pods keeps them too, although it can open a node for a stale replica.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::edit::exists;
use super::primary_first::{LOSS, is_primary};
use super::{ExplainQuestion, PrimaryFirst, SuggestedChange};
use crate::api::PodSpec;
use crate::framework::Framework;
use crate::groups::Membership;
use crate::model::{Str, Toleration, any_of, later};
use crate::placement::Health;
use crate::plugins::new_members::claim;
use crate::plugins::{NODE_UNSCHEDULABLE, TAINT_TOLERATION};
use crate::safety::has_host_path;
use crate::snapshot::{CREATED_TOGETHER, Group, NodeSet, PodInfo, View};
use crate::steps::Action;
use crate::waiting::{could_take_over, may_have_run};

/// The most pods that a warning names.
const NAMED_MAX: usize = 3;
/// Nodes that fail together are marked within this time, because each reports every ten seconds,
/// and the node controller works through them in turn.
const FAILED_TOGETHER: Duration = Duration::from_secs(60);

/// A member that would take over without the newest writes.
pub(crate) struct StaleReplica {
    /// What to do instead of starting it.
    first: String,
    pub risk: String,
}

impl StaleReplica {
    /// None if a member works, or none may have newer writes than this pod.
    pub(crate) fn of(view: &View<'_>, pod: &PodInfo) -> Option<Self> {
        let ahead = view.memberships(pod).iter().find_map(|membership| {
            let group = view.group(&membership.key);
            let is_down = group.voters().all(|it| Health::of(view, &it.pod, it.node).is_down());
            let is_at_risk = is_down
                && !is_primary(view, &group, pod, membership)
                && group.can_promote_stale(pod, membership)
                && (pod.has_claims() || has_host_path(view, pod))
                && may_take_over(view, pod, &group, membership);
            is_at_risk.then(|| member_ahead(view, pod, &group, membership))?
        })?;
        // A pending pod was created after the one that it replaces had stopped.
        let created = pod.creation_time().filter(|_| view.snapshot().node_of(&pod.uid).is_none());
        let since = created.map(|time| format!(", before {time}")).unwrap_or_default();
        let risk = format!(
            "{} may lack the writes since it stopped{since}. If it starts before {}, {LOSS}",
            pod.key.name, ahead.names,
        );
        Some(Self { first: ahead.remedy, risk })
    }

    /// A stale replica that would fit on one of these nodes without their cordons and taints.
    pub(crate) fn awaiting(
        framework: &Framework,
        view: &View<'_>,
        asking: &PodInfo,
        nodes: impl Fn() -> NodeSet,
    ) -> Option<Self> {
        view.waiting(asking).find_map(|other| {
            let stale = Self::of(view, other)?;
            (!once_open(framework, view, other, &nodes()).is_empty()).then_some(stale)
        })
    }
}

/// A member on a dead node counts only if it has the label of a replica, or if a sibling has
/// outlived it. Otherwise, each member of a database without labels would wait for the others.
fn may_take_over(view: &View<'_>, pod: &PodInfo, group: &Group, membership: &Membership) -> bool {
    let Some(node) = view.snapshot().node_of(&pod.uid) else { return could_take_over(pod, view) };
    let role = membership.definition.role.as_ref();
    let is_replica = role.is_some_and(|role| pod.labels.contains_key(&role.key));
    view.nodes().not_ready().contains(node)
        && (is_replica || group.voters().any(|other| has_outlived(view, &other.pod, pod)))
}

/// Whether both are on nodes that have failed, and that of `pod` did so clearly later.
fn has_outlived(view: &View<'_>, pod: &PodInfo, other: &PodInfo) -> bool {
    let failure = |pod: &PodInfo| {
        let node = view.snapshot().node_of(&pod.uid)?;
        view.snapshot().times_of(view.nodes().name(node)).unready
    };
    let times = failure(pod).zip(failure(other));
    times.is_some_and(|(own, theirs)| later(theirs, FAILED_TOGETHER) < own)
}

/// The members that may have the newest writes, and how to let them start first.
struct MembersWithNewerWrites {
    names: String,
    remedy: String,
}

impl MembersWithNewerWrites {
    fn unproven(names: String) -> Self {
        Self { remedy: format!("first bring back {names}, which may have newer writes"), names }
    }
}

/// Names the siblings that may have taken writes after the pod stopped.
fn member_ahead(
    view: &View<'_>,
    pod: &PodInfo,
    group: &Group,
    membership: &Membership,
) -> Option<MembersWithNewerWrites> {
    let is_primary =
        |pod: &PodInfo| view.memberships(pod).iter().any(|it| is_primary(view, group, pod, it));
    if let Some(primary) = group.pods().find(|pod| is_primary(pod)) {
        let names = format!("the primary {}", primary.key.name);
        return Some(MembersWithNewerWrites { remedy: format!("first bring back {names}"), names });
    }

    let survivors = group.voters().filter(|other| has_outlived(view, &other.pod, pod));
    let survivors = BTreeSet::from_iter(survivors.map(|other| &other.pod.key.name));
    if !survivors.is_empty() {
        return Some(MembersWithNewerWrites::unproven(any_of(survivors, NAMED_MAX)));
    }

    // A new pod shows when its member stopped. One that is still to be created shows nothing.
    let stopped_later = |other: &PodInfo| match (other.creation_time(), pod.creation_time()) {
        (Some(theirs), Some(own)) => later(own, CREATED_TOGETHER) < theirs,
        (theirs, own) => theirs.is_none() && own.is_some(),
    };
    let role = membership.definition.role.as_ref();
    let is_replica =
        |other: &PodInfo| role.is_some_and(|role| other.labels.contains_key(&role.key));
    let placed = group
        .voters()
        .map(|member| &member.pod)
        .filter(|other| !has_outlived(view, pod, other))
        .filter(|other| !is_replica(other) && (!other.was_never_ready() || stopped_later(other)));
    let pending = group.waiting.values().filter(|it| stopped_later(it) && may_have_run(it, view));
    let later_ones = Vec::from_iter(placed.chain(pending));
    if !later_ones.is_empty() {
        let names = BTreeSet::from_iter(later_ones.iter().map(|other| &other.key.name));
        let names = any_of(names, NAMED_MAX);
        let awaits_pod = |other: &&Arc<PodInfo>| {
            !exists(other) && view.snapshot().groups().starts_after(&other.key, &pod.key)
        };
        if !later_ones.iter().all(awaits_pod) || view.owner_of_set(pod).is_some() {
            return Some(MembersWithNewerWrites::unproven(names));
        }
        let remedy = format!(
            "first let {names} start, which may have newer writes: delete the StatefulSet with \
             --cascade=orphan, and create it again with podManagementPolicy: Parallel"
        );
        return Some(MembersWithNewerWrites { names, remedy });
    }

    // CloudNativePG creates no pod while one is pending, so only a claim shows its primary.
    let mounted: BTreeSet<&Str> = group.pods().flat_map(|other| other.named_claims()).collect();
    let lacks_pods = group.pods().count() < group.size(&membership.definition).0 as usize;
    let own = pod.named_claims().filter_map(|name| claim(pod, name, view));
    let mut left = own.flat_map(|own| view.snapshot().groups().claims_beside(own));
    let has_volume = |name| claim(pod, name, view).is_some_and(|it| !it.volume.is_empty());
    let left = left.find(|name| lacks_pods && !mounted.contains(name) && has_volume(name))?;
    Some(MembersWithNewerWrites::unproven(format!("the member with the claim {left}")))
}

/// Keeps the advice for a pod from starting a stale replica, or else warns of that. Returns whether
/// this pod is such a replica.
pub(super) fn guard(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    changes: &mut Vec<SuggestedChange>,
) -> bool {
    let view = &question.view.snapshot().view();
    if let Some(database) = PrimaryFirst::of_pod(&question.replay(), pod) {
        database.lead(view, pod, question.node, changes);
        if database.has_replica(pod) {
            return true;
        }
    }
    warn(question, view, pod, changes)
}

/// Adds the risk to each change that would start a stale replica: this pod, or another one that
/// waits for the same cordoned or tainted node.
fn warn(
    question: &ExplainQuestion<'_>,
    view: &View<'_>,
    pod: &PodInfo,
    changes: &mut [SuggestedChange],
) -> bool {
    let own = StaleReplica::of(view, pod);
    // The advice names the node that the pod holds, if it has one.
    let held = view.snapshot().node_held_for(pod).and_then(|name| view.nodes().find(name));
    let opened = || match once_open(question.framework, view, pod, view.nodes().present()) {
        nodes if held.is_some_and(|held| nodes.contains(held)) => NodeSet::from_iter(held),
        nodes => nodes,
    };
    for change in changes.iter_mut() {
        let only_looks = match change.steps.is_empty() {
            true => change.blocked_by.is_some(),
            false => change.steps.iter().all(|step| step.action == Action::Inspect),
        };
        if !only_looks && let Some(stale) = &own {
            change.add_warning(&stale.risk);
        } else if question.node.is_none()
            && opens_node(change)
            && let Some(stale) = StaleReplica::awaiting(question.framework, view, pod, opened)
        {
            change.add_warning(&stale.risk);
        }
    }
    if let Some((first, stale)) = changes.first_mut().zip(own.as_ref()) {
        *first = first.clone().second_to(stale.first.clone());
    }
    own.is_some()
}

/// Whether a change removes a cordon or a taint, and does not merely let one pod tolerate it.
fn opens_node(change: &SuggestedChange) -> bool {
    let mut actions = change.steps.iter().map(|step| &step.action);
    [NODE_UNSCHEDULABLE, TAINT_TOLERATION].contains(&&*change.plugin)
        && actions.all(|action| !matches!(action, Action::Patch { spec: Some(_), .. }))
}

/// Those of the nodes on which the pod would fit without their cordons and taints.
fn once_open(framework: &Framework, view: &View<'_>, pod: &PodInfo, nodes: &NodeSet) -> NodeSet {
    let tolerations = vec![Toleration { operator: "Exists".into(), ..Toleration::default() }];
    let spec = Arc::new(PodSpec { tolerations, ..PodSpec::clone(&pod.spec) });
    let filtered = framework.filter_among(&PodInfo { spec, ..pod.clone() }, view, nodes);
    filtered.unwrap_or_default().feasible.into_iter().collect()
}
