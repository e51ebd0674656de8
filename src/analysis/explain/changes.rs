//! The smallest changes that would let a pod be placed, as the plugins that refuse it advise.

use super::edit::edit;
use super::located::located;
use super::side_effects::side_effects;
use super::verdicts::{StageVerdict, sole};
use super::{ExplainQuestion, SuggestedChange, obstacles, room};
use crate::framework::{Advice, BlockedPod, Effort, Subject};
use crate::model::{OrderBy, Str};
use crate::snapshot::{NodeIndex, PodInfo};

/// So many changes are shown, the smallest first.
const CHANGES_MAX: usize = 10;

pub(super) fn unblock(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
    feasible: &[NodeIndex],
) -> Vec<SuggestedChange> {
    let fits_on = |pod: &PodInfo| {
        let filtered = question.framework.filter(pod, question.view);
        filtered.map_or(0, |filtered| filtered.feasible.len())
    };
    let movable_from = |node: NodeIndex| room::movable_from(question, pod, node);
    let volumes_at = located(question.view, pod).next().map(|one| one.place(question.view));
    let mut found: Vec<(Effort, SuggestedChange)> = obstacles::obstacles(question, pod, verdicts);
    let is_named = !found.is_empty();
    let is_taken = obstacles::is_place_taken(question, pod, verdicts);
    for (position, verdict) in verdicts.iter().enumerate() {
        let nodes = match verdict.is_gate {
            true => feasible.iter().copied().collect(),
            false => sole(verdicts, position, question.view),
        };
        if nodes.is_empty() {
            continue;
        }
        let reasons = verdict.reasons_on(&nodes);
        let blocked = BlockedPod {
            fits_on: &fits_on,
            movable_from: &movable_from,
            volumes_at: volumes_at.as_deref(),
            view: question.view,
            object: question.pod,
            pod,
            nodes: &nodes,
            reasons: &reasons,
        };
        let mut advice = question.framework.advice(&verdict.plugin, &blocked);
        if verdict.subject == Subject::Volumes && is_named && is_taken {
            advice.retain(|one| one.effort != Effort::Node);
        }
        if advice.is_empty() && !is_named {
            let reasons = reasons.into_keys().collect::<Vec<Str>>().join("; ");
            let plugin = &verdict.plugin;
            let text = format!("change the pod or the nodes so that {plugin} accepts them");
            advice.push(Advice::new(Effort::Unknown, text, nodes.len()).because(reasons));
        }
        found.extend(advice.into_iter().filter_map(|advice| {
            let Advice { effort, cause, mut text, command, patch, nodes } = advice;
            if let Some(patch) = &patch {
                text += &side_effects(question, pod, patch)?;
            }
            let command = command.or_else(|| edit(question, pod, effort, patch.as_ref()));
            let plugin = verdict.plugin.clone();
            Some((effort, SuggestedChange { plugin, cause, change: text, command, nodes }))
        }));
    }
    if found.is_empty() {
        found.extend(closest(question, verdicts).map(|change| (Effort::Unknown, change)));
    }
    found.order_by(|(effort, one), (other_effort, other)| {
        let by_nodes = other.nodes.cmp(&one.nodes);
        effort.cmp(other_effort).then(by_nodes).then_with(|| one.change.cmp(&other.change))
    });
    found.into_iter().map(|(_, change)| change).take(CHANGES_MAX).collect()
}

/// Where no single change is enough: the node that the fewest plugins refuse.
fn closest(question: &ExplainQuestion<'_>, verdicts: &[StageVerdict]) -> Option<SuggestedChange> {
    let refusing = |node: NodeIndex| {
        let refusing = verdicts.iter().filter(move |verdict| verdict.nodes.contains(node));
        refusing.map(|verdict| verdict.plugin.clone()).collect::<Vec<Str>>()
    };
    let nodes = question.view.nodes();
    let best = nodes.present().iter().min_by_key(|node| (refusing(*node).len(), *node))?;
    let plugins = refusing(best);
    let node = nodes.name(best);
    let reasons = verdicts.iter().filter(|verdict| verdict.nodes.contains(best));
    let reasons = reasons.flat_map(|verdict| verdict.reasons_on(&[best].into_iter().collect()));
    let reasons: Vec<Str> = reasons.map(|(reason, _)| reason).collect();
    Some(SuggestedChange {
        plugin: plugins.join(" ").into(),
        cause: format!(
            "several things keep it off every node; on node {node}, which is the closest: {}",
            reasons.join(", "),
        ),
        change: format!("no single change is enough: repair all of this on node {node}"),
        command: Some(format!("kubectl describe node {node}")),
        nodes: 1,
    })
}
