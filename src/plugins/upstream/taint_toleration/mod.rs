//! TaintToleration: pods keep away from nodes whose taints they do not tolerate.

#[cfg(test)]
mod tests;

use std::slice::from_ref;

use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Effort, Filter, Hint, Influence, Instance, Normalize,
    Prepared, ReadyFilter, Refusals, Registration, SCORE_MAX, Score, SetPlugin, Status, Subject,
    decode_args, describe_node,
};
use crate::model::{PREFER_NO_SCHEDULE, Taint, Toleration};
use crate::plugins::absence::{Absence, OUT_OF_SERVICE, Outage};
use crate::plugins::eligibility::{
    RequiredNodeAffinity, has_untolerated_taint, nodes_with_untolerated_taints,
    nodes_without_affinity,
};
use crate::plugins::node_needs::that_has;
use crate::plugins::reaching_claims_of;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};
use crate::steps::{Command, Step};

pub(crate) const NAME: &str = "TaintToleration";

const REASON: &str = "node(s) had untolerated taint(s)";
/// The most distinct sets of taints for which advice is tried. Each try runs all filters.
const TAINTS_TRIED_MAX: usize = 8;

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "rejects nodes with taints that the pod does not tolerate",
    points: &[Point::Filter, Point::Score],
    weight: 3,
    base: Base::Parity,
    build: |args| {
        decode_args::<()>(args)?;
        Ok(Instance::of_set(TaintToleration))
    },
};

#[derive(Debug)]
pub(crate) struct TaintToleration;

/// A filter that refuses the nodes in these disjoint sets.
struct Tainted<'a>(Vec<&'a NodeSet>);

/// For each set of nodes with the same taints, the number of `PreferNoSchedule` taints that the pod
/// does not tolerate.
struct SoftTaints<'a> {
    counts: Vec<(&'a NodeSet, i64)>,
    nodes: &'a [NodeIndex],
}

impl SetPlugin for TaintToleration {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        let refused: Vec<&NodeSet> = nodes_with_untolerated_taints(pod, view).collect();
        if refused.is_empty() {
            return Prepared::Skip;
        }
        Prepared::filter(Tainted(refused))
    }

    /// Never skips, because a node without soft taints gets the full score.
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let tolerations: Vec<&Toleration> = pod
            .spec
            .tolerations
            .iter()
            .filter(|toleration| matches!(&*toleration.effect, "" | PREFER_NO_SCHEDULE))
            .collect();
        let groups = view.nodes().taint_groups().iter();
        let counts = groups
            .map(|group| (&group.nodes, untolerated_soft(&group.taints, &tolerations)))
            .filter(|(_, count)| *count > 0)
            .collect();
        Prepared::score(SoftTaints { counts, nodes })
    }

    fn may_help(&self, event: &ClusterEvent<'_>) -> bool {
        event.is_about_node()
    }

    fn hint(&self, pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        Hint::queue_if(match event {
            ClusterEvent::NodeAdded(node) => !has_untolerated_taint(&node.taints, &pod.spec),
            ClusterEvent::NodeUpdated { old, new } => {
                has_untolerated_taint(&old.taints, &pod.spec)
                    && !has_untolerated_taint(&new.taints, &pod.spec)
            }
            ClusterEvent::WaitingPodUpdated { old, new } => {
                old.spec.tolerations != new.spec.tolerations
            }
            _ => false,
        })
    }

    fn subject(&self) -> Subject {
        Subject::Taints
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        let mut absent = NodeSet::default();
        let mut sets: Vec<(NodeIndex, Vec<&Taint>)> = Vec::new();
        for node in blocked.nodes.iter() {
            let info = blocked.view.nodes().info(node);
            let repels =
                |taint: &&Taint| has_untolerated_taint(from_ref(*taint), &blocked.pod.spec);
            let taints: Vec<&Taint> = info.taints.iter().filter(repels).collect();
            let is_new = !sets.iter().any(|(_, known)| *known == taints);
            if Absence::of(info).is_some() && taints.iter().all(|taint| taint.is_passing()) {
                absent.insert(node);
            } else if sets.len() < TAINTS_TRIED_MAX && is_new {
                sets.push((node, taints));
            }
        }

        let count = sets.len();
        // Advise using a control plane node only if it is the only node that can access the pod's
        // volumes.
        let has_volume_on = |node: NodeIndex| {
            let nodes = blocked.view.nodes().present().clone();
            blocked.volumes_at.is_some()
                && reaching_claims_of(blocked.pod, nodes, blocked.view).to_vec() == [node]
        };
        sets.retain(|(node, taints)| {
            !taints.iter().any(|taint| taint.is_of_control_plane()) || has_volume_on(*node)
        });
        if sets.is_empty() && count > 0 && absent.is_empty() {
            let cause = "only nodes of the control plane have room for it";
            let text = format!("add a node{}", that_has(blocked.pod));
            let add = Advice::new(Effort::Node, text, 1).because(cause);
            return vec![add.adding(blocked.better_node(None))];
        }

        let removal = sets.first().and_then(|(node, taints)| remove(*node, taints, blocked));
        let advice = sets.into_iter().map(|(node, taints)| {
            if taints.iter().any(|taint| taint.is_passing()) {
                repair(node, &taints, blocked)
            } else {
                tolerate(&taints, blocked)
            }
        });
        // A new node in the zone does not help a pod that names its hosts.
        let takes_new_node = !RequiredNodeAffinity::of(&blocked.pod.spec).names_hosts();
        let wait = Outage::of(blocked.view, &absent).map(|outage| {
            let zone = if takes_new_node { outage.zone } else { None };
            Outage { zone, ..outage }.proposal(blocked.pod)
        });
        removal.into_iter().chain(advice).chain(wait).collect()
    }
}

impl Filter for Tainted<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let sets = self.0.iter();
        let refused = sets.flat_map(|tainted| nodes.intersection(tainted));
        refusals.refuse_all(refused, Status::unresolvable(REASON));
    }

    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}

impl Score for SoftTaints<'_> {
    fn score(&self, scores: &mut [i64]) {
        for (tainted, count) in &self.counts {
            let nodes = scores.iter_mut().zip(self.nodes);
            let tainted = nodes.filter(|(_, node)| tainted.contains(**node));
            tainted.for_each(|(score, _)| *score = *count);
        }
    }

    fn normalize(&self, scores: &mut [i64]) {
        Normalize::Reverse.apply(scores);
    }

    fn same_for_all(&self) -> Option<i64> {
        self.counts.is_empty().then_some(SCORE_MAX)
    }
}

/// Returns advice for a node with a temporary taint, such as `not-ready`: repair the node, wait, or
/// remove an out-of-service taint. A toleration would not help, because the pod would not start on
/// a node that is down.
fn repair(node: NodeIndex, taints: &[&Taint], blocked: &BlockedPod<'_>) -> Advice {
    let node = blocked.view.nodes().name(node);
    let cause = format!("node {node} has the taint {}", Taint::names(taints));
    // Kubernetes does not remove the out-of-service taint when the node is ready again, so the user
    // has to.
    if taints.iter().all(|taint| &*taint.key == OUT_OF_SERVICE) {
        let remove =
            Command::kubectl("taint nodes").operand(node).operand(format!("{OUT_OF_SERVICE}-"));
        let text = format!("remove the taint, because node {node} is ready again");
        return Advice::new(Effort::Command, text, 1).because(cause).done_by(remove);
    }

    if taints.iter().all(|taint| taint.is_closing()) {
        let wait = Step::wait(format!(
            "wait until the move that has closed node {node} is over. If none is running, \
             `quorate check` shows how to remove the taint"
        ));
        let advice = Advice::new(Effort::Command, wait.text.clone(), 1).because(cause);
        return advice.with_steps([wait.with([describe_node(node)])]);
    }

    let advice = if taints.iter().all(|taint| taint.is_passing()) {
        Advice::new(Effort::Node, format!("repair node {node}"), 1)
    } else {
        Advice::new(Effort::Unknown, format!("ask again when node {node} is available"), 1)
    };
    advice.because(cause).shown_by(describe_node(node))
}

/// Advises removing the taints from a node that has the pod's volume. The pod has run there, so the
/// taints were added later. Returns None if no volume restricts the pod, or if one of the taints is
/// temporary or marks the control plane.
fn remove(node: NodeIndex, taints: &[&Taint], blocked: &BlockedPod<'_>) -> Option<Advice> {
    let must_stay = |taint: &&Taint| taint.is_passing() || taint.is_of_control_plane();
    let place = blocked.volumes_at?;
    if taints.iter().any(must_stay) {
        return None;
    }
    let node = blocked.view.nodes().name(node);
    let operands = taints.iter().map(|taint| format!("{}:{}-", taint.key, taint.effect));
    let command = Command::kubectl("taint nodes").operand(node).operands(operands);
    let cause =
        format!("its volume is {place}, and node {node} has the taint {}", Taint::names(taints));
    let text = format!("remove the taint from node {node}, if it is no longer needed");
    Some(Advice::new(Effort::Command, text, 1).because(cause).done_by(command).for_all_namespaces())
}

fn tolerate(taints: &[&Taint], blocked: &BlockedPod<'_>) -> Advice {
    let names = Taint::names(taints);
    let (effort, condition) = match has_own_nodes(blocked) {
        true => (Effort::OtherNodes, ", if it may use these nodes"),
        false => (Effort::PodField, ""),
    };
    let text = format!("tolerate the taint {names}{condition}");
    let advice = blocked.change_pod(effort, text, |pod| {
        pod.spec.tolerations.extend(taints.iter().map(|taint| Toleration {
            key: taint.key.clone(),
            operator: "Equal".into(),
            value: taint.value.clone(),
            effect: taint.effect.clone(),
            toleration_seconds: None,
        }));
    });
    advice.because(format!("it does not tolerate the taint {names}"))
}

/// Whether the pod has nodes that are not reserved for other pods: nodes that match its node
/// affinity and whose lasting taints it tolerates.
fn has_own_nodes(blocked: &BlockedPod<'_>) -> bool {
    let BlockedPod { pod, view, .. } = blocked;
    let unmatched = nodes_without_affinity(pod, view).unwrap_or_default();
    let is_reserved = |node: NodeIndex| {
        let taints = view.nodes().info(node).taints.iter();
        let lasting: Vec<Taint> = taints.filter(|taint| !taint.is_passing()).cloned().collect();
        has_untolerated_taint(&lasting, &pod.spec)
    };
    let mut nodes = view.nodes().present().iter();
    nodes.any(|node| !unmatched.contains(node) && !is_reserved(node))
}

fn untolerated_soft(taints: &[Taint], tolerations: &[&Toleration]) -> i64 {
    let soft = taints.iter().filter(|taint| &*taint.effect == PREFER_NO_SCHEDULE);
    let untolerated = soft.filter(|taint| !tolerations.iter().any(|one| one.tolerates(taint)));
    i64::try_from(untolerated.count()).unwrap_or(i64::MAX)
}
