//! Quorate's node for a pod that another scheduler has bound, and which of the two is safer.

use crate::framework::Framework;
use crate::framework::choice::favourites;
use crate::model::PodKey;
use crate::placement::FailureDomains;
use crate::plugins::FatalPlaces;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};
use crate::waiting::Question;

/// Whose choice of node leaves fewer failures that stop the database: Quorate's or the other
/// scheduler's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Safer {
    Quorate,
    Other,
    Neither,
    /// No safe node had room. Quorate would preempt or wait for one, which shadow mode does not
    /// simulate.
    Untried,
}

pub(super) struct Choice<'a> {
    pub framework: &'a Framework,
    pub domains: &'a FailureDomains,
    pub pod: &'a PodInfo,
    /// The node that the other scheduler has chosen.
    pub actual: NodeIndex,
    /// The pod's claims whose volumes were provisioned for the node `actual`. Had another node been
    /// chosen, they would have been provisioned for that node.
    pub new_claims: &'a [PodKey],
}

impl Choice<'_> {
    /// Returns the node that Quorate would choose, and whose choice is safer. Returns None if the
    /// pod fits on no node.
    pub(super) fn decide(&self, view: &View<'_>) -> Option<(NodeIndex, Safer)> {
        let Self { framework, pod, actual, .. } = *self;
        let unbound = view.with(Overlay::default()).with_unbound(self.new_claims);
        let best = favourites(framework, pod, &unbound);
        let ours = if best.contains(&actual) { Some(actual) } else { best.first().copied() };

        let is_safer = |node, than| {
            let places = framework.safer_places(pod, &unbound, than, &NodeSet::default());
            places.is_some_and(|(_, places)| places.protecting.contains(node))
        };
        let compared = ours.map(|ours| match ours {
            _ if self.holds_out(&unbound, ours) => (ours, Safer::Untried),
            _ if ours == actual => (ours, Safer::Neither),
            _ if is_safer(ours, actual) => (ours, Safer::Quorate),
            _ if is_safer(actual, ours) => (ours, Safer::Other),
            _ => (ours, Safer::Neither),
        });

        // The node `actual` may seem to lack storage only because the pod's own new volume has used
        // it up. In that case, Quorate could have chosen that node too.
        let took_last_storage =
            || !framework.fits(pod, &unbound, actual) && framework.fits(pod, view, actual);
        match compared {
            None | Some((_, Safer::Other)) if took_last_storage() => Some((actual, Safer::Neither)),
            Some((ours, Safer::Untried)) if ours != actual && took_last_storage() => {
                let is_unsafe = self.holds_out(&unbound, actual);
                Some((actual, if is_unsafe { Safer::Untried } else { Safer::Neither }))
            }
            compared => compared,
        }
    }

    /// Whether `node` is unsafe for the pod's database, and Quorate would first preempt or wait to
    /// get a safe node instead.
    fn holds_out(&self, view: &View<'_>, node: NodeIndex) -> bool {
        let Self { framework, domains, pod, .. } = *self;
        let places = FatalPlaces::of(pod, view, domains);
        if !places.contains(node, view) {
            return false;
        }
        let Some(delay) = Question::new(framework, view, domains, pod).decide(node) else {
            return false;
        };
        let fatal = places.nodes(view);
        let has_safe = |nodes: &NodeSet| !nodes.is_subset(&fatal);
        has_safe(&framework.full_nodes(pod, view, &delay.preempts_on))
            || delay.wait.is_some_and(|wait| {
                wait.room.nodes.values().any(has_safe) || !wait.room.zones.is_empty()
            })
    }
}
