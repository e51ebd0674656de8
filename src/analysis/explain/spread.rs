//! Shows which pods and domains a spread constraint or an anti-affinity counts. That is often not
//! what its author meant: the selector may also match a pooler, or the constraint may count an
//! empty zone in which the pod can use no node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use super::conflicts::{Conflict, apart, conflicts};
use super::verdicts::{StageVerdict, sole};
use super::{ExplainQuestion, SuggestedChange};
use crate::analysis::words;
use crate::model::{Labels, Str, Taint};
use crate::placement::HOST;
use crate::plugins::counted_nodes;
use crate::plugins::eligibility::has_untolerated_taint;
use crate::snapshot::{AffinityTerm, Overlay, PodInfo, View};
use crate::steps::Step;

const PLUGIN: &str = "PodTopologySpread";

#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SpreadCount {
    pub topology_key: Str,
    pub max_skew: i32,
    /// The number of matching pods in each domain.
    pub domains: BTreeMap<Str, usize>,
    /// The names of the matching pods that belong to other workloads.
    pub others: BTreeSet<Str>,
    #[serde(skip)]
    other_uids: BTreeSet<Str>,
    /// The domains that have a node whose taints the pod tolerates. Temporary taints are ignored.
    #[serde(skip)]
    usable: BTreeSet<Str>,
}

impl SpreadCount {
    pub(super) fn all(pod: &PodInfo, view: &View<'_>) -> Vec<Self> {
        let repels = |taint: &Taint| {
            !taint.is_passing() && has_untolerated_taint(std::slice::from_ref(taint), &pod.spec)
        };
        let counts = counted_nodes(pod, view).into_iter().map(|(constraint, nodes)| {
            let query = constraint.counted(pod, view);
            let is_counted = |other: &PodInfo| {
                !other.terminating
                    && query.iter().any(|query| query.matches(other, view.namespaces()))
            };
            let key = &constraint.topology_key;
            let mut count = Self {
                topology_key: key.clone(),
                max_skew: constraint.max_skew,
                ..Self::default()
            };
            for node in nodes.iter() {
                let info = view.nodes().info(node);
                let Some(domain) = info.labels.get(key) else { continue };
                count.usable.extend((!info.taints.iter().any(repels)).then(|| domain.clone()));
                let pods = count.domains.entry(domain.clone()).or_default();
                for other in view.pods_on(node).filter(|other| is_counted(other)) {
                    *pods += 1;
                    if !is_peer(pod, other, view) {
                        count.others.insert(other.key.name.clone());
                        count.other_uids.insert(other.uid.clone());
                    }
                }
            }
            count
        });
        counts.filter(|count| !count.domains.is_empty()).collect()
    }
}

/// Whether two pods belong to the same workload. They can have different controllers, as the racks
/// of a database and the revisions of a Deployment do.
fn is_peer(pod: &PodInfo, other: &PodInfo, view: &View<'_>) -> bool {
    let owner = |pod: &PodInfo| pod.template.owner.clone().map(|owner| (owner.kind, owner.name));
    let groups = view.memberships(pod);
    let is_shared = |key| groups.iter().any(|group| group.key == key);
    owner(pod) == owner(other)
        || (pod.deployment().is_some() && pod.deployment() == other.deployment())
        || view.memberships(other).into_iter().any(|group| is_shared(group.key))
}

/// Returns advice for a pod that would fit if its spread constraints did not count pods of other
/// workloads, or domains whose taints it does not tolerate.
pub(super) fn miscounted(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
) -> Option<SuggestedChange> {
    let ExplainQuestion { framework, view, .. } = *question;
    let refused = sole(verdicts, verdicts.iter().position(|stage| stage.plugin == PLUGIN)?, view);
    let opened = |pod: &PodInfo, view: &View<'_>| {
        Some(framework.filter_among(pod, view, &refused).ok()?.feasible.len()).filter(|n| *n > 0)
    };
    let counts = SpreadCount::all(pod, view);

    let removed = counts.iter().flat_map(|count| count.other_uids.clone()).collect();
    if let Some(count) = counts.iter().find(|count| !count.others.is_empty())
        && let Some(nodes) = opened(pod, &view.with(Overlay { removed, ..Overlay::default() }))
    {
        let names = words::names(&count.others);
        let key = &count.topology_key;
        let cause = format!("its spread over {key} also counts pods of other workloads: {names}");
        let text = format!(
            "move those pods to another {}, or narrow the labelSelector of the constraint",
            words::level(key)
        );
        return Some(edit(PLUGIN, cause, text, nodes));
    }

    let (key, domain) = counts.iter().find_map(|count| {
        let (name, _) = count
            .domains
            .iter()
            .min_by_key(|(name, pods)| (**pods, !count.usable.contains(*name)))?;
        (!count.usable.contains(name)).then_some((&count.topology_key, name))
    })?;
    let mut honoring = pod.clone();
    for constraint in &mut Arc::make_mut(&mut honoring.spec).topology_spread_constraints {
        constraint.node_taints_policy = Some("Honor".into());
    }
    let place = words::domain(key, domain);
    let cause = format!("its spread over {key} counts {place}, whose taints it does not tolerate");
    let there = if key == HOST { String::new() } else { format!(" in {place}") };
    let text = format!(
        "add a node that it can use{there}, or set nodeTaintsPolicy: Honor in the constraint"
    );
    Some(edit(PLUGIN, cause, text, opened(&honoring, view)?))
}

/// Advice for a pod that would fit if its own anti-affinity did not match other workloads too.
pub(super) fn too_wide(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<SuggestedChange> {
    let ExplainQuestion { framework, view, .. } = *question;
    let selects = |term: &AffinityTerm, other: &PodInfo| {
        let namespace = &other.key.namespace;
        term.matches(namespace, &view.namespace_labels(namespace), &other.labels)
    };
    // A term that does not select the pod itself is meant for other workloads.
    let terms = || pod.template.terms.required_anti_affinity.iter().filter(|it| selects(it, pod));
    let mut others = conflicts(view, pod, view.nodes().present());
    others.retain(|Conflict { pod: other, .. }| {
        terms().any(|term| selects(term, other)) && !is_peer(pod, other, view)
    });
    let cause =
        format!("{}: its anti-affinity also selects other workloads", apart(view, &others)?);

    // Simulate a narrower selector by removing these pods' labels. They still use their resources,
    // and their own anti-affinity still applies.
    let unlabelled = others.iter().map(|Conflict { pod, node, .. }| {
        (Arc::new(PodInfo { labels: Labels::default(), ..PodInfo::clone(pod) }), *node)
    });
    let narrowed = Overlay {
        added: unlabelled.collect(),
        ..Overlay::without(others.iter().map(|it| &it.pod))
    };
    let nodes = framework.filter(pod, &view.with(narrowed)).ok()?.feasible.len();
    let text = "narrow the labelSelector of the anti-affinity to the pods of its own workload";
    (nodes > 0).then(|| edit("InterPodAffinity", cause, text.to_owned(), nodes))
}

fn edit(plugin: &str, cause: String, text: String, nodes: usize) -> SuggestedChange {
    let warning = "a change of the constraint restarts the other pods, so make it only while the \
                   database can lose one";
    let change = SuggestedChange::new(plugin, cause, vec![Step::manual(text)], nodes);
    SuggestedChange { warning: Some(warning.to_owned()), ..change }
}
