//! Why a pod waits although no filter explains it.

use std::collections::BTreeSet;

use super::{Best, ExplainQuestion, SuggestedChange, volumes};
use crate::framework::describe;
use crate::model::{CORDONED, Str};
use crate::placement::{FailureDomains, Topology};
use crate::plugins::REASON_NO_SPACE;
use crate::plugins::absence::{Absence, Outage};
use crate::scheduler::{lasting_effect, need_for, reported_patience};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{NodeInfo, NodeSet, PodInfo};
use crate::steps::{Command, Step};

/// The reason of the events in which a scheduler explains a refusal.
const FAILED_SCHEDULING: &str = "FailedScheduling";

pub(super) fn delay(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    best: &[Best],
    nodes: usize,
) -> Option<SuggestedChange> {
    if question.view.nodes().present().is_empty() {
        let cause = "the cluster has no nodes".to_owned();
        return Some(SuggestedChange::new("", cause, vec![Step::manual("add a node")], 1));
    }

    let claims = question.view.volumes().shown().claims_of(pod).flatten();
    let mut unbound = claims.filter(|claim| claim.volume.is_empty());
    let change = unbound.find_map(|claim| {
        refused_volume(question, pod, claim)
            .or_else(|| provisioning(question, claim))
            .or_else(|| no_free_storage(question, pod, claim))
    });
    let change = change.or_else(|| patience(question, pod, &best.first()?.node))?;
    Some(SuggestedChange { nodes, ..change })
}

/// The provisioner has handed the claim back, and the scheduler tries again.
fn refused_volume(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    claim: &ClaimInfo,
) -> Option<SuggestedChange> {
    let name = &claim.key.name;
    let reset = format!("selectedNode annotation reset for PVC {name:?}");
    last_refusal(question, pod).filter(|message| message.contains(&reset))?;

    let cause = format!(
        "the provisioner has refused to create the volume of claim {name} for a chosen node"
    );
    let text = "look at the events of the claim, which say why";
    Some(volumes::change(question, cause, vec![Step::inspect(text, describe("pvc", &claim.key))]))
}

/// The scheduler has chosen a node, and waits for the provisioner.
fn provisioning(question: &ExplainQuestion<'_>, claim: &ClaimInfo) -> Option<SuggestedChange> {
    let node = claim.selected_node.as_ref()?;
    let class = question.view.volumes().shown().class(&claim.class);
    let provisioner = class.map_or("of its class", |class| &class.provisioner);

    let cause = format!(
        "the provisioner {provisioner} has not created the volume of claim {} for node {node}",
        claim.key.name
    );
    let text = "look at the events of the claim, and check that the provisioner runs";
    Some(volumes::change(question, cause, vec![Step::inspect(text, describe("pvc", &claim.key))]))
}

/// Without the CSIDriver and its capacities, only the scheduler knows that the disks are full.
fn no_free_storage(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    claim: &ClaimInfo,
) -> Option<SuggestedChange> {
    let shown = question.view.volumes().shown();
    if shown.class(&claim.class).is_some_and(|class| shown.driver(&class.provisioner).is_some()) {
        return None;
    }
    last_refusal(question, pod).filter(|message| message.contains(REASON_NO_SPACE))?;

    let cause = format!(
        "its scheduler reports that no node that fits has enough free storage for claim {}",
        claim.key.name
    );
    let text = format!("add or free storage of class {}, or request a smaller volume", claim.class);
    let show = Command::kubectl("describe csistoragecapacities --all-namespaces");
    Some(volumes::change(question, cause, vec![Step::inspect(text, show)]))
}

/// What the scheduler has said about the pod, in its condition or else in its newest event.
pub(super) fn last_refusal<'a>(
    question: &ExplainQuestion<'a>,
    pod: &'a PodInfo,
) -> Option<&'a Str> {
    let condition = pod.unscheduled.as_deref().map(|(_, message)| message);
    condition.filter(|message| !message.is_empty()).or_else(|| {
        let events = question.objects.events.iter().filter(|event| {
            let object = &event.involved_object;
            &*event.reason == FAILED_SCHEDULING
                && object.namespace == pod.key.namespace
                && object.name == pod.key.name
        });
        events.max_by_key(|event| &event.metadata.name).map(|event| &event.message)
    })
}

/// Quorate holds the pod back from its `best` node, because a safer place is in sight.
fn patience(question: &ExplainQuestion<'_>, pod: &PodInfo, best: &Str) -> Option<SuggestedChange> {
    let view = question.view;
    let table = view.nodes();
    // Quorate waits only for recent cordons. The condition of the pod shows that it does.
    let away = table.present().iter().filter(|node| {
        let node = table.info(*node);
        Absence::of(node).is_some()
            || lingering_taint(node).is_some()
            || (node.is_cordoned() && pod.unscheduled.is_some())
    });
    let away: NodeSet = away.collect();

    let (plugin, safer) = question.framework.safer_places(pod, view, table.find(best)?, &away)?;
    let domains = FailureDomains::of(view, &Topology::default());
    let is_tied = safer.is_pinned && !safer.is_precaution;
    let waits = is_tied
        && !safer.patience.is_zero()
        && need_for(pod, view, &domains, &BTreeSet::new()).is_none();
    // Only the scheduler knows whether it has placeholders or repair, with which more members wait.
    let reported = last_refusal(question, pod).and_then(|text| reported_patience(text));
    if !waits && reported.is_none() {
        return None;
    }

    let nodes = if is_tied { &safer.out_of_reach } else { &safer.protecting };
    let absent: NodeSet = nodes.intersection(&away).collect();
    let full = question.framework.full_nodes(pod, view, nodes);
    let wanted = if let Some(outage) = Outage::of(view, &absent) {
        outage.cause()
    } else if let Some(node) = absent.iter().next() {
        match lingering_taint(table.info(node)) {
            Some(key) => format!("node {} has the taint {key}", table.name(node)),
            None => format!("node {} is cordoned", table.name(node)),
        }
    } else if let Some(node) = question.framework.safest(pod, view, &full).iter().next() {
        format!("node {} has no room", table.name(node))
    } else {
        format!("zone {} has no node yet", safer.zones.first()?)
    };

    let cause = format!(
        "{wanted}, and Quorate waits for it: on node {best}, {} a failure domain that has another \
         member",
        lasting_effect(safer.is_pinned)
    );
    let patience = match reported {
        Some(patience) => format!("{} s", patience.as_secs()),
        None => {
            format!("{} s (with the chart, by default a week)", safer.patience.as_secs())
        }
    };
    let cordoned = absent.iter().find(|node| table.info(*node).is_cordoned());
    let uncordon =
        cordoned.map(|node| format!("uncordon {} after its maintenance, ", table.name(node)));
    let text = format!(
        "wait, {}or add a safe node. When its patience of {patience} is over, Quorate places the \
         pod anyway. A PlacementPolicy can lower spec.patience",
        uncordon.unwrap_or_default()
    );
    let steps = vec![Step::wait(text).with([describe("pod", &pod.key)])];
    Some(SuggestedChange::new(&plugin, cause, steps, 0))
}

/// The key of a taint that a person or the kubelet has yet to remove, other than a cordon.
fn lingering_taint(node: &NodeInfo) -> Option<&Str> {
    let passing = node.taints.iter().filter(|taint| taint.repels() && taint.is_passing());
    passing.map(|taint| &taint.key).find(|key| *key != CORDONED)
}
