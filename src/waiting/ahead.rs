//! Lets the member with the newest writes start first.
//!
//! A replica that Quorate keeps from a node gets none of the primary's new writes. If the primary
//! then restarts, whichever of them is ready first takes over, and the replica would drop those
//! writes. No object says who is the most current, because the label of a primary goes with its
//! pod. But a pod that has waited is known to be behind, so it lets the others go first.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::need::{
    database_has_data, end_of_startup, group_to_take_over, is_placed, may_be_current,
};
use super::{Question, closed_nodes};
use crate::framework::{BetterNodes, SaferPlaces};
use crate::groups::Definition;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding};
#[cfg(test)]
use crate::planted::{Bug, planted};
use crate::plugins::SPREADING;
use crate::snapshot::{Member, NodeIndex, NodeSet, Outlook, Overlay, PodInfo, Returning, View};

/// The siblings that a member which has waited lets become ready first.
pub(super) struct Ahead {
    /// The names of their pods. There is at least one.
    pub names: BTreeSet<Str>,
    /// Puts each that has no node where it will be: on the open node that is held for it, or else
    /// on the node that the member would take. Otherwise, the primary's host would look free.
    pub overlay: Overlay,
    /// Whether one of them has no such hold, and may need the room that the member would take.
    pub needs_room: bool,
    /// The nodes that they can get only without the member's holds.
    pub blocked_on: NodeSet,
    definition: Arc<Definition>,
}

impl Ahead {
    /// `node` is the one that the member would take now.
    pub(super) fn of(question: &Question<'_>, node: NodeIndex) -> Option<Self> {
        let Question { pod, view, domains, .. } = *question;
        if !pod.has_waited() {
            return None;
        }
        let Siblings { group, mut returning, pending } = Siblings::of(pod, view, domains)?;
        let mut blocked_on = NodeSet::default();
        for sibling in pending {
            if question.node_for(&sibling, view).is_some() {
                continue;
            }
            let holds = view.snapshot().nominations_of(&pod.key);
            match question.node_for(&sibling, &view.with(Overlay::without(holds))) {
                Some(node) => blocked_on.insert(node),
                None => returning.remove(&sibling.key.name),
            }
        }

        let Returning { names, mut overlay } = returning;
        if names.is_empty() {
            return None;
        }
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
        Some(Self { names, overlay, needs_room, blocked_on, definition: group.definition.clone() })
    }

    /// Stands in for the answer of the filters if no place is safer: the member still waits.
    pub(super) fn without_safer_places(&self) -> (Str, SaferPlaces) {
        let nowhere = BetterNodes { nodes: NodeSet::default(), patience: self.definition.patience };
        let is_patience_stated = self.definition.patience_is_set;
        (SPREADING[0].into(), SaferPlaces { is_patience_stated, ..nowhere.into() })
    }
}

impl Question<'_> {
    /// A node that a pending sibling can get now, by preemption if need be.
    fn node_for(&self, sibling: &PodInfo, view: &View<'_>) -> Option<NodeIndex> {
        let question = Question::new(self.framework, view, self.domains, sibling);
        let landing = question.landing(view.nodes().present(), &mut |nodes| nodes.first().copied());
        landing.ok().map(|landing| landing.node)
    }
}

/// The siblings that may have newer writes than a pending member, while no member works.
struct Siblings<'a> {
    group: GroupStanding<'a>,
    /// They are ending, have no pod, are pending or are starting.
    returning: Returning,
    /// The pending ones among them, which may fit on no node.
    pending: Vec<Arc<PodInfo>>,
}

impl<'a> Siblings<'a> {
    /// None if the member would not take over, or would lose no writes.
    fn of(pod: &PodInfo, view: &View<'a>, domains: &FailureDomains) -> Option<Self> {
        let expected = &view.with_nominated(pod);
        let group = group_to_take_over(pod, expected, domains)?;
        // If the volume of a sibling is stuck on a dead host, its start takes too long.
        let outlook = Outlook::Hopeful;
        #[cfg(test)]
        let outlook =
            if planted(Bug::GiveUpPrimaryBesideDeadHost) { Outlook::Wary } else { outlook };
        let mut returning = expected.returning_siblings(pod, outlook);
        let mut pending = Vec::new();
        for other in view.group(&group.key).waiting.values() {
            if !may_be_current(other, view) {
                returning.remove(&other.key.name);
            } else if returning.names.contains(&other.key.name) {
                pending.push(other.clone());
            }
        }
        for member in group.pods.voters().filter(|it| is_placed(it, view) && !it.pod.terminating) {
            // The hold on its old node ends only with the next check, and must not count.
            returning.remove(&member.pod.key.name);
            if is_starting(member, view) && may_be_current(&member.pod, view) {
                returning.names.insert(member.pod.key.name.clone());
            }
        }
        Some(Self { group, returning, pending })
    }
}

/// Whether a member has waited for a node, and a sibling with newer writes may still return.
pub(crate) fn is_behind(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    pod.has_waited()
        && Siblings::of(pod, view, domains).is_some_and(|it| !it.returning.names.is_empty())
}

/// Whether writes would be lost if a member ended its wait now, whatever has stopped the primary.
pub(super) fn would_lose_writes(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    pod.has_waited()
        && database_has_data(pod, view)
        && group_to_take_over(pod, &view.with_nominated(pod), domains).is_some()
}

/// Whether a member is not ready yet, has had a working node for less than the short wait, and does
/// not crash.
fn is_starting(member: &Member, view: &View<'_>) -> bool {
    let pod = &member.pod;
    if pod.ready || pod.start_failure.is_some() || !view.nodes().info(member.node).is_up() {
        return false;
    }
    // Before the kubelet's first report, the pod's age says nothing: it may have been pending.
    if pod.start_time().is_none() && !pod.unready {
        return true;
    }
    end_of_startup(pod).is_some_and(|end| view.snapshot().time < end)
}
