//! Whether a database has data, and whether it can do without a pending member.

use jiff::Timestamp;

use super::rule::{LONG_WAIT, SHORT_WAIT};
use super::{Question, closed_nodes};
use crate::groups::{Primary, Restart};
use crate::model::{CORDONED, PodKey, Str, later};
use crate::placement::{DownReason, FailureDomains, GroupStanding, Health, State};
use crate::safety::restart_of;
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{CREATED_TOGETHER, Member, NodeIndex, Overlay, PodInfo, Returning, View};

/// From when a database that has data needs the pod. None if it serves without the pod, or has no
/// volume yet.
pub(super) fn needed_from(
    pod: &PodInfo,
    view: &View<'_>,
    domains: &FailureDomains,
) -> Option<Timestamp> {
    is_needed(pod, view, domains).then(|| database_has_data_from(pod, view)).flatten()
}

/// Whether a database does not serve without this pending pod. Members that are starting count as
/// working, and so do new ones for which room is being made. For an empty member, so do those that
/// restart: they are back before it has copied the data, and its volume would be for good. For a
/// member that is behind, so does a primary that restarts.
pub(crate) fn is_needed(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    let view = &view.with_nominated(pod);
    let is_empty = !may_have_run(pod, view);
    let returning = match is_empty {
        true => view.returning_siblings(pod),
        false => returning_ahead(pod, view, domains).unwrap_or_default(),
    };
    let view = &view.with(returning.overlay);
    let snapshot = view.snapshot();
    let restarts = |other: &PodInfo| {
        let starts = end_of_startup(other).is_some_and(|end| snapshot.time < end);
        returning.names.contains(&other.key.name) || (starts && may_have_run(other, view))
    };
    let is_lost = |member: &Member, has_restart: bool| {
        let is_only_expected = !is_placed(member, view);
        let is_hold = || snapshot.groups().of_known(&member.pod.uid).is_empty();
        match Health::of(view, &member.pod, member.node) {
            _ if returning.names.contains(&member.pod.key.name) => false,
            _ if is_only_expected => is_hold() || may_have_run(&member.pod, view),
            // A probe that needs a quorum, like that of etcd, fails until the sibling is back.
            Health::Down(DownReason::NotReady) if has_restart => member.pod.start_failure.is_some(),
            Health::Down(DownReason::NotReady) => match end_of_startup(&member.pod) {
                Some(end) => end <= snapshot.time || member.pod.start_failure.is_some(),
                None => member.pod.unready,
            },
            health => health.is_down(),
        }
    };

    groups_of(pod, view, domains).iter().any(|group| {
        let has_restart = is_empty && group.pods.voters().any(|other| restarts(&other.pod));
        let lost = group.pods.voters().filter(|member| is_lost(member, has_restart));
        group.stops_without(&lost.map(|member| member.pod.uid.clone()).collect())
    })
}

/// The siblings that a member which has waited lets return first. They restart, or are starting.
pub(super) struct Ahead {
    /// Puts each where it will be: on the open node that is held for it, or else on the node that
    /// the member would take. Between two pods, the primary's host would look free.
    pub overlay: Overlay,
    /// Whether one of them has no such hold, and may need the room that the member would take.
    pub needs_room: bool,
}

impl Ahead {
    pub(super) fn of(question: &Question<'_>, node: NodeIndex) -> Option<Self> {
        let Question { pod, view, domains, .. } = *question;
        pod.template.wait.as_ref()?;
        let Returning { names, mut overlay } =
            returning_ahead(pod, &view.with_nominated(pod), domains)?;
        overlay.added.iter_mut().for_each(|(_, place)| *place = node);
        let mut needs_room = !overlay.added.is_empty();
        let closed = closed_nodes(view);
        for (held, pods) in view.nominated(pod) {
            for other in pods {
                if other.key.namespace == pod.key.namespace && names.contains(&other.key.name) {
                    needs_room |= closed.contains(held);
                    overlay.added.push((other, if closed.contains(held) { node } else { held }));
                }
            }
        }
        Some(Self { overlay, needs_room })
    }
}

/// Whether a member has waited for a node, and would lose writes if it took over now.
pub(crate) fn is_behind(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    pod.template.wait.is_some() && returning_ahead(pod, view, domains).is_some()
}

/// Whether writes would be lost if a member ended its wait now, whatever has stopped the primary.
pub(super) fn would_lose_writes(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    pod.template.wait.is_some()
        && database_has_data(pod, view)
        && group_to_take_over(pod, &view.with_nominated(pod), domains).is_some()
}

/// The group in which a pending member would take over without the newest writes. None if a quorum
/// keeps all writes, or if a member that is up to date still works.
fn group_to_take_over<'a>(
    pod: &PodInfo,
    view: &View<'a>,
    domains: &FailureDomains,
) -> Option<GroupStanding<'a>> {
    let works = |it: &Member| is_placed(it, view) && !Health::of(view, &it.pod, it.node).is_down();
    groups_of(pod, view, domains)
        .into_iter()
        .find(|group| restart_of(pod, group) == Restart::Primary && !group.pods.voters().any(works))
}

fn is_placed(member: &Member, view: &View<'_>) -> bool {
    view.snapshot().node_of(&member.pod.uid).is_some()
}

/// The restarting siblings that have writes which a pending member with data lacks, if that member
/// would take over without them.
fn returning_ahead(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> Option<Returning> {
    let group = group_to_take_over(pod, view, domains)?;
    let mut returning = view.returning_siblings(pod);
    for other in group.pods.waiting.values() {
        // Such a sibling is behind too. Two of them would wait for each other.
        if other.template.wait.is_some() || !may_have_run(other, view) {
            returning.remove(&other.key.name);
        }
    }

    // The label outlasts a crash of the primary or the loss of its host, but not its pod.
    let primaries = || group.pods.voters().filter(|it| it.membership.primary == Primary::Live);
    let is_behind = primaries().any(|primary| returning.names.contains(&primary.pod.key.name))
        || (pod.template.wait.is_some() && !primaries().any(|it| is_placed(it, view)));
    is_behind.then_some(returning)
}

/// The groups in which the pod votes.
fn groups_of<'a>(
    pod: &PodInfo,
    view: &View<'a>,
    domains: &FailureDomains,
) -> Vec<GroupStanding<'a>> {
    let memberships = view.memberships(pod);
    let keys = memberships.iter().filter(|membership| membership.voter).map(|it| &it.key);
    keys.filter_map(|key| GroupStanding::in_state(view, domains, key, State::Placement)).collect()
}

/// When the next member stops counting as starting or returning.
pub(super) fn next_end_of_startup(pod: &PodInfo, view: &View<'_>) -> Option<Timestamp> {
    let memberships = view.memberships(pod);
    let ends = memberships.iter().filter_map(|membership| {
        let group = view.group(&membership.key);
        let has_unready = group.voters().any(|member| member.pod.unready || member.pod.starting);
        let ends = group.voters().filter(|_| has_unready).filter_map(|it| end_of_startup(&it.pod));
        let ends = ends.chain(group.waiting.values().filter_map(|other| Returning::until(other)));
        ends.filter(|end| view.snapshot().time < *end).min()
    });
    ends.min()
}

/// Whether an earlier pod of this member may have run. Only a new claim shows that none has.
pub(crate) fn may_have_run(pod: &PodInfo, view: &View<'_>) -> bool {
    has_data_from(pod, view).is_some_and(|time| time <= view.snapshot().time)
}

/// Until when a pod's first volumes count as new. None if it has none, or may have run before.
pub(crate) fn new_until(pod: &PodInfo, view: &View<'_>) -> Option<Timestamp> {
    has_data_from(pod, view).filter(|time| *time > Timestamp::MIN)
}

/// Whether a member cannot have been drained from a node: it has never run, or it was created
/// after the node was cordoned. A member is as old as its claims, or else as its oldest sibling.
pub(super) fn is_new_to(node: NodeIndex, pod: &PodInfo, view: &View<'_>) -> bool {
    let cordoned = view.snapshot().times_of(view.nodes().name(node)).taints.get(CORDONED).copied();
    let is_younger = |created: Option<Timestamp>| cordoned.is_some() && cordoned <= created;
    match pod.has_claims() {
        true => {
            let mut claims = pod.named_claims().map(|name| claim(pod, name, view));
            !may_have_run(pod, view) || claims.all(|it| is_younger(it.and_then(|it| it.created)))
        }
        false => view.memberships(pod).iter().all(|membership| {
            view.group(&membership.key).pods().all(|other| is_younger(other.creation_time()))
        }),
    }
}

pub(super) fn database_has_data(pod: &PodInfo, view: &View<'_>) -> bool {
    database_has_data_from(pod, view).is_some_and(|time| time <= view.snapshot().time)
}

fn end_of_startup(pod: &PodInfo) -> Option<Timestamp> {
    pod.start_time().or(pod.creation_time()).map(|time| later(time, SHORT_WAIT))
}

/// From when any member of the pod's database has data, also a member without a pod.
fn database_has_data_from(pod: &PodInfo, view: &View<'_>) -> Option<Timestamp> {
    let is_bound = |name: Str| claim(pod, &name, view).is_some_and(|it| !it.volume.is_empty());
    let memberships = view.memberships(pod);
    let of_groups = memberships.iter().filter_map(|membership| {
        let group = view.group(&membership.key);
        let mut absent = view.snapshot().groups().replicas_of(&membership.key).filter(|replica| {
            *pod.key.name != *replica.name
                && group.pods().all(|other| *other.key.name != *replica.name)
        });
        // A node that has just become ready takes pods some seconds before its last taint goes.
        let has_lost_node = |member: &Member| {
            let node = view.nodes().info(member.node);
            node.is_not_ready() && (node.unready || !view.snapshot().is_new_node(&node.name))
        };
        if absent.any(|replica| replica.claims().any(is_bound)) || group.voters().any(has_lost_node)
        {
            return Some(Timestamp::MIN);
        }
        let with_claims = group.pods().filter(|other| other.has_claims());
        with_claims.filter_map(|other| has_data_from(other, view)).min()
    });
    of_groups.chain(has_data_from(pod, view)).min()
}

/// From when a pod has a bound claim that has outlived another pod, or is older than the long wait.
/// In doubt, a pod has data: without claims, or if they state no time.
fn has_data_from(pod: &PodInfo, view: &View<'_>) -> Option<Timestamp> {
    if !pod.has_claims() {
        return Some(Timestamp::MIN);
    }
    // A stand-in for a missing pod has no creation time. The real one comes now at the earliest.
    let pod_created = pod.creation_time().unwrap_or(view.snapshot().time);
    let is_new = |created: &Timestamp| pod_created <= later(*created, CREATED_TOGETHER);
    // A restore creates claims long before their pods, but no pod has used them without a volume.
    let bound_at = |claim: &ClaimInfo| {
        let volume = view.snapshot().volumes.volume(&claim.volume);
        // The watch of volumes can lag behind that of claims.
        let lags = volume.is_some_and(|volume| volume.available);
        let since = volume.and_then(|volume| volume.phase_since);
        Some(claim.created?).max(since.map(|time| if lags { view.snapshot().time } else { time }))
    };
    pod.named_claims()
        .filter_map(|name| claim(pod, name, view))
        .filter(|claim| !claim.volume.is_empty())
        .map(|claim| bound_at(claim).filter(is_new))
        .map(|created| created.map_or(Timestamp::MIN, |time| later(time, LONG_WAIT)))
        .min()
}

/// A claim in the namespace of the pod.
fn claim<'a>(pod: &PodInfo, name: &Str, view: &View<'a>) -> Option<&'a ClaimInfo> {
    let key = PodKey::new(pod.key.namespace.clone(), name.clone());
    view.snapshot().volumes.claim(&key).map(AsRef::as_ref)
}
