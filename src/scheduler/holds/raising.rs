//! Decides when to *raise* a hold for a new volume, so that it blocks pods that outrank its member.
//!
//! Such a pod ignores an ordinary hold and strands the member, even if the pod fits elsewhere. But
//! kube-scheduler cannot preempt a hold, so a blocked pod that fits nowhere else would preempt an
//! unrelated pod. Quorate has to decide before the blocked pod exists, so it raises a hold only
//! while another node has room for such a pod.

use std::time::Duration;

use super::{HoldSettings, HoldState};
use crate::api::own_pod::OwnPodKind;
use crate::model::{Instant, PodKey};
use crate::plugins::demands::{Demand, demands};
use crate::plugins::eligibility::RequiredNodeAffinity;
use crate::scheduler::Scheduler;
use crate::scheduler::own_pods::report_failure;
use crate::scheduler::rivals::Rivals;
use crate::snapshot::{NodeIndex, PodInfo, View};

/// The value of the PriorityClass of raised holds: the highest below the classes of the system.
pub(super) const RAISED_PRIORITY: i32 = 1_000_000_000;
/// The name suffix of a raised hold pod. It is a separate pod, because priority is immutable.
pub(super) const RAISED_SUFFIX: &str = "-high";
/// How long no further hold is raised after the API server has refused a raised hold pod. Usually
/// the PriorityClass does not exist, and each member would waste a call on it.
const REFUSAL_PAUSE: Duration = Duration::from_secs(60);
/// The least time between two decisions whether to raise a hold, because each can read all nodes.
const LOOK_PAUSE: Duration = Duration::from_millis(250);
/// The least time between lowering a hold's priority and raising it again. In a burst, the decision
/// could flip with each pod, and during each switch kube-scheduler leaves room for two hold pods.
const LOWERED_FOR: Duration = Duration::from_secs(3);

/// The last decision whether a hold is raised.
#[derive(Clone, Copy, Debug)]
pub(super) struct Raise {
    pub is_raised: bool,
    stands_until: Instant,
    /// The value of `Holds::changes` at the time of the decision.
    changes: u64,
}

impl Raise {
    /// When to decide again. None if the cluster has not changed since this decision.
    pub(super) fn next_look(&self, changes: u64) -> Option<Instant> {
        (self.changes != changes).then_some(self.stands_until)
    }
}

impl Scheduler {
    /// Decides which holds for volumes keep out higher priorities too.
    pub(super) fn decide_raises(&mut self, now: Instant) {
        let holds = &mut self.holds;
        let refusal = holds.table.values().find_map(|hold| match &hold.state {
            HoldState::Failed(cause) if hold.is_raised() => Some((hold.heir(&self.cache), cause)),
            _ => None,
        });
        if let Some((member, cause)) = refusal {
            let cause = format!("no hold keeps out higher priorities: {cause}");
            report_failure(OwnPodKind::Hold, member, &cause, &mut self.binder.calls, now);
            holds.raises_from = now.plus(REFUSAL_PAUSE);
        }
        let Some(HoldSettings { namespace, priority_class, .. }) = &holds.settings else { return };
        let changes = holds.changes;
        let view = &self.cache.snapshot.view();

        for hold in holds.table.values_mut().filter(|hold| hold.properties().may_be_raised) {
            let is_due = |raise: Raise| raise.next_look(changes).is_some_and(|due| due <= now);
            let has_failed = matches!(hold.state, HoldState::Failed(_));
            let is_paused =
                priority_class.is_empty() || (now < holds.raises_from && !hold.is_raised());
            if has_failed || is_paused {
                hold.raise = None;
            } else if hold.raise.is_none_or(is_due) {
                let member = hold.latest_pod(&self.cache);
                let node = view.nodes().find(&hold.room.node);
                // A change needs a new pod, so let the present one get its node back first.
                let present = self.keeper.get(&PodKey::new(namespace.clone(), &*hold.pod_name));
                let is_new = hold.raise.is_none()
                    && present.is_none_or(|pod| !pod.nominated_node.is_empty());
                let can_try = is_new || hold.kept_since.is_some() || hold.is_raised();
                let is_raised = can_try
                    && !hold.is_displaced
                    && node.is_some_and(|it| can_raise(member, it, view, &self.rivals));
                let pause = if hold.is_raised() && !is_raised { LOWERED_FOR } else { LOOK_PAUSE };
                hold.raise = Some(Raise { is_raised, stands_until: now.plus(pause), changes });
            }
        }
    }
}

/// Whether a hold can block pods that outrank `member` without leaving those pods nowhere to run.
fn can_raise(member: &PodInfo, node: NodeIndex, view: &View<'_>, rivals: &Rivals) -> bool {
    let priority = member.template.priority;
    let demands = demands(member.template.usage.requested.iter(), view);
    let is_kept_out = |pod: &PodInfo| {
        pod.template.priority > priority
            && pod.unscheduled.is_some()
            && demands.iter().any(|demand| demand.of(pod) > demand.spare(node, view))
    };
    priority < RAISED_PRIORITY
        && demands.iter().all(|demand| demand.spare(node, view) >= 0)
        && !rivals.fitting_on(node, &demands, view).any(|rival| is_kept_out(&rival.pod))
        && has_other_node(member, node, &demands, view)
}

/// Whether another node that accepts the same pods as `own` has room for the member, and more room
/// than the member leaves on `own`. Room is compared in the resource that is scarcest on `own`.
fn has_other_node(
    member: &PodInfo,
    own: NodeIndex,
    demands: &[Demand<'_>],
    view: &View<'_>,
) -> bool {
    let permille = |demand: &&Demand<'_>| {
        i128::from(demand.spare(own, view)) * 1000 / i128::from(demand.offer(own).max(1))
    };
    let Some(scarcest) = demands.iter().min_by_key(permille) else { return false };
    let left_beside_member = scarcest.spare(own, view);

    let table = view.nodes();
    let affinity = RequiredNodeAffinity::of(&member.spec);
    let takes_same_pods = |node: NodeIndex| {
        let info = table.info(node);
        let mut taints = info.taints.iter().filter(|taint| taint.repels());
        !info.is_not_ready()
            && !info.is_cordoned()
            && taints.all(|taint| table.info(own).taints.contains(taint))
            && affinity.matches(&info.name, &info.labels).unwrap_or(false)
    };
    // Compare free resources first: that rules out most nodes without looking up nominations.
    let others = table.present().iter().filter(|node| *node != own);
    others.filter(|node| scarcest.left(*node) > left_beside_member).any(|node| {
        demands.iter().all(|demand| demand.spare(node, view) >= demand.request)
            && scarcest.spare(node, view) > left_beside_member
            && takes_same_pods(node)
    })
}
