//! NodeName: a pod with `spec.nodeName` may run only on that node.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use crate::api::Pod;
use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Effort, Filter, Hint, Influence, Instance, Prepared,
    ReadyFilter, Refusals, Registration, SetPlugin, Status, decode_args,
};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

pub(crate) const NAME: &str = "NodeName";

const REASON: &str = "node(s) didn't match the requested node name";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "rejects all nodes except the one in spec.nodeName",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance::of_set(NodeName))
    },
};

#[derive(Debug)]
pub(crate) struct NodeName;

/// A filter that accepts only the named node. If that node does not exist, it refuses all nodes.
struct NamedNode(Option<NodeIndex>);

impl SetPlugin for NodeName {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        if pod.node_name.is_empty() {
            return Prepared::Skip;
        }
        Prepared::Ready(ReadyFilter {
            filter: Box::new(NamedNode(view.nodes().find(&pod.node_name))),
            narrowed: Some(BTreeSet::from([pod.node_name.clone()])),
        })
    }

    fn hint(&self, _: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(matches!(event, ClusterEvent::NodeAdded(_)))
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        let text = format!("remove nodeName: {} from the pod", blocked.pod.node_name);
        let change = |pod: &mut Pod| pod.spec.node_name = "".into();
        let cause = format!("its field nodeName is {}, where it cannot run", blocked.pod.node_name);
        vec![blocked.change_pod(Effort::PodField, text, change).because(cause)]
    }
}

impl Filter for NamedNode {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let others = nodes.iter().filter(|node| Some(*node) != self.0);
        refusals.refuse_all(others, Status::unresolvable(REASON));
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}
