//! Runs each plugin independently on all nodes, to find every reason why a node refuses a pod.

use std::collections::BTreeMap;
use std::iter::once;

use itertools::Itertools;

use crate::framework::{CycleError, Framework, GANG_SCHEDULING, NOMINATED_PODS, Subject};
use crate::model::{CORDONED, Str, Taint};
use crate::plugins::eligibility::has_untolerated_taint;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// The reason for nodes that pass every filter, but are reserved for nominated pods.
const NOMINATED_REASON: &str = "node(s) are set aside for pods of equal or higher priority";

/// One plugin or gate, and the nodes that it refuses for a pod.
#[derive(Debug)]
pub(super) struct StageVerdict {
    pub plugin: Str,
    pub subject: Subject,
    pub nodes: NodeSet,
    pub reasons: BTreeMap<Str, NodeSet>,
    /// Whether this is a gate, such as a scheduling gate, that keeps the pod from being scheduled
    /// at all.
    pub is_gate: bool,
}

pub(super) fn verdicts(
    framework: &Framework,
    pod: &PodInfo,
    view: &View<'_>,
    feasible: &[NodeIndex],
) -> Result<Vec<StageVerdict>, CycleError> {
    let present = view.nodes().present();
    let mut found = Vec::new();
    let gate = framework.pre_enqueue(pod).map(|(plugin, status)| (plugin, status.message()));
    let group = view.snapshot().pod_groups();
    let group = group.gate(pod).or_else(|| group.unsupported(pod));
    let gates = gate.into_iter().chain(group.map(|reason| (GANG_SCHEDULING.into(), reason)));
    for (plugin, reason) in gates {
        let gate = StageVerdict::of_all(plugin, reason.into(), present);
        found.push(StageVerdict { is_gate: true, ..gate });
    }
    let prepared = framework.prepare_filters(pod, view)?;
    for (plugin, refusals) in framework.each_filter(&prepared, present)? {
        let mut reasons: BTreeMap<Str, NodeSet> = BTreeMap::new();
        let mut nodes = NodeSet::default();
        for (status, refused) in refusals.sets() {
            reasons.entry(status.message().into()).or_default().union_with(refused);
            nodes.union_with(refused);
        }
        if !nodes.is_empty() {
            let subject = framework.subject(&plugin);
            found.push(StageVerdict { plugin, subject, nodes, reasons, is_gate: false });
        }
    }
    merge_cordons(&mut found, pod, view);
    if let Some((plugin, status)) = &prepared.rejected {
        let names = || prepared.narrowed_by.iter().cloned().join(" ").into();
        let plugin = plugin.clone().unwrap_or_else(names);
        found.retain(|verdict| verdict.plugin != plugin);
        found.push(StageVerdict::of_all(plugin, status.message().into(), present));
    } else {
        let mut inside = present.clone();
        prepared.narrow(view, &mut inside);
        let mut passing = inside.clone();
        found.iter().for_each(|verdict| passing.difference_with(&verdict.nodes));
        // PreFilter plugins can limit the pod to certain nodes. Report the nodes outside that limit
        // as refused by those plugins, unless another plugin already refuses them.
        let mut outside = present.clone();
        outside.difference_with(&inside);
        found.iter().for_each(|verdict| outside.difference_with(&verdict.nodes));
        if !outside.is_empty() {
            let names = prepared.narrowed_by.iter().cloned().join(" ");
            let reason = format!("node(s) didn't satisfy plugin(s) [{names}]");
            found.push(StageVerdict::of_all(names.into(), reason.into(), &outside));
        }
        feasible.iter().for_each(|node| passing.remove(*node));
        add_comparisons(&mut found, &mut passing, framework, pod, view)?;
        if !passing.is_empty() {
            found.push(StageVerdict::of_all(
                NOMINATED_PODS.into(),
                NOMINATED_REASON.into(),
                &passing,
            ));
        }
    }
    Ok(found)
}

/// Finds the nodes in `passing` that a filter refuses only because other nodes are better. Adds
/// these refusals to `found`, and removes the nodes from `passing`.
fn add_comparisons(
    found: &mut Vec<StageVerdict>,
    passing: &mut NodeSet,
    framework: &Framework,
    pod: &PodInfo,
    view: &View<'_>,
) -> Result<(), CycleError> {
    let mut open = passing.clone();
    view.nominated(pod).iter().for_each(|(node, _)| open.remove(*node));

    for (plugin, refusals) in framework.filter(pod, view)?.diagnosis.refusals {
        for (status, refused) in refusals.sets() {
            let mut refused = refused.clone();
            refused.intersect_with(&open);
            if refused.is_empty() {
                continue;
            }

            let position = found.iter().position(|verdict| verdict.plugin == plugin);
            let position = position.unwrap_or_else(|| {
                let reason = status.message().into();
                found.push(StageVerdict::of_all(plugin.clone(), reason, &NodeSet::default()));
                found.len() - 1
            });

            let verdict = &mut found[position];
            verdict.nodes.union_with(&refused);
            verdict.reasons.entry(status.message().into()).or_default().union_with(&refused);
            passing.difference_with(&refused);
        }
    }
    Ok(())
}

/// A cordoned node also has the `unschedulable` taint. Removes the refusal for taints from the
/// cordoned nodes that have no other untolerated taint, so that the cordon is reported only once.
fn merge_cordons(found: &mut Vec<StageVerdict>, pod: &PodInfo, view: &View<'_>) {
    let Some(cordoned) = found.iter().find(|one| one.subject == Subject::Cordon) else {
        return;
    };
    let has_other = |node: NodeIndex| {
        let taints = view.nodes().info(node).taints.iter();
        let others: Vec<Taint> = taints.filter(|taint| *taint.key != *CORDONED).cloned().collect();
        has_untolerated_taint(&others, &pod.spec)
    };
    let only: NodeSet = cordoned.nodes.iter().filter(|node| !has_other(*node)).collect();
    if let Some(tainted) = found.iter_mut().find(|one| one.subject == Subject::Taints) {
        tainted.nodes.difference_with(&only);
        tainted.reasons.values_mut().for_each(|nodes| nodes.difference_with(&only));
        tainted.reasons.retain(|_, nodes| !nodes.is_empty());
    }
    found.retain(|verdict| !verdict.nodes.is_empty());
}

/// Returns the nodes that `verdicts[place]` refuses, and no other verdict does.
pub(super) fn sole(verdicts: &[StageVerdict], place: usize, view: &View<'_>) -> NodeSet {
    let mut nodes = view.nodes().present().clone();
    nodes.intersect_with(&verdicts[place].nodes);
    let others = verdicts.iter().enumerate().filter(|(other, _)| *other != place);
    others.for_each(|(_, verdict)| nodes.difference_with(&verdict.nodes));
    nodes
}

impl StageVerdict {
    /// Returns each reason for which the plugin refuses some of these nodes, with those nodes.
    pub(super) fn reasons_on(&self, nodes: &NodeSet) -> BTreeMap<Str, NodeSet> {
        let reasons = self.reasons.iter().map(|(reason, refused)| {
            (reason.clone(), refused.intersection(nodes).collect::<NodeSet>())
        });
        reasons.filter(|(_, nodes)| !nodes.is_empty()).collect()
    }

    fn of_all(plugin: Str, reason: Str, nodes: &NodeSet) -> Self {
        let reasons = once((reason, nodes.clone())).collect();
        Self { plugin, subject: Subject::Other, nodes: nodes.clone(), reasons, is_gate: false }
    }
}
