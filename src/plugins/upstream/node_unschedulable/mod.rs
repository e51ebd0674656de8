//! NodeUnschedulable: a cordoned node accepts only pods that tolerate the `unschedulable` taint.

#[cfg(test)]
mod tests;

use std::borrow::Cow;

use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Effort, Filter, Hint, Influence, Instance, Prepared,
    ReadyFilter, Refusals, Registration, SetPlugin, Status, Subject, decode_args,
};
use crate::model::{CORDONED, NO_SCHEDULE, Taint};
use crate::snapshot::{NodeSet, PodInfo, View};
use crate::steps::Command;

pub(crate) const NAME: &str = "NodeUnschedulable";

const REASON: &str = "node(s) were unschedulable";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "rejects cordoned nodes",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance::of_set(NodeUnschedulable))
    },
};

#[derive(Debug)]
pub(crate) struct NodeUnschedulable;

/// A filter that refuses the cordoned nodes in this set.
struct Cordoned<'a>(Cow<'a, NodeSet>);

impl SetPlugin for NodeUnschedulable {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        let mut cordoned = Cow::Borrowed(view.nodes().unschedulable());
        if !view.cordons().is_empty() {
            cordoned.to_mut().union_with(view.cordons());
        }
        if cordoned.is_empty() || tolerates(pod) {
            return Prepared::Skip;
        }
        Prepared::filter(Cordoned(cordoned))
    }

    fn may_help(&self, event: &ClusterEvent<'_>) -> bool {
        event.is_about_node()
    }

    fn hint(&self, _: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(match event {
            ClusterEvent::NodeAdded(node) => !node.unschedulable,
            ClusterEvent::NodeUpdated { old, new } => old.unschedulable && !new.unschedulable,
            ClusterEvent::WaitingPodUpdated { new, .. } => tolerates(new),
            _ => false,
        })
    }

    fn subject(&self) -> Subject {
        Subject::Cordon
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        // Prefer the node that the pod has left. Another one may be held for a sibling, which would
        // then start in its place.
        let view = blocked.view;
        let held = view.snapshot().node_held_for(blocked.pod).and_then(|it| view.nodes().find(it));
        let own = NodeSet::from_iter(held.filter(|node| blocked.nodes.contains(*node)));
        let first = blocked.first_of(if own.is_empty() { blocked.nodes } else { &own });
        // Whoever replaces nodes must know of the data before deleting the old one.
        let cause = match (blocked.volumes_at, blocked.nodes.len()) {
            (Some(place), 1) => format!("its volume is {place}, and node {first} is cordoned"),
            (Some(place), nodes) => {
                format!("its volume is {place}, and the {nodes} nodes that fit are cordoned")
            }
            (None, 1) => format!("node {first}, on which it would fit, is cordoned"),
            (None, nodes) => format!("the {nodes} nodes on which it would fit are cordoned"),
        };
        let node = if own.is_empty() { blocked.any_node() } else { first.to_string() };
        let text = format!("uncordon node {node}, if its maintenance is over");
        let advice = Advice::new(Effort::Command, text, 1)
            .because(cause)
            .done_by(Command::kubectl("uncordon").operand(first));
        vec![advice]
    }
}

impl Filter for Cordoned<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        refusals.refuse_all(nodes.intersection(&self.0), Status::unresolvable(REASON));
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}

pub(super) fn tolerates(pod: &PodInfo) -> bool {
    let taint = Taint { key: CORDONED.into(), value: "".into(), effect: NO_SCHEDULE.into() };
    let mut tolerations = pod.spec.tolerations.iter();
    tolerations.any(|toleration| toleration.tolerates(&taint))
}
